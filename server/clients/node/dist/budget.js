"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.RetryBudget = void 0;
exports.slowPauseMillis = slowPauseMillis;
exports.busyAttemptMillis = busyAttemptMillis;
const FULL_TENTHS = 1000;
const RETRY_TENTHS = 950;
/** An overload is over after this time without a refusal. */
const QUIET_MILLIS = 2000;
/** Shorter, or a part of each later burst would keep the budget spent. */
const QUIET_IF_SPENT_MILLIS = 250;
const SLOW_PAUSE_MILLIS = 1000;
const LAST_ATTEMPT_MILLIS = 100;
/**
 * Slows the retries of OVERLOADED calls, so that they do not keep a node overloaded. As in gRPC's
 * retry throttling, a failure costs a token, a success earns a tenth, and the budget is spent while
 * five tokens are missing. Only a call that fails in the end counts as a failure, so a burst whose
 * retries succeed costs nothing.
 */
class RetryBudget {
    #tenths = FULL_TENTHS;
    #refusedAt = 0;
    /** Returns true if the call may be retried after the usual pause. */
    onRefusal() {
        const now = performance.now();
        const quiet = this.#tenths > RETRY_TENTHS ? QUIET_MILLIS : QUIET_IF_SPENT_MILLIS;
        if (now - this.#refusedAt > quiet)
            this.#tenths = FULL_TENTHS;
        this.#refusedAt = now;
        return this.#tenths > RETRY_TENTHS;
    }
    get isSpent() {
        if (this.#tenths > RETRY_TENTHS)
            return false;
        return performance.now() - this.#refusedAt <= QUIET_IF_SPENT_MILLIS;
    }
    onFailure() {
        this.#tenths = Math.max(0, this.#tenths - 10);
    }
    onSuccess() {
        this.#tenths = Math.min(FULL_TENTHS, this.#tenths + 1);
    }
}
exports.RetryBudget = RetryBudget;
/**
 * Returns the pause while the budget is spent; not positive if too little time is left. The last
 * pause ends just before the deadline, because the overload may end at any time.
 */
function slowPauseMillis(timeoutMillis, leftMillis) {
    if (timeoutMillis <= SLOW_PAUSE_MILLIS)
        return 0;
    return Math.min(SLOW_PAUSE_MILLIS * (1 + Math.random()), leftMillis - LAST_ATTEMPT_MILLIS);
}
/**
 * Returns the time of a first attempt while the budget is spent. It is long, because the node would
 * do a retry's work twice. A third is kept for a failover, except by a write with a short timeout,
 * which needs all of it for the queue and a slow fsync.
 */
function busyAttemptMillis(timeoutMillis, isWrite) {
    return isWrite && timeoutMillis <= SLOW_PAUSE_MILLIS ? timeoutMillis : (timeoutMillis * 2) / 3;
}
