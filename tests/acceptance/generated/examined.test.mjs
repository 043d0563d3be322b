// On skewed data, an $or examines about as many keys and documents as the best index of each branch has for it, and it
// finds the same documents as a collection scan.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { generatedTest, times } from './rounds.mjs';

const SEED = seed(), N = 3000;
const { client, db } = await newMember();
const random = randomNumbers(SEED), below = n => Math.floor(n * random()), rarely = share => random() < share;

// Each field has one very common value and some rare ones, so the fixed rules cannot know which index is better.
const orders = db.collection('orders');
await orders.createIndexes([
  ...[{ tenant: 1, at: -1 }, { status: 1, at: 1 }, { tenant: 1, status: 1, total: 1 }, { total: 1 }, { tags: 1 }, { lockedAt: 1 }, { at: 1 }].map(key => ({ key })),
  { key: { flagged: 1 }, sparse: true },
  { key: { deletedAt: 1 }, partialFilterExpression: { deletedAt: { $exists: true } } },
  { key: { score: 1 }, partialFilterExpression: { $or: [{ score: { $lt: 10 } }, { score: { $gt: 990 } }] } },
]);
await orders.insertMany(times(N, i => ({
  _id: i, at: (i * 7919) % N, tenant: rarely(0.2) ? 1 + below(60) : 0, status: rarely(0.01) ? ['ready', 'failed'][below(2)] : 'done',
  total: below(1000), score: below(1000), tags: ['all', `t${below(300)}`], lockedAt: rarely(0.005) ? below(N) : null, plain: below(4),
  ...rarely(0.005) && { flagged: true }, ...rarely(0.005) && { deletedAt: below(N) },
})));

const common = r => r.pick([{ tenant: 0 }, { status: 'done' }, { lockedAt: null }, { tags: 'all' }, { total: { $lt: 900 } }, { plain: { $gt: 0 } }]);
// An index finds each of these conditions with a few keys.
const rare = r => r.pick([
  { tenant: 1 + r.below(60) }, { status: 'ready' }, { status: { $in: ['ready', 'failed'] } }, { total: { $gte: 995 } }, { tags: `t${r.below(300)}` },
  { lockedAt: { $lte: N } }, { flagged: true }, { flagged: { $exists: true } }, { deletedAt: { $exists: true } }, { deletedAt: { $gt: r.below(N) } },
  { score: { $gt: 995 } }, { at: { $lt: 10 } }, { _id: { $gt: N - 10 } },
]);
const and = (r, ...parts) => ({ $and: r.shuffle([...parts, ...times(r.below(3), () => common(r))]) });
const or = (r, branch) => ({ $or: times(2 + r.below(2), branch) });
const SHAPES = {
  alone: (r, one) => or(r, () => and(r, one())),
  'beside other conditions': (r, one) => and(r, common(r), or(r, () => and(r, one()))),
  nested: (r, one) => ({ $or: r.shuffle([and(r, one()), and(r, or(r, () => and(r, one())))]) }),
  'beside an $or without indexes': (r, one) => and(r, { $or: [{ plain: 1 }, common(r)] }, or(r, () => and(r, one()))),
  'beside an unselective $or': (r, one) => and(r, { $or: [{ tenant: 0 }, { status: 'done' }] }, or(r, () => and(r, one()))),
};

const natural = { hint: { $natural: 1 } };
const ids = async (c, filter, options) => (await c.find(filter, options).toArray()).map(d => d._id);
const ascending = list => list.toSorted((x, y) => x - y);

async function examined(command) {
  const { executionStats: s } = await db.command({ explain: command, verbosity: 'executionStats' });
  return Math.max(s.totalKeysExamined, s.totalDocsExamined);
}

