"use strict";
var _a;
Object.defineProperty(exports, "__esModule", { value: true });
exports.Claims = void 0;
const window_1 = require("./window");
/** So many transactions may read a key together until one of them has written it. */
const FIRST_WIDTH = 8;
const LEAST_PATIENCE_MILLIS = 50;
/**
 * The turns of one run of a transaction. A run that waits holds only turns with smaller ids, so runs
 * never wait for each other in a cycle.
 */
class Claims {
    /** The time that the run has spent waiting for turns. */
    waitedMillis = 0;
    #turns;
    #timeoutMillis;
    #scope;
    #isAtStore;
    #held = new Map();
    #wanted = new Set();
    #beganAt = performance.now();
    #waiting;
    #hasEnded = false;
    /** @param isAtStore true while the run waits for the client, and not for the program */
    constructor(turns, timeoutMillis, scope, isAtStore) {
        this.#turns = turns;
        this.#timeoutMillis = timeoutMillis;
        this.#scope = scope;
        this.#isAtStore = isAtStore;
    }
    /** All ids that the run has asked for. */
    get wanted() {
        return [...this.#wanted];
    }
    async take(ids) {
        for (const id of ids.toSorted()) {
            while (this.#waiting)
                await this.#waiting;
            if (this.#hasEnded || this.#held.has(id))
                continue;
            this.#wanted.add(id);
            const turn = this.#turns.get(id) ?? this.#open(id);
            turn.users++;
            if (turn.window.tryEnter(0))
                this.#hold(id, turn);
            else
                this.#waiting = this.#wait(id, turn);
        }
        while (this.#waiting)
            await this.#waiting;
    }
    #open(id) {
        const window = new window_1.Window(this.#timeoutMillis, FIRST_WIDTH);
        const turn = {
            window,
            holders: new Set(),
            users: 0,
            patienceMillis: LEAST_PATIENCE_MILLIS,
        };
        this.#turns.set(id, turn);
        return turn;
    }
    async #wait(id, turn) {
        for (const [other, held] of this.#held)
            if (other > id)
                this.#release(other, held);
        if (!turn.timer)
            _a.#watch(turn);
        const began = performance.now();
        try {
            await turn.window.wait(0, this.#scope);
        }
        catch (error) {
            this.#forget(id, turn);
            throw error;
        }
        finally {
            this.waitedMillis += performance.now() - began;
            this.#waiting = undefined;
        }
        this.#hold(id, turn);
        if (this.#hasEnded)
            this.#release(id, turn);
    }
    /** A holder's function may be waiting for a waiter, as it does for a nested transaction. */
    static #watch(turn) {
        clearTimeout(turn.timer);
        turn.timer = undefined;
        if (turn.users === turn.holders.size)
            return;
        turn.timer = setTimeout(() => {
            if (!turn.holders.values().some((holder) => holder.#isAtStore()))
                turn.window.width *= 2;
            _a.#watch(turn);
        }, turn.patienceMillis).unref();
    }
    #hold(id, turn) {
        turn.holders.add(this);
        this.#held.set(id, turn);
    }
    /** Gives up all turns. `hasWritten` tells whether the run has tried to change what it had read. */
    end(hasWritten, hasCommitted) {
        this.#hasEnded = true;
        const ranMillis = performance.now() - this.#beganAt - this.waitedMillis;
        for (const [id, turn] of this.#held) {
            if (hasCommitted)
                turn.window.onSuccess();
            if (hasWritten(id)) {
                turn.window.width = 1;
                turn.patienceMillis = Math.max(LEAST_PATIENCE_MILLIS, 2 * ranMillis);
                // What the others have read is outdated now, and one that never ends would hold up the line.
                if (hasCommitted)
                    turn.holders.forEach((other) => other !== this && other.#release(id, turn));
            }
            else {
                turn.window.width *= 2;
            }
            this.#release(id, turn);
        }
    }
    #release(id, turn) {
        this.#held.delete(id);
        turn.holders.delete(this);
        turn.window.leave(0);
        this.#forget(id, turn);
        _a.#watch(turn);
    }
    #forget(id, turn) {
        if (--turn.users === 0)
            this.#turns.delete(id);
    }
}
exports.Claims = Claims;
_a = Claims;
