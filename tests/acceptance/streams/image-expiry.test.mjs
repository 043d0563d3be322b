// The cluster parameter changeStreamOptions. The expected events and errors are those of MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { newStableCluster, primaryOf, run } from '../../support/replica-set.mjs';
import { fails } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const BOTH = { fullDocument: 'whenAvailable', fullDocumentBeforeChange: 'whenAvailable' };
const KEPT = [[1, undefined], [2, 1], [3, 2], [undefined, 3]], EXPIRED = [[1, undefined], [null, null], [3, null], [undefined, null]];

const expire = (client, expireAfterSeconds, options) =>
  client.db('admin').command({ setClusterParameter: { changeStreamOptions: { preAndPostImages: { expireAfterSeconds } } }, ...options });
const expiryOf = async daemon => (await run(daemon, { getClusterParameter: 'changeStreamOptions' })).clusterParameters[0].preAndPostImages.expireAfterSeconds;
const imagesOf = event => [event.fullDocument, event.fullDocumentBeforeChange].map(image => image && image.a);

/** Inserts, updates, replaces and deletes a document. Returns a function that opens a stream of these events through a client. */
async function change(client, name) {
  const c = await client.db(name).createCollection('c', { changeStreamPreAndPostImages: { enabled: true } });
  const { operationTime } = await client.db(name).command({ insert: 'c', documents: [{ _id: 1, a: 1 }] });
  await c.updateOne({ _id: 1 }, { $set: { a: 2 } });
  await c.replaceOne({ _id: 1 }, { a: 3 });
  await c.deleteOne({ _id: 1 });
  return (reader, options = BOTH) => reader.db(name).collection('c').watch([], { startAtOperationTime: operationTime, ...options });
}

async function read(stream, count = 4) {
  const images = [];
  while (images.length < count) images.push(imagesOf(await stream.next().catch(error => stream.close().then(() => { throw error; }))));
  await stream.close();
  return images;
}

async function awaitExpiry(open, client) {
  await until(async () => (await read(open(client)))[3][1] === null, 'the images have expired');
  assert.deepEqual(await read(open(client)), EXPIRED);
}

test('images expire on every member of a plain set, and never return', quickToo(), async t => {
  const cluster = newStableCluster(t), { members } = await cluster.replicaSet('shardd', 'set', 2), primary = await primaryOf(members);
  const client = await primary.client(), secondary = members.find(m => m !== primary), open = await change(client, 'shop');
  for (const seconds of [3600, 2 ** 53]) {
    await expire(client, seconds);
    assert.deepEqual(await read(open(client)), KEPT);
  }
  const idle = open(client, { ...BOTH, batchSize: 1 }), idleRequired = open(client, { fullDocument: 'required', batchSize: 1 });
  await Promise.all([idle.next(), idleRequired.next()]);

  await expire(client, 1);
  await awaitExpiry(open, client);
  await awaitExpiry(open, await secondary.client());
  assert.deepEqual(await read(idle, 3), EXPIRED.slice(1));
  await fails(read(idleRequired, 1), 47);
  for (const field of Object.keys(BOTH)) await fails(read(open(client, { [field]: 'required' })), 47);

  await Promise.all([3600, 'off', 7200].map(seconds => expire(client, seconds)));
  await expire(client, 'off');
  assert.deepEqual(Object.keys((await run(primary, { getClusterParameter: 'changeStreamOptions' })).clusterParameters[0]),
    ['_id', 'clusterParameterTime', 'preAndPostImages']);
  assert.deepEqual(await read((await change(client, 'later'))(client)), KEPT);
  await secondary.stop('SIGKILL');
  await secondary.start();
  for (const member of members) assert.deepEqual(await read(open(await member.client())), EXPIRED);
});

test('images expire on every shard, including a new one and one that was down', async t => {
  const cluster = await Cluster.start({ members: 2, addShards: false }), { client, sets: { sh1, sh2 } } = cluster, admin = client.db('admin');
  t.after(() => cluster.stop());
  await expire(await (await primaryOf(sh1.members)).client(), 3600);
  await admin.command({ addShard: sh1.hosts });
  assert.equal(await expiryOf(cluster.routers[0]), 3600, 'the first shard passes its expiry on');
  const first = await change(client, 'first');
  assert.deepEqual(await read(first(client)), KEPT);
  await expire(client, 1);
  assert.equal(await expiryOf(await primaryOf(sh1.members)), 1);
  await awaitExpiry(first, client);
  await fails(read(first(client, { fullDocumentBeforeChange: 'required' })), 47);

  await admin.command({ addShard: sh2.hosts });
  assert.equal(await expiryOf(await primaryOf(sh2.members)), 1);
  await admin.command({ enableSharding: 'second', primaryShard: 'sh2' });
  const second = await change(client, 'second');
  for (const reader of [client, ...await Promise.all(sh2.members.map(m => m.client()))]) await awaitExpiry(second, reader);

  await expire(client, 'off');
  const third = await admin.command({ enableSharding: 'third', primaryShard: 'sh2' }).then(() => change(client, 'third'));
  assert.deepEqual([await read(first(client)), await read(third(client))], [EXPIRED, KEPT]);
  const former = await primaryOf(sh2.members), next = sh2.members.find(m => m !== former);
  await Promise.all(sh2.members.map(m => m.stop()));
  await assert.rejects(expire(client, 1, { maxTimeMS: 1000 }));
  await until(async () => await expiryOf(cluster.routers[0]) === 1);
  await Promise.all(sh2.members.map(m => m.launch()));
  await untilNoError(() => run(next, { replSetStepUp: 1 }));
  await awaitExpiry(third, await former.client());
});
