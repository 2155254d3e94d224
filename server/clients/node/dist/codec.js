"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.serializeRequest = serializeRequest;
exports.parseResponse = parseResponse;
exports.parse = parse;
// Encodes and decodes the messages of wire.ts.
//
// protobufjs picks its types for 64-bit integers and bytes once per process, from the modules that
// it can load at run time. A bundler can hide those modules, and any library can change the choice.
// Decoding here does not depend on it.
const light_1 = require("protobufjs/light");
const long_1 = require("./long");
const wire_1 = require("./wire");
const types = light_1.Root.fromJSON({ nested: wire_1.schema }).resolveAll();
for (const { ctor, fieldsArray } of types.nestedArray) {
    const defaults = ctor.prototype;
    for (const { name, type, repeated } of fieldsArray) {
        if (!repeated && type.endsWith('64'))
            defaults[name] = (0, long_1.toLong)(0);
        if (!repeated && type === 'bytes')
            defaults[name] = Buffer.alloc(0);
    }
}
/** The types of each call. A name that is put together would have to be hashed in every call. */
const calls = new Map();
function typesOf(method) {
    let found = calls.get(method);
    if (!found) {
        const [request, response] = [`${method}Request`, `${method}Response`];
        found = { request: types.lookupType(request), response: types.lookupType(response) };
        calls.set(method, found);
    }
    return found;
}
function serializeRequest(method, request) {
    const data = typesOf(method).request.encode(request).finish();
    return Buffer.isBuffer(data) ? data : Buffer.from(data);
}
function parseResponse(method, data) {
    return typesOf(method).response.decode(new ExactReader(data));
}
function parse(type, data) {
    return types.get(type).decode(new ExactReader(data));
}
/** The last short ASCII string of each length. */
const recentStrings = new Array(64).fill(undefined);
class ExactReader extends light_1.Reader {
    uint64() {
        const value = { low: 0, high: 0, unsigned: true };
        for (let shift = 0; shift < 64; shift += 7) {
            const byte = this.buf[this.pos++];
            if (byte === undefined)
                throw new RangeError('an integer is cut short');
            const bits = byte & 0x7f;
            if (shift < 32)
                value.low |= bits << shift;
            if (shift >= 28)
                value.high |= shift === 28 ? bits >>> 4 : bits << (shift - 32);
            if (byte < 0x80)
                return value;
        }
        throw new RangeError('an integer has more than 64 bits');
    }
    sint64() {
        const { low, high } = this.uint64();
        const sign = -(low & 1);
        return { low: ((low >>> 1) | (high << 31)) ^ sign, high: (high >>> 1) ^ sign, unsigned: false };
    }
    fixed64() {
        return { low: this.sfixed32(), high: this.sfixed32(), unsigned: true };
    }
    bytes() {
        const length = this.uint32();
        this.skip(length); // checks the bounds
        return this.buf.subarray(this.pos - length, this.pos);
    }
    string() {
        const length = this.uint32();
        const start = this.pos;
        this.skip(length);
        // Each response names the cluster and the node, and comparing costs less than decoding.
        const recent = recentStrings[length];
        let same = 0;
        while (recent && same < length && recent.charCodeAt(same) === this.buf[start + same])
            same++;
        if (recent && same === length)
            return recent;
        const text = this.buf.toString('utf8', start, this.pos);
        if (length < 64 && /^[ -~]*$/.test(text))
            recentStrings[length] = text;
        return text;
    }
    stringVerify() {
        return this.string();
    }
}
