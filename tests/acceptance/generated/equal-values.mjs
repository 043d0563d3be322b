// Values that are equal although their bytes differ, and the pipelines whose shortcuts hash, cache or sort values.
import { Decimal128, Double, Long } from 'mongodb';
import { times } from './rounds.mjs';

export const ANY_CASE = { locale: 'en', strength: 2 };

function drawValue(r) {
  const n = r.below(3), letter = r.pick([...'aAbBcC']);
  const scalar = r.pick([n, new Double(n), Long.fromInt(n), new Decimal128(`${n}.0`), letter, letter, letter, null]);
  return r.pick([scalar, scalar, scalar, scalar, [scalar], { x: scalar }]);
}

/** Returns documents whose `list` is long enough for a hash table. Some of them lack `v` or `w`. */
export const drawValueDocuments = r => times(24, _id => ({ _id, ...r.chance(0.9) && { v: drawValue(r) }, ...r.chance(0.9) && { w: drawValue(r) },
  list: times(20, () => drawValue(r)) }));

/** Replaces each value by one representative of the values that equal it under ANY_CASE. */
export function canonical(value) {
  if (typeof value === 'string') return value.toLowerCase();
  if (value?._bsontype) return Number(value.toString());
  if (Array.isArray(value)) return value.map(canonical);
  return value && typeof value === 'object' ? Object.fromEntries(Object.entries(value).map(([name, each]) => [name, canonical(each)])) : value;
}

const sorted = input => ({ $sortArray: { input, sortBy: 1 } });
const ACCUMULATORS = { set: { $addToSet: '$w' }, min: { $min: '$w' }, max: { $max: '$w' }, minN: { $minN: { input: '$w', n: 4 } },
  maxN: { $maxN: { input: '$w', n: 9 } }, top: { $topN: { output: '$_id', sortBy: { w: 1, _id: 1 }, n: 9 } },
  bottom: { $bottomN: { output: '$_id', sortBy: { w: 1, _id: 1 }, n: 5 } } };
const SORT_SET = { $set: { set: sorted('$set') } }, FOUND = { $project: { found: sorted('$found._id') } };

const searches = (list, value) => [{ $in: [value, list] }, { $indexOfArray: [list, value] }, { $indexOfArray: [list, value, 5, 15] },
  { $setIsSubset: [[value], list] }, { $setIntersection: [list, [value]] }, { $size: { $setDifference: [list, [value]] } },
  { $setEquals: [list, { $concatArrays: [list, [value]] }] }];

/** Returns pipelines on the collection `from`. `list` is an array of values. */
export function comparingPipelines(from, list) {
  const prefixes = [{ $limit: 99 }, { $group: { _id: '$w', w: { $max: '$w' } } }, [{ $sort: { w: -1, _id: 1 } }, { $limit: 9 }]];
  const conditions = [{ $eq: ['$w', '$$v'] }, { $in: ['$w', '$$list'] }, { $lt: ['$$v', '$w'] }];
  const windows = documents => Object.fromEntries(Object.entries(ACCUMULATORS).map(([name, call]) => [name, { ...call, window: { documents } }]));
  return [
    ...prefixes.flatMap(prefix => conditions.map($expr =>
      [{ $lookup: { from, let: { v: '$v', list: '$list' }, pipeline: [prefix, { $match: { $expr } }].flat(), as: 'found' } }, FOUND])),
    [{ $lookup: { from, localField: 'v', foreignField: 'w', as: 'found' } }, FOUND],
    [{ $graphLookup: { from, startWith: '$v', connectFromField: 'v', connectToField: 'w', maxDepth: 1, as: 'found' } }, FOUND],
    ...[null, '$v', { v: '$v' }].map(_id => [{ $group: { _id, n: { $sum: '$_id' }, ...ACCUMULATORS } }, SORT_SET]),
    [{ $sort: { w: 1, _id: 1 } }, { $group: { _id: '$v', first: { $first: '$_id' } } }],
    [{ $unwind: '$list' }, { $bucket: { groupBy: '$list', boundaries: ['a', 'b', 'c', 'd'], default: 0 } }],
    [{ $unwind: '$list' }, { $bucket: { groupBy: '$list', boundaries: [-1, 0, 1, 2], default: 'other' } }],
    [{ $set: { x: '$v' } }, { $sort: { x: -1, _id: 1 } }, { $limit: 9 }],
    [{ $match: { $or: [{ v: { $gte: 'b', $lt: 'c' } }, { w: { $in: [1, 'a', null] } }, { 'v.x': 'a' }] } }, { $project: { _id: 1 } }],
    ...[[-2, 1], [-12, 3]].map(range => [{ $setWindowFields: { sortBy: { _id: 1 }, output: windows(range) } }, SORT_SET, { $unset: 'list' }]),
    [{ $project: { x: searches(list, '$v') } }],
    [{ $limit: 99 }, { $match: { _id: { $lt: 4 } } }, { $project: { x: { $map: { input: list, in: searches('$list', '$$this') } } } }],
    [{ $project: { x: [sorted('$list'), sorted({ $setUnion: '$list' }), ...['$minN', '$maxN'].map(name => ({ [name]: { input: '$list', n: 8 } }))] } }],
  ];
}
