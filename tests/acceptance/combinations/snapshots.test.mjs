// Snapshot reads and snapshot transactions while chunks migrate.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MaxKey, MinKey } from 'mongodb';
import { until } from '../../support/wait.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const SNAPSHOT_TOO_OLD = 239, STALE_CHUNK_HISTORY = 250, SNAPSHOT_UNAVAILABLE = 246, MIGRATION_CONFLICT = 272;
const { router, admin, member } = await start({ shards: 2, members: 2 });
const db = router.db('past'), documents = range(20).map(i => ({ _id: i, k: i, v: 0 }));
await admin.command({ enableSharding: 'past', primaryShard: 'sh1' });
await db.collection('one').insertOne({ _id: 1 });

const move = (c, k, to, _waitForDelete = true) => admin.command({ moveChunk: c.namespace, find: { k }, to, _waitForDelete });
const split = (c, k) => admin.command({ split: c.namespace, middle: { k } });
const byId = list => list.sort((a, b) => a._id - b._id);

/** Returns a collection with two chunks on sh1. The second one starts at k = 10. */
async function sharded(name) {
  const c = db.collection(name);
  await admin.command({ shardCollection: c.namespace, key: { k: 1 } });
  await split(c, 10);
  await c.insertMany(documents);
  return c;
}

async function snapshot(t) {
  const session = router.startSession({ snapshot: true });
  t.after(() => session.endSession());
  await db.collection('one').findOne({}, { session });
  return session;
}

async function transaction(t) {
  const session = router.startSession();
  t.after(() => session.endSession());
  session.startTransaction({ readConcern: { level: 'snapshot' } });
  await db.collection('one').findOne({}, { session });
  return session;
}

let changes = 0;
async function change(c) {
  changes++;
  await c.updateMany({ k: { $mod: [2, 0] } }, { $inc: { v: 1 } });
  await c.deleteOne({ k: { $gte: 15 } });
  await c.insertOne({ _id: 100 + changes, k: 12.5, v: 0 });
}

/** Checks that every kind of read returns exactly the expected documents. */
async function check(c, options, expected = documents) {
  assert.deepEqual(byId(await c.find({}, { ...options, batchSize: 6 }).toArray()), expected);
  assert.deepEqual(byId(await c.find({ k: { $gte: 10 } }, options).toArray()), expected.filter(d => d.k >= 10));
  assert.deepEqual(await c.find({ k: 12 }, options).toArray(), [expected[12]]);
  assert.deepEqual(await c.find({ _id: 12 }, options).toArray(), [expected[12]]);
  assert.deepEqual(await c.find({}, options).hint({ _id: 1 }).sort({ _id: -1 }).toArray(), expected.toReversed());
  if (!options.session.inTransaction()) assert.deepEqual(new Set(await c.distinct('k', {}, options)), new Set(expected.map(d => d.k)));
  assert.equal(await c.countDocuments({}, options), expected.length);
  const [{ all }] = await db.collection('one').aggregate([{ $lookup: { from: c.collectionName, pipeline: [], as: 'all' } }], options).toArray();
  assert.deepEqual(byId(all), expected);
}

test('a snapshot survives migrations, the deletion of orphans, splits and merges', async t => {
  const c = await sharded('moving'), session = await snapshot(t);
  await change(c);
  await move(c, 10, 'sh2'); // sh1 deletes the orphans one by one
  await check(c, { session });
  const later = await snapshot(t), laterDocuments = byId(await c.find().toArray());
  await change(c);
  await split(c, 14);
  await move(c, 14, 'sh1');
  await check(c, { session });
  await move(c, 10, 'sh1');
  await change(c);
  await admin.command({ mergeChunks: c.namespace, bounds: [{ k: new MinKey() }, { k: new MaxKey() }] });
  await admin.command({ flushRouterConfig: 1 });
  await check(c, { session });
  await check(c, { session: later }, laterDocuments);
  await move(c, 10, 'sh2'); // sh1 removes its files
  for (const readPreference of ['primary', 'secondary']) {
    await check(c, { session, readPreference });
    await check(c, { session: later, readPreference }, laterDocuments);
  }
});

