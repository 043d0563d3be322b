// The router combines the replies of three shards as a model of the data predicts, with each combination of a command's
// options. The last cases check the commands that change the catalog, on the same cluster.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { BSONRegExp, Long, MaxKey, MinKey } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { newSession } from '../../support/requests.mjs';
import { until } from '../../support/wait.mjs';
import { Connection, encode } from '../../support/wire.mjs';
import { connect, inTransaction } from './connection.mjs';
import { show, times } from './rounds.mjs';

const SHARDS = ['sh1', 'sh2', 'sh3'], ANY_CASE = { locale: 'en', strength: 2 };
const cluster = await launchCluster({ shards: SHARDS.length, setParameter: { balancerRoundIntervalMs: 20 } });
const address = `127.0.0.1:${cluster.port}`, run = connect(address, {}), cursors = connect(address), connection = new Connection(address, {});
after(() => { connection.close(); return cluster.stop(); });
await run('admin', { balancerStop: 1 });
await run('admin', { enableSharding: 'db', primaryShard: 'sh1' });
const { map: addresses } = await run('admin', { getShardMap: 1 });
const direct = Object.fromEntries([...SHARDS, 'config'].map(name => [name, connect(addresses[name], {})]));

/** Returns the reply of a command, even if it has write errors. */
const send = ($db, command) => connection.exchange(encode({ ...command, $db }));
const find = async (db, name, options) => (await run(db, { find: name, batchSize: 1000, ...options })).cursor.firstBatch;
const sum = numbers => numbers.reduce((x, y) => x + y, 0);
const pick = (doc, ...fields) => Object.fromEntries(fields.map(field => [field, doc[field]]));

/** Returns each combination of the listed values. An undefined value omits its field. */
const product = lists => Object.entries(lists).reduce((rows, [field, values]) =>
  rows.flatMap(row => values.map(value => (value === undefined ? row : { ...row, [field]: value }))), [{}]);

// The shards have 5, 20 and 35 documents. The field `n` is unique, and its order interleaves the shards.
const DOCUMENTS = times(60, k => ({ _id: k, k, n: k * 37 % 60, g: k % 4, word: ['a', 'B', 'c', 'A', 'b'][k % 5], list: [k % 3, 100 + Math.floor(k / 25)] }));
const COUNTS = { sh1: 5, sh2: 20, sh3: 35 };

async function create(name, documents = DOCUMENTS) {
  const ns = `db.${name}`;
  await run('admin', { shardCollection: ns, key: { k: 1 } });
  await run('admin', { moveRange: ns, min: { k: 5 }, max: { k: 25 }, toShard: 'sh2' });
  await run('admin', { moveRange: ns, min: { k: 25 }, max: { k: new MaxKey() }, toShard: 'sh3' });
  if (documents.length) await run('db', { insert: name, documents });
}

// The shards must have no data yet, so this step precedes the creation of the other collections.
const NEW_DATABASES = ['first', 'second', 'third'];
for (const name of NEW_DATABASES) await run(name, { insert: 'c', documents: [{}] });
const firstPrimaries = (await find('config', 'databases', { filter: { _id: { $in: NEW_DATABASES } } })).map(row => row.primary);
for (const name of NEW_DATABASES) await run(name, { dropDatabase: 1 });
await create('c');
await create('w', []);

// --- reads ---

// The filters select three shards, two shards, one shard, a part of each shard, and nothing.
const FILTERS = [[{}, () => true], [{ k: { $gte: 20 } }, doc => doc.k >= 20], [{ k: { $gte: 30 } }, doc => doc.k >= 30],
  [{ g: 1 }, doc => doc.g === 1], [{ g: 9 }, () => false]];
const windowOf = (list, { skip = 0, limit }) => list.slice(skip, limit ? skip + Math.abs(limit) : undefined);

/** Returns the batches of a cursor. */
async function batchesOf(command, batchSize, db = 'db', collection = 'c') {
  let { cursor } = await cursors(db, command);
  const batches = [cursor.firstBatch];
  while (cursor.id) {
    ({ cursor } = await cursors(db, { getMore: Long.fromBigInt(cursor.id), collection, batchSize }));
    batches.push(cursor.nextBatch);
  }
  return batches;
}

