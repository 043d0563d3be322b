// What is done and then read by change streams and in local.oplog.rs. MongoDB's answers are in answers/.
import { Double, Timestamp } from 'mongodb';
import { text } from '../../oracle/text.mjs';

export * from './write-times.mjs';

const expanded = { showExpandedEvents: true }, system = { ...expanded, showSystemEvents: true }, lookup = { fullDocument: 'updateLookup' };
const only = type => [{ $match: { operationType: type } }];
const type = e => e.operationType, pad = 'x'.repeat(200);
const watch = (options, ...stages) => ({ aggregate: 'c', pipeline: [{ $changeStream: options }, ...stages], cursor: {} });

export async function documents(s) {
  await s.c.insertOne({ _id: 1, a: 1 });
  await s.c.insertMany([{ a: 2, _id: 2 }, { _id: { x: 1 } }]);
  await s.c.updateOne({ _id: 1 }, { $set: { a: 2 } });
  await s.c.updateOne({ _id: 1 }, { $set: { a: 2 } });
  await s.c.replaceOne({ _id: 2 }, { b: 1 });
  await s.c.updateOne({ _id: 4 }, { $set: { a: 2 } }, { upsert: true });
  await s.c.findOneAndUpdate({ _id: 4 }, { $inc: { a: 1 } });
  await s.c.deleteOne({ _id: 4 });
  await s.events();
  await s.events({ ...expanded, ...lookup }, { via: 'sh1' });
  await s.events({ showRawUpdateDescription: true, ...lookup }, { stages: only('update') });
  await s.log();
}

export async function descriptions(s) {
  const doc = { a: 1, o: { p: 1, q: { r: 1 }, 0: 1, pad }, l: [1, 2, 3, pad], m: [{ k: 1, pad }, { k: 2 }], e: [], 'd.t': { u: 1, pad }, pad };
  const changes = [{ $set: { z: 1, b: 1, a: 5 } }, { $unset: { a: 1, 'o.p': 1, no: 1 } }, { $set: { 'n.e.w': 1 } }, { $set: { 'o.q': { r: 2 } } },
    { $set: { 'o.0': 2 } }, { $set: { 'o.1.x': 2 } }, { $set: { 'l.1': 9 } }, { $set: { 'l.6': 9 } }, { $set: { 'l.5.x': 9 } }, { $unset: { 'l.1': 1 } },
    { $push: { l: 4 } }, { $push: { e: 4 } }, { $push: { n: 4 } }, { $push: { l: { $each: [4, 5] } } }, { $push: { l: { $each: [4], $position: 0 } } },
    { $push: { l: { $each: [4], $slice: 9 } } }, { $push: { l: { $each: [4], $position: 9 } } }, { $push: { l: { $each: [], $slice: 2 } } },
    { $push: { l: { $each: ['z'], $sort: 1 } } }, { $addToSet: { l: 7 } }, { $pop: { l: 1 } }, { $pull: { l: 2 } }, { $rename: { a: 'b' } }, { $addToSet: { e: 7 } },
    { $rename: { 'o.p': 'a' } }, { $inc: { 'm.$[].k': 1 } }, { $set: { 'm.$[].k': 1 } }, { $set: { 'l.$[]': 1 } }, { $set: { a: new Double(1) } }, { $set: { a: 1, b: 1 } },
    { $mul: { n: 2 }, $max: { a: 3 }, $bit: { 'o.p': { or: 2 } } }, { $unset: { 'o.0': 1, 'm.0.k': 1 } },
    [{ $set: { a: 2, 'o.p': 3, n: 1 } }], [{ $unset: ['a', 'o.q'] }], [{ $set: { m: { $slice: ['$m', 1] } } }], [{ $set: { l: { $concatArrays: ['$l', [1]] } } }],
    [{ $set: { 'm.k': 7 } }], [{ $project: { a: 1 } }], [{ $replaceWith: { $setField: { field: 'd.t', input: '$$ROOT', value: { u: 2, pad } } } }],
    [{ $replaceWith: { $unsetField: { field: 'd.t', input: '$$ROOT' } } }]];
  await s.c.insertMany(changes.map((u, _id) => ({ _id, ...doc })));
  await s.begin();
  await s.db.command({ update: 'c', updates: changes.map((u, _id) => ({ q: { _id }, u })) });
  const show = e => `${text(changes[e.documentKey._id])}: ${text(e.updateDescription ?? e.rawUpdateDescription ?? type(e))}`;
  await s.events(expanded, { show });
  await s.events({ showRawUpdateDescription: true }, { show });
}

