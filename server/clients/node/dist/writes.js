"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.DELETED = void 0;
exports.applied = applied;
exports.sum = sum;
exports.toWire = toWire;
// The writes that a transaction has buffered.
const errors_1 = require("./errors");
const long_1 = require("./long");
exports.DELETED = { change: undefined };
/** Returns what a read finds after the write. */
function applied(write, stored) {
    if (!write)
        return stored;
    return typeof write.change === 'bigint'
        ? Buffer.from(`${sum(stored, write.change)}`)
        : write.change;
}
function sum(number, delta) {
    const text = number?.toString() ?? '0';
    if (/^[+-]?\d{1,19}$/.test(text)) {
        const total = BigInt(text) + delta;
        if (BigInt.asIntN(64, total) === total)
            return total;
    }
    throw new errors_1.CairnError('NOT_A_NUMBER', 'The value or the sum is not a 64-bit integer.');
}
function toWire(key, { change, ttlMillis, keepExpiry }) {
    if (change === undefined)
        return { delete: key };
    if (typeof change === 'bigint')
        return { increment: { key, delta: (0, long_1.toLong)(change), ttlMillis } };
    return { put: { key, value: change, ttlMillis, keepExpiry } };
}
