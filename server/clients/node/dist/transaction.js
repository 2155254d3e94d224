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
exports.Transaction = void 0;
const promises_1 = require("node:timers/promises");
const types_1 = require("node:util/types");
const abort_1 = require("./abort");
const check = __importStar(require("./arguments"));
const arguments_1 = require("./arguments");
const background_1 = require("./background");
const bulk_1 = require("./bulk");
const errors_1 = require("./errors");
const offsets_1 = require("./offsets");
const range_1 = require("./range");
const scan_1 = require("./scan");
const turns_1 = require("./turns");
const writes_1 = require("./writes");
/** Errors that say something about the data that was read, and nothing about the store. */
const ABOUT_DATA = ['NOT_A_NUMBER', 'NOT_TEXT', 'NOT_A_TUPLE'];
// Taken now, because a transaction would never end while a program's test has faked the timers.
const nextTurn = promises_1.setImmediate;
// Maps hold keys as strings with one character per byte, which sort as the keys do.
const idOf = (key) => key.toString('latin1');
const keyOf = (id) => Buffer.from(id, 'latin1');
const idOfRange = ({ start, end }) => `${idOf(start)}\u0100${idOf(end)}`;
/**
 * A serializable transaction with optimistic concurrency control. Reads see the store and the
 * transaction's own writes, which are buffered until the commit.
 */
