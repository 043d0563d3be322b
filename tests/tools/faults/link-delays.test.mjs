// Delays between daemons, with and without a launcher. A busy machine only adds time, so the tests assert lower bounds.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { commandsOn, startWithoutLauncher } from '../../support/fault-commands.mjs';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { administer } from '../../support/wire.mjs';

const faultsOf = host => administer(host, { _shardletFaults: 1 });
/** Returns the round trips from a daemon to its distant peers, by their ids. */
const linksOf = async host => Object.fromEntries(((await faultsOf(host)).delayedLinks ?? []).map(({ peer, ms }) => [peer, Number(ms)]));
const hasLinks = (host, expected) => untilNoError(async () => assert.deepEqual(await linksOf(host), expected) ?? true);

async function takesAtLeast(ms, operation) {
  const start = performance.now();
  await operation();
  assert.ok(performance.now() - start >= ms, `${operation} took less than ${ms} ms`);
}

async function startRegions(t, options) {
  const started = await startForFaults({ members: 3, regions: ['us', 'eu', 'ap'], ...options });
  t.after(() => started.stop());
  return { ...started, daemons: await started.cluster.status() };
}

test('the longest delay of a link applies to its replication, and each delay ends by itself', quickToo(), async t => {
  const { cluster, connect, shardlet, daemons } = await startRegions(t, { shards: 0 });
  const [us, eu, ap] = daemons.map(d => d.host), items = connect(cluster.uri).db('shop').collection('items');
  await items.insertOne({});
  assert.match((await shardlet('delay', 'region:us', '60ms')).text,
    /^The links between region:us and the other daemons have a round trip of 60 ms\. Without --rollbacks, even a write with w: 1 waits/);
  assert.deepEqual(await linksOf(eu), { [us]: 60 });
  await takesAtLeast(60, () => items.insertOne({}));

  await cluster.delay('region:eu', '120ms');
  assert.deepEqual(await linksOf(us), { [eu]: 120, [ap]: 60 });
  await takesAtLeast(120, () => items.insertOne({}, { writeConcern: { w: 3 } }));
  assert.match((await cluster.delay('region:eu', 0)).text, /has ended\. Another delay of up to 60 ms applies to 1 of these 2 links/);
  assert.deepEqual(await linksOf(us), { [eu]: 60, [ap]: 60 });

  await cluster.delay('rs0-2', 90, { from: 'rs0-3', for: 200 });
  await hasLinks(eu, { [us]: 60 });
  assert.equal((await shardlet('delay', '0')).code, 0);
  for (const host of [us, eu, ap]) assert.equal((await faultsOf(host)).linkDelays, undefined);
});

test('a delay outlasts restarts and pauses, and follows a changed tag and a new shard', async t => {
  const { cluster, member, daemons } = await startRegions(t, { shards: 1, routers: 2 });
  const hostOf = name => daemons.find(d => d.name === name).host;
  const distantFrom = async region => Object.fromEntries((await cluster.status()).filter(d => d.region !== region).map(d => [d.host, 20]));
  await cluster.pause('sh1-3');
  await cluster.kill('mongos-2');
  await cluster.delay('region:us', 20, { from: ['region:eu', 'region:ap'] });
  await cluster.delay('region:eu', 20);
  await cluster.revive();
  assert.deepEqual(await linksOf(hostOf('mongos-2')), await distantFrom('eu'));
  await cluster.continue();
  await hasLinks(hostOf('sh1-3'), await distantFrom('ap'));

  const admin = (await member('sh1', 'primary')).db('admin'), { config } = await admin.command({ replSetGetConfig: 1 });
  config.version++;
  config.members[2].tags.region = 'us';
  await admin.command({ replSetReconfig: config });
  await until(async () => (await cluster.status()).find(d => d.name === 'sh1-3').region === 'us');
  await cluster.addShard();
  const expected = await distantFrom('us');
  for (const { host, region } of await cluster.status()) if (region === 'us') await hasLinks(host, expected);
});

test('without a launcher, the daemons tell each other of a delay and of its end', async t => {
  const { cluster, run, rejects } = await startWithoutLauncher(t, { members: 3, routers: 2 });
  const [first, second] = cluster.routers, [primary, restarted, paused] = cluster.sets.sh1.members;
  const items = cluster.client.db('shop').collection('items');
  await items.insertOne({ _id: 1 });
  await run('delay mongos 80ms --from sh1');
  await takesAtLeast(80, () => items.findOne({ _id: 1 }));
  const routers = await linksOf(primary.port);
  assert.deepEqual(Object.values(routers), [80, 80]);

  // The first router was the controller.
  await Promise.all([first.stop('SIGKILL'), restarted.stop('SIGKILL')]);
  await restarted.start();
  await hasLinks(restarted.port, routers);
  paused.signal('SIGSTOP');
  await commandsOn(`mongodb://${second.hostPort}/`).run('delay sh1 0');
  paused.signal('SIGCONT');
  await first.start();
  for (const daemon of [paused, primary, first]) await hasLinks(daemon.port, {});

  await rejects('delay sh1 5ms --from clients', /takes daemons or a region/);
  await rejects('delay sh1 5ms --from cfg --jitter 1ms', /applies only to replies/);
  await rejects('delay cfg 5ms --from cfg', /no links within cfg/);
  await rejects('delay sh1 5ms --from nothing', /there is no 'nothing'/);
});

test('large requests and replies keep their order and their bytes while the delay changes', async t => {
  const { cluster, run } = await startWithoutLauncher(t, { members: 3 });
  const items = cluster.client.db('shop').collection('items'), documents = range(40).map(_id => ({ _id, text: randomBytes(500000).toString('hex') }));
  await run('delay sh1 200ms --from mongos --from sh1');
  const copying = items.insertMany(documents, { writeConcern: { w: 3 } }).then(() => items.find().sort({ _id: 1 }).toArray());
  for (const time of ['5ms', '300ms', '0', '100ms']) await run(`delay sh1 ${time} --from mongos --from sh1`);
  assert.deepEqual(await copying, documents);
});

test('ending a long delay releases the messages that wait', async t => {
  const { cluster, run } = await startWithoutLauncher(t), items = cluster.client.db('shop').collection('items');
  await items.insertOne({ _id: 1 });
  await run('delay mongos 60m --from sh1');
  await assert.rejects(items.findOne({}, { maxTimeMS: 200 }), { code: 50 });
  const waiting = items.findOne();
  await run('delay 0');
  assert.deepEqual(await waiting, { _id: 1 });
});
