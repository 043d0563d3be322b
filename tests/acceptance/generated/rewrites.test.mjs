// A pipeline returns the same results with and without the rewrites, and the rewrites do not make it fail.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { connect } from './connection.mjs';
import { drawDocuments, drawPipeline } from './pipeline-cases.mjs';
import { generatedTest, show, times } from './rounds.mjs';

const DOCUMENTS = 24, PIPELINES = 150, ANY_CASE = { locale: 'en', strength: 2 };
const DATA_ERRORS = [2, 16746]; // a sort has met parallel arrays or an ambiguous path
const member = connect((await newMember()).host, {});
const cluster = await launchCluster({ shards: 2 }), router = connect(`127.0.0.1:${cluster.port}`, {});
after(() => cluster.stop());
await router('admin', { balancerStop: 1 });

for (const [db, collation] of [['simple'], ['collated', ANY_CASE]]) {
  await router('admin', { enableSharding: db, primaryShard: 'sh1' });
  for (const name of ['c', 'other']) {
    for (const run of [member, router]) {
      await run(db, { create: name, collation });
      await run(db, { createIndexes: name, indexes: ['k', 'a', 'o.a'].map(path => ({ key: { [path]: 1, u: 1 }, name: path })) });
    }
    await router('admin', { shardCollection: `${db}.${name}`, key: { k: 1 }, collation: { locale: 'simple' } });
    await router('admin', { moveRange: `${db}.${name}`, min: { k: 2 }, max: { k: 'a' }, toShard: 'sh2' });
  }
}

/** Puts a barrier before each stage. The first one also prevents the use of indexes. */
const asWritten = stages => stages.flatMap(stage => [{ $_internalInhibitOptimization: {} },
  stage.$unionWith?.pipeline ? { $unionWith: { ...stage.$unionWith, pipeline: asWritten(stage.$unionWith.pipeline) } } : stage]);

const aggregate = (pipeline, options) => ({ aggregate: 'c', pipeline, let: { one: 1 }, cursor: { batchSize: 10000 }, ...options });

/** Each function returns a pipeline with the same results as its argument. */
const NESTINGS = [
  pipeline => [{ $facet: { all: pipeline } }, { $unwind: '$all' }, { $replaceWith: '$all' }],
  pipeline => [{ $match: { _id: -1 } }, { $unionWith: { coll: 'c', pipeline } }],
  pipeline => [{ $limit: 1 }, { $lookup: { from: 'c', pipeline, as: 'all' } }, { $unwind: '$all' }, { $replaceWith: '$all' }],
];

async function compare(r, db, options) {
  const { pipeline, ordered } = drawPipeline(r, db === 'collated' || options.collation);
  const tested = pipeline.length && r.chance(0.1) ? r.pick(NESTINGS)(pipeline) : pipeline, explains = r.chance(0.15);
  const results = async (run, stages) => {
    const texts = (await run(db, aggregate(stages, options))).cursor.firstBatch.map(doc => JSON.stringify(doc));
    return ordered ? texts : texts.sort();
  };
  const expected = await results(member, asWritten(pipeline)).catch(error => { if (!DATA_ERRORS.includes(error.code)) throw error; });
  r.reach(!expected ? 'failure' : expected.length ? 'results' : 'no results');
  if (!expected) return;
  for (const [form, run] of [['unsharded', member], ['sharded', router]]) {
    const actual = await results(run, tested);
    if (actual.join() !== expected.join()) r.note({ form, db, options, pipeline: tested });
    assert.deepEqual(actual, expected);
  }
  if (!explains || tested[0]?.$match || tested[0]?.$sort) return;
  const { shards } = await router(db, { explain: aggregate(tested, options), verbosity: 'queryPlanner' });
  if (Object.keys(shards).length === 1) r.reach('targeted by a moved filter');
  if (JSON.stringify(shards).includes('IXSCAN')) r.reach('indexed by a moved stage');
}

const mustReach = ['results', 'targeted by a moved filter', 'indexed by a moved stage'];

generatedTest('rewrites keep the results of pipelines', { seed: seed(), rounds: 12, quickRounds: 4, mustReach }, async r => {
  const db = r.number % 4 === 3 ? 'collated' : 'simple', options = r.number % 4 === 1 ? { collation: ANY_CASE } : {};
  for (const [name, documents] of [['c', drawDocuments(r, 0, DOCUMENTS)], ['other', drawDocuments(r, 100, DOCUMENTS / 2)], ['joined', drawDocuments(r, 0, 3)]]) {
    r.note({ [name]: documents });
    await Promise.all([member, router].flatMap(run => [run(db, { delete: name, deletes: [{ q: {}, limit: 0 }] }), run(db, { insert: name, documents })]));
  }
  await Promise.all(times(PIPELINES, () => compare(r, db, options)));
});

// MongoDB fails on these documents, so the oracle cannot have the cases.
test('a moved stage does not meet the documents that an $unwind drops', async () => {
  await member('dropped', { insert: 'c', documents: [{ _id: 1, a: [1], b: [1], t: [] }, { _id: 2, a: 1, t: [{ s: [1] }] }] });
  for (const unwinds of [['$t'], ['$t', '$t.s']]) for (const last of [{ $sort: { a: 1, b: 1 } }, { $match: { $expr: { $abs: '$a' } } }])
    assert.equal((await member('dropped', aggregate([...unwinds.map($unwind => ({ $unwind })), last]))).cursor.firstBatch.length, 1);
});

// The explain of a pipeline does not count the reads of other collections.
test('a filter enters the sub-pipelines of $unionWith and $lookup', async t => {
  await member('indexed', { insert: 'c', documents: times(3, _id => ({ _id, a: 1 })) });
  await member('indexed', { create: 'both', viewOn: 'c', pipeline: [{ $unionWith: 'c' }] });
  await member('admin', { setParameter: 1, notablescan: true });
  t.after(() => member('admin', { setParameter: 1, notablescan: false }));
  const examined = async () => (await member('admin', { serverStatus: 1 })).metrics.queryExecutor.scannedObjects;
  const join = pipeline => [{ $limit: 1 }, { $lookup: { from: 'c', localField: 'a', foreignField: 'a', pipeline, as: 'j' } }, { $unwind: '$j' }, { $match: { 'j._id': 1 } }];
  for (const command of [{ find: 'both', filter: { _id: 1 } }, aggregate(join()), aggregate(join([]))]) {
    const before = await examined();
    await member('indexed', command);
    assert.equal(await examined() - before, 2, show(command));
  }
  // A pipeline for each document would parse a long list each time, so it gets only the short condition.
  const before = await examined(), lists = { $match: { 'j._id': { $gt: 0 }, $and: [{ 'j._id': { $in: times(1000, i => i + 2) } }] } };
  assert.equal((await member('indexed', aggregate([...join([]).slice(0, -1), lists]))).cursor.firstBatch.length, 1);
  assert.equal(await examined() - before, 3);
  await member('indexed', aggregate([{ $unwind: '$t' }, { $sort: { a: 1 } }, { $limit: 1 }])); // the guard does not count as a filter
});
