import { randomBytes } from 'node:crypto';
import { type Scope, unlessAborted, writeUnlessAborted } from './abort';
import { EVENTUAL, SESSION, STRONG } from './arguments';
import { Attempts } from './attempts';
import { RetryBudget } from './budget';
import type { Connection } from './connection';
import { CairnError, required, requireFailure } from './errors';
import { type Long, toLong } from './long';
import type { Request, Response } from './messages';
import type { Nodes } from './nodes';
import { EMPTY, Range, successor } from './range';
import type { Turns } from './turns';
import { Window } from './window';
import type { Limits, OptionalValue } from './wire';

type Write = 'Put' | 'Delete' | 'Increment' | 'SetExpiry';
type WriteRequest<M extends Write> = Request<M> & {
  key: Buffer;
  value?: Buffer;
  consistency?: number;
};

const MAX_CALLS = 512;
/** Responses are assumed to be large at first, so that a first burst cannot ask for gigabytes. */
const FIRST_RESPONSE_BYTES = 128 << 10;

/** Reads and idempotent writes, in terms of wire messages. */
export class Calls {
  readonly turns: Turns = new Map();
  /** The bytes for each key that multi-gets expect. It rises at once, and falls slowly. */
  bytesPerKey = 0;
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
  async limits({ deadline, signal }: Scope = {}): Promise<Limits> {
    if (this.nodes.limits) return this.nodes.limits;
    const attempts = this.attempts(this.leftMillis(deadline), undefined, signal);
    while (!this.nodes.limits) {
      try {
        await unlessAborted(attempts.connect(), signal);
      } catch (error) {
        signal?.throwIfAborted();
        requireFailure(error);
        await unlessAborted(attempts.onFailure(error), signal);
      }
    }
    return this.nodes.limits;
  }

  attempts(timeoutMillis: number, budget?: RetryBudget, signal?: AbortSignal): Attempts {
    this.nodes.maybeRefresh();
    return new Attempts(this.nodes.route, timeoutMillis, budget, signal);
  }

  leftMillis(deadline?: number): number {
    return deadline === undefined ? this.timeoutMillis : Math.max(0, deadline - performance.now());
  }

