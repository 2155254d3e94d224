"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.bytesOf = bytesOf;
/** Returns the size of the values in a response. */
function bytesOf({ value, values, entries }) {
    let bytes = value && 'data' in value ? value.data.length : 0;
    for (const each of values ?? entries ?? [])
        bytes += each.value?.data.length ?? 0;
    return bytes;
}
