// The properties of a collection in combination with migrations, orphans, DDL, $out and $merge.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdAt, turnOff } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member } = await start({ shards: 2, members: 1, setParameter: { enableTestCommands: true } });
const sh1 = await member('sh1'), sh2 = await member('sh2'), config = router.db('config');
const ignoringCase = { locale: 'en', strength: 2 }, simple = { locale: 'simple' };
const ids = async cursor => (await cursor.toArray()).map(d => d._id);
const setParameter = (clients, fields) => Promise.all(clients.map(c => c.db('admin').command({ setParameter: 1, ...fields })));

let databases = 0;
async function database() {
  const db = router.db(`d${databases++}`);
  await admin.command({ enableSharding: db.databaseName, primaryShard: 'sh1' });
  return db;
}

/** Shards the collection by k, with the keys from 0 on sh2. */
async function split(c, { waitForDelete = true, ...options } = {}) {
  await admin.command({ shardCollection: c.namespace, key: { k: 1 }, ...options });
  await admin.command({ split: c.namespace, middle: { k: 0 } });
  await admin.command({ moveChunk: c.namespace, find: { k: 0 }, to: 'sh2', _waitForDelete: waitForDelete });
}

/** Starts `work`, runs `meanwhile` while the shard holds it at the fail point, and returns the result of `work`. */
async function holding(shard, point, work, meanwhile) {
  const release = await holdAt(shard, point, work);
  try {
    await meanwhile();
  } finally {
    await turnOff(shard, point);
  }
  return release();
}
const afterClone = (command, meanwhile) => holding(sh2, 'migrateThreadHangAtStep4', () => admin.command(command), meanwhile);
const moveCollection = (c, toShard) => ({ moveCollection: c.namespace, toShard });

// --- keys ---

test('a migration catches up under the default collation', async () => {
  const c = await (await database()).createCollection('c', { collation: ignoringCase });
  await admin.command({ shardCollection: c.namespace, key: { k: 1 }, collation: simple });
  await c.insertMany(['a', 'b', 'c'].map((_id, k) => ({ _id, k })));
  await afterClone({ moveChunk: c.namespace, find: { k: 0 }, to: 'sh2' }, async () => {
    await c.updateOne({ k: 0 }, { $set: { n: 1 } });
    await c.deleteMany({ k: { $gt: 0 } });
    await c.insertOne({ _id: 'C', k: 3 });
  });
  assert.deepEqual(await c.find().sort({ k: 1 }).toArray(), [{ _id: 'a', k: 0, n: 1 }, { _id: 'C', k: 3 }]);
});

test('targeting respects the collation', async () => {
  const db = await database(), hashed = db.collection('hashed'), ranged = db.collection('ranged'), collation = ignoringCase;
  await admin.command({ shardCollection: hashed.namespace, key: { k: 'hashed' } });
  await hashed.insertMany([...'ABCDEFGH'].map(k => ({ k })));
  for (const k of 'abcdefgh') {
    for (const filter of [{ k }, { k: { $in: [k] } }, { $or: [{ k }, { k: 1 }] }, { $and: [{ k: { $in: [k, 1] } }, { k: { $in: [k.toUpperCase(), 2] } }] }])
      assert.equal(await hashed.countDocuments(filter, { collation }), 1, JSON.stringify(filter));
  }
  await split(ranged);
  await ranged.insertMany([{ _id: 'a', k: -1 }, { _id: 'A', k: 1 }]);
  assert.equal((await ranged.deleteOne({ _id: 'a' }, { collation })).deletedCount, 1);
  assert.equal(await ranged.countDocuments(), 1);
});

test('a unique shard key needs an index on exactly its fields', async () => {
  const db = await database(), empty = db.collection('empty'), filled = db.collection('filled');
  for (const c of [empty, filled]) await c.createIndex({ k: 1, z: 1 }, { unique: true });
  await admin.command({ shardCollection: empty.namespace, key: { k: 1 }, unique: true });
  await fails(empty.insertMany([{ k: 1, z: 1 }, { k: 1, z: 2 }]), 11000);
  await filled.insertOne({ k: 1, z: 1 });
  await fails(admin.command({ shardCollection: filled.namespace, key: { k: 1 }, unique: true }), 72);
});

