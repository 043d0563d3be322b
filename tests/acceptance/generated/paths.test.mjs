// Caches, indexes and routing follow a path as the plain evaluation does. The documents have numeric field names, nested
// arrays and missing fields, because filters, expressions, sorts and joins each have their own rules for such paths.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { connect } from './connection.mjs';
import { generatedTest, times } from './rounds.mjs';

const NAMES = ['a', '0', '0', '1'], VALUES = [1, 1, 2, 3, 'a', null], BARRIER = { $_internalInhibitOptimization: {} };
const member = connect((await newMember()).host, {});
const cluster = await launchCluster({ shards: 2 }), router = connect(`127.0.0.1:${cluster.port}`, {});
after(() => cluster.stop());
await router('admin', { balancerStop: 1 });
await router('admin', { enableSharding: 'db', primaryShard: 'sh1' });

function drawValue(r, depth) {
  if (!depth || r.chance(0.2)) return r.pick(VALUES);
  const inner = () => drawValue(r, depth - 1);
  return r.chance(0.5) ? times(r.below(3), inner) : Object.fromEntries(times(r.below(4), () => [r.pick(NAMES), inner()]));
}
const drawDocuments = (r, n) => times(n, _id => ({ _id, ...r.chance(0.9) && { o: drawValue(r, 4) }, ...r.chance(0.7) && { 0: drawValue(r, 3) } }));
const drawPath = r => [r.pick(['o', 'o', '0']), ...times(r.pick([0, 1, 1, 1, 2, 2, 3]), () => r.pick(NAMES))].join('.');

async function fill(run, name, documents) {
  await run('db', { drop: name });
  await run('db', { insert: name, documents });
}
const aggregate = async (run, name, pipeline) => (await run('db', { aggregate: name, pipeline, cursor: { batchSize: 100000 } })).cursor.firstBatch;
const texts = documents => documents.map(doc => JSON.stringify(doc)).sort();
const pairs = stage => [stage, { $unwind: '$found' }, { $project: { id: '$found._id', depth: '$found.depth' } }];

generatedTest('a join finds the documents that a filter finds', { seed: seed(), rounds: 3, quickRounds: 1 }, async r => {
  // Each value occurs three times, because $graphLookup fills its cache from the second input on.
  const inputs = times(3, () => [1, 2, 'a', null, [[1]], { 0: 1 }]).flat().map((v, _id) => ({ _id, v }));
  await fill(member, 'inputs', inputs);
  await fill(member, 'c', drawDocuments(r, 40));
  await Promise.all(times(25, async () => {
    const path = drawPath(r), join = { from: 'c', as: 'found' }, fields = { ...join, localField: 'v', foreignField: path };
    const search = { ...join, startWith: '$v', connectFromField: 'none', connectToField: path };
    const matching = async condition => texts((await Promise.all(inputs.map(async ({ _id, v }) =>
      (await aggregate(member, 'c', [{ $match: { [path]: condition([v].flat()[0]) } }])).map(doc => ({ _id, id: doc._id }))))).flat());
    const equal = await matching($eq => ({ $eq })), present = await matching($eq => $eq === null ? { $type: 'null' } : { $eq });
    for (const [stage, expected] of [[{ $lookup: fields }, equal], [{ $lookup: { ...fields, pipeline: [] } }, equal], [{ $graphLookup: search }, present]])
      assert.deepEqual({ found: texts(await aggregate(member, 'inputs', pairs(stage))), stage }, { found: expected, stage });
  }));
});

generatedTest('a join has the same results for many inputs as for each one alone', { seed: seed(), rounds: 3, quickRounds: 1 }, async r => {
  const documents = drawDocuments(r, 16), join = { from: 'c', as: 'found' };
  await fill(member, 'c', documents);
  await Promise.all(times(12, () => [{ $lookup: { ...join, localField: drawPath(r), foreignField: drawPath(r) } },
    { $graphLookup: { ...join, startWith: `$${drawPath(r)}`, connectFromField: drawPath(r), connectToField: drawPath(r), depthField: 'depth' } },
    { $lookup: { ...join, let: { v: `$${drawPath(r)}` }, pipeline: [{ $limit: 99 }, { $match: { $expr: { $eq: [`$${drawPath(r)}`, '$$v'] } } }] } },
  ]).flat().map(async stage => {
    const singly = await Promise.all(documents.map(({ _id }) => aggregate(member, 'c', [{ $match: { _id } }, ...pairs(stage)])));
    assert.deepEqual({ found: texts(await aggregate(member, 'c', pairs(stage))), stage }, { found: texts(singly.flat()), stage });
  }));
});

// --- indexes, shards and time series ---

const DATA_ERRORS = [2, 16746]; // a sort has met parallel arrays or an ambiguous path

