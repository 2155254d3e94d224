import { required } from './errors';
import { compareLongs, type Long, toLong } from './long';
import { type Bounds, EMPTY, Range } from './range';
import type { Seen, ShardDescription } from './wire';

// An older offset may have left the shard's retry window. It would still be safe to use, but a write
// whose first response is lost would end with an unknown outcome.
const FRESH_MILLIS = 500;
const UNKNOWN_SHARD = 2 ** 31 - 1;

type Position = Pick<Seen, 'shard' | 'epoch' | 'offset'>;

interface Shard {
  keys: Range;
  number: number;
  epoch: Long;
  /** The highest position of any response about these keys, from whichever shard. */
  seen?: Position;
  /** A high watermark of exactly this shard and epoch. Its keys change only with its epoch. */
  writeOffset?: Long;
  freshUntil: number;
}

/** The log offsets that a client has seen, by key range, for write ids and session reads. */
export class Offsets {
  outdated = false;
  #shards: Shard[] = [
    { keys: new Range(EMPTY, EMPTY), number: UNKNOWN_SHARD, epoch: toLong(0), freshUntil: 0 },
  ];

  onDescription(described: ShardDescription[]): void {
    const ordered = [...described].sort((a, b) => a.start.compare(b.start));
    this.#shards = ordered.map(({ start, shard, epoch }, index) => {
      const keys = new Range(start, ordered[index + 1]?.start ?? EMPTY);
      const seen = this.#overlapping(keys)
        .map((old) => old.seen)
        .reduce(later, undefined);
      return { keys, number: shard, epoch, seen, freshUntil: 0 };
    });
    this.outdated = false;
  }

  onResponse(key: Buffer, header: Position | null, fromLeader: boolean): void {
    this.#advance(this.#at(this.indexOf(key)), required(header), fromLeader);
  }

  onRange(keys: Bounds, position: Position): void {
    for (const shard of this.#overlapping(keys)) this.#advance(shard, position, false);
  }

  /** Keeps later session reads from being older than a change that a watch has returned. */
  onChange(keys: Bounds, version: bigint): void {
    const position = { shard: UNKNOWN_SHARD, epoch: toLong(0), offset: toLong(version + 1n) };
    for (const shard of this.#overlapping(keys)) shard.seen = later(shard.seen, position);
  }

  #advance(shard: Shard, position: Position, fromLeader: boolean): void {
    shard.seen = later(shard.seen, position);
    if (position.shard !== shard.number || compareLongs(position.epoch, shard.epoch) !== 0) {
      this.outdated = true;
    } else if (fromLeader) {
      shard.writeOffset = position.offset;
      shard.freshUntil = performance.now() + FRESH_MILLIS;
    }
  }

  forWrite(key: Buffer): Long | undefined {
    const shard = this.#at(this.indexOf(key));
    return performance.now() < shard.freshUntil ? shard.writeOffset : undefined;
  }

  forSession(range: Range): Seen[] {
    return this.#overlapping(range).flatMap(({ seen, keys }) =>
      seen ? [seenOf(keys.within(range), seen)] : [],
    );
  }

  forSessionOfKeys(keys: Buffer[]): Seen[] {
    const indexes = [...new Set(keys.map((key) => this.indexOf(key)))].sort((a, b) => a - b);
    return indexes.flatMap((index) => this.forSession(this.#at(index).keys));
  }

  #overlapping(keys: Bounds): Shard[] {
    const end = keys.end.length > 0 ? this.indexOf(keys.end) + 1 : undefined;
    return this.#shards
      .slice(this.indexOf(keys.start), end)
      .filter((shard) => !shard.keys.within(keys).isEmpty());
  }

  /** Returns the same number for keys of the same shard. */
  indexOf(key: Buffer): number {
    let low = 0;
    for (let high = this.#shards.length - 1; low < high;) {
      const middle = (low + high + 1) >> 1;
      if (this.#at(middle).keys.start.compare(key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #at(index: number): Shard {
    return required(this.#shards[index]);
  }
}

export function seenOf({ start, end }: Bounds, { shard, epoch, offset }: Position): Seen {
  return { start, end, shard, epoch, offset };
}

function later(a: Position | undefined, b: Position | undefined): Position | undefined {
  if (!a || !b) return a ?? b;
  return (compareLongs(a.offset, b.offset) || compareLongs(a.epoch, b.epoch)) >= 0 ? a : b;
}

/** A key must be unchanged since its earliest scan, and the node accepts no overlaps. */
export function earliest(scans: Seen[]): Seen[] {
  const kept: Seen[] = [];
  for (const scan of [...scans].sort((a, b) => compareLongs(a.offset, b.offset))) {
    let parts = [new Range(scan.start, scan.end)].filter((part) => !part.isEmpty());
    for (const older of kept) parts = parts.flatMap((part) => part.without(older));
    kept.push(...parts.map((part) => seenOf(part, scan)));
  }
  return kept.sort((a, b) => a.start.compare(b.start));
}
