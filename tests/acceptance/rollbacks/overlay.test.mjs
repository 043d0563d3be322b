// Rules U1 to U7 of common/repl/overlay/overlay.h, on a plain set whose secondaries pause. Rule U4 is in arbiters.test.mjs.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { BSON, Binary, Long } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';
import { clientOf as rawClientOf, errorOf, newSession } from '../../support/requests.mjs';
import { until, within } from '../../support/wait.mjs';
import { Connection, encode } from '../../support/wire.mjs';
import { dependentWrites, pendingDocuments } from './dependent-writes.mjs';
import { ANY_MEMBER, LIMIT, W1, ask, clientOf, codeOf, contents, ids, replicate, startSet, statusOf, whilePaused } from './set.mjs';

const cluster = new Cluster(), MAJORITY = { w: 'majority', wtimeout: 1 }, INCREMENT = { $inc: { n: 1 } };
let set, databases = 0;
before(async () => { set = await startSet(cluster, { settings: { internalInFlightBytes: 1 << 20, internalSliceMicros: 20 } }); });
after(() => cluster.stop());

/** Defines a case whose `db` has the collection `c` with one document. `stalled` runs a function while the set cannot commit. */
const scenario = (name, run) => test(name, async () => {
  const db = set.client.db(`d${++databases}`), c = db.collection('c');
  await c.insertOne({ _id: 1, n: 0 }, { writeConcern: { w: 3 } });
  const stalled = async action => {
    await whilePaused(set.others, action);
    await replicate(set.primary, 3);
    assert.equal((await statusOf(set.primary)).pendingEntries, 0);
    const onSecondary = (await clientOf(set.others[0])).db(db.databaseName).collection('c');
    assert.deepEqual(await contents(onSecondary, ANY_MEMBER), await contents(c));
  };
  await run({ db, c, stalled });
});

const concurrently = action => Promise.all(Array.from({ length: 8 }, action));
/** Makes the driver open a connection for each of these actions, so that they reach the primary together. */
const openConnections = async c => { for (let i = 0; i < 4; i++) await concurrently(() => c.findOne()); };

/** Sends a command as another daemon does, and returns the reply. */
async function sendAsDaemon(command) {
  const connection = new Connection(set.primary.port, {}), call = body => connection.exchange(encode(body));
  await call({ hello: 1, client: { driver: { name: 'shardlet', version: '0' }, os: { type: 'Linux' } }, $db: 'admin' });
  return call(command).finally(() => connection.close());
}

scenario('The parameter implies realisticFailures, and a healthy set reports nothing pending', async ({ c }) => {
  await ask(set.primary, { getParameter: 1, realisticFailures: 1 }).then(reply => assert.equal(reply.realisticFailures, true));
  await c.updateOne({ _id: 1 }, INCREMENT, W1);
  await replicate(set.primary, 3);
  const { pendingWrites, count, id, history } = await statusOf(set.primary);
  assert.deepEqual({ pendingWrites, count, id, history }, { pendingWrites: 0, count: 0, id: 1, history: [] });
});

scenario('U1: Only local reads see a pending write', async ({ db, c, stalled }) => {
  const stream = c.watch([], { maxAwaitTimeMS: 10 }), session = set.client.startSession();
  await stream.tryNext();
  await stalled(async () => {
    await c.insertOne({ _id: 2 }, { ...W1, session });
    assert.equal((await statusOf(set.primary)).pendingWrites, 1);
    for (const level of ['local', 'available']) assert.deepEqual(await ids(c, { readConcern: { level } }), [1, 2]);
    for (const level of ['majority', 'snapshot']) assert.deepEqual(await ids(c, { readConcern: { level } }), [1]);
    assert.deepEqual(await ids(c, { session }), [1, 2]);
    assert.equal(await c.estimatedDocumentCount(), 2);
    assert.equal((await db.command({ distinct: 'c', key: '_id' })).atClusterTime, undefined);
    assert.equal(await codeOf(ids(c, { session, readConcern: { level: 'majority' }, ...LIMIT })), 50);
    assert.equal(await codeOf(ids(c, { readConcern: { level: 'linearizable' }, ...LIMIT })), 50);
    assert.equal(await stream.tryNext(), null);
  });
  assert.deepEqual((await stream.next()).documentKey, { _id: 2 });
  await stream.close();
});

