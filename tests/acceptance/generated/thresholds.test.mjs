// The thresholds of common/base/tunables.def change no result. With low values, a few documents take the paths that
// otherwise need megabytes. The simulation and chaos lower the thresholds of replication, the store and migrations.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Long, UUID } from 'mongodb';
import { collections, operatorRows } from '../../bench/mongodb/operator-rows.mjs';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { asOptions, highest, lowest, tuned } from '../../support/tunables.mjs';
import { connect } from './connection.mjs';
import { ANY_CASE, canonical, comparingPipelines, drawValueDocuments } from './equal-values.mjs';
import { drawDocuments, drawPipeline } from './pipeline-cases.mjs';
import { generatedTest, show, times } from './rounds.mjs';

const SHORTCUTS = 'shortcuts that begin at a size', BUFFERS = 'buffers of queries and writes';
const SETTINGS = {
  'no shortcuts': tuned(SHORTCUTS, highest),
  'early shortcuts': tuned(SHORTCUTS, lowest),
  'no buffers': { ...tuned(BUFFERS, lowest), internalSpeculativeChanges: 1 },
  // These buffers fill in the middle of a request.
  'small buffers': { ...tuned(SHORTCUTS, lowest), ...tuned(BUFFERS, row => row.max > 1000 ? 700 : 2), internalSpeculativeChanges: 5, internalEntryBytes: 1024 },
};
const members = await Promise.all(Object.values(SETTINGS).map(async settings => connect((await newMember(...asOptions(settings))).host, {})));
const setParameter = { ...SETTINGS['small buffers'], ...tuned('routing tables', lowest), ...tuned('the router', lowest),
  ...tuned('migrations, range files and resharding', lowest), orphanCleanupDelaySecs: 0 };
const cluster = await launchCluster({ shards: 2, setParameter }), router = connect(`127.0.0.1:${cluster.port}`, {});
after(() => cluster.stop());

const texts = reply => reply.cursor.firstBatch.map(doc => JSON.stringify(doc));
const aggregation = (name, pipeline) => ({ aggregate: name, pipeline, let: { one: 1 }, cursor: { batchSize: 100000 } });
const everywhere = command => Promise.all(members.map(run => run('db', command)));

/** Runs a command on each member, and compares the summaries of the replies. Returns the summary, or the code of the common error. */
async function same(command, summarize = reply => texts(reply).sort()) {
  const results = await Promise.all(members.map(run => run('db', command).then(summarize, error => error.code)));
  for (const [i, setting] of Object.keys(SETTINGS).entries())
    if (String(results[i]) !== String(results[0])) assert.deepEqual({ result: results[i] }, { result: results[0], setting, command: show(command) });
  return results[0];
}

async function fill(name, documents, ...indexes) {
  await everywhere({ drop: name });
  if (indexes.length) await everywhere({ createIndexes: name, indexes: indexes.map((index, i) => ({ name: `i${i}`, ...index })) });
  await everywhere({ insert: name, documents });
}

// The benchmark has a row for each stage, accumulator, window function and array operator.
for (const [name, n, documents] of [['wide', 8, 14], ['long', 24, 12], ['constant', 160, 24]]) {
  test(`each operator has the same result with each setting: ${name} input`, async () => {
    await fill(name, collections[name].documents(n).slice(0, documents), { key: { at: '2d' } });
    const input = { n, from: name, ...collections[name].input(n) };
    await Promise.all(operatorRows.filter(row => row.collection === name && row.operator !== '$sample').map(async row => {
      const writes = ['$out', '$merge'].includes(row.operator), ending = writes || row.kind.endsWith('whole') ? [] : [{ $project: { r: 1 } }];
      const result = await same(aggregation(name, [...row.pipeline(input), ...ending]));
      assert(writes || result.length, `${row.id} has no result: ${result}`);
    }));
  });
}

generatedTest('pipelines have the same results with each setting', { seed: seed(), rounds: 2, quickRounds: 1 }, async r => {
  for (const [name, firstId, n] of [['c', 0, 16], ['other', 100, 4], ['joined', 0, 6]]) await fill(name, drawDocuments(r, firstId, n));
  const ending = () => r.pick([[], [{ $project: { a: 1, 'o.b': 1 } }], [{ $set: { a: '$k' } }, { $unset: 'b' }]]);
  await Promise.all(times(60, () => same(aggregation('c', [...drawPipeline(r).pipeline, ...ending()]))));
});

const numbered = r => times(60, _id => ({ _id, a: r.below(8), b: r.below(8), list: times(20, () => r.below(90)) }));
const windowed = (r, call) => ({ ...call, window: { documents: [-r.below(40), r.below(9)] } });

/** Pipelines that need an index or a shape that the generator lacks. `n` is a value of the fields `a` and `b`. */
const SHAPES = [
  (r, n) => [{ $match: { a: { $gte: n } } }, { $count: 'n' }],
  (r, n) => [{ $match: { a: { $gte: n }, b: { $lte: r.below(8) } } }],
  r => [{ $sort: { a: 1, b: 1 } }, { $group: { _id: '$a', b: { [r.pick(['$first', '$last'])]: '$b' } } }],
  (r, n) => [{ $lookup: { from: 'numbers', as: 'found', let: { b: '$b' },
    pipeline: [{ $project: { x: { $abs: '$a' } } }, { $match: { $expr: { $eq: ['$x', '$$b'] } } }, { $limit: n + 1 }] } }, { $unset: 'list' }],
  r => [{ $lookup: { from: 'numbers', as: 'found', localField: r.pick(['a', 'b']), foreignField: 'b' } }, { $unwind: '$found' }, { $project: { x: '$found._id' } }],
  r => [{ $setWindowFields: { sortBy: { _id: 1 }, output: { a: windowed(r, { $maxN: { input: '$b', n: 3 } }), 'x.y': windowed(r, { $sum: '$a' }),
    list: windowed(r, { $median: { input: '$a', method: 'approximate' } }) } } }],
  (r, n) => [{ $project: { x: { $map: { input: [0, 1, 2, 3], in: { $indexOfArray: [{ $concatArrays: ['$list', [n]] }, '$$this'] } } } } }],
];

