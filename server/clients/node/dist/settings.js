"use strict";
var __createBinding = (this && this.__createBinding) || (Object.create ? (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    var desc = Object.getOwnPropertyDescriptor(m, k);
    if (!desc || ("get" in desc ? !m.__esModule : desc.writable || desc.configurable)) {
      desc = { enumerable: true, get: function() { return m[k]; } };
    }
    Object.defineProperty(o, k2, desc);
}) : (function(o, m, k, k2) {
    if (k2 === undefined) k2 = k;
    o[k2] = m[k];
}));
var __setModuleDefault = (this && this.__setModuleDefault) || (Object.create ? (function(o, v) {
    Object.defineProperty(o, "default", { enumerable: true, value: v });
}) : function(o, v) {
    o["default"] = v;
});
var __importStar = (this && this.__importStar) || (function () {
    var ownKeys = function(o) {
        ownKeys = Object.getOwnPropertyNames || function (o) {
            var ar = [];
            for (var k in o) if (Object.prototype.hasOwnProperty.call(o, k)) ar[ar.length] = k;
            return ar;
        };
        return ownKeys(o);
    };
    return function (mod) {
        if (mod && mod.__esModule) return mod;
        var result = {};
        if (mod != null) for (var k = ownKeys(mod), i = 0; i < k.length; i++) if (k[i] !== "default") __createBinding(result, mod, k[i]);
        __setModuleDefault(result, mod);
        return result;
    };
})();
Object.defineProperty(exports, "__esModule", { value: true });
exports.Credentials = void 0;
exports.parseEndpoints = parseEndpoints;
// The endpoints and credentials of a client, from its options or the environment.
const node_fs_1 = require("node:fs");
const node_net_1 = require("node:net");
const node_path_1 = require("node:path");
const node_tls_1 = require("node:tls");
const grpc = __importStar(require("@grpc/grpc-js"));
const arguments_1 = require("./arguments");
const LOOPBACK = new node_net_1.BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addAddress('::1', 'ipv6');
function parseEndpoints(given) {
    given ??= process.env.CAIRN_ENDPOINTS || '127.0.0.1:7400';
    const endpoints = typeof given === 'string' ? given.split(',') : Array.from(given, String);
    if (endpoints.length === 0)
        throw new TypeError('give at least one endpoint');
    return endpoints.map((text) => {
        const [, host, port = 7400] = /^([\w.-]+|\[[\w:.%]+\])(?::(\d+))?$/.exec(text.trim()) ?? [];
        if (host && +port > 0 && +port < 65536)
            return `${host}:${port}`;
        throw new TypeError(`an endpoint must be host:port, not "${text}"`);
    });
}
/** The contents of the TLS files and the token. */
class Credentials {
    metadata = new grpc.Metadata();
    #ca;
    #certificate;
    #key;
    #token;
    #tokenFile;
    #insecure;
    #tls;
    constructor({ tlsCa, tlsCertificate, tlsKey, token, tokenFile, insecure }) {
        insecure ??= process.env.CAIRN_CLIENT_INSECURE?.toLowerCase() === 'true';
        this.#insecure = (0, arguments_1.flag)(insecure, 'insecure');
        if (token !== undefined && tokenFile !== undefined)
            throw new TypeError('give either token or tokenFile');
        this.#ca = path(tlsCa, 'CAIRN_CLIENT_TLS_CA');
        this.#certificate = path(tlsCertificate, 'CAIRN_CLIENT_TLS_CERTIFICATE');
        this.#key = path(tlsKey, 'CAIRN_CLIENT_TLS_KEY');
        this.#token = token;
        if (token === undefined)
            this.#tokenFile = path(tokenFile, 'CAIRN_CLIENT_TOKEN_FILE');
        if (!this.#certificate !== !this.#key)
            throw new TypeError('tlsCertificate and tlsKey must be given together');
        if (this.#certificate && !this.#ca)
            throw new TypeError('tlsCertificate needs tlsCa, which turns TLS on');
        this.#load();
    }
    /** Refuses to send a token in clear. The client connects to no other addresses. */
    checkEndpoints(endpoints) {
        if (this.#ca || this.#insecure || !(this.#token ?? this.#tokenFile))
            return;
        const remote = endpoints.find((endpoint) => !isLoopback(hostOf(endpoint)));
        if (remote) {
            throw new TypeError(`the token would travel in clear to ${remote}: give tlsCa, or on a network that you` +
                ' trust, insecure: true or CAIRN_CLIENT_INSECURE=true');
        }
    }
    /** Returns the credentials for a channel, and the options that go with them. */
    forChannel(endpoint) {
        if (!this.#tls)
            return [grpc.credentials.createInsecure(), {}];
        const host = hostOf(endpoint);
        const credentials = grpc.credentials.createFromSecureContext(this.#tls, {
            checkServerIdentity: (_, certificate) => (0, node_tls_1.checkServerIdentity)(host, certificate),
        });
        // gRPC would send an IP address as the server name (SNI), which TLS forbids and Node.js objects
        // to. The certificate is still checked against the address.
        return [credentials, (0, node_net_1.isIP)(host) ? { 'grpc.ssl_target_name_override': 'cairn.invalid' } : {}];
    }
    /** Picks up rotated files. */
    reload() {
        try {
            this.#load();
        }
        catch {
            // The previous contents serve while a file is unusable.
        }
    }
    #load() {
        if (this.#ca) {
            const [ca, key, cert] = [this.#ca, this.#key, this.#certificate].map(pem);
            this.#tls = (0, node_tls_1.createSecureContext)({ ca, key, cert });
        }
        const token = this.#tokenFile ? readToken(this.#tokenFile) : this.#token;
        if (token === undefined)
            return;
        if (typeof token !== 'string' || !/^[!-~]+$/.test(token)) {
            throw new TypeError('a token must be one word of printable ASCII characters');
        }
        this.metadata.set('authorization', `Bearer ${token}`);
    }
}
exports.Credentials = Credentials;
function hostOf(endpoint) {
    return endpoint.replace(/^\[|\]?:\d+$/g, '');
}
function isLoopback(host) {
    const family = (0, node_net_1.isIP)(host);
    if (!family)
        return host.toLowerCase() === 'localhost';
    return LOOPBACK.check(host, family === 6 ? 'ipv6' : 'ipv4');
}
/** A failure does not name the file: its name may be the token, given by mistake. */
function readToken(file) {
    try {
        return (0, node_fs_1.readFileSync)(file, 'utf8').trim();
    }
    catch (error) {
        const { code } = error;
        throw Object.assign(new Error(`the token file cannot be read: ${code}`), { code });
    }
}
function path(given, variable) {
    const name = given ?? process.env[variable];
    // Other errors quote the path.
    if (name?.includes('-----BEGIN')) {
        throw new TypeError('a TLS setting must be the path of a file, not its contents');
    }
    return name ? (0, node_path_1.resolve)(name) : undefined;
}
function pem(file) {
    if (!file)
        return undefined;
    const content = (0, node_fs_1.readFileSync)(file);
    if (!content.includes('-----END '))
        throw new TypeError(`${file} is not a PEM file`);
    return content;
}
