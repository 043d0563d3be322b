// The safety rules of shardd/migration/migrations.h.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { Long, UUID } from 'mongodb';
import { slowOnly } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';
import {
  assertBlocked, counter, countIn, crash, failCommand, failPoint, holdAt, increment, members, migrate, on, otherRouter, outcome, router, sharded, through,
} from './stage.mjs';

const isSettled = async () => !await countIn('sh1', 'migrationCoordinators') && !await countIn('sh2', 'migrationRecipients');
afterEach(() => until(isSettled));

test('M1: the recipient gets the writes that follow the clone', async () => {
  const c = await sharded();
  const finish = await holdAt('sh2', 'migrateThreadHangAtStep4', () => migrate(c));
  await increment(c, 1);
  await c.deleteOne({ k: 2 });
  await c.insertOne({ _id: -1, k: -1 });
  const expected = await c.find().sort({ _id: 1 }).toArray();
  assert.equal(await finish(), 'ok');
  assert.deepEqual(await c.find().sort({ _id: 1 }).toArray(), expected);
});

test('M2: a range does not leave under an open transaction', async () => {
  const c = await sharded(), session = router.startSession();
  const finish = await holdAt('sh1', 'moveChunkHangAtStep4', () => migrate(c));
  session.startTransaction();
  await increment(c, 1, { session });
  const migration = await finish();
  await session.commitTransaction();
  assert.notEqual(migration, 'ok');
  assert.equal(await counter(c, 1), 1);
});

test('M3: an incomplete copy is not committed', async () => {
  const c = await sharded();
  await failPoint('sh2', 'corruptCopiedDocument', { lose: true });
  await assert.rejects(migrate(c));
  assert.equal(await c.countDocuments(), 20);
});

test('M4: the donor blocks reads until it knows the outcome of its commit', async () => {
  const c = await sharded(), stale = through(otherRouter, c);
  await counter(stale, 1);
  await failPoint('sh1', 'migrationCommitNetworkError');
  const fence = await failCommand('cfg', '_configsvrEnsureChunkVersionIsGreaterThan'), migration = outcome(migrate(c));
  await Promise.race([fence.reached(2), migration]);
  await assertBlocked(options => stale.findOne({ k: 1 }, options));
  await fence.off();
  assert.equal(await migration, 'ok');
  await increment(stale, 1);
  assert.equal(await counter(through(members.sh2, c), 1), 1);
});

test('M5: a commit that arrives after the abort is rejected', async () => {
  const c = await sharded();
  const finish = await holdAt('sh1', 'moveChunkHangAtStep5', () => migrate(c));
  const { range, preMigrationChunkVersion: version } = await members.sh1.db('config').collection('migrationCoordinators').findOne();
  const lost = await failCommand('cfg', '_configsvrCommitChunkMigration');
  assert.notEqual(await finish(), 'ok');
  await lost.off();
  await assert.rejects(on('cfg', {
    _configsvrCommitChunkMigration: c.namespace, fromShard: 'sh1', toShard: 'sh2', migratedChunk: { lastmod: version, ...range },
    fromShardCollectionVersion: version, writeConcern: { w: 'majority' },
  }), { codeName: 'ConflictingOperationInProgress' });
});

test('M6: a restarted donor accepts no write before it has decided the migration', async () => {
  const c = await sharded();
  const finish = await holdAt('sh1', 'moveChunkHangAtStep5', () => migrate(c));
  const fence = await failCommand('cfg', '_configsvrEnsureChunkVersionIsGreaterThan');
  await crash('sh1');
  // The first request may only meet a broken connection.
  for (const k of [1, 2, 3]) await assert.rejects(increment(c, k, { maxTimeMS: 1000 }));
  await fence.off();
  await finish();
  assert.equal(await c.countDocuments(), 20);
});

test('M7: a restarted recipient keeps the adopted range and its critical section', async () => {
  const c = await sharded();
  await router.db('admin').command({ moveChunk: c.namespace, find: { k: 10 }, to: 'sh2' });
  const finish = await holdAt('sh1', 'moveChunkHangAtStep5', () => migrate(c));
  await crash('sh2');
  assert.equal(await counter(c, 15), 0);
  await assertBlocked(options => increment(c, 15, options));
  assert.equal(await finish(), 'ok');
  await until(isSettled);
  assert.equal(await c.countDocuments(), 20);
});

test('M8: the donor keeps the decision until the recipient has acknowledged it', async () => {
  const c = await sharded();
  const release = await failCommand('sh2', '_recvChunkReleaseCritSec');
  await migrate(c);
  assert.equal(await countIn('sh1', 'migrationCoordinators', { decision: 'committed' }), 1);
  await release.off();
});

test('M9: a migration waits for a multi-document update', async () => {
  const c = await sharded();
  const finish = await holdAt('sh1', 'moveChunkHangAtStep4', () => migrate(c));
  const slowly = 'const end = Date.now() + 40; while (Date.now() < end); return true';
  const update = outcome(c.updateMany({ $where: slowly }, { $inc: { n: 1 } }));
  await until(() => c.countDocuments({ n: 1 }));
  assert.deepEqual([await finish(), await update], ['ok', 'ok']);
  assert.equal(await c.countDocuments({ n: 1 }), 20);
});

