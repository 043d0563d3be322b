// Updates of large documents are logged as patches. Every reader of the log must get the same results as with whole documents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Double, Timestamp } from 'mongodb';
import { holdAt } from '../../support/fail-points.mjs';
import { killProcess } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { range, start } from '../../support/suite-cluster.mjs';

const cluster = await start({ members: 3, setParameter: { enableTestCommands: true } });
const { router, admin } = cluster;
const large = (_id, more) => ({ _id, key: { part: _id, note: 'a' }, n: 0, tags: ['a'], items: range(100).map(i => ({ i, s: 'x'.repeat(80) })), last: 0, ...more });
const logBytes = async member => (await member.db('local').command({ collStats: 'oplog.rs' })).size;
const raw = c => c.find({}, { raw: true, sort: { _id: 1 } }).map(bytes => Buffer.from(bytes).toString('hex')).toArray();

const updates = [
  { $inc: { n: 1, last: 1 } },
  { $inc: { n: new Double(0.5) } },
  { $set: { 'items.7.s': 'shorter', 'items.99.i': -1 } },
  { $set: { 'key.note': 'b' } },
  { $push: { items: { i: 100 }, tags: 'b' } },
  { $set: { 'items.103': 1, 'added.a.b': 1 } },
  { $unset: { 'items.3.s': 1, added: 1 } },
  { $rename: { last: 'renamed' } },
  { $pop: { items: -1 } },
  { $set: { 'key.part': 2 } },
  [{ $set: { items: { $slice: ['$items', 90] }, n: { $add: ['$n', 1] } } }],
  [{ $replaceWith: { $mergeObjects: [{ _id: '$_id', first: 1 }, '$$ROOT'] } }],
];

async function create(db, options) {
  await admin.command({ enableSharding: db, primaryShard: 'sh1' });
  const c = await router.db(db).createCollection('c', options);
  await c.createIndexes([{ key: { n: 1 } }, { key: { tags: 1 } }]);
  await admin.command({ shardCollection: `${db}.c`, key: { 'key.part': 1 } });
  return c;
}

/** Runs all updates, and returns everything that a client can learn about them. */
async function observe(db, options) {
  const c = await create(db, options), sh1 = await cluster.member('sh1'), documents = [];
  const { operationTime } = await router.db(db).command({ insert: 'c', documents: [large(1)] });
  const before = await logBytes(sh1);
  for (const update of updates) {
    documents.push(await c.findOneAndUpdate({ 'key.part': (await c.findOne()).key.part }, update, { returnDocument: 'after', projection: { n: 1 } }), await raw(c));
    assert.equal(await c.countDocuments({ n: documents.at(-2).n }, { hint: { n: 1 } }), 1);
  }
  await c.replaceOne({ 'key.part': 2 }, { ...await c.findOne(), n: 9 });
  const stream = c.watch([{ $unset: ['ns', 'clusterTime', 'wallTime', 'collectionUUID'] }], {
    startAtOperationTime: new Timestamp(operationTime.toBigInt() + 1n), showExpandedEvents: true, fullDocument: 'whenAvailable', fullDocumentBeforeChange: 'whenAvailable' });
  const events = [];
  while (events.length <= updates.length) events.push({ ...await stream.next(), _id: null });
  await stream.close();
  const oplog = await sh1.db('local').collection('oplog.rs').find({ ns: `${db}.c`, op: 'u' }).project({ o: 1, o2: 1 }).toArray();
  assert.equal(oplog.length, events.length);
  const snapshot = await router.db(db).command({ find: 'c', readConcern: { level: 'snapshot', atClusterTime: operationTime } });
  assert.deepEqual(snapshot.cursor.firstBatch, [large(1)]);
  assert.equal((await router.db(db).command({ validate: 'c' })).valid, true);
  return { bytes: await logBytes(sh1) - before, results: { documents, events, oplog } };
}

test('documents, events and the oplog are the same with and without patches', async () => {
  const sh1 = (await cluster.member('sh1')).db('admin'), patched = await observe('patched');
  const { was } = await sh1.command({ setParameter: 1, logPatchMinDocumentBytes: 1 << 30 });
  const whole = await observe('whole');
  await sh1.command({ setParameter: 1, logPatchMinDocumentBytes: was });
  assert.deepEqual(patched.results, whole.results);
  assert.ok(patched.bytes < whole.bytes / 2, `${patched.bytes} of ${whole.bytes} bytes`);
});

test('pre-images and post-images are whole documents', async () => {
  const { events } = (await observe('images', { changeStreamPreAndPostImages: { enabled: true } })).results;
  assert.deepEqual(events[0].fullDocumentBeforeChange, large(1));
  assert.deepEqual(events[0].fullDocument, large(1, { n: 1, last: 1 }));
  assert.deepEqual(events.slice(0, -1).map(e => e.fullDocument), events.slice(1).map(e => e.fullDocumentBeforeChange));
});

test('a migration transfers the documents that are patched after the clone', async () => {
  const c = await create('moved'), sh1 = await cluster.member('sh1');
  await c.insertMany([large(1), large(200)]);
  await admin.command({ split: 'moved.c', middle: { 'key.part': 100 } });
  const release = await holdAt(sh1, 'moveChunkHangAtStep4', () => admin.command({ moveChunk: 'moved.c', find: { 'key.part': 200 }, to: 'sh2', _waitForDelete: true }));
  await c.updateMany({}, { $inc: { n: 1 } });
  await release();
  assert.deepEqual(await c.find().sort({ _id: 1 }).toArray(), [large(1, { n: 1 }), large(200, { n: 1 })]);
});

test('all members have the same documents after a crash, a failover and a restart', async () => {
  const c = await create('crash'), change = () => c.updateOne({ 'key.part': 1 }, { $inc: { n: 1 }, $push: { tags: 'b' } });
  await c.insertOne(large(1));
  await change();
  const { pid } = await (await cluster.member('sh1')).db('admin').command({ serverStatus: 1 });
  killProcess(pid);
  await until(() => c.findOne().catch(() => null));
  await change();
  await cluster.restartOn(`${cluster.folder}/data`);
  await until(() => c.findOne().catch(() => null));
  await change();
  const members = [];
  for (const member of await cluster.everyMember())
    if ((await member.db('admin').command({ hello: 1 })).setName === 'sh1') members.push(member.db('crash').collection('c', { readPreference: 'nearest' }));
  assert.equal(members.length, 3);
  for (const member of members)
    assert.deepEqual(await until(() => member.findOne({ n: 3 }).catch(() => null)), large(1, { n: 3, tags: ['a', 'b', 'b', 'b'] }));
});
