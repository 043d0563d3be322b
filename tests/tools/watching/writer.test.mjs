// The writer of `shardlet watch --write`: its placement, its waits and its verification.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { has } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { startWatch, watch, writerCollection } from '../../support/watching.mjs';
import { startWithoutLauncher } from '../../support/fault-commands.mjs';

async function start(t, options) {
  const started = await startWithoutLauncher(t, { shards: 2, ...options }), { cluster, uri } = started, member = set => cluster.sets[set].members[0];
  const storedOn = async shard => (await member(shard).client()).db((await writerCollection(cluster.client)).dbName).collection('writes');
  return {
    ...started, member, storedOn, args: ['--write', '--uri', uri],
    admin: command => cluster.client.db('admin').command(command),
    async receivesWrites(...shards) {
      for (const shard of shards) {
        const stored = await storedOn(shard), before = await stored.countDocuments();
        await until(async () => await stored.countDocuments() > before + 3, `writes on ${shard}`);
      }
    },
  };
}

const positive = n => n > 0;

async function summary(w) {
  const { code } = await w.stop();
  return { code, ...w.events('summary')[0] };
}

test('ten of twelve shards keep receiving writes, and the summary counts the writes on the others', async t => {
  const { args, member, storedOn, receivesWrites } = await start(t, { shards: 12 }), w = await watch(t, ...args), down = ['sh1', 'sh10'];
  await receivesWrites(...down);
  await (await storedOn('sh5')).deleteOne({});
  for (const shard of down) await member(shard).stop('SIGKILL');
  await w.event('writes', { waitingFor: down, perSecond: positive });
  await receivesWrites(...[2, 3, 4, 5, 6, 7, 8, 9, 11, 12].map(i => `sh${i}`));
  const result = await summary(w);
  has(result, { code: 1, verified: false, lost: 1, unverifiedShards: down });
  let stored = 0;
  for (const shard of down) {
    await member(shard).start();
    stored += await untilNoError(async () => (await storedOn(shard)).countDocuments());
  }
  // Each shard may also have stored an insert that it never acknowledged.
  assert.ok(result.unverified <= stored && result.unverified >= stored - down.length, `${stored} are stored. ${result.text}`);
});

test('the writer follows its ranges, uses a new shard, and lets shards drain', async t => {
  const { cluster, args, admin, member, receivesWrites } = await start(t), w = await watch(t, ...args), config = cluster.client.db('config');
  await admin({ balancerStop: 1 });
  const { namespace } = await writerCollection(cluster.client), { uuid } = await config.collection('collections').findOne({ _id: namespace });
  for (const { min, max, shard } of await config.collection('chunks').find({ uuid }).toArray())
    await admin({ moveRange: namespace, min, max, toShard: shard === 'sh1' ? 'sh2' : 'sh1', waitForDelete: true });
  const outage = async (shard, ...others) => {
    await member(shard).stop('SIGKILL');
    await w.event('writes', { waitingFor: [shard], perSecond: positive });
    await receivesWrites(...others);
    await member(shard).start();
  };
  await outage('sh2', 'sh1');
  await admin({ addShard: (await cluster.replicaSet('shardd', 'sh3', 1)).hosts });
  await w.event('migration', { to: 'sh3', ok: true });
  await outage('sh3', 'sh1', 'sh2');
  for (const shard of ['sh3', 'sh1']) await until(async () => (await admin({ removeShard: shard })).state === 'completed');
  await receivesWrites('sh2');
  has(await summary(w), { code: 0, lost: 0 });
});

test('the writer starts while the config servers and a shard are down', async t => {
  const { args, member, receivesWrites } = await start(t, { shards: 3 });
  for (const set of ['cfg', 'sh1']) await member(set).stop('SIGKILL');
  const w = startWatch(t, args);
  await w.event('writes', { waitingFor: ['config', 'sh1'], acknowledged: 0 });
  await member('cfg').start();
  await w.event('writes', { waitingFor: ['sh1'], perSecond: positive });
  await receivesWrites('sh2', 'sh3');
  await member('sh1').start();
  await w.event('migration', { to: 'sh1', ok: true });
  await receivesWrites('sh1');
  has(await summary(w), { code: 0, lost: 0 });
});

test('no shard is blamed for a fault of the router', async t => {
  const { cluster, args, run, receivesWrites } = await start(t), w = await watch(t, ...args), [router] = cluster.routers;
  const waits = reason => w.event('writes', { text: text => text.includes(reason) });
  const { names } = await run('cut mongos');
  await waits('is cut off the network');
  await run('join');
  await run('cut mongos --from sh1');
  await waits('cannot reach the primary of sh1');
  await receivesWrites('sh2');
  await run('join');
  await run('delay mongos 3s');
  await waits('delays its replies');
  await router.stop('SIGKILL');
  await waits('no router is available');
  await router.start();
  assert.equal((await w.stop()).code, 0);
  assert.deepEqual([[...new Set(w.events('writes').flatMap(e => e.waitingFor ?? []))], w.events('member'), w.events('outage')], [names, [], []]);
});

test('the writer leaves a router that is cut from a shard', async t => {
  const { cluster, run, receivesWrites } = await start(t, { routers: 2 }), [first, second] = cluster.routers;
  const w = await watch(t, '--write', '--uri', `mongodb://${first.hostPort}`);
  await run(`cut ${(await (await first.client()).db('admin').command({ shardletWatch: 1 })).router} --from sh1`);
  assert.match((await w.event('watch', { router: name => name.endsWith(second.port) })).text, /cannot reach the primary of sh1/);
  await receivesWrites('sh1', 'sh2');
  assert.equal((await w.stop()).code, 0);
});

test('a drop by another client is no loss, and hides no later loss', async t => {
  const { cluster, args } = await start(t), { client } = cluster;
  const first = await watch(t, ...args);
  await (await writerCollection(client)).drop();
  has(await summary(first), { code: 1, verified: false, lost: undefined });
  const second = await watch(t, ...args);
  await client.db((await writerCollection(client)).dbName).dropDatabase();
  await second.event('watch', { text: text => text.includes('Another client has dropped') });
  const writes = await writerCollection(client);
  await until(async () => await writes.countDocuments() > 20);
  await writes.deleteOne({ _id: 1 });
  const { lost, dropped } = await summary(second);
  assert.deepEqual([lost, dropped > 0], [1, true]);
});