// MongoDB logs some updates that leave the document as it was. A replacement can also change the type of _id.
export async function equalVersions(s) {
  const doc = { k: 1, nan: NaN, l: [1, null], m: [{ l: [1] }], o: { l: [1] }, pad: 'x'.repeat(5000) }, cut = { $each: [2], $slice: 1 };
  const changes = [() => doc, _id => ({ _id, ...doc }), _id => ({ _id: new Double(_id), ...doc }), _id => [{ $set: { _id: new Double(_id) } }],
    ...[{ $inc: { nan: 1 } }, { $inc: { k: 0 } }, { $unset: { 'l.1': 1 } }, { $push: { 'o.l': cut } }, { $push: { 'm.$[].l': cut } },
      { $push: { 'o.l': cut }, $set: { z: 1 } }].map(u => () => u)];
  await s.spread({ k: 1 }, { k: 100 });
  await s.c.insertMany(changes.map((u, _id) => ({ _id, ...doc })));
  await s.begin();
  for (const [_id, u] of changes.entries()) s.say((await s.db.command({ update: 'c', updates: [{ q: { _id, k: 1 }, u: u(_id) }] })).nModified);
  await s.c.findOneAndReplace({ _id: 0 }, doc);
  await s.router.withSession(session => session.withTransaction(() => s.c.replaceOne({ _id: 1, k: 1 }, doc, { session })));
  await s.events({}, { show: e => [type(e), e.documentKey, e.fullDocument?._id ?? e.updateDescription] });
}

export async function evictions(s) {
  await s.db.createCollection('c', { capped: true, size: 4096, max: 1, changeStreamPreAndPostImages: { enabled: true } });
  await s.begin();
  for (const _id of [1, 2]) await s.c.insertOne({ _id, a: _id });
  await s.events({ fullDocumentBeforeChange: 'required' });
}

export async function images(s) {
  await s.c.insertOne({ _id: 1 });
  await s.c.updateOne({}, { $set: { a: 1 } });
  await s.db.command({ collMod: 'c', changeStreamPreAndPostImages: { enabled: true } });
  await s.c.updateOne({}, { $set: { a: 2 } });
  await s.c.replaceOne({}, { b: 1 });
  await s.c.deleteOne({});
  await s.events({ fullDocument: 'whenAvailable', fullDocumentBeforeChange: 'whenAvailable' });
  for (const via of ['router', 'sh1'])
    for (const options of [{ fullDocument: 'required' }, { fullDocumentBeforeChange: 'required' }]) {
      await s.events(options, { via });
      await s.events(options, { via, stages: only('delete') });
      await s.events(options, { via, stages: [{ $match: { 'fullDocument.a': 2, 'fullDocumentBeforeChange.a': 1 } }] });
    }
}

export async function large(s) {
  await s.db.createCollection('c', { changeStreamPreAndPostImages: { enabled: true } });
  await s.c.insertOne({ _id: 1, pad: 'x'.repeat(9 << 20) });
  await s.begin();
  await s.c.updateOne({}, { $set: { a: 1 } });
  const both = { fullDocument: 'required', fullDocumentBeforeChange: 'required' }, show = e => [e.splitEvent, Object.keys(e).sort()];
  const stages = [...only('update'), { $changeStreamSplitLargeEvent: {} }];
  await s.events(both, { show });
  await s.events(both, { show, stages: [{ $unset: 'fullDocument.pad' }] });
  for (const { _id } of await s.events(both, { show, stages })) await s.events({ ...both, resumeAfter: _id }, { show, stages });
}

export async function lookups(s) {
  await s.c.insertOne({ _id: 1 });
  await s.c.updateOne({}, { $set: { a: 1 } });
  const both = async () => {
    for (const via of ['router', 'sh1'])
      for (const matchCollectionUUIDForUpdateLookup of [false, true])
        await s.events({ ...lookup, matchCollectionUUIDForUpdateLookup }, { via, on: 1, stages: only('update') });
  };
  await both();
  await s.c.rename('d');
  await both();
  await s.c.insertOne({ _id: 1, other: true });
  await both();
}

