"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Window = void 0;
const abort_1 = require("./abort");
const errors_1 = require("./errors");
const messages_1 = require("./messages");
const MAX_BYTES = 4 << 20;
/** Limits the responses that the calls in flight will bring, if they are like the recent ones. */
const MAX_RESPONSE_BYTES = 16 << 20;
/**
 * Limits the calls in flight, and queues the others. Without it, a `Promise.all` over many keys
 * would make attempts time out behind each other, and their retries would multiply the load. Fresh
 * calls overtake those that have waited for half of their time, or else a lasting overload would
 * make every call late.
 */
class Window {
    #timeoutMillis;
    #width;
    #calls = 0;
    #bytes = 0;
    /** A moving average. */
    #responseBytes;
    #first;
    #last;
    #succeededAt = 0;
    constructor(timeoutMillis, width, responseBytes = 0) {
        this.#responseBytes = responseBytes;
        this.#timeoutMillis = timeoutMillis;
        this.#width = width;
    }
    /** The most calls in flight. */
    get width() {
        return this.#width;
    }
    set width(calls) {
        this.#width = calls;
        this.#admitWaiters();
    }
    /** Passes the call its time limit. */
    async run(bytes, scope, call) {
        const { deadline } = scope;
        let leftMillis = deadline === undefined ? this.#timeoutMillis : deadline - performance.now();
        if (!this.tryEnter(bytes))
            leftMillis = await this.wait(bytes, scope);
        try {
            if (leftMillis <= 0)
                throw notSent();
            const result = await call(leftMillis);
            this.onSuccess((0, messages_1.bytesOf)(result));
            return result;
        }
        finally {
            this.leave(bytes);
        }
    }
    /** Fails while calls are waiting, because they enter as soon as there is room. */
    tryEnter(bytes) {
        if (this.#calls >= this.#width || this.#bytes >= MAX_BYTES)
            return false;
        if (this.#calls * this.#responseBytes >= MAX_RESPONSE_BYTES)
            return false;
        this.#calls++;
        this.#bytes += bytes;
        return true;
    }
    /**
     * Returns the time that is left when the call has entered. Unless it has a deadline of its own,
     * its time in the queue counts only while no call succeeds.
     */
    wait(bytes, { deadline, signal }) {
        const queuedAt = performance.now();
        const leftMillis = () => (deadline ?? Math.max(queuedAt, this.#succeededAt) + this.#timeoutMillis) - performance.now();
        return new Promise((resolve, reject) => {
            signal?.throwIfAborted();
            let timer;
            const forget = signal && (0, abort_1.onAbort)(signal, () => fail(signal.reason));
            const dequeue = () => {
                clearTimeout(timer);
                forget?.();
                this.#remove(waiter);
            };
            const admit = () => {
                dequeue();
                resolve(leftMillis());
            };
            const fail = (error) => {
                dequeue();
                reject(error);
            };
            const waiter = { bytes, freshUntil: queuedAt + leftMillis() / 2, admit };
            const maybeExpire = () => {
                const millis = Math.ceil(leftMillis());
                if (millis > 0)
                    timer = setTimeout(maybeExpire, millis);
                else
                    fail(notSent());
            };
            this.#enqueue(waiter);
            maybeExpire();
        });
    }
    #enqueue(waiter) {
        waiter.previous = this.#last;
        if (this.#last)
            this.#last.next = waiter;
        else
            this.#first = waiter;
        this.#last = waiter;
    }
    #remove({ previous, next }) {
        if (previous)
            previous.next = next;
        else
            this.#first = next;
        if (next)
            next.previous = previous;
        else
            this.#last = previous;
    }
    onSuccess(responseBytes = 0) {
        this.#responseBytes += (responseBytes - this.#responseBytes) / 8;
        if (this.#first)
            this.#succeededAt = performance.now();
    }
    leave(bytes) {
        this.#calls--;
        this.#bytes -= bytes;
        this.#admitWaiters();
    }
    #admitWaiters() {
        while (this.#first && this.#last) {
            const now = performance.now();
            const overtakes = this.#first.freshUntil < now && now < this.#last.freshUntil;
            const waiter = overtakes ? this.#last : this.#first;
            if (!this.tryEnter(waiter.bytes))
                return;
            waiter.admit();
        }
    }
}
exports.Window = Window;
function notSent() {
    return new errors_1.CairnError('DEADLINE_EXCEEDED', 'The time was up before the request could be sent.');
}