scenario('U2: Writes that began before the publication lose no update', async ({ c, stalled }) => {
  await openConnections(c);
  await stalled(async () => {
    await concurrently(() => c.updateMany({ n: { $gte: 0 } }, INCREMENT, W1));
    assert.deepEqual(await contents(c), [{ _id: 1, n: 8 }]);
  });
});

scenario('U2: A write does not use the rows of a plan trial after another write has changed them', async ({ c, stalled }) => {
  await c.createIndexes([{ key: { a: 1 } }, { key: { b: 1 } }]);
  await c.insertMany(Array.from({ length: 200 }, (_, i) => ({ _id: i + 2, a: i, b: i, n: 0 })));
  await openConnections(c);
  await stalled(async () => {
    await c.deleteOne({ _id: 1 }, W1);
    await concurrently(() => c.updateMany({ a: { $lt: 50 }, b: { $lt: 60 } }, INCREMENT, W1));
    assert.equal(await c.countDocuments({ n: 8 }), 50);
  });
});

scenario('U2: An open transaction conflicts with a pending write', async ({ c, stalled }) => {
  const session = set.client.startSession();
  session.startTransaction();
  await c.findOne({}, { session });
  await stalled(async () => {
    await c.updateOne({ _id: 1 }, INCREMENT, W1);
    assert.equal(await codeOf(c.updateOne({ _id: 1 }, INCREMENT, { session })), 112);
  });
  await session.endSession();
});

scenario('Unique indexes and retries see pending writes', async ({ db, c, stalled }) => {
  await c.createIndex({ n: 1 }, { unique: true });
  const session = set.client.startSession();
  const increment = number => db.command({ findAndModify: 'c', query: { _id: 1 }, update: INCREMENT, new: true, txnNumber: Long.fromInt(number), ...W1 }, { session });
  await stalled(async () => {
    for (const [number, n] of [[1001, 1], [1001, 1], [1002, 2]]) assert.equal((await increment(number)).value.n, n);
    assert.equal(await codeOf(increment(1001)), 225);
    await c.insertMany([{ _id: 2, n: 0 }, { _id: 3, n: 1 }], W1);
    for (const document of [{ _id: 4, n: 2 }, { _id: 3, n: 9 }]) assert.equal(await codeOf(c.insertOne(document, W1)), 11000);
    await c.bulkWrite([{ deleteOne: { filter: { n: 1 } } }, { insertOne: { document: { _id: 3, n: 1 } } }, { updateOne: { filter: { n: 1 }, update: { $set: { n: 5 } } } }], W1);
    assert.deepEqual(await c.find().hint({ n: 1 }).map(document => document.n).toArray(), [0, 2, 5]);
  });
  session.serverSession.txnNumber = 1002;
});

scenario('The retry of a pending batch repeats no statement, and has the same result', async ({ db, c, stalled }) => {
  const { run } = rawClientOf({ host: set.primary.hostPort });
  await stalled(async () => {
    for (const batch of [{ insert: 'c', documents: [2, 3, 4, 5].map(_id => ({ _id, n: 0 })) },
      { update: 'c', updates: [5, 6, 6].map(_id => ({ q: { _id }, u: INCREMENT, upsert: true })) },
      { delete: 'c', deletes: Array(3).fill({ q: { n: 0 }, limit: 1 }) }]) {
      const command = { ...batch, ...newSession(), ...W1, $db: db.databaseName }, first = await run(command), retry = await run(command);
      assert.deepEqual([retry.n, retry.nModified, retry.upserted, retry.retriedStmtIds.length], [first.n, first.nModified, first.upserted, first.n]);
    }
    assert.deepEqual(await contents(c), [{ _id: 4, n: 0 }, { _id: 5, n: 1 }, { _id: 6, n: 2 }]);
  });
});

for (const [what, name, options] of [['a capped collection', 'capped', { capped: true, size: 4096 }], ['a new collection', 'absent']]) {
  scenario(`U3: An insert into ${what} stays hidden`, async ({ db, c, stalled }) => {
    if (options) await db.createCollection(name, options);
    await stalled(async () => {
      await c.insertOne({ _id: 2 }, W1);
      assert.equal(await codeOf(db.command({ insert: name, documents: [{}], ...W1, ...LIMIT })), 50);
      assert.equal((await statusOf(set.primary)).pendingEntries, 1);
      await c.insertOne({ _id: 3 }, W1);
    });
  });
}

