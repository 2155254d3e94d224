import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { isGeneratorObject } from 'node:util/types';
import { type Scope, writeUnlessAborted } from './abort';
import * as check from './arguments';
import { type Decode, encode, STRONG } from './arguments';
import { Background } from './background';
import { multiGet } from './bulk';
import type { Calls } from './calls';
import { CairnError, required } from './errors';
import type { Draft } from './messages';
import { earliest, seenOf } from './offsets';
import type {
  Data,
  ExpiryOptions,
  IncrementOptions,
  KeyRange,
  TransactionScanOptions,
  TupleRange,
} from './options';
import { EMPTY, endOfPrefix, merged, Range, RANGE_OPTIONS, successor } from './range';
import { scan } from './scan';
import type { Tuple } from './tuple';
import { Claims } from './turns';
import type { Seen, TxnCheck, Value } from './wire';
import { applied, DELETED, sum, toWire, type Write } from './writes';

/** Errors that say something about the data that was read, and nothing about the store. */
const ABOUT_DATA = ['NOT_A_NUMBER', 'NOT_TEXT', 'NOT_A_TUPLE'];

// Taken now, because a transaction would never end while a program's test has faked the timers.
const nextTurn = setImmediate;

// Maps hold keys as strings with one character per byte, which sort as the keys do.
const idOf = (key: Buffer) => key.toString('latin1');
const keyOf = (id: string) => Buffer.from(id, 'latin1');
const idOfRange = ({ start, end }: Range) => `${idOf(start)}\u0100${idOf(end)}`;

/**
 * A serializable transaction with optimistic concurrency control. Reads see the store and the
 * transaction's own writes, which are buffered until the commit.
 */
export class Transaction<T = string> {
  readonly #calls: Calls;
  readonly #decode: Decode<T>;
  readonly #scope: Scope;
  readonly #claims: Claims;
  readonly #reads = new Map<string, Value | null>();
  readonly #writes = new Map<string, Write>();
  /** They take effect before the other writes. */
  readonly #cleared: Range[] = [];
  /** The ranges that scans have asked for, by the id of their turn. */
  readonly #asked = new Map<string, Range>();
  readonly #scanned: Range[] = [];
  readonly #scanOffsets: Seen[] = [];
  /** It is `returned` for one turn of the event loop, in which any use makes it `incomplete`. */
  #state: 'unused' | 'open' | 'returned' | 'incomplete' | 'ended' = 'unused';
  #unfinishedReads = 0;

  private constructor(calls: Calls, decode: Decode<T>, scope: Scope) {
    this.#calls = calls;
    this.#scope = scope;
    this.#decode = decode;
    const isAtStore = () => this.#unfinishedReads > 0 || this.#state === 'ended';
    this.#claims = new Claims(calls.turns, calls.timeoutMillis, scope, isAtStore);
  }

