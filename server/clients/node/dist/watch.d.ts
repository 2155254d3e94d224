import type { Data } from './options';
import type { Tuple } from './tuple';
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
/** A change in a range that was given by a tuple. */
export interface TupleChange<T = string> extends Omit<Change<T>, 'key'> {
    key: Tuple;
}
/** A watch of a range that was given by a tuple. */
export interface TupleWatch<T = string> extends AsyncIterableIterator<TupleChange<T>>, Pick<Watch, 'cursor' | 'close'>, AsyncDisposable, Disposable {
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
    [Symbol.dispose](): void;
    [Symbol.asyncDispose](): Promise<void>;
}
