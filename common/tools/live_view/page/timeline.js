// The time line: writes of each quarter second, what happened above them, and the way back.
import { lastAt } from './state.js';
import { labelsHeight, markAt, placeMarks } from './timeline_marks.js';
import { clockText } from './words.js';
/** @import { Colours } from './map.js' */
/** @import { History, News } from './state.js' */
/** @import { TimeMark } from './timeline_marks.js' */

/** The time line uses the shortest of these spans that covers the recording. */
const spansMs = [72000, 150000, 300000, 600000];
const bottom = 18, top = labelsHeight, least = 20;

export class TimeLine {
  /** @param {HTMLCanvasElement} canvas */
  constructor(canvas) {
    this.canvas = canvas;
    this.g = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    this.end = 0;
    this.spanMs = spansMs[0];
    /** The marks of the last frame. @type {TimeMark[]} */
    this.marks = [];
  }

  /** The time at a place of the canvas. @param {number} x */
  at(x) { return this.end - (1 - x / (this.canvas.clientWidth - 34)) * this.spanMs; }

  /** Returns the event whose mark or label is under the pointer. @param {MouseEvent} e */
  eventAt(e) { return e.offsetY < this.canvas.clientHeight - bottom ? markAt(this.marks, e.offsetX, e.offsetY) : undefined; }

  /** @param {History} history @param {number} end the newest time in view @param {number} at the one that is shown @param {News[]} news @param {Colours} k */
  draw(history, end, at, news, k) {
    const { g, canvas } = this, { clientWidth: w, clientHeight: h } = canvas, ratio = devicePixelRatio, width = w - 34;
    if (canvas.width !== Math.round(w * ratio) || canvas.height !== Math.round(h * ratio)) {
      canvas.width = Math.round(w * ratio);
      canvas.height = Math.round(h * ratio);
    }
    const recordedMs = end - Math.min(at, history.rates[0]?.at ?? end), spanMs = spansMs.find(ms => ms >= recordedMs) ?? Math.max(...spansMs);
    Object.assign(this, { end, spanMs });
    g.setTransform(ratio, 0, 0, ratio, 0, 0);
    g.clearRect(0, 0, w, h);
    const x = (/** @type {number} */ t) => ((t - end + spanMs) / spanMs) * width, floor = h - bottom, { rates } = history;
    const first = Math.max(0, lastAt(rates, end - spanMs)), seen = rates.slice(first, lastAt(rates, end) + 1), usual = seen.map(r => r.writes).sort((a, b) => a - b)[Math.floor(seen.length * 0.9)] ?? 0, most = Math.max(least, usual * 1.25);
    const bar = Math.max(1, (width / spanMs) * 250 - 1);
    for (const r of seen) {
      const tall = Math.min(1, r.writes / most) * (floor - top);
      g.globalAlpha = r.at > at ? 0.4 : 1;
      g.fillStyle = k.full;
      g.fillRect(x(r.at) - bar, floor - tall, bar, tall);
      g.fillStyle = k.orange;
      if (r.waiting) g.fillRect(x(r.at) - bar - 1, floor, bar + 1, 4);
    }
    g.globalAlpha = 1;
    g.fillStyle = k.line;
    g.fillRect(0, floor, w, 1);
    this.drawNews(news, x, floor, width, k);
    g.font = '11px system-ui, "Liberation Sans", sans-serif';
    g.textAlign = 'center';
    g.fillStyle = k.quiet;
    const tickMs = [10000, 30000, 60000, 120000].find(ms => (width * ms) / spanMs > 70) ?? 300000;
    for (let t = Math.ceil((end - spanMs) / tickMs) * tickMs; t <= end; t += tickMs) if (x(t) > 26) g.fillText(clockText(t), x(t), h - 3);
    const here = Math.max(2, x(at));
    g.fillStyle = k.text;
    g.fillRect(here - 1, 4, 2, floor - 4);
    g.beginPath();
    g.arc(here, floor, 5, 0, 7);
    g.fill();
  }

  /** Marks each event, and names it if there is room. @param {News[]} news @param {(t: number) => number} x @param {number} floor @param {number} width @param {Colours} k */
  drawNews(news, x, floor, width, k) {
    const { g } = this;
    g.font = '11px system-ui, "Liberation Sans", sans-serif';
    g.textAlign = 'left';
    this.marks = placeMarks(news, x, width, text => g.measureText(text).width);
    for (const { line, x: at, label } of this.marks) {
      g.fillStyle = line.bad ? k.orange : k.edge;
      const from = label ? 4 : top;
      g.fillRect(at, from, 1.5, floor - from);
      if (!label) continue;
      g.fillStyle = line.bad ? k.orange : k.quiet;
      g.fillText(line.mark, label.left, 13);
      if (line.story) g.fillRect(label.left, 14.5, label.right - label.left, 0.7);
    }
  }
}
