// Tests the installed client against mock nodes, which can fail in ways that are slow or hard to
// arrange with real ones. PROTOS names the distribution's proto folder, and NODE_PATH has esbuild.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { getEventListeners, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import timers from 'node:timers/promises';
import { inspect, promisify } from 'node:util';
import * as cairn from 'cairn-client';
import { Balancer, NEVER, Node, refusal, VERSION } from './mock.mjs';
import { equal, fails, next, parallel, until } from './support.mjs';

const EVENTUAL = { level: 'eventual' };
/** Calls have a longer timeout than a test, so a call that waits for too long fails the test. */
const test = (name, body) => it(name, { timeout: 120_000 }, body);
const ignore = () => {};
const text = (buffers) => buffers.map(String);

function connect(t, targets, timeoutMillis = 600_000) {
  const endpoints = [targets].flat().map(({ address }) => address);
  const store = cairn.connect({ endpoints, timeoutMillis });
  t.after(() => store.close());
  return store;
}

async function behindBalancer(t) {
  const [first, second] = [await Node.start(t, 'first'), await Node.start(t, 'second')];
  const balancer = await Balancer.start(t, first);
  return { first, second, balancer, store: connect(t, balancer) };
}

describe('a bundle without node_modules', () => {
  const program = `
    import protobuf from 'protobufjs/light';
    import { connect } from 'cairn-client';
    if (process.argv[3]) {
      protobuf.util.Long = null; // as libraries do that want plain numbers
      protobuf.configure();
    }
    async function main(store) {
      const deltas = [0n, 1n, -1n, 2n ** 31n, 2n ** 35n + 1n, 2n ** 63n - 1n, -(2n ** 63n)];
      const many = [...deltas, ...deltas, ...deltas]; // enough to share a message
      const sums = await Promise.all(many.map((delta) => store.increment('a', delta)));
      const { token } = await store.lock('a', { ttlMillis: 600000 });
      const { version, ttlMillis } = await store.getEntry('a');
      console.log(\`\${sums.join() === many.join()} \${token} \${version} \${ttlMillis}\`);
      await store.close();
    }
    main(connect({ endpoints: process.argv[2], timeoutMillis: 60000 }));`;

  test('has exact 64-bit numbers, however protobufjs is configured', async (t) => {
    const { address } = await Node.start(t);
    const folder = mkdtempSync(join(tmpdir(), 'cairn-bundle-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const outfile = join(folder, 'app.cjs');
    const esbuild = createRequire(import.meta.url)('esbuild');
    const stdin = { contents: program, resolveDir: process.cwd() };
    await esbuild.build({ stdin, outfile, bundle: true, minify: true, platform: 'node' });
    for (const meddles of ['', 'yes']) {
      const run = promisify(execFile)(process.execPath, [outfile, address, meddles], { env: {} });
      equal((await run).stdout, `true ${VERSION} ${VERSION} undefined\n`);
    }
  });
});

test('a node of release 0.7 gets no bounds to ignore', async (t) => {
  const node = await Node.start(t);
  node.capabilities = ['SET_EXPIRY'];
  const store = connect(t, node);
  await fails('UNIMPLEMENTED', store.tryIncrement('a', 1, { max: 5 }));
  equal(node.requests('Increment'), []);
  equal(await store.increment('a'), 1);
});

describe('an overload', () => {
  test('delays a call that has time, once the retry budget is spent', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    await store.get('a');
    let attempts = 0;
    node.Get = () => (attempts++, Promise.reject(refusal('OVERLOADED')));
    const reason = () => store.get('a', { timeoutMillis: 200 }).catch((error) => error.reason);
    await until(async () => {
      attempts = 0;
      return (await parallel(6, reason)).every((each) => each === 'OVERLOADED') && attempts === 6;
    });
    let givenMillis = 0;
    node.Put = (_, call) => void (givenMillis = call.getDeadline() - Date.now());
    await until(async () => {
      await parallel(6, reason);
      await store.put('a', '', { timeoutMillis: 1000 }).catch(ignore);
      return givenMillis > 800; // a write's short timeout is not cut into attempts
    });
    await parallel(6, reason);
    node.Get = () => (delete node.Get, Promise.reject(refusal('OVERLOADED')));
    equal(await store.get('a'), 'node');
  });

  test('lets a fresh call overtake one that has waited for half of its time', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const held = [];
    node.Get = ({ key }) => new Promise((answer) => held.push({ key: String(key), answer }));
    const get = (key, timeoutMillis) => store.get(key, { timeoutMillis }).catch(ignore);
    void parallel(128, () => get('first'));
    await until(() => held.length >= 128);
    void get('old', 1000);
    await get('brief', 501);
    void get('fresh');
    for (const { answer } of held.slice(0, 1)) answer();
    await until(() => held.some(({ key }) => key !== 'first'));
    equal(held.find(({ key }) => key !== 'first').key, 'fresh');
  });
});

