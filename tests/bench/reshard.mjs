// How long writes wait while a collection is resharded, under several loads. Ends with 1 when the pause is longer than
// 100 ms, or when the slowest write took so much longer than the slowest one without a resharding.
//
//   node tests/bench/reshard.mjs [DOCUMENTS [MEMBERS]]        BIN: the folder with the daemons (build)
//
// The pause is the switch as its leader logs it. Beside each slowest write stand those of a second before, and of as
// long a time afterwards: a load that fills the machine has slow writes by itself, the more the larger the collection is.
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { startCluster } from '../support/cluster.mjs';

const WANTED_MS = 100, WARM_MS = 300, BEFORE_MS = 1000, AFTER_MS = 300, BATCH = 1000;
const [documents = 50000, members = 1] = process.argv.slice(2).map(Number);
const cluster = await startCluster(2, members), { client } = cluster, admin = client.db('admin');
await admin.command({ balancerStop: 1 });
await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
const { map } = await admin.command({ getShardMap: 1 }), leader = new MongoClient(`mongodb://${map.sh1.split('/')[1]}/`);

let next = 0;
const order = () => ({ _id: next, customer: (next++ * 7919) % 10007, n: 0, text: 'x'.repeat(220) });
const anyOf = from => from + Math.floor(Math.random() * 200), count = { $inc: { n: 1 } };
const writes = {
  insertOne: c => c.insertOne(order()),
  updateOne: c => c.updateOne({ _id: anyOf(0) }, count),
  updateMany: c => c.updateMany({ _id: { $gte: 200, $lt: 250 } }, count),
  insertMany: c => c.insertMany(Array.from({ length: BATCH }, order), { ordered: false }),
  transaction: c => client.withSession(s => s.withTransaction(async session => {
    for (const from of [400, 600]) await c.updateOne({ _id: anyOf(from) }, count, { session });
  })),
};

async function measure(name, kinds) {
  const ns = `shop.${name}`, c = client.db('shop').collection(name);
  await admin.command({ shardCollection: ns, key: { _id: 'hashed' } });
  for (next = 0; next < documents;) await writes.insertMany(c);
  let slowest = {}, stop = false;
  const working = Promise.all(kinds.map(async kind => {
    while (!stop) {
      const since = performance.now();
      await writes[kind](c);
      slowest[kind] = Math.max(slowest[kind] ?? 0, Math.round(performance.now() - since));
      await sleep(1);
    }
  }));
  await sleep(WARM_MS);
  const before = slowest = {};
  await sleep(BEFORE_MS);
  slowest = {};
  const began = performance.now();
  await admin.command({ reshardCollection: ns, key: { customer: 1 } });
  const seconds = (performance.now() - began) / 1000;
  await sleep(AFTER_MS);
  const during = slowest, after = slowest = {};
  await sleep(seconds * 1000);
  stop = true;
  await working;
  const { log } = await leader.db('admin').command({ getLog: 'global' });
  const { switchMillis, tries, brakeMillis } = JSON.parse(log.findLast(line => line.includes('switchMillis'))).attr;
  console.log(`${name}: ${next} documents in ${seconds.toFixed(1)} s, pause ${switchMillis} ms (try ${tries}, brake ${brakeMillis} ms)`);
  for (const kind of kinds) console.log(`  slowest ${kind}: ${during[kind]} ms (before: ${before[kind]} ms, after: ${after[kind]} ms)`);
  if (switchMillis > WANTED_MS || kinds.some(kind => during[kind] - Math.max(before[kind], after[kind]) > WANTED_MS)) process.exitCode = 1;
}

await measure('single', ['insertOne', 'updateOne']);
await measure('mixed', ['insertOne', 'updateMany', 'transaction']);
await measure('bulk', ['insertOne', 'insertMany']);
await leader.close();
await cluster.stop();
