// The round trips of operations between distant daemons. tests/bench/round-trips.mjs compares them with MongoDB's.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { DistantCluster } from '../../support/distant-cluster.mjs';
import { longOnly } from '../../support/environment.mjs';
import { commandsOn } from '../../support/fault-commands.mjs';
import { fails, range } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const ROUND_TRIP_MS = 400, inc = { $inc: { n: 1 } };
const w = members => ({ writeConcern: { w: members } }), level = name => ({ readConcern: { level: name } });

/** A busy machine can only add time, so one try with the expected count proves that no more round trips are needed. */
const takes = (expected, operation) => until(async () => {
  const start = performance.now();
  await operation();
  const trips = Math.floor((performance.now() - start) / ROUND_TRIP_MS + 0.05);
  assert.ok(trips >= expected, `${operation} took only ${trips} round trips`);
  return trips === expected;
}, `${operation} takes ${expected} round trips`);

async function startSet(t, ...argv) {
  const cluster = new DistantCluster({ argv });
  t.after(() => cluster.stop());
  const { members } = await cluster.spreadSet('shardd', 'rs0'), client = await members[0].client(), items = client.db('shop').collection('items');
  await items.insertOne({ _id: 1, n: 0 });
  await cluster.separate(ROUND_TRIP_MS);
  return { cluster, client, items, ...commandsOn(`mongodb://${members[0].hostPort}/`) };
}

test('only writes and linearizable reads wait for a distant majority', async t => {
  const { client, items, run } = await startSet(t);
  let serial = 0;
  await takes(0, () => items.findOne({}, level('majority')));
  await takes(0, () => items.findOne({}, level('snapshot')));
  await takes(0, () => items.updateOne({ _id: 2 }, inc));
  await takes(1, () => items.findOne({}, level('linearizable')));
  await takes(1, () => items.insertOne({}, w(1)));
  await takes(2, () => client.db('shop').collection(`c${serial++}`).insertOne({}));
  // A primary that may have been replaced must not answer from its lease.
  await run('cut rs0-primary --from rs0');
  await until(() => items.findOne({}, { ...level('majority'), maxTimeMS: 200 }).then(() => false, error => error.code === 50));
});

test('with rollbacks, w: 1 needs no round trip, and a majority needs one', async t => {
  const { items, run } = await startSet(t, '--setParameter=rollbacks=true');
  await takes(0, () => items.updateOne({ _id: 1 }, inc, w(1)));
  await takes(1, () => items.updateOne({ _id: 1 }, inc));
  await takes(1, () => Promise.all(range(10).map(i => items.updateOne({ _id: 1 }, inc, w(i ? 'majority' : 1)))));
  assert.deepEqual(await items.findOne({ _id: 1 }, level('majority')), await items.findOne({ _id: 1 }));
  // A distant member counts before it has applied the write, but not if it lags.
  await run('lag rs0 1m');
  await fails(items.insertOne({}, { writeConcern: { w: 'majority', wtimeoutMS: 4 * ROUND_TRIP_MS } }), 64);
});

test('a sharded cluster reads nearby, and migrates between distant shards during transactions', longOnly(), async t => {
  const cluster = new DistantCluster();
  t.after(() => cluster.stop());
  const client = await cluster.spreadShards(), admin = client.db('admin'), items = client.db('shop').collection('items');
  const move = (min, max) => admin.command({ moveRange: 'shop.items', min: { _id: min }, max: { _id: max }, toShard: 'far' });
  await admin.command({ enableSharding: 'shop', primaryShard: 'near' });
  await admin.command({ shardCollection: 'shop.items', key: { _id: 1 } });
  await move(100, 200);
  // A batch of the clone must hold several large documents.
  await items.insertMany([...range(2).map(_id => ({ _id, n: 0, text: randomBytes(9 << 20) })), { _id: 3, n: 0 }, { _id: 100, n: 0 }]);
  await items.createIndex({ _id: 1, n: 1 }, { unique: true });
  await cluster.separate(ROUND_TRIP_MS);
  await takes(1, () => items.findOne({ _id: 100 }));
  await takes(0, () => client.db('missing').collection('missing').findOne());
  await takes(0, () => Promise.all(range(10).map(() => items.findOne({ _id: 100 }, { readPreference: 'nearest' }))));

  await takes(6, () => client.withSession(s => s.withTransaction(async session => {
    for (const _id of [3, 100]) await items.updateOne({ _id }, { $inc: { visits: 1 } }, { session });
  })));
  const [near] = cluster.sets.near.members, decisions = (await near.client()).db('config').collection('transactionCoordinators');
  await until(async () => !await decisions.findOne(), 'the deletion of the decisions');

  let commits = 0, migrates = true;
  const migration = move(0, 100).finally(() => { migrates = false; });
  for (; migrates; commits++) {
    await client.withSession(s => s.withTransaction(async session => {
      for (const _id of [3, 100]) await items.updateOne({ _id }, inc, { session });
    }));
  }
  await migration;
  assert.deepEqual(await items.find().sort({ _id: 1 }).map(item => item.n).toArray(), [0, 0, commits, commits]);
});