generatedTest('indexed queries, joins and windows have the same results with each setting', { seed: seed(), rounds: 3, quickRounds: 1 }, async r => {
  await fill('numbers', numbered(r), { key: { a: 1, b: 1 } }, { key: { b: 1 } }, { key: { list: 1 } });
  for (const shape of SHAPES) assert(Array.isArray(await same(aggregation('numbers', shape(r, r.below(6))))));
  await same({ count: 'numbers', query: { b: { $lt: r.below(9) } }, skip: r.below(9) }, reply => reply.n);
  assert.equal(await same({ validate: 'numbers', full: true }, reply => reply.valid), true);
});

generatedTest('batches of writes have the same effects with each setting', { seed: seed(), rounds: 8, quickRounds: 4, mustReach: ['duplicate key', 'success'] }, async r => {
  await fill('written', times(8, _id => ({ _id, a: r.below(4), u: _id, v: _id })), ...['u', 'v'].map(name => ({ key: { [name]: 1 }, unique: true, sparse: true })));
  const update = () => r.pick([{ $inc: { a: 1 } }, { $set: { a: r.below(4) } }, { $push: { log: r.below(99) } }]);
  const statement = () => r.pick([{ q: { _id: r.below(12) }, u: update(), upsert: true }, { q: { a: r.below(5) }, u: update(), multi: true },
    { q: { u: r.below(12) }, u: update() }, { q: { _id: r.below(12) }, u: r.number % 2 ? { $set: { [r.pick(['u', 'v'])]: r.below(12) } } : update() }]);
  const result = await same({ update: 'written', ordered: false, updates: times(40, statement) }, reply => [reply.n, reply.nModified]);
  r.reach(result === 11000 ? 'duplicate key' : 'success');
  await same(aggregation('written', []));
});

const MOVES = [
  ns => ({ moveRange: ns, min: { _id: 10 }, max: { _id: 45 }, toShard: 'sh2' }),
  ns => ({ reshardCollection: ns, key: { a: 'hashed' }, numInitialChunks: 5 }),
];

generatedTest('a cluster with the lowest thresholds has the results of a single member', { seed: seed(), rounds: MOVES.length }, async r => {
  const documents = numbered(r), insert = { insert: 'numbers', documents, lsid: { id: new UUID() }, txnNumber: Long.ONE };
  await fill('numbers', documents);
  await router('admin', { enableSharding: 'db', primaryShard: 'sh1' });
  await router('db', { drop: 'numbers' });
  await router('admin', { shardCollection: 'db.numbers', key: { _id: 1 } });
  await router('db', insert);
  await router('admin', MOVES[r.number % MOVES.length]('db.numbers'));
  // The records of a retryable write migrate with its documents. A resharding may reject the retry instead.
  await router('db', insert).then(reply => assert.equal(reply.n, documents.length), error => assert(r.number % MOVES.length && error.code === 217, error));
  const pages = times(6, () => [{ $sort: r.pick([{ _id: 1 }, { b: -1, _id: 1 }]) }, { $skip: r.below(40) }, { $limit: 1 + r.below(30) }]);
  for (const pipeline of [[{ $sort: { _id: 1 } }], ...pages]) {
    const expected = await same(aggregation('numbers', pipeline), texts), { $sort, $skip, $limit } = Object.assign({}, ...pipeline);
    assert.deepEqual(texts(await router('db', aggregation('numbers', pipeline))), expected);
    assert.deepEqual(texts(await router('db', { find: 'numbers', sort: $sort, skip: $skip, limit: $limit })), expected);
  }
});

// The reference needs neither a collation nor a comparison of different numeric types.
generatedTest('equal values are interchangeable with each setting and on shards', { seed: seed(), rounds: 2, quickRounds: 1 }, async r => {
  const documents = drawValueDocuments(r), { list } = documents[0], name = `values${r.number}`, summarize = reply => texts(canonical({ cursor: reply.cursor })).sort();
  const [ofCollection, ofCommand] = r.number % 2 ? [{ collation: ANY_CASE }, {}] : [{}, { collation: ANY_CASE }];
  await members[0]('reference', { insert: name, documents: canonical(documents) });
  for (const run of [...members, router]) {
    await run('db', { create: name, ...ofCollection });
    if (run === router) await run('admin', { shardCollection: `db.${name}`, key: { _id: 'hashed' }, collation: { locale: 'simple' } });
    await run('db', { insert: name, documents });
  }
  const references = comparingPipelines(name, canonical(list));
  await Promise.all(comparingPipelines(name, list).map(async (pipeline, i) => {
    const command = { ...aggregation(name, pipeline), ...ofCommand }, expected = summarize(await members[0]('reference', aggregation(name, references[i])));
    for (const results of [await same(command, summarize), summarize(await router('db', command))])
      if (String(results) !== String(expected)) assert.deepEqual({ results }, { results: expected, command: show(command) });
  }));
});
