// The evictions of an insert follow it in its log entry, or in later entries if they are many. An insert that is not stored
// therefore evicts nothing.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { until } from '../../support/wait.mjs';
import { range, start } from '../../support/suite-cluster.mjs';

const BYTES = 100000;
const { router, admin } = await start({ shards: 2 });

const cases = {
  one: { limits: { size: 100 * BYTES, max: 1 }, evicted: 1 },
  several: { limits: { size: 8.5 * BYTES }, evicted: 8 },
};
for (const [name, { limits, evicted }] of Object.entries(cases)) {
  test(`an insert and the eviction of large documents take effect together: ${name}`, async () => {
    const c = await router.db(name).createCollection('c', { capped: true, ...limits });
    await c.insertMany(range(evicted).map(_id => ({ _id, large: 'x'.repeat(BYTES) })));
    const stream = c.watch(), events = [];
    await stream.tryNext();
    await c.insertOne({ large: 'x'.repeat(evicted * BYTES) });
    while (events.length <= evicted) events.push(await stream.next());
    await stream.close();
    assert.deepEqual(events.map(event => event.operationType), ['insert', ...Array(evicted).fill('delete')]);
    // Each event has its own cluster time, but the wall time is that of the log entry.
    assert.equal(new Set(events.map(event => event.wallTime.getTime())).size, 1);
  });
}

const COUNT = 12000, TINY = 14, large = { _id: 'large', text: 'x'.repeat(TINY * COUNT) };
async function filled(db, options = { capped: true, size: TINY * COUNT }) {
  const c = await db.createCollection('c', options);
  await c.insertMany(range(COUNT).map(_id => ({ _id })));
  return c;
}

const requests = {
  insert: { command: { insert: 'c', documents: [large] } },
  upsert: { command: { findAndModify: 'c', query: { _id: large._id }, update: large, upsert: true } },
  lowered: { command: { insert: 'c', documents: [{ _id: large._id }] }, before: { collMod: 'c', cappedMax: 1 } },
};
for (const [name, { command, before }] of Object.entries(requests)) {
  test(`a write with a time limit evicts all or nothing: ${name}`, quickToo(name === 'insert'), async () => {
    const db = router.db(name), c = await filled(db);
    if (before) await db.command(before);
    // The limit grows until the document is stored, so one attempt ends in the middle on any machine.
    for (let maxTimeMS = 1; ; maxTimeMS *= 2) {
      await db.command({ ...command, maxTimeMS }).catch(error => assert.equal(error.code, 50));
      const count = await c.estimatedDocumentCount(); // the evictions could overtake a scan
      if (await c.countDocuments({ _id: large._id })) break;
      assert.equal(count, COUNT);
    }
    await until(async () => await c.estimatedDocumentCount() === 1);
  });
}

test('a command waits for the evictions of all its inserts', async () => {
  const c = await filled(router.db('batch'));
  await c.insertMany([{ _id: 'half', text: 'x'.repeat(TINY * COUNT / 2) }, large]);
  assert.deepEqual(await c.distinct('_id'), [large._id]);
  await c.insertMany(range(COUNT).map(_id => ({ _id })));
  await c.insertOne(large);
  assert.deepEqual(await c.distinct('_id'), [large._id]);
});

test('a rejected insert leaves a collection over its limits', async () => {
  const db = router.db('rejected'), c = await filled(db);
  await db.command({ collMod: 'c', cappedMax: 1 });
  await assert.rejects(c.insertOne({ _id: 0 }), { code: 11000 });
  assert.equal(await c.countDocuments(), COUNT);
});

test('convertToCapped keeps the newest document, even if it is too large', async () => {
  const db = router.db('converted'), c = await filled(db, {});
  await c.insertOne(large);
  await db.command({ convertToCapped: 'c', size: 100 });
  assert.deepEqual(await c.distinct('_id'), [large._id]);
});

test('evictions that a crash has interrupted continue, and their insert is stored', async () => {
  const m = await newMember();
  await filled(m.db);
  const inserting = m.db.command({ insert: 'c', documents: [large] }).catch(() => {});
  while (await m.db.collection('c').findOne({ _id: 0 })) continue; // until() would pause for too long
  await m.stop('SIGKILL');
  await inserting;
  await m.start();
  const c = m.db.collection('c');
  await until(async () => await c.estimatedDocumentCount() === 1);
  assert.deepEqual(await c.distinct('_id'), [large._id]);
  await until(async () => !await m.client.db('config').collection('system.capped_evictions').findOne());
});

test('inserts that wait for each other survive a move of the collection', async () => {
  await admin.command({ enableSharding: 'moved', primaryShard: 'sh1' });
  const c = await router.db('moved').createCollection('c', { capped: true, size: BYTES, max: 50 }), errors = [];
  let moving = true, attempts = 0;
  const writers = range(8).map(async () => {
    while (moving && attempts++ < 1e6) await c.insertOne({}).catch(error => errors.push(error.message));
  });
  try {
    for (const move of range(8)) {
      const before = attempts;
      await until(() => attempts > before + 100);
      await admin.command({ moveCollection: c.namespace, toShard: move % 2 ? 'sh1' : 'sh2' });
    }
  } finally {
    moving = false;
    await Promise.all(writers);
  }
  assert.deepEqual(errors, []);
  assert.equal(await c.countDocuments(), 50);
});
