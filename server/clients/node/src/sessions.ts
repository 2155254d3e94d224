import { hash } from 'node:crypto';
import type { Client, Entry } from './client';
import type { Transaction } from './transaction';

/** How long a logout outlasts a request whose session has never been saved. */
const TOMBSTONE_MILLIS = 3_600_000;
const NAME = /^[0-9a-f]{64}$/;

/** Returns what stands for a session's id in the store. The id itself is a secret. */
export const nameOf = (id: string): string => hash('sha256', id);

/**
 * The keys of express-session's sessions. `PREFIX` + `NAME` has a session as JSON, and
 * `PREFIX` + `NAME/ended` is its tombstone, which names the session that has replaced it, if any.
 *
 * A session that was once stored is written again only while its key exists. One that never was is
 * written only while it has no tombstone. So no write brings back a session that has ended.
 */
export class Sessions {
  readonly #client: Client;
  readonly #prefix: string;

  constructor(client: Client, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
  }

  read(name: string): Promise<Entry | undefined> {
    return this.#client.getEntry(this.#prefix + name);
  }

  create(name: string, json: string, ttlMillis: number): Promise<void> {
    return this.#client.transact(async (tx) => {
      if (!(await tx.exists(this.#tombstone(name))))
        tx.put(this.#prefix + name, json, { ttlMillis });
    });
  }

  /** Writes the fields that differ from `before`, and keeps what other requests have changed. */
  async update(name: string, before: string, after: string, ttlMillis: number): Promise<void> {
    const key = this.#prefix + name;
    if ((await this.#client.put(key, after, { ifValue: before, ttlMillis })) !== undefined) return;
    await this.#client.transact(async (tx) => {
      const stored = await tx.get(key);
      if (stored !== undefined) tx.put(key, merge(stored, before, after), { ttlMillis });
    });
  }

  async touch(name: string, ttlMillis: number): Promise<void> {
    await this.#client.setExpiry(this.#prefix + name, ttlMillis);
  }

  /** Ends the sessions, and those that have replaced them. */
  end(names: string[]): Promise<void> {
    return this.#client.transact((tx) => this.#end(tx, names, ''));
  }

  /** Like `end`. If the first of the sessions has ended already, so does the successor. */
  replace(names: [string, ...string[]], wasStored: boolean, successor: string): Promise<void> {
    return this.#client.transact(async (tx) => {
      const hasEnded = wasStored
        ? !(await tx.exists(this.#prefix + names[0]))
        : await tx.exists(this.#tombstone(names[0]));
      await this.#end(tx, hasEnded ? [...names, successor] : names, successor);
    });
  }

  async #end(tx: Transaction, names: string[], successor: string): Promise<void> {
    const ending = new Set(names);
    for (const name of ending) {
      const next = await tx.get(this.#tombstone(name));
      if (next) ending.add(next);
      tx.delete(this.#prefix + name);
      tx.put(this.#tombstone(name), successor, { ttlMillis: TOMBSTONE_MILLIS });
    }
  }

  /** Skips all other keys, such as those of a store whose prefix begins with this one's. */
  async *entries(): AsyncGenerator<Entry> {
    const prefix = Buffer.from(this.#prefix);
    for await (const entry of this.#client.binary.scan({ prefix })) {
      if (NAME.test(entry.key.toString('latin1', prefix.length))) {
        yield { ...entry, key: entry.key.toString(), value: entry.value.toString() };
      }
    }
  }

  /** Deletes the sessions whose JSON matches. They were stored, so they need no tombstones. */
  async deleteWhere(matches: (json: string) => boolean): Promise<void> {
    const keys = [];
    for await (const { key, value } of this.entries()) if (matches(value)) keys.push(key);
    for (let first = 0; first < keys.length; first += 500) {
      await Promise.all(keys.slice(first, first + 500).map((key) => this.#client.delete(key)));
    }
  }

  #tombstone(name: string): string {
    return `${this.#prefix}${name}/ended`;
  }
}

function merge(stored: string, before: string, after: string): string {
  const fieldsOf = (json: string) =>
    new Map<string, unknown>(Object.entries(JSON.parse(json) as object));
  const [merged, old, own] = [fieldsOf(stored), fieldsOf(before), fieldsOf(after)];
  for (const name of new Set([...old.keys(), ...own.keys()])) {
    if (JSON.stringify(old.get(name)) !== JSON.stringify(own.get(name))) {
      merged.set(name, own.get(name)); // JSON leaves out a field that is undefined
    }
  }
  return JSON.stringify(Object.fromEntries(merged));
}
