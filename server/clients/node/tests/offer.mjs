// Starts calls at a fixed rate, and prints how many succeeded in time in each second.
import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'cairn-client';

const timeoutMillis = 1000;
const [rate, seconds, keys, valueBytes] = process.argv.slice(3).map(Number);
const value = randomBytes(valueBytes);
const bySecond = Array(seconds).fill(0);
const store = connect({ timeoutMillis });
const call = (key) => (process.argv[2] === 'get' ? store.binary.get(key) : store.put(key, value));

const began = performance.now();
for (let number = 0; number < rate * seconds; number++) {
  const due = (1000 * number) / rate;
  while (began + due > performance.now()) await sleep(1);
  const count = () => {
    const now = performance.now() - began;
    if (now < Math.min(due + timeoutMillis, 1000 * seconds)) bySecond[Math.floor(now / 1000)]++;
  };
  call(`${randomInt(keys)}`).then(count, () => {});
}
await store.close();
console.log(bySecond.join(' '));
