// An insert into a full capped collection can log its evictions in earlier entries than its document. Its unique keys must
// stay locked until the document is applied.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { newMember } from '../limits/member.mjs';
import { range } from '../operating/cluster.mjs';

const { db } = await newMember();
const large = 'x'.repeat(1000000), MAX = 4;

test('an insert that evicts a large document and an update do not both get a unique key', async () => {
  const c = await db.createCollection('c', { capped: true, size: 100000000, max: MAX });
  await c.createIndex({ u: 1 }, { unique: true });
  await c.insertMany(range(MAX).map(_id => ({ _id, u: _id, large })));
  for (let u = MAX; u < 50; u++) {
    const [newest] = await c.find({}, { sort: { $natural: -1 }, limit: 1, projection: { _id: 1 } }).toArray();
    const results = await Promise.allSettled([c.insertOne({ _id: u, u, large }), sleep(u % 6).then(() => c.updateOne(newest, { $set: { u } }))]);
    assert.deepEqual(results.flatMap(result => result.reason?.code ?? []), [11000]);
  }
});
