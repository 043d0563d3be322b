// Upgrades a cluster of the previous release one daemon at a time, in the changelog's order, while clients write.
// PREVIOUS_BIN names the directory with that release's programs. Without it, the test builds them from PREVIOUS_COMMIT.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { MongoClient } from 'mongodb';
import { bin, root } from '../../support/environment.mjs';
import { Cluster, initiate } from '../../support/manual-cluster.mjs';
import { restart } from '../../support/replica-set.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { administer } from '../../support/wire.mjs';

const PREVIOUS_COMMIT = '043d3333', NS = 'shop.orders';

function buildPrevious() {
  const folder = path.join(bin, `previous-${PREVIOUS_COMMIT}`);
  fs.mkdirSync(folder, { recursive: true });
  // That release needs libraries of its own. Optimizing it would take several times as long as the test.
  const script = 'test -f "$1/Makefile" || git archive "$0" | tar -x -C "$1" && make -s -C "$1" deps'
    + ' && make -s -C "$1" -j"$(nproc)" BUILD=build CFLAGS=-O0 WARNINGS=-w';
  execFileSync('sh', ['-c', script, PREVIOUS_COMMIT, folder], { cwd: root, stdio: 'inherit', env: { ...process.env, MAKEFLAGS: '' } });
  return path.join(folder, 'build');
}
const previous = path.resolve(process.env.PREVIOUS_BIN ?? buildPrevious());

class OldCluster extends Cluster {
  server(...args) { return Object.assign(super.server(...args), { programs: previous }); }
}

/** Repeats `write` until stop(). A write that has failed may have been applied, so the checks accept both outcomes. */
function writer(write) {
  const w = { acknowledged: [], errors: [], attempts: 0 };
  let stopped = false;
  const done = (async () => {
    for (; !stopped; await sleep(20)) {
      const n = w.attempts++;
      await write(n).then(() => w.acknowledged.push(n), error => w.errors.push(error));
    }
  })();
  return Object.assign(w, { stop() { stopped = true; return done; } });
}

