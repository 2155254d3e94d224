// A web application with sessions, a rate limit and watched settings. See docs/use/nodejs.md.
//
//   node app.mjs 8080
//   curl -H "X-Session: $(curl -s -X POST localhost:8080/login/ada)" localhost:8080
//   cairn put settings/limit 3
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'cairn-client';

const SESSION_MILLIS = 30 * 60_000;
const store = connect({ timeoutMillis: 60_000 });
let settings;

async function loadSettings() {
  const loaded = new Map();
  for await (const { key, value } of store.scan({ prefix: 'settings/' })) loaded.set(key, value);
  settings = loaded;
}

async function followSettings() {
  const watch = await store.watch({ prefix: 'settings/' });
  try {
    await loadSettings(); // after the watch has begun, so that no change is missed
    while (!(await watch.next()).done) await loadSettings();
  } finally {
    watch.close();
  }
}

async function respond({ method, url, headers }) {
  if (method === 'POST' && url.startsWith('/login/')) {
    const session = randomUUID(); // a real application checks a password
    const user = url.slice('/login/'.length);
    await store.put(`sessions/${session}`, user, { ttlMillis: SESSION_MILLIS });
    return [200, session];
  }
  const sessionKey = `sessions/${headers['x-session']}`;
  const user = await store.get(sessionKey);
  if (user === undefined) return [401, 'Log in first.'];
  const requests = await store.increment(`rates/${user}`, 1, { ttlMillis: 60_000 });
  if (requests > Number(settings.get('settings/limit') ?? 100)) {
    return [429, 'Too many requests in one minute.'];
  }
  await store.setExpiry(sessionKey, SESSION_MILLIS);
  return [200, `Hello ${user}, this is visit ${await store.increment(`visits/${user}`)}`];
}

await loadSettings();
const server = createServer(async (request, response) => {
  const [status, text] = await respond(request).catch((error) => [503, error.reason]);
  response.writeHead(status, { 'Content-Type': 'text/plain' }).end(`${text}\n`);
});
server.listen(Number(process.argv[2]), '127.0.0.1', () => {
  console.log(`Listening on port ${server.address().port}`);
});
for (;;) {
  await followSettings().catch((error) => console.error(`The settings may be stale: ${error}`));
  await sleep(1000);
}
