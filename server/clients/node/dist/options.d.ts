import type { Tuple } from './tuple';
/** A key or value. Text is stored as UTF-8. */
export type Data = string | Uint8Array | Tuple;
/** Pairs of a key and a value, such as a Map, an array or a generator. */
export type Entries = Iterable<readonly [Data, Data]> | AsyncIterable<readonly [Data, Data]>;
/** The defaults come from the environment variables of the `cairn` command. */
export interface ConnectOptions {
    /** Addresses as host:port, in an array or separated by commas. */
    endpoints?: string | readonly string[];
    /** The limit for each call with its retries; 15,000 by default. */
    timeoutMillis?: number;
    /** The path of the certificate authority's PEM file. It turns TLS on. */
    tlsCa?: string;
    tlsCertificate?: string;
    tlsKey?: string;
    token?: string;
    tokenFile?: string;
    /** Sends the token without TLS to other addresses than loopback. */
    insecure?: boolean;
}
export interface CallOptions {
    /** The limit for this whole call, instead of the client's. */
    timeoutMillis?: number;
    /** Makes the call throw the signal's reason. A write that was sent may still be applied. */
    signal?: AbortSignal;
}
export interface ReadOptions extends CallOptions {
    level?: 'strong' | 'eventual' | 'session';
}
export interface WriteOptions extends CallOptions {
    level?: 'strong' | 'eventual';
}
/** A write takes at most one condition. An explicit `undefined` throws. */
export interface Conditions extends CallOptions {
    ifVersion?: bigint;
    ifValue?: Data;
}
export interface DeleteOptions extends WriteOptions, Conditions {
    ifPresent?: boolean;
}
export interface ExpiryOptions {
    ttlMillis?: number;
    /** An existing key keeps its expiry, and `ttlMillis` applies only to a new key. */
    keepExpiry?: boolean;
}
export interface PutOptions extends DeleteOptions, ExpiryOptions {
    ifAbsent?: boolean;
}
export interface PutAllOptions extends WriteOptions, ExpiryOptions {
}
export interface IncrementOptions extends CallOptions {
    /** Applies only if the key is new. */
    ttlMillis?: number;
}
/** The bounds are inclusive. An explicit `undefined` throws. */
export interface TryIncrementOptions extends IncrementOptions {
    min?: number | bigint;
    max?: number | bigint;
}
/** The keys with a prefix, or from `start` up to but excluding `end`. */
export interface KeyRange {
    /** A tuple matches whole parts only. */
    prefix?: Data;
    start?: Data;
    end?: Data;
}
/** A range that is given by a tuple. Its keys are returned as tuples. */
export type TupleRange = {
    prefix: Tuple;
} | {
    start: Tuple;
} | {
    end: Tuple;
};
export interface ClearOptions extends KeyRange, WriteOptions {
}
export interface TransactionScanOptions extends KeyRange {
    /** Begins behind this key, in the scan's direction: pass the last key of the previous page. */
    after?: Data;
    limit?: number;
    reverse?: boolean;
}
export interface ScanOptions extends TransactionScanOptions {
    level?: 'strong' | 'eventual' | 'session' | 'one_moment';
    /** How long the scan may go without progress. */
    timeoutMillis?: number;
    /** Ends the scan. Its loop then throws the signal's reason. */
    signal?: AbortSignal;
}
export interface LockOptions {
    /** How long the lock outlives a holder that has died; 10,000 by default. */
    ttlMillis?: number;
    /** The call fails with LOCK_BUSY after this time. By default it waits without limit. */
    waitMillis?: number;
    /** Ends the wait. It has no effect on a lock that the call has returned. */
    signal?: AbortSignal;
}
export interface WatchOptions extends KeyRange {
    /** Returns the existing entries first. */
    snapshot?: boolean;
    /** Continues an earlier watch. It takes precedence over `snapshot`. */
    cursor?: Uint8Array;
    /** How long the watch may take to begin. */
    timeoutMillis?: number;
    /** Closes the watch. The call or the loop that waits then throws the signal's reason. */
    signal?: AbortSignal;
}
