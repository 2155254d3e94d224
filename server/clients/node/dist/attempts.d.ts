import { type RetryBudget } from './budget';
import type { Connection } from './connection';
import { CairnError } from './errors';
import type { Route } from './route';
export declare const TRANSIENT: string[];
/** The attempts of one call: where each goes, how long it may take, and when to give up. */
export declare class Attempts {
    #private;
    maybeApplied: boolean;
    /** @param signal ends the retries, but not an attempt in flight */
    constructor(route: Route, timeoutMillis: number, budget?: RetryBudget, signal?: AbortSignal);
    /** Lengthens the first attempt if the node is overloaded. */
    allowForOverload(isWrite: boolean): void;
    get leftMillis(): number;
    /** The time for the next attempt. */
    get timeoutMillis(): number;
    /** Returns the connection for the next attempt, or undefined if it needs `connect`. */
    connected(): Connection | undefined;
    connect(): Promise<Connection>;
    requireWanted(): void;
    /** Restarts the deadline, after a stream has delivered something. */
    onProgress(): void;
    /** Pauses before the next attempt, or throws the error of the whole call. */
    onFailure(error: CairnError, repeatable?: boolean): Promise<void>;
}
