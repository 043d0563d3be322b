// Pending writes on one shard of a cluster with access control. The router has only realisticFailures.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { LIMIT, W1, allowElections, ask, awaitRollback, codeOf, ids, kill, parameters, replacePrimary, start, startSet, statusOf, whilePaused } from './set.mjs';

const cluster = new Cluster(), keyFile = path.join(cluster.dir, 'key'), argv = ['--keyFile', keyFile];
const auth = { username: 'root', password: 'secret' }, ROOT = { createUser: auth.username, pwd: auth.password, roles: ['root'] };
const ON_FIRST = { _id: { $lt: 100 } }, COMMITTED = { readConcern: { level: 'majority' } };
let shard, router, client, admin, db, c;

before(async () => {
  fs.writeFileSync(keyFile, 'abcdefgh', { mode: 0o600 });
  const [, second] = await Promise.all([['configsvr', 'cfg'], ['shardd', 'sh2']].map(([kind, name]) =>
    cluster.replicaSet(kind, name, 1, { argv: [...argv, ...parameters({ rollbacks: 1 })] })));
  shard = await startSet(cluster, { name: 'sh1', argv });
  await ask(shard.primary, { ...ROOT, writeConcern: { w: 3 } });
  for (const member of shard.members) member.connected = member.client({ auth });
  await allowElections(shard);
  router = await cluster.router(...argv, ...parameters({ realisticFailures: 1 }));
  await ask(router, ROOT);
  client = await router.client({ auth });
  [admin, db] = [client.db('admin'), client.db('d')];
  c = db.collection('c');
  for (const command of [{ addShard: shard.hosts }, { addShard: second.hosts }, { balancerStop: 1 }, { enableSharding: 'd', primaryShard: 'sh2' },
    { shardCollection: 'd.c', key: { _id: 1 } }, { split: 'd.c', middle: { _id: 100 } },
    { moveChunk: 'd.c', find: { _id: 1 }, to: 'sh1', _waitForDelete: true }]) await admin.command(command);
  await c.insertMany([{ _id: 1 }, { _id: 101 }]);
  await db.collection('single').insertOne({ _id: 1 });
  await db.command({ createUser: 'reader', pwd: 'secret', roles: ['read'] });
});
after(() => cluster.stop());

test('U6: A router marks the reads and writes of its clients, including nested reads', () => whilePaused(shard.others, async () => {
  await c.insertMany([{ _id: 2 }, { _id: 102 }, { _id: 3 }], W1);
  assert.deepEqual([await ids(c), await ids(c, COMMITTED)], [[1, 2, 3, 101, 102], [1, 101, 102]]);
  const [{ all }] = await db.collection('single').aggregate([{ $lookup: { from: 'c', pipeline: [{ $match: ON_FIRST }], as: 'all' } }]).toArray();
  assert.equal(all.length, 3);
  assert.equal((await c.updateMany({}, { $set: { n: 1 } }, W1)).modifiedCount, 5);
  assert.equal(await codeOf(c.insertOne({ _id: 4 }, { writeConcern: { w: 'majority', wtimeoutMS: 1 } })), 64);
  assert.equal(await codeOf(c.deleteOne({ _id: 99 }, LIMIT)), 50, 'The implicit default is "majority".');
  assert.equal(await codeOf(c.updateOne({ n: 1 }, { $set: { n: 2 } }, { ...W1, ...LIMIT })), 50, 'A read for a write waits (rule U7).');
  const reader = (await router.client({ auth: { username: 'reader', password: 'secret' }, authSource: 'd' })).db('d').collection('c');
  assert.equal(await reader.countDocuments(ON_FIRST), 4);
  assert.equal(await codeOf(reader.insertOne({ _id: 5 }, W1)), 13);
}));

test('A stream delivers the committed events of a shard without a majority', async () => {
  const stream = c.watch([{ $match: { 'updateDescription.updatedFields.n': 3 } }], { fullDocument: 'updateLookup', maxAwaitTimeMS: 50 });
  await stream.tryNext();
  await c.updateOne({ _id: 1 }, { $set: { n: 3 } });
  await whilePaused(shard.others, async () => {
    await c.updateMany({}, { $set: { n: 4 } }, W1);
    assert.deepEqual((await stream.next()).fullDocument, { _id: 1, n: 3 });
  });
  await stream.close();
});

test('U7: A migration waits for the pending writes, and carries them after their commit', async () => {
  let migration;
  await whilePaused(shard.others, async () => {
    await c.insertOne({ _id: 5 }, W1);
    migration = admin.command({ moveChunk: 'd.c', find: { _id: 1 }, to: 'sh2', _waitForDelete: true });
    await until(async () => (await ask(shard.primary, { currentOp: 1, 'command._shardsvrMoveRange': { $exists: true } })).inprog.length);
    await c.insertOne({ _id: 6 }, W1);
  });
  await migration;
  assert.deepEqual(await ids(c, COMMITTED), [1, 2, 3, 4, 5, 6, 101, 102]);
  await admin.command({ moveChunk: 'd.c', find: { _id: 1 }, to: 'sh1', _waitForDelete: true });
});

test('A router completes a write concern without w from the default of the cluster', async () => {
  const write = options => codeOf(db.command({ update: 'c', updates: [{ q: { _id: 1 }, u: { $inc: { n: 1 } } }], writeConcern: { j: true }, ...options }));
  await c.countDocuments();
  await whilePaused(shard.others, async () => {
    assert.equal(await write(LIMIT), 50);
    await admin.command({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 } });
    assert.equal(await write({ maxTimeMS: 60000 }), 0);
  });
  await admin.command({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 'majority' } });
});

test('U1: A failover loses only the writes of that shard', async () => {
  await c.deleteMany({}, { writeConcern: { w: 'majority' } });
  await c.insertOne({ _id: 1 }, { writeConcern: { w: 3 } });
  await kill(...shard.others);
  await c.insertMany([{ _id: 2 }, { _id: 102 }], W1);
  assert.equal((await statusOf(shard.primary)).pendingWrites, 1);
  await kill(shard.primary);
  await replacePrimary(shard.primary, shard.others);
  await start(shard.primary);
  assert.deepEqual((await awaitRollback(shard.primary)).saved, { 'd.c': [{ _id: 2 }] });
  assert.deepEqual(await untilNoError(() => ids(c)), [1, 102]);
});
