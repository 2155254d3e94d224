import { Connection } from './connection';
import { Offsets } from './offsets';
import { type Cluster, Route } from './route';
import type { Credentials } from './settings';
import type { Limits } from './wire';
interface Watch {
    close(): void;
}
/** The client's connections, and what it has learnt about the cluster through them. */
export declare class Nodes implements Cluster {
    #private;
    readonly endpoints: string[];
    readonly offsets: Offsets;
    /** For all calls but watches, which would use up the connection's limit of open calls. */
    readonly route: Route;
    /** Those of the node that has answered last, and undefined before the first connection. */
    limits?: Limits;
    closed: boolean;
    constructor(endpoints: string[], credentials: Credentials);
    open(endpoint: string): Connection;
    describe(connection: Connection, timeoutMillis: number): Promise<void>;
    /** Asks for the shards again after they have changed. Calls need not wait for the answer. */
    maybeRefresh(): void;
    /** Returns a route that has room for the watch, and for its own health check. */
    addWatch(watch: Watch): Route;
    removeWatch(watch: Watch): void;
    close(): void;
}
export {};
