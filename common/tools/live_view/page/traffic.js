// What moves: requests fall from the router, ranges go from one shard to another.
import { isCountedInsert } from './evidence.js';
import { heldMigration, lastingMigrations } from './holds.js';
import { rangeAt } from './ranges.js';
import { lastAt, stepTimes } from './state.js';
import { size } from './words.js';
/** @import { Picture, Row, Space } from './map.js' */
/** @import { Collection, Key, Move, Request } from './state.js' */

const fallMs = 450, landMs = 300, mostDots = 80;

/** The step of something that is told, and how far it is in it. @param {number[]} times @param {number} ms @returns {[number, number]} */
export function stepAt(times, ms) {
  let step = 0;
  while (step < times.length - 1 && ms >= times[step]) ms -= times[step++];
  return [step, Math.min(1, Math.max(0, ms / times[step]))];
}

/** A move's step; one that is under way copies until it is over. @param {Move} m @param {number} at @returns {[number, number]} */
export function moveStep(m, at) {
  const times = stepTimes.map(ms => ms * m.pace), first = times[0] + times[1] + times[2], since = at - m.begins;
  if (since < first) return stepAt(times.slice(0, 3), since);
  if (m.commits !== null && at >= m.commits) return [5, Math.min(1, (at - m.commits) / times[5])];
  const waits = m.commits === null ? Infinity : m.commits - times[4];
  if (at >= waits) return [4, (at - waits) / times[4]];
  return [3, m.commits === null ? 0 : (since - first) / Math.max(1, waits - m.begins - first)];
}

/**
 * Returns the migrations to draw. `step` counts from 0, and `share` is the copied fraction if it is known.
 * @param {Picture} p @returns {{from: string, to: string, min?: Key, max?: Key | null, step: number, share?: number, bytes?: number, pace?: number}[]}
 */
function movesOf({ history, moment, ns, at }) {
  const animated = history.moves.filter(m => m.ns === ns && m.begins <= at && m.ends > at).flatMap(m => {
    const [step, share] = moveStep(m, at);
    return step === 5 ? [] : { ...m, step, share: m.commits === null ? undefined : share };
  });
  const lasting = lastingMigrations(moment).filter(m => m.ns === ns).flatMap(m => {
    const held = m === heldMigration(moment);
    return m.step === 6 && !(held && moment.hold?.step === 'committed') ? [] : { ...m, step: m.step - 1, share: held ? 1 : undefined };
  });
  return [...animated, ...lasting];
}

/** @param {Space} s @param {Picture} p @param {Collection} c */
export function drawMoves(s, p, c) {
  const { g, colours: k } = s;
  for (const m of movesOf(p)) {
    const from = s.row(m.from), to = s.row(m.to), { step } = m, bound = m.min ?? m.max;
    if (!from || !to || !bound) continue;
    if (step === 5) {
      drawBlocked(s, from, 'reads and writes blocked');
      continue;
    }
    // A missing bound is drawn at the end of the chunk.
    const chunk = m.min ? rangeAt(c.ranges, bound) : Math.max(0, c.ranges.findLastIndex(r => r.min[0] < bound[0])), max = m.max ?? c.ranges[chunk + 1]?.min;
    const block = s.blocks[chunk], x = s.xOf(m.min ?? c.ranges[chunk].min), keysWidth = s.xOf(max?.[1] === 'Max' ? null : max, 1) - x;
    // The keys do not reveal the size of a part of a chunk. The balancer migrates one chunk size.
    const chunkWidth = s.span(chunk)[1], bytes = keysWidth < chunkWidth - 1 ? Math.min(block.bytes, c.chunkSize) : block.bytes;
    const w = Math.max(4, bytes < block.bytes ? Math.min(keysWidth, (chunkWidth * bytes) / block.bytes) : keysWidth);
    const share = step < 3 ? 0 : step > 3 ? 1 : (m.share ?? Math.min(0.98, (m.bytes ?? 0) / Math.max(1, bytes)));
    const level = to.h * (block.level || 0.5) * share;
    s.box(x + 1.5, to.y + 1, w - 3, to.h - 2, { fill: k.row });
    g.globalAlpha = 0.45;
    s.box(x + 3, to.y + to.h - level, w - 6, Math.max(0, level - 2), { fill: k.blue, round: 1 });
    g.globalAlpha = 1;
    s.box(x + 2, to.y + 1.5, w - 4, to.h - 3, { stroke: k.blue, width: 2, dash: [5, 3] });
    if (step >= 2) drawBeads(s, x + w / 2, from, to, p.still ? 0 : p.at);
    if ((m.pace ?? 1) < 1) continue; // the labels of a series would only flicker
    const progress = m.share === undefined ? `copying ${m.bytes ? size(m.bytes) : ''}` : `copied ${Math.round(share * 100)} %`;
    if (step === 4) for (const row of [from, to]) drawBlocked(s, row, 'writes blocked');
    else s.label(['recipient', 'recipient', 'starts to copy', progress][step], x + w / 2, to.y + Math.min(20, to.h / 2), k.blue);
  }
}

