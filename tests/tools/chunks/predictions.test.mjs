// On generated layouts, the predicted migrations are those that the balancer then starts.
//
// The layouts share three collections, whose chunks change a little each time. The donors reject the balancer's requests, so a layout
// costs no migration of data.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Timestamp } from 'mongodb';
import { longOnly, seed } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { range, start } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const KEYS = 16, SHARDS = ['sh1', 'sh2', 'sh3', 'sh4'], ZONES = ['east', 'west'], DOCUMENT_KB = { 'app.a': 512, 'app.b': 320, 'app.c': 0 };
const MOST_RANGES = 2, NAMESPACES = Object.keys(DOCUMENT_KB);
const setParameter = { enableTestCommands: 1, balancerRoundIntervalMs: 30, balancerMigrationsThrottlingMs: 0, receiveChunkWaitForRangeDeleterTimeoutMS: 50 };
const { router, admin, member } = await start({ shards: SHARDS.length, setParameter });
const configServer = (await member('cfg')).db('admin'), shards = await Promise.all(SHARDS.map(name => member(name)));
const config = name => router.db('config').collection(name);
const SEED = seed(), random = randomNumbers(SEED), chance = p => random() < p, pick = list => list[Math.floor(random() * list.length)];

await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });
for (const [ns, kb] of Object.entries(DOCUMENT_KB)) {
  await admin.command({ shardCollection: ns, key: { k: 1 } });
  await router.db('app').collection(ns.slice('app.'.length)).insertMany(range(KEYS).map(k => ({ k, pad: 'x'.repeat(1024 * kb) })));
  for (const k of [4, 8, 12]) await admin.command({ split: ns, middle: { k } });
}

async function chunksOf(ns) {
  const { uuid } = await config('collections').findOne({ _id: ns });
  return config('chunks').find({ uuid }).sort({ min: 1 }).toArray();
}

/** Merges two chunks, or migrates one. Orphans can make the migration fail, which leaves a valid layout too. */
async function changeChunks(ns) {
  const chunks = await chunksOf(ns), i = Math.floor(random() * chunks.length), { min, max, shard } = chunks[i];
  const toShard = pick(['sh1', ...SHARDS]), waitForDelete = chance(0.5);
  if (chunks[i + 1]?.shard === shard && chunks.length > 4) await admin.command({ mergeChunks: ns, bounds: [min, chunks[i + 1].max] });
  else await admin.command({ moveRange: ns, min, max, toShard, waitForDelete, forceJumbo: true }).catch(() => {});
}

/** Each changed chunk gets a new minor version, because the balancer reads only such chunks again. */
async function markJumbo(ns) {
  const chunks = await chunksOf(ns), share = pick([0, 0.3, 1]);
  let { t, i } = chunks.map(chunk => chunk.lastmod).reduce((a, b) => (a.greaterThan(b) ? a : b));
  const updates = chunks.filter(chunk => chance(share) !== !!chunk.jumbo).map(({ _id, jumbo }) =>
    ({ updateOne: { filter: { _id }, update: { $set: { jumbo: !jumbo, lastmod: new Timestamp({ t, i: ++i }) } } } }));
  if (updates.length) await config('chunks').bulkWrite(updates);
}

function zoneRanges(ns) {
  const bounds = [...new Set(range(2 * pick(range(MOST_RANGES + 1))).map(() => pick(range(KEYS))))].sort((a, b) => a - b);
  return range(bounds.length >> 1).map(i => ({ ns, min: { k: bounds[2 * i] }, max: { k: bounds[2 * i + 1] }, tag: pick(ZONES) }));
}

