/** A 64-bit integer, as protobufjs reads and writes it. */
export interface Long {
  low: number;
  high: number;
}

export function toLong(value: bigint | number): Long {
  if (typeof value === 'number')
    return { low: value >>> 0, high: Math.floor(value / 2 ** 32) >>> 0 };
  const bits = BigInt.asUintN(64, value);
  return { low: Number(bits & 0xffffffffn), high: Number(bits >> 32n) };
}

export function fromLong(value: Long): bigint {
  if (value.high === 0) return BigInt(value.low >>> 0);
  return (BigInt(value.high | 0) << 32n) | BigInt(value.low >>> 0);
}

export function compareLongs(a: Long, b: Long): number {
  return a.high - b.high || (a.low >>> 0) - (b.low >>> 0);
}