scenario('U5: No other write concern succeeds on the basis of a pending write', async ({ db, c, stalled }) => {
  await db.createCollection('target');
  const session = set.client.startSession(), admin = set.client.db('admin');
  const retryable = { findAndModify: 'c', query: { _id: 1 }, update: INCREMENT, txnNumber: Long.fromInt(2000) };
  const unchanged = { update: 'c', updates: [{ q: { _id: 2 }, u: { $set: { n: 0 } } }] };
  const replyOf = promise => promise.catch(error => error.result ?? error.errorResponse);
  await stalled(async () => {
    await db.command({ ...retryable, ...W1 }, { session });
    await c.insertOne({ _id: 2, n: 0 }, { writeConcern: { w: 1, wtimeoutMS: 1 } });
    const writeConcern = MAJORITY, [retry, duplicate, failed, ...others] = await Promise.all([
      db.command({ ...retryable, writeConcern }, { session }),
      db.command({ insert: 'c', documents: [{ _id: 2 }], writeConcern }),
      db.command({ findAndModify: 'c', query: {}, update: { $set: { _id: 2 } }, writeConcern }),
      db.command({ insert: 'c', documents: [{ _id: 3 }], writeConcern }),
      db.command({ ...unchanged, writeConcern }),
      db.command({ ...unchanged, writeConcern: { w: 2, wtimeout: 1 } }),
      db.command({ insert: 'target', documents: [{}], writeConcern: { j: true, wtimeout: 1 } }),
      admin.command({ bulkWrite: 1, nsInfo: [{ ns: `${db.databaseName}.c` }], ops: [{ insert: 0, document: { _id: 4 } }], writeConcern }),
      db.command({ aggregate: 'c', pipeline: [{ $match: { n: -1 } }, { $merge: 'target' }], cursor: {}, writeConcern }),
    ].map(replyOf));
    for (const reply of [retry, duplicate, failed, ...others]) assert.equal(reply.writeConcernError?.code, 64, JSON.stringify(reply));
    assert.deepEqual([retry.value.n, duplicate.writeErrors[0].code, failed.code], [0, 11000, 66]);
    assert.deepEqual(await ids(c), [1, 2, 3, 4]);
    assert.equal(await codeOf(db.command({ ...unchanged, ...LIMIT })), 50, 'The implicit default is "majority".');
    assert.equal(await codeOf(db.command({ ...unchanged, ...W1 })), 0);
  });
  session.serverSession.txnNumber = 2000;
});

scenario('U5: A write that fails or changes nothing waits for its write concern', async ({ db, c, stalled }) => {
  // The writes run concurrently, so each has its own documents.
  const keys = dependentWrites('', 0).map((_, i) => 10 + 2 * i), writes = keys.map((key, i) => dependentWrites(db.databaseName, key)[i]);
  const { send } = rawClientOf({ host: set.primary.hostPort }), documents = keys.flatMap(pendingDocuments);
  const check = (writeConcern, concernCode) => writes.map(async ([code, command]) => {
    const { writeConcernError, ...reply } = await send({ ...command, writeConcern });
    assert.deepEqual([errorOf(reply)?.code ?? 0, writeConcernError?.code], [code, concernCode], JSON.stringify([command, writeConcern, reply]));
  });
  let waiting;
  await c.createIndex({ n: 1 }, { unique: true });
  await stalled(async () => {
    await c.insertMany(documents, W1);
    await c.deleteOne({ _id: 1 }, W1);
    for (const concern of [{ w: 1 }, { w: 1, j: true }]) await Promise.all(check(concern));
    for (const concern of [{ w: 'majority' }, { w: 2 }, { j: true }]) await Promise.all(check({ ...concern, wtimeout: 1 }, 64));
    waiting = check(undefined);
    assert.equal(await within(LIMIT.maxTimeMS, Promise.race(waiting), 'waits'), 'waits', 'The implicit default is "majority".');
    const { matchedCount } = await c.updateMany({}, { $set: { touched: true } }, { ...W1, maxTimeMS: 20000 });
    assert.equal(matchedCount, documents.length, 'A write that waits for its write concern holds no locks.');
  });
  await Promise.all(waiting);
  assert.deepEqual(await contents(c), documents.map(doc => ({ ...doc, touched: true })));
});

