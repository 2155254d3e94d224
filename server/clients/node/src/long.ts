/** A 64-bit integer, as protobufjs reads and writes it. */
export interface Long {
  low: number;
  high: number;
}

export function toLong(value: bigint | number): Long {
  const bits = BigInt.asUintN(64, BigInt(value));
  return { low: Number(bits & 0xffffffffn), high: Number(bits >> 32n) };
}

export function fromLong(value: Long): bigint {
  return (BigInt(value.high | 0) << 32n) | BigInt(value.low >>> 0);
}

export function compareLongs(a: Long, b: Long): number {
  return a.high - b.high || (a.low >>> 0) - (b.low >>> 0);
}
