// The ordinary operations of the failure matrix. Unless its name says otherwise, an operation uses sh1 and the driver's defaults.
//   setUp(x, deployment)  creates its data, through another client
//   open(x)               runs before the failure, and its result is passed to run()
//   run(x, opened)        runs during the failure; a string that it returns is part of the outcome
//   afterError(x, opened) runs if run() has failed; the outcome has both results
//   effect(x)             reports after the repair whether the write is present
//   client                has the options of its client
//   sharded               is true if it needs a sharded cluster
//   limitMs               replaces the time after which its outcome is "waits"
//   outlastsRepair        is true if its result after the repair is compared even if it has reached that limit
// `x` is the result of contextOf() in trial.mjs. In open(), run() and afterError(), `x.observer` is the context of the other client,
// and the promise `x.recovered` resolves when a pause has ended or the paused primary has been replaced.
import { setTimeout as sleep } from 'node:timers/promises';
import { within } from '../../support/wait.mjs';

export const SHORT_MS = 3000; // This limit expires before any election or step-down.
export const ignore = () => {};
const presence = found => (found ? 'present' : 'absent');
const found = async cursor => `${(await cursor.toArray()).length} found`;
export const both = x => ({ _id: { $in: [x.a, x.z] } });
const whichOfBoth = name => async x => {
  const ids = await x[name].distinct('_id', both(x));
  return ids.length === 1 ? `only on ${ids[0] === x.a ? 'sh1' : 'sh2'}` : presence(ids.length);
};

const find = (name, filter, options, more) => ({ name, run: x => found(x.items.find(filter, options)), ...more });
const one = { _id: 'a1' };
const getMore = (name, options, more) => ({
  name,
  async open(x) {
    const cursor = x.items.find({}, { sort: { _id: 1 }, batchSize: 2, ...options });
    await cursor.hasNext();
    return cursor;
  },
  run: async (x, cursor) => ((await cursor.toArray()).length === 20 ? 'complete' : 'partial'),
  ...more,
});
const readAfterWrite = level => ({
  name: `find ${level}, 3 s after a w:1 insert`,
  async run(x) {
    x.writes.insertOne({ _id: x.a }, { writeConcern: { w: 1 } }).catch(ignore);
    await sleep(SHORT_MS);
    return found(x.writes.find({ _id: x.a }, { readConcern: { level }, maxTimeMS: SHORT_MS / 2 }));
  },
});
const reads = [
  find('find', one),
  find('find, not retryable', one, {}, { client: { retryReads: false } }),
  find('find, maxTimeMS', one, { maxTimeMS: SHORT_MS }),
  find('find on sh2', { _id: 'z1' }, {}, { sharded: true }),
  find('broadcast find', {}, {}, { sharded: true }),
  find('broadcast find, allowPartialResults', {}, { allowPartialResults: true }, { sharded: true }),
  find('broadcast find, allowPartialResults, maxTimeMS', {}, { allowPartialResults: true, maxTimeMS: SHORT_MS }, { sharded: true }),
  ...['primaryPreferred', 'secondary', 'secondaryPreferred', 'nearest'].map(mode => find(`find ${mode}`, one, { readPreference: mode })),
  ...['majority', 'linearizable', 'snapshot'].map(level => find(`find ${level}`, one, { readConcern: { level } })),
  find('find majority, secondaryPreferred', one, { readConcern: { level: 'majority' }, readPreference: 'secondaryPreferred' }),
  readAfterWrite('local'),
  readAfterWrite('majority'),
  { name: 'countDocuments', run: async x => `${await x.items.countDocuments()} found` },
  getMore('getMore'),
  getMore('getMore, allowPartialResults', { allowPartialResults: true }, { sharded: true }),
];

const notRetryable = { client: { retryWrites: false } };
const insert = (name, options, more) => ({
  name,
  run: x => x.writes.insertOne({ _id: x.a }, options),
  effect: async x => presence(await x.writes.findOne({ _id: x.a })),
  ...more,
});
export const increment = { $inc: { n: 1 } };
export const counters = {
  setUp: x => x.writes.insertMany([{ _id: x.a, n: 0 }, { _id: x.z, n: 0 }]),
  effect: async x => `counters ${(await x.writes.find(both(x)).sort({ _id: 1 }).toArray()).map(doc => doc.n).join(' and ')}`,
};
// The update is on the primary when the failure comes, because it waits there for a transaction that has the same document.
const runningUpdate = (name, more) => ({
  name,
  ...counters,
  async open(x) {
    const session = x.client.startSession();
    session.startTransaction();
    await x.writes.updateOne({ _id: x.a }, { $set: { held: true } }, { session });
    const update = x.writes.updateOne({ _id: x.a }, increment);
    await within(500, update.catch(ignore));
    return { session, update };
  },
  run(x, { session, update }) {
    sleep(1000).then(() => session.abortTransaction()).catch(ignore);
    return update;
  },
  ...more,
});
const writes = [
  insert('insert'),
  insert('insert, not retryable', {}, notRetryable),
  insert('insert, maxTimeMS', { maxTimeMS: SHORT_MS }),
  insert('insert w:1', { writeConcern: { w: 1 } }),
  insert('insert w:1, not retryable', { writeConcern: { w: 1 } }, notRetryable),
  ...['majority', 3].flatMap(w => [
    insert(`insert w:${w}`, { writeConcern: { w } }),
    insert(`insert w:${w}, wtimeout`, { writeConcern: { w, wtimeoutMS: SHORT_MS } }),
  ]),
  { name: 'insert on sh2', sharded: true, run: x => x.writes.insertOne({ _id: x.z }), effect: async x => presence(await x.writes.findOne({ _id: x.z })) },
  ...[true, false].map(ordered => ({
    name: `insertMany on sh2 and sh1, ${ordered ? 'ordered' : 'unordered'}`,
    sharded: true,
    run: x => x.writes.insertMany([{ _id: x.z }, { _id: x.a }], { ordered }),
    effect: whichOfBoth('writes'),
  })),
  { name: 'findOneAndUpdate', ...counters, run: x => x.writes.findOneAndUpdate({ _id: x.a }, increment) },
  { name: 'updateMany', ...counters, run: x => x.writes.updateMany(both(x), increment) },
  runningUpdate('running update'),
  runningUpdate('running update, not retryable', notRetryable),
];

