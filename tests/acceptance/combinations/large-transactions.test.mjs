// Transactions that take several log entries. A small part size makes a few documents enough.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failPoint } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const cluster = await start({ members: 3, setParameter: { enableTestCommands: true } });
const admin = member => member.db('admin');
const members = [];
for (const member of await cluster.everyMember()) {
  const { setName } = await admin(member).command({ hello: 1 });
  if (setName.startsWith('sh')) members.push({ setName, member });
}
const setParameter = fields => Promise.all(members.map(({ member }) => admin(member).command({ setParameter: 1, ...fields })));
await setParameter({ transactionPartSizeBytes: 1000 });

const pad = 'x'.repeat(300);
const documents = (first, n) => range(n).map(i => ({ _id: first + i, pad }));
const count = (member, name) => member.db('config').collection(name).countDocuments({}, { readPreference: 'nearest' });
const ids = async (c, options) => (await c.find({}, { sort: { _id: 1 }, ...options }).toArray()).map(doc => doc._id);
const nothingIsLeft = () => until(async () => {
  const counts = members.flatMap(({ member }) => [count(member, 'preparedTransactions'), count(member, 'preparedTransactionParts')]);
  return (await Promise.all(counts)).every(n => n === 0);
});

function begin(t) {
  const session = cluster.router.startSession();
  t.after(() => session.endSession());
  session.startTransaction();
  return session;
}

async function take(stream, n) {
  const events = [];
  while (events.length < n) events.push(await until(() => stream.tryNext()));
  await stream.close();
  return events;
}

/** Checks that the events of a transaction have one time, and that a stream can resume after some of them. */
async function checkEvents(c, startAtOperationTime, expected) {
  const watch = options => c.watch([{ $match: { txnNumber: { $exists: true } } }], { maxAwaitTimeMS: 100, ...options });
  const events = await take(watch({ startAtOperationTime }), expected.length);
  assert.deepEqual(events.map(e => e.documentKey._id), expected);
  assert.equal(new Set(events.map(e => `${e.clusterTime} ${e.txnNumber} ${e.lsid.id}`)).size, 1);
  for (const i of [0, 7, expected.length - 2])
    assert.deepEqual(await take(watch({ resumeAfter: events[i]._id }), expected.length - i - 1), events.slice(i + 1));
  return events[0].clusterTime;
}

async function now(c) {
  const { operationTime } = await c.s.db.command({ insert: 'other', documents: [{}] });
  return operationTime;
}

async function replacePrimary(set) {
  const { primary } = await admin(await cluster.member(set)).command({ hello: 1 });
  const next = await cluster.member(set, 'secondary');
  await until(() => admin(next).command({ replSetStepUp: 1 }).then(() => true, () => false));
  await until(async () => (await admin(next).command({ hello: 1 })).isWritablePrimary);
  assert.notEqual((await admin(next).command({ hello: 1 })).primary, primary);
  return next;
}

test('a transaction on one shard reads its own writes and commits as a whole', async t => {
  const c = await cluster.sharded('single', [{ _id: 0 }]), since = await now(c), session = begin(t);
  await c.insertMany(documents(1, 20), { session });
  await c.updateMany({ _id: { $gte: 19, $lt: 100 } }, { $set: { changed: true } }, { session });
  await c.deleteOne({ _id: 0 }, { session });
  assert.deepEqual(await ids(c, { session }), range(21).slice(1));
  assert.deepEqual(await ids(c), [0]);
  await session.commitTransaction();
  await session.commitTransaction(); // a driver's retry
  assert.deepEqual(await ids(c), range(21).slice(1));

  const atClusterTime = await checkEvents(c, since, [...range(21).slice(1), 19, 20, 0]);
  const snapshot = await c.s.db.command({ find: 'c', readConcern: { level: 'snapshot', atClusterTime } });
  assert.equal(snapshot.cursor.firstBatch.length, 20);

  const oplog = (await cluster.member('sh1')).db('local').collection('oplog.rs');
  const chain = await oplog.find({ 'lsid.id': session.id.id, ts: { $gte: atClusterTime } }).toArray();
  assert.ok(chain.length > 5);
  assert.equal(chain.flatMap(entry => entry.o.applyOps).length, 23);
  assert.deepEqual(chain.map(entry => entry.o.partialTxn), [...chain.slice(1).map(() => true), undefined]);
  assert.deepEqual(chain.slice(1).map(entry => entry.prevOpTime.ts), chain.slice(0, -1).map(entry => entry.ts));
});

