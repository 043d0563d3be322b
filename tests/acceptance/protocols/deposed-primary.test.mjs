// The reads of a primary that is being replaced. V9 is a rule of shardd/metadata/version_check.h.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Timestamp } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';
import { whilePaused } from '../../support/replica-set.mjs';
import { clientOf } from '../../support/requests.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { parameters, primaryAmong, startSet } from '../rollbacks/set.mjs';

test('V9: a deposed primary does not serve a range that has migrated to its successor', async t => {
  const cluster = new Cluster({ argv: parameters({ enableTestCommands: 1 }) });
  t.after(() => cluster.stop());
  await cluster.replicaSet('configsvr', 'cfg', 1);
  const sh1 = await startSet(cluster, { name: 'sh1', settings: { rollbacks: 0 } });
  // Only the primary keeps the long failover time of startSet(), so it stays in its role after the others have replaced it.
  for (const other of sh1.others) {
    await other.stop();
    other.argv = other.argv.map(word => word.replace(/^failoverTimeMillis=.*/, 'failoverTimeMillis=0'));
    await other.start();
  }
  const sh2 = await cluster.replicaSet('shardd', 'sh2', 1);
  const connect = d => clientOf({ host: d.hostPort });
  const router = connect(await cluster.router());
  for (const { hosts } of [sh1, sh2]) await router.run({ addShard: hosts });
  await router.run({ enableSharding: 'd', primaryShard: 'sh2' });
  await router.run({ shardCollection: 'd.c', key: { _id: 1 } });
  await router.run({ insert: 'c', documents: [{ _id: 1 }, { _id: 2 }, { _id: 3 }], $db: 'd' });
  for (const _id of [2, 3]) await router.run({ split: 'd.c', middle: { _id } });
  await router.run({ moveChunk: 'd.c', find: { _id: 2 }, to: 'sh1' });

  const former = connect(sh1.primary);
  const cut = (own, peer) => own.run({ _shardletLink: own.host, peer: peer.host, cut: true, version: 1 });
  for (const other of sh1.others.map(connect)) await Promise.all([cut(former, other), cut(other, former)]);
  const successor = connect(await primaryAmong(sh1.others));
  await untilNoError(() => router.run({ moveChunk: 'd.c', find: { _id: 3 }, to: 'sh1' }));

  const [{ lastmodEpoch: e, timestamp }] = (await router.run({ find: 'collections', filter: { _id: 'd.c' }, $db: 'config' })).cursor.firstBatch;
  const [{ lastmod: v }] = (await router.run({ find: 'chunks', filter: { min: { _id: 3 } }, $db: 'config' })).cursor.firstBatch;
  const read = { find: 'c', shardVersion: { e, t: timestamp, v }, $readPreference: { mode: 'nearest' }, $db: 'd' };
  assert.deepEqual((await successor.run(read)).cursor.firstBatch, [{ _id: 2 }, { _id: 3 }]);
  const reply = await former.send({ ...read, maxTimeMS: 1000 });
  assert.equal(reply.code, 50, JSON.stringify(reply));
  assert.ok((await former.run({ hello: 1 })).isWritablePrimary);
});

test('a majority read fails if its primary steps down before it has confirmed its role', async t => {
  const cluster = new Cluster({ argv: parameters({ enableTestCommands: 1 }) });
  t.after(() => cluster.stop());
  const set = await startSet(cluster, { settings: { rollbacks: 0 } }), former = clientOf({ host: set.primary.hostPort });
  const { $clusterTime } = await former.run({ insert: 'c', documents: [{ _id: 1 }], writeConcern: { w: 3 }, $db: 'd' });
  const clusterTime = new Timestamp({ t: $clusterTime.clusterTime.t + 60, i: 1 });
  let reply;
  await whilePaused(set.others, async () => {
    // No entry has this time yet, so the read waits between its admission and the confirmation.
    const readConcern = { level: 'majority', afterClusterTime: clusterTime };
    reply = former.send({ find: 'c', readConcern, $clusterTime: { ...$clusterTime, clusterTime }, $db: 'd' });
    await until(async () => (await former.run({ currentOp: 1, 'command.find': 'c' })).inprog.length, 'the read');
    await former.run({ replSetStepDown: 600, secondaryCatchUpPeriodSecs: 0, force: true });
  });
  await untilNoError(() => clientOf({ host: set.others[0].hostPort }).run({ replSetStepUp: 1 }));
  assert.equal((await reply).codeName, 'NotWritablePrimary', JSON.stringify(await reply));
});
