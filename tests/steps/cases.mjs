// The cases for each name in the feature table, and for each keyword of $jsonSchema.
//
// A case is { command, fails?, validator?, index?, router?, settings? }. `fails` lists the codes of limits that the command may reach.
// The collection `fresh` is created with the `validator` or the `index`. A case with `router` is sent to a router, which first gets the
// `settings` of shardletConfigure and keeps them for the later cases.
import { BSONRegExp, Code } from 'mongodb';
import { FULL, HALF, binary, decimal, fields, halfIntegers, integers, lazy, list, nested, polygon, text, wide, words } from './operands.mjs';

const MEMORY = 146, TOO_LARGE = 10334, UPDATE_TOO_LARGE = 17419, INVALID = 121, BUFFER = 13548, BAD_VALUE = 2;
const collation = { locale: 'fr', strength: 2 };
const each = (names, make) => Object.fromEntries(names.split(' ').map(name => [name, make(name)]));
const sequence = (length, first = 0) => Array.from({ length }, (_, i) => first + i);
const onRouter = one => ({ ...one, router: true });

// The optimizer cannot move this stage, and it keeps large results out of the reply.
const discard = { $match: { $expr: { $lt: [{ $rand: {} }, 0] } } };
const aggregate = (from, pipeline, options, fails) => ({ command: { aggregate: from, pipeline: [...pipeline, discard], cursor: {}, ...options }, fails });

// --- expressions ---

const once = (from, e, options, fails) => aggregate(from, [{ $project: { v: { $type: [e] } } }], options, fails);
const thousand = e => ({ $size: { $map: { input: { $range: [0, 1000] }, in: e } } });
/** Makes the fields of the document appear random, so that a loop must evaluate `e` in every round. */
const varying = e => ({ $let: { vars: { CURRENT: { $cond: [{ $rand: {} }, '$$ROOT', '$$ROOT'] } }, in: e } });
/** Evaluates an expression whose operands are cheap for it again and again. */
const repeated = (from, e) => ({ ...once(from, thousand(thousand(thousand(varying({ $type: [e] }))))), brief: true });
const many = (name, argument, from, fails) => once(from, { [name]: list(argument, FULL / 4) }, {}, fails);
const zone = { timezone: 'America/New_York' }, units = { unit: 'month', ...zone };
const script = body => ({ body: new Code(body), lang: 'js' });

