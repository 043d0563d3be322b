// The chunks and zones that a collection should have. A bound is an array of BigInts, with infinities for MinKey and MaxKey.

export function compare(x, y) {
  const i = x.findIndex((value, at) => value !== y[at]);
  return i < 0 ? 0 : x[i] < y[i] ? -1 : 1;
}

export const contains = ({ min, max }, key) => compare(min, key) <= 0 && compare(key, max) < 0;
export const overlap = (x, y) => compare(x.min, y.max) < 0 && compare(y.min, x.max) < 0;
export const sameRange = (x, y) => !compare(x.min, y.min) && !compare(x.max, y.max);

export class Placement {
  chunks = []; // {min, max, shard}, in order; empty until the collection is sharded
  ranges = []; // {min, max, zone}, in order
  zones = { east: new Set(), west: new Set() };
  draining;

  constructor(key) { this.key = key; }

  get fields() { return Object.keys(this.key); }
  get whole() { return { min: this.fields.map(() => -Infinity), max: this.fields.map(() => Infinity) }; }
  chunkAt(key) { return this.chunks.find(chunk => contains(chunk, key)); }
  isZoneBound(key) { return this.ranges.some(({ min, max }) => !compare(min, key) || !compare(max, key)); }
  isLastOfUsedZone(shard, zone) { return `${[...this.zones[zone]]}` === shard && this.ranges.some(range => range.zone === zone); }

  /** Returns whether the balancer may leave a chunk on its shard. */
  allows(chunk) {
    return chunk.shard !== this.draining && this.ranges.every(range => !overlap(range, chunk) || this.zones[range.zone].has(chunk.shard));
  }

  /** Returns whether presplitHashedZones accepts a zone range. The range must have all hashes of its first prefix. */
  canPresplit({ min, max }) {
    const hashed = Object.values(this.key).indexOf('hashed');
    if (!hashed) return sameRange({ min, max }, this.whole);
    return min.every((value, i) => (i < hashed ? typeof value === 'bigint' : value === -Infinity)) && compare(min.slice(0, hashed), max) < 0;
  }

  splitAtZones() {
    for (const { min, max } of this.ranges) for (const key of [min, max]) this.split(key);
  }

  split(key) {
    const chunk = this.chunkAt(key);
    if (chunk && compare(chunk.min, key)) this.chunks.splice(this.chunks.indexOf(chunk), 1, { ...chunk, max: key }, { ...chunk, min: key });
  }

  move({ min, max }, shard) {
    if (this.chunkAt(min).shard === shard) return;
    for (const key of [min, max]) this.split(key);
    this.chunkAt(min).shard = shard;
  }

  /** Merges each selected chunk into its predecessor, if they have the same shard. */
  merge(selects) {
    for (let i = this.chunks.length - 1; i > 0; i--) {
      const [left, right] = this.chunks.slice(i - 1);
      if (left.shard === right.shard && selects(right)) this.chunks.splice(i - 1, 2, { ...left, max: right.max });
    }
  }

  /** Assigns a range to a zone, or removes the range if `zone` is null. */
  assign({ min, max }, zone) {
    this.ranges = this.ranges.filter(range => !sameRange(range, { min, max }));
    if (zone) this.ranges.push({ min, max, zone });
    this.ranges.sort((x, y) => compare(x.min, y.min));
  }

  refine(key) {
    const extend = bound => [...bound, bound.every(value => value === Infinity) ? Infinity : -Infinity];
    for (const range of [...this.chunks, ...this.ranges]) Object.assign(range, { min: extend(range.min), max: extend(range.max) });
    this.key = key;
  }
}
