"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Route = void 0;
const promises_1 = require("node:timers/promises");
const errors_1 = require("./errors");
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
class Route {
    cluster;
    #dials = new Map();
    #restUntil = new Map();
    #current;
    #currentIndex = 0;
    #firstIndex;
    #search;
    /** Why a dial has failed, for the calls that wait for the search. */
    #failure;
    #nextSearchAt = 0;
    #nextProbeAt = 0;
    /** @param leader a route with whose endpoint this one starts */
    constructor(cluster, leader) {
        this.cluster = cluster;
        this.#firstIndex = leader ? leader.#currentIndex : 0;
    }
    /** Returns the connection for new calls, and has its node's health checked now and then. */
    current() {
        if (this.#current && performance.now() > this.#nextProbeAt)
            void this.#probe(this.#current);
        return this.#current;
    }
    /** A call that has just failed on a connection waits for the search to replace it. */
    async connect(timeoutMillis, failed) {
        if (this.cluster.closed)
            throw (0, errors_1.clientClosed)();
        if (!this.#current)
            this.#beginSearch(timeoutMillis);
        if (this.#search && (!this.#current || this.#current === failed)) {
            await within(timeoutMillis, this.#search);
        }
        const connection = this.current();
        if (connection)
            return connection;
        const silence = `No answer from ${this.cluster.endpoints.join(', ')}.`;
        throw this.#failure ?? new errors_1.CairnError('DEADLINE_EXCEEDED', silence);
    }
    /** Looks for a better node, beginning with the next endpoint. */
    doubt(connection, timeoutMillis) {
        if (this.#current !== connection)
            return;
        this.#firstIndex = this.#currentIndex + 1;
        if (performance.now() > this.#nextSearchAt)
            this.#beginSearch(timeoutMillis);
    }
    /** Gives up a connection on which no call can work. The next endpoint comes first. */
    leave(connection) {
        if (this.#current === connection)
            this.#firstIndex = this.#currentIndex + 1;
        this.#drop(connection);
    }
    #drop(connection) {
        if (this.#current === connection)
            this.#current = undefined;
        connection.closeWhenIdle();
    }
    /** A node that is cut off still sends a watch's heartbeats, and answers eventual reads. */
    async #probe(connection) {
        this.#nextProbeAt = Infinity;
        try {
            if (!(await connection.isServing(PROBE_MILLIS)))
                this.doubt(connection, HEAD_START_MILLIS);
        }
        catch {
            this.leave(connection);
        }
        this.#nextProbeAt = performance.now() + PROBE_GAP_MILLIS;
    }
    #beginSearch(timeoutMillis) {
        this.#search ??= this.#tryEndpoints(Math.min(timeoutMillis, HEAD_START_MILLIS)).finally(() => {
            this.#search = undefined;
        });
    }
    /** Dials the endpoints in turn. A slow dial goes on, also after the search has ended. */
    async #tryEndpoints(headStartMillis) {
        const { length } = this.cluster.endpoints;
        const [old, first] = [this.#current, this.#firstIndex];
        if (old)
            this.#nextSearchAt = performance.now() + SEARCH_GAP_MILLIS;
        this.#failure = undefined;
        for (let step = 0; step < length && !this.cluster.closed; step++) {
            await within(headStartMillis, this.#dial((first + step) % length));
            if (this.#current && this.#current !== old)
                return;
        }
    }
    #dial(index) {
        const now = performance.now();
        const pending = [...this.#dials.values()].filter((dial) => dial.index === index);
        const last = pending.at(-1);
        if (last && now < last.beganAt + REDIAL_MILLIS * pending.length)
            return last.ended;
        const connection = this.cluster.open((0, errors_1.required)(this.cluster.endpoints[index]));
        const ended = this.#greet(connection).then((isUsable) => {
            if (this.#dials.delete(connection) && isUsable)
                this.#adopt(connection, index);
            else
                connection.close();
        });
        this.#dials.set(connection, { index, beganAt: now, ended });
        return ended;
    }
    async #greet(connection) {
        const restMillis = (this.#restUntil.get(connection.endpoint) ?? 0) - performance.now();
        if (restMillis > 0)
            await (0, promises_1.setTimeout)(restMillis);
        try {
            if (this.#current && !(await connection.isServing(DIAL_MILLIS)))
                return false;
            await this.cluster.describe(connection, DIAL_MILLIS);
            return true;
        }
        catch (error) {
            (0, errors_1.requireFailure)(error);
            this.#restUntil.set(connection.endpoint, performance.now() + REST_MILLIS);
            // A refusal says more than a node that is down.
            const isDown = ['UNREACHABLE', 'DEADLINE_EXCEEDED'].includes(error.reason);
            if (this.#dials.has(connection) && !(isDown && this.#failure))
                this.#failure = error;
            return false;
        }
    }
    #adopt(connection, index) {
        if (this.cluster.closed)
            return;
        for (const slower of this.#dials.keys())
            slower.close();
        this.#dials.clear();
        this.#current?.closeWhenIdle();
        this.#current = connection;
        this.#firstIndex = this.#currentIndex = index;
        this.#nextProbeAt = performance.now() + PROBE_GAP_MILLIS;
        // gRPC would reconnect by itself, perhaps to another node than the one that has our watches.
        connection.onDisconnect(() => this.#drop(connection));
    }
}
exports.Route = Route;
/** Waits for the promise, but no longer than this. */
function within(millis, promise) {
    return new Promise((resolve, reject) => {
        const timer = setTimeout(resolve, millis);
        void promise.then(resolve, reject).finally(() => clearTimeout(timer));
    });
}