const expressions = {
  ...each('$abs $ceil $floor $sqrt $ln $log10 $sin $cos $tan $atan $asinh $acosh $tanh $degreesToRadians $radiansToDegrees $round $trunc $isNumber $toString $toBool',
    name => [repeated('small', { [name]: '$h' })]),
  ...each('$acos $asin $atanh $exp $sinh $cosh', name => [repeated('small', { [name]: '$d' })]),
  ...each('$atan2 $divide $log $mod $pow $subtract', name => [repeated('small', { [name]: ['$h', '$d'] })]),
  ...each('$add $multiply', name => [many(name, '$d', 'small')]),
  ...each('$bitAnd $bitOr $bitXor', name => [many(name, '$n', 'small')]),
  $bitNot: [repeated('small', { $bitNot: '$n' })],
  $rand: [repeated('small', { $rand: {} })],
  ...each('$tsSecond $tsIncrement', name => [repeated('small', { [name]: '$ts' })]),
  ...each('$year $month $dayOfMonth $dayOfWeek $dayOfYear $hour $minute $second $millisecond $week $isoWeek $isoWeekYear $isoDayOfWeek $dateToParts',
    name => [repeated('small', { [name]: { date: '$t', ...zone } })]),
  ...each('$dateAdd $dateSubtract', name => [repeated('small', { [name]: { startDate: '$t', amount: 1e6, ...units } })]),
  $dateDiff: [repeated('small', { $dateDiff: { startDate: new Date(0), endDate: '$t', ...units } })],
  $dateTrunc: [repeated('small', { $dateTrunc: { date: '$t', ...units } })],
  $dateFromParts: [repeated('small', { $dateFromParts: { year: 9999, month: '$n', ...zone } })],
  $dateToString: [once('format', { $dateToString: { date: '$t', format: '$a' } })],
  $dateFromString: [repeated('digits', { $dateFromString: { dateString: '$a', format: '$a', onError: 0 } })],
  ...each('$toInt $toLong $toDouble $toDecimal', name => [{ ...repeated('digits', { [name]: '$a' }), fails: [241] }]),
  ...each('$toDate $toObjectId $toUUID', name => [once('digits', { [name]: '$a' }, {}, [241])]),
  $convert: [once('digits', list({ $convert: { input: '$a', to: 'binData', format: 'base64', onError: 0 } }, 1e6), {}, [MEMORY]),
    once('digits', { $and: list({ $not: { $convert: { input: '$a', to: 'int' } } }, 1e6) })],

  ...each('$eq $ne $gt $gte $lt $lte $cmp', name => [repeated('pair', { [name]: ['$a', '$b'] })]),
  $and: [many('$and', '$d', 'small')],
  $or: [many('$or', '$a.f#######', 'wide')],
  $ifNull: [many('$ifNull', '$a.x', 'wide')],
  ...each('$not $isArray $type $size $first $last $allElementsTrue $anyElementTrue $toHashedIndexKey', name => [repeated('integers', { [name]: name === '$toHashedIndexKey' ? '$a' : ['$a'] })]),
  $cond: [repeated('wide', { $cond: ['$a.x', 1, 2] })],
  $switch: [once('wide', { $switch: { branches: list({ case: '$a.x', then: 1 }, FULL / 4), default: 0 } })],
  ...each('$literal $const', name => [once('small', { [name]: integers })]),
  $expr: [once('small', { $expr: integers }, {}, [MEMORY])],
  $meta: [aggregate('prose', [{ $match: { $text: { $search: 'needle' } } }, { $project: { v: { $meta: 'textScore' } } }]),
    aggregate('multikey', [{ $match: { a: { $in: sequence(20000, 99999) } } }, { $project: { v: { $meta: 'indexKey' } } }])],
  $let: [once('small', { $let: { vars: fields(1, HALF / 2), in: list('$$f0000000', HALF / 2) } }, {}, [MEMORY]),
    once('small', 1, { let: fields('$$NOW', FULL / 4) }, [MEMORY])],
  $map: [once('integers', { $map: { input: '$a', in: { $sin: { $toDecimal: '$$this' } } } })],
  $filter: [once('pair', { $filter: { input: '$a', cond: varying({ $in: [-1, '$b'] }) } })],
  $reduce: [once('integers', { $reduce: { input: '$a', initialValue: [], in: { $concatArrays: [['$$this'], '$$value'] } } })],
  $function: [once('integers', { $function: { ...script('function (a) { return a; }'), args: ['$a'] } }, {}, [139, TOO_LARGE])],

  $arrayElemAt: [repeated('integers', { $arrayElemAt: ['$a', -1] })],
  $slice: [repeated('integers', { $slice: ['$a', -1e6] })],
  $reverseArray: [repeated('integers', { $reverseArray: '$a' })],
  $range: [once('small', { $range: ['$n', 6e6] })],
  $concatArrays: [many('$concatArrays', '$a', 'integers', [MEMORY])],
  $zip: [once('integers', { $zip: { inputs: ['$a', ...Array(20000).fill([])], useLongestLength: true } }, {}, [MEMORY])],
  $in: [once('uneven', { $in: ['$b', '$a'] }, { collation })],
  $indexOfArray: [once('uneven', { $indexOfArray: ['$a', '$b'] }, { collation })],
  $sortArray: [once('documents', { $sortArray: { input: '$a', sortBy: { k: 1, v: 1 } } }, { collation })],
  ...each('$setUnion $setIntersection $setDifference $setEquals $setIsSubset', name => [once('pair', { [name]: ['$a', '$b'] })]),
  ...each('$sum $avg $min $max $stdDevPop $stdDevSamp', name => [once('decimals', { [name]: '$a' })]),
  ...each('$firstN $lastN $minN $maxN', name => [once('integers', { [name]: { input: '$a', n: 2e6 } })]),
  $median: [once('integers', { $median: { input: '$a', method: 'approximate' } })],
  $percentile: [once('small', { $percentile: { input: { $range: ['$n', 8000] }, p: { $literal: list(1) }, method: 'approximate' } })],

  $arrayToObject: [once('documents', { $arrayToObject: '$a' })],
  $objectToArray: [once('wide', { $objectToArray: '$a' })],
  $mergeObjects: [many('$mergeObjects', '$a', 'wide')],
  $getField: [repeated('wide', { $getField: { input: '$a', field: 'x' } })],
  $setField: [repeated('wide', { $setField: { input: '$a', field: 'x', value: 1 } })],
  $unsetField: [repeated('wide', { $unsetField: { input: '$a', field: 'x' } })],
  $bsonSize: [repeated('wide', { $bsonSize: '$a' })],

  ...each('$binarySize $strLenBytes $strLenCP $toLower $toUpper', name => [repeated('text', { [name]: '$a' })]),
  ...each('$substr $substrBytes $substrCP', name => [repeated('text', { [name]: ['$a', HALF, HALF] })]),
  $strcasecmp: [repeated('text', { $strcasecmp: ['$a', '$a'] })],
  $concat: [many('$concat', '$a', 'text', [BUFFER])],
  ...each('$indexOfBytes $indexOfCP', name => [repeated('needle', { [name]: ['$a', '$b'] })]),
  $split: [repeated('needle', { $split: ['$a', '$b'] }), once('text', { $split: ['$a', 'a'] }, {}, [MEMORY])],
  ...each('$trim $ltrim $rtrim', name => [once('needle', { [name]: { input: '$a', chars: '$c' } })]),
  $replaceOne: [repeated('needle', { $replaceOne: { input: '$a', find: '$b', replacement: '' } })],
  $replaceAll: [once('text', { $replaceAll: { input: '$a', find: 'aaa', replacement: 'b' } }), once('needle', { $replaceAll: { input: '$a', find: '', replacement: '$b' } }, {}, [BUFFER])],
  ...each('$regexMatch $regexFind', name => [once('text', { [name]: { input: '$a', regex: '(?=a*+)[bc]' } })]),
  $regexFindAll: [once('text', { $regexFindAll: { input: '$a', regex: '(a)' } }, {}, [51151, MEMORY])],
};

