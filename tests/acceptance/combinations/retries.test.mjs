// Retries of writes that reach another shard than their first attempt, because of DDL commands in between.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Long } from 'mongodb';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const { router, admin, member } = await start({ shards: 3, setParameter: { enableTestCommands: true } });
const spare = await router.db('config').collection('shards').findOne({ _id: 'sh3' });
const sh3 = await member('sh3');
const addSpare = () => admin.command({ addShard: spare.host, name: 'sh3' });
const removeSpare = () => until(async () => (await admin.command({ removeShard: 'sh3' })).state === 'completed');
await removeSpare();

// sh2 owns the keys from 100 on after shard(), and sh1 is the primary shard.
const documents = () => [1, 2, 3, 101, 102, 103, 104, 105].map(_id => ({ _id, n: 0, tag: `t${_id}` }));
const commands = db => [
  { insert: 'c', documents: [{ _id: 10 }, { _id: 110 }], ordered: false },
  { insert: 'c', documents: range(8).map(i => ({ _id: 20 + i + i % 2 * 100 })) },
  { update: 'c', updates: [1, 101].map(_id => ({ q: { _id }, u: { $inc: { n: 1 } } })) },
  { update: 'c', updates: [{ q: { tag: 't102' }, u: { $inc: { n: 1 } } }] },
  { update: 'c', updates: [{ q: { _id: 130 }, u: { $inc: { n: 1 } }, upsert: true }] },
  { delete: 'c', deletes: [2, 103].map(_id => ({ q: { _id }, limit: 1 })) },
  { findAndModify: 'c', query: { tag: 't104' }, update: { $inc: { n: 1 } }, new: true },
  { bulkWrite: 1, nsInfo: [{ ns: `${db}.c` }], ops: [{ insert: 0, document: { _id: 140 } }, { update: 0, filter: { _id: 105 }, updateMods: { $inc: { n: 1 } } }, { delete: 0, filter: { _id: 3 } }] },
  { update: 'c', updates: [{ q: { _id: 30, n: 0 }, u: { $set: { tag: 't30' } }, upsert: true }] },
];

/** Returns a function that sends the command with the same session and transaction number at each call. */
function attempts(db, command) {
  const session = router.startSession(); // If it were ended, the driver would reuse it with lower numbers.
  return async () => {
    const reply = await router.db(command.bulkWrite ? 'admin' : db).command({ ...command, txnNumber: Long.fromNumber(1000) }, { session });
    for (const field of ['$clusterTime', 'operationTime', 'retriedStmtIds', 'opTime', 'electionId']) delete reply[field];
    return reply;
  };
}

const steps = db => {
  const ns = `${db}.c`, collection = name => router.db(db).collection(name);
  const shard = async (name = ns) => {
    await admin.command({ shardCollection: name, key: { _id: 1 } });
    await admin.command({ split: name, middle: { _id: 100 } });
    await admin.command({ moveChunk: name, find: { _id: 100 }, to: 'sh2', _waitForDelete: true });
  };
  const rename = (from, to) => collection(from).rename(to, { dropTarget: true });
  const primary = primaryShard => admin.command({ enableSharding: db, primaryShard });
  return {
    shard,
    primary,
    drop: () => collection('c').drop(),
    dropDatabase: () => router.db(db).dropDatabase(),
    empty: () => collection('c').deleteMany({}),
    create: () => router.db(db).createCollection('c'),
    rename: () => rename('c', 'renamed'),
    renameBack: () => rename('renamed', 'c'),
    migrateRenamed: () => admin.command({ moveChunk: `${db}.renamed`, find: { _id: 100 }, to: 'sh3' }),
    hash: () => admin.command({ shardCollection: ns, key: { tag: 'hashed' }, numInitialChunks: 2 }),
    // sh1 gets all documents, but the earlier values of the shard key fall into the range of sh2.
    otherKey: async () => {
      await admin.command({ shardCollection: ns, key: { n: 1 } });
      await admin.command({ moveRange: ns, min: { n: 1 }, toShard: 'sh2' });
    },
    move: () => admin.command({ moveCollection: ns, toShard: 'sh2' }),
    movePrimary: () => admin.command({ movePrimary: db, to: 'sh2' }),
    unshard: () => admin.command({ unshardCollection: ns, toShard: 'sh1' }),
    reshard: () => admin.command({ reshardCollection: ns, key: { tag: 'hashed' }, numInitialChunks: 1 }),
    replace: () => shard(`${db}.other`).then(() => rename('other', 'c')),
    out: () => collection('other').aggregate([{ $out: 'c' }]).toArray(),
    otherPrimary: () => primary('sh2'),
    addSpare,
    newShard: () => addSpare().then(() => primary('sh3')),
  };
};

