// Kills and freezes a primary with Docker, and reads the replica set view in a browser.
import assert from 'node:assert/strict';
import { untilNoError } from '../../../support/wait.mjs';
import { port, primaryOf, run, untilHealthy } from './project.mjs';

export async function checkSetView() {
  // Importing these files starts the browser.
  const { browser, page, press, says, snap, textOf, wrong } = await import('../../../tools/page/browser.mjs');
  const { checkPicture } = await import('../../../tools/page/sets/browsing.mjs');

  // Chromium abandons its downloads when a container changes the machine's network.
  const open = () => untilNoError(() => page.goto(`http://127.0.0.1:${port}/set.html#set=sh1`));

  /** Fails the primary, and checks the view before and after its repair. Returns the list of steps. */
  async function failPrimary({ name, fault, repair, comeback, afterFault }) {
    const old = await primaryOf('sh1');
    await run(`${fault} ${old}`);
    const next = await untilNoError(async () => {
      const primary = await primaryOf('sh1');
      return primary !== old && primary;
    }, 'a new primary');
    await afterFault?.();
    await says('#what', `${next} took over`);
    await says('#lessons', `${next} wins with 2 of 3 votes`);
    await says('#lessons', `${old} does not respond`);
    await run(`${repair} ${old}`);
    await says('#lessons', `${old} ${comeback}`);
    await checkPicture();
    await snap(`compose-${name}`);
    // Without a launcher, the page cannot know that a user has sent a signal.
    assert.doesNotMatch(await textOf('#what'), /killed|paused/);
    await untilHealthy();
    console.log(`ok      the view shows ${fault}`);
    return textOf('#lessons');
  }

  try {
    await run('docker compose up -d --wait');
    await untilHealthy();
    await page.setViewportSize({ width: 1366, height: 768 });
    // Docker can remove the network before a connection is refused, so a kill can end in a timeout too.
    const kill = await failPrimary({ name: 'kill', fault: 'docker kill', repair: 'docker start', comeback: 'returns as a secondary', afterFault: open });
    assert.match(kill, /finds? the port closed|Only silence shows the fault/);
    await press('Start writer');
    const pause = await failPrimary({ name: 'pause', fault: 'docker kill -s STOP', repair: 'docker kill -s CONT', comeback: 'runs again and steps down' });
    assert.match(pause, /Only silence shows the fault/);
    assert.match(await textOf('#what'), /stood still for/);
    assert.deepEqual(wrong, []);
  } finally {
    await browser.close();
  }
}
