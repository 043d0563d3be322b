// Rules, strict mode, reset and chaos must not cause errors or wrong results in a correct application.
import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { fails, range, startForFaults } from '../../support/suite-cluster.mjs';

const { cluster, connect, stop } = await startForFaults({ routers: 2 });
after(stop);
const [client, other] = (await cluster.status()).filter(m => m.state === 'router').map(m => connect(`mongodb://${m.host}/`));
const admin = client.db('admin');
const configure = settings => admin.command({ shardletConfigure: 1, ...settings });
const rowOf = c => client.db('config').collection('collections').findOne({ _id: c.namespace });
const indexNames = async c => (await c.indexes()).map(index => index.name).sort();
const findings = async kind => (await admin.command({ shardletReport: 1 })).findings.filter(f => f.kind === kind);
const otherShard = async c => ((await client.db('config').collection('databases').findOne({ _id: c.dbName })).primary === 'sh1' ? 'sh2' : 'sh1');

async function filled(ns, documents) {
  const [db, name] = ns.split('.'), c = client.db(db).collection(name);
  await c.insertMany(documents);
  return c;
}

await admin.command({ balancerStop: 1 });
beforeEach(async () => {
  await configure({ shardAll: true, shardKeys: [{ pattern: 'ranged.*', key: { k: 1 } }], record: true, strict: true, chaos: [], seed: 1 });
  await admin.command({ shardletReport: 1, clear: true });
});

test('a reset empties every kind of collection, and deletes orphans even if a cursor is open', async () => {
  const db = client.db('reset'), timeseries = { timeField: 't', metaField: 'k' };
  await db.createCollection('series', { timeseries });
  await db.createCollection('capped', { capped: true, size: 10000 });
  await db.createCollection('clustered', { clusteredIndex: { key: { _id: 1 }, unique: true } });
  await admin.command({ shardCollection: 'reset.shardedSeries', key: { k: 'hashed' }, timeseries });
  for (const name of ['moved', 'read']) await admin.command({ shardCollection: `reset.${name}`, key: { k: 1 } });
  const names = ['series', 'capped', 'clustered', 'shardedSeries', 'moved', 'read'];
  for (const name of names) await filled(`reset.${name}`, range(10).map(k => ({ t: new Date(), k })));
  const cursor = db.collection('read').find().batchSize(1);
  await cursor.next();
  for (const name of ['moved', 'read'])
    await admin.command({ moveRange: `reset.${name}`, min: { k: 5 }, toShard: await otherShard(db.collection(name)) });
  assert.equal((await admin.command({ shardletReset: 1 })).deleted, 60);
  for (const name of names) assert.equal(await db.collection(name).estimatedDocumentCount(), 0, name);
  assert.deepEqual((await db.collection('read').aggregate([{ $collStats: { storageStats: {} } }]).toArray()).map(s => s.storageStats.numOrphanDocs), [0, 0]);
  assert.deepEqual(await cursor.toArray(), []);
});

test('spreading leaves no orphans, and waits for open cursors', async () => {
  const c = await filled('ranged.spread', range(6).map(_id => ({ _id, k: 0 })));
  const chunks = async () => client.db('config').collection('chunks').countDocuments({ uuid: (await rowOf(c)).uuid });
  const cursor = c.find().batchSize(2), stream = c.watch();
  await Promise.all([cursor.next(), stream.tryNext()]);
  await c.insertMany(range(20).map(i => ({ _id: 10 + i, k: i % 10 })));
  assert.equal(await chunks(), 1);
  await cursor.close();
  await c.insertOne({ _id: 30, k: 10 });
  await stream.close();
  assert.deepEqual([await chunks(), await c.estimatedDocumentCount()], [2, 27]);
});

test('an index is not built over the orphans of deleted documents', async () => {
  const c = await filled('ranged.orphans', range(6).map(_id => ({ _id, k: _id % 2, place: 'nowhere' })));
  await admin.command({ moveRange: c.namespace, min: { k: 1 }, toShard: await otherShard(c) });
  await c.deleteMany({ _id: { $gte: 2 } });
  await c.createIndex({ k: 1 }, { unique: true });
  await fails(c.createIndex({ place: '2dsphere' }), 16755);
});

