import { CairnError } from './errors';

const MAX_CALLS = 128;
const MAX_BYTES = 4 << 20;

interface Waiter {
  bytes: number;
  admit: () => void;
  next?: Waiter;
}

/**
 * Limits the calls in flight, and queues the others. Without it, a `Promise.all` over many keys
 * would make attempts time out behind each other, and their retries would multiply the load.
 */
export class Window {
  #calls = 0;
  #bytes = 0;
  #first?: Waiter;
  #last?: Waiter;
  #succeededAt = 0;

  /** Passes the call its time limit. Time in the queue counts only while no call succeeds. */
  async run<R>(
    bytes: number,
    timeoutMillis: number,
    call: (leftMillis: number) => Promise<R>,
  ): Promise<R> {
    if (this.#first || !this.#tryEnter(bytes)) {
      const queuedAt = performance.now();
      await new Promise<void>((admit) => this.#enqueue({ bytes, admit }));
      timeoutMillis -= performance.now() - Math.max(queuedAt, this.#succeededAt);
    }
    try {
      if (timeoutMillis <= 0)
        throw new CairnError('DEADLINE_EXCEEDED', 'The call was queued behind calls that failed.');
      const result = await call(timeoutMillis);
      this.#succeededAt = performance.now();
      return result;
    } finally {
      this.#leave(bytes);
    }
  }

  #tryEnter(bytes: number): boolean {
    if (this.#calls >= MAX_CALLS || this.#bytes >= MAX_BYTES) return false;
    this.#calls++;
    this.#bytes += bytes;
    return true;
  }

  #enqueue(waiter: Waiter): void {
    if (this.#first && this.#last) this.#last.next = waiter;
    else this.#first = waiter;
    this.#last = waiter;
  }

  #leave(bytes: number): void {
    this.#calls--;
    this.#bytes -= bytes;
    while (this.#first && this.#tryEnter(this.#first.bytes)) {
      this.#first.admit();
      this.#first = this.#first.next;
    }
  }
}