test('addShard fails after a dropDatabase if no shard can send the records', async () => {
  const step = steps('unsent'), shards = [await member('sh1'), await member('sh2')];
  await step.primary('sh1');
  await step.dropDatabase();
  for (const shard of shards) await failPoint(shard, 'failCommand', { failCommands: ['_shardsvrSendRetryRecords'], errorCode: 8 });
  try {
    await fails(admin.command({ addShard: spare.host, name: 'sh3' }), 133);
  } finally {
    for (const shard of shards) await turnOff(shard, 'failCommand');
  }
});

test('a shard that is added during a dropDatabase receives the records', async () => {
  const step = steps('racing'), sh1 = await member('sh1'), write = attempts('racing', commands('racing')[0]);
  await step.primary('sh2');
  const first = await write();
  await failPoint(sh1, 'failCommand', { failCommands: ['_shardsvrStoreRetryRecords'], blockConnection: true, blockTimeMS: 1000 }, { times: 1 });
  let dropped = false;
  const drop = step.dropDatabase().finally(() => { dropped = true; });
  await until(async () => dropped || (await sh1.db('admin').command({ currentOp: 1 })).inprog.some(op => op.command?._shardsvrStoreRetryRecords));
  await admin.command({ addShard: spare.host, name: 'sh3' });
  await drop;
  await step.primary('sh3');
  assert.deepEqual(await write(), first);
  assert.deepEqual(await router.db('racing').collection('c').find().toArray(), []);
  await step.dropDatabase();
  await removeSpare();
});

test('a shard receives the records of a database that is dropped during addShard', async () => {
  const step = steps('overtaking'), write = attempts('overtaking', commands('overtaking')[0]);
  await step.primary('sh2');
  const first = await write();
  // The records of the previous test are on their way to the new shard.
  await failPoint(sh3, 'failCommand', { failCommands: ['_shardsvrStoreRetryRecords'], blockConnection: true, blockTimeMS: 1000 }, { times: 1 });
  let added = false;
  const add = admin.command({ addShard: spare.host, name: 'sh3' }).finally(() => { added = true; });
  await until(async () => added || (await sh3.db('admin').command({ currentOp: 1 })).inprog.some(op => op.command?._shardsvrStoreRetryRecords));
  await step.dropDatabase();
  await add;
  await step.primary('sh3');
  assert.deepEqual(await write(), first);
  assert.deepEqual(await router.db('overtaking').collection('c').find().toArray(), []);
  await step.dropDatabase();
  await removeSpare();
});

const histories = [
  'shard; rename',
  'shard; drop hash',
  'shard; drop otherKey',
  'shard; rename otherKey',
  'shard; drop movePrimary',
  'shard; reshard drop shard',
  'shard; unshard rename create move',
  'shard; dropDatabase otherPrimary',
  'move; out',
  'move; rename',
  '; replace',
  '; empty hash',
  '; rename shard',
  '; drop shard reshard',
  '; rename movePrimary',
  '; dropDatabase newShard',
  // movePrimary replaces the records on sh2 with copies that have no shard key, so the migration omits them.
  'addSpare shard; rename movePrimary migrateRenamed',
  'addSpare shard; rename movePrimary migrateRenamed renameBack empty',
];

for (const [i, history] of histories.entries()) {
  const [before, between] = history.split(';').map(part => part.split(' ').filter(Boolean));
  test(`a retry returns the first result and changes nothing: ${[...before, 'write', ...between].join(', ')}`, async () => {
    const db = `history${i}`, c = router.db(db).collection('c'), step = steps(db);
    await step.primary('sh1');
    await c.insertMany(documents());
    for (const name of before) await step[name]();
    const writes = commands(db).map(command => attempts(db, command)), first = [];
    for (const write of writes) first.push(await write());
    assert.deepEqual(first.map(r => r.n ?? r.lastErrorObject?.n ?? r.nInserted + r.nModified + r.nDeleted), [2, 8, 2, 1, 1, 2, 1, 3, 1]);
    for (const name of between) await step[name]();
    await c.insertMany(documents());
    for (const [k, write] of writes.entries()) assert.deepEqual(await write(), first[k]);
    assert.deepEqual(await c.find().sort({ _id: 1 }).toArray(), documents());
  });
}

