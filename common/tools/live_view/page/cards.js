// Shows the text of a lesson in the side panel and in captions above the shards' rows. It is HTML, so that it wraps and can be read aloud.
import { element, renew } from './dom.js';
/** @import { Card, Lesson, Part, Step } from './lessons.js' */
/** @import { Space } from './map.js' */

/** In pixels. */
const captionGap = 3, minChunkHeight = 26;

/** @param {Part[][]} lines */
const paragraphs = lines => lines.filter(parts => parts.length).map(parts => {
  const p = element('p');
  p.append(...parts.flatMap(([text, style]) => [element('span', text, style), ' ']));
  return p;
});

/** @param {Card} card */
function cardElement({ on = '', tone, lines, href }) {
  const div = Object.assign(element(href ? 'a' : 'div', '', `card ${tone ?? ''}`), href && { href });
  div.dataset.on = on;
  div.append(...paragraphs(lines));
  if (on) div.firstElementChild?.prepend(element('span', on, 'owner'), ' ');
  return div;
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
  const { cards = [], steps = [], result } = lesson ?? {}, listed = [...cards.filter(card => !card.on), ...cards.filter(card => card.on && !captioned)];
  renew(place, [listed, steps, result], () => [
    ...listed.map(cardElement), ...(steps.length ? [stepList(steps)] : []), ...(result ? [cardElement({ lines: result })] : []),
  ]);
}
