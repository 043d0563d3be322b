// Behaviour that the recorded cases cannot express, because it involves open cursors, shard keys or details of replies.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DBRef } from 'mongodb';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const { router, admin } = await start();
const db = router.db('replies'), numbered = (n, from = 0) => range(n).map(i => ({ _id: from + i }));

test('a reader of a capped collection learns that it was overtaken', async () => {
  const c = await db.createCollection('capped', { capped: true, size: 4096, max: 6 });
  await c.insertMany(numbered(6));
  const [behind, pipeline, ahead] = [c.find().batchSize(2), c.aggregate([], { batchSize: 2 }), c.find().batchSize(5)];
  for (const cursor of [behind, pipeline, ahead]) await cursor.next();
  await c.insertMany(numbered(4, 6));
  await fails(behind.toArray(), 136);
  await fails(pipeline.toArray(), 136);
  assert.deepEqual(await ahead.toArray(), numbered(9, 1));
});

test('a cursor on a view keeps its name, and the router lists it while it is idle', async () => {
  await db.collection('viewed').insertMany(numbered(3));
  await db.createCollection('view', { viewOn: 'viewed' });
  await router.withSession(async session => {
    const { id } = (await db.command({ find: 'view', batchSize: 1 }, { session, promoteLongs: false })).cursor;
    const idle = () => admin.aggregate([{ $currentOp: { localOps: true, idleCursors: true } }, { $match: { type: 'idleCursor', ns: 'replies.view' } }]).toArray();
    assert.equal((await idle()).length, 1);
    assert.equal((await db.command({ getMore: id, collection: 'view' }, { session })).cursor.ns, 'replies.view');
    assert.deepEqual(await idle(), []);
  });
});

test('a cursor id keeps its type when the driver promotes small integers to numbers', async () => {
  await db.collection('ids').insertMany(numbered(2));
  // Without the lower bound of the ids, one id in 1,024 would arrive as a number.
  await router.withSession(async session => {
    for (let i = 0; i < 5000; i++) {
      const { id } = (await db.command({ find: 'ids', batchSize: 1 }, { session })).cursor;
      assert.equal((await db.command({ killCursors: 'ids', cursors: [id] }, { session })).cursorsKilled.length, 1);
    }
  });
});

test('a field of a DBRef can be the shard key', async () => {
  const c = db.collection('owned');
  await admin.command({ shardCollection: 'replies.owned', key: { 'owner.$id': 1 } });
  await c.insertMany(range(4).map(_id => ({ _id, owner: new DBRef('users', _id) })));
  await admin.command({ split: 'replies.owned', middle: { 'owner.$id': 2 } });
  const { primary } = await router.db('config').collection('databases').findOne({ _id: 'replies' });
  await admin.command({ moveChunk: 'replies.owned', find: { 'owner.$id': 2 }, to: primary === 'sh1' ? 'sh2' : 'sh1' });
  assert.equal((await c.find({ 'owner.$id': 3 }).explain()).queryPlanner.winningPlan.stage, 'SINGLE_SHARD');
  await c.updateOne({ 'owner.$id': 3 }, { $set: { 'owner.$id': -1 } });
  assert.deepEqual(await c.find().sort({ 'owner.$id': 1 }).map(d => d._id).toArray(), [3, 0, 1, 2]);
  await fails(admin.command({ shardCollection: 'replies.other', key: { $id: 1 } }), 2);
});

test('the violations of a unique index are grouped by key', async () => {
  const c = db.collection('twins');
  await c.insertMany([5, 5, 7, 5, 7, 9].map((k, _id) => ({ _id, k })));
  await c.createIndex({ k: 1 });
  await db.command({ collMod: 'twins', index: { keyPattern: { k: 1 }, prepareUnique: true } });
  const { errorResponse } = await db.command({ collMod: 'twins', index: { keyPattern: { k: 1 }, unique: true } }).catch(e => e);
  assert.deepEqual(errorResponse.violations ?? Object.values(errorResponse.raw)[0].violations, [{ ids: [0, 1, 3] }, { ids: [2, 4] }]);
});

test('explain describes a query that fails, and a pipeline that became a query', async () => {
  const c = db.collection('explained');
  await c.insertOne({ n: 'text' });
  const [stats] = (await c.find({ $expr: { $abs: '$n' } }).explain('executionStats')).executionStats.executionStages.shards;
  assert.deepEqual([stats.executionSuccess, stats.errorCode], [false, 28765]);
  const { shards } = await c.aggregate([{ $match: { n: 1 } }]).explain();
  assert.equal(Object.values(shards)[0].queryPlanner.optimizedPipeline, true);
});

test('listDatabases has admin in a cluster without users', async () => {
  assert.equal((await admin.command({ listDatabases: 1, filter: { name: 'admin' } })).databases.length, 1);
});

test('stored functions move with their database and are dropped with it', async () => {
  const stored = router.db('functions').collection('system.js');
  await stored.insertOne({ _id: 'one', value: 'function () { return 1 }' });
  const { primary } = await router.db('config').collection('databases').findOne({ _id: 'functions' });
  await admin.command({ movePrimary: 'functions', to: primary === 'sh1' ? 'sh2' : 'sh1' });
  await stored.insertOne({ _id: 'two' });
  assert.deepEqual(await stored.distinct('_id'), ['one', 'two']);
  await router.db('functions').dropDatabase();
  assert.equal(await stored.countDocuments(), 0);
});
