// The same work on several clusters in turn, for example on shardlet and on MongoDB, with the official driver:
//
//   node tests/bench/beside.mjs mongodb://127.0.0.1:27017 mongodb://127.0.0.1:40000
//
// Prints operations a second, the median of ROUNDS, a column a cluster. The databases called `beside` are dropped.
import { MongoClient } from 'mongodb';

const ROUNDS = 7, CLIENTS = 16, ORDERS = 100000, pad = 'x'.repeat(200);

/** @param {number} n @param {(i: number) => Promise<unknown>} one how many at once, over all clients */
async function times(n, one) {
  let next = 0;
  const begin = performance.now();
  await Promise.all(Array.from({ length: CLIENTS }, async () => { while (next < n) await one(next++); }));
  return n / ((performance.now() - begin) / 1000);
}

/** Documents a second, of work on all orders. @param {() => Promise<unknown>} work */
const overOrders = async work => ORDERS * await times(1, work);

/** @type {Record<string, (c: import('mongodb').Collection, round: number, orders: import('mongodb').Collection) => Promise<number>>} */
const rows = {
  'insertOne, 16 at once': (c, round) => times(4000, i => c.insertOne({ k: round * 100000 + i, pad })),
  'insertMany of 1,000 unordered': async (c, round) => 1000 * await times(30, i =>
    c.insertMany(Array.from({ length: 1000 }, (_, j) => ({ k: 1e7 + (round * 30 + i) * 1000 + j, pad })), { ordered: false })),
  'findOne by shard key, 16 at once': c => times(8000, i => c.findOne({ k: i % 4000 })),
  'updateOne by shard key, 16 at once': c => times(4000, i => c.updateOne({ k: i }, { $inc: { n: 1 } })),
  'aggregate: group 90,000 by 100': c => times(5, () => c.aggregate([{ $group: { _id: { $mod: ['$k', 100] }, n: { $sum: 1 } } }]).toArray()),
  'scan with a hashed key, documents': (c, round, orders) => overOrders(() => orders.countDocuments({ amount: { $gte: 10 } })),
  '$unwind and $group, documents': (c, round, orders) =>
    overOrders(() => orders.aggregate([{ $unwind: '$tags' }, { $group: { _id: '$tags', n: { $sum: '$amount' } } }]).toArray()),
  'index build, documents': async (c, round, orders) => {
    const rate = await overOrders(() => orders.createIndex({ name: 1 }));
    await orders.dropIndex('name_1');
    return rate;
  },
};

const clients = process.argv.slice(2).map(uri => new MongoClient(uri, { maxPoolSize: CLIENTS }));
/** @type {Record<string, number[][]>} */
const results = Object.fromEntries(Object.keys(rows).map(name => [name, clients.map(() => [])]));
for (const client of clients) {
  await client.db('beside').dropDatabase();
  for (const name of ['c', 'orders']) await client.db('admin').command({ shardCollection: `beside.${name}`, key: { k: 'hashed' } });
  await client.db('beside').collection('orders').insertMany(Array.from({ length: ORDERS }, (_, k) =>
    ({ k, name: `name${k * 7919 % ORDERS}`, amount: k % 997, tags: [k % 7, k % 11, k % 13], pad })), { ordered: false });
}
for (let round = 0; round < ROUNDS; round++) {
  for (const [name, run] of Object.entries(rows)) {
    for (const [i, client] of clients.entries()) {
      const db = client.db('beside');
      results[name][i].push(await run(db.collection('c'), round, db.collection('orders')));
    }
  }
}
for (const [name, all] of Object.entries(results)) {
  const medians = all.map(r => Math.round(r.sort((a, b) => a - b)[ROUNDS >> 1]));
  console.log(`| ${name} | ${medians.map(n => n.toLocaleString('en')).join(' | ')} |`);
}
for (const client of clients) { await client.db('beside').dropDatabase(); await client.close(); }