/** Returns reads of the collection `c` that shortcuts can serve, if `first` and `second` are its indexed or sharded paths. */
function drawReads(r, first, second) {
  // As on MongoDB, an index misses an element that lacks a numeric field, and an array that $elemMatch enters by position.
  const value = () => r.pick(/\.\d/.test(`${first} ${second}`) ? VALUES.filter(Boolean) : VALUES);
  const direction = r.pick([1, -1]), sort = { [first]: direction, [second]: direction };
  const condition = () => r.pick([value(), value(), { $in: [value(), value()] }, { $gte: value() }, { $gt: 1, $lt: 3 }, { $ne: value() },
    { $exists: r.chance(0.5) }, [value()], [], { $type: 'array' }, { $elemMatch: { $eq: value() } }]);
  const [parent, ...rest] = first.split('.'), nested = rest[0] === 'a' ? { [parent]: { $elemMatch: { [rest.join('.')]: condition() } } } : {};
  const filter = r.pick([{}, { [first]: condition() }, { [first]: condition() }, { [first]: condition(), [second]: condition() }, nested,
    { $expr: { [r.pick(['$eq', '$lte'])]: [`$${first}`, value()] } }]);
  const pipeline = (...stages) => ({ aggregate: 'c', pipeline: [{ $match: filter }, ...stages], cursor: { batchSize: 1000 } });
  return [pipeline({ $project: { _id: 1 } }), pipeline({ $project: { _id: 0, [first]: 1 } }), pipeline({ $count: 'n' }),
    pipeline({ $group: { _id: `$${first}` } }), pipeline({ $group: { _id: `$${first}`, end: { $max: `$${second}` } } }),
    pipeline({ $sort: { [first]: direction, _id: direction } }, { $limit: 5 }, { $project: { _id: 1 } }),
    pipeline({ $sort: { ...sort, _id: direction } }, { $group: { _id: `$${first}`, end: { [r.pick(['$first', '$last'])]: '$_id' } } }),
    { distinct: 'c', key: first, query: filter }];
}

/** Compares the reads of `c` with reads of a plain copy, in which a barrier precedes each stage. */
async function compareReads(r, run, first, second) {
  const results = async (on, command) => on('db', command).then(reply => texts(reply.values ?? reply.cursor.firstBatch));
  await fill(member, 'copy', [{ _id: 'none' }, ...await aggregate(run, 'c', [])]);
  await member('db', { delete: 'copy', deletes: [{ q: { _id: 'none' }, limit: 1 }] });
  await Promise.all(times(6, () => drawReads(r, first, second)).flat().map(async command => {
    const plain = command.distinct ? { distinct: 'copy' } : { aggregate: 'copy', pipeline: command.pipeline.flatMap(stage => [BARRIER, stage]) };
    const expected = await results(member, { ...command, ...plain }).catch(error => assert(DATA_ERRORS.includes(error.code), error));
    if (!expected) return;
    const found = await results(run, command);
    if (String(found) !== String(expected)) r.note(command);
    assert.deepEqual(found, expected);
  }));
}

/** Inserts the documents that the collection's keys allow. Some rounds have no arrays, so that an index is not multikey. */
async function insertAllowed(r, run, decorate = doc => doc) {
  const hasArrays = r.chance(0.6), asObject = (name, value) => Array.isArray(value) && name ? { ...value } : value;
  const drawn = drawDocuments(r, 40), documents = (hasArrays ? drawn : JSON.parse(JSON.stringify(drawn, asObject))).map(decorate);
  r.note(documents);
  await run('db', { insert: 'c', documents, ordered: false }).catch(error => assert([2, 61, 171, 16746, 16766].includes(error.code), error));
}

function drawKeyPaths(r) {
  const first = drawPath(r), second = drawPath(r);
  return [first, `${first}.`.startsWith(`${second}.`) || second.startsWith(`${first}.`) ? 'absent' : second];
}

generatedTest('an index keeps the results', { seed: seed(), rounds: 20, quickRounds: 5 }, async r => {
  const [first, second] = drawKeyPaths(r);
  const index = [{ key: { [first]: 1, _id: 1 } }, { key: { [first]: 1, [second]: 1, _id: 1 } }, { key: { [first]: -1 }, sparse: true },
    { key: { '$**': 1 } }, { key: { [first]: 'hashed' } }][r.number % 5];
  r.note(index);
  await member('db', { drop: 'c' });
  // A sparse index alone can accept and omit a document in which its path is ambiguous. The hidden index rejects it.
  const hidden = index.sparse ? [{ key: { [first]: 1 }, name: 'hidden', hidden: true }] : [];
  await member('db', { createIndexes: 'c', indexes: [{ ...index, name: 'main' }, ...hidden] });
  await insertAllowed(r, member);
  await compareReads(r, member, first, second);
});

test('returnKey and a duplicate key error find the value of a numeric field in an array', async () => {
  const classes = [{ 2023: 'algebra' }, { 2024: 'biology' }];
  await fill(member, 'years', [{ classes }]);
  await member('db', { createIndexes: 'years', indexes: [{ key: { 'classes.2024': 1 }, name: 'year', unique: true, sparse: true }] });
  const { cursor } = await member('db', { find: 'years', filter: { 'classes.2024': 'biology' }, returnKey: true });
  assert.deepEqual(cursor.firstBatch, [{ 'classes.2024': 'biology' }]);
  await assert.rejects(member('db', { insert: 'years', documents: [{ classes: classes.slice(1) }] }), /dup key: \{ classes.2024: "biology" \}/);
});

generatedTest('a shard key keeps the results', { seed: seed(), rounds: 8, quickRounds: 2 }, async r => {
  const [first, second] = drawKeyPaths(r), key = { [first]: r.number % 4 === 3 ? 'hashed' : 1 };
  r.note(key);
  await router('db', { drop: 'c' });
  await router('admin', { shardCollection: 'db.c', key });
  if (key[first] === 1) await router('admin', { moveRange: 'db.c', min: { [first]: r.pick([1, 2]) }, max: { [first]: 'b' }, toShard: 'sh2' });
  await insertAllowed(r, router);
  await compareReads(r, router, first, second);
});

generatedTest('a time series keeps the results', { seed: seed(), rounds: 6, quickRounds: 2 }, async r => {
  await member('db', { drop: 'c' });
  await member('db', { create: 'c', timeseries: { timeField: 'at', metaField: 'o' } });
  await insertAllowed(r, member, doc => ({ ...doc, at: new Date(doc._id) }));
  await compareReads(r, member, ...drawKeyPaths(r));
});
