import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import { CairnKeyvStore } from 'cairn-client/keyv';
import { Keyv } from 'keyv';
import { equal, until } from '../support.mjs';

const expect = Object.assign(
  (actual) => ({
    toBe: (expected) => assert.equal(actual, expected),
    toEqual: (expected) => equal(actual, expected),
    toBeTruthy: () => assert.ok(actual),
    toBeFalsy: () => assert.ok(!actual),
    toBeNull: () => assert.equal(actual, null),
    toBeUndefined: () => assert.equal(actual, undefined),
  }),
  { assertions() {} },
);

/** These test what Keyv 6 has changed, and fail with every store. */
const OF_KEYV_5 = [
  '.deleteMany([keys]) with nonexistent keys resolves to false',
  'value can be BigInt using other serializer/deserializer',
];

const open = (client, prefix, namespace) =>
  new Keyv({ store: new CairnKeyvStore(client, { prefix }), namespace });

export default {
  async "Keyv's own suite"(client) {
    const tests = [];
    let prefix; // a new one for each test does the work of the suite's hooks
    const runner = { it: (...test) => tests.push(test), beforeEach() {}, afterEach() {} };
    for (const suite of [keyvTestSuite, keyvIteratorTests]) {
      suite(runner, Keyv, () => new CairnKeyvStore(client, { prefix }));
    }
    assert.ok(tests.length > 30);
    for (const [name, test] of tests) {
      prefix = `${randomUUID()}/`;
      if (!OF_KEYV_5.includes(name))
        await assert.doesNotReject(Promise.try(test, { expect }), name);
    }
  },

  async 'namespaces and prefixes never overlap'(client) {
    const root = `${randomUUID()}/`;
    const namespaces = [undefined, 'a', 'ab', 'a:b', 'a/b', 'a%2Fb', 'a*'];
    const all = namespaces.map((namespace) => open(client, root, namespace));
    all.push(open(client, `${root}a/`), open(client, `${root}a/`, 'b'));
    await client.put(`${root}other`, 'stays');
    await Promise.all(all.map((keyv, i) => keyv.set('b:key', i)));
    for (const [i, keyv] of all.entries()) {
      equal(await Array.fromAsync(keyv.iterator()), [['b:key', i]]);
      await keyv.clear();
      equal(await keyv.has('b:key'), false);
      equal((await Array.fromAsync(client.keys({ prefix: root }))).length, all.length - i);
    }
  },

  async 'entries expire in Cairn'(client) {
    const keyv = open(client, 'expiry/');
    const ttlOf = async (key) => (await client.getEntry(`expiry/:${key}`)).ttlMillis;
    await keyv.set('century', 1, 100 * 365 * 86_400_000);
    assert.ok((await ttlOf('century')) > 9 * 365 * 86_400_000);
    await keyv.set('century', 1);
    equal(await ttlOf('century'), undefined);
    await keyv.setRaw('century', { value: 1, expires: 1 });
    equal(await client.exists('expiry/:century'), false);
    assert.ok(await keyv.set('brief', 1, 20.5));
    await until(async () => !(await client.exists('expiry/:brief')));
  },

  async 'many entries'(client) {
    const keyv = open(client, 'many/');
    const keys = Array.from({ length: 1100 }, (_, i) => `key${i}`);
    const entries = keys.map((key) => ({ key, value: key }));
    await keyv.setMany([{ key: 'key0', value: 'replaced' }, ...entries]);
    equal(await keyv.getMany(keys), keys);
    equal(await keyv.store.hasMany(['key0', 'none']), [true, false]);
    equal(await keyv.deleteMany(['key0', 'none']), [true, false]);
    equal(await keyv.getMany([]), []);
  },

  async 'bad input is an error'(client) {
    assert.throws(() => new CairnKeyvStore('127.0.0.1:7400'), /must be a client/);
    for (const prefix of ['', 'app', 'app:a/'])
      assert.throws(() => open(client, prefix), TypeError);
    const keyv = new Keyv({ store: new CairnKeyvStore(client), serialization: false });
    await assert.rejects(keyv.set('key', 1), /serialization/);
    await assert.rejects(open(client).set('key', 'x'.repeat(1 << 20)), { outcome: 'NOT_APPLIED' });
    equal(await client.exists('keyv/:key'), false);
  },
};