test('collMod does not take the orphans of deleted documents for duplicates', quickToo(), async () => {
  const c = await filled('ranged.unique', range(4).map(_id => ({ _id, k: _id % 2, n: 1 })));
  await c.createIndex({ k: 1, n: 1 }, { name: 'pair' });
  await admin.command({ moveRange: c.namespace, min: { k: 1 }, toShard: await otherShard(c) });
  await c.deleteMany({ _id: { $gte: 2 } });
  for (const option of ['prepareUnique', 'unique']) await c.db.command({ collMod: 'unique', index: { name: 'pair', [option]: true } });
  await fails(c.insertOne({ k: 1, n: 1 }), 11000);
});

test('readers do not notice that a unique index takes the default key away', async () => {
  const c = await filled('readers.c', range(200).map(_id => ({ _id, email: _id }))), { uuid } = await rowOf(c);
  const far = other.db('readers').collection('c'), session = other.startSession({ snapshot: true });
  const snapshot = async () => [(await far.find({}, { session }).sort({ email: -1 }).skip(1).toArray()).map(d => d.email),
    await far.aggregate([{ $group: { _id: 0, n: { $sum: 1 } } }], { session }).toArray(), (await far.distinct('email', {}, { session })).length];
  const before = await snapshot(), cursor = c.find().batchSize(10), first = await cursor.next();
  await c.insertOne({ _id: 200, email: 200 });
  await Promise.all([c.createIndex({ email: 1 }, { unique: true }), far.createIndex({ email: 1 }, { unique: true }), far.createIndex({ n: 1 })]);
  assert.equal(new Set([first, ...await cursor.toArray()].map(d => d.email).filter(email => email < 200)).size, 200);
  await c.deleteMany({ _id: { $gte: 100 } });
  assert.deepEqual(await snapshot(), before);
  await session.endSession();
  const row = await rowOf(c);
  assert.deepEqual([row.unsplittable, row.uuid, await indexNames(far)], [true, uuid, ['_id_', 'email_1', 'n_1']]);
  assert.equal((await far.db.command({ collStats: 'c' })).sharded, false);
  for (const email of range(6)) await fails(far.insertOne({ email }), 11000);
});

test('a collection that was unsharded in place finds its duplicates, and can be moved and sharded', async () => {
  const c = await filled('inPlace.c', range(40).map(_id => ({ _id, email: _id, pair: _id % 39 })));
  const ids = async () => (await c.find().sort({ _id: 1 }).toArray()).map(d => d._id);
  await c.createIndex({ email: 1 }, { unique: true });
  for (const _id of range(6)) {
    await c.updateOne({ _id: 39 }, { $set: { pair: _id } });
    await fails(c.createIndex({ pair: 1 }, { unique: true }), 11000);
  }
  assert.deepEqual((await admin.command({ checkMetadataConsistency: 1 })).cursor.firstBatch, []);
  const away = await otherShard(c);
  await admin.command({ moveCollection: c.namespace, toShard: away });
  assert.deepEqual(await ids(), range(40));
  const second = await filled('inPlace.second', range(40).map(_id => ({ _id, email: _id })));
  await second.createIndex({ email: 1 }, { unique: true });
  await admin.command({ shardCollection: second.namespace, key: { email: 1 } });
  await admin.command({ moveRange: second.namespace, min: { email: 20 }, toShard: away, waitForDelete: true });
  assert.equal(await second.estimatedDocumentCount(), 40);
  for (const _id of range(40)) assert.deepEqual(await second.find({ _id }).toArray(), [{ _id, email: _id }]);
});

test('another shard takes the collection if a cursor reads orphans on the primary shard', async () => {
  const c = await filled('elsewhere.c', range(40).map(_id => ({ _id, email: _id }))), { uuid } = await rowOf(c), to = await otherShard(c);
  const cursor = c.find().batchSize(2);
  await cursor.next();
  const { min, max } = await client.db('config').collection('chunks').findOne({ uuid, shard: { $ne: to } }, { promoteLongs: false });
  await admin.command({ moveRange: c.namespace, min, max, toShard: to });
  await c.createIndex({ email: 1 }, { unique: true });
  assert.deepEqual([(await rowOf(c)).uuid, (await cursor.toArray()).length, await indexNames(c)], [uuid, 39, ['_id_', 'email_1']]);
});

test('a cursor continues after a resharding in strict mode', async () => {
  const c = await filled('resharded.c', range(200).map(_id => ({ _id }))), cursor = c.find().batchSize(10);
  await cursor.next();
  await admin.command({ unshardCollection: c.namespace });
  assert.equal((await cursor.toArray()).length, 199);
});

