"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.unlessAborted = unlessAborted;
const node_events_1 = require("node:events");
/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
function unlessAborted(promise, signal) {
    if (!signal)
        return promise;
    return new Promise((resolve, reject) => {
        const listener = (0, node_events_1.addAbortListener)(signal, () => reject(signal.reason));
        void promise.then(resolve, reject).finally(() => listener[Symbol.dispose]());
    });
}
