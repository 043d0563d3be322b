// The table of the shape `operators`: a pipeline for each stage, accumulator, window function and array operator, and for each kind of input.
// Every pipeline leaves its result in the field `r`. operators.test.mjs checks that the table is complete.
import { range } from './data.mjs';

/**
 * @typedef {object} Input The values from which a row builds its pipeline.
 * @property {number} n The size that grows.
 * @property {string} from The name of the collection.
 * @property {any} big An expression for the large value: the wide document, the long array or the constant.
 * @property {any} number An expression for a number, which is computed from the long array or the constant if there is one.
 * @property {any} array An expression for an array of numbers.
 * @property {number} count A parameter such as `n` of `$firstN`, or the length of a window.
 *
 * @typedef {object} Row
 * @property {string} id The name for ROWS.
 * @property {string} family
 * @property {string} operator
 * @property {string} kind
 * @property {keyof typeof collections} collection
 * @property {(input: Input) => object[]} pipeline
 */

const mix = i => i * 2654435761 % 2 ** 32 >>> 8;
const numbers = (n, seed = 0) => range(n, i => mix(seed + i) % (2 * n));
const fields = (n, make) => Object.fromEntries(range(n, i => [`f${i}`, make(i)]));
const common = (i, length) => ({
  g: i % 10, t: 2 * i, v: mix(i) % 1000, gap: i % 3 ? null : i, at: [i / 100, 0], object: { [`k${i % 7}`]: i },
  a: numbers(length, i), b: numbers(length, i + length / 2), pairs: range(length / 2, j => ({ k: `k${j}`, v: mix(i + j) % 1000 })),
});

/** The collections. Each exists in two sizes, and the job of every row grows at most in proportion to the size. */
export const collections = {
  wide: {
    sizes: [40, 400],
    documents: n => range(300, i => ({ _id: i, ...fields(n, j => j % 2 ? i + j : `value ${j} of ${i}`), ...common(i, 4) })),
    input: () => ({ big: '$$ROOT', number: '$v', array: '$a', count: 3 }),
  },
  long: {
    sizes: [160, 1600],
    documents: n => range(50, i => ({ _id: i, ...common(i, n) })),
    input: () => ({ big: '$a', number: { $last: '$a' }, array: '$a', count: 3 }),
  },
  // The constants grow with the number of documents, so a search from the start for each document shows as a growth of 100.
  constant: {
    sizes: [300, 3000],
    documents: n => range(n, i => ({ _id: i, ...common(i, 4) })),
    input: n => ({ big: '$v', number: { $arrayElemAt: [numbers(n), '$_id'] }, array: numbers(n), count: n / 20 }),
  },
};

const result = r => ({ $set: { r } });
const join = (from, rest) => [{ $lookup: { from, as: 'r', ...rest } }, result({ $size: '$r' })];

// In each table, the first word of a key is the operator. Further words name a variant.

