// Places the marks and labels of the time line, and finds the one under the pointer.
/** @import { News } from './state.js' */
/** @typedef {{line: News, x: number, label?: {left: number, right: number}}} TimeMark */

/** The height of the row of labels, in pixels. */
export const labelsHeight = 16;
/** A mark is too thin to be hit exactly, so a click within this distance selects it. */
const reach = 4;

/**
 * Returns the marks of the events that are in view. A mark has a label if there is room.
 * @param {News[]} news with the newest first @param {(t: number) => number} xOf @param {number} width
 * @param {(text: string) => number} measure @returns {TimeMark[]}
 */
export function placeMarks(news, xOf, width, measure) {
  let free = -1;
  return news.toReversed().flatMap(line => {
    const x = xOf(line.at);
    if (x < 0 || x > width + 1) return [];
    const length = line.mark && x > free ? measure(line.mark) : 0;
    const left = x + 4 + length > width + 30 ? x - 4 - length : x + 4;
    if (!length || left <= free) return { line, x };
    free = Math.max(x, left + length) + 6;
    return { line, x, label: { left, right: left + length } };
  });
}

/**
 * Returns the event whose label or mark is at a point. Of the marks that are drawn on top of each other, the one with
 * the label wins, because the user can see only that name.
 * @param {TimeMark[]} marks @param {number} x @param {number} y @returns {{line: News, isLabel: boolean} | undefined}
 */
export function markAt(marks, x, y) {
  const isAbove = y < labelsHeight;
  const labelled = isAbove && marks.find(({ label }) => label && label.left <= x && x <= label.right);
  if (labelled) return { line: labelled.line, isLabel: true };
  const distance = (/** @type {TimeMark} */ mark) => Math.abs(mark.x - x) - (mark.label ? 1.5 : 0);
  const [nearest] = marks
    .filter(mark => Math.abs(mark.x - x) <= reach && (!isAbove || mark.label))
    .sort((a, b) => distance(a) - distance(b));
  return nearest && { line: nearest.line, isLabel: false };
}
