"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.PutAllError = exports.CairnError = void 0;
exports.clientClosed = clientClosed;
exports.requireFailure = requireFailure;
exports.required = required;
/** A call has failed, and the client has stopped retrying. */
class CairnError extends Error {
    name = 'CairnError';
    /** A name from the manual's table of errors, such as NOT_A_NUMBER. */
    reason;
    outcome;
    constructor(reason, message, outcome = 'NOT_APPLIED') {
        super(message);
        this.reason = reason;
        this.outcome = outcome;
    }
}
exports.CairnError = CairnError;
/** A `putAll` has not written all its entries. The reason is that of the first one that failed. */
class PutAllError extends CairnError {
    /** The entries from this position on were never sent. Positions count from 0. */
    entriesRead;
    /** The error of each entry that failed, by position. The others that were read are written. */
    failures;
    /** @internal */
    constructor(entriesRead, failures) {
        const errors = [...failures.values()];
        const { reason, message } = required(errors[0]);
        const refused = errors.filter(({ outcome }) => outcome === 'NOT_APPLIED').length;
        super(reason, `${errors.length} of ${entriesRead} entries failed. The first: ${message}`, refused === entriesRead ? 'NOT_APPLIED' : 'UNKNOWN');
        this.entriesRead = entriesRead;
        this.failures = failures;
        // Otherwise a logger would print a stack trace for each entry.
        Object.defineProperty(this, 'failures', { enumerable: false });
    }
}
exports.PutAllError = PutAllError;
function clientClosed() {
    return new CairnError('CLIENT_CLOSED', 'The client is closed.');
}
/** Rethrows anything but the failure of a call. */
function requireFailure(error) {
    if (!(error instanceof CairnError))
        throw error;
}
/** Returns a part of a response that nodes always send. */
function required(part) {
    if (part == null)
        throw new CairnError('UNRECOGNISED', 'The response is incomplete.', 'UNKNOWN');
    return part;
}
