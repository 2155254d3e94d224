import { encode } from './arguments';
import type { KeyRange } from './options';

export const EMPTY: Buffer = Buffer.alloc(0);
export const RANGE_OPTIONS = ['prefix', 'start', 'end'] as const;

/** Returns the smallest key after this one. */
export function successor(key: Buffer): Buffer {
  return Buffer.concat([key, Buffer.of(0)]);
}

/** Returns the smallest key after all that have this prefix, or an empty one if there is none. */
export function endOfPrefix(prefix: Buffer): Buffer {
  let last = prefix.length - 1;
  while (prefix[last] === 0xff) last--;
  const after = Buffer.from(prefix.subarray(0, last + 1));
  if (last >= 0) after[last] = after.readUInt8(last) + 1;
  return after;
}

/** The keys from `start` up to but excluding `end`. An empty end means no upper bound. */
export class Range {
  constructor(
    readonly start: Buffer,
    readonly end: Buffer,
  ) {}

  static of(given: KeyRange): Range {
    const { start = EMPTY, end = EMPTY } = given;
    const bounds = new Range(encode(start, 'start'), encode(end, 'end'));
    if (bounds.end.length > 0 && bounds.start.compare(bounds.end) > 0) {
      throw new RangeError('start must not be after end');
    }
    if (!('prefix' in given)) return bounds;
    if (start.length > 0 || end.length > 0)
      throw new TypeError('give either a prefix, or a start and an end');
    const prefix = encode(given.prefix, 'prefix');
    return new Range(prefix, endOfPrefix(prefix));
  }

  isEmpty(): boolean {
    return !this.has(this.start);
  }

  has(key: Buffer): boolean {
    return this.start.compare(key) <= 0 && (this.end.length === 0 || key.compare(this.end) < 0);
  }

  within({ start, end }: Bounds): Range {
    const endsFirst = end.length === 0 || (this.end.length > 0 && this.end.compare(end) < 0);
    return new Range(
      this.start.compare(start) > 0 ? this.start : start,
      endsFirst ? this.end : end,
    );
  }

  without({ start, end }: Bounds): Range[] {
    const parts = [];
    if (start.length > 0) parts.push(this.within(new Range(EMPTY, start)));
    if (end.length > 0) parts.push(this.within(new Range(end, EMPTY)));
    return parts.filter((part) => !part.isEmpty());
  }
}

export type Bounds = Pick<Range, 'start' | 'end'>;
