// Merges of range files and range deletions finish beside open transactions (common/repl/writes/redirects.h).
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { quickToo } from '../../support/environment.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { logged, range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const setParameter = { enableTestCommands: true, syncFiles: false, orphanCleanupDelaySecs: 0, rangeFileMergeIntervalSecs: 0,
  internalMergeBatchDocuments: 1, transactionLifetimeLimitSeconds: 600 };
const { cluster, connect, member, stop } = await startForFaults({ shards: 2, members: 3, setParameter });
after(stop);
const client = connect(cluster.uri), admin = client.db('admin'), [sh1, sh2] = await Promise.all(['sh1', 'sh2'].map(set => member(set, 'primary')));
await admin.command({ balancerStop: 1 });
await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });

const run = (shard, command) => shard.db('admin').command(command);
const move = (c, k, toShard) => admin.command({ moveRange: c.namespace, min: { k }, max: { k: k + 20 }, toShard });
const increment = (c, k, session) => c.updateOne({ k }, { $inc: { n: 1 } }, { session });
const isPrepared = () => sh2.db('config').collection('preparedTransactions').findOne();
const initial = () => range(80).map(k => ({ _id: k, k, n: 0 }));

function begin() {
  const session = client.startSession();
  session.startTransaction();
  return session;
}

/** Defines a case with a collection whose keys 0 to 19 and 20 to 39 are in two files of sh2. The other keys are on sh1. */
const scenario = (title, body, options = {}) => test(title, options, async () => {
  const c = client.db('app').collection(title.replaceAll(/\W/g, ''));
  await admin.command({ shardCollection: c.namespace, key: { k: 1 } });
  await c.insertMany(initial());
  for (const k of [0, 20]) await move(c, k, 'sh2');
  await c.countDocuments();
  await body(c, initial());
});

/** Lets sh2 merge files until it has logged `message` for the collection. */
async function merge(c, message = 'Merged range files') {
  await run(sh2, { setParameter: 1, rangeFileMergeIntervalSecs: 1 });
  await until(async () => (await logged(sh2, message)).some(line => line.namespace === c.namespace));
  await run(sh2, { setParameter: 1, rangeFileMergeIntervalSecs: 0 });
}

/** Compares the documents on the primaries and on secondaries, through each index. */
const compare = (c, expected) => client.withSession(async session => {
  for (const readPreference of ['primary', 'secondary']) {
    for (const hint of [{ _id: 1 }, { k: 1 }, { $natural: 1 }]) {
      const found = await c.find({}, { session, readPreference, hint, projection: { text: 0 } }).toArray();
      assert.deepEqual(found.sort((a, b) => a._id - b._id), expected);
    }
  }
});

scenario('a merge keeps every kind of change of the open transactions', async (c, expected) => {
  await c.updateOne({ k: 1 }, { $set: { text: 'x'.repeat(50000) } }); // Its next update is a patch.
  const session = begin(), large = begin(), aborted = begin();
  for (const k of [0, 1, 2, 21]) await increment(c, k, session);
  await c.updateOne({ k: 3 }, { $set: { k: 30.5 } }, { session });
  await c.deleteOne({ k: 4 }, { session });
  await c.insertOne({ _id: 80, k: 0.5, n: 0 }, { session });
  for (const k of [10, 11, 31]) await c.updateOne({ k }, { $set: { n: 7, text: 'x'.repeat(6 << 20) } }, { session: large });
  await increment(c, 5, aborted);
  await merge(c);
  for (const k of [0, 0.5, 22]) await increment(c, k, session);
  await c.updateOne({ k: 2 }, { $set: { k: 2.5 } }, { session });
  await c.deleteOne({ k: 21 }, { session });
  await Promise.all([session.commitTransaction(), large.commitTransaction(), aborted.abortTransaction()]);
  const changes = { 0: { n: 2 }, 1: { n: 1 }, 2: { k: 2.5, n: 1 }, 3: { k: 30.5 }, 22: { n: 1 }, 10: { n: 7 }, 11: { n: 7 }, 31: { n: 7 } };
  await compare(c, [...expected.filter(({ k }) => k !== 4 && k !== 21).map(d => ({ ...d, ...changes[d.k] })), { _id: 80, k: 0.5, n: 1 }]);
  assert.ok((await client.db('app').command({ validate: c.collectionName, full: true })).valid);
});

