/** The work of one call of a function. The hooks are on only while such a function runs. */
export declare class Background {
    #private;
    /** Runs the client's own work, which need not be tracked. */
    static untracked<R>(work: () => R): R;
    /** Calls the function, and tracks its work until `stop`. */
    start<R>(work: () => R): R;
    stop(): void;
    /** Returns the place in the program that has started unfinished work, if there is any. */
    unfinished(): string | undefined;
}
