import type { Scope } from './abort';
import type { Calls } from './calls';
import type { Long } from './long';
import type { Entries } from './options';
import type { Value } from './wire';
/**
 * The size of a response is not known before, and a node refuses one that is too large only after
 * reading it. So the keys go in parts that would fit if their values were like the recent ones.
 */
export declare function multiGet(calls: Calls, keys: Buffer[], consistency: number, scope: Scope): Promise<(Value | null)[]>;
/**
 * One call of `putAll`. It reads a round of entries, writes them all, and only then reads on, which
 * bounds its memory and keeps the writes of a key in order. A batch is a transaction within one
 * shard, so hundreds of entries share a request and a write id.
 */
export declare class BulkWrite {
    #private;
    readonly calls: Calls;
    readonly consistency: number;
    readonly expiry: {
        ttlMillis?: Long;
        keepExpiry: boolean;
    };
    readonly scope: Scope;
    constructor(calls: Calls, consistency: number, expiry: {
        ttlMillis?: Long;
        keepExpiry: boolean;
    }, scope: Scope);
    run(entries: Entries): Promise<void>;
}
