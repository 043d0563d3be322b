// `status`, `watch` and the page name each lasting problem alike, and its remedy works as it is pasted.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { MaxKey, MinKey, MongoClient } from 'mongodb';
import { certificate, file } from '../../acceptance/auth/fixtures.mjs';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly } from '../../support/environment.mjs';
import { assertFormat } from '../../support/formats.mjs';
import { openPage } from '../../support/live-view.mjs';
import { killProcess } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, work } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { shardlet, startWatch } from '../../support/watching.mjs';
import { paste, startAt } from './pasting.mjs';

async function problemsOf(t, { args, env }, type = 'ObservedStatus') {
  const { lines: [json] } = await shardlet(t, ['status', '--json', ...args], env).ended;
  return assertFormat(type, JSON.parse(json)).problems ?? [];
}

const problem = (t, site, kind, type) => until(async () => (await problemsOf(t, site, type)).find(p => p.kind === kind), `the problem ${kind}`);
const noProblem = (t, site, type) => until(async () => !(await problemsOf(t, site, type)).length, 'the end of all problems');
const removed = ({ admin }, shard) => until(async () => (await admin.command({ removeShard: shard })).state === 'completed', `the removal of ${shard}`);

/** Shards a collection of 60 documents on sh1, and returns a function that moves a range. */
async function fill({ admin, client }, name = 'c') {
  await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });
  await admin.command({ shardCollection: `app.${name}`, key: { _id: 1 } });
  await client.db('app').collection(name).insertMany(Array.from({ length: 60 }, (_, _id) => ({ _id, n: _id })));
  return (min, max, toShard) => admin.command({ moveRange: `app.${name}`, min: { _id: min }, max: { _id: max }, toShard });
}

const hour = n => `${String((new Date().getHours() + n) % 24).padStart(2, '0')}:00`;
const rangeDeletions = async ({ cluster }, shard) => (await (await cluster.primary(shard)).client()).db('config').collection('rangeDeletions');

test('a drain ends the delay of the orphans in its way, and of no others', async t => {
  const site = await startAt(t, 'compose', { shards: 3 }), move = await fill(site), watch = startWatch(t, [], site.env);
  await watch.event('cluster');
  await move(0, 10, 'sh3');
  await move(30, 60, 'sh2'); // sh1 is now the smallest shard
  await removed(site, 'sh3');
  assert.equal(await (await rangeDeletions(site, 'sh1')).countDocuments(), 1);
  assert.equal(await site.client.db('config').collection('chunks').countDocuments({ shard: 'sh1', min: { _id: 0 } }), 1);
  await removed(site, 'sh2');
  assert.equal(await site.client.db('app').collection('c').countDocuments(), 60);
  assert.deepEqual(watch.events('problem'), []);
});

test('orphans that a secondary reads block only their own range', async t => {
  const site = await startAt(t, 'compose', { members: 2 }), move = await fill(site), c = site.client.db('app').collection('c');
  const page = await openPage(t, site.router.port), watch = startWatch(t, [], site.env);
  await move(40, 50, 'sh2');
  await c.updateOne({ _id: 0 }, { $set: { n: -1 } }, { writeConcern: { w: 2 } });
  const cursor = c.find({}, { readPreference: 'secondary', batchSize: 1, hint: '_id_' });
  await cursor.next();
  await move(0, 10, 'sh2');
  await site.admin.command({ removeShard: 'sh2' });

  const found = await problem(t, site, 'orphans');
  assert.match(found.text, /^The drain of sh2 is waiting, because sh1 cannot receive app\.c .*_id: 0 .* until \d\d:\d\d:\d\d/);
  assert.equal((await site.admin.command({ removeShard: 'sh2' })).remaining.chunks, 1);
  const event = assertFormat('WatchEvent', await watch.event('problem', { kind: 'orphans', lasts: true }));
  const shown = (await page.event('problems', e => e.problems.length)).problems[0];
  for (const other of [event, shown]) assert.deepEqual([other.summary, other.commands], [found.summary, found.commands]);
  assert.ok((await expectExit(0, ['status'], site.env)).includes(`${found.summary} sh1 keeps`));

  await paste(found.commands[0], site.env);
  await removed(site, 'sh2');
  await watch.event('problem', { kind: 'orphans', lasts: false });
});

test('the first round that finds a drain blocked reports it', async t => {
  const site = await startAt(t, 'manual'), { admin, cluster } = site, move = await fill(site);
  const rounds = async () => (await admin.command({ balancerStatus: 1 })).numBalancerRounds;
  await move(0, 10, 'sh2');
  await admin.command({ balancerStop: 1 });
  await admin.command({ removeShard: 'sh2' });
  const before = await rounds();
  await until(async () => await rounds() >= before + 2);
  const { balancerObstacles } = await (await cluster.sets.cfg.members[0].client()).db('admin').command({ _shardletFaults: 1 });
  assert.deepEqual(balancerObstacles?.map(row => row.kind), ['balancer stopped']);
});

