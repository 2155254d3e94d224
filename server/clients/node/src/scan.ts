// Reads ranges, and resumes after a failure.
import { onAbort, type Scope, unlessAborted } from './abort';
import { ONE_MOMENT, SESSION } from './arguments';
import { TRANSIENT } from './attempts';
import type { Calls } from './calls';
import { CairnError, required, requireFailure } from './errors';
import { toLong } from './long';
import type { Response, Stream } from './messages';
import type { Range } from './range';
import type { Entry, Seen } from './wire';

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

export async function* scan(calls: Calls, options: Scan): AsyncGenerator<Chunk> {
  const { range, reverse, consistency, keysOnly, timeoutMillis, deadline, signal } = options;
  let { after, limit } = options;
  if (limit === 0 || range.isEmpty()) return;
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
