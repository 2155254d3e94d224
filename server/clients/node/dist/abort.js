"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.unlessAborted = unlessAborted;
/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
function unlessAborted(promise, signal) {
    if (!signal)
        return promise;
    return new Promise((resolve, reject) => {
        const abort = () => reject(signal.reason);
        if (signal.aborted)
            abort();
        signal.addEventListener('abort', abort);
        void promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
    });
}
