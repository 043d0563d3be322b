// Generates documents and pipelines from a few fields and values, so that stages often overwrite the fields of later ones.
import { Double } from 'mongodb';
import { times } from './rounds.mjs';

const SCALARS = [0, 1, 1, new Double(1), 2, 2, 'a', 'A', 'b', true, null];
const PATHS = ['k', 'k', 'a', 'a', 'b', 'o', 'o.a', 'o.a', 'o.b'];
const NUMERIC_PATHS = ['o.0', 'o.0', 'o.1', 'b.0', 'o.0.a', 'o.a.0'];
const COMPARISONS = ['$eq', '$eq', '$eq', '$ne', '$lt', '$lte', '$gt', '$gte'];

const oneOf = (r, ...makers) => r.pick(makers)();
const scalar = r => r.chance(0.15) ? undefined : r.pick(SCALARS);
const element = r => r.chance(0.1) ? [r.pick(SCALARS)] : r.pick(SCALARS);
const value = r => r.chance(0.25) ? times(r.below(3), () => element(r)) : scalar(r);
const embedded = r => r.chance(0.75) ? { a: value(r), b: value(r), ...r.chance(0.4) && { [r.below(2)]: r.chance(0.7) ? value(r) : { a: value(r) } } } : value(r);

/** Returns documents with the shard key `k`. The field `u` is unique, and it decides the ties of sorts. */
export const drawDocuments = (r, firstId, n) => times(n, i =>
  ({ _id: firstId + i, u: firstId + i, k: scalar(r), a: value(r), b: value(r), o: r.chance(0.35) ? times(r.below(3), () => embedded(r)) : embedded(r) }));

/** Draws a pipeline whose results do not depend on the order in which the documents are read. */
class Generator {
  recent = [];        // the paths that the stages have written
  ordered = false;    // the order of the documents is determined
  multiplied = false; // several documents have the same `u`
  maySort = true;
  mayLimit = true;
  united = false;

  constructor(r, collated) { Object.assign(this, { r, collated }); }

  anyPath() { return this.r.pick(this.r.chance(0.2) ? NUMERIC_PATHS : PATHS); }
  path() { return this.recent.length && this.r.chance(0.4) ? this.r.pick(this.recent.slice(-2)) : this.anyPath(); }
  field() { return `$${this.path()}`; }
  written() {
    this.recent.push(this.anyPath());
    return this.recent.at(-1);
  }

  expression(depth) {
    const { r } = this, constant = () => r.pick([...SCALARS, '$$REMOVE', '$$one', [1], { $literal: '$a' }, { $toInt: '2' }]);
    if (depth && r.chance(0.5)) return { [r.pick(['$and', '$and', '$or'])]: times(1 + r.below(2), () => this.expression(depth - 1)) };
    if (r.chance(0.75)) return { [r.pick(COMPARISONS)]: r.shuffle([this.field(), constant()]) };
    return oneOf(r, () => ({ $not: [this.expression(0)] }), () => ({ $lte: [this.field(), this.field()] }),
      () => ({ $in: [`$$ROOT.${this.path()}`, times(2, constant)] }), () => ({ $isArray: this.field() }));
  }

  filter(depth) {
    const { r } = this;
    if (depth && r.chance(0.3)) return { [r.pick(['$and', '$or', '$nor'])]: times(2, () => this.filter(depth - 1)) };
    if (r.chance(0.35)) return { $expr: this.expression(2) };
    if (r.chance(0.03)) return { $jsonSchema: { required: [this.path()] } };
    return { [this.path()]: r.chance(0.6) ? { [r.pick(COMPARISONS)]: r.pick(SCALARS) } : r.pick([null, /^a/, [], { $in: [1, null] }, { $in: [2, /A/] },
      { $exists: r.chance(0.5) }, { $type: 'null' }, { $size: 1 }, { $gte: 1, $ne: 2 }, { $elemMatch: { a: 1, b: null } }, { $not: { $gt: 0 } }]) };
  }

  match() { return { $match: this.filter(2) }; }

  /** Returns a stage that drops some documents, and a filter that would fail on them. */
  protectedMatch() {
    const { r } = this, path = r.pick(['k', 'a']), isNumber = { $isNumber: `$${path}` };
    this.mayLimit = false; // the number of documents that a stage reads ahead of a limit is unspecified
    const filter = { $expr: { $and: r.shuffle([{ $gt: [{ $abs: `$${path}` }, 0] }, this.expression(0)]) } };
    if (r.chance(0.2)) return [{ $unset: 'b' }, { $match: { $expr: isNumber } }, { $match: { $or: [filter, { u: 1 }] } }];
    return [...r.pick([[{ $match: { $expr: isNumber } }], [{ $redact: { $cond: [isNumber, '$$KEEP', '$$PRUNE'] } }],
      [{ $set: { b: { $cond: [isNumber, [1], []] } } }, { $unwind: '$b' }]]), { $match: filter }];
  }

