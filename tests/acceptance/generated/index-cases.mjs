// Draws documents, indexes and queries from the same few values, so that they often meet at the edge of a bound.
import { Binary, Decimal128, Double, Long, MaxKey, MinKey, ObjectId, Timestamp } from 'mongodb';
import { times } from './rounds.mjs';

const NUMBERS = [[1, 2, 3], [1, new Double(1), Long.fromInt(2), Decimal128.fromString('2'), 2.5], [NaN, -Infinity, 0, Infinity]];
const STRINGS = [['a', 'A', 'b', 'B'], ['', 'a', 'ab', 'B', 'b']];
const OBJECTS = [{}, { z: 'a' }, { z: 'A' }, { z: 'B' }];
const OTHERS = [OBJECTS, [false, true, new MinKey(), new MaxKey()], [-1, 0, 1].map(ms => new Date(ms)),
  [new ObjectId('0'.repeat(24)), new ObjectId('f'.repeat(24)), new Binary(Buffer.alloc(0)), new Timestamp({ t: 1, i: 1 })]];
export const COLLATIONS = [{ locale: 'en', strength: 2 }, { locale: 'en' }, { locale: 'en', caseFirst: 'upper' }, { locale: 'simple' }];
const COMPARISONS = ['$eq', '$lt', '$lte', '$gt', '$gte'];
const PATTERNS = [/^a/, /^a/i, /^ab?/, /^a$/, /^a|b/, /b/];
const TYPES = ['number', 'double', 'string', 'null', 'array', 'object'];
export const KINDS = ['plain', 'partial', 'sparse', 'wildcard', 'plain', 'partial', 'hashed'];

const isNested = path => path.startsWith('o.');

export class IndexCase {
  constructor(r, overrides) {
    this.r = r;
    // The round's number enumerates the combinations of the main properties.
    this.kind = KINDS[r.number % KINDS.length];
    this.hasArrays = r.number % 2 === 1 && this.kind !== 'hashed';
    this.collation = r.number % 3 === 2 ? r.pick(COLLATIONS.slice(0, 2)) : undefined;
    Object.assign(this, overrides);
    this.values = r.pick(this.collation ? [...STRINGS, ...STRINGS, OBJECTS] : r.pick([NUMBERS, NUMBERS, STRINGS, OTHERS]));
    this.outlier = r.pick([...NUMBERS, ...STRINGS, ...OTHERS].flat());
    this.paths = r.shuffle(r.pick([['a', 'b', 'c'], ['a', 'b', 'c'], ['a', 'b', 'o.x'], ['a', 'o.x', 'o.y']]));
    this.arrayPaths = r.shuffle(this.paths.slice(0, 2)).slice(r.below(2));
    this.indexes = [this.index(this.kind, this.paths, 'main')];
    if (r.chance(0.35)) this.indexes.push(this.index(r.pick(['plain', 'sparse', 'partial']), this.paths.slice(1), 'other'));
  }

  value() { return this.r.pick(this.r.chance(0.8) ? this.values : [null, null, this.outlier]); }
  array() { return times(this.r.pick([0, 1, 2, 2, 3]), () => (this.r.chance(0.08) ? [this.value()] : this.value())); }
  operand() { return this.hasArrays && this.r.chance(0.1) ? this.array() : this.value(); }
  direction() { return this.r.pick([1, -1]); }

  /** Returns a document with an array on at most one path, because an index rejects parallel arrays. */
  document(_id, mayHaveArray) {
    const { r } = this, arrayPath = mayHaveArray && this.hasArrays && r.chance(0.6) ? r.pick(this.arrayPaths) : '';
    const fields = paths => Object.fromEntries(paths.filter(() => r.chance(0.8))
      .map(path => [path.at(-1), path === arrayPath && r.chance(0.7) ? this.array() : this.value()]));
    const parent = () => (r.chance(0.9) ? fields(this.paths.filter(isNested)) : r.pick([null, 1]));
    const document = { _id, ...fields(this.paths.filter(path => !isNested(path))) };
    if (this.paths.some(isNested) && r.chance(0.9)) document.o = isNested(arrayPath) && r.chance(0.7) ? times(r.below(4), parent) : parent();
    return document;
  }

