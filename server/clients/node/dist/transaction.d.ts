import type { Data, ExpiryOptions, IncrementOptions, KeyRange, TransactionScanOptions, TupleRange } from './options';
import type { Tuple } from './tuple';
/**
 * A serializable transaction with optimistic concurrency control. Reads see the store and the
 * transaction's own writes, which are buffered until the commit.
 */
export declare class Transaction<T = string> {
    #private;
    private constructor();
    /** Returns the key's value, or undefined if the key does not exist. */
    get(key: Data): Promise<T | undefined>;
    exists(key: Data): Promise<boolean>;
    /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
    multiGet(keys: Iterable<Data>): Promise<(T | undefined)[]>;
    /** Returns [key, value] pairs. Changes beyond the last pair of a limit are no conflict. */
    scan(options: TransactionScanOptions & TupleRange): Promise<[Tuple, T][]>;
    scan(options?: TransactionScanOptions): Promise<[T, T][]>;
    put(key: Data, value: Data, options?: ExpiryOptions): void;
    delete(key: Data): void;
    /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
    clear(options: KeyRange): void;
    /** Adds to a counter without reading it, so concurrent increments do not conflict. */
    increment(key: Data, delta?: number | bigint, options?: IncrementOptions): void;
}
