// The scenarios of server/clients/tests/run.py, in JavaScript. Some leave idle clients open, which
// must not keep the process alive.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { hostname } from 'node:os';
import {
  ask,
  connect,
  countThrough,
  ENDPOINTS,
  equal,
  fails,
  FILES,
  names,
  next,
  OPS,
  P,
  parallel,
  repeated,
  secured,
  until,
} from './support.mjs';
import { runTable, runTuples } from './table.mjs';

const [A, B, Z] = [P + 'a', P + 'b', P + 'z'];
const LONG = { ttlMillis: 600_000 };
const store = connect();
const stored = (options) => names(store.keys({ prefix: P, ...options }));

async function fill(letters, value = '1') {
  for (const letter of letters) await store.put(P + letter, value);
}

const scenarios = {
  async security() {
    const ops = secured(OPS);
    await ops.put(A, 'x'.repeat(5 << 20)); // more than gRPC's default limit
    equal((await ops.get(A)).length, 5 << 20);
    await fails('UNAUTHENTICATED', secured().put(A, '1'));
    const distrustful = secured({ tlsCa: FILES + 'ops.crt', timeoutMillis: 3000 });
    await fails('UNREACHABLE DEADLINE_EXCEEDED', distrustful.put(A, '1'));
    const trust = { tlsCa: FILES + 'node.crt', timeoutMillis: 3000 };
    const other = connect(process.env.UNCERTIFIED_ADDRESS, trust);
    await fails('UNREACHABLE DEADLINE_EXCEEDED', other.get(A));
    writeFileSync('token', 'revoked');
    const rotated = secured({ tokenFile: 'token' });
    await fails('UNAUTHENTICATED', rotated.get('site/a'));
    writeFileSync('token', 'secret');
    equal(await rotated.get('site/a'), undefined);
    process.env.CAIRN_CLIENT_TLS_CA = FILES + 'node.crt';
    process.env.CAIRN_CLIENT_TOKEN_FILE = FILES + 'site.token';
    const site = secured({ tlsCa: undefined });
    const watch = await site.watch({ prefix: 'site/' + P });
    equal([await site.increment('site/' + P), (await next(watch)).value], [1, '1']);
    await site.clear({ prefix: 'site/' + P });
    await fails('PERMISSION_DENIED', site.put(A, '1'));
    await fails('PERMISSION_DENIED', site.watch());
    await site.close();
  },

  async stale_offset() {
    // In turns, because the small window could not deduplicate a retry beside the others' writes.
    await store.lock('turn', LONG);
    const [idle, busy] = [secured(OPS), secured(OPS)];
    for (const count of [1, 2, 3]) {
      equal(await idle.increment(B), count);
      // With a longer transaction than the window, even its own retry is in doubt.
      await busy.transact((tx) => parallel(200, (i) => tx.put(Z + i, ''))).catch(() => {});
    }
  },

  async reads_and_writes() {
    equal([await store.get(A), await store.getEntry(A)], [undefined, undefined]);
    const version = await store.put(A, '1');
    equal(await store.getEntry(A), { key: A, value: '1', version, ttlMillis: undefined });
    await store.put(Z, '2', { level: 'eventual' });
    await until(async () => (await store.get(Z, { level: 'eventual' })) === '2');
    equal(
      [await store.exists(A), await store.delete(A), await store.delete(A)],
      [true, true, true],
    );
    equal(await store.exists(A, { level: 'session' }), false);
    const add = (delta) => store.increment(B, delta);
    equal([await add(0), await add(5), await add(-5), await add(-1)], [0, 5, 0, -1]);
    const take = (delta, bounds) => store.tryIncrement(P + 'tokens', delta, { ...LONG, ...bounds });
    equal(await take(1, { max: 0 }), { applied: false, value: 0, ttlMillis: undefined });
    const taken = await parallel(50, () => take(1, { max: 20 }));
    equal(taken.filter(({ applied }) => applied).length, 20);
    assert(
      taken.every(({ applied, value, ttlMillis }) => (applied || value === 20) && ttlMillis > 0),
    );
    equal([(await take(-21n, { min: 0 })).value, (await take(-20, { min: 0n })).value], [20n, 0]);
    for (const one of ENDPOINTS.map((endpoint) => connect(endpoint))) {
      for (let i = 0; i < 5; i++)
        equal(`${await one.increment(A)}`, await one.get(A, { level: 'session' }));
    }
  },

  async many_keys() {
    const many = Array.from({ length: 1200 }, (_, i) => [(i % 2 ? A : Z) + i, `${i}`]);
    await store.putAll(many, LONG);
    await store.putAll([[A + 1, 'new']], { level: 'eventual' });
    equal(await store.get(A + 1), 'new'); // a session read sees only what is committed
    const values = await store.multiGet([P, ...many.map(([key]) => key)], { level: 'session' });
    equal(values, [undefined, '0', 'new', ...many.slice(2).map(([, value]) => value)]);
    assert((await store.getEntry(Z + 0)).ttlMillis);
    const large = Buffer.alloc(900_000, 1);
    await store.putAll(new Map(Object.entries({ [A]: '1', [Z]: large })));
    for (const one of ['', Object('ab'), Buffer.alloc(0), { [A]: '2' }, null]) {
      await fails(TypeError, store.putAll(one));
      await fails(TypeError, store.multiGet(one));
    }
    function* inOneBuffer(key = Buffer.from(A + 1)) {
      yield key;
      yield key.fill('3', key.length - 1);
    }
    equal(await store.multiGet(inOneBuffer()), ['new', '3']);
    const tooLargeForOneResponse = await store.binary.multiGet([Z, Z, Z, Z, Z, A]);
    equal(tooLargeForOneResponse, [...Array(5).fill(large), Buffer.from('1')]);
    await store.putAll([...'12'].map((n) => [P + 'large' + n, large]));
    equal(await names(store.scan({ prefix: P + 'large', limit: 9 })), 'large1large2');
    let runs = 0;
    const read = await store.transact(async (tx) => {
      tx.put(B, 'own');
      tx.increment(A);
      const values = await tx.multiGet([A, B, P]);
      if (++runs === 1) await store.put(P, 'conflict');
      return values;
    });
    equal(read, ['2', 'own', 'conflict']);
  },

  async table() {
    await runTable(store);
    await runTuples(store);
  },

  async odd_data() {
    const texts = ['user/10', 'user/11', 'grüße 🪨', '\0', ' \n', '\ufeffmark', '\ufffd', ''];
    for (const text of texts) await store.put(P + text, text);
    for (const text of texts) equal(await store.get(P + text), text);
    const raw = Buffer.from(P + '\xff\xff', 'latin1');
    const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
    await store.put(raw, bytes);
    equal(await store.binary.get(raw), Buffer.from(bytes));
    equal(await store.binary.get(P), Buffer.alloc(0));
    equal(await next(store.binary.keys({ prefix: raw })), raw);
    await fails('NOT_TEXT', store.get(raw));
    equal(await store.increment(A, 2n ** 63n - 1n), 2n ** 63n - 1n);
    equal(await store.increment(B, -(2n ** 63n)), -(2n ** 63n));
    await fails('NOT_A_NUMBER', store.increment(A));
    await parallel(32, () => fails('KEY_EMPTY', store.get(''))); // in batches
    await fails('UNSAFE_INTEGER', store.increment(B), 'APPLIED');
    await fails('KEY_EMPTY', store.put('', '1'));
    await fails('KEY_TOO_LARGE', store.put('k'.repeat(70_000), '1'));
    await fails('VALUE_TOO_LARGE', store.put(A, Buffer.alloc(2 << 20)));
    await fails('VALUE_TOO_LARGE', store.put(A, Buffer.alloc(5 << 20)));
  },

  async bad_arguments() {
    await store.put(A, '1');
    await fails(TypeError, store.put(A, '2', { ttl_millis: 5 }));
    await fails(TypeError, store.put(A, '2', 5000));
    await fails(TypeError, store.put(A, 2));
    await fails(TypeError, store.put(A, '\ud800'));
    await fails(TypeError, store.put(A, '2', { ifVersion: undefined }));
    await fails(TypeError, store.put(A, '2', { ifPresent: true, ifValue: '1' }));
    await fails(TypeError, store.setExpiry(A));
    await fails(RangeError, store.put(A, '2', { ttlMillis: 0 }));
    await fails(RangeError, store.put(A, '2', { level: 'session' }));
    for (const delta of [1.5, NaN, 2 ** 53, 2n ** 63n])
      await fails(RangeError, store.increment(A, delta));
    await fails(RangeError, store.tryIncrement(A, 1, { min: 3, max: 2 }));
    await fails(TypeError, store.tryIncrement(A, 1, { max: undefined }));
    await fails(TypeError, store.tryIncrement(A, { max: 1 }));
    await fails(TypeError, store.increment(A, 1, { max: 1 }));
    await fails(TypeError, stored({ after: 1 }));
    await fails(RangeError, stored({ limit: -1 }));
    for (const range of [undefined, P, {}, { prefix: '' }, { prefix: undefined }, { start: A }]) {
      await fails(TypeError, store.clear(range));
    }
    await fails(TypeError, store.clear({ range: { prefix: P } }));
    await fails(TypeError, store.clear({ prefix: P }, { end: A }));
    await fails(TypeError, store.clearAll({ prefix: Z }));
    await fails(TypeError, store.lock(A));
    assert.throws(() => connect('http://' + ENDPOINTS[0]), TypeError);
    assert.throws(() => connect(ENDPOINTS, { tlsCa: 'missing.crt' }), /missing.crt/);
    equal(await store.get(A), '1');
  },

  async conditions() {
    equal(await store.put(A, '1', { ifPresent: true }), undefined);
    const version = await store.put(A, '', { ifAbsent: true });
    equal(await store.put(A, '2', { ifAbsent: true }), undefined);
    equal(await store.put(A, '2', { ifVersion: 2n ** 62n }), undefined);
    const newer = await store.put(A, '2', { ifValue: '' });
    assert(newer > version);
    equal(await store.put(A, '3', { ifValue: '' }), undefined);
    equal(await store.delete(A, { ifVersion: version }), false);
    equal(await store.delete(A, { ifVersion: newer }), true);
    equal(await store.delete(A, { ifPresent: true }), false);
  },

  async expiry() {
    await store.put(A, '1', { ttlMillis: 3_600_000 });
    await store.put(A, '2', { keepExpiry: true });
    await store.increment(A, 1, { ttlMillis: 1000 });
    assert((await store.getEntry(A)).ttlMillis > 3_000_000);
    equal([await store.removeExpiry(A), (await store.getEntry(A)).ttlMillis], [true, undefined]);
    equal(await store.setExpiry(A, 1, { ifValue: '0' }), false);
    equal(await store.setExpiry(B, 1), false);
    equal(await store.setExpiry(A, 1, { ifValue: '3' }), true);
    await store.increment(B, 1, { ttlMillis: 10 });
    await until(async () => (await stored()) === '');
  },

  async scans() {
    await fill('abnz');
    for (const level of ['strong', 'session'])
      equal(await names(store.scan({ prefix: P, level })), 'abnz');
    equal(await repeated(() => stored({ level: 'one_moment' })), 'abnz');
    equal(await stored({ reverse: true, limit: 3 }), 'znb');
    equal(await names(store.keys({ start: B, end: Z })), 'bn');
    equal([await stored({ limit: 0 }), await names(store.keys({ start: A, end: A }))], ['', '']);
    equal((await next(store.scan({ prefix: P }))).value, '1');
    for (const limit of [9, undefined]) {
      equal([await stored({ after: A, limit }), await stored({ after: Z, limit })], ['bnz', '']);
      equal(await stored({ after: Z, reverse: true, limit }), 'nba');
      equal(await stored({ after: undefined, limit }), 'abnz');
    }
  },

  async clear() {
    await fill('abnyz');
    await store.clear({ start: B, end: P + 'y' });
    equal(await stored({ level: 'session' }), 'ayz');
    await store.clear({ prefix: A });
    await repeated(() => store.clear({ prefix: Z, level: 'eventual' }));
    await until(async () => (await stored()) === 'y');
    await ask('meet');
    await store.put('\0', '');
    await store.clearAll();
    await ask('meet');
    equal(await names(store.keys()), '');
  },

  async transactions() {
    await fill('bz');
    const ended = await store.transact(async (tx) => {
      tx.put(A, '5', LONG);
      tx.increment(A, 2);
      tx.delete(B);
      tx.increment(Z);
      tx.increment(Z);
      equal(await Promise.all([tx.get(A), tx.exists(B), tx.get(Z)]), ['7', false, '3']);
      return tx;
    });
    assert.throws(() => ended.put(A, 'late'), /has ended/);
    assert((await store.getEntry(A)).ttlMillis);
    const throwsOnStaleRead = async (tx) => {
      if ((await tx.get(A)) === '7') {
        await store.put(A, '8');
        throw new Error(await tx.get(Z));
      }
      tx.put(B, 'never');
      throw new RangeError();
    };
    await fails(RangeError, store.transact(throwsOnStaleRead));
    const leavesCachedReads = async (tx) => {
      tx.put(B, 'never');
      [A, Z].forEach(async (key) => {
        for (let i = 0; i < 9; i++) await tx.get(B);
        tx.delete(key);
      });
    };
    await fails(TypeError, store.transact(leavesCachedReads));
    equal((await store.transact((tx) => tx.scan({ prefix: P }))).flat(), [A, '8', Z, '3']);
  },

  async transaction_scans() {
    // The intruder is written in every run, so a false conflict would never end.
    async function scanBeside(intruder, options) {
      await store.clear({ prefix: P });
      await fill('bnx');
      return store.transact(async (tx) => {
        tx.delete(B);
        tx.put(P + 'c', 'own');
        await tx.scan({ prefix: P, limit: 1 });
        const found = await names(new Map(await tx.scan({ prefix: P, ...options })).keys());
        if (!found.includes(intruder)) await fill(intruder);
        return found;
      });
    }
    equal(await scanBeside('o', { limit: 2 }), 'cn');
    equal(await scanBeside('d', { limit: 2 }), 'cd');
    equal(await scanBeside('z', { limit: 9 }), 'cnxz');
    equal(await scanBeside('o', { limit: 1, reverse: true }), 'x');
    equal(await scanBeside('z', { limit: 1, reverse: true }), 'z');
    equal(await scanBeside('d', { limit: 2, after: P + 'd' }), 'nx');
    equal(await scanBeside('d', { limit: 2, after: P + 'c' }), 'dn');
    equal(await scanBeside('z', { after: P + 'x', reverse: true }), 'nc');
    equal(await scanBeside('o', { after: P + 'x', reverse: true }), 'onc');
    const refilled = await store.transact(async (tx) => {
      tx.put(P + 'p', 'lost');
      tx.clear({ start: P + 'd', end: P + 'q' });
      tx.clear({ prefix: P + 'n' });
      tx.increment(P + 'o', 5);
      equal(await tx.multiGet([P + 'n', P + 'o', P + 'p']), [undefined, '5', undefined]);
      await fill('m'); // no conflict, because the transaction has not read it
      return names(new Map(await tx.scan({ prefix: P, limit: 3 })).keys());
    });
    equal([refilled, await stored(), await store.get(P + 'o')], ['cox', 'cox', '5']);
    await fails(
      TypeError,
      store.transact((tx) => tx.clear({ start: P })),
    );
    const longest = A.padEnd(64 << 10, 'a');
    await store.put(longest, '1');
    await store.transact(async (tx) => tx.delete((await tx.scan({ prefix: P, limit: 1 }))[0][0]));
    equal(await store.exists(longest, { level: 'session' }), false);
  },

  async contention() {
    async function move(tx) {
      tx.put(A, `${Number((await tx.get(A)) ?? 0) - 1}`);
      tx.put(Z, `${Number((await tx.get(Z)) ?? 0) + 1}`);
    }
    await parallel(40, () => store.transact(move));
    equal([await store.get(A), await store.get(Z)], ['-40', '40']);
  },

  async watches() {
    const range = { start: P, end: P + 'm' };
    const version = await store.put(A, '');
    // Until the replica has applied the put, it comes as a change.
    await until(async () => {
      for await (const change of await connect().watch({ prefix: A, snapshot: true })) {
        if (change.version !== version) continue;
        equal([change.key, change.value], [A, '']);
        return change.type === 'entry';
      }
    });
    const first = await store.watch(range);
    await store.transact((tx) => [tx.delete(A), tx.put(B, '1', { ttlMillis: 10 })]);
    await until(async () => (await next(first)).type === 'delete');
    equal(await store.get(A, { level: 'session' }), undefined);
    const watch = await store.watch({ ...range, cursor: first.cursor });
    await until(async () => (await next(watch)).key === B);
    equal((await next(watch)).type, 'expired');
    await store.clear({ prefix: A });
    const change = await next(watch);
    equal([change.type, change.affects(A + '1'), change.affects(B)], ['range_delete', true, false]);
    equal(await stored({ level: 'session' }), '');
    await fails('INVALID_CURSOR', store.watch({ prefix: P, cursor: Buffer.from('nonsense') }));
  },

  async locks() {
    const first = await store.lock(A, LONG);
    const message = new RegExp(`held by process ${process.pid} on ${hostname()} since `);
    await fails({ reason: 'LOCK_BUSY', message }, store.lock(A, { waitMillis: 100 }));
    assert((await ask('list_locks_in_java')).includes(`${A}:${process.pid};`));
    await store.lock(B, LONG); // another key, because a cancelled wait may still take it briefly
    await fails({ name: 'TimeoutError' }, store.lock(B, { signal: AbortSignal.timeout(100) }));
    await store.transact((tx) => tx.put(Z, '1'), { lock: first });
    await first.release();
    equal([first.held, first.signal.aborted, await store.exists(A)], [false, false, false]);
    // A slow machine may lose the lock instead of renewing it.
    await until(async () => {
      const watch = await store.watch({ prefix: A });
      const lock = await store.lock(A, { ttlMillis: 2000 });
      assert(lock.token > first.token);
      lock.signal.addEventListener('abort', () => watch.close());
      await parallel(5, () => watch.next());
      const { held } = lock;
      await store.delete(A);
      await until(() => lock.signal.aborted);
      return held;
    });
  },

  async shared_with_java() {
    await ask('lock_in_java');
    const busy = { reason: 'LOCK_BUSY', message: new RegExp(` on ${hostname()} since `) };
    await fails(busy, store.lock('shared/lock', { waitMillis: 0 }));
    await ask('unlock_in_java');
    await parallel(5, async () => {
      const lock = await store.lock('shared/lock', LONG);
      await store.put('shared/count', `${Number(await store.get('shared/count')) + 1}`);
      await lock.release();
    });
    equal(100 + 5 * (await ask('meet')), await store.increment('shared/count', 0));
  },

  async paused_holder() {
    const lock = await store.lock(P + 'lock', { ttlMillis: 2000 });
    await ask('take_locks_from_paused_holders');
    assert(!lock.held && BigInt(await store.get(P + 'token')) > lock.token);
    await until(() => lock.signal.aborted);
    await fails(
      'LOCK_LOST',
      store.transact((tx) => tx.put(Z, '1'), { lock }),
    );
    equal(await store.exists(Z), false);
  },

  async lost_response() {
    let lossy = connect([process.env.LOSSY_PROXY, ENDPOINTS[1]]);
    await lossy.transact((tx) => [tx.increment(Z), tx.put(A, 'lose-the-response')]);
    equal(await store.get(Z), '1');
    lossy = connect(process.env.LOSSY_PROXY);
    const failed = fails('CLIENT_CLOSED', lossy.put(B, 'lose-the-response'), 'UNKNOWN');
    await until(() => store.exists(B));
    await lossy.close();
    await failed;
  },

  async unreachable() {
    const alone = connect(process.env.CLOSED_PORT, { timeoutMillis: 300 });
    await parallel(200, () => fails('UNREACHABLE DEADLINE_EXCEEDED', alone.increment(A)));
    await fails('UNREACHABLE DEADLINE_EXCEEDED', alone.watch());
    equal(await connect([process.env.CLOSED_PORT, ...ENDPOINTS]).increment(A), 1);
  },

  async overload() {
    const patient = connect(process.env.OVERLOADED_NODE);
    // Retries that succeed cost nothing.
    for (let i = 0; i < 8; i++) assert(!(await patient.get(`${P}burst${i}`)));
    const hasty = connect(process.env.OVERLOADED_NODE, { timeoutMillis: 1000 });
    const refusal = (key) => hasty.get(key).then(assert.fail, (error) => error.message);
    for (let i = 0; !(await refusal(`${P}key${i}`)).endsWith('Attempt 1.'); i++) assert(i < 20);
  },

  /** A burst of promises, a reused buffer, a blocked event loop, and `require`. */
  async runtime() {
    equal(new Set(await parallel(400, () => store.increment(A))).size, 400);
    const lock = await store.lock(B, { ttlMillis: 2000 });
    const buffer = Buffer.from('old');
    const put = store.put(Z, buffer);
    buffer.write('new');
    while (lock.held) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    await put;
    await until(() => lock.signal.aborted);
    equal([await store.get(A), await store.get(Z)], ['400', 'old']);
    assert(createRequire(import.meta.url)('cairn-client').connect);
  },

  async close() {
    const other = connect();
    const lock = await other.lock(A, LONG);
    const changes = names(await other.watch({ prefix: Z }));
    await store.lock(B, LONG);
    const waiter = other.lock(B).catch((error) => error.reason);
    await next(other.scan({ prefix: P }));
    await other.close();
    await changes;
    equal(await waiter, 'CLIENT_CLOSED');
    equal([lock.signal.aborted, await store.exists(A)], [true, false]);
    await fails('CLIENT_CLOSED', other.get(A));
    await other.close();
  },

  async hung_node() {
    await ask('lead_on_first_node');
    await countThrough(store, 'pause_first_node');
    equal(await connect().increment(A), 1);
  },

  async cut_off_behind_balancer() {
    await ask('balance_to_first_node');
    const [busy, idle] = [connect(process.env.BALANCER), connect(process.env.BALANCER)];
    const change = next(await idle.watch({ prefix: A }));
    await countThrough(busy, 'cut_off_first_node');
    await busy.put(A, '1');
    equal((await change).value, '1');
    await Promise.all([busy.close(), idle.close()]);
  },

  async killed_leader() {
    const letters = 'abcdefghijklmnopqrstuvwx';
    await fill(letters, Buffer.alloc(300_000));
    await ask('lead_on_first_node');
    const lock = await store.lock('locks/' + P, LONG);
    const scan = connect().scan({ prefix: P, limit: 23 });
    equal((await next(scan)).key, A);
    await countThrough(store, 'split_counters', 'kill_first_node');
    equal([await names(scan), lock.held], [letters.slice(1, 23), true]);
  },
};

await scenarios[process.argv[2]]();
await store.close();