test('a snapshot survives the deletion of ranges whose bounds almost fill a log entry', async t => {
  const FIRST_ENTRY_BYTES = 64 << 10, c = db.collection('bounds'), names = [...'abcdefghij'];
  await admin.command({ shardCollection: c.namespace, key: { k: 1 } });
  await c.insertMany(names.map(name => ({ _id: name, k: `${name}1` })));
  for (const [i, name] of names.entries()) {
    await split(c, name.padEnd(FIRST_ENTRY_BYTES - 200 - 50 * i, '0'));
    await split(c, `${name}2`);
  }
  const session = await snapshot(t);
  for (const name of names) await move(c, `${name}1`, 'sh2');
  assert.deepEqual(await c.find({}, { session }).sort({ _id: 1 }).map(d => d._id).toArray(), names);
});

test('open cursors continue across a migration', async t => {
  const c = await sharded('cursors'), session = await snapshot(t);
  const onPrimary = c.find({}, { session, batchSize: 2 }), first = await onPrimary.next();
  await move(c, 0, 'sh2', false);
  await change(c);
  assert.deepEqual(byId([first, ...await onPrimary.toArray()]), documents);
  const onSecondary = c.find({}, { session, batchSize: 2, readPreference: 'secondary' }), head = await onSecondary.next();
  await move(c, 10, 'sh2');
  const copy = (await member('sh1', 'secondary')).db('past').collection('cursors');
  await until(async () => await copy.countDocuments({ k: { $gte: 10 } }) === 0);
  assert.deepEqual(byId([head, ...await onSecondary.toArray()]), documents);
});

test('open cursors fail if a secondary deletes a range that is too large for the history', async t => {
  const c = await sharded('large'), session = router.startSession({ causalConsistency: false });
  const copy = (await member('sh1', 'secondary')).db('past').collection('large');
  t.after(() => session.endSession());
  const large = range(17).map(i => ({ _id: 100 + i, k: 100 + i, text: 'x'.repeat(1 << 20) }));
  await c.insertMany(large.slice(0, 9));
  const { operationTime: atClusterTime } = await db.command({ insert: 'large', documents: large.slice(9) });
  const queries = [
    { filter: { k: { $gte: 10 } }, hint: { k: 1 }, batchSize: 1 },
    { filter: { _id: 12 }, batchSize: 0 },
    { filter: { k: { $gte: 10 }, _id: { $gte: 10 } }, batchSize: 1 }, // the trial of two plans keeps only the record ids of large documents
  ];
  const ids = [];
  for (const query of queries) {
    const find = { find: 'large', ...query, readConcern: { level: 'snapshot', atClusterTime } };
    ids.push((await db.command(find, { session, readPreference: 'secondary', promoteLongs: false })).cursor.id);
  }
  await move(c, 10, 'sh2');
  await until(async () => await copy.countDocuments({ k: { $gte: 10 } }) === 0);
  const codes = [];
  for (const getMore of ids) codes.push(await db.command({ getMore, collection: 'large' }, { session }).then(() => 0, e => e.code));
  assert.deepEqual(codes, queries.map(() => SNAPSHOT_TOO_OLD));
});

test('a transaction reads a moved chunk, and conflicts if it writes there', async t => {
  const c = await sharded('transacted'), reader = await transaction(t), writer = await transaction(t);
  await move(c, 10, 'sh2');
  await c.updateOne({ k: 12 }, { $set: { v: 5 } });
  await c.updateOne({ k: 1 }, { $set: { v: 1 } }, { session: reader });
  await check(c, { session: reader }, documents.with(1, { _id: 1, k: 1, v: 1 }));
  await reader.commitTransaction();
  await assert.rejects(c.updateOne({ k: 11 }, { $set: { v: 1 } }, { session: writer }),
    e => e.code === MIGRATION_CONFLICT && e.hasErrorLabel('TransientTransactionError'));
});

