import type { Scope } from './abort';
import { type Long } from './long';
import type { Draft } from './messages';
import type { CallOptions, KeyRange, PutOptions } from './options';
import { Tuple } from './tuple';
import type { Condition } from './wire';
export declare const STRONG = 1;
export declare const EVENTUAL = 2;
export declare const SESSION = 3;
export declare const ONE_MOMENT = 4;
export declare const WRITE_LEVELS: string[];
export declare const READ_LEVELS: string[];
export declare const SCAN_LEVELS: string[];
/** Node.js fires a longer timer at once. */
export declare const MAX_TIMER_MILLIS: number;
export type Decode<T> = (data: Buffer, lossy?: boolean) => T;
export declare const asBytes: Decode<Buffer>;
export declare const asText: Decode<string>;
export declare const asTuple: Decode<Tuple>;
/** The keys of a range that is given by a tuple are tuples. */
export declare function keysIn<T>({ prefix, start, end }: KeyRange, usual: Decode<T>): Decode<T | Tuple>;
/** Copies bytes, so that a retry sends the same data even if the caller reuses its buffer. */
export declare function encode(data: unknown, name: string): Buffer;
/** Refuses text and bytes, which are iterable too, and an object that is not iterable. */
export declare function several(given: unknown, expected: string): void;
/** Copies each key before it reads the next, because an iterator may reuse its buffer. */
export declare function keys(given: Iterable<unknown>): Buffer[];
export declare function options<O extends object>(given: O, known: readonly (keyof O & string)[]): void;
/** Catches options that were passed in a place where they would be ignored. */
export declare function atMost(count: number, given: number): void;
export declare function consistency(level: string | undefined, allowed: string[]): number;
export declare function flag(value: unknown, name: string): boolean;
export declare function integer(value: unknown, name: string, least: number, most?: number): number;
export declare function int64(value: unknown, name: string): bigint;
export declare function limit(value: unknown): number;
/** An empty key stands for the start of the scan, as it does on the wire. */
export declare function after(given: unknown): Buffer | undefined;
export declare function timeout(millis: unknown): number | undefined;
/** Checks a call's options. */
export declare function call<O extends CallOptions>(given: O, known: readonly (keyof O & string)[]): Scope;
/** Throws the reason of a signal that has aborted already. */
export declare function signal(given: unknown): AbortSignal | undefined;
/** Rejects 0, which means "never" on the wire. */
export declare function ttl(millis: unknown): Long | undefined;
/** Rejects `undefined`, with which `ifVersion: entry?.version` would drop the condition. */
export declare function condition(given: PutOptions): Draft<Condition> | undefined;
