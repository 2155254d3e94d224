import { CairnError } from './errors';

const MAX_CALLS = 128;
const MAX_BYTES = 4 << 20;

interface Waiter {
  bytes: number;
  queuedAt: number;
  /** The number of waiters that had been admitted by then. */
  ticket: number;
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
  /** Calls have been succeeding since then, without a pause such as a failover. */
  #flowingSince = 0;
  #enqueued = 0;
  #admitted = 0;

  /** Passes the call its time limit. Time in the queue counts only while no call succeeds. */
  async run<R>(
    bytes: number,
    timeoutMillis: number,
    call: (leftMillis: number) => Promise<R>,
  ): Promise<R> {
    const limitMillis = timeoutMillis;
    if (this.#first || !this.#tryEnter(bytes)) {
      const queuedAt = performance.now();
      if (this.#isStanding(queuedAt, timeoutMillis))
        throw new CairnError('OVERLOADED', 'More calls are queued than the node answers in time.');
      const ticket = this.#admitted;
      await new Promise<void>((admit) => this.#enqueue({ bytes, queuedAt, ticket, admit }));
      timeoutMillis -= performance.now() - Math.max(queuedAt, this.#succeededAt);
    }
    try {
      if (timeoutMillis <= 0)
        throw new CairnError('DEADLINE_EXCEEDED', 'The call was queued behind calls that failed.');
      const result = await call(timeoutMillis);
      const now = performance.now();
      if (now - this.#succeededAt > limitMillis / 4) this.#flowingSince = now;
      this.#succeededAt = now;
      return result;
    } finally {
      this.#leave(bytes);
    }
  }

  /**
   * True if the oldest call has waited for half of the timeout although calls succeed, and the
   * queue is longer than it has just served in 0.6 of that time. A burst that is queued at once is
   * never refused.
   */
  #isStanding(now: number, timeoutMillis: number): boolean {
    if (!this.#first || now - this.#succeededAt > timeoutMillis / 4) return false;
    const waitMillis = now - Math.max(this.#first.queuedAt, this.#flowingSince);
    const served = this.#admitted - this.#first.ticket;
    const length = this.#enqueued - this.#admitted;
    return waitMillis > timeoutMillis / 2 && length * waitMillis > 0.6 * timeoutMillis * served;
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
    this.#enqueued++;
  }

  #leave(bytes: number): void {
    this.#calls--;
    this.#bytes -= bytes;
    while (this.#first && this.#tryEnter(this.#first.bytes)) {
      this.#admitted++;
      this.#first.admit();
      this.#first = this.#first.next;
    }
  }
}
