// With realisticFailures, drops, two-phase commits and running writes end as on MongoDB if a shard loses its majority or its primary.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { slowOnly } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { whilePaused } from '../../support/replica-set.mjs';
import { PATIENCE_MS, until, untilNoError } from '../../support/wait.mjs';
import { Deployment } from './deployment.mjs';

const d = await Deployment.start('router', { realistic: true, members: 3 });
after(() => d.cluster.stop());

const onPrimary = command => d.send({ ...command, $db: 'admin' }, d.primary);
const primaryRuns = name => until(async () => (await onPrimary({ currentOp: 1, [`command.${name}`]: { $exists: true } })).inprog.length, name);
const stepDown = async () => assert.equal((await onPrimary({ replSetStepDown: 3600, secondaryCatchUpPeriodSecs: 0, force: true })).ok, 1);
const counters = async c => (await c.find({ _id: { $ne: 2 } }).sort({ _id: 1 }).toArray()).map(doc => doc.n);

async function stepUp() {
  await until(async () => (await onPrimary({ replSetFreeze: 0 })).ok);
  await until(async () => (await onPrimary({ replSetStepUp: 1 })).ok);
}

/** Returns a session whose transaction has incremented the documents. The shard of the first one coordinates the commit. */
async function begin(c, ...ids) {
  const session = d.client.startSession();
  session.startTransaction();
  for (const _id of ids) await c.updateOne({ _id }, { $inc: { n: 1 } }, { session });
  return session;
}

test('a drop waits for the majority of a shard that stores nothing of the collection', async () => {
  await d.admin({ enableSharding: 'other', primaryShard: 'sh2' });
  const c = d.client.db('other').collection('c');
  await c.insertOne({});
  let drop;
  await whilePaused(d.secondaries, async () => {
    drop = c.drop();
    await primaryRuns('appendOplogNote');
    assert.equal(await c.countDocuments(), 1);
    const { shardWaits } = await d.send({ _shardletFaults: 1, $db: 'admin' }, d.otherShard);
    assert.deepEqual(shardWaits, [{ operation: 'drop', shard: 'sh1', ns: 'other.c' }]);
  });
  await drop;
  assert.equal(await c.countDocuments(), 0);
});

test('a coordinator repeats a prepare that has got no conclusive reply', async () => {
  const c = await d.newCollection({ sharded: true }), session = await begin(c, 1, 101);
  const data = { failCommands: ['prepareTransaction'], errorCode: 91, failInternalCommands: true };
  await failPoint(d.otherShard, 'failCommand', data, { times: 7 });
  await session.commitTransaction();
  assert.deepEqual(await counters(c), [1, 1]);
});

test('the step-down of a coordinator without a majority aborts the transaction', async () => {
  const c = await d.newCollection({ sharded: true }), session = await begin(c, 1, 101);
  let commit;
  await whilePaused(d.secondaries, async () => {
    commit = session.commitTransaction().catch(error => error);
    await primaryRuns('coordinateCommitTransaction');
    await stepDown();
  });
  await stepUp();
  assert.equal((await commit).code, 251);
  assert.deepEqual(await untilNoError(() => counters(c)), [0, 0]);
});

test('a router does not repeat a running write that is not retryable', async () => {
  const c = await d.newCollection();
  await begin(c, 1);
  const update = d.send({ update: c.collectionName, updates: [{ q: { _id: 1 }, u: { $inc: { n: 1 } } }] });
  await primaryRuns('update');
  await stepDown();
  await stepUp();
  const reply = await update;
  assert.equal((reply.writeErrors?.[0] ?? reply).code, 6);
  assert.deepEqual(await untilNoError(() => counters(c)), [0, 0]);
});

test("index commands and shard key rules do not wait for another shard's lag", async t => {
  const W1 = { writeConcern: { w: 1 } }, maxTimeMS = PATIENCE_MS / 8, db = d.client.db('lagging'), c = db.collection('c');
  await d.admin({ enableSharding: 'lagging', primaryShard: 'sh2' });
  await d.admin({ shardCollection: c.namespace, key: { _id: 'hashed' } });
  await d.admin({ shardletConfigure: 1, shardKeys: [{ pattern: 'lagging.ruled', key: { _id: 'hashed' } }] });
  t.after(() => d.admin({ shardletConfigure: 1, shardKeys: [] }));
  const lags = await Promise.all(d.secondaries.map(member => failPoint(member, 'stopReplProducer')));
  t.after(() => Promise.all(lags.map(lag => lag.off())));
  const outcomes = await Promise.allSettled([
    db.command({ createIndexes: 'c', indexes: [{ key: { a: 1 }, name: 'a' }], commitQuorum: 1, maxTimeMS, ...W1 }),
    db.collection('ruled').insertOne({}, { maxTimeMS, ...W1 }),
  ]);
  assert.deepEqual(outcomes.map(({ reason }) => reason?.message), [undefined, undefined]);
  assert.equal(await d.client.db('config').collection('collections').countDocuments({ _id: 'lagging.ruled' }), 1);
  // An application's drop waits with any write concern.
  await assert.rejects(db.command({ drop: 'c', maxTimeMS: 300, ...W1 }), { code: 50 });
});

test('a commit ends if the transaction expires while a participant replies slowly', slowOnly(), async t => {
  const lifetime = seconds => onPrimary({ setParameter: 1, transactionLifetimeLimitSeconds: seconds });
  const delay = ms => d.send({ _shardletDelay: ms, $db: 'admin' }, d.otherShard);
  t.after(() => Promise.all([delay(0), lifetime(60)]));
  const c = await d.newCollection({ sharded: true }), session = await begin(c, 1, 101);
  await delay(4000); // This exceeds the timeout of the first request that delivers the decision.
  await lifetime(6);
  let hasEnded = false;
  session.commitTransaction().catch(error => assert.equal(error.code, 251)).finally(() => { hasEnded = true; });
  await until(() => hasEnded, 'the end of the commit');
});
