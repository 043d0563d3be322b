// Rule V8 of shardd/metadata/version_check.h: the reads that a member serves while its replica set has no primary.
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { PATIENCE_MS, until, untilNoError } from '../../support/wait.mjs';

const cluster = await launchCluster({ shards: 2, members: 3, routers: 2, setParameter: { enableTestCommands: true } });
const daemons = await cluster.status();
const connect = (d, options) => new MongoClient(`mongodb://${d.host}/`, { directConnection: true, ...options });
const [router, staleRouter] = daemons.filter(d => d.state === 'router').map(d => connect(d, { w: 3, retryReads: false }));
const admin = router.db('admin');
const membersOf = set => daemons.filter(d => d.set === set).map(d => ({ ...d, client: connect(d) }));
const sets = { sh1: membersOf('sh1'), sh2: membersOf('sh2') };
const on = (member, command) => member.client.db('admin').command(command);
const isPrimary = async member => (await on(member, { hello: 1 })).isWritablePrimary;
const ALL = [...Array(20).keys()];

/** Makes the member primary, and lets the others stand for election again. */
async function elect(member) {
  await on(member, { replSetFreeze: 0 }).catch(() => {}); // a primary rejects the command
  await untilNoError(async () => await isPrimary(member) || !await on(member, { replSetStepUp: 1 }));
  await Promise.all(sets[member.set].filter(m => m !== member).map(m => untilNoError(() => on(m, { replSetFreeze: 0 }))));
}

/** Leaves the member's set without a primary, as the loss of its majority does, but without the wait for a timeout. */
async function depose(member, reachable = sets[member.set]) {
  await Promise.all(reachable.filter(m => m !== member).map(m => on(m, { replSetFreeze: 600 })));
  await on(member, { replSetStepDown: 600, secondaryCatchUpPeriodSecs: 0, force: true });
}

await admin.command({ balancerStop: 1 });
for (const members of Object.values(sets)) {
  await elect(members[0]);
  const { config } = await on(members[0], { replSetGetConfig: 1 });
  config.version++;
  for (const m of config.members) m.tags = { host: m.host };
  await on(members[0], { replSetReconfig: config });
}
const [first, second, third] = sets.sh1, recipient = sets.sh2[0];

const cleanups = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
  await Promise.all([elect(first), elect(recipient)]);
});
after(async () => {
  await Promise.all([router, staleRouter, ...Object.values(sets).flat().map(m => m.client)].map(client => client.close()));
  await cluster.stop();
});

/** Returns the sorted _ids. Reads from these members, and from any secondary of another shard. */
async function read(client, c, members, maxTimeMS = PATIENCE_MS) {
  const readPreference = { mode: 'secondary', tags: [...members.map(({ host }) => ({ host })), {}] };
  const found = await client.db(c.dbName).collection(c.collectionName).find({}, { readPreference, maxTimeMS }).toArray();
  return found.map(d => d._id).sort((a, b) => a - b);
}

/** Waits until the routers know that the member is a secondary, so that a read with its tag goes nowhere else. */
async function awaitSecondary(member) {
  const readPreference = { mode: 'secondary', tags: [{ host: member.host }] };
  const probe = client => client.db(`on_${member.set}`).collection('c').find({}, { readPreference, readConcern: { level: 'available' }, maxTimeMS: 1000 });
  await Promise.all([router, staleRouter].map(client => untilNoError(() => probe(client).toArray())));
}
for (const set of Object.keys(sets)) await admin.command({ enableSharding: `on_${set}`, primaryShard: set });

async function assertServes(c, member, expected = ALL) {
  await awaitSecondary(member);
  for (const client of [staleRouter, router]) assert.deepEqual(await read(client, c, [member]), expected);
}

async function assertWaits(c, member, clients = [staleRouter, router]) {
  await awaitSecondary(member);
  await Promise.all(clients.map(client => assert.rejects(read(client, c, [member], 300), { code: 50 })));
}

let databases = 0;
/** Returns a collection on sh1, which both routers have read from its primary. */
async function unsharded() {
  const c = router.db(`d${databases++}`).collection('c');
  await admin.command({ enableSharding: c.dbName, primaryShard: 'sh1' });
  await c.insertMany(ALL.map(_id => ({ _id })));
  await staleRouter.db(c.dbName).collection('c').findOne();
  return c;
}

