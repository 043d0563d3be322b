// The shards omit the events that a stream's leading $match rejects. A stream with a collation is filtered only by its router.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member, sharded } = await start({ setParameter: { periodicNoopIntervalSecs: 1 } });
const shards = await Promise.all(['sh1', 'sh2'].map(set => member(set)));
const c = await sharded('filters', [{ _id: -1 }]);
const { operationTime: startAtOperationTime } = await admin.command({ listDatabases: 1 });
await c.insertMany(range(200).map(_id => ({ _id, kind: ['a', 'A', 'b'][_id % 3], text: 'x'.repeat(_id === 7 ? 100000 : 2000) })));
await c.updateMany({ _id: { $mod: [10, 0] } }, { $set: { n: 1 } });
await c.deleteMany({ _id: { $mod: [25, 1] } });
await router.db('filters').collection('c').drop();

/** Returns the events up to the end of the stream, which the drop causes even if the filter rejects its event. */
async function eventsOf(filters, options) {
  const { fullDocument, ...others } = options ?? {};
  const cursor = c.aggregate([{ $changeStream: { startAtOperationTime, ...fullDocument && { fullDocument } } }, ...filters.map($match => ({ $match }))], others);
  return (await cursor.toArray()).map(e => `${e.operationType} ${e.documentKey?._id}`);
}

test('a filter on the shards keeps the events', async () => {
  const kind = { 'fullDocument.kind': 'a' }, updates = { operationType: 'update' };
  for (const [filters, options] of [[[kind]], [[updates]], [[{ 'fullDocument.kind': { $exists: false } }]], [[kind, { 'documentKey._id': { $gt: 90 } }]],
    [[{ 'documentKey._id': 7 }]], [[{ $or: [kind, { operationType: 'delete' }] }]], [[{ $expr: { $eq: ['$operationType', '$$type'] } }], { let: { type: 'delete' } }],
    [[{ ...updates, 'fullDocument.kind': { $exists: false } }], { fullDocument: 'updateLookup' }]]) {
    const [actual, expected] = await Promise.all([eventsOf(filters, options), eventsOf(filters, { ...options, collation: { locale: 'simple' } })]);
    assert.notDeepEqual(expected, []);
    assert.deepEqual(actual, expected, JSON.stringify(filters));
  }
  assert.ok((await eventsOf([kind], { collation: { locale: 'en', strength: 2 } })).includes('insert 1'));
});

test('the shards do not send the rejected events', async () => {
  const sent = async () => (await Promise.all(shards.map(shard => shard.db('admin').command({ serverStatus: 1 })))).reduce((sum, s) => sum + s.network.bytesOut, 0);
  const before = await sent();
  assert.deepEqual(await eventsOf([{ 'documentKey._id': 2 }]), ['insert 2']);
  assert.ok(await sent() - before < 300000);
});