// --- filters ---

const find = (from, filter, options, fails) => ({ command: { find: from, filter, projection: { _id: 1 }, ...options }, fails });
const branches = (from, condition, size = FULL / 8) => find(from, { $or: list(condition, size) }, {}, [MEMORY]);
const point = { type: 'Point', coordinates: [0, 0] };

const filters = {
  $all: [find('pair', { a: { $all: integers } }, {}, [MEMORY])],
  $alwaysFalse: [branches('small', { $alwaysFalse: 1 }, FULL)],
  $alwaysTrue: [find('small', { $and: list({ $alwaysTrue: 1 }) }, {}, [MEMORY])],
  $and: [find('small', { $and: list({ _id: { $ne: '#######' } }, FULL / 4) }, {}, [MEMORY]), onRouter(find('spread', { $and: list({ k: { $ne: '#######' } }, FULL / 4) }, {}, [MEMORY])),
    find('small', fields(null), {}, [MEMORY])],
  $or: [branches('wide', { 'a.g#######': 1 }), find('small', nested(40, inner => ({ $or: [inner, { _id: { $lt: -1 } }] }), { _id: { $in: halfIntegers } }), {}, [MEMORY])],
  $nor: [find('integers', { $nor: list({ a: { $lt: -1 } }) }, {}, [MEMORY])],
  ...each('$bitsAllClear $bitsAllSet $bitsAnyClear $bitsAnySet', name => [find('binary', { a: { [name]: binary(255) } }), find('pair', { a: { [name]: list(40, FULL / 8) } })]),
  $comment: [find('small', { $comment: wide })],
  $elemMatch: [find('documents', { a: { $elemMatch: { $or: list({ k: { $lt: '' } }, FULL / 8) } } }),
    find('documents', {}, { projection: { a: { $elemMatch: { $or: list({ k: { $lt: '' } }, FULL / 8) } } } })],
  ...each('$eq $lt $lte', name => [find('strings', { a: { [name]: text('a') } }, { collation })]),
  ...each('$ne $gt $gte', name => [find('strings', { a: { [name]: text('z') } }, { collation })]),
  $exists: [branches('wide', { 'a.g#######': { $exists: true } })],
  $expr: [find('pair', { $expr: { $in: [true, { $map: { input: '$a', in: varying({ $in: [-1, '$b'] }) } }] } })],
  $in: [find('small', { _id: { $in: integers } }), find('overindexed', { a: { $in: integers } }), onRouter(find('spread', { k: { $in: integers } })), find('strings', { a: { $in: list(new BSONRegExp('x#######'), 1e6) } })],
  $nin: [find('strings', { a: { $nin: list('é#######x') } }, { collation })],
  $mod: [branches('decimals', { a: { $mod: [7, 1] } })],
  $not: [find('integers', { $and: list({ a: { $not: { $lt: -1 } } }, FULL / 8) })],
  $regex: [find('text', { a: { $regex: '(a|aa)+[bc]' } }, {}, [51156]),
    find('text', { a: { $regex: `${'(?=a*+)'.repeat(4000)}[bc]` } }), find('text', { a: { $regex: `[${'\\p{Lu}'.repeat(2000)}\\p{Ll}]*+[bc]` } }, {}, [51156]),
    find('small', { $expr: thousand({ $regexMatch: { input: { $concat: ['a'.repeat(1000), { $type: '$n' }] }, regex: `${'(?=a*+)'.repeat(1000)}[bc]` } }) })],
  $sampleRate: [branches('small', { $sampleRate: 0 })],
  $size: [branches('integers', { a: { $size: 2e6 } })],
  $type: [branches('integers', { a: { $type: 'string' } })],
  $jsonSchema: [find('integers', { $jsonSchema: { properties: { a: { uniqueItems: true } } } })],
  $where: [find('integers', { $where: 'for (;;) {}' }, {}, [139])],
  $text: [find('prose', { $text: { $search: words(1e6) } }), find('prose', { $text: { $search: lazy(() => `needle ${words(9e5, '"')()}`) } }), find('prose', { $text: { $search: words(FULL) } }, {}, [BAD_VALUE]),
    find('prose', { $text: { $search: 'needle' }, $expr: thousand(thousand(thousand({ $strLenCP: '$a' }))) })],
  $geoWithin: [find('places', { a: { $geoWithin: { $geometry: polygon(100000) } } }), find('places', { b: { $geoWithin: { $polygon: list([1, 2], HALF) } } })],
  $geoIntersects: [find('places', { a: { $geoIntersects: { $geometry: polygon(100000) } } })],
  ...each('$near $nearSphere', name => [find('places', { a: { [name]: { $geometry: point } } })]),
};

