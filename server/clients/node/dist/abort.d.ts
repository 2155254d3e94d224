/** What ends a call early. */
export interface Scope {
    /** A time of `performance.now`. A call without one has the client's timeout. */
    readonly deadline?: number;
    readonly signal?: AbortSignal;
}
/** Runs the task when the signal aborts, unless the returned function has been called before. */
export declare function onAbort(signal: AbortSignal, task: () => void): () => void;
/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
export declare function unlessAborted<R>(promise: Promise<R>, signal?: AbortSignal): Promise<R>;
/**
 * Like `unlessAborted`, for a write that may be under way. The reason of a lock's signal is a
 * CairnError, whose outcome must not claim that nothing was written.
 */
export declare function writeUnlessAborted<R>(write: Promise<R>, signal?: AbortSignal): Promise<R>;
