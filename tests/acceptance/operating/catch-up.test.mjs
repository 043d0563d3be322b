// A member that was down receives the entries that it has missed without waiting for heartbeats.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { range } from '../../support/suite-cluster.mjs';

test('a member catches up from the log on disk', async t => {
  // Each message has one entry, so a message for each heartbeat would take minutes.
  const cluster = await launchCluster({ shards: 1, members: 3, waitsForElections: true,
    setParameter: { internalAppendBytes: 256, minBackgroundPeriodMillis: 500 } });
  const client = new MongoClient(cluster.uri), c = client.db('behind').collection('c');
  t.after(() => client.close().then(() => cluster.stop()));
  await c.insertOne({}, { writeConcern: { w: 3 } });
  await cluster.kill('sh1-secondary');
  for (const _id of range(600)) await c.insertOne({ _id });
  // After a restart, the other members have the entries only on disk.
  for (const { set, state, name } of await cluster.status()) if (set === 'sh1' && state !== 'killed') await cluster.kill(name);
  await cluster.revive();
  await assert.doesNotReject(c.insertOne({}, { writeConcern: { w: 3, wtimeoutMS: 30000 } }));
});
