import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { isGeneratorObject } from 'node:util/types';
import * as check from './arguments';
import { type Decode, encode, STRONG } from './arguments';
import { Background } from './background';
import { multiGet } from './bulk';
import type { Calls } from './calls';
import { CairnError, required } from './errors';
import { compareLongs, type Long, toLong } from './long';
import type { Draft } from './messages';
import { seenOf } from './offsets';
import type { Data, ExpiryOptions, IncrementOptions, TransactionScanOptions } from './options';
import { EMPTY, endOfPrefix, Range, RANGE_OPTIONS, successor } from './range';
import type { Seen, TxnCheck, TxnWrite, Value } from './wire';

/** A buffered put (bytes), increment (bigint) or delete (undefined). */
interface Write {
  change: Buffer | bigint | undefined;
  ttlMillis?: Long;
  keepExpiry?: boolean;
}

// Taken now, because a transaction would never end while a program's test has faked the timers.
const nextTurn = setImmediate;

// Maps hold keys as strings with one character per byte, which sort as the keys do.
const idOf = (key: Buffer) => key.toString('latin1');
const keyOf = (id: string) => Buffer.from(id, 'latin1');

/**
 * A serializable transaction with optimistic concurrency control. Reads see the store and the
 * transaction's own writes, which are buffered until the commit.
 */
export class Transaction<T = string> {
  readonly #calls: Calls;
  readonly #decode: Decode<T>;
  readonly #deadline?: number;
  readonly #reads = new Map<string, Value | null>();
  readonly #writes = new Map<string, Write>();
  readonly #scanned: Range[] = [];
  readonly #scanOffsets: Seen[] = [];
  /** It is `returned` for one turn of the event loop, in which any use makes it `incomplete`. */
  #state: 'unused' | 'open' | 'returned' | 'incomplete' | 'ended' = 'unused';
  #unfinishedReads = 0;

  private constructor(calls: Calls, decode: Decode<T>, deadline?: number) {
    this.#calls = calls;
    this.#deadline = deadline;
    this.#decode = decode;
  }

  /** @internal */
  static async run<T, R>(
    calls: Calls,
    decode: Decode<T>,
    work: (transaction: Transaction<T>) => R | Promise<R>,
    guard?: Draft<TxnCheck>,
    deadline?: number,
  ): Promise<R> {
    const lastRunAt = deadline ?? performance.now() + calls.timeoutMillis;
    for (let conflicts = 1; ; conflicts++) {
      const began = performance.now();
      const committed = await new Transaction(calls, decode, deadline).#attempt(work, guard);
      if (committed) return committed.result;
      const now = performance.now();
      const pauseMillis = Math.random() * Math.min(1000, (now - began) * Math.min(conflicts, 16));
      if (now + pauseMillis >= lastRunAt) {
        throw new CairnError(
          'TRANSACTION_CONFLICT',
          `Others changed what the transaction had read, ${conflicts} times in a row.`,
        );
      }
      await sleep(pauseMillis);
    }
  }

  /** Returns the key's value, or undefined if the key does not exist. */
  async get(key: Data): Promise<T | undefined> {
    const value = await this.#get(this.#id(key));
    return value && this.#decode(value);
  }

