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
exports.CairnSessionStore = void 0;
const express_session_1 = require("express-session");
const check = __importStar(require("./arguments"));
const sessions_1 = require("./sessions");
const stores_1 = require("./stores");
/** A key that outlives its cookie by more than the time of a write has been touched. */
const WRITE_MILLIS = 1000;
/** A store for express-session, in which no request that is still running can undo a logout. */
class CairnSessionStore extends express_session_1.Store {
    #sessions;
    #ttlMillis;
    /** What each session object had when it was last read or saved. A new one is not in here. */
    #saved = new WeakMap();
    /** The last write under way for each id. */
    #writes = new Map();
    /** The cookie's id by that of the request's session, if the cookie's session was not found. */
    #cookieIds = new Map();
    #requests = new FinalizationRegistry((id) => this.#cookieIds.delete(id));
    #generate;
    constructor(client, options = {}) {
        super();
        check.options(options, ['prefix', 'ttlMillis']);
        const { prefix = 'express-session/', ttlMillis = 86_400_000 } = options;
        if (typeof prefix !== 'string' || !prefix)
            throw new TypeError('prefix must be text, not empty');
        this.#sessions = new sessions_1.Sessions((0, stores_1.requireClient)(client), prefix);
        this.#ttlMillis = check.integer(ttlMillis, 'ttlMillis', 1, stores_1.MAX_TTL_MILLIS);
    }
    /**
     * express-session sets this function, and calls it if the cookie's session is not found. Another
     * request may be about to save that session, so a logout has to end it too.
     *
     * @internal
     */
    get generate() {
        return (request) => {
            const cookieId = request.sessionID;
            this.#generate?.(request);
            if (!cookieId)
                return;
            this.#cookieIds.set(request.sessionID, cookieId);
            this.#requests.register(request, request.sessionID);
        };
    }
    /** @internal */
    set generate(generate) {
        this.#generate = generate;
    }
    get(id, callback) {
        settle(callback, async () => {
            // A browser can follow a redirect before the session of that response is saved.
            await this.#writes.get(id);
            const entry = await this.#sessions.read((0, sessions_1.nameOf)(id));
            if (!entry)
                return null;
            const session = parse(entry.value);
            // A touch has changed only the key's expiry.
            const expiresMillis = Date.now() + (entry.ttlMillis ?? 0);
            if (expiresMillis > expiryOf(session) + WRITE_MILLIS) {
                Object.assign(session.cookie, { expires: new Date(expiresMillis).toISOString() });
            }
            this.#saved.set(session, { id, json: entry.value });
            return session;
        });
    }
    createSession(request, data) {
        const session = super.createSession(request, data);
        const saved = this.#saved.get(data);
        if (saved)
            this.#saved.set(session, saved);
        return session;
    }
    /** Does nothing if the session has ended. */
    set(id, session, callback) {
        settle(callback, async () => {
            const json = JSON.stringify(session);
            const ttlMillis = this.#ttlOf(session);
            await this.#inTurn(id, async () => {
                const saved = this.#saved.get(session);
                if (ttlMillis === 0)
                    await this.#sessions.end(this.#namesOf(id));
                else if (saved?.id !== id)
                    await this.#sessions.create((0, sessions_1.nameOf)(id), json, ttlMillis);
                else
                    await this.#sessions.update((0, sessions_1.nameOf)(id), saved.json, json, ttlMillis);
                // A plain object may serve as a template for any number of sessions.
                if (saved || isOfRequest(session))
                    this.#saved.set(session, { id, json });
            });
        });
    }
    touch(id, session, callback) {
        settle(callback, async () => {
            const ttlMillis = this.#ttlOf(session);
            if (ttlMillis === 0)
                await this.#sessions.end(this.#namesOf(id));
            else
                await this.#sessions.touch((0, sessions_1.nameOf)(id), ttlMillis);
        });
    }
    destroy(id, callback) {
        settle(callback, () => this.#inTurn(id, () => this.#sessions.end(this.#namesOf(id))));
    }
    /** If another request has ended the session in the meantime, the new one is never stored. */
    regenerate(request, callback) {
        settle(callback, async () => {
            const { session, sessionID: id } = request;
            const names = this.#namesOf(id);
            const earlierWrites = this.#writes.get(id);
            this.#generate?.(request);
            const successor = (0, sessions_1.nameOf)(request.sessionID);
            await this.#inTurn(request.sessionID, async () => {
                await earlierWrites;
                // A request that has destroyed its own session may begin another.
                if (session)
                    await this.#sessions.replace(names, this.#saved.has(session), successor);
                else
                    await this.#sessions.end(names);
            });
        });
    }
    /** Returns the sessions without their ids, which are not stored. */
    all(callback) {
        settle(callback, async () => {
            const all = [];
            for await (const { value } of this.#sessions.entries())
                all.push(parse(value));
            return all;
        });
    }
    length(callback) {
        settle(callback, async () => {
            let count = 0;
            for (const entries = this.#sessions.entries(); !(await entries.next()).done;)
                count++;
            return count;
        });
    }
    clear(callback) {
        settle(callback, () => this.#sessions.deleteWhere(() => true));
    }
    /** Ends the sessions that match, such as all of one user. It reads every session. */
    destroyWhere(matches) {
        return this.#sessions.deleteWhere((json) => matches(parse(json)));
    }
    #namesOf(id) {
        const cookieId = this.#cookieIds.get(id);
        return cookieId ? [(0, sessions_1.nameOf)(id), (0, sessions_1.nameOf)(cookieId)] : [(0, sessions_1.nameOf)(id)];
    }
    #ttlOf(session) {
        // A long response has set `expires` with its headers, and later requests have moved it on.
        const maxAge = isOfRequest(session) ? session.cookie.originalMaxAge : null;
        const expiresMillis = typeof maxAge === 'number' ? Date.now() + maxAge : expiryOf(session);
        return expiresMillis === Infinity ? this.#ttlMillis : (0, stores_1.ttlUntil)(expiresMillis);
    }
    /** Keeps the writes of one session in order, because a program need not wait for `save`. */
    #inTurn(id, write) {
        const written = Promise.resolve(this.#writes.get(id)).then(write);
        const onEnd = () => this.#writes.get(id) === ended && this.#writes.delete(id);
        const ended = written.then(onEnd, onEnd);
        this.#writes.set(id, ended);
        return written;
    }
}
exports.CairnSessionStore = CairnSessionStore;
/** False for the plain objects that a program passes to the store itself. */
const isOfRequest = (session) => 'save' in session;
function expiryOf({ cookie }) {
    return cookie?.expires ? new Date(cookie.expires).getTime() : Infinity;
}
/** Hides the parser's message, which quotes the session, from the program's log. */
function parse(json) {
    try {
        return JSON.parse(json);
    }
    catch {
        throw new SyntaxError('A stored session is not JSON.');
    }
}
/** Calls back outside the promise, so that an exception of the callback is not a rejection. */
function settle(callback, work) {
    const report = callback ?? ((error) => error instanceof Error && process.emitWarning(error));
    work().then((result) => process.nextTick(report, null, result), (error) => process.nextTick(report, error));
}