test('collMod can make an index unique by its name', quickToo(), async () => {
  const c = await filled('named.c', range(5).map(email => ({ email })));
  await c.createIndex({ email: 1 }, { name: 'mail' });
  for (const option of ['prepareUnique', 'unique']) await c.db.command({ collMod: 'c', index: { name: 'mail', [option]: true } });
  await fails(c.insertOne({ email: 1 }), 11000);
});

test('a unique index succeeds while another router creates its collection', async () => {
  for (const i of range(16)) {
    const [a, b] = [client, other].map(each => each.db('race').collection(`c${i}`));
    await Promise.all([a.createIndex({ email: 1 }, { unique: true }), i % 4 ? b.insertOne({ email: 1 }) : b.db.createCollection(`c${i}`)]);
    assert.deepEqual(await indexNames(b), ['_id_', 'email_1']);
  }
  assert.deepEqual(await findings('not-shardable'), []);
});

test('a name that keeps getting a unique index is sharded only if a write comes first', async () => {
  const created = async i => {
    const c = await client.db(`postponed${i}`).createCollection('users');
    await c.createIndex({ name: 1 });
    return [c, Boolean(await rowOf(c))];
  };
  for (const i of range(4)) {
    const [c, sharded] = await created(i);
    assert.equal(sharded, i < 3);
    await c.createIndex({ email: 1 }, { unique: true });
    await c.insertOne({ email: 1 });
  }
  assert.equal((await findings('unique-index-conflict')).length, 4);
  const [c] = await created(4);
  await c.insertOne({ email: 1 });
  assert.deepEqual([(await rowOf(c)).key, (await created(5))[1]], [{ _id: 'hashed' }, true]);
});

test('a repeated createIndexes needs no coordinator, unless a shard lacks the index', quickToo(), async () => {
  await filled('repeated.c', range(20).map(_id => ({ _id, a: _id })));
  const shards = (await cluster.status()).filter(m => m.set.startsWith('sh')).map(m => connect(`mongodb://${m.host}/?directConnection=true`));
  const coordinated = async () => (await Promise.all(shards.map(shard => shard.db('admin').command({ serverStatus: 1 }))))
    .reduce((sum, status) => sum + status.metrics.commands._shardsvrChangeDefinition.total, 0);
  const command = { createIndexes: 'c', indexes: [{ key: { a: 1 }, name: 'a_1' }] }, create = router => router.db('repeated').command(command);
  await create(client);
  const expected = (await create(other)).raw, before = await coordinated();
  assert.deepEqual((await create(client)).raw, expected);
  assert.equal(await coordinated(), before);
  for (const dropper of [other, shards.at(-1)]) {
    await dropper.db('repeated').collection('c').dropIndex('a_1');
    const dropped = await coordinated();
    await create(client);
    assert.equal(await coordinated(), dropped + 1);
    for (const shard of shards) assert.ok(await shard.db('repeated').collection('c').indexExists('a_1'));
  }
});

test("the application's own _id_hashed index and its own hashed key stay", async () => {
  const c = await filled('own.c', [{ email: 1 }]);
  await other.db('own').collection('c').createIndex({ _id: 'hashed' });
  await c.createIndex({ email: 1 }, { unique: true });
  assert.deepEqual(await indexNames(c), ['_id_', '_id_hashed', 'email_1']);
  await admin.command({ shardCollection: 'own.sharded', key: { _id: 'hashed' } });
  await fails(other.db('own').collection('sharded').createIndex({ email: 1 }, { unique: true }), 67);
});

test('strict mode varies ties also if _id is an array', async () => {
  const c = await filled('arrays.c', range(8).map(i => ({ names: ['same'], roles: ['user', i] })));
  const groups = [{ $group: { _id: '$roles', names: { $first: '$names' } } }];
  const page = async skip => (await c.aggregate([...groups, { $sort: { names: 1 } }, { $skip: skip }, { $limit: 4 }]).toArray());
  assert.deepEqual(await page(0), [7, 6, 5, 4].map(i => ({ _id: ['user', i], names: ['same'] })));
  assert.deepEqual((await page(4)).map(d => d._id[1]), [4, 5, 6, 7]);
  const view = await c.db.createCollection('groups', { viewOn: 'c', pipeline: groups });
  await configure({ shardAll: false });
  assert.equal((await view.find().sort({ names: 1 }).limit(3).toArray()).length, 3);
  assert.equal((await view.aggregate([{ $sort: { names: 1 } }]).toArray()).length, 8);
});

