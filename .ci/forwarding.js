// The load of .ci/forwarding: node forwarding.js HOST:PORT PROTO_FOLDER. It prints a line for each round of calls, and
// ends at the first failed call or wrong answer. On SIGTERM it checks the counters and the watch.
'use strict';
const assert = require('node:assert');
const { once } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

const [address, protos] = process.argv.slice(2);
const files = loader.loadSync(['cairn/v1/kv.proto', 'cairn/v1/feed.proto'], { includeDirs: [protos], longs: Number });
const { cairn } = grpc.loadPackageDefinition(files);
const kv = new cairn.v1.Kv(address, grpc.credentials.createInsecure());
const feed = new cairn.v1.ChangeFeed(address, grpc.credentials.createInsecure());

const WORKERS = 8;
const names = Array.from({ length: 24 }, (_, shard) => String(shard).padStart(2, '0'));
const counters = names.map((name) => `${name}/count`);
const counted = new Map(counters.map((key) => [key, 0]));
const watched = new Map(counted);
const anyOf = (list) => list[Math.floor(Math.random() * list.length)];
const bytes = (text) => Buffer.from(text);
const deadline = () => ({ deadline: Date.now() + 15000 });
let calls = 0;
let slowest = 0;
let stopping = false;

async function timed(work) {
  const began = Date.now();
  const answer = await work();
  calls++;
  slowest = Math.max(slowest, Date.now() - began);
  return answer;
}

const call = (method, request) => timed(() => new Promise((resolve, reject) =>
  kv[method](request, deadline(), (error, answer) => (error ? reject(error) : resolve(answer)))));

const scan = (method, field) => timed(async () => {
  const all = [];
  for await (const chunk of kv[method]({}, deadline())) all.push(...(chunk[field] ?? []));
  return all;
});

async function work(worker) {
  for (let round = 1; !stopping; round++) {
    const counter = anyOf(counters);
    await call('Increment', { key: bytes(counter), delta: 1 });
    counted.set(counter, counted.get(counter) + 1);

    const key = bytes(`${anyOf(names)}/key${worker}`);
    const { version } = await call('Put', { key, value: bytes(`${round}`) });
    assert.strictEqual((await call('Get', { key })).value.version, version);
    assert(!(await call('Delete', { key, condition: { version } })).notMet);
    assert(!(await call('Exists', { key })).exists);

    const pair = [`0${worker}/pair`, `1${worker}/pair`].map(bytes);
    await call('Txn', { writes: pair.map((each) => ({ increment: { key: each, delta: 1 } })) });
    const { values } = await call('MultiGet', { keys: pair });
    assert.deepStrictEqual(values.map((each) => Number(each.value.data)), [round, round]);

    if (round % 20 === 0) {
      const keys = worker % 2 ? await scan('Keys', 'keys') : (await scan('Scan', 'entries')).map((entry) => entry.key);
      assert.deepStrictEqual(keys.map(String).filter((each) => each.endsWith('/count')), counters);
    }
    console.log(worker, round);
  }
}

function onChange({ key, value }) {
  if (watched.has(String(key))) {
    watched.set(String(key), watched.get(String(key)) + 1);
    assert.strictEqual(Number(value.data), watched.get(String(key)), `the watch of ${key}`);
  }
}

async function main() {
  process.on('SIGTERM', () => (stopping = true));
  for (const key of counters) await call('Put', { key: bytes(key), value: bytes('0') });
  const watch = feed.Watch({}).on('data', ({ changes = [] }) => changes.forEach(onChange));
  await once(watch, 'data');
  await Promise.all(Array.from({ length: WORKERS }, (_, worker) => work(worker)));

  const { values } = await call('MultiGet', { keys: counters.map(bytes) });
  assert.deepStrictEqual(values.map((each) => Number(each.value.data)), [...counted.values()]);
  for (let i = 0; i < 600 && counters.some((key) => watched.get(key) < counted.get(key)); i++) await sleep(100);
  assert.deepStrictEqual(watched, counted);
  await call('Clear', { range: { start: Buffer.of(0) } });
  assert.deepStrictEqual(await scan('Keys', 'keys'), []);
  const increments = [...counted.values()].reduce((sum, count) => sum + count);
  console.error(`${calls} calls, none failed, the slowest took ${slowest} ms. ${increments} increments counted and watched.`);
  process.exit(0);
}
main();
