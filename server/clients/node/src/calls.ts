import { randomBytes } from 'node:crypto';
import { EVENTUAL, ONE_MOMENT, SESSION, STRONG } from './arguments';
import { Attempts, TRANSIENT } from './attempts';
import { RetryBudget } from './budget';
import type { Connection } from './connection';
import { CairnError, required, requireFailure } from './errors';
import { type Long, toLong } from './long';
import type { Method, Request, Response, Stream } from './messages';
import type { Nodes } from './nodes';
import { EMPTY, Range, successor } from './range';
import { Window } from './window';
import type { Limits, OptionalValue } from './wire';

type Write = 'Put' | 'Delete' | 'Increment' | 'SetExpiry';
type WriteRequest<M extends Write> = Request<M> & {
  key: Buffer;
  value?: Buffer;
  consistency?: number;
};

export interface Scan {
  range: Range;
  reverse: boolean;
  /** May be Infinity. */
  limit: number;
  consistency: number;
  /** The time without progress. */
  timeoutMillis?: number;
  deadline?: number;
}

/**
 * Reads, idempotent writes and resuming scans, in terms of wire messages. A deadline is a time of
 * `performance.now`. A call without one has the client's timeout.
 */
export class Calls {
  readonly #clientId = toLong(randomBytes(8).readBigUInt64BE() | 1n);
  // By consistency level. In an outage one kind of call may hang while the others still work.
  readonly #reads: Window[] = [];
  readonly #writes: Window[] = [];
  readonly #budget = new RetryBudget();
  #sequence = 0;

  constructor(
    readonly nodes: Nodes,
    readonly timeoutMillis: number,
  ) {}

  /** Connects if the client has never done so, which also tells it the shards. */
  async limits(deadline?: number, signal?: AbortSignal): Promise<Limits> {
    const attempts = this.#attempts(this.#leftMillis(deadline), undefined, signal);
    while (!this.nodes.limits) {
      try {
        await attempts.connect();
      } catch (error) {
        requireFailure(error);
        await attempts.onFailure(error);
      }
    }
    return this.nodes.limits;
  }

