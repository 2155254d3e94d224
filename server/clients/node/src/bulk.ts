// Reads and writes any number of keys, in requests that stay within the nodes' limits.
import type { Scope } from './abort';
import { encode, STRONG } from './arguments';
import { TRANSIENT } from './attempts';
import type { Calls } from './calls';
import { CairnError, PutAllError, required, requireFailure } from './errors';
import type { Long } from './long';
import type { Entries } from './options';
import type { Limits, Value } from './wire';

const TOO_LARGE = ['TOO_MANY_KEYS', 'ANSWER_TOO_LARGE', 'VALUE_TOO_LARGE'];
const PART_BYTES = 1 << 20;
const PARTS_AT_ONCE = 4;
const ROUND_ENTRIES = 4096;
const ROUND_BYTES = 4 << 20;
const BATCH_ENTRIES = 1000;
const BATCH_BYTES = 256 << 10;
/** The approximate cost of an entry besides its key and value. */
const ENTRY_BYTES = 100;

/**
 * The size of a response is not known before, and a node refuses one that is too large only after
 * reading it. So the keys go in parts that would fit if their values were like the recent ones.
 */
export async function multiGet(
  calls: Calls,
  keys: Buffer[],
  consistency: number,
  scope: Scope,
): Promise<(Value | null)[]> {
  if (keys.length === 0) return [];
  const { maxKeysPerRequest, maxMessageBytes } = await calls.limits(scope);
  const partBytes = Math.min(PART_BYTES, maxMessageBytes / 4);
  const found = new Array<Value | null>(keys.length);
  let hasFailed = false;

  /** Reads the keys at these positions, in parts of at most `most` keys. */
  async function readAll(next: number, end: number, most: number, readers: number): Promise<void> {
    const reader = async () => {
      while (next < end && !hasFailed) {
        const from = next;
        next = Math.min(end, from + Math.min(most, Math.ceil(partBytes / calls.bytesPerKey)));
        await readPart(from, next);
      }
    };
    const running = [];
    while (running.length < readers && next < end && !hasFailed) running.push(reader());
    await Promise.all(running);
  }

  async function readPart(from: number, to: number): Promise<void> {
    try {
      const values = await calls.readMany(keys.slice(from, to), consistency, scope);
      let bytes = 0;
      for (let at = from; at < to; at++) {
        const { value } = required(values[at - from]);
        found[at] = value;
        bytes += required(keys[at]).length + (value?.data.length ?? 0);
      }
      calls.bytesPerKey = Math.max(bytes / (to - from), calls.bytesPerKey / 2);
    } catch (error) {
      if (to - from === 1 || !(error instanceof CairnError) || !TOO_LARGE.includes(error.reason)) {
        hasFailed = true;
        throw error;
      }
      await readAll(from, to, Math.ceil((to - from) / 4), 1);
    }
  }

  await readAll(0, keys.length, maxKeysPerRequest, PARTS_AT_ONCE);
  return found;
}

interface Entry {
  key: Buffer;
  value: Buffer;
  position: number;
  /** The previous entry of this key in the round. It is sent only if this value is refused. */
  replaced?: Entry;
}

/**
 * One call of `putAll`. It reads a round of entries, writes them all, and only then reads on, which
 * bounds its memory and keeps the writes of a key in order. A batch is a transaction within one
 * shard, so hundreds of entries share a request and a write id.
 */
export class BulkWrite {
  readonly #failures: [position: number, error: CairnError][] = [];
  #entriesRead = 0;
  #roundBytes = 0;

  constructor(
    readonly calls: Calls,
    readonly consistency: number,
    readonly expiry: { ttlMillis?: Long; keepExpiry: boolean },
    readonly scope: Scope,
  ) {}

