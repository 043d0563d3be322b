// Counts the round trips of operations on a cluster that is spread over three regions.
//
//   node tests/bench/round-trips.mjs [--sharded] [--rollbacks | --mongodb] [--millis 200] [--only REGEX]
//
// BIN is the folder with shardlet's daemons (build), and MONGODB the folder with MongoDB's. The client, the router and the primaries
// are in the first region, except for the primary of the distant shard. A count is the shortest of a few times, divided by the round
// trip. It includes processor time, so raise --millis on a busy machine.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { MongoClient } from 'mongodb';
import { DistantCluster } from '../support/distant-cluster.mjs';
import { concurrently, range } from './mongodb/data.mjs';

const flag = { type: 'boolean' }, text = fallback => ({ type: 'string', default: fallback });
const { values: options } = parseArgs({ options: { sharded: flag, rollbacks: flag, mongodb: flag, millis: text('200'), only: text('') } });
const ROUND_TRIP_MS = Number(options.millis), TRIES = 3, ROW_MS = 4000;
const FIRST_USE_MS = 35 * ROUND_TRIP_MS; // A first try can include the loading of metadata, so one that is shorter than this is repeated.
const FAR = 1e9; // The distant shard owns the keys from here on.
const cluster = new DistantCluster({ mongodb: options.mongodb, argv: options.rollbacks ? ['--setParameter=rollbacks=true'] : [] });

async function connect() {
  if (!options.sharded) {
    const { members } = await cluster.spreadSet(options.mongodb ? 'mongod' : 'shardd', 'rs0');
    return new MongoClient(`mongodb://127.0.0.1:${members[0].port}/`, { directConnection: true, maxPoolSize: 1000 });
  }
  const client = await cluster.spreadShards({ maxPoolSize: 1000 });
  await client.db('admin').command({ enableSharding: 'trips', primaryShard: 'near' });
  return client;
}

const client = await connect(), db = client.db('trips'), items = db.collection('items'), inc = { $inc: { n: 1 } };
let serial = 100000;
const fresh = () => ++serial, newCollection = () => db.collection(`c${fresh()}`);
const admin = command => client.db('admin').command(command);
const level = name => ({ readConcern: { level: name } }), w = members => ({ writeConcern: { w: members } });
const documents = (n, first = 0) => range(n, i => ({ _id: first + i, code: first + i, n: 0 }));
const padded = (n, bytes) => range(n, () => ({ _id: fresh(), text: randomBytes(bytes) }));
const updates = (n, filter) => range(n, i => ({ updateOne: { filter: filter(i), update: inc } }));
const transaction = (ids, settings) => client.withSession(s => s.withTransaction(async session => {
  for (const _id of ids) await items.updateOne({ _id }, inc, { session });
}, settings));
const shard = (c, key = { _id: 1 }) => admin({ shardCollection: c.namespace, key });
const move = (c, _id = 0) => admin({ moveRange: c.namespace, min: { _id }, max: { _id: 2 * FAR }, toShard: 'far' });

async function filled(contents = documents(100)) {
  const c = newCollection();
  await c.insertMany(contents);
  return c;
}

async function sharded(contents) {
  const c = await filled(contents);
  await shard(c);
  return c;
}

async function openStream() {
  const stream = items.watch(), next = stream.next();
  await sleep(1000 + 5 * ROUND_TRIP_MS);
  return { stream, next };
}

async function awaitEvent({ stream, next }) {
  const start = performance.now();
  await Promise.all([next, items.insertOne({ _id: fresh() })]);
  const ms = performance.now() - start;
  await stream.close();
  return { ms };
}

/** Returns a row in which `clients` clients insert `batches` batches of `size` documents. */
const bulkLoad = (clients, batches, size, bytes) => [
  async () => ({ c: await filled(), all: range(batches, () => padded(size, bytes)) }),
  ({ c, all }) => concurrently(batches, clients, i => c.insertMany(all[i])),
];

/** Migrates a collection while one client keeps updating it, and returns the longest update. */
async function longestWrite(c) {
  let running = true, ms = 0;
  const migration = move(c).finally(() => { running = false; });
  while (running) {
    const start = performance.now();
    await c.updateOne({ _id: 1 }, inc);
    ms = Math.max(ms, performance.now() - start);
  }
  await migration;
  return { ms };
}

