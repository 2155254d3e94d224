"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Offsets = void 0;
exports.seenOf = seenOf;
exports.earliest = earliest;
const errors_1 = require("./errors");
const long_1 = require("./long");
const range_1 = require("./range");
// An older offset may have left the shard's retry window. It would still be safe to use, but a write
// whose first response is lost would end with an unknown outcome.
const FRESH_MILLIS = 500;
const UNKNOWN_SHARD = 2 ** 31 - 1;
/** The log offsets that a client has seen, by key range, for write ids and session reads. */
class Offsets {
    outdated = false;
    #shards = [
        { keys: new range_1.Range(range_1.EMPTY, range_1.EMPTY), number: UNKNOWN_SHARD, epoch: (0, long_1.toLong)(0), freshUntil: 0 },
    ];
    onDescription(described) {
        const ordered = [...described].sort((a, b) => a.start.compare(b.start));
        this.#shards = ordered.map(({ start, shard, epoch }, index) => {
            const keys = new range_1.Range(start, ordered[index + 1]?.start ?? range_1.EMPTY);
            const seen = this.#overlapping(keys)
                .map((old) => old.seen)
                .reduce(later, undefined);
            return { keys, number: shard, epoch, seen, freshUntil: 0 };
        });
        this.outdated = false;
    }
    onResponse(key, header, fromLeader) {
        this.#advance(this.#at(this.indexOf(key)), (0, errors_1.required)(header), fromLeader);
    }
    onRange(keys, position) {
        for (const shard of this.#overlapping(keys))
            this.#advance(shard, position, false);
    }
    /** Keeps later session reads from being older than a change that a watch has returned. */
    onChange(keys, version) {
        const position = { shard: UNKNOWN_SHARD, epoch: (0, long_1.toLong)(0), offset: (0, long_1.toLong)(version + 1n) };
        for (const shard of this.#overlapping(keys))
            shard.seen = later(shard.seen, position);
    }
    #advance(shard, position, fromLeader) {
        shard.seen = later(shard.seen, position);
        if (position.shard !== shard.number || (0, long_1.compareLongs)(position.epoch, shard.epoch) !== 0) {
            this.outdated = true;
        }
        else if (fromLeader) {
            shard.writeOffset = position.offset;
            shard.freshUntil = performance.now() + FRESH_MILLIS;
        }
    }
    forWrite(key) {
        const shard = this.#at(this.indexOf(key));
        return performance.now() < shard.freshUntil ? shard.writeOffset : undefined;
    }
    forSession(range) {
        return this.#overlapping(range).flatMap(({ seen, keys }) => seen ? [seenOf(keys.within(range), seen)] : []);
    }
    forSessionOfKeys(keys) {
        const indexes = [...new Set(keys.map((key) => this.indexOf(key)))].sort((a, b) => a - b);
        return indexes.flatMap((index) => this.forSession(this.#at(index).keys));
    }
    #overlapping(keys) {
        const end = keys.end.length > 0 ? this.indexOf(keys.end) + 1 : undefined;
        return this.#shards
            .slice(this.indexOf(keys.start), end)
            .filter((shard) => !shard.keys.within(keys).isEmpty());
    }
    /** Returns the same number for keys of the same shard. */
    indexOf(key) {
        let low = 0;
        for (let high = this.#shards.length - 1; low < high;) {
            const middle = (low + high + 1) >> 1;
            if (this.#at(middle).keys.start.compare(key) <= 0)
                low = middle;
            else
                high = middle - 1;
        }
        return low;
    }
    #at(index) {
        return (0, errors_1.required)(this.#shards[index]);
    }
}
exports.Offsets = Offsets;
function seenOf({ start, end }, { shard, epoch, offset }) {
    return { start, end, shard, epoch, offset };
}
function later(a, b) {
    if (!a || !b)
        return a ?? b;
    return ((0, long_1.compareLongs)(a.offset, b.offset) || (0, long_1.compareLongs)(a.epoch, b.epoch)) >= 0 ? a : b;
}
/** A key must be unchanged since its earliest scan, and the node accepts no overlaps. */
function earliest(scans) {
    const kept = [];
    for (const scan of [...scans].sort((a, b) => (0, long_1.compareLongs)(a.offset, b.offset))) {
        let parts = [new range_1.Range(scan.start, scan.end)].filter((part) => !part.isEmpty());
        for (const older of kept)
            parts = parts.flatMap((part) => part.without(older));
        kept.push(...parts.map((part) => seenOf(part, scan)));
    }
    return kept.sort((a, b) => a.start.compare(b.start));
}