describe('the stream', () => {
  const streams = (node) => node.calls.filter(({ method }) => method === 'Pipeline').length;

  test('carries a thousand calls, one after the other or at once', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    for (let i = 0; i < 20; i++) {
      await store.put('a', `${await store.multiGet(['a'])}`);
      await store.transact((tx) => tx.increment('a'));
    }
    const before = node.messages;
    await parallel(1000, () => store.get('a'));
    assert(node.messages - before < 100, `${node.messages - before} messages`);
    const separate = node.calls.filter(({ method }) => !/Pipeline|Describe|Check/.test(method));
    equal(separate, []);
    const renewals = node.requests('Check').length;
    assert(streams(node) <= 1 + renewals, `${streams(node)} streams`);
  });

  test("stays within the node's limits for a stream and a message", async (t) => {
    const node = await Node.start(t);
    node.limits.maxMessageBytes = 4096;
    node.maxUnansweredBytes = 64 << 10;
    const { Pipeline } = node;
    let [mostInStream, mostInMessage] = [0, 0];
    node.Pipeline = (_, call) => {
      let bytes = 0;
      call.on('data', ({ operations }) => {
        const added = operations.reduce((sum, { put }) => sum + (put?.value.length ?? 0), 0);
        mostInMessage = Math.max(mostInMessage, added);
        mostInStream = Math.max(mostInStream, (bytes += added + 128 * operations.length));
      });
      Pipeline.call(node, _, call);
    };
    const store = connect(t, node);
    await parallel(200, (i) => store.put('a', Buffer.alloc(i === 7 ? 4000 : 1000)));
    assert(mostInMessage <= 4096 && mostInStream <= 64 << 10, `${[mostInMessage, mostInStream]}`);
  });

  test('that breaks leaves writes in doubt, which are repeated with their ids', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const breakOnce = (reason) => () => {
      delete node.Put;
      for (const call of node.pipelines) call.emit('error', refusal(reason));
      return NEVER;
    };
    node.Put = breakOnce('SHUTTING_DOWN');
    await store.put('a', '1');
    const [first, second] = node.requests('Put').map(({ writeId }) => writeId);
    equal(second, { ...first, attempt: 2 });
    node.Put = breakOnce('INVALID_OPERATION');
    await fails('INVALID_OPERATION', store.put('a', '1'), 'UNKNOWN');
  });

  test('that is refused has applied nothing', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    node.maxUnansweredBytes = 64 << 10;
    await store.put('a', Buffer.alloc(32_000));
    node.Pipeline = () => Promise.reject(refusal('PERMISSION_DENIED'));
    // These soon need a new stream, while the offset for their write ids is still fresh.
    await until(() =>
      store.put('a', Buffer.alloc(32_000)).then(ignore, (error) => {
        equal([error.reason, error.outcome], ['PERMISSION_DENIED', 'NOT_APPLIED']);
        return true;
      }),
    );
  });

  test('lets an idle process end, even if the node never ends its side', async (t) => {
    const node = await Node.start(t);
    const { Pipeline } = node;
    node.Pipeline = (_, call) => Pipeline.call(node, _, Object.assign(call, { end: ignore }));
    const program = `require('cairn-client').connect({ endpoints: '${node.address}' }).get('a').then(console.log)`;
    const cwd = import.meta.dirname;
    equal((await promisify(execFile)(process.execPath, ['-e', program], { cwd })).stdout, 'node\n');
  });

  test('is not held up by scans that the program has paused', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const entries = [{ key: Buffer.from('a'), value: { data: Buffer.alloc(300_000) } }];
    const written = [];
    node.Scan = (_, call) => {
      for (let i = 0; i < 60; i++) call.write({ entries }, () => written.push(i));
    };
    await parallel(2, () => store.scan().next());
    await until(() => written.length > 30); // more than the connection's window
    equal(await store.get('a'), 'node');
    equal(node.requests('Describe').length, 1);
  });

  test('has fewer reads in flight while their values are large', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    async function inFlightAfter(bytes) {
      node.Get = () => ({ value: { data: Buffer.alloc(bytes) } });
      await parallel(20, () => store.get('a'));
      let held = 0;
      const { promise: gate, resolve: open } = Promise.withResolvers();
      node.Get = () => (held++, gate);
      const reads = parallel(600, () => store.get('a'));
      await store.exists('a', EVENTUAL); // it follows them on the stream
      const seen = held;
      open();
      await reads;
      return seen;
    }
    equal(await inFlightAfter(100), 512);
    assert((await inFlightAfter(1 << 20)) < 20);
  });

  test('gives a request all of a short timeout', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node, 240);
    const answer = node.Pipeline;
    let longest = 0;
    node.Pipeline = (_, call) => {
      call.on('data', ({ operations }) => {
        longest = Math.max(longest, operations[0].timeoutMillis);
      });
      return answer.call(node, _, call);
    };
    await until(() => parallel(20, () => store.get('a')).then(() => longest > 200, ignore));
  });

  test('keeps the timeout of each request', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    await store.get('a');
    node.Get = () => NEVER;
    const patient = parallel(20, () => store.get('a').catch(ignore));
    await fails('DEADLINE_EXCEEDED', store.get('a', { timeoutMillis: 100 }));
    await store.close();
    await patient;
  });
});

