import * as grpc from '@grpc/grpc-js';
import type { ConnectOptions } from './options';
export declare function parseEndpoints(given: ConnectOptions['endpoints']): string[];
/** The contents of the TLS files and the token. */
export declare class Credentials {
    #private;
    readonly metadata: grpc.Metadata;
    constructor({ tlsCa, tlsCertificate, tlsKey, token, tokenFile, insecure }: ConnectOptions);
    /** Refuses to send a token in clear. The client connects to no other addresses. */
    checkEndpoints(endpoints: string[]): void;
    /** Returns the credentials for a channel, and the options that go with them. */
    forChannel(endpoint: string): [grpc.ChannelCredentials, grpc.ChannelOptions];
    /** Picks up rotated files. */
    reload(): void;
}
