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
exports.Connection = void 0;
// Single attempts of calls on one gRPC channel. Every failure leaves here as a CairnError.
const grpc = __importStar(require("@grpc/grpc-js"));
const codec_1 = require("./codec");
const errors_1 = require("./errors");
const pipeline_1 = require("./pipeline");
const OPTIONS = {
    'grpc.enable_retries': 0,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0, // a proxy for the web rarely reaches the nodes
    'grpc.service_config_disable_resolution': 1,
    'grpc.use_local_subchannel_pool': 1, // a new channel must not inherit a hung connection
    'grpc.max_receive_message_length': -1, // the nodes have the limits
    'grpc-node.flow_control_window': 4 << 20, // with 64 KiB, each large value takes several round trips
};
const SERVICES = { Describe: 'Cluster', Watch: 'ChangeFeed' };
const REFUSED = ['UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED'];
const BROKEN = ['UNAVAILABLE', 'CANCELLED', 'INTERNAL', 'UNKNOWN'];
/** A larger request gets a call of its own, so that it does not hold up those behind it. */
const PIPELINE_MESSAGE_BYTES = 32 << 10;
// gRPC's health check, its request { service: 'servez' } and its response { status: NOT_SERVING }.
const HEALTH_CHECK = '/grpc.health.v1.Health/Check';
const SERVEZ = Buffer.from('\x0a\x06servez');
const NOT_SERVING = Buffer.of(0x08, 0x02);
const unchanged = (bytes) => bytes;
/** The channel to one endpoint. It keeps the process alive only while it is in use. */
class Connection {
    endpoint;
    maxMessageBytes = 4 << 20;
    streamBytes = pipeline_1.LEAST_STREAM_BYTES;
    /** False for a node of release 0.7, which would ignore the bounds of an increment. */
    hasBounds = false;
    /** The answer to the last health check. */
    wasServing = true;
    #client;
    #metadata;
    #inFlight = new Set();
    #onClose;
    #pipeline;
    #closesWhenIdle = false;
    #closed = false;
    constructor(endpoint, credentials, onClose) {
        this.endpoint = endpoint;
        this.#onClose = onClose;
        const [security, options] = credentials.forChannel(endpoint);
        this.#client = new grpc.Client(`dns:${endpoint}`, security, { ...OPTIONS, ...options });
        this.#metadata = credentials.metadata;
        this.#metadata.set('cairn-forward', 'on'); // off by default for Pipeline
    }
    get pipelineMessageBytes() {
        return Math.min(PIPELINE_MESSAGE_BYTES, this.maxMessageBytes);
    }
    /** May also throw at once. */
    call(method, request, timeoutMillis) {
        const data = this.#serialize(method, request);
        const field = pipeline_1.FIELDS[method];
        if (field && data.length + pipeline_1.OPERATION_BYTES <= this.pipelineMessageBytes) {
            if (this.#closed || !this.#pipeline?.admits(data))
                this.#pipeline = this.#openPipeline();
            return this.#pipeline.add(method, field, data, timeoutMillis);
        }
        const answer = this.#callAlone(pathOf(method), data, timeoutMillis);
        return answer.then((response) => this.#parse(method, response));
    }
    #openPipeline() {
        this.#requireOpen();
        const call = this.#client.makeBidiStreamRequest(pathOf('Pipeline'), unchanged, unchanged, this.#metadata);
        this.#inFlight.add(call);
        call.on('status', () => this.#forget(call));
        return new pipeline_1.Pipeline(call, this);
    }
    /** Asks the node what a load balancer's health check asks. Throws if it does not answer. */
    async isServing(timeoutMillis) {
        // A proxy that balances calls takes only a new stream away from a node that is cut off.
        this.#pipeline?.end();
        try {
            const status = await this.#callAlone(HEALTH_CHECK, SERVEZ, timeoutMillis);
            this.wasServing = !NOT_SERVING.equals(status);
        }
        catch (error) {
            (0, errors_1.requireFailure)(error);
            // A proxy may not pass the question on. The node then keeps its last state.
            if (['UNREACHABLE', 'DEADLINE_EXCEEDED'].includes(error.reason))
                throw error;
        }
        return this.wasServing;
    }
    #callAlone(path, data, timeoutMillis) {
        return new Promise((resolve, reject) => {
            const call = this.#client.makeUnaryRequest(...this.#prepare(path, data, timeoutMillis), (error, response) => {
                this.#forget(call);
                if (error)
                    reject(this.translate(error));
                else
                    resolve(response);
            });
            this.#inFlight.add(call);
        });
    }
    stream(method, request) {
        const call = this.#client.makeServerStreamRequest(...this.#prepare(pathOf(method), this.#serialize(method, request), Infinity));
        this.#inFlight.add(call);
        call.on('error', () => this.#forget(call)); // read reports it
        const messages = call[Symbol.asyncIterator]();
        return {
            read: async (timeoutMillis) => {
                let silent = false;
                const timer = setTimeout(() => {
                    silent = true;
                    call.cancel();
                }, timeoutMillis);
                let data;
                try {
                    data = (await messages.next()).value;
                }
                catch (error) {
                    if (silent)
                        throw new errors_1.CairnError('DEADLINE_EXCEEDED', `${this.endpoint} does not answer.`);
                    throw this.translate(error);
                }
                finally {
                    clearTimeout(timer);
                }
                return data && this.#parse(method, data);
            },
            close: () => {
                this.#forget(call);
                call.cancel();
            },
        };
    }
    #serialize(method, request) {
        const data = (0, codec_1.serializeRequest)(method, request);
        if (data.length > this.maxMessageBytes) {
            // gRPC's own refusal would not tell the outcome.
            throw new errors_1.CairnError('VALUE_TOO_LARGE', `The request has ${data.length} bytes; the limit is ${this.maxMessageBytes}.`);
        }
        return data;
    }
    #parse(method, data) {
        try {
            return (0, codec_1.parseResponse)(method, data);
        }
        catch (error) {
            throw this.translate({ details: `The response is malformed: ${String(error)}` });
        }
    }
    /** Returns the arguments that gRPC takes for any kind of call. */
    #prepare(path, data, timeoutMillis) {
        this.#requireOpen();
        const deadline = Date.now() + Math.ceil(timeoutMillis);
        return [path, unchanged, unchanged, data, this.#metadata, { deadline }];
    }
    #requireOpen() {
        if (this.#closed)
            throw new errors_1.CairnError('UNREACHABLE', `${this.endpoint} was disconnected.`);
    }
    translate(error) {
        const trailer = (name) => error.metadata?.get(name)[0]?.toString();
        const code = grpc.status[error.code ?? grpc.status.UNKNOWN];
        const refused = REFUSED.includes(code);
        let reason = trailer('cairn-reason');
        if (refused || code === 'DEADLINE_EXCEEDED')
            reason ??= code;
        reason ??= BROKEN.includes(code) ? 'UNREACHABLE' : 'UNRECOGNISED';
        const advice = reason === 'UNIMPLEMENTED' ? 'The call needs a newer Cairn node. ' : '';
        const outcome = trailer('cairn-outcome') ?? (refused ? 'NOT_APPLIED' : 'UNKNOWN');
        return new errors_1.CairnError(reason, `${this.endpoint}: ${advice}${error.details}`, outcome);
    }
    /** Calls the listener when the connection breaks, or the node has sent GOAWAY. */
    onDisconnect(listener) {
        const { READY } = grpc.connectivityState;
        this.#client.getChannel().watchConnectivityState(READY, Infinity, listener);
    }
    /** Lets the calls in flight complete. */
    closeWhenIdle() {
        this.#closesWhenIdle = true;
        this.#maybeClose();
    }
    #forget(call) {
        this.#inFlight.delete(call);
        this.#maybeClose();
    }
    #maybeClose() {
        if (!this.#closesWhenIdle || this.#closed)
            return;
        // Later, because a write follows the read of its offset on the same connection.
        setImmediate(() => {
            if (this.#inFlight.size === 0)
                this.close();
        });
    }
    close() {
        if (this.#closed)
            return;
        this.#closed = true;
        for (const call of this.#inFlight)
            call.cancel();
        this.#client.close();
        this.#onClose();
    }
}
exports.Connection = Connection;
function pathOf(method) {
    return `/cairn.v1.${SERVICES[method] ?? 'Kv'}/${method}`;
}
