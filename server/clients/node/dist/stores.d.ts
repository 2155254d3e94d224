import type { Client } from './client';
/** Nodes refuse a longer time to live. */
export declare const MAX_TTL_MILLIS: number;
/** Returns the time to live of a key that expires at this Unix time, or 0 if that has passed. */
export declare function ttlUntil(epochMillis: number): number;
/** Catches the options of a store for Redis, whose client is one of them. */
export declare function requireClient(given: Client): Client;
