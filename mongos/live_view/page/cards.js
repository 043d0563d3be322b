// Lays the cards of a lesson over the map. They are HTML, so that their text wraps and can be read aloud.
import { element, renew } from './dom.js';
import { preciseDuration, shardsReached } from './operations.js';
import { many } from './words.js';
/** @import { Card, Lesson } from './lessons.js' */
/** @import { Space } from './map.js' */
/** @import { Request } from './state.js' */

/** In pixels. A card needs `leastRoom` beside its chunk, and otherwise covers it. */
const margin = 6, leastRoom = 104;
/** @type {Record<string, string>} */
const bulkNames = { unordered: 'Unordered', serial: 'Ordered, as MongoDB sends it', parallel: 'Ordered, to all shards at once' };

/** @param {Card} card */
function cardElement({ on = '', tone, lines }) {
  const div = element('div', '', `card ${tone ?? ''}`);
  div.dataset.on = on;
  for (const line of lines.filter(parts => parts.length)) div.appendChild(element('p')).append(...line.flatMap(([text, style]) => [element('span', text, style), ' ']));
  return div;
}

/** Draws one lane for each shard, with a bar for each call. @param {Request} r @param {number} longestUs the scale */
function bulkCell(r, longestUs) {
  const cell = element('div', '', 'bulk'), commit = r.bulk?.startsWith('parallel') && shardsReached(r).length > 1 ? ' + commit' : '';
  cell.append(element('small', `${many(r.rounds, 'round trip')}${commit}, ${preciseDuration(r.us)}`));
  for (const shard of shardsReached(r)) {
    const lane = cell.appendChild(element('div', '', 'lane'));
    lane.dataset.shard = shard;
    for (const [, began, took] of r.legs.filter(leg => leg[0] === shard))
      Object.assign(lane.appendChild(element('i')).style, { left: `${(100 * began) / longestUs}%`, width: `${(100 * took) / longestUs}%` });
  }
  return cell;
}

/** Compares the methods in rows. Each column has its own scale. @param {Request[]} bulks */
function bulkTable(bulks) {
  const table = element('div', '', 'card bulks'), columns = [false, true].map(slow => bulks.filter(r => r.bulk?.includes('slow') === slow));
  table.append(element('b', 'One insert of 30 documents. Each bar is a call to a shard.', 'wide'), element('span', 'No delay'), element('span', 'One shard replies 50 ms late'));
  columns[0].forEach((r, i) => {
    const [kind, ...traits] = String(r.bulk).split(' ');
    table.append(element('b', `${bulkNames[kind]}${traits.includes('active') ? ' (this router’s method)' : ''}`, 'wide method'));
    table.append(...columns.map(column => (column[i] ? bulkCell(column[i], Math.max(...column.map(b => b.us))) : element('div'))));
  });
  return table;
}

/** @param {HTMLElement} e @param {Card} card @param {Space} s */
function position(e, { on, beside, over }, s) {
  const row = on === 'config' ? { y: -margin, h: Infinity } : on && s.row(on), [from, to] = beside ? s.edgesOf(beside) : [0, s.width];
  e.hidden = !!on && !row;
  const rooms = [from - 2 * margin, s.width - to - 2 * margin], side = rooms[1] > rooms[0] ? 1 : 0, aside = !!row && rooms[side] >= leastRoom;
  e.style.maxWidth = `${aside ? rooms[side] : s.width - 2 * margin}px`;
  const { offsetWidth: w, offsetHeight: h } = e;
  const wanted = aside ? [from - margin - w, to + margin][side] : row && !beside ? s.xOf(over?.[0]) + margin : (from + to - w) / 2;
  e.style.left = `${Math.max(margin, Math.min(s.width - w - margin, wanted))}px`;
  e.style.top = `${row ? row.y + Math.min(margin, (row.h - h) / 2) : (s.fallY + s.rows[0].y - h) / 2}px`;
}

/** @param {HTMLElement} place @param {Space} s @param {Lesson | null} lesson */
export function drawCards(place, s, lesson) {
  const { cards = [], bulks } = (s.rows.length && s.places && lesson) || {};
  renew(place, [cards.map(({ on, tone, lines }) => [on, tone, lines]), bulks?.map(r => r.id)], () => [...cards.map(cardElement), ...(bulks ? [bulkTable(bulks)] : [])]);
  const elements = /** @type {HTMLElement[]} */ ([...place.children]);
  cards.forEach((card, i) => position(elements[i], card, s));
  if (bulks) Object.assign(elements[cards.length].style, { top: `${s.fallY + margin}px`, width: `${s.width}px` });
}
