// A document that is out of the range of $near must not make another condition of the filter fail.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newMember } from '../../support/member.mjs';

const { db } = await newMember(), c = db.collection('c');
await c.createIndex({ place: '2dsphere' });
await c.insertMany([{ _id: 0, place: [0, 0] }, { _id: 1, place: [1, 0] }]);
const near = { place: { $near: { $geometry: { type: 'Point', coordinates: [0, 0] }, $minDistance: 10 } } };

test('$expr is not evaluated for a document that is too near', async () => {
  assert.deepEqual(await c.find({ $expr: { $divide: [1, '$_id'] }, ...near }).map(doc => doc._id).toArray(), [1]);
});
