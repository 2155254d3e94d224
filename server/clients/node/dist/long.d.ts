/** A 64-bit integer, as protobufjs reads and writes it. */
export interface Long {
    low: number;
    high: number;
}
export declare function toLong(value: bigint | number): Long;
export declare function fromLong(value: Long): bigint;
export declare function compareLongs(a: Long, b: Long): number;
