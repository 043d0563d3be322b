// Cases for text and geospatial indexes. A query has the filter `scanned` if a collection scan cannot run its own filter.
import { IndexCase } from './index-cases.mjs';
import { times } from './rounds.mjs';

/** A subclass provides the special fields of a document and a search for them. The paths of IndexCase surround them in the key. */
class SpecialCase extends IndexCase {
  constructor(r, kind, key) {
    super(r, { kind, hasArrays: false, collation: undefined });
    const [first, second] = this.paths;
    this.prefix = kind !== '2d' && r.chance(0.4);
    this.indexes[0] = { name: 'main', key: { ...this.prefix && { [first]: 1 }, ...key, ...r.chance(0.6) && { [second]: 1 } } };
  }

  document(_id) { return { ...super.document(_id), ...this.r.chance(0.85) && this.content() }; }
  prefixClause() { return this.prefix ? { [this.paths[0]]: this.r.pick(this.values) } : {}; }
  otherClauses() { return { ...this.prefixClause(), $and: [this.r.pick([{}, {}, ...this.paths.slice(0, 2).map(path => this.clause(path)), this.filter()])] }; }

  query() {
    // The index lacks the documents without content, so it must not answer an ordinary query.
    if (this.r.chance(0.2)) return { filter: this.filter() };
    const others = this.otherClauses(), [search, equivalent = search] = this.search();
    return { filter: { ...search, ...others }, scanned: { $and: [equivalent, others] } };
  }
}

const WORDS = ['red', 'green', 'blue', 'gold', 'Gold'];

export class TextCase extends SpecialCase {
  constructor(r) {
    super(r, 'text', { t: 'text', 'u.v': 'text' });
    this.indexes[0].weights = { t: r.pick([1, 3]) };
  }

  words(n) { return times(n, () => this.r.pick(WORDS)); }
  content() { return { t: this.words(this.r.below(4)).join(' '), u: this.words(this.r.below(3)).map(v => ({ v })) }; }

  search() {
    const { r } = this, words = this.words(1 + r.below(2)), excluded = this.words(r.pick([0, 0, 1])), isPhrase = r.chance(0.2), $caseSensitive = r.chance(0.3);
    const matching = patterns => patterns.flatMap($regex => ['t', 'u.v'].map(path => ({ [path]: { $regex, $options: $caseSensitive ? '' : 'i' } })));
    const $search = r.shuffle([...isPhrase ? [`"${words.join(' ')}"`] : words, ...excluded.map(word => `-${word}`)]).join(' ');
    return [{ $text: { $search, $caseSensitive } }, { $or: matching(isPhrase ? [words.join(' ')] : words), ...excluded.length && { $nor: matching(excluded) } }];
  }
}

const METRES_PER_RADIAN = 6378100, radians = degrees => degrees * Math.PI / 180;

/** The points lie on a small grid, which may cross the antimeridian or approach a pole. */
export class GeoCase extends SpecialCase {
  constructor(r, kind) {
    super(r, kind, { 'p.at': kind });
    [this.centre, this.step] = r.pick([[[0, 0], 2 ** -12], [[45, 35], 8], [[179.5, -10], 1], [[-90, 87], 1]]);
    this.hasSeveralPoints = r.chance(0.4);
  }

  point() {
    const [x, y] = this.centre.map(degrees => degrees + (this.r.below(5) - 2) * this.step);
    return [x > 180 ? x - 360 : x, y];
  }

  /** No distance between two points equals a radius, so rounding cannot change a result. */
  radius() { return this.r.pick([0.37, 1.13, 1.71, 3.31]) * this.step; }

  content() {
    const place = () => ({ at: this.kind === '2d' ? this.point() : { type: 'Point', coordinates: this.point() } });
    return { p: this.hasSeveralPoints ? times(1 + this.r.below(2), place) : place() };
  }

  search() {
    const { r, step } = this, [x, y] = this.point(), west = x > 0 ? x - 2 * step : x, south = y - 2 * step;
    const corners = [[west, south], [west + 2 * step, south], [west + 2 * step, y]], $geometry = { type: 'Polygon', coordinates: [[...corners, corners[0]]] };
    const shapes = this.kind === '2d' ? [{ $box: [corners[0], corners[2]] }, { $polygon: corners }, { $center: [[x, y], step] }] : [{ $geometry }];
    if (r.chance(0.2)) return [{ 'p.at': { $geoIntersects: { $geometry: r.pick([$geometry, { type: 'Point', coordinates: [x, y] }]) } } }];
    return [{ 'p.at': { $geoWithin: r.pick([...shapes, { $centerSphere: [[x, y], radians(this.radius())] }]) } }];
  }

  /** Returns a condition that sorts by distance, a distance in its unit, and the circle with that radius. */
  nearness() {
    const coordinates = this.point(), radius = this.radius(), angle = radians(radius), cap = { $centerSphere: [coordinates, angle] };
    const other = this.kind === '2d' ? [{ $near: coordinates }, radius, { $center: [coordinates, radius] }]
      : [{ $near: { type: 'Point', coordinates } }, angle * METRES_PER_RADIAN, cap];
    return this.r.pick([other, [{ $nearSphere: coordinates }, angle, cap]]);
  }
}