export async function definitions(s) {
  const run = command => s.db.command(command);
  await run({ create: 'c', validator: { a: { $gt: 0 } }, validationLevel: 'moderate' });
  await run({ create: 'capped', capped: true, size: 4096, max: 1 });
  await run({ create: 'french', collation: { locale: 'fr' } });
  await run({ create: 'clustered', clusteredIndex: { key: { _id: 1 }, unique: true } });
  await s.c.createIndexes([{ key: { a: 1 } }, { key: { t: 1 }, expireAfterSeconds: 5 }]);
  await s.c.insertOne({ _id: 1, a: 1 });
  await s.c.createIndex({ b: 1 }, { sparse: true });
  await s.db.collection('implicit').createIndex({ a: 1 });
  await run({ collMod: 'c', index: { name: 't_1', expireAfterSeconds: 9 } });
  await run({ collMod: 'c', index: { keyPattern: { b: 1 }, hidden: true } });
  await run({ collMod: 'c', validator: {}, validationAction: 'warn' });
  await run({ collMod: 'capped', cappedMax: 5 });
  await s.c.dropIndex('a_1');
  await run({ create: 'v', viewOn: 'c', pipeline: [] });
  await run({ collMod: 'v', viewOn: 'd', pipeline: [{ $limit: 1 }] });
  await run({ drop: 'v' });
  await s.c.rename('d');
  await s.db.renameCollection('d', 'french', { dropTarget: true });
  await run({ drop: 'french' });
  await s.events(system, { on: 1, stages: [{ $match: { 'ns.coll': { $ne: 'system.views' } } }] });
  await s.events({}, { on: 1 });
  await s.events(expanded, { on: 'v' });
  await s.log();
}

export async function outputs(s) {
  await s.c.insertOne({ _id: 1 });
  await s.c.aggregate([{ $out: 'o' }]).toArray();
  await s.c.aggregate([{ $set: { a: 1 } }, { $merge: 'o' }]).toArray();
  await s.c.aggregate([{ $out: 'o' }]).toArray();
  await s.events(expanded, { on: 1 });
  await s.events({}, { on: 'o' });
}

export async function ends(s) {
  await s.c.insertOne({ _id: 1 });
  await s.c.rename('d');
  await s.c.insertOne({ _id: 2 });
  await s.c.drop();
  await s.db.dropDatabase();
  await s.admin({ enableSharding: s.name, primaryShard: 'sh1' });
  await s.c.insertOne({ _id: 3 });
  for (const via of ['router', 'sh1']) {
    const how = { via, show: type }, [insert, rename, invalidate] = await s.events({}, { via });
    await s.events({ resumeAfter: rename._id }, how);
    await s.events({ startAfter: rename._id }, how);
    await s.events({ resumeAfter: invalidate._id }, how);
    const again = await s.events({ startAfter: invalidate._id }, how);
    await s.events({ startAfter: again.at(-1)._id }, how);
    await s.events({}, { ...how, on: 'd' });
    await s.events({}, { ...how, on: 'never' });
    await s.events({}, { ...how, stages: only('insert') });
    await s.events({}, { ...how, stages: only('invalidate') });
    const all = await s.events({ resumeAfter: insert._id }, { via, on: 1 });
    await s.events({ startAfter: all.at(-1)._id }, { ...how, on: 1 });
    await s.events({ allChangesForCluster: true }, { ...how, db: 'admin', on: 1, stages: [{ $match: { 'ns.db': s.name } }] });
  }
  await s.log();
}

