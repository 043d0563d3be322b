// The profiler, $queryStats, $currentOp and the log's levels.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { Binary, UUID } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { fails, has, logged, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member, sharded } = await start();
const sh2 = await member('sh2'), documents = range(300).map(i => ({ _id: i, k: i }));

test('level 2 keeps every command, with what it examined and who sent it', quickToo(), async () => {
  const c = await sharded('all', documents), db = sh2.db('all'), profile = db.collection('system.profile');
  has(await db.command({ profile: 2 }), { was: 0 });
  await c.find({ k: { $gte: 150 } }).sort({ k: 1 }).toArray();
  await c.insertOne({ _id: 1000 });
  await c.updateOne({ _id: 1000 }, { $set: { k: 1 } });
  await c.deleteMany({ _id: { $gte: 290 } });
  await fails(c.insertOne({ _id: 100 }), 11000);
  await fails(db.command({ drop: 'system.profile' }), 20);
  has(await db.command({ profile: 0 }), { was: 2 });
  const [find, more, insert, update, remove, failed] = await profile.find({ appName: 'shop' }).toArray();
  has(find, { op: 'query', ns: 'all.c', planSummary: 'COLLSCAN', keysExamined: 0, docsExamined: 200, hasSortStage: true, nreturned: 101 });
  has(more, { op: 'getmore', ns: 'all.c', planSummary: 'COLLSCAN', docsExamined: 0, nreturned: 49, cursorExhausted: true, originatingCommand: find.command });
  has(insert, { op: 'insert', ninserted: 1 });
  has(update, { op: 'update', nMatched: 1, nModified: 1, keysExamined: 1 });
  has(update.command, { q: { _id: 1000 } });
  has(remove, { op: 'remove', ndeleted: 11 });
  has(failed, { ninserted: 0, errCode: 11000 });
  has(await profile.findOne({ appName: 'shop' }, { sort: { $natural: -1 } }), { errCode: 11000 });
  has(await profile.findOne({}, { sort: { ndeleted: -1 } }), { op: 'remove' });
  assert.equal(await profile.countDocuments({ op: 'insert' }), 2);
  await fails(profile.insertOne({}), 73);
  await router.db('all').dropDatabase();
  assert.equal(await profile.estimatedDocumentCount(), 0);
});

test('system.profile keeps its size, and can be followed', quickToo(), async () => {
  const db = sh2.db('small'), profile = await db.createCollection('system.profile', { capped: true, size: 4096 });
  await db.command({ profile: 2 });
  for (const i of range(50)) await db.command({ ping: i });
  const { size, count } = await db.command({ collStats: 'system.profile' });
  assert(size <= 4096 && count > 3 && count < 50);
  const tail = profile.find({ 'command.ping': { $gte: 49 } }, { tailable: true });
  has((await tail.next()).command, { ping: 49 });
  await db.command({ ping: 50 });
  has((await tail.next()).command, { ping: 50 });
  await tail.close();
  await db.command({ profile: 0 });
  await profile.drop();
  assert.deepEqual(await db.listCollections().toArray(), []);
  await fails(db.createCollection('system.profile'), 72);
});

test("through a router, system.profile is the primary shard's", quickToo(), async () => {
  await admin.command({ enableSharding: 'routed', primaryShard: 'sh2' });
  for (const command of [{ profile: 2 }, { ping: 1 }, { profile: 0 }]) await sh2.db('routed').command(command);
  const profile = router.db('routed').collection('system.profile');
  assert.equal(await profile.countDocuments({ 'command.ping': 1 }), 1);
  await profile.drop();
  assert.equal(await profile.countDocuments(), 0);
});