test('the variables of a command have one value', async () => {
  const db = await database(), c = db.collection('c'), options = { let: { r: { $rand: {} }, none: '$$REMOVE' } };
  const values = { r: '$$r', now: '$$NOW', time: '$$CLUSTER_TIME', none: '$$none' };
  const allEqual = docs => assert.equal(new Set(docs.map(d => JSON.stringify([d.r, d.now, d.time, d.none]))).size, 1);
  await split(c);
  await c.insertMany(range(200).map(i => ({ k: i - 100 })));
  allEqual(await c.aggregate([{ $project: values }], options).toArray());
  allEqual(await c.find({}, { projection: values, ...options }).toArray());
  await c.bulkWrite(range(200).map(i => ({ updateOne: { filter: { k: i - 100 }, update: [{ $set: values }] } })), options);
  allEqual(await c.find().toArray());
  const past = { $expr: { $lte: ['$now', '$$NOW'] } };
  assert.equal((await db.command({ count: 'c', query: past })).n, 200);
  await assert.rejects(c.distinct('k', past), /not available in distinct/);
});

// --- migrations ---

test('a capped collection keeps its order when it moves', async () => {
  const c = await (await database()).createCollection('c', { capped: true, size: 1e8, max: 3000 });
  await c.insertMany(range(3000).map(i => ({ _id: (i * 7) % 3000, pad: 'x'.repeat(1000) })));
  let expected;
  await afterClone(moveCollection(c, 'sh2'), async () => {
    await c.updateOne({ _id: 70 }, { $set: { pad: 'y'.repeat(1000) } });
    await c.deleteOne({ _id: 700 });
    await c.insertMany([{ _id: 'first' }, { _id: 'second' }, { _id: 700 }, { _id: 0 }]);
    expected = await ids(c.find());
  });
  assert.deepEqual(await ids(c.find()), expected);
});

test('a migration keeps documents that pass a unique key to each other', async () => {
  const db = await database();
  // The padding puts the second document into a batch of its own.
  for (const [i, [options, pad]] of [[{}, ''], [{ capped: true, size: 1e8 }, ''], [{ capped: true, size: 1e8 }, 'x'.repeat(1 << 21)]].entries()) {
    const c = await db.createCollection(`c${i}`, options), byId = options.capped ? {} : { _id: 1 };
    const read = () => c.find({}, { projection: { pad: 0 } }).sort(byId).toArray();
    await c.createIndex({ u: 1 }, { unique: true });
    await c.insertMany(range(5).map(_id => ({ _id, u: _id, pad: _id === 1 ? pad : '' })));
    let expected;
    await afterClone(moveCollection(c, 'sh2'), async () => {
      for (const [_id, u] of [[1, 9], [2, 1], [1, 2], [3, 30]]) await c.updateOne({ _id }, { $set: { u } });
      await c.insertOne({ _id: 5, u: 3 });
      expected = await read();
    });
    assert.deepEqual(await read(), expected);
    assert.deepEqual(await ids(c.find().hint('u_1')), [0, 2, 1, 5, 4, 3]);
  }
});

test('a migration carries a document of the maximum size behind a smaller one', async () => {
  const c = (await database()).collection('c');
  await c.insertMany([{ _id: 1, pad: 'x'.repeat(150000) }, { _id: 2, pad: 'x'.repeat(16777000) }]);
  await afterClone(moveCollection(c, 'sh2'), () => c.updateMany({}, { $set: { a: 1 } }));
  assert.deepEqual(await c.find({}, { projection: { pad: 0 } }).toArray(), [{ _id: 1, a: 1 }, { _id: 2, a: 1 }]);
});

