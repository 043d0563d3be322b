// The workloads of applications and their test suites. The workloads of a group share a database and run in their order.
//
//   id, name   The name for ROWS, and the text in the table.
//   before     Prepares the database. It is not measured.
//   run        Receives the database and the number of the turn. Returns a positive number, which must be the same on both systems.
//   turns      How often `run` is called. The systems alternate, and the times are added up. The default is 1.
//   writes     The workload is followed by an `fsync` command.
//   needed     Later workloads of the group depend on it, so it runs even if it is not selected.
import { randomNumbers } from '../../support/random.mjs';
import { BATCH, concurrently, createSharded, figure, load, range, scaled } from './data.mjs';

const DOCUMENTS = scaled(100000), EVENTS_PER_STEP = scaled(50000), CUSTOMERS = 5000, ACCOUNTS = 1000;
const pad = 'x'.repeat(200), chunk = Buffer.alloc(255 * 1024, 'abcdefghij'), score = { score: { $meta: 'textScore' } };
const words = range(5000, i => `w${(i * 2654435761 % 1e6).toString(36)}`);
const token = random => Math.floor(random() * 2 ** 32).toString(36);
const count = async cursor => (await cursor.toArray()).length;
const createIndex = async (collection, key) => (await collection.createIndex(key)).length;
const items = db => db.collection('items'), orders = db => db.collection('orders'), accounts = db => db.collection('accounts');

const item = k => ({
  k, group: k % 1000, name: `name${k * 7919 % DOCUMENTS}`, amount: k % 997, tags: [`a${k % 7}`, `b${k % 11}`], size: { x: k % 100, y: k },
  at: new Date(1.7e12 + k * 1000), pad,
});

// The places lie on two lines, so most points of the map have many places at a similar distance.
function order(_id) {
  const random = randomNumbers(_id), below = n => Math.floor(random() * n), longitude = random() * 20;
  return {
    _id, customer: below(CUSTOMERS), total: _id % 997, token: token(random) + token(random), at: new Date(1.7e12 + _id * 1000),
    text: range(12, () => words[below(words.length)]).join(' '), place: { type: 'Point', coordinates: [longitude, (longitude + 15) % 20] },
  };
}

function event(i) {
  const random = randomNumbers(i);
  return { a: range(5, () => token(random)).join('-'), b: random(), c: Math.floor(random() * 1e5), d: new Date(1.7e12 + i), pad: pad.slice(100) };
}

/** Returns a workload that runs `operation(db, i)` for `total` values of i in one turn. */
const repeated = (id, name, total, clients, operation, options) => ({
  id, name: `${name}, ${figure(scaled(total))} times${clients > 1 ? ` on ${clients} connections` : ''}`, ...options,
  run: db => concurrently(scaled(total), clients, i => operation(db, i)),
});

/** Returns a workload that runs `run` in several turns. */
const inTurns = (id, name, turns, run, options) => ({ id, name: `${name}, ${turns} times`, turns, run, ...options });

const transfer = (db, i) => db.client.withSession(session => session.withTransaction(async () => {
  await accounts(db).updateOne({ _id: i * 7 % ACCOUNTS }, { $inc: { money: -1 } }, { session });
  return (await accounts(db).updateOne({ _id: (i * 7 + 501) % ACCOUNTS }, { $inc: { money: 1 } }, { session })).modifiedCount;
}));

async function createAndDrop(db) {
  await Promise.all(range(8, async i => {
    await db.collection(`c${i}`).createIndexes([{ key: { a: 1 }, unique: true }, { key: { b: 1, c: -1 } }]);
    await db.collection(`c${i}`).insertOne({ a: 1 });
  }));
  return Number(await db.dropDatabase());
}

async function readAll(db) {
  let sum = 0;
  for await (const { amount } of items(db).find({}, { batchSize: 5000 })) sum += amount;
  return sum;
}

const runningSum = [
  { $setWindowFields: { partitionBy: '$customer', sortBy: { at: 1 }, output: { sum: { $sum: '$total', window: { documents: ['unbounded', 'current'] } } } } },
  { $group: { _id: null, highest: { $max: '$sum' } } },
];

const salesByRegion = [
  { $match: { total: { $lt: 20 } } }, { $lookup: { from: 'customers', localField: 'customer', foreignField: '_id', as: 'buyer' } },
  { $unwind: '$buyer' }, { $group: { _id: '$buyer.region', total: { $sum: '$total' } } },
];