test('count applies skip and limit to the sum of the shards', async () => {
  for (const [query, matches] of FILTERS) for (const options of product({ skip: [undefined, 3, 38, 59, 70], limit: [undefined, 0, 1, 10, -10, 100] })) {
    const { n } = await run('db', { count: 'c', query, ...options });
    assert.equal(n, windowOf(DOCUMENTS.filter(matches), options).length, show({ query, options }));
  }
  assert.equal((await run('db', { count: 'c', skip: 7, limit: Long.MAX_VALUE })).n, 53);
  assert.deepEqual((await run('db', { count: 'c' })).shards, COUNTS);
});

const rank = (value, collation) => (collation && typeof value === 'string' ? value.toLowerCase() : value);
const sortedBy = (documents, sort, collation) => [...documents].sort((x, y) => Object.entries(sort).map(([field, sign]) => {
  const [a, b] = [x, y].map(doc => rank(doc[field], collation));
  return sign * ((a > b) - (a < b));
}).find(Boolean) ?? 0);
const ORDERS = [{ sort: { k: -1 } }, { sort: { g: -1, n: 1 } }, { sort: { word: 1, n: -1 } }, { sort: { word: 1, n: -1 }, collation: ANY_CASE }];
const WINDOWS = product({ skip: [undefined, 12], limit: [undefined, 9] });

test('find merges in order with each combination of skip, limit, projection and batch size', async () => {
  for (const [filter, matches] of FILTERS.slice(0, 3)) for (const order of ORDERS) for (const window of WINDOWS) {
    const expected = windowOf(sortedBy(DOCUMENTS.filter(matches), order.sort, order.collation), window);
    for (const options of [{}, { projection: { _id: 1 } }, { batchSize: 7 }, { batchSize: 7, singleBatch: true, projection: { _id: 1 } }]) {
      const command = { find: 'c', filter, ...order, ...window, ...options }, batches = await batchesOf(command, 13);
      const documents = options.singleBatch ? expected.slice(0, 7) : expected;
      assert.deepEqual(batches.flat(), documents.map(doc => (options.projection ? pick(doc, '_id') : doc)), show(command));
      assert.equal(batches[0].length, Math.min(expected.length, options.batchSize ?? Infinity), show(command));
      assert(batches.every((batch, i) => !i || batch.length <= 13), show(command));
    }
  }
});

test('find without a sort skips and limits once, and returns no document twice', async () => {
  for (const [filter, matches] of FILTERS) for (const options of product({ skip: [undefined, 38], limit: [undefined, 9], batchSize: [undefined, 0, 4] })) {
    const found = (await batchesOf({ find: 'c', filter, ...options })).flat(), count = windowOf(DOCUMENTS.filter(matches), options).length;
    assert.deepEqual([found.length, new Set(found.filter(matches).map(doc => doc._id)).size], [count, count], show({ filter, options }));
  }
});

test('a pipeline applies $skip and $limit in their order, after a sort and after a group', async () => {
  const sequences = [[{ $skip: 12 }, { $limit: 9 }], [{ $limit: 20 }, { $skip: 12 }], [{ $skip: 5 }, { $skip: 7 }, { $limit: 20 }, { $limit: 9 }],
    [{ $limit: 30 }, { $skip: 5 }, { $limit: 40 }, { $skip: 7 }]];
  for (const stages of sequences) {
    const cut = list => stages.reduce((rest, { $skip, $limit }) => windowOf(rest, { skip: $skip, limit: $limit }), list);
    const results = async (pipeline, collation) => (await batchesOf({ aggregate: 'c', pipeline, collation, cursor: { batchSize: 4 } })).flat();
    for (const { sort, collation } of ORDERS) for (const start of [[], [{ $group: { _id: '$k', doc: { $first: '$$ROOT' } } }, { $replaceWith: '$doc' }]]) {
      const pipeline = [...start, { $sort: sort }, ...stages, { $project: { _id: 1 } }];
      assert.deepEqual(await results(pipeline, collation), cut(sortedBy(DOCUMENTS, sort, collation)).map(doc => pick(doc, '_id')), show(pipeline));
    }
    assert.deepEqual(await results([...stages, { $count: 'n' }]), [{ n: cut(DOCUMENTS).length }], show(stages));
  }
});

