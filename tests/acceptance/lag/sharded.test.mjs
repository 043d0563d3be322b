// A cluster without options whose shards have a delayed majority. No protocol waits for the delay, and no document disappears from majority reads.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { quickToo } from '../../support/environment.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { run } from '../../support/replica-set.mjs';
import { clientOf, errorOf, newSession } from '../../support/requests.mjs';
import { PATIENCE_MS, until } from '../../support/wait.mjs';
import { HOUR, LIMIT_MS, MAJORITY, PASSIVE, W1, ids, setDelay, statusOf } from './set.mjs';

const ALL = [-2, -1, 1, 2];
let cluster, admin, databases = 0;

before(async () => {
  cluster = await Cluster.start({ members: [{}, PASSIVE, { ...PASSIVE, votes: 0 }] });
  admin = cluster.client.db('admin');
  await admin.command({ balancerStop: 1 });
});
after(() => cluster.stop());

const delay = (names, seconds) => Promise.all(names.map(name => setDelay(cluster.sets[name].members[0], cluster.sets[name].members.slice(1, 2), seconds)));

/** Checks the majority reads on the primaries and on the secondaries without a delay, after these have caught up. */
async function assertAllOnce(c) {
  assert.deepEqual(await ids(c, MAJORITY), ALL);
  for (const name of ['sh1', 'sh2']) await run(cluster.sets[name].members[0], { appendOplogNote: 1, data: {} }).then(({ operationTime }) =>
    until(async () => (await statusOf(cluster.sets[name].members[2])).optimes.appliedOpTime.ts.greaterThanOrEqual(operationTime), 'the secondary has caught up'));
  await until(async () => isDeepStrictEqual(await ids(c, { readPreference: 'secondary', ...MAJORITY }), ALL), 'the secondaries return each document once');
}

/** Runs the body with the documents ALL in a collection on sh1. If `splits` is true, sh2 has the positive keys. */
const scenario = (name, { delayed = ['sh1', 'sh2'], sharded = true, splits = false, tier = {} }, body) => test(name, tier, async t => {
  const db = cluster.client.db(`d${++databases}`), c = db.collection('c'), ns = c.namespace;
  await admin.command({ enableSharding: db.databaseName, primaryShard: 'sh1' });
  if (sharded) await admin.command({ shardCollection: ns, key: { key: 1 } });
  if (sharded) await admin.command({ split: ns, middle: { key: 0 } });
  if (splits) await admin.command({ moveChunk: ns, find: { key: 1 }, to: 'sh2' });
  await c.insertMany(ALL.map(_id => ({ _id, key: _id })), { writeConcern: { w: 3 } });
  await delay(delayed, HOUR);
  t.after(() => delay(delayed, 0));
  await body({ db, c, ns });
});

const CHANGES = {
  moveChunk: [{}, ({ ns }) => ({ moveChunk: ns, find: { key: 1 }, to: 'sh2' })],
  reshardCollection: [{ splits: true }, ({ ns }) => ({ reshardCollection: ns, key: { _id: 1 }, numInitialChunks: 1 })],
  unshardCollection: [{ splits: true }, ({ ns }) => ({ unshardCollection: ns, toShard: 'sh2' })],
  moveCollection: [{ sharded: false }, ({ ns }) => ({ moveCollection: ns, toShard: 'sh2' })],
  movePrimary: [{ sharded: false }, ({ db }) => ({ movePrimary: db.databaseName, to: 'sh2' })],
  shardCollection: [{ sharded: false }, ({ ns }) => ({ shardCollection: ns, key: { _id: 1 } })],
};
for (const [name, [options, command]] of Object.entries(CHANGES)) {
  scenario(`${name} finishes and hides no document`, { ...options, tier: quickToo(['moveChunk', 'reshardCollection', 'movePrimary'].includes(name)) }, async x => {
    await admin.command({ ...command(x), ...W1 });
    await assertAllOnce(x.c);
  });
}

scenario('a rename and $out hide no document', { sharded: false, tier: quickToo() }, async ({ db, c }) => {
  await c.aggregate([{ $out: 'copy' }], W1).toArray();
  await c.rename('renamed', W1);
  for (const name of ['copy', 'renamed']) assert.deepEqual(await ids(db.collection(name), MAJORITY), ALL);
});

for (const shard of ['sh1', 'sh2']) {
  scenario(`a document that changes its shard appears once if only ${shard} lags`, { splits: true, delayed: [shard], tier: quickToo() }, async ({ c }) => {
    await c.updateOne({ key: -1 }, { $set: { key: 3 } }, W1);
    await assertAllOnce(c);
  });
}

for (const [key, direction] of [[-1, 'enters'], [1, 'leaves']]) {
  scenario(`a document appears once if it ${direction} a chunk before the chunk migrates`, { delayed: ['sh1'], tier: quickToo() }, async ({ c, ns }) => {
    await c.updateOne({ key }, { $set: { key: -3 * key } }, W1);
    await admin.command({ moveChunk: ns, find: { key: 1 }, to: 'sh2', ...W1 });
    await assertAllOnce(c);
  });
}

