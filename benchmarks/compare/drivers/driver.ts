// Times Cairn's client or node-redis for `run interfaces`. The harness' Client.java defines the
// commands, and its Target.java the features.
//
//   node driver.ts cairn|valkey ''|tls=CA_FILE ENDPOINTS DATA_FOLDER
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { createClient, RESP_TYPES, WatchError } from 'redis';
import redis from 'redis/package.json' with { type: 'json' };
import { connect } from '../../../server/clients/node/dist/index.js';

type Entry = [key: string, value: Buffer];

/** Makes one call for the lane with this number, and returns whether its result was right. */
type Call = (lane: number) => Promise<boolean>;

interface Store {
  version: string;
  open(feature: string, lanes: number): Promise<Call>;
}

const [product, variant = '', endpoints = '', folder] = process.argv.slice(2);
const authority = variant.startsWith('tls=') ? variant.slice('tls='.length) : undefined;
let entries: Entry[] = [];
let opened = new AsyncDisposableStack();

function read(dataset: string): Entry[] {
  const [count = 0, valueBytes = 0] = dataset.split(',').map(Number);
  const file = readFileSync(`${folder}/${dataset}`);
  const size = file.length / count;
  return Array.from({ length: count }, (_, i) => {
    const end = (i + 1) * size;
    return [
      file.toString('latin1', i * size, end - valueBytes),
      file.subarray(end - valueBytes, end),
    ];
  });
}

const below = (end: number) => Math.floor(Math.random() * end);
const any = () => entries[below(entries.length)]!;
const keys = (some: Entry[]) => some.map(([key]) => key);
const isValue = (value: Buffer, found: unknown) => found instanceof Buffer && value.equals(found);
const haveValues = (some: Entry[], found: unknown[]) =>
  found.length === some.length && some.every(([, value], i) => isValue(value, found[i]));

function some(count: number): Entry[] {
  const chosen = new Set<Entry>();
  while (chosen.size < count) chosen.add(any());
  return [...chosen];
}

function single(call: (key: string, value: Buffer) => Promise<boolean>): Call {
  return () => call(...any());
}

function multiGet(call: (keys: string[]) => Promise<unknown[]>): Call {
  return async () => {
    const chosen = some(100);
    return haveValues(chosen, await call(keys(chosen)));
  };
}

async function cairn(): Promise<Store> {
  const newClient = () => connect({ endpoints, tlsCa: authority }).binary;
  const text = connect({ endpoints, tlsCa: authority });
  const store = text.binary;
  const competitors: (typeof store)[] = [];
  await store.get('ready');

  const scan = (limit: number) => async () => {
    const first = below(entries.length - limit + 1);
    const expected = entries.slice(first, first + limit);
    const found = await Array.fromAsync(store.scan({ start: expected[0]![0], limit }));
    return haveValues(
      expected,
      found.map(({ value }) => value),
    );
  };

  async function open(feature: string, lanes: number): Promise<Call> {
    switch (feature) {
      case 'get':
        return single(async (key, value) => isValue(value, await store.get(key)));
      case 'put':
        return single(async (key, value) => (await store.put(key, value)) !== undefined);
      case 'multi-get':
        return multiGet((keys) => store.multiGet(keys));
      case 'put-all':
        return () => store.putAll(entries).then(() => true);
      case 'increment':
        return single(async (key) => (await store.increment(`z${key}`)) > 0);
      case 'bounded-increment':
        return single(
          async (key) => (await store.tryIncrement(`z${key}`, 1, { max: 1e9 })).applied,
        );
      case 'page':
        return scan(10);
      case 'scan':
        return scan(1000);
      case 'transact':
        return () => {
          const two = some(2);
          return store.transact(async (tx) => {
            const found = await tx.multiGet(keys(two));
            for (const [key, value] of two) tx.put(key, value);
            return haveValues(two, found);
          });
        };
      case 'session-read': {
        const { CairnSessionStore } =
          await import('../../../server/clients/node/dist/express-session.js');
        const sessions = new CairnSessionStore(text);
        const session = { cookie: { originalMaxAge: null }, user: any()[1].toString('base64') };
        const id = crypto.randomUUID();
        await promisify((done: (error?: unknown) => void) => sessions.set(id, session, done))();
        const get = promisify(sessions.get.bind(sessions));
        return async () => ((await get(id)) as typeof session | null)?.user === session.user;
      }
      case 'lock': {
        while (competitors.length < lanes) competitors.push(newClient());
        let lastToken = 0n;
        return async (lane) => {
          const lock = await competitors[lane]!.lock('locks/node');
          const isInOrder = lock.token > lastToken;
          lastToken = lock.token;
          await lock.release();
          return isInOrder;
        };
      }
      case 'watch': {
        const watch = await store.watch({ prefix: 'watched' });
        opened.defer(() => watch.close());
        return single(async (_, value) => {
          await store.put('watched', value);
          return isValue(value, (await watch.next()).value?.value);
        });
      }
      default:
        throw new Error(`there is no feature ${feature}`);
    }
  }
  return { version: `Node.js ${process.versions.node}`, open };
}