describe('many keys', () => {
  test('are read in order, in requests that fit', async (t) => {
    const node = await Node.start(t);
    node.limits.maxKeysPerRequest = 40;
    node.MultiGet = ({ keys }) => {
      if (text(keys).includes('50') && keys.length > 3) throw refusal('ANSWER_TOO_LARGE');
      return { values: keys.map((data) => (data % 7 === 0 ? {} : { value: { data } })) };
    };
    const keys = Array.from({ length: 200 }, (_, i) => `${i % 150}`);
    const store = connect(t, node);
    const expected = keys.map((key) => (key % 7 === 0 ? undefined : key));
    equal([await store.multiGet(keys), await store.multiGet([])], [expected, []]);
    equal(Math.max(...node.requests('MultiGet').map(({ keys }) => keys.length)), 40);
    await fails(TypeError, store.multiGet('key'));
  });

  test('with large values are refused only once', async (t) => {
    const node = await Node.start(t);
    node.limits.maxMessageBytes = 40_000;
    let [refusals, bytes] = [0, 1000];
    node.MultiGet = ({ keys }) => {
      if (keys.length * bytes > 40_000) throw (refusals++, refusal('ANSWER_TOO_LARGE'));
      return { values: keys.map(() => ({ value: { data: Buffer.alloc(bytes) } })) };
    };
    const store = connect(t, node);
    const read = () => store.multiGet(Array(100).fill('a'));
    for (let i = 0; i < 3; i++) equal((await read()).length, 100);
    equal(refusals, 1);
    bytes = 10;
    await read();
    const before = node.requests('MultiGet').length;
    await read();
    equal(node.requests('MultiGet').length, before + 1);
  });

  test('are written in a transaction for each shard, and the last value wins', async (t) => {
    const node = await Node.start(t);
    const entries = ['a1', 'x2', 'b3', 'y4', 'a5'].map((pair) => [...pair]);
    await connect(t, node).putAll(entries);
    const pairs = ({ writes }) => writes.map(({ put }) => `${put.key}${put.value}`).join();
    equal(new Set(node.requests('Txn').map(pairs)), new Set(['a5,b3', 'x2,y4']));
  });

  test('fail alone, and end the reading of the input', async (t) => {
    const node = await Node.start(t);
    node.Txn = ({ writes }) => {
      if (writes.some(({ put }) => `${put.key}` === 'xb')) throw refusal('PERMISSION_DENIED');
    };
    node.Put = ({ key }) => {
      if (`${key}` === 'xb') throw refusal('PERMISSION_DENIED');
    };
    async function* endless() {
      yield* ['xa', 'xb', 'xc', 'xb'].map((key) => [key, '']);
      for (let i = 0; ; i++) yield [`${i}`, ''];
    }
    const error = await connect(t, node).putAll(endless()).then(assert.fail, Object);
    assert(error instanceof cairn.PutAllError);
    equal([error.reason, error.outcome, error.entriesRead], ['PERMISSION_DENIED', 'UNKNOWN', 4096]);
    equal([...error.failures.keys()], [1, 3]);
    assert.doesNotMatch(inspect(error), /failures/);
    equal(new Set(node.requests('Put').map(({ key }) => `${key}`)), new Set(['xa', 'xb', 'xc']));
  });

  test('are not sent again if they may have been written', async (t) => {
    const node = await Node.start(t);
    node.Txn = () => Promise.reject(refusal('OUTSIDE_RETRY_WINDOW', 'UNKNOWN'));
    const entries = Object.entries({ a: '1', b: '2' });
    await fails('OUTSIDE_RETRY_WINDOW', connect(t, node).putAll(entries), 'UNKNOWN');
    equal(node.requests('Put'), []);
  });
});

