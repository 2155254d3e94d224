// Validates the arguments of calls, and converts them to and from their wire form. Callers in plain
// JavaScript have no compiler to do that.
import { isUtf8 } from 'node:buffer';
import { isStringObject, isUint8Array } from 'node:util/types';
import type { Scope } from './abort';
import { CairnError } from './errors';
import { type Long, toLong } from './long';
import type { Draft } from './messages';
import type { CallOptions, KeyRange, PutOptions } from './options';
import { Tuple } from './tuple';
import type { Condition } from './wire';

export const STRONG = 1;
export const EVENTUAL = 2;
export const SESSION = 3;
export const ONE_MOMENT = 4;
// In the order of their numbers.
export const WRITE_LEVELS = ['strong', 'eventual'];
export const READ_LEVELS = [...WRITE_LEVELS, 'session'];
export const SCAN_LEVELS = [...READ_LEVELS, 'one_moment'];
/** Node.js fires a longer timer at once. */
export const MAX_TIMER_MILLIS = 2 ** 31 - 1;

export type Decode<T> = (data: Buffer, lossy?: boolean) => T;

export const asBytes: Decode<Buffer> = (data) => Buffer.from(data);

export const asText: Decode<string> = (data, lossy) => {
  const text = data.toString();
  // Invalid bytes become replacement characters, so other text needs no check.
  if (lossy || !text.includes('\ufffd') || isUtf8(data)) return text;
  throw new CairnError('NOT_TEXT', 'A key or value is not UTF-8: use client.binary.');
};

export const asTuple: Decode<Tuple> = (data, lossy) => {
  try {
    return lossy ? Tuple.leading(data) : Tuple.unpack(data);
  } catch {
    throw new CairnError('NOT_A_TUPLE', 'A key is not a tuple: give the range as text or bytes.');
  }
};

/** The keys of a range that is given by a tuple are tuples. */
export function keysIn<T>({ prefix, start, end }: KeyRange, usual: Decode<T>): Decode<T | Tuple> {
  return [prefix, start, end].some((bound) => bound instanceof Tuple) ? asTuple : usual;
}

/** Copies bytes, so that a retry sends the same data even if the caller reuses its buffer. */
export function encode(data: unknown, name: string): Buffer {
  if (typeof data === 'string') {
    // Different keys would otherwise be stored as the same replacement character.
    if (!data.isWellFormed()) throw new TypeError(`${name} has half a surrogate pair`);
    return Buffer.from(data);
  }
  if (isUint8Array(data)) return Buffer.from(data);
  if (data instanceof Tuple) return data.pack();
  const given = Array.isArray(data) ? 'an array' : typeof data;
  throw new TypeError(`${name} must be a string, a Uint8Array or a Tuple, not ${given}`);
}

/** Refuses text and bytes, which are iterable too, and an object that is not iterable. */
export function several(given: unknown, expected: string): void {
  const object = Object(given) as object;
  const isIterable = Symbol.iterator in object || Symbol.asyncIterator in object;
  if (!isIterable || isStringObject(object) || isUint8Array(object)) {
    throw new TypeError(`expected ${expected}`);
  }
}

/** Copies each key before it reads the next, because an iterator may reuse its buffer. */
export function keys(given: Iterable<unknown>): Buffer[] {
  several(given, 'several keys, such as an array');
  const all = [];
  for (const key of given) all.push(encode(key, 'key'));
  return all;
}

export function options<O extends object>(given: O, known: readonly (keyof O & string)[]): void {
  if (Object.prototype.toString.call(given) !== '[object Object]') {
    throw new TypeError(`expected an object with the options ${known.join(', ')}`);
  }
  for (const name in given) {
    if (!known.includes(name)) {
      throw new TypeError(`unknown option ${name}; the options are ${known.join(', ')}`);
    }
  }
}

/** Catches options that were passed in a place where they would be ignored. */
export function atMost(count: number, given: number): void {
  if (given > count) throw new TypeError(`too many arguments; the call takes ${count}`);
}

export function consistency(level: string | undefined, allowed: string[]): number {
  const index = level === undefined ? 0 : allowed.indexOf(level);
  if (index < 0) throw new RangeError(`level must be one of ${allowed.join(', ')}, not ${level}`);
  return index + 1;
}

export function flag(value: unknown, name: string): boolean {
  if (value === undefined || typeof value === 'boolean') return value ?? false;
  throw new TypeError(`${name} must be a boolean, not ${typeof value}`);
}

export function integer(
  value: unknown,
  name: string,
  least: number,
  most = Number.MAX_SAFE_INTEGER,
): number {
  if (typeof value !== 'number')
    throw new TypeError(`${name} must be a number, not ${typeof value}`);
  if (!Number.isInteger(value) || value < least || value > most) {
    throw new RangeError(`${name} must be an integer from ${least} to ${most}, not ${value}`);
  }
  return value;
}

export function int64(value: unknown, name: string): bigint {
  if (typeof value !== 'bigint') return BigInt(integer(value, name, Number.MIN_SAFE_INTEGER));
  if (BigInt.asIntN(64, value) !== value) throw new RangeError(`${name} must fit in 64 bits`);
  return value;
}

export function limit(value: unknown): number {
  return value === undefined ? Infinity : integer(value, 'limit', 0);
}

/** An empty key stands for the start of the scan, as it does on the wire. */
export function after(given: unknown): Buffer | undefined {
  const key = given === undefined ? undefined : encode(given, 'after');
  return key?.length ? key : undefined;
}

export function timeout(millis: unknown): number | undefined {
  return millis === undefined ? undefined : integer(millis, 'timeoutMillis', 1, MAX_TIMER_MILLIS);
}

/** Checks a call's options. */
export function call<O extends CallOptions>(given: O, known: readonly (keyof O & string)[]): Scope {
  options(given, known);
  const millis = timeout(given.timeoutMillis);
  return { deadline: millis && performance.now() + millis, signal: signal(given.signal) };
}

/** Throws the reason of a signal that has aborted already. */
export function signal(given: unknown): AbortSignal | undefined {
  if (given === undefined) return undefined;
  if (!(given instanceof AbortSignal)) throw new TypeError('signal must be an AbortSignal');
  given.throwIfAborted();
  return given;
}

/** Rejects 0, which means "never" on the wire. */
export function ttl(millis: unknown): Long | undefined {
  return millis === undefined ? undefined : toLong(integer(millis, 'ttlMillis', 1));
}

/** Rejects `undefined`, with which `ifVersion: entry?.version` would drop the condition. */
export function condition(given: PutOptions): Draft<Condition> | undefined {
  const all: Draft<Condition>[] = [];
  if ('ifVersion' in given) all.push({ version: toLong(int64(given.ifVersion, 'ifVersion')) });
  if ('ifValue' in given) all.push({ value: encode(given.ifValue, 'ifValue') });
  if (flag(given.ifPresent, 'ifPresent')) all.push({ present: true });
  if (flag(given.ifAbsent, 'ifAbsent')) all.push({ absent: true });
  if (all.length > 1) throw new TypeError('a write takes at most one condition');
  return all[0];
}
