// The ways in which libraries for queues, locks, rate limits, sessions, outboxes and migrations use the database.
// Times are small numbers instead of dates, so that no outcome depends on a clock.
import { BY_TENANT, CALLS, WORKERS, distinct, eachHasOwn, eachIsCounted, firstAreTaken, jobs, sum, times, total } from './pattern.mjs';

const DUPLICATE_KEY = 11000, NOW = 1000;
const increment = { $inc: { n: 1 } }, upsert = { upsert: true }, after = { returnDocument: 'after' };
const uniqueTenant = { layouts: BY_TENANT, indexes: [{ key: { tenant: 1 }, unique: true }] };

/** @type {Record<string, import('./pattern.mjs').Pattern>} */
export const libraries = {
  // --- queues ---
  'queue: lock a due job by time and priority': { // like Agenda
    fill: jobs(2 * CALLS, i => ({ lockedAt: i % 3 ? null : 1, priority: i % 2 })), indexes: [{ key: { state: 1, at: 1, priority: -1, lockedAt: 1 } }],
    call: ({ c }) => c.findOneAndUpdate({ state: 'ready', $or: [{ lockedAt: null, at: { $lte: NOW } }, { lockedAt: { $lte: NOW - 10 } }] },
      { $set: { lockedAt: NOW } }, { sort: { at: 1, priority: -1 } }),
    holds: firstAreTaken,
  },
  'queue: hide a message, and acknowledge it': { // like mongodb-queue
    fill: jobs(2 * CALLS), indexes: [{ key: { receipt: 1 }, sparse: true }],
    async call({ c, w, r }) {
      const receipt = `${w}/${r}`;
      await c.findOneAndUpdate({ state: 'ready', at: { $lte: NOW } }, { ...increment, $set: { receipt, at: NOW + 30 } }, { sort: { _id: 1 } });
      return c.findOneAndUpdate({ receipt, state: 'ready' }, { $set: { state: 'done' } });
    },
    holds: outcome => eachHasOwn(outcome) && outcome.results.every(job => job.n === 1),
  },
  'queue: more workers than jobs': {
    fill: jobs(5), call: ({ c }) => c.findOneAndDelete({ state: 'ready' }, { sort: { at: 1 } }),
    holds: ({ results, counts }) => distinct(results.filter(Boolean).map(job => job._id)) && counts(5, total(results, Boolean)),
  },
  'queue: producers beside consumers': {
    fill: jobs(CALLS),
    call: ({ c, w, r }) => w % 2 ? c.findOneAndDelete({ state: 'ready' }, { sort: { at: 1 } })
      : c.insertOne({ tenant: w, state: 'ready', at: NOW + r }).then(() => 'produced'),
    holds: outcome => firstAreTaken({ ...outcome, results: outcome.results.filter(result => result !== 'produced') }),
  },
  'queue: one collection for several queues': { // like Hangfire
    fill: jobs(2 * CALLS, i => ({ queue: i % 3 })),
    call: ({ c, w }) => c.findOneAndUpdate({ queue: { $in: [w % 3, (w + 1) % 3] }, state: 'ready' }, { $set: { state: 'taken' } }, { sort: { at: 1 } }),
    holds: eachHasOwn,
  },
  'queue: mark a batch with a token': {
    fill: jobs(CALLS), interruptible: true,
    async call({ c, w, r }) {
      const ids = (await c.find({ state: 'ready' }).sort({ at: 1 }).limit(3).toArray()).map(job => job._id), token = `${w}/${r}`;
      await c.updateMany({ _id: { $in: ids }, state: 'ready' }, { $set: { state: 'taken', token } });
      return c.distinct('_id', { token });
    },
    holds: ({ results }) => distinct(results.flat()),
  },
  'queue: schedule a unique job': { // like Agenda, whose name has no unique index
    together: true, call: ({ c, r }) => c.findOneAndUpdate({ name: `report${r}` }, { ...increment, $setOnInsert: { tenant: r } }, upsert), holds: eachIsCounted,
  },
  'queue: claim in a transaction': {
    fill: jobs(CALLS), rounds: 1, holds: firstAreTaken,
    call: ({ c, transaction }) => transaction(options => c.findOneAndUpdate({ state: 'ready' }, { $set: { state: 'taken' } }, { ...options, sort: { at: 1 } })),
  },
  'pool: take the least recently used entry': {
    fill: jobs(2 * CALLS), call: ({ c }) => c.findOneAndUpdate({ state: 'ready' }, { $inc: { at: NOW } }, { sort: { at: 1 } }), holds: firstAreTaken,
  },
  'pool: assign to the least loaded entry': {
    fill: jobs(4, () => ({ load: { n: 0 } })), call: ({ c }) => c.findOneAndUpdate({}, { $inc: { 'load.n': 1 } }, { sort: { 'load.n': 1 } }),
    async holds({ c }) {
      const loads = await c.distinct('load.n');
      return Math.max(...loads) - Math.min(...loads) <= 1;
    },
  },

  // --- locks ---
  'lock: upsert unless it is held': { // like ShedLock
    together: true, must: [DUPLICATE_KEY],
    call: ({ c, w, r }) => c.findOneAndUpdate({ _id: 'lock', until: { $lte: r } }, { $set: { until: r + 1, by: w } }, { ...upsert, ...after }),
    holds: ({ results }) => distinct(results.map(lock => lock.until)),
  },
  'lock: insert, and delete to release': {
    fill: jobs(1), must: [DUPLICATE_KEY],
    async call({ c }) {
      await c.insertOne({ _id: 'lock', tenant: 1, n: 0 });
      const { n } = await c.findOne({ _id: 0 });
      await c.updateOne({ _id: 0 }, { $set: { n: n + 1 } });
      await c.deleteOne({ _id: 'lock' });
    },
    holds: eachIsCounted,
  },
  'lock: take an expired lease with a fencing token': {
    fill: jobs(1), together: true, call: ({ c, r }) => c.findOneAndUpdate({ state: 'ready', at: { $lte: r } }, { ...increment, $set: { at: r + 1 } }),
    holds: ({ results, counts }) => distinct(results.filter(Boolean).map(lease => lease.n)) && counts(2, total(results, Boolean)),
  },
  'lock: spin until it is free': {
    fill: jobs(1), rounds: 1, holds: eachIsCounted,
    async call({ c, w }) {
      for (let tries = 0; tries < 10000; tries++) {
        const lock = await c.findOneAndUpdate({ state: 'ready' }, { $set: { state: 'held', by: w } });
        if (lock) return c.updateOne({ state: 'held', by: w }, { $set: { state: 'ready', n: lock.n + 1 } });
        await new Promise(resolve => { setTimeout(resolve, Math.min(20 * tries, 200)); });
      }
      throw new Error('The lock was never released.');
    },
  },
  'lock: a semaphore in an array': {
    fill: jobs(1, () => ({ holders: [] })), rounds: 1,
    call: ({ c, w }) => c.updateOne({ state: 'ready', 'holders.2': { $exists: false } }, { $push: { holders: w } }),
    holds: async ({ c, results, counts }) => (await c.findOne()).holders.length === 3 && counts(3, total(results, x => x.modifiedCount)),
  },
  'lock: replace to elect a leader': { // like Sherlock
    rounds: 1, must: [DUPLICATE_KEY], call: ({ c, w }) => c.findOneAndReplace({ _id: 'leader', by: w }, { tenant: 1, by: w }, upsert),
    holds: ({ results, counts }) => counts(1, results.length),
  },

  // --- rate limits ---
  'rate limit: a window by its unique key': {
    ...uniqueTenant, rounds: 4, together: true, call: ({ c, r }) => c.findOneAndUpdate({ tenant: r }, increment, upsert), holds: eachIsCounted,
  },
  'rate limit: a window unless it has expired': { // like rate-limiter-flexible, whose filter is wider than the unique key
    ...uniqueTenant, rounds: 20, together: true, must: [11000], holds: eachIsCounted,
    call: ({ c, r }) => c.findOneAndUpdate({ tenant: r, $or: [{ at: { $gt: NOW } }, { at: null }] }, { ...increment, $setOnInsert: { at: NOW + 1 } }, upsert),
  },
  'rate limit: a token bucket in a pipeline': {
    call: ({ c }) => c.findOneAndUpdate({ _id: 'bucket' },
      [{ $set: { n: { $ifNull: ['$n', 10] } } }, { $set: { allowed: { $gt: ['$n', 0] }, n: { $max: [0, { $subtract: ['$n', 1] }] } } }], { ...upsert, ...after }),
    holds: ({ results, counts }) => counts(10, total(results, bucket => bucket.allowed)),
  },
  'rate limit: a sliding log': {
    fill: jobs(1, () => ({ log: [] })), holds: async outcome => await eachIsCounted(outcome) && (await outcome.c.findOne()).log.length === 5,
    call: ({ c, w }) => c.updateOne({ state: 'ready' }, { ...increment, $push: { log: { $each: [w], $sort: 1, $slice: -5 } } }),
  },
  'rate limit: quotas that run out': {
    fill: jobs(4, () => ({ n: 3 })), call: ({ c }) => c.updateOne({ n: { $gt: 0 } }, { $inc: { n: -1 } }),
    holds: async ({ c, results, counts }) => await c.countDocuments({ n: 0 }) === 4 && counts(12, total(results, x => x.modifiedCount)),
  },

  // --- sessions ---
  'session: save, touch and destroy': { // like connect-mongo
    rounds: 4, holds: async ({ c }) => await c.countDocuments() <= 1,
    call: ({ c, w }) => w === 0 ? c.deleteOne({ _id: 'session' }) : c.updateOne({ _id: 'session' }, { $set: { at: w } }, { upsert: w % 2 === 1 }),
  },
  'session: use a token once': {
    fill: jobs(2), together: true, call: ({ c, r }) => c.findOneAndDelete({ at: r }),
    holds: ({ results, counts }) => counts(2, total(results, Boolean)),
  },
  'session: register a unique name': {
    ...uniqueTenant, must: [DUPLICATE_KEY], call: ({ c, r }) => c.insertOne({ tenant: r }), holds: ({ results, counts }) => counts(2, results.length),
  },
  'session: purge beside touches': {
    fill: jobs(WORKERS), rounds: 1, interruptible: true,
    call: ({ c, w }) => w % 6 ? c.findOneAndUpdate({ at: w }, { $set: { at: NOW } }) : c.deleteMany({ at: { $lt: NOW } }).then(() => null),
    holds: async ({ c, results }) => await c.countDocuments({ _id: { $in: results.filter(Boolean).map(session => session._id) } }) === total(results, Boolean),
  },

  // --- outboxes and event stores ---
  'outbox: write an event with its change': { // like MassTransit
    fill: jobs(4), others: ['outbox'], rounds: 1,
    call: ({ c, other, w, transaction }) => transaction(async options => {
      await c.updateOne({ _id: w % 4 }, increment, options);
      await other('outbox').insertOne({ w }, options);
    }),
    holds: async outcome => await eachIsCounted(outcome) && await sum(outcome.c) === await outcome.other('outbox').countDocuments(),
  },
  'outbox: relay events to an inbox': {
    fill: jobs(2 * CALLS), holds: firstAreTaken,
    async call({ c, other, w }) {
      const event = await c.findOneAndUpdate({ state: 'ready' }, { $set: { state: 'sending', by: w } }, { sort: { at: 1 } });
      await other('inbox').insertOne({ _id: event._id });
      await c.deleteOne({ _id: event._id, by: w });
      return event;
    },
  },
  'inbox: handle each message once': {
    rounds: 1, must: [DUPLICATE_KEY], fill: jobs(1), holds: async outcome => await eachIsCounted(outcome) && await sum(outcome.c) === 3,
    call: ({ c, w, transaction }) => transaction(async options => {
      await c.insertOne({ _id: `message${w % 3}`, tenant: w % 3, n: 0 }, options);
      await c.updateOne({ _id: 0 }, increment, options);
    }),
  },
  'event store: append the next version': {
    layouts: BY_TENANT, indexes: [{ key: { tenant: 1, version: 1 }, unique: true }], together: true, must: [DUPLICATE_KEY],
    call: ({ c, r }) => c.insertMany([{ tenant: 1, version: 2 * r }, { tenant: 1, version: 2 * r + 1 }]),
    holds: async ({ c }) => await c.countDocuments() === 4,
  },

  // --- migrations of a schema ---
  'migration: take a lock with an expiry index': { // like migrate-mongo
    rounds: 1, interruptible: true, must: [DUPLICATE_KEY], holds: ({ results, counts }) => counts(1, results.length),
    async call({ c }) {
      await c.createIndex({ lockedAt: 1 }, { expireAfterSeconds: 3600 });
      await c.insertOne({ _id: 'lock', tenant: 1, lockedAt: new Date() });
    },
  },
  'migration: every instance fills in a field': {
    fill: jobs(30), rounds: 1, interruptible: true, call: ({ c }) => c.updateMany({ version: { $exists: false } }, { ...increment, $set: { version: 2 } }),
    holds: async ({ c, results }) => !results.length || await c.countDocuments({ n: 1 }) === 30,
  },
  'migration: change the validator beside writes': {
    fill: jobs(1), interruptible: true,
    call: ({ c, w }) => w % 6 ? c.updateOne({ state: 'ready' }, increment).then(() => 1) : c.db.command({ collMod: c.collectionName, validator: { n: { $gte: -w } } }).then(() => 0),
    holds: async ({ c, results, counts }) => counts(await sum(c), total(results)),
  },
  'migration: every instance drops an old index': {
    fill: jobs(4), indexes: [{ key: { at: 1 } }], rounds: 1, interruptible: true, must: [27], call: ({ c }) => c.dropIndex('at_1'),
  },
  'migration: every instance inserts the seed data': {
    rounds: 1, must: [DUPLICATE_KEY], call: ({ c }) => c.insertMany(times(6, i => ({ _id: i, tenant: i })), { ordered: false }),
    holds: async ({ c }) => await c.countDocuments() === 6,
  },
};