test('a clone sends a document once even if its shard key changes', async () => {
  const c = (await database()).collection('c');
  await admin.command({ shardCollection: c.namespace, key: { k: 1 } });
  await c.insertMany(range(2000).map(k => ({ _id: k, k, pad: 'x'.repeat(1000) })));
  await holding(sh2, 'migrateThreadHangAtStep3', () => admin.command({ moveChunk: c.namespace, find: { k: 0 }, to: 'sh2' }), async () => {
    await c.updateOne({ k: 0 }, { $set: { k: 5000 } });
    await c.deleteOne({ k: 1 });
    await c.insertOne({ _id: 1, k: 5001 });
  });
  assert.deepEqual(await ids(c.find().sort({ _id: 1 })), range(2000));
  assert.equal((await c.find().toArray()).length, 2000);
});

test('a shard without chunks takes over options that changed in the meantime', async () => {
  const db = await database(), name = db.databaseName;
  const c = await db.createCollection('c', { clusteredIndex: { key: { _id: 1 }, unique: true }, expireAfterSeconds: 1 });
  await admin.command({ shardCollection: c.namespace, key: { _id: 1 } });
  const move = to => admin.command({ moveChunk: c.namespace, find: { _id: 0 }, to, _waitForDelete: true });
  await move('sh2');
  await move('sh1');
  await db.command({ collMod: 'c', expireAfterSeconds: 'off', validator: { a: 1 } });
  const [{ options }] = await db.listCollections().toArray(), indexes = await c.indexes();
  await admin.command({ movePrimary: name, to: 'sh2' });
  assert.deepEqual((await db.listCollections().next()).options, options);
  await move('sh2');
  assert.deepEqual(await c.indexes(), indexes);
});

test('a recipient without documents builds the indexes that it lacks', async () => {
  const c = (await database()).collection('c');
  await split(c);
  await c.createIndex({ a: 1 });
  await sh2.db(c.dbName).collection('c').dropIndex('a_1');
  await admin.command({ moveChunk: c.namespace, find: { k: -1 }, to: 'sh2' });
  assert.ok(await c.indexExists('a_1'));
});

test('movePrimary leaves untracked collections untracked', async () => {
  const db = await database(), c = db.collection('c'), name = db.databaseName;
  await c.insertOne({ _id: 0 });
  await admin.command({ addShardToZone: 'sh1', zone: 'kept' });
  await admin.command({ updateZoneKeyRange: c.namespace, min: { k: 0 }, max: { k: 1 }, zone: 'kept' });
  for (const [i, to] of ['sh2', 'sh1'].entries()) {
    await admin.command({ movePrimary: name, to });
    assert.equal(await config.collection('collections').findOne({ _id: c.namespace }), null);
    await c.insertOne({ _id: i + 1 });
  }
  assert.deepEqual(await ids(c.find()), [0, 1, 2]);
  assert.equal(await config.collection('tags').countDocuments({ ns: c.namespace }), 1);
  assert.deepEqual(await db.runCursorCommand({ checkMetadataConsistency: 1 }).toArray(), []);
  const reader = c.find({}, { batchSize: 1 });
  await reader.next();
  await admin.command({ movePrimary: name, to: 'sh2' });
  assert.deepEqual(await ids(reader), [1, 2]);
  await until(async () => !await config.collection('collections').findOne({ _id: c.namespace }));
});

// --- orphans ---

/** Returns the events that the stream has before the insert of a marker into the collection. */
async function eventsUntilMarker(stream, c) {
  const events = [];
  await c.insertOne({ _id: 'end', k: -1 });
  for (let e; (e = await stream.next()).documentKey?._id !== 'end';) events.push(`${e.operationType} ${e.documentKey?._id}`);
  await stream.close();
  return events;
}

