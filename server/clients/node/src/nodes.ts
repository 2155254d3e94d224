import { Connection } from './connection';
import { CairnError, required } from './errors';
import { Offsets } from './offsets';
import { type Cluster, Route } from './route';
import type { Credentials } from './settings';
import type { DescribeResponse, Limits } from './wire';

const REFRESH_MILLIS = 1000;
/** Load balancers that speak HTTP/2 commonly allow 100 calls on a connection. */
const WATCHES_PER_CONNECTION = 90;

interface Watch {
  close(): void;
}

/** The client's connections, and what it has learnt about the cluster through them. */
export class Nodes implements Cluster {
  readonly offsets = new Offsets();
  /** For all calls but watches, which would use up the connection's limit of open calls. */
  readonly route: Route = new Route(this);
  /** Those of the node that has answered last, and undefined before the first connection. */
  limits?: Limits;
  closed = false;
  readonly #credentials: Credentials;
  readonly #connections = new Set<Connection>();
  readonly #watches = new Map<Route, Set<Watch>>();
  #clusterId = '';
  #nextRefreshAt = 0;

  constructor(
    readonly endpoints: string[],
    credentials: Credentials,
  ) {
    this.#credentials = credentials;
  }

  open(endpoint: string): Connection {
    this.#credentials.reload();
    const connection = new Connection(endpoint, this.#credentials, () => {
      this.#connections.delete(connection);
    });
    this.#connections.add(connection);
    return connection;
  }

  async describe(connection: Connection, timeoutMillis: number): Promise<void> {
    const described = await connection.call('Describe', {}, timeoutMillis);
    this.#check(connection.endpoint, described);
    this.limits = required(described.limits);
    connection.maxMessageBytes = this.limits.maxMessageBytes;
    connection.hasBounds = described.capabilities.includes('PAGES');
    this.offsets.onDescription(described.shards);
    this.#nextRefreshAt = performance.now() + REFRESH_MILLIS;
  }

  #check(endpoint: string, { capabilities, shards, header }: DescribeResponse): void {
    if (!capabilities.includes('SET_EXPIRY')) {
      throw new CairnError('UNIMPLEMENTED', `${endpoint} is older than Cairn 0.5: upgrade it.`);
    }
    if (shards.length === 0)
      throw new CairnError('NOT_SERVING', `${endpoint} has not joined its cluster yet.`);
    const { clusterId } = required(header);
    this.#clusterId ||= clusterId;
    if (clusterId !== this.#clusterId)
      throw new CairnError('OTHER_CLUSTER', `${endpoint} belongs to another cluster.`);
  }

  /** Asks for the shards again after they have changed. Calls need not wait for the answer. */
  maybeRefresh(): void {
    if (!this.offsets.outdated || performance.now() < this.#nextRefreshAt) return;
    this.#nextRefreshAt = performance.now() + 3 * REFRESH_MILLIS;
    const connection = this.route.current();
    if (connection) this.describe(connection, 3 * REFRESH_MILLIS).catch(() => undefined);
  }

  /** Returns a route that has room for the watch, and for its own health check. */
  addWatch(watch: Watch): Route {
    const allowed = required(this.limits).maxCallsPerConnection || Infinity;
    for (const [route, watches] of this.#watches) {
      if (watches.size >= Math.min(WATCHES_PER_CONNECTION, Math.max(1, allowed - 1))) continue;
      watches.add(watch);
      return route;
    }
    const route = new Route(this, this.route);
    this.#watches.set(route, new Set([watch]));
    return route;
  }

  removeWatch(watch: Watch): void {
    for (const watches of this.#watches.values()) watches.delete(watch);
  }

  close(): void {
    this.closed = true;
    for (const watches of this.#watches.values()) for (const watch of watches) watch.close();
    for (const connection of this.#connections) connection.close();
  }
}
