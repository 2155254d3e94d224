/**
 * Limits the calls in flight, and queues the others. Without it, a `Promise.all` over many keys
 * would make attempts time out behind each other, and their retries would multiply the load. Fresh
 * calls overtake those that have waited for half of their time, or else a lasting overload would
 * make every call late.
 */
export declare class Window {
    #private;
    constructor(timeoutMillis: number);
    /**
     * Passes the call its time limit. Unless it has a deadline of its own, its time in the queue
     * counts only while no call succeeds.
     */
    run<R>(bytes: number, deadline: number | undefined, call: (leftMillis: number) => Promise<R>): Promise<R>;
}
