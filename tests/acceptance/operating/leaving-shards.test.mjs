// Data that leaves a shard through movePrimary or removeShard.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Code } from 'mongodb';
import { until } from '../../support/wait.mjs';
import { range, start } from '../../support/suite-cluster.mjs';

const HOUR_MS = 3600000;
const { router, admin } = await start({ shards: 2, members: 1, setParameter: { balancerMigrationsThrottlingMs: HOUR_MS } });

test('a former primary shard does not call its outdated stored functions', async () => {
  const c = router.db('left').collection('c'), stored = router.db('left').collection('system.js');
  await admin.command({ enableSharding: 'left', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'left.c', key: { _id: 1 } });
  await c.insertMany([{ _id: 1 }, { _id: 2 }]);
  await stored.insertMany([{ _id: 'expired', value: new Code('function () { return true }') }, { _id: 'other', value: 1 }]);
  assert.equal((await c.find({ $where: 'expired()' }).toArray()).length, 2);
  const cursor = stored.find().batchSize(1);
  await cursor.next();
  await admin.command({ movePrimary: 'left', to: 'sh2' });
  await stored.updateOne({ _id: 'expired' }, { $set: { value: new Code('function () { return false }') } });
  await assert.rejects(c.deleteMany({ $where: 'expired()' }), /ReferenceError/);
  assert.equal(await c.countDocuments(), 2);
  await cursor.close();
});

test('the pause between balancer rounds does not delay a draining shard', async () => {
  await admin.command({ enableSharding: 'drained', primaryShard: 'sh1' });
  for (const i of range(3)) await admin.command({ shardCollection: `drained.c${i}`, key: { _id: 1 } });
  const chunks = () => router.db('config').collection('chunks').countDocuments({ shard: 'sh1' });
  assert.ok(await chunks() >= 3);
  await admin.command({ removeShard: 'sh1' });
  await admin.command({ balancerStart: 1 });
  await until(async () => await chunks() === 0);
});