export const groups = {
  items: [
    { id: 'load', name: `Load ${figure(DOCUMENTS)} documents`, writes: true, needed: true, before: db => createSharded(items(db), 'k'), run: db => load(items(db), DOCUMENTS, item) },
    { id: 'index', name: 'Build an index on a string', writes: true, needed: true, run: db => createIndex(items(db), { name: 1 }) },
    { id: 'compound', name: 'Build a compound index', writes: true, needed: true, run: db => createIndex(items(db), { group: 1, amount: 1 }) },
    inTurns('scan', 'Scan without an index', 10, db => count(items(db).find({ 'size.x': 5, amount: 5 }))),
    inTurns('group', '`$group` over all documents', 5, db => count(items(db).aggregate([{ $group: { _id: '$group', n: { $sum: 1 }, mean: { $avg: '$amount' } } }]))),
    inTurns('top', 'Sort without an index, limit 100', 5, db => count(items(db).find().sort({ amount: 1, k: 1 }).limit(100))),
    inTurns('merge', `Sorted merge of ${figure(scaled(20000))} documents`, 5, db => count(items(db).find().project({ name: 1 }).sort({ name: 1 }).limit(scaled(20000)))),
    repeated('find', 'Find by a secondary index', 3000, 32, async (db, i) => Number(await items(db).findOne({ name: `name${i}` }) !== null)),
    repeated('range', 'Read one of 1,000 groups by an index', 500, 32, (db, i) => count(items(db).find({ group: i }))),
    inTurns('all', 'Read the whole collection', 3, readAll),
    repeated('update', '`updateOne` by the shard key', 3000, 32, async (db, i) => (await items(db).updateOne({ k: i * 7 }, { $inc: { amount: 1 } })).modifiedCount, { writes: true }),
    repeated('insert', '`insertOne`', 500, 1, async (db, i) => Number((await items(db).insertOne({ k: DOCUMENTS + i, pad })).acknowledged), { writes: true }),
    inTurns('ordered', 'Ordered bulk of 1,000 inserts for one shard', 20, async (db, turn) =>
      (await items(db).insertMany(range(BATCH, () => ({ k: -1 - turn, pad })), { ordered: true })).insertedCount, { writes: true }),
    { id: 'many', name: '`updateMany` of a tenth of the documents', writes: true, run: async db => (await items(db).updateMany({ 'size.x': { $lt: 10 } }, { $inc: { n: 1 } })).modifiedCount },
  ],
  orders: [
    {
      id: 'indexed-load', name: `Load ${figure(DOCUMENTS)} documents with 3 indexes`, writes: true, needed: true,
      before: db => createSharded(orders(db), '_id', [{ customer: 1, at: -1 }, { token: 1 }, { total: 1 }]), run: db => load(orders(db), DOCUMENTS, order),
    },
    inTurns('regex', 'Regular expression scan', 5, db => orders(db).countDocuments({ text: /w1[a-z]+ w2/i })),
    inTurns('window', 'Running sum over a window', 3, async db => (await orders(db).aggregate(runningSum).next()).highest),
    {
      id: 'lookup', name: '`$lookup` for 2% of the documents', run: db => count(orders(db).aggregate(salesByRegion)),
      before: db => load(db.collection('customers'), CUSTOMERS, _id => ({ _id, name: `customer${_id}`, region: _id % 20 })),
    },
    {
      id: 'near', name: '`$near`, limit 10, 16 times on 8 connections', before: db => orders(db).createIndex({ place: '2dsphere' }),
      run: db => concurrently(16, 8, i => count(orders(db).find({ place: { $near: { $geometry: { type: 'Point', coordinates: [i * 7 % 20, i] } } } }).limit(10))),
    },
    { id: 'text-index', name: 'Build a text index', writes: true, run: db => createIndex(orders(db), { text: 'text' }) },
    repeated('text', 'Text search, top 10 by score', 300, 8, (db, i) => count(orders(db).find({ $text: { $search: `${words[i % 2000]} ${words[i % 2000 + 2000]}` } }).project(score).sort(score).limit(10)),
      { before: db => createIndex(orders(db), { text: 'text' }) }),
    {
      id: 'upserts', name: `Bulk of ${figure(scaled(5000))} upserts`, writes: true,
      run: async db => (await orders(db).bulkWrite(range(scaled(5000), i => ({
        updateOne: { filter: { _id: DOCUMENTS - scaled(2500) + i }, update: { $set: { seen: true } }, upsert: true },
      })), { ordered: false })).upsertedCount,
    },
  ],
  transactions: [
    repeated('transfer', 'Transaction with 2 updates', 500, 16, transfer, {
      writes: true, before: db => createSharded(accounts(db), '_id').then(() => load(accounts(db), ACCOUNTS, _id => ({ _id, money: 100 }))),
    }),
  ],
  large: [
    repeated('large-update', '`$inc` in a 1 MB document', 200, 1, async db => (await db.collection('large').updateOne({ _id: 1 }, { $inc: { n: 1 } })).modifiedCount, {
      writes: true, before: db => db.collection('large').insertOne({ _id: 1, n: 0, items: range(10000, i => ({ i, s: 'x'.repeat(80) })) }),
    }),
    repeated('large-insert', 'Insert a 255 KB document', 200, 1, async db => Number((await db.collection('chunks').insertOne({ data: chunk })).acknowledged), {
      writes: true, before: db => db.createCollection('chunks'),
    }),
  ],
  suite: [inTurns('create', 'Create 8 collections with 16 indexes and drop the database', 5, createAndDrop, { writes: true })],
  // Each system is idle during the other one's turns, as it would be while an application prepares the next step.
  steps: [{
    id: 'paused-load', name: `Load ${figure(10 * EVENTS_PER_STEP)} documents with 3 random indexes in 10 steps with pauses`, turns: 10, writes: true,
    before: db => createSharded(db.collection('events'), '_id', [{ a: 1 }, { b: 1 }, { c: 1, d: 1 }]),
    run: (db, turn) => load(db.collection('events'), EVENTS_PER_STEP, i => event(turn * EVENTS_PER_STEP + i), 2),
  }],
};
