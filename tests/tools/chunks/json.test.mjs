// The options, JSON fields and exit codes of `shardlet chunks`.
import { test } from 'node:test';
import { expectExit } from '../../support/program.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { assertFields } from '../../support/fields.mjs';

test('chunks prints the chunks, their files and the routers', async t => {
  const { cluster, connect, stop } = await startForFaults({}), client = connect(cluster.uri), admin = client.db('admin'), ns = 'shop.c';
  t.after(stop);
  const run = async (...words) => JSON.parse(await expectExit(0, ['chunks', ...words, '--json', '--data', cluster.data]));
  await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await admin.command({ shardCollection: ns, key: { k: 1 } });
  await client.db('shop').collection('c').insertOne({ k: 1 });
  await admin.command({ moveChunk: ns, find: { k: 1 }, to: 'sh2' });
  await client.db('shop').collection('c').findOne();
  const range = { min: { k: { $minKey: 1 } }, max: { k: { $maxKey: 1 } }, documents: 1, files: [{ name: String, documents: 1 }] };
  assertFields(await run('--all'), {
    ok: true,
    collections: [{
      ns, sharded: true, key: { k: 1 }, version: '2|0', chunks: [{ ...range, shard: 'sh2', version: '2|0' }],
      orphans: [{ ...range, shard: 'sh1' }], incoming: { length: 0 }, shards: [{ name: 'sh1', primary: 'sh1', directory: String }],
      routers: [{ name: 'mongos', table: 'current', version: '2|0' }],
      balancer: { state: 'balanced', text: String, next: { length: 0 }, running: { length: 0 }, largest: { shard: 'sh2', bytes: Number } },
    }],
  });
  assertFields(await run(ns, '--find', '{k: 1}'), { collections: [{ file: String, chunks: { length: 1 } }] });
  await expectExit(1, ['chunks', 'shop.absent', '--uri', cluster.uri]);
  await expectExit(2, ['chunks', ns, '--find', '{other: 1}', '--port', `${cluster.port}`]);
  await cluster.kill('sh2');
  assertFields(await run(ns), { collections: [{ chunks: [{ shard: 'sh2', documents: undefined }], shards: [{}, { name: 'sh2', error: String }] }] });
});
