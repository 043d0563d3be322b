// fsync's lock, compact, dbHash, lockInfo and electionMetrics, on sets of three members.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { test } from 'node:test';
import { BSON } from 'mongodb';
import { until } from '../../support/wait.mjs';
import { fails, has, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member, everyMember, folder, restartOn, expectElections } = await start({ shards: 1, members: 3 });
const c = router.db('kept').collection('c'), hash = async client => (await client.db('kept').command({ dbHash: 1 })).collections.c;
const files = () => fs.readdirSync(`${folder}/data`, { recursive: true }).filter(name => /sh1.*(?<!raft)\.sqlite(-wal)?$/.test(name));
const bytes = () => files().reduce((sum, name) => sum + (fs.statSync(`${folder}/data/${name}`, { throwIfNoEntry: false })?.size ?? 0), 0);
await admin.command({ shardCollection: 'kept.c', key: { k: 1 } });

test('compact gives space back, beside a writer and an open cursor', async () => {
  await c.insertMany(range(1000).map(k => ({ _id: k, k, text: 'x'.repeat(3000) })));
  await c.deleteMany({ k: { $lt: 900 } });
  const primary = await member('sh1'), secondary = await member('sh1', 'secondary'), db = primary.db('kept');
  const cursor = c.find({ k: { $lt: 1000 } }, { batchSize: 10 });
  await cursor.next();
  await fails(db.command({ compact: 'c' }), 20);
  assert((await db.command({ compact: 'c', dryRun: true })).estimatedBytesFreed > 2e6);
  await until(async () => await hash(secondary) === await hash(primary));
  for (const m of [primary, secondary]) await m.db('admin').command({ fsync: 1 });
  const before = bytes(), write = async () => { for (const i of range(30)) await c.insertOne({ _id: 1000 + i, k: 1000 + i }); };
  const [one, other] = await Promise.all([db.command({ compact: 'c', force: true }), secondary.db('kept').command({ compact: 'c' }), write()]);
  assert(one.bytesFreed > 2e6 && other.bytesFreed > 2e6 && bytes() < before);
  assert.equal((await cursor.toArray()).length, 99);
  const all = await c.find().sort({ _id: 1 }).toArray();
  assert.equal(all.length, 130);
  assert.equal(await hash(primary), all.reduce((md5, doc) => md5.update(BSON.serialize(doc)), createHash('md5')).digest('hex'));
  has(await db.command({ validate: 'c' }), { valid: true });
});

test('a locked secondary stays as it is, and catches up', async () => {
  const secondary = await member('sh1', 'secondary'), its = secondary.db('admin');
  for (const lockCount of [1, 2]) has(await its.command({ fsync: 1, lock: true }), { lockCount });
  const before = await hash(secondary);
  await its.command({ fsyncUnlock: 1 });
  for (const n of range(10)) await c.updateMany({}, { $set: { n } });
  assert.equal(await hash(secondary), before);
  await its.command({ fsyncUnlock: 1 });
  await fails(its.command({ fsyncUnlock: 1 }), 20);
  const after = await hash(await member('sh1'));
  await until(async () => await hash(secondary) === after);
});

test('a locked cluster is read, also behind a commit that waits', async () => {
  const session = router.startSession();
  session.startTransaction();
  await c.insertOne({ _id: -1, k: -1 }, { session });
  const [{ lockInfo }] = Object.values((await admin.command({ lockInfo: 1 })).raw);
  has(lockInfo.find(l => l.resourceId.includes('kept.c')), { granted: [{ mode: 'IX', inTransaction: true }] });
  await admin.command({ fsync: 1, lock: true });
  const waiting = Promise.all([session.commitTransaction(), c.insertOne({ _id: -2, k: -2 })]);
  await until(async () => (await admin.command({ currentOp: 1, $or: [{ op: 'insert', waitingForLock: true }, { 'command.commitTransaction': 1 }] })).inprog.length === 2);
  await admin.command({ flushRouterConfig: 1 });
  for (const level of ['majority', 'snapshot']) assert.equal(await c.countDocuments({ k: { $lt: 0 } }, { readConcern: { level }, maxTimeMS: 20000 }), 0);
  await admin.command({ fsyncUnlock: 1 });
  await waiting;
  assert.equal(await c.countDocuments({ k: { $lt: 0 } }), 2);
});

test('a locked cluster is read in a session, while a new database and a split wait', async () => {
  const session = router.startSession(), cfg = (await member('cfg')).db('admin');
  await admin.command({ fsync: 1, lock: true });
  const waiting = Promise.all([router.db('fresh').collection('c').insertOne({}), admin.command({ split: 'kept.c', middle: { k: 950 } }), admin.command({ addShardToZone: 'sh1', zone: 'z' })]);
  try {
    await until(async () => (await cfg.command({ currentOp: 1, 'command._configsvrAddShardToZone': 'sh1' })).inprog.length);
    for (const level of ['local', 'majority', 'snapshot']) {
      const options = { session, readConcern: { level }, maxTimeMS: 20000 };
      await admin.command({ flushRouterConfig: 1 });
      assert(await c.findOne({}, options));
      assert(await router.db('config').collection('shards').findOne({}, options));
    }
  } finally {
    await admin.command({ fsyncUnlock: 1 });
    await waiting;
  }
});

test('a router unlocks the primary that it has locked, also after an election', async () => {
  const first = (await member('sh1')).db('admin'), own = (await member('cfg', 'secondary')).db('admin');
  const locked = async db => (await db.command({ currentOp: 1 })).fsyncLock ?? false;
  for (const db of [own, admin, admin]) await db.command({ fsync: 1, lock: true });
  const waiting = c.updateOne({ k: 900 }, { $inc: { later: 1 } });
  await until(async () => (await first.command({ currentOp: 1, op: 'update', waitingForLock: true })).inprog.length);
  await first.command({ replSetStepDown: 20, secondaryCatchUpPeriodSecs: 20 });
  await waiting;
  has(await c.findOne({ k: 900 }), { later: 1 });
  for (const still of [true, false]) {
    await admin.command({ fsyncUnlock: 1 });
    assert.equal(await locked(first), still);
  }
  await fails(admin.command({ fsyncUnlock: 1 }), 20);
  await own.command({ fsyncUnlock: 1 });
  await first.command({ replSetFreeze: 0 });
});

test('elections are counted', async () => {
  const its = (await member('sh1', 'secondary')).db('admin');
  const won = async () => (await its.command({ serverStatus: 1 })).electionMetrics.stepUpCmd.successful, before = await won();
  await until(() => its.command({ replSetStepUp: 1 }).catch(() => false));
  assert.equal(await won(), before + 1);
});

test('a plain copy of locked members is a cluster again', async () => {
  await expectElections(); // Locked members cannot be reconfigured.
  await c.insertOne({ _id: -3, k: -3 });
  const all = await c.find().toArray(), members = await everyMember();
  for (const m of members) await m.db('admin').command({ fsync: 1, lock: true });
  await fails(c.insertOne({}, { maxTimeMS: 100 }), 50);
  fs.cpSync(`${folder}/data`, `${folder}/copy`, { recursive: true, filter: name => !fs.statSync(name).isSocket() });
  await restartOn(`${folder}/copy`);
  assert.deepEqual(await c.find().toArray(), all);
});
