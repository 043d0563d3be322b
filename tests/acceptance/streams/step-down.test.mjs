// A router's cursors stay on former primaries. Without periodic no-ops, an event arrives only if these still advance on request.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const { cluster, connect, member, stop } = await startForFaults({ shards: 2, members: 3, setParameter: { syncFiles: false, writePeriodicNoops: false } });
after(stop);

test('a stream needs no periodic no-op after a step-down of any set', async () => {
  const client = connect(cluster.uri), orders = client.db('shop').collection('orders');
  await client.db('admin').command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await orders.insertOne({});
  const stream = orders.watch([], { maxAwaitTimeMS: 100 });
  await stream.tryNext();
  for (const set of ['sh2', 'cfg', 'sh1', 'sh2']) {
    await untilNoError(async () => (await member(set, 'primary')).db('admin').command({ replSetStepDown: 60 }));
    for (let i = 0; i < 3; i++) {
      const { insertedId } = await orders.insertOne({});
      assert.deepEqual((await until(() => stream.tryNext())).documentKey, { _id: insertedId });
    }
  }
  await stream.close();
});
