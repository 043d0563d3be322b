// The cases that run on each form of the collection `c`.
import { Binary, Long, UUID } from 'mongodb';

/** @typedef {import('./probe.mjs').Probe} Probe */

/** If MongoDB chooses the type of a field by its value, this value makes it a 64-bit integer. */
const LARGE = Long.fromNumber(2 ** 33);
const collation = { locale: 'en', strength: 2 }, cursor = {}, increment = { $inc: { n: 1 } };
const mapReduce = { mapReduce: 'c', map: 'function () { emit(this.a, 1); }', reduce: 'function (k, v) { return Array.sum(v); }', out: { inline: 1 } };

/** @param {Probe} p */
async function writes(p) {
  await p.run({ insert: 'c', documents: Array.from({ length: 20 }, (_, _id) => ({ _id, a: _id % 4, b: _id, s: 'word', list: [1, 2, 3], at: [1, 1] })) });
  await p.run({ insert: 'c', documents: [{ _id: 1 }, { _id: 15 }], ordered: false }, 'duplicate');
  await p.run({ update: 'c', updates: [{ q: {}, u: increment, multi: true }, { q: { _id: 30 }, u: increment, upsert: true }] });
  await p.run({ update: 'c', updates: [{ q: { a: 1 }, u: increment }] }, 'without key');
  await p.run({ update: 'c', updates: [{ q: { _id: 1 }, u: { $inc: { s: 1 } } }] }, 'error');
  await p.run({ delete: 'c', deletes: [{ q: { _id: 30 }, limit: 1 }] });
  await p.run({ findAndModify: 'c', query: { b: 1 }, update: increment });
  await p.run({ findAndModify: 'c', query: { _id: 31 }, update: increment, upsert: true }, 'upsert');
  await p.run({ findAndModify: 'c', query: { _id: 31 }, remove: true }, 'remove');
  await p.run({ findAndModify: 'c', query: { b: -1 }, update: increment }, 'no match');
  await p.run({ findAndModify: 'c', query: { _id: 1, a: 9 }, update: increment, upsert: true }, 'duplicate');
  const ops = [{ insert: 0, document: { _id: 32 } }, { insert: 0, document: { _id: 1 } },
    { update: 0, filter: { _id: 33 }, updateMods: increment, upsert: true }, { delete: 0, filter: { _id: { $gt: 31 } }, multi: true }];
  const bulk = { bulkWrite: 1, ops, nsInfo: [{ ns: p.ns }], ordered: false };
  await p.admin(bulk);
  await p.admin({ ...bulk, errorsOnly: true }, 'errorsOnly');
  const writeConcern = { w: 9, wtimeout: 100 };
  await p.admin({ ...bulk, ops: [ops[0]], writeConcern }, 'unsatisfiable');
  await p.run({ update: 'c', updates: [{ q: { _id: 1 }, u: increment }], writeConcern }, 'unsatisfiable');
  await p.run({ findAndModify: 'c', query: { _id: 1 }, update: increment, writeConcern }, 'unsatisfiable');
}

/** @param {Probe} p */
async function indexes(p) {
  const list = [{ key: { a: 1 } }, { key: { b: 1 }, sparse: true }, { key: { t: 1 }, expireAfterSeconds: 60 }, { key: { s: 1 }, collation },
    { key: { s: 'text' } }, { key: { at: '2dsphere' } }, { key: { flat: '2d' }, bits: 20, min: -5, max: 5 },
    { key: { u: 1 }, expireAfterSeconds: Long.fromNumber(60), sparse: 1, background: 1 }].map((index, i) => ({ ...index, name: `i${i}` }));
  await p.run({ createIndexes: 'c', indexes: list });
  await p.run({ createIndexes: 'c', indexes: [list[0]] }, 'existing');
  await p.run({ createIndexes: 'c', indexes: [{ key: { z: 1 }, name: 'i0' }] }, 'conflict');
  await p.run({ createIndexes: 'implicit', indexes: [list[0]] }, 'new collection');
  await p.run({ listIndexes: 'c' });
  await p.run({ collMod: 'c', index: { name: 'i2', expireAfterSeconds: 90, hidden: true } }, 'index');
  await p.run({ listIndexes: 'c' }, 'after collMod');
  await p.run({ dropIndexes: 'c', index: 'i7' });
}