/** A write follows the barrier that confirms the primary's metadata. It also waits for the secondaries. */
let writes = 0;
const touch = c => c.updateMany({}, { $set: { touched: ++writes } });

async function shard(c) {
  await admin.command({ shardCollection: c.namespace, key: { _id: 1 } });
  await admin.command({ split: c.namespace, middle: { _id: 10 } });
  await touch(c);
  return c;
}

async function sharded() {
  const c = await shard(await unsharded());
  await staleRouter.db(c.dbName).collection('c').findOne();
  return c;
}

const migrate = (c, options) => admin.command({ moveChunk: c.namespace, find: { _id: 10 }, to: 'sh2', ...options });

/** Holds `work` at a fail point of the member until the end of the test. */
async function hold(member, name, work) {
  const point = await failPoint(member.client, name), done = work().catch(() => {});
  cleanups.push(async () => {
    await point.off();
    await Promise.all([elect(first), elect(recipient)]);
    await done;
  });
  await point.reached();
}

test('V8: a former primary serves sharded and unsharded collections, also to a stale router', async () => {
  const collections = [await unsharded(), await sharded(), await shard(await unsharded())];
  await depose(first);
  for (const c of collections) await assertServes(c, first);
});

test('V8: a secondary keeps its metadata without a primary, and through a term as primary', async () => {
  const collections = [await unsharded(), await sharded()];
  for (const c of collections) await assertServes(c, second);
  await depose(first);
  for (const c of collections) await assertServes(c, second);
  await elect(second);
  await depose(second);
  for (const c of collections) await Promise.all([assertServes(c, second), assertServes(c, first)]);
});

// MongoDB 8.0.23 serves the same collections after the primary and then a secondary are killed.
test('V8: after a failover, the last member serves only the collections that it has used', async () => {
  const used = [await unsharded(), await sharded()], unused = [await unsharded(), await sharded()];
  await elect(second);
  for (const c of used) await touch(c);
  await depose(second);
  for (const c of used) await assertServes(c, second);
  for (const c of unused) await assertWaits(c, second);
});

/** Returns an unsharded collection in a database that has left sh1 and returned. sh1 then has no row for it in config.cache.databases. */
async function inMovedDatabase() {
  const db = `d${databases++}`, c = router.db(db).collection('c');
  await admin.command({ enableSharding: db, primaryShard: 'sh1' });
  await staleRouter.db(db).collection('c').findOne();
  for (const to of ['sh2', 'sh1']) await admin.command({ movePrimary: db, to });
  await c.insertMany(ALL.map(_id => ({ _id })));
  return c;
}

test('V8: a former primary rejects the old version of a database that has moved to it', async () => {
  const c = await inMovedDatabase();
  await depose(first);
  await assertServes(c, first);
});

test('V8: a primary does not keep a table that it has loaded without a majority', async () => {
  const c = await sharded();
  await Promise.all([second, third].map(m => cluster.pause(m.name)));
  cleanups.push(() => cluster.continue());
  await on(first, { flushRouterConfig: c.namespace });
  await c.findOne();
  await depose(first, []);
  await assertWaits(c, first);
});

for (const [point, serves] of [
  ['moveChunkHangAtStep2', true], ['moveChunkHangAtStep3', true], ['moveChunkHangAtStep4', true],
  ['moveChunkHangAtStep5', false], ['hangBeforeLeavingCriticalSection', false], ['moveChunkHangAtStep6', true],
]) {
  test(`V8: a donor that steps down at ${point} ${serves ? 'serves reads' : 'needs a primary'}`, async () => {
    const c = await sharded();
    await hold(first, point, () => migrate(c));
    if (serves) await touch(c);
    await depose(first);
    await (serves ? assertServes : assertWaits)(c, first);
  });
}

for (const [point, serves] of [['moveChunkHangAtStep4', true], ['moveChunkHangAtStep5', false], ['moveChunkHangAtStep6', true]]) {
  test(`V8: a recipient that steps down at ${point} ${serves ? 'serves reads' : 'needs a primary'}`, async () => {
    const c = await sharded();
    await admin.command({ split: c.namespace, middle: { _id: 15 } });
    await migrate(c, { find: { _id: 15 } });
    await touch(c);
    await hold(first, point, () => migrate(c));
    if (serves) await touch(c);
    await depose(recipient);
    await awaitSecondary(recipient);
    if (serves) return assertServes(c, recipient);
    const readPreference = { mode: 'secondary', tags: [{ host: recipient.host }] };
    await assert.rejects(c.findOne({ _id: 17 }, { readPreference, maxTimeMS: 300 }), { code: 50 });
  });
}

