// main.mjs MODULE...: runs the tests that the modules export. Standard output is for `ask`.
import { connect } from 'cairn-client';

const client = connect({ timeoutMillis: 100_000 });
try {
  for (const module of process.argv.slice(2)) {
    for (const [name, test] of Object.entries((await import(`./${module}.mjs`)).default)) {
      await test(client).catch((cause) => {
        throw new Error(`${module}: ${name}`, { cause });
      });
    }
  }
} finally {
  await client.close();
}
