// express-session has no suite for stores, so these tests use it over HTTP, in two instances.
import assert from 'node:assert/strict';
import { hash, randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import { CairnSessionStore } from 'cairn-client/express-session';
import { equal, parallel, until } from '../support.mjs';
import { Browser, serve } from './application.mjs';

const call = (store, method, ...values) => promisify(store[method]).call(store, ...values);

const withTwo = (work, options) => async (client) => {
  const prefix = `${randomUUID()}/`;
  await using a = await serve(client, prefix, options);
  await using b = await serve(client, prefix, options);
  const entryOf = ({ id }) => client.getEntry(prefix + hash('sha256', id));
  await work({ a, b, browser: new Browser(), client, prefix, entryOf });
};

const LOGIN = '/regenerate/set:user:ann';
const LOGOUTS = ['/destroy', '/regenerate', '/set:bye:x/maxAge:0', '/remove:user/save/regenerate'];
/** What came before, and the slow request. Each would leave Ann logged in. */
const SLOW_REQUESTS = [
  [LOGIN, '/pause'],
  [LOGIN, '/pause/set:cart:tea'],
  [LOGIN, '/pause/save'],
  [LOGIN, '/reload/pause/set:cart:tea'],
  [LOGIN, '/pause/regenerate/set:user:ann'],
  [LOGIN, '/regenerate/set:user:ann/pause'],
  [LOGIN, '/regenerate/set:user:ann/save/pause/set:cart:tea'],
  [LOGIN, '/regenerate/regenerate/set:user:ann/pause'],
  ['/', '/set:user:ann/save/flush/pause/set:cart:tea'],
  ['/', '/set:user:ann/flush/pause'],
];

async function staysLoggedOut({ a, b }) {
  for (const logout of [undefined, ...LOGOUTS]) {
    await parallel(SLOW_REQUESTS.length, async (i) => {
      const [before, slow] = SLOW_REQUESTS[i];
      const browser = new Browser();
      await browser.visit(a, before);
      const finish = await browser.begin(a, slow);
      const thief = Object.assign(new Browser(), { cookie: browser.cookie });
      if (logout) await Object.assign(new Browser(), browser).visit(b, logout);
      await finish();
      const { user } = await browser.visit(b);
      equal(user, logout ? undefined : 'ann', `${logout} during ${slow}`);
      if (logout) equal((await thief.visit(a)).user, undefined);
    });
  }
}

export default {
  'a logout is final': withTwo(staysLoggedOut),
  'a logout is final with resave': withTwo(staysLoggedOut, { resave: true, rolling: true }),

  'a logout also ends the session that has just replaced it': withTwo(async ({ a, b, browser }) => {
    await browser.visit(a, LOGIN);
    const logOut = await browser.begin(b, '/pause/destroy');
    await browser.visit(a, LOGIN);
    await logOut();
    equal(await browser.visit(a), {});
    await browser.visit(a, LOGIN);
    equal(await browser.visit(b), { user: 'ann' });
  }),

  'concurrent requests keep the changes of each other': withTwo(async ({ a, b, browser }) => {
    await browser.visit(a, LOGIN);
    const running = await parallel(8, (i) => browser.begin([a, b][i % 2], `/pause/set:f${i}:x`));
    await browser.visit(b, '/remove:user');
    await Promise.all(running.map((finish) => finish()));
    equal(
      Object.keys(await browser.visit(a))
        .sort()
        .join(''),
      'f0f1f2f3f4f5f6f7',
    );
  }),

  'saves keep their order, and a read waits for them': withTwo(async ({ a, browser }) => {
    const steps = '/set:n:1/saveLater/set:n:2/saveLater/reload';
    equal(await browser.visit(a, steps), { n: '2' });
  }),

  'each request renews the expiry': withTwo(async ({ a, browser, client, entryOf }) => {
    await browser.visit(a, LOGIN);
    const { key, value } = await entryOf(browser);
    const old = value.replace(/"expires":".*?"/, '"expires":"2020-01-01T00:00:00.000Z"');
    for (const path of ['/', '/save', '/flush/backdate', '/flush/backdate/set:cart:tea']) {
      await client.put(key, old, { ttlMillis: 200_000 });
      assert.ok(new Date((await call(a.store, 'get', browser.id)).cookie.expires) > Date.now());
      equal((await browser.visit(a, path)).user, 'ann');
      assert.ok((await entryOf(browser)).ttlMillis > 200_000, path);
    }
    await browser.visit(a, `/maxAge:${100 * 365 * 86_400_000}/set:remember:me`);
    assert.ok((await entryOf(browser)).ttlMillis > 9 * 365 * 86_400_000);
    await browser.visit(a, '/maxAge:20.5/set:remember:no');
    await until(async () => !(await entryOf(browser)));
  }),

  'a cookie without maxAge gets a day': withTwo(
    async ({ a, browser, entryOf }) => {
      await browser.visit(a, LOGIN);
      equal(Math.ceil((await entryOf(browser)).ttlMillis / 3_600_000), 24);
    },
    { cookie: {} },
  ),

  'no key or value has an id, and all expire': withTwo(async ({ a, browser, client, prefix }) => {
    const ids = [];
    for (const path of [LOGIN, LOGIN])
      ids.push(await browser.visit(a, path).then(() => browser.id));
    const entries = await Array.fromAsync(client.scan({ prefix }));
    assert.ok(entries.length > 1);
    for (const { key, value, ttlMillis } of entries) {
      assert.ok(ttlMillis && !ids.some((id) => (key + value).includes(id)));
    }
  }),

  'a read is one get, and a save one put': withTwo(async ({ a, browser, client, prefix }) => {
    await browser.visit(a, LOGIN);
    const calls = [];
    const get =
      (_, name) =>
      (...values) =>
        calls.push(name) && client[name](...values);
    await using counted = await serve(new Proxy({}, { get }), prefix);
    await browser.visit(counted);
    await browser.visit(counted, '/set:cart:tea');
    equal(calls, ['getEntry', 'setExpiry', 'getEntry', 'put']);
  }),

  'all, length and clear see only their own sessions': withTwo(async ({ a, client, prefix }) => {
    const inner = new CairnSessionStore(client, { prefix: prefix + 'a' });
    await call(inner, 'set', 'id', { user: 'eve' });
    await client.put(prefix + 'other', Buffer.of(255));
    for (const user of ['ann', 'bob', 'cy']) await call(a.store, 'set', user, { user });
    await call(a.store, 'destroy', 'cy');
    equal(await call(a.store, 'length'), 2);
    await a.store.destroyWhere(({ user }) => user === 'bob');
    equal(await call(a.store, 'all'), [{ user: 'ann' }]);
    await call(a.store, 'clear');
    equal(await call(a.store, 'get', 'ann'), null);
    equal(await call(inner, 'all'), [{ user: 'eve' }]);
    assert.ok(await client.exists(prefix + 'other'));
  }),

  'bad input is an error': withTwo(async ({ a, client, prefix }) => {
    assert.throws(() => new CairnSessionStore({ client }), /must be a client/);
    assert.throws(() => new CairnSessionStore(client, { ttl: 60 }), /unknown option ttl/);
    assert.throws(() => new CairnSessionStore(client, { prefix: '' }), TypeError);
    await assert.rejects(call(a.store, 'set', 'id', { big: 1n }), TypeError);
    const large = { text: 'x'.repeat(1 << 20) };
    await assert.rejects(call(a.store, 'set', 'id', large), { outcome: 'NOT_APPLIED' });
    equal(await Array.fromAsync(client.keys({ prefix })), []);
    await client.put(prefix + hash('sha256', 'id'), 'secret');
    await assert.rejects(call(a.store, 'get', 'id'), { message: 'A stored session is not JSON.' });
  }),
};