test('M9: a resent multi-document update skips the ranges of all shards that have finished it', async () => {
  const c = await sharded(30), move = (k, to) => router.db('admin').command({ moveChunk: c.namespace, find: { k }, to });
  await router.db('admin').command({ split: c.namespace, middle: { k: 20 } });
  await move(10, 'sh2');
  await move(20, 'sh3');
  const finish = await holdAt('sh3', 'hangBeforeVersionCheckOfWrite', () => c.updateMany({}, { $inc: { n: 1 } }));
  await until(async () => await c.countDocuments({ n: 1 }) === 20);
  await move(0, 'sh3');
  await move(10, 'sh3');
  assert.equal(await finish(), 'ok');
  assert.equal(await c.countDocuments({ n: 1 }), 30);
});

test('M4: killOp during the commit does not let the donor serve the range', async () => {
  const c = await sharded(), stale = through(otherRouter, c);
  await counter(stale, 1);
  await failPoint('sh1', 'migrationCommitNetworkError');
  const fence = await failCommand('cfg', '_configsvrEnsureChunkVersionIsGreaterThan'), migration = outcome(migrate(c));
  await fence.reached();
  const { inprog: [{ opid }] } = await on('sh1', { currentOp: 1, desc: 'MoveChunk' });
  await on('sh1', { killOp: 1, op: opid });
  await migration;
  await assert.rejects(increment(stale, 1, { maxTimeMS: 1000 }));
  await fence.off();
});

test('a recipient does not report a damaged copy if the donor has aborted and accepts writes again', slowOnly(), async () => {
  const c = await sharded();
  const adoption = await failPoint('sh2', 'migrateThreadHangAtStep6'), catchUp = await failPoint('sh2', 'migrateThreadHangAtStep5');
  const commit = await failPoint('sh1', 'moveChunkHangAtStep3'), migration = outcome(migrate(c));
  await catchUp.reached();
  await increment(c, 2); // The recipient fetches changes after the commit request only if some are pending.
  await commit.off();
  await until(async () => (await on('sh2', { currentOp: 1, 'command._recvChunkCommit': { $exists: true } })).inprog.length);
  await catchUp.off();
  await adoption.reached();
  const decision = await failPoint('sh2', 'failCommand', { failCommands: ['_recvChunkReleaseCritSec'], blockConnection: true, blockTimeMS: 1000 });
  const { inprog: [{ opid }] } = await on('sh1', { currentOp: 1, desc: 'MoveChunk' });
  await on('sh1', { killOp: 1, op: opid });
  await decision.reached();
  await increment(c, 1);
  await adoption.off();
  assert.notEqual(await migration, 'ok');
  const { log } = await on('sh2', { getLog: 'global' });
  assert.deepEqual(log.filter(line => line.includes('Failed to verify') && line.includes(c.namespace)), []);
});

test('W5: a migration finishes beside a busy counter, and loses no increment', async () => {
  const c = await sharded();
  let isBusy = true, increments = 0;
  const clients = Array.from({ length: 8 }, async () => { for (; isBusy; increments++) await increment(c, 1); });
  await until(() => increments > 20);
  const result = await outcome(migrate(c));
  isBusy = false;
  await Promise.all(clients);
  assert.deepEqual([result, await counter(c, 1)], ['ok', increments]);
});

// The update runs in an internal transaction, which would never find the lock free unless it waited.
test('W5: a shard key update moves a busy counter without a conflict, and loses no increment', async () => {
  const c = await sharded(), updates = [], aborts = () => Promise.all(['sh1', 'sh2'].map(async set => (await on(set, { serverStatus: 1 })).transactions.totalAborted));
  await migrate(c);
  let isBusy = true, increments = 0, k = 1;
  const session = router.startSession(), clients = Array.from({ length: 16 }, async () => {
    while (isBusy) await c.updateOne({ _id: 1, k }, { $inc: { n: 1 } }).then(result => { increments += result.matchedCount; });
  });
  session.serverSession.id = { id: new UUID() }; // a pooled session may have used the transaction numbers
  await c.countDocuments(); // Both shards now know their versions.
  const before = await aborts();
  try {
    for (let move = 1; move <= 6; move++) {
      const to = move % 2 ? 100 : 1, goal = increments + 20;
      await until(() => increments > goal);
      const command = { findAndModify: 'c', query: { _id: 1, k }, update: { $set: { k: to } }, txnNumber: Long.fromInt(move), maxTimeMS: 20000 };
      updates.push((await c.db.command(command, { session })).lastErrorObject.n);
      k = to;
    }
  } finally {
    isBusy = false;
    await Promise.all(clients);
  }
  assert.deepEqual([updates, await aborts(), await counter(c, 1)], [[1, 1, 1, 1, 1, 1], before, increments]);
});
