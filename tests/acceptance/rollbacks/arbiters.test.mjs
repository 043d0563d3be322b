// Rules U4 and U8 of common/repl/overlay/overlay.h. The set's secondary is down, so the arbiter decides which entries commit.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { W1, ask, codeOf, ids, kill, start, startSet, statusOf, whilePaused } from './set.mjs';

const cluster = new Cluster(), ARBITER = { arbiterOnly: true }, COMMITTED = { readConcern: { level: 'majority' } };
let set, databases = 0;

async function startDegraded(name, settings) {
  const started = await startSet(cluster, { name, members: [{}, {}, ARBITER], settings });
  await kill(started.others[0]);
  await until(async () => !(await ask(started.primary, { replSetGetStatus: 1 })).members[1].health);
  return started;
}
before(async () => {
  set = await startDegraded('rs', { internalInFlightBytes: 1 << 20, internalOverlayStallMillis: 40 });
});
after(() => cluster.stop());

/** Returns the ids of the committed inserts. A majority read could not tell, because it stops before the secondary's loss. */
const committedIds = async c => (await c.client.db('local').collection('oplog.rs').find({ ns: c.namespace, op: 'i' }).toArray()).map(entry => entry.o._id);
const assertTimesOut = async read => assert.equal(await codeOf(read), 50);

const scenario = (name, run) => test(name, async () => {
  const db = set.client.db(`d${++databases}`);
  await run({ db, c: await db.createCollection('c', W1) });
});

/** Inserts a document that stays pending. A background task's entry can release it, so the insert may be repeated. */
const insertPending = (c, _id) => until(async () => {
  await c.replaceOne({ _id }, { time: performance.now() }, { upsert: true });
  return (await statusOf(set.primary)).pendingEntries;
});

scenario('An arbiter does not commit the writes of clients', async ({ db, c }) => {
  await insertPending(c, 1);
  assert.equal(await codeOf(db.command({ insert: 'c', documents: [{ _id: 2 }], writeConcern: { w: 'majority', wtimeout: 300 } })), 64);
  assert.deepEqual([await ids(c), await committedIds(c)], [[1, 2], []]);
});

scenario('A write concern that the healthy members cannot satisfy leaves the writes pending', async ({ db, c }) => {
  await insertPending(c, 1);
  const writeConcern = { w: 2, wtimeout: 100 };
  assert.equal(await codeOf(db.command({ insert: 'c', documents: [{ _id: 2 }], writeConcern })), 64);
  assert.equal(await codeOf(db.command({ delete: 'c', deletes: [{ q: { _id: 3 }, limit: 1 }], writeConcern })), 64);
  assert.deepEqual([await ids(c), await committedIds(c)], [[1, 2], []]);
});

scenario('A write concern without w takes w: 1 from the implicit default', async ({ db, c }) => {
  const target = await db.createCollection('target', W1);
  await insertPending(c, 0);
  for (const writeConcern of [{}, { j: true }, { j: false }, { fsync: true }, { wtimeout: 60000 }]) {
    assert.equal(await codeOf(db.command({ insert: 'c', documents: [{}], writeConcern })), 0);
    assert.equal(await codeOf(db.command({ aggregate: 'c', pipeline: [{ $merge: 'target' }], cursor: {}, writeConcern })), 0);
  }
  assert.deepEqual([await target.countDocuments(), await committedIds(c)], [6, []]);
});

// Otherwise a failover could remove these documents, and the next primary would replace the target with the rest.
scenario('The documents that $out collects are never pending', async ({ db, c }) => {
  await insertPending(c, 1);
  await db.createCollection('target', W1); // commits the insert
  const { overlays } = await statusOf(set.primary);
  await c.aggregate([{ $out: 'target' }], W1).toArray();
  assert.deepEqual([(await statusOf(set.primary)).overlays, await ids(db.collection('target'))], [overlays, [1]]);
});