/** @param {Probe} p */
async function reads(p) {
  const { cursor: { id } } = await p.run({ find: 'c', sort: { _id: 1 }, batchSize: 1 });
  await p.run({ getMore: id, collection: 'c', batchSize: 1 });
  for (const localOps of [false, true]) {
    const pipeline = [{ $currentOp: { idleCursors: true, localOps } }, { $match: { type: 'idleCursor', ns: p.ns } }];
    await p.documents({ aggregate: 1, pipeline, cursor }, () => `$currentOp idleCursor ${localOps ? 'localOps' : ''}`, 'admin');
  }
  await p.run({ killCursors: 'c', cursors: [id, LARGE] });
  await p.run({ getMore: id, collection: 'c' }, 'killed');
  await p.run({ find: 'c', filter: { _id: 1 }, readConcern: { level: 'snapshot' }, showRecordId: true }, 'snapshot');
  await p.run({ find: 'c', filter: { $bad: 1 } }, 'error');
  await p.run({ find: 'c', collectionUUID: new UUID() }, 'wrong UUID');
  await p.run({ count: 'c' });
  await p.run({ count: 'c', query: { a: 1 }, limit: LARGE }, 'query');
  await p.run({ distinct: 'c', key: 'a' });
  await p.run({ aggregate: 'c', pipeline: [{ $count: 'n' }], cursor });
  await p.run(mapReduce);
  await p.run({ ...mapReduce, out: 'reduced' }, 'out');
}

/** @param {Probe} p */
async function explains(p) {
  const filter = { a: 1, b: { $gt: 0 } }, group = { $group: { _id: '$a', n: { $sum: 1 } } };
  const lookup = { $lookup: { from: 'implicit', pipeline: [], as: 'joined' } };
  const find = { find: 'c', filter, sort: { n: 1 }, skip: 1, limit: 3, projection: { a: 1 }, collation };
  const aggregate = { aggregate: 'c', pipeline: [{ $match: filter }, { $unwind: '$list' }, group, { $sort: { n: 1 } }, { $limit: 5 }, lookup, { $skip: 1 }], cursor, collation };
  for (const verbosity of ['queryPlanner', 'executionStats'])
    for (const explain of [find, aggregate]) await p.run({ explain, verbosity }, `${Object.keys(explain)[0]} ${verbosity}`);
  const commands = {
    find, aggregate, mapReduce,
    scan: { find: 'c', skip: 1, limit: 2 },
    'large limit': { find: 'c', skip: LARGE, limit: LARGE },
    id: { find: 'c', filter: { _id: 1 } },
    or: { find: 'c', filter: { $or: [{ a: 1 }, { b: 2 }] } },
    'collated index': { find: 'c', filter: { s: 'word' }, collation },
    text: { find: 'c', filter: { $text: { $search: 'word' } } },
    near: { find: 'c', filter: { at: { $nearSphere: { $geometry: { type: 'Point', coordinates: [1, 1] }, $maxDistance: 10 } } } },
    missing: { find: 'missing', collation },
    group: { aggregate: 'c', pipeline: [group], cursor },
    sample: { aggregate: 'c', pipeline: [{ $sample: { size: 5 } }, { $limit: 2 }], cursor },
    count: { count: 'c', query: filter, collation },
    'count all': { count: 'c' },
    distinct: { distinct: 'c', key: 'a', collation },
    update: { update: 'c', updates: [{ q: filter, u: increment, multi: true, collation }] },
    'update one': { update: 'c', updates: [{ q: filter, u: increment }] },
    delete: { delete: 'c', deletes: [{ q: filter, limit: 0, collation }] },
    findAndModify: { findAndModify: 'c', query: { _id: 1, a: 1 }, update: increment, collation },
  };
  for (const [name, explain] of Object.entries(commands)) await p.run({ explain, verbosity: 'allPlansExecution' }, name);
  await p.run({ ...aggregate, explain: true }, 'explain');
}

