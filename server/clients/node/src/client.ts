import { writeUnlessAborted } from './abort';
import * as check from './arguments';
import { type Decode, encode } from './arguments';
import { BulkWrite, multiGet } from './bulk';
import { Calls } from './calls';
import { CairnError, required } from './errors';
import { Lock, type TransactOptions } from './lock';
import { fromLong, toLong } from './long';
import type { Request, Response } from './messages';
import { Nodes } from './nodes';
import type {
  ClearOptions,
  Conditions,
  ConnectOptions,
  Data,
  DeleteOptions,
  Entries,
  IncrementOptions,
  LockOptions,
  PutAllOptions,
  PutOptions,
  ReadOptions,
  ScanOptions,
  TryIncrementOptions,
  TupleRange,
  WatchOptions,
  WriteOptions,
} from './options';
import { EMPTY, Range, RANGE_OPTIONS, successor } from './range';
import { scan, type Scan } from './scan';
import { Credentials, parseEndpoints } from './settings';
import { Transaction } from './transaction';
import { Tuple } from './tuple';
import { type TupleWatch, Watch } from './watch';
import type { Value } from './wire';

const CREDENTIALS = [
  'tlsCa',
  'tlsCertificate',
  'tlsKey',
  'token',
  'tokenFile',
  'insecure',
] as const;
const CALL_OPTIONS = ['timeoutMillis', 'signal'] as const;
const LEVEL_OPTIONS = ['level', ...CALL_OPTIONS] as const;
const CONDITION_OPTIONS = ['ifVersion', 'ifValue', ...CALL_OPTIONS] as const;
const DELETE_OPTIONS = [...CONDITION_OPTIONS, 'ifPresent', 'level'] as const;
const PUT_OPTIONS = ['ttlMillis', 'keepExpiry', 'ifAbsent', ...DELETE_OPTIONS] as const;
const INCREMENT_OPTIONS = ['ttlMillis', ...CALL_OPTIONS] as const;
const LEAST_INT64 = -(2n ** 63n);
const WATCH_OPTIONS = [...RANGE_OPTIONS, 'snapshot', 'cursor', ...CALL_OPTIONS] as const;

/** Returns a client, which opens its connection with the first call. */
export function connect(options: ConnectOptions = {}): Client {
  check.options(options, ['endpoints', 'timeoutMillis', ...CREDENTIALS]);
  check.atMost(1, arguments.length);
  const timeoutMillis = check.timeout(options.timeoutMillis) ?? 15_000;
  const endpoints = parseEndpoints(options.endpoints);
  const credentials = new Credentials(options);
  credentials.checkEndpoints(endpoints);
  const nodes = new Nodes(endpoints, credentials);
  return new Client(new Calls(nodes, timeoutMillis), new Set(), check.asText);
}

/** A stored key. */
export interface Entry<T = string> {
  key: T;
  value: T;
  version: bigint;
  /** The approximate time left, or undefined without an expiry. */
  ttlMillis: number | undefined;
}

/** A stored key that was asked for by a tuple. */
export interface TupleEntry<T = string> extends Omit<Entry<T>, 'key'> {
  key: Tuple;
}

/** The result of `tryIncrement`. */
export interface IncrementResult<N = number> {
  /** False if the sum would have been out of bounds, so that nothing was written. */
  applied: boolean;
  /** The sum if it was applied, and otherwise the counter's value. */
  value: N;
  /** The approximate time left, or undefined without an expiry. */
  ttlMillis: number | undefined;
}

/** A client of one cluster; get it from `connect`. It returns keys and values as `T`. */
export class Client<T = string> {
  readonly #calls: Calls;
  readonly #openLocks: Set<Lock>;
  readonly #decode: Decode<T>;

  /** @internal */
  constructor(calls: Calls, openLocks: Set<Lock>, decode: Decode<T>) {
    this.#calls = calls;
    this.#openLocks = openLocks;
    this.#decode = decode;
  }

