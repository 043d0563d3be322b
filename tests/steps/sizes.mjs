// Measures the longest step of work whose length the stored data decides. See README.md.
import fs from 'node:fs';
import { parseArgs } from 'node:util';
import { MaxKey, MongoClient, UUID } from 'mongodb';
import { launchCluster } from '../support/cluster.mjs';
import { newFolder } from '../support/outcome.mjs';
import { until } from '../support/wait.mjs';

const { values: options, positionals: wanted } = parseArgs({ allowPositionals: true, options: { scale: { type: 'string', default: '1' }, limit: { type: 'string', default: '250' } } });
const scaled = n => Math.round(n * Number(options.scale)), range = (n, make) => Array.from({ length: n }, (_, i) => make(i));
const MANY = scaled(200000), mix = i => i * 6180339 % 10000019, small = i => ({ _id: i, k: mix(i) });

async function load(c, n, make, session) {
  for (let i = 0; i < n; i += 10000) await c.insertMany(range(Math.min(10000, n - i), j => make(i + j)), { session });
}

/** Runs `read` in a snapshot session that has begun before `change`. */
async function readOldSnapshot({ client, c }, change, read) {
  const session = client.startSession({ snapshot: true });
  await c.findOne({}, { session });
  const cursor = c.find({}, { session, batchSize: 1 }); // keeps the history
  await cursor.next();
  await change();
  await read({ session });
  await cursor.close();
}

const cases = {
  async 'many documents'(x) {
    const { c, db, ns, admin } = x;
    await load(c, MANY, small);
    await c.createIndex({ k: 1 });
    await readOldSnapshot(x, () => c.updateMany({}, { $inc: { k: 1 } }), async snapshot => {
      await c.findOne({ _id: 5 }, snapshot);
      await c.countDocuments({ k: { $gt: 5 } }, snapshot);
    });
    await c.distinct('k').catch(error => /too big/.test(error.message) || Promise.reject(error));
    const sorted = c.find().sort({ n: 1 }).batchSize(1);
    await sorted.next();
    await sorted.close();
    await db.command({ collMod: 'c', index: { keyPattern: { k: 1 }, prepareUnique: true } });
    await db.command({ collMod: 'c', index: { keyPattern: { k: 1 }, unique: true }, dryRun: true });
    await admin({ shardCollection: ns, key: { k: 1 } });
    await admin({ moveRange: ns, min: { k: 5e6 }, max: { k: new MaxKey() }, toShard: 'sh2', waitForDelete: true });
    await db.command({ checkMetadataConsistency: 1, checkIndexes: true });
    await admin({ analyzeShardKey: ns, key: { k: 1 }, readWriteDistribution: false });
    await c.aggregate([{ $sortByCount: '$k' }, { $skip: MANY }]).toArray();
    await c.aggregate([{ $sample: { size: MANY } }, { $count: 'n' }]).toArray();
    await c.deleteMany({ k: { $lt: 9e6 } });
  },
  async 'a large transaction'({ client, c }) {
    await c.createIndex({ k: 1 });
    const session = client.startSession();
    session.startTransaction();
    await load(c, MANY / 2, small, session);
    await session.abortTransaction();
    session.startTransaction();
    await load(c, MANY / 2, small, session);
    await c.countDocuments({ k: { $gt: 5 } }, { session });
    await session.commitTransaction();
  },
  async 'an old transaction'({ client, c }) {
    await c.createIndex({ k: 1 });
    await load(c, MANY / 200, i => ({ _id: i, k: range(200, j => mix(i + j)) }));
    const session = client.startSession();
    session.startTransaction();
    await c.findOne({}, { session });
    await c.updateMany({}, { $set: { n: 1 } });
    await c.countDocuments({ k: { $gt: 5 } }, { session });
    await session.abortTransaction();
  },
  async 'documents with many keys'({ c }) {
    await c.createIndex({ k: 1 });
    await c.insertMany(range(MANY / 1000, i => ({ k: range(1000, j => mix(i * 1000 + j)), at: new Date(0) })));
    await c.createIndex({ at: 1 }, { expireAfterSeconds: 1 });
    await c.deleteMany({});
  },
  async 'a capped collection'({ db }) {
    const c = await db.createCollection('c', { capped: true, size: 7 * MANY });
    await load(c, MANY, _id => ({ _id }));
    await c.insertOne({ text: 'x'.repeat(7 * MANY) });
  },
  async 'a large batch'({ c, db, ns, admin }) {
    await admin({ shardCollection: ns, key: { _id: 'hashed' } });
    const documents = range(Math.min(MANY / 2, 100000), small);
    await c.insertMany(documents, { ordered: false });
    await db.command({ insert: 'c', documents, ordered: false }); // insertMany() would spend minutes on so many errors
    await c.find({ _id: { $in: documents.map(doc => doc._id) } }).toArray();
    await c.bulkWrite(documents.map(({ _id }) => ({ deleteOne: { filter: { _id } } })), { ordered: false });
  },
  async 'many chunks'({ c, db, ns, admin }) {
    await admin({ shardCollection: ns, key: { k: 'hashed' } });
    await load(c, 100000, small); // each chunk needs about ten documents
    await admin({ reshardCollection: ns, key: { _id: 'hashed' }, numInitialChunks: 8192 });
    await c.find().toArray();
    await admin({ balancerCollectionStatus: ns });
    await db.command({ checkMetadataConsistency: 1 });
    await admin({ refineCollectionShardKey: ns, key: { _id: 'hashed', k: 1 } }).catch(() => {});
    await admin({ renameCollection: ns, to: `${ns}2` });
    await admin({ mergeAllChunksOnShard: `${ns}2`, shard: 'sh1' });
  },
  async 'many collections'({ db, admin }) {
    const count = scaled(1000);
    for (let i = 0; i < count; i += 50) await Promise.all(range(50, j => db.collection(`c${i + j}`).insertOne({})));
    await db.listCollections().toArray();
    await db.stats();
    await admin({ listDatabases: 1 });
    await db.command({ checkMetadataConsistency: 1, checkIndexes: true });
    await admin({ fsync: 1 });
  },
  async 'many sessions and cursors'({ db, c, admin, client }) {
    await load(c, 3, small);
    const sessions = range(scaled(5000), () => client.startSession());
    for (let i = 0; i < sessions.length; i += 50)
      await Promise.all(sessions.slice(i, i + 50).map(session => db.command({ find: 'c', batchSize: 1 }, { session })));
    await client.db('admin').aggregate([{ $currentOp: { idleCursors: true, idleSessions: true } }]).toArray().catch(error => /exceed 16 MB/.test(error.message) || Promise.reject(error));
    await admin({ endSessions: range(10000, () => ({ id: new UUID() })) });
    await admin({ killSessions: sessions.slice(0, sessions.length / 2).map(session => session.id) });
    await admin({ refreshLogicalSessionCacheNow: 1 }).catch(() => {});
    await admin({ killAllSessions: [] });
  },
};

