/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
export declare function unlessAborted<R>(promise: Promise<R>, signal?: AbortSignal): Promise<R>;
