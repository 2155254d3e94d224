// The writes that a transaction has buffered.
import { CairnError } from './errors';
import { type Long, toLong } from './long';
import type { Draft } from './messages';
import type { TxnWrite } from './wire';

/** A buffered put (bytes), increment (bigint) or delete (undefined). */
export interface Write {
  change: Buffer | bigint | undefined;
  ttlMillis?: Long;
  keepExpiry?: boolean;
}

export const DELETED: Write = { change: undefined };

/** Returns what a read finds after the write. */
export function applied(write: Write | undefined, stored: Buffer | undefined): Buffer | undefined {
  if (!write) return stored;
  return typeof write.change === 'bigint'
    ? Buffer.from(`${sum(stored, write.change)}`)
    : write.change;
}

export function sum(number: Write['change'], delta: bigint): bigint {
  const text = number?.toString() ?? '0';
  if (/^[+-]?\d{1,19}$/.test(text)) {
    const total = BigInt(text) + delta;
    if (BigInt.asIntN(64, total) === total) return total;
  }
  throw new CairnError('NOT_A_NUMBER', 'The value or the sum is not a 64-bit integer.');
}

export function toWire(key: Buffer, { change, ttlMillis, keepExpiry }: Write): Draft<TxnWrite> {
  if (change === undefined) return { delete: key };
  if (typeof change === 'bigint') return { increment: { key, delta: toLong(change), ttlMillis } };
  return { put: { key, value: change, ttlMillis, keepExpiry } };
}
