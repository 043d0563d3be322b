// Resizing a launcher's cluster: its shards, its members and its routers.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { isRunning, killProcess, newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { expectExit, program, read, shardlet, start, work } from '../../support/program.mjs';

const owned = ['--with', String(process.pid)];
const run = (data, ...words) => expectExit(0, [...words, '--data', data]);
const up = async (data, ...words) => JSON.parse(await run(data, 'up', '--detach', '--json', ...owned, ...words));
const named = (members, name) => members.find(m => m.name === name);

async function withClient({ uri }, action) {
  const client = new MongoClient(uri);
  return action(client.db('admin'), client.db('app').collection('c')).finally(() => client.close());
}

async function load(admin, c) {
  await admin.command({ shardCollection: 'app.c', key: { _id: 'hashed' } });
  await c.insertMany(Array.from({ length: 400 }, (_, _id) => ({ _id, text: 'x'.repeat(10000) })));
}

test('add-shard and remove-shard explain themselves, and up skips a removed shard', async t => {
  const cluster = await up('shards', '--shards', '1', '--routers', '2', '--port', await reservePorts(6) + 1);
  t.after(() => run('shards', 'down'));
  await withClient(cluster, async (admin, c) => {
    const configure = options => admin.command({ configureCollectionBalancing: 'app.c', ...options });
    await load(admin, c);
    assert.match(await run('shards', 'add-shard'), /app\.c: The collection is balanced.* 3\.8 MiB.* 384 MiB.*--chunkSize/s);
    await until(async () => (await admin.command({ removeShard: 'sh2' })).state === 'completed');
    await configure({ chunkSize: 1 });
    await admin.command({ balancerStop: 1 }); // the balancer could otherwise finish before add-shard asks it
    assert.match(await run('shards', 'add-shard'), /app\.c: The balancer is stopped.* will migrate the chunk .* from sh1 to sh3/);
    await admin.command({ balancerStart: 1 });
    await until(async () => (await admin.command({ balancerCollectionStatus: 'app.c' })).balancerCompliant);
    await configure({ enableBalancing: false });
    assert.match((await shardlet(['remove-shard', 'sh3', '--data', 'shards'])).stderr, /app\.c cannot leave sh3.*sh\.enableBalancing/);
    await configure({ enableBalancing: true });
    await run('shards', 'remove-shard', 'sh3');
  });
  await run('shards', 'down');
  fs.writeFileSync(path.join(work, 'shards/sh1.removed'), ''); // as if it had been added again before a crash
  const again = await up('shards', '--shards', '1');
  assert.equal(again.uri, cluster.uri);
  assert.deepEqual(again.members.filter(m => m.state === 'removed').map(m => [m.name, m.pid]), [['sh2', 0], ['sh3', 0]]);
  assert.equal(await withClient(again, (_, c) => c.countDocuments()), 400);
  assert.doesNotMatch(await run('shards', 'revive'), /runs again/);
  assert.match(await run('shards', 'revive', 'sh3'), /sh3 runs again/);
});

test('add-shard names jumbo chunks, and remove-shard names the collection of a zone', async t => {
  const cluster = await up('jumbo', '--chunkSize', '1', '--port', await reservePorts(5));
  const client = new MongoClient(cluster.uri), admin = client.db('admin');
  t.after(() => client.close().then(() => run('jumbo', 'down')));
  await admin.command({ shardCollection: 'app.c', key: { k: 1 } });
  await client.db('app').collection('c').insertMany(Array.from({ length: 400 }, () => ({ k: 1, text: 'x'.repeat(10000) })));
  await admin.command({ balancerStart: 1 });
  await until(() => client.db('config').collection('chunks').findOne({ jumbo: true }));
  await until(async () => (await admin.command({ balancerCollectionStatus: 'app.c' })).balancerCompliant);
  assert.match(await run('jumbo', 'add-shard'), /app\.c: .* are jumbo/);
  await admin.command({ addShardToZone: 'sh3', zone: 'EU' });
  await admin.command({ updateZoneKeyRange: 'app.c', min: { k: 5 }, max: { k: 9 }, zone: 'EU' });
  assert.match((await shardlet(['remove-shard', 'sh3', '--data', 'jumbo'])).stderr, /zone EU.*app\.c.*sh\.addShardToZone/);
});

