// A command has the same effect in every legal spelling of its values. MongoDB 8.0 passes this test, too.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { BSON, Int32 } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { connect } from './connection.mjs';
import { generatedTest, show, times } from './rounds.mjs';
import { NUMBER_TYPES, mapNumbers, spellDate, spellDouble } from './spellings.mjs';

const cluster = await launchCluster({ shards: 2 }), run = connect(`127.0.0.1:${cluster.port}`, {});
after(() => cluster.stop());

const DOCUMENTS = times(8, _id => ({ _id, n: _id % 3, list: [3, 1, 2, _id], text: 'abcdef', at: new Date(1e12 + 1e9 * _id), place: [_id, 1] }));
const find = options => ({ find: 'c', sort: { _id: 1 }, ...options });
const aggregate = (...stages) => ({ aggregate: 'c', pipeline: [{ $sort: { _id: -1 } }, ...stages], cursor: { batchSize: 50 } });
const update = u => ({ findAndModify: 'c', query: { _id: 2 }, update: u, new: true, fields: { at: 0 }, writeConcern: { w: 1, wtimeout: 0 } });
const index = (name, key, options) => ({ createIndexes: 'c', indexes: [{ name, key, ...options }] });

const FILTERS = [{ n: { $mod: [2, 1] } }, { list: { $size: 4 } }, { text: { $type: 2 } }, { n: { $type: [2, 16] } }, { n: { $exists: 0 } }, { x: { $exists: 0 } },
  { _id: { $in: [1, 6] } }, { _id: 5 }, { _id: { $bitsAllSet: 3 } }, { _id: { $bitsAnyClear: [0, 2] } }, { list: { $all: [1, 5] } }, { $expr: 0 }, { $sampleRate: 1 },
  { place: { $geoWithin: { $box: [[0.5, 0], [3.5, 2]] } } }, { place: { $geoWithin: { $center: [[2, 1], 1.5] } } },
  { $jsonSchema: { minProperties: 2, properties: { _id: { minimum: 2, multipleOf: 2 }, list: { maxItems: 4 }, text: { maxLength: 6 } } } }];
const EXPRESSIONS = [{ $arrayElemAt: ['$list', -1] }, { $slice: ['$list', 1, 2] }, { $range: [5, 0, -2] }, { $substrCP: ['$text', 1, 2] }, { $indexOfArray: ['$list', 2, 1, 3] },
  { $indexOfCP: ['$text', 'c', 1, 4] }, { $round: [1.375, 1] }, { $trunc: [125, -1] }, { $cond: [0, 'a', 'b'] }, { $and: [1, 0] }, { $add: ['$at', 5] },
  { $firstN: { input: '$list', n: 2 } }, { $filter: { input: '$list', cond: 1, limit: 2 } }, { $sortArray: { input: '$list', sortBy: -1 } }, { $setUnion: ['$list', [1, 9]] },
  { $convert: { input: '$n', to: 2 } }, { $toHashedIndexKey: 7 }, { $dateFromParts: { year: 2020, month: 14, day: -1 } },
  { $dateAdd: { startDate: '$at', unit: 'day', amount: 2 } }, { $dateTrunc: { date: '$at', unit: 'hour', binSize: 5 } }];
const STAGES = [{ $limit: 3 }, { $skip: 3 }, { $project: { _id: 0, n: 1 } }, { $project: { list: 0 } }, { $bucket: { groupBy: '$_id', boundaries: [0, 3, 9] } },
  { $bucketAuto: { groupBy: '$_id', buckets: 2 } }, { $group: { _id: 0, n: { $sum: 1 }, top: { $topN: { n: 2, sortBy: { at: -1 }, output: '$_id' } } } },
  { $setWindowFields: { sortBy: { _id: 1 }, output: { a: { $sum: '$n', window: { documents: [-1, 1] } }, b: { $sum: '$n', window: { range: [-2, 0] } }, c: { $shift: { output: '$n', by: -1 } } } } },
  { $graphLookup: { from: 'c', startWith: 5, connectFromField: 'n', connectToField: '_id', maxDepth: 0, as: 'found' } }, { $densify: { field: '_id', range: { step: 2, bounds: [8, 13] } } }];
const UPDATES = [{ $inc: { n: 2 } }, { $mul: { n: 3 } }, { $pop: { list: -1 } }, { $addToSet: { list: 1 } }, { $pull: { list: 2 } },
  { $push: { list: { $each: [7, 8], $position: -1 } } }, { $push: { list: { $each: [], $sort: -1, $slice: 2 } } }];