  /** A view of this client that returns keys and values as bytes. */
  get binary(): Client<Buffer> {
    return new Client(this.#calls, this.#openLocks, check.asBytes);
  }

  /** Returns the key's value, or undefined if the key does not exist. */
  async get(key: Data, options: ReadOptions = {}): Promise<T | undefined> {
    const { value } = await this.#read('Get', encode(key, 'key'), options);
    return value ? this.#decode(value.data) : undefined;
  }

  /** Like `get`, but with the version and the time to live. */
  getEntry(key: Tuple, options?: ReadOptions): Promise<TupleEntry<T> | undefined>;
  getEntry(key: Data, options?: ReadOptions): Promise<Entry<T> | undefined>;
  async getEntry(key: Data, options: ReadOptions = {}) {
    const raw = encode(key, 'key');
    const { value } = await this.#read('Get', raw, options);
    return value ? this.#entry(key instanceof Tuple ? key : this.#decode(raw), value) : undefined;
  }

  #entry<K>(key: K, value: Value) {
    return {
      key,
      value: this.#decode(value.data),
      version: fromLong(value.version),
      ttlMillis: Number(fromLong(value.ttlMillis)) || undefined,
    };
  }

  async exists(key: Data, options: ReadOptions = {}): Promise<boolean> {
    return (await this.#read('Exists', encode(key, 'key'), options)).exists;
  }

  #read<M extends 'Get' | 'Exists'>(method: M, key: Buffer, options: ReadOptions) {
    const scope = check.call(options, LEVEL_OPTIONS);
    const consistency = check.consistency(options.level, check.READ_LEVELS);
    return this.#calls.read(method, key, consistency, scope);
  }

