"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Nodes = void 0;
const connection_1 = require("./connection");
const errors_1 = require("./errors");
const offsets_1 = require("./offsets");
const route_1 = require("./route");
const REFRESH_MILLIS = 1000;
/** Load balancers that speak HTTP/2 commonly allow 100 calls on a connection. */
const WATCHES_PER_CONNECTION = 90;
/** The client's connections, and what it has learnt about the cluster through them. */
class Nodes {
    endpoints;
    offsets = new offsets_1.Offsets();
    /** For all calls but watches, which would use up the connection's limit of open calls. */
    route = new route_1.Route(this);
    /** Those of the node that has answered last, and undefined before the first connection. */
    limits;
    closed = false;
    #credentials;
    #connections = new Set();
    #watches = new Map();
    #clusterId = '';
    #nextRefreshAt = 0;
    constructor(endpoints, credentials) {
        this.endpoints = endpoints;
        this.#credentials = credentials;
    }
    open(endpoint) {
        this.#credentials.reload();
        const connection = new connection_1.Connection(endpoint, this.#credentials, () => {
            this.#connections.delete(connection);
        });
        this.#connections.add(connection);
        return connection;
    }
    async describe(connection, timeoutMillis) {
        const described = await connection.call('Describe', {}, timeoutMillis);
        this.#check(connection.endpoint, described);
        this.limits = (0, errors_1.required)(described.limits);
        connection.maxMessageBytes = this.limits.maxMessageBytes;
        connection.hasBounds = described.capabilities.includes('PAGES');
        this.offsets.onDescription(described.shards);
        this.#nextRefreshAt = performance.now() + REFRESH_MILLIS;
    }
    #check(endpoint, { capabilities, shards, header }) {
        if (!capabilities.includes('SET_EXPIRY')) {
            throw new errors_1.CairnError('UNIMPLEMENTED', `${endpoint} is older than Cairn 0.5: upgrade it.`);
        }
        if (shards.length === 0)
            throw new errors_1.CairnError('NOT_SERVING', `${endpoint} has not joined its cluster yet.`);
        const { clusterId } = (0, errors_1.required)(header);
        this.#clusterId ||= clusterId;
        if (clusterId !== this.#clusterId)
            throw new errors_1.CairnError('OTHER_CLUSTER', `${endpoint} belongs to another cluster.`);
    }
    /** Asks for the shards again after they have changed. Calls need not wait for the answer. */
    maybeRefresh() {
        if (!this.offsets.outdated || performance.now() < this.#nextRefreshAt)
            return;
        this.#nextRefreshAt = performance.now() + 3 * REFRESH_MILLIS;
        const connection = this.route.current();
        if (connection)
            this.describe(connection, 3 * REFRESH_MILLIS).catch(() => undefined);
    }
    /** Returns a route that has room for the watch, and for its own health check. */
    addWatch(watch) {
        const allowed = (0, errors_1.required)(this.limits).maxCallsPerConnection || Infinity;
        for (const [route, watches] of this.#watches) {
            if (watches.size >= Math.min(WATCHES_PER_CONNECTION, Math.max(1, allowed - 1)))
                continue;
            watches.add(watch);
            return route;
        }
        const route = new route_1.Route(this, this.route);
        this.#watches.set(route, new Set([watch]));
        return route;
    }
    removeWatch(watch) {
        for (const watches of this.#watches.values())
            watches.delete(watch);
    }
    close() {
        this.closed = true;
        for (const watches of this.#watches.values())
            for (const watch of watches)
                watch.close();
        for (const connection of this.#connections)
            connection.close();
    }
}
exports.Nodes = Nodes;