// The commands run in this order. A command in an array runs in the database that precedes it.
const COMMANDS = [
  ['admin', { shardCollection: 'test.c', key: { _id: 1 } }],
  ['admin', { moveRange: 'test.c', min: { _id: 4 }, max: { _id: 7 }, toShard: 'sh2' }],
  index('down', { n: -1, _id: 1 }, { unique: 0, v: 2 }), index('sparse', { x: 1 }, { sparse: 1 }), index('expiring', { until: -1 }, { expireAfterSeconds: 50 }),
  index('flat', { place: '2d' }, { bits: 20, min: new Int32(-16), max: 16 }), index('words', { text: 'text' }, { weights: { text: 3 } }),
  { collMod: 'c', index: { keyPattern: { until: -1 }, expireAfterSeconds: 70, hidden: 0 } },
  ...FILTERS.map(filter => find({ filter })),
  find({ skip: 2, limit: 3, sort: { n: -1, _id: 1 }, maxTimeMS: 600000 }), find({ batchSize: 2, singleBatch: true }), find({ projection: { list: { $slice: [-3, 2] }, text: 0 } }),
  find({ filter: { n: { $gt: 0 } }, projection: { _id: 0, n: 1 }, hint: { n: new Int32(-1), _id: 1 } }), find({ filter: { _id: { $lt: 3 } }, sort: {}, hint: { $natural: -1 } }),
  find({ filter: { text: 'ABCDEF' }, collation: { locale: 'en', strength: 2 } }), find({ filter: { place: { $near: [2, 1], $maxDistance: 1.5 } } }),
  { count: 'c', query: { n: { $gte: 0 } }, skip: 6 }, { count: 'c', query: { n: { $gte: 0 } }, limit: 3 },
  ...EXPRESSIONS.map(value => aggregate({ $project: { value } })), ...STAGES.map(stage => aggregate(stage)), aggregate({ $sample: { size: 3 } }, { $count: 'n' }),
  ...UPDATES.map(update), { delete: 'c', deletes: [{ q: { _id: { $lt: 2 } }, limit: 1 }, { q: { _id: { $gt: 4 } }, limit: 0 }] },
  { dropIndexes: 'c', index: { x: new Int32(1) } }, { listIndexes: 'c', cursor: { batchSize: 20 } },
  { create: 'capped', capped: 1, size: 4096, max: 2 }, ...times(3, _id => ({ insert: 'capped', documents: [{ _id }] })), { find: 'capped', sort: { $natural: -1 } },
  { create: 'series', timeseries: { timeField: 'at', bucketMaxSpanSeconds: 60, bucketRoundingSeconds: 60 }, expireAfterSeconds: 90 },
  { listCollections: 1, filter: { name: 'series' } },
  ['admin', { configureCollectionBalancing: 'test.c', chunkSize: 3 }],
  ['config', { find: 'collections', filter: { _id: 'test.c' }, projection: { key: 1, maxChunkSizeBytes: 1 } }],
  ['admin', { setParameter: 1, cursorTimeoutMillis: 700000 }], ['admin', { getParameter: 1, cursorTimeoutMillis: 1 }],
  { dropDatabase: 1 },
].map(command => (Array.isArray(command) ? command : ['test', command]));

/** Returns the result in a reply, without the types of its numbers. */
function resultOf({ cursor, n, value, cursorTimeoutMillis }) {
  const text = BSON.EJSON.stringify(cursor?.firstBatch ?? n ?? value ?? cursorTimeoutMillis ?? null);
  return JSON.parse(text, (_, field) => (field?.$numberDecimal ? Number(field.$numberDecimal) : field));
}

async function runCommands(spell) {
  await run('admin', { enableSharding: 'test', primaryShard: 'sh1' });
  await run('test', { insert: 'c', documents: DOCUMENTS });
  return Promise.all(COMMANDS.map(([db, command]) => run(db, mapNumbers(command, spell)).then(resultOf, error => error)));
}

test('the numbers in a command can have any type', async () => {
  const expected = await runCommands(Number);
  assert.deepEqual(expected.filter(result => result instanceof Error), []);
  for (const [type, spell] of Object.entries(NUMBER_TYPES))
    for (const [i, result] of (await runCommands(spell)).entries()) assert.deepEqual(result, expected[i], `${type}: ${show(COMMANDS[i])} returns ${show(result)}`);
});

generatedTest('conversions read every spelling of a date and of a number', { seed: seed(), rounds: 1 }, async r => {
  const values = times(100, () => ({ date: new Date((r.below(4e9) - 1e9) * 1000 + r.pick([0, 500, 120, 7])), n: (r.below(4000) - 2000) / 8 }));
  const $documents = values.map(({ date, n }) => ({ date: spellDate(r, date), n: spellDouble(r, n) }));
  r.note($documents);
  for (const $project of [{ date: { $toDate: '$date' }, n: { $toDouble: '$n' } }, { date: { $dateFromString: { dateString: '$date' } }, n: { $toDouble: { $toDecimal: '$n' } } }])
    assert.deepEqual((await run('admin', { aggregate: 1, pipeline: [{ $documents }, { $project }], cursor: {} })).cursor.firstBatch, values);
});
