// Single attempts of calls on one gRPC channel. Every failure leaves here as a CairnError.
import * as grpc from '@grpc/grpc-js';
import { parseResponse, serializeRequest } from './codec';
import { CairnError, type Outcome, requireFailure } from './errors';
import type { Method, Request, Response, Stream } from './messages';
import { FIELDS, LEAST_STREAM_BYTES, type Link, OPERATION_BYTES, Pipeline } from './pipeline';
import type { Credentials } from './settings';

const OPTIONS = {
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0, // a proxy for the web rarely reaches the nodes
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1, // a new channel must not inherit a hung connection
  'grpc.max_receive_message_length': -1, // the nodes have the limits
  'grpc-node.flow_control_window': 4 << 20, // with 64 KiB, each large value takes several round trips
};
const SERVICES: Partial<Record<Method, string>> = { Describe: 'Cluster', Watch: 'ChangeFeed' };
const REFUSED = ['UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED'];
const BROKEN = ['UNAVAILABLE', 'CANCELLED', 'INTERNAL', 'UNKNOWN'];
/** A larger request gets a call of its own, so that it does not hold up those behind it. */
const PIPELINE_MESSAGE_BYTES = 32 << 10;
// gRPC's health check, its request { service: 'servez' } and its response { status: NOT_SERVING }.
const HEALTH_CHECK = '/grpc.health.v1.Health/Check';
const SERVEZ = Buffer.from('\x0a\x06servez');
const NOT_SERVING = Buffer.of(0x08, 0x02);
const unchanged = (bytes: Buffer) => bytes;

/** The channel to one endpoint. It keeps the process alive only while it is in use. */
export class Connection implements Link {
  maxMessageBytes = 4 << 20;
  streamBytes = LEAST_STREAM_BYTES;
  /** False for a node of release 0.7, which would ignore the bounds of an increment. */
  hasBounds = false;
  /** The answer to the last health check. */
  wasServing = true;
  readonly #client: grpc.Client;
  readonly #metadata: grpc.Metadata;
  readonly #inFlight = new Set<{ cancel(): void }>();
  readonly #onClose: () => void;
  #pipeline?: Pipeline;
  #closesWhenIdle = false;
  #closed = false;

  constructor(
    readonly endpoint: string,
    credentials: Credentials,
    onClose: () => void,
  ) {
    this.#onClose = onClose;
    const [security, options] = credentials.forChannel(endpoint);
    this.#client = new grpc.Client(`dns:${endpoint}`, security, { ...OPTIONS, ...options });
    this.#metadata = credentials.metadata;
    this.#metadata.set('cairn-forward', 'on'); // off by default for Pipeline
  }

  get pipelineMessageBytes(): number {
    return Math.min(PIPELINE_MESSAGE_BYTES, this.maxMessageBytes);
  }

