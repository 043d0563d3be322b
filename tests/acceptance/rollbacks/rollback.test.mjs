// A successor lacks the pending writes of a former primary, which then rolls them back.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { newCluster } from '../../support/replica-set.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { ANY_MEMBER, W1, ask, awaitRollback, clientOf, codeOf, contents, ids, kill, primaryAmong, replacePrimary, replicate, start, startSet,
  statusOf, whilePaused } from './set.mjs';

const TEXT = 'x'.repeat(20000); // large enough for a patch and for compression
const BEFORE = [{ _id: 1, n: 0, text: TEXT }, { _id: 2 }];

/** Starts a set whose primary has pending writes in d.c, because the members in `down` were killed. */
async function startWithPendingWrites(t, size = 3) {
  const set = await startSet(newCluster(t), { members: Array(size).fill({}), settings: { internalRollbackWriteBytes: 1 } });
  const c = set.client.db('d').collection('c');
  await c.insertMany(BEFORE);
  await set.client.db('d').createCollection('other');
  await replicate(set.primary, size);
  const down = set.members.slice(size >> 1);
  await kill(...down);
  for (let i = 0; i < 2; i++) await c.updateOne({ _id: 1 }, { $inc: { n: 1 } }, W1);
  await c.insertMany([{ _id: 3 }, { _id: 4 }], W1);
  await c.deleteMany({ _id: { $in: [2, 4] } }, W1);
  return { ...set, c, down };
}
const PENDING = [{ _id: 1, n: 2, text: TEXT }, { _id: 3 }];
const awaitContents = (c, expected) => untilNoError(async () => assert.deepEqual(await contents(c, ANY_MEMBER), expected) ?? true);

test('U4: A rollback discards the overlay, kills its cursors, and saves the documents', quickToo(), async t => {
  const { primary, down, client, c } = await startWithPendingWrites(t);
  const unacknowledged = codeOf(client.db('d').collection('other').insertOne({ _id: 9 }));
  await until(async () => (await statusOf(primary)).pendingWrites === 7);
  const cursor = c.aggregate([{ $group: { _id: '$_id' } }], { batchSize: 1, ...ANY_MEMBER });
  await cursor.next();
  await replacePrimary(primary, down);
  const { id, entries, writes, documents, files, saved } = await awaitRollback(primary);
  assert.deepEqual({ id, writes, documents }, { id: 2, writes: 7, documents: 3 });
  // If a command's time slice ends between two documents, each gets its own entry.
  assert.ok(entries >= 5 && entries <= writes, `${entries} entries`);
  assert.deepEqual(saved, { 'd.c': PENDING, 'd.other': [{ _id: 9 }] });
  assert.equal(await unacknowledged, 11602);
  await awaitContents(c, BEFORE);
  assert.equal(await codeOf(cursor.toArray()), 175);
  const { info } = await client.db('d').listCollections({ name: 'c' }, ANY_MEMBER).next();
  assert.equal(path.dirname(files[0].path), path.join(primary.data, 'rollback', info.uuid.toString()));
  assert.equal((await statusOf(primary)).pendingWrites, 0);

  // The member's next overlay must not contain the lost writes.
  await untilNoError(() => ask(primary, { replSetStepUp: 1 }));
  await replicate(primary, 3);
  await whilePaused(down, async () => {
    await c.insertOne({ _id: 5 }, W1);
    assert.deepEqual(await contents(c), [...BEFORE, { _id: 5 }]);
  });
  await replicate(primary, 3);

  for (const [signal, rbid] of [['SIGTERM', 2], ['SIGKILL', 3]]) {
    await primary.stop(signal);
    await primary.start();
    assert.equal((await untilNoError(() => ask(primary, { replSetGetRBID: 1 }))).rbid, rbid);
    assert.deepEqual((await awaitRollback(primary)).saved, saved);
  }
});

