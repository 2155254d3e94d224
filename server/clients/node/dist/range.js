"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Range = exports.RANGE_OPTIONS = exports.EMPTY = void 0;
exports.successor = successor;
exports.endOfPrefix = endOfPrefix;
exports.merged = merged;
const arguments_1 = require("./arguments");
const tuple_1 = require("./tuple");
exports.EMPTY = Buffer.alloc(0);
exports.RANGE_OPTIONS = ['prefix', 'start', 'end'];
/** Returns the smallest key after this one. */
function successor(key) {
    return Buffer.concat([key, Buffer.of(0)]);
}
/** Returns the smallest key after all that have this prefix, or an empty one if there is none. */
function endOfPrefix(prefix) {
    let last = prefix.length - 1;
    while (prefix[last] === 0xff)
        last--;
    const after = Buffer.from(prefix.subarray(0, last + 1));
    if (last >= 0)
        after[last] = after.readUInt8(last) + 1;
    return after;
}
/** The keys from `start` up to but excluding `end`. An empty end means no upper bound. */
class Range {
    start;
    end;
    constructor(start, end) {
        this.start = start;
        this.end = end;
    }
    static of(given) {
        const { start = exports.EMPTY, end = exports.EMPTY } = given;
        const bounds = new Range((0, arguments_1.encode)(start, 'start'), (0, arguments_1.encode)(end, 'end'));
        if (bounds.end.length > 0 && bounds.start.compare(bounds.end) > 0) {
            throw new RangeError('start must not be after end');
        }
        if (!('prefix' in given))
            return bounds;
        if (bounds.start.length > 0 || bounds.end.length > 0) {
            throw new TypeError('give either a prefix, or a start and an end; a scan also takes after');
        }
        const prefix = (0, arguments_1.encode)(given.prefix, 'prefix');
        // No part begins with 0xff. Behind a tuple's last byte, it would continue the last part.
        const isTuple = given.prefix instanceof tuple_1.Tuple && prefix.length > 0;
        return new Range(prefix, isTuple ? Buffer.concat([prefix, Buffer.of(0xff)]) : endOfPrefix(prefix));
    }
    /** Refuses a range that a slip may have opened to one side. */
    static toClear(given) {
        const range = Range.of(given);
        const has = (bound) => bound !== undefined && (0, arguments_1.encode)(bound, 'bound').length > 0;
        if (has(given.prefix) || (has(given.start) && has(given.end)))
            return range;
        throw new TypeError('clear needs a prefix, or a start and an end; see also clearAll');
    }
    isEmpty() {
        return !this.has(this.start);
    }
    has(key) {
        return this.start.compare(key) <= 0 && (this.end.length === 0 || key.compare(this.end) < 0);
    }
    within({ start, end }) {
        const endsFirst = end.length === 0 || (this.end.length > 0 && this.end.compare(end) < 0);
        return new Range(this.start.compare(start) > 0 ? this.start : start, endsFirst ? this.end : end);
    }
    without({ start, end }) {
        const parts = [];
        if (start.length > 0)
            parts.push(this.within(new Range(exports.EMPTY, start)));
        if (end.length > 0)
            parts.push(this.within(new Range(end, exports.EMPTY)));
        return parts.filter((part) => !part.isEmpty());
    }
}
exports.Range = Range;
/** Joins ranges that overlap or touch, because a transaction may depend on only a few. */
function merged(ranges) {
    const kept = [];
    for (const range of [...ranges].sort((a, b) => a.start.compare(b.start))) {
        const last = kept.at(-1);
        if (!last || !(last.has(range.start) || last.end.equals(range.start)))
            kept.push(range);
        else if (last.end.length > 0 && range.has(last.end)) {
            kept[kept.length - 1] = new Range(last.start, range.end);
        }
    }
    return kept;
}
