// Time series collections: plans, expiry, $out, sharding, and the restrictions that tests/oracle cannot express.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { BSON } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { holdAt, turnOff } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member } = await start({ shards: 2, members: 1, setParameter: { enableTestCommands: true } });
const shards = [await member('sh1'), await member('sh2')], db = router.db('weather');
await admin.command({ enableSharding: 'weather', primaryShard: 'sh1' });

const timeseries = { timeField: 't', metaField: 'm' }, now = Date.now();
const hoursAgo = hours => new Date(now - hours * 3600e3);
const measurements = () => range(200).map(v => ({ t: hoursAgo(Math.floor(v / 10)), m: { sensor: v % 10 }, v }));
const indexNames = async c => (await c.indexes()).map(i => i.name).sort();
const buckets = name => db.collection(`system.buckets.${name}`);
const describe = name => db.listCollections({ name }).next();

async function filled(name, options) {
  const c = await db.createCollection(name, { timeseries, ...options });
  await c.insertMany(measurements());
  return c;
}

async function examined(c, filter) {
  const { executionStats } = await c.find(filter).explain('executionStats');
  return [executionStats.nReturned, executionStats.totalDocsExamined];
}

test('listCollections and collStats describe the collection', async () => {
  await filled('described', { expireAfterSeconds: 1e6 });
  const { type, options, idIndex } = await describe('described');
  assert.deepEqual([type, idIndex], ['timeseries', undefined]);
  assert.deepEqual(options, { expireAfterSeconds: 1e6, timeseries: { ...timeseries, granularity: 'seconds', bucketMaxSpanSeconds: 3600 } });
  const stats = await db.command({ collStats: 'described' });
  assert.deepEqual([stats.nindexes, Object.keys(stats.indexSizes), stats.timeseries.bucketsNs], [1, ['m_1_t_1'], 'weather.system.buckets.described']);
});

test('a time range is read through an index', quickToo(), async () => {
  const c = await filled('planned'), t = { $gt: hoursAgo(3) };
  assert.deepEqual(await examined(c, { m: { sensor: 4 }, t }), [3, 3]);
  assert.deepEqual(await examined(c, { t }), [30, 30]);
  await c.dropIndexes();
  assert.deepEqual(await examined(c, { 'm.sensor': 4, t }), [3, 30]);
});

test('unsupported uses fail and change nothing', async () => {
  const c = await filled('restricted'), plain = await db.createCollection('plain');
  await assert.rejects(c.rename('other'), { code: 166 });
  await assert.rejects(plain.rename('restricted', { dropTarget: true }), { code: 48 });
  for (const write of [session => c.insertOne({ t: new Date() }, { session }), session => c.deleteMany({}, { session }),
    session => db.createCollection('other', { timeseries, session })])
    await router.withSession(session => assert.rejects(session.withTransaction(write), { code: 263 }));
  assert.equal(await router.withSession(session => session.withTransaction(() => c.countDocuments({}, { session }))), 200);
});

test('a change stream on the database skips measurements', async () => {
  const { operationTime } = await db.command({ insert: 'watched', documents: [{ _id: 1 }] });
  await filled('unwatched');
  await (await filled('dropped')).drop();
  await db.collection('watched').insertOne({ _id: 2 });
  const stream = db.watch([{ $match: { operationType: 'insert' } }], { startAtOperationTime: operationTime });
  const keys = [(await stream.next()).documentKey, (await stream.next()).documentKey];
  await stream.close();
  assert.deepEqual(keys, [{ _id: 1 }, { _id: 2 }]);
});

test('$out creates and replaces a time series collection', async () => {
  const source = await filled('source'), copy = db.collection('copy');
  const out = (coll, option, filter = {}) => source.aggregate([{ $match: filter }, { $out: { db: 'weather', coll, timeseries: option } }]).toArray();
  await out('copy', timeseries);
  assert.deepEqual([(await describe('copy')).type, await indexNames(copy), await copy.countDocuments()], ['timeseries', ['m_1_t_1'], 200]);
  await out('copy', timeseries, { v: { $lt: 5 } });
  await assert.rejects(out('copy', { timeField: 't' }), { code: 7406103 });
  await db.createCollection('ordinary');
  await assert.rejects(out('ordinary', timeseries), { code: 7268700 });
  assert.equal(await copy.countDocuments(), 5);
});

