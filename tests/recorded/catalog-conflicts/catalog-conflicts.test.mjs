// With --realistic, transactions and changes of the catalog conflict as they do on MongoDB 8.0.23.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { quickOr, quickToo } from '../../support/environment.mjs';
import { fails, range, startForFaults } from '../../support/suite-cluster.mjs';
import { PATIENCE_MS, until } from '../../support/wait.mjs';
import { FIRST_USES, RECORD, TOPOLOGIES, changesOf, createAnchor, runAfterChange, runAfterUse } from './cells.mjs';

const recorded = JSON.parse(fs.readFileSync(RECORD, 'utf8'));
const QUICK_CHANGES = ['create', 'createIndexes', 'createIndexes again', 'drop'];
const WAITING_MS = 100;

/** Returns true for the differences that reference/differences.md lists. */
function isListed(topology, name, part, statement, outcome) {
  const routed = topology !== 'set', transient = outcome.startsWith('transient');
  if (name === 'create a view') return !routed || statement === 'create' || part === 'used';
  if (part === 'used') return name.endsWith('that fails') || (routed && ['drop when missing', 'rename into place'].includes(name));
  if (name === 'collMod of a view') return !routed && outcome === 'ok 0';
  if (name === 'dropDatabase' && routed) return true;
  if (['create and drop', 'rename into place', 'drop a view'].includes(name)) return transient || statement === 'create';
  if (!['drop', 'drop and create', 'rename away', 'rename over', 'dropDatabase'].includes(name)) return false;
  return statement === 'create' || (['find', 'aggregate', 'distinct'].includes(statement) && outcome === 'transient 246');
}

const clusters = [];
async function connect(options) {
  const started = await startForFaults({ members: 1, realistic: true, ...options });
  clusters.push(started);
  const client = started.connect(started.cluster.uri);
  await createAnchor(client, options.shards ? 'sharded' : 'set');
  return client;
}

// The quick cases need no router.
let set, router;
before(async () => { [set, router] = await Promise.all([connect({ shards: 0 }), quickOr(false, true) && connect({ shards: 2 })]); });
after(() => Promise.all(clusters.map(cluster => cluster.stop())));

async function beginWithRead(client, collection) {
  const session = client.startSession();
  session.startTransaction();
  await collection.find({}, { session }).toArray();
  return session;
}

/** Returns the first error of a new transaction. */
const untilChangeWaits = (client, collection) => until(() => client.withSession(session => {
  session.startTransaction();
  return collection.findOne({ k: 1 }, { session }).then(() => null, error => error);
}));

for (const topology of TOPOLOGIES) {
  async function prepare(name) {
    const client = topology === 'set' ? set : router, c = client.db(`${name}_${topology}`).collection('c');
    if (topology === 'sharded') await client.db('admin').command({ shardCollection: c.namespace, key: { k: 'hashed' } });
    await c.insertMany(range(10).map(k => ({ _id: k, k, n: 0 })));
    return { client, c };
  }

  test(`${topology}: the recorded table`, quickToo(topology === 'set'), async () => {
    const client = topology === 'set' ? set : router, differences = [];
    for (const name of changesOf(topology).filter(change => process.env.LONG || QUICK_CHANGES.includes(change))) {
      const wanted = part => recorded[`${topology}/${name}/${part}`], row = await runAfterChange(client, topology, name);
      const patience = use => wanted('used')[use].startsWith('waits') ? WAITING_MS : PATIENCE_MS;
      row.used = Object.fromEntries(await Promise.all(FIRST_USES.map(async use => [use, await runAfterUse(client, topology, name, use, patience(use))])));
      for (const [part, outcomes] of Object.entries(row)) {
        for (const [statement, outcome] of Object.entries(outcomes)) {
          if (outcome === wanted(part)[statement] || isListed(topology, name, part, statement, outcome)) continue;
          differences.push(`${name}/${part}/${statement}: ${outcome} instead of ${wanted(part)[statement]}`);
        }
      }
    }
    assert.equal(differences.length, 0, differences.join('\n'));
  });

  test(`${topology}: a waiting drop rejects new transactions and precedes later writes`, quickToo(topology === 'set'), async () => {
    const { client, c } = await prepare('queue'), reader = await beginWithRead(client, c), dropped = c.drop();
    const error = await untilChangeWaits(client, c);
    assert.deepEqual([error.code, error.errorLabels], [24, ['TransientTransactionError']]);
    await fails(c.insertOne({ k: 1 }, { maxTimeMS: 20 }), 50);
    const inserted = c.insertOne({ _id: 'later', k: 1 });
    await reader.commitTransaction();
    await Promise.all([dropped, inserted]);
    assert.deepEqual(await c.distinct('_id'), ['later']);
  });

  test(`${topology}: withTransaction and internal transactions survive changes of indexes`, async () => {
    const { client, c } = await prepare('load');
    let changing = true;
    async function repeat(work) {
      let n = 0;
      while (changing) await work(++n);
      return n;
    }
    async function changeIndexes() {
      for (let i = 0; i < (process.env.LONG ? 40 : 5); i++) await c.dropIndex(await c.createIndex({ n: 1 }));
    }
    const [transactions, moves, batches] = await Promise.all([
      repeat(() => client.withSession(s => s.withTransaction(session => c.updateOne({ k: 1 }, { $inc: { n: 1 } }, { session })))),
      repeat(n => c.updateOne({ _id: 0 }, { $set: { k: -n }, $inc: { n: 1 } })),
      repeat(() => c.insertMany(range(10).map(i => ({ k: 100 + i })))),
      changeIndexes().finally(() => { changing = false; }),
    ]);
    assert.deepEqual([(await c.findOne({ _id: 1 })).n, (await c.findOne({ _id: 0 })).n, await c.countDocuments()], [transactions, moves, 10 + 10 * batches]);
  });
}