async function generateLayout() {
  await changeChunks(pick(NAMESPACES));
  await markJumbo(pick(NAMESPACES));
  await config('shards').bulkWrite(SHARDS.map(_id =>
    ({ updateOne: { filter: { _id }, update: { $set: { draining: _id !== 'sh4' && chance(0.15), tags: ZONES.filter(() => chance(0.5)) } } } })));
  await config('tags').bulkWrite([{ deleteMany: { filter: {} } }, ...NAMESPACES.flatMap(zoneRanges).map(document => ({ insertOne: { document } }))]);
  await admin.command({ configureCollectionBalancing: pick(NAMESPACES), chunkSize: pick([1, 1, 128]), enableBalancing: chance(0.9) });
  await config('settings').updateOne({ _id: 'balancer' }, { $set: { attemptToBalanceJumboChunks: chance(0.2) } });
  await configServer.command({ setParameter: 1, balancerClassicPolicy: chance(0.15) });
}

const describe = (ns, { from, to, min, reason }) => `${ns} from ${from} to ${to} at ${Number.isInteger(min.k) ? min.k : 'MinKey'}: ${reason}`;
const forecasts = async ns => (await admin.command({ _shardletChunks: ns, balancerOnly: true })).collections;
const rounds = async () => (await admin.command({ balancerStatus: 1 })).numBalancerRounds;

/** Runs the balancer, and returns the migrations of its first round that has any. */
async function startedMigrations() {
  const rejections = await Promise.all(shards.map(shard => failPoint(shard, 'failCommand', { failCommands: ['_shardsvrMoveRange'], errorCode: 2 })));
  const { totalLinesWritten: linesBefore } = await configServer.command({ getLog: 'global' });
  const filter = { what: 'balancer.round', time: { $gte: new Date() } }, firstRound = () => config('actionlog').findOne(filter, { sort: { time: 1 } });
  // Each earlier round splits a chunk at a zone bound or releases orphans, and the first one may have begun before the start.
  const lastRound = await rounds() + 2 * MOST_RANGES + 4;
  await admin.command({ balancerStart: 1 });
  await until(async () => await firstRound() || await rounds() > lastRound);
  await admin.command({ balancerStop: 1 });
  const stoppedAt = await rounds(), round = await firstRound(), { log, totalLinesWritten } = await configServer.command({ getLog: 'global' });
  await Promise.all(rejections.map(rejection => rejection.off()));
  await until(async () => await rounds() > stoppedAt, 'a round forgets the failures');
  assert.ok(!round?.details.errorOccurred, round?.details.errmsg);
  return log.slice(log.length - (totalLinesWritten - linesBefore)).filter(line => line.includes('"Balancer is requesting a migration"'))
    .slice(0, round?.details.candidateChunks ?? 0).map(line => JSON.parse(line).attr).map(attr => describe(attr.namespace, attr));
}

/** Returns the texts of the forecasts. */
async function checkLayouts(n) {
  const texts = [];
  for (const layout of range(n)) {
    await generateLayout();
    const all = await forecasts(1), one = pick(all), where = `layout ${layout} of SEED=${SEED}: ${JSON.stringify(all)}`;
    assert.deepEqual((await forecasts(one.ns))[0].balancer.next, one.balancer.next, where);
    const predicted = all.flatMap(({ ns, balancer }) => balancer.next.map(migration => describe(ns, migration)));
    assert.deepEqual(predicted.sort(), (await startedMigrations()).filter(text => text.startsWith('app.')).sort(), where);
    texts.push(...all.map(({ balancer }) => balancer.text));
  }
  return texts;
}

test('the balancer starts the predicted migrations', () => checkLayouts(8));

test('the balancer starts the predicted migrations on 200 layouts', longOnly(), async () => {
  const texts = await checkLayouts(200);
  // A change of the generator must not leave out a kind of layout unnoticed.
  for (const phrase of ['is draining.', 'is not in the zone', 'the threshold is', 'At the same time', 'will first migrate', 'must first split',
    'jumbo', 'no shard can receive', 'is balanced']) {
    assert.ok(texts.some(text => text.includes(phrase)), `No forecast says "${phrase}".`);
  }
});