test('a balancer that has started is no longer reported as stopped while it waits for a shard', async t => {
  const site = await startAt(t, 'manual'), { admin, client, cluster } = site, move = await fill(site);
  await move(0, 10, 'sh2');
  await admin.command({ balancerStop: 1 });
  await admin.command({ removeShard: 'sh2' });
  await problem(t, site, 'balancer stopped');
  await cluster.sets.sh2.members[0].stop('SIGKILL');
  await admin.command({ balancerStart: 1 });
  await until(async () => (await problemsOf(t, site)).every(p => p.kind !== 'balancer stopped'));
  assert.equal(await client.db('config').collection('actionlog').countDocuments({ 'details.errorOccurred': true }), 0, 'the round has not given up yet');
});

// A shell would run the commands in this name.
const HOSTILE = 'c"\'`exit 7`\\ !é';

for (const place of ['compose', 'kubernetes', 'manual']) {
  test(`each obstacle of a drain has a working remedy: ${place}`, longOnly(place !== 'compose'), async t => {
    const site = await startAt(t, place), { admin, client } = site, move = await fill(site, HOSTILE), ns = `app.${HOSTILE}`, config = client.db('config');
    await admin.command({ balancerStop: 1 });
    await move(0, 10, 'sh2');
    await admin.command({ enableSharding: 'other', primaryShard: 'sh2' });
    await client.db('app').collection('plain').insertOne({});
    await admin.command({ moveCollection: 'app.plain', toShard: 'sh2' });
    await config.collection('chunks').updateOne({ min: { _id: 0 } }, { $set: { jumbo: true } });
    await admin.command({ removeShard: 'sh2' });
    await admin.command({ addShardToZone: 'sh2', zone: 'east' });
    await admin.command({ updateZoneKeyRange: ns, min: { _id: 0 }, max: { _id: 10 }, zone: 'east' });
    await config.collection('collections').updateOne({ _id: ns }, { $set: { noBalance: true } });
    await admin.command({ setAllowMigrations: ns, allowMigrations: false });
    await config.collection('settings').updateOne({ _id: 'balancer' }, { $set: { activeWindow: { start: hour(3), stop: hour(4) } } });

    for (const kind of ['balancer stopped', 'balancer window', 'balancing disabled', 'migrations disabled', 'jumbo', 'zone', 'unsharded collection', 'primary shard', 'drained']) {
      const { set, commands: [command] } = await problem(t, site, kind);
      assert.equal(set, 'sh2');
      assert.match(command, { compose: /^docker compose run --rm shell --eval/, kubernetes: /^kubectl -n demo run/, manual: /^mongosh --host/ }[place]);
      await paste(command, site.env);
    }
    assert.deepEqual((await admin.command({ listShards: 1 })).shards.map(shard => shard._id), ['sh1']);
    assert.equal(await client.db('app').collection(HOSTILE).countDocuments(), 60);
    await noProblem(t, site);
  });
}

test('a migration that keeps failing is named, and it does not stop the others', async t => {
  const site = await startAt(t, 'manual'), { admin, cluster } = site, [moveBad, moveGood] = [await fill(site, 'bad'), await fill(site, 'good')];
  for (const move of [moveBad, moveGood]) await move(0, 10, 'sh2');
  await (await cluster.sets.sh2.members[0].client()).db('app').collection('bad').createIndex({ n: 1 });
  await admin.command({ removeShard: 'sh2' });
  const found = await problem(t, site, 'failing migration');
  assert.match(found.text, /migrations of app\.bad from sh2 have failed\. sh1 lacks the index n_1\./);
  await until(async () => (await admin.command({ removeShard: 'sh2' })).remaining.chunks === 1);
  await paste(found.commands[0]);
  await removed(site, 'sh2');
  await noProblem(t, site);
});

test('the balancer names the orphans that keep a range out of its zone', async t => {
  const site = await startAt(t, 'manual'), { admin } = site, move = await fill(site);
  await admin.command({ addShardToZone: 'sh1', zone: 'east' });
  await move(0, 10, 'sh2');
  await admin.command({ updateZoneKeyRange: 'app.c', min: { _id: new MinKey() }, max: { _id: new MaxKey() }, zone: 'east' });
  const found = await problem(t, site, 'orphans');
  assert.match(found.text, /^The balancer is waiting/);
  await paste(found.commands[0]);
  await until(async () => (await admin.command({ balancerCollectionStatus: 'app.c' })).balancerCompliant);
  await noProblem(t, site);
});

