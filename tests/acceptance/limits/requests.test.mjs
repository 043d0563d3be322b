// Requests that need too much memory or too long a step fail alone, and errors of libraries are not taken for results.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { fails, has, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member } = await start();
const sh1 = await member('sh1'), db = router.db('limits'), MB = 'x'.repeat(1 << 20);
await admin.command({ enableSharding: 'limits', primaryShard: 'sh1' });
const one = db.collection('one');
await one.insertOne({ _id: 1, zero: 0, s: MB, a: range(1000).map(i => ({ i })) });
const evaluate = async expression => (await one.aggregate([{ $project: { v: expression } }]).next()).v;

async function withLimit(client, mb, body) {
  const { was } = await client.db('admin').command({ setParameter: 1, commandMemoryLimitMB: mb });
  try {
    await body();
  } finally {
    await client.db('admin').command({ setParameter: 1, commandMemoryLimitMB: was });
  }
}
const exceeds = promise => assert.rejects(promise, { code: 146, message: /commandMemoryLimitMB/ });

test('a command that exceeds its memory limit fails and changes nothing', quickToo(), () => withLimit(sh1, 16, async () => {
  await exceeds(one.aggregate([{ $set: { 'a.copy': '$s' } }]).toArray());
  await exceeds(one.aggregate([{ $unwind: '$a' }, { $sort: { 'a.i': -1 } }]).toArray());
  await exceeds(one.aggregate([{ $unwind: '$a' }, { $group: { _id: null, all: { $push: '$s' } } }]).toArray());
  await exceeds(one.updateOne({}, { $set: { 'a.$[].copy': MB } }));
  await exceeds(one.updateOne({}, range(100).map(i => ({ $set: { n: i } }))));
  has(await one.findOne({}, { projection: { a: { $slice: 1 }, s: 0 } }), { a: [{ i: 0 }], n: undefined });
}));

test('a validator that exceeds the memory limit accepts no document', async () => {
  const length = n => ({ $strLenBytes: { $concat: Array(n).fill('$s') } });
  const validator = { $expr: { $and: [{ $gt: [length(167), length(166)] }, { $gt: ['$n', 0] }] } };
  const checked = await db.createCollection('checked', { validator, validationLevel: 'moderate' });
  await checked.insertOne({ n: 1, s: MB.slice(0, 100000) });
  await withLimit(sh1, 16, async () => {
    for (let i = 0; i < 10; i++) await exceeds(checked.updateOne({}, { $set: { n: -1 } }));
  });
  has(await checked.findOne(), { n: 1 });
});

const manyFields = value => Object.fromEntries(range(200).map(i => [`f${i}`, value]));

test('a definition that repeats a long path is held to the memory limit', () => withLimit(sh1, 16, async () => {
  const filter = { [MB]: { $all: range(500) } };
  await exceeds(db.command({ collMod: 'one', validator: filter }));
  await fails(one.createIndex({ a: 1 }, { partialFilterExpression: filter }), 146);
  await fails(one.createIndex({ '$**': 1 }, { wildcardProjection: { [MB]: manyFields(1) } }), 146);
}));

test('an update description that exceeds the memory limit is not delivered in part', async () => {
  const c = db.collection('described');
  await c.insertOne({ [MB]: { ...manyFields(1), unchanged: MB } });
  const { operationTime } = await db.command({ update: 'described', updates: [{ q: {}, u: [{ $set: { [MB]: { $mergeObjects: [`$${MB}`, { $literal: manyFields(2) }] } } }] }] });
  await withLimit(sh1, 32, () => exceeds(c.watch([{ $project: { operationType: 1 } }], { startAtOperationTime: operationTime }).next()));
});

test('freed memory does not count towards the limit', () => withLimit(sh1, 16, async () => {
  const many = db.collection('many');
  for (let i = 0; i < 10; i++) await many.insertMany(range(20).map(() => ({ s: MB.slice(0, 200000) })));
  has(await many.updateMany({}, { $set: { seen: true } }), { modifiedCount: 200 });
  await many.aggregate([{ $set: { t: { $toUpper: '$s' } } }, { $match: { t: '' } }]).toArray();
  await many.drop();
}));

test('a router has the limit, too', () => withLimit(router, 16, () =>
  exceeds(db.aggregate([{ $documents: [{ s: MB, a: range(1000) }] }, { $set: { 'a.copy': '$s' } }]).toArray())));

test('a variable of let can repeat an earlier one', () => withLimit(router, 16, async () => {
  const copies = n => ({ s: MB, ...Object.fromEntries(range(n).map(i => [`v${i}`, '$$s'])) });
  const compare = n => db.aggregate([{ $documents: [{ same: { $eq: ['$$s', '$$v1'] } }] }], { let: copies(n) }).toArray();
  await exceeds(compare(3000));
  await withLimit(router, 512, async () => assert.deepEqual(await compare(2), [{ same: true }]));
}));

test('operators stop while they build a result', async () => {
  await fails(one.updateOne({}, { $set: { 'a.$[]': MB } }), 13548);
  await fails(evaluate({ $regexFindAll: { input: '$s', regex: '(?=(.*))' } }), 51151);
  await withLimit(sh1, 16, async () => {
    const union = { $let: { vars: { r: { $range: ['$zero', 5000] } }, in: { $setUnion: Array(100).fill('$$r') } } };
    assert.equal(await evaluate({ $size: union }), 5000);
  });
});

