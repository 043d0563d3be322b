// Compares the daemons' processor time for a test suite without sharding, under the defaults of `shardlet test`, and
// under chaos. The suite creates and drops many databases, and runs few operations in each.
//
//   node tests/bench/overhead.mjs [DATABASES] [MODE...]      BIN names the folder with the programs (build)
import fs from 'node:fs';
import path from 'node:path';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../deploy/npm/index.mjs';

process.env.SHARDLET = path.resolve(import.meta.dirname, '../..', process.env.BIN ?? 'build', 'shardlet');
const testing = { shardAll: true, record: true, strict: true, seed: 1 };
const chaos = { ...testing, chaos: true, members: 3, setParameter: { minBackgroundPeriodMillis: 500 } };
const modes = { unsharded: {}, sharded: testing, chaos };
const [databases = '100', ...chosen] = process.argv.slice(2);

/** One test file: it declares three models as Mongoose does, runs five tests, and drops its database. @param {import('mongodb').Db} db */
async function testFile(db) {
  const [users, orders, events] = ['users', 'orders', 'events'].map(name => db.collection(name));
  for (const c of [users, orders]) await db.createCollection(c.collectionName);
  await users.createIndex({ email: 1 }, { unique: true });
  await orders.createIndex({ user: 1, at: -1 });
  for (let test = 0; test < 5; test++) {
    const { insertedId: user } = await users.insertOne({ email: `user${test}` });
    const { insertedIds } = await orders.insertMany([1, 2, 3].map(at => ({ user, at })));
    await orders.updateOne({ _id: insertedIds[0] }, { $set: { paid: true } });
    await events.insertOne({ user, kind: 'paid' });
    await users.findOne({ email: `user${test}` });
    await orders.findOne({ _id: insertedIds[1] });
    await orders.find({ user }).sort({ at: -1 }).toArray();
    await events.countDocuments({ user });
    for (const c of [users, orders, events]) await c.deleteMany({});
  }
  await db.dropDatabase();
}

/** Returns the milliseconds that all threads of the daemons have run. @param {Cluster} cluster */
async function processorTime(cluster) {
  const threads = (await cluster.status()).flatMap(({ pid }) => fs.readdirSync(`/proc/${pid}/task`).map(id => `/proc/${pid}/task/${id}`));
  return threads.reduce((sum, thread) => sum + parseInt(fs.readFileSync(`${thread}/schedstat`, 'utf8')), 0) / 1e6;
}

let first = 0;
for (const [name, options] of Object.entries(modes).filter(([name]) => !chosen.length || chosen.includes(name))) {
  const cluster = await Cluster.start(options), client = new MongoClient(cluster.uri);
  try {
    const before = await processorTime(cluster);
    for (let i = 0; i < Number(databases); i++) await testFile(client.db(`file${i}`));
    const ms = await processorTime(cluster) - before;
    first ||= ms;
    console.log(`${name}: ${(ms / Number(databases)).toFixed(1)} ms for each database, ${(ms / first).toFixed(2)} times the first line`);
  } finally {
    await client.close();
    await cluster.stop();
  }
}
