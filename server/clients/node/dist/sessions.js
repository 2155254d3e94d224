"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Sessions = exports.nameOf = void 0;
const node_crypto_1 = require("node:crypto");
/** How long a logout outlasts a request whose session has never been saved. */
const TOMBSTONE_MILLIS = 3_600_000;
const NAME = /^[0-9a-f]{64}$/;
/** Returns what stands for a session's id in the store. The id itself is a secret. */
const nameOf = (id) => (0, node_crypto_1.hash)('sha256', id);
exports.nameOf = nameOf;
/**
 * The keys of express-session's sessions. `PREFIX` + `NAME` has a session as JSON, and
 * `PREFIX` + `NAME/ended` is its tombstone, which names the session that has replaced it, if any.
 *
 * A session that was once stored is written again only while its key exists. One that never was is
 * written only while it has no tombstone. So no write brings back a session that has ended.
 */
class Sessions {
    #client;
    #prefix;
    constructor(client, prefix) {
        this.#client = client;
        this.#prefix = prefix;
    }
    read(name) {
        return this.#client.getEntry(this.#prefix + name);
    }
    create(name, json, ttlMillis) {
        return this.#client.transact(async (tx) => {
            if (!(await tx.exists(this.#tombstone(name))))
                tx.put(this.#prefix + name, json, { ttlMillis });
        });
    }
    /** Writes the fields that differ from `before`, and keeps what other requests have changed. */
    async update(name, before, after, ttlMillis) {
        const key = this.#prefix + name;
        if ((await this.#client.put(key, after, { ifValue: before, ttlMillis })) !== undefined)
            return;
        await this.#client.transact(async (tx) => {
            const stored = await tx.get(key);
            if (stored !== undefined)
                tx.put(key, merge(stored, before, after), { ttlMillis });
        });
    }
    async touch(name, ttlMillis) {
        await this.#client.setExpiry(this.#prefix + name, ttlMillis);
    }
    /** Ends the sessions, and those that have replaced them. */
    end(names) {
        return this.#client.transact((tx) => this.#end(tx, names, ''));
    }
    /** Like `end`. If the first of the sessions has ended already, so does the successor. */
    replace(names, wasStored, successor) {
        return this.#client.transact(async (tx) => {
            const hasEnded = wasStored
                ? !(await tx.exists(this.#prefix + names[0]))
                : await tx.exists(this.#tombstone(names[0]));
            await this.#end(tx, hasEnded ? [...names, successor] : names, successor);
        });
    }
    async #end(tx, names, successor) {
        const ending = new Set(names);
        for (const name of ending) {
            const next = await tx.get(this.#tombstone(name));
            if (next)
                ending.add(next);
            tx.delete(this.#prefix + name);
            tx.put(this.#tombstone(name), successor, { ttlMillis: TOMBSTONE_MILLIS });
        }
    }
    /** Skips all other keys, such as those of a store whose prefix begins with this one's. */
    async *entries() {
        const prefix = Buffer.from(this.#prefix);
        for await (const entry of this.#client.binary.scan({ prefix })) {
            if (NAME.test(entry.key.toString('latin1', prefix.length))) {
                yield { ...entry, key: entry.key.toString(), value: entry.value.toString() };
            }
        }
    }
    /** Deletes the sessions whose JSON matches. They were stored, so they need no tombstones. */
    async deleteWhere(matches) {
        const keys = [];
        for await (const { key, value } of this.entries())
            if (matches(value))
                keys.push(key);
        for (let first = 0; first < keys.length; first += 500) {
            await Promise.all(keys.slice(first, first + 500).map((key) => this.#client.delete(key)));
        }
    }
    #tombstone(name) {
        return `${this.#prefix}${name}/ended`;
    }
}
exports.Sessions = Sessions;
function merge(stored, before, after) {
    const fieldsOf = (json) => new Map(Object.entries(JSON.parse(json)));
    const [merged, old, own] = [fieldsOf(stored), fieldsOf(before), fieldsOf(after)];
    for (const name of new Set([...old.keys(), ...own.keys()])) {
        if (JSON.stringify(old.get(name)) !== JSON.stringify(own.get(name))) {
            merged.set(name, own.get(name)); // JSON leaves out a field that is undefined
        }
    }
    return JSON.stringify(Object.fromEntries(merged));
}
