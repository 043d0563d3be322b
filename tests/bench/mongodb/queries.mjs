// Everyday requests of applications on a plain replica set. They reveal a request whose cost is out of proportion.
import { concurrently, load, range, scaled } from './data.mjs';
import { detectRejection } from './rejections.mjs';
import { MONGODB } from './table.mjs';

/** @typedef {import('mongodb').Db} Db */

const POSTS = scaled(100000), USERS = 2000, TURNS = 5;
const mix = i => i * 2654435761 % 2 ** 32, at = i => new Date(1.7e12 + i * 60000);
const anyCase = { collation: { locale: 'en', strength: 2 } };

const post = i => ({
  _id: i, tenant: i % 20, user: mix(i) % USERS, state: ['new', 'open', 'done'][i % 3], at: at(i), slug: `Post-${mix(i).toString(36)}`, score: i % 997,
  tags: [`t${i % 50}`, `u${i % 301}`], items: [{ sku: i % 5000, n: i % 7 }, { sku: mix(i) % 5000, n: 1 }], parent: i >> 2,
  ...i % 1000 === 0 && { deleted: at(i) }, body: 'x'.repeat(300),
});

/** Creates the collections that the requests use. @param {Db} db */
export async function prepareQueries(db) {
  const keys = [{ tenant: 1, state: 1, at: -1 }, { user: 1, at: -1 }, { at: 1, _id: 1 }, { tags: 1, at: -1 }, { 'items.sku': 1, 'items.n': 1 }, { parent: 1 }, { deleted: 1 }];
  await load(db.collection('posts'), POSTS, post);
  await db.collection('posts').createIndexes([...keys.map(key => ({ key })), { key: { slug: 1 }, unique: true }, { key: { slug: -1 }, ...anyCase }]);
  await load(db.collection('users'), USERS, i => ({ _id: i, login: `user${i}`, number: i, pinned: range(5, j => mix(i + j) % POSTS) }));
  const metrics = await db.createCollection('metrics', { timeseries: { timeField: 'at', metaField: 'host' } });
  await load(metrics, POSTS, i => ({ at: new Date(1.7e12 + i * 100), host: { id: i % 50 }, load: i % 100 }));
  await db.createCollection('log', { capped: true, size: 1e6 });
  await db.createCollection('live', { viewOn: 'posts', pipeline: [{ $match: { deleted: null } }, { $addFields: { double: { $multiply: ['$score', 2] } } }] });
}

const page = (filter, sort, options, name = 'posts') => db => db.collection(name).find(filter, { sort, limit: 20, ...options }).map(({ _id }) => _id).toArray();
const aggregate = (name, ...stages) => db => db.collection(name).aggregate(stages).toArray();
const count = filter => db => db.collection('posts').countDocuments(filter);
const repeat = (times, clients, operation) => concurrently(times, clients, i => operation(i).then(() => 1));
const author = { $lookup: { from: 'users', localField: 'user', foreignField: '_id', as: 'author' } };
const total = { $group: { _id: null, n: { $sum: { $size: '$found' } } } };

