// Places and draws the arrows and the numbers of a lesson's steps. They are placed before the labels, so that the labels can avoid them.
import { overlaps, rangeAt } from './ranges.js';
import { askTimes, staleTimes } from './state.js';
import { stepAt } from './traffic.js';
/** @import { Lesson, Place } from './lessons.js' */
/** @import { Picture, Rectangle, Row, Space } from './map.js' */
/** @import { Collection, Request } from './state.js' */
/**
 * @typedef {{x: number, y0: number, y1: number, tone?: 'orange', share?: number, width?: number, shard?: string}} Arrow
 *   A vertical arrow that points at `y1`. `share` is the part that it has travelled. The arrow of a request has its `shard`.
 * @typedef {{x: number, y: number, n: number, tone?: 'orange'}} Badge The number of a step.
 * @typedef {{arrows: Arrow[], badges: Badge[]}} Pointers
 */

/** In pixels. A rejected request and its retry need `pairWidth` together. */
const radius = 9, headLength = 9, headHalfWidth = 6, pairWidth = 40, wideChunk = 94, labelledChunk = 40;

const eased = (/** @type {number} */ t) => (t < 0.5 ? 4 * t ** 3 : 1 - (2 - 2 * t) ** 3 / 2);
/** Returns the middle if the bounds leave no room. @param {number} x @param {number} min @param {number} max */
const clamp = (x, min, max) => (min > max ? (min + max) / 2 : Math.max(min, Math.min(max, x)));
/** Returns the position at which an arrow passes to the right of a chunk's labels. @param {number} left @param {number} right */
const laneOf = (left, right) => Math.max((left + right) / 2, right - (right - left < wideChunk ? 7 : 13));

/** Returns true if a row above `row` shows the chunk or its orphans. @param {Space} s @param {Collection} c @param {number} chunk @param {Row} row */
function isObstructed(s, c, chunk, row) {
  const { min, shard } = c.ranges[chunk], holders = [shard, ...c.orphans.filter(o => o.min[0] <= min[0] && min[0] < o.max[0]).map(o => o.shard)];
  return s.rows.some(other => other.y < row.y && holders.includes(other.shard));
}

/**
 * Returns the position of a request's arrow to a row, or undefined if the request concerns none of the row's chunks.
 * @param {Space} s @param {Collection} c @param {Request} r @param {Row} row @param {boolean} [passes] true for the longer arrow of a retried request
 */
function requestX(s, c, r, row, passes) {
  const key = r.from?.[0] === r.to?.[0] ? r.from : null;
  const chunk = key ? rangeAt(c.ranges, key) : c.ranges.findLastIndex((range, i) => range.shard === row.shard && overlaps(r, range, c.ranges[i + 1]));
  if (chunk < 0) return undefined;
  const [left, w] = s.span(chunk), right = left + w;
  if (passes !== undefined) return passes ? laneOf(left, right) : right - 0.6 * Math.max(w, pairWidth);
  if (isObstructed(s, c, chunk, row)) return laneOf(left, right);
  const [from, to] = r.from ? s.edgesOf([r.from, r.to]) : [left, right];
  return clamp((Math.max(from, left) + Math.min(to, right)) / 2, left + radius + 4, right - radius - 4);
}

/** Returns an arrow from the router to each shard that a request has reached so far. @param {Space} s @param {Picture} p @param {Request} r @returns {Arrow[]} */
function requestArrows(s, { collection: c, at, still }, r) {
  const rowsWith = (/** @type {string} */ result) => s.rows.filter(row => r.legs.some(leg => leg[0] === row.shard && leg[3] === result));
  const [rejecting] = rowsWith('stale'), serving = rowsWith('ok'), [step, t] = stepAt(rejecting ? staleTimes : askTimes, at - r.begins);
  /** @type {(row: Row, share: number, passes?: boolean) => Arrow} */
  const arrowTo = (row, share, passes) => ({
    x: (c?.ns === r.ns ? requestX(s, c, r, row, passes) : undefined) ?? (s.width * (s.rows.indexOf(row) + (passes ? 1.2 : 1))) / (s.rows.length + 1),
    y0: s.fallY, y1: row.y, shard: row.shard, share: still ? 1 : eased(Math.min(1, share)),
  });
  if (!rejecting) return serving.map(row => arrowTo(row, step + t));
  const retries = step > 3 ? serving.map(row => arrowTo(row, t / 0.3, row.y >= rejecting.y)) : []; // the retry follows the refresh
  return [{ ...arrowTo(rejecting, step + t, serving.every(row => row.y < rejecting.y)), tone: 'orange' }, ...retries];
}