  reshape() {
    const { r } = this, source = () => r.chance(0.7) ? this.field() : { $ifNull: [this.field(), 1] };
    return oneOf(r, () => ({ $set: { [this.written()]: source() } }), () => ({ $set: { a: '$k', k: '$a' } }), () => ({ $addFields: { o: { b: source() } } }),
      () => ({ $unset: this.written() }), () => ({ $project: { [this.written()]: 0, _id: r.below(2) } }),
      () => ({ $project: { u: 1, k: 1, a: source(), [this.written()]: r.pick([1, source()]) } }),
      () => ({ $project: { u: 1, k: source(), o: { a: 1, b: r.pick([1, source()]) } } }), () => ({ $replaceWith: { u: '$u', k: source(), o: '$o' } }));
  }

  unwind(path = this.written()) {
    this.multiplied = true;
    return { $unwind: { path: `$${path}`, preserveNullAndEmptyArrays: this.r.chance(0.4), includeArrayIndex: this.r.chance(0.2) ? this.written() : undefined } };
  }

  join() {
    const { r } = this, localField = this.path(), foreignField = r.chance(0.7) ? '_id' : this.anyPath(), as = this.written();
    const $lookup = { from: 'joined', localField, foreignField, as, pipeline: r.chance(0.1) ? [{ $set: { a: '$b' } }] : undefined };
    this.recent.push(`${as}.a`);
    if (r.chance(0.1)) return { $graphLookup: { from: 'joined', startWith: 1, connectFromField: 'a', connectToField: '_id', maxDepth: 0, as } };
    return r.chance(0.5) ? [{ $lookup }, this.unwind(as)] : { $lookup };
  }

  union() {
    if (this.united) return [];
    Object.assign(this, { united: true, ordered: false });
    return { $unionWith: this.r.chance(0.5) ? 'other' : { coll: 'other', pipeline: [this.reshape(), this.match()] } };
  }

  redact() { return { $redact: { $cond: [{ $eq: ['$b', this.r.pick([1, 2])] }, '$$PRUNE', '$$DESCEND'] } }; }

  sort(paths = times(this.r.below(3), () => this.path())) {
    if (!this.maySort) return [];
    Object.assign(this, { ordered: true, maySort: !this.multiplied }); // a second sort need not keep the order of ties
    return { $sort: Object.fromEntries([...paths, 'u'].map(path => [path, this.r.pick([1, -1])])) };
  }

  limit() { return this.ordered && this.mayLimit ? [{ $skip: this.r.below(3) }, { $limit: 1 + this.r.below(8) }].slice(this.r.below(2)) : []; }
  page() { return [this.sort(), this.limit()].flat(); }

  window() {
    if (this.multiplied) return [];
    this.ordered = true;
    return [{ $setWindowFields: { sortBy: { k: 1, u: 1 }, output: { [this.written()]: { $shift: { output: '$a', by: 1 } } } } }, { $sort: { k: 1, u: this.r.pick([1, -1]) } }];
  }

  group() {
    if (!this.maySort) return [];
    const { r } = this, _id = r.pick([this.field(), { a: this.field() }, { a: this.field(), b: this.field() }]), key = _id.a ? '_id.a' : '_id';
    // Under a collation, the first document decides the spelling of a group's key.
    const stages = [this.collated ? this.sort([]) : [], { $group: { _id, u: { $min: '$u' }, b: { $sum: 1 } } }, r.chance(0.3) ? { $project: { u: 1, b: 1, k: `$${key}` } } : []];
    Object.assign(this, { ordered: false, maySort: !this.multiplied });
    this.recent.push(key, key);
    return stages.flat();
  }
}

const MIDDLES = ['match', 'protectedMatch', 'reshape', 'reshape', 'reshape', 'unwind', 'unwind', 'join', 'join', 'union', 'redact', 'sort', 'limit', 'window', 'group', 'group'];
const ENDINGS = [['match'], ['match'], ['match'], ['page'], ['match', 'page'], ['limit', 'match']];

/** Returns a pipeline, and whether it determines the order of its results. */
export function drawPipeline(r, collated) {
  const generator = new Generator(r, collated), kinds = [...times(r.pick([0, 1, 1, 1, 2, 2, 3, 4]), () => r.pick(MIDDLES)), ...r.pick(ENDINGS)];
  return { pipeline: kinds.flatMap(kind => generator[kind]()), ordered: generator.ordered };
}
