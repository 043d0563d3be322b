// Runs one suite for run.mjs, up to its first failed step. The steps share the suite's cluster.
import assert from 'node:assert/strict';
import { browser, page, snap, unanswered, wrong } from './browser.mjs';

const suite = process.argv[2], { steps, stop } = await import(`./${suite}.mjs`);
let failed = false;
for (const [name, step] of Object.entries(steps)) {
  const began = Date.now();
  try {
    await step();
    assert.deepEqual(wrong, []);
    console.log(`ok   ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
  } catch (error) {
    const said = await page.evaluate(() => globalThis.said?.slice(-25) ?? []);
    console.log([`FAIL ${name}: ${error.stack}`, 'The page said:', ...said, ...wrong, ...unanswered.slice(-5)].join('\n'));
    await snap(`failed-${suite}`);
    failed = true;
    break;
  }
}
await page.goto('about:blank');
await stop();
await browser.close();
process.exit(failed ? 1 : 0);