describe('a short scan', () => {
  const keysOf = (store) =>
    Array.fromAsync(store.scan({ prefix: 'a', after: 'a0', limit: 5 }), ({ key }) => key);

  test('needs no call of its own', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    equal(await parallel(200, () => keysOf(store)), Array(200).fill(['a']));
    assert(node.calls.length < 10, `${node.calls.length} calls`);
  });

  for (const reason of ['ANSWER_TOO_LARGE', 'INVALID_OPERATION']) {
    test(`streams what is left after ${reason}`, async (t) => {
      const node = await Node.start(t);
      const [key, start, end] = ['a1', 'a2', 'b'].map((each) => Buffer.from(each));
      node.Page = ({ after }) => {
        if (after.length === 0) throw refusal(reason);
        return { entries: [{ key, value: {} }], rest: { start, end } };
      };
      equal(await keysOf(connect(t, node)), ['a1', 'a2']);
      const [{ limit, after }] = node.requests('Scan');
      equal([limit, after.length], ['4', 0]);
    });
  }
});

describe('a transaction', () => {
  test("needs no timer that a program's test has replaced", async (t) => {
    const store = connect(t, await Node.start(t));
    const fake = t.mock.method(timers, 'setImmediate');
    await store.transact((tx) => tx.put('a', '1'));
    equal(fake.mock.callCount(), 0);
  });

  async function rangesOf(t, scans) {
    const node = await Node.start(t);
    await connect(t, node).transact((tx) => Promise.all(scans.map((scan) => tx.scan(scan))));
    return node.requests('Txn')[0].unchanged.map(({ start, end }) => `${start}-${end}`);
  }

  test('may end a scan at a key of the greatest length', async (t) => {
    const scans = ['1234567', 'abcdefgh'].map((start) => ({ start, limit: 1 }));
    equal(await rangesOf(t, scans), ['1234567-1234567\0', 'abcdefgh-abcdefgi']);
  });

  test('joins scanned ranges that overlap or touch', async (t) => {
    const scans = ['bd', 'ab', 'bc', 'eg', 'f', 'hi'].map(([start, end]) => ({ start, end }));
    equal(await rangesOf(t, scans), ['a-d', 'e-']);
  });

  test('rejects a generator, which would never run', async (t) => {
    async function* work(tx) {
      yield tx.put('a', '1');
    }
    await fails(TypeError, connect(t, await Node.start(t)).transact(work));
  });

  test('writes nothing if its function leaves work behind', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const { promise: gate, resolve: open } = Promise.withResolvers();
    const credit = async (tx) => tx.put('b', await gate);
    let timer;
    t.after(() => clearTimeout(timer));
    for (const rest of [
      (tx) => void credit(tx),
      (tx) => void (async () => tx.put(await 'b', await gate))(),
      (tx) => void credit(tx).catch(ignore),
      (tx) => void gate.then((value) => tx.put('b', value)),
      (tx) => void Promise.all([credit(tx)]),
      (tx) => [tx].forEach(credit),
      (tx) => ({ credit: credit(tx) }),
      (tx) => void (timer = setTimeout(() => tx.put('b', '1'), 600_000)),
      (tx) => ['b'].values().map((key) => tx.delete(key)),
      (tx) => ({ rows: ['b'].values().map((key) => tx.delete(key)) }),
      (tx) => Promise.race([credit(tx), timers.setTimeout(1)]),
      (tx) => Promise.all([credit(tx), Promise.reject(new Error())]).catch(ignore),
    ]) {
      const work = async (tx) => (tx.put('a', await tx.get('a')), rest(tx));
      await assert.rejects(store.transact(work), /nothing was written/, `${rest}`);
    }
    open('1');
    await gate;
    equal(node.requests('Txn'), []);
  });

  test('commits beside work that is not its own', async (t) => {
    const store = connect(t, await Node.start(t));
    const server = createServer((_, response) => response.end('1')).listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => server.close().closeAllConnections());
    const { promise: gate, resolve: open } = Promise.withResolvers();
    const other = store.transact(async (tx) => tx.put('c', await gate));
    await store.transact(async (tx) => {
      let timer;
      t.after(() => clearTimeout(timer));
      const timeout = new Promise((_, reject) => (timer = setTimeout(reject, 600_000)));
      await Promise.race([tx.get('a'), timeout, NEVER]);
      await Promise.all([store.get('b'), timers.setTimeout(1), tx.scan({ limit: 1 })]);
      for await (const entry of store.scan({ limit: 1 })) tx.delete(entry.key);
      clearTimeout(setTimeout(ignore, 600_000));
      await new Promise((resolve) => setTimeout(resolve, 1));
      tx.put('a', await (await fetch(`http://127.0.0.1:${server.address().port}`)).text());
    });
    open('1');
    await other;
  });
});

