// The safety rules of shardd/metadata/version_check.h and shardd/ranges/range_deleter.h that concern secondaries.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';

const cluster = await launchCluster({ shards: 2, members: 2, routers: 2 });
const [router, otherRouter] = (await cluster.status()).filter(d => d.state === 'router').map(d => new MongoClient(`mongodb://${d.host}/?w=2`));
const admin = router.db('admin'), secondary = { readPreference: 'secondary' };
after(async () => {
  await Promise.all([router.close(), otherRouter.close()]);
  await cluster.stop();
});

/** Returns a collection with the chunks below and from _id 10 on sh1. */
async function sharded(db) {
  const c = router.db(db).collection('c');
  await admin.command({ enableSharding: db, primaryShard: 'sh1' });
  await admin.command({ shardCollection: c.namespace, key: { _id: 1 } });
  await admin.command({ split: c.namespace, middle: { _id: 10 } });
  await c.insertMany([...Array(20).keys()].map(_id => ({ _id })));
  return c;
}

/** Migrates the upper chunk, and waits until the secondaries have applied the migration. */
async function migrate(c, options) {
  await admin.command({ moveChunk: c.namespace, find: { _id: 10 }, to: 'sh2', ...options });
  await c.updateMany({}, { $set: { moved: true } });
}

test('V7: a secondary rejects a stale router once it has applied the migration', async () => {
  const c = await sharded('stale'), read = () => otherRouter.db('stale').collection('c').findOne({ _id: 15 }, secondary);
  await read();
  await migrate(c);
  assert.deepEqual(await read(), { _id: 15, moved: true });
});

test('V7: a secondary rejects a stale router once it has applied a resharding', async () => {
  const c = await sharded('resharded'), read = () => otherRouter.db('resharded').collection('c').findOne({ _id: 15 }, secondary);
  await read();
  await admin.command({ reshardCollection: c.namespace, key: { _id: 'hashed' }, shardDistribution: [{ shard: 'sh2' }], numInitialChunks: 1 });
  await c.updateMany({}, { $set: { moved: true } });
  await router.db('resharded').collection('on_sh1').insertOne({});
  assert.deepEqual(await read(), { _id: 15, moved: true });
});

test('O7: a secondary kills a cursor whose documents the range deleter removes', async () => {
  const c = await sharded('killed'), cursor = c.find({}, { batchSize: 2, ...secondary });
  await cursor.next();
  await migrate(c, { _waitForDelete: true });
  await assert.rejects(cursor.toArray(), { codeName: 'QueryPlanKilled' });
});

// This case leaves sh1 without a primary, so it must be the last one. last-member.test.mjs has the other cases of the rule.
test('V8: a primary that steps down continues to serve reads', async () => {
  const c = await sharded('alone');
  const members = (await cluster.status()).filter(d => d.set === 'sh1'), primary = members.find(d => d.state === 'primary');
  const client = new MongoClient(`mongodb://${primary.host}/`, { directConnection: true });
  await cluster.kill(members.find(d => d !== primary).name);
  await client.db('admin').command({ replSetStepDown: 600, secondaryCatchUpPeriodSecs: 0, force: true }).finally(() => client.close());
  assert.equal(await c.countDocuments({}, secondary), 20);
});
