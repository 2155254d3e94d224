import { CairnError } from './errors';
import type { Method, Request, Stream } from './messages';
import type { PipelineAnswer, PipelineResponse } from './wire';
export type Field = 'get' | 'exists' | 'put' | 'delete' | 'increment';
type Send = (request: Request<'Pipeline'>, timeoutMillis: number) => Stream<PipelineResponse>;
/** The field of an operation and of its answer. */
export declare const FIELDS: Partial<Record<Method, Field>>;
export declare const MAX_REQUEST_BYTES = 4096;
/**
 * Sends the small requests of one turn of the event loop in one Pipeline call, which costs less than
 * a call for each. Every request keeps its own timeout.
 */
export declare class Batch {
    #private;
    constructor(send: Send);
    get hasRoom(): boolean;
    add(field: Field, data: Buffer, millis: number): Promise<PipelineAnswer | CairnError>;
}
export {};
