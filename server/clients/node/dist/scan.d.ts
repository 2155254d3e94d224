import { type Scope } from './abort';
import type { Calls } from './calls';
import { Range } from './range';
import type { Entry, Seen } from './wire';
export interface Scan extends Scope {
    range: Range;
    /** The scan begins behind this key, in its direction. */
    after?: Buffer;
    reverse: boolean;
    /** May be Infinity. */
    limit: number;
    consistency: number;
    keysOnly: boolean;
    /** The time without progress. */
    timeoutMillis?: number;
}
export interface Chunk {
    entries: Entry[];
    /** How far the scan sees the changes of a shard's keys. */
    read: Seen | null;
}
/** Reads a short scan in pages, which cost and wait like gets, and any other as a stream. */
export declare function scan(calls: Calls, options: Scan): AsyncGenerator<Chunk>;