/** @type {Record<string, (db: Db) => Promise<unknown>>} */
const requests = {
  'newest of two states': page({ tenant: 3, state: { $in: ['new', 'open'] } }, { at: -1 }),
  'feed of 150 users': page({ user: { $in: range(150, i => i * 7) } }, { at: -1 }),
  'next page by $or': page({ $or: [{ at: { $gt: at(POSTS / 2) } }, { at: at(POSTS / 2), _id: { $gt: POSTS / 2 } }] }, { at: 1, _id: 1 }),
  'sorted $or of two indexes': page({ $or: [{ user: 7 }, { tags: 't3' }] }, { at: -1 }),
  '$or of 500 keys': count({ $or: range(500, i => ({ user: mix(i) % 2000, at: at(i) })) }),
  '$in of 20,000 ids': count({ _id: { $in: range(20000, i => i * 3) } }),
  '$nin of 5,000 values': count({ score: { $nin: range(5000, i => i * 3) } }),
  'range after a skipped index field': count({ tenant: 3, at: { $gte: at(POSTS / 2), $lt: at(POSTS / 2 + 5000) } }),
  '$all of two tags': count({ tags: { $all: ['t3', 'u3'] } }),
  '$elemMatch': count({ items: { $elemMatch: { sku: { $in: [5, 6] }, n: { $gt: 2 } } } }),
  'count of null': count({ deleted: null }),
  'count of not null': count({ deleted: { $ne: null } }),
  'count by index': count({ user: { $lt: 1000 } }),
  'count of all': count({}),
  'prefix search': page({ slug: /^Post-ab/ }, { slug: 1 }),
  'search in any case': count({ slug: /abc/i }),
  'page with a collation': page({ slug: { $gt: 'post-m' } }, { slug: 1 }, anyCase),
  '$expr equality': count({ $expr: { $eq: ['$user', 7] } }),
  '$expr as Prisma writes it': count({ $expr: { $and: [{ $eq: ['$_id', { $literal: 7 }] }, { $ne: ['$_id', '$$REMOVE'] }] } }),
  'list of 100 as Prisma writes it': count({ $expr: { $and: [{ $or: range(100, i => ({ $eq: ['$user', { $literal: i * 7 }] })) }, { $ne: ['$user', '$$REMOVE'] }] } }),
  '$expr range': count({ $expr: { $gt: ['$at', at(POSTS - 100)] } }),
  'page of a view': page({ user: 7 }, { at: -1 }, {}, 'live'),
  'newest of a view': page({}, { at: -1 }, {}, 'live'),
  'distinct of an index': async db => (await db.collection('posts').distinct('tenant')).sort(),
  'distinct with a prefix': async db => (await db.collection('posts').distinct('state', { tenant: 3 })).sort(),
  'distinct by $group': aggregate('posts', { $group: { _id: '$tenant' } }, { $sort: { _id: 1 } }),
  'latest of each user':
    aggregate('posts', { $sort: { user: 1, at: -1 } }, { $group: { _id: '$user', last: { $first: '$slug' } } }, { $sort: { _id: 1 } }, { $limit: 5 }),
  '$sample of 10': aggregate('posts', { $sample: { size: 10 } }, { $count: 'n' }),
  '$match after $lookup': aggregate('posts', author, { $unwind: '$author' }, { $match: { user: 7 } }, { $count: 'n' }),
  '$sort and $limit after $lookup': aggregate('posts', author, { $sort: { at: -1 } }, { $limit: 20 }, { $project: { author: 1 } }),
  '$match after a renaming': aggregate('posts', { $project: { owner: '$user' } }, { $match: { owner: 7 } }, { $count: 'n' }),
  '$lookup with let, newest 3':
    aggregate('users', { $match: { _id: { $lt: 200 } } }, { $lookup: { from: 'posts', let: { u: '$_id' },
      pipeline: [{ $match: { $expr: { $eq: ['$user', '$$u'] } } }, { $sort: { at: -1 } }, { $limit: 3 }], as: 'found' } }, total),
  '$lookup of an array': aggregate('users', { $lookup: { from: 'posts', localField: 'pinned', foreignField: '_id', as: 'found' } }, total),
  '$lookup without an index':
    aggregate('posts', { $match: { tenant: 3 } }, { $lookup: { from: 'users', localField: 'user', foreignField: 'number', as: 'found' } }, total),
  '$graphLookup':
    aggregate('posts', { $match: { _id: 30 } }, { $graphLookup: { from: 'posts', startWith: '$_id', connectFromField: '_id', connectToField: 'parent', as: 'found' } }, total),
  'page and total by $facet':
    aggregate('posts', { $match: { state: 'open' } }, { $facet: { page: [{ $sort: { at: -1 } }, { $skip: 40 }, { $limit: 20 }], total: [{ $count: 'n' }] } }),
  '$match after $unionWith': aggregate('posts', { $unionWith: 'posts' }, { $match: { user: 7 } }, { $count: 'n' }),
  'by day in a time zone':
    aggregate('posts', { $group: { _id: { $dateToString: { date: '$at', format: '%Y-%m-%d', timezone: 'Europe/Berlin' } }, n: { $sum: 1 } } }, { $sort: { _id: 1 } }),
  'sum of decimals': aggregate('posts', { $group: { _id: null, n: { $sum: { $multiply: [{ $toDecimal: '$score' }, { $toDecimal: '1.19' }] } } } }),
  'time series: hourly sum of a host':
    aggregate('metrics', { $match: { 'host.id': 7 } }, { $group: { _id: { $dateTrunc: { date: '$at', unit: 'hour' } }, n: { $sum: '$load' } } }, { $sort: { _id: 1 } }),
  'time series: maximum of each host': aggregate('metrics', { $group: { _id: '$host.id', n: { $max: '$load' } } }, { $sort: { _id: 1 } }),
  'newest oplog entry': async db => !!await db.client.db('local').collection('oplog.rs').findOne({}, { sort: { $natural: -1 }, projection: { ts: 1 } }),
  'collStats and dbStats': async db => (await db.command({ collStats: 'posts' })).count + (await db.stats()).ok,
  '320 finds among several indexes': db => repeat(320, 16, i => page({ tenant: i % 20, state: 'open', tags: 't' + i % 50, at: { $gt: at(1000) } }, { at: -1 })(db)),
  '320 majority reads in a row': db => repeat(320, 1, i => db.collection('users').findOne({ _id: i }, { readConcern: { level: 'majority' } })),
  '320 polls of an empty queue': db => repeat(320, 1, () => db.collection('users').findOneAndUpdate({ _id: -1 }, { $set: { taken: true } })),
  '320 inserts with w: 1 in a row': db => repeat(320, 1, i => db.collection('events').insertOne({ i }, { writeConcern: { w: 1 } })),
  '320 inserts into a capped log': db => repeat(320, 16, i => db.collection('log').insertOne({ i })),
  'transaction of 200 inserts and finds': db => db.client.withSession(s => s.withTransaction(session => repeat(200, 1, async i =>
    db.collection('events').findOne({ _id: (await db.collection('events').insertOne({ i }, { session })).insertedId }, { session })))),
};

/** The requests, with their names for ROWS and for the table. */
export const queries = Object.entries(requests).map(([text, run]) => ({
  id: text.replace(/[$:,]/g, '').replaceAll(' ', '-').toLowerCase(),
  name: text.replace(/\$\w+|\w+Stats/g, '`$&`').replace(/^./, first => first.toUpperCase()),
  run,
}));

/**
 * Runs a request on two databases in turn, and returns the milliseconds of each one's turns. Fails if their results differ.
 * @param {Db[]} dbs In the order of SYSTEMS.
 * @param {typeof queries[number]} query
 */
export async function measureQuery(dbs, { name, run }) {
  const times = dbs.map(() => []), results = [];
  for (let turn = 0; turn < TURNS; turn++) {
    for (const system of turn % 2 ? [1, 0] : [0, 1]) {
      const begin = performance.now(), result = await detectRejection(system === MONGODB, () => run(dbs[system]));
      times[system].push(performance.now() - begin);
      results[system] = JSON.stringify(result);
    }
    if (results[0] !== results[1]) throw new Error(`${name}: the results are ${results.join(' and ')}.`);
  }
  return times;
}