test('distinct returns each value of the shards once', async () => {
  for (const [query, matches] of FILTERS) for (const key of ['g', 'n', 'list', 'word']) for (const collation of [undefined, ANY_CASE]) {
    const { values } = await run('db', { distinct: 'c', key, query, collation }), ranks = list => list.map(value => rank(value, collation)).sort();
    assert.deepEqual(ranks(values), [...new Set(ranks(DOCUMENTS.filter(matches).flatMap(doc => doc[key])))], show({ key, query, collation }));
  }
});

// --- writes ---

async function reset(documents = DOCUMENTS) {
  await run('db', { delete: 'w', deletes: [{ q: {}, limit: 0 }] });
  await run('db', { insert: 'w', documents });
}

// Each row has a statement and its outcome. The shards of the upserts and of the errors do not follow the order of the rows.
const set = { $set: { z: 1 } }, invalid = { $inc: { word: 1 } }, TYPE_MISMATCH = 14;
const UPDATES = [
  [{ q: { k: 70, _id: 70 }, u: set, upsert: true }, { n: 1, nModified: 0, upserted: 70 }],
  [{ q: { g: 1 }, u: { $set: { word: 'a' } }, multi: true }, { n: 15, nModified: 12 }],
  [{ q: { k: -1, _id: -1 }, u: set, upsert: true }, { n: 1, nModified: 0, upserted: -1 }],
  [{ q: { k: 40 }, u: invalid }, { code: TYPE_MISMATCH }],
  [{ q: { k: 7.5, _id: 7.5 }, u: set, upsert: true }, { n: 1, nModified: 0, upserted: 7.5 }],
  [{ q: { k: 71, _id: 71 }, u: set, upsert: true }, { n: 1, nModified: 0, upserted: 71 }],
  [{ q: { k: 2 }, u: invalid }, { code: TYPE_MISMATCH }],
  [{ q: { _id: 30 }, u: set }, { n: 1, nModified: 1 }],
  [{ q: { g: 2 }, u: { $set: { y: 1 } } }, { n: 1, nModified: 1 }],
  [{ q: { k: 12 }, u: { $set: { g: 0 } }, upsert: true }, { n: 1, nModified: 0 }],
  [{ q: { g: 9 }, u: set }, { n: 0, nModified: 0 }],
];

/** Returns the outcomes of the statements that run, with their indexes. */
function outcomesOf(rows, ordered) {
  const all = rows.map(([, outcome], index) => ({ index, ...outcome }));
  return ordered ? all.slice(0, all.findIndex(row => row.code) + 1) : all;
}
const total = (rows, field) => sum(rows.map(row => row[field] ?? 0));

test('the reply of an update has the sums of the shards and the indexes of the client', async () => {
  for (const ordered of [true, false]) {
    await reset();
    const reply = await send('db', { update: 'w', updates: UPDATES.map(([statement]) => statement), ordered }), outcomes = outcomesOf(UPDATES, ordered);
    assert.deepEqual([reply.n, reply.nModified], [total(outcomes, 'n'), total(outcomes, 'nModified')]);
    assert.deepEqual(reply.upserted, outcomes.filter(row => row.upserted).map(row => ({ index: row.index, _id: row.upserted })));
    assert.deepEqual(reply.writeErrors.map(error => pick(error, 'index', 'code')), outcomes.filter(row => row.code));
    assert.equal((await run('db', { count: 'w', query: { z: 1 } })).n, ordered ? 2 : 5);
  }
});

test('a statement that fails on several shards has one error, which lists different causes', async () => {
  await reset();
  const errorsOf = async u => (await send('db', { update: 'w', updates: [{ q: { k: { $in: [1, 30] } }, u, multi: true }] })).writeErrors;
  assert.deepEqual((await errorsOf(invalid)).map(error => error.code), [TYPE_MISMATCH]);
  const errors = await errorsOf([{ $set: { z: { $cond: [{ $eq: ['$k', 1] }, { $toInt: '$word' }, { $size: '$word' }] } } }]);
  assert.deepEqual(errors.map(error => [error.code, error.errInfo.causedBy.map(cause => cause.code).sort((x, y) => x - y)]), [[65, [241, 17124]]]);
});

