// Random documents and statements, from a seed. Only what has one right answer is made: a sort tells the whole order, and what
// depends on the order of documents follows a sort.
import { BSON } from 'mongodb';
import { randomNumbers } from '../support/random.mjs';

/** @typedef {{ name: string, args: any[] }} Statement as in a case file: NAME(ARGS) */
/** @typedef {{ documents: object[], indexes: object[], statements: Statement[] }} Round */

const long = (/** @type {string} */ text) => BSON.Long.fromString(text), decimal = BSON.Decimal128.fromString;
const double = (/** @type {number} */ n) => new BSON.Double(n), date = (/** @type {string} */ text) => new Date(text);

/** Values by kind; a document has a field of each kind's name. */
const pools = {
  n: [0, 1, 2, 3, -1, 7, 10, 2.5, -1.5, 0.1, -0, double(1), double(3), long('4'), long('9007199254740993'), 2147483647, decimal('1.5'), decimal('2'), decimal('0.10'), NaN, Infinity, 1e20],
  i: [0, 1, 2, 3, -1, -2, 5, double(2), long('1')],
  s: ['', 'a', 'abc', 'Hello World', 'aXbXc', 'é', 'ß∂', '12', '-1.5', ' x ', 'abab', '2024-01-02', '2024-02-29T12:30:00Z', '$a', 'a.b'],
  a: [[], [1], [1, 2, 3], [3, 1, 2, 1], ['a', 'b'], [null, 1], [[1, 2], [3]], [{ k: 'a', v: 1 }], [['a', 1], ['b', 2]], [{ x: 1 }, { x: 2, y: 1 }], [1, 'a', 2.5]],
  d: [date('2024-02-29T13:14:15.167Z'), date('1969-12-31T23:59:59.999Z'), date('2000-01-01'), date('2023-12-31T23:00:00Z'), date('2021-03-28T01:30:00Z'), new BSON.Timestamp({ t: 1700000000, i: 3 }), new BSON.ObjectId('65b2f2c6a3b1c2d3e4f50617')],
  o: [{}, { x: 1 }, { x: 1, y: 'z' }, { y: { x: 2 } }, { x: [1, 2] }, { k: 'a', v: 2 }],
  x: [null, true, false, /a.c/i, new BSON.Binary(Buffer.from('abc'), 0), new BSON.MinKey(), new BSON.MaxKey(), new BSON.UUID('3b241101-e2bb-4255-8caf-4136c566a962'), new BSON.Code('f')],
};
const kinds = /** @type {(keyof typeof pools)[]} */ (Object.keys(pools));

