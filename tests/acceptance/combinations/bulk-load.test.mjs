// Uses the indexes of a collection while a bulk load keeps their newest keys in memory.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { killProcess } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const DUPLICATE_KEY = 11000, BATCH = 250;
const cluster = await start({ shards: 2, members: 3 }), { router, admin } = cluster;
const db = router.db('load'), c = db.collection('c'), expected = new Map();

// The keys are long, so that a few documents make the indexes large enough.
const token = n => createHash('md5').update(String(n)).digest('hex').repeat(10);
let loaded = 0;

async function load(batches = 1) {
  for (let n = 0; n < batches; n++) {
    const documents = range(BATCH).map(() => ({ _id: loaded, k: token(loaded), t: token(-++loaded) }));
    await c.insertMany(documents, { ordered: false });
    for (const document of documents) expected.set(document._id, document);
  }
}

async function check(options = {}) {
  for (const [field, order, index] of [['t', -1, 't_1'], ['k', 1, 'k_1']]) {
    const found = await c.find({ [field]: { $gte: '7', $lt: '9' } }, options).hint(index).sort({ [field]: order }).toArray();
    const wanted = [...expected.values()].filter(d => d[field] >= '7' && d[field] < '9');
    assert.deepEqual(found, wanted.sort((a, b) => a[field] < b[field] ? -order : order));
    assert.equal(await c.countDocuments({}, { ...options, hint: index }), expected.size);
  }
}

await admin.command({ enableSharding: 'load', primaryShard: 'sh1' });
await admin.command({ shardCollection: 'load.c', key: { k: 1 } });
await admin.command({ split: 'load.c', middle: { k: '8' } });
await c.createIndex({ t: 1 });
await load(8);

test('updates and deletions find the newest documents by their keys', async () => {
  await load();
  const updated = expected.get(loaded - 1), deleted = expected.get(loaded - 2);
  assert.equal((await c.updateMany({ t: updated.t }, { $set: { t: '8' } })).modifiedCount, 1);
  assert.equal((await c.deleteMany({ t: deleted.t })).deletedCount, 1);
  updated.t = '8';
  expected.delete(deleted._id);
  await check();
});

test('an index that collMod has prepared for uniqueness rejects a key of the load', async () => {
  await db.command({ collMod: 'c', index: { name: 'k_1', prepareUnique: true } });
  await load();
  await fails(c.insertOne({ k: token(loaded - 1) }), DUPLICATE_KEY);
});

test('a transaction keeps its snapshot', async t => {
  const session = router.startSession();
  t.after(() => session.endSession());
  await load();
  session.startTransaction({ readConcern: { level: 'snapshot' } });
  await check({ session });
  const before = new Map(expected);
  await load();
  assert.equal(await c.countDocuments({}, { session, hint: 't_1' }), before.size);
  await session.commitTransaction();
});

test('a migration moves and deletes the newest documents', async () => {
  await load();
  await Promise.all([admin.command({ moveChunk: 'load.c', find: { k: '8' }, to: 'sh2', _waitForDelete: true }), load(3)]);
  await check();
  const left = await (await cluster.member('sh1')).db('load').collection('c').find({}, { projection: { k: 1 } }).toArray();
  assert.equal(left.length, [...expected.values()].filter(d => d.k < '8').length);
});

test('all members have valid indexes after a failover and a restart', async () => {
  await load();
  const { pid } = await (await cluster.member('sh1')).db('admin').command({ serverStatus: 1 });
  killProcess(pid);
  await until(() => c.countDocuments().catch(() => 0));
  await load();
  await check();
  await load();
  await cluster.restartOn(`${cluster.folder}/data`);
  await until(() => c.countDocuments().catch(() => 0));
  await check();
  let validated = 0;
  for (const member of await cluster.everyMember()) {
    const hello = await until(() => member.db('admin').command({ hello: 1 }).then(h => (h.secondary || h.isWritablePrimary) && h));
    if (!hello.setName.startsWith('sh')) continue;
    assert.equal((await member.db('load').command({ validate: 'c', full: true }, { readPreference: 'nearest' })).valid, true);
    validated++;
  }
  assert.equal(validated, 6);
});
