// A stalled primary serves reads and completes no write. The tables in ../../acceptance/protocols test the rules F1 and F2 under a stall.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { longOnly, quickToo } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { fails, range, startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError, within } from '../../support/wait.mjs';

const LIMIT = { maxTimeMS: 300 };
const admin = (client, command) => client.db('admin').command(command);
const stall = (member, on = true) => admin(member, { _shardletStallWrites: on });
const running = (member, filter) => until(async () => (await admin(member, { currentOp: 1, ...filter })).inprog[0]);
const ids = async (c, options) => (await c.find({}, options).sort({ _id: 1 }).toArray()).map(doc => doc._id);

async function start(t, options) {
  const stage = await startForFaults({ setParameter: { enableTestCommands: true, syncFiles: false }, ...options });
  t.after(stage.stop);
  const client = stage.connect(stage.cluster.uri), db = client.db('app'), c = db.collection('c');
  if (options.shards) {
    await admin(client, { balancerStop: 1 });
    await admin(client, { enableSharding: 'app', primaryShard: 'sh1' });
    await admin(client, { shardCollection: 'app.c', key: { _id: 1 } });
  }
  await c.insertOne({ _id: 0 });
  return { ...stage, client, db, c };
}

test('a stalled primary completes no write, and a step-down repairs the set', quickToo(), async t => {
  const { client, db, c, member } = await start(t, { shards: 0 }), primary = await member('rs0', 'primary');
  const session = client.startSession();
  session.startTransaction();
  await c.updateOne({ _id: 0 }, { $set: { aborted: true } }, { session });
  const behindLock = c.updateOne({ _id: 0 }, { $inc: { n: 1 } });
  await running(primary, { op: 'update' });
  await stall(primary);

  await fails(client.db('admin').command({ commitTransaction: 1, ...LIMIT }, { session }), 50);
  assert.equal((await admin(primary, { serverStatus: 1 })).transactions.currentOpen, 0);
  await Promise.all([
    { insert: 'c', documents: [{}], writeConcern: { w: 1, wtimeout: 1 } },
    { findAndModify: 'c', remove: true },
    { aggregate: 'c', pipeline: [{ $out: 'd' }], cursor: {} },
    { createIndexes: 'c', indexes: [{ key: { a: 1 }, name: 'a' }] },
    { drop: 'c' },
    { createRole: 'r', roles: [], privileges: [] },
  ].map(command => fails(db.command({ ...command, ...LIMIT }), 50)));
  const killed = fails(c.deleteMany({}), 11601);
  await admin(primary, { killOp: 1, op: (await running(primary, { op: 'remove' })).opid });
  await killed;

  await admin(primary, { fsync: 1, lock: true });
  await admin(primary, { fsyncUnlock: 1 });
  for (const level of ['local', 'majority', 'snapshot']) assert.deepEqual(await c.find({}, { readConcern: { level } }).toArray(), [{ _id: 0 }]);
  await client.startSession().withTransaction(reader => ids(c, { session: reader }));

  const interrupted = fails(db.command({ insert: 'c', documents: [{}] }), 11602);
  await running(primary, { op: 'insert' });
  await admin(primary, { replSetStepDown: 60 });
  await Promise.all([interrupted, behindLock]);
  await c.insertOne({ _id: 1 }, { writeConcern: { w: 3 } });
  assert.deepEqual(await c.find().toArray(), [{ _id: 0, n: 1 }, { _id: 1 }]);
});