// --- updates ---

// The validator rejects each new version, so the documents stay as they are and the store's work is left out.
const update = (from, u, statement, options) => ({
  command: { update: from, updates: [{ q: {}, u, ...statement }], ...options }, fails: [INVALID, UPDATE_TOO_LARGE, MEMORY, BUFFER],
});
const onFields = operand => fields(operand, HALF, 'a.f#######');

const updates = {
  ...each('$inc $mul', name => [update('wide', { [name]: onFields(decimal) })]),
  ...each('$min $max $unset', name => [update('wide', { [name]: onFields(1) })]),
  $set: [update('wide', { $set: fields(1, FULL, 'a.f#######') }), update('integers', { $set: { 'a.$[]': text('a') } }),
    update('documents', { $set: fields(1, 1e6, 'a.$[f#######].v') }, { arrayFilters: lazy(() => filtersFor(1e6)) }),
    update('small', [{ $set: wide }]), onRouter(update('spread', { $set: wide }, { q: { x: -1 } }))],
  $setOnInsert: [update('small', { $setOnInsert: fields(1, HALF, 'g#######') }, { q: fields(1, HALF / 2), upsert: true })],
  $currentDate: [update('wide', { $currentDate: onFields(true) })],
  $bit: [update('wide', { $bit: onFields({ xor: 1 }) })],
  $rename: [update('wide', { $rename: fields('a.g#######', HALF, 'a.h#######') })],
  $addToSet: [update('pair', { $addToSet: { a: { $each: integers } } }), update('strings', { $addToSet: { a: text('a', HALF) } }, { collation })],
  $push: [update('documents', { $push: { a: { $each: [], $sort: { k: -1 } } } }, { collation })],
  $pop: [update('integers', { $pop: { a: -1 } })],
  $pull: [update('integers', { $pull: { a: { $in: integers } } }), update('uneven', { $pull: { a: text('a') } }, { collation })],
  $pullAll: [update('integers', { $pullAll: { a: integers } })],
};