test('buckets carry the measurements to another collection, as mongodump and mongorestore need', async () => {
  const c = await filled('dumped'), restored = await db.createCollection('restored', { timeseries });
  await c.insertMany(range(2).map(() => ({ _id: 'odd', t: new Date(-1), v: 200, '$a.b': [{}], n: null })));
  assert.equal(await buckets('dumped').estimatedDocumentCount(), 202);
  const dump = await buckets('dumped').find().toArray();
  assert.equal(new Set(dump.map(b => b._id.toString())).size, 202);
  assert.equal((await buckets('restored').insertMany(dump)).insertedCount, 202);
  assert.deepEqual(await restored.find().sort({ v: 1 }).toArray(), await c.find().sort({ v: 1 }).toArray());
  await assert.rejects(buckets('missing').insertOne(dump[0]), { code: 73 });
});

// The file contains a bucket of MongoDB 8.0.23 and the measurements that MongoDB reads from it.
test('a compressed bucket of MongoDB is restored, and a truncated one is rejected', async () => {
  const { bucket, expected } = BSON.EJSON.parse(readFileSync(new URL('time-series-bucket.json', import.meta.url), 'utf8'), { relaxed: false });
  const c = await db.createCollection('imported', { timeseries });
  for (const [field, column] of Object.entries(bucket.data)) {
    const data = { ...bucket.data, [field]: new BSON.Binary(column.buffer.subarray(0, column.length() >> 1), 7) };
    await assert.rejects(buckets('imported').insertOne({ ...bucket, data }), { code: 2 });
  }
  await buckets('imported').insertOne(bucket);
  assert.deepEqual(await c.find({}, { promoteValues: false }).sort({ t: 1 }).toArray(), expected);
});

test('shardCollection accepts only the meta and time fields', async () => {
  const shard = (key, more) => admin.command({ shardCollection: 'weather.keyed', key, timeseries, ...more });
  for (const [key, code] of [[{ v: 1 }, 5914001], [{ _id: 1 }, 5914001], [{ t: 1, m: 1 }, 5914000], [{ t: 'hashed' }, 880031]])
    await assert.rejects(shard(key), { code });
  await assert.rejects(shard({ m: 1 }, { unique: true }), { code: 72 });
  assert.equal(await describe('keyed'), null);
  await shard({ m: 'hashed' });
  await db.collection('keyed').insertMany(measurements());
  await assert.rejects(db.collection('keyed').insertOne({ m: 1 }), { code: 2 });
  await assert.rejects(shard({ m: 'hashed' }, { timeseries: { timeField: 'u', metaField: 'm' } }), { code: 72 });
  assert.equal(await db.collection('keyed').countDocuments(), 200);
});

test('a sharded collection migrates, changes, expires and is resharded', quickToo(), async () => {
  const c = db.collection('spread'), middle = { 'm.sensor': 5, t: new Date(0) };
  await admin.command({ shardCollection: c.namespace, key: { 'm.sensor': 1, t: 1 }, timeseries });
  await c.insertMany(measurements());
  await admin.command({ split: c.namespace, middle });
  await admin.command({ moveChunk: c.namespace, find: middle, to: 'sh2', _waitForDelete: true });
  assert.equal(await shards[1].db('weather').collection('spread').countDocuments(), 100);
  assert.deepEqual(await indexNames(shards[1].db('weather').collection('spread')), ['m.sensor_1_t_1', 'm_1_t_1']);
  assert.equal((await c.updateMany({}, { $set: { 'm.unit': 'K' } })).modifiedCount, 200);
  await assert.rejects(c.updateOne({ v: 1 }, { $set: { v: 2 } }), { code: 72 });
  assert.equal((await c.deleteOne({ v: 7 })).deletedCount, 1);
  assert.equal((await router.db(c.dbName).command({ findAndModify: c.collectionName, query: { v: 2 }, remove: true })).value.v, 2);

  await db.command({ collMod: 'spread', expireAfterSeconds: 4.5 * 3600 });
  for (const shard of shards) await shard.db('admin').command({ setParameter: 1, ttlMonitorSleepSecs: 1 });
  await until(async () => await c.countDocuments() === 48);

  await assert.rejects(admin.command({ reshardCollection: c.namespace, key: { v: 1 }, numInitialChunks: 2 }), { code: 5914001 });
  await admin.command({ reshardCollection: c.namespace, key: { m: 1 }, numInitialChunks: 2 });
  await admin.command({ unshardCollection: c.namespace, toShard: 'sh2' });
  assert.deepEqual([(await describe('spread')).type, await c.countDocuments()], ['timeseries', 48]);
  await assert.rejects(c.rename('other'), { code: 166 });
  assert.equal((await buckets('spread').find().toArray()).length, 48);
});

