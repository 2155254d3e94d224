// Reads and writes any number of keys, in requests that stay within the nodes' limits.
import type { Scope } from './abort';
import { encode, STRONG } from './arguments';
import { TRANSIENT } from './attempts';
import type { Calls } from './calls';
import { CairnError, PutAllError, requireFailure } from './errors';
import type { Long } from './long';
import type { Entries } from './options';
import type { Limits, Value } from './wire';

const TOO_LARGE = ['TOO_MANY_KEYS', 'ANSWER_TOO_LARGE', 'VALUE_TOO_LARGE'];
const ROUND_ENTRIES = 4096;
const ROUND_BYTES = 4 << 20;
const BATCH_ENTRIES = 500;
const BATCH_BYTES = 256 << 10;
/** The approximate cost of an entry besides its key and value. */
const ENTRY_BYTES = 100;

export async function multiGet(
  calls: Calls,
  keys: Buffer[],
  consistency: number,
  scope: Scope,
): Promise<(Value | null)[]> {
  if (keys.length === 0) return [];
  const { maxKeysPerRequest, maxMessageBytes } = await calls.limits(scope);
  const found: (Value | null)[] = [];
  // The size of a response is not known before, so the number of keys adapts to it.
  for (let count = maxKeysPerRequest; found.length < keys.length;) {
    const part = keys.slice(found.length, found.length + count);
    try {
      let bytes = 0;
      for (const { value } of await calls.readMany(part, consistency, scope)) {
        found.push(value);
        bytes += value?.data.length ?? 0;
      }
      if (bytes < maxMessageBytes / 4) count = Math.min(2 * count, maxKeysPerRequest);
    } catch (error) {
      requireFailure(error);
      if (part.length === 1 || !TOO_LARGE.includes(error.reason)) throw error;
      count = Math.ceil(part.length / 2);
    }
  }
  return found;
}

interface Entry {
  key: Buffer;
  value: Buffer;
  position: number;
  /** The previous entry of this key in the round. It is sent only if this value is refused. */
  replaced?: Entry;
}

/**
 * One call of `putAll`. It reads a round of entries, writes them all, and only then reads on, which
 * bounds its memory and keeps the writes of a key in order. A batch is a transaction within one
 * shard, so hundreds of entries share a request and a write id.
 */
export class BulkWrite {
  readonly #failures: [position: number, error: CairnError][] = [];
  #entriesRead = 0;

  constructor(
    readonly calls: Calls,
    readonly consistency: number,
    readonly expiry: { ttlMillis?: Long; keepExpiry: boolean },
    readonly scope: Scope,
  ) {}

  async run(entries: Entries): Promise<void> {
    const round = new Map<string, Entry>();
    let bytes = 0;
    try {
      for await (const pair of entries) {
        this.scope.signal?.throwIfAborted();
        if (!Array.isArray(pair) || pair.length !== 2) {
          throw new TypeError('each entry must be an array of a key and a value');
        }
        const [key, value] = [encode(pair[0], 'key'), encode(pair[1], 'value')];
        const id = key.toString('latin1');
        const entry = { key, value, position: this.#entriesRead++, replaced: round.get(id) };
        round.set(id, entry);
        bytes += bytesOf(entry);
        if (this.#entriesRead % ROUND_ENTRIES === 0 || bytes >= ROUND_BYTES) {
          await this.#writeRound(round);
          bytes = 0;
        }
      }
    } finally {
      // Also after an error of the input, so that exactly the entries before it are written.
      if (round.size > 0) await this.#writeRound(round);
    }
  }

  async #writeRound(round: Map<string, Entry>): Promise<void> {
    const entries = [...round.values()];
    round.clear();
    try {
      const batches = this.#cut(entries, await this.calls.limits(this.scope));
      await Promise.all(batches.map((batch) => this.#write(batch)));
    } catch (error) {
      this.#fail(entries, error);
    }
    if (this.#failures.length === 0) return;
    throw new PutAllError(this.#entriesRead, new Map(this.#failures.sort(([a], [b]) => a - b)));
  }

  #cut(entries: Entry[], limits: Limits): Entry[][] {
    // A transaction is always strong.
    const most =
      this.consistency === STRONG ? Math.min(BATCH_ENTRIES, limits.maxKeysPerRequest) : 1;
    const mostBytes = Math.min(BATCH_BYTES, limits.maxMessageBytes / 2);
    const batches: Entry[][] = [];
    const open = new Map<number, { entries: Entry[]; bytes: number }>();
    for (const entry of entries) {
      const shard = this.calls.nodes.offsets.indexOf(entry.key);
      let batch = open.get(shard);
      if (!batch || batch.entries.length >= most || batch.bytes + bytesOf(entry) > mostBytes) {
        open.set(shard, (batch = { entries: [], bytes: 0 }));
        batches.push(batch.entries);
      }
      batch.entries.push(entry);
      batch.bytes += bytesOf(entry);
    }
    return batches;
  }

  async #write(batch: Entry[]): Promise<void> {
    const { calls, consistency, scope } = this;
    const puts = batch.map(({ key, value }) => ({ key, value, ...this.expiry }));
    const only = puts.length === 1 && puts[0];
    try {
      if (only) await calls.write('Put', { ...only, consistency }, scope);
      else await calls.commit({ writes: puts.map((put) => ({ put })) }, scope);
    } catch (error) {
      const [first] = batch;
      if (!only && mayDivide(error)) {
        await Promise.all(batch.map((entry) => this.#write([entry])));
      } else if (first?.replaced && mayDivide(error) && error.reason === 'VALUE_TOO_LARGE') {
        this.#failures.push([first.position, error]);
        await this.#write([first.replaced]);
      } else {
        this.#fail(batch, error);
      }
    }
  }

  #fail(entries: (Entry | undefined)[], error: unknown): void {
    requireFailure(error);
    for (let entry of entries) {
      for (; entry; entry = entry.replaced) this.#failures.push([entry.position, error]);
    }
  }
}

/**
 * One entry may be the reason for a refusal, and must not take the others with it. A batch that may
 * have been applied is never divided, because its parts would have new write ids.
 */
function mayDivide(error: unknown): error is CairnError {
  if (!(error instanceof CairnError) || error.outcome !== 'NOT_APPLIED') return false;
  return error.reason === 'TRANSACTION_PENDING' || !TRANSIENT.includes(error.reason);
}

function bytesOf({ key, value }: Entry): number {
  return key.length + value.length + ENTRY_BYTES;
}