  #window(windows: Window[], consistency = STRONG): Window {
    return (windows[consistency] ??= new Window(
      this.timeoutMillis,
      MAX_CALLS,
      FIRST_RESPONSE_BYTES,
    ));
  }

  async read<M extends 'Get' | 'Exists'>(
    method: M,
    key: Buffer,
    consistency: number,
    scope: Scope = {},
  ): Promise<Response<M>> {
    const { offsets } = this.nodes;
    const seen = consistency === SESSION ? offsets.forSession(new Range(key, successor(key))) : [];
    const request = { key, consistency, seen } as Request<M>;
    const answer = await this.#repeat(method, request, consistency, scope);
    offsets.onResponse(key, answer.header, consistency === STRONG);
    return answer;
  }

  async readMany(keys: Buffer[], consistency: number, scope: Scope = {}): Promise<OptionalValue[]> {
    const { offsets } = this.nodes;
    const seen = consistency === SESSION ? offsets.forSessionOfKeys(keys) : [];
    const request = { keys, consistency, seen };
    const answer = await this.#repeat('MultiGet', request, consistency, scope);
    for (const read of answer.seen) offsets.onRange(read, read);
    required(answer.values[keys.length - 1]);
    return answer.values;
  }

  async readPage(
    request: Request<'Page'> & { range: Range; consistency: number },
    scope: Scope,
  ): Promise<Response<'Page'>> {
    const { offsets } = this.nodes;
    if (request.consistency === SESSION) request.seen = offsets.forSession(request.range);
    const answer = await this.#repeat('Page', request, request.consistency, scope);
    if (answer.read) offsets.onRange(answer.read, required(answer.header));
    return answer;
  }

  #repeat<M extends 'Get' | 'Exists' | 'MultiGet' | 'Page' | 'Txn'>(
    method: M,
    request: Request<M>,
    consistency: number,
    scope: Scope = {},
  ): Promise<Response<M>> {
    const read = this.#window(this.#reads, consistency).run(0, scope, async (leftMillis) => {
      const attempts = this.attempts(leftMillis, this.#budget, scope.signal);
      attempts.allowForOverload(false);
      for (;;) {
        try {
          const connection = attempts.connected() ?? (await attempts.connect());
          const answer = await connection.call(method, request, attempts.timeoutMillis);
          this.#budget.onSuccess();
          return answer;
        } catch (error) {
          requireFailure(error);
          await attempts.onFailure(error);
        }
      }
    });
    return unlessAborted(read, scope.signal);
  }

  write<M extends Write>(
    method: M,
    request: WriteRequest<M>,
    scope: Scope = {},
  ): Promise<Response<M>> {
    const window = this.#window(this.#writes, request.consistency);
    const write = window.run(request.value?.length ?? 0, scope, (leftMillis) =>
      this.#write(method, request, this.attempts(leftMillis, this.#budget, scope.signal)),
    );
    return writeUnlessAborted(write, scope.signal);
  }

  /** Bypasses the queue and the retry budget, so that a busy client keeps its locks. */
  writeNow<M extends Write>(
    method: M,
    request: WriteRequest<M>,
    timeoutMillis: number,
    signal?: AbortSignal,
  ): Promise<Response<M>> {
    return this.#write(method, request, this.attempts(timeoutMillis, undefined, signal));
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

  async commit(request: Request<'Txn'>, scope: Scope = {}): Promise<Response<'Txn'>> {
    const { writes = [] } = request;
    const { signal } = scope;
    const bytes = writes.reduce((sum, write) => sum + (write.put?.value?.length ?? 0), 0);
    const apply = (millis: number) =>
      this.#applyOnce(
        'Txn',
        decidingKey(request),
        request,
        this.attempts(millis, this.#budget, signal),
      );
    const answer = await (writes.length > 0
      ? writeUnlessAborted(this.#window(this.#writes).run(bytes, scope, apply), signal)
      : this.#repeat('Txn', request, STRONG, scope));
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
        const connection = attempts.connected() ?? (await attempts.connect());
        if ('min' in request && !connection.hasBounds) {
          const message = `tryIncrement needs Cairn 0.8: upgrade ${connection.endpoint}.`;
          throw new CairnError('UNIMPLEMENTED', message);
        }
        if (attempts.maybeApplied) {
          attempt++;
        } else {
          const level = weak && !offsetRefused ? EVENTUAL : STRONG;
          seenOffset = offsetRefused ? undefined : this.nodes.offsets.forWrite(key);
          seenOffset ??= await this.#fetchOffset(connection, key, level, attempts.timeoutMillis);
        }
        request.writeId = { clientId: this.#clientId, sequence, seenOffset, attempt };
        attempts.requireWanted();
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
  async clear(range: Range, consistency: number, scope: Scope = {}): Promise<void> {
    if (consistency === STRONG) {
      try {
        await this.commit({ writes: [{ clear: range }] }, scope);
        return;
      } catch (error) {
        requireFailure(error);
        const clearMayWork = ['INVALID_TRANSACTION', 'DISK_FULL'].includes(error.reason);
        if (!clearMayWork || error.outcome !== 'NOT_APPLIED') throw error;
      }
    }
    const cleared = this.#clearWithoutId(range, consistency, scope);
    const answer = await writeUnlessAborted(cleared, scope.signal);
    for (const seen of answer.seen) this.nodes.offsets.onRange(seen, seen);
  }

  async #clearWithoutId(
    range: Range,
    consistency: number,
    scope: Scope = {},
  ): Promise<Response<'Clear'>> {
    const attempts = this.attempts(this.leftMillis(scope.deadline), this.#budget, scope.signal);
    for (;;) {
      let sent = false;
      try {
        const connection = await attempts.connect();
        // Finds a dead node before the outcome is in doubt.
        await this.#fetchOffset(connection, range.start, EVENTUAL, attempts.timeoutMillis);
        attempts.requireWanted();
        sent = true;
        return await connection.call('Clear', { range, consistency }, attempts.leftMillis);
      } catch (error) {
        requireFailure(error);
        attempts.maybeApplied = sent && error.outcome !== 'NOT_APPLIED';
        await attempts.onFailure(error, !attempts.maybeApplied);
      }
    }
  }
}

/** Returns the key whose shard deduplicates the transaction, as TxnKeys.java defines it. */
function decidingKey({ checks, writes }: Request<'Txn'>): Buffer {
  const first = writes?.[0];
  const written = first?.put?.key ?? first?.delete ?? first?.increment?.key ?? first?.clear?.start;
  return checks?.[0]?.key ?? written ?? EMPTY;
}
