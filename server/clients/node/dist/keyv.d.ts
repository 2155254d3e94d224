import { EventEmitter } from 'node:events';
import { type KeyvStorageAdapter, type KeyvStorageCapability, type KeyvStorageEntry } from 'keyv';
import type { Client } from './client';
export interface KeyvStoreOptions {
    /** Begins every key; `keyv/` by default. It ends with a slash, and has no colon. */
    prefix?: string;
}
/**
 * A storage adapter for Keyv, whose keys are `PREFIX` + `NAMESPACE:KEY`. The first colon ends the
 * namespace, and the last slash before it ends the prefix, so no two stores' ranges overlap.
 */
export declare class CairnKeyvStore extends EventEmitter implements KeyvStorageAdapter {
    #private;
    /** Keyv sets it, so each Keyv instance needs a store of its own. They can share the client. */
    namespace: string | undefined;
    readonly capabilities: KeyvStorageCapability;
    constructor(client: Client, options?: KeyvStoreOptions);
    get(key: string): Promise<string | undefined>;
    getMany(keys: string[]): Promise<(string | undefined)[]>;
    has(key: string): Promise<boolean>;
    hasMany(keys: string[]): Promise<boolean[]>;
    /** `expires` is a Unix time in milliseconds. */
    set(key: string, value: unknown, expires?: number): Promise<boolean>;
    /** Is not atomic. Of several entries with one key, the last wins. */
    setMany<Value>(entries: KeyvStorageEntry<Value>[]): Promise<boolean[]>;
    /** Returns whether the key existed. */
    delete(key: string): Promise<boolean>;
    deleteMany(keys: string[]): Promise<boolean[]>;
    /** Deletes the keys of this namespace. A store without a namespace has a range of its own too. */
    clear(): Promise<void>;
    iterator(): AsyncGenerator<[key: string, value: string], void>;
}
