// Single attempts of calls on one gRPC channel. Every failure leaves here as a CairnError.
import * as grpc from '@grpc/grpc-js';
import { Root, type Type } from 'protobufjs/light';
import { Batch, type Field, FIELDS, MAX_REQUEST_BYTES } from './batch';
import { CairnError, type Outcome } from './errors';
import type { Method, Request, Response, Stream } from './messages';
import type { Credentials } from './settings';
import { type ErrorInfo, type PipelineFailure, schema, type WriteFailure } from './wire';

const OPTIONS = {
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0, // a proxy for the web rarely reaches the nodes
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1, // a new channel must not inherit a hung connection
  'grpc.max_receive_message_length': -1, // the nodes have the limits
};
const SERVICES: Partial<Record<Method, string>> = { Describe: 'Cluster', Watch: 'ChangeFeed' };
const REFUSED = ['UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED'];
const BROKEN = ['UNAVAILABLE', 'CANCELLED', 'INTERNAL', 'UNKNOWN'];
const OUTCOMES = [undefined, 'NOT_APPLIED', 'APPLIED_BELOW_LEVEL'];
const BATCH_FROM_CALLS = 8;
const types = Root.fromJSON({ nested: schema }).resolveAll();

/** The channel to one endpoint. It keeps the process alive only while calls are in flight. */
export class Connection {
  maxMessageBytes = 4 << 20;
  readonly #client: grpc.Client;
  readonly #metadata: grpc.Metadata;
  readonly #inFlight = new Set<{ cancel(): void }>();
  #calls = 0;
  #batch?: Batch;
  #closed = false;

  constructor(
    readonly endpoint: string,
    credentials: Credentials,
  ) {
    const [security, options] = credentials.forChannel(endpoint);
    this.#client = new grpc.Client(`dns:${endpoint}`, security, { ...OPTIONS, ...options });
    this.#metadata = credentials.metadata;
    this.#metadata.set('cairn-forward', 'on'); // off by default for Pipeline
  }

  async call<M extends Method>(
    method: M,
    request: Request<M>,
    timeoutMillis: number,
  ): Promise<Response<M>> {
    const data = this.#serialize(method, request);
    const busy = ++this.#calls >= BATCH_FROM_CALLS;
    const field = busy && data.length <= MAX_REQUEST_BYTES && FIELDS[method];
    try {
      if (!field) return await this.#callAlone(method, data, timeoutMillis);
      return decode(`${method}Response`, await this.#callInBatch(field, data, timeoutMillis));
    } finally {
      this.#calls--;
    }
  }

  async #callInBatch(field: Field, data: Buffer, timeoutMillis: number): Promise<Buffer> {
    if (!this.#batch?.accepts(timeoutMillis)) {
      this.#batch = new Batch(
        (request) => this.stream('Pipeline', request, timeoutMillis),
        timeoutMillis,
      );
    }
    const answer = await this.#batch.add(field, data);
    if (answer instanceof CairnError) throw answer;
    if (answer.failure) throw this.#translate(statusOf(answer.failure));
    return answer[field];
  }

  #callAlone<M extends Method>(
    method: M,
    data: Buffer,
    timeoutMillis: number,
  ): Promise<Response<M>> {
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        ...this.#prepare(method, data),
        { deadline: Date.now() + Math.ceil(timeoutMillis) },
        (error, response) => {
          this.#inFlight.delete(call);
          if (error) reject(this.#translate(error));
          else resolve(response as Response<M>);
        },
      );
      this.#inFlight.add(call);
    });
  }

  stream<M extends Method>(
    method: M,
    request: Request<M>,
    limitMillis = Infinity,
  ): Stream<Response<M>> {
    const call = this.#client.makeServerStreamRequest(
      ...this.#prepare(method, this.#serialize(method, request)),
      { deadline: Date.now() + Math.ceil(limitMillis) },
    );
    this.#inFlight.add(call);
    call.on('error', () => this.#inFlight.delete(call)); // read reports it
    const messages = call[Symbol.asyncIterator]() as AsyncIterator<Response<M>, undefined>;
    return {
      read: async (timeoutMillis) => {
        let silent = false;
        const timer = setTimeout(() => {
          silent = true;
          call.cancel();
        }, timeoutMillis);
        try {
          return (await messages.next()).value;
        } catch (error) {
          if (silent)
            throw new CairnError('DEADLINE_EXCEEDED', `${this.endpoint} does not answer.`);
          throw this.#translate(error as grpc.ServiceError);
        } finally {
          clearTimeout(timer);
        }
      },
      close: () => {
        this.#inFlight.delete(call);
        call.cancel();
      },
    };
  }

  #serialize<M extends Method>(method: M, request: Request<M>): Buffer {
    if (this.#closed) throw new CairnError('UNREACHABLE', `${this.endpoint} was disconnected.`);
    const data = (types.get(`${method}Request`) as Type).encode(request).finish() as Buffer;
    if (data.length > this.maxMessageBytes) {
      // gRPC's own refusal would not tell the outcome.
      throw new CairnError(
        'VALUE_TOO_LARGE',
        `The request has ${data.length} bytes; the limit is ${this.maxMessageBytes}.`,
      );
    }
    return data;
  }

  /** Returns the arguments that gRPC takes for any kind of call. */
  #prepare(method: Method, data: Buffer) {
    const path = `/cairn.v1.${SERVICES[method] ?? 'Kv'}/${method}`;
    const parse = (bytes: Buffer): unknown => decode(`${method}Response`, bytes);
    return [path, (bytes: Buffer) => bytes, parse, data, this.#metadata] as const;
  }

  #translate(error: Partial<grpc.ServiceError>): CairnError {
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

  close(): void {
    this.#closed = true;
    for (const call of this.#inFlight) call.cancel();
    this.#client.close();
  }
}

function decode<M>(type: string, data: Buffer): M {
  return (types.get(type) as Type).decode(data) as M;
}

/** Returns the status that a separate call would have had. */
function statusOf({ code, message, details }: PipelineFailure): grpc.StatusObject {
  const metadata = new grpc.Metadata();
  for (const { typeUrl, value } of details) {
    if (typeUrl.endsWith('/google.rpc.ErrorInfo')) {
      metadata.set('cairn-reason', decode<ErrorInfo>('ErrorInfo', value).reason);
    } else if (typeUrl.endsWith('/cairn.v1.WriteFailure')) {
      const { outcome } = decode<WriteFailure>('WriteFailure', value);
      metadata.set('cairn-outcome', OUTCOMES[outcome] ?? 'UNKNOWN');
    }
  }
  return { code, details: message, metadata };
}
