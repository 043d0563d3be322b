// The counters of queries and conflicts in serverStatus. The differences are those of MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { fails } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const { client, db } = await newMember('--setParameter', 'internalQueryStatsSampleRate=1.0'), admin = client.db('admin'), c = db.collection('c');
await c.insertMany([{ _id: 1, a: 1 }, { _id: 2, a: 2 }]);
await (await db.createCollection('capped', { capped: true, size: 4096 })).insertOne({});

async function counters() {
  const { queryExecutor: { collectionScans }, operation, query, aggStageCounters } = (await admin.command({ serverStatus: 1 })).metrics;
  return { ...collectionScans, ...operation, ...query, ...aggStageCounters };
}

async function changesOf(work) {
  const before = await counters();
  await work();
  return Object.fromEntries(Object.entries(await counters()).map(([name, n]) => [name, n - (before[name] ?? 0)]).filter(([, n]) => n));
}

test('scans, multi-document writes and stages are counted', quickToo(), async () => {
  const scan = { total: 1, nonTailable: 1 };
  for (const [work, expected] of [
    [() => c.find().batchSize(1).toArray(), scan],
    [() => c.findOne({ _id: 1 }), {}],
    [() => c.estimatedDocumentCount(), {}],
    [() => c.find().explain('queryPlanner'), {}],
    [() => db.collection('absent').findOne(), {}],
    [() => db.collection('capped').find({}, { tailable: true }).next(), { total: 1 }],
    [() => c.find().sort({ a: 1 }).toArray(), { ...scan, scanAndOrder: 1 }],
    [() => c.updateMany({}, { $inc: { b: 1 } }), { ...scan, updateManyCount: 1 }],
    [() => c.deleteMany({ a: 9 }), { ...scan, deleteManyCount: 1 }],
    [() => c.deleteOne({ a: 9 }), scan],
    [() => c.updateOne({ a: 9 }, { $inc: { b: 1 } }), scan],
    [() => db.command({ count: 'c', query: { a: 1 } }), scan],
    [() => c.find().explain('executionStats'), scan],
    [() => db.collection('absent').aggregate([{ $lookup: { from: 'absent', as: 'x', pipeline: [{ $skip: 1 }] } },
      { $unionWith: { coll: 'absent', pipeline: [{ $limit: 1 }] } }]).toArray(), { $lookup: 1, $skip: 1, $unionWith: 1, $limit: 1 }],
    [() => c.aggregate([{ $set: { b: 1 } }, { $facet: { all: [{ $set: { b: 2 } }] } }]).toArray(), { ...scan, $set: 2, $facet: 1 }],
  ]) assert.deepEqual(await changesOf(work), expected, String(work));
});

test('write conflicts and expired time limits are counted', quickToo(), () => client.withSession(holder => client.withSession(async session => {
  const update = options => c.updateOne({ _id: 1 }, { $inc: { b: 1 } }, options);
  holder.startTransaction();
  await update({ session: holder });
  session.startTransaction();
  assert.deepEqual(await changesOf(() => fails(update({ session }), 112)), { writeConflicts: 1 });
  await until(async () => {
    const changes = await changesOf(() => fails(update({ maxTimeMS: 50 }), 50));
    assert.equal(changes.killedDueToMaxTimeMSExpired, 1);
    return changes.writeConflicts > 0;
  });
})));

test('the sample rate of $queryStats replaces the rate limit', quickToo(), async () => {
  const recorded = async name => {
    await db.collection(name).findOne();
    return (await admin.aggregate([{ $queryStats: {} }, { $match: { 'key.queryShape.cmdNs.coll': name } }]).toArray()).length;
  };
  assert.equal(await recorded('sampled'), 1);
  await admin.command({ setParameter: 1, internalQueryStatsRateLimit: -1 });
  assert.equal((await admin.command({ setParameter: 1, internalQueryStatsSampleRate: 1e-30 })).was, 1);
  assert.equal(await recorded('skipped'), 0);
  await fails(admin.command({ setParameter: 1, internalQueryStatsSampleRate: 2 }), 2);
});
