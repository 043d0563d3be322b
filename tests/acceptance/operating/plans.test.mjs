// Plans that are tried, what explain says of them and of writes, and reads that do not ask whose each document is.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Long } from 'mongodb';
import { fails, has, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member, sharded } = await start();
const sh1 = await member('sh1');
const stages = plan => (plan ? [plan, ...stages(plan.inputStage)] : []);
const indexOf = plan => stages(plan).at(-1).indexName;
const ids = async cursor => (await cursor.toArray()).map(d => d._id);

async function indexed(name, documents, ...keys) {
  const c = router.db('plans').collection(name);
  await c.insertMany(documents);
  await c.createIndexes(keys.map(key => ({ key })));
  return c;
}

test('the same query takes the index that is best for its values, and tells of the other', async () => {
  const c = await indexed('skewed', range(300).map(i => ({ _id: i, a: +(i < 295), b: +(i > 4) })), { a: 1 }, { b: 1 });
  for (const [filter, winner, loser] of [[{ a: 0, b: 1 }, 'a_1', 'b_1'], [{ a: 1, b: 0 }, 'b_1', 'a_1']]) {
    const { queryPlanner, executionStats } = await c.find(filter).explain('allPlansExecution'), [shard] = queryPlanner.winningPlan.shards;
    assert.deepEqual([shard.winningPlan, ...shard.rejectedPlans].map(indexOf), [winner, loser]);
    has(executionStats, { nReturned: 5, totalKeysExamined: 5, totalDocsExamined: 5 });
    const [won, lost] = executionStats.allPlansExecution[0].allPlans;
    assert.deepEqual([won.executionStages.isEOF, lost.executionStages.isEOF], [1, 0]);
    assert.ok(lost.totalKeysExamined <= 6);
  }
});

test('what a trial has found is given once, also when it is too much to keep', async () => {
  const c = await indexed('large', range(120).map(i => ({ _id: i, a: 1, b: 1, pad: 'x'.repeat(60000) })), { a: 1 }, { b: 1 });
  assert.deepEqual(await ids(c.find({ a: 1, b: 1 }, { projection: { pad: 0 }, batchSize: 7 })), range(120));
});

test('writers that try plans change each document as it is then', async () => {
  const c = await indexed('counters', range(600).map(i => ({ _id: i, a: i % 3, b: i % 4, n: 0 })), { a: 1 }, { b: 1 });
  await Promise.all(range(20).map(() => c.updateMany({ a: 1, b: 1 }, { $inc: { n: 1 } })));
  assert.deepEqual(await c.distinct('n', { a: 1, b: 1 }), [20]);
  const taken = await Promise.all(range(20).map(() => c.findOneAndUpdate({ a: 2, b: 2 }, { $set: { b: 9 } }, { sort: { _id: 1 } })));
  assert.deepEqual(taken.map(d => d._id).sort((x, y) => x - y), range(20).map(i => 2 + 12 * i));
});

test('keys stop standing for documents when an array or another type comes under a cursor', async () => {
  const c = await indexed('covered', range(10).map(i => ({ _id: i, a: i })), { a: 1 });
  const find = () => c.find({ a: { $gte: 0 } }, { projection: { _id: 0, a: 1 }, batchSize: 1, promoteLongs: false });
  has((await find().explain('executionStats')).executionStats, { totalDocsExamined: 0 });
  for (const [changed, a] of [[await indexed('arrays', range(10).map(i => ({ a: i })), { a: 1 }), [20, 21]], [c, Long.fromInt(20)]]) {
    const cursor = changed.find({ a: { $gte: 0 } }, { projection: { _id: 0, a: 1 }, batchSize: 1, promoteLongs: false });
    await cursor.next();
    await changed.insertOne({ a });
    assert.deepEqual((await cursor.toArray()).slice(8), [{ a: 9 }, { a }]);
  }
  has((await find().explain('executionStats')).executionStats, { totalDocsExamined: 11 });
});

test('a sort with a limit picks by keys, and misses no row when those that it picked change', async () => {
  const n = 6000, c = await indexed('picked', range(n).map(i => ({ _id: i, a: i, b: i })), { a: 1, b: 1 });
  const find = () => c.find({ a: { $gte: 0 } }, { sort: { b: 1 }, skip: 1, limit: 3 });
  const { queryPlanner, executionStats } = await find().explain('executionStats');
  assert.deepEqual(stages(queryPlanner.winningPlan.shards[0].winningPlan).slice(-3).map(s => s.stage), ['FETCH', 'SORT', 'IXSCAN']);
  has(executionStats, { totalKeysExamined: n, totalDocsExamined: 4 });
  assert.deepEqual(await ids(find()), [1, 2, 3]);
  let writing = true;
  const write = async () => {
    for (const _id of range(60)) await (_id % 2 ? c.deleteOne({ _id }) : c.updateOne({ _id }, { $set: { b: n } }));
    writing = false;
  };
  const read = async () => {
    while (writing) assert.deepEqual((await find().toArray()).map(d => d.b < 70), [true, true, true]);
  };
  await Promise.all([write(), read()]);
});

