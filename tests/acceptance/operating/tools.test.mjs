// What Compass, mongodb_exporter and mongotop ask, and the fields that they read of it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { has, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member, sharded } = await start();
const c = await sharded('seen', range(200).map(_id => ({ _id }))), shard = await member('sh1'), cfg = await member('cfg');

async function answers(client, command, paths) {
  const reply = await client.db('admin').command(command);
  for (const path of paths) assert.notEqual(path.split('/').reduce((doc, name) => doc?.[name], reply), undefined, `${Object.keys(command)}: ${path}`);
}

test('of every daemon', async () => {
  const status = ['asserts/user', 'connections/available', 'extra_info/page_faults', 'globalLock/activeClients/readers', 'mem/resident', 'metrics/cursor/open/total',
    'network/bytesIn', 'opLatencies/transactions/ops', 'opcounters/query', 'transactions/currentOpen'];
  for (const client of [router, shard, cfg]) {
    await answers(client, { getDiagnosticData: '1' }, ['data/router/connPoolStats/totalInUse', ...status.map(path => `data/common/serverStatus/${path}`)]);
    await answers(client, { getCmdLineOpts: '1' }, ['parsed/net/port', `parsed/sharding/${client === router ? 'configDB' : 'clusterRole'}`]);
    await answers(client, { getParameter: 1, featureCompatibilityVersion: 1 }, ['featureCompatibilityVersion/version']);
    await answers(client, { connectionStatus: 1, showPrivileges: true }, ['authInfo/authenticatedUserPrivileges']);
    await answers(client, { hostInfo: 1 }, ['system/numCores', 'system/memLimitMB', 'extra/kernelVersion', 'extra/cpuFrequencyMHz', 'extra/maxOpenFiles']);
    await answers(client, { currentOp: true, active: true, microsecs_running: { $gte: 0 } }, ['inprog/0/opid']);
    for (const { name } of (await client.db('admin').command({ listDatabases: 1, nameOnly: true })).databases) {
      const db = client.db(name);
      has(await db.command({ dbStats: 1, scale: 1, freeStorage: 1 }), { db: name });
      assert.equal(await db.collection('system.profile').countDocuments({ ts: { $gte: new Date(0) } }), 0);
      for (const one of await db.collections()) {
        has(await one.aggregate([{ $collStats: { latencyStats: { histograms: false }, storageStats: { scale: 1 } } }]).next(), { ns: one.namespace });
        await one.aggregate([{ $indexStats: {} }]).toArray();
      }
    }
  }
  has(await admin.command({ balancerStatus: '1' }), { mode: 'off' });
});

test('of a member', async () => {
  await answers(shard, { getDiagnosticData: '1' }, ['data/shard/replSetGetStatus/myState', 'data/shard/local.oplog.rs.stats/maxSize', 'data/common/serverStatus/storageEngine/name']);
  await answers(shard, { replSetGetConfig: '1' }, ['config/members/0/host']);
  await answers(shard, { replSetGetStatus: '1' }, ['members/0/optimeDate']);
  await answers(shard, { top: '1' }, ['totals/seen.c/writeLock/time']);
  for (const $natural of [1, -1]) assert((await shard.db('local').collection('oplog.rs').findOne({}, { sort: { $natural } })).ts);
});

test('$collStats counts scans, and latencies by size', async () => {
  const stats = () => c.aggregate([{ $collStats: { queryExecStats: {}, latencyStats: { histograms: true } } }, { $match: { shard: 'sh1' } }]).next();
  const before = (await stats()).queryExecStats.collectionScans.total;
  for (const filter of [{ _id: 1 }, { a: 1 }, { b: 1 }]) await c.findOne(filter);
  const { queryExecStats, latencyStats: { reads } } = await stats();
  has(queryExecStats.collectionScans, { total: before + 2, nonTailable: before + 2 });
  assert.equal(reads.histogram.reduce((sum, bucket) => sum + bucket.count, 0), reads.ops);
});

test('an idle transaction is found by its application', () => router.withSession(session => session.withTransaction(async () => {
  await c.updateOne({ _id: 1 }, { $set: { held: true } }, { session });
  for (const localOps of [false, true])
    assert.equal((await admin.aggregate([{ $currentOp: { localOps } }, { $match: { type: 'idleSession', appName: 'shop' } }]).toArray()).length, 1);
})));

test('writes that were sent again are counted', () => shard.withSession(async session => {
  const insert = { insert: 'twice', documents: [{ _id: 1 }, { _id: 2 }], txnNumber: 1n };
  for (let i = 0; i < 2; i++) await shard.db('seen').command(insert, { session });
  has((await shard.db('admin').command({ serverStatus: 1 })).transactions, { retriedCommandsCount: 1, retriedStatementsCount: 2 });
}));

test('commandHelp tells of a command and does not give it', async () => {
  for (const client of [router, shard]) assert.match((await client.db('seen').command({ drop: 'c', help: true })).help, /^help for: drop /);
  assert.ok(await c.findOne({ _id: 1 }));
});

test('every help line of listCommands is a sentence', quickToo(), async () => {
  for (const client of [router, shard, cfg]) {
    const { commands } = await client.db('admin').command({ listCommands: 1 });
    for (const [name, { help }] of Object.entries(commands)) assert.match(help, /^[A-Z].*\.$/, name);
  }
});

test('every collection that is listed can be asked for its indexes', async () => {
  await shard.db('profiled').createCollection('system.profile', { capped: true, size: 10000 });
  for (const db of [shard.db('profiled'), shard.db('local')]) {
    for (const listed of await db.collections()) await listed.indexes();
  }
  assert.deepEqual(await shard.db('profiled').collection('system.profile').indexes(), []);
});