test('a secondary that restarts during a stall cannot load its metadata', async t => {
  const { cluster, connect, client, c, member } = await start(t, { shards: 1, members: 3, routers: 2 });
  const primary = await member('sh1', 'primary'), configPrimary = await member('cfg', 'primary'), daemons = await cluster.status();
  const [restarted, neighbour] = daemons.filter(({ set, state }) => set === 'sh1' && state === 'secondary');
  const { config } = await admin(primary, { replSetGetConfig: 1 });
  await admin(primary, { replSetReconfig: { ...config, version: config.version + 1, members: config.members.map(m => ({ ...m, tags: { host: m.host } })) } });
  const routers = daemons.filter(({ state }) => state === 'router').map(({ host }) => connect(`mongodb://${host}/`));
  const readOn = ({ host }, options) => ids(routers[0].db('app').collection('c'), { readPreference: { mode: 'secondary', tags: [{ host }] }, ...options });
  for (const secondary of [restarted, neighbour]) await readOn(secondary);
  const session = routers[0].startSession();
  await routers[0].db('admin').command({ balancerStop: 1 }, { session }); // the config servers' time is now ahead of the shard's

  await Promise.all([stall(primary), stall(configPrimary)]);
  const writes = Promise.all([c.insertOne({ _id: 1 }), client.db('fresh').collection('c').insertOne({})]);
  await cluster.restart(restarted.name);
  assert.deepEqual(await readOn(restarted, { readConcern: { level: 'available' } }), [0]);
  await fails(readOn(restarted, LIMIT), 50);
  assert.deepEqual(await readOn(neighbour, { session }), [0]);
  for (const daemon of [primary, routers[1]]) await admin(daemon, { flushRouterConfig: 1 });
  assert.deepEqual(await ids(routers[1].db('app').collection('c'), { readConcern: { level: 'majority' } }), [0]);
  assert.equal(await client.db('config').collection('databases').findOne({ _id: 'fresh' }), null);

  await cluster.continue();
  await writes;
  await until(async () => (await readOn(restarted)).length === 2);
});

const MIGRATION_POINTS = [3, 4, 5].map(step => `moveChunkHangAtStep${step}`), COMMIT_POINTS = ['hangBeforeSendingPrepare', 'hangBeforeWritingDecision'];
const endings = {
  'continue': cluster => cluster.continue(),
  'a step-down': (cluster, set) => cluster.stepDown(set).then(() => cluster.continue()),
  'a restart': (cluster, set) => cluster.restart(`${set}-primary`),
};

for (const [ending, end] of Object.entries(endings)) {
  test(`migrations and two-phase commits survive a stall that ends with ${ending}`, longOnly(), async t => {
    const { cluster, client, db, member } = await start(t, { shards: 2, members: ending === 'a step-down' ? 3 : 1, realistic: ending === 'continue' });

    async function stallAt(point, set, work) {
      const [coordinator, target] = [await member('sh1', 'primary'), await member(set, 'primary')];
      const held = await failPoint(coordinator, point), ended = work();
      await held.reached();
      await stall(target);
      await held.off();
      await within(500, ended);
      await end(cluster, set);
      await ended;
    }

    for (const set of ['sh1', 'sh2', 'cfg']) {
      const c = db.collection(set), move = _id => admin(client, { moveRange: c.namespace, min: { _id }, max: { _id: _id + 1 }, toShard: 'sh2' });
      await admin(client, { shardCollection: c.namespace, key: { _id: 1 } });
      await c.insertMany(range(4).map(_id => ({ _id, n: 0 })));
      for (const [i, point] of MIGRATION_POINTS.entries()) await stallAt(point, set, () => untilNoError(() => move(i + 1)));
      for (const point of COMMIT_POINTS) {
        await stallAt(point, set, () => client.startSession().withTransaction(async session => {
          for (const _id of range(4)) await c.updateOne({ _id }, { $inc: { n: 1 } }, { session });
        }));
      }
      assert.deepEqual(await c.find().sort({ _id: 1 }).toArray(), range(4).map(_id => ({ _id, n: COMMIT_POINTS.length })));
    }
    assert.deepEqual((await admin(client, { checkMetadataConsistency: 1 })).cursor.firstBatch, []);

    const primary = await member('sh1', 'primary');
    await stall(primary);
    const interrupted = assert.rejects(db.command({ drop: 'c' }));
    await running(primary, { 'command._shardsvrDropCollection': 'c' });
    await cluster.stop();
    await interrupted;
  });
}
