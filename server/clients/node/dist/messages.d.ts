import type { Long } from './long';
import type { Calls } from './wire';
/** A message to send, in which every field is optional. */
export type Draft<M> = M extends Buffer | Long ? M : M extends (infer E)[] ? Draft<E>[] : {
    [F in keyof M]?: Draft<M[F]>;
};
export type Method = keyof Calls;
export type Request<M extends Method> = Draft<Calls[M]['request']>;
export type Response<M extends Method> = Calls[M]['response'];
export interface Stream<R> {
    /** Returns the next message, or undefined at the end of the stream. */
    read(timeoutMillis: number): Promise<R | undefined>;
    close(): void;
}
