// Finds the parts of the map that cover each other. It records the calls of the canvas, so it does not rely on the page's own layout.
import assert from 'node:assert/strict';
import { page } from './browser.mjs';

/** Runs in the page. Returns the bounds of the next frame's shapes and of the visible cards, relative to the canvas. */
async function recordFrame() {
  const canvas = document.getElementById('space'), g = canvas.getContext('2d'), frame = { blocks: [], labels: [], arrows: [] };
  const { promise: drawn, resolve } = Promise.withResolvers();
  let path = [];
  function bounds(name, points, padding = 0) {
    const [xs, ys] = ['x', 'y'].map(axis => points.map(([x, y]) => g.getTransform().transformPoint({ x, y })[axis] / devicePixelRatio));
    return { name, left: Math.min(...xs) - padding, right: Math.max(...xs) + padding, top: Math.min(...ys), bottom: Math.max(...ys) };
  }
  const spies = {
    clearRect: resolve, // the rest of the frame is drawn before the promise continues
    beginPath: () => { path = []; },
    moveTo: (x, y) => path.push([x, y]),
    lineTo: (x, y) => path.push([x, y]),
    stroke: () => path.length && g.lineWidth > 1 && frame.arrows.push(bounds('an arrow', path, g.lineWidth / 2)), // a falling dot has a thinner trail
    fill: () => path.length && frame.arrows.push(bounds('an arrowhead', path)),
    roundRect: (x, y, w, h) => frame.blocks.push(bounds('a block', [[x, y], [x + w, y + h]])),
    fillText(text, x, y) {
      const m = g.measureText(text), topLeft = [x - m.actualBoundingBoxLeft, y - m.actualBoundingBoxAscent];
      frame.labels.push(bounds(`the label “${text}”`, [topLeft, [x + m.actualBoundingBoxRight, y + m.actualBoundingBoxDescent]]));
    },
  };
  for (const [name, spy] of Object.entries(spies)) g[name] = (...args) => { spy(...args); CanvasRenderingContext2D.prototype[name].apply(g, args); };
  await drawn;
  for (const name of Object.keys(spies)) delete g[name];
  const origin = canvas.getBoundingClientRect();
  frame.cards = [...document.querySelectorAll('.card')].filter(card => card.checkVisibility({ visibilityProperty: true })).map(card => {
    const { left, right, top, bottom } = card.getBoundingClientRect();
    return { name: `the card “${card.textContent}”`, left: left - origin.x, right: right - origin.x, top: top - origin.y, bottom: bottom - origin.y };
  });
  return frame;
}

const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 0.5 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 0.5;
const pairs = (upper, lower) => upper.flatMap(a => lower.filter(b => a !== b && overlap(a, b)).map(b => `${a.name} covers ${b.name}`));

/** Fails if a card covers a part of the map, if an arrow crosses a label, or if the map has fewer than `minArrows` arrows. */
export async function checkOverlaps(minArrows = 0) {
  const { blocks, labels, arrows, cards } = await page.evaluate(recordFrame);
  assert.ok(blocks.length && labels.length && arrows.filter(a => a.name === 'an arrow').length >= minArrows, 'The frame lacks some shapes.');
  assert.deepEqual([...pairs(cards, [...blocks, ...labels, ...arrows, ...cards]), ...pairs(arrows, labels)], []);
}
