import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { unlessAborted } from './abort';
import type { Calls } from './calls';
import { CairnError, clientClosed, requireFailure } from './errors';
import { fromLong, toLong } from './long';
import type { Draft, Request, Response } from './messages';
import type { CallOptions } from './options';
import type { Condition, LockWait } from './wire';

const HELD_FRACTION = 7 / 8; // of the time to live, because clocks differ in speed
const POLL_MILLIS = 50; // at a node of release 0.7, which has no queue
const MAX_WAIT_MILLIS = 2 ** 31 - 1;
const HOLDER = /(process[ ,]\d[\w ,.:-]{0,400})[ ,][0-9a-f]{16}$/;

export interface TransactOptions extends CallOptions {
  /** The commit fails with LOCK_LOST unless this lock is still held. */
  lock?: Lock;
}

/**
 * A held lock, which timers renew. It is stored in the same way as the locks of the Java client and
 * `cairn lock`. Not reentrant.
 */
export class Lock implements AsyncDisposable {
  readonly #calls: Calls;
  readonly #openLocks: Set<Lock>;
  readonly #key: Buffer;
  readonly #ttlMillis: number;
  readonly #lost = new AbortController();
  #owner = newOwner();
  #token = 0n;
  #heldUntil = 0;
  #renewal?: NodeJS.Timeout;
  #expiry?: NodeJS.Timeout;
  #waitEnded?: Promise<unknown>;
  #released?: Promise<void>;

  /** @internal */
  constructor(calls: Calls, openLocks: Set<Lock>, key: Buffer, ttlMillis: number) {
    this.#calls = calls;
    this.#openLocks = openLocks;
    this.#key = key;
    this.#ttlMillis = ttlMillis;
  }

  /** The fencing token. Every later holder has a larger token. */
  get token(): bigint {
    return this.#token;
  }

  /** True as long as nobody else can have the lock, even right after a blocked event loop. */
  get held(): boolean {
    return performance.now() < this.#heldUntil;
  }