test('level 1 goes by slowms, or by a filter, which may fail', quickToo(), async () => {
  const db = sh2.db('some'), pings = () => db.collection('system.profile').distinct('command.ping');
  await db.command({ profile: 1, slowms: 1e6 });
  await db.command({ ping: 1 });
  await db.command({ profile: 1, filter: { $expr: { $eq: [{ $divide: [6, '$command.ping'] }, 2] } } });
  for (const ping of [0, 2, 3]) await db.command({ ping });
  assert.deepEqual(await pings(), [3]);
  await fails(db.command({ profile: 1, filter: { $or: [{ nope: 1 }] } }), 4910200);
  await fails(db.command({ profile: 1, filter: 1 }), 2);
  await db.command({ profile: 1, filter: 'unset', slowms: 0 });
  await db.command({ ping: 4 });
  assert.deepEqual(await pings(), [3, 4]);
  await db.command({ profile: 0, slowms: 100 });
});

test('every command is logged from level 1 of its component on', async () => {
  await admin.command({ setParameter: 1, logComponentVerbosity: { command: 1, query: { optimizer: 2 }, storage: { wt: { wtHS: 1 } } } });
  await admin.command({ ping: 'loud' });
  const { was } = await admin.command({ setParameter: 1, logComponentVerbosity: { command: -1 } });
  assert.equal(was.query.optimizer.verbosity, 2);
  assert((await logged(router, 'Slow query')).some(line => line.command.ping === 'loud'));
});

/** Runs a command, and returns its reply with the number of yields that the server has logged. */
async function countYields(client, database, command) {
  const log = level => client.db('admin').command({ setParameter: 1, logComponentVerbosity: { command: level } });
  await log(1);
  const comment = new UUID().toString(); // the log omits large fields, even the first one
  const reply = await client.db(database).command({ ...command, comment }).finally(() => log(-1));
  return { reply, yields: (await logged(client, 'Slow query')).findLast(line => line.command.comment === comment).numYields };
}

test('a list of sessions yields while it parses many users', async () => {
  const users = range(200000).map(i => ({ user: `u${i}`, db: 'a' }));
  const { yields } = await countYields(sh2, 'admin', { aggregate: 1, pipeline: [{ $listLocalSessions: { users } }], cursor: {} });
  assert(yields > 3, `${yields} yields`);
});

test('a router yields while it reads the errors of a large batch, and reports them all', async () => {
  const many = range(20000).map(_id => ({ _id })), command = { insert: 'c', documents: many, ordered: false };
  await router.db('duplicates').command(command);
  const { reply: { writeErrors }, yields } = await countYields(router, 'duplicates', command);
  assert.deepEqual(writeErrors.map(({ index, code }) => [index, code]), many.map(({ _id }) => [_id, 11000]));
  assert(yields > 0);
});

test('a router yields while it unites many distinct values', async () => {
  const values = range(200000), db = router.db('distinct');
  await db.collection('c').insertOne({ a: values.toReversed() });
  const { reply, yields } = await countYields(router, 'distinct', { distinct: 'c', key: 'a' });
  assert.deepEqual(reply.values, values);
  assert(yields > 0);
});

test('a member yields among the distinct values of one document', async () => {
  const c = await sharded('one_array', documents), values = range(300000).map(i => i % 7);
  await c.updateOne({ _id: 299 }, { $set: { a: values } });
  const { reply, yields } = await countYields(sh2, 'one_array', { distinct: 'c', key: 'a', query: { _id: 299 } });
  assert.deepEqual(reply.values, range(7));
  assert(yields > 3, `${yields} yields`);
});

test('refreshSessions yields while it refreshes many sessions', async () => {
  const sessions = Array(100000).fill({ id: new UUID() });
  assert((await countYields(sh2, 'admin', { refreshSessions: sessions })).yields > 0);
});