test('merged and leaping scans of a transaction see its time and its own writes', async () => {
  const c = await indexed('seen', range(60).map(i => ({ _id: i, a: i % 3, b: i })), { a: 1, b: 1 });
  await router.withSession(async session => {
    session.startTransaction();
    await c.insertMany([{ _id: 60, a: 1, b: 60 }, { _id: 61, a: 2, b: 61 }], { session });
    const merged = c.find({ a: { $in: [0, 1] } }, { sort: { b: -1 }, batchSize: 2, session });
    await merged.hasNext();
    await c.updateMany({ _id: { $lt: 60 } }, { $inc: { b: 1000 } });
    assert.deepEqual((await merged.toArray()).map(d => d.b), range(61).filter(i => i % 3 < 2).reverse());
    assert.equal(await c.countDocuments({ a: { $gte: 1 }, b: { $in: [3, 4, 5, 60] } }, { session }), 3);
  });
});

test('a long scan leaves out orphans, also those that come while it runs', async () => {
  await admin.command({ shardCollection: 'plans.hashed', key: { k: 'hashed' } });
  const c = await indexed('hashed', range(5000).map(i => ({ _id: i, k: i, a: 1 })), { a: 1 }), direct = sh1.db('plans').collection('hashed');
  const counted = async () => (await router.db('plans').command({ explain: { count: 'hashed', query: { a: 1 } } })).executionStats.executionStages.shards.find(s => s.shardName === 'sh1');
  const own = new Set(await ids(direct.find())), k = range(5000).find(i => !own.has(i));
  assert.ok((await counted()).totalDocsExamined < own.size / 2, 'nothing was proved');
  const cursor = c.find({}, { batchSize: 300 });
  await cursor.hasNext();
  await direct.insertOne({ _id: -1, k, a: 1 });
  assert.equal((await ids(cursor)).length, 5000);
  assert.equal(await c.countDocuments({ a: 1 }), 5000);
  has(await counted(), { totalDocsExamined: own.size + 1 });
});

test('a build fails for a document in any of its slices', async () => {
  const c = await indexed('built', range(2500).map(i => ({ _id: i, u: i === 700 ? 3 : i, ...i === 300 && { a: [1], b: [2] } })), { u: -1 });
  assert.equal(await c.countDocuments({}, { hint: { u: -1 } }), 2500);
  await assert.rejects(c.createIndex({ u: 1 }, { unique: true }), /u: 3/);
  await fails(c.createIndex({ a: 1, b: 1 }), 171);
});

test('a write without the shard key is explained as a search, and a write on one shard', async () => {
  const c = await sharded('phases', range(200).map(i => ({ _id: i, a: i }))), db = router.db('phases'), u = { $set: { b: 1 } };
  for (const [on, explain, shardName, done] of [
    [db, { update: 'c', updates: [{ q: { a: 150 }, u }] }, 'sh2', { nWouldModify: 1 }],
    [db, { update: 'c', updates: [{ q: { a: -1 }, u: { $set: { _id: 500 } }, upsert: true }] }, 'sh2', { nWouldUpsert: 1 }],
    [db, { delete: 'c', deletes: [{ q: { a: -1 }, limit: 1 }] }, 'sh1', { nWouldDelete: 0 }],
    [db, { findAndModify: 'c', sort: { a: -1 }, remove: true }, 'sh2', { nWouldDelete: 1, nReturned: 1 }],
    [admin, { bulkWrite: 1, ops: [{ update: 0, filter: { a: 5 }, updateMods: u }], nsInfo: [{ ns: 'phases.c' }] }, 'sh1', { nWouldModify: 1 }]]) {
    const { executionStats } = await on.command({ explain }), { winningPlan } = (await on.command({ explain, verbosity: 'queryPlanner' })).queryPlanner;
    assert.deepEqual([winningPlan.stage, winningPlan.shards.length, winningPlan.inputStage.winningPlan.shards.length], ['SHARD_WRITE', 1, 2]);
    assert.deepEqual(executionStats.executionStages.shards.map(s => s.shardName), [shardName]);
    has(executionStats.executionStages.shards[0].executionStages, done);
    assert.ok(executionStats.inputStage.totalDocsExamined > 100);
  }
  assert.equal(await c.countDocuments({ b: null }), 200);
});

const sample = (c, size, options) => ids(c.aggregate([{ $sample: { size } }], options));
const examined = async (c, size) => Object.values((await c.aggregate([{ $sample: { size } }]).explain('executionStats')).shards)
  .map(shard => shard.stages[0].$cursor.executionStats);

// Each tenth of the documents is chosen as often as the others, within six standard deviations.
async function assertEven(c, all, size) {
  const rounds = 300, tenths = range(10).map(() => 0), places = new Map(all.map((id, i) => [id, i])), mean = rounds * size / 10;
  for (let i = 0; i < rounds; i++) {
    const chosen = await sample(c, size);
    assert.equal(new Set(chosen.filter(id => places.has(id))).size, size);
    for (const id of chosen) tenths[Math.floor(places.get(id) * 10 / all.length)]++;
  }
  assert.ok(tenths.every(n => Math.abs(n - mean) < 6 * Math.sqrt(mean)), `${tenths}`);
}