test('the copy that a moved collection leaves behind neither expires nor is trimmed', async () => {
  const db = await database(), c = db.collection('c');
  await setParameter([sh1, sh2], { ttlMonitorEnabled: false });
  await setParameter([sh1], { ttlMonitorSleepSecs: 1 });
  await c.createIndex({ until: 1 }, { expireAfterSeconds: 0 });
  await c.insertMany(range(20).map(_id => ({ _id, until: new Date(0), pad: 'x'.repeat(1000) })));
  const reader = c.find({}, { batchSize: 2 });
  await reader.next();
  await admin.command(moveCollection(c, 'sh2'));
  await c.updateMany({}, { $unset: { until: 1, pad: 1 } });
  const stream = c.watch();
  await stream.tryNext();
  const passes = async () => (await sh1.db('admin').command({ serverStatus: 1 })).metrics.ttl.passes, before = await passes();
  await setParameter([sh1], { ttlMonitorEnabled: true });
  await until(async () => await passes() > before);
  await db.command({ convertToCapped: 'c', size: 4096 });
  assert.deepEqual(await eventsUntilMarker(stream, c), []);
  assert.equal((await reader.toArray()).length, 19);
});

test('orphans cause neither events nor duplicate key errors', async () => {
  const c = (await database()).collection('c'), direct = sh1.db(c.dbName).collection('c');
  await c.createIndex({ k: 1 });
  await c.insertMany([1, 2, 3, 4].map(k => ({ _id: k, k })));
  await split(c, { waitForDelete: false });
  const stream = c.watch();
  await stream.tryNext();
  await direct.insertOne({ _id: 7, k: 7 });
  await direct.updateOne({ _id: 1 }, { $set: { a: 1 } });
  await direct.deleteOne({ _id: 2 });
  await direct.insertOne({ _id: 8, k: -8 });
  assert.deepEqual(await eventsUntilMarker(stream, c), ['insert 8']);
  await c.deleteMany({ k: { $gt: 2 } });
  await c.insertOne({ _id: 3, k: -3 });
  await router.withSession(s => s.withTransaction(() => c.updateOne({ _id: 4, k: -4 }, { $set: { a: 1 } }, { upsert: true, session: s })));
  assert.deepEqual(await ids(c.find({ k: { $lt: -1 } }).sort({ _id: 1 })), [3, 4, 8]);
  await fails(c.insertOne({ _id: 3, k: -5 }), 11000);
});

test('the copy that resharding leaves behind is invisible', async () => {
  const db = await database(), c = db.collection('c');
  await admin.command({ shardCollection: c.namespace, key: { k: 1 } });
  await c.insertMany(range(10).map(k => ({ k, j: k })));
  const { uuid } = await config.collection('collections').findOne({ _id: c.namespace });
  await admin.command({ reshardCollection: c.namespace, key: { j: 1 }, numInitialChunks: 1 });
  const old = db.collection(`system.resharding.${uuid.toUUID()}`);
  assert.deepEqual(await old.find().toArray(), []);
  await fails(old.indexes(), 26);
  assert.equal((await db.stats()).objects, 10);
});

test('a rename is rejected if another shard has a collection of either name', async () => {
  const db = await database(), from = db.collection('from'), strays = sh2.db(db.databaseName);
  await from.insertOne({});
  await strays.collection('to').insertOne({});
  await fails(from.rename('to'), 48);
  assert.equal(await strays.collection('to').countDocuments(), 1);
  await strays.collection('from').insertOne({});
  await fails(from.rename('other'), 207);
  await admin.command({ shardCollection: `${db.databaseName}.unrelated`, key: { k: 1 } });
});

// --- $out and $merge ---

async function sourceAndTarget() {
  const db = await database(), source = db.collection('source'), target = db.collection('target');
  await source.insertOne({ _id: 'new', mail: 'new' });
  await target.insertOne({ _id: 'old', mail: 'old' });
  return { db, source, target, direct: sh1.db(db.databaseName) };
}
const duringWrite = (source, stage, meanwhile) => holding(sh1, 'hangBeforeVersionCheckOfWrite', () => source.aggregate([stage]).toArray(), meanwhile);
const shardTarget = ({ target }) => admin.command({ shardCollection: target.namespace, key: { _id: 1 } });