/** Returns an array filter for each field of `fields(1, size, 'a.$[f#######].v')`. */
function filtersFor(size) {
  const names = fields(1, size, 'a.$[f#######].v')().bytes.toString('latin1').match(/f\d{7}/g);
  return names.map(name => ({ [`${name}.k`]: name }));
}

// --- stages ---

const stage = (from, one, options, fails = [MEMORY]) => aggregate(from, [one], options, fails);
const unwound = (from, one, options, fails = [MEMORY]) => aggregate(from, [{ $unwind: '$a' }, one], options, fails);
const both = one => [one, onRouter({ ...one, command: { ...one.command, aggregate: 'spread' } })];
// These stages have no operands of any size. The stage after them has.
const initial = (name, spec, from, database) => [{ ...aggregate(from, [{ [name]: spec }, { $match: { x: { $in: list(undefined, FULL / 8) } } }]), database, router: true }];
const join = { from: 'integers', as: 'r' }, longPath = lazy(() => `a.${'x'.repeat(HALF)}`);
const stream = (...last) => [onRouter({ command: { aggregate: 'spread', pipeline: [{ $changeStream: {} }, { $match: { x: { $in: list(undefined, FULL / 8) } } }, ...last], cursor: {} } })];
const writing = (from, pipeline, fails) => ({ command: { aggregate: from, pipeline, cursor: {} }, fails });

const stages = {
  $addFields: both(stage('wide', { $addFields: fields('$a.x', HALF) })),
  $set: [stage('documents', { $set: { a: fields(1, 1e6) } }), stage('deep', { $set: { [Array(90).fill('a').join('.')]: { b: 1 } } })],
  $project: [stage('wide', { $project: fields(1, FULL, 'a.f#######') }), find('documents', {}, { projection: { a: fields(1, HALF) } })],
  $unset: [stage('wide', { $unset: list('a.f#######') })],
  $replaceRoot: [stage('small', { $replaceRoot: { newRoot: fields('$a') } })],
  $replaceWith: [stage('integers', { $replaceWith: fields('$a', 1e6) })],
  $redact: [stage('documents', { $redact: '$$DESCEND' }), stage('deep', { $redact: '$$DESCEND' })],
  $match: both(aggregate('small', [{ $set: { b: 1 } }, { $match: { $or: list({ 'f#######': 1 }, HALF) } }], {}, [MEMORY])),
  $bucket: [stage('small', { $bucket: { groupBy: { $size: { $literal: halfIntegers } }, boundaries: Array.from({ length: 100000 }, (_, i) => i) } })],
  $bucketAuto: [unwound('integers', { $bucketAuto: { groupBy: '$a', buckets: 1e6 } })],
  $count: [unwound('integers', { $count: 'n' })],
  $sortByCount: [unwound('strings', { $sortByCount: '$a' }, { collation })],
  $group: [...both(stage('small', { $group: lazy(() => withId(fields({ $push: '$a' }, HALF))) }, {}, [MEMORY, TOO_LARGE])), stage('strings', { $group: { _id: '$a' } }, { collation })],
  $sort: [stage('uneven', { $sort: { b: 1, a: 1 } }, { collation }), stage('documents', { $sort: lazy(() => ({ [longPath()]: 1 })) }), unwound('integers', { $sort: { a: 1 } }),
    aggregate('pair', [{ $project: { o: [{ a: '$a', b: '$b' }] } }, { $sort: { 'o.a': 1, 'o.b': 1 } }], {}, [BAD_VALUE]),
    aggregate('uneven', [{ $project: { o: [{ b: 'a' }, { b: '$b', a: '$a' }] } }, { $sort: { 'o.b': 1, 'o.a': 1 } }], { collation })],
  $limit: [unwound('integers', { $limit: 2e6 })],
  $skip: [unwound('integers', { $skip: 2e6 })],
  $sample: [unwound('integers', { $sample: { size: 2e6 } })],
  $unwind: [stage('pair', { $unwind: { path: '$a', includeArrayIndex: 'i' } })],
  $documents: [onRouter(stage(1, { $documents: list({ a: '#######' }) }))],
  $facet: both(stage('integers', { $facet: fields([{ $count: 'n' }], FULL / 8) })),
  $densify: [stage('small', { $densify: { field: 'n', partitionByFields: list('f#######', HALF), range: { step: 1, bounds: 'full' } } })],
  $fill: [stage('wide', { $fill: { output: fields({ value: 1 }, HALF, 'a.f#######') } })],
  $setWindowFields: [stage('small', { $setWindowFields: { sortBy: fields(1), output: {} } }, {}, [13103]), stage('small', { $setWindowFields: { output: fields({ $sum: '$n' }, HALF) } })],
  $lookup: [stage('integers', { $lookup: { ...join, localField: 'a', foreignField: 'a' } }), stage('documents', { $lookup: { ...join, localField: longPath, foreignField: 'a' } }),
    stage('small', { $lookup: { ...join, let: fields(1, HALF / 2), pipeline: [{ $project: fields('$$f#######', HALF / 2) }] } })],
  $graphLookup: [stage('integers', { $graphLookup: { ...join, startWith: '$a', connectFromField: 'a', connectToField: 'a' } })],
  $unionWith: [stage('small', { $unionWith: { coll: 'wide', pipeline: [{ $project: fields(1, HALF, 'a.f#######') }] } })],
  $geoNear: [stage('places', { $geoNear: { near: point, distanceField: 'd', query: { x: { $nin: halfIntegers } } } })],
  $merge: [writing('small', [{ $merge: { into: 'target', on: list('f#######') } }], [51183]), writing('integers', [{ $unwind: '$a' }, { $unset: '_id' }, { $merge: 'target' }])],
  $out: [writing('integers', [{ $unwind: '$a' }, { $unset: '_id' }, { $out: 'replaced' }])],
  $changeStream: stream(),
  $changeStreamSplitLargeEvent: stream({ $changeStreamSplitLargeEvent: {} }),
  ...each('$collStats $indexStats $planCacheStats', name => initial(name, {}, 'spread')),
  ...each('$currentOp $listClusterCatalog $listSampledQueries $queryStats $shardedDataDistribution', name => initial(name, {}, 1, 'admin')),
  $listLocalSessions: [stage(1, { $listLocalSessions: { users: list({ user: '#######', db: 'a' }) } })],
  $listSessions: [{ ...stage('system.sessions', { $listSessions: { users: list({ user: '#######', db: 'a' }) } }), database: 'config' }],
};

