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
const batch_1 = require("./batch");
const codec_1 = require("./codec");
const errors_1 = require("./errors");
const OPTIONS = {
    'grpc.enable_retries': 0,
    'grpc.enable_channelz': 0,
    'grpc.enable_http_proxy': 0, // a proxy for the web rarely reaches the nodes
    'grpc.service_config_disable_resolution': 1,
    'grpc.use_local_subchannel_pool': 1, // a new channel must not inherit a hung connection
    'grpc.max_receive_message_length': -1, // the nodes have the limits
};
const SERVICES = { Describe: 'Cluster', Watch: 'ChangeFeed' };
const REFUSED = ['UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED'];
const BROKEN = ['UNAVAILABLE', 'CANCELLED', 'INTERNAL', 'UNKNOWN'];
const OUTCOMES = [undefined, 'NOT_APPLIED', 'APPLIED_BELOW_LEVEL'];
const BATCH_FROM_CALLS = 8;
// gRPC's health check, its request { service: 'servez' } and its response { status: NOT_SERVING }.
const HEALTH_CHECK = '/grpc.health.v1.Health/Check';
const SERVEZ = Buffer.from('\x0a\x06servez');
const NOT_SERVING = Buffer.of(0x08, 0x02);
const unchanged = (bytes) => bytes;
/** The channel to one endpoint. It keeps the process alive only while calls are in flight. */
class Connection {
    endpoint;
    maxMessageBytes = 4 << 20;
    /** The answer to the last health check. */
    wasServing = true;
    #client;
    #metadata;
    #inFlight = new Set();
    #onClose;
    #calls = 0;
    #batch;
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
    async call(method, request, timeoutMillis) {
        const data = this.#serialize(method, request);
        const busy = ++this.#calls >= BATCH_FROM_CALLS;
        const field = busy && data.length <= batch_1.MAX_REQUEST_BYTES && batch_1.FIELDS[method];
        try {
            const answer = field
                ? this.#callInBatch(field, data, timeoutMillis)
                : this.#callAlone(pathOf(method), data, timeoutMillis);
            return this.#parse(method, await answer);
        }
        finally {
            this.#calls--;
            this.#maybeClose();
        }
    }
    /** Asks the node what a load balancer's health check asks. Throws if it does not answer. */
    async isServing(timeoutMillis) {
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
    async #callInBatch(field, data, timeoutMillis) {
        if (!this.#batch?.hasRoom) {
            this.#batch = new batch_1.Batch((request, millis) => this.stream('Pipeline', request, millis));
        }
        const answer = await this.#batch.add(field, data, timeoutMillis);
        if (answer instanceof errors_1.CairnError)
            throw answer;
        if (answer.failure)
            throw this.#translate(statusOf(answer.failure));
        return answer[field];
    }
    #callAlone(path, data, timeoutMillis) {
        return new Promise((resolve, reject) => {
            const call = this.#client.makeUnaryRequest(...this.#prepare(path, data, timeoutMillis), (error, response) => {
                this.#forget(call);
                if (error)
                    reject(this.#translate(error));
                else
                    resolve(response);
            });
            this.#inFlight.add(call);
        });
    }
    stream(method, request, limitMillis = Infinity) {
        const call = this.#client.makeServerStreamRequest(...this.#prepare(pathOf(method), this.#serialize(method, request), limitMillis));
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
                    throw this.#translate(error);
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
        const data = (0, codec_1.serialize)(`${method}Request`, request);
        if (data.length > this.maxMessageBytes) {
            // gRPC's own refusal would not tell the outcome.
            throw new errors_1.CairnError('VALUE_TOO_LARGE', `The request has ${data.length} bytes; the limit is ${this.maxMessageBytes}.`);
        }
        return data;
    }
    #parse(method, data) {
        try {
            return (0, codec_1.parse)(`${method}Response`, data);
        }
        catch (error) {
            throw this.#translate({ details: `The response is malformed: ${String(error)}` });
        }
    }
    /** Returns the arguments that gRPC takes for any kind of call. */
    #prepare(path, data, timeoutMillis) {
        if (this.#closed)
            throw new errors_1.CairnError('UNREACHABLE', `${this.endpoint} was disconnected.`);
        const deadline = Date.now() + Math.ceil(timeoutMillis);
        return [path, unchanged, unchanged, data, this.#metadata, { deadline }];
    }
    #translate(error) {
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
            if (this.#calls + this.#inFlight.size === 0)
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