const WAITS = {
  'a linearizable read': ({ c }) => assertTimesOut(c.findOne({}, { readConcern: { level: 'linearizable' }, maxTimeMS: 500 })),
  'a causal majority read': ({ c }) => set.client.withSession(session => c.findOne({}, { session })
    .then(() => assertTimesOut(c.findOne({}, { session, ...COMMITTED, maxTimeMS: 500 })))),
  'a transaction': ({ c }) => set.client.withSession(session => session.withTransaction(() => c.findOne({}, { session }), W1)),
  'an index build': ({ db }) => db.command({ createIndexes: 'c', indexes: [{ key: { a: 1 }, name: 'a' }], commitQuorum: 1, ...W1 }),
  'a new collection': ({ db }) => db.collection('other').insertOne({}),
  'the limit of pending bytes': async ({ c }) => { for (const _id of [2, 3]) await c.insertOne({ _id, text: 'x'.repeat(1 << 20) }); },
  'fsyncLock': () => ask(set.primary, { fsync: 1, lock: true }).then(() => ask(set.primary, { fsyncUnlock: 1 })),
  'a reconfiguration': async () => {
    const { config } = await ask(set.primary, { replSetGetConfig: 1 });
    await ask(set.primary, { replSetReconfig: { ...config, version: config.version + 1 } });
  },
};
for (const [what, run] of Object.entries(WAITS)) {
  scenario(`U8: The withheld entries commit for ${what}`, async x => {
    await insertPending(x.c, 1);
    await run(x);
    await until(async () => (await committedIds(x.c))[0] === 1);
  });
}

scenario('U4: A read sees a hidden entry that commits below the overlay', async ({ c }) => {
  const session = set.client.startSession();
  session.startTransaction(W1);
  await c.insertOne({ _id: 2 }, { session });
  let commit;
  await whilePaused([set.others[1]], async () => {
    await c.insertOne({ _id: 1 });
    const appended = async () => (await ask(set.primary, { currentOp: 1, 'command.commitTransaction': 1 })).inprog.length;
    commit = session.commitTransaction();
    await until(appended);
    await c.insertOne({ _id: 3 });
    assert.deepEqual(await ids(c), [1, 3]);
  });
  await commit;
  assert.deepEqual(await ids(c), [1, 2, 3]);
  await session.endSession();
});

scenario('The writes commit when the secondary returns', async ({ c }) => {
  await insertPending(c, 1);
  await start(set.others[0]);
  await c.insertOne({ _id: 2 }, { writeConcern: { w: 'majority' } });
  assert.deepEqual(await ids(c, COMMITTED), [1, 2]);
});

// The expected write concerns are those in the errors of MongoDB 8.0.23.
test('A withheld write waits for no stall, and a custom default completes its write concern', async () => {
  const { primary, client } = await startDegraded('custom', { internalOverlayStallMillis: 10000 });
  const db = client.db('d'), c = await db.createCollection('c', W1);
  const insert = (writeConcern, maxTimeMS) => db.command({ insert: 'c', documents: [{}], writeConcern, maxTimeMS }).catch(error => error.result ?? error);
  await ask(primary, { setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 }, ...W1 });
  assert.deepEqual([await codeOf(insert({ j: true }, 9000)), await c.countDocuments(), await committedIds(c)], [0, 1, []]);
  await ask(primary, { setDefaultRWConcern: 1, defaultWriteConcern: { w: 2, j: true, wtimeout: 30 }, ...W1 });
  for (const [given, expected] of [[{}, { j: true, wtimeout: 30 }], [{ wtimeout: 10 }, { j: true, wtimeout: 10 }], [{ j: false }, { j: false, wtimeout: 0 }]])
    assert.deepEqual((await insert(given, 1000)).writeConcernError.errInfo.writeConcern, { w: 2, ...expected, provenance: 'customDefault' });
});

test('A primary whose only other member is an arbiter satisfies "majority"', async () => {
  const { client } = await startSet(cluster, { name: 'pair', members: [{}, ARBITER] });
  for (const _id of [1, 2]) await client.db('d').collection('c').insertOne({ _id }, { writeConcern: { w: 'majority' } });
});

test('U8: A write with w: 2 succeeds when one of two secondaries returns, although "majority" needs both', async () => {
  const { primary, others, client } = await startSet(cluster, { name: 'four', members: [{}, {}, {}, ARBITER] });
  const c = await client.db('d').createCollection('c', W1);
  await kill(others[0], others[1]);
  await until(async () => (await ask(primary, { replSetGetStatus: 1 })).members.filter(member => !member.health).length === 2);
  const insert = c.insertOne({ _id: 1 }, { writeConcern: { w: 2 } });
  await until(async () => (await statusOf(primary)).pendingEntries);
  await start(others[0]);
  await insert;
  assert.deepEqual(await committedIds(c), [1]);
});