/** Replaces the first field of `fields({ $push: ... })` with `_id: null`. */
function withId(operand) {
  const raw = operand(), first = raw.bytes.indexOf(0, 5) + 1, end = first + raw.bytes.readInt32LE(first), id = Buffer.from('\x0a_id\0');
  const bytes = Buffer.concat([Buffer.alloc(4), id, raw.bytes.subarray(end)]);
  bytes.writeInt32LE(bytes.length);
  return new raw.constructor(raw.type, bytes);
}

// --- accumulators and window functions ---

const ranked = { sortBy: { a: 1 }, output: '$a' }, quantile = { input: '$a', method: 'approximate' };
/** The arguments of each accumulator for a stream of integers in `a`. */
const accumulated = {
  ...each('$addToSet $avg $first $last $max $min $push $stdDevPop $stdDevSamp $sum', () => '$a'),
  ...each('$firstN $lastN $maxN $minN', () => ({ input: '$a', n: 2e6 })),
  ...each('$top $bottom', () => ranked),
  ...each('$topN $bottomN', () => ({ ...ranked, n: 2e6 })),
  $count: {},
  $median: quantile,
  $percentile: { ...quantile, p: { $literal: list(1, 1e6) } },
};
const group = (name, argument) => ({ $group: { _id: null, v: { [name]: argument } } });
const accumulators = {
  ...Object.fromEntries(Object.entries(accumulated).map(([name, argument]) => [name, [unwound('integers', group(name, argument))]])),
  $mergeObjects: [stage('wide', group('$mergeObjects', '$a'))],
  $accumulator: [unwound('integers', group('$accumulator', { init: 'function () { return []; }', accumulate: 'function (s, v) { s.push(v); return s; }', accumulateArgs: ['$a'], merge: 'function (a) { return a; }', lang: 'js' }))],
};
accumulators.$addToSet.push(stage('strings', group('$addToSet', '$a'), { collation }));

