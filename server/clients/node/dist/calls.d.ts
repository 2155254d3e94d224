import { type Scope } from './abort';
import { Attempts } from './attempts';
import { RetryBudget } from './budget';
import type { Request, Response } from './messages';
import type { Nodes } from './nodes';
import { Range } from './range';
import type { Turns } from './turns';
import type { Limits, OptionalValue } from './wire';
type Write = 'Put' | 'Delete' | 'Increment' | 'SetExpiry';
type WriteRequest<M extends Write> = Request<M> & {
    key: Buffer;
    value?: Buffer;
    consistency?: number;
};
/** Reads and idempotent writes, in terms of wire messages. */
export declare class Calls {
    #private;
    readonly nodes: Nodes;
    readonly timeoutMillis: number;
    readonly turns: Turns;
    /** The bytes for each key that multi-gets expect. It rises at once, and falls slowly. */
    bytesPerKey: number;
    constructor(nodes: Nodes, timeoutMillis: number);
    /** Connects if the client has never done so, which also tells it the shards. */
    limits({ deadline, signal }?: Scope): Promise<Limits>;
    attempts(timeoutMillis: number, budget?: RetryBudget, signal?: AbortSignal): Attempts;
    leftMillis(deadline?: number): number;
    read<M extends 'Get' | 'Exists'>(method: M, key: Buffer, consistency: number, scope?: Scope): Promise<Response<M>>;
    readMany(keys: Buffer[], consistency: number, scope?: Scope): Promise<OptionalValue[]>;
    readPage(request: Request<'Page'> & {
        range: Range;
        consistency: number;
    }, scope: Scope): Promise<Response<'Page'>>;
    write<M extends Write>(method: M, request: WriteRequest<M>, scope?: Scope): Promise<Response<M>>;
    /** Bypasses the queue and the retry budget, so that a busy client keeps its locks. */
    writeNow<M extends Write>(method: M, request: WriteRequest<M>, timeoutMillis: number, signal?: AbortSignal): Promise<Response<M>>;
    commit(request: Request<'Txn'>, scope?: Scope): Promise<Response<'Txn'>>;
    /** Prefers a transaction, because Clear has no write id. */
    clear(range: Range, consistency: number, scope?: Scope): Promise<void>;
}
export {};