test('bulkWrite reports each operation of several collections, also in batches and with errorsOnly', async () => {
  const rows = [[{ insert: 0, document: { _id: 80, k: 80 } }, { n: 1 }], [{ insert: 1, document: { _id: 80 } }, { n: 1 }],
    [{ insert: 0, document: { _id: -2, k: -2 } }, { n: 1 }],
    ...UPDATES.map(([{ q, u, ...options }, outcome]) => [{ update: 0, filter: q, updateMods: u, ...options }, outcome]),
    [{ insert: 0, document: { _id: 81, k: 81 } }, { n: 1 }], [{ insert: 0, document: DOCUMENTS[6] }, { code: 11000 }],
    [{ insert: 0, document: { _id: -3, k: -3 } }, { n: 1 }], [{ delete: 0, filter: { g: 3 }, multi: true }, { n: 15 }],
    [{ delete: 0, filter: { g: 1 } }, { n: 1 }], [{ delete: 1, filter: { g: 1 } }, { n: 0 }]];
  const command = { bulkWrite: 1, ops: rows.map(([op]) => op), nsInfo: [{ ns: 'db.w' }, { ns: 'db.plain' }], cursor: { batchSize: 2 } };
  for (const options of product({ ordered: [true, false], errorsOnly: [true, false] })) {
    await reset();
    await run('db', { delete: 'plain', deletes: [{ q: {}, limit: 0 }] });
    const reply = await cursors('admin', { ...command, ...options }), outcomes = outcomesOf(rows, options.ordered);
    const rest = reply.cursor.id && await cursors('admin', { getMore: Long.fromBigInt(reply.cursor.id), collection: '$cmd.bulkWrite' });
    const reported = [...reply.cursor.firstBatch, ...rest ? rest.cursor.nextBatch : []], expected = outcomes.filter(row => row.code || !options.errorsOnly);
    assert.equal(reply.cursor.firstBatch.length, Math.min(2, expected.length));
    assert.deepEqual(reported.map(row => [row.idx, row.ok, row.code, row.n, row.nModified ?? 0, row.upserted?._id]),
      expected.map(row => [row.index, row.code ? 0 : 1, row.code, row.n ?? 0, row.nModified ?? 0, row.upserted]), show(options));
    const count = kind => total(outcomes.filter(row => kind in rows[row.index][0]), 'n'), nUpserted = outcomes.filter(row => row.upserted).length;
    const counts = { nErrors: outcomes.filter(row => row.code).length, nInserted: count('insert'), nMatched: count('update') - nUpserted,
      nModified: total(outcomes, 'nModified'), nUpserted, nDeleted: count('delete') };
    assert.deepEqual(pick(reply, ...Object.keys(counts)), counts, show(options));
    assert.deepEqual(await find('db', 'plain'), [{ _id: 80 }]);
  }
});

test('findAndModify without the shard key takes the first document of all shards', async () => {
  await reset();
  let documents = DOCUMENTS;
  for (const order of ORDERS) for (const options of [{ update: set }, { update: set, new: true }, { remove: true }]) {
    const [first] = sortedBy(documents, order.sort, order.collation);
    const reply = await run('db', { findAndModify: 'w', query: { z: null }, fields: { z: 1 }, ...order, ...options });
    assert.deepEqual(reply.value, { _id: first._id, ...options.new && { z: 1 } }, show({ order, options }));
    documents = documents.filter(doc => doc !== first);
  }
  assert.deepEqual(await find('db', 'w', { filter: { z: null }, sort: { k: 1 } }), documents);
  const absent = { findAndModify: 'w', query: { _id: 90, list: [1, 2] } }, update = { $set: { k: 90, 'list.$[two]': 0 } }, arrayFilters = [{ two: 2 }];
  for (const [options, lastErrorObject, value] of [[{ remove: true }, { n: 0 }, null], [{ update, arrayFilters }, { n: 0, updatedExisting: false }, null],
    [{ update, arrayFilters, upsert: true, new: true }, { n: 1, updatedExisting: false, upserted: 90 }, { _id: 90, list: [1, 0], k: 90 }]])
    assert.deepEqual(pick(await run('db', { ...absent, ...options }), 'lastErrorObject', 'value'), { lastErrorObject, value });
});