// The partition is small enough to be sorted at once, and each of its rows has a window that is nearly all of it.
const window = (name, argument, bounds) => [aggregate('small', [{ $project: { a: { $range: [0, 30000] } } }, { $unwind: '$a' },
  { $setWindowFields: { sortBy: { a: 1 }, output: { v: { [name]: argument, ...bounds } } } }], {}, [MEMORY])];
const sliding = { window: { documents: [-29000, 29000] } }, precise = { $toDecimal: '$a' };
const windows = {
  ...Object.fromEntries(Object.entries(accumulated).map(([name, argument]) => [name, window(name, argument, sliding)])),
  ...each('$rank $denseRank $documentNumber', name => window(name, {})),
  ...each('$covariancePop $covarianceSamp', name => window(name, [precise, precise], sliding)),
  ...each('$derivative $integral', name => window(name, { input: precise }, sliding)),
  ...each('$locf $linearFill', name => window(name, { $cond: [{ $mod: ['$a', 29999] }, null, precise] })),
  $expMovingAvg: window('$expMovingAvg', { input: precise, N: 7 }),
  $shift: window('$shift', { output: { $literal: halfIntegers }, by: 1 }),
};

// --- $jsonSchema ---

const schema = (from, a) => find(from, { $jsonSchema: { properties: { a } } }, {}, [MEMORY]);
/** The validator rejects the document, so the server also explains why. */
const validated = (a, document) => ({ command: { insert: 'fresh', documents: [{ a: document }] }, validator: { $jsonSchema: { properties: { a } } }, fails: [INVALID, MEMORY] });
const often = (from, one) => [schema(from, { allOf: list(one, 1e6) })];
const names = list('f#######', HALF);

const keywords = {
  properties: [schema('wide', { properties: fields({}, HALF, 'g#######') }), validated({ properties: fields({ type: 'string' }, 1e6) }, wide)],
  additionalProperties: [schema('wide', { properties: fields({}, 2e6), additionalProperties: {} })],
  patternProperties: [schema('wide', { patternProperties: fields({}, 1e6, 'g#######') })],
  required: [schema('wide', { required: names }), validated({ required: list('g#######', 1e6) }, wide)],
  dependencies: [schema('wide', { dependencies: fields(['x'], HALF, 'g#######') })],
  ...each('minProperties maxProperties', name => often('wide', { [name]: 1 })),
  ...each('minItems maxItems', name => often('integers', { [name]: 1 })),
  ...each('minLength maxLength', name => often('text', { [name]: 1 })),
  ...each('minimum maximum multipleOf', name => often('decimals', { items: { [name]: decimal } })),
  exclusiveMinimum: often('decimals', { items: { minimum: 0, exclusiveMinimum: true } }),
  exclusiveMaximum: often('decimals', { items: { maximum: 1, exclusiveMaximum: true } }),
  pattern: [schema('text', { pattern: '(?=a*+)[bc]' })],
  uniqueItems: [schema('documents', { uniqueItems: true }), validated({ uniqueItems: true }, list(1))],
  items: [schema('integers', { items: list({}) })],
  additionalItems: often('integers', { items: [{}], additionalItems: {} }),
  enum: [schema('wide', { enum: integers }), schema('deep', { enum: [1] })],
  ...each('allOf anyOf oneOf', name => [schema('integers', { [name]: list({ minItems: 1 }, HALF) })]),
  not: [schema('integers', nested(90, not => ({ not }), { uniqueItems: true }))],
  type: often('integers', { items: { type: 'number' } }),
  bsonType: often('integers', { items: { bsonType: 'int' } }),
  ...each('title description', name => [schema('small', { [name]: text('a') })]),
  ...each('encrypt encryptMetadata', name => often('binary', { [name]: {} })),
};

/** The cases by the heading of the feature table. */
export const cases = {
  'Expression operators': expressions,
  'Query operators': filters,
  'Update operators': updates,
  'Stages': stages,
  'Accumulators': accumulators,
  'Window functions': windows,
  'Schema keywords': keywords,
};

