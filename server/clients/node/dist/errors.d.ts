/** Whether a failed write happened, considering all its attempts. For a read it is NOT_APPLIED. */
export type Outcome = 'NOT_APPLIED' | 'APPLIED' | 'APPLIED_BELOW_LEVEL' | 'UNKNOWN';
/** A call has failed, and the client has stopped retrying. */
export declare class CairnError extends Error {
    readonly name = "CairnError";
    /** A name from the manual's table of errors, such as NOT_A_NUMBER. */
    readonly reason: string;
    readonly outcome: Outcome;
    constructor(reason: string, message: string, outcome?: Outcome);
}
/** A `putAll` has not written all its entries. The reason is that of the first one that failed. */
export declare class PutAllError extends CairnError {
    /** The entries from this position on were never sent. Positions count from 0. */
    readonly entriesRead: number;
    /** The error of each entry that failed, by position. The others that were read are written. */
    readonly failures: ReadonlyMap<number, CairnError>;
}
export declare function clientClosed(): CairnError;
/** Rethrows anything but the failure of a call. */
export declare function requireFailure(error: unknown): asserts error is CairnError;
/** Returns a part of a response that nodes always send. */
export declare function required<T>(part: T | null | undefined): T;
