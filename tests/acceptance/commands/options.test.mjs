// Generic options, collectionUUID, and the commands that tools send. The expected replies are those of MongoDB 8.0.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { UUID } from 'mongodb';
import { fails, has, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member, sharded } = await start();
const shard = await member('sh1'), db = router.db('d');
await sharded('d', range(200).map(_id => ({ _id, text: 'x'.repeat(1000) })));
await db.collection('plain').insertOne({ _id: 1 });
await db.collection('other').insertOne({ _id: 1 });
await db.createCollection('view', { viewOn: 'plain' });

const uuidOf = async (name, where = db) => (await where.listCollections({ name }).next())?.info.uuid;
const reads = name => [{ find: name }, { aggregate: name, pipeline: [], cursor: {} }];
const writes = name => [{ insert: name, documents: [{ _id: 1000 }] }, { update: name, updates: [{ q: { _id: 1000 }, u: { $set: { a: 1 } }, upsert: true }] },
  { update: name, updates: [{ q: { none: 1 }, u: { $set: { a: 1 } } }] }, { delete: name, deletes: [{ q: { _id: 1000 }, limit: 0 }] }];
const definitions = name => [{ createIndexes: name, indexes: [{ key: { a: 1 }, name: 'a' }] }, { collMod: name, validationLevel: 'off' },
  { dropIndexes: name, index: 'a' }];
const mismatch = (promise, fields) => assert.rejects(promise, e => has(e.errorResponse, { code: 361, ...fields }) ?? true);

test('null options count as absent', async () => {
  for (const where of [db, shard.db('d')]) {
    for (const option of [{ readConcern: null }, { readConcern: { level: null, provenance: null } }, { txnNumber: null, autocommit: null, startTransaction: null },
      { apiVersion: null, apiStrict: null }, { collectionUUID: null }, { stmtId: 0 }])
      for (const command of [...reads('plain'), ...writes('plain'), ...definitions('plain')])
        has(await where.command({ ...command, ...option }), { ok: 1, writeErrors: undefined });
    for (const writeConcern of [{ w: 1, j: null }, { fsync: null }, { w: 'majority', wtimeout: '100' }, { wtimeout: null }])
      for (const command of writes('plain')) has(await where.command({ ...command, writeConcern }), { writeErrors: undefined, writeConcernError: undefined });
    await fails(where.command({ ...writes('plain')[0], writeConcern: null }), 14);
    await fails(where.command({ find: 'plain', readConcern: { afterClusterTime: null } }), 14);
    await fails(where.command({ find: 'plain', readConcern: { unknown: null } }), 40415);
  }
});

test('a transaction accepts stmtId and a null read concern', async () => {
  const session = router.startSession({ causalConsistency: false });
  await session.withTransaction(async () => {
    for (const stmtId of range(2))
      assert.equal((await db.command({ find: 'c', filter: { _id: 1 }, readConcern: null, stmtId }, { session })).cursor.firstBatch.length, 1);
  });
  await session.endSession();
});

test('commands run if collectionUUID matches', async () => {
  for (const [where, name] of [[db, 'c'], [db, 'plain'], [shard.db('d'), 'plain']]) {
    const collectionUUID = await uuidOf(name), lookup = { $lookup: { from: 'other', pipeline: [], as: 'found' } };
    const pipelines = [[lookup], [{ $out: 'out' }], [{ $merge: 'out' }], [{ $collStats: {} }]].map(pipeline => ({ aggregate: name, pipeline, cursor: {} }));
    for (const command of [...reads(name), ...writes(name), ...definitions(name), ...pipelines])
      has(await where.command({ ...command, collectionUUID }), { ok: 1, writeErrors: undefined });
  }
});

