// What an open page costs its router, in processor time; with and without one in turn.
//
//   node tests/bench/view.mjs [SHARDS [MEMBERS [RANGES]]]        BIN: the folder with the daemons (build)
//
// The cost has two parts. Watchers and sampled requests cost the same each second under any load: that is measured at 50 requests a
// second, as a share of the one processor that a router can fill. Counting costs the same for each request: that is measured under load.
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { shardInto, startCluster } from '../support/cluster.mjs';

const ROUNDS = 5, PHASE_MS = 4000, LINGER_MS = 7500;
const [shards = 3, members = 3, ranges = 6] = process.argv.slice(2).map(Number);
const cluster = await startCluster(shards, members), { client } = cluster, site = `http://127.0.0.1:${cluster.port}`;
await client.db('admin').command({ balancerStop: 1 });
await shardInto(client, 'shop.orders', ranges, shards);
const orders = client.db('shop').collection('orders'), { pid } = await client.db('admin').command({ serverStatus: 1 });
const usedUs = () => Number(fs.readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1000;

/** @param {number} clients @param {number} pauseMs after each request */
async function phase(clients, pauseMs) {
  const began = performance.now(), before = usedUs();
  let requests = 0;
  await Promise.all(Array.from({ length: clients }, async () => {
    for (; performance.now() - began < PHASE_MS; requests++)
      await Promise.all([orders.findOne({ customerId: Math.floor(Math.random() * ranges * 1000) }), pauseMs && sleep(pauseMs)]);
  }));
  return { us: usedUs() - before, seconds: (performance.now() - began) / 1000, requests };
}

/** Microseconds a second at a trickle, and what each further request adds. */
async function measure() {
  const light = await phase(1, 20), heavy = await phase(64, 0), second = light.us / light.seconds;
  return { second, request: (heavy.us - second * heavy.seconds) / (heavy.requests - light.requests) };
}

const [, token] = /name="token" content="(\w+)"/.exec(await (await fetch(site)).text()), closed = [], open = [];
await phase(64, 0);
for (let round = 0; round < ROUNDS; round++) {
  closed.push(await measure());
  const [stream] = await once(http.get(`${site}/events?token=${token}`), 'response');
  stream.resume();
  await fetch(`${site}/act?token=${token}`, { method: 'POST', body: JSON.stringify({ do: 'choose', ns: 'shop.orders' }) });
  await sleep(1000);
  open.push(await measure());
  stream.destroy();
  await sleep(LINGER_MS);
}
/** @param {Record<string, number>[]} rounds @param {string} part */
const median = (rounds, part) => rounds.map(r => r[part]).sort((a, b) => a - b)[ROUNDS >> 1];
for (const [name, rounds] of Object.entries({ 'no page': closed, 'a page': open }))
  console.log(`${name}: ${(median(rounds, 'second') / 1e4).toFixed(2)} % of a processor at 50 requests a second, ${median(rounds, 'request').toFixed(1)} us a request under load`);
await cluster.stop();
