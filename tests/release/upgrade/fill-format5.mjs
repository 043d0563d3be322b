// Stores what format 5 added to the log: the meta field in the entries that change measurements.
//
//   node tests/release/upgrade/fill-format5.mjs URI
//
// Run fill-text.mjs first, which stores the format's text indexes. Kill the cluster as soon as this script returns.
import { MongoClient } from 'mongodb';

await using client = new MongoClient(process.argv[2]);
const readings = await client.db('format5').createCollection('readings', { timeseries: { timeField: 'at', metaField: 'meta' } });
await readings.insertMany(Array.from({ length: 40 }, (_, i) => ({ _id: i % 20, at: new Date(Date.UTC(2026, 0, 1, 0, i)), meta: { sensor: i % 8 } })));
await readings.updateMany({ 'meta.sensor': 1 }, { $set: { 'meta.sensor': 9 } });
await readings.deleteMany({ 'meta.sensor': 2 });
