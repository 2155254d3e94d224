"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.toLong = toLong;
exports.fromLong = fromLong;
exports.compareLongs = compareLongs;
function toLong(value) {
    if (typeof value === 'number')
        return { low: value >>> 0, high: Math.floor(value / 2 ** 32) >>> 0 };
    const bits = BigInt.asUintN(64, value);
    return { low: Number(bits & 0xffffffffn), high: Number(bits >> 32n) };
}
function fromLong(value) {
    if (value.high === 0)
        return BigInt(value.low >>> 0);
    return (BigInt(value.high | 0) << 32n) | BigInt(value.low >>> 0);
}
function compareLongs(a, b) {
    return a.high - b.high || (a.low >>> 0) - (b.low >>> 0);
}