export async function shards(s) {
  await s.c.insertOne({ _id: 1, k: { a: 1 } });
  await s.c.insertOne({ _id: 2, k: { a: 101 } });
  await s.c.createIndex({ 'k.a': 1 });
  await s.spread({ 'k.a': 1 }, { 'k.a': 100 });
  await s.c.insertOne({ _id: 3 });
  await s.c.updateOne({ 'k.a': 1 }, { $set: { b: 1 } });
  await s.c.updateOne({ 'k.a': 1 }, { $set: { 'k.a': 2 } });
  await s.c.replaceOne({ 'k.a': 101 }, { k: { a: 101 }, c: 1 });
  await s.c.deleteOne({ 'k.a': 101 });
  await s.c.createIndex({ 'k.a': 1, _id: 1, z: 1 });
  await s.admin({ refineCollectionShardKey: s.ns, key: { 'k.a': 1, _id: 1, z: 1 } });
  await s.c.insertOne({ _id: 4, z: 1, k: { a: 1 } });
  await s.c.deleteOne({ _id: 4 });
  await s.db.command({ collMod: 'c', validationLevel: 'off' });
  await s.c.dropIndex('k.a_1');
  await s.c.rename('d');
  await s.db.dropCollection('d');
  await s.db.dropDatabase();
  await s.events(expanded, { on: 1 });
  await s.log();
  await s.log('sh2', { op: { $in: ['i', 'u', 'd'] } });
}

export async function transactions(s) {
  const together = work => s.router.withSession(session => session.withTransaction(() => work({ session })));
  await s.spread({ _id: 1 }, { _id: 100 });
  await s.begin();
  await together(o => s.c.insertOne({ _id: 1 }, o));
  await together(async o => {
    await s.c.insertOne({ _id: 2 }, o);
    await s.c.updateOne({ _id: 2 }, { $set: { a: 1 } }, o);
    await s.c.updateOne({ _id: 2 }, { $set: { b: 1 } }, o);
    await s.c.deleteOne({ _id: 2 }, o);
  });
  await together(o => s.db.collection('new').insertOne({ _id: 1 }, o));
  await s.log();
  await together(o => s.c.insertMany([{ _id: 3 }, { _id: 103 }], o));
  await s.events(expanded, { on: 1 });
}

export async function stages(s) {
  await s.db.createCollection('c', { collation: { locale: 'en', strength: 1 } });
  await s.c.insertMany([{ _id: 1, a: 'A' }, { _id: 2, a: 'a' }]);
  const match = [{ $match: { 'fullDocument.a': 'a' } }], show = e => e.documentKey;
  await s.events({}, { stages: match, show });
  await s.events({}, { stages: match, show, collation: { locale: 'en', strength: 1 } });
  await s.events({}, { stages: [{ $project: { v: '$$v' } }], let: { v: 1 } });
  for (const stage of [{ $unset: '_id' }, { $set: { '_id.x': 1 } }, { $replaceWith: '$fullDocument' }, { $redact: '$$PRUNE' }, { $set: { a: { $toInt: '$ns.db' } } }])
    await s.events({}, { stages: [stage] });
}