// A router may send a write of one document to all shards only if its filter names a single _id. Each row has a filter, the
// _ids that it matches on the three shards, and further fields of the statement. The last rows are equalities.
const NAMES = ['ab', 'ac', 'ad'], NUMBERS = [1, 2, 3], SPELLINGS = ['ab', 'aB', 'AB'];
const ID_FILTERS = [
  [{ _id: new BSONRegExp('^a') }, NAMES],
  [{ _id: { $regex: '^a' } }, NAMES],
  [{ _id: { $in: NUMBERS } }, NUMBERS],
  [{ _id: { $in: [new BSONRegExp('^a')] } }, NAMES],
  [{ _id: { $gte: 1, $lte: 3 } }, NUMBERS],
  [{ _id: { $ne: 0 } }, NUMBERS],
  [{ _id: { $not: { $eq: 0 } } }, NUMBERS],
  [{ _id: { $exists: true } }, NUMBERS],
  [{ _id: { $gte: 1 }, k: { $gte: 5 } }, [undefined, 2, 3]],
  [{ $or: NUMBERS.map(_id => ({ _id })) }, NUMBERS],
  [{ '_id.a': 1 }, NUMBERS.map(b => ({ a: 1, b }))],
  [{ _id: 'ab' }, SPELLINGS, { collation: ANY_CASE }],
  [{ _id: { $eq: 'ab' } }, SPELLINGS, { collation: ANY_CASE }],
  [{ _id: { a: 'ab' } }, SPELLINGS.map(a => ({ a })), { collation: ANY_CASE }],
  [{ _id: { $eq: 2 } }, [undefined, 2]],
  [{ _id: { a: 1 } }, [undefined, undefined, { a: 1 }]],
];
// Each function returns the database and the command of a write. After the write, its document no longer matches { z: null }.
const WRITES_OF_ONE = [
  (q, more) => ['db', { update: 'w', updates: [{ q, u: set, ...more }] }],
  (q, more) => ['db', { delete: 'w', deletes: [{ q, limit: 1, ...more }] }],
  (query, more) => ['db', { findAndModify: 'w', query, update: set, ...more }],
  (filter, more) => ['admin', { bulkWrite: 1, ops: [{ update: 0, filter, updateMods: set, ...more }], nsInfo: [{ ns: 'db.w' }] }],
  (filter, more) => ['admin', { bulkWrite: 1, ops: [{ delete: 0, filter, ...more }], nsInfo: [{ ns: 'db.w' }] }],
];
const ENVELOPES = {
  plain: run,
  retryable: (db, command) => run(db, { ...command, ...newSession() }),
  async transaction(db, command) {
    const inside = inTransaction(run), reply = await inside(db, command);
    await inside('admin', { commitTransaction: 1 });
    return reply;
  },
};

test('a write of one document changes only one, although its condition on _id matches on several shards', async () => {
  for (const [filter, ids, more] of ID_FILTERS) for (const write of WRITES_OF_ONE) for (const [envelope, sendIn] of Object.entries(ENVELOPES)) {
    const documents = [0, 5, 25].map((k, i) => ({ _id: ids[i], k })).filter(doc => doc._id !== undefined), [db, command] = write(filter, more);
    await reset(documents);
    const reply = await sendIn(db, command), reported = reply.n ?? reply.lastErrorObject?.n ?? reply.nModified + reply.nDeleted;
    const changed = documents.length - (await find('db', 'w', { filter: { z: null } })).length;
    assert.deepEqual({ reported, changed }, { reported: 1, changed: 1 }, show({ envelope, command, reported, changed }));
  }
});

// --- statistics ---

const onShards = (db, command) => Promise.all(SHARDS.map(shard => direct[shard](db, command)));

