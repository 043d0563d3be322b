// A correct program with default driver settings. Each write must take effect once, and each event must arrive once.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';

const client = new MongoClient(process.env.MONGODB_URI), db = client.db('bank');
const entries = await db.createCollection('entries'), totals = db.collection('totals');
await totals.insertOne({ _id: 0, n: 0 });
const stream = entries.watch([], { maxAwaitTimeMS: 20 });
assert.equal(await stream.tryNext(), null);
for (let id = 0; id < 3; id++) {
  await client.withSession(session => session.withTransaction(async () => {
    await entries.insertOne({ _id: id }, { session });
    await totals.updateOne({ _id: 0 }, { $inc: { n: 1 } }, { session });
  }));
  await totals.updateOne({ _id: 0 }, { $inc: { n: 10 } });
  assert.equal((await stream.next()).documentKey._id, id);
}
assert.equal((await totals.findOne({ _id: 0 })).n, 33);
await stream.close();
await client.close();
