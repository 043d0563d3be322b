// The map: left to right the shard key, top to bottom who has it.
import { clearPart, drawPointers, placePointers } from './arrows.js';
import { drawBars } from './bars.js';
import { drawMarks, drawRequestMarks } from './marks.js';
import { overlaps, rangeAt } from './ranges.js';
import { blocksOf } from './sizes.js';
import { staleTimes } from './state.js';
import { drawConfig, drawRouter, stripOf } from './strips.js';
import { drawMoves, drawTraffic } from './traffic.js';
import { abbreviations, keyText, outageOf, rangeText, sizeText } from './words.js';
/** @import { Pointers } from './arrows.js' */
/** @import { Lesson, Span } from './lessons.js' */
/** @import { Band } from './members.js' */
/** @import { Block } from './sizes.js' */
/** @import { Strip } from './strips.js' */
/** @import { Collection, History, Key, Moment, Move, Range, Request } from './state.js' */
/**
 * @typedef {{ground: string, row: string, text: string, quiet: string, line: string, card: string, empty: string, full: string, over: string, edge: string, blue: string, orange: string,
 *   warm: string, hot: string}} Colours
 * @typedef {{history: History, at: number, moment: Moment, collection: Collection | null, ns: string, move: Move | null, ask: Request | null, still: boolean, clock: number,
 *   lesson: Lesson | null, chunk: number}} Picture `chunk` is the index of the selected chunk, or -1.
 * @typedef {{shard: string, top: number, y: number, h: number}} Row The chunks start at `y`, and a caption lies between `top` and `y`.
 * @typedef {{x: number, y: number, w: number, h: number}} Rectangle
 */
const slideMs = 500;
/** Until then a request with an old map has not reached the right shard. */
const refusedMs = staleTimes.slice(0, 4).reduce((a, b) => a + b);
const wideBars = 164, barsHeight = 17, leastWidthForWideBars = 420, leastLevel = 0.02, leastBlock = 6, mostSliding = 300;
/** A chunk is drawn as oversized from this multiple of the chunk size on, because the balancer's own chunks can be slightly larger. */
const oversizedFrom = 1.05;
/** The opacity of a chunk outside a lesson's focus. Its labels stay opaque. */
const dimmedAlpha = 0.3;

/** The horizontal positions of the chunks and of keys, from 0 to 1. */
class Places {
  /** @param {Collection} c @param {Block[]} blocks */
  constructor(c, blocks) {
    this.ranges = c.ranges;
    /** Where the key space ends for numbers: hashes fill it. */
    this.end = Object.values(c.key).includes('hashed') ? 2 ** 63 : 0;
    this.totalWidth = blocks.reduce((sum, b) => sum + b.width, 0);
    let edge = 0;
    this.targets = [0, ...blocks.map(b => (edge += b.width) / this.totalWidth)];
    this.edges = this.starts = this.targets;
    this.since = performance.now();
  }
  /** Lets the edges start at their earlier positions. A new edge starts inside the chunk that was split. @param {Places} before */
  slideFrom(before) {
    this.edges = this.starts = [...this.ranges.map((r, i) => {
      const old = before.indexOf(r.min), left = before.edges[old];
      return before.ranges[old].min[0] === r.min[0] ? left : Math.max(left, Math.min(before.edges[old + 1], this.targets[i]));
    }), 1];
  }
  slide() {
    if (this.edges === this.targets) return;
    const t = (performance.now() - this.since) / slideMs;
    this.edges = t >= 1 ? this.targets : this.targets.map((target, i) => this.starts[i] + (target - this.starts[i]) * t);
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
    this.configHeight = this.width = this.height = this.rangeWidth = this.barsWidth = 0;
    /** Where requests begin to fall. */
    this.fallY = 0;
    /** @type {{key: string, edges: number[] | undefined, image: OffscreenCanvas} | null} */
    this.covered = null;
    /** @type {Colours} */
    this.colours = /** @type {any} */ ({});
    /** @type {Record<string, CanvasPattern>} */
    this.hatches = {};
    /** @type {Places | null} */
    this.places = null;
    /** The state from which `places` and `blocks` were computed. @type {Collection | null} */
    this.placed = null;
    /** @type {Block[]} */
    this.blocks = [];
    /** @type {Pointers} */
    this.pointers = { arrows: [], badges: [] };
    this.readColours();
  }