test('Both members of a minority roll back, and only a member with the parameter saves the documents', async t => {
  const { primary, others: [follower], down, c } = await startWithPendingWrites(t, 5);
  await kill(primary, follower);
  const successor = await replacePrimary(primary, down);
  follower.argv = ['--replSet', 'rs'];
  await start(primary, follower);
  await replicate(successor, 5);
  assert.deepEqual((await awaitRollback(primary)).saved, { 'd.c': PENDING });
  await awaitContents(c, BEFORE);
  await awaitContents((await clientOf(follower)).db('d').collection('c'), BEFORE);
  assert.equal(await statusOf(follower), undefined);
  assert.ok(!fs.existsSync(path.join(follower.data, 'rollback')));
});

test('A member rejoins even if it cannot write the rollback file', async t => {
  const { primary, down, c } = await startWithPendingWrites(t);
  fs.writeFileSync(path.join(primary.data, 'rollback'), '');
  await replacePrimary(primary, down);
  assert.match((await awaitRollback(primary)).error, /^Failed to write .*: Not a directory$/);
  await awaitContents(c, BEFORE);
});

test('A former primary serves its pending writes, and they survive if it becomes primary again', async t => {
  const { primary, down, c } = await startWithPendingWrites(t);
  await ask(primary, { replSetStepDown: 600, secondaryCatchUpPeriodSecs: 0, force: true });
  await until(async () => (await ask(primary, { hello: 1 })).secondary);
  assert.deepEqual(await contents(c, ANY_MEMBER), PENDING);
  assert.deepEqual(await ids(c, { ...ANY_MEMBER, readConcern: { level: 'majority' } }), [1, 2]);
  await ask(primary, { replSetFreeze: 0 });
  await start(down[0]);
  assert.equal(await primaryAmong([primary, down[0]]), primary);
  await awaitContents((await clientOf(down[0])).db('d').collection('c'), PENDING);
  assert.deepEqual((await statusOf(primary)).history, []);
});

test('A write starts again if the history of its overlay overflows', async t => {
  const { primary, others, client } = await startSet(newCluster(t), { members: [{}, {}] });
  const c = client.db('d').collection('c'), large = client.db('d').collection('large'), session = client.startSession();
  await c.insertOne({ _id: 1 });
  await large.insertOne({ text: 'x'.repeat(15 << 20) });
  session.startTransaction();
  await c.updateOne({ _id: 1 }, { $set: { locked: true } }, { session });
  let update;
  await whilePaused(others, async () => {
    await c.insertOne({ _id: 2 }, W1);
    update = c.updateMany({}, { $inc: { n: 1 } }).catch(error => error);
    await until(async () => (await ask(primary, { currentOp: 1, 'command.update': 'c', waitingForLock: true })).inprog.length);
  });
  for (let i = 0; i < 10; i++) await large.updateOne({}, { $inc: { n: 1 } }); // The store keeps 128 MiB of old versions.
  await session.abortTransaction();
  assert.equal((await update).code, undefined);
  assert.deepEqual(await contents(c), [{ _id: 1, n: 1 }, { _id: 2, n: 1 }]);
});

test('U1: A stream looks up committed documents without a majority, and its cursor survives the rollback', quickToo(), async t => {
  const { primary, others, client } = await startSet(newCluster(t)), c = client.db('d').collection('c');
  await c.insertMany([{ _id: 1 }, { _id: 2 }]);
  const options = { fullDocument: 'updateLookup', maxAwaitTimeMS: 50, ...ANY_MEMBER }, stream = c.watch([], options);
  await stream.tryNext();
  const resumeAfter = stream.resumeToken;
  await c.updateMany({}, { $set: { n: 1 } });
  await c.deleteOne({ _id: 2 }, { writeConcern: { w: 3 } });
  await kill(...others);
  await c.updateOne({ _id: 1 }, { $set: { n: 2 } }, W1);
  await c.insertOne({ _id: 2 }, W1);
  for (const each of [stream, c.watch([], { ...options, resumeAfter, readConcern: { level: 'majority' } })]) {
    for (const expected of [{ _id: 1, n: 1 }, null, undefined]) assert.deepEqual((await each.next()).fullDocument, expected);
    assert.equal(await each.tryNext(), null);
  }
  const successor = await clientOf(await replacePrimary(primary, others));
  await awaitRollback(primary);
  await successor.db('d').collection('c').insertOne({ _id: 3 });
  assert.deepEqual((await stream.next()).fullDocument, { _id: 3 });
});
