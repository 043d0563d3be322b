// Looks up chunks in a routing table.
/** @import { Span } from './lessons.js' */
/** @import { Collection, Key, Range, Request } from './state.js' */

/** Returns the index of the chunk that contains a key. @param {Range[]} ranges @param {Key} key */
export function rangeAt(ranges, key) {
  let low = 0, high = ranges.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ranges[middle].min[0] <= key[0]) low = middle + 1;
    else high = middle;
  }
  return Math.max(0, low - 1);
}

/** Returns true if a request concerns a chunk. @param {Request} ask @param {Range} r @param {Range | undefined} next */
export function overlaps(ask, r, next) {
  if (!ask.from || !ask.to) return true;
  return (!next || ask.from[0] < next.min[0]) && (ask.to[0] === ask.from[0] ? ask.to[0] >= r.min[0] : ask.to[0] > r.min[0] || ask.from[0] === r.min[0]);
}

/** Returns false if a split or a merge has changed these bounds. @param {Range[]} ranges @param {Key} min @param {Key} max */
export function isChunk(ranges, min, max) {
  const i = rangeAt(ranges, min);
  return ranges[i].min[0] === min[0] && (ranges[i + 1] ? ranges[i + 1].min[0] === max[0] : max[1] === 'Max');
}

/** @param {Collection} c @param {number} i @returns {Span} */
export const spanOf = (c, i) => [c.ranges[i].min, c.ranges[i + 1]?.min ?? null];
