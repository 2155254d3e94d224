import { type Long } from './long';
import { type Bounds, Range } from './range';
import type { Seen, ShardDescription } from './wire';
type Position = Pick<Seen, 'shard' | 'epoch' | 'offset'>;
/** The log offsets that a client has seen, by key range, for write ids and session reads. */
export declare class Offsets {
    #private;
    outdated: boolean;
    onDescription(described: ShardDescription[]): void;
    onResponse(key: Buffer, header: Position | null, fromLeader: boolean): void;
    onRange(keys: Bounds, position: Position): void;
    /** Keeps later session reads from being older than a change that a watch has returned. */
    onChange(keys: Bounds, version: bigint): void;
    forWrite(key: Buffer): Long | undefined;
    forSession(range: Range): Seen[];
    forSessionOfKeys(keys: Buffer[]): Seen[];
    /** Returns the same number for keys of the same shard. */
    indexOf(key: Buffer): number;
}
export declare function seenOf({ start, end }: Bounds, { shard, epoch, offset }: Position): Seen;
/** A key must be unchanged since its earliest scan, and the node accepts no overlaps. */
export declare function earliest(scans: Seen[]): Seen[];
export {};