scenario('U6: A daemon sees pending writes only on behalf of a client', async ({ db, c, stalled }) => {
  const $db = db.databaseName, $client = new Binary(BSON.serialize({}), Binary.SUBTYPE_USER_DEFINED);
  await stalled(async () => {
    await c.insertOne({ _id: 2 }, W1);
    assert.equal((await sendAsDaemon({ count: 'c', $db })).n, 1);
    assert.equal((await sendAsDaemon({ count: 'c', $db, $client })).n, 2);
    assert.equal((await sendAsDaemon({ count: 'c', readConcern: { level: 'majority' }, ...LIMIT, $db })).code, 50);
    const reply = await sendAsDaemon({ insert: 'c', documents: [{ _id: 3 }], ...W1, ...LIMIT, $db });
    assert.equal((reply.writeConcernError ?? reply).code, 50);
  });
});

scenario('U6: Nested reads inherit the mark, also in a getMore', async ({ db, c, stalled }) => {
  await db.createCollection('view', { viewOn: 'c' });
  await stalled(async () => {
    await c.insertMany([{ _id: 2 }, { _id: 3 }], W1);
    const lookup = { from: 'view', let: { id: '$_id' }, pipeline: [{ $match: { $expr: { $gte: ['$_id', '$$id'] } } }], as: 'later' };
    assert.deepEqual(await c.aggregate([{ $lookup: lookup }], { batchSize: 1 }).map(document => document.later.length).toArray(), [3, 2, 1]);
  });
});

scenario('U7: Transactions, DDL and reads for a write wait for pending writes', async ({ db, c, stalled }) => {
  const session = set.client.startSession();
  let insert;
  await stalled(async () => {
    insert = c.insertOne({ _id: 2, n: 0 }); // keeps waiting for the majority
    await until(async () => await c.countDocuments() === 2);
    session.startTransaction();
    assert.equal(await codeOf(c.findOne({}, { session, ...LIMIT })), 50);
    assert.equal(await codeOf(db.command({ drop: 'c', ...W1, ...LIMIT })), 50);
    assert.equal(await codeOf(c.aggregate([{ $set: { n: 5 } }, { $merge: 'c' }], { ...W1, ...LIMIT }).toArray()), 50);
    await c.insertOne({ _id: 3, n: 0 }, W1);
  });
  await Promise.all([insert, session.endSession()]);
  assert.equal(await c.countDocuments({ n: 0 }), 3);
});

scenario('U7: A write waits for a hidden proposal whose command has replied', async ({ db, c, stalled }) => {
  const session = set.client.startSession();
  session.startTransaction();
  await c.insertOne({ _id: 2, n: 7 }, { session });
  await stalled(async () => {
    const commit = { commitTransaction: 1, writeConcern: MAJORITY };
    assert.equal(await codeOf(set.client.db('admin').command(commit, { session })), 64);
    await c.insertOne({ _id: 3 }, W1);
    assert.equal(await codeOf(db.command({ delete: 'c', deletes: [{ q: { n: 7 }, limit: 0 }], ...W1, ...LIMIT })), 50);
  });
  await session.endSession();
});

scenario('A cursor keeps its overlay after the commit', async ({ c, stalled }) => {
  const cursor = c.find({}, { batchSize: 1 }).sort({ _id: 1 });
  await stalled(async () => {
    await c.insertMany([{ _id: 2 }, { _id: 3 }], W1);
    await cursor.next();
  });
  await c.deleteOne({ _id: 2 });
  assert.deepEqual(await cursor.toArray(), [{ _id: 2 }, { _id: 3 }]);
});

scenario('Writes wait at the limit of pending bytes, and large updates are complete', async ({ c, stalled }) => {
  await c.updateOne({ _id: 1 }, { $set: { text: 'x'.repeat(300 << 10) } });
  let waiting;
  await stalled(async () => {
    for (let i = 0; i < 4; i++) await c.updateOne({ _id: 1 }, INCREMENT, W1); // the fourth exceeds 1 MiB
    assert.equal(await codeOf(c.updateOne({ _id: 1 }, INCREMENT, { ...W1, ...LIMIT })), 50);
    waiting = c.updateOne({ _id: 1 }, INCREMENT, W1);
    assert.equal((await c.findOne()).text.length, 300 << 10);
    for (const member of set.others) member.signal('SIGCONT');
    await waiting;
  });
  assert.equal((await c.findOne()).n, 5);
});