  /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
  async multiGet(keys: Iterable<Data>, options: ReadOptions = {}): Promise<(T | undefined)[]> {
    const scope = check.call(options, LEVEL_OPTIONS);
    const consistency = check.consistency(options.level, check.READ_LEVELS);
    const values = await multiGet(this.#calls, check.keys(keys), consistency, scope);
    return values.map((value) => (value ? this.#decode(value.data) : undefined));
  }

  /** Returns the key's new version, or undefined if the condition did not hold. */
  async put(key: Data, value: Data, options: PutOptions = {}): Promise<bigint | undefined> {
    const scope = check.call(options, PUT_OPTIONS);
    const request = {
      key: encode(key, 'key'),
      value: encode(value, 'value'),
      consistency: check.consistency(options.level, check.WRITE_LEVELS),
      condition: check.condition(options),
      ttlMillis: check.ttl(options.ttlMillis),
      keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
    };
    const answer = await this.#calls.write('Put', request, scope);
    return answer.notMet ? undefined : fromLong(answer.version);
  }

  /** Writes many entries, but not atomically. A `PutAllError` tells which of them have failed. */
  async putAll(entries: Entries, options: PutAllOptions = {}): Promise<void> {
    const scope = check.call(options, ['ttlMillis', 'keepExpiry', ...LEVEL_OPTIONS]);
    const consistency = check.consistency(options.level, check.WRITE_LEVELS);
    const expiry = {
      ttlMillis: check.ttl(options.ttlMillis),
      keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
    };
    check.several(entries, '[key, value] pairs, such as a Map or Object.entries(object)');
    const write = new BulkWrite(this.#calls, consistency, expiry, scope).run(entries);
    await writeUnlessAborted(write, scope.signal);
  }

  /** Returns false if the condition did not hold. Use `ifPresent` to learn if the key existed. */
  async delete(key: Data, options: DeleteOptions = {}): Promise<boolean> {
    const scope = check.call(options, DELETE_OPTIONS);
    const request = {
      key: encode(key, 'key'),
      consistency: check.consistency(options.level, check.WRITE_LEVELS),
      condition: check.condition(options),
    };
    return !(await this.#calls.write('Delete', request, scope)).notMet;
  }

  /** Adds to a counter, and returns the sum. Pass a bigint if the sum can exceed 2^53. */
  increment(key: Data, delta?: number, options?: IncrementOptions): Promise<number>;
  increment(key: Data, delta: bigint, options?: IncrementOptions): Promise<bigint>;
  async increment(
    key: Data,
    delta: number | bigint = 1,
    options: IncrementOptions = {},
  ): Promise<number | bigint> {
    const scope = check.call(options, INCREMENT_OPTIONS);
    const request = incrementOf(key, delta, options);
    return counterOf(await this.#calls.write('Increment', request, scope), delta);
  }

  /** Adds to a counter unless the sum would be out of bounds, all in one atomic call. */
  tryIncrement(key: Data, delta?: number, options?: TryIncrementOptions): Promise<IncrementResult>;
  tryIncrement(
    key: Data,
    delta: bigint,
    options?: TryIncrementOptions,
  ): Promise<IncrementResult<bigint>>;
  async tryIncrement(
    key: Data,
    delta: number | bigint = 1,
    options: TryIncrementOptions = {},
  ): Promise<IncrementResult<number | bigint>> {
    const scope = check.call(options, ['min', 'max', ...INCREMENT_OPTIONS]);
    const request = incrementOf(key, delta, options);
    // There is always a min, which keeps the call from a node of release 0.7.
    const min = 'min' in options ? check.int64(options.min, 'min') : LEAST_INT64;
    const max = 'max' in options ? check.int64(options.max, 'max') : undefined;
    if (max !== undefined && min > max) throw new RangeError('min must not be greater than max');
    request.min = toLong(min);
    if (max !== undefined) request.max = toLong(max);
    const answer = await this.#calls.write('Increment', request, scope);
    return {
      applied: !answer.notMet,
      value: counterOf(answer, delta),
      ttlMillis: Number(fromLong(answer.ttlMillis)) || undefined,
    };
  }

  /** Lets the key expire after this time. Returns false if it is absent or the condition fails. */
  async setExpiry(key: Data, ttlMillis: number, options: Conditions = {}): Promise<boolean> {
    return this.#setExpiry(key, check.integer(ttlMillis, 'ttlMillis', 1), options);
  }

  /** Makes the key permanent. Returns false if it is absent or the condition fails. */
  removeExpiry(key: Data, options: Conditions = {}): Promise<boolean> {
    return this.#setExpiry(key, 0, options);
  }

  async #setExpiry(key: Data, ttlMillis: number, options: Conditions): Promise<boolean> {
    const scope = check.call(options, CONDITION_OPTIONS);
    const request = {
      key: encode(key, 'key'),
      ttlMillis: toLong(ttlMillis),
      condition: check.condition(options),
    };
    return !(await this.#calls.write('SetExpiry', request, scope)).notMet;
  }

  /** Streams the entries of a range in key order. */
  scan(options: ScanOptions & TupleRange): AsyncIterableIterator<TupleEntry<T>>;
  scan(options?: ScanOptions): AsyncIterableIterator<Entry<T>>;
  async *scan(options: ScanOptions = {}): AsyncIterableIterator<object> {
    check.atMost(1, arguments.length);
    const wanted = scanOf(options, false);
    const decodeKey = check.keysIn(options, this.#decode);
    for await (const { entries } of scan(this.#calls, wanted)) {
      for (const { key, value } of entries) {
        wanted.signal?.throwIfAborted();
        yield this.#entry(decodeKey(key), required(value));
      }
    }
  }

  /** Like `scan`, but transfers only the keys. */
  keys(options: ScanOptions & TupleRange): AsyncIterableIterator<Tuple>;
  keys(options?: ScanOptions): AsyncIterableIterator<T>;
  async *keys(options: ScanOptions = {}): AsyncIterableIterator<T | Tuple> {
    check.atMost(1, arguments.length);
    const wanted = scanOf(options, true);
    const decodeKey = check.keysIn(options, this.#decode);
    for await (const { entries } of scan(this.#calls, wanted)) {
      for (const { key } of entries) {
        wanted.signal?.throwIfAborted();
        yield decodeKey(key);
      }
    }
  }

  /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
  async clear(options: ClearOptions): Promise<void> {
    check.atMost(1, arguments.length);
    const scope = check.call(options, [...RANGE_OPTIONS, ...LEVEL_OPTIONS]);
    const range = Range.toClear(options);
    const consistency = check.consistency(options.level, check.WRITE_LEVELS);
    if (!range.isEmpty()) await this.#calls.clear(range, consistency, scope);
  }

  /** Deletes every key of the cluster. */
  async clearAll(options: WriteOptions = {}): Promise<void> {
    const scope = check.call(options, LEVEL_OPTIONS);
    // Starts at the smallest valid key, because a write id needs the offset of a key.
    const all = new Range(successor(EMPTY), EMPTY);
    await this.#calls.clear(all, check.consistency(options.level, check.WRITE_LEVELS), scope);
  }

  /** Runs `work` as a transaction, again after each conflict, and returns its result. */
  async transact<R>(
    work: (transaction: Transaction<T>) => R | Promise<R>,
    options: TransactOptions = {},
  ): Promise<R> {
    const scope = check.call(options, ['lock', ...CALL_OPTIONS]);
    if (options instanceof Lock || ('lock' in options && !(options.lock instanceof Lock))) {
      throw new TypeError('expected { lock }, with the awaited result of client.lock');
    }
    return Transaction.run(this.#calls, this.#decode, work, options.lock?.ownership, scope);
  }

  /** Waits for a lock. Declare it with `await using`, or release it in a `finally` block. */
  async lock(name: Data, options: LockOptions = {}): Promise<Lock> {
    check.options(options, ['ttlMillis', 'waitMillis', 'signal']);
    check.atMost(2, arguments.length);
    const { ttlMillis = 10_000, waitMillis = Number.MAX_SAFE_INTEGER } = options;
    check.integer(ttlMillis, 'ttlMillis', 1, check.MAX_TIMER_MILLIS);
    const lock = new Lock(this.#calls, this.#openLocks, encode(name, 'name'), ttlMillis);
    await lock.acquire(check.integer(waitMillis, 'waitMillis', 0), check.signal(options.signal));
    return lock;
  }

  /** Returns a watch that has begun, so it misses no later change. */
  watch(options: WatchOptions & TupleRange): Promise<TupleWatch<T>>;
  watch(options?: WatchOptions): Promise<Watch<T>>;
  async watch(options: WatchOptions = {}): Promise<unknown> {
    check.atMost(1, arguments.length);
    const { deadline, signal } = check.call(options, WATCH_OPTIONS);
    const request: Request<'Watch'> = { ranges: [Range.of(options)] };
    if (options.cursor !== undefined) request.cursor = encode(options.cursor, 'cursor');
    else if (check.flag(options.snapshot, 'snapshot')) request.snapshot = true;
    const decodeKey = check.keysIn(options, this.#decode);
    return Watch.begin(this.#calls, request, this.#decode, deadline, signal, decodeKey);
  }

  /** Releases the locks, ends the watches, and fails the calls in flight. */
  async close(): Promise<void> {
    await Promise.all([...this.#openLocks].map((lock) => lock.close()));
    this.#calls.nodes.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function incrementOf(
  key: Data,
  delta: unknown,
  options: IncrementOptions,
): Request<'Increment'> & { key: Buffer } {
  return {
    key: encode(key, 'key'),
    delta: toLong(check.int64(delta, 'delta')),
    ttlMillis: check.ttl(options.ttlMillis),
  };
}

/** Returns the counter's value, in the type of the delta. */
function counterOf({ value, notMet }: Response<'Increment'>, delta: number | bigint) {
  const exact = fromLong(value);
  if (typeof delta === 'bigint') return exact;
  if (Number.isSafeInteger(Number(exact))) return Number(exact);
  throw new CairnError(
    'UNSAFE_INTEGER',
    `The counter is now ${exact}, which a number cannot hold: pass the delta as a bigint.`,
    notMet ? 'NOT_APPLIED' : 'APPLIED',
  );
}

function scanOf(options: ScanOptions, keysOnly: boolean): Scan {
  check.options(options, [...RANGE_OPTIONS, 'after', 'limit', 'reverse', ...LEVEL_OPTIONS]);
  return {
    range: Range.of(options),
    after: check.after(options.after),
    keysOnly,
    signal: check.signal(options.signal),
    reverse: check.flag(options.reverse, 'reverse'),
    limit: check.limit(options.limit),
    consistency: check.consistency(options.level, check.SCAN_LEVELS),
    timeoutMillis: check.timeout(options.timeoutMillis),
  };
}