/** @type {Record<string, (input: Input) => object[]>} */
const stages = {
  $addFields: ({ number }) => [{ $addFields: { r: number } }],
  $bucket: ({ count, number }) => [{ $bucket: { groupBy: '$t', boundaries: range(count + 5, i => 40 * i), default: -1, output: { r: { $sum: number } } } }],
  $bucketAuto: ({ count, number }) => [{ $bucketAuto: { groupBy: '$t', buckets: count, output: { r: { $sum: number } } } }],
  $count: () => [{ $count: 'r' }],
  $densify: () => [{ $densify: { field: 't', range: { step: 1, bounds: 'full' } } }, result('$t')],
  $documents: ({ n }) => [{ $limit: 1 }, { $unionWith: { pipeline: [{ $documents: range(n, r => ({ r })) }] } }],
  $facet: ({ number }) => [{ $facet: { r: [{ $group: { _id: null, n: { $sum: number } } }], page: [{ $skip: 10 }, { $limit: 5 }], total: [{ $count: 'n' }] } }],
  $fill: () => [{ $fill: { sortBy: { t: 1 }, output: { gap: { method: 'locf' } } } }, result('$gap')],
  $geoNear: () => [{ $geoNear: { near: [0, 0], distanceField: 'r' } }],
  $graphLookup: ({ from }) => [{ $graphLookup: { from, startWith: '$g', connectFromField: 't', connectToField: '_id', maxDepth: 1, as: 'r' } }, result({ $size: '$r' })],
  $group: ({ number }) => [{ $group: { _id: '$g', r: { $sum: number } } }],
  '$group large key': ({ big }) => [{ $group: { _id: big, r: { $sum: 1 } } }],
  $limit: ({ count }) => [{ $limit: 10 * count }, result('$v')],
  $lookup: ({ from }) => join(from, { localField: 'g', foreignField: '_id' }),
  '$lookup array': ({ from }) => join(from, { localField: 'a', foreignField: '_id' }),
  '$lookup let': ({ from }) => [{ $limit: 50 }, ...join(from, { let: { g: '$g' }, pipeline: [{ $match: { $expr: { $eq: ['$_id', '$$g'] } } }] })],
  '$lookup prefix': ({ from }) => [{ $limit: 30 }, ...join(from, { let: { v: '$v' }, pipeline: [{ $group: { _id: '$g', v: { $avg: '$v' } } }, { $match: { $expr: { $gt: ['$v', '$$v'] } } }] })],
  '$lookup uncorrelated': ({ from }) => join(from, { pipeline: [{ $sort: { t: -1 } }, { $limit: 3 }] }),
  $match: ({ n }) => [{ $match: { a: { $nin: range(n, i => -1 - i) } } }, result('$v')],
  '$match expr': ({ array }) => [{ $match: { $expr: { $in: ['$g', array] } } }, result('$v')],
  $merge: ({ from }) => [{ $limit: 300 }, result('$v'), { $merge: `${from}_merged` }],
  $out: ({ from }) => [result('$v'), { $out: `${from}_out` }],
  $project: ({ number }) => [{ $project: { a: 1, 'pairs.v': 1, r: number } }],
  '$project many': ({ n }) => [{ $project: { ...fields(n / 2, () => 1), r: '$v' } }],
  $redact: () => [{ $redact: { $cond: [{ $gt: ['$v', 900] }, '$$PRUNE', '$$DESCEND'] } }, result({ $size: '$pairs' })],
  $replaceRoot: ({ big, number }) => [{ $replaceRoot: { newRoot: { big, r: number } } }],
  $replaceWith: ({ number }) => [{ $replaceWith: { $mergeObjects: ['$$ROOT', { r: number }] } }],
  $sample: ({ count }) => [{ $sample: { size: 10 * count } }, result({ $type: '$v' }), { $unset: '_id' }],
  $set: ({ number }) => [{ $set: { x: number } }, { $set: { y: { $add: ['$x', 1] } } }, { $set: { 'object.z': '$y' } }, result('$object.z')],
  '$set array': ({ array }) => [{ $set: { list: array } }, result({ $arrayElemAt: ['$list', '$g'] })],
  $setWindowFields: ({ number }) => [{ $setWindowFields: { partitionBy: '$g', sortBy: { t: 1 }, output: { r: { $sum: number } } } }],
  $skip: ({ count }) => [{ $skip: count }, result('$v')],
  $sort: () => [{ $sort: { v: 1, _id: 1 } }, { $skip: 10 }, result('$v')],
  '$sort array': () => [{ $sort: { a: -1, _id: 1 } }, { $skip: 10 }, result('$v')],
  '$sort limit': ({ count, number }) => [result(number), { $sort: { r: 1, _id: 1 } }, { $limit: count }],
  $sortByCount: ({ number }) => [{ $sortByCount: number }, result('$count')],
  $unionWith: ({ from }) => [{ $unionWith: from }, result('$v')],
  $unset: ({ count }) => [{ $unset: ['pairs.k', ...range(count, i => `f${i}`)] }, result({ $first: '$pairs' })],
  $unwind: () => [{ $unwind: '$pairs' }, result('$pairs.v')],
  '$unwind beside array': () => [{ $match: { g: 0 } }, { $unwind: { path: '$a', includeArrayIndex: 'i' } }, result({ $arrayElemAt: ['$b', '$i'] })],
};

const each = (names, make) => Object.fromEntries(names.split(' ').map(name => [name, make]));
const sortBy = { v: 1, _id: 1 }, method = 'approximate';

/** @type {Record<string, (input: Input) => any>} The arguments of the accumulators that are also window functions. */
const shared = {
  ...each('$avg $stdDevPop $stdDevSamp $sum', ({ number }) => number),
  ...each('$addToSet $first $last $max $min $push', ({ big }) => big),
  ...each('$firstN $lastN $maxN $minN', ({ big, count }) => ({ input: big, n: count })),
  ...each('$bottom $top', ({ big }) => ({ output: big, sortBy })),
  ...each('$bottomN $topN', ({ big, count }) => ({ output: big, sortBy, n: count })),
  $count: () => ({}),
  $median: ({ number }) => ({ input: number, method }),
  $percentile: ({ number }) => ({ input: number, p: [0.1, 0.9], method }),
};

const add = 'function (a, b) { return a + b; }';