test('commands fail if collectionUUID differs, and create nothing', async () => {
  const other = await uuidOf('other');
  for (const [where, name] of [[db, 'c'], [db, 'plain'], [db, 'view'], [db, 'missing'], [shard.db('d'), 'plain'], [shard.db('d'), 'missing'], [router.db('absent'), 'c']]) {
    const collectionUUID = name === 'c' ? new UUID() : other, before = await uuidOf(name, where);
    const fields = { db: where.databaseName, collectionUUID, expectedCollection: name, actualCollection: name === 'c' ? null : 'other' };
    for (const command of [...reads(name), { drop: name }, ...definitions(name).reverse()]) await mismatch(where.command({ ...command, collectionUUID }), fields);
    for (const command of writes(name)) {
      await router.db('absent').dropDatabase();
      const reply = await where.command({ ...command, collectionUUID });
      assert.equal(reply.n, 0);
      has(reply.writeErrors[0], { index: 0, code: 361, ...fields });
    }
    assert.deepEqual(await uuidOf(name, where), before);
  }
  await fails(db.command({ find: 'c', collectionUUID: Buffer.alloc(16) }), 14);
  await fails(db.command({ aggregate: 'c', pipeline: [{ $collStats: {} }], cursor: {}, collectionUUID: other }), 361);
  await fails(db.command({ aggregate: 'c', pipeline: [{ $changeStream: {} }], cursor: {}, collectionUUID: other }), 4928900);
  await fails(db.command({ aggregate: 1, pipeline: [{ $documents: [] }], cursor: {}, collectionUUID: other }), 4928901);
});

test('bulkWrite checks the UUID of each namespace', async () => {
  const collectionUUID = await uuidOf('other');
  for (const client of [router, shard]) {
    const reply = await client.db('admin').command({ bulkWrite: 1, ordered: false, ops: range(2).map(insert => ({ insert, document: {} })),
      nsInfo: [{ ns: 'd.plain', collectionUUID }, { ns: 'd.other', collectionUUID }] });
    has(reply, { nErrors: 1, nInserted: 1 });
    has(reply.cursor.firstBatch[0], { code: 361, expectedCollection: 'plain', actualCollection: 'other' });
  }
});

test('renameCollection checks the source and the target', async () => {
  await sharded('renamed', [{ _id: 1 }]);
  await router.db('renamed').createCollection('target');
  for (const name of ['c', 'target']) await shard.db('direct').createCollection(name);
  for (const [client, name] of [[router, 'renamed'], [shard, 'direct']]) {
    const where = client.db(name), source = await uuidOf('c', where), target = await uuidOf('target', where);
    const rename = options => client.db('admin').command({ renameCollection: `${name}.c`, to: `${name}.target`, ...options });
    await mismatch(rename({ collectionUUID: target, dropTarget: true }), { expectedCollection: 'c', actualCollection: 'target' });
    await mismatch(rename({ dropTarget: source }), { expectedCollection: 'target', actualCollection: 'c' });
    await mismatch(rename({ to: `${name}.none`, dropTarget: target }), { expectedCollection: 'none', actualCollection: 'target' });
    await rename({ collectionUUID: source, dropTarget: target });
    await mismatch(where.command({ find: 'c', collectionUUID: source }), { actualCollection: 'target' });
    await where.command({ drop: 'target', collectionUUID: source });
    assert.equal(await uuidOf('target', where), undefined);
  }
});

test('filemd5', async () => {
  const parts = range(150).map(() => randomBytes(100)), md5 = createHash('md5').update(Buffer.concat(parts)).digest('hex');
  await admin.command({ shardCollection: 'd.spread.chunks', key: { _id: 'hashed' } });
  for (const root of ['fs', 'spread'])
    await db.collection(`${root}.chunks`).insertMany([...parts.map((data, n) => ({ files_id: 1, n, data })).reverse(), { files_id: 2, n: 1, data: parts[0] },
      { files_id: 3, n: 0, data: 'text' }, { files_id: 4, n: 0 }]);
  for (const [where, options] of [[db, {}], [db, { root: 'spread' }], [shard.db('d'), { root: '' }]]) {
    has(await where.command({ filemd5: 1, ...options }), { numChunks: 150, md5 });
    has(await where.command({ filemd5: 9, ...options }), { numChunks: 0, md5: 'd41d8cd98f00b204e9800998ecf8427e' });
    for (const [filemd5, code] of [[2, 10040], [3, 50849], [4, 50848]]) await fails(where.command({ filemd5, ...options }), code);
    await fails(where.command({ filemd5: 1, root: 1 }), 73);
  }
});

