// Reads ranges, and resumes after a failure.
import { onAbort, type Scope, unlessAborted } from './abort';
import { ONE_MOMENT, SESSION } from './arguments';
import { TRANSIENT } from './attempts';
import type { Calls } from './calls';
import { CairnError, required, requireFailure } from './errors';
import { toLong } from './long';
import type { Response, Stream } from './messages';
import { Range } from './range';
import type { Entry, Seen } from './wire';

const MAX_PAGE_ENTRIES = 1000;
/** The entries are too large for a page, or the node is of release 0.7. */
const NEEDS_STREAM = ['ANSWER_TOO_LARGE', 'UNIMPLEMENTED', 'INVALID_OPERATION'];

export interface Scan extends Scope {
  range: Range;
  /** The scan begins behind this key, in its direction. */
  after?: Buffer;
  reverse: boolean;
  /** May be Infinity. */
  limit: number;
  consistency: number;
  keysOnly: boolean;
  /** The time without progress. */
  timeoutMillis?: number;
}

export interface Chunk {
  entries: Entry[];
  /** How far the scan sees the changes of a shard's keys. */
  read: Seen | null;
}

/** Reads a short scan in pages, which cost and wait like gets, and any other as a stream. */
export async function* scan(calls: Calls, options: Scan): AsyncGenerator<Chunk> {
  const { reverse, consistency, keysOnly, timeoutMillis, signal } = options;
  let { range, after, limit } = options;
  if (limit === 0 || range.isEmpty()) return;
  while (limit <= MAX_PAGE_ENTRIES && consistency !== ONE_MOMENT) {
    const request = { range, after, limit, reverse, consistency, keysOnly };
    const deadline = timeoutMillis ? performance.now() + timeoutMillis : options.deadline;
    let page;
    try {
      page = await calls.readPage(request, { deadline, signal });
    } catch (error) {
      if (error instanceof CairnError && NEEDS_STREAM.includes(error.reason)) break;
      throw error;
    }
    yield page;
    limit -= page.entries.length;
    if (!page.rest || limit === 0) return;
    [range, after] = [new Range(page.rest.start, page.rest.end), undefined];
  }
  yield* streamed(calls, { ...options, range, after, limit });
}

async function* streamed(calls: Calls, options: Scan): AsyncGenerator<Chunk> {
  const { range, reverse, consistency, keysOnly, timeoutMillis, deadline, signal } = options;
  let { after, limit } = options;
  const { offsets } = calls.nodes;
  const seen = consistency === SESSION ? offsets.forSession(range) : [];
  const attempts = calls.attempts(timeoutMillis ?? calls.leftMillis(deadline), undefined, signal);
  for (;;) {
    let stream: Stream<Response<'Scan' | 'Keys'>> | undefined;
    const forget = signal && onAbort(signal, () => stream?.close());
    try {
      const left = limit === Infinity ? undefined : toLong(limit);
      const request = { range, reverse, consistency, seen, after, limit: left };
      const connection = await unlessAborted(attempts.connect(), signal);
      signal?.throwIfAborted();
      stream = connection.stream(keysOnly ? 'Keys' : 'Scan', request);
      for (let chunk; (chunk = await stream.read(attempts.timeoutMillis));) {
        if (chunk.read) offsets.onRange(chunk.read, required(chunk.header));
        const entries =
          'keys' in chunk ? chunk.keys.map((key) => ({ key, value: null })) : chunk.entries;
        yield { entries, read: chunk.read };
        if (entries.length === 0) continue;
        after = entries.at(-1)?.key;
        limit -= entries.length;
        if (limit === 0 && consistency !== ONE_MOMENT) return;
        if (deadline === undefined) attempts.onProgress();
      }
      signal?.throwIfAborted();
      return;
    } catch (error) {
      signal?.throwIfAborted();
      requireFailure(error);
      const hasBegun = after !== options.after;
      if (consistency === ONE_MOMENT && hasBegun && TRANSIENT.includes(error.reason)) {
        throw new CairnError('MOMENT_LOST', `Scan again. ${error.message}`);
      }
      await unlessAborted(attempts.onFailure(error), signal);
    } finally {
      forget?.();
      stream?.close();
    }
  }
}
