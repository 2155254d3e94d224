import { CairnError } from './errors';
import { toLong } from './long';
import type { Draft, Method, Request, Stream } from './messages';
import type { PipelineAnswer, PipelineOperation, PipelineResponse } from './wire';

export type Field = 'get' | 'exists' | 'put' | 'delete' | 'increment';
type Send = (request: Request<'Pipeline'>) => Stream<PipelineResponse>;

/** The field of an operation and of its answer. */
export const FIELDS: Partial<Record<Method, Field>> = {
  Get: 'get',
  Exists: 'exists',
  Put: 'put',
  Delete: 'delete',
  Increment: 'increment',
};
// A batch stays within the 64 KiB that every node accepts.
export const MAX_REQUEST_BYTES = 4096;
const FULL_BYTES = 48 << 10;
const OPERATION_BYTES = 160;
const MAX_MILLIS = 2 ** 31 - 1;

/**
 * Sends the small requests of one turn of the event loop in one Pipeline call, which costs less than
 * a call for each.
 */
export class Batch {
  readonly #timeoutMillis: number;
  readonly #operations: Draft<PipelineOperation>[] = [];
  readonly #waiting = new Map<number, (answer: PipelineAnswer | CairnError) => void>();
  #room = FULL_BYTES;

  constructor(send: Send, timeoutMillis: number) {
    this.#timeoutMillis = timeoutMillis;
    setImmediate(() => void this.#run(send));
  }

  accepts(timeoutMillis: number): boolean {
    return this.#room > 0 && timeoutMillis === this.#timeoutMillis;
  }

  add(field: Field, data: Buffer): Promise<PipelineAnswer | CairnError> {
    this.#room -= data.length + OPERATION_BYTES;
    const id = this.#operations.length + 1;
    const timeoutMillis = Math.ceil(Math.min(this.#timeoutMillis, MAX_MILLIS));
    this.#operations.push({ id: toLong(id), timeoutMillis, [field]: data });
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  async #run(send: Send): Promise<void> {
    this.#room = 0;
    let cause = { reason: 'UNREACHABLE', message: 'The node has not answered the request.' };
    let stream;
    try {
      stream = send({ operations: this.#operations });
      for (let response; (response = await stream.read(this.#timeoutMillis));) {
        for (const answer of response.answers) {
          this.#waiting.get(answer.id.low)?.(answer);
          this.#waiting.delete(answer.id.low);
        }
      }
    } catch (error) {
      if (error instanceof CairnError) cause = error;
    }
    stream?.close();
    // Their outcome is unknown, whatever the status of the call says.
    this.#waiting.forEach((fail) => fail(new CairnError(cause.reason, cause.message, 'UNKNOWN')));
  }
}
