// The checks that protect data: the comparison before a migration or resharding commits, the search for duplicates of
// collMod, and validate with full: true.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { BSON } from 'mongodb';
import { failPoint, holdAt } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { fails, has, logged, range, start } from '../../support/suite-cluster.mjs';

const DUPLICATE_KEY = 11000, CANNOT_BUILD_KEYS = 201, CANNOT_CONVERT = 359, DIFFERS = /differs from the original/;
const cluster = await start({ shards: 2, members: 1, setParameter: { enableTestCommands: true } }), { router, admin } = cluster;
const [sh1, sh2] = [await cluster.member('sh1'), await cluster.member('sh2')];
const contents = c => c.find().sort({ _id: 1 }).toArray();
const validate = c => router.db(c.dbName).command({ validate: c.collectionName, full: true });

/** Creates the collection `c` in a new database on sh1. */
async function create(db, documents, { key, ...options } = {}) {
  await admin.command({ enableSharding: db, primaryShard: 'sh1' });
  const c = await router.db(db).createCollection('c', options);
  if (key) await admin.command({ shardCollection: c.namespace, key });
  await c.insertMany(documents);
  return c;
}

/** Calls `write` repeatedly until `action` has finished. */
async function during(write, action) {
  let done = false;
  const writing = (async () => { for (let n = 0; !done; n++) await write(n); })();
  await Promise.all([action().finally(() => { done = true; }), writing]);
}

const copies = {
  moveChunk: [{ k: 1 }, ns => ({ moveChunk: ns, find: { k: 0 }, to: 'sh2' })],
  moveCollection: [undefined, ns => ({ moveCollection: ns, toShard: 'sh2' })],
  movePrimary: [undefined, ns => ({ movePrimary: ns.split('.')[0], to: 'sh2' })],
  reshardCollection: [{ k: 1 }, ns => ({ reshardCollection: ns, key: { _id: 'hashed' }, numInitialChunks: 2 })],
  unshardCollection: [{ k: 1 }, ns => ({ unshardCollection: ns, toShard: 'sh2' })],
};
for (const [name, [key, command]] of Object.entries(copies)) {
  test(`${name} aborts if a document is lost or altered`, async () => {
    const documents = range(50).map(_id => ({ _id, k: _id })), c = await create(name, documents, { key });
    for (const lose of [true, false]) {
      await failPoint(sh2, 'corruptCopiedDocument', { lose }, { times: 1 });
      await assert.rejects(admin.command(command(c.namespace)), DIFFERS);
      assert.deepEqual(await contents(c), documents);
    }
    const lines = await Promise.all([sh1, sh2].map(shard => logged(shard, 'Failed to verify copied documents; aborting')));
    assert.equal(lines.flat().filter(line => line.namespace === c.namespace).length, 2);
    await until(() => admin.command(command(c.namespace)).catch(e => assert.equal(e.code, 117, e.message)));
    assert.deepEqual(await contents(c), documents);
  });
}

test('a migration aborts if a change is lost', async () => {
  const c = await create('change', range(10).map(_id => ({ _id, n: 0 })), { key: { _id: 1 } });
  const move = () => assert.rejects(admin.command({ moveChunk: c.namespace, find: { _id: 0 }, to: 'sh2' }), DIFFERS);
  const release = await holdAt(sh2, 'migrateThreadHangAtStep4', move);
  await c.updateOne({ _id: 3 }, { $set: { n: 1 } });
  await failPoint(sh2, 'corruptCopiedDocument', { lose: true }, { times: 1 });
  await release();
  assert.equal((await c.findOne({ _id: 3 })).n, 1);
});

test('concurrent writes cause no false alarm in migrations, reshardings or validations', async () => {
  const N = 2000, document = _id => ({ _id, k: _id, n: 0, tags: range(20).map(t => t + _id), pad: 'x'.repeat(_id % 10 ? 600 : 6000) });
  const c = await create('busy', range(N).map(document), { key: { k: 1 } });
  await c.createIndexes([{ key: { tags: 1 } }, { key: { n: 1 } }]);
  for (const k of [100, N / 2]) await admin.command({ split: c.namespace, middle: { k } });
  async function write(n) {
    const _id = n * 37 % (N / 2);
    await c.updateOne({ _id: _id - _id % 10 }, { $inc: { n: 1 }, $push: { tags: -n } });
    await router.withSession(session => session.withTransaction(async () => {
      const { k } = await c.findOne({ _id }, { session });
      await c.updateOne({ _id, k }, { $set: { k: (k + N / 2) % N } }, { session });
      await c.insertOne({ ...document(N + n), k: _id }, { session });
      await c.deleteMany({ _id: N + n - 3 }, { session });
    }));
  }
  await during(write, async () => {
    for (const command of [
      { moveChunk: c.namespace, find: { k: 0 }, to: 'sh2' }, { moveChunk: c.namespace, find: { k: N / 2 }, to: 'sh2' },
      { reshardCollection: c.namespace, key: { k: 'hashed' }, numInitialChunks: 2 }]) {
      await admin.command(command);
      const result = await validate(c);
      assert.equal(result.valid, true, JSON.stringify(result));
    }
  });
});

