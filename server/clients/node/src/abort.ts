import { addAbortListener } from 'node:events';

/** Waits for the promise, or rejects with the signal's reason as soon as it aborts. */
export function unlessAborted<R>(promise: Promise<R>, signal?: AbortSignal): Promise<R> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const listener = addAbortListener(signal, () => reject(signal.reason as Error));
    void promise.then(resolve, reject).finally(() => listener[Symbol.dispose]());
  });
}
