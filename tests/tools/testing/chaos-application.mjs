// Applications for the tests of chaos. Run `shardlet test --chaos -- node chaos-application.mjs WORKERS ROUNDS` to try
// other seeds by hand.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';

const range = n => [...Array(n).keys()];

/** One round of a correct application: about 25 operations of every kind, each with a checked result. */
async function round(client, db, worker, i) {
  const orders = db.collection('orders'), accounts = db.collection('accounts'), scratch = db.collection(`scratch${worker}`);
  const id = n => `${worker}-${i}-${n}`, own = { worker, i };
  await orders.insertMany(range(8).map(n => ({ _id: id(n), ...own, n, paid: 0 })));
  assert.equal((await orders.updateOne({ _id: id(0) }, { $inc: { paid: 1 } })).modifiedCount, 1);
  assert.equal((await orders.updateOne({ ...own, n: 1 }, { $inc: { paid: 1 } })).modifiedCount, 1);
  assert.equal((await orders.findOneAndUpdate({ ...own, n: 2 }, { $inc: { paid: 1 } }, { returnDocument: 'after' })).paid, 1);
  assert.equal((await orders.updateOne({ _id: id(8) }, { $inc: { paid: 1 }, $set: { ...own, n: 8 } }, { upsert: true })).upsertedCount, 1);
  assert.equal((await orders.deleteOne({ ...own, n: 7 })).deletedCount, 1);
  const seen = await orders.find(own, { batchSize: 2 }).toArray();
  assert.deepEqual(seen.map(order => `${order.n}:${order.paid}`).sort(), ['0:1', '1:1', '2:1', '3:0', '4:0', '5:0', '6:0', '8:1']);
  await client.withSession(s => s.withTransaction(async session => {
    await accounts.updateOne({ _id: i % 4 }, { $inc: { balance: -1 } }, { session });
    await accounts.updateOne({ _id: 4 + worker % 4 }, { $inc: { balance: 1 } }, { session });
    await orders.updateMany(own, { $inc: { paid: 10 } }, { session });
  }));
  assert.equal((await orders.updateMany(own, { $set: { done: true } })).matchedCount, 8);
  const [{ paid }] = await orders.aggregate([{ $match: own }, { $group: { _id: 0, paid: { $sum: '$paid' } } }]).toArray();
  assert.equal(paid, 84);
  const abandoned = orders.find({}, { batchSize: 1 });
  await abandoned.next();
  await abandoned.close();
  assert.equal((await orders.deleteMany({ ...own, n: { $gt: 3 } })).deletedCount, 4);
  await scratch.insertOne({ i });
  await scratch.createIndex({ i: 1 });
  assert.equal(await scratch.countDocuments(), 1);
  await scratch.drop();
}

/** Uses retryable writes and withTransaction, and nothing else to handle errors. */
export async function correctApplication(client, name, workers, rounds) {
  const db = client.db(name), accounts = db.collection('accounts');
  await accounts.insertMany(range(8).map(_id => ({ _id, balance: 0 })));
  await Promise.all(range(workers).map(async worker => {
    for (const i of range(rounds)) await round(client, db, worker, i);
  }));
  const balances = (await accounts.find().sort({ _id: 1 }).toArray()).map(account => account.balance);
  assert.deepEqual([balances.slice(0, 4), balances.slice(4)].map(part => part.reduce((a, b) => a + b)), [-workers * rounds, workers * rounds]);
}

/** Increments a counter `times` times, and repeats an increment that fails. Returns the counter. */
export async function selfRetryingApplication(client, name, times) {
  const counters = client.db(name).collection('counters');
  await counters.insertOne({ status: 'open', n: 0 });
  for (let done = 0; done < times;) done += await counters.updateMany({ status: 'open' }, { $inc: { n: 1 } }).then(() => 1, () => 0);
  return (await counters.findOne()).n;
}

/** Runs transactions without retrying them. Returns the number that failed. */
export async function carelessApplication(client, name, times) {
  const accounts = client.db(name).collection('accounts');
  let failed = 0;
  await accounts.insertOne({ _id: 1, balance: 0 });
  for (const _ of range(times)) {
    await client.withSession(async session => {
      session.startTransaction();
      await accounts.updateOne({ _id: 1 }, { $inc: { balance: 1 } }, { session });
      await accounts.updateOne({ _id: 1 }, { $inc: { balance: -1 } }, { session });
      await session.commitTransaction();
    }).catch(() => failed++);
    await accounts.findOne();
  }
  return failed;
}

if (process.argv[1] === import.meta.filename) {
  const client = new MongoClient(process.env.MONGODB_URI);
  await correctApplication(client, 'shop', Number(process.argv[2] ?? 3), Number(process.argv[3] ?? 3)).finally(() => client.close());
}
