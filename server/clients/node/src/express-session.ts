import { type Session, type SessionData, Store } from 'express-session';
import * as check from './arguments';
import type { Client } from './client';
import { nameOf, Sessions } from './sessions';
import { MAX_TTL_MILLIS, requireClient, ttlUntil } from './stores';

export interface SessionStoreOptions {
  /** Begins every key; `express-session/` by default. */
  prefix?: string;
  /** How long an idle session lives if its cookie has no `maxAge`; one day by default. */
  ttlMillis?: number;
}

type Request = Parameters<Store['regenerate']>[0];
type Callback<T = void> = (error: unknown, result?: T) => void;

/** A key that outlives its cookie by more than the time of a write has been touched. */
const WRITE_MILLIS = 1000;

/** A store for express-session, in which no request that is still running can undo a logout. */
export class CairnSessionStore extends Store {
  readonly #sessions: Sessions;
  readonly #ttlMillis: number;
  /** What each session object had when it was last read or saved. A new one is not in here. */
  readonly #saved = new WeakMap<object, { id: string; json: string }>();
  /** The last write under way for each id. */
  readonly #writes = new Map<string, Promise<unknown>>();
  /** The cookie's id by that of the request's session, if the cookie's session was not found. */
  readonly #cookieIds = new Map<string, string>();
  readonly #requests = new FinalizationRegistry<string>((id) => this.#cookieIds.delete(id));
  #generate?: (request: Request) => void;

  constructor(client: Client, options: SessionStoreOptions = {}) {
    super();
    check.options(options, ['prefix', 'ttlMillis']);
    const { prefix = 'express-session/', ttlMillis = 86_400_000 } = options;
    if (typeof prefix !== 'string' || !prefix)
      throw new TypeError('prefix must be text, not empty');
    this.#sessions = new Sessions(requireClient(client), prefix);
    this.#ttlMillis = check.integer(ttlMillis, 'ttlMillis', 1, MAX_TTL_MILLIS);
  }

  /**
   * express-session sets this function, and calls it if the cookie's session is not found. Another
   * request may be about to save that session, so a logout has to end it too.
   *
   * @internal
   */
  get generate(): (request: Request) => void {
    return (request) => {
      const cookieId = request.sessionID;
      this.#generate?.(request);
      if (!cookieId) return;
      this.#cookieIds.set(request.sessionID, cookieId);
      this.#requests.register(request, request.sessionID);
    };
  }

  /** @internal */
  set generate(generate: (request: Request) => void) {
    this.#generate = generate;
  }

  override get(id: string, callback: Callback<SessionData | null>): void {
    settle(callback, async () => {
      // A browser can follow a redirect before the session of that response is saved.
      await this.#writes.get(id);
      const entry = await this.#sessions.read(nameOf(id));
      if (!entry) return null;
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

  override createSession(request: Request, data: SessionData): Session & SessionData {
    const session = super.createSession(request, data);
    const saved = this.#saved.get(data);
    if (saved) this.#saved.set(session, saved);
    return session;
  }

  /** Does nothing if the session has ended. */
  override set(id: string, session: SessionData, callback?: Callback): void {
    settle(callback, async () => {
      const json = JSON.stringify(session);
      const ttlMillis = this.#ttlOf(session);
      await this.#inTurn(id, async () => {
        const saved = this.#saved.get(session);
        if (ttlMillis === 0) await this.#sessions.end(this.#namesOf(id));
        else if (saved?.id !== id) await this.#sessions.create(nameOf(id), json, ttlMillis);
        else await this.#sessions.update(nameOf(id), saved.json, json, ttlMillis);
        // A plain object may serve as a template for any number of sessions.
        if (saved || isOfRequest(session)) this.#saved.set(session, { id, json });
      });
    });
  }

  override touch(id: string, session: SessionData, callback?: Callback): void {
    settle(callback, async () => {
      const ttlMillis = this.#ttlOf(session);
      if (ttlMillis === 0) await this.#sessions.end(this.#namesOf(id));
      else await this.#sessions.touch(nameOf(id), ttlMillis);
    });
  }

  override destroy(id: string, callback?: Callback): void {
    settle(callback, () => this.#inTurn(id, () => this.#sessions.end(this.#namesOf(id))));
  }

  /** If another request has ended the session in the meantime, the new one is never stored. */
  override regenerate(request: Request, callback: Callback): void {
    settle(callback, async () => {
      const { session, sessionID: id } = request;
      const names = this.#namesOf(id);
      const earlierWrites = this.#writes.get(id);
      this.#generate?.(request);
      const successor = nameOf(request.sessionID);
      await this.#inTurn(request.sessionID, async () => {
        await earlierWrites;
        // A request that has destroyed its own session may begin another.
        if (session) await this.#sessions.replace(names, this.#saved.has(session), successor);
        else await this.#sessions.end(names);
      });
    });
  }

  /** Returns the sessions without their ids, which are not stored. */
  override all(callback: Callback<SessionData[]>): void {
    settle(callback, async () => {
      const all = [];
      for await (const { value } of this.#sessions.entries()) all.push(parse(value));
      return all;
    });
  }

  override length(callback: Callback<number>): void {
    settle(callback, async () => {
      let count = 0;
      for (const entries = this.#sessions.entries(); !(await entries.next()).done;) count++;
      return count;
    });
  }

  override clear(callback?: Callback): void {
    settle(callback, () => this.#sessions.deleteWhere(() => true));
  }

  /** Ends the sessions that match, such as all of one user. It reads every session. */
  destroyWhere(matches: (session: SessionData) => boolean): Promise<void> {
    return this.#sessions.deleteWhere((json) => matches(parse(json)));
  }

  #namesOf(id: string): [string, ...string[]] {
    const cookieId = this.#cookieIds.get(id);
    return cookieId ? [nameOf(id), nameOf(cookieId)] : [nameOf(id)];
  }

  #ttlOf(session: SessionData): number {
    // A long response has set `expires` with its headers, and later requests have moved it on.
    const maxAge = isOfRequest(session) ? session.cookie.originalMaxAge : null;
    const expiresMillis = typeof maxAge === 'number' ? Date.now() + maxAge : expiryOf(session);
    return expiresMillis === Infinity ? this.#ttlMillis : ttlUntil(expiresMillis);
  }

  /** Keeps the writes of one session in order, because a program need not wait for `save`. */
  #inTurn(id: string, write: () => Promise<void>): Promise<void> {
    const written = Promise.resolve(this.#writes.get(id)).then(write);
    const onEnd = () => this.#writes.get(id) === ended && this.#writes.delete(id);
    const ended: Promise<unknown> = written.then(onEnd, onEnd);
    this.#writes.set(id, ended);
    return written;
  }
}

/** False for the plain objects that a program passes to the store itself. */
const isOfRequest = (session: SessionData) => 'save' in session;

function expiryOf({ cookie }: Partial<SessionData>): number {
  return cookie?.expires ? new Date(cookie.expires).getTime() : Infinity;
}

/** Hides the parser's message, which quotes the session, from the program's log. */
function parse(json: string): SessionData {
  try {
    return JSON.parse(json) as SessionData;
  } catch {
    throw new SyntaxError('A stored session is not JSON.');
  }
}

/** Calls back outside the promise, so that an exception of the callback is not a rejection. */
function settle<T>(callback: Callback<T> | undefined, work: () => Promise<T>): void {
  const report = callback ?? ((error) => error instanceof Error && process.emitWarning(error));
  work().then(
    (result) => process.nextTick(report, null, result),
    (error) => process.nextTick(report, error),
  );
}
