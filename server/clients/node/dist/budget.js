"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.RetryBudget = void 0;
const FULL_TENTHS = 1000;
const RETRY_TENTHS = 950;
/** An overload is over after this time without a refusal. */
const QUIET_MILLIS = 2000;
/** Shorter, because no retry is pausing then. */
const QUIET_IF_SPENT_MILLIS = 250;
/**
 * Stops the retries of OVERLOADED calls, so that they do not keep a node overloaded. As in gRPC's
 * retry throttling, a failure costs a token, a success earns a tenth, and retries stop while five
 * tokens are missing. Only a call that fails in the end counts as a failure, so a burst whose
 * retries succeed costs nothing.
 */
class RetryBudget {
    #tenths = FULL_TENTHS;
    #refusedAt = 0;
    /** Returns true if the call may be retried. */
    onRefusal() {
        const now = performance.now();
        const quiet = this.#tenths > RETRY_TENTHS ? QUIET_MILLIS : QUIET_IF_SPENT_MILLIS;
        if (now - this.#refusedAt > quiet)
            this.#tenths = FULL_TENTHS;
        this.#refusedAt = now;
        return this.#tenths > RETRY_TENTHS;
    }
    onFailure() {
        this.#tenths = Math.max(0, this.#tenths - 10);
    }
    onSuccess() {
        this.#tenths = Math.min(FULL_TENTHS, this.#tenths + 1);
    }
}
exports.RetryBudget = RetryBudget;