scenario('the default write concern waits on a new router', { splits: true, delayed: ['sh2'], tier: quickToo() }, async ({ db, c }) => {
  const router = clientOf({ host: (await cluster.router()).hostPort }), $db = db.databaseName;
  const commands = [{ insert: 'c', documents: [-3, 3, -4].map(_id => ({ _id, key: _id })) }, { insert: 'c', documents: [{ _id: 4, key: 4 }] },
    { aggregate: 'c', pipeline: [{ $match: { _id: 1 } }, { $set: { _id: 5, key: 5 } }, { $merge: 'c' }], cursor: {} }];
  for (const command of commands) assert.ok(errorOf(await router.send({ ...command, maxTimeMS: LIMIT_MS, $db })), JSON.stringify(command));
  assert.deepEqual((await ids(c, MAJORITY)).filter(id => id > 0), [1, 2]);
});

scenario('a write without the shard key waits after it is applied, and also if it changes nothing', { splits: true, delayed: ['sh2'], tier: quickToo() }, async ({ db, c }) => {
  const router = clientOf({ host: cluster.routers[0].hostPort }), update = { $inc: { n: 1 } };
  const send = (command, concern) => router.send({ ...command, writeConcern: { w: 'majority', wtimeout: LIMIT_MS }, ...concern, $db: db.databaseName });
  await c.updateMany({}, [{ $set: { label: '$_id' } }], W1);
  for (const form of [q => ({ update: 'c', updates: [{ q, u: update }] }), query => ({ findAndModify: 'c', query, update })]) {
    assert.ifError(errorOf(await send({ ...form({ label: -1 }), ...newSession() }, { writeConcern: { w: 'majority' }, maxTimeMS: PATIENCE_MS })));
    const retryable = { ...form({ label: 1 }), ...newSession() }, idle = form({ label: 0 });
    for (const command of [retryable, retryable, idle, { ...idle, ...newSession() }])
      assert.equal((await send(command)).writeConcernError?.code, 64, JSON.stringify(command));
  }
  assert.deepEqual(await c.distinct('_id', { n: 2 }), [-1, 1]);
});

scenario('a commit that another router repeats waits for all shards', { splits: true, delayed: ['sh2'], tier: quickToo() }, async ({ db, c }) => {
  const [first, second] = [cluster.routers[0], await cluster.router()].map(router => clientOf({ host: router.hostPort }));
  const session = { ...newSession(), autocommit: false }, insert = _id => ({ insert: 'c', documents: [{ _id, key: _id }], ...session, $db: db.databaseName });
  await first.run({ ...insert(-3), startTransaction: true });
  const { recoveryToken } = await first.run(insert(3)), commit = { commitTransaction: 1, ...session, recoveryToken };
  await first.run({ ...commit, ...W1 });
  assert.equal(errorOf(await second.send({ ...commit, writeConcern: { w: 'majority', wtimeout: LIMIT_MS } }))?.code, 64);
  await delay(['sh2'], 0);
  await second.run(commit);
  assert.deepEqual(await ids(c, MAJORITY), [-3, ...ALL, 3]);
});

scenario('a commit that another router repeats does not wait for a shard that is down', { sharded: false, delayed: [] }, async ({ db }) => {
  const [first, second] = [cluster.routers[0], await cluster.router()].map(router => clientOf({ host: router.hostPort }));
  const session = { ...newSession(), autocommit: false }, { members } = cluster.sets.sh2, comment = 'shardlet repeats';
  const { recoveryToken } = await first.run({ insert: 'c', documents: [{}], ...session, startTransaction: true, $db: db.databaseName });
  await first.run({ commitTransaction: 1, ...session });
  await second.run({ listDatabases: 1 });
  await members[0].stop('SIGKILL');
  try {
    await until(async () => !(await second.run({ connPoolStats: 1 })).replicaSets.sh2.hosts.some(host => host.ismaster), 'the router has noticed');
    await second.run({ commitTransaction: 1, ...session, recoveryToken, comment });
    const { steps } = (await second.run({ shardletRequests: 1 })).records.find(record => record.comment === comment);
    assert.deepEqual(steps.filter(step => step.on === 'sh2'), []);
  } finally {
    await members[0].start();
  }
});

scenario('a commit waits for a shard that has got its delay during the transaction', { splits: true, delayed: [], tier: quickToo() }, async ({ db }) => {
  const router = clientOf({ host: cluster.routers[0].hostPort }), session = { ...newSession(), autocommit: false };
  const insert = _id => ({ insert: 'c', documents: [{ _id, key: _id }], ...session, $db: db.databaseName });
  await router.run({ ...insert(-3), startTransaction: true });
  await router.run(insert(3));
  await delay(['sh2'], HOUR);
  const reply = await router.send({ commitTransaction: 1, ...session, writeConcern: { w: 'majority', wtimeout: LIMIT_MS } });
  await delay(['sh2'], 0);
  assert.equal(errorOf(reply)?.code, 64);
});

scenario('a change stream waits for the lagging shard', { splits: true, delayed: ['sh2'], tier: quickToo() }, async ({ c }) => {
  const stream = c.watch([], { maxAwaitTimeMS: LIMIT_MS, fullDocument: 'updateLookup' });
  await stream.tryNext();
  for (const key of [1, -1]) await c.updateOne({ key }, { $set: { n: 1 } }, W1);
  assert.equal(await stream.tryNext(), null);
  await delay(['sh2'], 0);
  assert.deepEqual([(await stream.next()).fullDocument.key, (await stream.next()).fullDocument.key], [1, -1]);
  await stream.close();
});

scenario('shardletReset does not wait for a delayed majority', { splits: true }, async ({ c }) => {
  await run(cluster.routers[0], { shardletReset: 1 });
  assert.deepEqual(await ids(c), []);
});