test('the part size bounds the oplog entries of small changes in a collection with a long name', async t => {
  const c = cluster.router.db('single').collection('n'.repeat(240));
  await c.insertMany(range(100).map(_id => ({ _id })));
  const session = begin(t);
  await c.deleteMany({}, { session });
  await session.commitTransaction();
  const oplog = (await cluster.member('sh1')).db('local').collection('oplog.rs');
  const chain = await oplog.find({ 'o.applyOps': { $elemMatch: { op: 'd', ns: c.namespace } } }).toArray();
  assert.equal(chain.flatMap(entry => entry.o.applyOps).length, 100);
  for (const entry of chain) assert.ok(JSON.stringify(entry.o.applyOps).length < 2000);
});

/** Commits 20 inserts on each shard, and returns when sh2 has prepared them. The coordinator waits for release(). */
async function prepare(t, c) {
  const coordinator = await cluster.member('sh1'), participant = await cluster.member('sh2'), session = begin(t);
  const held = await failPoint(coordinator, 'hangBeforeWritingDecision');
  t.after(held.off);
  await c.insertMany(documents(1, 20), { session });
  await c.insertMany(documents(101, 20), { session });
  const outcome = session.commitTransaction().then(() => 'committed', e => e.codeName);
  await until(() => count(participant, 'preparedTransactions'));
  assert.ok(await count(participant, 'preparedTransactionParts') > 5);
  return { outcome, release: held.off };
}

test('a prepared transaction survives a failover of its participant', async t => {
  const c = await cluster.sharded('prepared', [{ _id: 0 }]), since = await now(c);
  const { outcome, release } = await prepare(t, c), next = await replacePrimary('sh2');
  await fails(next.db('prepared').command({ insert: 'c', documents: [{ _id: 120 }], maxTimeMS: 100 }), 50);
  await next.db('prepared').command({ insert: 'c', documents: [{ _id: 200 }] }); // it must get a new record id
  await release();
  assert.equal(await outcome, 'committed');
  const written = [...documents(1, 20), ...documents(101, 20)].map(doc => doc._id);
  assert.deepEqual(await ids(c), [0, ...written, 200]);
  await checkEvents(c, since, written);
  await nothingIsLeft();
});

test('a prepared transaction in several parts blocks only the operations on its documents', async t => {
  const c = await cluster.sharded('unrelated', [{ _id: 0 }, { _id: 200 }]), { outcome, release } = await prepare(t, c);
  const update = (_id, maxTimeMS) => c.updateOne({ _id }, { $set: { changed: true } }, { maxTimeMS });
  assert.equal((await update(200, 30000)).modifiedCount, 1);
  for (const _id of [101, 120]) await fails(update(_id, 100), 50); // they are in the first and the last part
  await release();
  assert.equal(await outcome, 'committed');
});

test('a prepared transaction leaves nothing if its coordinator fails before the decision', async t => {
  const c = await cluster.sharded('aborted', [{ _id: 0 }]), { outcome, release } = await prepare(t, c);
  await replacePrimary('sh1');
  await release();
  assert.notEqual(await outcome, 'committed');
  await nothingIsLeft();
  await c.insertOne({ _id: 101 });
  assert.deepEqual(await ids(c), [0, 101]);
});

test('a transaction beyond the memory limit fails and changes nothing', async t => {
  const c = cluster.router.db('single').collection('c'), before = await ids(c), session = begin(t);
  await setParameter({ transactionMemoryLimitMB: 1 });
  const large = range(10).map(i => ({ _id: 50 + i, pad: 'x'.repeat(100000) }));
  await assert.rejects(c.insertMany(large, { session }), e => e.code === 388 && !e.hasErrorLabel('TransientTransactionError'));
  await fails(session.commitTransaction(), 251);
  assert.deepEqual(await ids(c), before);
  await c.insertMany(large);
});