// A row is an operation, or a preparation and an operation. The preparation is not timed, and an operation may return its own `ms`.
const commonRows = {
  'Insert, w: 1': () => items.insertOne({ _id: fresh() }, w(1)),
  'Insert, majority': () => items.insertOne({ _id: fresh() }, w('majority')),
  'Insert, w: 3': () => items.insertOne({ _id: fresh() }, w(3)),
  'Update that changes nothing': () => items.updateOne({ _id: 1 }, { $set: { code: 1 } }),
  'findAndModify': () => items.findOneAndUpdate({ _id: 1 }, inc),
  'findAndModify, w: 1': () => items.findOneAndUpdate({ _id: 1 }, inc, w(1)),
  'Read, local': () => items.findOne({ _id: 1 }),
  'Read, majority': () => items.findOne({ _id: 1 }, level('majority')),
  'Read, snapshot': () => items.findOne({ _id: 1 }, level('snapshot')),
  'Read, linearizable': () => items.findOne({ _id: 1 }, level('linearizable')),
  'Update, then a causal majority read': () => client.withSession(async session => {
    await items.updateOne({ _id: 1 }, inc, { session });
    await items.findOne({ _id: 1 }, { session, ...level('majority') });
  }),
  'Transaction': () => transaction([1, 2, 3]),
  'Transaction, snapshot': () => transaction([1, 2, 3], level('snapshot')),
  'Transaction, w: 1': () => transaction([1, 2, 3], w(1)),
  'Transaction that only reads': () => client.withSession(s => s.withTransaction(session => items.findOne({ _id: 1 }, { session }))),
  'Ordered bulk of 50 updates': () => items.bulkWrite(updates(50, _id => ({ _id }))),
  'Ordered bulk of 50 updates of one document': () => items.bulkWrite(updates(50, () => ({ _id: 1 }))),
  '20 clients update one document': () => Promise.all(range(20, () => items.updateOne({ _id: 1 }, inc))),
  'Insert until its change event': [openStream, awaitEvent],
  'First insert into a collection': () => filled(),
  'create': () => db.createCollection(`c${fresh()}`),
  'createIndex': [filled, c => c.createIndex({ n: 1 })],
  'createIndex that exists': () => items.createIndex({ code: 1 }),
  '$out': () => items.aggregate([{ $match: { _id: { $lt: 100 } } }, { $out: `c${fresh()}` }]).toArray(),
  'renameCollection': [filled, c => c.rename(`c${fresh()}`)],
  'drop': [filled, c => c.drop()],
};
const shardedRows = {
  'Read, distant shard': () => items.findOne({ _id: FAR }),
  'Read, distant shard, nearest': () => items.findOne({ _id: FAR }, { readPreference: 'nearest' }),
  'Read, distant shard, nearest, majority': () => items.findOne({ _id: FAR }, { readPreference: 'nearest', ...level('majority') }),
  'Read, both shards, snapshot': () => items.find({ code: 1 }, level('snapshot')).toArray(),
  'Read of a missing database': () => client.db('missing').collection('missing').findOne(),
  'Update, then a causal read on a secondary': () => client.withSession(async session => {
    await items.updateOne({ _id: 1 }, inc, { session });
    await items.findOne({ _id: 1 }, { session, readPreference: 'secondary' });
  }),
  'Update, distant shard': () => items.updateOne({ _id: FAR }, inc),
  'Update without the shard key': () => items.updateOne({ code: FAR }, inc),
  'Transaction, both shards': () => transaction([1, FAR]),
  'Ordered insert of 20 on alternating shards': () => items.insertMany(range(20, i => ({ _id: fresh() + i % 2 * FAR }))),
  'shardCollection': () => shard(newCollection(), { _id: 'hashed' }),
  'drop, sharded': [sharded, c => c.drop()],
  'Migration of 100 documents': [sharded, move],
  'Longest update during a migration': [sharded, longestWrite],
  'Bulk: migration of 40 MB': [() => sharded(padded(4000, 10000)), move],
  'Bulk: migration of 40 MB with a unique index': [async () => {
    const c = await sharded(padded(4000, 10000));
    await c.createIndex({ _id: 1, n: 1 }, { unique: true });
    return c;
  }, move],
  'Bulk: migration of 100,000 small documents': [() => sharded(padded(100000, 100)), move],
};
const bulkRows = {
  'Bulk: 1 client, 20 batches of 1,000 small documents': bulkLoad(1, 20, 1000, 100),
  'Bulk: 8 clients, 100 batches of 1,000 small documents': bulkLoad(8, 100, 1000, 100),
  'Bulk: 1 client, 60 MB in 4 batches': bulkLoad(1, 4, 150, 100000),
  'Bulk: 8 clients, 96 MB in 16 batches': bulkLoad(8, 16, 60, 100000),
  'Bulk: 1,000 clients, 10,000 single inserts': bulkLoad(1000, 10000, 1, 100),
};

async function shortest(row) {
  const [prepare, run] = Array.isArray(row) ? row : [() => {}, row], times = [];
  for (const end = performance.now() + ROW_MS; times.length < TRIES && (times.length === 1 && times[0] < FIRST_USE_MS || performance.now() < end);) {
    const prepared = await prepare();
    await sleep(2 * ROUND_TRIP_MS); // Earlier work in the background ends meanwhile.
    const start = performance.now();
    times.push((await run(prepared))?.ms ?? performance.now() - start);
  }
  return Math.min(...times);
}

try {
  if (options.sharded) await shard(items).then(() => move(items, FAR));
  await items.insertMany([...documents(100), ...documents(100, FAR)]);
  await items.createIndex({ code: 1 });
  await Promise.all(range(40, () => items.updateOne({ _id: 1 }, inc))); // opens the connections
  await cluster.separate(ROUND_TRIP_MS);
  await sleep(3000); // shardlet's routers measure the new distances meanwhile.
  console.log(`| Operation | Time at ${ROUND_TRIP_MS} ms (ms) | Round trips |\n| --- | ---: | ---: |`);
  const all = { ...commonRows, ...options.sharded && shardedRows, ...bulkRows };
  for (const [name, row] of Object.entries(all).filter(([title]) => new RegExp(options.only).test(title))) {
    const cells = await shortest(row).then(ms => `${ms.toFixed(0)} | ${(ms / ROUND_TRIP_MS).toFixed(1)}`, error => {
      process.exitCode = 1;
      return `${error.message} |`;
    });
    console.log(`| ${name} | ${cells} |`);
  }
} finally {
  await client.close();
  await cluster.stop();
}