/** @param {Probe} p */
async function transactions(p) {
  const lsid = { id: new UUID() }, update = { update: 'c', updates: [1, 15].map(_id => ({ q: { _id }, u: increment })) };
  const retryable = (/** @type {number} */ n) => ({ lsid, txnNumber: Long.fromNumber(n) });
  const transaction = (/** @type {number} */ n) => ({ ...retryable(n), autocommit: false });
  for (const [i, command] of [update, { insert: 'c', documents: [{ _id: 40 }] }, { findAndModify: 'c', query: { _id: 40 }, remove: true }].entries())
    for (const variant of ['retryable', 'retried']) await p.run({ ...command, ...retryable(i) }, variant);
  await p.run({ ...update, ...transaction(5), startTransaction: true }, 'in transaction');
  for (const localOps of [false, true]) {
    const pipeline = [{ $currentOp: { localOps } }, { $match: { type: 'idleSession', 'lsid.id': lsid.id } }];
    await p.documents({ aggregate: 1, pipeline, cursor }, () => `$currentOp idleSession ${localOps ? 'localOps' : ''}`, 'admin');
  }
  await p.run({ ...update, ...transaction(1), lsid: { id: new UUID() }, startTransaction: true }, 'write conflict');
  await p.admin({ commitTransaction: 1, ...transaction(5) });
  await p.run({ find: 'c', filter: { _id: 1 }, ...transaction(6), startTransaction: true }, 'in transaction');
  await p.admin({ abortTransaction: 1, ...transaction(6) });
  await p.admin({ commitTransaction: 1, ...transaction(6) }, 'aborted');
}

/** @param {Probe} p */
async function kindsOfCollections(p) {
  const kinds = {
    capped: { capped: true, size: 4096, max: 10 },
    cappedByLong: { capped: 1, size: Long.fromNumber(4096), max: Long.fromNumber(10) },
    large: { capped: true, size: 2 ** 33 },
    view: { viewOn: 'c', pipeline: [], collation },
    series: { timeseries: { timeField: 't', metaField: 'm' }, expireAfterSeconds: 60 },
    clustered: { clusteredIndex: { key: { _id: 1 }, unique: true }, expireAfterSeconds: 60 },
    checked: { collation, validator: { $jsonSchema: { required: ['z'], properties: { a: { minimum: 1 }, list: { items: { bsonType: 'string' }, maxItems: 0 } }, anyOf: [{ minProperties: 9 }] } } },
  };
  for (const [name, options] of Object.entries(kinds)) {
    await p.run({ create: name, ...options });
    await p.run({ listCollections: 1, filter: { name } }, name);
    for (const command of ['listIndexes', 'collStats', 'validate']) await p.run({ [command]: name }, name);
    await p.stage({ $collStats: { storageStats: {} } }, name, name);
  }
  await p.run({ insert: 'checked', documents: [{ _id: 1, a: 0, list: [1] }] }, 'invalid');
  await p.run({ explain: { find: 'checked' }, verbosity: 'queryPlanner' }, 'default collation');
  await p.run({ collMod: 'capped', cappedSize: 8192, cappedMax: 20 });
  await p.run({ collMod: 'series', expireAfterSeconds: 90, timeseries: { granularity: 'hours' } });
  await p.run({ convertToCapped: 'reduced', size: 4096 });
  await p.run({ listCollections: 1, filter: { name: { $in: ['capped', 'series', 'reduced'] } } }, 'modified');
  await p.run({ drop: 'view' }, 'view');
  await p.prepare({ createIndexes: 'fs.chunks', indexes: [{ key: { files_id: 1, n: 1 }, name: 'chunks' }] });
  await p.prepare({ insert: 'fs.chunks', documents: [{ files_id: 1, n: 0, data: new Binary(Buffer.from('data')) }] });
  await p.run({ filemd5: 1, root: 'fs' });
}

