// `shardlet chunks` on large collections, under access control, after a failover and without a launcher.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MaxKey, MinKey, MongoClient } from 'mongodb';
import { longOnly } from '../../support/environment.mjs';
import { startWithoutLauncher } from '../../support/fault-commands.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, shardlet } from '../../support/program.mjs';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { chunksOf, compareWithCatalog, compareWithFiles, outline } from './listing.mjs';

async function fill(client, n = 10) {
  await client.db('admin').command({ balancerStop: 1 });
  await client.db('admin').command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await client.db('admin').command({ shardCollection: 'shop.c', key: { k: 1 } });
  await client.db('shop').collection('c').insertMany(range(n).map(k => ({ k })));
}

test('many chunks are summarized, and --all lists them across several replies', longOnly(), async t => {
  const { cluster, connect, member, stop } = await startForFaults({ shards: 1 }), client = connect(cluster.uri), n = 25000, batch = 5000;
  t.after(stop);
  await fill(client, n);
  const { lastmodEpoch: epoch, timestamp } = await client.db('config').collection('collections').findOne({ _id: 'shop.c' });
  const shard = (await member('sh1', 'primary')).db('admin');
  for (let from = 0; from < n; from += batch) {
    const splitKeys = range(batch).map(i => ({ k: from + i })).slice(from ? 0 : 1), min = { k: from ? from - 1 : new MinKey() };
    await shard.command({ splitChunk: 'shop.c', from: 'sh1', keyPattern: { k: 1 }, epoch, timestamp, min, max: { k: new MaxKey() }, splitKeys });
  }
  await client.db('admin').command({ shardCollection: 'shop.d', key: { k: 1 } });
  const chunks = chunksOf(['--data', cluster.data]), began = Date.now(), summary = await chunks.text('shop.c');
  t.diagnostic(`${n} chunks took ${Date.now() - began} ms`);
  assert.match(summary, /^ {2}sh1 +25,000 +1 +25,000 +0 +0$/m);
  assert.ok(summary.split('\n').length < 20);
  assert.equal((await chunks.text('shop.c', '--all')).match(/^ {2}\[/gm).length, n);
  const [large, small, ...others] = await chunks.all();
  assert.deepEqual([small.ns, others], ['shop.d', []]);
  assert.ok(large.chunks.every(chunk => chunk.documents === 1));
  await compareWithCatalog(client, large);
  assert.ok((await client.db('admin').command({ _shardletChunks: 1 })).next, 'The collection must need a second reply.');
});

test('it needs a login with the role clusterMonitor', async t => {
  const root = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' };
  const data = `${newFolder('secured')}/data`, port = await reservePorts(4) + 1;
  await expectExit(0, ['up', '--detach', '--auth', '--shards=1', '--routers=2', `--data=${data}`, `--port=${port}`, `--with=${process.pid}`], root);
  const uri = login => `mongodb://${login}127.0.0.1:${port}/`, client = new MongoClient(uri('root:secret@'));
  t.after(() => client.close().then(() => expectExit(0, ['down', '--data', data])));
  await fill(client);
  for (const role of ['clusterMonitor', 'read']) await client.db('admin').command({ createUser: role, pwd: 'p', roles: [role] });
  for (const chunks of [chunksOf(['--data', data], root), chunksOf(['--uri', uri('clusterMonitor:p@')])]) {
    const { chunks: rows, routers, balancer } = await chunks.one();
    assert.equal(balancer.state, 'stopped');
    assert.deepEqual([...outline(rows), ...routers.map(router => router.table)], ['-Infinity Infinity sh1 10', 'current', 'none']);
  }
  for (const [login, message] of [['', /requires a login/], ['read:p@', /needs the role clusterMonitor/], ['read:x@', /rejected the user name/]]) {
    const { code, stderr } = await shardlet(['chunks', '--uri', uri(login)]);
    assert.match(stderr, message);
    assert.equal(code, 1);
  }
});

test('it follows the primary, and marks a shard without one', async t => {
  const { cluster, connect, stop } = await startForFaults({ shards: 1, members: 3 }), chunks = chunksOf(['--data', cluster.data]);
  t.after(stop);
  await fill(connect(cluster.uri));
  const { leads } = await cluster.kill('sh1-primary'), listing = await chunks.one();
  assert.equal(listing.shards[0].primary, leads);
  assert.ok(listing.shards[0].directory.includes(`/${leads}/`));
  await compareWithFiles(listing);
  await cluster.pause(leads);
  assert.equal((await chunks.one()).shards[0].error, 'sh1 has no primary.');
  await cluster.continue();
  const { host } = (await cluster.status()).find(m => m.name === leads), { code, stderr } = await shardlet(['chunks', '--uri', `mongodb://${host}/`]);
  assert.match(stderr, /Only a sharded cluster has chunks/);
  assert.equal(code, 1);
});

test('it finds the routers of the compose file', async t => {
  const { cluster } = await startWithoutLauncher(t, { routers: 2 });
  const chunks = chunksOf([], { SHARDLET_CLUSTER: newFolder('no-launcher'), SHARDLET_COMPOSE_ROUTERS: cluster.routers.map(router => router.hostPort).join() });
  assert.match(await chunks.text(), /^No collection is sharded/);
  await cluster.client.db('admin').command({ shardCollection: 'shop.c', key: { k: 1 } });
  await cluster.client.db('shop').collection('c').insertOne({ k: 1 });
  const listing = await chunks.one();
  assert.equal(listing.routers.length, 2);
  assert.match(listing.balancer.text, /is balanced/);
  assert.equal(listing.chunks[0].documents, 1);
  await compareWithFiles(listing);
});
