import * as grpc from '@grpc/grpc-js';
import { CairnError } from './errors';
import type { Method, Request, Response, Stream } from './messages';
import { type Link } from './pipeline';
import type { Credentials } from './settings';
/** The channel to one endpoint. It keeps the process alive only while it is in use. */
export declare class Connection implements Link {
    #private;
    readonly endpoint: string;
    maxMessageBytes: number;
    streamBytes: number;
    /** False for a node of release 0.7, which would ignore the bounds of an increment. */
    hasBounds: boolean;
    /** The answer to the last health check. */
    wasServing: boolean;
    constructor(endpoint: string, credentials: Credentials, onClose: () => void);
    get pipelineMessageBytes(): number;
    /** May also throw at once. */
    call<M extends Method>(method: M, request: Request<M>, timeoutMillis: number): Promise<Response<M>>;
    /** Asks the node what a load balancer's health check asks. Throws if it does not answer. */
    isServing(timeoutMillis: number): Promise<boolean>;
    stream<M extends Method>(method: M, request: Request<M>): Stream<Response<M>>;
    translate(error: Partial<grpc.ServiceError>): CairnError;
    /** Calls the listener when the connection breaks, or the node has sent GOAWAY. */
    onDisconnect(listener: () => void): void;
    /** Lets the calls in flight complete. */
    closeWhenIdle(): void;
    close(): void;
}
