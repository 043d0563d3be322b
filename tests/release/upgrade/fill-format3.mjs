// Stores what format 3 added: files that were committed in the middle of an entry, and the time and namespace of a retryable write.
//
//   node tests/release/upgrade/fill-format3.mjs URI
//
// Start the cluster under `ulimit -n 256`, so that a shard cannot keep all files of the transaction open. Restart it on other ports
// first, so that its configurations have the field movedMembers. Kill it as soon as this script returns.
import { MongoClient } from 'mongodb';

const COLLECTIONS = 32;
const client = await new MongoClient(process.argv[2]).connect(), admin = client.db('admin'), db = client.db('format3');
const collections = Array.from({ length: COLLECTIONS }, (_, i) => db.collection(`c${i}`));

await admin.command({ balancerStop: 1 });
await admin.command({ shardCollection: 'format3.counters', key: { _id: 'hashed' } });
await db.collection('counters').insertMany(Array.from({ length: 20 }, (_, _id) => ({ _id, n: 0 })));
await db.collection('counters').findOneAndUpdate({ _id: 1 }, { $inc: { n: 1 } });
for (const c of collections) await c.insertOne({ _id: 0 });
await client.withSession(session => session.withTransaction(async () => {
  for (const _id of [1, 2]) for (const c of collections) await c.insertOne({ _id }, { session });
}));
await client.close();
