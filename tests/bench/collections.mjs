// Measures one member with many collections: its requests, its memory, a restart after a kill, and a clean stop.
//
//   node tests/bench/collections.mjs [COLLECTIONS...]        BIN: the folder with the daemons (build)
import fs from 'node:fs';
import { initiate } from '../support/manual-cluster.mjs';
import { Server } from '../support/server.mjs';
import { concurrently, figure } from './mongodb/data.mjs';
import { startStopwatch } from './mongodb/processor-time.mjs';

const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100, 1000, 3000];
const CLIENTS = 8, REQUESTS = 6000, DOCUMENTS = Array.from({ length: 10 }, (_, i) => ({ _id: i, a: i, b: -i, n: 0 }));

/** Returns the elapsed seconds. @param {() => Promise<unknown>} action */
async function seconds(action) {
  const begin = performance.now();
  await action();
  return (performance.now() - begin) / 1000;
}

/** Returns the figures of one row. @param {Server} member @param {number} count */
async function measure(member, count) {
  await initiate([await member.launch()]);
  let client = await member.client();
  const collection = (/** @type {number} */ i) => client.db('tenants').collection(`c${i % count}`);
  const write = (/** @type {number} */ i) => collection(i).updateOne({ a: 1 }, { $inc: { n: 1 } });
  /** Returns the member's processor time for each call in milliseconds. @param {number} calls @param {(i: number) => Promise<unknown>} call */
  async function cost(calls, call) {
    const stop = startStopwatch(member.process.pid);
    await concurrently(calls, CLIENTS, async i => Number(Boolean(await call(i))));
    return await stop() / calls;
  }
  const create = await cost(count, async i => {
    await collection(i).createIndexes([{ key: { a: 1 } }, { key: { b: 1 } }]);
    await collection(i).insertMany(DOCUMENTS);
  });
  const read = await cost(REQUESTS, i => collection(i).findOne({ a: 1 })), update = await cost(REQUESTS, write);
  const megabytes = Number(/VmRSS:\s*(\d+)/.exec(fs.readFileSync(`/proc/${member.process.pid}/status`, 'utf8'))?.[1]) / 1024;
  await client.close();
  await member.stop('SIGKILL');
  const restart = await seconds(() => member.start());
  client = await member.client();
  await cost(count, write);
  await client.close();
  const stop = await seconds(() => member.stop()), start = await seconds(() => member.start());
  return [count, create, 1000 * read, 1000 * update, megabytes, restart, stop, start];
}

console.log('| Collections | Create (ms) | Read (µs) | Update (µs) | Memory (MB) | Start after a kill (s) | Clean stop (s) | Start after it (s) |');
console.log(`|${' --- |'.repeat(8)}`);
for (const count of counts) {
  const member = new Server('shardd', { argv: ['--replSet', 'set'] });
  try {
    console.log(`| ${(await measure(member, count)).map(value => figure(Number(value.toPrecision(2)))).join(' | ')} |`);
  } finally {
    await Promise.all(member.clients.map(client => client.close()));
    await member.stop('SIGKILL');
  }
}