  index(kind, paths, name) {
    const { r } = this, fields = paths.slice(0, r.pick([1, 2, 2, 3]));
    const index = { name, key: Object.fromEntries(fields.map(path => [path, this.direction()])), collation: this.collation };
    if (kind === 'hashed') index.key[r.pick(fields)] = 'hashed';
    if (kind === 'wildcard') Object.assign(index, this.wildcard());
    if (kind === 'sparse' || (kind === 'hashed' && r.chance(0.3))) index.sparse = true;
    else if (kind === 'partial' || (kind !== 'plain' && r.chance(0.2))) index.partialFilterExpression = this.partialFilter();
    return index;
  }

  wildcard() {
    const { r } = this, [first, second] = this.paths, all = { '$**': this.direction() }, below = { [`${first[0]}.$**`]: this.direction() };
    const scalar = this.paths.find(path => path[0] !== first[0] && !(this.hasArrays && this.arrayPaths.some(other => other[0] === path[0])));
    if (scalar && r.chance(0.4)) return { key: r.pick([{ [scalar]: 1, ...below }, { ...below, [scalar]: -1 }]) };
    return r.pick([{ key: all }, { key: below }, { key: all, wildcardProjection: { [first]: 1 } }, { key: all, wildcardProjection: { [second]: 0 } }]);
  }

  partialFilter() {
    const { r } = this, value = () => r.pick(this.values), comparison = () => ({ [r.pick(COMPARISONS)]: value() });
    const interval = { [r.pick(['$gt', '$gte'])]: this.values[0], [r.pick(['$lt', '$lte'])]: this.values.at(-1) };
    const condition = () => r.pick([comparison(), comparison(), comparison(), interval, { $exists: true }, { $exists: true },
      { $in: [value(), this.value()] }, { $type: r.pick(TYPES) }]);
    const clauses = r.shuffle(this.paths.slice(0, 2)).slice(r.pick([0, 1, 1, 1])).map(path => ({ [path]: condition() }));
    return r.chance(0.1) ? { [r.pick(['$or', '$and'])]: clauses } : Object.assign({}, ...clauses);
  }

  condition() {
    const { r } = this, comparison = () => ({ [r.pick(COMPARISONS)]: this.operand() });
    const list = () => times(r.pick([1, 2, 2, 3]), () => this.operand());
    const interval = () => ({ [r.pick(['$gt', '$gte'])]: this.value(), [r.pick(['$lt', '$lte'])]: this.value() });
    if (this.kind === 'hashed' && r.chance(0.6)) return r.pick([{ $eq: this.value() }, { $in: list() }]);
    if (r.chance(0.55)) return r.pick([comparison, comparison, interval, () => ({ $eq: this.operand() }), () => ({ $in: list() })])();
    return r.pick([
      () => ({ $ne: this.operand() }),
      () => ({ $nin: list() }),
      () => ({ $not: r.pick([comparison(), comparison(), interval(), { $type: r.pick(TYPES) }]) }),
      () => ({ $exists: r.chance(0.6) }),
      () => ({ $type: r.pick(TYPES) }),
      () => r.pick([{ $eq: null }, { $ne: null }, { $gte: null }, { $in: [null, this.value()] }, { $gt: new MinKey() }, { $lt: new MaxKey() }]),
      () => (STRINGS.includes(this.values) ? r.pick([{ $regex: r.pick(PATTERNS) }, { $in: [r.pick(PATTERNS), this.value()] }]) : { $mod: [2, 0] }),
      ...this.hasArrays ? [() => ({ $all: list() }), () => ({ $elemMatch: r.chance(0.5) ? interval() : this.condition() })] : [],
    ])();
  }

  clause(path) {
    const { r } = this;
    if (r.chance(0.05)) return { $expr: { [r.pick(COMPARISONS)]: r.shuffle([`$${path}`, { $literal: this.value() }]) } };
    if (r.chance(0.05)) return { [r.pick(['$or', '$or', '$nor'])]: times(2, () => this.clause(path)) };
    if (isNested(path) && r.chance(0.05)) return { o: this.condition() };
    if (!isNested(path) || !this.hasArrays || r.chance(0.7)) return { [path]: this.condition() };
    return { o: { $elemMatch: { [r.pick(['x', 'y'])]: this.condition(), [path.at(-1)]: this.condition() } } };
  }

