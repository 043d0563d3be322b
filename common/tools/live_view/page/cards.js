// Shows the text of a lesson in the side panel and in captions above the shards' rows. It is HTML, so that it wraps and can be read aloud.
import { element, renew } from './dom.js';
import { preciseDuration, shardsReached } from './operations.js';
import { many } from './words.js';
/** @import { Card, Lesson, Part, Step } from './lessons.js' */
/** @import { Space } from './map.js' */
/** @import { Request } from './state.js' */

/** In pixels. */
const captionGap = 3, minChunkHeight = 26;
/** @type {Record<string, [name: string, method: string]>} */
const bulkMethods = {
  unordered: ['Unordered', 'all shards at once'],
  serial: ['Ordered, as in MongoDB', 'one shard after the other'],
  parallel: ['Ordered, in shardlet', 'all shards at once, in a transaction'],
};

/** @param {Part[][]} lines */
const paragraphs = lines => lines.filter(parts => parts.length).map(parts => {
  const p = element('p');
  p.append(...parts.flatMap(([text, style]) => [element('span', text, style), ' ']));
  return p;
});

/** @param {Card} card */
function cardElement({ on = '', tone, lines }) {
  const div = element('div', '', `card ${tone ?? ''}`);
  div.dataset.on = on;
  div.append(...paragraphs(lines));
  if (on) div.firstElementChild?.prepend(element('span', on, 'owner'), ' ');
  return div;
}

/** Draws one lane for each shard. A lane is as long as the request, and has a bar for each call. @param {Request} r @param {number} longestUs the scale */
function bulkCell(r, longestUs) {
  const cell = element('div', '', 'bulk'), commits = r.bulk?.startsWith('parallel') && shardsReached(r).length > 1;
  const lastReplyUs = Math.max(0, ...r.legs.map(([, began, took]) => began + took));
  const bar = (/** @type {number} */ began, /** @type {number} */ took, kind = '') => {
    const e = element('i', '', kind);
    Object.assign(e.style, { left: `${(100 * began) / longestUs}%`, width: `${(100 * took) / longestUs}%` });
    return e;
  };
  cell.append(element('small', `${many(r.rounds, 'round trip')}${commits ? ' + commit' : ''}, ${preciseDuration(r.us)}`));
  for (const shard of shardsReached(r)) {
    const lane = cell.appendChild(element('div', '', 'lane'));
    lane.dataset.shard = shard;
    lane.append(bar(0, r.us, 'waits'), ...r.legs.filter(leg => leg[0] === shard).map(([, began, took]) => bar(began, took)));
    if (commits) lane.append(bar(lastReplyUs, r.us - lastReplyUs, 'commit')); // the sample has no calls for the commit
  }
  return cell;
}

/** Compares the methods in rows, on one scale. @param {Request[]} bulks */
function bulkTable(bulks) {
  const table = element('div', '', 'card bulks'), columns = [false, true].map(slow => bulks.filter(r => r.bulk?.includes('slow') === slow));
  const legend = element('div', '', 'wide'), longestUs = Math.max(...bulks.map(r => r.us));
  legend.append(element('b', 'Time to insert 30 documents'), ' ', element('span', 'call to a shard', 'key'), ' ', element('span', 'transaction’s commit', 'key commit'));
  table.append(legend, element('span', 'No delay'), element('span', 'One shard 50 ms late'));
  columns[0].forEach((r, i) => {
    const [kind, ...traits] = String(r.bulk).split(' '), heading = table.appendChild(element('div', '', 'wide method'));
    const [name, method] = Object.hasOwn(bulkMethods, kind) ? bulkMethods[kind] : [kind, ''];
    heading.append(element('b', `${name}:`), ` ${method}${traits.includes('active') ? ' (the current setting)' : ''}`);
    table.append(...columns.map(column => (column[i] ? bulkCell(column[i], longestUs) : element('div'))));
  });
  return table;
}

/** @param {Step[]} steps */
function stepList(steps) {
  const list = element('ol');
  steps.forEach(({ title, lines, tone }, i) => {
    const item = list.appendChild(element('li', '', `card ${tone ?? ''}`));
    item.append(element('span', String(i + 1), 'number'), ' ', element('b', title), ' ', ...paragraphs(lines));
  });
  return list;
}

/**
 * Puts each shard's card above its chunks, and shrinks the rows accordingly. Returns false if the rows are too low for that.
 * @param {HTMLElement} place @param {Space} s @param {Card[]} cards
 */
export function drawCaptions(place, s, cards) {
  const captions = cards.filter(card => card.on && s.row(card.on));
  renew(place, captions, () => captions.map(cardElement));
  const elements = /** @type {HTMLElement[]} */ ([...place.children]), heights = elements.map(e => e.offsetHeight + captionGap);
  const tallest = Math.max(0, ...heights), fits = s.rows.every(row => row.h - tallest >= minChunkHeight);
  place.style.visibility = fits ? '' : 'hidden';
  if (fits) s.reserveCaptions(tallest);
  elements.forEach((e, i) => { e.style.top = `${(s.row(captions[i].on ?? '')?.y ?? 0) - heights[i]}px`; });
  return fits;
}

/** Fills the side panel. @param {HTMLElement} place @param {Lesson | null} lesson @param {boolean} captioned true if the map shows the shards' cards */
export function drawLesson(place, lesson, captioned) {
  const { cards = [], steps = [], result, bulks } = lesson ?? {}, listed = [...cards.filter(card => !card.on), ...cards.filter(card => card.on && !captioned)];
  renew(place, [listed, steps, result, bulks?.map(r => r.id)], () => [
    ...listed.map(cardElement), ...(steps.length ? [stepList(steps)] : []), ...(result ? [cardElement({ lines: result })] : []), ...(bulks ? [bulkTable(bulks)] : []),
  ]);
}