test('$currentOp yields while it lists many cursors, and lists them all', async () => {
  const db = sh2.db('listed'), command = { find: 'c', filter: { _id: { $nin: range(2000) } }, batchSize: 0 };
  await sharded('listed', documents);
  const cursors = await Promise.all(range(200).map(async () => (await db.command(command)).cursor.id));
  const pipeline = [{ $currentOp: { idleCursors: true } }, { $limit: 1 }];
  assert((await countYields(sh2, 'admin', { aggregate: 1, pipeline, cursor: {} })).yields > 3);
  assert.equal((await sh2.db('admin').aggregate([pipeline[0], { $match: { type: 'idleCursor', ns: 'listed.c' } }]).toArray()).length, cursors.length);
  await db.command({ killCursors: 'c', cursors });
});

test('a command yields while it evaluates its let, and fails at the limit', async () => {
  const draws = n => ({ find: 'c', let: { n: { $size: { $map: { input: { $range: [0, n] }, in: { $toString: { $rand: {} } } } } } } });
  for (const client of [router, sh2]) {
    assert((await countYields(client, 'admin', draws(30000))).yields > 0);
    await fails(client.db('admin').command(draws(1000000)), 146);
  }
});

test('$queryStats counts by shape, without values, and without names if asked', quickToo(), async () => {
  const c = await sharded('shapes', documents);
  const stats = (options = {}) => admin.aggregate([{ $queryStats: options }, { $sort: { 'metrics.execCount': -1 } }]).toArray();
  await c.findOne();
  assert.deepEqual(await stats(), []);
  await admin.command({ setParameter: 1, internalQueryStatsRateLimit: -1 });
  for (const k of [10, 250]) await c.find({ k: { $lt: k, $ne: null }, secret: { $nin: ['private'] } }).toArray();
  const left = c.aggregate([{ $set: { secret: { $concat: ['private', '$secret.a'] } } }, { $lookup: { from: 'secret', as: 'secret', pipeline: [{ $match: { secret: 'private' } }] } }], { batchSize: 3 });
  await left.next();
  await left.close();
  await admin.command({ setParameter: 1, internalQueryStatsRateLimit: 0 });
  const [find, aggregate, ...others] = await stats();
  assert.deepEqual(others, []);
  assert.deepEqual(find.key.queryShape.filter, { $and: [{ k: { $lt: '?number' } }, { k: { $not: { $eq: '?null' } } }, { secret: { $not: { $in: '?array<?string>' } } }] });
  has(find.metrics.docsReturned, { sum: 260, min: 10, max: 250 });
  has(aggregate.metrics.docsReturned, { sum: 3 });
  assert.doesNotMatch(JSON.stringify([find, aggregate]), /private/);
  const key = Buffer.alloc(32, 1), hidden = await stats({ transformIdentifiers: { algorithm: 'hmac-sha-256', hmacKey: new Binary(key, 8) } });
  assert.doesNotMatch(JSON.stringify(hidden), /secret|shapes/);
  assert.equal(hidden[0].key.queryShape.cmdNs.coll, createHmac('sha256', key).update('c').digest('base64'));
  await fails(stats({ transformIdentifiers: { algorithm: 'hmac-sha-256' } }), 9);
  await fails(router.db('shapes').aggregate([{ $queryStats: {} }]).toArray(), 73);
});

test('a shard lists all its idle cursors', async t => {
  const c = router.db('idle').collection('c');
  await c.insertMany(documents);
  // The positions in the list reach two and three digits.
  const cursors = range(110).map(() => c.find().batchSize(1));
  t.after(() => Promise.all(cursors.map(cursor => cursor.close())));
  for (const cursor of cursors) await cursor.next();
  const idle = [{ $currentOp: { idleCursors: true } }, { $match: { type: 'idleCursor', ns: c.namespace } }];
  const count = async () => (await admin.aggregate(idle).toArray()).length;
  assert.equal(await count(), cursors.length);
  // An idle transaction is listed before the cursors, so it shifts their positions by one.
  await router.withSession(async session => {
    session.startTransaction();
    await c.findOne({}, { session });
    assert.equal(await count(), cursors.length);
  });
});