test('a snapshot from before shardCollection reads the primary shard', async t => {
  const [ranged, hashed] = ['ranged', 'hashed'].map(name => db.collection(name));
  for (const c of [ranged, hashed]) await c.insertMany(documents);
  await ranged.createIndex({ k: 1 });
  const session = await snapshot(t);
  await admin.command({ shardCollection: ranged.namespace, key: { k: 1 } });
  await move(ranged, 0, 'sh2');
  await hashed.deleteMany({});
  await admin.command({ shardCollection: hashed.namespace, key: { k: 'hashed' } });
  await hashed.insertMany(range(10).map(k => ({ k })));
  for (const c of [ranged, hashed]) await check(c, { session });
});

test('a snapshot fails if it cannot be reconstructed', async t => {
  const [resharded, recreated, refined, dropped] = await Promise.all(['resharded', 'recreated', 'refined', 'dropped'].map(sharded));
  for (const k of [0, 10]) await move(dropped, k, 'sh2');
  await refined.createIndex({ k: 1, v: 1 });
  const session = await snapshot(t), read = c => c.countDocuments({}, { session });
  await move(refined, 10, 'sh2');
  await admin.command({ refineCollectionShardKey: refined.namespace, key: { k: 1, v: 1 } });
  await fails(read(refined), STALE_CHUNK_HISTORY);
  await recreated.drop();
  await move(await sharded('recreated'), 10, 'sh2');
  await fails(read(recreated), SNAPSHOT_UNAVAILABLE);
  await dropped.drop();
  await fails(read(dropped), SNAPSHOT_UNAVAILABLE);
  await admin.command({ reshardCollection: resharded.namespace, key: { _id: 1 }, numInitialChunks: 2 });
  await fails(read(resharded), SNAPSHOT_UNAVAILABLE);
});

test('a snapshot survives moveCollection, and fails after movePrimary or dropDatabase', async t => {
  const other = router.db('other'), [moved, stayed, gone] = ['moved', 'stayed', 'gone'].map(name => other.collection(name));
  await admin.command({ enableSharding: 'other', primaryShard: 'sh1' });
  for (const c of [moved, stayed, gone]) await c.insertMany(documents);
  const session = await snapshot(t), read = c => c.find({}, { session }).sort({ _id: 1 }).toArray();
  for (const toShard of ['sh2', 'sh1', 'sh2']) {
    await admin.command({ moveCollection: moved.namespace, toShard });
    await change(moved);
    assert.deepEqual(await read(moved), documents);
  }
  const beforeDrop = await snapshot(t);
  await moved.drop();
  await fails(moved.findOne({}, { session: beforeDrop }), SNAPSHOT_UNAVAILABLE);
  await gone.drop();
  await admin.command({ movePrimary: 'other', to: 'sh2' });
  for (const c of [stayed, gone]) await fails(read(c), SNAPSHOT_UNAVAILABLE);
  await other.dropDatabase();
  await fails(read(stayed), SNAPSHOT_UNAVAILABLE);
});

test('the config servers forget migrations after minSnapshotHistoryWindowInSeconds', async t => {
  const c = await sharded('forgotten'), session = await snapshot(t), config = await member('cfg');
  await config.db('admin').command({ setParameter: 1, minSnapshotHistoryWindowInSeconds: 0 });
  const moves = router.db('config').collection('chunkMoves');
  await move(c, 10, 'sh2');
  const { _id } = await moves.findOne({}, { sort: { _id: -1 } });
  let turn = 0;
  await until(async () => await move(c, 10, turn++ % 2 ? 'sh2' : 'sh1') && !await moves.findOne({ _id }));
  await fails(c.findOne({}, { session }), STALE_CHUNK_HISTORY);
});

test('closing a cursor of a snapshot session ends it, so it delays no deletion of orphans', async t => {
  const c = await sharded('closed'), cursor = c.find({}, { session: await snapshot(t), batchSize: 1 });
  const idle = () => admin.aggregate([{ $currentOp: { idleCursors: true } }, { $match: { type: 'idleCursor', ns: c.namespace } }]).toArray();
  await cursor.next();
  assert.equal((await idle()).length, 1);
  await cursor.close();
  await until(async () => (await idle()).length === 0);
  await move(c, 10, 'sh2');
});
