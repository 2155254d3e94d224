import * as grpc from '@grpc/grpc-js';
import { CairnError } from './errors';
import type { Method } from './messages';
import type { PipelineOperation } from './wire';
type Field = Exclude<keyof PipelineOperation, 'id' | 'timeoutMillis'>;
/** The calls that a pipeline carries, with the field of their operation and of its answer. */
export declare const FIELDS: Partial<Record<Method, Field>>;
/** What a node counts for an operation besides its request. */
export declare const OPERATION_BYTES = 160;
/** Every node accepts this on a stream before it has named its limit. */
export declare const LEAST_STREAM_BYTES: number;
/** What a pipeline needs of its connection. */
export interface Link {
    /** The size limit of a message of the pipeline. */
    readonly pipelineMessageBytes: number;
    /** All that one stream may carry. It is within the node's limit for unanswered operations. */
    streamBytes: number;
    translate(status: Partial<grpc.ServiceError>): CairnError;
}
/**
 * One Pipeline stream, which costs much less than a gRPC call for each request. The requests of one
 * turn of the event loop share a message. Each keeps its own timeout, so a dead stream fails its
 * requests exactly as a dead connection fails separate calls.
 */
export declare class Pipeline {
    #private;
    constructor(call: grpc.ClientDuplexStream<Buffer, Buffer>, link: Link);
    /** Returns false, and ends the stream, if the request needs a new one. */
    admits(data: Buffer): boolean;
    add<R>(method: Method, field: Field, data: Buffer, millis: number): Promise<R>;
    /** The node still answers the requests that it has. */
    end(): void;
}
export {};
