// Draws a laid-out picture as SVG, and the logs as a table. set.css has the colours.
import { element, withCommands } from './dom.js';
import { halfBand } from './set_layout.js';
import { tabulate } from './set_logs.js';
import { explainer } from './terms.js';
/** @import { Explainer } from './terms.js' */
/** @import { Label, Measure, Picture, Strip, Stroke } from './set_layout.js' */
/** @import { Cell, Logs, Row } from './set_logs.js' */
/** @import { Lane, Passage, Status, Step } from './set_scene.js' */

const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));
/** @type {Measure} */
export function measure(text, bold = false, size = 12) {
  ruler.font = `${bold ? 700 : 400} ${size}px system-ui, "Liberation Sans", sans-serif`;
  return ruler.measureText(text).width;
}

/** @param {string} name @param {Record<string, string | number>} attributes @param {(Node | string)[]} children */
function svg(name, attributes, ...children) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, String(value));
  e.append(...children);
  return e;
}
/** @param {number} x @param {number} y @param {number} width @param {number} height @param {string} kind */
const rect = (x, y, width, height, kind) => svg('rect', { x, y, width: Math.max(0, width), height, rx: 3, class: kind });
/** @param {string} d @param {string} kind */
const path = (d, kind) => svg('path', { d, class: kind });
/** @param {number} x @param {number} y @param {string} tone */
const cross = (x, y, tone) => path(`M${x - 4} ${y - 4}l8 8m0 -8l-8 8`, `stroke cross ${tone}`);
/** @param {string} id */
const hatching = id => svg('pattern', { id, width: 7, height: 7, patternUnits: 'userSpaceOnUse', patternTransform: 'rotate(45)' }, svg('rect', { width: 7, height: 7 }), path('M1 0v7', ''));

/** @param {number} x @param {number} y @param {Status['symbol']} symbol */
function symbolOf(x, y, symbol) {
  if (symbol === 'exited') return cross(x, y, 'orange');
  return symbol === 'silent' ? path(`M${x - 3} ${y - 5}v10m6 0v-10`, 'stroke cross orange') : svg('circle', { cx: x, cy: y, r: 5, class: `symbol is-${symbol}` });
}

/** @param {Strip} strip */
function stripShapes({ x, w, y, kind, fires }) {
  const name = kind.replace(' ', '-');
  if (kind === 'line' || kind === 'exited') return [path(`M${x} ${y}h${w}`, `lane-${name}`)];
  const shapes = [rect(x, y - halfBand, w, 2 * halfBand, `band-${name}`)];
  if (kind.endsWith('timer')) shapes.push(path(`M${x + 1} ${y + halfBand}h${w - 1}`, `lane-${name}`));
  return fires ? [...shapes, svg('circle', { cx: x + w - 3, cy: y + halfBand, r: 3.5, class: 'fill orange' })] : shapes;
}

/** @param {Stroke} stroke */
function strokeShapes({ x1, y1, x2, y2, lost, tone, selected }) {
  const back = Math.sign(y1 - y2) * 8, line = path(`M${x1} ${y1}L${x2} ${lost ? y2 : y2 + back / 2}`, `stroke arrow ${tone}${selected ? ' selected' : ''}`);
  return [line, lost ? cross(x2, y2, tone) : path(`M${x2} ${y2}l-4 ${back}h7.5z`, `fill ${tone}`)];
}

/** @param {Label} label @param {Picture} picture @param {number} selected */
function labelShapes({ x, y, w, h, lines, kind, size, bold, backing }, picture, selected) {
  const texts = lines.map((line, i) => svg('text', { x, y: y + 10.5 + (i * h) / lines.length + (size - 12) / 2, 'font-size': size, class: `${kind.replaceAll(' ', '-')}${bold ? ' bold' : ''}` }, line));
  const isSelected = picture.columns.some(c => c.step === selected && c.x <= x && x < c.x + c.w);
  return backing ? [rect(x - 3, y - 1, w + 6, h + 2, `backing band-${backing.replace(' ', '-')}${isSelected ? ' selected' : ''}`), ...texts] : texts;
}

/** @param {Picture} picture @param {Step[]} steps @param {number} selected @param {(step: number) => void} select */
export function drawPicture(picture, steps, selected, select) {
  const { width, height, top } = picture, tone = (/** @type {number} */ step) => (steps[step].bad ? 'orange' : 'blue');
  const state = (/** @type {number} */ step) => `${tone(step)}${step === selected ? ' selected' : ''}`;
  const columns = picture.columns.map(({ step, x, w, share }) => {
    const column = svg('g', { 'data-step': step + 1 },
      ...share ? [path(`M${share.x} 14h${share.w}L${x + w - 1} ${top}H${x + 1}z`, `funnel ${state(step)}`)] : [],
      rect(x + 1.5, top, w - 3, height - top - 1, `column ${state(step)}`),
      svg('circle', { cx: x + 15, cy: top + 14, r: 9, class: `fill ${tone(step)}` }), svg('text', { x: x + 15, y: top + 18, class: 'badge bold' }, `${step + 1}`));
    column.addEventListener('click', () => select(step));
    return column;
  });
  return svg('svg', { width, height, role: 'img', 'aria-label': 'The messages between the processes. The list of steps describes them.' },
    svg('defs', {}, hatching('hatch-unknown'), hatching('hatch-stalled')), ...columns,
    svg('g', { class: 'marks' },
      ...picture.shares.map(({ step, x, w }) => rect(x, 4, w - 1, 10, `share ${state(step)}`)),
      ...picture.breaks.map(x => path(`M${x - 2} ${top}${'l4 7l-4 7'.repeat(Math.floor((height - top) / 14))}`, 'lane-line')),
      ...picture.strips.flatMap(stripShapes), ...picture.strokes.flatMap(strokeShapes),
      ...picture.symbols.map(({ x, y, symbol }) => symbolOf(x, y, symbol)), ...picture.labels.flatMap(label => labelShapes(label, picture, selected))));
}