test('splitVector on a router', async () => {
  const command = { splitVector: 'd.c', keyPattern: { _id: 1 }, force: true };
  for (const min of [0, 100]) {
    const { splitKeys: [key] } = await db.command({ ...command, min: { _id: min }, max: { _id: min + 100 } });
    assert.ok(key._id > min && key._id < min + 100);
  }
  has(await db.command({ splitVector: 'd.plain', keyPattern: { _id: 1 }, maxChunkSize: 1 }), { splitKeys: [] });
  await fails(db.command(command), 72);
  await fails(admin.command(command), 20);
  await fails(db.command({ ...command, splitVector: 'd.missing' }), 26);
});

test('appendOplogNote advances every shard', async () => {
  const members = [shard, await member('sh2')], times = () => Promise.all(members.map(async m => (await m.db('admin').command({ ping: 1 })).operationTime));
  const before = await times(), { raw } = await admin.command({ appendOplogNote: 1, data: { note: 1 } });
  assert.equal(Object.keys(raw).length, 2);
  for (const [i, time] of (await times()).entries()) assert.ok(time.greaterThan(before[i]));
});

test('listDatabases always lists admin', async () => {
  for (const client of [router, shard])
    has(await client.db('admin').command({ listDatabases: 1, nameOnly: true, filter: { name: 'admin' } }), { databases: [{ name: 'admin' }] });
});

test('storageEngine is reported, and $out keeps it', async () => {
  const storageEngine = { wiredTiger: { configString: 'block_compressor=zstd' } };
  await db.createCollection('compressed', { storageEngine });
  await db.collection('plain').aggregate([{ $out: 'compressed' }]).toArray();
  assert.deepEqual((await db.listCollections({ name: 'compressed' }).next()).options, { storageEngine });
});

// The next two tests assert the results of MongoDB 8.0.23. The oracle cannot compare a UUID or run a command on `admin`.
test('validate accepts system.views', async () => {
  has(await db.command({ validate: 'system.views' }), { valid: true });
  has(await shard.db('d').command({ validate: 'system.views', full: true }), { valid: true, nrecords: 1 });
});

test('an empty collection can be resharded into zones', async () => {
  await admin.command({ addShardToZone: 'sh2', zone: 'east' });
  await admin.command({ shardCollection: 'd.empty', key: { a: 1 } });
  await admin.command({ reshardCollection: 'd.empty', key: { b: 1 }, numInitialChunks: 2, zones: [{ zone: 'east', min: { b: 0 }, max: { b: 10 } }] });
  has(await router.db('config').collection('chunks').findOne({ min: { b: 0 } }), { max: { b: 10 }, shard: 'sh2' });
});

test('the bounds of zones count as initial chunks of a resharding', async () => {
  await admin.command({ shardCollection: 'd.few', key: { a: 1 } });
  await db.collection('few').insertOne({ a: 1, b: 50 });
  const reshard = numInitialChunks => admin.command({ reshardCollection: 'd.few', key: { b: 1 }, numInitialChunks, zones: [{ zone: 'east', min: { b: 0 }, max: { b: 10 } }] });
  await assert.rejects(reshard(5), { code: 4952606 });
  await reshard(4);
  has(await router.db('config').collection('chunks').findOne({ min: { b: 10 }, max: { b: 50 } }), { max: { b: 50 } });
});

// MongoDB loses the sort key in this pipeline, so there is no recorded answer.
test('$meta returns the key of the latest $sort', async () => {
  const c = db.collection('sorted'), key = { $meta: 'sortKey' };
  await c.insertMany([{ n: 1, s: 'b' }, { n: 2, s: 'a' }]);
  assert.deepEqual(await c.aggregate([{ $sort: { n: -1 } }, { $project: { _id: 0, s: 1, first: key } }, { $sort: { s: -1 } }, { $set: { second: key } }]).toArray(),
    [{ s: 'b', first: [1], second: ['b'] }, { s: 'a', first: [2], second: ['a'] }]);
});

test('returnKey and a duplicate key error name the value within an array of documents', async () => {
  const c = db.collection('items'), collation = { locale: 'en', strength: 2 };
  await c.createIndex({ 'items.sku': 1 }, { unique: true, collation });
  await c.insertOne({ items: [{ sku: 1 }, { sku: 2 }, { sku: 'a' }] });
  assert.deepEqual(await c.find({ 'items.sku': 2 }, { collation, returnKey: true }).toArray(), [{ 'items.sku': 2 }]);
  await assert.rejects(c.insertOne({ items: [{ sku: 3 }, { sku: 2 }] }), { code: 11000, keyValue: { 'items.sku': 2 } });
});
