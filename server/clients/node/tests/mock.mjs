// Stand-ins for nodes and a load balancer, which run in the test's process.
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { connect as connectSocket, createServer } from 'node:net';
import { promisify } from 'node:util';

const requireAsClient = createRequire(createRequire(import.meta.url).resolve('cairn-client'));
const grpc = requireAsClient('@grpc/grpc-js');
const loader = requireAsClient('@grpc/proto-loader');
const files = ['kv', 'cluster', 'feed'].map((name) => `cairn/v1/${name}.proto`);
const services = loader.loadSync([...files, 'grpc/health/v1/health.proto'], {
  includeDirs: [process.env.PROTOS],
  longs: String,
  defaults: true,
  oneofs: true,
});

const header = { clusterId: 'mock', shard: 1, epoch: 1, offset: 1 };
export const VERSION = 2n ** 62n + 1n;
export const NEVER = new Promise(() => {});

export function refusal(reason, outcome = 'NOT_APPLIED') {
  const metadata = grpc.Metadata.fromHttp2Headers({
    'cairn-reason': reason,
    'cairn-outcome': outcome,
  });
  return { code: grpc.status.UNAVAILABLE, details: reason, metadata };
}

/** Replace a method to change its answer. A get returns the node's name, and writes store nothing. */
export class Node {
  /** The method and the request of each gRPC call. */
  calls = [];
  /** The same, and those of each operation of a pipeline. */
  operations = [];
  pipelines = new Set();
  /** The number of messages that pipelines have brought. */
  messages = 0;
  maxUnansweredBytes = 8 << 20;
  watches = new Set();
  isServing = true;
  capabilities = ['SET_EXPIRY', 'PAGES'];
  limits = { maxKeyBytes: 8, maxKeysPerRequest: 1000, maxMessageBytes: 4 << 20 };

  static async start(test, name = 'node', maxCalls = 4096) {
    const node = Object.assign(new Node(), { name });
    node.limits.maxCallsPerConnection = maxCalls;
    node.server = new grpc.Server({ 'grpc.max_concurrent_streams': maxCalls });
    for (const service of ['cairn.v1.Kv', 'cairn.v1.Cluster', 'cairn.v1.ChangeFeed']) {
      node.#offer(services[service]);
    }
    node.#offer(services['grpc.health.v1.Health']);
    const bind = promisify(node.server.bindAsync.bind(node.server));
    node.port = await bind('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
    node.address = `127.0.0.1:${node.port}`;
    test.after(() => node.server.forceShutdown());
    return node;
  }

  #offer(service) {
    const handle = (method) => async (call, respond) => {
      this.calls.push({ method, request: call.request });
      this.operations.push(this.calls.at(-1));
      try {
        const response = await this[method](call.request, call);
        respond?.(null, { header, ...response });
      } catch (error) {
        if (respond) respond(error);
        else call.emit('error', error);
      }
    };
    const handlers = Object.keys(service).map((method) => [method, handle(method)]);
    this.server.addService(service, Object.fromEntries(handlers));
  }

  requests(method) {
    return this.operations.filter((call) => call.method === method).map((call) => call.request);
  }

  /** Like a node that has lost its peers, it still answers eventual reads and sends heartbeats. */
  cutOff() {
    this.isServing = false;
    this.Put = () => Promise.reject(refusal('NOT_LEADER'));
  }

  Check({ service }) {
    return { status: this.isServing || service !== 'servez' ? 'SERVING' : 'NOT_SERVING' };
  }

  Describe() {
    const shards = [
      { shard: 1, epoch: 1 },
      { shard: 2, epoch: 1, start: Buffer.from('x') },
    ];
    return { capabilities: this.capabilities, shards, limits: this.limits };
  }

  Get() {
    return { value: { data: Buffer.from(this.name), version: `${VERSION}` } };
  }

  MultiGet({ keys }) {
    return { values: keys.map(() => this.Get()) };
  }

  Exists() {}

  Put() {
    return { version: `${VERSION}` };
  }

  Delete() {}

  Increment({ delta }) {
    return { value: delta };
  }

  Txn() {}

  /** Finds the start of the range. */
  Scan({ range }, call) {
    call.write({ header, entries: [{ key: range.start, value: {} }] });
    call.end();
  }

  Page({ range }) {
    return { entries: [{ key: range.start, value: {} }] };
  }

  /** Each watch gets one change from each node, whose key is the node's name. */
  Watch({ cursor: given }, call) {
    const cursor = Buffer.from(`${given} ${this.name}`);
    call.write({ cursor });
    call.write({ cursor, changes: [{ type: 1, key: Buffer.from(this.name), value: {} }] });
    const heartbeats = setInterval(() => call.write({ cursor }), 250).unref();
    this.watches.add(call);
    call.on('cancelled', () => {
      clearInterval(heartbeats);
      this.watches.delete(call);
    });
  }

  Pipeline(_, call) {
    call.write({ limits: { maxUnansweredBytes: this.maxUnansweredBytes } });
    const answer = async ({ id, timeoutMillis, request: field, [field]: request }) => {
      const method = field[0].toUpperCase() + field.slice(1);
      const deadline = Date.now() + timeoutMillis;
      this.operations.push({ method, request });
      try {
        const response = await this[method](request, { getDeadline: () => deadline });
        call.write({ answers: [{ id, [field]: { header, ...response } }] });
      } catch (error) {
        call.write({ answers: [{ id, failure: failureOf(error) }] });
      }
    };
    const answers = [];
    this.pipelines.add(call);
    call.on('cancelled', () => this.pipelines.delete(call));
    call.on('data', ({ operations }) => {
      this.messages++;
      answers.push(...operations.map(answer));
    });
    call.on('end', () => Promise.all(answers).then(() => call.end()));
  }
}

/** Returns a refusal as a pipeline carries it. Both details have their content in field 1. */
function failureOf({ code, details: message, metadata }) {
  const [reason] = metadata.get('cairn-reason');
  const outcome = metadata.get('cairn-outcome')[0] === 'NOT_APPLIED' ? 1 : 3;
  const details = [
    ['google.rpc.ErrorInfo', Buffer.from([10, reason.length, ...Buffer.from(reason)])],
    ['cairn.v1.WriteFailure', Buffer.of(8, outcome)],
  ].map(([type, value]) => ({ type_url: `type.googleapis.com/${type}`, value }));
  return { code, message, details };
}

/** Forwards each new connection to `node`, and holds it while there is none. */
export class Balancer {
  sockets = [];

  static async start(test, node) {
    const balancer = Object.assign(new Balancer(), { node });
    const server = createServer((socket) => {
      balancer.sockets.push(socket.on('error', () => {}));
      if (balancer.node) balancer.forward(socket, balancer.node);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    balancer.address = `127.0.0.1:${server.address().port}`;
    test.after(() => {
      server.close();
      for (const socket of balancer.sockets) socket.destroy();
    });
    return balancer;
  }

  forward(socket, node) {
    const upstream = connectSocket(node.port, '127.0.0.1').on('error', () => socket.destroy());
    socket.on('close', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  }
}