const folder = newFolder('sizes'), file = process.env.SHARDLET_STEPS ??= `${folder}/steps.jsonl`;
fs.writeFileSync(file, '');
const recorded = () => fs.readFileSync(file, 'utf8').split('\n').filter(Boolean).map(line => JSON.parse(line));
// A busy machine needs more than the default minute for the large transactions.
const cluster = await launchCluster({ data: `${folder}/data`, setParameter: { transactionLifetimeLimitSeconds: 3600 } });
const client = new MongoClient(cluster.uri), admin = command => client.db('admin').command(command);
let failed = false;
try {
  await admin({ balancerStop: 1 });
  for (const [i, [title, run]] of Object.entries(cases).entries()) {
    if (wanted.length && !wanted.some(word => title.includes(word))) continue;
    const db = client.db(`sizes${i}`), earlier = recorded().length;
    await admin({ enableSharding: db.databaseName, primaryShard: 'sh1' });
    await run({ client, db, admin, c: db.collection('c'), ns: `${db.databaseName}.c` }).catch(error => console.log(`${title} failed: ${failed = error.message}`));
    await until(() => db.dropDatabase());
    const steps = recorded().slice(earlier), longest = paused => Math.max(0, ...steps.filter(step => step.paused === paused).map(step => step.ms));
    console.log(`${String(longest(false)).padStart(6)} ms, and ${String(longest(true)).padStart(6)} ms with pauses for ping: ${title}`);
    failed ||= longest(false) >= Number(options.limit);
  }
} finally {
  await client.close();
  await cluster.stop();
}
process.exit(failed ? 1 : 0);
