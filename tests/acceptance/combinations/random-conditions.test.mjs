// A random condition decides once for each document, however often a query tests that document.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, admin } = await start({ shards: 2, members: 1 }), db = router.db('random'), TOTAL = 1000;
const c = db.collection('c'), sharded = db.collection('sharded');
const document = _id => ({ _id, a: 1, b: 1, c: 1, n: _id, list: [1, 2, 3], text: 'tea cake', at: [_id / 1000, 0] });
await c.insertMany(range(TOTAL).map(document));
await c.createIndexes([{ a: 1 }, { b: 1 }, { c: 1 }, { n: 1 }, { list: 1 }, { text: 'text' }, { at: '2dsphere' }].map(key => ({ key })));
await admin.command({ shardCollection: sharded.namespace, key: { _id: 'hashed' } });
await sharded.insertMany(range(20).map(document));

/** Allows six standard deviations, so chance fails one in 500 million checks. */
function assertShare(found, total, share, name) {
  assert.ok(Math.abs(found - total * share) < 6 * Math.sqrt(total * share * (1 - share)), `${name}: ${found} of ${total}`);
}

const half = { $lt: [{ $rand: {} }, 0.5] }, $or = [{ a: 1 }, { b: 1 }, { c: 1 }];
const count = async cursor => (await cursor.toArray()).length;
const near = { $geometry: { type: 'Point', coordinates: [0, 0] } };
let mark = 0;

const QUERIES = {
  'branches of $or': filter => count(c.find({ ...filter, $or })),
  'branches in $expr': filter => count(c.find({ $and: [filter, { $expr: { $or: ['$a', '$b', '$c'].map(path => ({ $eq: [path, 1] })) } }] })),
  'a pipeline': filter => count(c.aggregate([{ $match: { $or } }, { $match: filter }])),
  'a count': filter => c.countDocuments({ ...filter, $or }),
  distinct: async filter => (await c.distinct('n', { ...filter, $or })).length,
  'competing plans': filter => count(c.find({ ...filter, a: 1, b: 1 })),
  'a multikey index': filter => count(c.find({ ...filter, list: { $gte: 1 } })),
  'a text search': filter => count(c.find({ ...filter, $text: { $search: 'tea cake' } })),
  'a search by distance': filter => count(c.find({ ...filter, at: { $near: near } })),
  'a large sample': filter => count(c.aggregate([{ $match: filter }, { $sample: { size: TOTAL } }])),
  'an update with branches': async filter => (await c.updateMany({ ...filter, $or }, { $set: { mark: ++mark } })).modifiedCount,
  'an update with competing plans': async filter => (await c.updateMany({ ...filter, a: 1, b: 1 }, { $set: { mark: ++mark } })).modifiedCount,
  'the positional operator': async filter => (await c.updateMany({ ...filter, list: 1 }, { $set: { 'list.$': 1, mark: ++mark } })).modifiedCount,
};

for (const [name, run] of Object.entries(QUERIES)) {
  test(`${name}: half of the documents match`, async () => {
    for (const filter of [{ $sampleRate: 0.5 }, { $expr: half }]) assertShare(await run(filter), TOTAL, 0.5, Object.keys(filter)[0]);
  });
}

test('a script runs once for a document that several branches find', async () => {
  assertShare(await count(c.find({ $or, $where: 'Math.random() < 0.5' })), TOTAL, 0.5, '$where');
});

test('separate conditions, queries and equal documents have independent numbers', async () => {
  for (const filter of [{ $sampleRate: 0.5, $expr: half }, { $expr: { $and: [half, half] } },
    { $expr: { $allElementsTrue: { $map: { input: [1, 2], in: half } } } }])
    assertShare(await c.countDocuments(filter), TOTAL, 0.25, JSON.stringify(filter));
  const first = new Set(await c.distinct('n', { $sampleRate: 0.5 })), second = await c.distinct('n', { $sampleRate: 0.5 });
  assertShare(second.filter(n => first.has(n)).length, TOTAL, 0.25, 'two queries');
  const equal = [{ $project: { _id: 0, a: 1 } }, { $limit: TOTAL }, { $match: { $sampleRate: 0.5 } }];
  assertShare(await count(c.aggregate([{ $match: { $sampleRate: 1 } }, ...equal])), TOTAL, 0.5, 'equal documents');
  await c.updateMany({ $sampleRate: 0.5 }, [{ $set: { drawn: half } }]);
  assertShare(await c.countDocuments({ drawn: true }), TOTAL, 0.25, 'a filter and its update');
});

test('both phases of a write without the shard key use the same numbers', async () => {
  const filter = { n: 7, $sampleRate: 0.3 }, update = { $inc: { a: 1 } }, ROUNDS = 400;
  const updates = range(ROUNDS).map(() => ({ q: filter, u: update }));
  assertShare((await db.command({ update: 'sharded', updates, let: { unused: 1 } })).nModified, ROUNDS, 0.3, 'update');
  let modified = 0;
  for (let i = 0; i < ROUNDS; i++) modified += await sharded.findOneAndUpdate(filter, update) ? 1 : 0;
  assertShare(modified, ROUNDS, 0.3, 'findAndModify');
});
