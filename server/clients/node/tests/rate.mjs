// Compares the client's rate with that of a proto-loader stub, each with 64 calls in flight.
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import { connect } from 'cairn-client';

const requireAsClient = createRequire(createRequire(import.meta.url).resolve('cairn-client'));
const grpc = requireAsClient('@grpc/grpc-js');
const protos = requireAsClient('@grpc/proto-loader').loadSync('cairn/v1/kv.proto', {
  includeDirs: [process.argv[2]],
});
const { Kv } = grpc.loadPackageDefinition(protos).cairn.v1;
const stub = new Kv(process.env.CAIRN_ENDPOINTS, grpc.credentials.createInsecure());
const [put, get] = [stub.Put, stub.Get].map((method) => promisify(method.bind(stub)));
const store = connect();
const value = Buffer.alloc(100);

async function rate(call) {
  const began = performance.now();
  let count = 0;
  const loops = Array.from({ length: 64 }, async (_, number) => {
    for (; performance.now() < began + 500; count++) await call(Buffer.from(`rate/${number}`));
  });
  await Promise.all(loops);
  return (1000 * count) / (performance.now() - began);
}

async function compare(name, client, bare) {
  const rounds = [];
  while (rounds.length < 10) rounds.push([await rate(client), await rate(bare)]);
  const median = (of) =>
    rounds
      .slice(3)
      .map(of)
      .sort((a, b) => a - b)[3];
  const [ours, theirs] = [0, 1].map((side) => median((round) => round[side]).toFixed());
  console.log(
    `${name}: client ${ours}/s, stub ${theirs}/s, ratio ${median(([a, b]) => a / b).toFixed(2)}`,
  );
}

await compare(
  'put',
  (key) => store.put(key, value),
  (key) => put({ key, value }),
);
await compare(
  'get',
  (key) => store.get(key),
  (key) => get({ key }),
);