  /** Returns clauses that imply a partial filter or narrowly fail to imply it. */
  clausesNear(filter) {
    const { r } = this, neighbours = { $gt: '$gte', $gte: '$gt', $lt: '$lte', $lte: '$lt' };
    return Object.entries(filter).flatMap(([path, condition]) => {
      if (Array.isArray(condition)) return this.clausesNear(r.pick(condition));
      return Object.entries(condition).map(([operator, operand]) => {
        if (r.chance(0.4)) return { [path]: { [operator]: operand } };
        // Different elements of an array can satisfy two conditions that no single value satisfies.
        if (this.hasArrays && r.chance(0.3)) return { [path]: { $all: r.shuffle(this.values).slice(0, 2) } };
        if (!COMPARISONS.includes(operator)) return this.clause(path);
        return { [path]: r.pick([{ [neighbours[operator] ?? '$gte']: operand }, { $eq: operand }, { $in: [operand, this.value()] }]) };
      });
    });
  }

  conjunction() {
    const { r } = this, partial = r.pick(this.indexes).partialFilterExpression;
    const clauses = partial && r.chance(0.8) ? this.clausesNear(partial) : [];
    const odds = clauses.length ? [this.paths[0] in partial ? 0.1 : 0.8, 0.1, 0.1] : [0.85, 0.45, 0.15];
    clauses.push(...this.paths.filter((_, i) => r.chance(odds[i])).map(path => this.clause(path)));
    if (r.chance(0.1)) clauses.push(this.clause(this.paths[0]));
    return clauses.length > 1 ? { $and: r.shuffle(clauses) } : clauses[0] ?? {};
  }

  filter() {
    const { r } = this;
    if (r.chance(0.82)) return this.conjunction();
    return { ...r.chance(0.3) && this.clause(r.pick(this.paths)), $or: [this.conjunction(), r.pick([this.conjunction(), this.clause(this.paths[1])])] };
  }

  query() {
    const { r } = this, index = r.pick(this.indexes), query = { filter: this.filter() };
    if (this.collation || r.chance(0.1)) query.collation = this.collation && r.chance(0.65) ? this.collation : r.pick(COLLATIONS);
    // A hint for an index that omits documents is allowed to change the result.
    if (!index.sparse && !index.partialFilterExpression && this.kind !== 'wildcard' && r.chance(0.2)) query.hint = index.name;
    return query;
  }

  /** Returns a sort that the index provides or almost provides. */
  sort() {
    const { r } = this, sign = this.direction(), { key } = this.indexes[0];
    const paths = r.pick([[0], [0], [1], [1], [0, 1], [0, 1], [1, 0], [1, 2], [0, 2], [2]]).map(i => this.paths[i]);
    return Object.fromEntries(paths.map(path => [path, r.chance(0.7) ? sign * (key[path] === -1 ? -1 : 1) : this.direction()]));
  }

  /** Returns a query whose branches a compound index can merge in order, because each fixes one of its fields. */
  mergedQuery() {
    const { r, values, collation } = this, [first, second] = this.paths;
    const $or = [{ [first]: r.pick(values) }, { [first]: { $gte: values[0] }, [second]: r.pick(values) }];
    return { filter: { $or }, sort: { [second]: this.direction() }, collation, limit: 5 };
  }

  /** Returns a query with min or max for a plain index. If the case has no arrays, the filter `scanned` is equivalent. */
  boundedQuery() {
    const { r, collation } = this, fields = Object.entries(this.indexes[0].key), filter = r.pick([{}, this.filter()]);
    const end = r.pick(['min', 'max']), bound = Object.fromEntries(fields.map(([path]) => [path, this.value()]));
    const order = fields.map(([path, direction]) => ({ $multiply: [direction, { $cmp: [{ $ifNull: [`$${path}`, null] }, { $literal: bound[path] }] }] }));
    const $expr = { [end === 'min' ? '$gte' : '$lt']: [order, fields.map(() => 0)] };
    return { filter, [end]: bound, hint: 'main', collation, scanned: { $and: [filter, { $expr }] } };
  }

