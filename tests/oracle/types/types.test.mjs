// Compares the BSON types of shardlet's replies with MongoDB's, and checks the values of some diagnostic fields.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { BSON } from 'mongodb';
import { KNOWN } from './known.mjs';
import { readRecorded } from './recorded.mjs';
import { WITHOUT_CASE } from './server-cases.mjs';
import { collectInto } from './shape.mjs';
import { Topology, replicaSet, shardedCluster } from './topologies.mjs';

const recorded = readRecorded(), shapes = new Map(), replies = new Map(), collect = collectInto(shapes);
const reply = name => BSON.deserialize(replies.get(name));
const topology = new Topology((name, bytes) => {
  collect(name, bytes);
  replies.set(name, bytes);
}, ['--setParameter', 'syncFiles=false']);

before(async () => {
  await replicaSet(topology);
  await shardedCluster(topology);
});
after(() => topology.stop());

function compare(actual, expected) {
  if (!actual) return ['is missing'];
  if (!expected) return ['is not recorded'];
  if (actual.has('errmsg') !== expected.has('errmsg')) return [actual.has('errmsg') ? 'fails' : 'succeeds'];
  return [...actual].filter(([path]) => expected.has(path)).flatMap(([path, types]) =>
    [...types].filter(type => !expected.get(path).has(type)).map(type => `${path} is ${type} instead of ${[...expected.get(path)].join(' or ')}`));
}

test('each field has the type that it has in MongoDB', () => {
  const names = [...new Set([...recorded.keys(), ...shapes.keys()])];
  const differences = names.flatMap(name => compare(shapes.get(name), recorded.get(name)).map(text => `${name}: ${text}`));
  assert.deepEqual(differences.filter(text => !KNOWN.some(({ pattern }) => pattern.test(text))), []);
  assert.deepEqual(KNOWN.filter(({ pattern }) => !differences.some(text => pattern.test(text))), [], 'Remove the outdated entries from known.mjs');
});

test('each public command has a case or a reason', async () => {
  const covered = new Set([...shapes.keys()].map(name => name.split(' ')[1]));
  for (const probe of topology.probes) {
    const listed = Object.keys((await probe.prepare({ listCommands: 1 })).commands).filter(name => !name.startsWith('_'));
    assert.deepEqual(listed.filter(name => !covered.has(name) && !WITHOUT_CASE.some(({ names }) => names.test(name))), []);
  }
});

test('explain shows a collation wherever MongoDB does', () => {
  const collations = shape => [...shape.keys()].filter(path => path.endsWith('.collation.strength')).sort();
  for (const [name, shape] of shapes) if (name.includes('explain')) assert.deepEqual(collations(shape), collations(recorded.get(name)), name);
  assert.equal(reply('set: explain default collation').queryPlanner.collation.strength, 2);
});

test('statistics have the fields of MongoDB', () => {
  const absent = /\$|operationTime|nNonCompliantDocuments|readTimestamp|nBatchesReturned/;
  for (const [name, shape] of shapes) {
    if (!/: (dbStats|dataSize|validate|listDatabases|getParameter showDetails|\$currentOp idleCursor$)/.test(name)) continue;
    assert.deepEqual([...recorded.get(name).keys()].filter(path => !shape.has(path) && !absent.test(path)), [], name);
  }
  assert.equal(reply('unsharded: aggregate storageStats missing').code, 26);
});

test('a router scales the sizes of each shard, but not the average', () => {
  const [collection, scaledCollection, db, scaledDb] = ['collStats', 'collStats scale', 'dbStats', 'dbStats scale'].map(name => reply(`sharded: ${name}`));
  assert.equal(scaledCollection.shards.sh2.size, Math.floor(collection.shards.sh2.size / 1024));
  for (const [host, { dataSize }] of Object.entries(db.raw)) assert.equal(scaledDb.raw[host].dataSize, dataSize / 1024);
  assert.deepEqual([scaledDb.dataSize, scaledDb.avgObjSize], [db.dataSize / 1024, db.dataSize / db.objects]);
});

test('dbStats reports the space of deleted documents as free', async () => {
  const router = topology.probes.find(probe => probe.form === 'router');
  const free = async () => (await router.prepare({ dbStats: 1, freeStorage: 1, scale: 1000 })).totalFreeStorageSize;
  await router.prepare({ insert: 'c', documents: [{ incompressible: randomBytes(500_000) }] });
  assert.equal(await free(), 0);
  await router.prepare({ delete: 'c', deletes: [{ q: {}, limit: 1 }] });
  assert.equal(Math.round(await free() / 100), 5);
});

test('$shardedDataDistribution tolerates a shard that lacks the collection', async () => {
  const router = topology.probes.find(probe => probe.form === 'router');
  await router.prepare({ shardCollection: 'router.single', key: { _id: 1 } }, 'admin');
  const { cursor } = await router.prepare({ aggregate: 1, pipeline: [{ $shardedDataDistribution: {} }], cursor: {} }, 'admin');
  assert.equal(cursor.firstBatch.find(row => row.ns === 'router.single').shards.length, 1);
});
