// Without a launcher, the daemons run `kill --for`, `pause --for` and `restart` themselves, and stay the same processes.
// tests/release/docs/compose/service.mjs tests this under Docker.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { bin, longOnly, quickToo } from '../../support/environment.mjs';
import { commandsOn, startWithoutLauncher, timesOut } from '../../support/fault-commands.mjs';
import { openPage } from '../../support/live-view.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { isRunning } from '../../support/outcome.mjs';
import { isListening, reservePorts } from '../../support/ports.mjs';
import { shardlet, work, write } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { status, watch } from '../../support/watching.mjs';
import { administer } from '../../support/wire.mjs';

const starts = d => fs.readFileSync(d.log, 'utf8').match(/"Build Info"/g).length;
const haltOf = d => untilNoError(async () => {
  const { halt } = await administer(d.hostPort, { _shardletFaults: 1 });
  return { ...halt, atMs: Number(halt.atMs), forMs: Number(halt.forMs) };
});

test('kill and pause end by themselves, by role and from a driver', quickToo(), async t => {
  const { cluster, run, rejects } = await startWithoutLauncher(t, { members: 3, waitsForElections: true });
  const c = cluster.client.db('shop').collection('c'), [router] = cluster.routers, primary = await cluster.primary('sh1');
  await c.insertOne({ _id: 1 });
  const killed = await run('kill sh1-primary --for 3s');
  assert.match(killed.text, /^sh1-\d was killed for 3 s\. /);
  assert.notEqual(killed.leads, killed.names[0]);
  await rejects(`kill ${killed.names[0]} --for 1s`, /does not respond/);
  await rejects('restart sh1', /is unreachable, so nothing was restarted/);
  const { atMs, ...halt } = await haltOf(primary);
  assert.deepEqual([halt, starts(primary), primary.exit], [{ fault: 'kill', forMs: 3000, ended: true }, 2, null]);
  assert.ok(Date.now() >= atMs + 3000);

  // The router is its own target, so it must reply first.
  const paused = await cluster.client.db('admin').command({ shardletFault: 'pause', what: 'mongos', for: '500ms' });
  assert.match(paused.text, /is paused for 0\.5 s$/);
  assert.deepEqual(await c.findOne(), { _id: 1 });
  assert.ok(Date.now() >= (await haltOf(router)).atMs + 500);
  await rejects('kill sh1-primary', /kill -KILL \d+.*With a time, such as --for 10s/s);
});

test('the observers know the timer of a kill or a pause, and offer no remedy', async t => {
  const { cluster, uri, run } = await startWithoutLauncher(t, { members: 3, waitsForElections: true }), w = await watch(t, '--uri', uri);
  const primary = await cluster.primary('sh1'), [first, second] = cluster.sets.sh1.members.filter(m => m !== primary);
  const timersAt = async (address, d) => (await status(t, ['--uri', address])).members.find(m => m.host === d.hostPort).timers?.map(timer => timer.fault);
  const { names: [name] } = await run(`kill ${first.hostPort} --for 60m`);
  await w.event('timer', { name, fault: 'kill' });
  assert.deepEqual(await timersAt(uri, first), ['kill']);
  assert.deepEqual(await timersAt(uri, cluster.routers[0]), undefined);

  // A member that is its own target leaves the timer with another daemon.
  await commandsOn(`mongodb://${second.hostPort}/`).run(`pause ${second.hostPort} --for 60m`);
  try {
    await w.event('timer', { fault: 'pause' });
    const { text } = await w.event('outage', { set: 'sh1' });
    assert.doesNotMatch(JSON.stringify([text, await status(t, ['--uri', uri])]), /Bring back|start it again/);
  } finally {
    await second.stop('SIGKILL');
  }
  // The member has died in its pause, so no timer will bring it back.
  await until(async () => await timersAt(uri, second) === undefined);
});

test('a paused or stopped member does not answer, and SIGTERM ends a killed one', async t => {
  const { cluster, run } = await startWithoutLauncher(t, {}), c = cluster.client.db('shop').collection('c'), [member] = cluster.sets.sh1.members;
  await c.insertOne({ _id: 1 });
  for (const fault of ['pause', 'kill --clean']) {
    await run(`${fault} sh1 --for 3s`);
    await until(() => timesOut(c).then(() => true, () => false), 'the fault');
    assert.deepEqual(await untilNoError(() => c.findOne()), { _id: 1 });
  }
  assert.deepEqual([(await haltOf(member)).fault, starts(member)], ['stop', 2]);
  await run('kill sh1 --for 60m');
  await member.stop();
});

test('a forked daemon keeps its process id, and --shutdown ends it while it is killed', async t => {
  const port = await reservePorts(), host = `127.0.0.1:${port}`, { run } = commandsOn(`mongodb://${host}/`), data = `${work}/forked`;
  const mongod = (...words) => execFileSync(`${bin}/shardd`, ['--dbpath', data, ...words], { encoding: 'utf8' });
  fs.mkdirSync(data);
  const pid = Number(/process: (\d+)/.exec(mongod('--port', port, '--replSet', 'rs', '--initiate', host, '--fork', '--logpath', `${data}.log`,
    '--setParameter', 'enableTestCommands=1'))[1]);
  t.after(() => isRunning(pid) && process.kill(pid, 'SIGKILL'));
  const untilPrimary = () => untilNoError(async () => (await administer(host, { hello: 1 })).isWritablePrimary);
  await untilPrimary();
  await run(`kill ${host} --for 100ms`);
  await until(async () => (await haltOf({ hostPort: host })).ended);
  assert.equal(Number((await administer(host, { _shardletFaults: 1 })).pid), pid);
  await untilPrimary();
  await run(`kill ${host} --for 60m`);
  await until(async () => !await isListening(port));
  await untilNoError(async () => mongod('--shutdown') === '');
  await until(() => !isRunning(pid));
});