// --- work that belongs to no operator ---

const insertion = (index, document) => ({ command: { insert: 'fresh', documents: [document] }, index });
const planned = (index, filter, fails) => ({ ...find('fresh', filter, {}, fails), index });
const longName = 'x'.repeat(1e6), longValue = text('a', 5e4), longDigits = '1'.repeat(1e6);
const repeatedPath = { [longName]: { $all: list(undefined, 1e4) } };
const triangle = x => ({ type: 'Polygon', coordinates: [[[x, 0], [x + 5, 0], [x, 7], [x, 0]]] });
const strictly = (command, fails, database) => onRouter({ command, settings: { strict: true }, fails, database });

export const otherCases = {
  Indexes: {
    keys: [insertion({ key: { a: 1, b: 1 }, collation: { ...collation, alternate: 'shifted' } }, { a: list(undefined, 1e6), b: text(' ', 1e6) }),
      insertion({ key: { [`a.${longName}`]: 1 } }, { a: list({ b: 1 }, HALF) })],
    text: [insertion({ key: { t: 'text' } }, { [longName]: list('a', HALF) }), insertion({ key: { '$**': 'text' } }, { [longName]: fields('a', 2e4) }),
      insertion({ key: { '$**': 'text' }, weights: fields(2, 3e5, 'g#######') }, fields('word', 3e6))],
    partial: [insertion({ key: { b: 1 }, partialFilterExpression: { $or: list({ a: { $lt: -1 } }, 2e5) } }, { a: halfIntegers })],
    wildcard: [insertion({ key: { '$**': 1 }, wildcardProjection: fields(0, 1e6, 'g#######') }, fields(1, 1e6))],
  },
  Planning: {
    ranges: [planned({ key: { a: 1, b: 1 } }, { a: longValue, b: { $in: list(undefined, 1e5) } }), planned({ key: { a: 1, t: 'text' } }, { a: longValue, $text: { $search: words(1e5) } })],
    bounds: [planned({ key: { '$**': 1 } }, { $and: [...sequence(64).map(i => ({ a: { $gt: -i } })), { a: { $in: halfIntegers } }] }, [MEMORY]),
      planned({ key: { g: '2dsphere' } }, { $or: lazy(() => sequence(20000).map(i => ({ g: { $geoIntersects: { $geometry: triangle(i / 200) } } }))) }),
      find('compound', fields(1, 15e5), {}, [MEMORY])],
  },
  Commands: { distinct: [{ command: { distinct: 'arrays', key: `a.b.${longDigits}` } }, { command: { distinct: 'pair', key: 'a' } }, { command: { distinct: 'uneven', key: 'a', collation } }] },
  Parsing: {
    prefixes: [planned({ key: { '$**': 1 } }, { [longName]: { $elemMatch: fields(1, 2e4) } }, [MEMORY])],
    router: [onRouter(find('spread', { a: '$near', ...repeatedPath }, {}, [MEMORY])),
      onRouter({ command: { aggregate: 'spread', pipeline: [{ $changeStream: {} }, { $match: repeatedPath }], cursor: {} }, fails: [MEMORY] })],
  },
  'Test tools': {
    strict: [strictly({ aggregate: 'spread', pipeline: [{ $set: fields(1, 1e6, 'g#######') }, { $match: fields(1, 1e6) }], cursor: {} }),
      strictly({ analyzeShardKey: 'steps.spread', key: fields(1, 3e6) }, [BAD_VALUE], 'admin')],
  },
};

/** Collections that need an index. */
export const indexed = {
  prose: { document: { a: lazy(() => `needle ${'considerations '.repeat(FULL / 15)}`) }, key: { a: 'text' } },
  places: { document: { a: polygon(100000), b: list([50, 50], 1e6) }, key: { a: '2dsphere' } },
  multikey: { document: { a: sequence(100000) }, key: { a: 1 } },
  compound: { document: { a: 1 }, key: sequence(60).map(i => Object.fromEntries(sequence(16).map(k => [`k${k}_${i}`, 1]))) },
  overindexed: { document: { a: 1 }, key: Array.from({ length: 20 }, (_, i) => ({ a: 1, [`b${i}`]: 1 })) },
};