const reshard = c => admin.command({ reshardCollection: c.namespace, key: { _id: 'hashed' }, shardDistribution: [{ shard: 'sh2' }], numInitialChunks: 1 });
const movePrimary = c => admin.command({ movePrimary: c.dbName, to: 'sh2' });

for (const [point, serves] of [
  ['reshardingPauseCoordinatorBeforeBlockingWrites', true],
  ['reshardingPauseCoordinatorBeforeDecisionPersisted', false],
  ['reshardingPauseBeforeSwap', false],
]) {
  test(`V8: a primary that steps down at ${point} ${serves ? 'serves reads' : 'needs a primary'}`, async () => {
    const c = await sharded();
    await hold(first, point, () => reshard(c));
    await depose(first);
    await (serves ? assertServes(c, first) : assertWaits(c, first, [staleRouter]));
  });
}

test('V8: a primary that steps down during a movePrimary does not serve the database', async () => {
  const c = await unsharded(), absent = router.db(c.dbName).collection('absent');
  await staleRouter.db(c.dbName).collection('absent').findOne();
  await hold(first, 'hangBeforeMovePrimaryCommit', () => movePrimary(c));
  await depose(first);
  await assertWaits(absent, first, [staleRouter]);
});

for (const [name, command, work] of [
  ['drop', '_configsvrCommitDropCollection', c => c.drop()],
  ['rename', '_configsvrCommitRenameCollection', c => c.rename('other')],
]) {
  test(`V8: a primary that steps down during a ${name} needs a primary`, async () => {
    const c = await sharded(), config = (await cluster.status()).find(d => d.set === 'cfg' && d.state === 'primary');
    const data = { failCommands: [command], errorCode: 6, failInternalCommands: true };
    const point = await failPoint(config, 'failCommand', data), done = work(c).catch(() => {});
    cleanups.push(async () => {
      await point.off();
      await elect(first);
      await done;
    });
    await point.reached();
    await depose(first);
    await assertWaits(c, first);
  });
}

const recreate = async c => {
  await router.db(c.dbName).dropDatabase();
  await admin.command({ enableSharding: c.dbName, primaryShard: 'sh2' });
  await c.insertMany(ALL.map(_id => ({ _id })));
};
for (const [name, create, change] of [
  ['migration', sharded, c => migrate(c, { _waitForDelete: true })], ['resharding', sharded, reshard],
  ['movePrimary', inMovedDatabase, movePrimary], ['dropDatabase', inMovedDatabase, recreate],
]) {
  test(`V8: a former primary discards its metadata when it applies its successor's ${name}`, async () => {
    const c = await create();
    await staleRouter.db(c.dbName).collection('c').findOne();
    await elect(second);
    await change(c);
    await touch(c);
    await router.db('on_sh1').collection('c').insertOne({});
    await assertServes(c, first);
  });
}

test('V8: a partitioned former primary serves the old placement, and never a newer one', async () => {
  const c = await sharded();
  await elect(second);
  await awaitSecondary(first);
  for (const peer of [second, third]) await cluster.cut(first.name, { from: peer.name });
  cleanups.push(() => cluster.join());
  await migrate(c, { _waitForDelete: true });
  assert.deepEqual(await read(staleRouter, c, [first]), ALL);
  await c.findOne({ _id: 15 });
  await assertWaits(c, first, [router]);
  await cluster.join();
  await until(async () => await first.client.db(c.dbName).collection('c').countDocuments({}, { readPreference: 'nearest' }) === 10);
  await assertServes(c, first);
});

test('the reads that wait for a refresh share its failure', async () => {
  const c = await sharded(), command = '_flushRoutingTableCacheUpdates';
  const data = { failCommands: [command], blockConnection: true, blockTimeMS: 1000, errorCode: 8, failInternalCommands: true };
  await awaitSecondary(second);
  await failPoint(first, 'failCommand', data, { times: 1 });
  const codes = await Promise.all(ALL.slice(0, 4).map(() => read(router, c, [second]).catch(e => e.code)));
  assert.deepEqual(codes, [8, 8, 8, 8]);
});
