// What the stores for express-session and Keyv share.
import type { Client } from './client';

/** Nodes refuse a longer time to live. */
export const MAX_TTL_MILLIS = 3650 * 86_400_000;

/** Returns the time to live of a key that expires at this Unix time, or 0 if that has passed. */
export function ttlUntil(epochMillis: number): number {
  return Math.max(0, Math.min(MAX_TTL_MILLIS, Math.ceil(epochMillis - Date.now())));
}

/** Catches the options of a store for Redis, whose client is one of them. */
export function requireClient(given: Client): Client {
  if (typeof (given as Partial<Client> | undefined)?.transact === 'function') return given;
  throw new TypeError('the first argument must be a client, as connect() returns it');
}
