/**
 * Stops the retries of OVERLOADED calls, so that they do not keep a node overloaded. As in gRPC's
 * retry throttling, a failure costs a token, a success earns a tenth, and retries stop while five
 * tokens are missing. Only a call that fails in the end counts as a failure, so a burst whose
 * retries succeed costs nothing.
 */
export declare class RetryBudget {
    #private;
    /** Returns true if the call may be retried. */
    onRefusal(): boolean;
    onFailure(): void;
    onSuccess(): void;
}
