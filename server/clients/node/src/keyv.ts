import { EventEmitter } from 'node:events';
import {
  type KeyvStorageAdapter,
  type KeyvStorageCapability,
  keyvStorageCapability,
  type KeyvStorageEntry,
} from 'keyv';
import * as check from './arguments';
import type { Client } from './client';
import { requireClient, ttlUntil } from './stores';

export interface KeyvStoreOptions {
  /** Begins every key; `keyv/` by default. It ends with a slash, and has no colon. */
  prefix?: string;
}

/**
 * A storage adapter for Keyv, whose keys are `PREFIX` + `NAMESPACE:KEY`. The first colon ends the
 * namespace, and the last slash before it ends the prefix, so no two stores' ranges overlap.
 */
export class CairnKeyvStore extends EventEmitter implements KeyvStorageAdapter {
  /** Keyv sets it, so each Keyv instance needs a store of its own. They can share the client. */
  namespace: string | undefined;
  readonly capabilities: KeyvStorageCapability;
  readonly #client: Client;
  readonly #prefix: string;

  constructor(client: Client, options: KeyvStoreOptions = {}) {
    super();
    // An older Keyv would pass a duration where this store expects a point in time.
    if (!keyvStorageCapability) throw new TypeError('this store needs Keyv 6 or later');
    this.#client = requireClient(client);
    check.options(options, ['prefix']);
    const { prefix = 'keyv/' } = options;
    if (typeof prefix !== 'string' || !/^[^:]*\/$/.test(prefix)) {
      throw new TypeError('prefix must end with a slash and have no colon, such as cache/');
    }
    this.#prefix = prefix;
    this.capabilities = keyvStorageCapability(this);
  }

  async get(key: string): Promise<string | undefined> {
    return this.#client.get(this.#key(key));
  }

  async getMany(keys: string[]): Promise<(string | undefined)[]> {
    return this.#client.multiGet(keys.map((key) => this.#key(key)));
  }

  async has(key: string): Promise<boolean> {
    return this.#client.exists(this.#key(key));
  }

  async hasMany(keys: string[]): Promise<boolean[]> {
    return Promise.all(keys.map((key) => this.has(key)));
  }

  /** `expires` is a Unix time in milliseconds. */
  async set(key: string, value: unknown, expires?: number): Promise<boolean> {
    if (typeof value !== 'string') {
      throw new TypeError(`this store needs Keyv's serialization to text, but got ${typeof value}`);
    }
    const ttlMillis = expires === undefined ? undefined : ttlUntil(expires);
    if (ttlMillis === 0) await this.#client.delete(this.#key(key));
    else await this.#client.put(this.#key(key), value, { ttlMillis });
    return true;
  }

  /** Is not atomic. Of several entries with one key, the last wins. */
  async setMany<Value>(entries: KeyvStorageEntry<Value>[]): Promise<boolean[]> {
    const last = new Map(entries.map((entry) => [entry.key, entry]));
    await Promise.all(
      last.values().map(({ key, value, expires }) => this.set(key, value, expires)),
    );
    return entries.map(() => true);
  }

  /** Returns whether the key existed. */
  async delete(key: string): Promise<boolean> {
    return this.#client.delete(this.#key(key), { ifPresent: true });
  }

  async deleteMany(keys: string[]): Promise<boolean[]> {
    return Promise.all(keys.map((key) => this.delete(key)));
  }

  /** Deletes the keys of this namespace. A store without a namespace has a range of its own too. */
  async clear(): Promise<void> {
    await this.#client.clear({ prefix: this.#key('') });
  }

  async *iterator(): AsyncGenerator<[key: string, value: string], void> {
    const prefix = this.#key('');
    for await (const { key, value } of this.#client.scan({ prefix })) {
      yield [key.slice(prefix.length), value];
    }
  }

  #key(key: string): string {
    return `${this.#prefix}${encodeURIComponent(this.namespace ?? '')}:${key}`;
  }
}