describe('transactions of one client', () => {
  /** A node that stores keys, and counts the runs of the functions. */
  async function busy(t) {
    const node = await Node.start(t);
    const stored = new Map();
    node.Get = ({ key }) => ({ value: stored.get(`${key}`) });
    node.Txn = ({ checks, writes }) => {
      const holds = ({ key, condition }) =>
        `${stored.get(`${key}`)?.version}` === `${condition.version}`;
      if (!checks.every(holds)) return { notMet: true };
      for (const { put } of writes) {
        const version = (stored.get(`${put.key}`)?.version ?? 0) + 1;
        stored.set(`${put.key}`, { data: put.value, version });
      }
    };
    const state = { store: connect(t, node), runs: 0 };
    state.add = (keys) =>
      state.store.transact(async (tx) => {
        state.runs++;
        for (const key of keys) tx.put(key, `${Number((await tx.get(key)) ?? 0) + 1}`);
      });
    return state;
  }

  test('run about once each on one key', async (t) => {
    const state = await busy(t);
    await parallel(500, () => state.add('a'));
    equal(await state.store.get('a'), '500');
    assert(state.runs < 550, `${state.runs} runs`);
  });

  test('may read busy keys in any order', async (t) => {
    const state = await busy(t);
    await parallel(60, (i) => state.add(['abc', 'cba', 'bca'][i % 3]));
    equal(await parallel(3, (i) => state.store.get('abc'[i])), ['60', '60', '60']);
    assert(state.runs < 150, `${state.runs} runs`);
  });

  test('keep taking turns behind functions that never end', async (t) => {
    const state = await busy(t);
    const hang = (onRead) =>
      state.store.transact((tx) =>
        tx
          .get('a')
          .then(onRead)
          .then(() => NEVER),
      );
    await parallel(8, () => new Promise(hang));
    await parallel(40, () => state.add('a'));
    equal(await state.store.get('a'), '40');
    assert(state.runs < 80, `${state.runs} runs`);
  });

  test('do not wait for each other at other keys, nor for ever at the same', async (t) => {
    const { store, add } = await busy(t);
    const { promise: allHaveRead, resolve } = Promise.withResolvers();
    let read = 0;
    const meet = (i) =>
      store.transact(async (tx) => {
        await tx.get(i < 200 ? 'shared' : `own${i}`);
        if (++read === 250) resolve();
        await allHaveRead;
      });
    await parallel(250, meet);
    const nested = async (tx) => (await tx.get('a'), await add('a'));
    await parallel(10, () => store.transact(nested));
    equal(await store.get('a'), '10');
  });
});

describe('await using', () => {
  test('releases a lock, whose waiter has kept its place with a ticket', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const refuseOnce = () => (
      delete node.Put,
      { notMet: true, ticket: 7, found: { ttlMillis: 1000 } }
    );
    node.Put = refuseOnce;
    {
      await using lock = await store.lock('a', { ttlMillis: 600_000 });
      assert(lock.held);
    }
    equal(
      node.requests('Put').map(({ lockWait }) => Number(lockWait.ticket)),
      [0, 7],
    );
    equal(node.requests('Delete').length, 1);
    node.Put = refuseOnce;
    await fails('LOCK_BUSY', store.lock('a', { waitMillis: 0 }));
    assert(!node.requests('Put').at(-1).lockWait);
  });

  test('closes a watch and a client', async (t) => {
    const node = await Node.start(t);
    const kept = connect(t, node);
    {
      await using store = kept;
      {
        await using watch = await store.watch();
        equal((await next(watch)).key, 'node');
      }
      await until(() => node.watches.size === 0);
    }
    await fails('CLIENT_CLOSED', kept.get('a'));
  });
});

