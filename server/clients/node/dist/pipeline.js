"use strict";
var __createBinding = (this && this.__createBinding) || (Object.create ? (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    var desc = Object.getOwnPropertyDescriptor(m, k);
    if (!desc || ("get" in desc ? !m.__esModule : desc.writable || desc.configurable)) {
      desc = { enumerable: true, get: function() { return m[k]; } };
    }
    Object.defineProperty(o, k2, desc);
}) : (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    o[k2] = m[k];
}));
var __setModuleDefault = (this && this.__setModuleDefault) || (Object.create ? (function(o, v) {
    Object.defineProperty(o, "default", { enumerable: true, value: v });
}) : function(o, v) {
    o["default"] = v;
});
var __importStar = (this && this.__importStar) || (function () {
    var ownKeys = function(o) {
        ownKeys = Object.getOwnPropertyNames || function (o) {
            var ar = [];
            for (var k in o) if (Object.prototype.hasOwnProperty.call(o, k)) ar[ar.length] = k;
            return ar;
        };
        return ownKeys(o);
    };
    return function (mod) {
        if (mod && mod.__esModule) return mod;
        var result = {};
        if (mod != null) for (var k = ownKeys(mod), i = 0; i < k.length; i++) if (k[i] !== "default") __createBinding(result, mod, k[i]);
        __setModuleDefault(result, mod);
        return result;
    };
})();
Object.defineProperty(exports, "__esModule", { value: true });
exports.Pipeline = exports.LEAST_STREAM_BYTES = exports.OPERATION_BYTES = exports.FIELDS = void 0;
const node_timers_1 = require("node:timers");
const grpc = __importStar(require("@grpc/grpc-js"));
const codec_1 = require("./codec");
const errors_1 = require("./errors");
const long_1 = require("./long");
/** The calls that a pipeline carries, with the field of their operation and of its answer. */
exports.FIELDS = {
    Get: 'get',
    MultiGet: 'multiGet',
    Exists: 'exists',
    Put: 'put',
    Delete: 'delete',
    Increment: 'increment',
    SetExpiry: 'setExpiry',
    Txn: 'txn',
    Page: 'page',
};
/** What a node counts for an operation besides its request. */
exports.OPERATION_BYTES = 160;
/** Every node accepts this on a stream before it has named its limit. */
exports.LEAST_STREAM_BYTES = 64 << 10;
/** Proxies limit the body of a request, commonly to this size. */
const MOST_STREAM_BYTES = 1 << 20;
/** An open stream keeps the process alive, so it ends after being unused for one or two ticks. */
const TICK_MILLIS = 50;
const FAREWELL_MILLIS = 1000;
const OUTCOMES = [undefined, 'NOT_APPLIED', 'APPLIED_BELOW_LEVEL'];
// Taken now, because calls would never be sent while a program's test has faked the timers.
const [soon, later, never] = [node_timers_1.setImmediate, node_timers_1.setTimeout, node_timers_1.clearTimeout];
const atOnce = process.nextTick.bind(process);
/**
 * One Pipeline stream, which costs much less than a gRPC call for each request. The requests of one
 * turn of the event loop share a message. Each keeps its own timeout, so a dead stream fails its
 * requests exactly as a dead connection fails separate calls.
 */
