// Runs server/clients/tests/table.json, which explains its own words.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PutAllError, Tuple } from 'cairn-client';
import { connect, equal, fails, next, P, until } from './support.mjs';

const FILL = Array.from({ length: 5000 }, (_, i) => `~${i}=`);
const NO_PAIRS = { NULL: null, TEXT: 'ab', TRIPLE: [P, '1', '2'], RECORD: { key: P, value: '1' } };
const VALUES = { NULL: null, LARGE: Buffer.alloc((1 << 20) + 1) };

export async function runTable(store) {
  const table = JSON.parse(readFileSync(process.env.TABLE, 'utf8'));
  for (const [part, play] of Object.entries({ bulk, transactions, scans })) {
    for (const row of table[part]) {
      await store.clear({ prefix: P });
      await play(store, row);
    }
  }
}

/** Checks the vectors of tuples.json, which lies beside the table. */
export async function runTuples(store) {
  const file = join(dirname(process.env.TABLE), 'tuples.json');
  const { tuples, notTuples, notParts } = JSON.parse(readFileSync(file, 'utf8'));
  const hex = (text) => Buffer.from(text, 'hex');
  const partOf = ({ text, bytes, int }) => text ?? (int ? BigInt(int) : hex(bytes));
  for (const { parts, packed, form } of tuples) {
    const tuple = Tuple.of(...parts.map(partOf));
    equal([tuple.pack(), `${tuple}`, Tuple.unpack(hex(packed))], [hex(packed), form, tuple]);
  }
  for (const { packed, why } of notTuples)
    assert.throws(() => Tuple.unpack(hex(packed)), RangeError, why);
  for (const part of [...notParts.map(partOf), 1.5, 2 ** 53, null, undefined, true, ['a']])
    assert.throws(() => Tuple.of(part), /tuple|64 bits/);

  const keys = tuples.map(({ parts }) => Tuple.of(P, ...parts.map(partOf)));
  const watch = await store.watch({ prefix: Tuple.of(P) });
  await store.putAll(keys.toReversed().map((key) => [key, '1']));
  equal(await Array.fromAsync(store.keys({ prefix: Tuple.of(P) })), keys);
  const prefix = Tuple.of(P, 'a');
  const within = keys.filter(({ parts }) => parts[1] === 'a');
  const page = await Array.fromAsync(store.scan({ prefix, after: prefix, limit: 1000 }));
  equal(
    page.map(({ key }) => key),
    within.slice(1),
  );
  equal(
    await store.transact((tx) => tx.scan({ prefix })),
    within.map((key) => [key, '1']),
  );
  equal((await store.getEntry(prefix)).key, prefix);
  await store.clear({ prefix });
  await until(async () => {
    const { type, key } = await next(watch);
    equal(key.parts[0], P);
    return type === 'range_delete';
  });
  watch.close();
  await store.put(Buffer.concat([prefix.pack(), Buffer.from('text')]), '');
  await fails('NOT_A_TUPLE', store.keys({ prefix }).next());
  await fails(TypeError, store.clear({ prefix: Tuple.of() }));
  await fails(TypeError, store.delete([P, 'a']));
}

/** Leaves out the entries of FILL. */
async function stored(store) {
  const all = [];
  for await (const { key, value } of store.scan({ start: P, end: P + '~' }))
    all.push(`${key.replace(P, '')}=${value}`);
  return all.join(' ');
}

/** Returns the table's word for it, and the error. */
async function ending(call) {
  try {
    await call;
    return ['done'];
  } catch (error) {
    if (error instanceof TypeError) return ['refused'];
    if (error instanceof RangeError) return ['thrown'];
    if (!(error instanceof PutAllError)) throw error;
    return [[...error.failures].map(([at, why]) => `${at}:${why.reason}`).join(' '), error];
  }
}

async function bulk(store, row) {
  const words = row.entries.split(' ').flatMap((word) => (word === 'FILL' ? FILL : word || []));
  const [ends, error] = await ending(putAll(words, row.reuses));
  if ('ends' in row) equal({ ...row, ends, stored: await stored(store) }, row);
  if ('repeated' in row) {
    const remaining = words.filter((_, at) => error.failures.has(at) || at >= error.entriesRead);
    await putAll(remaining.map((word) => word.replace('LARGE', 'fixed')));
    equal({ ...row, repeated: await stored(store) }, row);
  }
  if (row.entries.includes('FILL'))
    assert(!(await store.multiGet(FILL.map((word) => P + word.slice(0, -1)))).includes(undefined));
}

async function putAll(words, reuses) {
  const own = connect();
  async function* entries() {
    const buffer = Buffer.alloc(1);
    for (const word of words) {
      const [key, value = ''] = word.split('=');
      if (word === 'THROW') throw new RangeError();
      if (value === 'CLOSE') await own.close();
      buffer.write(value);
      if (word in NO_PAIRS) yield NO_PAIRS[word];
      else yield [key && P + key, reuses ? buffer : value in VALUES ? VALUES[value] : value];
    }
  }
  await own.putAll(entries()).finally(() => own.close());
}

async function scans(store, { own, found, stored: expected, ...options }) {
  const keys = ['a', 'b1', 'b2', 'b3', 'n', 'z'].map((key) => P + key);
  await store.putAll(keys.map((key) => [key, '1']));
  for (const name of ['prefix', 'start', 'end', 'after'])
    if (name in options) options[name] = P + options[name];
  const [pairs, seen] = await store.transact(async (tx) => {
    for (const [write, key] of own?.split(' ').map((step) => step.split(':')) ?? []) {
      if (write === 'put') tx.put(P + key, '2');
      else tx[write](write === 'clear' ? { prefix: P + key } : P + key);
    }
    return [await tx.scan(options), await tx.multiGet(keys)];
  });
  const wanted = found ? found.split(' ').map((key) => P + key) : [];
  const values = await store.multiGet(wanted);
  equal([options, pairs], [options, wanted.map((key, i) => [key, values[i]])]);
  equal(seen, await store.multiGet(keys));
  if (own) return equal(await stored(store), expected);
  // As a stream, and in pages.
  for (const each of [options, { limit: 1000, ...options }]) {
    equal([each, await Array.fromAsync(store.scan(each), ({ key }) => key)], [each, wanted]);
    equal([each, await Array.fromAsync(store.keys(each))], [each, wanted]);
  }
}

async function transactions(store, row) {
  let used, started;
  async function work(tx) {
    used = tx;
    const read = [];
    const restock = async () => tx.put(P + 'stock', (await tx.get(P + 'stock')) ?? '1');
    const steps = {
      put: () => tx.put(P + 'order', '1'),
      get: async () => read.push(await tx.get(P + 'order')),
      getNone: async () => read.push(...(await tx.multiGet([]))),
      start: () => void (started = restock()),
      join: () => started,
      throw: () => Promise.reject(new RangeError()),
      pairs: function* () {
        yield* read.entries();
      },
      later: () => (started = { sent: new Promise(() => {}) }),
      work: async function* () {
        yield restock();
      },
    };
    let result;
    for (const step of row.steps.split(' ')) result = await steps[step]();
    return result;
  }
  const [ends] = await ending(store.transact(work));
  await started; // a rejection would end a program that has dropped the promise
  equal({ ...row, ends, stored: await stored(store) }, row);
  if (!started) assert.throws(() => used.put(P + 'late', ''), /has ended/);
}