const units = ['year', 'quarter', 'month', 'week', 'day', 'hour', 'minute', 'second', 'millisecond', 'years'];
const zones = ['UTC', '+02:00', '-0530', 'Z', 'GMT', '+3', 'nowhere'];
const types = ['int', 'long', 'double', 'decimal', 'string', 'bool', 'date', 'objectId', 'binData', 2, 1, 16, 99, 'thing'];
const formats = ['%Y-%m-%d', '%H:%M:%S.%L', '%j %U %V %G %u %w', '%z %Z %%', '%d/%m/%Y', '%b %B', '%Q', '%'];
/** Operators and what they take: kinds of a list's elements (`+`: one to three of the last), or a field's kind or choices. */
const operators = {
  $add: 'n+', $subtract: 'nn', $multiply: 'n+', $divide: 'nn', $mod: 'nn', $abs: 'n', $ceil: 'n', $floor: 'n', $round: 'ni', $trunc: 'ni', $sqrt: 'n', $pow: 'ni',
  $exp: 'i', $ln: 'n', $log10: 'n', $log: 'ni', $bitAnd: 'i+', $bitOr: 'i+', $bitXor: 'i+', $bitNot: 'i',
  $concat: 's+', $toUpper: 's', $toLower: 's', $strLenCP: 's', $strLenBytes: 's', $substrCP: 'sii', $substrBytes: 'sii', $substr: 'sii', $split: 'ss', $strcasecmp: 'ss', $indexOfCP: 'ssi', $indexOfBytes: 'ss',
  $trim: { input: 's', chars: 's' }, $ltrim: { input: 's' }, $rtrim: { input: 's', chars: 's' }, $replaceOne: { input: 's', find: 's', replacement: 's' }, $replaceAll: { input: 's', find: 's', replacement: 's' },
  $regexMatch: { input: 's', regex: [/a/, 'b+', '(', '', /x/i] }, $regexFind: { input: 's', regex: [/(a)(b)?/, 'l+', ''] }, $regexFindAll: { input: 's', regex: [/a|b/, 'l', '', /é?/], options: ['i', '', 'x', 'q'] },
  $size: 'a', $arrayElemAt: 'ai', $first: 'a', $last: 'a', $slice: 'aii', $concatArrays: 'a+', $reverseArray: 'a', $in: 'na', $indexOfArray: 'ani', $isArray: 'a', $range: 'iii', $sortArray: { input: 'a', sortBy: [1, -1, { x: 1 }, { k: -1 }, 2, {}] },
  $filter: { input: 'a', cond: [{ $gt: ['$$this', 1] }, '$$this', { $eq: ['$$this', null] }], limit: 'i' }, $map: { input: 'a', in: [{ $add: ['$$this', 1] }, ['$$this'], '$$this.x'] },
  $reduce: { input: 'a', initialValue: 'n', in: [{ $add: ['$$value', '$$this'] }, '$$this', { $concatArrays: [['$$value'], ['$$this']] }] }, $zip: { inputs: [['$a', '$a'], ['$a', [1]], '$a', []], useLongestLength: [true, false], defaults: [[0, 0], [1]] },
  $setUnion: 'a+', $setIntersection: 'a+', $setDifference: 'aa', $setEquals: 'aa', $setIsSubset: 'aa', $allElementsTrue: 'a', $anyElementTrue: 'a',
  $arrayToObject: 'a', $objectToArray: 'o', $mergeObjects: 'o+', $getField: { field: ['x', 'y', 1, '$s'], input: 'o' }, $setField: { field: ['x', 'a.b', '$y'], input: 'o', value: 'n' }, $unsetField: { field: ['x', ''], input: 'o' },
  $year: 'd', $month: 'd', $dayOfMonth: 'd', $dayOfWeek: 'd', $dayOfYear: 'd', $hour: { date: 'd', timezone: zones }, $minute: 'd', $second: 'd', $millisecond: 'd', $week: 'd', $isoWeek: 'd', $isoWeekYear: { date: 'd' }, $isoDayOfWeek: 'd',
  $dateToString: { date: 'd', format: formats, timezone: zones, onNull: 'x' }, $dateFromString: { dateString: 's', format: formats, timezone: zones, onError: 'x', onNull: 'x' }, $dateToParts: { date: 'd', timezone: zones, iso8601: [true, 1] },
  $dateFromParts: { year: 'i', month: 'i', day: 'i', hour: 'i', timezone: zones }, $dateAdd: { startDate: 'd', unit: units, amount: 'i', timezone: zones }, $dateSubtract: { startDate: 'd', unit: units, amount: 'i' },
  $dateDiff: { startDate: 'd', endDate: 'd', unit: units, startOfWeek: ['monday', 'sun', 'x'] }, $dateTrunc: { date: 'd', unit: units, binSize: 'i', startOfWeek: ['tue', 'friday'] }, $tsSecond: 'd', $tsIncrement: 'd',
  $toInt: 'x', $toLong: 'n', $toDouble: 's', $toDecimal: 's', $toString: 'n', $toBool: 'x', $toDate: 'd', $toObjectId: 's', $convert: { input: 'x', to: types, onError: 'n', onNull: 's' }, $type: 'x', $isNumber: 'n',
  $cmp: 'xx', $eq: 'nn', $ne: 'xx', $gt: 'nn', $gte: 'xn', $lt: 'ss', $lte: 'xx', $and: 'x+', $or: 'n+', $not: 'x', $cond: 'xnn', $ifNull: 'xn', $switch: { branches: [[{ case: '$n', then: 1 }], [], [{ case: { $gt: ['$n', 2] }, then: '$s' }]], default: 'x' },
  $min: 'n+', $max: 'x+', $sum: 'n+', $avg: 'n+', $stdDevPop: 'n+', $stdDevSamp: 'a', $binarySize: 's', $bsonSize: 'o', $literal: 'x', $toHashedIndexKey: 'n', $let: { vars: [{ v: '$n' }, {}], in: ['$$v', { $add: ['$$v', 1] }] },
};

