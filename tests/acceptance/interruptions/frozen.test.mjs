// With realisticFailures, the work that a healthy daemon coordinates waits for a frozen member, as on MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ReadPreference } from 'mongodb';
import { slowOnly } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { hello, primaryOf, run } from '../../support/replica-set.mjs';
import { until, within } from '../../support/wait.mjs';

const argv = ['--setParameter', 'realisticFailures=true', '--setParameter', 'failoverTimeMillis=1000', '--setParameter', 'enableTestCommands=1'];
const LIMIT_MS = 8000; // This outlasts the timeout of a drop's first request to a shard.
const tagged = [0, 1, 2].map(i => ({ tags: { n: String(i) } }));
const outcome = promise => promise.then(() => 'ok', error => [error.code, ...error.errorLabels].join(' '));
const outcomes = async promises => Object.fromEntries(await Promise.all(Object.entries(promises).map(async ([name, promise]) => [name, await promise])));
const outcomesOf = promises => Object.fromEntries(Object.entries(promises).map(([name, promise]) => [name, outcome(promise)]));

async function assertWaiting(pending) {
  for (const [name, promise] of Object.entries(pending)) assert.equal(await within(1, promise, 'waits'), 'waits', name);
}

/** Pauses the primary, and returns the function that lets the others elect its successor. A slow request thus cannot miss the pause. */
async function pauseWithoutElection(primary, others) {
  const freeze = seconds => Promise.all(others.map(member => run(member, { replSetFreeze: seconds })));
  await freeze(600);
  primary.signal('SIGSTOP');
  return () => freeze(0).then(() => primaryOf(others));
}

/** Starts a cluster in which the set `large` has three members. The negative ids of app.c are on sh1, and sh2 is the primary shard. */
async function start(t, large) {
  const cluster = new Cluster({ argv, waitsForElections: true });
  t.after(() => cluster.stop());
  await Promise.all(['cfg', 'sh1', 'sh2'].map(name => cluster.replicaSet(name === 'cfg' ? 'configsvr' : 'shardd', name, name === large ? tagged : 1)));
  const router = await cluster.router(), client = await router.client(), app = client.db('app'), c = app.collection('c');
  const admin = command => client.db('admin').command(command);
  for (const name of ['sh1', 'sh2']) await admin({ addShard: cluster.sets[name].hosts });
  await admin({ balancerStop: 1 });
  await admin({ enableSharding: 'app', primaryShard: 'sh2' });
  for (const name of ['c', 'dropped', 'kept', 'moved']) {
    await admin({ shardCollection: `app.${name}`, key: { _id: 1 } });
    await app.collection(name).insertOne({ _id: 1 });
  }
  await admin({ split: 'app.c', middle: { _id: 0 } });
  await admin({ moveChunk: 'app.c', find: { _id: -1 }, to: 'sh1' });
  await c.insertOne({ _id: -1 }, { writeConcern: { w: cluster.sets.sh1.members.length } });
  const { members } = cluster.sets[large], primary = await primaryOf(members);
  return {
    router, client, app, c, admin, primary, others: members.filter(m => m !== primary), sh2: cluster.sets.sh2.members[0],
    /** Opens a transaction that has inserted `id` on sh2, which coordinates it, and `-id` on sh1. */
    async transaction(id) {
      const session = client.startSession();
      session.startTransaction();
      for (const _id of [id, -id]) await c.insertOne({ _id }, { session });
      return session;
    },
  };
}

