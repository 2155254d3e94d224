import { Lock, type TransactOptions } from './lock';
import type { ClearOptions, Conditions, ConnectOptions, Data, DeleteOptions, Entries, IncrementOptions, LockOptions, PutAllOptions, PutOptions, ReadOptions, ScanOptions, TryIncrementOptions, TupleRange, WatchOptions, WriteOptions } from './options';
import { Transaction } from './transaction';
import { Tuple } from './tuple';
import { type TupleWatch, Watch } from './watch';
/** Returns a client, which opens its connection with the first call. */
export declare function connect(options?: ConnectOptions): Client;
/** A stored key. */
export interface Entry<T = string> {
    key: T;
    value: T;
    version: bigint;
    /** The approximate time left, or undefined without an expiry. */
    ttlMillis: number | undefined;
}
/** A stored key that was asked for by a tuple. */
export interface TupleEntry<T = string> extends Omit<Entry<T>, 'key'> {
    key: Tuple;
}
/** The result of `tryIncrement`. */
export interface IncrementResult<N = number> {
    /** False if the sum would have been out of bounds, so that nothing was written. */
    applied: boolean;
    /** The sum if it was applied, and otherwise the counter's value. */
    value: N;
    /** The approximate time left, or undefined without an expiry. */
    ttlMillis: number | undefined;
}
/** A client of one cluster; get it from `connect`. It returns keys and values as `T`. */
export declare class Client<T = string> {
    #private;
    /** A view of this client that returns keys and values as bytes. */
    get binary(): Client<Buffer>;
    /** Returns the key's value, or undefined if the key does not exist. */
    get(key: Data, options?: ReadOptions): Promise<T | undefined>;
    /** Like `get`, but with the version and the time to live. */
    getEntry(key: Tuple, options?: ReadOptions): Promise<TupleEntry<T> | undefined>;
    getEntry(key: Data, options?: ReadOptions): Promise<Entry<T> | undefined>;
    exists(key: Data, options?: ReadOptions): Promise<boolean>;
    /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
    multiGet(keys: Iterable<Data>, options?: ReadOptions): Promise<(T | undefined)[]>;
    /** Returns the key's new version, or undefined if the condition did not hold. */
    put(key: Data, value: Data, options?: PutOptions): Promise<bigint | undefined>;
    /** Writes many entries, but not atomically. A `PutAllError` tells which of them have failed. */
    putAll(entries: Entries, options?: PutAllOptions): Promise<void>;
    /** Returns false if the condition did not hold. Use `ifPresent` to learn if the key existed. */
    delete(key: Data, options?: DeleteOptions): Promise<boolean>;
    /** Adds to a counter, and returns the sum. Pass a bigint if the sum can exceed 2^53. */
    increment(key: Data, delta?: number, options?: IncrementOptions): Promise<number>;
    increment(key: Data, delta: bigint, options?: IncrementOptions): Promise<bigint>;
    /** Adds to a counter unless the sum would be out of bounds, all in one atomic call. */
    tryIncrement(key: Data, delta?: number, options?: TryIncrementOptions): Promise<IncrementResult>;
    tryIncrement(key: Data, delta: bigint, options?: TryIncrementOptions): Promise<IncrementResult<bigint>>;
    /** Lets the key expire after this time. Returns false if it is absent or the condition fails. */
    setExpiry(key: Data, ttlMillis: number, options?: Conditions): Promise<boolean>;
    /** Makes the key permanent. Returns false if it is absent or the condition fails. */
    removeExpiry(key: Data, options?: Conditions): Promise<boolean>;
    /** Streams the entries of a range in key order. */
    scan(options: ScanOptions & TupleRange): AsyncIterableIterator<TupleEntry<T>>;
    scan(options?: ScanOptions): AsyncIterableIterator<Entry<T>>;
    /** Like `scan`, but transfers only the keys. */
    keys(options: ScanOptions & TupleRange): AsyncIterableIterator<Tuple>;
    keys(options?: ScanOptions): AsyncIterableIterator<T>;
    /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
    clear(options: ClearOptions): Promise<void>;
    /** Deletes every key of the cluster. */
    clearAll(options?: WriteOptions): Promise<void>;
    /** Runs `work` as a transaction, again after each conflict, and returns its result. */
    transact<R>(work: (transaction: Transaction<T>) => R | Promise<R>, options?: TransactOptions): Promise<R>;
    /** Waits for a lock. Declare it with `await using`, or release it in a `finally` block. */
    lock(name: Data, options?: LockOptions): Promise<Lock>;
    /** Returns a watch that has begun, so it misses no later change. */
    watch(options: WatchOptions & TupleRange): Promise<TupleWatch<T>>;
    watch(options?: WatchOptions): Promise<Watch<T>>;
    /** Releases the locks, ends the watches, and fails the calls in flight. */
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
