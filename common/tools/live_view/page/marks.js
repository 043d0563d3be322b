// Draws the marks of a lesson on the map: outlines, shading, and a dot for each counted insert.
import { clearPart } from './arrows.js';
import { rangeAt } from './ranges.js';
/** @import { Lesson } from './lessons.js' */
/** @import { Space } from './map.js' */
/** @import { Collection, Request } from './state.js' */

/** The dots keep clear of a row's upper edge and of the labels at its bottom, in pixels. */
const dotsTop = 5, labelHeight = 52;

/** Shows the outdated row above its replacement. @param {Space} s @param {NonNullable<Lesson['refreshed']>} refreshed */
function drawRefresh(s, { span, old, now }) {
  const k = s.colours, strip = s.routers.at(-1), [from, to] = s.edgesOf(span), w = to - from, x = from + w / 2;
  if (!strip) return;
  s.box(from + 1, 1, w - 2, s.configHeight - 2, { stroke: k.blue, width: 2 });
  s.box(from + 1, strip.y, w - 2, strip.h, { fill: k.card, stroke: k.blue, width: 2 });
  const middle = strip.y + strip.h / 2;
  const how = /** @type {const} */ ({ px: w < 70 ? 10 : 12, align: 'center' });
  s.write(`${now.shard}${w < 70 ? ' ' : '  v '}${now.major}|${now.minor}`, x, middle + (old ? 11 : 4), { ...how, colour: k.blue, bold: true });
  const struck = old ? s.write(old.shard, x, middle - 2, { ...how, colour: k.orange }) : 0;
  s.box(x - struck / 2, middle - 6, struck, 1, { fill: k.orange });
}

/** @param {Space} s @param {Collection} c @param {NonNullable<Lesson['inserts']>} inserts */
function drawInserts(s, c, { all, hot }) {
  const { g, colours: k } = s, row = hot && s.row(hot), [left, width] = s.span(c.ranges.length - 1);
  if (row) s.box(1, row.y + 1, s.width - 2, row.h - 2, { stroke: k.orange, width: 2 });
  g.fillStyle = row ? k.orange : k.blue;
  const hashed = Object.values(c.key).includes('hashed');
  all.forEach(({ shard, key }, i) => {
    const own = s.row(shard);
    if (!own || !key) return;
    // The last chunk has no upper bound, so its inserts are spread over its width in their order.
    const isLast = !hashed && rangeAt(c.ranges, key) === c.ranges.length - 1, x = isLast ? left + 6 + ((width - 12) * i) / all.length : s.xOf(key);
    const height = Math.max(own.h / 6, own.h - dotsTop - labelHeight);
    const scatter = (Math.sin(i + 1) * 10000) % 1; // depends only on the insert, so that the dots stand still
    g.fillRect(x - 1.5, own.y + dotsTop + height * Math.abs(scatter), 3, 3);
  });
}

/** Shades the range of a request. If no lesson describes the request, it also gets a label. @param {Space} s @param {Request} r @param {Collection} c */
export function drawRequestMarks(s, r, c) {
  const { blue } = s.colours, shown = r.ns === c.ns, [from, to] = shown && r.from ? s.edgesOf([r.from, r.to]) : [0, 0];
  s.g.globalAlpha = 0.12;
  s.box(from, s.fallY, to - from, s.height - s.fallY - 22, { fill: blue, round: 0 });
  s.g.globalAlpha = 1;
  if (r.replies) return;
  const { x, w } = clearPart(s.pointers, { x: 0, y: s.fallY + 4, w: s.width, h: 14 });
  s.write(shown ? r.text : r.ns, x ? x + 8 : w - 8, s.fallY + 16, { colour: blue, bold: true, align: x ? 'left' : 'right', most: w - 16 });
}

/** @param {Space} s @param {Collection} c @param {Lesson} lesson */
export function drawMarks(s, c, { outlines = [], lookup, refreshed, cut, inserts }) {
  const k = s.colours, strip = s.routers.at(-1);
  for (const { shard, span, tone } of outlines) {
    const row = shard === 'config' ? { y: 1, h: s.configHeight - 2 } : s.row(shard), [from, to] = s.edgesOf(span);
    if (row) s.box(from + 1.5, row.y + 0.5, to - from - 3, row.h - 1, { stroke: k[tone ?? 'blue'], width: 3, round: 4 });
  }
  if (lookup && strip) {
    const [from, to] = s.edgesOf(lookup);
    s.box(from + 1, strip.y, to - from - 2, strip.h, { stroke: k.blue, width: 2 });
  }
  if (cut) s.box(s.xOf(cut) - 1.5, 0, 3, s.configHeight + 2, { fill: k.blue, round: 0 });
  if (refreshed) drawRefresh(s, refreshed);
  if (inserts) drawInserts(s, c, inserts);
}
