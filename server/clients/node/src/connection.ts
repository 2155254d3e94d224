// Single attempts of calls on one gRPC channel. Every failure leaves here as a CairnError.
import * as grpc from '@grpc/grpc-js';
import { Root, type Type } from 'protobufjs/light';
import { CairnError, type Outcome } from './errors';
import type { Long } from './long';
import type { Credentials } from './settings';
import { type Calls, schema } from './wire';

/** A message to send, in which every field is optional. */
export type Draft<M> = M extends Buffer | Long
  ? M
  : M extends (infer E)[]
    ? Draft<E>[]
    : { [F in keyof M]?: Draft<M[F]> };
export type Method = keyof Calls;
export type Request<M extends Method> = Draft<Calls[M]['request']>;
export type Response<M extends Method> = Calls[M]['response'];

export interface Stream<R> {
  /** Returns the next message, or undefined at the end of the stream. */
  read(timeoutMillis: number): Promise<R | undefined>;
  close(): void;
}

const OPTIONS = {
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1, // a new channel must not inherit a hung connection
  'grpc.max_receive_message_length': -1, // the nodes have the limits
};
const SERVICES: Partial<Record<Method, string>> = { Describe: 'Cluster', Watch: 'ChangeFeed' };
const REFUSED = ['UNAUTHENTICATED', 'PERMISSION_DENIED', 'UNIMPLEMENTED'];
const BROKEN = ['UNAVAILABLE', 'CANCELLED', 'INTERNAL', 'UNKNOWN'];
const types = Root.fromJSON({ nested: schema }).resolveAll();

/** The channel to one endpoint. It keeps the process alive only while calls are in flight. */
export class Connection {
  maxMessageBytes = 4 << 20;
  readonly #client: grpc.Client;
  readonly #metadata: grpc.Metadata;
  readonly #inFlight = new Set<{ cancel(): void }>();
  #closed = false;

  constructor(
    readonly endpoint: string,
    credentials: Credentials,
  ) {
    const [security, options] = credentials.forChannel(endpoint);
    this.#client = new grpc.Client(`dns:${endpoint}`, security, { ...OPTIONS, ...options });
    this.#metadata = credentials.metadata;
  }

  call<M extends Method>(
    method: M,
    request: Request<M>,
    timeoutMillis: number,
  ): Promise<Response<M>> {
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        ...this.#prepare(method, request),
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

  stream<M extends Method>(method: M, request: Request<M>): Stream<Response<M>> {
    const call = this.#client.makeServerStreamRequest(...this.#prepare(method, request));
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

  /** Returns the arguments that gRPC takes for any kind of call. */
  #prepare<M extends Method>(method: M, request: Request<M>) {
    if (this.#closed) throw new CairnError('UNREACHABLE', `${this.endpoint} was disconnected.`);
    const data = (types.get(`${method}Request`) as Type).encode(request).finish() as Buffer;
    if (data.length > this.maxMessageBytes) {
      // gRPC's own refusal would not tell the outcome.
      throw new CairnError(
        'VALUE_TOO_LARGE',
        `The request has ${data.length} bytes; the limit is ${this.maxMessageBytes}.`,
      );
    }
    const path = `/cairn.v1.${SERVICES[method] ?? 'Kv'}/${method}`;
    const decode = (bytes: Buffer): unknown =>
      (types.get(`${method}Response`) as Type).decode(bytes);
    return [path, (bytes: Buffer) => bytes, decode, data, this.#metadata] as const;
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