const values = async (c, filter = {}) => (await c.find(filter).toArray()).map(d => d.v).sort((a, b) => a - b);
const withFewIds = () => measurements().map(d => ({ _id: d.v % 3, ...d }));

test('measurements can have the same _id', async () => {
  const c = await db.createCollection('twins', { timeseries }), ones = range(200).filter(v => v % 3 === 1);
  await c.insertMany(withFewIds());
  assert.deepEqual(await values(c, { _id: 1 }), ones);
  assert.deepEqual((await c.find({ _id: 1 }).sort({ v: -1 }).toArray()).map(d => d.v), ones.toReversed());
  assert.equal((await c.updateMany({ 'm.sensor': 1 }, { $set: { 'm.unit': 'K' } })).modifiedCount, 20);
  assert.equal((await c.bulkWrite(range(3).map(() => ({ deleteOne: { filter: { _id: 1 } } })))).deletedCount, 3);
  assert.equal((await c.deleteMany({ _id: 1 })).deletedCount, ones.length - 3);
  for (const toShard of ['sh2', 'sh1']) await admin.command({ moveCollection: c.namespace, toShard });
  assert.deepEqual(await values(c), range(200).filter(v => v % 3 !== 1));
  assert.equal((await db.command({ validate: 'twins' })).valid, true);
  await db.command({ collMod: 'twins', expireAfterSeconds: 4.5 * 3600 });
  await shards[0].db('admin').command({ setParameter: 1, ttlMonitorSleepSecs: 1 });
  const recent = range(50).filter(v => v % 3 !== 1);
  await until(async () => await c.countDocuments() <= recent.length);
  assert.deepEqual(await values(c), recent);
});

test('measurements with the same _id change while their chunk migrates', async t => {
  const c = db.collection('moving'), middle = { 'm.sensor': 5 }, [donor] = shards;
  await admin.command({ shardCollection: c.namespace, key: { 'm.sensor': 1 }, timeseries });
  await c.insertMany(withFewIds());
  await admin.command({ split: c.namespace, middle });
  t.after(() => turnOff(donor, 'moveChunkHangAtStep4'));
  const release = await holdAt(donor, 'moveChunkHangAtStep4', () => admin.command({ moveChunk: c.namespace, find: middle, to: 'sh2', _waitForDelete: true }));
  await c.deleteMany({ v: { $in: [5, 6] } });
  await c.insertMany(range(2).map(() => ({ _id: 0, t: hoursAgo(0), m: { sensor: 9 }, v: 200 })));
  await c.updateMany({ 'm.sensor': 7 }, { $set: { 'm.unit': 'K' } });
  await release();
  const expected = [...range(200).filter(v => v !== 5 && v !== 6), 200, 200];
  assert.deepEqual(await values(c), expected);
  assert.equal(await c.countDocuments({ 'm.unit': 'K' }), 20);
  await admin.command({ reshardCollection: c.namespace, key: { m: 1 }, numInitialChunks: 1 });
  assert.deepEqual(await values(c), expected);
  assert.equal((await c.deleteOne({ _id: 1 })).deletedCount, 1);
  assert.equal(await c.countDocuments(), expected.length - 1);
});

