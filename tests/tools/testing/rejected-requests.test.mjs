// The requests that only a router rejects, and the note about a count that includes orphans.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { before, test } from 'node:test';
import { Long } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { expectExit, read, work, write } from '../../support/program.mjs';
import { start } from '../../support/suite-cluster.mjs';

const { router, admin, member } = await start({ setParameter: { enableTestCommands: true } });
const shop = router.db('shop'), IN_TEST = 'test/setup.js:7', IN_APPLICATION = 'src/shop.js:3';
const report = () => admin.command({ shardletReport: 1, clear: true });
const failures = ({ findings }) => findings.filter(f => f.kind === 'rejected' || f.kind === 'unique-index-conflict');
const summary = result => failures(result).map(f => `${f.cause ?? f.kind} x ${f.count} ${f.check}`);
const command = (db, body) => () => router.db(db).command({ ...body, comment: IN_APPLICATION });
const pipeline = (...stages) => command('shop', { aggregate: 'plain', pipeline: stages, cursor: {} });

/** Commits a transaction that writes on both shards and to another collection. */
const transaction = collection => () => router.withSession(async session => {
  await collection.findOne(); // a shard that does not know the collection would fail the transaction with StaleConfig
  session.startTransaction();
  await shop.collection('c').insertMany([{ k: 1 }, { k: 9 }], { session, comment: IN_APPLICATION });
  await collection.insertOne({}, { session, comment: IN_APPLICATION });
  await session.commitTransaction();
});

// The driver refuses this read preference in a transaction, but only if it has started the transaction itself.
const secondaryInTransaction = () => shop.command(
  { find: 'c', txnNumber: Long.fromInt(1000), startTransaction: true, autocommit: false, comment: IN_APPLICATION },
  { readPreference: 'secondaryPreferred' });

before(async () => {
  await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'shop.c', key: { k: 1 } });
  await admin.command({ split: 'shop.c', middle: { k: 5 } });
  await admin.command({ moveChunk: 'shop.c', find: { k: 5 }, to: 'sh2' });
  await shop.collection('c').createIndex({ z: 1 });
  await shop.collection('plain').insertOne({ _id: 1 });
  await shop.collection('c').insertOne({ _id: 1, k: 1 });
  await admin.collection('own').insertOne({});
  await admin.command({ shardletConfigure: 1, record: true, strict: true });
});

// A replica set of MongoDB 8.0.23 accepts each request. Its router rejects all of them except `admin-in-transaction` and
// `read-preference-in-transaction`.
// The requests with w: 2 need a set with a secondary.
const REJECTED = [
  ['local-database', command('local', { find: 'oplog.rs' })],
  ['local-database', command('local', { insert: 'notes', documents: [{}] })],
  ['local-database', command('local', { listCollections: 1 })],
  ['local-database', command('local', { explain: { find: 'oplog.rs' } })],
  ['local-database', command('admin', { bulkWrite: 1, ops: [{ insert: 0, document: {} }], nsInfo: [{ ns: 'local.notes' }] })],
  ['system-database', command('admin', { drop: 'own' })],
  ['system-database', command('admin', { renameCollection: 'admin.own', to: 'admin.other' })],
  ['profiler', command('admin', { profile: 1 })],
  ['member-command', command('admin', { replSetGetStatus: 1 })],
  ['member-command', command('admin', { replSetGetConfig: 1 })],
  ['member-command', command('admin', { applyOps: [] })],
  ['member-command', command('shop', { dbHash: 1 })],
  ['member-command', command('shop', { compact: 'plain', force: true })],
  ['member-parameter', command('admin', { setParameter: 1, ttlMonitorSleepSecs: 1 })],
  ['member-parameter', command('admin', { getParameter: 1, transactionLifetimeLimitSeconds: 1 })],
  ['range-of-other-key', command('shop', { dataSize: 'shop.c', keyPattern: { _id: 1 }, min: { _id: 0 }, max: { _id: 9 } })],
  ['user-write-concern', command('shop', { createUser: 'ada', pwd: 'secret', roles: [], writeConcern: { w: 2 } })],
  ['migration-events', pipeline({ $changeStream: { showMigrationEvents: true } })],
  ['merge-without-database', pipeline({ $merge: { into: { db: 'missing', coll: 'c' } } })],
  ['merge-without-key', pipeline({ $merge: 'c' })],
  ['merge-without-key', pipeline({ $set: { k: [1, 2] } }, { $merge: 'c' })],
  ['map-reduce-target', command('shop', { mapReduce: 'plain', map: 'function () { emit(1, 1); }', reduce: 'function () { return 1; }', out: { merge: 'c' } })],
  ['member-fail-point', command('admin', { configureFailPoint: 'moveChunkHangAtStep3', mode: 'off' })],
  ['read-preference-in-transaction', secondaryInTransaction],
  ['out-to-sharded', command('shop', { aggregate: 1, pipeline: [{ $documents: [{}] }, { $out: 'c' }], cursor: {} })],
  ['unique-index-conflict', command('shop', { createIndexes: 'c', indexes: [{ key: { a: 1 }, name: 'a', unique: true }] })],
  ['unique-index-conflict', command('shop', { collMod: 'c', index: { name: 'z_1', prepareUnique: true } })],
  ['drop-key-index', command('shop', { collMod: 'c', index: { name: 'k_1', hidden: true } })],
  ['single-member', command('shop', { insert: 'plain', documents: [{}], writeConcern: { w: 2 } })],
  ['create-in-transaction', transaction(shop.collection('fresh'))],
  ['admin-in-transaction', transaction(admin.collection('own'))],
];

