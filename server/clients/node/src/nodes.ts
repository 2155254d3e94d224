import { Connection } from './connection';
import { CairnError, clientClosed, required } from './errors';
import { Offsets } from './offsets';
import type { Credentials } from './settings';
import type { DescribeResponse } from './wire';

const HANDSHAKE_MILLIS = 3000;
const REFRESH_MILLIS = 1000;

/**
 * Stays with one endpoint until it fails, and then takes the next. A node gets calls only after it
 * has answered a Describe, so a write to a node that is down is known not to be applied.
 */
export class Nodes {
  readonly offsets = new Offsets();
  closed = false;
  readonly #credentials: Credentials;
  readonly #connections = new Map<string, Connection>();
  #index = 0;
  #ready?: Connection;
  #handshake?: Promise<Connection>;
  #clusterId = '';
  #describedAt = 0;

  constructor(
    readonly endpoints: string[],
    credentials: Credentials,
  ) {
    this.#credentials = credentials;
  }

  current(timeoutMillis: number): Connection | Promise<Connection> {
    if (this.closed) throw clientClosed();
    if (this.offsets.outdated && performance.now() > this.#describedAt + REFRESH_MILLIS) {
      this.#ready = undefined;
    }
    if (this.#ready) return this.#ready;
    this.#handshake ??= this.#greet(Math.min(timeoutMillis, HANDSHAKE_MILLIS)).finally(() => {
      this.#handshake = undefined;
    });
    return this.#handshake;
  }

  async #greet(timeoutMillis: number): Promise<Connection> {
    this.#credentials.reload();
    const endpoint = required(this.endpoints[this.#index]);
    const connection =
      this.#connections.get(endpoint) ?? new Connection(endpoint, this.#credentials);
    this.#connections.set(endpoint, connection);
    try {
      const described = await connection.call('Describe', {}, timeoutMillis);
      this.#check(endpoint, described);
      connection.maxMessageBytes = required(described.limits).maxMessageBytes;
      this.offsets.onDescription(described.shards);
    } catch (error) {
      this.#connections.delete(endpoint);
      this.#index = (this.#index + 1) % this.endpoints.length;
      connection.close();
      throw error;
    }
    this.#describedAt = performance.now();
    this.#ready = connection;
    return connection;
  }

  #check(endpoint: string, { capabilities, shards, header }: DescribeResponse): void {
    if (!capabilities.includes('FORWARDING')) {
      throw new CairnError('UNIMPLEMENTED', `${endpoint} is older than Cairn 0.3: upgrade it.`);
    }
    if (shards.length === 0)
      throw new CairnError('NOT_SERVING', `${endpoint} has not joined its cluster yet.`);
    const { clusterId } = required(header);
    this.#clusterId ||= clusterId;
    if (clusterId !== this.#clusterId)
      throw new CairnError('OTHER_CLUSTER', `${endpoint} belongs to another cluster.`);
  }

  /** Sends new calls to the next endpoint. Calls in flight may still complete. */
  leave(failed: Connection): void {
    if (this.#ready !== failed) return;
    this.#ready = undefined;
    this.#index = (this.#index + 1) % this.endpoints.length;
  }

  close(): void {
    this.closed = true;
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }
}
