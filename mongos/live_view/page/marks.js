// Draws the marks of a lesson on the map: outlines, arrows, and a dot for each counted insert.
import { rangeAt } from './ranges.js';
/** @import { Lesson, Span } from './lessons.js' */
/** @import { Space } from './map.js' */
/** @import { Collection } from './state.js' */

/** The dots keep clear of the card at the top of a row and of the labels at its bottom, in pixels. */
const cardHeight = 36, labelHeight = 52;

/** Draws a vertical arrow that ends at `y1`. @param {Space} s @param {number} x @param {number} y0 @param {number} y1 */
export function drawArrow(s, x, y0, y1, width = 3) {
  const { g } = s, head = Math.sign(y1 - y0) * (3 * width + 1);
  g.fillStyle = s.colours.blue;
  g.fillRect(x - width / 2, y0, width, y1 - y0 - head);
  g.beginPath();
  g.moveTo(x, y1);
  g.lineTo(x - 2 * width - 1, y1 - head);
  g.lineTo(x + 2 * width + 1, y1 - head);
  g.fill();
}

/** Shows the outdated row above its replacement, and where the replacement came from. @param {Space} s @param {NonNullable<Lesson['refreshed']>} refreshed */
function drawRefresh(s, { span, old, now }) {
  const k = s.colours, strip = s.routers.at(-1), [from, to] = s.edgesOf(span), w = to - from, x = from + w / 2;
  if (!strip) return;
  s.box(from + 1, 1, w - 2, s.configHeight - 2, { stroke: k.blue, width: 2 });
  s.box(from + 1, strip.y, w - 2, strip.h, { fill: k.card, stroke: k.blue, width: 2 });
  const middle = strip.y + strip.h / 2, textOf = (/** @type {typeof now} */ r) => `${r.shard}${w < 70 ? ' ' : '  v '}${r.major}|${r.minor}`;
  const how = /** @type {const} */ ({ px: w < 70 ? 10 : 12, align: 'center' });
  s.write(textOf(now), x, middle + (old ? 11 : 4), { ...how, colour: k.blue, bold: true });
  const struck = old ? s.write(textOf(old), x, middle - 2, { ...how, colour: k.orange }) : 0;
  s.box(x - struck / 2, middle - 6, struck, 1, { fill: k.orange });
  drawArrow(s, to - 2, s.configHeight - 10, strip.y + 6);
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
    const top = own.h < cardHeight + labelHeight + 12 ? own.h / 2 : cardHeight, height = top === cardHeight ? own.h - top - labelHeight : own.h / 2 - 4;
    const scatter = (Math.sin(i + 1) * 10000) % 1; // depends only on the insert, so that the dots stand still
    g.fillRect(x - 1.5, own.y + top + height * Math.abs(scatter), 3, 3);
  });
}

/** @param {Space} s @param {NonNullable<Lesson['moves']>} moves */
function drawMoveArrows(s, moves) {
  for (const { span, from, to } of moves) {
    const donor = s.row(from), recipient = s.row(to), [left, right] = s.edgesOf(span), single = moves.length === 1;
    if (!donor || !recipient) continue;
    // A single arrow passes the labels on their right. The arrows of a series lie inside their chunks.
    const middle = recipient.y + recipient.h * 0.6, half = Math.sign(recipient.y - donor.y) * recipient.h * 0.15;
    if (single) drawArrow(s, right - (right - left > 70 ? 12 : 1), donor.y + donor.h * 0.3, recipient.y + recipient.h * 0.3, 4);
    else if (right - left < 40) drawArrow(s, (left + right) / 2, middle - half, middle + half, 2);
  }
}

/** Fades the chunks that a lesson is not about. @param {Space} s @param {Span} focus */
function drawVeil(s, focus) {
  const { g } = s, [from, to] = s.edgesOf(focus);
  g.globalAlpha = 0.7;
  g.fillStyle = s.colours.row;
  for (const { y, h } of s.rows) for (const [left, right] of [[s.x(0), from], [to, s.x(1)]]) g.fillRect(left, y, right - left, h);
  g.globalAlpha = 1;
}

/** Numbers the places of a lesson's steps. @param {Space} s @param {Span} focus @param {NonNullable<Lesson['steps']>} steps */
function drawStepNumbers(s, focus, steps) {
  const [from, to] = s.edgesOf(focus);
  steps.forEach(({ on, tone }, i) => {
    const row = s.row(on), [x, y] = row ? [from + 12, row.y + Math.min(22, row.h / 2)] : [Math.min(to - 2, s.x(1) - 8), s.configHeight - 10];
    s.box(x - 8, y - 8, 16, 16, { fill: s.colours[tone ?? 'blue'], round: 8 });
    s.write(String(i + 1), x, y + 4, { colour: s.colours.ground, bold: true, align: 'center' });
  });
}

/** @param {Space} s @param {Collection} c @param {Lesson} lesson */
export function drawMarks(s, c, { focus, steps, outlines = [], moves = [], lookup, refreshed, cut, inserts }) {
  const k = s.colours, strip = s.routers.at(-1);
  if (focus) drawVeil(s, focus);
  for (const { shard, span, tone } of outlines) {
    const row = s.row(shard), [from, to] = s.edgesOf(span);
    if (row) s.box(from + 1.5, row.y + 0.5, to - from - 3, row.h - 1, { stroke: k[tone ?? 'blue'], width: 3, round: 4 });
  }
  if (lookup && strip) {
    const [from, to] = s.edgesOf(lookup);
    s.box(from + 1, strip.y, to - from - 2, strip.h, { stroke: k.blue, width: 2 });
  }
  if (cut) for (let y = 0; y < s.height - 22; y += 9) s.box(s.xOf(cut) - 1, y, 2, 5, { fill: k.blue, round: 0 });
  drawMoveArrows(s, moves);
  if (refreshed) drawRefresh(s, refreshed);
  if (focus && steps) drawStepNumbers(s, focus, steps);
  if (inserts) drawInserts(s, c, inserts);
}