test('a small $sample reads what it gives, and favours no shard, no neighbour of a gap and no orphan', async () => {
  const all = range(3000).map(i => i - 500), c = await sharded('drawn', all.map(_id => ({ _id })));
  for (const stats of await examined(c, 5)) {
    has(stats, { totalDocsExamined: 5 });
    assert.equal(stages(stats.executionStages).at(-1).stage, 'MULTI_ITERATOR');
  }
  await assertEven(c, all, 10); // 600 on one shard, 2,400 on the other
  await assertEven(c, all, 40); // which the first one reads all for
  await c.deleteMany({ _id: { $gte: 500, $lt: 1500 } });
  await sh1.db('drawn').collection('c').insertMany(range(300).map(i => ({ _id: 5000 + i })));
  await assertEven(c, all.filter(id => id < 500 || id >= 1500), 10);
  assert.equal((await sample(c, 5, { readConcern: { level: 'snapshot' } })).length, 5);
  assert.deepEqual(await sample(c, 0), []);
});

test('a $sample that finds too little by drawing reads the rest, and is as even', async () => {
  const all = range(20000).map(i => i - 10000), c = await sharded('sparse', all.map(_id => ({ _id })));
  const kept = id => id < -9900 || id >= 0 && id < 100 || id >= 9000;
  await c.deleteMany({ _id: { $in: all.filter(id => !kept(id)) } });
  assert.deepEqual((await examined(c, 8)).map(stats => stats.totalDocsExamined).sort((x, y) => x - y), [8, 200]);
  await assertEven(c, all.filter(kept), 8);
});

test('a text search for the best scores fetches only those documents, and keeps the order of ties', async () => {
  const words = i => range(1 + (i % 7)).map(k => ['red', 'green', 'blue', 'pale', 'dark'][(i * k + (i >> 3)) % 5]).join(' ');
  const c = await indexed('scores', range(1500).map(i => ({ _id: i, s: words(i), k: i % 10 })), { s: 'text' });
  const score = { v: { $meta: 'textScore' } }, filter = { $text: { $search: 'red green blue' } };
  has((await c.find(filter).sort(score).limit(10).explain('executionStats')).executionStats, { nReturned: 10, totalDocsExamined: 10 });
  for (const f of [filter, { ...filter, k: 3 }, { $text: { $search: 'red blue -dark' } }, { $text: { $search: 'green "pale dark"' } }]) {
    const all = await c.find(f, { projection: score }).sort(score).toArray();
    assert.ok(all.length > 30);
    assert.deepEqual(await c.find(f, { projection: score }).sort(score).skip(5).limit(25).toArray(), all.slice(5, 30));
  }
});

test('a long batch of upserts sees all of its own earlier statements', async () => {
  const c = await indexed('upserts', [{ k: -1 }], { k: 1 });
  const upserts = range(1000).map(i => ({ updateOne: { filter: { k: i % 500 }, update: { $inc: { n: 1 } }, upsert: true } }));
  has(await c.bulkWrite([...upserts, { updateMany: { filter: { n: { $gt: 1 } }, update: { $set: { twice: true } } } }]), { upsertedCount: 500, modifiedCount: 1000 });
});

test('a sorted merge with a limit asks each shard for its share, and for more if that is too little', async () => {
  const c = await sharded('merged', range(12000).map(i => ({ _id: i % 2 ? i + 100 : -i, mixed: i })));
  const shards = [sh1, await member('sh2')];
  const returned = async () => {
    const statuses = await Promise.all(shards.map(shard => shard.db('admin').command({ serverStatus: 1 })));
    return statuses.reduce((sum, status) => sum + status.metrics.document.returned, 0);
  };
  const before = await returned();
  assert.deepEqual((await c.find().sort({ mixed: 1 }).skip(200).limit(5000).toArray()).map(d => d.mixed), range(5000).map(i => i + 200));
  const fetched = await returned() - before;
  assert.ok(fetched >= 5200 && fetched < 8000, `${fetched} documents were fetched`);
  assert.deepEqual(await ids(c.find().project({ _id: 1 }).sort({ _id: -1 }).limit(5000)), range(5000).map(i => 12099 - 2 * i));
});

test('$near finds its usable index although a large filter limits the indexes that are considered', async () => {
  const c = router.db('crowded').collection('c');
  await c.insertOne({ _id: 1, a: 1, place: [1, 1] });
  await c.createIndexes([...range(3).map(i => ({ key: { a: 1, place: '2dsphere', [`b${i}`]: 1 }, partialFilterExpression: { other: 1 } })), { key: { place: '2dsphere' } }]);
  const near = { $near: { $geometry: { type: 'Point', coordinates: [2, 2] } } };
  assert.deepEqual(await ids(c.find({ a: { $in: [1, 'x'.repeat(5 << 20)] }, place: near })), [1]);
});