const someIds = [0, 1, [0, 1], [1], [], [[0], 2]];

/** Runs a command that copies the collection, and changes measurements with equal _id values after the clone. */
async function copyWithChanges(c, command, daemon, point) {
  const all = () => c.find().sort({ v: 1 }).toArray();
  const release = await holdAt(daemon, point, () => admin.command(command));
  const before = await all();
  await c.deleteMany({ v: { $in: before.slice(0, 3).map(d => d.v) } });
  await c.insertMany(someIds.map((_id, n) => ({ _id, t: hoursAgo(0), m: { sensor: n }, v: before.at(-1).v + 1 + n })));
  await c.updateMany({ 'm.sensor': 7 }, { $inc: { 'm.version': 1 } });
  const expected = await all();
  await release();
  assert.equal(expected.length, before.length + 3);
  assert.deepEqual(await all(), expected);
  assert.equal((await db.command({ validate: c.collectionName, full: true })).valid, true);
  assert.deepEqual((await db.command({ checkMetadataConsistency: c.collectionName })).cursor.firstBatch, []);
}

test('measurements with equal and array _id values are resharded, unsharded and moved', async () => {
  await admin.command({ shardCollection: 'weather.repeated', key: { 'm.sensor': 1 }, timeseries });
  const c = db.collection('repeated'), ns = c.namespace, beforeBlocking = [shards[0], 'reshardingPauseCoordinatorBeforeBlockingWrites'];
  await c.insertMany(measurements().map(d => ({ _id: someIds[d.v % someIds.length], ...d })));
  await copyWithChanges(c, { moveRange: ns, min: { 'm.sensor': 5 }, toShard: 'sh2' }, shards[0], 'moveChunkHangAtStep4');
  await copyWithChanges(c, { reshardCollection: ns, key: { 'm.sensor': 'hashed' }, numInitialChunks: 2 }, ...beforeBlocking);
  await assert.rejects(admin.command({ reshardCollection: ns, key: { _id: 1 }, numInitialChunks: 1 }), { code: 5914001 });
  await copyWithChanges(c, { unshardCollection: ns, toShard: 'sh1' }, ...beforeBlocking);
  await copyWithChanges(c, { moveCollection: ns, toShard: 'sh2' }, shards[0], 'moveChunkHangAtStep4');
  await copyWithChanges(c, { moveCollection: ns, toShard: 'sh1' }, shards[1], 'moveChunkHangAtStep4');
  const all = await c.find().toArray();
  assert.equal(await c.countDocuments({ _id: 1 }), all.filter(d => [d._id].flat().includes(1)).length);
});

test('a transaction deletes single measurements', async () => {
  const c = await filled('transacted');
  await router.withSession(session => session.withTransaction(async () => {
    assert.equal((await c.deleteOne({ v: 1 }, { session })).deletedCount, 1);
    assert.equal((await c.findOneAndDelete({ v: 2 }, { session })).v, 2);
  }));
  assert.equal(await c.countDocuments(), 198);
});

test('a collection with a collation is sharded by its meta field', async () => {
  for (const [name, key] of [['collated1', { m: 1 }], ['collated2', { m: 1, t: 1 }]]) {
    const c = await filled(name, { collation: { locale: 'en', strength: 2 } });
    await admin.command({ shardCollection: c.namespace, key, collation: { locale: 'simple' } });
    await admin.command({ moveRange: c.namespace, min: { m: { sensor: 5 }, ...key.t && { t: new Date(0) } }, toShard: 'sh2' });
    assert.equal(await c.countDocuments(), 200);
  }
});

const spellings = () => range(40).flatMap(rack => [{ host: `h${rack}`, rack }, { rack, host: `h${rack}` }]).map((m, v) => ({ t: hoursAgo(1), m, v }));

