"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Lock = void 0;
const node_crypto_1 = require("node:crypto");
const node_os_1 = require("node:os");
const promises_1 = require("node:timers/promises");
const abort_1 = require("./abort");
const errors_1 = require("./errors");
const long_1 = require("./long");
const HELD_FRACTION = 7 / 8; // of the time to live, because clocks differ in speed
const POLL_MILLIS = 50; // at a node of release 0.7, which has no queue
const MAX_WAIT_MILLIS = 2 ** 31 - 1;
const HOLDER = /(process[ ,]\d[\w ,.:-]{0,400})[ ,][0-9a-f]{16}$/;
/**
 * A held lock, which timers renew. It is stored in the same way as the locks of the Java client and
 * `cairn lock`. Not reentrant.
 */
class Lock {
    #calls;
    #openLocks;
    #key;
    #ttlMillis;
    #lost = new AbortController();
    #owner = newOwner();
    #token = 0n;
    #heldUntil = 0;
    #renewal;
    #expiry;
    #waitEnded;
    #released;
    /** @internal */
    constructor(calls, openLocks, key, ttlMillis) {
        this.#calls = calls;
        this.#openLocks = openLocks;
        this.#key = key;
        this.#ttlMillis = ttlMillis;
    }
    /** The fencing token. Every later holder has a larger token. */
    get token() {
        return this.#token;
    }
    /** True as long as nobody else can have the lock, even right after a blocked event loop. */
    get held() {
        return performance.now() < this.#heldUntil;
    }
    /** Aborts when the lock is lost or its client is closed, but not on `release`. */
    get signal() {
        return this.#lost.signal;
    }
    /** Releases the lock. If no node answers, the lock expires instead. May be called twice. */
    async release() {
        this.#stop();
        await (this.#released ??= this.#delete(this.#ttlMillis));
        this.#openLocks.delete(this);
    }
    /** Releases the lock at the end of an `await using` block. */
    [Symbol.asyncDispose]() {
        return this.release();
    }
    /** @internal */
    get ownership() {
        return { key: this.#key, condition: { value: this.#owner } };
    }
    /** @internal */
    async acquire(waitMillis, signal) {
        this.#openLocks.add(this);
        const wait = this.#waitForKey(waitMillis);
        this.#waitEnded = wait.catch(() => this.#openLocks.delete(this));
        try {
            await (0, abort_1.unlessAborted)(wait, signal);
        }
        catch (error) {
            // A request that is still under way may get the lock, which the wait then gives back.
            this.#lost.abort();
            if (this.held)
                void this.release();
            throw error;
        }
    }
    /**
     * Ends the wait, or tells the holder and releases the lock.
     * @internal
     */
    async close() {
        const { held } = this;
        this.#lose();
        if (held || this.#released)
            return this.release();
        // A request that is waiting at the node may still get the lock, which must then be released.
        // The delete has the node answer that request at once.
        const ended = Promise.all([this.#waitEnded, this.#delete(1000)]);
        await Promise.race([ended, (0, promises_1.setTimeout)(1000, undefined, { ref: false })]);
    }
    /** The node answers a queued put within a second. The next put keeps the place by its ticket. */
    async #waitForKey(waitMillis) {
        const { timeoutMillis } = this.#calls;
        let inTime = performance.now();
        const deadline = inTime + waitMillis;
        for (let ticket = (0, long_1.toLong)(0); !this.signal.aborted;) {
            const sent = performance.now();
            const millis = Math.min(Math.ceil(deadline - sent), MAX_WAIT_MILLIS);
            const answer = await this.#take(millis > 0 ? { millis, ticket } : undefined);
            if (this.signal.aborted) {
                await this.#delete(timeoutMillis); // gives up the lock, or the place in its queue
            }
            else if (answer.notMet) {
                if (millis <= 0)
                    throw busy(answer.found?.data);
                ({ ticket } = answer);
                if ((0, long_1.fromLong)(ticket) === 0n)
                    await (0, promises_1.setTimeout)(Math.min(POLL_MILLIS, millis));
                inTime = performance.now();
            }
            else if (performance.now() < sent + this.#ttlMillis / 2) {
                return this.#hold(sent);
            }
            else {
                await this.#delete(timeoutMillis);
                if (performance.now() < inTime + timeoutMillis)
                    continue;
                throw new errors_1.CairnError('DEADLINE_EXCEEDED', "The lock's ttlMillis is too short to renew it.");
            }
        }
        throw (0, errors_1.clientClosed)();
    }
    async #take(lockWait) {
        this.#owner = newOwner();
        const request = { condition: { absent: true }, lockWait };
        try {
            const answer = await this.#put(request, this.#calls.timeoutMillis);
            if (answer.found && (0, long_1.fromLong)(answer.found.ttlMillis) === 0n) {
                throw new TypeError('the key has a value that never expires, so it is not a lock');
            }
            this.#token = (0, long_1.fromLong)(answer.version);
            return answer;
        }
        catch (error) {
            if (error instanceof errors_1.CairnError && error.outcome !== 'NOT_APPLIED')
                await this.#delete(1000);
            throw error instanceof errors_1.CairnError && this.signal.aborted ? (0, errors_1.clientClosed)() : error;
        }
    }
    #hold(sent) {
        this.#stop();
        this.#heldUntil = sent + this.#ttlMillis * HELD_FRACTION;
        this.#expiry = at(this.#heldUntil, () => this.#lose());
        this.#renewal = at(sent + this.#ttlMillis / 3, () => void this.#renew());
    }
    async #renew() {
        const sent = performance.now();
        if (!this.held)
            return;
        const answer = await this.#put(this.ownership, this.#heldUntil - sent).catch(() => undefined);
        if (!this.held)
            return;
        if (!answer)
            this.#renewal = setTimeout(() => void this.#renew(), this.#ttlMillis / 10);
        else if (answer.notMet)
            this.#lose();
        else
            this.#hold(sent);
    }
    #lose() {
        this.#stop();
        this.#openLocks.delete(this);
        if (!this.#released)
            this.#lost.abort(new errors_1.CairnError('LOCK_LOST', 'The lock is lost.'));
    }
    #stop() {
        this.#heldUntil = 0;
        clearTimeout(this.#renewal);
        clearTimeout(this.#expiry);
    }
    #put(request, timeoutMillis) {
        const entry = { key: this.#key, value: this.#owner, ttlMillis: (0, long_1.toLong)(this.#ttlMillis) };
        return this.#calls.writeNow('Put', { ...request, ...entry }, timeoutMillis, this.signal);
    }
    async #delete(withinMillis) {
        const timeoutMillis = Math.min(withinMillis, this.#calls.timeoutMillis);
        // After a failure, the key expires by itself.
        await this.#calls.writeNow('Delete', this.ownership, timeoutMillis).catch(errors_1.requireFailure);
    }
}
exports.Lock = Lock;
function newOwner() {
    const host = (0, node_os_1.hostname)().replace(/[^\w.-]|^$/g, '_');
    const since = new Date().toISOString().replace(/\.\d+/, '');
    const id = (0, node_crypto_1.randomBytes)(8).toString('hex');
    return Buffer.from(`process ${process.pid} on ${host} since ${since} ${id}`);
}
function busy(owner = Buffer.alloc(0)) {
    // In an election, commas separate the words.
    const holder = HOLDER.exec(Buffer.from(owner).toString())?.[1]?.replaceAll(',', ' ');
    return new errors_1.CairnError('LOCK_BUSY', `The lock is held by ${holder ?? 'somebody else'}.`);
}
function at(time, task) {
    return setTimeout(task, Math.max(0, time - performance.now()));
}
