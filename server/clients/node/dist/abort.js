"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.onAbort = onAbort;
exports.unlessAborted = unlessAborted;
exports.writeUnlessAborted = writeUnlessAborted;
const node_events_1 = require("node:events");
const errors_1 = require("./errors");
/** A signal gets one listener, because adding each further one would search all the others. */
const listening = new WeakMap();
/** Runs the task when the signal aborts, unless the returned function has been called before. */
function onAbort(signal, task) {
    // The listener of a signal that has aborted may have run already.
    let shared = signal.aborted ? undefined : listening.get(signal);
    if (!shared) {
        const all = new Set();
        shared = { tasks: all, listener: (0, node_events_1.addAbortListener)(signal, () => all.forEach((it) => it())) };
        listening.set(signal, shared);
    }
    const { tasks, listener } = shared;
    tasks.add(task);
    return () => {
        if (!tasks.delete(task) || tasks.size > 0)
            return;
        listener[Symbol.dispose]();
        listening.delete(signal);
    };
}
/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
function unlessAborted(promise, signal) {
    if (!signal)
        return promise;
    return new Promise((resolve, reject) => {
        const forget = onAbort(signal, () => reject(signal.reason));
        void promise.finally(forget).then(resolve, reject);
    });
}
/**
 * Like `unlessAborted`, for a write that may be under way. The reason of a lock's signal is a
 * CairnError, whose outcome must not claim that nothing was written.
 */
function writeUnlessAborted(write, signal) {
    if (!signal)
        return write;
    return unlessAborted(write, signal).catch((error) => {
        if (error !== signal.reason || !(error instanceof errors_1.CairnError))
            throw error;
        throw new errors_1.CairnError(error.reason, error.message, 'UNKNOWN');
    });
}