test('collStats, dbStats and dataSize add up the shards and apply the scale once', async () => {
  const parts = await onShards('db', { collStats: 'c' }), size = total(parts, 'size');
  for (const scale of [1, 7]) {
    const stats = await run('db', { collStats: 'c', scale }), scaled = bytes => Math.floor(bytes / scale);
    assert.deepEqual(pick(stats, 'sharded', 'count', 'size', 'avgObjSize', 'nindexes', 'nchunks', 'scaleFactor'),
      { sharded: true, count: 60, size: scaled(size), avgObjSize: size / 60, nindexes: 2, nchunks: 3, scaleFactor: scale });
    assert.deepEqual(SHARDS.map(shard => pick(stats.shards[shard], 'count', 'size')), parts.map(part => ({ count: part.count, size: scaled(part.size) })));
    const rounding = stats.indexSizes.k_1 - sum(SHARDS.map(shard => stats.shards[shard].indexSizes.k_1));
    assert(stats.indexSizes.k_1 > 0 && rounding >= 0 && rounding < SHARDS.length);
    const database = await run('db', { dbStats: 1, scale }), databases = await onShards('db', { dbStats: 1, scale });
    for (const field of ['collections', 'objects', 'indexes']) assert.equal(database[field], total(databases, field), field);
    assert(Math.abs(database.dataSize - total(databases, 'dataSize')) < 0.001);
    assert(Math.abs(database.avgObjSize * database.objects - database.dataSize * scale) < 1);
  }
  assert.deepEqual(pick(await run('db', { dataSize: 'db.c' }), 'size', 'numObjects'), { size, numObjects: 60 });
  assert.equal((await run('db', { dataSize: 'db.c', keyPattern: { k: 1 }, min: { k: 3 }, max: { k: 30 } })).numObjects, 27);
  const { valid, raw } = await run('db', { validate: 'c' });
  assert.deepEqual([valid, total(Object.values(raw), 'nrecords')], [true, 60]);
});

test('listDatabases adds up the shards of the databases that pass its filter', async () => {
  await run('admin', { enableSharding: 'another', primaryShard: 'sh3' });
  await run('another', { insert: 'c', documents: [{}] });
  const list = options => run('admin', { listDatabases: 1, ...options }), { databases, totalSize } = await list({ filter: { name: /^(db|another)$/ } });
  assert.deepEqual(databases.map(row => [row.name, Object.keys(row.shards).sort(), row.empty]), [['another', ['sh3'], false], ['db', SHARDS, false]]);
  for (const row of databases) assert.equal(row.sizeOnDisk, sum(Object.values(row.shards)));
  assert.equal(totalSize, total(databases, 'sizeOnDisk'));
  assert.deepEqual((await list({ nameOnly: true })).databases, ['admin', 'another', 'config', 'db'].map(name => ({ name })));
});

test('$shardedDataDistribution separates orphans from owned documents, also on a shard without chunks', async () => {
  await create('orphans');
  await run('admin', { moveRange: 'db.orphans', min: { k: 5 }, max: { k: 25 }, toShard: 'sh3' });
  await run('admin', { moveRange: 'db.orphans', min: { k: 3 }, max: { k: 5 }, toShard: 'sh3' });
  const [{ shards }] = (await run('admin', { aggregate: 1, pipeline: [{ $shardedDataDistribution: {} }, { $match: { ns: 'db.orphans' } }], cursor: {} })).cursor.firstBatch;
  const { avgObjSize: bytes } = await run('db', { collStats: 'c' });
  assert.deepEqual(sortedBy(shards, { shardName: 1 }), [[3, 2], [0, 20], [57, 0]].map(([owned, orphans], i) =>
    ({ shardName: SHARDS[i], numOrphanedDocs: orphans, numOwnedDocuments: owned, ownedSizeBytes: owned * bytes, orphanedSizeBytes: orphans * bytes })));
});

// --- DDL and the catalog ---

test('a new database goes to the shard with the least data', () => assert.deepEqual(firstPrimaries.sort(), SHARDS));

const indexesOnShards = async name => (await onShards('db', { listIndexes: name })).map(reply => reply.cursor.firstBatch.slice(2));

test('an index becomes unique on no shard if the last shard has duplicates', async () => {
  await create('unique', [...DOCUMENTS, { ...DOCUMENTS[59], _id: 60 }]);
  const index = { key: { k: 1, n: 1 }, name: 'pair' }, change = options => run('db', { collMod: 'unique', index: { name: 'pair', ...options } });
  for (const option of ['unique', 'prepareUnique'])
    await assert.rejects(run('db', { createIndexes: 'unique', indexes: [index, { key: { n: 1 }, name: 'n', [option]: true }] }), { code: 67 });
  assert.deepEqual(await indexesOnShards('unique'), [[], [], []]);
  await run('db', { createIndexes: 'unique', indexes: [index] });
  await change({ prepareUnique: true });
  const areUnique = async () => (await indexesOnShards('unique')).map(([found]) => found.unique === true);
  await assert.rejects(change({ unique: true }), { code: 359 });
  assert.deepEqual(await areUnique(), [false, false, false]);
  await run('db', { delete: 'unique', deletes: [{ q: { _id: 60 }, limit: 1 }] });
  await change({ unique: true });
  assert.deepEqual(await areUnique(), [true, true, true]);
});

