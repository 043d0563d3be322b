// Tests the live view in a browser, and writes screenshots to BIN/pictures. The steps of a suite share its cluster.
//
//   node tests/tools/page/run.mjs [SUITE...]        BIN: the folder with the daemons (build); CHROMIUM: the browser (found on PATH)
import assert from 'node:assert/strict';
import { browser, page, snap, unanswered, wrong } from './browser.mjs';

const suites = process.argv.length > 2 ? process.argv.slice(2) : ['overview', 'demonstrations', 'endings', 'balancer', 'faults', 'sets/failovers', 'requests/layouts', 'requests/histories', 'buttons', 'chunk-files', 'holds', 'without-launcher', 'scripted'];

/** Stops at the first failed step, and returns false then. */
async function runSteps(steps) {
  for (const [name, step] of Object.entries(steps)) {
    const began = Date.now();
    try {
      await step();
      assert.deepEqual(wrong, []);
      console.log(`ok   ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
    } catch (error) {
      const said = await page.evaluate(() => globalThis.said?.slice(-25) ?? []);
      console.log([`FAIL ${name}: ${error.stack}`, 'The page said:', ...said, ...wrong.splice(0), ...unanswered.slice(-5)].join('\n'));
      return false;
    }
  }
  return true;
}

let failed = false;
for (const suite of suites) {
  const { steps, stop } = await import(`./${suite}.mjs`);
  if (!await runSteps(steps)) {
    failed = true;
    await snap(`failed-${suite}`);
  }
  await page.goto('about:blank');
  await stop();
}
await browser.close();
process.exit(failed ? 1 : 0);