scenario('a merge finishes under overlapping transactions, and none of them fails', async (c, expected) => {
  let merged = false;
  await Promise.all([merge(c).finally(() => { merged = true; }), ...range(16).map(async i => {
    for (const keys = i % 2 ? [40 + i, 2 * i] : [2 * i]; !merged;) {
      const session = begin();
      for (const k of keys) expected[k].n += (await increment(c, k, session)).modifiedCount;
      if (i < 4) await sleep(100 * i);
      await session.commitTransaction();
      await session.endSession();
    }
  })]);
  await compare(c, expected);
});

scenario('a merge finishes although transactions change documents faster than it copies them', async c => {
  const hot = { k: { $lt: 40 }, hot: true };
  await c.insertMany(range(200).map(i => ({ k: i % 40, hot: true, n: 0 })));
  await failPoint(sh2, 'hangRangeFileMergeAfterCopy');
  await merge(c, 'Merging range files');
  let merged = false, n = 0;
  await Promise.all([merge(c).finally(() => { merged = true; }), client.withSession(async session => {
    while (!merged) {
      await session.withTransaction(() => c.updateMany(hot, { $inc: { n: 1 } }, { session }));
      if (++n === 3) await turnOff(sh2, 'hangRangeFileMergeAfterCopy');
    }
  })]);
  assert.equal(await c.countDocuments({ ...hot, n }), 200);
});

scenario('a validation starts again if a merge removes a file during its scan', async c => {
  const held = await failPoint(sh2, 'hangDuringValidationScan'), validated = sh2.db('app').command({ validate: c.collectionName });
  const [{ valid, nrecords, keysPerIndex }] = await Promise.all([validated, held.reached().then(() => merge(c)).finally(held.off)]);
  assert.deepEqual([valid, nrecords, keysPerIndex], [true, 40, { _id_: 40, k_1: 40 }]);
}, quickToo());

scenario('a range deletion finishes beside an open transaction', async (c, expected) => {
  await failPoint(sh2, 'suspendRangeDeletion');
  await move(c, 20, 'sh1');
  await c.countDocuments();
  const session = begin();
  expected[0].n += (await increment(c, 0, session)).modifiedCount;
  await turnOff(sh2, 'suspendRangeDeletion');
  await until(async () => !await sh2.db('config').collection('rangeDeletions').findOne());
  await session.commitTransaction();
  await compare(c, expected);
}, quickToo());

/** Commits a transaction on both shards. Calls `whileOpen` and `whilePrepared` at these stages of sh2's part. */
async function commitOnBoth(c, expected, { whileOpen, whilePrepared }) {
  const session = begin();
  for (const k of [40, 0, 20]) expected[k].n += (await increment(c, k, session)).modifiedCount;
  await whileOpen?.();
  await failPoint(sh1, 'hangBeforeWritingDecision');
  await Promise.all([session.commitTransaction(), until(isPrepared).then(whilePrepared).finally(() => turnOff(sh1, 'hangBeforeWritingDecision'))]);
  await until(async () => !await isPrepared());
}

scenario('a merge does not pass a prepared transaction', async (c, expected) => {
  await commitOnBoth(c, expected, { whilePrepared: async () => {
    await merge(c, 'Merging range files');
    for (let i = 0; i < 30; i++) {
      const session = begin();
      expected[1].n += (await increment(c, 1, session)).modifiedCount;
      await session.commitTransaction();
    }
  } });
  await merge(c);
  await compare(c, expected);
}, quickToo());

scenario('a new primary commits a transaction that was prepared after a merge', async (c, expected) => {
  await commitOnBoth(c, expected, { whileOpen: () => merge(c), whilePrepared: () => run(sh2, { replSetStepDown: 60 }) });
  await compare(c, expected);
});