const entryOf = async name => (await find('config', 'collections', { filter: { _id: `db.${name}` } }))[0];

/** Returns the lower bounds of a collection's chunks, except for the first one. */
const boundsOf = async name => (await find('config', 'chunks', { filter: { uuid: (await entryOf(name)).uuid }, sort: { min: 1 }, skip: 1 })).map(chunk => chunk.min.k);

async function createWithChunks(name, bounds) {
  await run('admin', { shardCollection: `db.${name}`, key: { k: 1 } });
  for (const k of bounds) await run('admin', { split: `db.${name}`, middle: { k } });
}

test('split without a middle halves the documents of the chunk', async () => {
  await createWithChunks('halved', [40]);
  await run('db', { insert: 'halved', documents: DOCUMENTS });
  await run('admin', { split: 'db.halved', find: { k: 41 } });
  await run('admin', { split: 'db.halved', bounds: [{ k: new MinKey() }, { k: 40 }] });
  assert.deepEqual(await boundsOf('halved'), [20, 40, 50]);
});

test('configureCollectionBalancing changes only the options that it receives', async () => {
  await createWithChunks('options', []);
  for (const [options, expected] of [[{ chunkSize: 2 }, [2 << 20, undefined, false]], [{ enableAutoMerger: false }, [2 << 20, false, false]],
    [{ enableBalancing: false, chunkSize: 1024 }, [1 << 30, false, true]], [{ chunkSize: 0 }, [undefined, false, true]],
    [{ enableBalancing: true, enableAutoMerger: true }, [undefined, true, false]]]) {
    await run('admin', { configureCollectionBalancing: 'db.options', ...options });
    const entry = await entryOf('options');
    assert.deepEqual([entry.maxChunkSizeBytes, entry.enableAutoMerge, entry.noBalance ?? false], expected, show(options));
    assert.equal((await run('admin', { balancerCollectionStatus: 'db.options' })).chunkSize, (expected[0] ?? 128 << 20) / 2 ** 20);
  }
});

const markJumbo = async (name, k) => run('config', { update: 'chunks', updates: [{ q: { uuid: (await entryOf(name)).uuid, min: { k } }, u: { $set: { jumbo: true } } }] });

test('merges keep zone bounds, jumbo chunks and other shards apart, and only a defragmentation merges recent chunks', async () => {
  const bounds = times(12, k => k);
  await createWithChunks('fragments', bounds);
  await run('admin', { moveRange: 'db.fragments', min: { k: 9 }, max: { k: 10 }, toShard: 'sh2' });
  await run('admin', { moveRange: 'db.fragments', min: { k: 10 }, max: { k: 11 }, toShard: 'sh2' });
  await run('admin', { addShardToZone: 'sh1', zone: 'east' });
  await run('admin', { updateZoneKeyRange: 'db.fragments', min: { k: 1 }, max: { k: 3 }, zone: 'east' });
  await markJumbo('fragments', 5);
  await run('admin', { mergeAllChunksOnShard: 'db.fragments', shard: 'sh2' });
  assert.deepEqual(await boundsOf('fragments'), bounds);
  await run('admin', { configureCollectionBalancing: 'db.fragments', defragmentCollection: true });
  assert.deepEqual(await boundsOf('fragments'), [1, 3, 5, 6, 9, 11]);
});