test('a document with too many bytes of index keys is rejected', async () => {
  const s = 'x'.repeat(200000), list = range(1000), point = { type: 'Point', coordinates: [1, 2] };
  for (const [key, doc] of [
    [{ '$**': 1 }, { [s]: list }],
    [{ s: 1, list: 1 }, { s, list }],
    [{ s: 1, words: 'text' }, { s, words: list.map(i => `w${i}`).join(' ') }],
    [{ point: '2dsphere', s: 1, list: 1 }, { point, s, list }],
  ]) {
    const c = db.collection('keys');
    await c.createIndex(key);
    await fails(c.insertOne(doc), 201);
    await c.drop();
  }
  const built = db.collection('built');
  await built.insertOne({ [s]: list });
  await fails(built.createIndex({ '$**': 1 }), 201);
  assert.equal((await built.indexes()).length, 1);
});

test('a long regular expression matches in a long text', async () => {
  const c = db.collection('texts'), words = range(2000).map(i => `w${i.toString(36)}x`), $regex = `\\b(?:${words.join('|')})\\b`;
  await c.insertMany([1000, 1100].map(n => ({ s: `${'.'.repeat(n)} ${words[7]}` })));
  assert.equal(await c.countDocuments({ s: { $regex } }), 2);
  assert.equal(await c.countDocuments({ $jsonSchema: { properties: { s: { pattern: $regex } } } }), 2);
  has(await c.deleteMany({ s: { $not: { $regex } } }), { deletedCount: 0 });
});

test('a regular expression that backtracks too much is decided otherwise, or fails', async () => {
  const c = db.collection('backtracking'), s = `${'a'.repeat(40)}b`, undecided = /^(a+)+\1$/;
  await c.insertOne({ s, list: [s] });
  assert.equal(await c.countDocuments({ s: /^(a+)+$/ }), 0);
  assert.equal(await c.countDocuments({ s: /^(a+)+$|b$/ }), 1);
  await fails(c.deleteMany({ s: { $not: undecided } }), 51156);
  await fails(c.updateMany({}, { $pull: { list: undecided } }), 51156);
  await fails(c.updateMany({}, { $set: { 'list.$[e]': 1 } }, { arrayFilters: [{ e: undecided }] }), 51156);
  await fails(c.findOne({}, { projection: { list: { $elemMatch: { $regex: undecided } } } }), 51156);
  await assert.rejects(evaluate({ $regexFindAll: { input: { $concat: ['é', { $toString: '$zero' }] }, regex: '\\C' } }), /part of a UTF-8 character/);
});

test('a geometry is rejected for overlapping edges, not for its size', async () => {
  const c = db.collection('places'), n = 20000;
  const within = radius => {
    const ring = range(n).map(i => [Math.cos, Math.sin].map(f => radius(i) * f(2 * Math.PI * i / n)));
    return { g: { $geoWithin: { $geometry: { type: 'Polygon', coordinates: [[...ring, ring[0]]] } } } };
  };
  await c.insertOne({ g: { type: 'Point', coordinates: [0, 0] } });
  assert.equal(await c.countDocuments(within(() => 40)), 1);
  await assert.rejects(c.countDocuments(within(i => i % 2 ? 1 : 40)), /too complex/);
});

test('a long run of combining marks has the same result with and without an index', async () => {
  const c = db.collection('marks'), collation = { locale: 'en', normalization: true }, s = `a${'\u0301\u0316'.repeat(200000)}`;
  await c.insertMany([{ s }, { s: `${s}b` }, { s: 'a' }]);
  assert.equal(await c.countDocuments({ s }, { collation }), 1);
  await c.createIndex({ s: 1 }, { collation });
  assert.equal(await c.countDocuments({ s }, { collation, hint: 's_1' }), 1);
});

// libbson's BCON reads a string that begins with a bracket as the beginning or the end of a document.
test('a name may begin with a bracket', async () => {
  for (const name of ['{a', '[a]', '}', ']']) {
    const c = db.collection('brackets'), series = db.collection('bracket_series');
    await c.insertOne({ _id: 1, [name]: null, at: [0, 0] });
    await c.createIndex({ at: '2d' }, { name });
    assert.ok(name in (await db.command({ collStats: 'brackets' })).indexSizes);
    assert.ok((await db.command({ validate: 'brackets' })).valid);
    assert.equal((await c.aggregate([{ $geoNear: { near: [0, 0], distanceField: name } }]).next())[name], 0);
    const graph = { from: 'brackets', startWith: null, connectFromField: 'none', connectToField: name, as: 'found' };
    assert.equal((await c.aggregate([{ $graphLookup: graph }]).next()).found.length, 1);
    await db.createCollection('bracket_series', { timeseries: { timeField: name, metaField: 'm' } });
    await series.insertOne({ [name]: new Date(0), m: 1 });
    assert.equal(await db.collection('system.buckets.bracket_series').countDocuments(), 1);
    await Promise.all([c.drop(), series.drop()]);
  }
});
