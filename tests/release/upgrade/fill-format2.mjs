// Stores what format 2 added: a time series, patched and compressed documents, an entry group, pending index rows and a
// collection that has no file yet. Kill the cluster as soon as this script returns. fill-format2.mjs URI
import { createRequire } from 'node:module';
import path from 'node:path';
const { MongoClient } = createRequire(path.resolve(process.env.MODULES || 'tests', 'package.json'))('mongodb');
const client = await new MongoClient(process.argv[2]).connect();
const admin = client.db('admin'), db = client.db('format2'), large = db.collection('large'), loaded = db.collection('loaded');
const range = (n, f) => Array.from({ length: n }, (_, i) => f(i));

await admin.command({ balancerStop: 1 });
await admin.command({ shardCollection: 'format2.readings', key: { 'meta.sensor': 'hashed' }, timeseries: { timeField: 'at', metaField: 'meta' } });
await db.collection('readings').insertMany(range(1000, i => ({ _id: i % 900, at: new Date(Date.UTC(2026, 0, 1, 0, 0, i)), meta: { sensor: i % 10 }, value: i })));
await large.insertOne({ _id: 1, n: 0, text: 'abcdefgh'.repeat(20000), list: [] });
await client.withSession(session => session.withTransaction(() =>
  large.insertMany(range(10, i => ({ _id: 100 + i, text: `${i}`.repeat(600000) })), { session })));
await loaded.createIndexes([{ key: { a: 1 } }, { key: { b: 1, c: -1 } }]);
for (let batch = 0; batch < 20; batch++)
  await loaded.insertMany(range(1000, i => { const n = batch * 1000 + i; return { _id: n, a: n * 7919 % 20011, b: n * 104729 % 997, c: n % 5 }; }));
for (let i = 0; i < 20; i++) await large.updateOne({ _id: 1 }, i % 5 ? { $inc: { n: 1 } } : { $push: { list: i } });
await db.collection('newest').insertOne({ _id: 'written last' });
await client.close();