/** @type {Record<string, (input: Input) => any>} */
const accumulators = {
  ...shared,
  $accumulator: ({ number }) => ({ init: 'function () { return 0; }', accumulate: add, accumulateArgs: [number], merge: add, lang: 'js' }),
  $mergeObjects: () => '$$ROOT',
};

/** @type {Record<string, (input: Input) => any>} */
const movingFunctions = {
  ...shared,
  ...each('$covariancePop $covarianceSamp', ({ number }) => [number, '$t']),
  ...each('$derivative $integral', ({ number }) => ({ input: number })),
  // The results of these functions have a fixed length, because their job would otherwise grow with both the documents and the window.
  ...each('$firstN $lastN $maxN $minN', ({ big }) => ({ input: big, n: 3 })),
  ...each('$bottomN $topN', ({ big }) => ({ output: big, sortBy, n: 3 })),
  $addToSet: ({ big, count }) => count > 3 ? '$g' : big,
};

/** @type {Record<string, (input: Input) => any>} The window functions that take no window. */
const positionalFunctions = {
  ...each('$denseRank $documentNumber $rank', () => ({})),
  ...each('$linearFill $locf', () => '$gap'),
  $expMovingAvg: ({ number, count }) => ({ input: number, N: count }),
  $shift: ({ big, count }) => ({ output: big, by: count }),
};

/** @type {Record<string, (array: any, x: any) => any>} Operators that read a small part of `array`. The number `x` differs between evaluations. */
const probes = {
  ...each('$first $isArray $last $size', array => [array]),
  ...each('$arrayElemAt $indexOfArray', (array, x) => [array, x]),
  ...each('$firstN $lastN', (array, x) => ({ input: array, n: { $add: [1, { $mod: [x, 3] }] } })),
  ...each('$setDifference $setEquals $setIntersection $setIsSubset', (array, x) => [[x, 1], array]),
  '$arrayElemAt from end': (array, x) => [array, { $subtract: [-1, x] }],
  $in: (array, x) => [x, array],
  $slice: (array, x) => [array, x, 3],
};

/** @type {Record<string, (array: any) => any>} Operators that read all of their arguments. */
const traversals = {
  ...each('$allElementsTrue $anyElementTrue $avg $max $min $reverseArray $stdDevPop $stdDevSamp $sum', array => [array]),
  ...each('$concatArrays $setUnion', array => [array, '$b']),
  ...Object.fromEntries(['$setDifference', '$setEquals', '$setIntersection', '$setIsSubset'].map(name => [`${name} both`, array => [array, '$b']])),
  ...each('$maxN $minN', array => ({ input: array, n: { $add: ['$g', 1] } })),
  $arrayToObject: () => '$pairs',
  $filter: array => ({ input: array, cond: { $gt: ['$$this', '$v'] } }),
  '$filter documents': () => ({ input: '$pairs', cond: { $eq: ['$$this.k', 'k1'] } }),
  $map: array => ({ input: array, in: { $add: ['$$this', '$v'] } }),
  '$map documents': () => ({ input: '$pairs', in: { $mergeObjects: ['$$this', { g: '$g' }] } }),
  $median: array => ({ input: array, method }),
  $mergeObjects: () => '$pairs',
  $objectToArray: () => '$$ROOT',
  $percentile: array => ({ input: array, p: [0.1, 0.9], method }),
  $range: array => ['$g', { $size: [array] }],
  $reduce: array => ({ input: array, initialValue: '$v', in: { $add: ['$$value', '$$this'] } }),
  $sortArray: array => ({ input: array, sortBy: -1 }),
  '$sortArray documents': () => ({ input: '$pairs', sortBy: { v: 1, k: 1 } }),
  '$sum path': () => '$pairs.v',
  $zip: array => ({ inputs: [array, '$b'] }),
};

const fold = (initialValue, body) => ({ input: '$a', initialValue, in: body });

/** Common loops over a long array, in which a step reads or extends another long value. */
const loops = {
  '$map path': { input: '$a', in: { $arrayElemAt: ['$pairs.v', '$$this'] } },
  '$map join': { input: '$a', in: { $arrayElemAt: ['$pairs', { $indexOfArray: ['$pairs.v', '$$this'] }] } },
  '$map share': { input: '$a', in: { $divide: ['$$this', { $sum: '$a' }] } },
  '$reduce append': fold([], { $concatArrays: ['$$value', ['$$this']] }),
  '$reduce distinct': fold([], { $cond: [{ $in: ['$$this', '$$value'] }, '$$value', { $concatArrays: ['$$value', ['$$this']] }] }),
  '$reduce running sum': fold([0], { $concatArrays: ['$$value', [{ $add: [{ $last: '$$value' }, '$$this'] }]] }),
  '$reduce state': fold({ sum: 0, all: [] }, { sum: { $add: ['$$value.sum', '$$this'] }, all: { $concatArrays: ['$$value.all', ['$$value.sum']] } }),
};

