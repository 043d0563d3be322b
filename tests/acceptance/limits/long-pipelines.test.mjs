// Pipelines of 1,000 stages work, although they need several of a fiber's stacks. The limit is that of MongoDB 7.0.34's
// release build, whereas the debug build of the recorded answers allows 200.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowOnly } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const MAX_STAGES = 1000, TOO_LONG = 7749501;
const documents = [{ _id: 1, n: 0 }, { _id: 101, n: 0 }];
const { db } = await newMember(), plain = db.collection('c');
await plain.insertMany(documents);

const increment = { $set: { n: { $add: ['$n', 1] } } };
/** Repeats the stages until the pipeline has the given length. */
const repeated = (stages, length = MAX_STAGES) => range(length).map(i => stages[i % stages.length]);
const counts = async (c, pipeline) => (await c.aggregate(pipeline).toArray()).map(doc => doc.n);

// The increments keep the rewrites from merging the other stages.
const STAGES = [
  increment,
  { $match: { $expr: { $gte: ['$n', 0] } } },
  { $sort: { n: 1 } },
  { $limit: 5 },
  { $unwind: '$n' },
  { $redact: '$$KEEP' },
  { $group: { _id: '$_id', n: { $sum: '$n' } } },
  { $lookup: { from: 'c', localField: '_id', foreignField: '_id', as: 'same' } },
  { $setWindowFields: { partitionBy: { $add: ['$_id', 1] }, sortBy: { n: 1 }, output: { rank: { $rank: {} } } } },
  { $fill: { partitionBy: { $add: ['$_id', 1] }, sortBy: { n: 1 }, output: { n: { method: 'locf' }, other: { value: 1 } } } },
];

async function checkStages(c) {
  for (const stage of STAGES) {
    const expected = stage === increment ? MAX_STAGES : MAX_STAGES / 2;
    assert.deepEqual(await counts(c, repeated([increment, stage])), [expected, expected], Object.keys(stage)[0]);
  }
  assert.deepEqual(await counts(c, range(MAX_STAGES).map(i => ({ $match: { [`absent${i}`]: null } }))), [0, 0]);
  assert.deepEqual(await counts(c, [...repeated([increment], MAX_STAGES - 1), { $sort: { n: 1 } }]), [999, 999]);
  assert.deepEqual(await counts(c, [...repeated([increment], MAX_STAGES - 1), { $count: 'n' }]), [2]);
  await c.aggregate(repeated([increment])).explain('executionStats');
}

async function checkNesting(c) {
  // This expression needs most of the stack that the innermost stage has left.
  const deep = { $set: { n: range(70).reduce(inner => ({ $add: [inner, 0] }), '$n') } };
  const inner = [deep, ...repeated([increment], MAX_STAGES - 2)], unwrap = [{ $unwind: '$inner' }, { $replaceWith: '$inner' }];
  const around = stage => [stage, ...unwrap, ...repeated([increment], MAX_STAGES - 4)];
  assert.deepEqual(await counts(c, around({ $facet: { inner } })), [1994, 1994]);
  const join = pipeline => [{ $limit: 1 }, ...around({ $lookup: { from: 'c', pipeline, as: 'inner' } })];
  assert.deepEqual(await counts(c, join(join(inner))), [2990, 2990]);
  assert.deepEqual(await counts(c, [{ $unionWith: { coll: 'c', pipeline: inner } }, ...repeated([increment], MAX_STAGES - 1)]), [999, 999, 1997, 1997]);
}

async function checkLimit(c) {
  await fails(counts(c, repeated([increment], MAX_STAGES + 1)), TOO_LONG);
  await fails(c.updateOne({ _id: 1 }, repeated([increment], MAX_STAGES + 1)), TOO_LONG);
  assert.equal((await c.findOneAndUpdate({ _id: 1 }, repeated([increment]), { returnDocument: 'after' })).n, MAX_STAGES);
  await c.updateOne({ _id: 1 }, { $set: { n: 0 } });
}

test('an update and an aggregation may have 1,000 stages, and no more', () => checkLimit(plain));
test('long pipelines nest', () => checkNesting(plain));
test('each kind of stage can be repeated', () => checkStages(plain));

test('long pipelines work through a router', slowOnly(), async () => {
  const cluster = await start(), c = await cluster.sharded('long', documents), unsharded = cluster.router.db('long').collection('unsharded');
  await unsharded.insertMany(documents);
  await checkLimit(unsharded);
  for (const check of [checkLimit, checkNesting, checkStages]) await check(c);
});