/** What a seed makes. @param {number} seed */
export class Generator {
  constructor(seed) {
    this.random = randomNumbers(seed);
  }

  /** @param {number} n */ below(n) { return Math.floor(this.random() * n); }
  /** @template T @param {T[]} all @returns {T} */ pick(all) { return all[this.below(all.length)]; }
  /** @param {number} chance */ maybe(chance) { return this.random() < chance; }
  /** @template T @param {number} least @param {number} most @param {() => T} make @returns {T[]} */
  several(least, most, make) { return Array.from({ length: least + this.below(most - least + 1) }, make); }

  /** A value, mostly of the kind. @param {string} kind */
  value(kind = this.pick(kinds)) { return this.pick(pools[/** @type {keyof typeof pools} */ (this.maybe(0.1) ? this.pick(kinds) : kind)]); }
  kind() { return this.pick(kinds); }
  path() { return this.maybe(0.7) ? this.kind() : this.pick(['o.x', 'o.y', 'a.x', 'a.0', 'o.y.x', 'z', 'a.k', '_id']); }

  /** @returns {Round} */
  round() {
    const documents = this.several(1, 6, () => ({})).map((_, i) => {
      const fields = kinds.filter(() => this.maybe(0.75)).map(kind => [kind, this.value(kind)]);
      return { _id: i + 1, ...Object.fromEntries(fields) };
    });
    const indexes = this.maybe(0.4) ? [this.index()] : [];
    return { documents, indexes, statements: this.several(100, 100, () => this.statement()) };
  }

  index() {
    const keys = this.maybe(0.6) ? [this.path()] : [this.pick(['n', 's', 'i']), this.pick(['a', 'o.x', '_id'])];
    return Object.fromEntries(keys.map(key => [key, this.pick([1, 1, -1])]));
  }

  /** @returns {Statement} */
  statement() {
    const which = this.random();
    if (which < 0.4) return { name: 'expression', args: [this.expression(2)] };
    if (which < 0.6) return { name: 'find', args: [this.filter(2), this.options()] };
    if (which < 0.8) return { name: 'aggregate', args: [this.pipeline()] };
    if (which < 0.97) {
      const many = this.maybe(0.3), options = { ...(this.maybe(0.2) && { upsert: true }), ...(this.maybe(0.1) && { arrayFilters: [{ e: { $gt: 1 } }] }) };
      return { name: many ? 'updateMany' : 'update', args: [many && !options.upsert ? this.filter(1) : { _id: 1 + this.below(7) }, this.update(), options] };
    }
    return { name: 'remove', args: [this.filter(1)] };
  }

  // --- expressions ---

  /** @param {number} depth @returns {any} */
  expression(depth) {
    const name = this.pick(Object.keys(operators)), takes = /** @type {any} */ (operators)[name];
    if (typeof takes === 'object') {
      const given = Object.entries(takes).filter((_, i) => i < 2 || this.maybe(0.35));
      return { [name]: Object.fromEntries(given.map(([key, of]) => [key, Array.isArray(of) ? this.pick(of) : this.argument(of, depth)])) };
    }
    let list = [...takes];
    if (list.at(-1) === '+') list = this.several(1, 3, () => list[0]);
    else if (list.length > 2 && this.maybe(0.4)) list = list.slice(0, 2);
    const args = list.map(kind => this.argument(kind, depth));
    return { [name]: args.length === 1 && !Array.isArray(args[0]) && this.maybe(0.7) ? args[0] : args };
  }

  /** @param {string} kind @param {number} depth */
  argument(kind, depth) {
    if (this.maybe(0.45)) return `$${this.maybe(0.9) ? kind : this.path()}`;
    if (depth > 1 && this.maybe(0.3)) return this.expression(depth - 1);
    const value = this.value(kind);
    return typeof value === 'string' && value.startsWith('$') ? { $literal: value } : value;
  }