  async run(entries: Entries): Promise<void> {
    const round = new Map<string, Entry>();
    try {
      // An await for each entry would cost more than all else that is done with it.
      if (Symbol.asyncIterator in entries) {
        for await (const pair of entries) if (this.#add(pair, round)) await this.#writeRound(round);
      } else {
        for (const pair of entries) if (this.#add(pair, round)) await this.#writeRound(round);
      }
    } finally {
      // Also after an error of the input, so that exactly the entries before it are written.
      if (round.size > 0) await this.#writeRound(round);
    }
  }

  /** Returns true if the round is full. */
  #add(pair: unknown, round: Map<string, Entry>): boolean {
    this.scope.signal?.throwIfAborted();
    if (!Array.isArray(pair) || pair.length !== 2) {
      throw new TypeError('each entry must be an array of a key and a value');
    }
    const key = encode(pair[0], 'key');
    const value = encode(pair[1], 'value');
    // ASCII text is its own id.
    const isAscii = typeof pair[0] === 'string' && pair[0].length === key.length;
    const id = isAscii ? (pair[0] as string) : key.toString('latin1');
    const entry = { key, value, position: this.#entriesRead++, replaced: round.get(id) };
    round.set(id, entry);
    this.#roundBytes += bytesOf(entry);
    return this.#entriesRead % ROUND_ENTRIES === 0 || this.#roundBytes >= ROUND_BYTES;
  }

  async #writeRound(round: Map<string, Entry>): Promise<void> {
    const entries = [...round.values()];
    round.clear();
    this.#roundBytes = 0;
    try {
      const batches = this.#cut(entries, await this.calls.limits(this.scope));
      await Promise.all(batches.map((batch) => this.#write(batch)));
    } catch (error) {
      this.#fail(entries, error);
    }
    if (this.#failures.length === 0) return;
    throw new PutAllError(this.#entriesRead, new Map(this.#failures.sort(([a], [b]) => a - b)));
  }

  #cut(entries: Entry[], limits: Limits): Entry[][] {
    // A transaction is always strong.
    const most =
      this.consistency === STRONG ? Math.min(BATCH_ENTRIES, limits.maxKeysPerRequest) : 1;
    const mostBytes = Math.min(BATCH_BYTES, limits.maxMessageBytes / 2);
    const batches: Entry[][] = [];
    const open = new Map<number, { entries: Entry[]; bytes: number }>();
    for (const entry of entries) {
      const shard = this.calls.nodes.offsets.indexOf(entry.key);
      let batch = open.get(shard);
      if (!batch || batch.entries.length >= most || batch.bytes + bytesOf(entry) > mostBytes) {
        open.set(shard, (batch = { entries: [], bytes: 0 }));
        batches.push(batch.entries);
      }
      batch.entries.push(entry);
      batch.bytes += bytesOf(entry);
    }
    return batches;
  }

  async #write(batch: Entry[]): Promise<void> {
    const { calls, consistency, scope } = this;
    const { ttlMillis, keepExpiry } = this.expiry;
    const puts = batch.map(({ key, value }) => ({ key, value, ttlMillis, keepExpiry }));
    const only = puts.length === 1 && puts[0];
    try {
      if (only) await calls.write('Put', { ...only, consistency }, scope);
      else await calls.commit({ writes: puts.map((put) => ({ put })) }, scope);
    } catch (error) {
      const [first] = batch;
      if (!only && mayDivide(error)) {
        await Promise.all(batch.map((entry) => this.#write([entry])));
      } else if (first?.replaced && mayDivide(error) && error.reason === 'VALUE_TOO_LARGE') {
        this.#failures.push([first.position, error]);
        await this.#write([first.replaced]);
      } else {
        this.#fail(batch, error);
      }
    }
  }

  #fail(entries: (Entry | undefined)[], error: unknown): void {
    requireFailure(error);
    for (let entry of entries) {
      for (; entry; entry = entry.replaced) this.#failures.push([entry.position, error]);
    }
  }
}

/**
 * One entry may be the reason for a refusal, and must not take the others with it. A batch that may
 * have been applied is never divided, because its parts would have new write ids.
 */
function mayDivide(error: unknown): error is CairnError {
  if (!(error instanceof CairnError) || error.outcome !== 'NOT_APPLIED') return false;
  return error.reason === 'TRANSACTION_PENDING' || !TRANSIENT.includes(error.reason);
}

function bytesOf({ key, value }: Entry): number {
  return key.length + value.length + ENTRY_BYTES;
}
