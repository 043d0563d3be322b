// The recipes of a textbook on aggregation.
import { Decimal128 } from 'mongodb';
import { DAY, LARGE, aggregate, at, byId, day, fields, group, hash, part, range, skewed, text, top, weigh, word, writes } from './parts.mjs';

const PRODUCTS = part(100),
  sale = i => ({
    _id: i,
    customer: `${word(skewed(i, 1, LARGE / 10))}@mail.example`,
    date: at((i / LARGE) * 730 * DAY),
    product: hash(i, 2) % PRODUCTS,
    colour: 'colour ' + (i % 3),
    value: Decimal128.fromString(((hash(i, 3) % 50000) / 100).toFixed(2)),
    raw: {
      date: at(i * 61000)
        .toISOString()
        .slice(0, 19),
      count: '' + (i % 9),
      paid: i % 4 ? 'true' : 'false',
    },
    card: '' + (4e15 + hash(i, 4)),
    items: range(1 + (i % 4), j => ({ sku: 'sku' + (hash(i, 5 + j) % 900), price: hash(i, 9 + j) % 400 })),
  });
const device = i => ({
  _id: i,
  before: fields(12, 'option', j => hash(i, j) % 3),
  after: fields(12, 'option', j => hash(i, j + (i % 2) * (j % 5 === 0)) % 3),
  delays: range(40, j => hash(i, j) % 500),
  probes: range(12, j => ({ room: 'room' + (j % 4), heat: hash(i, j) % 30 })),
});
const sales = (...stages) => aggregate('sales', ...stages),
  year = { $match: { date: { $gte: day(0), $lt: day(365) } } },
  month = { $match: { date: { $gte: day(100), $lt: day(130) } } },
  devices = (...stages) => aggregate('devices', ...stages, weigh);
const stored = (name, ...stages) =>
  writes(async db => {
    await db.collection(name).drop();
    await sales(...stages)(db);
    return aggregate(name, weigh)(db);
  });

export const recipes = {
  collections: {
    sales: { n: LARGE, make: sale, indexes: [{ date: -1 }, { product: 1, colour: 1 }], key: '_id' },
    devices: { n: part(10), make: device, key: '_id' },
    products: {
      n: PRODUCTS * 3,
      make: i => ({ _id: i, product: Math.floor(i / 3), colour: 'colour ' + (i % 3), name: text(i, 3), category: 'category ' + (i % 12) }),
      indexes: [{ product: 1 }],
    },
    people: {
      n: part(100),
      make: i => ({ _id: i, name: 'person' + i, followers: range(i % 4, j => 'person' + ((i & ~63) + (hash(i, j) % 64))) }),
      indexes: [{ name: 1 }],
    },
    power: {
      n: part(2),
      make: i => ({
        _id: i,
        building: i % 5,
        unit: i % 50,
        time: at(Math.floor(i / 50) * 30000),
        watts: hash(i) % 12,
        state: hash(i % 50, Math.floor(i / 1000)) % 2 ? 'on' : 'off',
      }),
      indexes: [{ unit: 1, time: 1 }],
      key: 'unit',
    },
  },
  requests: {
    'history of each customer': sales(
      year,
      { $sort: { date: 1 } },
      group('$customer', { first: { $first: '$date' }, total: { $sum: '$value' }, sales: { $push: { date: '$date', value: '$value' } } }),
      { $sort: { first: 1 } },
      { $set: { customer: '$_id' } },
      { $unset: '_id' },
      weigh,
    ),
    'join by two fields': aggregate(
      'products',
      { $match: { category: 'category 1' } },
      {
        $lookup: {
          from: 'sales',
          let: { p: '$product', c: '$colour' },
          as: 'sales',
          pipeline: [
            { $match: { $expr: { $and: [{ $eq: ['$product', '$$p'] }, { $eq: ['$colour', '$$c'] }] } } },
            year,
            { $unset: ['_id', 'product', 'colour'] },
          ],
        },
      },
      { $match: { sales: { $ne: [] } } },
      weigh,
    ),
    'convert types into a collection': stored(
      'typed',
      month,
      { $set: { raw: { date: { $toDate: '$raw.date' }, count: { $toInt: '$raw.count' }, paid: { $eq: [{ $toLower: '$raw.paid' }, 'true'] } } } },
      { $merge: 'typed' },
    ),
    'parse dates': sales(
      group({
        $month: {
          $dateFromString: {
            dateString: {
              $concat: [{ $substrCP: ['$raw.date', 8, 2] }, '.', { $substrCP: ['$raw.date', 5, 2] }, '.', { $substrCP: ['$raw.date', 0, 4] }],
            },
            format: '%d.%m.%Y',
          },
        },
      }),
      byId,
    ),
    'facets by $bucketAuto': sales(year, {
      $facet: {
        value: [
          { $bucketAuto: { groupBy: '$value', buckets: 4, output: { n: { $sum: 1 }, colours: { $addToSet: '$colour' } } } },
          { $set: { colours: { $size: '$colours' } } },
        ],
        product: [{ $bucketAuto: { groupBy: '$product', buckets: 5 } }],
      },
    }),
    'reach of each person': aggregate(
      'people',
      {
        $graphLookup: {
          from: 'people',
          startWith: '$followers',
          connectFromField: 'followers',
          connectToField: 'name',
          depthField: 'depth',
          as: 'reach',
        },
      },
      { $project: { n: { $size: '$reach' } } },
      ...top('n'),
    ),
    'mask fields': sales(
      {
        $set: {
          card: { $concat: ['************', { $substrCP: ['$card', 12, 4] }] },
          customer: { $regexFind: { input: '$customer', regex: /@.*/ } },
          value: { $add: ['$value', { $multiply: ['$value', 0.1] }] },
          date: { $add: ['$date', { $multiply: ['$product', 1000] }] },
          raw: { $cond: [{ $eq: ['$raw.paid', 'true'] }, '$raw', '$$REMOVE'] },
        },
      },
      weigh,
    ),
    'energy by $integral': aggregate(
      'power',
      {
        $setWindowFields: {
          partitionBy: '$unit',
          sortBy: { time: 1 },
          output: { used: { $integral: { input: '$watts', unit: 'hour' }, window: { range: [-1, 'current'], unit: 'hour' } } },
        },
      },
      { $sort: { unit: 1, time: 1 } },
      group({ unit: '$unit', hour: { $dateTrunc: { date: '$time', unit: 'hour' } } }, { building: { $last: '$building' }, used: { $last: '$used' } }),
      group('$building', { used: { $sum: '$used' } }),
      byId,
    ),
    'percentiles of an array': devices(
      { $set: { sorted: { $sortArray: { input: '$delays', sortBy: 1 } } } },
      { $set: { median: { $arrayElemAt: ['$sorted', 20] }, slow: { $slice: ['$sorted', -3] }, mean: { $avg: '$delays' } } },
      { $unset: 'sorted' },
    ),
    'compare two documents': devices({
      $project: { changed: { $arrayToObject: { $setDifference: [{ $objectToArray: '$after' }, { $objectToArray: '$before' }] } } },
    }),
  },
};
