"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Window = void 0;
const errors_1 = require("./errors");
const MAX_CALLS = 128;
const MAX_BYTES = 4 << 20;
/**
 * Limits the calls in flight, and queues the others. Without it, a `Promise.all` over many keys
 * would make attempts time out behind each other, and their retries would multiply the load. Fresh
 * calls overtake those that have waited for half of their time, or else a lasting overload would
 * make every call late.
 */
class Window {
    #timeoutMillis;
    #calls = 0;
    #bytes = 0;
    #first;
    #last;
    #succeededAt = 0;
    constructor(timeoutMillis) {
        this.#timeoutMillis = timeoutMillis;
    }
    /**
     * Passes the call its time limit. Unless it has a deadline of its own, its time in the queue
     * counts only while no call succeeds.
     */
    async run(bytes, deadline, call) {
        let leftMillis = deadline === undefined ? this.#timeoutMillis : deadline - performance.now();
        if (this.#first || !this.#tryEnter(bytes))
            leftMillis = await this.#wait(bytes, deadline);
        try {
            if (leftMillis <= 0)
                throw notSent();
            const result = await call(leftMillis);
            this.#succeededAt = performance.now();
            return result;
        }
        finally {
            this.#leave(bytes);
        }
    }
    #tryEnter(bytes) {
        if (this.#calls >= MAX_CALLS || this.#bytes >= MAX_BYTES)
            return false;
        this.#calls++;
        this.#bytes += bytes;
        return true;
    }
    /** Returns the time that is left when the call has entered. */
    #wait(bytes, deadline) {
        const queuedAt = performance.now();
        const leftMillis = () => (deadline ?? Math.max(queuedAt, this.#succeededAt) + this.#timeoutMillis) - performance.now();
        return new Promise((resolve, reject) => {
            let timer;
            const admit = () => {
                clearTimeout(timer);
                resolve(leftMillis());
            };
            const waiter = { bytes, freshUntil: queuedAt + leftMillis() / 2, admit };
            const maybeExpire = () => {
                const millis = Math.ceil(leftMillis());
                if (millis > 0) {
                    timer = setTimeout(maybeExpire, millis);
                }
                else {
                    this.#remove(waiter);
                    reject(notSent());
                }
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
    #leave(bytes) {
        this.#calls--;
        this.#bytes -= bytes;
        while (this.#first && this.#last) {
            const now = performance.now();
            const overtakes = this.#first.freshUntil < now && now < this.#last.freshUntil;
            const waiter = overtakes ? this.#last : this.#first;
            if (!this.#tryEnter(waiter.bytes))
                return;
            this.#remove(waiter);
            waiter.admit();
        }
    }
}
exports.Window = Window;
function notSent() {
    return new errors_1.CairnError('DEADLINE_EXCEEDED', 'The time was up before the request could be sent.');
}