// No client connects here, because none makes a call.
describe('a token', () => {
  test('leaves loopback in clear only with insecure', (t) => {
    const token = 'secret';
    t.after(() => delete process.env.CAIRN_CLIENT_INSECURE);
    for (const endpoints of ['node.invalid', 'localhost,192.0.2.1', '127.0.0.1.invalid', '[::]']) {
      delete process.env.CAIRN_CLIENT_INSECURE;
      assert.throws(() => cairn.connect({ endpoints, token }), /in clear .* insecure/);
      cairn.connect({ endpoints });
      cairn.connect({ endpoints, token, insecure: true });
      process.env.CAIRN_CLIENT_INSECURE = 'true';
      cairn.connect({ endpoints, token });
      assert.throws(() => cairn.connect({ endpoints, token, insecure: false }), TypeError);
    }
    const endpoints = 'LocalHost,127.0.0.1,127.9.9.9,[::1]';
    const store = cairn.connect({ endpoints, token, insecure: false });
    assert.doesNotMatch(inspect(store, { depth: 9, showHidden: true }), /secret/);
  });

  test('that is given as its file is not quoted', () => {
    const isDiscreet = (error) => !inspect(error).includes('cairn_secret');
    assert.throws(() => cairn.connect({ tokenFile: 'cairn_secret' }), isDiscreet);
    const tlsCa = '-----BEGIN PRIVATE KEY-----\ncairn_secret';
    assert.throws(() => cairn.connect({ tlsCa }), isDiscreet);
  });
});