generatedTest('each branch gets a selective index', { seed: SEED, rounds: 30, quickRounds: 15, longRounds: 600, mustReach: Object.keys(SHAPES) }, async r => {
  const shape = r.pick(Object.keys(SHAPES)), conditions = [];
  const filter = SHAPES[shape](r, () => conditions[conditions.push(rare(r)) - 1]);
  const sort = r.pick([undefined, { at: 1 }, { at: -1 }, { _id: -1 }]), limit = sort ? r.pick([0, 1, 20]) : 0, change = { $set: { seen: r.number } };
  r.note({ filter, sort, limit });
  r.reach(shape);

  let least = 0;
  for (const condition of conditions) least += await orders.countDocuments(condition);
  for (const command of [{ find: 'orders', filter, ...sort && { sort }, limit }, { count: 'orders', query: filter },
    { update: 'orders', updates: [{ q: filter, u: change, multi: true }] }, { findAndModify: 'orders', query: filter, ...sort && { sort }, update: change }]) {
    const work = await examined(command);
    assert.ok(work <= 4 * least + 100, `${Object.keys(command)[0]} examined ${work}, but the best indexes have ${least} keys`);
  }

  const all = await ids(orders, filter, { sort, ...natural }), inOrder = sort ? list => list : ascending;
  assert.deepEqual(inOrder(await ids(orders, filter, { sort, limit, batchSize: 7 })), limit ? all.slice(0, limit) : all);
  assert.equal(await orders.countDocuments(filter), all.length);
  await client.withSession(async session => {
    if (r.chance(0.5)) session.startTransaction();
    const first = await orders.findOneAndUpdate(filter, { $inc: { claims: 1 } }, { sort, session });
    assert.ok(sort || !first ? first?._id === all[0] : all.includes(first._id));
    assert.equal((await orders.updateMany(filter, change, { session })).modifiedCount, all.length);
    assert.deepEqual(await ids(orders, { seen: r.number }, { session }), ascending(all));
  });
});

test('branches that match most documents find each of them once', async () => {
  const filter = { $or: [{ tenant: 0, status: 'done', lockedAt: null }, { tenant: { $in: [0, 1, 2] }, tags: 'all' }, { status: 'done', total: { $lt: 900 } }] };
  for (const sort of [{ at: -1 }, { _id: 1 }]) assert.deepEqual(await ids(orders, filter, { sort }), await ids(orders, filter, { sort, ...natural }));
});

test('a branch is not judged by the matches of another branch', async () => {
  const filter = { $or: [{ tenant: 0 }, { status: 'done', flagged: { $exists: true } }] };
  const least = await orders.countDocuments({ tenant: 0 });
  assert.ok(await examined({ find: 'orders', filter }) <= least + 100);
});

test('branches with an $in are merged in sort order', async () => {
  const jobs = db.collection('merged'), filter = { $or: [{ a: { $in: [0, 1] } }, { b: { $in: [2, 3] } }] }, options = { sort: { at: -1 }, limit: 10 };
  await jobs.createIndexes([{ key: { a: 1, at: 1 } }, { key: { b: 1, at: 1 } }]);
  await jobs.insertMany(times(1000, i => ({ a: i % 3, b: i % 5, at: i })));
  assert.ok(await examined({ find: 'merged', filter, ...options }) < 50);
  assert.deepEqual(await ids(jobs, filter, options), await ids(jobs, filter, { ...options, ...natural }));
});

test('an empty poll of a scheduler fetches no job', async () => {
  const query = { name: 'mail', disabled: { $ne: true }, $or: [{ lockedAt: null, dueAt: { $lte: 0 } }, { lockedAt: { $lte: -600 } }] };
  // The first layout has an index for each branch. The second has one index, in which the scan must skip over the due times.
  for (const [name, keys, mostKeys] of [['separate', [{ name: 1, dueAt: 1 }, { name: 1, lockedAt: 1 }], 5],
    ['compound', [{ name: 1, dueAt: 1, priority: -1, lockedAt: 1, disabled: 1 }], 110]]) {
    await db.collection(name).createIndexes(keys.map(key => ({ key })));
    await db.collection(name).insertMany(times(1000, i => ({ name: 'mail', dueAt: 1 + (i % 50), priority: 0, lockedAt: null })));
    const explain = { findAndModify: name, query, sort: { dueAt: 1, priority: -1 }, update: { $set: { lockedAt: 0 } } };
    const { executionStats } = await db.command({ explain, verbosity: 'executionStats' });
    assert.equal(executionStats.totalDocsExamined, 0, name);
    assert.ok(executionStats.totalKeysExamined <= mostKeys, `${name}: ${executionStats.totalKeysExamined} keys`);
  }
});

test('a long range does not win because all matches lie at its start', async () => {
  const lines = db.collection('lines');
  await lines.createIndexes([{ key: { order: 1 } }, { key: { shipped: 1 } }]);
  // Every fourth of the first lines from day 0 on belongs to a wanted order, but only every fifth line of those orders is that late.
  await lines.insertMany([...times(520, i => ({ order: i % 130, shipped: -1 })), ...times(4000, i => ({ order: i < 520 && i % 4 === 0 ? i / 4 : 1000 + i, shipped: i }))]);
  const filter = { order: { $in: times(130, i => i) }, shipped: { $gte: 0 } };
  assert.equal(await examined({ find: 'lines', filter }), 650);
  assert.ok(await examined({ find: 'lines', filter: { $or: [filter, { _id: 0 }] } }) <= 650);
  assert.deepEqual(await ids(lines, filter), await ids(lines, filter, natural));
});
