import type { Long } from './long';
import type { Calls, OptionalValue, Value } from './wire';
/** A message to send, in which every field is optional. */
export type Draft<M> = M extends Buffer | Long ? M : M extends (infer E)[] ? Draft<E>[] : {
    [F in keyof M]?: Draft<M[F]>;
};
export type Method = keyof Calls;
export type Request<M extends Method> = Draft<Calls[M]['request']>;
export type Response<M extends Method> = Calls[M]['response'];
/** The fields in which a response carries values. */
export interface Sized {
    header: unknown;
    value?: Value | Long | null;
    values?: OptionalValue[];
    entries?: OptionalValue[];
}
/** Returns the size of the values in a response. */
export declare function bytesOf({ value, values, entries }: Sized): number;
export interface Stream<R> {
    /** Returns the next message, or undefined at the end of the stream. */
    read(timeoutMillis: number): Promise<R | undefined>;
    close(): void;
}
