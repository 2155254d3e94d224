import type { CallOptions } from './options';
export interface TransactOptions extends CallOptions {
    /** The commit fails with LOCK_LOST unless this lock is still held. */
    lock?: Lock;
}
/**
 * A held lock, which timers renew. It is stored in the same way as the locks of the Java client and
 * `cairn lock`. Not reentrant.
 */
export declare class Lock implements AsyncDisposable {
    #private;
    /** The fencing token. Every later holder has a larger token. */
    get token(): bigint;
    /** True as long as nobody else can have the lock, even right after a blocked event loop. */
    get held(): boolean;
    /** Aborts when the lock is lost or its client is closed, but not on `release`. */
    get signal(): AbortSignal;
    /** Releases the lock. If no node answers, the lock expires instead. May be called twice. */
    release(): Promise<void>;
    /** Releases the lock at the end of an `await using` block. */
    [Symbol.asyncDispose](): Promise<void>;
}
