/**
 * Slows the retries of OVERLOADED calls, so that they do not keep a node overloaded. As in gRPC's
 * retry throttling, a failure costs a token, a success earns a tenth, and the budget is spent while
 * five tokens are missing. Only a call that fails in the end counts as a failure, so a burst whose
 * retries succeed costs nothing.
 */
export declare class RetryBudget {
    #private;
    /** Returns true if the call may be retried after the usual pause. */
    onRefusal(): boolean;
    get isSpent(): boolean;
    onFailure(): void;
    onSuccess(): void;
}
/**
 * Returns the pause while the budget is spent; not positive if too little time is left. The last
 * pause ends just before the deadline, because the overload may end at any time.
 */
export declare function slowPauseMillis(timeoutMillis: number, leftMillis: number): number;
/**
 * Returns the time of a first attempt while the budget is spent. It is long, because the node would
 * do a retry's work twice. A third is kept for a failover, except by a write with a short timeout,
 * which needs all of it for the queue and a slow fsync.
 */
export declare function busyAttemptMillis(timeoutMillis: number, isWrite: boolean): number;