  #attempts(timeoutMillis: number, budget?: RetryBudget, signal?: AbortSignal): Attempts {
    this.nodes.maybeRefresh();
    return new Attempts(this.nodes.route, timeoutMillis, budget, signal);
  }

  #leftMillis(deadline?: number): number {
    return deadline === undefined ? this.timeoutMillis : Math.max(0, deadline - performance.now());
  }

  #window(windows: Window[], consistency = STRONG): Window {
    return (windows[consistency] ??= new Window(this.timeoutMillis));
  }

  async read<M extends 'Get' | 'Exists'>(
    method: M,
    key: Buffer,
    consistency: number,
    deadline?: number,
  ): Promise<Response<M>> {
    const { offsets } = this.nodes;
    const seen = consistency === SESSION ? offsets.forSession(new Range(key, successor(key))) : [];
    const request = { key, consistency, seen } as Request<M>;
    const answer = await this.#repeat(method, request, consistency, deadline);
    offsets.onResponse(key, answer.header, consistency === STRONG);
    return answer;
  }

  async readMany(keys: Buffer[], consistency: number, deadline?: number): Promise<OptionalValue[]> {
    const { offsets } = this.nodes;
    const seen = consistency === SESSION ? offsets.forSessionOfKeys(keys) : [];
    const request = { keys, consistency, seen };
    const answer = await this.#repeat('MultiGet', request, consistency, deadline);
    for (const read of answer.seen) offsets.onRange(read, read);
    required(answer.values[keys.length - 1]);
    return answer.values;
  }

  #repeat<M extends Method>(
    method: M,
    request: Request<M>,
    consistency: number,
    deadline?: number,
  ): Promise<Response<M>> {
    return this.#window(this.#reads, consistency).run(0, deadline, async (leftMillis) => {
      const attempts = this.#attempts(leftMillis, this.#budget);
      attempts.allowForOverload(false);
      for (;;) {
        try {
          const connection = await attempts.connect();
          const answer = await connection.call(method, request, attempts.timeoutMillis);
          this.#budget.onSuccess();
          return answer;
        } catch (error) {
          requireFailure(error);
          await attempts.onFailure(error);
        }
      }
    });
  }

  write<M extends Write>(
    method: M,
    request: WriteRequest<M>,
    deadline?: number,
  ): Promise<Response<M>> {
    const window = this.#window(this.#writes, request.consistency);
    return window.run(request.value?.length ?? 0, deadline, (leftMillis) =>
      this.#write(method, request, this.#attempts(leftMillis, this.#budget)),
    );
  }

  /** Bypasses the queue and the retry budget, so that a busy client keeps its locks. */
  writeNow<M extends Write>(
    method: M,
    request: WriteRequest<M>,
    timeoutMillis: number,
    signal?: AbortSignal,
  ): Promise<Response<M>> {
    return this.#write(method, request, this.#attempts(timeoutMillis, undefined, signal));
  }

  async #write<M extends Write>(
    method: M,
    request: WriteRequest<M>,
    attempts: Attempts,
  ): Promise<Response<M>> {
    const answer = await this.#applyOnce(method, request.key, request, attempts);
    this.nodes.offsets.onResponse(request.key, answer.header, true);
    return answer;
  }

  async commit(request: Request<'Txn'>, deadline?: number): Promise<Response<'Txn'>> {
    const { writes = [] } = request;
    const bytes = writes.reduce((sum, write) => sum + (write.put?.value?.length ?? 0), 0);
    const apply = (millis: number) =>
      this.#applyOnce('Txn', decidingKey(request), request, this.#attempts(millis, this.#budget));
    const answer = await (writes.length > 0
      ? this.#window(this.#writes).run(bytes, deadline, apply)
      : this.#repeat('Txn', request, STRONG, deadline));
    for (const seen of answer.seen) this.nodes.offsets.onRange(seen, seen);
    return answer;
  }

  /** Once an attempt may have been applied, the write id's offset must never change. */
  async #applyOnce<M extends Write | 'Txn'>(
    method: M,
    key: Buffer,
    request: Request<M>,
    attempts: Attempts,
  ): Promise<Response<M>> {
    const sequence = toLong(++this.#sequence);
    // An eventual write must work while strong reads do not.
    const weak = 'consistency' in request && request.consistency === EVENTUAL;
    let seenOffset: Long | undefined;
    let attempt = 1;
    let offsetRefused = false;
    attempts.allowForOverload(true);
    for (;;) {
      let sent = false;
      try {
        const connection = await attempts.connect();
        if (attempts.maybeApplied) {
          attempt++;
        } else {
          const level = weak && !offsetRefused ? EVENTUAL : STRONG;
          seenOffset = offsetRefused ? undefined : this.nodes.offsets.forWrite(key);
          seenOffset ??= await this.#fetchOffset(connection, key, level, attempts.timeoutMillis);
        }
        request.writeId = { clientId: this.#clientId, sequence, seenOffset, attempt };
        sent = true;
        const answer = await connection.call(method, request, attempts.timeoutMillis);
        this.#budget.onSuccess();
        return answer;
      } catch (error) {
        requireFailure(error);
        attempts.maybeApplied ||= sent && error.outcome !== 'NOT_APPLIED';
        offsetRefused = error.reason === 'SEEN_OFFSET_TOO_OLD';
        await attempts.onFailure(error, !(offsetRefused && attempts.maybeApplied));
      }
    }
  }

  async #fetchOffset(
    connection: Connection,
    key: Buffer,
    consistency: number,
    timeoutMillis: number,
  ): Promise<Long> {
    const { header } = await connection.call('Exists', { key, consistency }, timeoutMillis);
    this.nodes.offsets.onResponse(key, header, consistency === STRONG);
    return required(header).offset;
  }

  /** Prefers a transaction, because Clear has no write id. */
  async clear(range: Range, consistency: number, deadline?: number): Promise<void> {
    if (consistency === STRONG) {
      try {
        await this.commit({ writes: [{ clear: range }] }, deadline);
        return;
      } catch (error) {
        requireFailure(error);
        const clearMayWork = ['INVALID_TRANSACTION', 'DISK_FULL'].includes(error.reason);
        if (!clearMayWork || error.outcome !== 'NOT_APPLIED') throw error;
      }
    }
    const answer = await this.#clearWithoutId(range, consistency, deadline);
    for (const seen of answer.seen) this.nodes.offsets.onRange(seen, seen);
  }

  async #clearWithoutId(
    range: Range,
    consistency: number,
    deadline?: number,
  ): Promise<Response<'Clear'>> {
    for (const attempts = this.#attempts(this.#leftMillis(deadline), this.#budget); ;) {
      let sent = false;
      try {
        const connection = await attempts.connect();
        // Finds a dead node before the outcome is in doubt.
        await this.#fetchOffset(connection, range.start, EVENTUAL, attempts.timeoutMillis);
        sent = true;
        return await connection.call('Clear', { range, consistency }, attempts.leftMillis);
      } catch (error) {
        requireFailure(error);
        attempts.maybeApplied = sent && error.outcome !== 'NOT_APPLIED';
        await attempts.onFailure(error, !attempts.maybeApplied);
      }
    }
  }

  async *scan<M extends 'Scan' | 'Keys'>(
    method: M,
    { range, reverse, limit, consistency, timeoutMillis, deadline }: Scan,
  ): AsyncGenerator<Response<M>> {
    if (limit === 0 || range.isEmpty()) return;
    const { offsets } = this.nodes;
    const seen = consistency === SESSION ? offsets.forSession(range) : [];
    let after: Buffer | undefined;
    for (const attempts = this.#attempts(timeoutMillis ?? this.#leftMillis(deadline)); ;) {
      let stream: Stream<Response<M>> | undefined;
      try {
        const left = limit === Infinity ? undefined : toLong(limit);
        const request: Request<'Scan'> = { range, reverse, consistency, seen, after, limit: left };
        stream = (await attempts.connect()).stream(method, request as Request<M>);
        for (let chunk; (chunk = await stream.read(attempts.timeoutMillis));) {
          if (chunk.read) offsets.onRange(chunk.read, required(chunk.header));
          yield chunk;
          const found = keysOf(chunk);
          if (found.length === 0) continue;
          after = found.at(-1);
          limit -= found.length;
          if (limit === 0 && consistency !== ONE_MOMENT) return;
          if (deadline === undefined) attempts.onProgress();
        }
        return;
      } catch (error) {
        requireFailure(error);
        if (consistency === ONE_MOMENT && after && TRANSIENT.includes(error.reason)) {
          throw new CairnError('MOMENT_LOST', `Scan again. ${error.message}`);
        }
        await attempts.onFailure(error);
      } finally {
        stream?.close();
      }
    }
  }
}

function keysOf(chunk: Response<'Scan' | 'Keys'>): Buffer[] {
  return 'keys' in chunk ? chunk.keys : chunk.entries.map((entry) => entry.key);
}

/** Returns the key whose shard deduplicates the transaction, as TxnKeys.java defines it. */
function decidingKey({ checks, writes }: Request<'Txn'>): Buffer {
  const first = writes?.[0];
  const written = first?.put?.key ?? first?.delete ?? first?.increment?.key ?? first?.clear?.start;
  return checks?.[0]?.key ?? written ?? EMPTY;
}