test('the balancer names a jumbo chunk outside its zone, and a shard that makes its rounds fail', longOnly(), async t => {
  const site = await startAt(t, 'manual'), { admin, client } = site;
  await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'app.c', key: { k: 1 } });
  await admin.command({ configureCollectionBalancing: 'app.c', chunkSize: 1 });
  await client.db('app').collection('c').insertMany(Array.from({ length: 250 }, () => ({ k: 1, text: 'x'.repeat(10000) })));
  await admin.command({ addShardToZone: 'sh2', zone: 'east' });
  await admin.command({ updateZoneKeyRange: 'app.c', min: { k: 1 }, max: { k: 2 }, zone: 'east' });
  assert.match((await problem(t, site, 'jumbo')).text, /from sh1 to the zone east/);
  await client.db('app').collection('c').createIndex({ k: 1, _id: 1 });
  await admin.command({ refineCollectionShardKey: 'app.c', key: { k: 1, _id: 1 } });
  await noProblem(t, site);
  const [member] = site.cluster.sets.sh2.members;
  await member.stop('SIGKILL');
  assert.match((await problem(t, site, 'failing round')).text, /from shard sh2/);
  await member.start();
  await noProblem(t, site);
});

test('a set whose majority was emptied needs a forced configuration', async t => {
  const site = await startAt(t, 'compose', { shards: 1, members: 3 }), c = site.client.db('app').collection('c'), [, second, third] = site.cluster.sets.sh1.members;
  await c.insertOne({}, { writeConcern: { w: 3 } });
  await Promise.all([second, third].map(member => member.stop('SIGKILL')));
  for (const member of [second, third]) fs.rmSync(member.data, { recursive: true });
  await second.launch();
  assert.deepEqual((await problem(t, site, 'emptied member')).commands, []); // the third member may still have newer writes
  await third.launch();
  const found = await problem(t, site, 'lost majority');
  assert.match((await expectExit(1, ['status'], site.env)), /sh1-2 and sh1-3 have no data and cannot vote/);
  await paste(found.commands[0], site.env);
  assert.equal(await untilNoError(() => c.countDocuments()), 1);
  await c.insertOne({}, { writeConcern: { w: 3 } });
  await noProblem(t, site);
});

test('a shard that has lost all its data does not belong to the cluster', async t => {
  const site = await startAt(t, 'manual', { shards: 1 }), [member] = site.cluster.sets.sh1.members, backup = `${member.data}-backup`;
  await fill(site);
  await member.stop();
  fs.renameSync(member.data, backup);
  await member.launch();
  const found = await problem(t, site, 'mismatched');
  assert.deepEqual([found.set, found.summary, found.commands], ['sh1', 'sh1 has no primary that belongs to the cluster.', []]);
  await member.stop();
  fs.rmSync(member.data, { recursive: true });
  fs.renameSync(backup, member.data);
  await member.start();
  await noProblem(t, site);
});

test('a mixed mode names the daemons that differ', async t => {
  const site = await startAt(t, 'compose', { shards: 1 });
  const odd = await site.cluster.replicaSet('shardd', 'sh3', 1, { argv: ['--setParameter', 'realisticFailures=true'] });
  await site.admin.command({ addShard: odd.hosts });
  const found = await problem(t, site, 'mixed mode');
  assert.deepEqual([found.summary, found.commands], ['sh3 runs in realistic mode, but the other daemons run in default mode.', ['docker compose --profile sh3 up -d --wait']]);
});

test('the remedies work with a login and TLS, and they leave the end of a drain to remove-shard', async t => {
  certificate('ca', '/CN=authority');
  certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1' });
  const files = { tlsCAFile: file('ca.crt'), tlsCertificateKeyFile: file('server.pem') }, data = path.join(work, "it's $HOME");
  const env = { MONGO_INITDB_ROOT_USERNAME: 'ann', MONGO_INITDB_ROOT_PASSWORD: 'secret', SHARDLET_CLUSTER: data };
  const security = ['--auth', '--tlsMode=requireTLS', ...Object.entries(files).map(([name, absolute]) => `--${name}=${path.relative(work, absolute)}`)];
  const { uri } = JSON.parse(await expectExit(0, ['up', '--data', data, '--detach', '--json', '--with', process.pid, '--port', await reservePorts(4), ...security], env));
  const client = new MongoClient(uri, { ...files, auth: { username: 'ann', password: 'secret' } }), admin = client.db('admin'), local = { args: ['--data', data] };
  t.after(() => client.close().finally(() => expectExit(0, ['down', '--data', data])));
  const move = await fill({ admin, client }), watch = startWatch(t, local.args, env);
  async function remedy(kind) {
    const found = await problem(t, local, kind, 'Status');
    assert.deepEqual((await watch.event('problem', { kind, lasts: true })).commands, found.commands);
    for (const secret of ['secret', fs.readFileSync(path.join(data, 'cluster.key'), 'utf8')]) assert.ok(!JSON.stringify(found).includes(secret));
    return found.commands[0];
  }

  await admin.command({ addShardToZone: 'sh1', zone: 'east' });
  await move(0, 10, 'sh2');
  await admin.command({ updateZoneKeyRange: 'app.c', min: { _id: 0 }, max: { _id: 10 }, zone: 'east' });
  await paste(await remedy('orphans'), env); // This command goes to a shard, which does not know the user.
  await until(async () => (await admin.command({ balancerCollectionStatus: 'app.c' })).balancerCompliant);

  await admin.command({ balancerStop: 1 });
  await admin.command({ addShardToZone: 'sh2', zone: 'east' });
  await admin.command({ removeShard: 'sh1' });
  const finish = await remedy('primary shard');
  assert.equal(finish, `shardlet remove-shard sh1 --port ${new URL(uri).port}`); // The path would need quotes.
  await paste(`echo secret | ${await remedy('balancer stopped')}`, env);
  assert.match(await paste(finish, env), /sh1 was removed/);
});

