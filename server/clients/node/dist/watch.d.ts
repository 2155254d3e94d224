import type { Data } from './options';
/** A committed change. */
export interface Change<T = string> {
    type: 'put' | 'delete' | 'expired' | 'range_delete' | 'entry';
    key: T;
    /** Undefined if keys were removed. */
    value: T | undefined;
    version: bigint;
    /** Returns true if this changes the key. A `range_delete` affects many keys. */
    affects(key: Data): boolean;
}
/** An async iterator of changes, which resumes after failures. Leaving its loop closes it. */
export declare class Watch<T = string> implements AsyncIterableIterator<Change<T>> {
    #private;
    private constructor();
    /** A position from which a new watch misses no change that this one has yet to return. */
    get cursor(): Buffer;
    [Symbol.asyncIterator](): this;
    next(): Promise<IteratorResult<Change<T>, undefined>>;
    return(): Promise<IteratorResult<Change<T>, undefined>>;
    /** Ends the iteration, also while it waits for a change. */
    close(): void;
}