  projection() {
    return Object.fromEntries(this.r.pick([[0], [0], [1], [0, 1]]).map(i => [this.paths[i], 1]));
  }
}

/** A case whose only index is a plain one on a and b. Its arrays have elements that few other documents share. */
export class CompoundCase extends IndexCase {
  values = [1, 2, 3, 4, 5];
  paths = ['a', 'b', 'c'];
  arrayPaths = ['a'];
  indexes = [{ name: 'main', key: { a: this.direction(), b: this.direction() } }];

  constructor(r) { super(r, { kind: 'plain', collation: undefined }); }

  array() { return [this.value(), ...times(2, () => this.r.below(100) - 50)]; }
}

/** A case whose filters consist of $expr and $exists. Each has an equivalent `scanned`, from which the server derives nothing. */
export class ExpressionCase extends IndexCase {
  constant() {
    const { r } = this;
    return r.chance(0.85) ? { $literal: this.operand() } : r.pick(['$$REMOVE', null, /a/, [], { $ifNull: [null, this.value()] }, `$${r.pick(this.paths)}`]);
  }

  comparison(path, operator) {
    const { r } = this;
    return { [operator]: r.shuffle([`${r.pick(['$', '$', '$', '$$ROOT.'])}${path}`, this.constant()]) };
  }

  /** Returns a list as Prisma writes it. A long one is evaluated by a search. */
  list(path) {
    const { r } = this, exists = { $ne: [`$${path}`, '$$REMOVE'] }, values = times(2, () => this.operand());
    const equality = field => ({ $eq: r.shuffle([`$${field}`, { $literal: r.chance(0.3) ? r.pick(values) : r.pick([10 + r.below(9), 'Ab', 'c']) }]) });
    const branches = [() => equality(path), () => ({ $and: [equality(path), exists, this.comparison(this.paths[1], '$eq')] }), () => equality(this.paths[1]),
      () => this.expression(path, 0)].slice(0, r.pick([1, 1, 2, 3, 4]));
    return { $and: [{ $or: times(r.pick([0, 1, 3, 12, 20]), () => r.pick(branches)()) }, exists] };
  }

  expression(path, depth) {
    const { r } = this, operand = () => this.expression(r.chance(0.75) ? path : r.pick(this.paths), depth - 1);
    if (depth && r.chance(0.25)) return this.list(path);
    if (depth && r.chance(0.7)) return { [r.pick(['$and', '$or'])]: times(r.pick([1, 2, 2, 3]), operand) };
    const comparison = this.comparison(path, r.pick(['$eq', '$eq', '$ne', ...COMPARISONS]));
    return r.chance(0.9) ? comparison : r.pick([true, false, null, 0, `$${path}`, { $not: comparison }]);
  }

  clause(path) {
    const { r } = this, exists = { $exists: r.chance(0.5) }, nothing = () => ({ [r.pick(this.paths)]: { $in: [] } });
    if (r.chance(0.65)) return { $expr: this.expression(path, 2) };
    return r.pick([{ [path]: { $exists: false } }, { [path]: exists }, { [path]: { $not: exists } }, { $nor: [{ [path]: exists }] }, { [path]: this.condition() },
      { $nor: [{ [path]: this.condition() }] }, { $or: [nothing(), r.pick([nothing(), { [path]: this.condition() }])] }]);
  }

  query() {
    const query = super.query();
    return { ...query, scanned: withHiddenComparisons(query.filter) };
  }
}

/** Wraps each comparison of an expression in $toBool, so that neither bounds nor the search in a list apply. */
function withHiddenComparisons(part, inExpression = false) {
  if (Array.isArray(part)) return part.map(each => withHiddenComparisons(each, inExpression));
  if (part?.constructor !== Object) return part;
  if (inExpression && COMPARISONS.some(operator => operator in part)) return { $toBool: part };
  return Object.fromEntries(Object.entries(part).map(([name, value]) => [name, withHiddenComparisons(value, inExpression || name === '$expr')]));
}