  // --- queries ---

  /** @param {number} depth @returns {any} */
  filter(depth) {
    if (depth > 1 && this.maybe(0.15)) return { [this.pick(['$and', '$or', '$nor'])]: this.several(1, 3, () => this.filter(depth - 1)) };
    if (depth > 1 && this.maybe(0.1)) return { $expr: this.expression(1) };
    return Object.fromEntries(this.several(this.maybe(0.05) ? 0 : 1, 2, () => {
      const path = this.path();
      return [path, this.condition(path.slice(0, 1), 2)];
    }));
  }

  /** @param {string} kind @param {number} depth @returns {any} */
  condition(kind, depth) {
    const value = () => this.value(kind in pools ? kind : 'n');
    if (this.maybe(0.3)) return value();
    const one = (/** @type {string} */ name, /** @type {any} */ v) => ({ [name]: v });
    switch (this.below(13)) {
    case 0: case 1: return one(this.pick(['$gt', '$gte', '$lt', '$lte']), value());
    case 2: return { $gt: value(), $lte: value() };
    case 3: return one(this.pick(['$in', '$nin', '$all']), this.several(0, 3, value));
    case 4: return one(this.pick(['$ne', '$eq']), value());
    case 5: return { $exists: this.maybe(0.5) };
    case 6: return { $type: this.pick(['number', 'string', 'array', 'null', 16, 'int', 'thing', ['date', 'double']]) };
    case 7: return { $size: this.pick([0, 1, 2, 3, double(2), -1, 1.5]) };
    case 8: return { $mod: this.pick([[2, 0], [2, 1], [1.5, 0], [0, 1], [3]]) };
    case 9: return depth > 1 ? { $not: this.condition(kind, 1) } : { $exists: true };
    case 10: return { $elemMatch: depth > 1 && this.maybe(0.6) ? this.condition('n', 1) : { [this.pick(['x', 'k', 'y'])]: this.condition('n', 1) } };
    case 11: return { $regex: this.pick(['a', '^a', 'b$', '^A', '(']), ...(this.maybe(0.3) && { $options: this.pick(['i', 'm', 'z']) }) };
    default: return one(this.pick(['$bitsAllSet', '$bitsAnyClear', '$bitsAnySet', '$bitsAllClear']), this.pick([1, 5, [0], [0, 1], -1]));
    }
  }

  sort() {
    const by = this.several(0, 2, () => [this.path(), this.pick([1, -1])]).filter(([path]) => path !== '_id');
    return Object.fromEntries([...by, ['_id', this.pick([1, -1])]]);
  }

  options() {
    if (this.maybe(0.4)) return {};
    const page = this.maybe(0.3) ? { skip: this.below(3), limit: this.below(4) } : {};
    return { sort: this.sort(), ...page, ...(this.maybe(0.5) && { projection: this.projection() }) };
  }

  projection() {
    const how = this.pick([1, 0, true, false]), paths = this.several(1, 3, () => [this.path(), how]);
    const extra = this.maybe(0.3) ? [[this.pick(['a', 'q', 'o.q']), this.pick([{ $slice: 1 }, { $slice: [-2, 1] }, { $elemMatch: { x: 1 } }, '$n', { $add: ['$n', 1] }, { $literal: 1 }])]] : [];
    return Object.fromEntries([...paths, ...extra]);
  }

  // --- pipelines ---

  pipeline() {
    const stages = this.several(1, 3, () => this.stage());
    // Behind these _id may not tell the whole order any more.
    const ties = stages.findIndex(s => s.$unwind || s.$replaceRoot || (s.$project && '_id' in s.$project) || (s.$group && s.$group._id !== null));
    if (ties >= 0) stages.push(...stages.splice(ties + 1).filter(s => !s.$sort && !s.$facet));
    return this.maybe(0.5) && stages.some(s => '$group' in s) ? [{ $sort: this.sort() }, ...stages] : stages;
  }

