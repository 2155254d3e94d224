// The endpoints and credentials of a client, from its options or the environment.
import { readFileSync } from 'node:fs';
import { BlockList, isIP } from 'node:net';
import { resolve } from 'node:path';
import { checkServerIdentity, createSecureContext, type SecureContext } from 'node:tls';
import * as grpc from '@grpc/grpc-js';
import { flag } from './arguments';
import type { ConnectOptions } from './options';

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addAddress('::1', 'ipv6');

export function parseEndpoints(given: ConnectOptions['endpoints']): string[] {
  given ??= process.env.CAIRN_ENDPOINTS || '127.0.0.1:7400';
  const endpoints = typeof given === 'string' ? given.split(',') : Array.from(given, String);
  if (endpoints.length === 0) throw new TypeError('give at least one endpoint');
  return endpoints.map((text) => {
    const [, host, port = 7400] = /^([\w.-]+|\[[\w:.%]+\])(?::(\d+))?$/.exec(text.trim()) ?? [];
    if (host && +port > 0 && +port < 65536) return `${host}:${port}`;
    throw new TypeError(`an endpoint must be host:port, not "${text}"`);
  });
}

/** The contents of the TLS files and the token. */
export class Credentials {
  readonly metadata = new grpc.Metadata();
  readonly #ca?: string;
  readonly #certificate?: string;
  readonly #key?: string;
  readonly #token?: string;
  readonly #tokenFile?: string;
  readonly #insecure: boolean;
  #tls?: SecureContext;

  constructor({ tlsCa, tlsCertificate, tlsKey, token, tokenFile, insecure }: ConnectOptions) {
    insecure ??= process.env.CAIRN_CLIENT_INSECURE?.toLowerCase() === 'true';
    this.#insecure = flag(insecure, 'insecure');
    if (token !== undefined && tokenFile !== undefined)
      throw new TypeError('give either token or tokenFile');
    this.#ca = path(tlsCa, 'CAIRN_CLIENT_TLS_CA');
    this.#certificate = path(tlsCertificate, 'CAIRN_CLIENT_TLS_CERTIFICATE');
    this.#key = path(tlsKey, 'CAIRN_CLIENT_TLS_KEY');
    this.#token = token;
    if (token === undefined) this.#tokenFile = path(tokenFile, 'CAIRN_CLIENT_TOKEN_FILE');
    if (!this.#certificate !== !this.#key)
      throw new TypeError('tlsCertificate and tlsKey must be given together');
    if (this.#certificate && !this.#ca)
      throw new TypeError('tlsCertificate needs tlsCa, which turns TLS on');
    this.#load();
  }

  /** Refuses to send a token in clear. The client connects to no other addresses. */
  checkEndpoints(endpoints: string[]): void {
    if (this.#ca || this.#insecure || !(this.#token ?? this.#tokenFile)) return;
    const remote = endpoints.find((endpoint) => !isLoopback(hostOf(endpoint)));
    if (remote) {
      throw new TypeError(
        `the token would travel in clear to ${remote}: give tlsCa, or on a network that you` +
          ' trust, insecure: true or CAIRN_CLIENT_INSECURE=true',
      );
    }
  }

  /** Returns the credentials for a channel, and the options that go with them. */
  forChannel(endpoint: string): [grpc.ChannelCredentials, grpc.ChannelOptions] {
    if (!this.#tls) return [grpc.credentials.createInsecure(), {}];
    const host = hostOf(endpoint);
    const credentials = grpc.credentials.createFromSecureContext(this.#tls, {
      checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
    });
    // gRPC would send an IP address as the server name (SNI), which TLS forbids and Node.js objects
    // to. The certificate is still checked against the address.
    return [credentials, isIP(host) ? { 'grpc.ssl_target_name_override': 'cairn.invalid' } : {}];
  }

  /** Picks up rotated files. */
  reload(): void {
    try {
      this.#load();
    } catch {
      // The previous contents serve while a file is unusable.
    }
  }

  #load(): void {
    if (this.#ca) {
      const [ca, key, cert] = [this.#ca, this.#key, this.#certificate].map(pem);
      this.#tls = createSecureContext({ ca, key, cert });
    }
    const token = this.#tokenFile ? readToken(this.#tokenFile) : this.#token;
    if (token === undefined) return;
    if (typeof token !== 'string' || !/^[!-~]+$/.test(token)) {
      throw new TypeError('a token must be one word of printable ASCII characters');
    }
    this.metadata.set('authorization', `Bearer ${token}`);
  }
}

function hostOf(endpoint: string): string {
  return endpoint.replace(/^\[|\]?:\d+$/g, '');
}

function isLoopback(host: string): boolean {
  const family = isIP(host);
  if (!family) return host.toLowerCase() === 'localhost';
  return LOOPBACK.check(host, family === 6 ? 'ipv6' : 'ipv4');
}

/** A failure does not name the file: its name may be the token, given by mistake. */
function readToken(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw Object.assign(new Error(`the token file cannot be read: ${code}`), { code });
  }
}

function path(given: string | undefined, variable: string): string | undefined {
  const name = given ?? process.env[variable];
  // Other errors quote the path.
  if (name?.includes('-----BEGIN')) {
    throw new TypeError('a TLS setting must be the path of a file, not its contents');
  }
  return name ? resolve(name) : undefined;
}

function pem(file: string | undefined): Buffer | undefined {
  if (!file) return undefined;
  const content = readFileSync(file);
  if (!content.includes('-----END ')) throw new TypeError(`${file} is not a PEM file`);
  return content;
}
