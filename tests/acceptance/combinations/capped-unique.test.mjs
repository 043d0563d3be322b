// An insert into a full capped collection can have large evictions. Its unique keys must stay locked until its document is
// applied.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { newMember } from '../../support/member.mjs';
import { range } from '../../support/suite-cluster.mjs';

const { db } = await newMember();
const large = 'x'.repeat(1000000), MAX = 4;

test('an insert that evicts large documents and an update do not both get a unique key', async () => {
  for (const round of range(30)) {
    const c = await db.createCollection(`c${round}`, { capped: true, size: 100000000, max: MAX });
    await c.createIndex({ u: 1 }, { unique: true });
    await c.insertMany(range(MAX).map(_id => ({ _id, u: _id, large })));
    await db.command({ collMod: c.collectionName, cappedMax: 2 });
    const update = () => c.updateOne({ _id: MAX - 1 }, { $set: { u: MAX } });
    const results = await Promise.allSettled([c.insertOne({ _id: MAX, u: MAX, large }), sleep(round % 6).then(update)]);
    assert.deepEqual(results.flatMap(result => result.reason?.code ?? []), [11000]);
    await c.drop();
  }
});
