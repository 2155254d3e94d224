import { type Session, type SessionData, Store } from 'express-session';
import type { Client } from './client';
export interface SessionStoreOptions {
    /** Begins every key; `express-session/` by default. */
    prefix?: string;
    /** How long an idle session lives if its cookie has no `maxAge`; one day by default. */
    ttlMillis?: number;
}
type Request = Parameters<Store['regenerate']>[0];
type Callback<T = void> = (error: unknown, result?: T) => void;
/** A store for express-session, in which no request that is still running can undo a logout. */
export declare class CairnSessionStore extends Store {
    #private;
    constructor(client: Client, options?: SessionStoreOptions);
    get(id: string, callback: Callback<SessionData | null>): void;
    createSession(request: Request, data: SessionData): Session & SessionData;
    /** Does nothing if the session has ended. */
    set(id: string, session: SessionData, callback?: Callback): void;
    touch(id: string, session: SessionData, callback?: Callback): void;
    destroy(id: string, callback?: Callback): void;
    /** If another request has ended the session in the meantime, the new one is never stored. */
    regenerate(request: Request, callback: Callback): void;
    /** Returns the sessions without their ids, which are not stored. */
    all(callback: Callback<SessionData[]>): void;
    length(callback: Callback<number>): void;
    clear(callback?: Callback): void;
    /** Ends the sessions that match, such as all of one user. It reads every session. */
    destroyWhere(matches: (session: SessionData) => boolean): Promise<void>;
}
export {};
