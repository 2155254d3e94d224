"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.asTuple = exports.asText = exports.asBytes = exports.MAX_TIMER_MILLIS = exports.SCAN_LEVELS = exports.READ_LEVELS = exports.WRITE_LEVELS = exports.ONE_MOMENT = exports.SESSION = exports.EVENTUAL = exports.STRONG = void 0;
exports.keysIn = keysIn;
exports.encode = encode;
exports.several = several;
exports.keys = keys;
exports.options = options;
exports.atMost = atMost;
exports.consistency = consistency;
exports.flag = flag;
exports.integer = integer;
exports.int64 = int64;
exports.limit = limit;
exports.after = after;
exports.timeout = timeout;
exports.call = call;
exports.signal = signal;
exports.ttl = ttl;
exports.condition = condition;
// Validates the arguments of calls, and converts them to and from their wire form. Callers in plain
// JavaScript have no compiler to do that.
const node_buffer_1 = require("node:buffer");
const types_1 = require("node:util/types");
const errors_1 = require("./errors");
const long_1 = require("./long");
const tuple_1 = require("./tuple");
exports.STRONG = 1;
exports.EVENTUAL = 2;
exports.SESSION = 3;
exports.ONE_MOMENT = 4;
// In the order of their numbers.
exports.WRITE_LEVELS = ['strong', 'eventual'];
exports.READ_LEVELS = [...exports.WRITE_LEVELS, 'session'];
exports.SCAN_LEVELS = [...exports.READ_LEVELS, 'one_moment'];
/** Node.js fires a longer timer at once. */
exports.MAX_TIMER_MILLIS = 2 ** 31 - 1;
const asBytes = (data) => Buffer.from(data);
exports.asBytes = asBytes;
const asText = (data, lossy) => {
    const text = data.toString();
    // Invalid bytes become replacement characters, so other text needs no check.
    if (lossy || !text.includes('\ufffd') || (0, node_buffer_1.isUtf8)(data))
        return text;
    throw new errors_1.CairnError('NOT_TEXT', 'A key or value is not UTF-8: use client.binary.');
};
exports.asText = asText;
const asTuple = (data, lossy) => {
    try {
        return lossy ? tuple_1.Tuple.leading(data) : tuple_1.Tuple.unpack(data);
    }
    catch {
        throw new errors_1.CairnError('NOT_A_TUPLE', 'A key is not a tuple: give the range as text or bytes.');
    }
};
exports.asTuple = asTuple;
/** The keys of a range that is given by a tuple are tuples. */
function keysIn({ prefix, start, end }, usual) {
    return [prefix, start, end].some((bound) => bound instanceof tuple_1.Tuple) ? exports.asTuple : usual;
}
/** Copies bytes, so that a retry sends the same data even if the caller reuses its buffer. */
function encode(data, name) {
    if (typeof data === 'string') {
        // Different keys would otherwise be stored as the same replacement character.
        if (!data.isWellFormed())
            throw new TypeError(`${name} has half a surrogate pair`);
        return Buffer.from(data);
    }
    if ((0, types_1.isUint8Array)(data))
        return Buffer.from(data);
    if (data instanceof tuple_1.Tuple)
        return data.pack();
    const given = Array.isArray(data) ? 'an array' : typeof data;
    throw new TypeError(`${name} must be a string, a Uint8Array or a Tuple, not ${given}`);
}
/** Refuses text and bytes, which are iterable too, and an object that is not iterable. */
function several(given, expected) {
    const object = Object(given);
    const isIterable = Symbol.iterator in object || Symbol.asyncIterator in object;
    if (!isIterable || (0, types_1.isStringObject)(object) || (0, types_1.isUint8Array)(object)) {
        throw new TypeError(`expected ${expected}`);
    }
}
/** Copies each key before it reads the next, because an iterator may reuse its buffer. */
function keys(given) {
    several(given, 'several keys, such as an array');
    const all = [];
    for (const key of given)
        all.push(encode(key, 'key'));
    return all;
}
function options(given, known) {
    if (Object.prototype.toString.call(given) !== '[object Object]') {
        throw new TypeError(`expected an object with the options ${known.join(', ')}`);
    }
    for (const name in given) {
        if (!known.includes(name)) {
            throw new TypeError(`unknown option ${name}; the options are ${known.join(', ')}`);
        }
    }
}
/** Catches options that were passed in a place where they would be ignored. */
function atMost(count, given) {
    if (given > count)
        throw new TypeError(`too many arguments; the call takes ${count}`);
}
function consistency(level, allowed) {
    const index = level === undefined ? 0 : allowed.indexOf(level);
    if (index < 0)
        throw new RangeError(`level must be one of ${allowed.join(', ')}, not ${level}`);
    return index + 1;
}
function flag(value, name) {
    if (value === undefined || typeof value === 'boolean')
        return value ?? false;
    throw new TypeError(`${name} must be a boolean, not ${typeof value}`);
}
function integer(value, name, least, most = Number.MAX_SAFE_INTEGER) {
    if (typeof value !== 'number')
        throw new TypeError(`${name} must be a number, not ${typeof value}`);
    if (!Number.isInteger(value) || value < least || value > most) {
        throw new RangeError(`${name} must be an integer from ${least} to ${most}, not ${value}`);
    }
    return value;
}
function int64(value, name) {
    if (typeof value !== 'bigint')
        return BigInt(integer(value, name, Number.MIN_SAFE_INTEGER));
    if (BigInt.asIntN(64, value) !== value)
        throw new RangeError(`${name} must fit in 64 bits`);
    return value;
}
function limit(value) {
    return value === undefined ? Infinity : integer(value, 'limit', 0);
}
/** An empty key stands for the start of the scan, as it does on the wire. */
function after(given) {
    const key = given === undefined ? undefined : encode(given, 'after');
    return key?.length ? key : undefined;
}
function timeout(millis) {
    return millis === undefined ? undefined : integer(millis, 'timeoutMillis', 1, exports.MAX_TIMER_MILLIS);
}
/** Checks a call's options. */
function call(given, known) {
    options(given, known);
    const millis = timeout(given.timeoutMillis);
    return { deadline: millis && performance.now() + millis, signal: signal(given.signal) };
}
/** Throws the reason of a signal that has aborted already. */
function signal(given) {
    if (given === undefined)
        return undefined;
    if (!(given instanceof AbortSignal))
        throw new TypeError('signal must be an AbortSignal');
    given.throwIfAborted();
    return given;
}
/** Rejects 0, which means "never" on the wire. */
function ttl(millis) {
    return millis === undefined ? undefined : (0, long_1.toLong)(integer(millis, 'ttlMillis', 1));
}
/** Rejects `undefined`, with which `ifVersion: entry?.version` would drop the condition. */
function condition(given) {
    const all = [];
    if ('ifVersion' in given)
        all.push({ version: (0, long_1.toLong)(int64(given.ifVersion, 'ifVersion')) });
    if ('ifValue' in given)
        all.push({ value: encode(given.ifValue, 'ifValue') });
    if (flag(given.ifPresent, 'ifPresent'))
        all.push({ present: true });
    if (flag(given.ifAbsent, 'ifAbsent'))
        all.push({ absent: true });
    if (all.length > 1)
        throw new TypeError('a write takes at most one condition');
    return all[0];
}
