// The map: left to right the shard key, top to bottom who has it.
import { outageOf } from './outages.js';
import { drawProcedure } from './procedures.js';
import { rangeAt, staleTimes } from './state.js';
import { drawConfig, drawRouter, stripOf } from './strips.js';
import { drawAsk, drawMoves, drawTraffic } from './traffic.js';
import { count, duration, keyText, primaryLostAt, primaryOf, rangeText, size } from './words.js';
/** @import { Band } from './members.js' */
/** @import { Strip } from './strips.js' */
/** @import { Procedure } from './procedures.js' */
/** @import { Collection, History, Key, Moment, Move, Range, Request } from './state.js' */
/**
 * @typedef {{ground: string, row: string, text: string, quiet: string, line: string, card: string, empty: string, full: string, edge: string, blue: string, orange: string}} Colours
 * @typedef {{history: History, at: number, moment: Moment, collection: Collection | null, ns: string, move: Move | null, ask: Request | null, still: boolean, clock: number,
 *   procedure: Procedure | null}} Picture
 * @typedef {{shard: string, y: number, h: number}} Row
 */
export const slideMs = 600;
/** Until then a request with an old map has not reached the right shard. */
const refusedMs = staleTimes.slice(0, 4).reduce((a, b) => a + b);
const totalsWidth = 126, leastWidthForTotals = 480, leastLevel = 0.03, leastBlock = 6, sparkMs = 15000;

/** Where keys are: each range as wide as the others; a new cut opens within a moment. */
export class Places {
  /** @param {Collection} c @param {number} at */
  constructor(c, at) {
    this.ranges = c.ranges;
    /** Where the key space ends for numbers: hashes fill it. */
    this.end = Object.values(c.key).includes('hashed') ? 2 ** 63 : 0;
    const n = c.ranges.length, t = at < c.changedAt ? 1 : Math.min(1, (at - c.changedAt) / slideMs);
    /** @type {number[]} */
    this.edges = c.ranges.map((_, i) => i / n);
    this.slides = t < 1 && c.previous.length > 0 && c.previous.length !== n;
    if (this.slides) {
      const before = new Places({ ...c, ranges: c.previous, previous: [] }, at);
      this.edges = c.ranges.map((r, i) => before.of(r.min) * (1 - t) + (i / n) * t);
    }
    this.edges.push(1);
  }
  /** The range that has a key. @param {Key} key */
  indexOf(key) { return rangeAt(this.ranges, key); }
  /** From 0 to 1. @param {Key} key @returns {number} */
  of(key) {
    const i = this.indexOf(key), min = this.ranges[i].min, max = this.ranges[i + 1]?.min;
    if (key[0] === min[0]) return this.edges[i];
    return this.edges[i] + (this.edges[i + 1] - this.edges[i]) * within(key, min, max, this.end);
  }
}

/** How far a key is in its range. The first and the last range have an open end: there a neighbour's width counts. @param {Key} key @param {Key} min @param {Key | undefined} max @param {number} end */
function within(key, min, max, end) {
  const n = key[2], low = min[2] ?? (end ? -end : undefined), high = max?.[2] ?? (end || undefined), open = 100;
  if (n === undefined) return bytes(key[0], min[0], max?.[0] ?? 'ff');
  if (low !== undefined && high !== undefined) return high > low ? (n - low) / (high - low) : 0;
  if (low !== undefined) return Math.min(0.97, (n - low) / Math.max(open, n - low));
  if (high !== undefined) return Math.max(0.03, 1 - (high - n) / Math.max(open, high - n));
  return 0.5 + Math.atan(n / 1000) / Math.PI;
}

/** The same by the encodings. @param {string} key @param {string} min @param {string} max */
function bytes(key, min, max) {
  let same = 0;
  while (same < key.length && min[same] === max[same] && key[same] === min[same]) same += 1;
  const number = (/** @type {string} */ s) => Number.parseInt(s.slice(same, same + 10).padEnd(10, '0'), 16);
  const low = number(min), high = number(max);
  return high > low ? Math.min(1, Math.max(0, (number(key) - low) / (high - low))) : 0.5;
}