class Pipeline {
    #call;
    #link;
    #waiting = new Map();
    #unsent = [];
    #unsentBytes = 0;
    #carriedBytes = 0;
    #lastId = 0;
    #lastIdAtTick = 0;
    #timer;
    #tickAt = Infinity;
    #wasAccepted = false;
    #isOpen = true;
    constructor(call, link) {
        this.#call = call;
        this.#link = link;
        call.on('metadata', () => (this.#wasAccepted = true));
        call.on('data', (data) => this.#onMessage(data));
        call.on('error', (error) => this.#fail(link.translate(error)));
        call.on('end', () => this.#fail(link.translate({ details: 'The node has ended the stream.' })));
    }
    /** Returns false, and ends the stream, if the request needs a new one. */
    admits(data) {
        if (this.#carriedBytes + data.length + exports.OPERATION_BYTES > this.#link.streamBytes)
            this.end();
        return this.#isOpen;
    }
    add(method, field, data, millis) {
        const bytes = data.length + exports.OPERATION_BYTES;
        if (this.#unsentBytes + bytes > this.#link.pipelineMessageBytes)
            this.#flush();
        // While the node has nothing to do, waiting for more requests would only add latency.
        if (this.#unsentBytes === 0)
            (this.#waiting.size === 0 ? atOnce : soon)(this.#flush);
        this.#unsentBytes += bytes;
        this.#carriedBytes += bytes;
        const id = ++this.#lastId;
        const timeoutMillis = Math.max(1, Math.ceil(millis)); // 0 would mean none
        const operation = { id: { low: id, high: 0 }, timeoutMillis };
        operation[field] = data;
        this.#unsent.push(operation);
        const now = performance.now();
        const deadline = now + timeoutMillis;
        this.#tickBy(Math.min(deadline, now + TICK_MILLIS), now);
        return new Promise((resolve, reject) => {
            this.#waiting.set(id, { method, field, deadline, resolve, reject });
        });
    }
    #flush = () => {
        if (this.#unsentBytes === 0)
            return;
        this.#call.write((0, codec_1.serializeRequest)('Pipeline', { operations: this.#unsent }));
        this.#unsent = [];
        this.#unsentBytes = 0;
    };
    #onMessage(data) {
        try {
            const { limits, answers } = (0, codec_1.parseResponse)('Pipeline', data);
            if (limits) {
                const bytes = Number((0, long_1.fromLong)(limits.maxUnansweredBytes));
                this.#link.streamBytes = Math.min(bytes, MOST_STREAM_BYTES);
            }
            for (const answer of answers) {
                const waiter = this.#waiting.get(answer.id.low);
                if (!waiter)
                    continue; // it has timed out
                if (answer.failure)
                    waiter.reject(this.#link.translate(statusOf(answer.failure)));
                else
                    waiter.resolve((0, codec_1.parseResponse)(waiter.method, answer[waiter.field]));
                this.#waiting.delete(answer.id.low);
            }
        }
        catch (error) {
            this.#fail(this.#link.translate({ details: `The response is malformed: ${String(error)}` }));
            this.#call.cancel();
        }
    }
    #tickBy(time, now) {
        if (time >= this.#tickAt)
            return;
        never(this.#timer);
        this.#tickAt = time;
        this.#timer = later(() => this.#tick(), Math.ceil(time - now));
    }
    #tick() {
        const now = performance.now();
        let next = now + TICK_MILLIS;
        for (const [id, waiter] of this.#waiting) {
            if (waiter.deadline > now) {
                next = Math.min(next, waiter.deadline);
                continue;
            }
            this.#waiting.delete(id);
            const code = grpc.status.DEADLINE_EXCEEDED;
            waiter.reject(this.#link.translate({ code, details: 'The node does not answer.' }));
        }
        this.#tickAt = Infinity;
        if (this.#waiting.size > 0 || this.#lastId !== this.#lastIdAtTick) {
            this.#lastIdAtTick = this.#lastId;
            this.#tickBy(next, now);
        }
        else {
            this.end();
            // A node that hangs would never end its side.
            this.#timer = later(() => this.#call.cancel(), FAREWELL_MILLIS);
        }
    }
    /** The node still answers the requests that it has. */
    end() {
        if (!this.#isOpen)
            return;
        this.#isOpen = false;
        this.#flush();
        this.#call.end();
    }
    #fail({ reason, message, outcome }) {
        this.#isOpen = false;
        this.#unsentBytes = 0;
        never(this.#timer);
        // Once the node has accepted the stream, its status says nothing about the requests.
        if (this.#wasAccepted)
            outcome = 'UNKNOWN';
        for (const waiter of this.#waiting.values()) {
            waiter.reject(new errors_1.CairnError(reason, message, outcome));
        }
        this.#waiting.clear();
    }
}
exports.Pipeline = Pipeline;
/** Returns the status that a separate call would have had. */
function statusOf({ code, message, details }) {
    const metadata = new grpc.Metadata();
    for (const { typeUrl, value } of details) {
        if (typeUrl.endsWith('/google.rpc.ErrorInfo')) {
            metadata.set('cairn-reason', (0, codec_1.parse)('ErrorInfo', value).reason);
        }
        else if (typeUrl.endsWith('/cairn.v1.WriteFailure')) {
            const { outcome } = (0, codec_1.parse)('WriteFailure', value);
            metadata.set('cairn-outcome', OUTCOMES[outcome] ?? 'UNKNOWN');
        }
    }
    return { code, details: message, metadata };
}
