// What the tests share.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { CairnError, connect as connectWith } from 'cairn-client';

export const P = process.env.PREFIX; // a new shard starts at P + 'm'
export const ENDPOINTS = process.env.CAIRN_ENDPOINTS?.split(',');
export const FILES = process.env.CREDENTIALS;
export const OPS = { tlsCertificate: FILES + 'ops.crt', tlsKey: FILES + 'ops.key' };

export const equal = assert.deepEqual;
export const connect = (endpoints, options) =>
  connectWith({ endpoints, timeoutMillis: 100_000, ...options });
export const secured = (options) =>
  connect(process.env.SECURED_NODE, { tlsCa: FILES + 'node.crt', ...options });
export const parallel = (length, work) => Promise.all(Array.from({ length }, (_, i) => work(i)));
export const next = async (iterator) => (await iterator.next()).value;

export async function ask(action) {
  console.log(action);
  const [line] = await once(process.stdin.ref(), 'data');
  process.stdin.unref();
  return line.toString();
}

/** `expected` is a type of error, or reasons separated by spaces. */
export function fails(expected, promise, outcome = 'NOT_APPLIED') {
  const matches = (error) =>
    error instanceof CairnError &&
    expected.split(' ').includes(error.reason) &&
    error.outcome === outcome;
  return assert.rejects(promise, typeof expected === 'string' ? matches : expected);
}

export async function until(condition) {
  while (!(await condition())) await sleep(20); // run.py limits the time
}

/** For the two calls that a change of leader may fail. */
export function repeated(call, retries = 5) {
  return retries === 0 ? call() : call().catch(() => repeated(call, retries - 1));
}

export async function names(items) {
  let all = '';
  for await (const item of items) all += (item.key ?? item).replace(P, '');
  return all;
}

/** Increments in 16 loops during the faults. Counters and a watch must show each once. */
export async function countThrough(store, ...faults) {
  const keys = [0, 1, 2, 3].map((number) => `counters/${number}/${P}`);
  const confirmed = [];
  let stopped = false;
  const watched = follow(await store.watch({ prefix: 'counters/' }), keys);
  const workers = parallel(16, async (number) => {
    while (!stopped) {
      if (number === 0) {
        await store.transact((tx) => keys.forEach((key) => tx.increment(key)));
        confirmed.push(...keys);
      } else {
        await store.increment(keys[number % 4]);
        confirmed.push(keys[number % 4]);
      }
    }
  });
  const progress = (goal = confirmed.length + 100) => until(() => confirmed.length > goal);
  for (const fault of faults) {
    await progress();
    await ask(fault);
  }
  await progress();
  stopped = true;
  await workers;
  const expected = keys.map((key) => confirmed.filter((each) => each === key).length);
  equal(await parallel(4, (i) => store.get(keys[i], { level: 'session' })), expected.map(String));
  await parallel(4, (i) => store.delete(keys[i]));
  equal(await watched, expected);
}

async function follow(watch, keys) {
  const seen = keys.map(() => 0);
  let ended = 0;
  for await (const { type, key, value } of watch) {
    if (!keys.includes(key)) continue;
    if (type === 'put') equal(value, `${++seen[keys.indexOf(key)]}`);
    else if (++ended === keys.length) return seen;
  }
}