export class Space {
  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    this.canvas = canvas;
    this.g = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    /** What part of the keys is in view. */
    this.zoom = { from: 0, to: 1 };
    /** @type {Row[]} */
    this.rows = [];
    /** @type {Strip[]} */
    this.routers = [];
    this.configHeight = this.width = this.height = this.rangeWidth = 0;
    /** Where requests begin to fall. */
    this.fallY = 0;
    /** @type {{key: string, places: Places | null, image: OffscreenCanvas} | null} */
    this.covered = null;
    /** @type {Colours} */
    this.colours = /** @type {any} */ ({});
    /** @type {Record<string, CanvasPattern>} */
    this.hatches = {};
    /** @type {Places | null} */
    this.places = null;
    /** How many ranges each shard has. @type {Map<string, number>} */
    this.shares = new Map();
    this.readColours();
  }

  readColours() {
    const style = getComputedStyle(document.documentElement);
    for (const name of ['ground', 'row', 'text', 'quiet', 'line', 'card', 'empty', 'full', 'edge', 'blue', 'orange'])
      this.colours[/** @type {keyof Colours} */ (name)] = style.getPropertyValue(`--${name}`).trim();
    this.hatches = {};
  }

  /** @param {string} colour */
  hatch(colour) {
    if (this.hatches[colour]) return this.hatches[colour];
    const tile = new OffscreenCanvas(16, 16), t = /** @type {OffscreenCanvasRenderingContext2D} */ (tile.getContext('2d'));
    t.strokeStyle = colour;
    t.lineWidth = 2;
    for (const x of [-16, 0, 16]) { t.beginPath(); t.moveTo(x - 1, 17); t.lineTo(x + 17, -1); t.stroke(); }
    const pattern = /** @type {CanvasPattern} */ (this.g.createPattern(tile, 'repeat'));
    pattern.setTransform(new DOMMatrix().scale(0.5));
    return (this.hatches[colour] = pattern);
  }

  /** Aligns the strips and the rows with the column of names. @param {Moment} moment @param {Collection | null} c @param {Band[]} bands */
  layOut(moment, c, bands) {
    this.configHeight = bands[0].h;
    this.routers = bands.filter(b => b.kind === 'router').map(b => stripOf(moment, c, b));
    this.rows = bands.filter(b => b.kind === 'shard').map(({ id, y, h }) => ({ shard: id, y, h }));
    this.fallY = Math.max(this.configHeight, ...this.routers.map(r => r.y + r.h));
    const { clientWidth: w, clientHeight: h } = this.canvas, ratio = devicePixelRatio;
    if (this.canvas.width !== Math.round(w * ratio) || this.canvas.height !== Math.round(h * ratio)) {
      this.canvas.width = Math.round(w * ratio);
      this.canvas.height = Math.round(h * ratio);
    }
    this.g.setTransform(ratio, 0, 0, ratio, 0, 0);
    this.g.imageSmoothingEnabled = false;
    this.width = w - (w < leastWidthForTotals ? 2 : totalsWidth);
    this.height = h;
  }

  /** @param {number} place from 0 to 1 */
  x(place) { return ((place - this.zoom.from) / (this.zoom.to - this.zoom.from)) * this.width; }
  /** @param {Key | null | undefined} key @param {number} [otherwise] */
  xOf(key, otherwise = 0) { return this.x(key && this.places ? this.places.of(key) : otherwise); }
  /** @param {string} shard */
  row(shard) { return this.rows.find(r => r.shard === shard); }

  /** @param {number} by @param {number} [at] a place in view, from 0 to 1 */
  zoomBy(by, at = 0.5) {
    const width = this.zoom.to - this.zoom.from, least = 4 / Math.max(4, this.places?.ranges.length ?? 4);
    const now = Math.min(1, Math.max(least, width * by)), centre = this.zoom.from + width * at;
    const from = Math.min(1 - now, Math.max(0, centre - now * at));
    this.zoom = { from, to: from + now };
  }

  /** @param {Picture} p */
  draw(p) {
    const { g, colours: k } = this;
    g.clearRect(0, 0, this.width + totalsWidth, this.height);
    this.place(p.collection, p.at);
    for (const row of this.rows) this.box(0, row.y, this.width, row.h, { fill: k.row });
    if (p.collection && this.places) {
      g.save();
      g.beginPath();
      g.rect(-2, -2, this.width + 4, this.height);
      g.clip();
      drawConfig(this, p, p.collection);
      for (const router of this.routers) drawRouter(this, p.collection, router);
      this.drawOldCopies(p, p.collection);
      this.drawRanges(p, p.collection);
      this.drawZones(p);
      drawMoves(this, p, p.collection);
      drawTraffic(this, p, p.collection);
      g.restore();
      this.drawAxis(p.collection);
    } else {
      for (const { y, h } of [{ y: 0, h: this.configHeight }, ...this.routers]) this.box(1, y + 1, this.width - 2, h - 2, { stroke: k.line });
    }
    if (p.ask) drawAsk(this, p, p.ask);
    if (p.procedure) drawProcedure(this, p.procedure);
    for (const row of this.rows) {
      this.drawOutage(p, row);
      this.drawTotals(p, row);
    }
  }

  /** @param {number} x @param {number} y @param {number} w @param {number} h @param {{fill?: string | CanvasPattern, stroke?: string, width?: number, dash?: number[], round?: number}} how */
  box(x, y, w, h, { fill, stroke, width = 1, dash = [], round = 3 }) {
    const { g } = this;
    g.beginPath();
    g.roundRect(x, y, Math.max(0, w), Math.max(0, h), Math.max(0, Math.min(round, w / 2, h / 2)));
    if (fill) { g.fillStyle = fill; g.fill(); }
    if (!stroke) return;
    g.strokeStyle = stroke;
    g.lineWidth = width;
    g.setLineDash(dash);
    g.stroke();
    g.setLineDash([]);
  }

  /** Returns the text's width. @param {string} text @param {number} x @param {number} y @param {{colour?: string, bold?: boolean, px?: number, align?: CanvasTextAlign, most?: number}} [how] */
  write(text, x, y, { colour = this.colours.text, bold = false, px = 12, align = 'left', most = Infinity } = {}) {
    const { g } = this;
    g.font = `${bold ? 700 : 400} ${px}px system-ui, "Liberation Sans", sans-serif`;
    g.fillStyle = colour;
    g.textAlign = align;
    const width = g.measureText(text).width;
    if (width <= most) g.fillText(text, x, y);
    return width;
  }

  /** A text in a box of its own. @param {string} text @param {number} x @param {number} y its middle @param {string} colour @param {boolean} [centred] */
  label(text, x, y, colour, centred = false) {
    const { g } = this;
    g.font = '700 12px system-ui, "Liberation Sans", sans-serif';
    const w = g.measureText(text).width + 16, left = Math.max(2, Math.min(this.width - w - 2, centred ? x - w / 2 : x));
    this.box(left, y - 12, w, 24, { fill: this.colours.card, stroke: colour, width: 1.4, round: 5 });
    this.write(text, left + 8, y + 4, { colour, bold: true });
  }

  /** Of a range: left edge and width. @param {number} i */
  span(i) {
    const { edges } = /** @type {Places} */ (this.places), x = this.x(edges[i]);
    return [x, this.x(edges[i + 1]) - x];
  }

  /** The numbers of the ranges that are in view. */
  inView() {
    const { edges } = /** @type {Places} */ (this.places);
    const first = Math.max(0, edges.findLastIndex(e => e <= this.zoom.from)), last = Math.min(edges.length - 2, edges.findLastIndex(e => e < this.zoom.to));
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  }

  /** A pixel for each shard and each pixel of the width: which part of the keys there the shard has. @param {Collection} c */
  coverage(c) {
    const width = Math.max(1, Math.round(this.width)), rows = new Map(this.rows.map((r, i) => [r.shard, i]));
    const key = JSON.stringify([width, this.zoom, [...rows.keys()], this.colours.edge]);
    if (this.covered?.key === key && this.covered.places === this.places) return this.covered.image;
    const image = new OffscreenCanvas(width, Math.max(1, rows.size)), parts = new Float32Array(width * image.height);
    for (const i of this.inView()) {
      const [x, w] = this.span(i), row = rows.get(c.ranges[i].shard);
      if (row === undefined) continue;
      for (let px = Math.max(0, Math.floor(x)); px < Math.min(width, x + w); px++) parts[row * width + px] += Math.min(px + 1, x + w) - Math.max(px, x);
    }
    const pixels = new ImageData(width, image.height), g = /** @type {OffscreenCanvasRenderingContext2D} */ (image.getContext('2d'));
    parts.forEach((part, i) => (pixels.data[i * 4 + 3] = 255 * Math.sqrt(part))); // the root: one range in ten is still seen
    g.putImageData(pixels, 0, 0);
    g.globalCompositeOperation = 'source-in';
    g.fillStyle = this.colours.edge;
    g.fillRect(0, 0, width, image.height);
    this.covered = { key, places: this.places, image };
    return image;
  }

  /** Made anew only when the ranges change or slide: there may be 20,000. @param {Collection | null} c @param {number} at */
  place(c, at) {
    this.rangeWidth = this.width / (this.zoom.to - this.zoom.from) / (c?.ranges.length ?? 1);
    if (c && this.places?.ranges === c.ranges && !this.places.slides && at - c.changedAt >= slideMs) return;
    this.places = c && new Places(c, at);
    this.shares.clear();
    for (const r of c?.ranges ?? []) this.shares.set(r.shard, (this.shares.get(r.shard) ?? 0) + 1);
  }

  /** Draws a bracket for each zone range above the first shard. @param {Picture} p */
  drawZones({ moment: { cluster }, ns }) {
    if (cluster?.ns !== ns || !this.rows.length) return;
    const y = this.rows[0].y - 8, colour = this.colours.quiet;
    for (const [name, min, max] of cluster.zones) {
      const x = this.xOf(min), w = (max[1] === 'Max' ? this.x(1) : this.xOf(max)) - x;
      this.box(x + 2, y, Math.max(2, w - 4), 3, { fill: colour });
      this.write(`zone ${name}`, x + 4, y - 5, { colour, bold: true, most: Math.max(w, 90) });
    }
  }

  /** @param {Picture} p @param {Collection} c */
  drawOldCopies(p, c) {
    const k = this.colours;
    for (const o of c.orphans) {
      const row = this.row(o.shard);
      if (!row) continue;
      const x = this.xOf(o.min), w = (o.max[1] === 'Max' ? this.x(1) : this.xOf(o.max)) - x;
      this.box(x + 1.5, row.y + 1, w - 3, row.h - 2, { fill: this.hatch(k.edge), stroke: k.edge, dash: [4, 3] });
      if (row.h < 56 || w < 92) continue;
      const left = o.until - p.at, goes = left > 0 ? `for ${Math.floor(left / 60000)}:${String(Math.floor(left / 1000) % 60).padStart(2, '0')}` : 'deleted soon';
      this.box(x + 6, row.y + row.h - 42, 84, 36, { fill: k.row });
      this.write('Orphans', x + 10, row.y + row.h - 27, { bold: true, colour: k.quiet });
      this.write(goes, x + 10, row.y + row.h - 12, { colour: k.quiet });
    }
  }

  /** How full a range is; more than 1: past the chunk size. One that was not measured yet has its part of the shard's. @param {Collection} c @param {Range} r */
  level(c, r) {
    const bytes = c.sizes[r.min[0]] ?? (c.totals[r.shard] ?? 0) / Math.max(1, this.shares.get(r.shard) ?? 1);
    return bytes ? Math.max(leastLevel, bytes / c.chunkSize) : 0;
  }

  /** @param {Picture} p @param {Collection} c */
  drawRanges(p, c) {
    if (this.rangeWidth < leastBlock) {
      const image = this.coverage(c);
      this.rows.forEach((row, i) => this.g.drawImage(image, 0, i, image.width, 1, 0, row.y, image.width, row.h));
      return;
    }
    const refused = p.ask?.legs.some(l => l[3] === 'stale') && p.at - p.ask.begins < refusedMs;
    const asked = p.ask?.key && !refused ? new Set(p.ask.legs.filter(l => l[3] === 'ok').map(l => l[0])) : null;
    this.inView().forEach(i => {
      const r = c.ranges[i], row = this.row(r.shard), [x, w] = this.span(i);
      if (!row) return;
      let { y } = row;
      const slide = p.history.moves.findLast(m => m.ns === c.ns && m.min[0] === r.min[0] && m.commits !== null && m.commits <= p.at);
      const old = slide && slide.to === r.shard && p.at - /** @type {number} */ (slide.commits) < slideMs && !p.still ? this.row(slide.from) : undefined;
      if (old && slide) {
        const t = (p.at - /** @type {number} */ (slide.commits)) / slideMs, eased = t * t * (3 - 2 * t);
        y = old.y + (row.y - old.y) * eased;
      }
      const lit = !!asked?.has(r.shard) && !!p.ask && overlaps(p.ask, r, c.ranges[i + 1]);
      this.drawBlock(c, r, { x, w, y, h: row.h, next: c.ranges[i + 1], lit });
    });
  }

  /** @param {Collection} c @param {Range} r @param {{x: number, w: number, y: number, h: number, next: Range | undefined, lit: boolean}} at */
  drawBlock(c, r, { x, w, y, h, next, lit }) {
    const { g, colours: k } = this, level = this.level(c, r), known = c.sizes[r.min[0]] !== undefined;
    g.save();
    g.beginPath();
    g.roundRect(x + 1.5, y, w - 3, h, 4);
    g.clip();
    g.fillStyle = k.empty;
    g.fillRect(x, y, w, h);
    const fill = h * Math.min(1, level);
    g.fillStyle = k.full;
    g.fillRect(x, y + h - fill, w, fill);
    g.fillStyle = k.edge;
    if (known) g.fillRect(x, y + h - fill - 0.5, w, 1);
    g.restore();
    this.box(x + 1.5, y + 0.5, w - 3, h - 1, { stroke: lit ? k.blue : k.edge, width: lit ? 3 : 1, round: 4 });
    if (h < 22 || w < 40) return;
    const most = w - 14, bytes = known ? c.sizes[r.min[0]] : (c.totals[r.shard] ?? 0) / (this.shares.get(r.shard) ?? 1), baseline = y + h - (h < 44 ? 7 : 27);
    if (this.write(rangeText(r.min, next?.min ?? null), x + 8, baseline, { bold: true, most }) > most) this.write(`${keyText(r.min)} …`, x + 8, baseline, { bold: true, most });
    const text = `${known ? '' : '≈ '}${size(bytes)}`, note = r.jumbo ? ', jumbo' : level > 1 ? ', full' : '', colour = r.jumbo ? k.orange : k.text;
    if (h >= 44 && (known || r.shard in c.totals) && this.write(text + note, x + 8, y + h - 11, { most, colour }) > most) this.write(r.jumbo ? 'jumbo' : text, x + 8, y + h - 11, { most, colour });
  }

  /** @param {Collection} c */
  drawAxis(c) {
    let free = 0;
    const { edges } = /** @type {Places} */ (this.places), end = this.width - 40; // the rest is for the label Max
    c.ranges.forEach((r, i) => {
      const x = this.x(edges[i]);
      if (x < free - 1 || x > end) return;
      const text = keyText(r.min), width = this.write(text, 0, 0, { most: -1 }), left = i ? x - width / 2 : Math.max(0, x);
      if (left < free || left + width > end) return;
      this.write(text, left, this.height - 6, { colour: this.colours.quiet });
      free = left + width + 20;
    });
    if (this.zoom.to === 1) this.write('Max', this.width, this.height - 6, { colour: this.colours.quiet, align: 'right' });
  }

  /** @param {Picture} p @param {Row} row */
  drawOutage(p, row) {
    const outage = outageOf(p.moment, row.shard), k = this.colours;
    if (!outage) return;
    const waiting = p.moment.rate[row.shard]?.waiting ?? 0;
    this.g.globalAlpha = 0.55;
    this.box(0, row.y, this.width, row.h, { fill: k.row });
    this.g.globalAlpha = 0.6;
    this.box(0, row.y, this.width, row.h, { fill: this.hatch(k.orange) });
    this.g.globalAlpha = 1;
    this.box(1, row.y + 1, this.width - 2, row.h - 2, { stroke: k.orange, width: 2 });
    const since = primaryLostAt(p.moment, row.shard), leaderless = `No primary${since ? ` for ${duration(Math.max(0, p.clock - since))}` : ''}`;
    const text = outage.label ?? leaderless;
    const writes = waiting && this.width > 300 ? `, ${waiting} ${waiting === 1 ? 'write waits' : 'writes wait'}` : '';
    this.label(text + writes, this.width / 2, row.y + row.h / 2, k.orange, true);
  }

  /** Draws the size and the write rate of the selected collection. @param {Picture} p @param {Row} row */
  drawTotals(p, row) {
    const { g, colours: k } = this, x = this.width + 16, w = 96, total = p.collection?.totals[row.shard], { rates } = p.history;
    /** @type {number[]} */
    const spark = [];
    let waited = 0, last = rates.length - 1;
    while (last >= 0 && rates[last].at > p.clock) last--;
    for (let i = last; i >= 0 && rates[i].at > p.clock - sparkMs; i--) {
      const figures = rates[i].shards[row.shard];
      spark.push((p.ns ? figures?.writesTo?.[p.ns] : figures?.writes) ?? 0);
      if (spark.length <= 8 && figures?.waiting) waited++;
    }
    const second = spark.slice(0, 4).reduce((a, b) => a + b, 0), high = row.h >= 56, y = row.y + row.h / 2;
    if (high) {
      if (total !== undefined) this.write(size(total), x, y - 13, { bold: true, px: 14 });
      this.write(`${count(second)} writes/s`, x, y + 4, { colour: k.quiet });
    } else if (total !== undefined && row.h > 12) this.write(size(total), x, y + 4);
    const most = Math.max(20, ...spark), base = high ? y + 30 : row.y + row.h - 1, tall = high ? 18 : Math.min(14, row.h - 2), left = high ? x : x + 58, step = (high ? w : 44) / 60;
    g.fillStyle = k.blue;
    spark.forEach((n, i) => g.fillRect(left + (59 - i) * step, base - (n / most) * tall, Math.max(0.6, step - 0.3), (n / most) * tall));
    g.fillStyle = waited || !primaryOf(p.moment, row.shard) ? k.orange : k.line;
    g.fillRect(left, base, 60 * step, 1);
  }
}

/** Whether a request concerns a range. @param {Request} ask @param {Range} r @param {Range | undefined} next */
function overlaps(ask, r, next) {
  if (!ask.from || !ask.to) return true;
  return (!next || ask.from[0] < next.min[0]) && (ask.to[0] === ask.from[0] ? ask.to[0] >= r.min[0] : ask.to[0] > r.min[0] || ask.from[0] === r.min[0]);
}