test('validate counts the keys of every kind of index', async () => {
  const point = n => ({ type: 'Point', coordinates: [n, n] });
  const c = await create('kinds', range(10).map(n => ({ _id: n, a: [n, -n - 1], s: `red Fox${n}`, p: point(n), xy: [n, n], o: { x: n, y: n }, ...n % 2 && { odd: n } })));
  await c.createIndexes([
    { key: { a: 1, s: -1 }, name: 'multikey' }, { key: { s: 'hashed' }, name: 'hashed' }, { key: { s: 'text' }, name: 'text' },
    { key: { p: '2dsphere' }, name: 'sphere' }, { key: { xy: '2d' }, name: 'flat' }, { key: { 'o.$**': 1 }, name: 'wildcard' },
    { key: { odd: 1 }, name: 'sparse', sparse: true, unique: true }, { key: { 'o.x': 1 }, name: 'partial', partialFilterExpression: { 'o.y': { $gt: 6 } } },
    { key: { s: 1 }, name: 'collated', collation: { locale: 'en', strength: 2 }, hidden: true }]);
  has(Object.values((await validate(c)).raw)[0], {
    valid: true, nrecords: 10, errors: [], warnings: [], missingIndexEntries: [], extraIndexEntries: [],
    keysPerIndex: { _id_: 10, multikey: 20, hashed: 10, text: 20, sphere: 10, flat: 10, wildcard: 20, sparse: 5, partial: 3, collated: 10 },
  });
});

test('a partial index stays complete after its filter has failed on a document', async () => {
  const c = await create('undecided', [{ _id: 0, u: 0, s: 'k' }]);
  await c.createIndex({ u: 1 }, { unique: true, partialFilterExpression: { s: { $in: [new BSON.BSONRegExp('^(a+)+(?>b)$'), 'k'] } } });
  await fails(c.insertOne({ _id: 1, u: 1, s: `${'a'.repeat(40)}cb` }), CANNOT_BUILD_KEYS);
  await c.insertOne({ _id: 2, u: 2, s: 'k' });
  await assert.rejects(c.insertOne({ _id: 3, u: 2, s: 'k' }), { code: 11000 });
  await c.deleteOne({ _id: 0 });
  has(Object.values((await validate(c)).raw)[0], { valid: true, keysPerIndex: { _id_: 1, u_1: 1 } });
});

test('a partial filter is checked for migrating documents and for old snapshots', async () => {
  const c = await cluster.sharded('unchecked', [{ _id: 0, s: `${'a'.repeat(40)}cb` }, { _id: 1, s: 'ab' }]);
  const createIndex = on => on.createIndex({ u: 1 }, { partialFilterExpression: { s: { $in: [new BSON.BSONRegExp('^(a+)+(?>b)$')] } } });
  await createIndex(sh2.db('unchecked').collection('c'));
  await assert.rejects(admin.command({ moveChunk: c.namespace, find: { _id: 0 }, to: 'sh2' }), /partial index/);
  const other = router.db('unchecked').collection('other');
  await other.insertOne({});
  await router.withSession(async session => {
    session.startTransaction({ readConcern: { level: 'snapshot' } });
    await other.findOne({}, { session });
    await c.deleteOne({ _id: 0 });
    await createIndex(c);
    await assert.rejects(c.find({}, { session, hint: 'u_1' }).toArray(), { codeName: 'SnapshotUnavailable' });
  });
});

test('an old snapshot does not miss a document that a new index cannot hold', async () => {
  const c = await create('parallel', [{ v: [0, -5], w: [1, 2] }]), other = router.db('parallel').collection('other');
  await other.insertOne({});
  await router.withSession(async session => {
    session.startTransaction({ readConcern: { level: 'snapshot' } });
    await other.findOne({}, { session });
    await c.deleteMany({});
    const hint = await c.createIndex({ v: 1, w: 1 });
    await assert.rejects(c.find({ v: { $gt: -1, $lt: -3 } }, { session, hint }).toArray(), { codeName: 'SnapshotUnavailable' });
  });
});