class Transaction {
    #calls;
    #decode;
    #scope;
    #claims;
    #reads = new Map();
    #writes = new Map();
    /** They take effect before the other writes. */
    #cleared = [];
    /** The ranges that scans have asked for, by the id of their turn. */
    #asked = new Map();
    #scanned = [];
    #scanOffsets = [];
    /** It is `returned` for one turn of the event loop, in which any use makes it `incomplete`. */
    #state = 'unused';
    #unfinishedReads = 0;
    constructor(calls, decode, scope) {
        this.#calls = calls;
        this.#scope = scope;
        this.#decode = decode;
        const isAtStore = () => this.#unfinishedReads > 0 || this.#state === 'ended';
        this.#claims = new turns_1.Claims(calls.turns, calls.timeoutMillis, scope, isAtStore);
    }
    /** @internal */
    static run(calls, decode, work, guard, scope) {
        if (typeof work !== 'function')
            throw new TypeError(`expected a function, not ${typeof work}`);
        const repeat = async () => {
            let lastRunAt = scope.deadline ?? performance.now() + calls.timeoutMillis;
            for (let conflicts = 1, turns = [];; conflicts++) {
                scope.signal?.throwIfAborted();
                const began = performance.now();
                const transaction = new Transaction(calls, decode, scope);
                const committed = await transaction.#runInTurn(turns, work, guard);
                if (committed)
                    return committed.result;
                const { wanted, waitedMillis } = transaction.#claims;
                turns = wanted;
                if (scope.deadline === undefined)
                    lastRunAt += waitedMillis;
                const now = performance.now();
                const ranMillis = now - began - waitedMillis;
                // Turns do not order the transactions of other clients.
                const pauseMillis = Math.random() * Math.min(1000, ranMillis * Math.min(conflicts, 16));
                if (now + pauseMillis >= lastRunAt) {
                    throw new errors_1.CairnError('TRANSACTION_CONFLICT', `Others changed what the transaction had read, ${conflicts} times in a row.`);
                }
                await (0, promises_1.setTimeout)(pauseMillis);
            }
        };
        return (0, abort_1.writeUnlessAborted)(repeat(), scope.signal);
    }
    /** Returns the key's value, or undefined if the key does not exist. */
    async get(key) {
        const value = await this.#get(this.#id(key));
        return value && this.#decode(value);
    }
    async exists(key) {
        return (await this.#get(this.#id(key))) !== undefined;
    }
    /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
    async multiGet(keys) {
        this.#requireOpen();
        const ids = check.keys(keys).map(idOf);
        const own = ids.map((id) => this.#own(id));
        const unread = ids.filter((id, i) => this.#mustRead(id, own[i]));
        const found = await this.#track(unread, () => (0, bulk_1.multiGet)(this.#calls, unread.map(keyOf), arguments_1.STRONG, this.#scope));
        unread.forEach((id, i) => this.#onRead(id, found[i] ?? null));
        return ids.map((id, i) => {
            const value = (0, writes_1.applied)(own[i], this.#reads.get(id)?.data);
            return value && this.#decode(value);
        });
    }
    async #get(id) {
        const own = this.#own(id);
        if (this.#mustRead(id, own)) {
            const read = () => this.#calls.read('Get', keyOf(id), arguments_1.STRONG, this.#scope);
            this.#onRead(id, (await this.#track([id], read)).value);
        }
        return (0, writes_1.applied)(own, this.#reads.get(id)?.data);
    }
    /** Reads when it is this transaction's turn at the keys. */
    #track(ids, read) {
        this.#unfinishedReads++;
        return background_1.Background.untracked(() => this.#claims
            .take(ids)
            .then(read)
            .finally(() => this.#unfinishedReads--));
    }
    #own(id) {
        const isCleared = () => this.#cleared.some((range) => range.has(keyOf(id)));
        return this.#writes.get(id) ?? (isCleared() ? writes_1.DELETED : undefined);
    }
    #mustRead(id, own) {
        return !this.#reads.has(id) && (!own || typeof own.change === 'bigint');
    }
    #onRead(id, value) {
        if (!this.#reads.has(id))
            this.#reads.set(id, value); // concurrent reads must agree
    }
    async scan(options = {}) {
        this.#requireOpen();
        check.atMost(1, arguments.length);
        check.options(options, [...range_1.RANGE_OPTIONS, 'after', 'limit', 'reverse']);
        const asked = range_1.Range.of(options);
        const after = check.after(options.after);
        const limit = check.limit(options.limit);
        const reverse = check.flag(options.reverse, 'reverse');
        const decodeKey = check.keysIn(options, this.#decode);
        if (limit === 0 || asked.isEmpty())
            return [];
        const isBehind = (id) => !after || (reverse ? id < idOf(after) : id > idOf(after));
        const own = new Map([...this.#writes].filter(([id]) => asked.has(keyOf(id)) && isBehind(id)));
        const isDeleted = (id) => own.has(id) && own.get(id)?.change === undefined;
        const needed = limit + [...own.keys()].filter(isDeleted).length;
        let parts = [asked];
        for (const cleared of this.#cleared)
            parts = parts.flatMap((part) => part.without(cleared));
        const stored = new Map();
        const offsets = [];
        this.#asked.set(idOfRange(asked), asked);
        await this.#track([idOfRange(asked)], async () => {
            await this.#calls.limits(this.#scope);
            if (after)
                parts = parts.flatMap((part) => part.without(this.#upTo(after, reverse)));
            const how = { ...this.#scope, reverse, consistency: arguments_1.STRONG, keysOnly: false };
            for (const range of reverse ? parts.toReversed() : parts) {
                const chunks = (0, scan_1.scan)(this.#calls, { ...how, range, limit: needed - stored.size });
                for await (const { read, entries } of chunks) {
                    if (read)
                        offsets.push((0, offsets_1.seenOf)(range.within(read), read));
                    for (const { key, value } of entries)
                        stored.set(idOf(key), (0, errors_1.required)(value).data);
                }
            }
        });
        const ids = [...new Set([...stored.keys(), ...own.keys()])]
            .filter((id) => !isDeleted(id))
            .sort();
        const found = (reverse ? ids.reverse() : ids).slice(0, limit);
        const last = found[limit - 1];
        const covered = last === undefined ? asked : this.#upTo(keyOf(last), reverse);
        this.#scanned.push(...parts.map((part) => part.within(covered)).filter((it) => !it.isEmpty()));
        this.#scanOffsets.push(...offsets.map((read) => (0, offsets_1.seenOf)(covered.within(read), read)));
        return found.map((id) => [
            decodeKey(keyOf(id)),
            this.#decode((0, writes_1.applied)(own.get(id), stored.get(id)) ?? range_1.EMPTY),
        ]);
    }
    /** Returns the keys that a scan has passed once it has returned this one. */
    #upTo(key, reverse) {
        if (reverse)
            return new range_1.Range(key, range_1.EMPTY);
        // Nodes refuse a bound that is too long a key.
        const { maxKeyBytes } = (0, errors_1.required)(this.#calls.nodes.limits);
        return new range_1.Range(range_1.EMPTY, key.length < maxKeyBytes ? (0, range_1.successor)(key) : (0, range_1.endOfPrefix)(key));
    }
    put(key, value, options = {}) {
        check.options(options, ['ttlMillis', 'keepExpiry']);
        this.#buffer(this.#id(key), {
            change: (0, arguments_1.encode)(value, 'value'),
            ttlMillis: check.ttl(options.ttlMillis),
            keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
        });
    }
    delete(key) {
        check.atMost(1, arguments.length);
        this.#buffer(this.#id(key), writes_1.DELETED);
    }
    /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
    clear(options) {
        this.#requireOpen();
        check.atMost(1, arguments.length);
        check.options(options, range_1.RANGE_OPTIONS);
        const range = range_1.Range.toClear(options);
        if (range.isEmpty())
            return;
        for (const id of this.#writes.keys())
            if (range.has(keyOf(id)))
                this.#writes.delete(id);
        this.#cleared.push(range);
    }
    /** Adds to a counter without reading it, so concurrent increments do not conflict. */
    increment(key, delta = 1, options = {}) {
        check.options(options, ['ttlMillis']);
        const id = this.#id(key);
        const own = this.#own(id);
        const total = (0, writes_1.sum)(own?.change, check.int64(delta, 'delta'));
        const change = !own || typeof own.change === 'bigint' ? total : Buffer.from(`${total}`);
        this.#buffer(id, { change, ttlMillis: check.ttl(options.ttlMillis), keepExpiry: true });
    }
    #buffer(id, write) {
        const own = this.#own(id);
        if (own && write.keepExpiry) {
            // Keeps the expiry that the earlier write has left.
            if (own.change === undefined)
                write = { ...write, keepExpiry: false };
            else
                write = { ...own, change: write.change };
        }
        this.#writes.set(id, write);
    }
    #id(key) {
        this.#requireOpen();
        return idOf((0, arguments_1.encode)(key, 'key'));
    }
    /**
     * Work that the function has left behind runs on without effect. `transact` reports it, and an
     * exception here would be an unhandled rejection, which ends the process.
     */
    #requireOpen() {
        if (this.#state === 'unused')
            this.#state = 'open';
        if (this.#state === 'returned')
            this.#state = 'incomplete';
        if (this.#state === 'ended') {
            throw new Error('the transaction has ended: use it only inside its function');
        }
    }
    /** A run after a conflict first takes the turns of the previous run, in their order. */
    async #runInTurn(turns, work, guard) {
        let committed;
        try {
            if (turns.length > 0)
                await this.#track(turns, () => Promise.resolve());
            return (committed = await this.#attempt(work, guard));
        }
        finally {
            this.#claims.end((id) => this.#hasWritten(id), committed !== undefined);
        }
    }
    #hasWritten(turn) {
        const range = this.#asked.get(turn);
        if (!range)
            return this.#own(turn) !== undefined;
        const isCleared = this.#cleared.some((cleared) => !cleared.within(range).isEmpty());
        return isCleared || this.#writes.keys().some((id) => range.has(keyOf(id)));
    }
    get #hasWrites() {
        return this.#writes.size + this.#cleared.length > 0;
    }
    /** Returns undefined after a conflict. */
    async #attempt(work, guard) {
        let result;
        try {
            result = await this.#runToEnd(work);
        }
        catch (error) {
            if (this.#state === 'incomplete')
                throw error;
            this.#state = 'ended';
            if (error instanceof errors_1.CairnError && !ABOUT_DATA.includes(error.reason))
                throw error;
            // The exception counts only if the function has read a consistent state.
            this.#writes.clear();
            this.#cleared.length = 0;
            if (await this.#commit())
                throw error;
            return undefined;
        }
        this.#state = 'ended';
        return (await this.#commit(guard)) ? { result } : undefined;
    }
    /** Runs the function, and throws if any of its work would miss the commit. */
    async #runToEnd(work) {
        const background = new background_1.Background();
        try {
            const result = await background.start(() => work(this));
            // After a function that has only read, an iterator is most likely a view of what it has read.
            const isLazy = [result, ...partsOf(result)].some(isIteration);
            const hasOnlyRead = this.#state === 'open' && !this.#hasWrites;
            this.#state = this.#unfinishedReads > 0 ? 'incomplete' : 'returned';
            await nextTurn(); // a read that needed no request may have a continuation that is still to run
            const place = background.unfinished();
            const isQuiet = this.#state === 'returned' && !place;
            if (isQuiet && (!isLazy || hasOnlyRead))
                return result;
            this.#state = isQuiet ? 'ended' : 'incomplete';
            throw new TypeError(`the transaction's function has left work undone${place ? ` at ${place}` : ''}, so nothing` +
                ' was written: await each promise inside it, for example with for...of or Promise.all' +
                ' instead of forEach, clear its timers, and return an array, not a generator or iterator');
        }
        finally {
            background.stop();
        }
    }
    async #commit(guard) {
        if (!guard && !this.#hasWrites && this.#scanned.length === 0 && this.#reads.size <= 1)
            return true;
        const checks = guard ? [guard] : [];
        for (const [id, found] of this.#reads) {
            checks.push({
                key: keyOf(id),
                condition: found ? { version: found.version } : { absent: true },
            });
        }
        const request = {
            checks,
            unchanged: (0, range_1.merged)(this.#scanned),
            read: (0, offsets_1.earliest)(this.#scanOffsets),
            writes: [
                ...(0, range_1.merged)(this.#cleared).map((clear) => ({ clear })),
                ...[...this.#writes].map(([id, write]) => (0, writes_1.toWire)(keyOf(id), write)),
            ],
        };
        const answer = await this.#calls.commit(request, this.#scope);
        if (guard && answer.failedCheck === 1)
            throw new errors_1.CairnError('LOCK_LOST', 'The lock is lost, so nothing was written.');
        return !answer.notMet;
    }
}
exports.Transaction = Transaction;
/** Returns the members of an array or a plain object, without running any getter. */
function partsOf(value) {
    if (Array.isArray(value))
        return value;
    if (!value || Object.getPrototypeOf(value) !== Object.prototype)
        return [];
    return Object.values(Object.getOwnPropertyDescriptors(value)).map((it) => it.value);
}
function isIteration(value) {
    if (typeof value !== 'object' || value === null)
        return false;
    return (0, types_1.isGeneratorObject)(value) || value instanceof Iterator || Symbol.asyncIterator in value;
}