describe('with realisticFailures', { concurrency: true }, () => {
  for (const end of ['SIGCONT', 'SIGKILL']) test(`coordinators wait for a shard's frozen primary until ${end}`, async t => {
    const { client, app, c, admin, primary, others, sh2, transaction } = await start(t, 'sh1'), session = await transaction(10);
    const elect = await pauseWithoutElection(primary, others);
    const pending = outcomesOf({
      drop: app.dropCollection('dropped'),
      shardCollection: admin({ shardCollection: 'app.hashed', key: { _id: 'hashed' } }),
      moveChunk: admin({ moveChunk: 'app.moved', find: { _id: 1 }, to: 'sh1' }),
      commit: session.commitTransaction(),
      newDatabase: client.db('other').collection('c').insertOne({}),
    });
    const limited = outcome(app.command({ drop: 'kept', maxTimeMS: LIMIT_MS })), killed = outcome(app.command({ drop: 'kept2', comment: 'kill' }));
    assert.equal(await limited, '50');
    await elect();
    const { opid } = await client.db('admin').aggregate([{ $currentOp: { localOps: true } }, { $match: { 'command.comment': 'kill' } }]).next();
    await admin({ killOp: 1, op: opid });
    assert.equal(await killed, '11601');

    // Later work uses the new primary.
    await (await transaction(20)).commitTransaction();
    await admin({ shardCollection: 'app.later', key: { _id: 'hashed' } });
    await assertWaiting(pending);
    const { frozenWaits } = await run(sh2, { _shardletFaults: 1 });
    assert.deepEqual(frozenWaits.map(({ operation, ns, host }) => [operation, ns, host]).sort(),
      [['drop', 'app.dropped'], ['migration', 'app.moved'], ['sharding', 'app.hashed'], ['two-phase commit', undefined]].map(wait => [...wait, primary.hostPort]));

    await (end === 'SIGKILL' ? primary.stop(end) : primary.signal(end));
    const { moveChunk, ...ended } = await outcomes(pending);
    assert.deepEqual(ended, { drop: 'ok', shardCollection: 'ok', commit: '251 TransientTransactionError', newDatabase: 'ok' });
    // The former primary may have accepted the migration, which then fails.
    if (moveChunk !== 'ok') await admin({ moveChunk: 'app.moved', find: { _id: 1 }, to: 'sh1' });
    assert.deepEqual((await c.distinct('_id')).sort((a, b) => a - b), [-20, -1, 1, 20]);
    assert.deepEqual(await Promise.all(['dropped', 'kept', 'moved'].map(name => app.collection(name).countDocuments())), [0, 1, 1]);
  });

  test("a transaction's lifetime ends the wait of its commit", async t => {
    const { c, primary, sh2, transaction } = await start(t, 'sh1');
    await run(sh2, { setParameter: 1, transactionLifetimeLimitSeconds: 8 });
    const session = await transaction(10);
    primary.signal('SIGSTOP');
    assert.equal(await outcome(session.commitTransaction()), '251 TransientTransactionError');
    await c.insertOne({ _id: 10 });
  });

  test('changes of the catalog wait for a frozen config primary', async t => {
    const { client, app, c, admin, primary, others } = await start(t, 'cfg'), stream = c.watch();
    await stream.tryNext();
    const elect = await pauseWithoutElection(primary, others);
    const pending = outcomesOf({
      drop: app.dropCollection('dropped'),
      moveChunk: admin({ moveChunk: 'app.moved', find: { _id: 1 }, to: 'sh1' }),
      split: admin({ split: 'app.kept', middle: { _id: 5 } }),
      enableSharding: admin({ enableSharding: 'enabled' }),
      listDatabases: admin({ listDatabases: 1 }),
      newDatabase: client.db('other').collection('c').insertOne({}),
    });
    const limited = outcome(app.command({ drop: 'unsharded', maxTimeMS: LIMIT_MS }));
    await c.insertOne({ _id: 2 });
    assert.equal(await limited, '50');
    await elect();
    assert.equal((await stream.next()).documentKey._id, 2);
    await admin({ shardCollection: 'app.later', key: { _id: 1 } });
    await assertWaiting(pending);
    primary.signal('SIGCONT');
    assert.deepEqual(await outcomes(pending), { drop: 'ok', moveChunk: 'ok', split: 'ok', enableSharding: 'ok', listDatabases: 'ok', newDatabase: 'ok' });
    await stream.close();
  });

  test('DDL commands and migrations wait for a frozen config secondary', slowOnly(), async t => {
    const { app, c, admin, sh2, others: [frozen] } = await start(t, 'cfg');
    frozen.signal('SIGSTOP');
    const pending = outcomesOf({ drop: app.dropCollection('dropped'), moveChunk: admin({ moveChunk: 'app.moved', find: { _id: 1 }, to: 'sh1' }) });
    await c.insertOne({ _id: 2 });
    await c.createIndex({ a: 1 });
    assert.equal(await within(1000, Promise.race(Object.values(pending)), 'waits'), 'waits');
    await until(async () => (await run(sh2, { _shardletFaults: 1 })).frozenWaits?.filter(({ host }) => host === frozen.hostPort).length === 2);
    frozen.signal('SIGCONT');
    assert.deepEqual(await outcomes(pending), { drop: 'ok', moveChunk: 'ok' });
  });

  test('$shardedDataDistribution waits for a slow shard, although another shard lacks the collection', async t => {
    const { client, sh2 } = await start(t, 'sh1');
    await failPoint(sh2, 'failCommand', { failCommands: ['aggregate'], failInternalCommands: true, blockConnection: true, blockTimeMS: 100 });
    const rows = await client.db('admin').aggregate([{ $shardedDataDistribution: {} }, { $match: { ns: 'app.kept' } }]).toArray();
    assert.deepEqual(rows[0].shards.map(shard => [shard.shardName, shard.numOwnedDocuments]), [['sh2', 1]]);
  });

  test('a router chooses a frozen secondary although its probes fail', async t => {
    const { router, c, others: [frozen] } = await start(t, 'sh1');
    const readPreference = new ReadPreference('secondary', [(await hello(frozen)).tags]), read = () => outcome(c.findOne({ _id: -1 }, { readPreference }));
    assert.equal(await read(), 'ok');
    frozen.signal('SIGSTOP');
    const first = read();
    await until(async () => (await run(router, { _shardletFaults: 1 })).unreached?.includes(frozen.hostPort));
    const error = await c.findOne({ _id: -1 }, { readPreference, maxTimeMS: 1000 }).catch(failure => failure);
    assert.match(error.message, new RegExp(`waiting for a (reply from|connection to) ${frozen.hostPort}`));
    await assertWaiting({ first });
    frozen.signal('SIGCONT');
    assert.equal(await first, 'ok');
  });
});