test('the seed of chaos does not change the order of results', async () => {
  const c = await filled('order.c', range(20).map(_id => ({ _id })));
  const order = async settings => (await configure(settings), (await c.find().toArray()).map(d => d._id));
  const plain = await order({ seed: 1 });
  assert.notDeepEqual(await order({ seed: 2 }), plain);
  assert.deepEqual(await order({ seed: 2, chaos: ['lost-replies'] }), plain);
});

test('the report names _id values that only the default collation makes equal, before and after a reset', async () => {
  const c = await client.db('cased').createCollection('c', { collation: { locale: 'en', strength: 2 } });
  const documents = range(30).flatMap(i => [{ _id: `ada${i}` }, { _id: `ADA${i}` }]);
  await c.insertMany(documents, { ordered: false }).catch(e => assert.equal(e.code, 11000));
  assert.equal((await findings('duplicate-id')).length, 1);
  await admin.command({ shardletReset: 1 });
  assert.equal((await findings('duplicate-id')).length, 1);
});

test('only an index that covers all results makes paging stable, and a time series may repeat an _id', async () => {
  await configure({ shardAll: false });
  const c = await filled('paging.c', [{ a: 1, b: 1, live: true }]);
  await c.createIndex({ a: 1 }, { unique: true, sparse: true });
  await c.createIndex({ b: 1 }, { unique: true, partialFilterExpression: { live: true } });
  for (const [filter, sort] of [[{}, 'a'], [{ a: { $gt: 0 } }, 'a'], [{ live: { $ne: false } }, 'b'], [{ live: true }, 'b']])
    await c.find(filter).sort(sort).skip(1).toArray();
  assert.deepEqual((await findings('unstable-paging')).map(f => JSON.stringify(f.shape)).sort(), ['{"live":{"$ne":"?"}}', '{}']);
  await admin.command({ shardCollection: 'paging.series', key: { m: 1 }, timeseries: { timeField: 't', metaField: 'm' } });
  await filled('paging.series', range(2).map(m => ({ _id: 1, t: new Date(), m })));
  assert.deepEqual(await findings('duplicate-id'), []);
});

test('chaos fails an updateMany only if a repetition would change a document again', async () => {
  await configure({ chaos: ['lost-replies'] });
  const idempotent = [
    [{}, [{ $set: { total: { $multiply: ['$n', 2] }, at: '$$NOW' } }, { $set: { tax: { $divide: ['$total', 5] } } }]],
    [{}, [{ $set: { name: { $toLower: '$name' } } }]],
    [{}, { $set: { text: { add: 1 } }, $bit: { n: { or: 4 } } }],
    [{}, { $currentDate: { at: true } }],
    [{ on: true }, { $set: { on: false }, $inc: { n: 1 } }],
    [{ tags: { $ne: 'new' } }, { $push: { tags: 'new' } }],
  ];
  const repeating = [
    [{}, [{ $set: { on: { $not: '$on' } } }]],
    [{}, [{ $set: { n: '$name', name: '$n' } }]],
    [{}, [{ $replaceWith: { $mergeObjects: ['$$ROOT', { n: { $add: ['$n', 1] } }] } }]],
    [{}, { $bit: { n: { xor: 1 } } }],
    [{ n: { $gt: 0 } }, { $inc: { n: -1 } }],
  ];
  const failed = [];
  for (const [i, [filter, update]] of [...idempotent, ...repeating].entries()) {
    const c = await filled(`repeated.c${i}`, range(3).map(() => ({ n: 3, name: 'Ada', on: true })));
    failed.push(await c.updateMany(filter, update).then(() => false, () => true));
  }
  assert.deepEqual(failed, [...idempotent.map(() => false), ...repeating.map(() => true)]);
});

test('under chaos a deleted _id can be used again, although a cursor keeps its orphan', async () => {
  const c = await filled('ranged.again', range(6).map(_id => ({ _id, k: _id % 2 })));
  await configure({ chaos: ['migrations'] });
  const cursor = c.find().batchSize(2);
  await cursor.next();
  await admin.command({ moveRange: c.namespace, min: { k: 1 }, toShard: await otherShard(c) });
  await client.withSession(s => s.withTransaction(async session => {
    await c.deleteOne({ _id: 3, k: 1 }, { session });
    await c.insertOne({ _id: 3, k: 0 }, { session });
  }));
  await c.deleteOne({ _id: 5, k: 1 });
  await c.updateOne({ _id: 5, k: 0 }, { $set: { again: true } }, { upsert: true });
  await cursor.close();
  assert.equal(await c.countDocuments({ k: 0 }), 5);
});
