// After a restart, a shard reads its old log in steps to find the late commits of cross-shard transactions.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { holdAt } from '../../support/fail-points.mjs';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, member, sharded, restartOn, folder } = await start({ shards: 2, setParameter: { enableTestCommands: true, internalStreamWindowEntries: 1 } });

test('the first stream after a restart has the events of a late commit in their place', async () => {
  const c = await sharded('restart', [{ _id: 0 }]), later = range(20).map(i => 200 + i);
  const { operationTime: startAtOperationTime } = await c.db.command({ insert: 'c', documents: [{ _id: 1 }] });
  const commit = await holdAt(await member('sh1'), 'hangBeforeSendingCommit', () => router.withSession(session => session.withTransaction(async () => {
    for (const _id of [2, 102]) await c.insertOne({ _id }, { session });
  })));
  await c.insertOne({ _id: 3 }); // The router learns a time after the decision.
  for (const _id of later) await c.insertOne({ _id, text: 'x'.repeat(300000) });
  await commit();
  await restartOn(`${folder}/data`);
  const ids = [];
  for await (const event of c.watch([{ $project: { documentKey: 1 } }], { startAtOperationTime, maxAwaitTimeMS: 1 })) {
    if (ids.push(event.documentKey._id) === later.length + 4) break;
  }
  assert.deepEqual([ids[0], ids.slice(1, 3).sort(), ...ids.slice(3)], [1, [102, 2], 3, ...later]);
});