  /** Aborts when the lock is lost or its client is closed, but not on `release`. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** Releases the lock. If no node answers, the lock expires instead. May be called twice. */
  async release(): Promise<void> {
    this.#stop();
    await (this.#released ??= this.#delete(this.#ttlMillis));
    this.#openLocks.delete(this);
  }

  /** Releases the lock at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** @internal */
  get ownership(): { key: Buffer; condition: Draft<Condition> } {
    return { key: this.#key, condition: { value: this.#owner } };
  }

  /** @internal */
  async acquire(waitMillis: number, signal?: AbortSignal): Promise<void> {
    this.#openLocks.add(this);
    const wait = this.#waitForKey(waitMillis);
    this.#waitEnded = wait.catch(() => this.#openLocks.delete(this));
    try {
      await unlessAborted(wait, signal);
    } catch (error) {
      // A request that is still under way may get the lock, which the wait then gives back.
      this.#lost.abort();
      if (this.held) void this.release();
      throw error;
    }
  }

  /**
   * Ends the wait, or tells the holder and releases the lock.
   * @internal
   */
  async close(): Promise<void> {
    const { held } = this;
    this.#lose();
    if (held || this.#released) return this.release();
    // A request that is waiting at the node may still get the lock, which must then be released.
    // The delete has the node answer that request at once.
    const ended = Promise.all([this.#waitEnded, this.#delete(1000)]);
    await Promise.race([ended, sleep(1000, undefined, { ref: false })]);
  }

  /** The node answers a queued put within a second. The next put keeps the place by its ticket. */
  async #waitForKey(waitMillis: number): Promise<void> {
    const { timeoutMillis } = this.#calls;
    let inTime = performance.now();
    const deadline = inTime + waitMillis;
    for (let ticket = toLong(0); !this.signal.aborted;) {
      const sent = performance.now();
      const millis = Math.min(Math.ceil(deadline - sent), MAX_WAIT_MILLIS);
      const answer = await this.#take(millis > 0 ? { millis, ticket } : undefined);
      if (this.signal.aborted) {
        await this.#delete(timeoutMillis); // gives up the lock, or the place in its queue
      } else if (answer.notMet) {
        if (millis <= 0) throw busy(answer.found?.data);
        ({ ticket } = answer);
        if (fromLong(ticket) === 0n) await sleep(Math.min(POLL_MILLIS, millis));
        inTime = performance.now();
      } else if (performance.now() < sent + this.#ttlMillis / 2) {
        return this.#hold(sent);
      } else {
        await this.#delete(timeoutMillis);
        if (performance.now() < inTime + timeoutMillis) continue;
        throw new CairnError('DEADLINE_EXCEEDED', "The lock's ttlMillis is too short to renew it.");
      }
    }
    throw clientClosed();
  }

  async #take(lockWait?: Draft<LockWait>): Promise<Response<'Put'>> {
    this.#owner = newOwner();
    const request = { condition: { absent: true }, lockWait };
    try {
      const answer = await this.#put(request, this.#calls.timeoutMillis);
      if (answer.found && fromLong(answer.found.ttlMillis) === 0n) {
        throw new TypeError('the key has a value that never expires, so it is not a lock');
      }
      this.#token = fromLong(answer.version);
      return answer;
    } catch (error) {
      if (error instanceof CairnError && error.outcome !== 'NOT_APPLIED') await this.#delete(1000);
      throw error instanceof CairnError && this.signal.aborted ? clientClosed() : error;
    }
  }

  #hold(sent: number): void {
    this.#stop();
    this.#heldUntil = sent + this.#ttlMillis * HELD_FRACTION;
    this.#expiry = at(this.#heldUntil, () => this.#lose());
    this.#renewal = at(sent + this.#ttlMillis / 3, () => void this.#renew());
  }

  async #renew(): Promise<void> {
    const sent = performance.now();
    if (!this.held) return;
    const answer = await this.#put(this.ownership, this.#heldUntil - sent).catch(() => undefined);
    if (!this.held) return;
    if (!answer) this.#renewal = setTimeout(() => void this.#renew(), this.#ttlMillis / 10);
    else if (answer.notMet) this.#lose();
    else this.#hold(sent);
  }

  #lose(): void {
    this.#stop();
    this.#openLocks.delete(this);
    if (!this.#released) this.#lost.abort(new CairnError('LOCK_LOST', 'The lock is lost.'));
  }

  #stop(): void {
    this.#heldUntil = 0;
    clearTimeout(this.#renewal);
    clearTimeout(this.#expiry);
  }

  #put(request: Request<'Put'>, timeoutMillis: number): Promise<Response<'Put'>> {
    const entry = { key: this.#key, value: this.#owner, ttlMillis: toLong(this.#ttlMillis) };
    return this.#calls.writeNow('Put', { ...request, ...entry }, timeoutMillis, this.signal);
  }

  async #delete(withinMillis: number): Promise<void> {
    const timeoutMillis = Math.min(withinMillis, this.#calls.timeoutMillis);
    // After a failure, the key expires by itself.
    await this.#calls.writeNow('Delete', this.ownership, timeoutMillis).catch(requireFailure);
  }
}

function newOwner(): Buffer {
  const host = hostname().replace(/[^\w.-]|^$/g, '_');
  const since = new Date().toISOString().replace(/\.\d+/, '');
  const id = randomBytes(8).toString('hex');
  return Buffer.from(`process ${process.pid} on ${host} since ${since} ${id}`);
}

function busy(owner: Uint8Array = Buffer.alloc(0)): CairnError {
  // In an election, commas separate the words.
  const holder = HOLDER.exec(Buffer.from(owner).toString())?.[1]?.replaceAll(',', ' ');
  return new CairnError('LOCK_BUSY', `The lock is held by ${holder ?? 'somebody else'}.`);
}

function at(time: number, task: () => void): NodeJS.Timeout {
  return setTimeout(task, Math.max(0, time - performance.now()));
}