test('maxTransactionLockRequestTimeoutMillis lets a transaction wait behind a change', async t => {
  const c = await set.db('patient').createCollection('c'), reader = await beginWithRead(set, c), indexed = c.createIndex({ a: 1 });
  const limit = ms => set.db('admin').command({ setParameter: 1, maxTransactionLockRequestTimeoutMillis: ms });
  await untilChangeWaits(set, c);
  await limit(-1);
  t.after(() => limit(5));
  const session = set.startSession();
  session.startTransaction();
  const inserted = c.insertOne({}, { session });
  await fails(c.insertOne({}, { maxTimeMS: 50 }), 50);
  await Promise.all([reader.commitTransaction(), indexed, inserted]);
  await session.commitTransaction();
});

test('a router rejects a collMod while a different one is running', async () => {
  const c = await router.db('twice').createCollection('c'), reader = await beginWithRead(router, c);
  const change = validationLevel => c.db.command({ collMod: 'c', validationLevel }), first = change('off');
  await untilChangeWaits(router, c);
  const equal = change('off');
  await fails(change('moderate'), 117);
  await reader.commitTransaction();
  await Promise.all([first, equal]);
  await change('moderate');
});

test('a migration does not wait for a reader', async () => {
  const admin = router.db('admin'), c = router.db('moved').collection('c');
  await admin.command({ enableSharding: 'moved', primaryShard: 'sh1' });
  await admin.command({ shardCollection: c.namespace, key: { _id: 1 } });
  await c.insertOne({ _id: 1 });
  const reader = await beginWithRead(router, c);
  await admin.command({ moveChunk: c.namespace, find: { _id: 1 }, to: 'sh2' });
  await reader.commitTransaction();
});

test('shard key rules cause no conflicts and no waits', async t => {
  const admin = router.db('admin'), db = router.db('rules');
  await admin.command({ shardletConfigure: 1, shardAll: true });
  t.after(() => admin.command({ shardletConfigure: 1, shardAll: false }));
  await db.collection('first').insertOne({});
  const session = await beginWithRead(router, db.collection('first'));
  await db.collection('implicit').insertMany(range(10).map(_id => ({ _id })), { session });
  await db.collection('explicit').findOne({}, { session });
  // The rule builds the index of its key after this commit.
  await router.withSession(s => s.withTransaction(async other => (await db.createCollection('explicit', { session: other })).insertOne({}, { session: other })));
  assert.ok(await db.collection('explicit').indexExists('_id_hashed'));
  await session.commitTransaction();

  // A unique index claims its collection on the router while it waits for the transaction.
  const users = db.collection('users');
  await users.createIndex({ email: 1 }, { unique: true });
  const reader = await beginWithRead(router, users), indexed = users.createIndex({ name: 1 }, { unique: true });
  await untilChangeWaits(router, users);
  await users.insertOne({}, { session: reader });
  await reader.commitTransaction();
  await indexed;
});

test('without --realistic, nothing conflicts or waits', async () => {
  const client = await connect({ shards: 0, realistic: false });
  assert.equal(await runAfterUse(client, 'set', 'createIndexes', 'find', PATIENCE_MS), 'proceeds, ok 1, commits');
  assert.equal(await runAfterUse(client, 'set', 'create', 'find', PATIENCE_MS), 'proceeds, ok 1, commits');
});
