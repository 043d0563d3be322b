// allowPartialResults with a time limit. The expected results are those of MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const cluster = await launchCluster({ shards: 2, members: 1, routers: 2, setParameter: { enableTestCommands: true } });
const daemons = await cluster.status();
const connect = ({ host }) => new MongoClient(`mongodb://${host}/`, { directConnection: true });
const [router, otherRouter] = daemons.filter(d => d.state === 'router').map(connect), sh2 = connect(daemons.find(d => d.set === 'sh2'));
const db = router.db('shop'), admin = router.db('admin'), session = router.startSession();
const range = (from, to) => Array.from({ length: to - from }, (_, i) => from + i);
const ON_SH1 = range(0, 10);

// The order by r alternates between the shards.
await admin.command({ balancerStop: 1 });
await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
await admin.command({ shardCollection: 'shop.c', key: { _id: 1 } });
await admin.command({ moveRange: 'shop.c', min: { _id: 10 }, toShard: 'sh2' });
await db.collection('c').insertMany(range(0, 20).map(_id => ({ _id, r: _id % 10 * 2 + Math.floor(_id / 10) })));

afterEach(async () => {
  await Promise.allSettled([cluster.continue(), cluster.revive()]);
  await untilNoError(() => turnOff(sh2, 'failCommand').then(() => true));
  await untilNoError(() => db.collection('c').find().toArray());
});
after(async () => {
  await Promise.all([router, otherRouter, sh2].map(client => client.close()));
  await cluster.stop();
});

const FIND = { find: 'c', allowPartialResults: true, maxTimeMS: 1500 };
const find = async options => (await db.command({ ...FIND, ...options }, { session })).cursor;

/** Reads the cursor to its end. Returns the _ids, and whether the last batch is marked as partial. */
async function drain(cursor) {
  const ids = cursor.firstBatch.map(d => d._id);
  while (Number(cursor.id)) {
    ({ cursor } = await db.command({ getMore: cursor.id, collection: 'c', batchSize: 4 }, { session }));
    ids.push(...cursor.nextBatch.map(d => d._id));
  }
  return [ids, cursor.partialResultsReturned];
}

/** Runs the finds at once, each in its own session. */
const findAll = list => Promise.all(list.map(async options => {
  const { cursor } = await db.command({ ...FIND, ...options });
  return [cursor.firstBatch.map(d => d._id), cursor.partialResultsReturned];
}));

const slowDown = () => failPoint(sh2, 'failCommand',
  { failCommands: ['find', 'getMore'], namespace: 'shop.c', blockConnection: true, blockTimeMS: 2000, failInternalCommands: true });

for (const [state, fault] of [['paused', () => cluster.pause('sh2')], ['slow', slowDown], ['killed', () => cluster.kill('sh2')]]) {
  test(`find skips a ${state} shard`, async () => {
    await fault();
    assert.deepEqual(await findAll([{}, { sort: { r: -1 }, skip: 1, limit: 5 }, { filter: { _id: 15 } }, { filter: { _id: 5 } }]),
      [[ON_SH1, true], [[8, 7, 6, 5, 4], true], [[], true], [[5], undefined]]);
  });

  test(`getMore skips a ${state} shard`, async () => {
    const cursors = [];
    for (const options of [{}, { sort: { r: 1 } }, { filter: { _id: { $gte: 10 } } }]) cursors.push(await find({ batchSize: 3, ...options }));
    await fault();
    const [[unsorted, partial], sorted, single] = await Promise.all(cursors.map(drain));
    assert.deepEqual([unsorted.sort((a, b) => a - b), partial], [range(0, 13), true]);
    assert.deepEqual(sorted, [[0, 10, 1, 11, 2, 12, ...state === 'killed' ? range(3, 10) : []], true]);
    assert.deepEqual(single, [[10, 11, 12], true]);
  });
}

test('a late shard keeps no cursor', async () => {
  const open = async () => Number((await sh2.db('admin').command({ serverStatus: 1 })).metrics.cursor.open.total);
  const before = await open();
  await cluster.pause('sh2');
  const cursor = await find({ batchSize: 3, maxTimeMS: 500 });
  assert.equal(cursor.partialResultsReturned, true);
  await cluster.continue();
  await db.collection('c').findOne({ _id: 15 });
  await until(async () => await open() <= before);
});

test('a stale router has time to retry', async () => {
  await otherRouter.db('shop').collection('c').find().toArray();
  await admin.command({ moveRange: 'shop.c', min: { _id: 8 }, max: { _id: 10 }, toShard: 'sh2' });
  await cluster.pause('sh2');
  const { cursor } = await otherRouter.db('shop').command(FIND);
  assert.deepEqual([cursor.firstBatch.map(d => d._id), cursor.partialResultsReturned], [range(0, 8), true]);
});

test('without the option, the time limit is an error, and only find has the option', async () => {
  await cluster.pause('sh2');
  await assert.rejects(find({ allowPartialResults: false, maxTimeMS: 100 }), { code: 50 });
  for (const command of [{ aggregate: 'c', pipeline: [], cursor: {} }, { count: 'c' }, { distinct: 'c', key: 'r' }])
    await assert.rejects(db.command({ ...command, allowPartialResults: true }), { code: 40415 });
});