// These mostly wait for the client's timers.
describe('connections', { concurrency: true }, () => {
  test('writes leave a node that is cut off', async (t) => {
    const { first, second, balancer, store } = await behindBalancer(t);
    await store.put('a', '1');
    first.cutOff();
    balancer.node = second;
    await store.put('a', '2');
    await until(() => balancer.sockets[0].closed);
  });

  test('eventual reads leave a stream that a proxy has pinned to a node that is cut off', async (t) => {
    const [proxy, first] = [await Node.start(t, 'second'), await Node.start(t, 'first')];
    proxy.Pipeline = (...all) => (delete proxy.Pipeline, first.Pipeline(...all));
    const store = connect(t, proxy);
    equal(await store.get('a', EVENTUAL), 'first');
    await until(async () => {
      assert(proxy.requests('Check').length < 3);
      return (await store.get('a', EVENTUAL)) === 'second';
    });
  });

  test('eventual reads leave a node that is cut off', async (t) => {
    const { first, second, balancer, store } = await behindBalancer(t);
    equal(await store.get('a', EVENTUAL), 'first');
    first.cutOff();
    balancer.node = second;
    await until(async () => (await store.get('a', EVENTUAL)) === 'second');
  });

  for (const [fault, cause] of Object.entries({
    'is cut off': (node) => node.cutOff(),
    'has sent GOAWAY': (node) => node.server.tryShutdown(ignore),
  })) {
    test(`a watch leaves a node that ${fault}`, async (t) => {
      const { first, second, balancer, store } = await behindBalancer(t);
      const watch = await store.watch();
      balancer.node = second;
      cause(first);
      await until(async () => (await next(watch)).key === 'second');
      assert.match(`${second.requests('Watch')[0].cursor}`, /first$/);
      await until(() => first.watches.size === 0);
    });
  }

  test('a node that is cut off is kept while the balancer has no other', async (t) => {
    const { first, balancer, store } = await behindBalancer(t);
    await store.put('a', '1');
    first.cutOff();
    balancer.node = undefined;
    store.put('a', '2').catch(ignore);
    await until(() => balancer.sockets.length > 1);
    equal(await store.get('a', EVENTUAL), 'first');
  });

  test('attempts on a node that is cut off stay short, to try the balancer again soon', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    await store.put('a', '1');
    node.cutOff();
    const timeouts = [];
    node.Put = (_, call) => {
      timeouts.push(call.getDeadline() - Date.now());
      throw refusal('DEADLINE_EXCEEDED');
    };
    store.put('a', '2').catch(ignore);
    await until(() => timeouts.length > 4 && timeouts.at(-1) < 3000);
  });

  test('a slow connection outlasts an attempt', async (t) => {
    const [node, balancer] = [await Node.start(t), await Balancer.start(t)];
    const read = connect(t, balancer).get('a');
    await until(() => balancer.sockets.length > 1);
    balancer.forward(balancer.sockets[0], node);
    equal(await read, 'node');
  });

  test('a slow connection outlasts a call', async (t) => {
    const [node, balancer] = [await Node.start(t), await Balancer.start(t)];
    const store = connect(t, balancer, 250);
    await fails('DEADLINE_EXCEEDED', store.get('a'));
    await until(() => balancer.sockets.length > 0);
    balancer.forward(balancer.sockets[0], node);
    await until(() => store.get('a').catch(ignore));
  });

  test('waiting calls do not multiply the attempts to connect', async (t) => {
    const balancer = await Balancer.start(t, {});
    balancer.forward = (socket) => socket.destroy();
    const store = connect(t, balancer, 1000);
    await parallel(100, () => store.get('a').catch(ignore));
    assert(balancer.sockets.length < 15, `${balancer.sockets.length} connections`);
  });

  test('failing writes do not take reads to hung nodes', async (t) => {
    const [node, hung] = [await Node.start(t), await Balancer.start(t)];
    const store = connect(t, [node, hung, hung]);
    await store.put('a', '1');
    node.cutOff();
    node.Describe = () => NEVER; // so a client that has left cannot come back
    store.put('a', '2').catch(ignore);
    await until(() => hung.sockets.length > 0);
    equal(await store.get('a', EVENTUAL), 'node');
  });

  test('calls that hang do not hold up other kinds', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    node.Get = node.Put = ({ consistency }) => (consistency === 2 ? {} : NEVER);
    for (let i = 0; i < 200; i++) {
      store.put('a', '1').catch(ignore);
      store.get('a').catch(ignore);
    }
    await store.get('a', EVENTUAL);
    await store.put('a', '1', EVENTUAL);
    await fails('DEADLINE_EXCEEDED', store.get('a', { timeoutMillis: 50 })); // in the queue
  });

  test('watches do not use up the calls of a connection', async (t) => {
    const store = connect(t, await Node.start(t, 'node', 4));
    const watches = await parallel(10, () => store.watch());
    await parallel(10, (i) => watches[i].next());
    equal(await store.get('a'), 'node');
  });

  test('every call has a timeout of its own', async (t) => {
    const store = connect(t, await Balancer.start(t));
    const short = { timeoutMillis: 50 };
    const calls = [
      ...['get', 'getEntry', 'exists', 'delete', 'removeExpiry'].map((m) => store[m]('a', short)),
      ...['increment', 'tryIncrement', 'setExpiry'].map((method) => store[method]('a', 1, short)),
      ...['scan', 'keys'].map((method) => store[method](short).next()),
      store.put('a', '1', short),
      store.multiGet(['a'], short),
      store.putAll([['a', '1']], short),
      store.clear({ prefix: 'a', ...short }),
      store.clearAll({ ...EVENTUAL, ...short }),
      store.transact((tx) => tx.get('a'), short),
      store.transact((tx) => tx.scan(), short),
      store.transact((tx) => tx.put('a', '1'), short),
      store.watch(short),
    ];
    await Promise.all(calls.map((call) => fails('DEADLINE_EXCEEDED', call)));
    await fails(RangeError, store.get('a', { timeoutMillis: 0 }));
  });

  test("a call's timeout may be longer than the client's", async (t) => {
    const [node, balancer] = [await Node.start(t), await Balancer.start(t)];
    const store = connect(t, balancer, 50);
    const patient = store.get('a', { timeoutMillis: 600_000 });
    await fails('DEADLINE_EXCEEDED', store.get('a'));
    balancer.node = node;
    equal(await patient, 'node');
  });
});