test('the router places a measurement by its sorted meta field', async () => {
  await admin.command({ shardCollection: 'weather.sorted', key: { m: 'hashed' }, timeseries });
  const c = db.collection('sorted');
  await c.insertMany(spellings());
  await assert.rejects(admin.command({ reshardCollection: 'weather.sorted', key: { _id: 1 }, numInitialChunks: 2 }), { code: 5914001 });
  await admin.command({ reshardCollection: 'weather.sorted', key: { m: 'hashed', t: 1 }, numInitialChunks: 2 });
  await c.insertMany(spellings(), { ordered: false });
  for (const rack of range(40)) assert.equal(await c.countDocuments({ m: { host: `h${rack}`, rack } }), 4);
  assert.deepEqual((await db.command({ checkMetadataConsistency: 'sorted' })).cursor.firstBatch, []);
});

test('an import sorts the meta field, and a restore keeps it', async () => {
  await admin.command({ shardCollection: 'weather.loaded', key: { m: 'hashed' }, timeseries });
  const c = db.collection('loaded'), unsorted = { rack: 1, host: 'h1' };
  await db.command({ insert: 'loaded', documents: spellings(), bypassEmptyTsReplacement: true }); // as mongoimport does
  assert.equal((await c.distinct('m')).length, 40);
  const bucket = await buckets('loaded').findOne();
  await buckets('loaded').insertMany(range(8).map(rack => ({ ...bucket, meta: { ...unsorted, rack } })));
  for (const rack of range(8)) assert.equal(await c.countDocuments({ m: { ...unsorted, rack } }), 1);
});

test('a collection of an earlier release keeps the order of its meta fields', async () => {
  // The direction of the internal index marks such a collection.
  await shards[0].db('admin').command({ _shardsvrCreateCollectionParticipant: 'weather.earlier', uuid: new BSON.UUID(),
    options: { timeseries: { ...timeseries, granularity: 'seconds', bucketMaxSpanSeconds: 3600 } }, indexes: [{ key: { t: 2 }, name: '_time_' }] });
  await admin.command({ shardCollection: 'weather.earlier', key: { m: 'hashed' } });
  const c = db.collection('earlier');
  await c.insertMany(spellings());
  for (const { m, v } of spellings()) assert.deepEqual(await c.distinct('v', { m }), [v]);
});

test('a restore of an earlier release\'s collection keeps its series whole', async () => {
  const dump = await buckets('earlier').find().toArray(), updated = { ...await buckets('sorted').findOne(), meta: { z: 1, a: 1 } };
  await admin.command({ shardCollection: 'weather.renewed', key: { m: 'hashed' }, timeseries });
  await buckets('renewed').insertMany(dump.toSpliced(40, 0, updated));
  await buckets('earlier').insertMany(dump);
  await db.collection('renewed').insertMany(spellings());
  for (const rack of range(40)) assert.equal(await db.collection('renewed').countDocuments({ m: { host: `h${rack}`, rack } }), 4);
  assert.equal(await db.collection('renewed').countDocuments({ m: updated.meta }), 1);
  for (const { m } of spellings()) assert.equal(await db.collection('earlier').countDocuments({ m }), 2);
});

test('$geoNear sorts the measurements of all shards without an index', async () => {
  await admin.command({ shardCollection: 'weather.cars', key: { m: 'hashed' }, timeseries });
  await db.collection('cars').insertMany(range(50).map(m => ({ t: hoursAgo(1), m, at: [m * 7 % 50 / 10, 47] })));
  const near = { $geoNear: { near: { type: 'Point', coordinates: [0, 47] }, key: 'at', distanceField: 'd' } };
  for (const limit of [50, 5])
    assert.deepEqual((await db.collection('cars').aggregate([near, { $limit: limit }]).toArray()).map(d => d.at[0]), range(limit).map(i => i / 10));
});

