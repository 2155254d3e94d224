"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Tuple = void 0;
const types_1 = require("node:util/types");
// The type codes. That of an integer is ZERO plus or minus the number of its bytes.
const BYTES = 0x01;
const TEXT = 0x02;
const ZERO = 0x14;
/**
 * A key made of parts, which sorts as its parts do. It is stored in the encoding of FoundationDB's
 * tuple layer, so it has the same bytes in every client.
 */
class Tuple {
    /** An integer is a number, or a bigint if a number cannot hold it. Bytes are a Buffer. */
    parts;
    /** One character per byte. */
    #packed;
    constructor(parts) {
        this.parts = Object.freeze(parts.map(normalized));
        this.#packed = this.parts.map(packPart).join('');
    }
    static of(...parts) {
        return new Tuple(parts);
    }
    /** The reverse of `pack`. Throws a RangeError if the bytes are not those of a tuple. */
    static unpack(bytes) {
        if (!(0, types_1.isUint8Array)(bytes))
            throw new TypeError(`expected a Uint8Array, not ${typeof bytes}`);
        const packed = Buffer.from(bytes);
        const tuple = Tuple.leading(packed);
        // The comparison also finds text that is not UTF-8, and integers that are not minimal.
        if (tuple.#packed === packed.toString('latin1'))
            return tuple;
        throw new RangeError('the bytes are not a tuple of text, bytes and 64-bit integers');
    }
    /**
     * Returns the whole parts with which the bytes begin.
     * @internal
     */
    static leading(bytes) {
        const parts = [];
        for (let found, at = 0; (found = readPart(bytes, at)); at = found.end)
            parts.push(found.part);
        return new Tuple(parts);
    }
    pack() {
        return Buffer.from(this.#packed, 'latin1');
    }
    /** Returns the form that the `cairn` command prints and accepts: `("user", 7, 0x00ff)`. */
    toString() {
        const parts = this.parts.map((part) => {
            if (typeof part === 'object')
                return `0x${Buffer.from(part).toString('hex')}`;
            return typeof part === 'string' ? quoted(part) : `${part}`;
        });
        return `(${parts.join(', ')})`;
    }
}
exports.Tuple = Tuple;
/** Also escapes the invisible characters that JSON allows, which could disguise a key. */
function quoted(text) {
    const escape = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
    const invisible = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
    return JSON.stringify(text).replace(invisible, (it) => it.split('').map(escape).join(''));
}
function normalized(part) {
    if ((0, types_1.isUint8Array)(part))
        return Buffer.from(part);
    switch (typeof part) {
        case 'string':
            if (part.isWellFormed())
                return part;
            throw new TypeError('a part of a tuple has half a surrogate pair');
        case 'number':
            if (Number.isSafeInteger(part))
                return part || 0;
            throw new RangeError(`a number in a tuple must be a safe integer, not ${part}`);
        case 'bigint':
            if (BigInt.asIntN(64, part) !== part)
                throw new RangeError(`${part} does not fit in 64 bits`);
            return Number.isSafeInteger(Number(part)) ? Number(part) : part;
        default:
            throw new TypeError(`a part of a tuple must be a string, a Uint8Array or an integer, not ${typeof part}`);
    }
}
function packPart(part) {
    if (typeof part === 'string' || typeof part === 'object') {
        const escaped = Buffer.from(part).toString('latin1').replaceAll('\0', '\0\xff');
        return `${String.fromCharCode(typeof part === 'string' ? TEXT : BYTES)}${escaped}\0`;
    }
    const isNegative = part < 0;
    const digits = [];
    for (let rest = BigInt(isNegative ? -part : part); rest > 0; rest >>= 8n) {
        digits.unshift(Number(rest & 0xffn) ^ (isNegative ? 0xff : 0));
    }
    return String.fromCharCode(isNegative ? ZERO - digits.length : ZERO + digits.length, ...digits);
}
function readPart(bytes, at) {
    const code = bytes[at] ?? 0;
    if (code === BYTES || code === TEXT) {
        let zero = bytes.indexOf(0, at);
        while (zero >= 0 && bytes[zero + 1] === 0xff)
            zero = bytes.indexOf(0, zero + 2);
        if (zero < 0)
            return undefined;
        const escaped = bytes.toString('latin1', at + 1, zero);
        const data = Buffer.from(escaped.replaceAll('\0\xff', '\0'), 'latin1');
        return { part: code === TEXT ? data.toString() : data, end: zero + 1 };
    }
    const length = Math.abs(code - ZERO);
    const end = at + 1 + length;
    if (length > 8 || end > bytes.length)
        return undefined;
    let part = BigInt(`0x0${bytes.toString('hex', at + 1, end)}`);
    if (code < ZERO)
        part -= (1n << BigInt(8 * length)) - 1n;
    return BigInt.asIntN(64, part) === part ? { part, end } : undefined;
}