export async function refusals(s) {
  await s.c.insertOne({ _id: 1 });
  await s.db.createCollection('v', { viewOn: 'c' });
  const split = { $changeStreamSplitLargeEvent: {} };
  for (const options of [1, null, [], { no: 1 }, { fullDocument: null }, { fullDocument: 'off' }, { fullDocument: 1 }, { fullDocumentBeforeChange: 'updateLookup' },
    { resumeAfter: null }, { resumeAfter: 'a' }, { resumeAfter: {} }, { resumeAfter: { _data: '' } }, { resumeAfter: { _data: 'zz' } },
    { startAfter: { _data: '82', _typeBits: 1 } }, { startAtOperationTime: null }, { startAtOperationTime: 1 }, { startAtOperationTime: new Timestamp({ t: 4e9, i: 0 }) },
    { showExpandedEvents: 1 }, { showExpandedEvents: null }, { allChangesForCluster: true }, { allChangesForCluster: null }, { showMigrationEvents: true },
    { showSystemEvents: true }, { showCommitTimestamp: true }, { allowToRunOnConfigDB: true }, { allowToRunOnSystemNS: true }, { matchCollectionUUIDForUpdateLookup: true },
    { matchCollectionUUIDForUpdateLookup: false }])
    await s.tries(watch(options));
  for (const stage of [{ $sort: { a: 1 } }, { $unwind: '$a' }, { $count: 'n' }, { $out: 'o' }, { $unionWith: 'o' }, { $no: 1 }, { $changeStream: {} }, { $indexStats: {} },
    { $match: { $text: { $search: 'a' } } }, { $match: { $where: 'true' } }, { $fill: { output: { a: { value: 1 } } } },
    { $fill: { sortBy: { a: 1 }, output: { a: { method: 'locf' } } } }, { $changeStreamSplitLargeEvent: { a: 1 } }, { $changeStreamSplitLargeEvent: 1 }])
    await s.tries(watch({}, stage));
  await s.tries(watch({}, split, split));
  await s.tries(watch({}, split, { $match: { a: 1 } }));
  const { pipeline } = watch({});
  for (const more of [{ pipeline: [split] }, { pipeline: [{ $facet: { a: pipeline } }] }, { pipeline: [{ $lookup: { from: 'c', as: 'a', pipeline } }] },
    { pipeline: [{ $unionWith: { coll: 'c', pipeline } }] }, { aggregate: 'v' }, { aggregate: 2 }, { aggregate: '' }, { hint: { a: 1 } }, { hint: { $natural: -1 } },
    { cursor: { batchSize: -1 } }, { writeConcern: { w: 1 } }, { collation: { locale: 'no such' } },
    ...['local', 'majority', 'snapshot', 'available', 'linearizable'].map(level => ({ readConcern: { level } }))])
    await s.tries({ ...watch({}), ...more });
  await s.tries({ create: 'w', viewOn: 'c', pipeline });
  for (const options of [{}, { allowToRunOnConfigDB: true }, { allowToRunOnSystemNS: true }])
    for (const [db, aggregate] of [['admin', 1], ['admin', 'system.users'], ['config', 1], ['config', 'chunks'], ['local', 'c'], [s.name, 'system.js']])
      await s.tries({ ...watch(options), aggregate }, db);
}

export async function internals(s) {
  await s.db.dropDatabase();
  for (const via of ['cfg', 'router'])
    await s.events({ allowToRunOnConfigDB: true }, { via, db: 'config', on: 'databases', stages: [{ $match: { 'documentKey._id': s.name } }], show: type });
}

export async function explains(s) {
  await s.c.insertOne({ _id: 1 });
  const command = watch({ ...lookup, fullDocumentBeforeChange: 'required' }, ...only('insert'), { $project: { a: 1 } });
  const read = ({ stages: [{ $cursor }] }) => [$cursor.queryPlanner.namespace, $cursor.executionStats?.nReturned];
  const show = r => text(r.shards ? [r.mergeType, r.splitPipeline.mergerPart[0].$mergeCursors.sort, read(r.shards.sh1), read(r.shards.sh2)] : read(r));
  await s.tries({ ...command, aggregate: 1, explain: true }, s.name, show);
  await s.tries({ explain: watch({ no: 1 }) });
  await s.tries({ ...command, explain: true }, s.name, show);
  await s.tries({ explain: command, verbosity: 'executionStats' }, s.name, show);
}

export async function reading(s) {
  await s.c.insertOne({ _id: 1 });
  await s.c.insertOne({ _id: 2 });
  const filter = { ns: s.ns, op: 'i', ts: { $gte: s.start } }, find = { find: 'oplog.rs', filter, projection: { o: 1 } };
  for (const command of [{ ...find, sort: { $natural: -1 } }, { ...find, sort: { 'o._id': -1 } }, { ...find, sort: { wall: 1, ts: 1 } }, { ...find, hint: { $natural: -1 } },
    { ...find, hint: { ts: 1 } }, { ...find, skip: 1, oplogReplay: true }, { ...find, tailable: true }, { ...find, tailable: true, sort: { $natural: -1 } },
    { ...find, tailable: true, sort: { ts: 1 } }, { ...find, tailable: true, limit: 1 }, { ...find, tailable: true, singleBatch: true },
    { ...find, readConcern: { level: 'majority' } }, { count: 'oplog.rs', query: filter }, { distinct: 'oplog.rs', key: 'op', query: filter },
    { explain: find }, { aggregate: 'oplog.rs', pipeline: [{ $match: filter }, { $sort: { 'o._id': -1 } }, { $project: { o: 1 } }], cursor: {} }])
    await s.tries(command, 'local', r => text(r.cursor ? [r.cursor.firstBatch, r.cursor.id ? 'open' : 'closed'] : r.n ?? r.values ?? r.ok));
}
