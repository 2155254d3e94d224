import { setTimeout as sleep } from 'node:timers/promises';
import { unlessAborted } from './abort';
import { type Decode, encode } from './arguments';
import { Attempts, TRANSIENT } from './attempts';
import type { Calls } from './calls';
import type { Connection } from './connection';
import { CairnError, required, requireFailure } from './errors';
import { fromLong } from './long';
import type { Request, Stream } from './messages';
import type { Data } from './options';
import { EMPTY, Range, successor } from './range';
import type { Route } from './route';
import type { Tuple } from './tuple';
import type * as wire from './wire';

const TYPES = [undefined, 'put', 'delete', 'expired', 'range_delete', 'entry'] as const;
const HEARTBEAT_MILLIS = 500;
const SILENCE_MILLIS = 3000;

/** A committed change. */
export interface Change<T = string> {
  type: 'put' | 'delete' | 'expired' | 'range_delete' | 'entry';
  key: T;
  /** Undefined if keys were removed. */
  value: T | undefined;
  version: bigint;
  /** Returns true if this changes the key. A `range_delete` affects many keys. */
  affects(key: Data): boolean;
}

/** A change in a range that was given by a tuple. */
export interface TupleChange<T = string> extends Omit<Change<T>, 'key'> {
  key: Tuple;
}

/** A watch of a range that was given by a tuple. */
export interface TupleWatch<T = string>
  extends
    AsyncIterableIterator<TupleChange<T>>,
    Pick<Watch, 'cursor' | 'close'>,
    AsyncDisposable,
    Disposable {}

/** An async iterator of changes, which resumes after failures. Leaving its loop closes it. */
export class Watch<T = string> implements AsyncIterableIterator<Change<T>> {
  readonly #calls: Calls;
  readonly #request: Request<'Watch'>;
  readonly #decode: Decode<T>;
  readonly #decodeKey: Decode<T>;
  /** A generator, because it queues concurrent calls of `next`. */
  readonly #changes = this.#read();
  readonly #closed = new AbortController();
  readonly #signal?: AbortSignal;
  readonly #onAbort = () => this.close();
  readonly #route: Route;
  #attempts: Attempts;
  #connection?: Connection;
  #stream?: Stream<wire.WatchResponse>;
  /** The next change comes last. */
  #unread: wire.Change[] = [];
  #previousCursor?: Buffer;

  /** @internal */
  static async begin<T>(
    calls: Calls,
    request: Request<'Watch'>,
    decode: Decode<T>,
    deadline = performance.now() + calls.timeoutMillis,
    signal?: AbortSignal,
    decodeKey = decode,
  ): Promise<Watch<T>> {
    await calls.limits({ deadline, signal });
    const watch = new Watch(calls, request, decode, deadline, signal, decodeKey);
    try {
      // The first message fixes the starting point.
      while (!(await unlessAborted(watch.#receive(), signal)));
    } catch (error) {
      watch.close();
      throw error;
    }
    watch.#attempts = watch.#newAttempts();
    return watch;
  }

  private constructor(
    calls: Calls,
    request: Request<'Watch'>,
    decode: Decode<T>,
    deadline: number,
    signal?: AbortSignal,
    decodeKey = decode,
  ) {
    this.#calls = calls;
    this.#request = { ...request, grouped: true, heartbeatMillis: HEARTBEAT_MILLIS };
    this.#decode = decode;
    this.#decodeKey = decodeKey;
    this.#signal = signal;
    this.#route = calls.nodes.addWatch(this);
    this.#attempts = this.#newAttempts(Math.max(0, deadline - performance.now()));
    signal?.addEventListener('abort', this.#onAbort);
  }

  #newAttempts(timeoutMillis = this.#calls.timeoutMillis): Attempts {
    return new Attempts(this.#route, timeoutMillis, undefined, this.#closed.signal);
  }

  /** A position from which a new watch misses no change that this one has yet to return. */
  get cursor(): Buffer {
    return Buffer.from(
      (this.#unread.length > 0 ? this.#previousCursor : this.#request.cursor) ?? EMPTY,
    );
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Change<T>, undefined>> {
    return this.#changes.next();
  }

  return(): Promise<IteratorResult<Change<T>, undefined>> {
    this.close();
    return this.#changes.return(undefined);
  }

  /** Ends the iteration, also while it waits for a change. */
  close(): void {
    this.#closed.abort();
    this.#signal?.removeEventListener('abort', this.#onAbort);
    this.#calls.nodes.removeWatch(this);
    this.#endStream();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #endStream(): void {
    this.#stream?.close();
    this.#stream = undefined;
  }

  async *#read(): AsyncGenerator<Change<T>, undefined> {
    const closed = this.#closed.signal;
    try {
      while (!closed.aborted && !this.#calls.nodes.closed) {
        const change = this.#unread.pop();
        if (change) yield this.#convert(change);
        else await unlessAborted(this.#receive(), closed).catch((error) => this.#outlast(error));
      }
      this.#signal?.throwIfAborted();
    } finally {
      this.close();
    }
  }

  /** A watch that has begun keeps trying beyond the deadline of a call. */
  async #outlast(error: unknown): Promise<void> {
    if (this.#closed.signal.aborted || this.#calls.nodes.closed) return;
    requireFailure(error);
    if (!TRANSIENT.includes(error.reason)) throw error;
    await sleep(100);
    this.#attempts = this.#newAttempts();
  }

  /** Makes one attempt to read a message. */
  async #receive(): Promise<boolean> {
    if (this.#stream && this.#connection !== this.#route.current()) {
      this.#endStream(); // its node may be cut off, and would send only heartbeats
      this.#attempts.onProgress();
    }
    try {
      const leastMillis = this.#stream ? SILENCE_MILLIS : 0;
      if (!this.#stream) {
        this.#connection = await this.#attempts.connect();
        if (this.#closed.signal.aborted) return false;
        this.#stream = this.#connection.stream('Watch', this.#request);
      }
      const message = await this.#stream.read(Math.max(leastMillis, this.#attempts.timeoutMillis));
      if (!message) throw new CairnError('UNREACHABLE', 'The node has ended the watch.');
      this.#attempts.onProgress();
      this.#previousCursor = this.#request.cursor;
      this.#unread = [...message.changes].reverse();
      this.#request.snapshot = undefined;
      this.#request.cursor = message.cursor;
      return true;
    } catch (error) {
      requireFailure(error);
      this.#endStream();
      await this.#attempts.onFailure(error);
      return false;
    }
  }

  #convert(change: wire.Change): Change<T> {
    const type = TYPES[change.type];
    if (!type)
      throw new CairnError(
        'UNRECOGNISED',
        'The node sent a new type of change: upgrade the client.',
      );
    const isRange = type === 'range_delete'; // its bounds need not be text
    const keys = new Range(change.key, isRange ? change.end : successor(change.key));
    const { data, version } = required(change.value);
    this.#calls.nodes.offsets.onChange(keys, fromLong(version));
    return {
      type,
      key: this.#decodeKey(change.key, isRange),
      value: type === 'put' || type === 'entry' ? this.#decode(data) : undefined,
      version: fromLong(version),
      affects: (key) => keys.has(encode(key, 'key')),
    };
  }
}