  /** @internal */
  static run<T, R>(
    calls: Calls,
    decode: Decode<T>,
    work: (transaction: Transaction<T>) => R | Promise<R>,
    guard: Draft<TxnCheck> | undefined,
    scope: Scope,
  ): Promise<R> {
    if (typeof work !== 'function') throw new TypeError(`expected a function, not ${typeof work}`);
    const repeat = async () => {
      let lastRunAt = scope.deadline ?? performance.now() + calls.timeoutMillis;
      for (let conflicts = 1, turns: string[] = []; ; conflicts++) {
        scope.signal?.throwIfAborted();
        const began = performance.now();
        const transaction = new Transaction(calls, decode, scope);
        const committed = await transaction.#runInTurn(turns, work, guard);
        if (committed) return committed.result;
        const { wanted, waitedMillis } = transaction.#claims;
        turns = wanted;
        if (scope.deadline === undefined) lastRunAt += waitedMillis;
        const now = performance.now();
        const ranMillis = now - began - waitedMillis;
        // Turns do not order the transactions of other clients.
        const pauseMillis = Math.random() * Math.min(1000, ranMillis * Math.min(conflicts, 16));
        if (now + pauseMillis >= lastRunAt) {
          throw new CairnError(
            'TRANSACTION_CONFLICT',
            `Others changed what the transaction had read, ${conflicts} times in a row.`,
          );
        }
        await sleep(pauseMillis);
      }
    };
    return writeUnlessAborted(repeat(), scope.signal);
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
    const own = ids.map((id) => this.#own(id));
    const unread = ids.filter((id, i) => this.#mustRead(id, own[i]));
    const found = await this.#track(unread, () =>
      multiGet(this.#calls, unread.map(keyOf), STRONG, this.#scope),
    );
    unread.forEach((id, i) => this.#onRead(id, found[i] ?? null));
    return ids.map((id, i) => {
      const value = applied(own[i], this.#reads.get(id)?.data);
      return value && this.#decode(value);
    });
  }

  async #get(id: string): Promise<Buffer | undefined> {
    const own = this.#own(id);
    if (this.#mustRead(id, own)) {
      const read = () => this.#calls.read('Get', keyOf(id), STRONG, this.#scope);
      this.#onRead(id, (await this.#track([id], read)).value);
    }
    return applied(own, this.#reads.get(id)?.data);
  }

  /** Reads when it is this transaction's turn at the keys. */
  #track<R>(ids: string[], read: () => Promise<R>): Promise<R> {
    this.#unfinishedReads++;
    return Background.untracked(() =>
      this.#claims
        .take(ids)
        .then(read)
        .finally(() => this.#unfinishedReads--),
    );
  }

  #own(id: string): Write | undefined {
    const isCleared = () => this.#cleared.some((range) => range.has(keyOf(id)));
    return this.#writes.get(id) ?? (isCleared() ? DELETED : undefined);
  }

  #mustRead(id: string, own: Write | undefined): boolean {
    return !this.#reads.has(id) && (!own || typeof own.change === 'bigint');
  }

  #onRead(id: string, value: Value | null): void {
    if (!this.#reads.has(id)) this.#reads.set(id, value); // concurrent reads must agree
  }

  /** Returns [key, value] pairs. Changes beyond the last pair of a limit are no conflict. */
  scan(options: TransactionScanOptions & TupleRange): Promise<[Tuple, T][]>;
  scan(options?: TransactionScanOptions): Promise<[T, T][]>;
  async scan(options: TransactionScanOptions = {}): Promise<[T | Tuple, T][]> {
    this.#requireOpen();
    check.atMost(1, arguments.length);
    check.options(options, [...RANGE_OPTIONS, 'after', 'limit', 'reverse']);
    const asked = Range.of(options);
    const after = check.after(options.after);
    const limit = check.limit(options.limit);
    const reverse = check.flag(options.reverse, 'reverse');
    const decodeKey = check.keysIn(options, this.#decode);
    if (limit === 0 || asked.isEmpty()) return [];

    const isBehind = (id: string) => !after || (reverse ? id < idOf(after) : id > idOf(after));
    const own = new Map([...this.#writes].filter(([id]) => asked.has(keyOf(id)) && isBehind(id)));
    const isDeleted = (id: string) => own.has(id) && own.get(id)?.change === undefined;
    const needed = limit + [...own.keys()].filter(isDeleted).length;
    let parts = [asked];
    for (const cleared of this.#cleared) parts = parts.flatMap((part) => part.without(cleared));
    const stored = new Map<string, Buffer>();
    const offsets: Seen[] = [];
    this.#asked.set(idOfRange(asked), asked);
    await this.#track([idOfRange(asked)], async () => {
      await this.#calls.limits(this.#scope);
      if (after) parts = parts.flatMap((part) => part.without(this.#upTo(after, reverse)));
      const how = { ...this.#scope, reverse, consistency: STRONG, keysOnly: false };
      for (const range of reverse ? parts.toReversed() : parts) {
        const chunks = scan(this.#calls, { ...how, range, limit: needed - stored.size });
        for await (const { read, entries } of chunks) {
          if (read) offsets.push(seenOf(range.within(read), read));
          for (const { key, value } of entries) stored.set(idOf(key), required(value).data);
        }
      }
    });

    const ids = [...new Set([...stored.keys(), ...own.keys()])]
      .filter((id) => !isDeleted(id))
      .sort();
    const found = (reverse ? ids.reverse() : ids).slice(0, limit);
    const last = found[limit - 1];
    const covered = last === undefined ? asked : this.#upTo(keyOf(last), reverse);
    this.#scanned.push(...parts.map((part) => part.within(covered)).filter((it) => !it.isEmpty()));
    this.#scanOffsets.push(...offsets.map((read) => seenOf(covered.within(read), read)));
    return found.map((id) => [
      decodeKey(keyOf(id)),
      this.#decode(applied(own.get(id), stored.get(id)) ?? EMPTY),
    ]);
  }

  /** Returns the keys that a scan has passed once it has returned this one. */
  #upTo(key: Buffer, reverse: boolean): Range {
    if (reverse) return new Range(key, EMPTY);
    // Nodes refuse a bound that is too long a key.
    const { maxKeyBytes } = required(this.#calls.nodes.limits);
    return new Range(EMPTY, key.length < maxKeyBytes ? successor(key) : endOfPrefix(key));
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
    this.#buffer(this.#id(key), DELETED);
  }

  /** Deletes the keys with a prefix, or from `start` up to but excluding `end`. */
  clear(options: KeyRange): void {
    this.#requireOpen();
    check.atMost(1, arguments.length);
    check.options(options, RANGE_OPTIONS);
    const range = Range.toClear(options);
    if (range.isEmpty()) return;
    for (const id of this.#writes.keys()) if (range.has(keyOf(id))) this.#writes.delete(id);
    this.#cleared.push(range);
  }

  /** Adds to a counter without reading it, so concurrent increments do not conflict. */
  increment(key: Data, delta: number | bigint = 1, options: IncrementOptions = {}): void {
    check.options(options, ['ttlMillis']);
    const id = this.#id(key);
    const own = this.#own(id);
    const total = sum(own?.change, check.int64(delta, 'delta'));
    const change = !own || typeof own.change === 'bigint' ? total : Buffer.from(`${total}`);
    this.#buffer(id, { change, ttlMillis: check.ttl(options.ttlMillis), keepExpiry: true });
  }

  #buffer(id: string, write: Write): void {
    const own = this.#own(id);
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

  /** A run after a conflict first takes the turns of the previous run, in their order. */
  async #runInTurn<R>(
    turns: string[],
    work: (transaction: Transaction<T>) => R | Promise<R>,
    guard?: Draft<TxnCheck>,
  ): Promise<{ result: R } | undefined> {
    let committed;
    try {
      if (turns.length > 0) await this.#track(turns, () => Promise.resolve());
      return (committed = await this.#attempt(work, guard));
    } finally {
      this.#claims.end((id) => this.#hasWritten(id), committed !== undefined);
    }
  }

  #hasWritten(turn: string): boolean {
    const range = this.#asked.get(turn);
    if (!range) return this.#own(turn) !== undefined;
    const isCleared = this.#cleared.some((cleared) => !cleared.within(range).isEmpty());
    return isCleared || this.#writes.keys().some((id) => range.has(keyOf(id)));
  }

  get #hasWrites(): boolean {
    return this.#writes.size + this.#cleared.length > 0;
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
      if (error instanceof CairnError && !ABOUT_DATA.includes(error.reason)) throw error;
      // The exception counts only if the function has read a consistent state.
      this.#writes.clear();
      this.#cleared.length = 0;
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
      const hasOnlyRead = this.#state === 'open' && !this.#hasWrites;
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
    if (!guard && !this.#hasWrites && this.#scanned.length === 0 && this.#reads.size <= 1)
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
      writes: [
        ...merged(this.#cleared).map((clear) => ({ clear })),
        ...[...this.#writes].map(([id, write]) => toWire(keyOf(id), write)),
      ],
    };
    const answer = await this.#calls.commit(request, this.#scope);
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