test('zones and the commands on chunks accept the names of the buckets', async () => {
  const ns = 'weather.system.buckets.zoned', config = router.db('config'), least = new BSON.MinKey();
  const key = (sensor, time = least) => ({ 'meta.sensor': sensor, 'control.min.t': time });
  const zone = (min, max, name = 'far') => admin.command({ updateZoneKeyRange: ns, min, max, zone: name });
  const zones = async () => (await config.collection('tags').find({ ns: /zoned$/ }).toArray()).map(row => row.min['m.sensor']).sort();
  async function owners() {
    const { uuid } = await config.collection('collections').findOne({ _id: 'weather.zoned' });
    return (await config.collection('chunks').find({ uuid }).sort({ min: 1 }).toArray()).slice(1, -1).map(row => `${row.min['m.sensor']} ${row.shard}`);
  }
  await admin.command({ addShardToZone: 'sh2', zone: 'far' });
  await zone(key(2), key(6));
  await admin.command({ shardCollection: 'weather.zoned', key: { 'm.sensor': 1, t: 1 }, timeseries });
  await db.collection('zoned').insertMany(measurements());
  assert.deepEqual(await owners(), ['2 sh2']);
  await zone({ 'meta.sensor': 7 }, { 'meta.sensor': 8 });
  await assert.rejects(zone(key(8, new Date(0)), key(9)), { code: 72 });
  assert.deepEqual(await zones(), [2, 7]);
  await zone(key(2), key(6), null);
  assert.deepEqual(await zones(), [7]);
  for (const sensor of [3, 4]) await admin.command({ split: ns, middle: key(sensor) });
  await admin.command({ moveChunk: ns, find: key(2, new Date(0)), to: 'sh1' });
  await admin.command({ moveRange: ns, min: key(3), max: key(4), toShard: 'sh1' });
  await admin.command({ mergeChunks: ns, bounds: [key(2), key(4)] });
  assert.deepEqual(await owners(), ['2 sh1', '4 sh2']);
  assert.equal((await admin.command({ balancerCollectionStatus: ns })).firstComplianceViolation, 'zoneViolation');
  assert.equal(await db.collection('zoned').countDocuments(), 200);
  await db.collection('zoned').drop();
  assert.deepEqual(await zones(), []);
});

test('a zone on the own name of a time series is stored and ignored', async () => {
  const own = 'weather.misnamed', buckets = 'weather.system.buckets.misnamed', config = router.db('config');
  const zone = (ns, field, min, name = 'far') => admin.command({ updateZoneKeyRange: ns, min: { [field]: min }, max: { [field]: min + 1 }, zone: name });
  const rows = async () => (await config.collection('tags').find({ ns: own }).toArray()).map(row => `${Object.values(row.min)} ${row.ignored ?? false}`).sort();
  const violation = async () => (await admin.command({ balancerCollectionStatus: buckets })).firstComplianceViolation;
  await admin.command({ addShardToZone: 'sh2', zone: 'far' });
  for (const min of [1, 3]) await zone(own, 'm.sensor', min);
  await zone(buckets, 'meta.sensor', 3);
  await admin.command({ shardCollection: own, key: { 'm.sensor': 1 }, timeseries });
  await zone(own, 'm.sensor', 5);
  await zone(own, 'other', 7);
  assert.deepEqual(await rows(), ['1 true', '3 false', '5 true', '7 true']);
  const { uuid } = await config.collection('collections').findOne({ _id: own });
  assert.equal(await config.collection('chunks').countDocuments({ uuid }), 3);
  assert.equal(await violation(), undefined);
  assert.deepEqual(await db.runCursorCommand({ checkMetadataConsistency: 'misnamed' }).toArray(), []);

  await zone(buckets, 'meta.sensor', 5);
  assert.equal(await violation(), 'zoneViolation');
  await assert.rejects(zone(own, 'm.sensor', 5, null), { code: 20, message: /system.buckets.misnamed/ });
  await zone(own, 'm.sensor', 1, null);
  await zone(own, 'm.sensor', 3);
  assert.deepEqual(await rows(), ['3 false', '5 false', '7 true']);
  await db.collection('misnamed').drop();
  assert.deepEqual(await rows(), []);
});

test('a drop of the buckets fails, and names the time series', async () => {
  await filled('kept');
  await assert.rejects(buckets('kept').drop(), { code: 73, message: /Drop the time series weather.kept/ });
  await db.command({ drop: 'system.buckets.absent' });
});