  /** May also throw at once. */
  call<M extends Method>(
    method: M,
    request: Request<M>,
    timeoutMillis: number,
  ): Promise<Response<M>> {
    const data = this.#serialize(method, request);
    const field = FIELDS[method];
    if (field && data.length + OPERATION_BYTES <= this.pipelineMessageBytes) {
      if (this.#closed || !this.#pipeline?.admits(data)) this.#pipeline = this.#openPipeline();
      return this.#pipeline.add(method, field, data, timeoutMillis);
    }
    const answer = this.#callAlone(pathOf(method), data, timeoutMillis);
    return answer.then((response) => this.#parse(method, response));
  }

  #openPipeline(): Pipeline {
    this.#requireOpen();
    const call = this.#client.makeBidiStreamRequest(
      pathOf('Pipeline'),
      unchanged,
      unchanged,
      this.#metadata,
    );
    this.#inFlight.add(call);
    call.on('status', () => this.#forget(call));
    return new Pipeline(call, this);
  }

  /** Asks the node what a load balancer's health check asks. Throws if it does not answer. */
  async isServing(timeoutMillis: number): Promise<boolean> {
    // A proxy that balances calls takes only a new stream away from a node that is cut off.
    this.#pipeline?.end();
    try {
      const status = await this.#callAlone(HEALTH_CHECK, SERVEZ, timeoutMillis);
      this.wasServing = !NOT_SERVING.equals(status);
    } catch (error) {
      requireFailure(error);
      // A proxy may not pass the question on. The node then keeps its last state.
      if (['UNREACHABLE', 'DEADLINE_EXCEEDED'].includes(error.reason)) throw error;
    }
    return this.wasServing;
  }

  #callAlone(path: string, data: Buffer, timeoutMillis: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        ...this.#prepare(path, data, timeoutMillis),
        (error, response) => {
          this.#forget(call);
          if (error) reject(this.translate(error));
          else resolve(response as Buffer);
        },
      );
      this.#inFlight.add(call);
    });
  }

  stream<M extends Method>(method: M, request: Request<M>): Stream<Response<M>> {
    const call = this.#client.makeServerStreamRequest(
      ...this.#prepare(pathOf(method), this.#serialize(method, request), Infinity),
    );
    this.#inFlight.add(call);
    call.on('error', () => this.#forget(call)); // read reports it
    const messages = call[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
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
        } catch (error) {
          if (silent)
            throw new CairnError('DEADLINE_EXCEEDED', `${this.endpoint} does not answer.`);
          throw this.translate(error as grpc.ServiceError);
        } finally {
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

  #serialize<M extends Method>(method: M, request: Request<M>): Buffer {
    const data = serializeRequest(method, request);
    if (data.length > this.maxMessageBytes) {
      // gRPC's own refusal would not tell the outcome.
      throw new CairnError(
        'VALUE_TOO_LARGE',
        `The request has ${data.length} bytes; the limit is ${this.maxMessageBytes}.`,
      );
    }
    return data;
  }

  #parse<M extends Method>(method: M, data: Buffer): Response<M> {
    try {
      return parseResponse(method, data);
    } catch (error) {
      throw this.translate({ details: `The response is malformed: ${String(error)}` });
    }
  }

  /** Returns the arguments that gRPC takes for any kind of call. */
  #prepare(path: string, data: Buffer, timeoutMillis: number) {
    this.#requireOpen();
    const deadline = Date.now() + Math.ceil(timeoutMillis);
    return [path, unchanged, unchanged, data, this.#metadata, { deadline }] as const;
  }

  #requireOpen(): void {
    if (this.#closed) throw new CairnError('UNREACHABLE', `${this.endpoint} was disconnected.`);
  }

  translate(error: Partial<grpc.ServiceError>): CairnError {
    const trailer = (name: string) => error.metadata?.get(name)[0]?.toString();
    const code = grpc.status[error.code ?? grpc.status.UNKNOWN];
    const refused = REFUSED.includes(code);
    let reason = trailer('cairn-reason');
    if (refused || code === 'DEADLINE_EXCEEDED') reason ??= code;
    reason ??= BROKEN.includes(code) ? 'UNREACHABLE' : 'UNRECOGNISED';
    const advice = reason === 'UNIMPLEMENTED' ? 'The call needs a newer Cairn node. ' : '';
    const outcome = trailer('cairn-outcome') ?? (refused ? 'NOT_APPLIED' : 'UNKNOWN');
    return new CairnError(
      reason,
      `${this.endpoint}: ${advice}${error.details}`,
      outcome as Outcome,
    );
  }

  /** Calls the listener when the connection breaks, or the node has sent GOAWAY. */
  onDisconnect(listener: () => void): void {
    const { READY } = grpc.connectivityState;
    this.#client.getChannel().watchConnectivityState(READY, Infinity, listener);
  }

  /** Lets the calls in flight complete. */
  closeWhenIdle(): void {
    this.#closesWhenIdle = true;
    this.#maybeClose();
  }

  #forget(call: { cancel(): void }): void {
    this.#inFlight.delete(call);
    this.#maybeClose();
  }

  #maybeClose(): void {
    if (!this.#closesWhenIdle || this.#closed) return;
    // Later, because a write follows the read of its offset on the same connection.
    setImmediate(() => {
      if (this.#inFlight.size === 0) this.close();
    });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const call of this.#inFlight) call.cancel();
    this.#client.close();
    this.#onClose();
  }
}

function pathOf(method: Method): string {
  return `/cairn.v1.${SERVICES[method] ?? 'Kv'}/${method}`;
}