/** @param {string} text @returns {(Node | string)[]} */
const unbroken = text => text.split(/(\S*\w-\w\S*|--\w+|w: \S+)/).map((word, i) => (i % 2 && word.length < 26 ? element('span', word, 'whole') : word));
/** Returns text in which a member's name is never broken across lines. @param {string} text @param {Explainer} [explain] */
export const prose = (text, explain = part => [part]) => withCommands(text, part => explain(part).flatMap(node => (typeof node === 'string' ? unbroken(node) : node)));

/** @param {Passage} passage @param {string} name of the element @param {string} [kind] @param {Explainer} [explain] */
export function passageOf([title, text], name, kind = '', explain = explainer(true)) {
  const e = element(name, '', kind);
  e.appendChild(element('b')).append(...prose(title, explain));
  e.append(' ', ...prose(text, explain));
  return e;
}

/** Returns the cells of a row. Adjacent unknown cells become one. @param {Cell[]} cells @param {number} focus @param {Partial<Row>} points */
function cellsOf(cells, focus, { commit, majority }) {
  return cells.flatMap((cell, i) => {
    if (cell.state === 'unknown' && cells[i - 1]?.state === 'unknown') return [];
    const td = /** @type {HTMLTableCellElement} */ (element('td', '', [i === focus && 'focus', i === commit && 'commit', i === majority && 'majority'].filter(Boolean).join(' ')));
    if (cell.state === 'unknown') td.colSpan = cells.length - i;
    if (cell.state === 'none') return [td];
    td.appendChild(element('span', cell.state === 'unknown' ? 'unknown' : cell.text, `entry ${cell.state}${cell.fresh ? ' fresh' : ''}`)).title = cell.state;
    return [td];
  });
}

/** @param {Row[]} rows */
function legendOf(rows) {
  const has = (/** @type {string} */ state) => rows.some(row => [...row.cells, ...row.discarded ?? []].some(cell => cell.state === state)), legend = element('p', '', 'legend');
  const items = [['entry applied', 'applied'], ['entry stored', 'only stored'], rows.some(row => row.cells.some(cell => cell.fresh)) && ['entry applied fresh', 'new term'],
    has('pending') && ['entry pending', 'visible without a majority'],
    ['point commit', 'commit point, as the member knows it'], rows.some(row => row.majority >= 0) && ['point majority', 'majority point']];
  for (const [kind, text] of items.filter(item => !!item)) {
    const label = element('div');
    label.append(...explainer(true)(text));
    legend.appendChild(element('span')).append(element('i', '', kind), label);
  }
  return legend;
}

/** @param {Logs} logs @param {string} title @param {Lane[]} lanes @param {Record<string, Status>} statuses @param {number} maxColumns @param {boolean} [withRoles] */
export function drawLogs(logs, title, lanes, statuses, maxColumns, withRoles = false) {
  const { heads, focus, rows } = tabulate(logs, maxColumns), table = element('table'), { extra } = logs;
  table.appendChild(element('tr')).append(element('th', title, 'name'), ...heads.map((head, i) => element('th', head, i === focus ? 'focus' : '')), ...(extra?.heads ?? []).map(head => element('th', head, 'extra')));
  for (const row of rows) {
    const name = element('th', '', 'name'), status = statuses[row.host], text = lanes.find(lane => lane.id === row.host)?.name ?? row.host;
    name.append(svg('svg', { width: 18, height: 14, 'aria-hidden': 'true' }, symbolOf(6, 7, status.symbol)), Object.assign(element('span', text), { title: text }));
    const region = lanes.find(lane => lane.id === row.host)?.region;
    if (region) name.append(element('i', region, 'region'));
    if (withRoles) name.append(element('small', status.word, status.bad ? 'bad' : ''));
    const more = (extra?.rows[row.host] ?? []).map(value => element('td', value, value === '✓' ? 'extra yes' : 'extra'));
    table.appendChild(element('tr')).append(name, ...cellsOf(row.cells, focus, row), ...more);
    if (row.discarded) table.appendChild(element('tr')).append(element('th', 'discarded', 'name bad'), ...cellsOf(row.discarded, -1, {}));
  }
  const scroller = element('div', '', 'scroller');
  scroller.append(table);
  return [scroller, legendOf(rows)];
}