test('the balancer merges chunks unless its settings or those of the collection forbid it', async () => {
  const names = ['merged', 'notMerged', 'notMigrated'], rounds = async () => (await run('admin', { balancerStatus: 1 })).numBalancerRounds;
  for (const name of names) await createWithChunks(name, [1, 2]);
  await run('admin', { configureCollectionBalancing: 'db.notMerged', enableAutoMerger: false });
  await run('admin', { setAllowMigrations: 'db.notMigrated', allowMigrations: false });
  await direct.config('admin', { setParameter: 1, minSnapshotHistoryWindowInSeconds: 0 });
  await direct.config('admin', { setParameter: 1, autoMergerIntervalSecs: 1 });
  const setting = (_id, $set) => run('config', { update: 'settings', updates: [{ q: { _id }, u: { $set } }] });
  // A stopped balancer also counts its rounds. The first round to finish may have begun before the change.
  for (const [isRunning, merges] of [[false, true], [true, false], [true, true]]) {
    await setting('automerge', { enabled: merges });
    await setting('balancer', { mode: isRunning ? 'full' : 'off', stopped: !isRunning });
    if (isRunning && merges) await until(async () => !(await boundsOf('merged')).length);
    const before = await rounds();
    await until(async () => await rounds() >= before + 2);
    assert.deepEqual(await Promise.all(names.map(boundsOf)), [isRunning && merges ? [] : [1, 2], [1, 2], [1, 2]], show({ isRunning, merges }));
  }
  await run('admin', { balancerStop: 1 });
});

test('the event of a rename names the replaced collection, whether or not it was sharded', async () => {
  await run('db', { create: 'plainTarget' });
  await run('admin', { shardCollection: 'db.shardedTarget', key: { k: 1 } });
  for (const target of ['plainTarget', 'shardedTarget']) {
    const [{ info }] = (await run('db', { listCollections: 1, filter: { name: target } })).cursor.firstBatch;
    await run('db', { create: 'renamed' });
    const { cursor } = await cursors('db', { aggregate: 'renamed', pipeline: [{ $changeStream: { showExpandedEvents: true } }, { $match: { operationType: 'rename' } }], cursor: {} });
    await run('admin', { renameCollection: 'db.renamed', to: `db.${target}`, dropTarget: true });
    let event;
    await until(async () => ([event] = (await cursors('db', { getMore: cursor.id, collection: 'renamed' })).cursor.nextBatch).length);
    assert.deepEqual(event.operationDescription.dropTarget, info.uuid, target);
    await run('db', { drop: target });
  }
});

test('$out keeps an index with the simple collation in a collection with another default', async () => {
  await run('db', { create: 'replaced', collation: ANY_CASE });
  await run('db', { createIndexes: 'replaced', indexes: [{ key: { word: 1 }, name: 'exact', unique: true, collation: { locale: 'simple' } }, { key: { n: 1 }, name: 'default' }] });
  const indexes = async () => (await run('db', { listIndexes: 'replaced' })).cursor.firstBatch, before = await indexes();
  await run('db', { aggregate: 1, pipeline: [{ $documents: [{ word: 'a' }, { word: 'A' }] }, { $out: 'replaced' }], cursor: {} });
  assert.deepEqual(await indexes(), before);
  await run('db', { drop: 'replaced' });
});

test('removeShard reports what remains, and a draining shard receives nothing', async () => {
  await markJumbo('c', 25);
  await run('db', { create: 'moved' });
  await run('admin', { moveCollection: 'db.moved', toShard: 'sh3' });
  const { n: chunks } = await run('config', { count: 'chunks', query: { shard: 'sh3' } });
  assert.equal((await run('admin', { removeShard: 'sh3' })).state, 'started');
  const { state, remaining, dbsToMove, collectionsToMove } = await run('admin', { removeShard: 'sh3' });
  assert.deepEqual([state, dbsToMove, collectionsToMove.sort()], ['ongoing', ['another'], ['another.c', 'db.moved']]);
  assert.deepEqual(remaining, { chunks: chunks - 1, collectionsToMove: 2, dbs: 1, jumboChunks: 1 });
  for (const command of [{ moveRange: 'db.c', min: { k: 5 }, toShard: 'sh3' }, { enableSharding: 'third', primaryShard: 'sh3' }, { movePrimary: 'db', to: 'sh3' }])
    await assert.rejects(run('admin', command), { code: 70 }, show(command));
  await run('admin', { enableSharding: 'third' });
  assert.notEqual((await find('config', 'databases', { filter: { _id: 'third' } }))[0].primary, 'sh3');
});
