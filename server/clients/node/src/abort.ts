import { addAbortListener } from 'node:events';
import { CairnError } from './errors';

/** What ends a call early. */
export interface Scope {
  /** A time of `performance.now`. A call without one has the client's timeout. */
  readonly deadline?: number;
  readonly signal?: AbortSignal;
}

/** A signal gets one listener, because adding each further one would search all the others. */
const listening = new WeakMap<AbortSignal, { tasks: Set<() => void>; listener: Disposable }>();

/** Runs the task when the signal aborts, unless the returned function has been called before. */
export function onAbort(signal: AbortSignal, task: () => void): () => void {
  // The listener of a signal that has aborted may have run already.
  let shared = signal.aborted ? undefined : listening.get(signal);
  if (!shared) {
    const all = new Set<() => void>();
    shared = { tasks: all, listener: addAbortListener(signal, () => all.forEach((it) => it())) };
    listening.set(signal, shared);
  }
  const { tasks, listener } = shared;
  tasks.add(task);
  return () => {
    if (!tasks.delete(task) || tasks.size > 0) return;
    listener[Symbol.dispose]();
    listening.delete(signal);
  };
}

/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
export function unlessAborted<R>(promise: Promise<R>, signal?: AbortSignal): Promise<R> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const forget = onAbort(signal, () => reject(signal.reason as Error));
    void promise.finally(forget).then(resolve, reject);
  });
}

/**
 * Like `unlessAborted`, for a write that may be under way. The reason of a lock's signal is a
 * CairnError, whose outcome must not claim that nothing was written.
 */
export function writeUnlessAborted<R>(write: Promise<R>, signal?: AbortSignal): Promise<R> {
  if (!signal) return write;
  return unlessAborted(write, signal).catch((error: unknown) => {
    if (error !== signal.reason || !(error instanceof CairnError)) throw error;
    throw new CairnError(error.reason, error.message, 'UNKNOWN');
  });
}