/** Frames a whole row, because a critical section covers all of a shard's chunks. @param {Space} s @param {Row} row @param {string} text */
function drawBlocked(s, row, text) {
  s.box(1, row.y + 1, s.width - 2, row.h - 2, { stroke: s.colours.orange, width: 3 });
  s.label(text, s.width / 2, row.y + Math.min(20, row.h / 2), s.colours.orange);
}

/** @param {Space} s @param {number} x @param {Row} from @param {Row} to @param {number} at */
function drawBeads(s, x, from, to, at) {
  const { g } = s, down = to.y > from.y, top = down ? from.y + from.h : to.y + to.h, bottom = down ? to.y : from.y;
  g.strokeStyle = g.fillStyle = s.colours.blue;
  g.lineWidth = 2;
  g.beginPath();
  g.moveTo(x, top - 6);
  g.lineTo(x, bottom + 6);
  g.stroke();
  const length = bottom - top + 12, apart = 22;
  for (let d = ((at / 12) % apart); d < length; d += apart) g.fillRect(x - 4, (down ? top - 6 + d : bottom + 6 - d) - 5, 8, 10);
}

/** The shard that a key has in the picture. @param {Space} s @param {Collection} c @param {Key} key */
const rowOf = (s, c, key) => (s.places ? s.row(c.ranges[s.places.indexOf(key)].shard) : undefined);

/** @param {Space} s @param {Picture} p @param {Collection} c */
export function drawTraffic(s, p, c) {
  const { requests } = p.history, { g, colours: k } = s, y0 = s.fallY;
  if (p.ask || p.lesson) g.globalAlpha = 0.45;
  let drawn = 0;
  for (let i = lastAt(requests, p.clock); i >= 0 && requests[i].at > p.clock - fallMs - landMs && drawn < mostDots; i--) {
    const r = requests[i];
    if (r.ns !== c.ns || (p.lesson?.inserts && !isCountedInsert(r))) continue; // other requests would contradict the lesson's counts
    drawn++;
    if (!r.from) {
      drawScattered(s, p, r);
      continue;
    }
    const row = rowOf(s, c, r.from), x = s.xOf(r.from), age = p.clock - r.at;
    if (!row || x < 0 || x > s.width) continue;
    const y1 = row.y + row.h * (1 - s.blocks[rangeAt(c.ranges, r.from)].level);
    const wide = r.to && r.to[0] !== r.from[0] ? Math.max(0, s.xOf(r.to) - x) : 0;
    if (age < fallMs && !p.still) {
      const t = age / fallMs, y = y0 + (y1 - y0) * t * t;
      g.strokeStyle = g.fillStyle = k.blue;
      g.lineWidth = 1;
      g.beginPath();
      g.moveTo(x, y - 4 - 14 * t);
      g.lineTo(x, y);
      g.stroke();
      if (wide > 4) g.fillRect(x, y - 2, wide, 4);
      else dot(s, x, y, 4, !r.writes);
    } else {
      g.fillStyle = k.blue;
      const alpha = g.globalAlpha;
      g.globalAlpha = alpha * Math.max(0, 1 - (age - fallMs) / landMs);
      g.fillRect(x - 7, y1 - 1.5, 14, 3);
      g.globalAlpha = alpha;
    }
  }
  g.globalAlpha = 1;
  for (const w of p.moment.waiting) {
    const row = s.row(w.shard);
    if (w.ns !== c.ns || !w.from || !row) continue;
    g.fillStyle = k.orange;
    dot(s, s.xOf(w.from), row.top - 7, 6, false);
  }
}

/** A request without the key: a line over the whole width, through all rows. @param {Space} s @param {Picture} p @param {Request} r */
function drawScattered(s, p, r) {
  const t = (p.clock - r.at) / fallMs, last = s.rows.at(-1);
  if (t >= 1 || !last) return;
  s.g.fillStyle = s.colours.blue;
  s.g.fillRect(0, s.fallY + (p.still ? 8 : (last.y - s.fallY) * t * t), s.width, 1);
}

/** @param {Space} s @param {number} x @param {number} y @param {number} r @param {boolean} ring a read */
function dot(s, x, y, r, ring) {
  const { g } = s;
  g.beginPath();
  g.arc(x, y, r, 0, 7);
  if (!ring) { g.fill(); return; }
  const colour = g.fillStyle;
  g.fillStyle = s.colours.card;
  g.fill();
  g.lineWidth = 2;
  g.stroke();
  g.fillStyle = colour;
}
