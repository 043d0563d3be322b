// A stream that skips a long backlog ends its batches on time, and a client can resume from the token of each.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, member } = await start({ shards: 1 });
const shard = await member('sh1'), db = router.db('backlog'), c = db.collection('c'), quiet = db.collection('quiet');
await Promise.all(['c', 'quiet'].map(name => db.createCollection(name)));
const { operationTime: startAtOperationTime } = await db.command({ insert: 'start', documents: [{}] });
// The first events fill a shard's first batch, so that only getMore meets the backlog.
const isWanted = _id => _id < 110 || _id % 1000 === 500;
const documents = (first, n) => range(n).map(i => ({ _id: first + i, wanted: isWanted(first + i) }));
await quiet.insertOne({ _id: 1 });
await c.insertMany(documents(0, 3000));
// The events of a transaction share their time, so a batch that ends among them needs the token of an event.
await router.withSession(session => session.withTransaction(() => c.insertMany(documents(3000, 2000), { session })));
await db.collection('other').insertMany(range(60).map(() => ({ text: 'x'.repeat(200000) })));
await Promise.all([c, quiet].map(collection => collection.insertOne({ _id: 'last', wanted: true })));
const ALL = [...range(5000).filter(isWanted), 'last'];

/** Reads up to the last event. It opens a new cursor after every third batch that has advanced the token. */
const consume = (client, collection, $match) => client.withSession(async session => {
  const run = async command => (await client.db('backlog').command(command, { session, useBigInt64: true })).cursor;
  const open = position => run({ aggregate: collection, pipeline: [{ $changeStream: position }, { $match }], cursor: { batchSize: 0 } });
  const ids = [];
  let { id, postBatchResumeToken: token } = await open({ startAtOperationTime }), advances = 0;
  while (ids.at(-1) !== 'last') {
    const { nextBatch, postBatchResumeToken: next } = await run({ getMore: id, collection, maxTimeMS: 1 });
    ids.push(...nextBatch.map(event => event.documentKey._id));
    assert.ok(next._data >= token._data);
    if (next._data === token._data) continue;
    token = next;
    advances++;
    if (advances % 3) continue;
    await run({ killCursors: collection, cursors: [id] });
    ({ id } = await open({ resumeAfter: token }));
  }
  await run({ killCursors: collection, cursors: [id] });
  return { ids, advances };
});

// A shard applies the first filter for its router, which has to apply the second one itself.
const FILTERS = { 'a filter': { 'fullDocument.wanted': true }, 'an expression': { $expr: '$fullDocument.wanted' } };
for (const [name, client] of Object.entries({ 'a member': shard, 'a router': router })) {
  for (const [kind, filter] of Object.entries(FILTERS)) {
    test(`${name} ends its batches while ${kind} rejects events`, async () => {
      const { ids, advances } = await consume(client, 'c', filter);
      assert.deepEqual(ids, ALL);
      assert.ok(advances > 2, `${advances} batches`);
    });
  }
}

test('a member ends its batches among the entries of other collections', async () => {
  const { ids, advances } = await consume(shard, 'quiet', {});
  assert.deepEqual(ids, [1, 'last']);
  assert.ok(advances > 2, `${advances} batches`);
});