/** @param {Probe} p */
async function missingNamespaces(p) {
  for (const [variant, db] of [['missing', p.form], ['missing database', 'missing']]) {
    for (const name of ['find', 'count', 'collStats', 'validate', 'listIndexes', 'drop']) await p.run({ [name]: 'missing' }, variant, db);
    await p.run({ dataSize: `${db}.missing` }, variant, db);
    await p.run({ delete: 'missing', deletes: [{ q: {}, limit: 0 }] }, variant, db);
    await p.run({ aggregate: 'missing', pipeline: [{ $indexStats: {} }], cursor }, `$indexStats ${variant}`, db);
  }
  for (const part of ['storageStats', 'count', 'latencyStats', 'queryExecStats'])
    await p.run({ aggregate: 'missing', pipeline: [{ $collStats: { [part]: {} } }], cursor }, `${part} missing`);
  await p.run({ dbStats: 1, freeStorage: 1 }, 'missing', 'missing');
  for (const name of ['listCollections', 'dropDatabase']) await p.run({ [name]: 1 }, 'missing', 'missing');
}

/** @param {Probe} p */
async function statistics(p) {
  for (const [variant, options] of Object.entries({ '': {}, scale: { scale: 1024 } })) {
    await p.run({ collStats: 'c', ...options }, variant);
    await p.run({ dbStats: 1, ...options }, variant);
    await p.stage({ $collStats: { storageStats: options, count: {}, latencyStats: { histograms: true }, queryExecStats: {} } }, 'c', variant);
  }
  await p.run({ dbStats: 1, freeStorage: 1 }, 'freeStorage');
  await p.run({ dataSize: p.ns });
  await p.run({ dataSize: p.ns, keyPattern: { _id: 1 }, min: { _id: 0 }, max: { _id: 5 }, estimate: true }, 'range');
  await p.run({ dataSize: `${p.form}.implicit` }, 'empty');
  await p.run({ validate: 'c' });
  await p.run({ splitVector: p.ns, keyPattern: { _id: 1 }, maxChunkSize: 1 });
  await p.run({ listCollections: 1, filter: { name: 'c' } });
  await p.run({ listCollections: 1, nameOnly: true }, 'nameOnly');
  await p.stage({ $indexStats: {} }, 'c');
  await p.run({ aggregate: 1, pipeline: [{ $listClusterCatalog: { shards: true, tracked: true, balancingConfiguration: true } }, { $match: { ns: p.ns } }], cursor }, '$listClusterCatalog');
  await p.run({ planCacheClear: 'c' });
  await p.run({ compact: 'implicit', force: true });
}

/** Drops the database, and reads the events that it has had since `startAtOperationTime`. @param {Probe} p @param {unknown} startAtOperationTime */
export async function dropAndReadEvents(p, startAtOperationTime) {
  await p.run({ collMod: 'c', changeStreamPreAndPostImages: { enabled: true } });
  await p.prepare({ update: 'c', updates: [{ q: { _id: 2 }, u: { list: Array(50).fill('element'), 0: { a: 1 }, s: 'word' } },
    { q: { _id: 2 }, u: [{ $set: { list: { $slice: ['$list', 49] } } }, { $unset: 's' }] }, { q: { _id: 2 }, u: { $set: { '0.a': 2 } } }] });
  const pipeline = [{ $changeStream: { startAtOperationTime, showExpandedEvents: true } }];
  const { cursor: { id } } = await p.run({ aggregate: 1, pipeline, cursor: { batchSize: 0 } }, '$changeStream');
  await p.admin({ renameCollection: p.ns, to: `${p.form}.implicit`, dropTarget: true });
  await p.run({ drop: 'implicit' });
  await p.run({ dropDatabase: 1 });
  for (let open = true; open;) {
    // A router returns an event only when the logs of all shards have passed its time.
    await p.admin({ appendOplogNote: 1, data: { note: 1 } });
    const batch = await p.documents({ getMore: id, collection: '$cmd.aggregate', maxTimeMS: 100 }, event => `event ${event.operationType}`);
    open = batch && !batch.id.isZero();
  }
}

/** @param {Probe} p */
export async function collectionCases(p) {
  for (const cases of [writes, indexes, reads, explains, transactions, statistics]) await cases(p);
  if (p.form === 'sharded') return;
  await kindsOfCollections(p);
  await missingNamespaces(p);
}