/**
 * Returns a row for each entry of a table and each kind of input. The first word of a kind is its collection.
 * @template T
 * @param {string} family
 * @param {Record<string, T>} table
 * @param {string[]} kinds
 * @param {(operator: string, entry: T, input: Input) => object[]} build
 * @returns {Row[]}
 */
const expand = (family, table, kinds, build) => Object.entries(table).flatMap(([key, entry]) => kinds.map(kind => {
  const [operator] = key.split(' '), id = `${family} ${key.slice(1)} ${kind}`.replaceAll(' ', '-');
  return { id, family, operator, kind, collection: kind.split('-')[0], pipeline: input => build(operator, entry, input) };
}));

const ALL = Object.keys(collections), project = r => ({ $project: { r } }), overWindow = r => [{ $setWindowFields: { sortBy: { t: 1 }, output: { r } } }];

// MongoDB reads the whole array at each evaluation of these operators, so their rows would take seconds with all evaluations.
const stride = name => /^\$set|N$/.test(name) ? 20 : 1;

export const operatorRows = [
  ...expand('stage', stages, [...ALL, 'wide-whole', 'long-whole'], (_, make, input) => make(input)),
  ...expand('accumulator', accumulators, ALL, (name, make, input) => [{ $group: { _id: '$g', r: { [name]: make(input) } } }]),
  ...expand('window', movingFunctions, ALL, (name, make, input) => overWindow({ [name]: make(input), window: { documents: [name === '$push' ? -3 : -input.count, 0] } })),
  ...expand('window', positionalFunctions, ALL, (name, make, input) => overWindow({ [name]: make(input) })),
  ...expand('array', probes, ['wide', 'long'], (name, make) => [project({ [name]: make('$a', '$_id') })]),
  ...expand('array', probes, ['constant'], (name, make, { array, n }) => [{ $limit: n / stride(name) }, project({ [name]: make(array, '$_id') })]),
  ...expand('array', probes, ['long-loop'], (name, make, { n }) =>
    [{ $limit: 2 }, project({ $map: { input: { $range: [0, n, stride(name)] }, in: { [name]: make('$a', '$$this') } } })]),
  ...expand('array', traversals, ALL, (name, make, { array }) => [{ $limit: Array.isArray(array) ? 30 : 300 }, project({ [name]: make(array) })]),
  ...expand('array', loops, ['long-loop'], (name, argument) => [{ $limit: 1 }, project({ [name]: argument })]),
].sort((a, b) => a.id.localeCompare(b.id, 'en'));

/** For each family, the reasons why some operators have no row, and those operators. */
export const exemptions = {
  stage: {
    'They report the state of the server, and read no documents.': `$collStats $currentOp $indexStats $listClusterCatalog $listLocalSessions
      $listSampledQueries $listSessions $planCacheStats $queryStats $shardedDataDistribution`,
    'They wait for writes. The shape `pauses` measures a change event.': '$changeStream $changeStreamSplitLargeEvent',
  },
  array: {
    'They take numbers.': `$abs $acos $acosh $add $asin $asinh $atan $atan2 $atanh $bitAnd $bitNot $bitOr $bitXor $ceil $cos $cosh $degreesToRadians $divide
      $exp $floor $ln $log $log10 $mod $multiply $pow $radiansToDegrees $round $sin $sinh $sqrt $subtract $tan $tanh $trunc`,
    'They take strings.': `$binarySize $concat $indexOfBytes $indexOfCP $ltrim $regexFind $regexFindAll $regexMatch $replaceAll $replaceOne $rtrim $split
      $strLenBytes $strLenCP $strcasecmp $substr $substrBytes $substrCP $toLower $toUpper $trim`,
    'They take or make dates and timestamps.': `$dateAdd $dateDiff $dateFromParts $dateFromString $dateSubtract $dateToParts $dateToString $dateTrunc $dayOfMonth
      $dayOfWeek $dayOfYear $hour $isoDayOfWeek $isoWeek $isoWeekYear $millisecond $minute $month $second $tsIncrement $tsSecond $week $year`,
    'They take a document.': '$bsonSize $getField $setField $unsetField',
    'They compare, convert or select whole values of any type.': `$and $cmp $cond $convert $eq $expr $gt $gte $ifNull $isNumber $let $lt $lte $ne $not $or $switch
      $toBool $toDate $toDecimal $toDouble $toHashedIndexKey $toInt $toLong $toObjectId $toString $toUUID $type`,
    'They evaluate no argument.': '$const $literal $meta $rand',
    'Its script determines its time.': '$function',
  },
};