test('a retry on a database that no longer exists fails, and a first attempt matches nothing', async () => {
  const step = steps('gone'), [, , update, , , remove, modify] = commands('gone');
  await step.primary('sh2');
  await router.db('gone').collection('c').insertMany(documents());
  const writes = [update, remove, modify].map(command => attempts('gone', command));
  for (const write of writes) await write();
  await step.dropDatabase();
  for (const write of writes) await fails(write(), 26);
  assert.equal((await attempts('gone', update)()).n, 0);
});

test('the earlier statements of a bulkWrite do not make it count as a retry on a dropped database', async () => {
  const c = router.db('kept').collection('c'), session = router.startSession();
  await steps('kept').primary('sh1');
  await c.insertOne({ _id: 1 });
  session.startTransaction();
  await c.updateOne({ _id: 1 }, { $set: { locked: true } }, { session });
  const ops = [{ insert: 0, document: { _id: 2 } }, { delete: 0, filter: { _id: 1 } }, { delete: 1, filter: { _id: 1 } }];
  const reply = attempts('kept', { bulkWrite: 1, nsInfo: [{ ns: 'kept.c' }, { ns: 'dropped.c' }], ops })();
  await until(() => c.findOne({ _id: 2 }));
  await steps('dropped').dropDatabase();
  await session.abortTransaction();
  await session.endSession();
  assert.deepEqual((await reply).cursor.firstBatch.map(result => [result.ok, result.n]), [[1, 1], [1, 1], [1, 0]]);
});

test('a retry fails if its records were too many or too large to follow a rename', async () => {
  const step = steps('large'), c = router.db('large').collection('c');
  await step.primary('sh1');
  await c.insertOne({ _id: 100, text: 'x'.repeat(100000) });
  await step.move();
  const writes = [{ insert: 'c', documents: range(500).map(i => ({ _id: 200 + i })) }, { findAndModify: 'c', query: { _id: 100 }, remove: true }]
    .map(command => attempts('large', command));
  for (const write of writes) await write();
  await step.rename();
  await c.insertOne({ _id: 100 });
  for (const next of [() => {}, step.shard]) {
    await next();
    for (const write of writes) assert.equal(await write().then(reply => reply.writeErrors?.[0].code, e => e.code), 217);
    assert.deepEqual(await c.find().toArray(), [{ _id: 100 }]);
  }
});

// The expected values are the replies of MongoDB 8.0.23, through a router and on a member.
test('a retry of a findAndModify whose projection has failed returns the whole document', async () => {
  await admin.command({ enableSharding: 'projected', primaryShard: 'sh1' });
  const c = router.db('projected').collection('c'), update = { $inc: { n: 1 }, $set: { zero: 0 } };
  const doc = (_id, n) => ({ _id, n, zero: 0 }), updated = { n: 1, updatedExisting: true };
  const rows = [
    [{ query: { _id: 1 }, update }, updated, doc(1, 0), [doc(1, 1)]],
    [{ query: { _id: 1 }, update, new: true }, updated, doc(1, 1), [doc(1, 1)]],
    [{ query: { _id: 2 }, update, upsert: true, new: true }, { n: 1, updatedExisting: false, upserted: 2 }, doc(2, 1), [doc(1, 0), doc(2, 1)]],
    [{ query: { _id: 1 }, remove: true }, { n: 1 }, doc(1, 0), []],
  ];
  for (const client of [router, await member('sh1')]) {
    for (const [statement, lastErrorObject, value, stored] of rows) {
      await c.deleteMany({});
      await c.insertOne(doc(1, 0));
      const session = client.startSession();
      const command = { findAndModify: 'c', ...statement, fields: { q: { $divide: [1, '$zero'] } }, txnNumber: Long.fromNumber(1000) };
      const attempt = () => client.db('projected').command(command, { session });
      await assert.rejects(attempt(), { code: 2, message: /divide by zero/ });
      const retry = await attempt();
      assert.deepEqual([retry.lastErrorObject, retry.value], [lastErrorObject, value]);
      assert.deepEqual(await c.find().sort({ _id: 1 }).toArray(), stored);
    }
  }
});
