// Checks and photographs the page "Your requests".
import assert from 'node:assert/strict';
import { page, snap } from '../browser.mjs';

/** Fails if the page is wider than the window, if a step's label is cut off or covers another one, or if a text is broken. */
async function checkLayout() {
  assert.deepEqual(await page.evaluate(() => {
    const meet = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
    const problems = [...document.querySelectorAll('.story')].flatMap(story => {
      const parts = [...story.querySelectorAll('.line > *, .result, .request')], boxes = parts.map(e => e.getBoundingClientRect());
      return parts.filter((e, i) => e.scrollWidth > e.clientWidth + 1 || boxes[i].right > story.getBoundingClientRect().right || boxes.slice(i + 1).some(box => meet(box, boxes[i]))).map(e => e.textContent);
    });
    return [...problems, ...document.body.innerText.match(/.*(undefined|NaN|Infinity|null).*/g) ?? [], ...document.documentElement.scrollWidth > innerWidth ? ['too wide'] : []];
  }), []);
}

/** Checks and photographs the page on a phone in the dark theme, and on a laptop in the light theme. */
export async function snapWidths(name) {
  for (const [width, height, colorScheme] of [[390, 844, 'dark'], [1366, 768, 'light']]) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await page.evaluate(() => new Promise(resolve => { requestAnimationFrame(() => requestAnimationFrame(resolve)); }));
    await checkLayout();
    await snap(`requests-${name}-${width}`);
  }
}