/** Returns the arrows of migrations and of a refresh. @param {Space} s @param {Lesson} lesson @returns {Arrow[]} */
function lessonArrows(s, { moves = [], refreshed }) {
  const strip = s.routers.at(-1);
  // The refresh passes between the entries of the other routers.
  if (refreshed && strip) return [{ x: s.edgesOf(refreshed.span)[1], y0: s.configHeight, y1: strip.y + 3 }];
  return moves.flatMap(({ span, from, to }) => {
    const donor = s.row(from), recipient = s.row(to), [left, right] = s.edgesOf(span);
    if (!donor || !recipient) return [];
    if (moves.length === 1) return { x: laneOf(left, right - 2), y0: donor.y + donor.h * 0.3, y1: recipient.y + recipient.h * 0.3 };
    // The arrows of a series lie inside their chunks.
    const middle = recipient.y + recipient.h / 2, half = Math.sign(recipient.y - donor.y) * recipient.h * 0.2;
    return right - left < labelledChunk ? { x: (left + right) / 2, y0: middle - half, y1: middle + half, width: 2 } : [];
  });
}

/** Returns the positions of a step's number. @param {Space} s @param {Place} place @param {Arrow[]} requests the arrows that have the step's colour */
function badgePositions(s, { on, span }, requests) {
  const [left, right] = span ? s.edgesOf(span) : [0, s.width], row = s.row(on), inset = radius + 5;
  if (row) {
    const x = requests.find(arrow => arrow.shard === on)?.x ?? left;
    return [{ x: clamp(x, left + inset, right - inset), y: row.y + Math.min(inset, row.h / 2) }];
  }
  if (on === 'config') return [{ x: Math.min(right, s.x(1) - radius), y: s.configHeight + radius + 1 }];
  return requests.map(({ x }) => ({ x: Math.min(x, s.x(1) - radius), y: s.fallY + radius + 1 }));
}

/** @param {Space} s @param {Picture} p @returns {Pointers} */
export function placePointers(s, p) {
  const requests = p.ask ? requestArrows(s, p, p.ask) : [], arrows = [...requests, ...(p.lesson ? lessonArrows(s, p.lesson) : [])];
  /** @type {Badge[]} */
  const badges = [];
  const badgeAt = (/** @type {number} */ x, /** @type {number} */ y) => badges.find(b => Math.hypot(b.x - x, b.y - y) < 2 * radius);
  p.lesson?.steps?.forEach(({ places, tone }, i) => {
    for (const position of places.flatMap(place => badgePositions(s, place, requests.filter(arrow => arrow.tone === tone)))) {
      while (badgeAt(position.x, position.y)) position.x += 2 * radius + 2;
      badges.push({ ...position, n: i + 1, tone });
    }
  });
  for (const arrow of arrows) { // an arrow starts below the number at its origin
    const badge = arrow.y0 <= s.fallY && badgeAt(arrow.x, arrow.y0);
    if (badge) arrow.y0 = Math.min(arrow.y1 - headLength, badge.y + radius - 1);
  }
  return { arrows, badges };
}

/** Returns the widest part of an area that no arrow and no number touches. @param {Pointers} pointers @param {Rectangle} area @returns {Rectangle} */
export function clearPart({ arrows, badges }, area) {
  const touches = (/** @type {number} */ a, /** @type {number} */ b) => Math.min(a, b) < area.y + area.h && Math.max(a, b) > area.y;
  const halfWidthOf = (/** @type {Arrow} */ { y0, y1 }) => (touches(y1 - Math.sign(y1 - y0) * headLength, y1) ? headHalfWidth : 1.5);
  const obstacles = [
    ...arrows.filter(a => touches(a.y0, a.y1)).map(a => [a.x - halfWidthOf(a), a.x + halfWidthOf(a)]),
    ...badges.filter(b => touches(b.y - radius, b.y + radius)).map(b => [b.x - radius, b.x + radius]),
  ].sort((a, b) => a[0] - b[0]);
  let widest = { ...area, w: 0 }, { x } = area;
  for (const [left, right] of [...obstacles, [Infinity, Infinity]]) {
    const w = Math.min(left, area.x + area.w) - x;
    if (w > widest.w) widest = { ...area, x, w };
    x = Math.max(x, right);
  }
  return widest;
}

/** @param {Space} s @param {Arrow} arrow */
function drawArrow({ g, colours }, { x, y0, y1, tone, share = 1, width = 3 }) {
  const scale = width / 3, head = Math.sign(y1 - y0) * headLength * scale, neck = y0 + (y1 - head - y0) * share;
  g.fillStyle = g.strokeStyle = colours[tone ?? 'blue'];
  g.lineWidth = width;
  g.beginPath();
  g.moveTo(x, y0);
  g.lineTo(x, neck + head / 4);
  g.stroke();
  g.beginPath();
  g.moveTo(x, neck + head);
  g.lineTo(x - headHalfWidth * scale, neck);
  g.lineTo(x + headHalfWidth * scale, neck);
  g.fill();
}

/** @param {Space} s @param {Pointers} pointers */
export function drawPointers(s, { arrows, badges }) {
  const inView = (/** @type {{x: number}} */ { x }) => x >= 0 && x <= s.width + 1;
  for (const arrow of arrows.filter(inView)) drawArrow(s, arrow);
  for (const { x, y, n, tone } of badges.filter(inView)) {
    s.box(x - radius, y - radius, 2 * radius, 2 * radius, { fill: s.colours[tone ?? 'blue'], round: radius });
    s.write(String(n), x, y + 4, { colour: s.colours.ground, bold: true, align: 'center' });
  }
}
