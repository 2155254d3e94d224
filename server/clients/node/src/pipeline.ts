import { setImmediate, setTimeout, clearTimeout } from 'node:timers';
import * as grpc from '@grpc/grpc-js';
import { parse, parseResponse, serializeRequest } from './codec';
import { CairnError } from './errors';
import { fromLong } from './long';
import type { Draft, Method } from './messages';
import type { ErrorInfo, PipelineFailure, PipelineOperation, WriteFailure } from './wire';

type Field = Exclude<keyof PipelineOperation, 'id' | 'timeoutMillis'>;

/** The calls that a pipeline carries, with the field of their operation and of its answer. */
export const FIELDS: Partial<Record<Method, Field>> = {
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
export const OPERATION_BYTES = 160;
/** Every node accepts this on a stream before it has named its limit. */
export const LEAST_STREAM_BYTES = 64 << 10;
/** Proxies limit the body of a request, commonly to this size. */
const MOST_STREAM_BYTES = 1 << 20;
/** An open stream keeps the process alive, so it ends after being unused for one or two ticks. */
const TICK_MILLIS = 50;
const FAREWELL_MILLIS = 1000;
const OUTCOMES = [undefined, 'NOT_APPLIED', 'APPLIED_BELOW_LEVEL'];

// Taken now, because calls would never be sent while a program's test has faked the timers.
const [soon, later, never] = [setImmediate, setTimeout, clearTimeout];
const atOnce = process.nextTick.bind(process);

/** What a pipeline needs of its connection. */
export interface Link {
  /** The size limit of a message of the pipeline. */
  readonly pipelineMessageBytes: number;
  /** All that one stream may carry. It is within the node's limit for unanswered operations. */
  streamBytes: number;
  translate(status: Partial<grpc.ServiceError>): CairnError;
}

interface Waiter {
  method: Method;
  field: Field;
  deadline: number;
  resolve(response: unknown): void;
  reject(error: CairnError): void;
}

/**
 * One Pipeline stream, which costs much less than a gRPC call for each request. The requests of one
 * turn of the event loop share a message. Each keeps its own timeout, so a dead stream fails its
 * requests exactly as a dead connection fails separate calls.
 */
export class Pipeline {
  readonly #call: grpc.ClientDuplexStream<Buffer, Buffer>;
  readonly #link: Link;
  readonly #waiting = new Map<number, Waiter>();
  #unsent: Draft<PipelineOperation>[] = [];
  #unsentBytes = 0;
  #carriedBytes = 0;
  #lastId = 0;
  #lastIdAtTick = 0;
  #timer?: NodeJS.Timeout;
  #tickAt = Infinity;
  #wasAccepted = false;
  #isOpen = true;

  constructor(call: grpc.ClientDuplexStream<Buffer, Buffer>, link: Link) {
    this.#call = call;
    this.#link = link;
    call.on('metadata', () => (this.#wasAccepted = true));
    call.on('data', (data: Buffer) => this.#onMessage(data));
    call.on('error', (error: grpc.ServiceError) => this.#fail(link.translate(error)));
    call.on('end', () => this.#fail(link.translate({ details: 'The node has ended the stream.' })));
  }

  /** Returns false, and ends the stream, if the request needs a new one. */
  admits(data: Buffer): boolean {
    if (this.#carriedBytes + data.length + OPERATION_BYTES > this.#link.streamBytes) this.end();
    return this.#isOpen;
  }

  add<R>(method: Method, field: Field, data: Buffer, millis: number): Promise<R> {
    const bytes = data.length + OPERATION_BYTES;
    if (this.#unsentBytes + bytes > this.#link.pipelineMessageBytes) this.#flush();
    // While the node has nothing to do, waiting for more requests would only add latency.
    if (this.#unsentBytes === 0) (this.#waiting.size === 0 ? atOnce : soon)(this.#flush);
    this.#unsentBytes += bytes;
    this.#carriedBytes += bytes;
    const id = ++this.#lastId;
    const timeoutMillis = Math.max(1, Math.ceil(millis)); // 0 would mean none
    const operation: Draft<PipelineOperation> = { id: { low: id, high: 0 }, timeoutMillis };
    operation[field] = data;
    this.#unsent.push(operation);
    const now = performance.now();
    const deadline = now + timeoutMillis;
    this.#tickBy(Math.min(deadline, now + TICK_MILLIS), now);
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { method, field, deadline, resolve, reject });
    });
  }

  readonly #flush = (): void => {
    if (this.#unsentBytes === 0) return;
    this.#call.write(serializeRequest('Pipeline', { operations: this.#unsent }));
    this.#unsent = [];
    this.#unsentBytes = 0;
  };

  #onMessage(data: Buffer): void {
    try {
      const { limits, answers } = parseResponse('Pipeline', data);
      if (limits) {
        const bytes = Number(fromLong(limits.maxUnansweredBytes));
        this.#link.streamBytes = Math.min(bytes, MOST_STREAM_BYTES);
      }
      for (const answer of answers) {
        const waiter = this.#waiting.get(answer.id.low);
        if (!waiter) continue; // it has timed out
        if (answer.failure) waiter.reject(this.#link.translate(statusOf(answer.failure)));
        else waiter.resolve(parseResponse(waiter.method, answer[waiter.field]));
        this.#waiting.delete(answer.id.low);
      }
    } catch (error) {
      this.#fail(this.#link.translate({ details: `The response is malformed: ${String(error)}` }));
      this.#call.cancel();
    }
  }

  #tickBy(time: number, now: number): void {
    if (time >= this.#tickAt) return;
    never(this.#timer);
    this.#tickAt = time;
    this.#timer = later(() => this.#tick(), Math.ceil(time - now));
  }

  #tick(): void {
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
    } else {
      this.end();
      // A node that hangs would never end its side.
      this.#timer = later(() => this.#call.cancel(), FAREWELL_MILLIS);
    }
  }

  /** The node still answers the requests that it has. */
  end(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#flush();
    this.#call.end();
  }

  #fail({ reason, message, outcome }: CairnError): void {
    this.#isOpen = false;
    this.#unsentBytes = 0;
    never(this.#timer);
    // Once the node has accepted the stream, its status says nothing about the requests.
    if (this.#wasAccepted) outcome = 'UNKNOWN';
    for (const waiter of this.#waiting.values()) {
      waiter.reject(new CairnError(reason, message, outcome));
    }
    this.#waiting.clear();
  }
}

/** Returns the status that a separate call would have had. */
function statusOf({ code, message, details }: PipelineFailure): grpc.StatusObject {
  const metadata = new grpc.Metadata();
  for (const { typeUrl, value } of details) {
    if (typeUrl.endsWith('/google.rpc.ErrorInfo')) {
      metadata.set('cairn-reason', parse<ErrorInfo>('ErrorInfo', value).reason);
    } else if (typeUrl.endsWith('/cairn.v1.WriteFailure')) {
      const { outcome } = parse<WriteFailure>('WriteFailure', value);
      metadata.set('cairn-outcome', OUTCOMES[outcome] ?? 'UNKNOWN');
    }
  }
  return { code, details: message, metadata };
}
