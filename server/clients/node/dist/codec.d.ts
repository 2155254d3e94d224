import type { Method, Request, Response } from './messages';
export declare function serializeRequest<M extends Method>(method: M, request: Request<M>): Buffer;
export declare function parseResponse<M extends Method>(method: M, data: Buffer): Response<M>;
export declare function parse<M>(type: string, data: Buffer): M;
