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
