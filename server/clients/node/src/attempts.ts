import { setTimeout as sleep } from 'node:timers/promises';
import { busyAttemptMillis, type RetryBudget, slowPauseMillis } from './budget';
import type { Connection } from './connection';
import { CairnError, clientClosed } from './errors';
import type { Route } from './route';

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
export const TRANSIENT = [...TRY_SAME_NODE, ...TRY_NEXT_NODE];

/** The attempts of one call: where each goes, how long it may take, and when to give up. */
export class Attempts {
  maybeApplied = false;
  readonly #route: Route;
  readonly #budget?: RetryBudget;
  readonly #signal?: AbortSignal;
  readonly #callMillis: number;
  #deadline: number;
  /** Starts short, so that a hung node cannot use all the call's time. */
  #attemptMillis: number;
  #connection?: Connection;
  #failed?: Connection;
  #cause?: CairnError;
  #failures = 0;
  #refusals = 0;
  #wasOverloaded = false;

  /** @param signal ends the retries, but not an attempt in flight */
  constructor(route: Route, timeoutMillis: number, budget?: RetryBudget, signal?: AbortSignal) {
    this.#route = route;
    this.#signal = signal;
    this.#budget = budget;
    this.#callMillis = timeoutMillis;
    this.#deadline = performance.now() + timeoutMillis;
    this.#attemptMillis = Math.min(
      FIRST_ATTEMPT_MILLIS,
      Math.max(LEAST_ATTEMPT_MILLIS, timeoutMillis / 3),
    );
  }

  /** Lengthens the first attempt if the node is overloaded. */
  allowForOverload(isWrite: boolean): void {
    if (!this.#budget?.isSpent) return;
    this.#attemptMillis = Math.max(
      this.#attemptMillis,
      busyAttemptMillis(this.#callMillis, isWrite),
    );
  }

  get leftMillis(): number {
    return Math.max(0, this.#deadline - performance.now());
  }

  /** The time for the next attempt. */
  get timeoutMillis(): number {
    // A long attempt on a node that is cut off would miss the load balancer's change of mind.
    const most = this.#connection?.wasServing === false ? FIRST_ATTEMPT_MILLIS : Infinity;
    return Math.min(this.#attemptMillis, most, this.leftMillis);
  }

  /** Returns the connection for the next attempt, or undefined if it needs `connect`. */
  connected(): Connection | undefined {
    if (this.#failed || this.#route.cluster.closed) return undefined;
    this.requireWanted();
    return (this.#connection = this.#route.current());
  }

  async connect(): Promise<Connection> {
    this.#connection = await this.#route.connect(this.timeoutMillis, this.#failed);
    this.requireWanted();
    return this.#connection;
  }

  requireWanted(): void {
    if (this.#signal?.aborted) throw new CairnError('CANCELLED', 'The call was cancelled.');
  }

  /** Restarts the deadline, after a stream has delivered something. */
  onProgress(): void {
    this.#deadline = performance.now() + this.#callMillis;
    this.#failures = this.#refusals = 0;
    this.#cause = this.#failed = undefined;
  }

  /** Pauses before the next attempt, or throws the error of the whole call. */
  async onFailure(error: CairnError, repeatable = true): Promise<void> {
    const { reason } = error;
    const { closed, endpoints } = this.#route.cluster;
    if (closed) throw this.#final(clientClosed());
    if (this.#signal?.aborted) throw this.#final(error);
    if (!TRANSIENT.includes(reason) && !TRY_EACH_NODE.includes(reason)) throw this.#final(error);
    this.#failed = TRY_SAME_NODE.includes(reason) ? undefined : this.#connection;
    if (this.#failed) {
      if (reason === 'UNREACHABLE' || TRY_EACH_NODE.includes(reason))
        this.#route.leave(this.#failed);
      else this.#route.doubt(this.#failed, this.#attemptMillis);
    }
    this.#connection = undefined;
    this.#failures++;
    if (TRY_EACH_NODE.includes(reason) || isWrongCertificate(error)) this.#refusals++;
    let pauseMillis = (Math.min(500, 10 * 2 ** this.#failures) * (1 + Math.random())) / 2;
    if (this.#budget && reason === 'OVERLOADED') {
      this.#wasOverloaded = true;
      if (!this.#budget.onRefusal())
        pauseMillis = slowPauseMillis(this.#callMillis, this.leftMillis);
    }
    if (!repeatable || this.#refusals > endpoints.length) throw this.#final(error);
    // A node refuses an attempt whose time is too short for its queue.
    if (reason === 'DEADLINE_EXCEEDED' || reason === 'OVERLOADED') this.#attemptMillis *= 2;
    if (reason !== 'DEADLINE_EXCEEDED') this.#cause = error;
    if (pauseMillis <= 0 || pauseMillis >= this.leftMillis) throw this.#final(this.#cause ?? error);
    await sleep(pauseMillis);
  }

  #final(error: CairnError): CairnError {
    if (this.#wasOverloaded && TRANSIENT.includes(error.reason)) this.#budget?.onFailure();
    if (error.outcome === 'APPLIED_BELOW_LEVEL') return error;
    if (!this.maybeApplied) return new CairnError(error.reason, error.message);
    return new CairnError(
      error.reason,
      `${error.message} (The write may have been applied.)`,
      'UNKNOWN',
    );
  }
}

/** gRPC has no status code for this. A failure that is not recognised only takes longer. */
function isWrongCertificate(error: CairnError): boolean {
  return error.reason === 'UNREACHABLE' && /certificate/i.test(error.message);
}
