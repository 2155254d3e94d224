"use strict";
var __createBinding = (this && this.__createBinding) || (Object.create ? (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    var desc = Object.getOwnPropertyDescriptor(m, k);
    if (!desc || ("get" in desc ? !m.__esModule : desc.writable || desc.configurable)) {
      desc = { enumerable: true, get: function() { return m[k]; } };
    }
    Object.defineProperty(o, k2, desc);
}) : (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    o[k2] = m[k];
}));
var __setModuleDefault = (this && this.__setModuleDefault) || (Object.create ? (function(o, v) {
    Object.defineProperty(o, "default", { enumerable: true, value: v });
}) : function(o, v) {
    o["default"] = v;
});
var __importStar = (this && this.__importStar) || (function () {
    var ownKeys = function(o) {
        ownKeys = Object.getOwnPropertyNames || function (o) {
            var ar = [];
            for (var k in o) if (Object.prototype.hasOwnProperty.call(o, k)) ar[ar.length] = k;
            return ar;
        };
        return ownKeys(o);
    };
    return function (mod) {
        if (mod && mod.__esModule) return mod;
        var result = {};
        if (mod != null) for (var k = ownKeys(mod), i = 0; i < k.length; i++) if (k[i] !== "default") __createBinding(result, mod, k[i]);
        __setModuleDefault(result, mod);
        return result;
    };
})();
Object.defineProperty(exports, "__esModule", { value: true });
exports.CairnKeyvStore = void 0;
const node_events_1 = require("node:events");
const keyv_1 = require("keyv");
const check = __importStar(require("./arguments"));
const stores_1 = require("./stores");
/**
 * A storage adapter for Keyv, whose keys are `PREFIX` + `NAMESPACE:KEY`. The first colon ends the
 * namespace, and the last slash before it ends the prefix, so no two stores' ranges overlap.
 */
class CairnKeyvStore extends node_events_1.EventEmitter {
    /** Keyv sets it, so each Keyv instance needs a store of its own. They can share the client. */
    namespace;
    capabilities;
    #client;
    #prefix;
    constructor(client, options = {}) {
        super();
        // An older Keyv would pass a duration where this store expects a point in time.
        if (!keyv_1.keyvStorageCapability)
            throw new TypeError('this store needs Keyv 6 or later');
        this.#client = (0, stores_1.requireClient)(client);
        check.options(options, ['prefix']);
        const { prefix = 'keyv/' } = options;
        if (typeof prefix !== 'string' || !/^[^:]*\/$/.test(prefix)) {
            throw new TypeError('prefix must end with a slash and have no colon, such as cache/');
        }
        this.#prefix = prefix;
        this.capabilities = (0, keyv_1.keyvStorageCapability)(this);
    }
    async get(key) {
        return this.#client.get(this.#key(key));
    }
    async getMany(keys) {
        return this.#client.multiGet(keys.map((key) => this.#key(key)));
    }
    async has(key) {
        return this.#client.exists(this.#key(key));
    }
    async hasMany(keys) {
        return Promise.all(keys.map((key) => this.has(key)));
    }
    /** `expires` is a Unix time in milliseconds. */
    async set(key, value, expires) {
        if (typeof value !== 'string') {
            throw new TypeError(`this store needs Keyv's serialization to text, but got ${typeof value}`);
        }
        const ttlMillis = expires === undefined ? undefined : (0, stores_1.ttlUntil)(expires);
        if (ttlMillis === 0)
            await this.#client.delete(this.#key(key));
        else
            await this.#client.put(this.#key(key), value, { ttlMillis });
        return true;
    }
    /** Is not atomic. Of several entries with one key, the last wins. */
    async setMany(entries) {
        const last = new Map(entries.map((entry) => [entry.key, entry]));
        await Promise.all(last.values().map(({ key, value, expires }) => this.set(key, value, expires)));
        return entries.map(() => true);
    }
    /** Returns whether the key existed. */
    async delete(key) {
        return this.#client.delete(this.#key(key), { ifPresent: true });
    }
    async deleteMany(keys) {
        return Promise.all(keys.map((key) => this.delete(key)));
    }
    /** Deletes the keys of this namespace. A store without a namespace has a range of its own too. */
    async clear() {
        await this.#client.clear({ prefix: this.#key('') });
    }
    async *iterator() {
        const prefix = this.#key('');
        for await (const { key, value } of this.#client.scan({ prefix })) {
            yield [key.slice(prefix.length), value];
        }
    }
    #key(key) {
        return `${this.#prefix}${encodeURIComponent(this.namespace ?? '')}:${key}`;
    }
}
exports.CairnKeyvStore = CairnKeyvStore;