test('a rolling upgrade loses and repeats no write, and the mixed cluster moves data', async t => {
  const cluster = new OldCluster();
  const sets = [await cluster.replicaSet('configsvr', 'cfg', 3), await cluster.replicaSet('shardd', 'sh1', 3), await cluster.replicaSet('shardd', 'sh2', 3)];
  const routers = [await cluster.router(), await cluster.router()];
  const client = new MongoClient(`mongodb://${routers.map(r => r.hostPort)}/`), admin = client.db('admin'), db = client.db('shop');
  const orders = db.collection('orders'), accounts = db.collection('accounts');
  let writers = [];
  t.after(async () => {
    await Promise.all(writers.map(w => w.stop()));
    await client.close();
    await cluster.stop();
  });
  for (const { hosts } of sets.slice(1)) await admin.command({ addShard: hosts });
  await admin.command({ balancerStop: 1 });
  await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
  for (const ns of [NS, 'shop.accounts', 'shop.archive']) {
    await admin.command({ shardCollection: ns, key: { k: 1 } });
    await admin.command({ moveRange: ns, min: { k: 2 }, toShard: 'sh2', waitForDelete: true });
  }
  await accounts.insertMany([0, 1, 2].map(k => ({ _id: k, k, n: 0 })));
  await db.collection('archive').insertMany(Array.from({ length: 200 }, (_, k) => ({ k, a: k, b: -k })));
  const { operationTime } = await db.command({ insert: 'orders', documents: [{ _id: -1, k: 0 }] });

  const add = (k, n, session) => accounts.updateOne({ _id: k, k }, { $inc: { n } }, { session });
  const [inserts, increments, transfers] = writers = [
    writer(n => orders.insertOne({ _id: n, k: n % 4 })),
    writer(() => add(1, 1)),
    writer(() => client.withSession(session => session.withTransaction(async () => { await add(0, -1, session); await add(2, 1, session); }))),
  ];
  async function awaitWrites(what) {
    const before = writers.map(w => w.acknowledged.length);
    await until(() => writers.every((w, i) => w.acknowledged.length > before[i] + 2), `writes ${what}`);
  }
  async function upgrade(daemon) {
    await daemon.stop();
    await Object.assign(daemon, { programs: undefined }).start();
    await awaitWrites(`after the upgrade of ${daemon.name}`);
  }
  async function upgradeSet({ name, members }) {
    const primary = await until(() => cluster.primary(name));
    for (const member of members) if (member !== primary) await upgrade(member);
    await untilNoError(async () => (await administer(primary.port, { hello: 1 })).isWritablePrimary && administer(primary.port, { replSetStepDown: 60 }));
    await awaitWrites(`under a new primary of ${name}`);
    await upgrade(primary);
  }
  async function moveData(key) {
    for (const toShard of ['sh1', 'sh2']) await admin.command({ moveRange: NS, min: { k: 2 }, toShard, waitForDelete: true });
    await admin.command({ reshardCollection: 'shop.archive', key, numInitialChunks: 2 });
    const group = { $group: { _id: null, n: { $sum: 1 }, least: { $minN: { input: '$b', n: 2 } } } };
    assert.deepEqual(await db.collection('archive').aggregate([group]).toArray(), [{ _id: null, n: 200, least: [-199, -198] }]);
  }

  // This stream stays open while its router and its shards are replaced.
  const live = orders.watch([], { startAtOperationTime: operationTime, maxAwaitTimeMS: 100 }), liveIds = [];
  let liveError;
  live.on('change', event => liveIds.push(event.documentKey._id)).on('error', error => { liveError = error; });

  await awaitWrites('on the previous release');
  await upgradeSet(sets[0]);
  await upgradeSet(sets[2]);
  await moveData({ a: 1 }); // with an old coordinator and a new participant
  await upgradeSet(sets[1]);
  await moveData({ b: 1 }); // with old routers
  for (const router of routers) await upgrade(router);
  await Promise.all(writers.map(w => w.stop()));

  const version = async daemon => (await administer(daemon.port, { buildInfo: 1 })).gitVersion;
  assert.deepEqual([...new Set(await Promise.all(cluster.daemons.map(version)))], [JSON.parse(fs.readFileSync(`${root}/deploy/package.json`)).version]);
  const ids = await orders.find().map(order => order._id).toArray(), stored = new Set(ids);
  assert.equal(stored.size, ids.length);
  assert.deepEqual(inserts.acknowledged.filter(id => !stored.has(id)), []);
  const [debit, counter, credit] = await accounts.find().sort({ k: 1 }).map(account => account.n).toArray();
  assert.equal(debit + credit, 0);
  for (const [n, w] of [[counter, increments], [credit, transfers]])
    assert.ok(n >= w.acknowledged.length && n <= w.attempts, `${n} of ${w.attempts} writes were applied, and ${w.acknowledged.length} acknowledged`);
  await until(() => liveError || liveIds.length >= ids.length, 'the events of the open stream');
  assert.ifError(liveError);
  await live.close();
  assert.deepEqual(liveIds.toSorted(), ids.toSorted());
  const stream = orders.watch([], { startAtOperationTime: operationTime }), events = [];
  while (events.length < ids.length) events.push((await stream.next()).documentKey._id);
  await stream.close();
  assert.deepEqual(events.sort(), ids.sort());
  t.diagnostic(`${writers.map(w => w.acknowledged.length)} acknowledged writes; errors: ${writers.flatMap(w => w.errors).join('; ') || 'none'}`);
});

// A batch that exceeds a capped collection evicts its own documents, so one entry inserts and removes the same record.
test('a secondary of the previous release applies capped entries that evict their own inserts', async t => {
  const cluster = new OldCluster(), { members, conf } = await cluster.members('shardd', 'set', [{}, { priority: 0 }]), [primary, secondary] = members;
  t.after(() => cluster.stop());
  await restart(primary, { programs: undefined });
  await initiate(members, conf);
  const db = (await primary.client({ w: 2 })).db('app'), c = await db.createCollection('log', { capped: true, size: 4096, max: 3 });
  await c.createIndex({ u: 1 }, { unique: true });
  const insert = first => c.insertMany(Array.from({ length: 20 }, (_, i) => ({ _id: first + i, u: first + i })));
  const lastIndex = async () => Number((await administer(primary.port, { _isSelf: 1 })).last.index), before = await lastIndex();
  await insert(0);
  assert.ok(await lastIndex() - before < 20 / 3, 'the entries are longer than the collection');
  await Promise.all([100, 200, 300, 400].map(insert));
  const expected = await c.find().toArray();
  async function check() {
    const copy = (await secondary.client({ readPreference: 'secondary' })).db('app');
    await until(async () => isDeepStrictEqual(await copy.collection('log').find().toArray(), expected), 'the secondary has the same documents');
    const { valid, nrecords, keysPerIndex } = await copy.command({ validate: 'log', full: true }, { readPreference: 'secondary' });
    assert.deepEqual({ valid, nrecords, keysPerIndex }, { valid: true, nrecords: 3, keysPerIndex: { _id_: 3, u_1: 3 } });
  }
  await check();
  await restart(secondary, {}, 'SIGKILL'); // It replays the entries.
  await check();
  await restart(secondary, { programs: undefined });
  await check();
});