/** node-redis is faster than iovalkey, with and without that client's automatic pipelining. */
async function valkey(): Promise<Store> {
  const newClient = async () => {
    const client = await createClient({
      url: `${authority ? 'rediss' : 'redis'}://${endpoints.split(',')[0]}`,
      socket: authority ? { tls: true, ca: readFileSync(authority) } : {},
      commandOptions: { timeout: undefined }, // a timer for each command would cost much
    }).connect();
    return client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
  };
  const store = await newClient();
  const connections = [store];

  async function transact(connection: typeof store, two: Entry[]): Promise<boolean> {
    const [, found] = await Promise.all([connection.watch(keys(two)), connection.mGet(keys(two))]);
    try {
      await connection.multi().mSet(two).exec();
      return haveValues(two, found);
    } catch (error) {
      if (error instanceof WatchError) return transact(connection, two);
      throw error;
    }
  }

  async function open(feature: string, lanes: number): Promise<Call> {
    switch (feature) {
      case 'get':
        return single(async (key, value) => isValue(value, await store.get(key)));
      case 'put':
        return single(async (key, value) => (await store.set(key, value)) === 'OK');
      case 'multi-get':
        return multiGet((keys) => store.mGet(keys));
      case 'put-all':
        return async () => {
          const sent = [];
          for (let i = 0; i < entries.length; i += 1000) {
            sent.push(store.mSet(entries.slice(i, i + 1000)));
          }
          return (await Promise.all(sent)).every((said) => said === 'OK');
        };
      case 'transact':
        while (connections.length < lanes) connections.push(await newClient());
        return (lane) => transact(connections[lane]!, some(2));
      default:
        throw new Error(`there is no feature ${feature}`);
    }
  }
  return { version: `node-redis ${redis.version}`, open };
}

/** Repeats the call in each lane, at least once. A lane ends at its first failure. */
async function time(call: Call, lanes: number, millis: number): Promise<string> {
  const latencies: number[] = [];
  const began = performance.now();
  const outcomes = await Promise.allSettled(
    Array.from({ length: lanes }, async (_, lane) => {
      let now = performance.now();
      do {
        const before = now;
        if (!(await call(lane))) throw new Error('a call has a wrong result');
        now = performance.now();
        latencies.push(now - before);
      } while (now < began + millis);
    }),
  );
  const seconds = (performance.now() - began) / 1000;
  const failures = outcomes.filter((outcome) => outcome.status === 'rejected');
  if (failures[0]) console.error(failures[0].reason);
  const sorted = Float64Array.from(latencies).sort();
  const micros = [0.5, 0.99, 0.999].map((p) => 1000 * (sorted[Math.floor(p * sorted.length)] ?? 0));
  return [sorted.length, seconds, ...micros, failures.length].join(' ');
}

const store = await (product === 'cairn' ? cairn() : valkey());
const datasets = new Map<string, Entry[]>();
let load: [call: Call, lanes: number] | undefined;
for await (const line of createInterface({ input: process.stdin })) {
  const [command, argument = '', lanes, dataset = ''] = line.split(' ');
  let answer = 'done';
  if (command === 'version') {
    answer = store.version;
  } else if (command === 'open') {
    entries = datasets.getOrInsertComputed(dataset, read);
    opened = new AsyncDisposableStack();
    load = [await store.open(argument, Number(lanes)), Number(lanes)];
  } else if (command === 'time' && load) {
    answer = await time(...load, Number(argument));
  } else if (command === 'close') {
    await opened.disposeAsync();
  } else if (command !== 'ready') {
    throw new Error(`unknown command: ${line}`);
  }
  console.log(`@ ${answer}`);
}
process.exit();
