import { type Scope } from './abort';
import { type Sized } from './messages';
/**
 * Limits the calls in flight, and queues the others. Without it, a `Promise.all` over many keys
 * would make attempts time out behind each other, and their retries would multiply the load. Fresh
 * calls overtake those that have waited for half of their time, or else a lasting overload would
 * make every call late.
 */
export declare class Window {
    #private;
    constructor(timeoutMillis: number, width: number, responseBytes?: number);
    /** The most calls in flight. */
    get width(): number;
    set width(calls: number);
    /** Passes the call its time limit. */
    run<R extends Sized>(bytes: number, scope: Scope, call: (leftMillis: number) => Promise<R>): Promise<R>;
    /** Fails while calls are waiting, because they enter as soon as there is room. */
    tryEnter(bytes: number): boolean;
    /**
     * Returns the time that is left when the call has entered. Unless it has a deadline of its own,
     * its time in the queue counts only while no call succeeds.
     */
    wait(bytes: number, { deadline, signal }: Scope): Promise<number>;
    onSuccess(responseBytes?: number): void;
    leave(bytes: number): void;
}
