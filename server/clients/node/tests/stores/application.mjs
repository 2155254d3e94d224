// A web application with sessions, whose requests a test can hold up.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { CairnSessionStore } from 'cairn-client/express-session';
import express from 'express';
import session from 'express-session';

const call = (request, method) => promisify(request.session[method]).call(request.session);
const pauses = new Map();

/** A path is a list of these steps, such as /regenerate/set:user:ann. */
const STEPS = {
  set: (request, response, name, value) => (request.session[name] = value),
  remove: (request, response, name) => delete request.session[name],
  maxAge: (request, response, millis) => (request.session.cookie.maxAge = Number(millis)),
  backdate: (request) => (request.session.cookie._expires = new Date(0)), // as the time does
  save: (request) => call(request, 'save'),
  saveLater: (request) => void request.session.save(),
  reload: (request) => call(request, 'reload'),
  destroy: (request) => call(request, 'destroy'),
  regenerate: (request) => call(request, 'regenerate'),
  flush: (request, response) => response.flushHeaders(),
  pause(request, response, id) {
    pauses.get(id).reached.resolve();
    return pauses.get(id).resumed.promise;
  },
};

export async function serve(client, prefix, options) {
  const store = new CairnSessionStore(client, { prefix });
  const defaults = { secret: 'test', resave: false, saveUninitialized: false };
  const server = express()
    .use(session({ store, ...defaults, cookie: { maxAge: 600_000 }, ...options }))
    .use(async (request, response) => {
      for (const step of request.path.split('/').filter(Boolean)) {
        const [name, ...words] = step.split(':');
        await STEPS[name](request, response, ...words);
      }
      response.end(JSON.stringify({ ...request.session, cookie: undefined }));
    })
    .listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    store,
    url: `http://127.0.0.1:${server.address().port}`,
    [Symbol.asyncDispose]: async () => server.close().closeAllConnections(),
  };
}

/** Keeps the last cookie that it got, even after a logout. */
export class Browser {
  cookie = '';

  async #open(application, path) {
    const response = await fetch(application.url + path, { headers: { cookie: this.cookie } });
    this.cookie = response.headers.get('set-cookie')?.split(';')[0] ?? this.cookie;
    return response;
  }

  get id() {
    return decodeURIComponent(this.cookie).match(/=s:([^.]*)/)[1];
  }

  /** Returns the session's fields at the end of the request. */
  async visit(application, path = '/') {
    return (await this.#open(application, path)).json();
  }

  /** Returns when the request is at the step `pause`, with a function that lets it end. */
  async begin(application, path) {
    const [id, reached, resumed] = [randomUUID(), Promise.withResolvers(), Promise.withResolvers()];
    pauses.set(id, { reached, resumed });
    const response = this.#open(application, path.replace('pause', `pause:${id}`));
    await reached.promise;
    if (path.includes('flush/pause')) await response;
    return async () => {
      resumed.resolve();
      return (await response).json();
    };
  }
}