describe('a signal', () => {
  const reason = new Error('the request has ended');
  const isReason = (error) => error === reason;

  test('ends the wait for a lock, and a lock that comes later is given back', async (t) => {
    const node = await Node.start(t);
    const controller = new AbortController();
    let grant;
    const granted = new Promise((resolve) => (grant = resolve));
    node.Put = () => (controller.abort(reason), granted);
    await fails(isReason, connect(t, node).lock('a', { signal: controller.signal }));
    grant();
    await until(() => node.requests('Delete').length > 0);
    equal(node.requests('Delete')[0].condition.value, node.requests('Put')[0].value);
  });

  test('leaves a lock alone once it is held', async (t) => {
    const store = connect(t, await Node.start(t));
    const controller = new AbortController();
    const lock = await store.lock('a', { signal: controller.signal, ttlMillis: 600_000 });
    controller.abort(reason);
    equal([lock.held, lock.signal.aborted], [true, false]);
    await fails(isReason, store.lock('b', { signal: controller.signal }));
    await fails(TypeError, store.lock('b', { signal: controller }));
    await lock.release();
  });

  test('closes a watch', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const controller = new AbortController();
    const { signal } = controller;
    (await store.watch({ signal })).close();
    equal(getEventListeners(signal, 'abort'), []);
    const watch = await store.watch({ signal });
    await watch.next();
    const waiting = watch.next();
    controller.abort(reason);
    await fails(isReason, waiting);
    await until(() => node.watches.size === 0);
  });

  test('keeps no watch of a closed client', async (t) => {
    const store = connect(t, await Node.start(t));
    const { signal } = new AbortController();
    await store.watch({ signal });
    await store.close();
    equal(getEventListeners(signal, 'abort'), []);
  });

  const everyCall = (store, options) => [
    ...['get', 'getEntry', 'exists', 'delete', 'removeExpiry'].map((m) => store[m]('a', options)),
    ...['increment', 'tryIncrement', 'setExpiry'].map((method) => store[method]('a', 1, options)),
    ...['scan', 'keys'].map((method) => store[method](options).next()),
    store.scan({ limit: 1, ...options }).next(),
    store.put('a', '1', options),
    store.multiGet(['a'], options),
    store.putAll([['a', '1']], options),
    store.clear({ prefix: 'a', ...options }),
    store.clearAll({ ...EVENTUAL, ...options }),
    store.transact((tx) => tx.get('a'), options),
    store.transact((tx) => tx.scan(), options),
    store.transact((tx) => tx.put('a', '1'), options),
    store.transact(() => NEVER, options),
    store.watch(options),
    store.lock('a', options),
  ];

  test('that has aborted lets no call send anything', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const calls = everyCall(store, { signal: AbortSignal.abort(reason) });
    await Promise.all(calls.map((call) => fails(isReason, call)));
    await Promise.all(everyCall(store, { signal: {} }).map((call) => fails(TypeError, call)));
    equal(node.calls, []);
  });

  test('ends calls that wait for an answer, and leaves no listener', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const controller = new AbortController();
    const { signal } = controller;
    await Promise.all([store.get('a', { signal }), Array.fromAsync(store.scan({ signal }))]);
    equal(getEventListeners(signal, 'abort'), []);
    let asked = 0;
    const methods = 'Get Exists MultiGet Page Scan Keys Watch Put Delete Increment SetExpiry Txn';
    for (const method of methods.split(' ')) node[method] = () => (asked++, NEVER);
    const calls = everyCall(store, { signal });
    await until(() => asked >= calls.length - 1);
    controller.abort(reason);
    await Promise.all(calls.map((call) => fails(isReason, call)));
  });

  test('ends retries, and keeps a queued write or a transaction from being sent', async (t) => {
    const node = await Node.start(t);
    const store = connect(t, node);
    const controller = new AbortController();
    const { signal } = controller;
    const { promise: gate, reject } = Promise.withResolvers();
    const sent = [];
    node.Put = ({ key }) => (sent.push(`${key}`), `${key}` === 'last' ? {} : gate);
    const calls = [0, 1, 2, 3, 4, 5].map((i) =>
      store.put(`${i}`, Buffer.alloc(1 << 20), { signal }),
    );
    calls.push(store.transact((tx) => (tx.put('a', '1'), gate.catch(ignore)), { signal }));
    await until(() => sent.length >= 4);
    controller.abort(reason);
    await Promise.all(calls.map((call) => fails(isReason, call)));
    reject(refusal('STORE_BUSY'));
    await store.put('last', '');
    equal([new Set(sent), node.requests('Txn')], [new Set([...'0123', 'last']), []]);
  });

  test('of a lost lock does not claim that a write was not applied', async (t) => {
    const node = await Node.start(t);
    const controller = new AbortController();
    node.Put = () => (controller.abort(new cairn.CairnError('LOCK_LOST', 'lost')), NEVER);
    const put = connect(t, node).put('a', '1', { signal: controller.signal });
    await fails('LOCK_LOST', put, 'UNKNOWN');
  });

  test('ends calls that wait for a connection', async (t) => {
    const balancer = await Balancer.start(t);
    const store = connect(t, balancer);
    const controller = new AbortController();
    const { signal } = controller;
    const calls = everyCall(store, { signal });
    await until(() => balancer.sockets.length > 0);
    controller.abort(reason);
    await Promise.all(calls.map((call) => fails(isReason, call)));
  });
});
