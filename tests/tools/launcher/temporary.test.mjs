// A temporary cluster does not sync its files, and still keeps every acknowledged write if its daemons are killed.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { slowOnly } from '../../support/environment.mjs';
import { range, startForFaults } from '../../support/suite-cluster.mjs';

async function syncsFiles(cluster) {
  const { host } = (await cluster.status()).find(member => member.set === 'sh1');
  const client = new MongoClient(`mongodb://${host}/`, { directConnection: true });
  return (await client.db('admin').command({ getParameter: 1, syncFiles: 1 }).finally(() => client.close())).syncFiles;
}

test('a temporary cluster keeps its writes without syncing them', slowOnly(), async t => {
  const cluster = await launchCluster({ shards: 1 }), client = new MongoClient(cluster.uri);
  t.after(() => client.close().then(() => cluster.stop()));
  assert.equal(await syncsFiles(cluster), false);
  const items = client.db('shop').collection('items');
  await Promise.all(range(200).map(_id => items.insertOne({ _id, text: 'x'.repeat(_id % 10 ? 10 : 50000) })));
  for (const set of ['sh1', 'cfg']) await cluster.kill(set);
  await cluster.revive();
  assert.deepEqual(await items.distinct('_id'), range(200));
});

test('a cluster with a data directory syncs its files', async t => {
  const { cluster, stop } = await startForFaults({ shards: 1 });
  t.after(stop);
  assert.equal(await syncsFiles(cluster), true);
});
