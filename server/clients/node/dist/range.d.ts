import type { KeyRange } from './options';
export declare const EMPTY: Buffer;
export declare const RANGE_OPTIONS: readonly ["prefix", "start", "end"];
/** Returns the smallest key after this one. */
export declare function successor(key: Buffer): Buffer;
/** Returns the smallest key after all that have this prefix, or an empty one if there is none. */
export declare function endOfPrefix(prefix: Buffer): Buffer;
/** The keys from `start` up to but excluding `end`. An empty end means no upper bound. */
export declare class Range {
    readonly start: Buffer;
    readonly end: Buffer;
    constructor(start: Buffer, end: Buffer);
    static of(given: KeyRange): Range;
    /** Refuses a range that a slip may have opened to one side. */
    static toClear(given: KeyRange): Range;
    isEmpty(): boolean;
    has(key: Buffer): boolean;
    within({ start, end }: Bounds): Range;
    without({ start, end }: Bounds): Range[];
}
export type Bounds = Pick<Range, 'start' | 'end'>;
/** Joins ranges that overlap or touch, because a transaction may depend on only a few. */
export declare function merged(ranges: Range[]): Range[];
