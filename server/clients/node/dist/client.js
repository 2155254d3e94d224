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
exports.Client = void 0;
exports.connect = connect;
const check = __importStar(require("./arguments"));
const arguments_1 = require("./arguments");
const bulk_1 = require("./bulk");
const calls_1 = require("./calls");
const errors_1 = require("./errors");
const lock_1 = require("./lock");
const long_1 = require("./long");
const nodes_1 = require("./nodes");
const range_1 = require("./range");
const settings_1 = require("./settings");
const transaction_1 = require("./transaction");
const watch_1 = require("./watch");
const CREDENTIALS = [
    'tlsCa',
    'tlsCertificate',
    'tlsKey',
    'token',
    'tokenFile',
    'insecure',
];
const LEVEL_OPTIONS = ['level', 'timeoutMillis'];
const CONDITION_OPTIONS = ['ifVersion', 'ifValue', 'timeoutMillis'];
const DELETE_OPTIONS = [...CONDITION_OPTIONS, 'ifPresent', 'level'];
const PUT_OPTIONS = ['ttlMillis', 'keepExpiry', 'ifAbsent', ...DELETE_OPTIONS];
const WATCH_OPTIONS = [...range_1.RANGE_OPTIONS, 'snapshot', 'cursor', 'timeoutMillis', 'signal'];
/** Returns a client, which opens its connection with the first call. */
function connect(options = {}) {
    check.options(options, ['endpoints', 'timeoutMillis', ...CREDENTIALS]);
    check.atMost(1, arguments.length);
    const timeoutMillis = check.timeout(options.timeoutMillis) ?? 15_000;
    const endpoints = (0, settings_1.parseEndpoints)(options.endpoints);
    const credentials = new settings_1.Credentials(options);
    credentials.checkEndpoints(endpoints);
    const nodes = new nodes_1.Nodes(endpoints, credentials);
    return new Client(new calls_1.Calls(nodes, timeoutMillis), new Set(), check.asText);
}
/** A client of one cluster; get it from `connect`. It returns keys and values as `T`. */
class Client {
    #calls;
    #openLocks;
    #decode;
    /** @internal */
    constructor(calls, openLocks, decode) {
        this.#calls = calls;
        this.#openLocks = openLocks;
        this.#decode = decode;
    }
    /** A view of this client that returns keys and values as bytes. */
    get binary() {
        return new Client(this.#calls, this.#openLocks, check.asBytes);
    }
    /** Returns the key's value, or undefined if the key does not exist. */
    async get(key, options = {}) {
        const { value } = await this.#read('Get', (0, arguments_1.encode)(key, 'key'), options);
        return value ? this.#decode(value.data) : undefined;
    }
    /** Like `get`, but with the version and the time to live. */
    async getEntry(key, options = {}) {
        const raw = (0, arguments_1.encode)(key, 'key');
        const { value } = await this.#read('Get', raw, options);
        return value ? this.#entry(raw, value) : undefined;
    }
    #entry(key, value) {
        return {
            key: this.#decode(key),
            value: this.#decode(value.data),
            version: (0, long_1.fromLong)(value.version),
            ttlMillis: Number((0, long_1.fromLong)(value.ttlMillis)) || undefined,
        };
    }
    async exists(key, options = {}) {
        return (await this.#read('Exists', (0, arguments_1.encode)(key, 'key'), options)).exists;
    }
    #read(method, key, options) {
        const deadline = check.call(options, LEVEL_OPTIONS);
        const consistency = check.consistency(options.level, check.READ_LEVELS);
        return this.#calls.read(method, key, consistency, deadline);
    }
    /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
    async multiGet(keys, options = {}) {
        const deadline = check.call(options, LEVEL_OPTIONS);
        const consistency = check.consistency(options.level, check.READ_LEVELS);
        const values = await (0, bulk_1.multiGet)(this.#calls, check.keys(keys), consistency, deadline);
        return values.map((value) => (value ? this.#decode(value.data) : undefined));
    }
    /** Returns the key's new version, or undefined if the condition did not hold. */
    async put(key, value, options = {}) {
        const deadline = check.call(options, PUT_OPTIONS);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            value: (0, arguments_1.encode)(value, 'value'),
            consistency: check.consistency(options.level, check.WRITE_LEVELS),
            condition: check.condition(options),
            ttlMillis: check.ttl(options.ttlMillis),
            keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
        };
        const answer = await this.#calls.write('Put', request, deadline);
        return answer.notMet ? undefined : (0, long_1.fromLong)(answer.version);
    }
    /** Writes many entries, but not atomically. A `PutAllError` tells which of them have failed. */
    async putAll(entries, options = {}) {
        const deadline = check.call(options, ['ttlMillis', 'keepExpiry', ...LEVEL_OPTIONS]);
        const consistency = check.consistency(options.level, check.WRITE_LEVELS);
        const expiry = {
            ttlMillis: check.ttl(options.ttlMillis),
            keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
        };
        check.several(entries, '[key, value] pairs, such as a Map or Object.entries(object)');
        await new bulk_1.BulkWrite(this.#calls, consistency, expiry, deadline).run(entries);
    }
    /** Returns false if the condition did not hold. Use `ifPresent` to learn if the key existed. */
    async delete(key, options = {}) {
        const deadline = check.call(options, DELETE_OPTIONS);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            consistency: check.consistency(options.level, check.WRITE_LEVELS),
            condition: check.condition(options),
        };
        return !(await this.#calls.write('Delete', request, deadline)).notMet;
    }
    async increment(key, delta = 1, options = {}) {
        const deadline = check.call(options, ['ttlMillis', 'timeoutMillis']);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            delta: (0, long_1.toLong)(check.int64(delta, 'delta')),
            ttlMillis: check.ttl(options.ttlMillis),
        };
        const sum = (0, long_1.fromLong)((await this.#calls.write('Increment', request, deadline)).value);
        if (typeof delta === 'bigint')
            return sum;
        if (Number.isSafeInteger(Number(sum)))
            return Number(sum);
        throw new errors_1.CairnError('UNSAFE_INTEGER', `The counter is now ${sum}, which a number cannot hold: pass the delta as a bigint.`, 'APPLIED');
    }
    /** Lets the key expire after this time. Returns false if it is absent or the condition fails. */
    async setExpiry(key, ttlMillis, options = {}) {
        return this.#setExpiry(key, check.integer(ttlMillis, 'ttlMillis', 1), options);
    }
    /** Makes the key permanent. Returns false if it is absent or the condition fails. */
    removeExpiry(key, options = {}) {
        return this.#setExpiry(key, 0, options);
    }
    async #setExpiry(key, ttlMillis, options) {
        const deadline = check.call(options, CONDITION_OPTIONS);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            ttlMillis: (0, long_1.toLong)(ttlMillis),
            condition: check.condition(options),
        };
        return !(await this.#calls.write('SetExpiry', request, deadline)).notMet;
    }
    /** Streams the entries of a range in key order. */
    async *scan(options = {}) {
        check.atMost(1, arguments.length);
        for await (const { entries } of this.#calls.scan('Scan', scanOf(options))) {
            for (const { key, value } of entries)
                yield this.#entry(key, (0, errors_1.required)(value));
        }
    }
    /** Like `scan`, but transfers only the keys. */
    async *keys(options = {}) {
        check.atMost(1, arguments.length);
        for await (const { keys } of this.#calls.scan('Keys', scanOf(options))) {
            for (const key of keys)
                yield this.#decode(key);
        }
    }
    /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
    async clear(options) {
        check.atMost(1, arguments.length);
        const deadline = check.call(options, [...range_1.RANGE_OPTIONS, ...LEVEL_OPTIONS]);
        const range = range_1.Range.of(options);
        const consistency = check.consistency(options.level, check.WRITE_LEVELS);
        if (!options.prefix?.length && !(options.start?.length && options.end?.length)) {
            throw new TypeError('clear needs a prefix, or a start and an end; see also clearAll');
        }
        if (!range.isEmpty())
            await this.#calls.clear(range, consistency, deadline);
    }
    /** Deletes every key of the cluster. */
    async clearAll(options = {}) {
        const deadline = check.call(options, LEVEL_OPTIONS);
        // Starts at the smallest valid key, because a write id needs the offset of a key.
        const all = new range_1.Range((0, range_1.successor)(range_1.EMPTY), range_1.EMPTY);
        await this.#calls.clear(all, check.consistency(options.level, check.WRITE_LEVELS), deadline);
    }
    /** Runs `work` as a transaction, again after each conflict, and returns its result. */
    async transact(work, options = {}) {
        const deadline = check.call(options, ['lock', 'timeoutMillis']);
        if (options instanceof lock_1.Lock || ('lock' in options && !(options.lock instanceof lock_1.Lock))) {
            throw new TypeError('expected { lock }, with the awaited result of client.lock');
        }
        return transaction_1.Transaction.run(this.#calls, this.#decode, work, options.lock?.ownership, deadline);
    }
    /** Waits for a lock. Release it in a `finally` block. */
    async lock(name, options = {}) {
        check.options(options, ['ttlMillis', 'waitMillis', 'signal']);
        check.atMost(2, arguments.length);
        const { ttlMillis = 10_000, waitMillis = Number.MAX_SAFE_INTEGER } = options;
        check.integer(ttlMillis, 'ttlMillis', 1, check.MAX_TIMER_MILLIS);
        const lock = new lock_1.Lock(this.#calls, this.#openLocks, (0, arguments_1.encode)(name, 'name'), ttlMillis);
        await lock.acquire(check.integer(waitMillis, 'waitMillis', 0), check.signal(options.signal));
        return lock;
    }
    /** Returns a watch that has begun, so it misses no later change. */
    async watch(options = {}) {
        check.atMost(1, arguments.length);
        const deadline = check.call(options, WATCH_OPTIONS);
        const request = { ranges: [range_1.Range.of(options)] };
        if (options.cursor !== undefined)
            request.cursor = (0, arguments_1.encode)(options.cursor, 'cursor');
        else if (check.flag(options.snapshot, 'snapshot'))
            request.snapshot = true;
        return watch_1.Watch.begin(this.#calls, request, this.#decode, deadline, check.signal(options.signal));
    }
    /** Releases the locks, ends the watches, and fails the calls in flight. */
    async close() {
        await Promise.all([...this.#openLocks].map((lock) => lock.close()));
        this.#calls.nodes.close();
    }
}
exports.Client = Client;
function scanOf(options) {
    check.options(options, [...range_1.RANGE_OPTIONS, 'limit', 'reverse', ...LEVEL_OPTIONS]);
    return {
        range: range_1.Range.of(options),
        reverse: check.flag(options.reverse, 'reverse'),
        limit: check.limit(options.limit),
        consistency: check.consistency(options.level, check.SCAN_LEVELS),
        timeoutMillis: check.timeout(options.timeoutMillis),
    };
}
