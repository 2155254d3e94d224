import type { Client, Entry } from './client';
/** Returns what stands for a session's id in the store. The id itself is a secret. */
export declare const nameOf: (id: string) => string;
/**
 * The keys of express-session's sessions. `PREFIX` + `NAME` has a session as JSON, and
 * `PREFIX` + `NAME/ended` is its tombstone, which names the session that has replaced it, if any.
 *
 * A session that was once stored is written again only while its key exists. One that never was is
 * written only while it has no tombstone. So no write brings back a session that has ended.
 */
export declare class Sessions {
    #private;
    constructor(client: Client, prefix: string);
    read(name: string): Promise<Entry | undefined>;
    create(name: string, json: string, ttlMillis: number): Promise<void>;
    /** Writes the fields that differ from `before`, and keeps what other requests have changed. */
    update(name: string, before: string, after: string, ttlMillis: number): Promise<void>;
    touch(name: string, ttlMillis: number): Promise<void>;
    /** Ends the sessions, and those that have replaced them. */
    end(names: string[]): Promise<void>;
    /** Like `end`. If the first of the sessions has ended already, so does the successor. */
    replace(names: [string, ...string[]], wasStored: boolean, successor: string): Promise<void>;
    /** Skips all other keys, such as those of a store whose prefix begins with this one's. */
    entries(): AsyncGenerator<Entry>;
    /** Deletes the sessions whose JSON matches. They were stored, so they need no tombstones. */
    deleteWhere(matches: (json: string) => boolean): Promise<void>;
}