for (const [change, code, act, remaining = ['old']] of [
  ['the target is sharded', 28769, shardTarget],
  ['the target gets an index', 125, ({ direct }) => direct.collection('target').createIndex({ a: 1 })],
  ['the target gets a validator', 125, ({ direct }) => direct.command({ collMod: 'target', validator: { a: 1 } })],
  ['the target is renamed', 125, ({ target }) => target.rename('other'), []],
  ['the temporary collection is dropped', 26, async ({ db }) => db.dropCollection((await db.listCollections({ name: /^tmp/ }).next()).name)],
  ['the database is dropped', 26, ({ db }) => db.dropDatabase(), []],
]) {
  test(`$out fails if ${change}`, async () => {
    const x = await sourceAndTarget();
    await fails(duringWrite(x.source, { $out: 'target' }, () => act(x)), code);
    assert.deepEqual(await ids(x.target.find()), remaining);
  });
}

test('$out follows a database that moves, and replaces a collection on another shard', async () => {
  const { db, source, target } = await sourceAndTarget();
  await duringWrite(source, { $out: 'target' }, () => admin.command({ movePrimary: db.databaseName, to: 'sh2' }));
  assert.deepEqual(await ids(target.find()), ['new']);
  await admin.command(moveCollection(target, 'sh1'));
  await target.createIndex({ a: 1 });
  await source.aggregate([{ $set: { _id: 'newer' } }, { $out: 'target' }]).toArray();
  assert.deepEqual(await ids(target.find().hint('a_1')), ['newer']);
});

for (const [change, code, act] of [
  ['is sharded', 175, shardTarget],
  ['is dropped', 175, ({ target }) => target.drop()],
  ['is renamed', 175, ({ target }) => target.rename('other')],
]) {
  test(`$merge fails if the target ${change}`, async () => {
    const x = await sourceAndTarget();
    await fails(duringWrite(x.source, { $merge: 'target' }, () => act(x)), code);
  });
}

const into = options => source => source.aggregate([{ $merge: { into: 'target', ...options } }]).toArray();
const reduced = mode => source => source.s.db.command({ mapReduce: source.collectionName, map: 'function () { emit(1, 1) }', reduce: 'function () { return 1 }', out: { [mode]: 'target' } });

for (const [mode, write] of [
  ...['merge', 'replace', 'keepExisting', 'fail', [{ $set: { a: 1 } }]].map(whenMatched => [`$merge with whenMatched ${JSON.stringify(whenMatched)}`, into({ whenMatched })]),
  ['mapReduce with merge', reduced('merge')],
  ['mapReduce with reduce', reduced('reduce')],
]) {
  test(`${mode} does not create a renamed target again`, async () => {
    const { db, source, target } = await sourceAndTarget();
    await fails(holding(sh1, 'hangBeforeVersionCheckOfWrite', () => write(source), () => target.rename('other')), 175);
    assert.deepEqual(await db.listCollections({ name: 'target' }).toArray(), []);
  });
}

test('$merge does not update a collection that has replaced its target', async () => {
  const { db, source, target } = await sourceAndTarget();
  await db.collection('other').insertOne({ _id: 'new' });
  await fails(duringWrite(source, { $merge: { into: 'target', whenMatched: [{ $set: { merged: true } }], whenNotMatched: 'discard' } },
    () => db.renameCollection('other', 'target', { dropTarget: true })), 175);
  assert.deepEqual(await target.find().toArray(), [{ _id: 'new' }]);
});

test('$out keeps its target if the write concern cannot be met', async () => {
  const { source, target } = await sourceAndTarget();
  await fails(source.aggregate([{ $out: 'target' }], { writeConcern: { w: 9, wtimeout: 500 } }).toArray(), 100);
  assert.deepEqual(await ids(target.find()), ['old']);
});

