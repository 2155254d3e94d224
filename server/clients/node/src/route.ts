import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';
import { CairnError, clientClosed, required, requireFailure } from './errors';

/** As in gRPC. It does not depend on a call's timeout, because later calls need the connection. */
const DIAL_MILLIS = 20_000;
/** The most time that an endpoint has before the next one is dialled too. */
const HEAD_START_MILLIS = 1000;
/** A second dial to the same address may reach another node behind a load balancer. */
const REDIAL_MILLIS = 2000;
/** Limits the new connections while calls fail on every node. */
const SEARCH_GAP_MILLIS = 500;
/** The pause after a failed dial, however many calls are waiting. */
const REST_MILLIS = 100;
const PROBE_GAP_MILLIS = 2000;
const PROBE_MILLIS = 3000;

export interface Cluster {
  readonly endpoints: string[];
  readonly closed: boolean;
  open(endpoint: string): Connection;
  /** Fails unless the client can work with this node. */
  describe(connection: Connection, timeoutMillis: number): Promise<void>;
}

interface Dial {
  index: number;
  beganAt: number;
  ended: Promise<void>;
}

/**
 * Keeps a connection to a node that serves.
 *
 * When a call fails, or the node says that it cannot serve, the route searches for a replacement.
 * It always opens a new connection, because a load balancer chooses the node only once for each.
 * The old connection stays in use until a node that serves has answered. So calls that still work
 * there do not wait for hung nodes, and keep their node when a cluster has lost its quorum.
 *
 * A node gets calls only after it has answered a Describe, so a write to a node that is down is
 * known not to be applied.
 */
export class Route {
  readonly #dials = new Map<Connection, Dial>();
  readonly #restUntil = new Map<string, number>();
  #current?: Connection;
  #currentIndex = 0;
  #firstIndex: number;
  #search?: Promise<void>;
  /** Why a dial has failed, for the calls that wait for the search. */
  #failure?: CairnError;
  #nextSearchAt = 0;
  #nextProbeAt = 0;

  /** @param leader a route with whose endpoint this one starts */
  constructor(
    readonly cluster: Cluster,
    leader?: Route,
  ) {
    this.#firstIndex = leader ? leader.#currentIndex : 0;
  }

  /** Returns the connection for new calls, and has its node's health checked now and then. */
  current(): Connection | undefined {
    if (this.#current && performance.now() > this.#nextProbeAt) void this.#probe(this.#current);
    return this.#current;
  }

  /** A call that has just failed on a connection waits for the search to replace it. */
  async connect(timeoutMillis: number, failed?: Connection): Promise<Connection> {
    if (this.cluster.closed) throw clientClosed();
    if (!this.#current) this.#beginSearch(timeoutMillis);
    if (this.#search && (!this.#current || this.#current === failed)) {
      await within(timeoutMillis, this.#search);
    }
    const connection = this.current();
    if (connection) return connection;
    const silence = `No answer from ${this.cluster.endpoints.join(', ')}.`;
    throw this.#failure ?? new CairnError('DEADLINE_EXCEEDED', silence);
  }

  /** Looks for a better node, beginning with the next endpoint. */
  doubt(connection: Connection, timeoutMillis: number): void {
    if (this.#current !== connection) return;
    this.#firstIndex = this.#currentIndex + 1;
    if (performance.now() > this.#nextSearchAt) this.#beginSearch(timeoutMillis);
  }

  /** Gives up a connection on which no call can work. The next endpoint comes first. */
  leave(connection: Connection): void {
    if (this.#current === connection) this.#firstIndex = this.#currentIndex + 1;
    this.#drop(connection);
  }

  #drop(connection: Connection): void {
    if (this.#current === connection) this.#current = undefined;
    connection.closeWhenIdle();
  }

  /** A node that is cut off still sends a watch's heartbeats, and answers eventual reads. */
  async #probe(connection: Connection): Promise<void> {
    this.#nextProbeAt = Infinity;
    try {
      if (!(await connection.isServing(PROBE_MILLIS))) this.doubt(connection, HEAD_START_MILLIS);
    } catch {
      this.leave(connection);
    }
    this.#nextProbeAt = performance.now() + PROBE_GAP_MILLIS;
  }

  #beginSearch(timeoutMillis: number): void {
    this.#search ??= this.#tryEndpoints(Math.min(timeoutMillis, HEAD_START_MILLIS)).finally(() => {
      this.#search = undefined;
    });
  }

  /** Dials the endpoints in turn. A slow dial goes on, also after the search has ended. */
  async #tryEndpoints(headStartMillis: number): Promise<void> {
    const { length } = this.cluster.endpoints;
    const [old, first] = [this.#current, this.#firstIndex];
    if (old) this.#nextSearchAt = performance.now() + SEARCH_GAP_MILLIS;
    this.#failure = undefined;
    for (let step = 0; step < length && !this.cluster.closed; step++) {
      await within(headStartMillis, this.#dial((first + step) % length));
      if (this.#current && this.#current !== old) return;
    }
  }

  #dial(index: number): Promise<void> {
    const now = performance.now();
    const pending = [...this.#dials.values()].filter((dial) => dial.index === index);
    const last = pending.at(-1);
    if (last && now < last.beganAt + REDIAL_MILLIS * pending.length) return last.ended;
    const connection = this.cluster.open(required(this.cluster.endpoints[index]));
    const ended = this.#greet(connection).then((isUsable) => {
      if (this.#dials.delete(connection) && isUsable) this.#adopt(connection, index);
      else connection.close();
    });
    this.#dials.set(connection, { index, beganAt: now, ended });
    return ended;
  }

  async #greet(connection: Connection): Promise<boolean> {
    const restMillis = (this.#restUntil.get(connection.endpoint) ?? 0) - performance.now();
    if (restMillis > 0) await sleep(restMillis);
    try {
      if (this.#current && !(await connection.isServing(DIAL_MILLIS))) return false;
      await this.cluster.describe(connection, DIAL_MILLIS);
      return true;
    } catch (error) {
      requireFailure(error);
      this.#restUntil.set(connection.endpoint, performance.now() + REST_MILLIS);
      // A refusal says more than a node that is down.
      const isDown = ['UNREACHABLE', 'DEADLINE_EXCEEDED'].includes(error.reason);
      if (this.#dials.has(connection) && !(isDown && this.#failure)) this.#failure = error;
      return false;
    }
  }

  #adopt(connection: Connection, index: number): void {
    if (this.cluster.closed) return;
    for (const slower of this.#dials.keys()) slower.close();
    this.#dials.clear();
    this.#current?.closeWhenIdle();
    this.#current = connection;
    this.#firstIndex = this.#currentIndex = index;
    this.#nextProbeAt = performance.now() + PROBE_GAP_MILLIS;
    // gRPC would reconnect by itself, perhaps to another node than the one that has our watches.
    connection.onDisconnect(() => this.#drop(connection));
  }
}

/** Waits for the promise, but no longer than this. */
function within(millis: number, promise: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, millis);
    void promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