  readColours() {
    const style = getComputedStyle(document.documentElement);
    for (const name of ['ground', 'row', 'text', 'quiet', 'line', 'card', 'empty', 'full', 'over', 'edge', 'blue', 'orange', 'warm', 'hot'])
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
    this.fallY = Math.max(this.configHeight, ...this.routers.map(r => r.y + r.h));
    const { clientWidth: w, clientHeight: h } = this.canvas, ratio = devicePixelRatio;
    if (this.canvas.width !== Math.round(w * ratio) || this.canvas.height !== Math.round(h * ratio)) {
      this.canvas.width = Math.round(w * ratio);
      this.canvas.height = Math.round(h * ratio);
    }
    this.g.setTransform(ratio, 0, 0, ratio, 0, 0);
    this.g.imageSmoothingEnabled = false;
    this.barsWidth = w < leastWidthForWideBars ? 0 : wideBars; // a narrow map has each bar below its row
    this.rows = bands.filter(b => b.kind === 'shard').map(band => ({ shard: band.id, top: band.y, y: band.y, h: band.h - (this.barsWidth ? 0 : barsHeight) }));
    this.width = w - this.barsWidth;
    this.height = h;
  }

  /** Frees the top of every row for captions. All rows shrink alike, so that the chunks keep one scale. @param {number} height */
  reserveCaptions(height) {
    for (const row of this.rows) Object.assign(row, { y: row.y + height, h: row.h - height });
  }

  /** @param {number} place from 0 to 1 */
  x(place) { return ((place - this.zoom.from) / (this.zoom.to - this.zoom.from)) * this.width; }
  /** @param {Key | null | undefined} key @param {number} [otherwise] */
  xOf(key, otherwise = 0) { return this.x(key && this.places ? this.places.of(key) : otherwise); }
  /** @param {Span} span */
  edgesOf([min, max]) { return [this.xOf(min), this.xOf(max?.[1] === 'Max' ? null : max, 1)]; }
  /** @param {string} shard */
  row(shard) { return this.rows.find(r => r.shard === shard); }

  /** @param {number} by @param {number} [at] a place in view, from 0 to 1 */
  zoomBy(by, at = 0.5) {
    const width = this.zoom.to - this.zoom.from, least = 4 / Math.max(4, this.places?.totalWidth ?? 4);
    const now = Math.min(1, Math.max(least, width * by)), centre = this.zoom.from + width * at;
    const from = Math.min(1 - now, Math.max(0, centre - now * at));
    this.zoom = { from, to: from + now };
  }

