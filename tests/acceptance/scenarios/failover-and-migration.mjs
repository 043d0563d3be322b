// Runs the README's experiment on the programs in BIN. The daemons start one by one, as they do under Compose.
// tests/release/packages/arm64.sh runs this file.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { watch } from '../../support/watching.mjs';

test('no write is lost in a failover and a migration', async t => {
  const cluster = await Cluster.start({ members: 3, routers: 2, waitsForElections: true });
  t.after(() => cluster.stop());
  const admin = cluster.client.db('admin'), throughOtherRouter = (await cluster.routers[1].client()).db('test').collection('c');
  const documents = Array.from({ length: 1000 }, (_, _id) => ({ _id, text: `document ${_id}`, ratio: _id / 7 }));
  await admin.command({ enableSharding: 'test', primaryShard: 'sh1' });
  await admin.command({ shardCollection: 'test.c', key: { _id: 1 } });
  await throughOtherRouter.insertMany(documents.slice(0, 500));
  const watcher = await watch(t, '--write', '--uri', `mongodb://${cluster.routers[0].hostPort}/`);

  const victim = await until(() => cluster.primary('sh1'));
  await victim.stop('SIGKILL');
  await watcher.event('election', { set: 'sh1' });
  await throughOtherRouter.insertMany(documents.slice(500));
  await victim.start();
  const onVictim = (await victim.client()).db('test').collection('c');
  await until(async () => await onVictim.countDocuments().catch(() => 0) === documents.length, 'the killed member catches up');

  await admin.command({ moveRange: 'test.c', min: { _id: 100 }, toShard: 'sh2' });
  assert.deepEqual(await throughOtherRouter.find().sort({ _id: 1 }).toArray(), documents);
  const recipient = await (await until(() => cluster.primary('sh2'))).client();
  assert.deepEqual(await recipient.db('test').collection('c').find().sort({ _id: 1 }).toArray(), documents.slice(100));

  const { code, lines, errors } = await watcher.stop();
  assert.equal(code, 0, errors.join('\n'));
  assert.equal(JSON.parse(lines.at(-1)).lost, 0);
});