test('every replica set has a primary when up has restarted a cluster', async t => {
  await up('elected', '--shards', '4', '--members', '3', '--port', await reservePorts(16));
  t.after(() => run('elected', 'down'));
  for (let i = 0; i < 2; i++) {
    await run('elected', 'down');
    assert.equal((await up('elected')).members.filter(m => m.state === 'primary').length, 5);
  }
});

test('up --members 3 grows a cluster with data, also if it is interrupted', async t => {
  await withClient(await up('grown', '--shards', '1', '--port', await reservePorts(7)), load);
  t.after(() => run('grown', 'down'));
  await run('grown', 'down');
  fs.mkdirSync(path.join(work, 'grown/sh1-2'));
  assert.match((await shardlet(['up', '--data', 'grown', '--members', '3', ...owned])).stderr, /sh1-2 already exists/);
  fs.rmdirSync(path.join(work, 'grown/sh1-2'));
  for (const moment of [/Growing|is up/, /cfg-2 has|is up/, /cfg-3 has|is up/, /sh1-2 has|is up/]) {
    const { child, output, done } = start(program, ['up', '--data', 'grown', '--members', '3', ...owned]);
    await until(() => moment.test(output.stdout) || output.stderr);
    assert.equal(output.stderr, '');
    killProcess(child.pid);
    await done;
    const pids = fs.readdirSync(path.join(work, 'grown')).filter(name => name.endsWith('.pid')).map(name => Number(read(`grown/${name}`)));
    await until(() => !pids.some(isRunning));
    await expectExit(2, ['up', '--data', 'grown', '--members', '1', ...owned]);
  }
  const cluster = await up('grown');
  assert.equal(cluster.members.length, 7);
  for (const name of ['sh1-1', 'cfg-1']) assert.match(await run('grown', 'kill', name), /the primary/);
  await withClient(cluster, async (admin, c) => {
    await c.insertOne({ _id: 400 });
    assert.equal(await c.countDocuments(), 401);
    assert.equal((await admin.command({ listShards: 1 })).shards[0].host.split(',').length, 3);
  });
});

test('the launcher follows members that a user adds and removes', async t => {
  const { cluster, connect, member, shardlet: command, stop } = await startForFaults({ shards: 1 });
  const port = await reservePorts(), host = `127.0.0.1:${port}`;
  const daemon = startDaemon('shardd', ['--replSet', 'sh1', '--port', port, '--dbpath', newFolder('external')]);
  t.after(stop);
  t.after(() => daemon.stop());
  const reconfigure = (client, change) => untilNoError(async () => {
    const { config } = await client.db('admin').command({ replSetGetConfig: 1 });
    return client.db('admin').command({ replSetReconfig: { ...config, version: config.version + 1, members: change(config.members) } });
  });
  await reconfigure(await member('sh1', 'primary'), ([own]) => [own, { _id: 1, host }]);
  await until(async () => new RegExp(`sh1 +secondary +${host} +not started by`).test((await command('status')).text));
  assert.equal((await cluster.stepDown('sh1')).leads, host);
  await assert.rejects(cluster.kill('sh1-primary'), /which the launcher did not start/);
  await reconfigure(connect(`mongodb://${host}/`, { replicaSet: 'sh1' }), members => members.filter(m => m.host === host));
  await until(async () => named(await cluster.status(), 'sh1').state === 'removed');
});

test('a drain does not examine all collections for each chunk', async t => {
  const { cluster, connect, member, stop } = await startForFaults({ setParameter: { balancerRoundIntervalMs: 3600000 } });
  t.after(stop);
  const admin = connect(cluster.uri).db('admin'), config = (await member('cfg', 'primary')).db('admin'), CHUNKS = 30, COLLECTIONS = 20;
  const examined = async () => (await config.command({ top: 1 })).totals['config.tags'].queries.count;
  await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });
  for (let i = 0; i < COLLECTIONS; i++) await admin.command({ shardCollection: `app.c${i}`, key: { k: 1 } });
  await admin.command({ moveChunk: 'app.c1', find: { k: 0 }, to: 'sh2', _waitForDelete: true });
  for (let k = 1; k < CHUNKS; k++) await admin.command({ split: 'app.c1', middle: { k } });
  const before = await examined();
  await cluster.removeShard('sh2');
  const reads = await examined() - before;
  assert.ok(reads >= CHUNKS && reads < CHUNKS + 7 * COLLECTIONS, `${reads} reads of the zones`);
});
