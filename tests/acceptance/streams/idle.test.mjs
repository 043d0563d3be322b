// Periodic no-ops advance the time of an idle replica set, as long as its primary accepts writes.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { newStableCluster, run, startSet, primaryOf } from '../../support/replica-set.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const { cluster, connect, member, stop } = await startForFaults({ shards: 3, setParameter: { periodicNoopIntervalSecs: 1 } });
after(stop);
const [cfg, ...shards] = await Promise.all(['cfg', 'sh1', 'sh2', 'sh3'].map(set => member(set, 'primary')));

const admin = (client, command) => client.db('admin').command(command);
const noops = client => client.db('local').collection('oplog.rs').find({ op: 'n', ns: '', o: { msg: 'periodic noop' } }).toArray();

/** Waits for `n` further no-ops, and returns the last one. */
async function awaitNoops(client, n) {
  const { length } = await noops(client);
  return until(async () => (await noops(client))[length + n - 1]);
}

test('hello, replSetGetStatus and the tokens of streams follow the no-ops', async () => {
  const written = await Promise.all([cfg, ...shards].map(async client => {
    const { ts, wall } = await awaitNoops(client, 1);
    assert.ok((await admin(client, { hello: 1 })).lastWrite.lastWriteDate >= wall);
    assert.ok((await admin(client, { replSetGetStatus: 1 })).members[0].optime.ts.greaterThanOrEqual(ts));
    return ts;
  }));
  await Promise.all([shards[0], connect(cluster.uri)].map(async client => {
    const stream = client.db('shop').watch([], { maxAwaitTimeMS: 100 });
    await until(async () => !await stream.tryNext() && parseInt(stream.resumeToken._data.slice(2, 10), 16) > written[1].t + 1);
    await stream.close();
  }));
});

test('a stall, fsyncLock and writePeriodicNoops=false suspend the no-ops', async () => {
  await cluster.stall('sh1');
  await admin(shards[1], { fsync: 1, lock: true });
  await admin(shards[2], { setParameter: 1, writePeriodicNoops: false });
  const suspended = new Date();
  await awaitNoops(cfg, 3);
  for (const shard of shards) assert.deepEqual((await noops(shard)).filter(({ wall }) => wall > suspended), []);
  await cluster.continue('sh1');
  await admin(shards[1], { fsyncUnlock: 1 });
  await admin(shards[2], { setParameter: 1, writePeriodicNoops: true });
  await Promise.all(shards.map(shard => awaitNoops(shard, 1)));
});

test('a primary without a majority logs at most one no-op', async t => {
  const members = await startSet(newStableCluster(t), [{}, { priority: 0 }], ['--setParameter', 'periodicNoopIntervalSecs=1']);
  await run(members[0], { insert: 'c', documents: [{}], writeConcern: { w: 2 } }, 'shop');
  members[1].signal('SIGSTOP');
  const paused = new Date();
  await awaitNoops(cfg, 3);
  const continued = new Date();
  members[1].signal('SIGCONT');
  const primary = await (await primaryOf(members)).client();
  await until(async () => (await noops(primary)).at(-1)?.wall > continued);
  assert.ok((await noops(primary)).filter(({ wall }) => wall > paused && wall < continued).length <= 1);
});

test('a causal read on a secondary does not wait for the no-ops that its client has heard of', async t => {
  const [primary, secondary] = await startSet(newStableCluster(t), [{}, { priority: 0 }, { priority: 0 }], ['--setParameter', 'periodicNoopIntervalSecs=1']);
  const { operationTime } = await run(primary, { insert: 'c', documents: [{}], writeConcern: { w: 3 } }, 'shop');
  await run(secondary, { fsync: 1, lock: true });
  await awaitNoops(await primary.client(), 1);
  const client = await secondary.client(), session = client.startSession();
  session.advanceOperationTime(operationTime);
  session.advanceClusterTime((await run(primary, { ping: 1 })).$clusterTime);
  assert.equal(await client.db('shop').collection('c').countDocuments({}, { session, maxTimeMS: 60000 }), 1);
});

test('with --realistic, a router holds an event until the idle shard logs something', async t => {
  const realistic = await startForFaults({ shards: 2, realistic: true, setParameter: { writePeriodicNoops: false } });
  t.after(realistic.stop);
  const router = realistic.connect(realistic.cluster.uri), idle = await realistic.member('sh2', 'primary');
  for (const [db, primaryShard] of [['chat', 'sh1'], ['other', 'sh2']]) await admin(router, { enableSharding: db, primaryShard });
  const [messages, other] = await Promise.all(['chat', 'other'].map(db => router.db(db).createCollection('c')));
  const stream = messages.watch([], { maxAwaitTimeMS: 200 });
  async function insertHeldEvent(_id) {
    await messages.insertOne({ _id });
    for (let i = 0; i < 2; i++) assert.equal(await stream.tryNext(), null);
  }
  await stream.tryNext();
  await insertHeldEvent(1);
  const { records } = await admin(router, { shardletRequests: 1 });
  assert.ok(records.some(({ command, steps }) => command === 'getMore' && steps.some(step => step.for === 'idleShard' && step.on === 'sh2')));
  await other.insertOne({});
  assert.equal((await stream.next()).documentKey._id, 1);

  // A token from the time of the wait must not skip the event, and a long getMore must notice the no-op.
  await insertHeldEvent(2);
  const resumed = messages.watch([], { resumeAfter: stream.resumeToken, maxAwaitTimeMS: 600000 }), event = resumed.next();
  await admin(idle, { setParameter: 1, periodicNoopIntervalSecs: 1, writePeriodicNoops: true });
  for (const { documentKey } of [await event, await stream.next()]) assert.equal(documentKey._id, 2);
  await Promise.all([stream.close(), resumed.close()]);
});
