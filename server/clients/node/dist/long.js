"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.toLong = toLong;
exports.fromLong = fromLong;
exports.compareLongs = compareLongs;
function toLong(value) {
    const bits = BigInt.asUintN(64, BigInt(value));
    return { low: Number(bits & 0xffffffffn), high: Number(bits >> 32n) };
}
function fromLong(value) {
    return (BigInt(value.high | 0) << 32n) | BigInt(value.low >>> 0);
}
function compareLongs(a, b) {
    return a.high - b.high || (a.low >>> 0) - (b.low >>> 0);
}