test('$merge accepts a sparse unique index, and fails if that is dropped', async () => {
  const { source, target, direct } = await sourceAndTarget(), stage = { $merge: { into: 'target', on: 'mail' } };
  await target.createIndex({ mail: 1 }, { unique: true, sparse: true });
  await source.aggregate([stage]).toArray();
  await fails(duringWrite(source, stage, () => direct.collection('target').dropIndex('mail_1')), 51190);
});

test('$merge with a pipeline writes whole batches', async () => {
  const db = await database(), source = db.collection('source'), target = db.collection('target');
  await split(target);
  await source.insertMany([-1, 2, 3].map(k => ({ _id: k, k })));
  await target.insertMany([-1, 3].map(k => ({ _id: k, k })));
  const merge = whenNotMatched => source.aggregate([{ $sort: { _id: 1 } }, { $merge: { into: 'target', whenNotMatched,
    whenMatched: [{ $set: { n: { $sum: ['$n', '$$step', '$$new.k'] } } }] } }], { let: { step: 10 } }).toArray();
  await fails(merge('fail'), 13113);
  await merge('insert');
  assert.deepEqual(await target.find().sort({ k: 1 }).toArray(), [{ _id: -1, k: -1, n: 18 }, { _id: 2, k: 2 }, { _id: 3, k: 3, n: 26 }]);
});

test('$out and $merge report why validation failed', async () => {
  const { db, source } = await sourceAndTarget();
  await db.command({ collMod: 'target', validator: { a: 1 } });
  for (const stage of [{ $merge: 'target' }, { $out: 'target' }])
    await assert.rejects(source.aggregate([stage]).toArray(), e => e.errInfo.failingDocumentId === 'new');
});

// --- commands ---

test('a connection string names a shard', async () => {
  const { host } = await config.collection('shards').findOne({ _id: 'sh2' }), address = host.split('/')[1], c = router.db('named').collection('c');
  await admin.command({ enableSharding: 'named', primaryShard: host });
  await admin.command({ shardCollection: 'named.c', key: { k: 1 } });
  await admin.command({ moveRange: 'named.c', min: { k: 0 }, toShard: 'sh1', waitForDelete: true });
  await admin.command({ moveChunk: 'named.c', find: { k: 0 }, to: address });
  await admin.command({ mergeAllChunksOnShard: 'named.c', shard: host });
  await admin.command({ reshardCollection: 'named.c', key: { j: 1 }, numInitialChunks: 1, shardDistribution: [{ shard: host }] });
  await admin.command({ unshardCollection: 'named.c', toShard: host });
  await admin.command(moveCollection(c, host));
  await admin.command({ movePrimary: 'named', to: host });
  await admin.command({ addShardToZone: host, zone: 'named' });
  await admin.command({ removeShardFromZone: host, zone: 'named' });
  await fails(admin.command({ movePrimary: 'named', to: `other/${address}` }), 70);
});

test('a zone range may have any _id', async () => {
  const c = (await database()).collection('c'), ns = c.namespace;
  await admin.command({ addShardToZone: 'sh1', zone: 'z' });
  await config.collection('tags').insertOne({ _id: { ns, min: { k: 0 } }, ns, min: { k: 0 }, max: { k: 10 }, tag: 'z' });
  await admin.command({ shardCollection: ns, key: { k: 1 } });
  await c.drop();
  assert.equal(await config.collection('tags').countDocuments({ ns }), 0);
  await config.createCollection('mine');
});

test('index commands report errors where drivers look for them', async () => {
  const db = await database(), c = db.collection('c');
  await split(c);
  await fails(db.command({ createIndexes: 'c', indexes: [{ key: { b: 1 }, name: 'b' }], writeConcern: { w: 5 } }), 100);
  await db.createCollection('plain');
  await assert.rejects(db.command({ dropIndexes: 'plain', index: 'none' }), e => e.code === 27 && Object.values(e.errorResponse.raw)[0].code === 27);
});

