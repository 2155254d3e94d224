"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.MAX_TTL_MILLIS = void 0;
exports.ttlUntil = ttlUntil;
exports.requireClient = requireClient;
/** Nodes refuse a longer time to live. */
exports.MAX_TTL_MILLIS = 3650 * 86_400_000;
/** Returns the time to live of a key that expires at this Unix time, or 0 if that has passed. */
function ttlUntil(epochMillis) {
    return Math.max(0, Math.min(exports.MAX_TTL_MILLIS, Math.ceil(epochMillis - Date.now())));
}
/** Catches the options of a store for Redis, whose client is one of them. */
function requireClient(given) {
    if (typeof given?.transact === 'function')
        return given;
    throw new TypeError('the first argument must be a client, as connect() returns it');
}
