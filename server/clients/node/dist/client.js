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
const abort_1 = require("./abort");
const check = __importStar(require("./arguments"));
const arguments_1 = require("./arguments");
const bulk_1 = require("./bulk");
const calls_1 = require("./calls");
const errors_1 = require("./errors");
const lock_1 = require("./lock");
const long_1 = require("./long");
const nodes_1 = require("./nodes");
const range_1 = require("./range");
const scan_1 = require("./scan");
const settings_1 = require("./settings");
const transaction_1 = require("./transaction");
const tuple_1 = require("./tuple");
const watch_1 = require("./watch");
const CREDENTIALS = [
    'tlsCa',
    'tlsCertificate',
    'tlsKey',
    'token',
    'tokenFile',
    'insecure',
];
const CALL_OPTIONS = ['timeoutMillis', 'signal'];
const LEVEL_OPTIONS = ['level', ...CALL_OPTIONS];
const CONDITION_OPTIONS = ['ifVersion', 'ifValue', ...CALL_OPTIONS];
const DELETE_OPTIONS = [...CONDITION_OPTIONS, 'ifPresent', 'level'];
const PUT_OPTIONS = ['ttlMillis', 'keepExpiry', 'ifAbsent', ...DELETE_OPTIONS];
const INCREMENT_OPTIONS = ['ttlMillis', ...CALL_OPTIONS];
const LEAST_INT64 = -(2n ** 63n);
const WATCH_OPTIONS = [...range_1.RANGE_OPTIONS, 'snapshot', 'cursor', ...CALL_OPTIONS];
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
    async getEntry(key, options = {}) {
        const raw = (0, arguments_1.encode)(key, 'key');
        const { value } = await this.#read('Get', raw, options);
        return value ? this.#entry(key instanceof tuple_1.Tuple ? key : this.#decode(raw), value) : undefined;
    }
    #entry(key, value) {
        return {
            key,
            value: this.#decode(value.data),
            version: (0, long_1.fromLong)(value.version),
            ttlMillis: Number((0, long_1.fromLong)(value.ttlMillis)) || undefined,
        };
    }
    async exists(key, options = {}) {
        return (await this.#read('Exists', (0, arguments_1.encode)(key, 'key'), options)).exists;
    }
    #read(method, key, options) {
        const scope = check.call(options, LEVEL_OPTIONS);
        const consistency = check.consistency(options.level, check.READ_LEVELS);
        return this.#calls.read(method, key, consistency, scope);
    }
    /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
    async multiGet(keys, options = {}) {
        const scope = check.call(options, LEVEL_OPTIONS);
        const consistency = check.consistency(options.level, check.READ_LEVELS);
        const values = await (0, bulk_1.multiGet)(this.#calls, check.keys(keys), consistency, scope);
        return values.map((value) => (value ? this.#decode(value.data) : undefined));
    }
    /** Returns the key's new version, or undefined if the condition did not hold. */
    async put(key, value, options = {}) {
        const scope = check.call(options, PUT_OPTIONS);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            value: (0, arguments_1.encode)(value, 'value'),
            consistency: check.consistency(options.level, check.WRITE_LEVELS),
            condition: check.condition(options),
            ttlMillis: check.ttl(options.ttlMillis),
            keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
        };
        const answer = await this.#calls.write('Put', request, scope);
        return answer.notMet ? undefined : (0, long_1.fromLong)(answer.version);
    }
    /** Writes many entries, but not atomically. A `PutAllError` tells which of them have failed. */
    async putAll(entries, options = {}) {
        const scope = check.call(options, ['ttlMillis', 'keepExpiry', ...LEVEL_OPTIONS]);
        const consistency = check.consistency(options.level, check.WRITE_LEVELS);
        const expiry = {
            ttlMillis: check.ttl(options.ttlMillis),
            keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
        };
        check.several(entries, '[key, value] pairs, such as a Map or Object.entries(object)');
        const write = new bulk_1.BulkWrite(this.#calls, consistency, expiry, scope).run(entries);
        await (0, abort_1.writeUnlessAborted)(write, scope.signal);
    }
    /** Returns false if the condition did not hold. Use `ifPresent` to learn if the key existed. */
    async delete(key, options = {}) {
        const scope = check.call(options, DELETE_OPTIONS);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            consistency: check.consistency(options.level, check.WRITE_LEVELS),
            condition: check.condition(options),
        };
        return !(await this.#calls.write('Delete', request, scope)).notMet;
    }
    async increment(key, delta = 1, options = {}) {
        const scope = check.call(options, INCREMENT_OPTIONS);
        const request = incrementOf(key, delta, options);
        return counterOf(await this.#calls.write('Increment', request, scope), delta);
    }
    async tryIncrement(key, delta = 1, options = {}) {
        const scope = check.call(options, ['min', 'max', ...INCREMENT_OPTIONS]);
        const request = incrementOf(key, delta, options);
        // There is always a min, which keeps the call from a node of release 0.7.
        const min = 'min' in options ? check.int64(options.min, 'min') : LEAST_INT64;
        const max = 'max' in options ? check.int64(options.max, 'max') : undefined;
        if (max !== undefined && min > max)
            throw new RangeError('min must not be greater than max');
        request.min = (0, long_1.toLong)(min);
        if (max !== undefined)
            request.max = (0, long_1.toLong)(max);
        const answer = await this.#calls.write('Increment', request, scope);
        return {
            applied: !answer.notMet,
            value: counterOf(answer, delta),
            ttlMillis: Number((0, long_1.fromLong)(answer.ttlMillis)) || undefined,
        };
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
        const scope = check.call(options, CONDITION_OPTIONS);
        const request = {
            key: (0, arguments_1.encode)(key, 'key'),
            ttlMillis: (0, long_1.toLong)(ttlMillis),
            condition: check.condition(options),
        };
        return !(await this.#calls.write('SetExpiry', request, scope)).notMet;
    }
    async *scan(options = {}) {
        check.atMost(1, arguments.length);
        const wanted = scanOf(options, false);
        const decodeKey = check.keysIn(options, this.#decode);
        for await (const { entries } of (0, scan_1.scan)(this.#calls, wanted)) {
            for (const { key, value } of entries) {
                wanted.signal?.throwIfAborted();
                yield this.#entry(decodeKey(key), (0, errors_1.required)(value));
            }
        }
    }
    async *keys(options = {}) {
        check.atMost(1, arguments.length);
        const wanted = scanOf(options, true);
        const decodeKey = check.keysIn(options, this.#decode);
        for await (const { entries } of (0, scan_1.scan)(this.#calls, wanted)) {
            for (const { key } of entries) {
                wanted.signal?.throwIfAborted();
                yield decodeKey(key);
            }
        }
    }
    /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
    async clear(options) {
        check.atMost(1, arguments.length);
        const scope = check.call(options, [...range_1.RANGE_OPTIONS, ...LEVEL_OPTIONS]);
        const range = range_1.Range.toClear(options);
        const consistency = check.consistency(options.level, check.WRITE_LEVELS);
        if (!range.isEmpty())
            await this.#calls.clear(range, consistency, scope);
    }
    /** Deletes every key of the cluster. */
    async clearAll(options = {}) {
        const scope = check.call(options, LEVEL_OPTIONS);
        // Starts at the smallest valid key, because a write id needs the offset of a key.
        const all = new range_1.Range((0, range_1.successor)(range_1.EMPTY), range_1.EMPTY);
        await this.#calls.clear(all, check.consistency(options.level, check.WRITE_LEVELS), scope);
    }
    /** Runs `work` as a transaction, again after each conflict, and returns its result. */
    async transact(work, options = {}) {
        const scope = check.call(options, ['lock', ...CALL_OPTIONS]);
        if (options instanceof lock_1.Lock || ('lock' in options && !(options.lock instanceof lock_1.Lock))) {
            throw new TypeError('expected { lock }, with the awaited result of client.lock');
        }
        return transaction_1.Transaction.run(this.#calls, this.#decode, work, options.lock?.ownership, scope);
    }
    /** Waits for a lock. Declare it with `await using`, or release it in a `finally` block. */
    async lock(name, options = {}) {
        check.options(options, ['ttlMillis', 'waitMillis', 'signal']);
        check.atMost(2, arguments.length);
        const { ttlMillis = 10_000, waitMillis = Number.MAX_SAFE_INTEGER } = options;
        check.integer(ttlMillis, 'ttlMillis', 1, check.MAX_TIMER_MILLIS);
        const lock = new lock_1.Lock(this.#calls, this.#openLocks, (0, arguments_1.encode)(name, 'name'), ttlMillis);
        await lock.acquire(check.integer(waitMillis, 'waitMillis', 0), check.signal(options.signal));
        return lock;
    }
    async watch(options = {}) {
        check.atMost(1, arguments.length);
        const { deadline, signal } = check.call(options, WATCH_OPTIONS);
        const request = { ranges: [range_1.Range.of(options)] };
        if (options.cursor !== undefined)
            request.cursor = (0, arguments_1.encode)(options.cursor, 'cursor');
        else if (check.flag(options.snapshot, 'snapshot'))
            request.snapshot = true;
        const decodeKey = check.keysIn(options, this.#decode);
        return watch_1.Watch.begin(this.#calls, request, this.#decode, deadline, signal, decodeKey);
    }
    /** Releases the locks, ends the watches, and fails the calls in flight. */
    async close() {
        await Promise.all([...this.#openLocks].map((lock) => lock.close()));
        this.#calls.nodes.close();
    }
    [Symbol.asyncDispose]() {
        return this.close();
    }
}
exports.Client = Client;
function incrementOf(key, delta, options) {
    return {
        key: (0, arguments_1.encode)(key, 'key'),
        delta: (0, long_1.toLong)(check.int64(delta, 'delta')),
        ttlMillis: check.ttl(options.ttlMillis),
    };
}
/** Returns the counter's value, in the type of the delta. */
function counterOf({ value, notMet }, delta) {
    const exact = (0, long_1.fromLong)(value);
    if (typeof delta === 'bigint')
        return exact;
    if (Number.isSafeInteger(Number(exact)))
        return Number(exact);
    throw new errors_1.CairnError('UNSAFE_INTEGER', `The counter is now ${exact}, which a number cannot hold: pass the delta as a bigint.`, notMet ? 'NOT_APPLIED' : 'APPLIED');
}
function scanOf(options, keysOnly) {
    check.options(options, [...range_1.RANGE_OPTIONS, 'after', 'limit', 'reverse', ...LEVEL_OPTIONS]);
    return {
        range: range_1.Range.of(options),
        after: check.after(options.after),
        keysOnly,
        signal: check.signal(options.signal),
        reverse: check.flag(options.reverse, 'reverse'),
        limit: check.limit(options.limit),
        consistency: check.consistency(options.level, check.SCAN_LEVELS),
        timeoutMillis: check.timeout(options.timeoutMillis),
    };
}