// Opens a transaction that has inserted the given ids. The shard of the first one coordinates the commit.
const begin = (sides, options) => async x => {
  const session = x.client.startSession();
  session.startTransaction(options);
  for (const side of sides) await x.accounts.insertOne({ _id: x[side] }, { session });
  return session;
};
const commit = (name, sides, options) => ({
  name,
  sharded: sides.length > 1,
  open: begin(sides, options),
  run: (x, session) => session.commitTransaction(),
  effect: sides.length > 1 ? whichOfBoth('accounts') : async x => presence(await x.accounts.findOne({ _id: x.a })),
});
const transactions = [
  { name: 'statement of an open transaction', open: begin(['a']), run: (x, session) => x.accounts.updateOne({ _id: x.a }, increment, { session }) },
  { name: 'first statement of a transaction', run: begin(['a']) },
  commit('commit', ['a']),
  commit('commit w:majority, wtimeout', ['a'], { writeConcern: { w: 'majority', wtimeoutMS: SHORT_MS } }),
  commit('commit on sh1 and sh2', ['a', 'z']),
  commit('commit on sh2 and sh1', ['z', 'a']),
  {
    name: 'withTransaction',
    run: x => x.client.startSession().withTransaction(session => x.accounts.insertMany([{ _id: x.a }, { _id: x.z }], { session })),
    effect: whichOfBoth('accounts'),
  },
];

async function watch(x) {
  const stream = x.events.watch([{ $match: { 'documentKey._id': both(x)._id } }]);
  await stream.tryNext();
  return stream;
}
const nextEvent = side => (x, stream) => {
  x.events.insertOne({ _id: x[side] }, { writeConcern: { w: 1 } }).catch(ignore);
  return stream.next();
};
const streams = [
  { name: 'change stream, event of a w:1 insert', open: watch, run: nextEvent('a') },
  { name: 'change stream, event on sh2', sharded: true, open: watch, run: nextEvent('z') },
  { name: 'new change stream', run: watch },
];

// Creates the collection "c" with one document, in the operation's own database.
export const collectionOn = primaryShard => async (x, deployment) => {
  if (deployment.sharded) await x.admin.command({ enableSharding: x.name, primaryShard });
  await x.db.collection('c').insertOne({ _id: 1 });
};
export const exists = (x, name) => x.db.listCollections({ name }).hasNext();
const config = (x, name) => x.client.db('config').collection(name);
export const done = yes => (yes ? 'done' : 'not done');
const administration = [
  {
    name: 'insert into a new collection',
    setUp: collectionOn('sh1'),
    run: x => x.db.collection('new').insertOne({}),
    effect: async x => presence(await x.db.collection('new').findOne()),
  },
  {
    name: 'createIndex',
    setUp: collectionOn('sh1'),
    run: x => x.db.collection('c').createIndex({ n: 1 }).then(ignore),
    effect: async x => done(await x.db.collection('c').indexExists('n_1')),
  },
  { name: 'createIndex that exists', run: x => x.items.createIndex({ _id: 1 }).then(ignore) },
  { name: 'drop', setUp: collectionOn('sh1'), run: x => x.db.dropCollection('c'), effect: async x => done(!await exists(x, 'c')) },
  { name: 'drop on sh2', sharded: true, setUp: collectionOn('sh2'), run: x => x.db.dropCollection('c'), effect: async x => done(!await exists(x, 'c')) },
  {
    name: 'shardCollection',
    sharded: true,
    setUp: collectionOn('sh2'),
    run: x => x.admin.command({ shardCollection: `${x.name}.new`, key: { _id: 'hashed' } }),
    effect: async x => done(await config(x, 'collections').findOne({ _id: `${x.name}.new` })),
  },
  {
    name: 'moveChunk to sh1',
    sharded: true,
    async setUp(x, deployment) {
      await collectionOn('sh2')(x, deployment);
      await x.admin.command({ shardCollection: `${x.name}.c`, key: { _id: 1 } });
    },
    run: x => x.admin.command({ moveChunk: `${x.name}.c`, find: { _id: 1 }, to: 'sh1' }),
    async effect(x) {
      const { uuid } = await config(x, 'collections').findOne({ _id: `${x.name}.c` });
      return done(await config(x, 'chunks').findOne({ uuid, shard: 'sh1' }));
    },
  },
  { name: 'ping', run: x => x.admin.command({ ping: 1 }) },
  { name: 'listDatabases', run: x => x.admin.command({ listDatabases: 1 }) },
  { name: 'listCollections', run: x => found(x.client.db('app').listCollections()) },
  { name: 'listShards', sharded: true, run: x => x.admin.command({ listShards: 1 }) },
  { name: 'balancerStatus', sharded: true, run: x => x.admin.command({ balancerStatus: 1 }) },
  { name: 'find in config.shards', sharded: true, run: x => found(config(x, 'shards').find()) },
  { name: '$shardedDataDistribution', sharded: true, run: x => x.admin.aggregate([{ $shardedDataDistribution: {} }]).toArray() },
];

export const operations = [...reads, ...writes, ...transactions, ...streams, ...administration];
