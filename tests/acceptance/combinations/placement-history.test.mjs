// Neighbouring ranges migrate away and back. A recipient stores each range in a new file. A donor unlinks a file that
// lies within the range, and assigns its keys to another file. From any other file, the donor deletes single documents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MaxKey, MinKey } from 'mongodb';
import { logged, range, start } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

const RANGES = 'abcde', WIDTH = 3;
const setParameter = { orphanCleanupDelaySecs: 0, rangeFileMergeIntervalSecs: 0, internalDeletionSliceDocuments: 5 };
const { router, admin, member } = await start({ setParameter }), shards = { sh1: await member('sh1'), sh2: await member('sh2') };
const bound = i => ({ k: i === 0 ? new MinKey() : i === RANGES.length ? new MaxKey() : i * WIDTH });
await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });

// All ranges start in one file on sh1. Each word names the ranges that one migration takes to the other shard.
// The word MERGE merges the files of sh2.
const HISTORIES = {
  'a merged file has keys on both sides of a range that arrives later': 'a b d MERGE c b d a c',
  'neighbours return in the same and in the opposite order': 'b c b c b c c b',
  'a file has keys on both sides of another file, and loses its lower part first': 'c c ab de c',
  'a file has keys on both sides of another file, and loses its upper part first': 'c c de ab c',
  'a received file loses its beginning, its middle or its end': 'bcd b d c bcd c d b',
  'a range covers one file and parts of two others': 'ab c de bcd a e',
  'the files at the ends of the key space lose their inner parts first': 'ab de b d a e',
  'a shard loses all its files, and receives ranges again': 'b b abcde c a',
  'a file inherits the keys of an unlinked file': 'a c e c a b e b',
};

async function migrate(ns, word, owners) {
  const from = RANGES.indexOf(word[0]), to = from + word.length, toShard = owners[from] === 'sh1' ? 'sh2' : 'sh1';
  // The range of a migration must lie within one chunk.
  if (word.length > 1) {
    const overlapping = { min: { $lt: bound(to) }, max: { $gt: bound(from) } }, config = router.db('config');
    const { uuid } = await config.collection('collections').findOne({ _id: ns });
    const chunks = await config.collection('chunks').find({ uuid, ...overlapping }).sort({ min: 1 }).toArray();
    if (chunks.length > 1) await admin.command({ mergeChunks: ns, bounds: [chunks[0].min, chunks.at(-1).max] });
  }
  await admin.command({ moveRange: ns, min: bound(from), max: bound(to), toShard, waitForDelete: true });
  owners.fill(toShard, from, to);
}

async function mergeFiles(ns) {
  const mergeEvery = seconds => shards.sh2.db('admin').command({ setParameter: 1, rangeFileMergeIntervalSecs: seconds });
  await mergeEvery(1);
  await until(async () => (await logged(shards.sh2, 'Merged range files')).some(line => line.namespace === ns));
  await mergeEvery(0);
}

async function compare(collection, hints, expected, context) {
  await Promise.all(hints.map(async field => {
    const found = await collection.find().hint({ [field]: 1 }).toArray();
    assert.deepEqual({ context, field, found: found.sort((a, b) => a._id - b._id) }, { context, field, found: expected });
  }));
}

for (const [number, [title, history]] of Object.entries(HISTORIES).entries()) {
  test(title, async () => {
    const on = client => client.db('app').collection(`c${number}`), collection = on(router), ns = collection.namespace;
    const owners = [...RANGES].map(() => 'sh1'), documents = range(RANGES.length * WIDTH).map(k => ({ _id: k, k, version: 0 }));
    await admin.command({ shardCollection: ns, key: { k: 1 } });
    await collection.createIndex({ version: 1 });
    await collection.insertMany(documents);
    for (const [step, word] of history.split(' ').entries()) {
      await (word === 'MERGE' ? mergeFiles(ns) : migrate(ns, word, owners));
      const context = `after step ${step + 1} (${word})`;
      await compare(collection, ['_id', 'version'], documents, `on the router ${context}`);
      for (const [name, shard] of Object.entries(shards)) {
        const owned = documents.filter(({ k }) => owners[Math.floor(k / WIDTH)] === name);
        await compare(on(shard), ['$natural'], owned, `on ${name} ${context}`);
      }
      // An insert at each lower bound must reach the right file. The update makes a stale copy recognizable.
      const added = range(RANGES.length).map(i => ({ _id: documents.length + i, k: i * WIDTH, version: 0 }));
      documents.push(...added);
      await collection.insertMany(added, { ordered: false });
      await collection.updateMany({}, { $inc: { version: 1 } });
      for (const document of documents) document.version++;
    }
  });
}
