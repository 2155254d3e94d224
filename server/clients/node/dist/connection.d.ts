import type { Method, Request, Response, Stream } from './messages';
import type { Credentials } from './settings';
/** The channel to one endpoint. It keeps the process alive only while calls are in flight. */
export declare class Connection {
    #private;
    readonly endpoint: string;
    maxMessageBytes: number;
    /** The answer to the last health check. */
    wasServing: boolean;
    constructor(endpoint: string, credentials: Credentials, onClose: () => void);
    call<M extends Method>(method: M, request: Request<M>, timeoutMillis: number): Promise<Response<M>>;
    /** Asks the node what a load balancer's health check asks. Throws if it does not answer. */
    isServing(timeoutMillis: number): Promise<boolean>;
    stream<M extends Method>(method: M, request: Request<M>, limitMillis?: number): Stream<Response<M>>;
    /** Calls the listener when the connection breaks, or the node has sent GOAWAY. */
    onDisconnect(listener: () => void): void;
    /** Lets the calls in flight complete. */
    closeWhenIdle(): void;
    close(): void;
}
