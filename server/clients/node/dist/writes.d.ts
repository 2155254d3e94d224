import { type Long } from './long';
import type { Draft } from './messages';
import type { TxnWrite } from './wire';
/** A buffered put (bytes), increment (bigint) or delete (undefined). */
export interface Write {
    change: Buffer | bigint | undefined;
    ttlMillis?: Long;
    keepExpiry?: boolean;
}
export declare const DELETED: Write;
/** Returns what a read finds after the write. */
export declare function applied(write: Write | undefined, stored: Buffer | undefined): Buffer | undefined;
export declare function sum(number: Write['change'], delta: bigint): bigint;
export declare function toWire(key: Buffer, { change, ttlMillis, keepExpiry }: Write): Draft<TxnWrite>;
