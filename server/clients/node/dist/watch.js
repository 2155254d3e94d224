"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Watch = void 0;
const promises_1 = require("node:timers/promises");
const abort_1 = require("./abort");
const arguments_1 = require("./arguments");
const attempts_1 = require("./attempts");
const errors_1 = require("./errors");
const long_1 = require("./long");
const range_1 = require("./range");
const TYPES = [undefined, 'put', 'delete', 'expired', 'range_delete', 'entry'];
const HEARTBEAT_MILLIS = 500;
const SILENCE_MILLIS = 3000;
/** An async iterator of changes, which resumes after failures. Leaving its loop closes it. */
class Watch {
    #calls;
    #request;
    #decode;
    #decodeKey;
    /** A generator, because it queues concurrent calls of `next`. */
    #changes = this.#read();
    #closed = new AbortController();
    #signal;
    #onAbort = () => this.close();
    #route;
    #attempts;
    #connection;
    #stream;
    /** The next change comes last. */
    #unread = [];
    #previousCursor;
    /** @internal */
    static async begin(calls, request, decode, deadline = performance.now() + calls.timeoutMillis, signal, decodeKey = decode) {
        await calls.limits({ deadline, signal });
        const watch = new Watch(calls, request, decode, deadline, signal, decodeKey);
        try {
            // The first message fixes the starting point.
            while (!(await (0, abort_1.unlessAborted)(watch.#receive(), signal)))
                ;
        }
        catch (error) {
            watch.close();
            throw error;
        }
        watch.#attempts = watch.#newAttempts();
        return watch;
    }
    constructor(calls, request, decode, deadline, signal, decodeKey = decode) {
        this.#calls = calls;
        this.#request = { ...request, grouped: true, heartbeatMillis: HEARTBEAT_MILLIS };
        this.#decode = decode;
        this.#decodeKey = decodeKey;
        this.#signal = signal;
        this.#route = calls.nodes.addWatch(this);
        this.#attempts = this.#newAttempts(Math.max(0, deadline - performance.now()));
        signal?.addEventListener('abort', this.#onAbort);
    }
    #newAttempts(timeoutMillis = this.#calls.timeoutMillis) {
        return new attempts_1.Attempts(this.#route, timeoutMillis, undefined, this.#closed.signal);
    }
    /** A position from which a new watch misses no change that this one has yet to return. */
    get cursor() {
        return Buffer.from((this.#unread.length > 0 ? this.#previousCursor : this.#request.cursor) ?? range_1.EMPTY);
    }
    [Symbol.asyncIterator]() {
        return this;
    }
    next() {
        return this.#changes.next();
    }
    return() {
        this.close();
        return this.#changes.return(undefined);
    }
    /** Ends the iteration, also while it waits for a change. */
    close() {
        this.#closed.abort();
        this.#signal?.removeEventListener('abort', this.#onAbort);
        this.#calls.nodes.removeWatch(this);
        this.#endStream();
    }
    [Symbol.dispose]() {
        this.close();
    }
    [Symbol.asyncDispose]() {
        this.close();
        return Promise.resolve();
    }
    #endStream() {
        this.#stream?.close();
        this.#stream = undefined;
    }
    async *#read() {
        const closed = this.#closed.signal;
        try {
            while (!closed.aborted && !this.#calls.nodes.closed) {
                const change = this.#unread.pop();
                if (change)
                    yield this.#convert(change);
                else
                    await (0, abort_1.unlessAborted)(this.#receive(), closed).catch((error) => this.#outlast(error));
            }
            this.#signal?.throwIfAborted();
        }
        finally {
            this.close();
        }
    }
    /** A watch that has begun keeps trying beyond the deadline of a call. */
    async #outlast(error) {
        if (this.#closed.signal.aborted || this.#calls.nodes.closed)
            return;
        (0, errors_1.requireFailure)(error);
        if (!attempts_1.TRANSIENT.includes(error.reason))
            throw error;
        await (0, promises_1.setTimeout)(100);
        this.#attempts = this.#newAttempts();
    }
    /** Makes one attempt to read a message. */
    async #receive() {
        if (this.#stream && this.#connection !== this.#route.current()) {
            this.#endStream(); // its node may be cut off, and would send only heartbeats
            this.#attempts.onProgress();
        }
        try {
            const leastMillis = this.#stream ? SILENCE_MILLIS : 0;
            if (!this.#stream) {
                this.#connection = await this.#attempts.connect();
                if (this.#closed.signal.aborted)
                    return false;
                this.#stream = this.#connection.stream('Watch', this.#request);
            }
            const message = await this.#stream.read(Math.max(leastMillis, this.#attempts.timeoutMillis));
            if (!message)
                throw new errors_1.CairnError('UNREACHABLE', 'The node has ended the watch.');
            this.#attempts.onProgress();
            this.#previousCursor = this.#request.cursor;
            this.#unread = [...message.changes].reverse();
            this.#request.snapshot = undefined;
            this.#request.cursor = message.cursor;
            return true;
        }
        catch (error) {
            (0, errors_1.requireFailure)(error);
            this.#endStream();
            await this.#attempts.onFailure(error);
            return false;
        }
    }
    #convert(change) {
        const type = TYPES[change.type];
        if (!type)
            throw new errors_1.CairnError('UNRECOGNISED', 'The node sent a new type of change: upgrade the client.');
        const isRange = type === 'range_delete'; // its bounds need not be text
        const keys = new range_1.Range(change.key, isRange ? change.end : (0, range_1.successor)(change.key));
        const { data, version } = (0, errors_1.required)(change.value);
        this.#calls.nodes.offsets.onChange(keys, (0, long_1.fromLong)(version));
        return {
            type,
            key: this.#decodeKey(change.key, isRange),
            value: type === 'put' || type === 'entry' ? this.#decode(data) : undefined,
            version: (0, long_1.fromLong)(version),
            affects: (key) => keys.has((0, arguments_1.encode)(key, 'key')),
        };
    }
}
exports.Watch = Watch;
