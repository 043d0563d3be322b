// Lays the cards of a lesson over the map. They are HTML, so that their text wraps and can be read aloud.
import { element, renew } from './dom.js';
import { preciseDuration, shardsReached } from './operations.js';
import { many } from './words.js';
/** @import { Card, Lesson, Span } from './lessons.js' */
/** @import { Space } from './map.js' */
/** @import { Request } from './state.js' */

/** In pixels. A card needs `leastRoom` beside its chunk, and otherwise covers it. */
const margin = 6, leastRoom = 90, pointerWidth = 7;
/** @type {Record<string, [name: string, method: string]>} */
const bulkMethods = {
  unordered: ['Unordered', 'all shards at once'],
  serial: ['Ordered, as in MongoDB', 'one shard after the other'],
  parallel: ['Ordered, in shardlet', 'all shards at once, in a transaction'],
};

/** @param {Card} card */
function cardElement({ on = '', tone, lines }) {
  const div = element('div', '', `card ${tone ?? ''}`);
  div.dataset.on = on;
  for (const line of lines.filter(parts => parts.length)) div.appendChild(element('p')).append(...line.flatMap(([text, style]) => [element('span', text, style), ' ']));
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
  table.append(legend, element('span', 'No delay'), element('span', 'One shard replies 50 ms late'));
  columns[0].forEach((r, i) => {
    const [kind, ...traits] = String(r.bulk).split(' '), heading = table.appendChild(element('div', '', 'wide method'));
    const [name, method] = Object.hasOwn(bulkMethods, kind) ? bulkMethods[kind] : [kind, ''];
    heading.append(element('b', `${name}:`), ` ${method}${traits.includes('active') ? ' (the current setting)' : ''}`);
    table.append(...columns.map(column => (column[i] ? bulkCell(column[i], longestUs) : element('div'))));
  });
  return table;
}

/** Returns the room on both sides of a range. If possible, a card avoids the rest of the focus. @param {Space} s @param {Span} span @param {Span} focus */
function roomsBeside(s, span, focus) {
  const [from, to] = s.edgesOf(span), [first, last] = s.edgesOf(focus);
  const rooms = [from - pointerWidth, s.width - to - pointerWidth], outer = [from > first ? 0 : rooms[0], to < last ? 0 : rooms[1]];
  return Math.max(...outer) >= leastRoom ? outer : rooms;
}

/** @param {HTMLElement} e @param {Card} card @param {Space} s @param {Span | undefined} focus */
function position(e, { on, tall, beside, over }, s, focus) {
  const last = s.rows[s.rows.length - 1], bottom = last.y + last.h, row = tall ? { y: s.rows[0].y, h: bottom - s.rows[0].y } : on && s.row(on);
  e.hidden = !!on && !row;
  const [from, to] = beside ? s.edgesOf(beside) : [0, s.width], rooms = row && beside ? roomsBeside(s, beside, focus ?? beside) : [0, 0];
  const side = rooms[1] > rooms[0] ? 1 : 0, aside = rooms[side] >= leastRoom, heading = !!row && !beside && !over;
  e.dataset.points = heading ? 'row' : aside ? ['right', 'left'][side] : '';
  e.style.maxWidth = `${heading ? s.width : aside ? rooms[side] : s.width - 2 * margin}px`;
  const { offsetWidth: w, offsetHeight: h } = e, inset = heading || aside ? 0 : margin;
  const wanted = aside ? [from - pointerWidth - w, to + pointerWidth][side] : over ? s.xOf(over[0]) + margin : (from + to - w) / 2;
  e.style.left = `${Math.max(inset, Math.min(s.width - w - inset, wanted))}px`;
  const top = row ? row.y + Math.min(heading ? 0 : margin, (row.h - h) / 2) : Math.min(s.rows[0].y - h, (s.fallY + s.rows[0].y - h) / 2);
  e.style.top = `${Math.min(s.height - h, top)}px`;
}

/** @param {HTMLElement} place @param {Space} s @param {Lesson | null} lesson */
export function drawCards(place, s, lesson) {
  const { cards = [], bulks, focus } = (s.rows.length && s.places && lesson) || {};
  renew(place, [cards.map(({ on, tone, lines }) => [on, tone, lines]), bulks?.map(r => r.id)], () => [...cards.map(cardElement), ...(bulks ? [bulkTable(bulks)] : [])]);
  const elements = /** @type {HTMLElement[]} */ ([...place.children]);
  cards.forEach((card, i) => position(elements[i], card, s, focus));
  if (bulks) Object.assign(elements[cards.length].style, { top: `${s.fallY + margin}px`, width: `${s.width}px` });
}
