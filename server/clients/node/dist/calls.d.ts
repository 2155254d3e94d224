import type { Request, Response } from './messages';
import type { Nodes } from './nodes';
import { Range } from './range';
import type { Limits, OptionalValue } from './wire';
type Write = 'Put' | 'Delete' | 'Increment' | 'SetExpiry';
type WriteRequest<M extends Write> = Request<M> & {
    key: Buffer;
    value?: Buffer;
    consistency?: number;
};
export interface Scan {
    range: Range;
    reverse: boolean;
    /** May be Infinity. */
    limit: number;
    consistency: number;
    /** The time without progress. */
    timeoutMillis?: number;
    deadline?: number;
}
/**
 * Reads, idempotent writes and resuming scans, in terms of wire messages. A deadline is a time of
 * `performance.now`. A call without one has the client's timeout.
 */
export declare class Calls {
    #private;
    readonly nodes: Nodes;
    readonly timeoutMillis: number;
    constructor(nodes: Nodes, timeoutMillis: number);
    /** Connects if the client has never done so, which also tells it the shards. */
    limits(deadline?: number, signal?: AbortSignal): Promise<Limits>;
    read<M extends 'Get' | 'Exists'>(method: M, key: Buffer, consistency: number, deadline?: number): Promise<Response<M>>;
    readMany(keys: Buffer[], consistency: number, deadline?: number): Promise<OptionalValue[]>;
    write<M extends Write>(method: M, request: WriteRequest<M>, deadline?: number): Promise<Response<M>>;
    /** Bypasses the queue and the retry budget, so that a busy client keeps its locks. */
    writeNow<M extends Write>(method: M, request: WriteRequest<M>, timeoutMillis: number, signal?: AbortSignal): Promise<Response<M>>;
    commit(request: Request<'Txn'>, deadline?: number): Promise<Response<'Txn'>>;
    /** Prefers a transaction, because Clear has no write id. */
    clear(range: Range, consistency: number, deadline?: number): Promise<void>;
    scan<M extends 'Scan' | 'Keys'>(method: M, { range, reverse, limit, consistency, timeoutMillis, deadline }: Scan): AsyncGenerator<Response<M>>;
}
export {};
