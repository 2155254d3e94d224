"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Attempts = exports.TRANSIENT = void 0;
const promises_1 = require("node:timers/promises");
const budget_1 = require("./budget");
const errors_1 = require("./errors");
const FIRST_ATTEMPT_MILLIS = 2000;
/** A short timeout is not divided, because then no attempt might be long enough. */
const LEAST_ATTEMPT_MILLIS = 250;
const TRY_SAME_NODE = ['OVERLOADED', 'STORE_BUSY', 'TRANSACTION_PENDING', 'SEEN_OFFSET_TOO_OLD'];
const TRY_NEXT_NODE = [
    'UNREACHABLE',
    'DEADLINE_EXCEEDED',
    'NOT_SERVING',
    'SHUTTING_DOWN',
    'STOPPED',
    'NOT_LEADER',
    'LEADERSHIP_LOST',
    'NOT_ENOUGH_REPLICAS',
    'METADATA_UNAVAILABLE',
];
/** Waiting does not help, but another node or a reloaded token may. */
const TRY_EACH_NODE = ['UNIMPLEMENTED', 'OTHER_CLUSTER', 'UNAUTHENTICATED'];
exports.TRANSIENT = [...TRY_SAME_NODE, ...TRY_NEXT_NODE];
/** The attempts of one call: where each goes, how long it may take, and when to give up. */
class Attempts {
    maybeApplied = false;
    #route;
    #budget;
    #signal;
    #callMillis;
    #deadline;
    /** Starts short, so that a hung node cannot use all the call's time. */
    #attemptMillis;
    #connection;
    #failed;
    #cause;
    #failures = 0;
    #refusals = 0;
    #wasOverloaded = false;
    /** @param signal ends the retries, but not an attempt in flight */
    constructor(route, timeoutMillis, budget, signal) {
        this.#route = route;
        this.#signal = signal;
        this.#budget = budget;
        this.#callMillis = timeoutMillis;
        this.#deadline = performance.now() + timeoutMillis;
        this.#attemptMillis = Math.min(FIRST_ATTEMPT_MILLIS, Math.max(LEAST_ATTEMPT_MILLIS, timeoutMillis / 3));
    }
    /** Lengthens the first attempt if the node is overloaded. */
    allowForOverload(isWrite) {
        if (!this.#budget?.isSpent)
            return;
        this.#attemptMillis = Math.max(this.#attemptMillis, (0, budget_1.busyAttemptMillis)(this.#callMillis, isWrite));
    }
    get leftMillis() {
        return Math.max(0, this.#deadline - performance.now());
    }
    /** The time for the next attempt. */
    get timeoutMillis() {
        // A long attempt on a node that is cut off would miss the load balancer's change of mind.
        const most = this.#connection?.wasServing === false ? FIRST_ATTEMPT_MILLIS : Infinity;
        return Math.min(this.#attemptMillis, most, this.leftMillis);
    }
    /** Returns the connection for the next attempt, or undefined if it needs `connect`. */
    connected() {
        if (this.#failed || this.#route.cluster.closed)
            return undefined;
        this.requireWanted();
        return (this.#connection = this.#route.current());
    }
    async connect() {
        this.#connection = await this.#route.connect(this.timeoutMillis, this.#failed);
        this.requireWanted();
        return this.#connection;
    }
    requireWanted() {
        if (this.#signal?.aborted)
            throw new errors_1.CairnError('CANCELLED', 'The call was cancelled.');
    }
    /** Restarts the deadline, after a stream has delivered something. */
    onProgress() {
        this.#deadline = performance.now() + this.#callMillis;
        this.#failures = this.#refusals = 0;
        this.#cause = this.#failed = undefined;
    }
    /** Pauses before the next attempt, or throws the error of the whole call. */
    async onFailure(error, repeatable = true) {
        const { reason } = error;
        const { closed, endpoints } = this.#route.cluster;
        if (closed)
            throw this.#final((0, errors_1.clientClosed)());
        if (this.#signal?.aborted)
            throw this.#final(error);
        if (!exports.TRANSIENT.includes(reason) && !TRY_EACH_NODE.includes(reason))
            throw this.#final(error);
        this.#failed = TRY_SAME_NODE.includes(reason) ? undefined : this.#connection;
        if (this.#failed) {
            if (reason === 'UNREACHABLE' || TRY_EACH_NODE.includes(reason))
                this.#route.leave(this.#failed);
            else
                this.#route.doubt(this.#failed, this.#attemptMillis);
        }
        this.#connection = undefined;
        this.#failures++;
        if (TRY_EACH_NODE.includes(reason) || isWrongCertificate(error))
            this.#refusals++;
        let pauseMillis = (Math.min(500, 10 * 2 ** this.#failures) * (1 + Math.random())) / 2;
        if (this.#budget && reason === 'OVERLOADED') {
            this.#wasOverloaded = true;
            if (!this.#budget.onRefusal())
                pauseMillis = (0, budget_1.slowPauseMillis)(this.#callMillis, this.leftMillis);
        }
        if (!repeatable || this.#refusals > endpoints.length)
            throw this.#final(error);
        // A node refuses an attempt whose time is too short for its queue.
        if (reason === 'DEADLINE_EXCEEDED' || reason === 'OVERLOADED')
            this.#attemptMillis *= 2;
        if (reason !== 'DEADLINE_EXCEEDED')
            this.#cause = error;
        if (pauseMillis <= 0 || pauseMillis >= this.leftMillis)
            throw this.#final(this.#cause ?? error);
        await (0, promises_1.setTimeout)(pauseMillis);
    }
    #final(error) {
        if (this.#wasOverloaded && exports.TRANSIENT.includes(error.reason))
            this.#budget?.onFailure();
        if (error.outcome === 'APPLIED_BELOW_LEVEL')
            return error;
        if (!this.maybeApplied)
            return new errors_1.CairnError(error.reason, error.message);
        return new errors_1.CairnError(error.reason, `${error.message} (The write may have been applied.)`, 'UNKNOWN');
    }
}
exports.Attempts = Attempts;
/** gRPC has no status code for this. A failure that is not recognised only takes longer. */
function isWrongCertificate(error) {
    return error.reason === 'UNREACHABLE' && /certificate/i.test(error.message);
}