test('a parameter whose name begins with a bracket is merely unknown', quickToo(), async () => {
  await assert.rejects(command('admin', { getParameter: 1, '{a': 1 }), { code: 72 });
  await report();
});

test('a request that only a router rejects is one optional finding with its line', quickToo(), async () => {
  for (const [cause, send] of REJECTED) {
    await assert.rejects(send, cause);
    const result = await report();
    assert.deepEqual(summary(result), [`${cause} x 1 rejected-request`]);
    assert.deepEqual(failures(result)[0].sites, [{ file: 'src/shop.js', line: 3, count: 1 }], cause);
    assert.deepEqual(result.suspects, [], cause);
  }
  await assert.rejects(command('local', { find: 'oplog.rs' }), { code: 20, message: "Can't use 'local' database through mongos" });
  await report();
});

test('every public command that only a member has is a finding', quickToo(), async () => {
  const namesOf = async client => Object.keys((await client.db('admin').command({ listCommands: 1 })).commands);
  const own = await namesOf(router), missing = (await namesOf(await member('sh1'))).filter(name => !own.includes(name));
  for (const name of missing) await assert.rejects(admin.command({ [name]: 1 }), { code: 59 });
  assert.deepEqual(failures(await report()).map(f => f.method).sort(), missing.sort());
});

test('a request that a replica set also rejects is no finding, and neither is an accepted one', quickToo(), async () => {
  for (const send of [
    command('admin', { atlasVersion: 1 }),
    command('admin', { getParameter: 1, misspelled: 1 }),
    command('admin', { setParameter: 1, misspelled: 1 }),
    command('admin', { split: 'shop.c', find: { other: 1 } }),
    command('shop', { listSearchIndexes: 'c' }),
    command('shop', { createIndexes: 'c', indexes: [{ key: { a: 'misspelled' }, name: 'a' }] }),
    pipeline({ $set: { _id: [1] } }, { $merge: 'other' }),
    () => router.db('local').command({ find: 'oplog.rs', comment: 'shardlet:allow' }),
  ]) await assert.rejects(send);
  await admin.command({ setParameter: 1, notablescan: false });
  assert.deepEqual(summary(await report()), []);
});

test('a rejection in a test file is optional, unless the application has it too', quickToo(), async () => {
  const upsert = comment => assert.rejects(shop.collection('c').updateMany({ a: 1 }, { $set: { b: 1 } }, { upsert: true, comment }));
  await admin.command({ shardletConfigure: 1, shardKeys: [{ pattern: 'shop.c', key: { k: 1 } }] });
  await shop.collection('plain').findOne({}, { comment: IN_APPLICATION });
  await upsert(IN_TEST);
  await assert.rejects(shop.command({ createIndexes: 'c', indexes: [{ key: { b: 1 }, name: 'b', unique: true }], comment: IN_TEST }));
  let result = await report();
  assert.deepEqual(summary(result).sort(), ['unique-index-conflict x 1 rejected-request', 'upsert-without-key x 1 rejected-request']);
  assert.deepEqual(result.suspects.map(s => s.cause), ['rejected']);
  await upsert(IN_TEST);
  await upsert(IN_APPLICATION);
  result = await report();
  assert.deepEqual(summary(result), ['upsert-without-key x 1 undefined']);
  await upsert(IN_TEST); // the tests are now the whole application
  assert.deepEqual(summary(await report()), ['upsert-without-key x 1 undefined']);
});

test('the baseline of a rejection in a test file does not accept it in the application', async () => {
  write('upsert.cjs', `const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI), c = client.db('shop').collection('c');
    c.insertOne({ k: 1 }, { comment: '${IN_APPLICATION}' })
      .then(() => c.updateMany({ a: 1 }, { $set: { b: 1 } }, { upsert: true, comment: process.argv[2] })).catch(() => client.close());`);
  const run = (code, option, place) => expectExit(code, ['test', '--shards', 1, '--shardKey', 'shop.c={k: 1}',
    '--failOn', 'rejected,rejected-request', option, 'accepted.json', '--', process.execPath, 'upsert.cjs', place]);
  await run(0, '--saveBaseline', IN_TEST);
  await run(1, '--baseline', IN_APPLICATION);
});

test('the hook finds the lines of a count and of an admin command, and the count is only a suspect', async () => {
  fs.mkdirSync(`${work}/test`);
  write('stock.cjs', `exports.count = c => c.estimatedDocumentCount();
    exports.status = db => db.admin().replSetGetStatus().catch(() => {});`);
  write('test/all.cjs', `const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI), stock = require('../stock.cjs');
    const db = client.db('shop'), c = db.collection('c'), capped = db.collection('capped');
    (async () => {
      await db.createCollection('capped', { capped: true, size: 4096 });
      await c.insertOne({});
      await c.estimatedDocumentCount();
      await Promise.all([stock.count(c), stock.count(capped), c.countDocuments({ _id: 1 }), stock.status(db)]);
    })().finally(() => client.close());`);
  await expectExit(0, ['test', '--shards', 1, '--report', 'report.json', '--', process.execPath, 'test/all.cjs']);
  const result = JSON.parse(read('report.json')), place = x => `${x.cause} ${x.ns} ${x.sites[0].file}:${x.sites[0].line}`;
  assert.deepEqual(result.suspects.map(place).sort(), ['count shop.c stock.cjs:1', 'test-count shop.c test/all.cjs:6']);
  assert.deepEqual(failures(result).map(place), ['member-command admin stock.cjs:2']);
  assert.equal(result.testsAreApplication, true);
});
