// What `shardlet chunks` says about the balancer. predictions.test.mjs compares the predicted migrations with the real ones.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MaxKey, MinKey } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { chunksOf } from './listing.mjs';

const { cluster, connect, stop } = await startForFaults({ setParameter: { balancerRoundIntervalMs: 200, balancerMigrationsThrottlingMs: 0 } });
after(stop);
const client = connect(cluster.uri), admin = client.db('admin'), chunks = chunksOf(['--data', cluster.data]);
const config = name => client.db('config').collection(name);
await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
for (const [shard, zone] of [['sh1', 'west'], ['sh2', 'east']]) await admin.command({ addShardToZone: shard, zone });

/** Creates a collection of 4 MiB on sh1, and drops it after the test. */
async function create(t, name, keyOf = k => k) {
  const ns = `shop.${name}`, collection = client.db('shop').collection(name);
  await admin.command({ shardCollection: ns, key: { k: 1 } });
  t.after(() => collection.drop());
  await collection.insertMany(range(16).map(k => ({ k: keyOf(k), pad: 'x'.repeat(2 ** 18) })));
  return ns;
}
const configure = (ns, options) => admin.command({ configureCollectionBalancing: ns, ...options });
const addZone = (ns, zone, min = new MinKey()) => admin.command({ updateZoneKeyRange: ns, min: { k: min }, max: { k: new MaxKey() }, zone });
const ask = async ns => (await admin.command({ _shardletChunks: ns, balancerOnly: true })).collections[0].balancer;

async function says(ns, state, pattern) {
  const forecast = await ask(ns);
  assert.match(forecast.text, pattern);
  assert.equal(forecast.state, state);
  return forecast;
}

test('a balanced collection has its sizes and the threshold, as text and as JSON', quickToo(), async t => {
  const ns = await create(t, 'even'), { balancer } = await chunks.one(ns);
  assert.match(await chunks.text(ns), /^The collection is balanced: sh1 has 4 MiB and sh2 has 0 bytes\. .* 384\sMiB/ms);
  assert.deepEqual([balancer.state, balancer.largest.shard, balancer.smallest, balancer.threshold, balancer.next],
    ['balanced', 'sh1', { shard: 'sh2', bytes: 0 }, { bytes: 384 * 2 ** 20 }, []]);
});

test('it names each setting that stops the balancer, and changes nothing', async t => {
  const ns = await create(t, 'paused'), hour = offset => `${(new Date().getHours() + offset) % 24}:00`.padStart(5, '0');
  const window = change => config('settings').updateOne({ _id: 'balancer' }, change);
  await admin.command({ balancerStop: 1 });
  await addZone(ns, 'east', 8);
  const before = await config('chunks').find().toArray();
  const { next } = await says(ns, 'stopped', /is stopped.*\[\{ k: 8 \}, \{ k: MaxKey \}\) from sh1 to sh2, because sh1 is not in the zone east.*first split/);
  assert.deepEqual(next.map(({ min, reason }) => [min.k, reason]), [[8, 'zoneViolation']]);
  assert.deepEqual(await config('chunks').find().toArray(), before);
  await window({ $set: { activeWindow: { start: hour(3), stop: hour(4) } } });
  await admin.command({ balancerStart: 1 });
  await says(ns, 'window', new RegExp(`from ${hour(3)} to ${hour(4)}.*When it runs again`));
  await configure(ns, { enableBalancing: false });
  await window({ $unset: { activeWindow: 1 } });
  assert.deepEqual((await says(ns, 'disabled', /sh\.enableBalancing\(.\w+\.\w+.\).*needs a migration/)).next, []);
});

test('it names the jumbo chunk, the zone or the range deletion that is in the way', async t => {
  const jumbo = await create(t, 'jumbo', () => 1), zoned = await create(t, 'zoned'), orphaned = await create(t, 'orphaned');
  await addZone(zoned, 'west');
  for (const ns of [jumbo, zoned]) await configure(ns, { chunkSize: 1 });
  await until(async () => (await ask(jumbo)).state === 'jumbo');
  await says(jumbo, 'jumbo', /sh1 has 4 MiB.* are jumbo/);
  await says(zoned, 'zone', /the zone west cannot migrate to sh2/);
  await admin.command({ moveChunk: orphaned, find: { k: 1 }, to: 'sh2' });
  await addZone(orphaned, 'west');
  await says(orphaned, 'orphans', /from sh2 to sh1 until sh1 has deleted its orphans.* about \d+ minutes/);
});

for (const isManual of [true, false]) {
  test(`a collection waits for a running ${isManual ? 'manual migration' : 'migration of the balancer'}`, async t => {
    const moving = await create(t, 'moving'), waiting = await create(t, 'waiting');
    await cluster.hold('migration', 'critical-section');
    const migration = isManual ? admin.command({ moveChunk: moving, find: { k: 1 }, to: 'sh2' }) : addZone(moving, 'east');
    try {
      await cluster.held();
      await addZone(waiting, 'east');
      const { running } = await says(moving, 'migrating', /is migrating from sh1 to sh2/);
      assert.equal(running.length, 1);
      await says(waiting, 'waiting', /must wait for the running migration of shop\.moving from sh1 to sh2/);
    } finally {
      await cluster.release();
      await migration;
    }
  });
}

test('a shard that is down stops all migrations', async t => {
  const ns = await create(t, 'down');
  await cluster.kill('sh2');
  await says(ns, 'unavailable', /no migration until sh2 replies/).finally(() => cluster.revive());
  await until(async () => (await ask(ns)).state === 'balanced');
});