  async exists(key: Data): Promise<boolean> {
    return (await this.#get(this.#id(key))) !== undefined;
  }

  /** Returns the values in the order of the keys, with undefined for a key that does not exist. */
  async multiGet(keys: Iterable<Data>): Promise<(T | undefined)[]> {
    this.#requireOpen();
    const ids = check.keys(keys).map(idOf);
    const own = ids.map((id) => this.#writes.get(id));
    const unread = ids.filter((id, i) => this.#mustRead(id, own[i]));
    const found = await this.#track(() =>
      multiGet(this.#calls, unread.map(keyOf), STRONG, this.#deadline),
    );
    unread.forEach((id, i) => this.#onRead(id, found[i] ?? null));
    return ids.map((id, i) => {
      const value = applied(own[i], this.#reads.get(id)?.data);
      return value && this.#decode(value);
    });
  }

  async #get(id: string): Promise<Buffer | undefined> {
    const own = this.#writes.get(id);
    if (this.#mustRead(id, own)) {
      const read = () => this.#calls.read('Get', keyOf(id), STRONG, this.#deadline);
      this.#onRead(id, (await this.#track(read)).value);
    }
    return applied(own, this.#reads.get(id)?.data);
  }

  #track<R>(read: () => Promise<R>): Promise<R> {
    this.#unfinishedReads++;
    return Background.untracked(() => read().finally(() => this.#unfinishedReads--));
  }

  #mustRead(id: string, own: Write | undefined): boolean {
    return !this.#reads.has(id) && (!own || typeof own.change === 'bigint');
  }

  #onRead(id: string, value: Value | null): void {
    if (!this.#reads.has(id)) this.#reads.set(id, value); // concurrent reads must agree
  }

  /** Returns [key, value] pairs. Changes beyond the last pair of a limit are no conflict. */
  async scan(options: TransactionScanOptions = {}): Promise<[T, T][]> {
    this.#requireOpen();
    check.atMost(1, arguments.length);
    check.options(options, [...RANGE_OPTIONS, 'limit', 'reverse']);
    let range = Range.of(options);
    const limit = check.limit(options.limit);
    const reverse = check.flag(options.reverse, 'reverse');
    if (limit === 0 || range.isEmpty()) return [];

    const own = new Map([...this.#writes].filter(([id]) => range.has(keyOf(id))));
    const isDeleted = (id: string) => own.has(id) && own.get(id)?.change === undefined;
    const needed = limit + [...own.keys()].filter(isDeleted).length;
    const stored = new Map<string, Buffer>();
    const offsets: Seen[] = [];
    const scan = { range, reverse, limit: needed, consistency: STRONG, deadline: this.#deadline };
    const readAll = async () => {
      for await (const { read, entries } of this.#calls.scan('Scan', scan)) {
        if (read) offsets.push(read);
        for (const { key, value } of entries) stored.set(idOf(key), required(value).data);
      }
    };
    await this.#track(readAll);

    const ids = [...new Set([...stored.keys(), ...own.keys()])]
      .filter((id) => !isDeleted(id))
      .sort();
    const found = (reverse ? ids.reverse() : ids).slice(0, limit);
    const last = found[limit - 1];
    if (last !== undefined) {
      range = reverse
        ? new Range(keyOf(last), range.end)
        : new Range(range.start, this.#after(keyOf(last)));
    }
    this.#scanned.push(range);
    this.#scanOffsets.push(...offsets.map((read) => seenOf(range.within(read), read)));
    return found.map((id) => [
      this.#decode(keyOf(id)),
      this.#decode(applied(own.get(id), stored.get(id)) ?? EMPTY),
    ]);
  }

  /** Returns the smallest valid key after this one. Nodes refuse a bound that is too long a key. */
  #after(key: Buffer): Buffer {
    const { maxKeyBytes } = required(this.#calls.nodes.limits);
    return key.length < maxKeyBytes ? successor(key) : endOfPrefix(key);
  }

  put(key: Data, value: Data, options: ExpiryOptions = {}): void {
    check.options(options, ['ttlMillis', 'keepExpiry']);
    this.#buffer(this.#id(key), {
      change: encode(value, 'value'),
      ttlMillis: check.ttl(options.ttlMillis),
      keepExpiry: check.flag(options.keepExpiry, 'keepExpiry'),
    });
  }

  delete(key: Data): void {
    check.atMost(1, arguments.length);
    this.#buffer(this.#id(key), { change: undefined });
  }

  /** Adds to a counter without reading it, so concurrent increments do not conflict. */
  increment(key: Data, delta: number | bigint = 1, options: IncrementOptions = {}): void {
    check.options(options, ['ttlMillis']);
    const id = this.#id(key);
    const own = this.#writes.get(id);
    const total = sum(own?.change, check.int64(delta, 'delta'));
    const change = !own || typeof own.change === 'bigint' ? total : Buffer.from(`${total}`);
    this.#buffer(id, { change, ttlMillis: check.ttl(options.ttlMillis), keepExpiry: true });
  }

  #buffer(id: string, write: Write): void {
    const own = this.#writes.get(id);
    if (own && write.keepExpiry) {
      // Keeps the expiry that the earlier write has left.
      if (own.change === undefined) write = { ...write, keepExpiry: false };
      else write = { ...own, change: write.change };
    }
    this.#writes.set(id, write);
  }

  #id(key: Data): string {
    this.#requireOpen();
    return idOf(encode(key, 'key'));
  }

  /**
   * Work that the function has left behind runs on without effect. `transact` reports it, and an
   * exception here would be an unhandled rejection, which ends the process.
   */
  #requireOpen(): void {
    if (this.#state === 'unused') this.#state = 'open';
    if (this.#state === 'returned') this.#state = 'incomplete';
    if (this.#state === 'ended') {
      throw new Error('the transaction has ended: use it only inside its function');
    }
  }

  /** Returns undefined after a conflict. */
  async #attempt<R>(
    work: (transaction: Transaction<T>) => R | Promise<R>,
    guard?: Draft<TxnCheck>,
  ): Promise<{ result: R } | undefined> {
    let result: R;
    try {
      result = await this.#runToEnd(work);
    } catch (error) {
      if (this.#state === 'incomplete') throw error;
      this.#state = 'ended';
      if (error instanceof CairnError && !['NOT_A_NUMBER', 'NOT_TEXT'].includes(error.reason))
        throw error;
      // The exception counts only if the function has read a consistent state.
      this.#writes.clear();
      if (await this.#commit()) throw error;
      return undefined;
    }
    this.#state = 'ended';
    return (await this.#commit(guard)) ? { result } : undefined;
  }

  /** Runs the function, and throws if any of its work would miss the commit. */
  async #runToEnd<R>(work: (transaction: Transaction<T>) => R | Promise<R>): Promise<R> {
    const background = new Background();
    try {
      const result = await background.start(() => work(this));
      // After a function that has only read, an iterator is most likely a view of what it has read.
      const isLazy = [result, ...partsOf(result)].some(isIteration);
      const hasOnlyRead = this.#state === 'open' && this.#writes.size === 0;
      this.#state = this.#unfinishedReads > 0 ? 'incomplete' : 'returned';
      await nextTurn(); // a read that needed no request may have a continuation that is still to run
      const place = background.unfinished();
      const isQuiet = this.#state === 'returned' && !place;
      if (isQuiet && (!isLazy || hasOnlyRead)) return result;
      this.#state = isQuiet ? 'ended' : 'incomplete';
      throw new TypeError(
        `the transaction's function has left work undone${place ? ` at ${place}` : ''}, so nothing` +
          ' was written: await each promise inside it, for example with for...of or Promise.all' +
          ' instead of forEach, clear its timers, and return an array, not a generator or iterator',
      );
    } finally {
      background.stop();
    }
  }

  async #commit(guard?: Draft<TxnCheck>): Promise<boolean> {
    if (!guard && this.#writes.size + this.#scanned.length === 0 && this.#reads.size <= 1)
      return true;
    const checks = guard ? [guard] : [];
    for (const [id, found] of this.#reads) {
      checks.push({
        key: keyOf(id),
        condition: found ? { version: found.version } : { absent: true },
      });
    }
    const request = {
      checks,
      unchanged: merged(this.#scanned),
      read: earliest(this.#scanOffsets),
      writes: [...this.#writes].map(([id, write]) => toWire(keyOf(id), write)),
    };
    const answer = await this.#calls.commit(request, this.#deadline);
    if (guard && answer.failedCheck === 1)
      throw new CairnError('LOCK_LOST', 'The lock is lost, so nothing was written.');
    return !answer.notMet;
  }
}

/** Returns the members of an array or a plain object, without running any getter. */
function partsOf(value: unknown): unknown[] {
  if (Array.isArray(value)) return value;
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return [];
  return Object.values(Object.getOwnPropertyDescriptors(value)).map((it): unknown => it.value);
}

function isIteration(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return isGeneratorObject(value) || value instanceof Iterator || Symbol.asyncIterator in value;
}

/** Joins ranges that overlap or touch, because a transaction may depend on only a few. */
function merged(ranges: Range[]): Range[] {
  const kept: Range[] = [];
  for (const range of [...ranges].sort((a, b) => a.start.compare(b.start))) {
    const last = kept.at(-1);
    if (!last || !(last.has(range.start) || last.end.equals(range.start))) kept.push(range);
    else if (last.end.length > 0 && range.has(last.end)) {
      kept[kept.length - 1] = new Range(last.start, range.end);
    }
  }
  return kept;
}

/** A key must be unchanged since its earliest scan, and the node accepts no overlaps. */
function earliest(scans: Seen[]): Seen[] {
  const kept: Seen[] = [];
  for (const scan of [...scans].sort((a, b) => compareLongs(a.offset, b.offset))) {
    let parts = [new Range(scan.start, scan.end)].filter((part) => !part.isEmpty());
    for (const older of kept) parts = parts.flatMap((part) => part.without(older));
    kept.push(...parts.map((part) => seenOf(part, scan)));
  }
  return kept.sort((a, b) => a.start.compare(b.start));
}

function applied(write: Write | undefined, stored: Buffer | undefined): Buffer | undefined {
  if (!write) return stored;
  return typeof write.change === 'bigint'
    ? Buffer.from(`${sum(stored, write.change)}`)
    : write.change;
}

function sum(number: Write['change'], delta: bigint): bigint {
  const text = number?.toString() ?? '0';
  if (/^[+-]?\d{1,19}$/.test(text)) {
    const total = BigInt(text) + delta;
    if (BigInt.asIntN(64, total) === total) return total;
  }
  throw new CairnError('NOT_A_NUMBER', 'The value or the sum is not a 64-bit integer.');
}

function toWire(key: Buffer, { change, ttlMillis, keepExpiry }: Write): Draft<TxnWrite> {
  if (change === undefined) return { delete: key };
  if (typeof change === 'bigint') return { increment: { key, delta: toLong(change), ttlMillis } };
  return { put: { key, value: change, ttlMillis, keepExpiry } };
}