test('validate checks indexes of every kind', async () => {
  const db = await database(), c = db.collection('c');
  await c.createIndexes([{ key: { a: 1 }, hidden: true }, { key: { '$**': 1 } }, { key: { t: 'text' } }, { key: { p: '2dsphere' } }, { key: { q: '2d' } }, { key: { h: 'hashed' } }]);
  await c.insertMany([{ a: [1, 2], t: 'two words', p: [1, 2], q: [1, 2] }, {}]);
  const { valid, raw } = await db.command({ validate: 'c' });
  assert.ok(valid, JSON.stringify(raw));
  assert.equal(raw.sh1.keysPerIndex.a_1, 2);
});

test('$out keeps the simple collation of indexes in a collection that has a default collation', async () => {
  const db = await database(), target = await db.createCollection('target', { collation: ignoringCase });
  await target.createIndexes([{ key: { name: 1 }, unique: true, collation: simple }, { key: { about: 'text' }, collation: simple }, { key: { city: 1 } }]);
  const before = await target.indexes();
  await db.collection('source').insertMany([{ name: 'anna' }, { name: 'Anna' }]);
  await db.collection('source').aggregate([{ $out: 'target' }]).toArray();
  assert.deepEqual(await target.indexes(), before);
  assert.equal(await target.countDocuments(), 2);
});

test('status commands report targeting, cursors, monitors and two-phase commits', async () => {
  const db = await database(), c = db.collection('c'), status = client => client.db('admin').command({ serverStatus: 1 });
  const commits = async () => (await Promise.all([sh1, sh2].map(status))).reduce((n, s) => n + s.twoPhaseCommitCoordinator.totalCommittedTwoPhaseCommit, 0);
  await split(c);
  const committed = await commits();
  await router.withSession(session => session.withTransaction(() => c.insertMany([-2, -1, 1, 2].map(k => ({ _id: k, k, a: k })), { session })));
  assert.equal(await commits(), committed + 1);
  const before = (await status(router)).metrics, update = { $set: { b: 1 } }, cursor = c.find({}, { batchSize: 1 });
  await c.bulkWrite([{ k: 1 }, { k: -1 }, { a: 1 }, { _id: 1 }].map(filter => ({ updateOne: { filter, update } })));
  await c.findOneAndUpdate({ a: 1 }, update);
  await c.deleteMany({ a: 0 });
  await cursor.next();
  const after = (await status(router)).metrics;
  await cursor.close();
  assert.deepEqual(Object.fromEntries(Object.entries(after.query).map(([name, n]) => [name, n - before.query[name]]).filter(([, n]) => n)), {
    updateOneTargetedShardedCount: 2, updateOneNonTargetedShardedCount: 1, updateOneWithoutShardKeyWithIdCount: 1,
    findAndModifyNonTargetedShardedCount: 1, deleteManyCount: 1 });
  assert.equal(after.cursor.open.multiTarget, before.cursor.open.multiTarget + 1);
  assert.equal((await admin.command({ connPoolStats: 1 })).replicaSets.sh2.hosts[0].ismaster, true);
  assert.deepEqual(Object.keys((await db.command({ collStats: 'c' })).indexDetails), ['_id_', 'k_1']);
});

test('listCollections looks a name up with the same result as a pass over all collections', async () => {
  const db = await database(), list = filter => db.listCollections(filter).toArray();
  await db.createCollection('c');
  await db.createCollection('view', { viewOn: 'c', pipeline: [] });
  await db.createCollection('series', { timeseries: { timeField: 't' } });
  for (const name of ['c', 'view', 'series', 'system.views', 'system.buckets.series', 'missing', '', 'c\0', /e/, 1])
    assert.deepEqual(await list({ name }), await list({ $and: [{ name }] }));
  assert.deepEqual(await list({ name: 'c', type: 'view' }), []);
});