  /** @param {Picture} p */
  draw(p) {
    const { g, colours: k } = this;
    g.clearRect(0, 0, this.width + this.barsWidth, this.height);
    this.place(p.collection, p.still);
    this.pointers = placePointers(this, p);
    for (const row of this.rows) this.box(0, row.y, this.width, row.h, { fill: row.shard === p.lesson?.inserts?.hot ? k.warm : k.row });
    if (p.collection && this.places) {
      g.save();
      g.beginPath();
      g.rect(-2, -2, this.width + 4, this.height);
      g.clip();
      drawConfig(this, p, p.collection);
      for (const router of this.routers) drawRouter(this, p.collection, router);
      this.drawOldCopies(p.collection);
      this.labelOrphans(p, p.collection);
      this.drawRanges(p, p.collection);
      this.drawSelection(p.collection, p.chunk);
      this.drawZones(p);
      drawMoves(this, p, p.collection);
      drawTraffic(this, p, p.collection);
      if (p.lesson) drawMarks(this, p.collection, p.lesson);
      if (p.ask) drawRequestMarks(this, p.ask, p.collection);
      g.restore();
      this.drawAxis(p.collection);
    } else {
      for (const { y, h } of [{ y: 0, h: this.configHeight }, ...this.routers]) this.box(1, y + 1, this.width - 2, h - 2, { stroke: k.line });
    }
    for (const row of this.rows) this.drawOutage(p, row);
    drawBars(this, p);
    drawPointers(this, this.pointers);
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

  /** A text in a box of its own. @param {string} text @param {number} x its centre @param {number} y its middle @param {string} colour */
  label(text, x, y, colour) {
    const { g } = this;
    g.font = '700 12px system-ui, "Liberation Sans", sans-serif';
    const w = g.measureText(text).width + 16, clear = clearPart(this.pointers, { x: 2, y: y - 12, w: this.width - 4, h: 24 });
    const left = Math.max(2, Math.min(clear.x + clear.w - w, Math.max(clear.x, x - w / 2)));
    this.box(left, y - 12, w, 24, { fill: this.colours.card, stroke: colour, width: 1.4, round: 5 });
    this.write(text, left + 8, y + 4, { colour, bold: true });
  }

  /** Of a range: left edge and width. @param {number} i */
  span(i) {
    const { edges } = /** @type {Places} */ (this.places), x = this.x(edges[i]);
    return [x, this.x(edges[i + 1]) - x];
  }

  /** Returns the number of the chunk that is drawn at a point, or undefined. @param {number} x @param {number} y */
  chunkAt(x, y) {
    const shard = this.rows.find(row => row.y <= y && y < row.y + row.h)?.shard;
    if (!this.places || x > this.width) return undefined;
    return this.inView().findLast(i => {
      const [left, w] = this.span(i);
      return this.placed?.ranges[i].shard === shard && left <= x && x < left + Math.max(w, leastBlock);
    });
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
    if (this.covered?.key === key && this.covered.edges === this.places?.edges) return this.covered.image;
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
    this.covered = { key, edges: this.places?.edges, image };
    return image;
  }

  /** Computes the blocks only if the chunks or their sizes have changed, because there may be 20,000. @param {Collection | null} c @param {boolean} still */
  place(c, still) {
    const { placed, places: before } = this;
    if (c?.ranges !== placed?.ranges || c?.sizes !== placed?.sizes || c?.totals !== placed?.totals || c?.orphans !== placed?.orphans) {
      this.blocks = c ? blocksOf(c) : [];
      this.places = c && new Places(c, this.blocks);
      this.placed = c;
      if (before && !still && c?.key === placed?.key && this.blocks.length <= mostSliding) this.places?.slideFrom(before);
    }
    this.places?.slide();
    this.rangeWidth = this.width / (this.zoom.to - this.zoom.from) / (this.places?.totalWidth ?? 1);
  }

  /** @param {Collection} c @param {number} i */
  drawSelection(c, i) {
    const row = i < 0 ? undefined : this.row(c.ranges[i].shard);
    if (!row) return;
    const [x, w] = this.span(i);
    this.box(x + 0.5, row.y - 0.5, Math.max(w, leastBlock) - 1, row.h + 1, { stroke: this.colours.text, width: 2.5, round: 4 });
  }

  /** Draws a bracket for each zone range above the first shard. @param {Picture} p */
  drawZones({ moment: { cluster }, ns }) {
    if (!cluster || !this.rows.length) return;
    const y = this.rows[0].top - 8, colour = this.colours.quiet;
    for (const [name, min, max] of cluster.zones[ns] ?? []) {
      const x = this.xOf(min), w = (max[1] === 'Max' ? this.x(1) : this.xOf(max)) - x;
      this.box(x + 2, y, Math.max(2, w - 4), 3, { fill: colour });
      const clear = clearPart(this.pointers, { x, y: y - 15, w: Math.max(w, 90) + 6, h: 13 });
      this.write(`zone ${name}`, clear.x + 4, y - 5, { colour, bold: true, most: clear.w - 6 });
    }
  }

  /** @param {Collection} c */
  drawOldCopies(c) {
    for (const o of joinedOrphans(c.orphans)) {
      const row = this.row(o.shard), [from, to] = this.edgesOf([o.min, o.max]);
      if (row) this.box(from + 1.5, row.y + 1, to - from - 3, row.h - 2, { fill: this.hatch(this.colours.line), stroke: this.colours.full, dash: [4, 3] });
    }
  }

  /** @param {Picture} p @param {Collection} c */
  labelOrphans(p, c) {
    const { row: fill, quiet: colour } = this.colours;
    for (const o of joinedOrphans(c.orphans)) {
      const row = this.row(o.shard), [from, to] = this.edgesOf([o.min, o.max]).map(edge => Math.max(0, Math.min(this.width, edge)));
      if (!row || row.h < 22) continue;
      const bottom = row.y + row.h, clearFor = (/** @type {number} */ h) => clearPart(this.pointers, { x: from, y: bottom - h, w: to - from, h });
      const wide = row.h >= 56 && clearFor(50).w >= 75, { x, w } = clearFor(wide ? 50 : 22), seconds = Math.ceil((o.until - p.at) / 1000);
      if (w < 42) continue;
      const countdown = seconds > 0 ? ['deleted in', seconds > 90 ? `${Math.round(seconds / 60)} min` : `${seconds} s`] : ['due for', 'deletion'];
      const lines = wide ? ['Orphans', ...countdown] : ['Orphans'], left = wide ? x + 9 : x + w / 2 - 18, top = bottom - 8 - 14 * lines.length;
      this.box(left - 2, top, wide ? 66 : 40, 14 * lines.length + 4, { fill });
      lines.forEach((line, i) => this.write(line, left, top + 12 + 14 * i, { colour, bold: wide && !i, px: wide ? 12 : 9 }));
    }
  }

  /** @param {Picture} p @param {Collection} c */
  drawRanges(p, c) {
    if (this.rangeWidth < leastBlock) {
      const image = this.coverage(c);
      this.rows.forEach((row, i) => this.g.drawImage(image, 0, i, image.width, 1, 0, row.y, image.width, row.h));
    }
    const refused = p.ask?.legs.some(l => l[3] === 'stale') && p.at - p.ask.begins < refusedMs;
    const asked = p.ask?.key && !refused ? new Set(p.ask.legs.filter(l => l[3] === 'ok').map(l => l[0])) : null;
    const [first, last] = p.lesson?.focus ? this.edgesOf(p.lesson.focus) : [-Infinity, Infinity], down = this.rows.filter(row => outageOf(p.moment, row.shard));
    this.inView().forEach(i => {
      const r = c.ranges[i], [x, w] = this.span(i), row = (w >= leastBlock || this.rangeWidth >= leastBlock || r.jumbo) && this.row(r.shard);
      if (!row) return;
      let { y } = row;
      const slide = p.history.moves.findLast(m => m.ns === c.ns && m.min[0] === r.min[0] && m.commits !== null && m.commits <= p.at);
      const old = slide && slide.to === r.shard && p.at - /** @type {number} */ (slide.commits) < slideMs && !p.still ? this.row(slide.from) : undefined;
      if (old && slide) {
        const t = (p.at - /** @type {number} */ (slide.commits)) / slideMs, eased = t * t * (3 - 2 * t);
        y = old.y + (row.y - old.y) * eased;
      }
      const lit = !!asked?.has(r.shard) && !!p.ask && overlaps(p.ask, r, c.ranges[i + 1]);
      const place = { x, w: Math.max(w, leastBlock), y, h: row.h }, dimmed = x + w / 2 < first || x + w / 2 > last, faded = dimmed || down.includes(row);
      this.g.globalAlpha = faded ? dimmedAlpha : 1;
      this.drawBlock(c, i, place, lit, !!p.lesson?.inserts?.hot && i === c.ranges.length - 1);
      this.g.globalAlpha = 1;
      this.labelBlock(c, i, place, this.colours[dimmed ? 'quiet' : r.jumbo && !faded ? 'ground' : 'text']);
    });
  }

  /** @param {Collection} c @param {number} i @param {Rectangle} place @param {boolean} lit @param {boolean} hot */
  drawBlock(c, i, { x, w, y, h }, lit, hot) {
    const { g, colours: k } = this, { bytes, level, measured } = this.blocks[i], { jumbo } = c.ranges[i], times = bytes / c.chunkSize;
    const fill = jumbo ? h : bytes && h * Math.max(leastLevel, level), oversized = times >= oversizedFrom;
    g.save();
    g.beginPath();
    g.roundRect(x + 1.5, y, w - 3, h, 4);
    g.clip();
    g.fillStyle = hot ? k.warm : k.empty;
    g.fillRect(x, y, w, h);
    g.fillStyle = jumbo ? k.orange : hot ? k.hot : oversized ? k.over : k.full;
    g.fillRect(x, y + h - fill, w, fill);
    g.fillStyle = jumbo ? k.ground : k.edge;
    if (measured && (w < 40 || fill < 7 || fill > 40)) g.fillRect(x, y + h - fill - 0.5, w, 1); // the line must not strike through the labels
    // The notches mark the multiples of the chunk size.
    if (oversized && w / times >= leastBlock) for (let n = 1; n < times; n++) g.fillRect(x + (n * w) / times - 0.75, y, 1.5, h / 8);
    g.restore();
    this.box(x + 1.5, y + 0.5, w - 3, h - 1, { stroke: lit ? k.blue : jumbo || hot ? k.orange : k.edge, width: lit ? 3 : oversized ? 2 : 1, round: 4 });
  }

  /** @param {Collection} c @param {number} i @param {Rectangle} place @param {string} colour */
  labelBlock(c, i, place, colour) {
    const { y, h } = place;
    if (h < 22 || place.w < 40) return;
    const labelsHeight = h < 44 ? 18 : h < 56 ? 38 : 48, { x, w } = clearPart(this.pointers, { ...place, y: y + h - labelsHeight, h: labelsHeight });
    const narrow = w < 76, inset = narrow ? 5 : 8;
    const r = c.ranges[i], { bytes, measured } = this.blocks[i], times = bytes / c.chunkSize, left = Math.max(0, x) + inset, most = x + w - left - (narrow ? 1 : 3);
    const range = rangeText(r.min, c.ranges[i + 1]?.min ?? null);
    /** Writes the first text that fits. @param {string[]} texts @param {number} above the bottom @param {boolean} bold */
    const write = (texts, above, bold, px = narrow ? 10 : 12) => texts.some(text => this.write(text, left, y + h - above, { bold, most, colour, px }) <= most);
    const titles = r.jumbo ? [`Jumbo chunk ${range}`, 'Jumbo'] : [range, range.replaceAll(' ', '')];
    const fits = (r.jumbo && h >= 56 && write(titles, 29, true, 18)) || write(titles, h < 44 ? 7 : 27, true), [min, max] = [r.min, c.ranges[i + 1]?.min].map(key => (key ? keyText(key) : 'Max'));
    const [minDay, maxDay] = [min, max].map(text => text.replace(/(?<=\d-\d\d)T[\d:.]+Z/g, '…'));
    const shorter = (/** @type {string} */ text) => abbreviations(text, text === min ? max : min);
    if (!fits && h >= 56 && write([min, minDay, ...shorter(min)].map(text => `${text} –`), 39, true)) write([max, maxDay, ...shorter(max), '…'], 27, true);
    else if (!fits) write([`${min} …`, minDay, ...shorter(min).map(text => `${text} …`)], h < 44 ? 7 : 27, true);
    if (h < 44 || !(measured || r.shard in c.totals)) return;
    const text = sizeText(this.blocks[i]), factor = times.toFixed(times < 10 ? 1 : 0);
    write(times < oversizedFrom ? [text] : [`${text}, ${factor} times the chunk size`, `${text}, oversized`, text], 11, false);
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
    this.g.globalAlpha = 0.35;
    this.box(0, row.y, this.width, row.h, { fill: this.hatch(k.orange) });
    this.g.globalAlpha = 1;
    this.box(1, row.y + 1, this.width - 2, row.h - 2, { stroke: k.orange, width: 2 });
    const writes = waiting && this.width > 300 ? `, ${waiting} ${waiting === 1 ? 'write waits' : 'writes wait'}` : '';
    this.label(outage + writes, this.width / 2, row.y + Math.min(20, row.h / 2), k.orange);
  }
}

/** Joins the adjacent ranges of orphans on each shard, so that they share a label. @param {Collection['orphans']} orphans */
function joinedOrphans(orphans) {
  /** @type {Collection['orphans']} */
  const joined = [];
  for (const o of [...orphans].sort((a, b) => a.shard.localeCompare(b.shard) || (a.min[0] < b.min[0] ? -1 : 1))) {
    const last = joined.at(-1);
    if (last?.shard === o.shard && last.max[0] === o.min[0]) Object.assign(last, { max: o.max, until: Math.max(last.until, o.until) });
    else joined.push({ ...o });
  }
  return joined;
}