test('collMod finds a duplicate while pending index rows are written', async () => {
  // The keys are long, so that a few documents make the index large enough for pending rows.
  const token = n => `m${createHash('md5').update(String(n)).digest('hex').repeat(10)}`;
  let loaded = 0;
  const batch = n => range(n).map(() => ({ a: range(4).map(() => token(loaded++)) }));
  const c = await create('convert', [{ _id: 'first', a: ['z'] }]), db = sh1.db('convert');
  await c.createIndex({ a: 1 });
  for (let i = 0; i < 20; i++) await c.insertMany(batch(250));
  await sh1.db('admin').command({ fsync: 1 });
  await c.insertMany([...batch(20), { _id: 'second', a: ['a', 'z'] }, ...batch(20)]);
  assert.equal((await validate(c)).valid, true);
  await db.command({ collMod: 'c', index: { name: 'a_1', prepareUnique: true } });
  const [error] = await Promise.all([db.command({ collMod: 'c', index: { name: 'a_1', unique: true } }).catch(e => e), sh1.db('admin').command({ fsync: 1 })]);
  has(error, { code: CANNOT_CONVERT, violations: [{ ids: ['first', 'second'] }] });
});

test('a transaction that deletes one of two duplicates cannot add another', async () => {
  const c = await create('prepared', [{ _id: 1, u: 0 }, { _id: 2, u: 0 }]);
  await c.createIndex({ u: 1 });
  await router.db('prepared').command({ collMod: 'c', index: { name: 'u_1', prepareUnique: true } });
  const replace = ids => router.withSession(session => session.withTransaction(async () => {
    await c.deleteMany({ _id: { $in: ids } }, { session });
    await c.insertOne({ _id: 3, u: 0 }, { session });
  }));
  await fails(replace([1]), DUPLICATE_KEY);
  await fails(replace([2]), DUPLICATE_KEY);
  await replace([1, 2]);
});

/** Replaces one stored BSON field by another of the same size in all data files. */
function replaceField(folder, from, to) {
  const [before, after] = [from, to].map(field => Buffer.from(BSON.serialize(field)).subarray(4, -1));
  for (const name of fs.readdirSync(folder, { recursive: true }).filter(n => n.endsWith('.sqlite') && !n.endsWith('raft.sqlite'))) {
    const file = path.join(folder, name), bytes = fs.readFileSync(file);
    for (let at; (at = bytes.indexOf(before)) >= 0;) after.copy(bytes, at);
    fs.writeFileSync(file, bytes);
  }
}

test('validate finds damaged indexes, and a migration keeps both duplicates', async () => {
  const wrong = await create('wrong', [{ _id: 1, a: ['same', 'stored'] }, { _id: 2, a: ['same'] }]);
  await wrong.createIndex({ a: 1 });
  const twice = await create('twice', [{ _id: 1, u: 'twin' }, { _id: 2, u: 'twin' }]);
  await twice.createIndex({ u: 1 }, { sparse: true });
  const unindexed = await create('unindexed', [{ _id: 1, u: 'one' }, { _id: 2, u: 'two' }]);
  await unindexed.createIndex({ u: 1 }, { unique: true });
  await router.db('kinds').dropDatabase();
  const data = `${cluster.folder}/data`;
  await cluster.restartOn(data, () => {
    replaceField(data, { 1: 'stored' }, { 1: 'edited' });
    replaceField(data, { sparse: true }, { unique: true });
    replaceField(data, { u: 'two' }, { u: 'one' });
  });
  const report = async c => {
    const result = await until(() => validate(c).catch(() => null));
    assert.equal(result.valid, false);
    return Object.values(result.raw)[0];
  };
  has(await report(wrong), {
    indexDetails: { _id_: { valid: true }, a_1: { valid: false } },
    errors: ["Index with name 'a_1' has inconsistencies."],
    warnings: ['Detected 1 missing index entries.', 'Detected 1 extra index entries.'],
    missingIndexEntries: [{ indexName: 'a_1', recordId: 1, idKey: { _id: 1 }, indexKey: { a: 'edited' } }],
    extraIndexEntries: [{ indexName: 'a_1', recordId: 1, indexKey: { a: 'stored' } }],
  });
  assert.match((await report(twice)).errors.join(), /^Unique index 'u_1' has duplicate key: .*twin/);
  assert.match((await report(unindexed)).errors.join(), /Unique index 'u_1' has duplicate key: .*one/);
  await assert.rejects(admin.command({ moveCollection: twice.namespace, toShard: 'sh2' }), /same key as another document/);
  for (const _id of [1, 2]) {
    await fails(router.withSession(session => session.withTransaction(async () => {
      await twice.deleteOne({ _id }, { session });
      await twice.insertOne({ _id: 3, u: 'twin' }, { session });
    })), DUPLICATE_KEY);
  }
  assert.equal(await twice.countDocuments(), 2);
});