test('a client sees the lost majority of a plain set, although the emptied members reject its login', longOnly(), async t => {
  const data = path.join(work, 'plain'), port = await reservePorts(3), env = { MONGO_INITDB_ROOT_USERNAME: 'ann', MONGO_INITDB_ROOT_PASSWORD: 'secret' };
  const run = (...words) => expectExit(0, [...words, '--data', data], env), site = { args: ['--uri', `mongodb://ann:secret@127.0.0.1:${port}/`] };
  await run('up', '--detach', '--with', process.pid, '--port', port, '--shards', 0, '--members', 3, '--auth');
  t.after(() => run('down'));
  const members = async () => JSON.parse((await shardlet(t, ['status', '--json', '--data', data]).ended).lines[0]).members;
  await until(async () => (await members()).every(m => /primary|secondary/.test(m.state)));
  for (const name of ['rs0-2', 'rs0-3']) await run('kill', name);
  for (const name of ['rs0-2', 'rs0-3']) fs.rmSync(path.join(data, name), { recursive: true });
  await run('revive');
  await paste(`echo secret | ${(await problem(t, site, 'lost majority')).commands[0]}`, env);
  await until(async () => (await members()).filter(m => m.state === 'secondary').length === 2);
  await noProblem(t, site);
});

test('remove-shard points to status when the drain does not advance', longOnly(), async t => {
  const cluster = await launchCluster(), client = new MongoClient(cluster.uri);
  t.after(() => client.close().finally(() => cluster.stop()));
  await fill({ admin: client.db('admin'), client });
  await client.db('config').collection('settings').updateOne({ _id: 'balancer' }, { $set: { activeWindow: { start: hour(3), stop: hour(4) } } }, { upsert: true });
  await shardlet(t, ['remove-shard', 'sh1', '--data', cluster.data]).line(line => line.includes(`'shardlet status --data ${cluster.data}' names it`));
  await problem(t, { args: ['--data', cluster.data] }, 'balancer window', 'Status');
});

test('the launcher and its router name a daemon that has died', async t => {
  const cluster = await launchCluster({ shards: 1 });
  t.after(() => cluster.stop());
  const { data } = cluster, members = await cluster.status(), local = { args: ['--data', data] };
  killProcess(members.find(member => member.name === 'sh1').pid);
  const found = await problem(t, local, 'died', 'Status');
  assert.deepEqual(await problem(t, { args: ['--uri', cluster.uri] }, 'died'), found);
  await paste(found.commands[0], { SHARDLET_CLUSTER: data });
  await noProblem(t, local, 'Status');
});

test('the page names a cut within a set, and status names a removed member that has died', async t => {
  const cluster = await launchCluster({ members: 3 });
  t.after(() => cluster.stop());
  const local = { args: ['--data', cluster.data] }, page = await openPage(t, cluster.port), members = await cluster.status();
  const { name } = members.find(m => m.set === 'sh1' && m.state === 'secondary');
  await expectExit(0, ['cut', name, '--from', 'sh1', ...local.args]);
  await page.event('claims', ({ now }) => now.length === 1 && now[0].values.name === name && now[0].values.peers.length === 2);
  await cluster.removeShard('sh2');
  killProcess(members.find(m => m.name === 'sh2-1').pid);
  const found = await problem(t, local, 'died', 'Status');
  assert.match(found.text, /^sh2-1 has died unexpectedly\. It no longer belongs to the cluster/);
  await paste(found.commands[0], { SHARDLET_CLUSTER: cluster.data });
  await expectExit(0, ['status', ...local.args]);
});
