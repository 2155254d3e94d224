import type { Scope } from './abort';
import { Window } from './window';
/** The transactions that have read a key or range, and those that wait to read it. */
interface Turn {
    /** Narrows to one after a write, and doubles whenever a holder has only read, or is slow. */
    window: Window;
    holders: Set<Claims>;
    /** Holders and waiters. */
    users: number;
    /** How long holders may do other things than calling the store before more are admitted. */
    patienceMillis: number;
    timer?: NodeJS.Timeout;
}
/** The turns that are in use, by the id of their key or range. */
export type Turns = Map<string, Turn>;
/**
 * The turns of one run of a transaction. A run that waits holds only turns with smaller ids, so runs
 * never wait for each other in a cycle.
 */
export declare class Claims {
    #private;
    /** The time that the run has spent waiting for turns. */
    waitedMillis: number;
    /** @param isAtStore true while the run waits for the client, and not for the program */
    constructor(turns: Turns, timeoutMillis: number, scope: Scope, isAtStore: () => boolean);
    /** All ids that the run has asked for. */
    get wanted(): string[];
    take(ids: string[]): Promise<void>;
    /** Gives up all turns. `hasWritten` tells whether the run has tried to change what it had read. */
    end(hasWritten: (id: string) => boolean, hasCommitted: boolean): void;
}
export {};
