import { CairnError } from './errors';

const MAX_CALLS = 128;
const MAX_BYTES = 4 << 20;

interface Waiter {
  bytes: number;
  /** Undefined once the call has timed out. */
  admit?: () => void;
  next?: Waiter;
}

/**
 * Limits the calls in flight, and queues the others. Without it, a `Promise.all` over many keys
 * would make attempts time out behind each other, and their retries would multiply the load.
 */
export class Window {
  readonly #timeoutMillis: number;
  #calls = 0;
  #bytes = 0;
  #first?: Waiter;
  #last?: Waiter;
  #succeededAt = 0;

  constructor(timeoutMillis: number) {
    this.#timeoutMillis = timeoutMillis;
  }

  /**
   * Passes the call its time limit. Unless it has a deadline of its own, its time in the queue
   * counts only while no call succeeds.
   */
  async run<R>(
    bytes: number,
    deadline: number | undefined,
    call: (leftMillis: number) => Promise<R>,
  ): Promise<R> {
    let leftMillis = deadline === undefined ? this.#timeoutMillis : deadline - performance.now();
    if (this.#first || !this.#tryEnter(bytes)) leftMillis = await this.#wait(bytes, deadline);
    try {
      if (leftMillis <= 0) throw notSent();
      const result = await call(leftMillis);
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

  /** Returns the time that is left when the call has entered. */
  #wait(bytes: number, deadline: number | undefined): Promise<number> {
    const queuedAt = performance.now();
    const leftMillis = () =>
      (deadline ?? Math.max(queuedAt, this.#succeededAt) + this.#timeoutMillis) - performance.now();
    return new Promise((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined;
      const admit = () => {
        clearTimeout(timer);
        resolve(leftMillis());
      };
      const waiter: Waiter = { bytes, admit };
      const maybeExpire = () => {
        const millis = Math.ceil(leftMillis());
        if (millis > 0) {
          timer = setTimeout(maybeExpire, millis);
        } else {
          waiter.admit = undefined;
          reject(notSent());
        }
      };
      this.#enqueue(waiter);
      maybeExpire();
    });
  }

  #enqueue(waiter: Waiter): void {
    if (this.#first && this.#last) this.#last.next = waiter;
    else this.#first = waiter;
    this.#last = waiter;
  }

  #leave(bytes: number): void {
    this.#calls--;
    this.#bytes -= bytes;
    while (this.#first && (!this.#first.admit || this.#tryEnter(this.#first.bytes))) {
      this.#first.admit?.();
      this.#first = this.#first.next;
    }
  }
}

function notSent(): CairnError {
  return new CairnError('DEADLINE_EXCEEDED', 'The time was up before the request could be sent.');
}
