// The balancer passes zones, sizes and settings to its policy. tests/unit/configsvr checks the policy itself.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { range, start } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const setParameter = { balancerRoundIntervalMs: 20, balancerMigrationsThrottlingMs: 0, orphanCleanupDelaySecs: 0 };
const { router, admin, member } = await start({ shards: 3, setParameter });
const config = name => router.db('config').collection(name);
const set = (name, _id, fields) => config(name).updateOne({ _id }, { $set: fields }, { upsert: true });
const addRange = (ns, min, max, zone) => admin.command({ updateZoneKeyRange: ns, min: { k: min }, max: { k: max }, zone });
const violation = async ns => (await admin.command({ balancerCollectionStatus: ns })).firstComplianceViolation;
const rounds = async () => (await admin.command({ balancerStatus: 1 })).numBalancerRounds;
const migrations = async ns => (await config('changelog').find({ ns, what: 'moveChunk.commit' }).sort({ time: 1 }).toArray())
  .map(({ details }) => `${details.min.k} to ${details.to}`);
await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });
for (const n of [1, 2, 3]) await admin.command({ addShardToZone: `sh${n}`, zone: `zone${n}` });

/** Shards a collection that is dropped after the test. Returns a filter for its chunks. */
async function create(t, ns, key = { k: 1 }) {
  await admin.command({ shardCollection: ns, key });
  t.after(() => router.db('app').dropCollection(ns.split('.')[1]));
  return { uuid: (await config('collections').findOne({ _id: ns })).uuid };
}

const insertMegabytes = (name, n) =>
  router.db('app').collection(name).insertMany(range(16 * n).map(k => ({ k, pad: 'x'.repeat(2 ** 16) })));

/** Runs more rounds than any case needs. Unlike a wait for compliance, this also ends if the balancer is wrong. */
async function balance() {
  const before = await rounds();
  await admin.command({ balancerStart: 1 });
  await until(async () => await rounds() > before + 10);
  await admin.command({ balancerStop: 1 });
}

test('chunks are split at all zone bounds of their own collection, and migrate to their zones', quickToo(), async t => {
  const zoned = await create(t, 'app.zoned', { k: 1, j: 1 }), other = await create(t, 'app.other');
  // The ranges have more bounds than one split takes. The first two are adjacent, and they are created last.
  const ranges = [[-30, -20, 'zone3'], [-20, -10, 'zone2'], ...range(33).map(i => [10 * i, 10 * i + 5, 'zone1'])];
  for (const zoneRange of [...ranges].reverse()) await addRange('app.zoned', ...zoneRange);
  // The policy requires sorted zones. This index would return them in order even if the balancer requested no sort.
  await config('tags').dropIndex({ ns: 1, min: 1 });
  t.after(() => config('tags').createIndex({ ns: 1, min: 1 }, { unique: true }));
  assert.equal(await violation('app.zoned'), 'zoneViolation');
  await balance();
  const chunks = await config('chunks').find(zoned).sort({ min: 1 }).skip(1).toArray();
  assert.deepEqual(chunks.map(chunk => chunk.min.k), [...new Set(ranges.flatMap(([min, max]) => [min, max]))]);
  assert.ok(chunks.every(chunk => chunk.min.j._bsontype === 'MinKey'));
  assert.deepEqual(await migrations('app.zoned'), ['-30 to sh3', '-20 to sh2']);
  assert.equal(await config('chunks').countDocuments(other), 1);
  assert.equal(await violation('app.zoned'), undefined);
});

test('a collection is balanced by its own size and chunk size, unless its balancing is disabled', quickToo(), async t => {
  const ns = 'app.large';
  for (const name of [ns, 'app.empty']) await create(t, name);
  await insertMegabytes('large', 3);
  assert.equal(await violation(ns), undefined);
  for (const name of [ns, 'app.empty']) await admin.command({ configureCollectionBalancing: name, chunkSize: 1 });
  assert.equal(await violation(ns), 'chunksImbalance');
  for (const noBalance of [true, false]) {
    await set('collections', ns, { noBalance });
    await balance();
    assert.equal((await migrations(ns)).length, noBalance ? 0 : 1);
  }
  assert.deepEqual(await migrations('app.empty'), []);
  assert.equal(await violation(ns), undefined);
});

test('the balancer reads the sizes of more collections than one query takes', async t => {
  // One query takes 100 collections. The zone ranges cause splits, which show that the balancer has examined them all.
  const namespaces = range(101).map(i => `many.c${i}`);
  t.after(() => router.db('many').dropDatabase());
  await admin.command({ enableSharding: 'many', primaryShard: 'sh1' });
  for (const ns of namespaces) await admin.command({ shardCollection: ns, key: { k: 1 } });
  for (const ns of namespaces) await addRange(ns, 0, 10, 'zone1');
  await balance();
  const uuids = await config('collections').distinct('uuid', { _id: { $in: namespaces } });
  assert.equal(await config('chunks').countDocuments({ uuid: { $in: uuids } }), 3 * namespaces.length);
});

test('the settings for chunk counts and jumbo chunks reach the policy', quickToo(), async t => {
  const ns = 'app.jumbo', chunks = await create(t, ns), configServer = (await member('cfg')).db('admin');
  for (const k of [0, 10]) await admin.command({ split: ns, middle: { k } });
  await config('chunks').updateOne({ ...chunks, min: { k: 0 } }, { $set: { jumbo: true } });
  await addRange(ns, 0, 10, 'zone2');
  for (const on of [true, false]) {
    await configServer.command({ setParameter: 1, balancerClassicPolicy: on });
    assert.equal(await violation(ns), on ? 'chunksImbalance' : undefined);
  }
  await set('settings', 'balancer', { attemptToBalanceJumboChunks: true });
  assert.equal(await violation(ns), 'zoneViolation');
});

test('a drain moves a chunk within its zone, although a shard outside the zone has less data', quickToo(), async t => {
  const ns = 'app.drained';
  await create(t, ns);
  await insertMegabytes('drained', 1);
  for (const k of [100, 200]) await admin.command({ moveRange: ns, min: { k }, max: { k: k + 10 }, toShard: 'sh3' });
  await addRange(ns, 100, 110, 'zone3');
  await admin.command({ addShardToZone: 'sh1', zone: 'zone3' });
  await admin.command({ removeShard: 'sh3' });
  assert.equal(await violation(ns), 'draining');
  await balance();
  assert.deepEqual((await migrations(ns)).slice(2), ['100 to sh1', '200 to sh2']);
});
