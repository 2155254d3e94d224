import type { Connection } from './connection';
export interface Cluster {
    readonly endpoints: string[];
    readonly closed: boolean;
    open(endpoint: string): Connection;
    /** Fails unless the client can work with this node. */
    describe(connection: Connection, timeoutMillis: number): Promise<void>;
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
export declare class Route {
    #private;
    readonly cluster: Cluster;
    /** @param leader a route with whose endpoint this one starts */
    constructor(cluster: Cluster, leader?: Route);
    /** Returns the connection for new calls, and has its node's health checked now and then. */
    current(): Connection | undefined;
    /** A call that has just failed on a connection waits for the search to replace it. */
    connect(timeoutMillis: number, failed?: Connection): Promise<Connection>;
    /** Looks for a better node, beginning with the next endpoint. */
    doubt(connection: Connection, timeoutMillis: number): void;
    /** Gives up a connection on which no call can work. The next endpoint comes first. */
    leave(connection: Connection): void;
}
