// Wherever an expression is evaluated, others run meanwhile, and killOp and maxTimeMS end it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../support/wait.mjs';
import { fails, has, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member } = await start();
const sh1 = await member('sh1'), db = router.db('long'), own = sh1.db('long');
await admin.command({ enableSharding: 'long', primaryShard: 'sh1' });

const repeat = (n, initialValue, step) => ({ $reduce: { input: { $range: [0, n] }, initialValue, in: step } });
/** By counting. */
const cube = n => repeat(n, 0, repeat(n, '$$value', repeat(n, '$$value', { $add: ['$$value', 1] })));
const LONG = 40, ENDLESS = 5000, endless = cube({ $ifNull: ['$nothing', ENDLESS] });

async function isInterruptible(where, command) {
  await fails(where.command({ ...command, maxTimeMS: 50 }), 50);
  const ended = fails(where.command({ ...command, comment: 'endless' }), 11601);
  const { opid } = await until(async () => (await sh1.db('admin').command({ currentOp: 1, 'command.comment': 'endless' })).inprog[0]);
  await sh1.db('admin').command({ killOp: 1, op: opid });
  await ended;
}

test('a validator', async () => {
  const c = await db.createCollection('valid', { validator: { ok: true, $expr: { $eq: [cube('$n'), LONG ** 3] } } });
  await own.command({ insert: 'valid', documents: range(3).map(() => ({ n: LONG, ok: true })) }); // each gets its _id there
  await isInterruptible(own, { insert: 'valid', documents: [{ n: ENDLESS, ok: true }] });
  await isInterruptible(own, { insert: 'valid', documents: [{ n: ENDLESS, ok: false }] }); // while it says why not
  await isInterruptible(own, { update: 'valid', updates: [{ q: {}, u: { $set: { n: ENDLESS } } }] });
  await assert.rejects(c.insertOne({ _id: 7, n: LONG + 1, ok: true }), e => e.errInfo.failingDocumentId === 7);
  has(await c.updateMany({}, [{ $set: { r: { $rand: {} } } }]), { modifiedCount: 3 });
  has(await c.updateOne({ k: 1 }, { $set: { n: LONG, ok: true } }, { upsert: true }), { upsertedCount: 1 });
  await router.withSession(session => session.withTransaction(() => c.insertOne({ n: LONG, ok: true }, { session })));
  assert.equal(await c.countDocuments(), 5);
});

test('the projection of findAndModify, whose answer is recorded with the write', async () => {
  const c = db.collection('modified');
  await c.insertOne({ _id: 1, n: LONG, k: 0 });
  await fails(own.collection('modified').findOneAndDelete({}, { projection: { v: endless }, maxTimeMS: 50 }), 50);
  has(await c.findOneAndUpdate({}, { $inc: { k: 1 } }, { projection: { v: cube('$n'), k: 1 }, returnDocument: 'after' }), { v: LONG ** 3, k: 1 });
  await isInterruptible(own, { findAndModify: 'modified', update: { $inc: { k: 1 } }, fields: { v: endless } });
});

test('writes to the database local', async () => {
  const local = sh1.db('local'), c = local.collection('notes');
  await local.command({ insert: 'notes', documents: [{ _id: 1, n: LONG, k: 0 }] });
  await isInterruptible(local, { update: 'notes', updates: [{ q: {}, u: [{ $set: { v: endless } }] }] });
  await isInterruptible(local, { delete: 'notes', deletes: [{ q: { $expr: endless }, limit: 0 }] });
  await Promise.all(range(3).map(() => c.updateMany({ $where: 'this.n > 0' }, [{ $set: { k: { $add: ['$k', cube('$n')] } } }])));
  has(await c.findOne(), { k: 3 * LONG ** 3 });
});

test('the filters of lists', async () => {
  await db.createCollection('listed');
  await isInterruptible(own, { listCollections: 1, filter: { $expr: endless } });
  for (const where of [admin, sh1.db('admin')]) {
    await fails(where.command({ listDatabases: 1, filter: { $expr: endless }, maxTimeMS: 50 }), 50);
    await fails(where.command({ currentOp: 1, $expr: endless, maxTimeMS: 50 }), 50);
  }
});

test('a document that changes all the time is read and written all the same, and no change is lost', async () => {
  const c = db.collection('restless'), slow = { $where: 'sleep(30); return true' };
  const add = [{ $set: { k: { $function: { body: 'function (k) { sleep(30); return k + 1 }', args: ['$k'], lang: 'js' } } } }];
  await c.insertOne({ _id: 1, k: 0 });
  let added = 0, over = false;
  const others = range(2).map(async () => {
    for (; !over; added++) await c.updateOne({ _id: 1 }, { $inc: { k: 1 } });
  });
  try {
    has(await c.findOne(slow), { _id: 1 });
    has(await c.updateMany({ $where: 'sleep(30); return false' }, add), { matchedCount: 0 });
    await Promise.all([c.updateOne({}, add), c.updateOne(slow, add), c.updateMany(slow, add), c.findOneAndUpdate(slow, add, { sort: { k: 1 } })]);
  } finally {
    over = true;
    await Promise.all(others);
  }
  has(await c.findOne(), { k: added + 4 });
});

test('the nulls that fill an array up to distant positions', async () => {
  await db.collection('padded').insertOne({ _id: 1, a: [] });
  const $set = Object.fromEntries(range(500).map(i => [`a.${(i + 1) * 1000000}`, 1]));
  await fails(own.command({ update: 'padded', updates: [{ q: {}, u: { $set } }], maxTimeMS: 5 }), 50);
  assert.deepEqual(await db.collection('padded').findOne(), { _id: 1, a: [] });
});
