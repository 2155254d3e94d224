// Lets the transactions of one client take turns at a busy key, where all but one would conflict.
// Turns only save runs. The commit's checks alone decide whether a transaction is correct, so a turn
// may be skipped or shared at any time.
import type { Scope } from './abort';
import { Window } from './window';

/** So many transactions may read a key together until one of them has written it. */
const FIRST_WIDTH = 8;
const LEAST_PATIENCE_MILLIS = 50;

/** The transactions that have read a key or range, and those that wait to read it. */
interface Turn {
  /** Narrows to one after a write, and doubles whenever a holder has only read, or is slow. */
  window: Window;
  holders: Set<Claims>;
  /** Holders and waiters. */
  users: number;
  /** How long holders may do other things than calling the store before more are admitted. */
  patienceMillis: number;
  timer?: NodeJS.Timeout;
}

/** The turns that are in use, by the id of their key or range. */
export type Turns = Map<string, Turn>;

/**
 * The turns of one run of a transaction. A run that waits holds only turns with smaller ids, so runs
 * never wait for each other in a cycle.
 */
export class Claims {
  /** The time that the run has spent waiting for turns. */
  waitedMillis = 0;
  readonly #turns: Turns;
  readonly #timeoutMillis: number;
  readonly #scope: Scope;
  readonly #isAtStore: () => boolean;
  readonly #held = new Map<string, Turn>();
  readonly #wanted = new Set<string>();
  readonly #beganAt = performance.now();
  #waiting?: Promise<void>;
  #hasEnded = false;

  /** @param isAtStore true while the run waits for the client, and not for the program */
  constructor(turns: Turns, timeoutMillis: number, scope: Scope, isAtStore: () => boolean) {
    this.#turns = turns;
    this.#timeoutMillis = timeoutMillis;
    this.#scope = scope;
    this.#isAtStore = isAtStore;
  }

  /** All ids that the run has asked for. */
  get wanted(): string[] {
    return [...this.#wanted];
  }

  async take(ids: string[]): Promise<void> {
    for (const id of ids.toSorted()) {
      while (this.#waiting) await this.#waiting;
      if (this.#hasEnded || this.#held.has(id)) continue;
      this.#wanted.add(id);
      const turn = this.#turns.get(id) ?? this.#open(id);
      turn.users++;
      if (turn.window.tryEnter(0)) this.#hold(id, turn);
      else this.#waiting = this.#wait(id, turn);
    }
    while (this.#waiting) await this.#waiting;
  }

  #open(id: string): Turn {
    const window = new Window(this.#timeoutMillis, FIRST_WIDTH);
    const turn: Turn = {
      window,
      holders: new Set(),
      users: 0,
      patienceMillis: LEAST_PATIENCE_MILLIS,
    };
    this.#turns.set(id, turn);
    return turn;
  }

  async #wait(id: string, turn: Turn): Promise<void> {
    for (const [other, held] of this.#held) if (other > id) this.#release(other, held);
    if (!turn.timer) Claims.#watch(turn);
    const began = performance.now();
    try {
      await turn.window.wait(0, this.#scope);
    } catch (error) {
      this.#forget(id, turn);
      throw error;
    } finally {
      this.waitedMillis += performance.now() - began;
      this.#waiting = undefined;
    }
    this.#hold(id, turn);
    if (this.#hasEnded) this.#release(id, turn);
  }

  /** A holder's function may be waiting for a waiter, as it does for a nested transaction. */
  static #watch(turn: Turn): void {
    clearTimeout(turn.timer);
    turn.timer = undefined;
    if (turn.users === turn.holders.size) return;
    turn.timer = setTimeout(() => {
      if (!turn.holders.values().some((holder) => holder.#isAtStore())) turn.window.width *= 2;
      Claims.#watch(turn);
    }, turn.patienceMillis).unref();
  }

  #hold(id: string, turn: Turn): void {
    turn.holders.add(this);
    this.#held.set(id, turn);
  }

  /** Gives up all turns. `hasWritten` tells whether the run has tried to change what it had read. */
  end(hasWritten: (id: string) => boolean, hasCommitted: boolean): void {
    this.#hasEnded = true;
    const ranMillis = performance.now() - this.#beganAt - this.waitedMillis;
    for (const [id, turn] of this.#held) {
      if (hasCommitted) turn.window.onSuccess();
      if (hasWritten(id)) {
        turn.window.width = 1;
        turn.patienceMillis = Math.max(LEAST_PATIENCE_MILLIS, 2 * ranMillis);
        // What the others have read is outdated now, and one that never ends would hold up the line.
        if (hasCommitted)
          turn.holders.forEach((other) => other !== this && other.#release(id, turn));
      } else {
        turn.window.width *= 2;
      }
      this.#release(id, turn);
    }
  }

  #release(id: string, turn: Turn): void {
    this.#held.delete(id);
    turn.holders.delete(this);
    turn.window.leave(0);
    this.#forget(id, turn);
    Claims.#watch(turn);
  }

  #forget(id: string, turn: Turn): void {
    if (--turn.users === 0) this.#turns.delete(id);
  }
}
