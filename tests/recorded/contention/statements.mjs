// Single statements and commands that many instances of an application run at once.
import { GridFSBucket } from 'mongodb';
import { CALLS, UNSHARDED, distinct, eachHasOwn, eachIsCounted, firstAreTaken, jobs, sum, total } from './pattern.mjs';

const increment = { $inc: { n: 1 } }, take = { $set: { state: 'taken' } };
/** @type {(stage: string) => import('./pattern.mjs').Pattern} */
const summary = stage => ({
  fill: jobs(20), rounds: 1, interruptible: true,
  call: ({ c, other }) => c.aggregate([{ $group: { _id: '$tenant', n: { $sum: 1 } } }, { [stage]: other('summary').collectionName }]).toArray(),
  holds: async ({ other, results }) => !results.length || await sum(other('summary')) === 20,
});

/** @type {Record<string, import('./pattern.mjs').Pattern>} */
export const statements = {
  'claim the oldest job': { fill: jobs(2 * CALLS), call: ({ c }) => c.findOneAndUpdate({ state: 'ready' }, take, { sort: { at: 1 } }), holds: firstAreTaken },
  'pop any job': { fill: jobs(CALLS), call: ({ c }) => c.findOneAndDelete({ state: 'ready' }), holds: eachHasOwn },
  'delete any one': {
    fill: jobs(2 * CALLS), call: ({ c }) => c.deleteOne({ state: 'ready' }),
    holds: async ({ c, results, counts }) => results.every(x => x.deletedCount) && counts(2 * CALLS - await c.countDocuments(), results.length),
  },
  'update any one': { fill: jobs(2 * CALLS), call: ({ c }) => c.updateOne({ n: 0 }, increment), holds: eachIsCounted },
  'count by a name': { fill: jobs(1), call: ({ c }) => c.updateOne({ state: 'ready' }, increment), holds: eachIsCounted },
  'next sequence number': { fill: jobs(1), call: ({ c }) => c.findOneAndUpdate({ _id: 0 }, increment), holds: ({ results }) => distinct(results.map(doc => doc.n)) },
  'upsert by _id': { rounds: 4, together: true, call: ({ c, r }) => c.updateOne({ _id: r }, increment, { upsert: true }), holds: eachIsCounted },
  'upsert by _id and tenant': { rounds: 10, together: true, must: [11000], call: ({ c, r }) => c.updateOne({ _id: r, tenant: r }, increment, { upsert: true }), holds: eachIsCounted },
  'optimistic version': {
    fill: jobs(1),
    async call({ c }) {
      const doc = await c.findOne({ _id: 0 });
      return (await c.replaceOne({ _id: 0, n: doc.n }, { ...doc, n: doc.n + 1 })).modifiedCount;
    },
    holds: async ({ c, results, counts }) => counts(await sum(c), total(results)),
  },
  'fill buckets': { call: ({ c, w }) => c.updateOne({ tenant: 1, n: { $lt: 10 } }, { ...increment, $push: { values: w } }, { upsert: true }), holds: eachIsCounted },
  'bulks in opposite orders': {
    fill: jobs(4), rounds: 1,
    call: ({ c, w }) => c.bulkWrite((w % 2 ? [0, 1, 2, 3] : [3, 2, 1, 0]).map(_id => ({ updateOne: { filter: { _id }, update: increment } })), { ordered: false }),
    holds: async ({ c, results, counts }) => counts(await sum(c), 4 * results.length, 4),
  },
  'updateMany beside single updates': {
    fill: jobs(12), interruptible: true, call: ({ c, w }) => w % 5 ? c.updateOne({ at: w }, increment) : c.updateMany({}, increment),
    holds: async ({ c, results, counts }) => counts(await sum(c), total(results, x => x.modifiedCount), 12),
  },
  'move between tenants': {
    fill: jobs(3), rounds: 1, call: ({ c, w }) => c.findOneAndUpdate({ at: w % 3 }, { $set: { tenant: 100 + w } }), holds: async ({ c }) => await c.countDocuments() === 3,
  },
  'transactions beside plain writes': {
    fill: jobs(4), rounds: 1, holds: eachIsCounted,
    call: ({ c, w, transaction }) => w % 2 ? c.updateOne({ at: w % 4 }, increment) : transaction(async options => {
      await c.updateOne({ at: w % 4 }, { $inc: { n: 2 } }, options);
      await c.updateOne({ at: (w + 1) % 4 }, { $inc: { n: -1 } }, options);
    }),
  },
  'build the same indexes': {
    fill: jobs(50), rounds: 1, interruptible: true, call: ({ c }) => c.createIndexes([{ key: { state: 1, at: 1 } }, { key: { n: 1 } }]),
    holds: ({ c, results }) => !results.length || c.indexExists('n_1'),
  },
  'build different indexes': { fill: jobs(50), rounds: 1, interruptible: true, call: ({ c, w }) => c.createIndex({ [`field${w % 4}`]: 1 }) },
  'merge a summary': summary('$merge'),
  'replace a summary': summary('$out'),
  'first use of a collection': { layouts: UNSHARDED, together: true, call: ({ other, w, r }) => other(`new${r}`).insertOne({ w }) },
  'create a collection': { layouts: UNSHARDED, rounds: 1, interruptible: true, call: ({ c, other }) => c.db.createCollection(other('events').collectionName) },
  'shard a collection': {
    layouts: ['unsharded'], rounds: 1, interruptible: true, call: ({ c, other }) => c.db.admin().command({ shardCollection: other('events').namespace, key: { k: 'hashed' } }),
  },
  'first uploads to GridFS': {
    layouts: UNSHARDED, rounds: 1, interruptible: true,
    call: ({ c, w }) => new Promise((resolve, reject) => {
      new GridFSBucket(c.db, { bucketName: c.collectionName }).openUploadStream(`file${w}`).on('finish', resolve).on('error', reject).end(Buffer.alloc(1000));
    }),
    holds: async ({ other, results, counts }) => counts(await other('files').countDocuments(), results.length),
  },
  'drop beside inserts and indexes': {
    rounds: 3, interruptible: true, rare: [276], // A drop aborts an index build.
    call: ({ c, w }) => w % 6 === 0 ? c.drop() : w % 6 === 1 ? c.createIndex({ at: 1 }) : c.insertOne({ tenant: w }),
  },
  'transactions create a collection': {
    layouts: UNSHARDED, rounds: 1, call: ({ other, w, transaction }) => transaction(options => other('fresh').insertOne({ w }, options)),
    holds: async ({ other, results, counts }) => counts(await other('fresh').countDocuments(), results.length),
  },
};
