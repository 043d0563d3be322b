// The safety rules of retryable writes in common/node/crud/write_batch.h.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admin, counter, crash, failPoint, holdAt, migrate, reshard, retryableIncrement, sharded, unsharded } from './stage.mjs';

async function assertRecognized(c, k, write) {
  assert.equal((await write()).nModified, 1);
  assert.equal(await counter(c, k), 1);
}

async function assertRejected(c, k, attempt) {
  const code = await attempt.then(reply => reply.writeErrors?.[0].code, e => e.code);
  assert.equal(await counter(c, k), 1);
  assert.ok([217, 225].includes(code), `The late attempt ended with the code ${code}.`);
}

test('R1: a restarted shard recognizes a retry', async () => {
  const c = await sharded(), write = retryableIncrement(c, 1);
  await write();
  await crash('sh1');
  await assertRecognized(c, 1, write);
});

test('R2: two simultaneous attempts insert one document', async () => {
  const c = await sharded(), write = retryableIncrement(c, 50);
  const point = await failPoint('sh1', 'hangAfterVersionCheckOfWrite'), attempts = Promise.all([write(), write()]);
  await point.reached(2);
  await point.off();
  await attempts;
  assert.deepEqual(await c.find({ k: 50 }).map(d => d.n).toArray(), [1]);
});

test('R3: an attempt that arrives after the next write is rejected', async () => {
  const c = await sharded(), write = retryableIncrement(c, 1);
  await write(1);
  await write(2);
  assert.equal(await write(1).then(reply => reply.writeErrors?.[0].code, e => e.code), 225);
  assert.equal(await counter(c, 1), 2);
});

for (const [name, point, move] of [
  ['a migration', 'moveChunkHangAtStep4', migrate],
  ['a resharding', 'reshardingPauseCoordinatorBeforeBlockingWrites', reshard],
]) {
  test(`R4: the new owner recognizes the writes from before and during ${name}`, async () => {
    const c = await sharded(), before = retryableIncrement(c, 1), during = retryableIncrement(c, 2);
    await before();
    const finish = await holdAt('sh1', point, () => move(c));
    await during();
    assert.equal(await finish(), 'ok');
    await assertRecognized(c, 1, before);
    await assertRecognized(c, 2, during);
  });

  test(`R3: the new owner does not repeat a write whose session wrote elsewhere before or during ${name}`, async () => {
    const c = await sharded(), other = await unsharded();
    const [sameCollection, otherCollection, during] = [1, 2, 3].map(k => retryableIncrement(c, k));
    await sameCollection(1);
    await sameCollection(2, 15);
    await otherCollection(1);
    await otherCollection(2, 0, other);
    await otherCollection(3, 0, other);
    const finish = await holdAt('sh1', point, () => move(c));
    await during(1);
    await during(2, 0, other);
    assert.equal(await finish(), 'ok');
    await assertRejected(c, 1, sameCollection(1));
    await assertRejected(c, 2, otherCollection(1));
    await assertRecognized(c, 3, () => during(1)); // its record was captured
  });
}

test('R3: after two migrations, the owner rejects a late attempt and executes the latest write', async () => {
  const c = await sharded(), write = retryableIncrement(c, 1);
  await write(1);
  await write(2, 15);
  await migrate(c);
  await migrate(c, 'sh3');
  await assertRejected(c, 1, write(1));
  await write(2); // sh3 has no record of this statement
  assert.equal(await counter(c, 1), 2);
});

test('R4: the new primary shard recognizes a write on a dropped collection', async () => {
  const c = await unsharded(), write = retryableIncrement(c, 1);
  await write();
  await c.drop();
  await admin.command({ movePrimary: c.dbName, to: 'sh2' });
  await write();
  assert.equal(await c.countDocuments(), 0);
});