test('a restart takes one daemon at a time, and its controller last', async t => {
  const { cluster, uri, run } = await startWithoutLauncher(t, { members: 3, routers: 2, waitsForElections: true }), client = new MongoClient(uri);
  t.after(() => client.close());
  const c = client.db('shop').collection('c');
  let running = true, written = 0;
  const writer = (async () => { for (; running; written++) await c.insertOne({}); })();
  const { names } = await run('restart').finally(() => { running = false; });
  await writer;
  assert.equal(await c.countDocuments(), written);
  assert.deepEqual(names.map(name => /^[a-z]+/.exec(name)?.[0]).slice(0, 4), ['cfg', 'sh', 'sh', 'sh']);
  assert.deepEqual(cluster.daemons.map(starts), cluster.daemons.map(() => 2));

  // A member can be the controller too.
  const primary = await cluster.primary('sh1');
  assert.equal((await commandsOn(`mongodb://${primary.hostPort}/`).run('restart sh1-primary')).restarting, true);
  assert.equal(starts(primary), 3);
});

test('with access control, only a user who may shut a daemon down can halt it', async t => {
  const keyFile = write('key', 'sharedsecret');
  fs.chmodSync(`${work}/${keyFile}`, 0o600);
  const cluster = await Cluster.start({ shards: 0, argv: ['--keyFile', `${work}/${keyFile}`, '--setParameter', 'enableTestCommands=1'] });
  t.after(() => cluster.stop());
  const uriOf = user => `mongodb://${user}:secret@${cluster.routers[0].hostPort}/`, root = new MongoClient(uriOf('root'));
  t.after(() => root.close());
  await cluster.client.db('admin').command({ createUser: 'root', pwd: 'secret', roles: ['root'] });
  await root.db('admin').command({ createRole: 'tester', privileges: [{ resource: { cluster: true }, actions: ['setParameter'] }], roles: [] });
  await root.db('admin').command({ createUser: 'tester', pwd: 'secret', roles: ['tester'] });
  for (const line of ['kill cfg --for 1s', 'pause cfg --for 1s', 'restart']) await commandsOn(uriOf('tester')).rejects(line, /not authorized/i);
  await assert.rejects(root.db('admin').command({ _shardletHalt: 'kill' }), { code: 13 });
  await commandsOn(uriOf('root')).run('restart');
  assert.deepEqual(cluster.daemons.map(starts), [2, 2]);
});

test('add-shard and remove-shard use the spare replica set of the compose file', async t => {
  const { cluster, uri } = await startWithoutLauncher(t, { argv: ['--setParameter', 'enableTestCommands=0'] });
  const admin = command => cluster.client.db('admin').command(command), c = cluster.client.db('shop').collection('c');
  const spare = await cluster.replicaSet('shardd', 'sh3', 1), [member] = spare.members;
  const run = (line, env = { SHARDLET_COMPOSE_SPARE_SHARD: `sh3/${member.hostPort}` }) => shardlet([...line.split(' '), '--uri', uri], env);
  await admin({ shardCollection: 'shop.c', key: { _id: 1 } });
  await c.insertMany([{ _id: -1 }, { _id: 1 }]);
  assert.match((await run('add-shard', {})).stderr, /sh\.addShard\(\)/);
  await member.stop();
  assert.match((await run('add-shard')).stderr, /sh3 is not running.*--profile sh3 up/s);
  await member.start();
  assert.match((await run('add-shard')).stdout, /^sh3 was added as .*shop\.c: .*The collection is balanced/s);
  assert.match((await run('add-shard')).stderr, /already a shard/);

  // sh1 keeps the orphans of this range for a quarter of an hour, unless remove-shard hurries their deletion.
  await admin({ moveRange: 'shop.c', min: { _id: 0 }, toShard: 'sh3' });
  await admin({ enableSharding: 'other', primaryShard: 'sh3' });
  assert.match((await run('remove-shard sh9')).stderr, /sh9/);
  assert.match((await run('remove-shard sh3')).stdout, /^sh3 is draining.*\nsh3 was removed/s);
  assert.deepEqual([(await admin({ listShards: 1 })).shards.map(s => s._id), await c.countDocuments()], [['sh1'], 2]);
});

test('the demonstration of a restarted secondary needs no launcher', longOnly(), async t => {
  const { cluster } = await startWithoutLauncher(t, { members: 3, waitsForElections: true }), page = await openPage(t, cluster.routers[0].port);
  await page.demo('sample');
  assert.equal((await page.demo('secondary')).state, 'ended');
  assert.match(page.events.map(e => e.text).join(' '), /was stalled.*running secondary \S+ succeeded.*restarted secondary \S+ failed.*lacks the routing metadata/);
  await cluster.client.db('live_view').collection('orders').updateMany({}, { $set: { repaired: true } }, { writeConcern: { w: 3 } });
});