  /** @returns {any} */
  stage() {
    switch (this.below(12)) {
    case 0: return { $match: this.filter(2) };
    case 1: return { $project: this.projection() };
    case 2: return { [this.pick(['$addFields', '$set'])]: { [this.pick(['n', 'q', 'o.x', 'a.x', 'o.q.r'])]: this.expression(1) } };
    case 3: return { $unset: this.pick(['n', ['a', 'o.x'], 'a.x', []]) };
    case 4: return { $unwind: this.pick(['$a', '$o.x', '$z', '$n', { path: '$a', preserveNullAndEmptyArrays: true }, { path: '$a', includeArrayIndex: 'i' }]) };
    case 5: case 6: {
      const _id = this.pick([null, '$n', '$s', '$x', '$i', { a: '$n', b: '$s' }, '$o', '$a', { $type: '$n' }]);
      return { $group: { _id, r: { [this.pick(['$min', '$max', '$sum', '$count', '$avg'])]: this.argument(this.pick(['n', 'i', 'x']), 1) } } };
    }
    case 7: return { $replaceRoot: { newRoot: this.pick(['$o', { q: '$n' }, { $mergeObjects: ['$o', { q: 1 }] }, '$$ROOT']) } };
    case 8: return { $count: this.pick(['q', 'n', 'a.b', '']) };
    case 9: return { $bucket: { groupBy: this.pick(['$n', '$i', '$_id']), boundaries: this.pick([[0, 2, 5], [0, 100], [2, 1]]), ...(this.maybe(0.7) && { default: this.pick(['other', 1, 9]) }) } };
    case 10: return { $facet: { q: [{ $match: this.filter(1) }, { $sort: this.sort() }], r: [{ $count: 'n' }] } };
    default: return { $sort: this.sort() };
    }
  }

  // --- updates ---

  /** @returns {any} */
  update() {
    if (this.maybe(0.1)) return [this.pick([{ $set: { q: this.expression(1) } }, { $unset: 'n' }, { $replaceWith: { q: '$n' } }, { $set: { 'a.x': this.expression(1) } }])];
    if (this.maybe(0.07)) return { q: this.value(), n: 1 };
    return Object.fromEntries(this.several(1, 2, () => this.change()));
  }

  /** @returns {[string, any]} */
  change() {
    const path = this.maybe(0.8) ? this.path() : this.pick(['a.$[]', 'a.$[e]', 'a.$[].x', 'a.5', 'n.x', 'a.$', 'q.r.s']);
    const on = (/** @type {any} */ value) => ({ [path]: value });
    switch (this.below(12)) {
    case 0: case 1: return ['$set', on(this.value())];
    case 2: return ['$unset', on('')];
    case 3: return [this.pick(['$inc', '$mul']), on(this.value('n'))];
    case 4: return [this.pick(['$min', '$max']), on(this.value())];
    case 5: return ['$push', { a: this.maybe(0.5) ? this.value() : { $each: this.several(0, 3, () => this.value('n')), ...(this.maybe(0.4) && { $position: this.value('i') }), ...(this.maybe(0.4) && { $slice: this.value('i') }), ...(this.maybe(0.4) && { $sort: this.pick([1, -1, { x: 1 }]) }) } }];
    case 6: return ['$addToSet', { [this.maybe(0.8) ? 'a' : path]: this.maybe(0.5) ? this.value() : { $each: this.several(0, 3, () => this.value('n')) } }];
    case 7: return ['$pull', { [this.maybe(0.8) ? 'a' : path]: this.maybe(0.5) ? this.value() : this.condition('n', 1) }];
    case 8: return ['$pullAll', { [this.maybe(0.8) ? 'a' : path]: this.several(0, 3, () => this.value('n')) }];
    case 9: return ['$pop', { [this.maybe(0.8) ? 'a' : path]: this.pick([1, -1, 0, double(1)]) }];
    case 10: return ['$rename', on(this.pick(['q', 'n', 'o.q', 'a']))];
    default: return ['$bit', { [this.pick(['i', 'n', path])]: { [this.pick(['and', 'or', 'xor'])]: this.pick([3, long('5'), 1.5]) } }];
    }
  }
}
