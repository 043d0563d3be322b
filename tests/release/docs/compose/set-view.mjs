// Uses the three pages in a browser, through the forwarded port. It runs the commands that they offer as remedies.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';
import { until, untilNoError } from '../../../support/wait.mjs';
import { cluster, port, primaryOf, run, shardlet, untilHealthy } from './project.mjs';

export async function checkSetView() {
  // Importing these files starts the browser.
  const { browser, counts, isHealthy, member, order, page, press, says, snap, textOf, wrong } = await import('../../../tools/page/browser.mjs');
  const { checkPicture } = await import('../../../tools/page/sets/browsing.mjs');

  // Chromium abandons its downloads when a container changes the machine's network.
  const open = address => untilNoError(() => page.goto('about:blank').then(() => page.goto(`http://127.0.0.1:${port}${address}`)));
  const follow = name => page.getByRole('link', { name }).first().click();
  const successorOf = old => untilNoError(async () => {
    const primary = await primaryOf('sh1');
    return primary !== old && primary;
  }, 'a new primary');

  /** Waits until the page offers a command for one of this project's containers, and runs it. */
  async function runOffered(selector, verb, name) {
    assert.ok(name.startsWith(cluster), name);
    await run(await until(async () => (await page.locator(`${selector} code`).allTextContents()).find(line => line === `docker ${verb} ${name}`), `docker ${verb} ${name}`));
  }

  const cases = {
    'the menu cuts a member, and the bar reconnects it': async () => {
      await open('/');
      await press('Load sample data');
      await isHealthy();
      const name = await page.locator('.shard-row .secondary').first().getAttribute('data-member');
      await order(member(name), 'Cut off');
      await press(`Reconnect ${name}`);
      await isHealthy();
    },
    'the menu kills a primary, which Docker restarts, and the map links to the failover': async () => {
      const old = await primaryOf('sh1');
      await order(member(old), 'Kill');
      await says('#notice', 'Docker restarts it');
      await untilHealthy();
      await says('#news', 'became the primary of sh1');
      await page.locator('#names a.set', { hasText: 'sh1' }).click();
      await says('#what', 'became the primary of sh1');
    },
    'the menu’s command pauses a primary, and the offered command resumes it': async () => {
      await open('/');
      await press('Start writer');
      const old = await primaryOf('sh1');
      await page.locator(member(old)).click();
      await runOffered('#menu', 'pause', old);
      const next = await successorOf(old);
      await open('/set.html');
      await says('#what', `${next} became the primary`);
      await says('#lessons', `${old} had been silent`);
      await runOffered('#repairs', 'unpause', old);
      await says('#lessons', `${old} followed ${next}`);
      await checkPicture();
      // Without a launcher, the page cannot know that a user has sent a signal.
      assert.doesNotMatch(await textOf('#headline'), /killed|paused/);
      await snap('compose-pause');
      await press('Stop writer');
    },
    'every page offers the commands that end an outage': async () => {
      const first = await primaryOf('sh1');
      await run(`docker kill ${first}`);
      const second = await successorOf(first);
      await run(`docker kill ${second}`);
      for (const address of ['/', '/requests.html', '/set.html']) {
        await open(address);
        await says('#state', 'no primary in sh1');
        for (const name of [first, second]) await says('#repairs', `docker start ${name}`);
      }
      await snap('compose-outage');
      for (const name of [first, second]) await runOffered('#repairs', 'start', name);
      await counts('#repairs code', 0);
    },
    'the links lead to a migration and to a failover, also after a reload': async () => {
      await open('/');
      const client = new MongoClient(`mongodb://127.0.0.1:${port}/`), admin = command => client.db('admin').command(command);
      try {
        await admin({ enableSharding: 'shop', primaryShard: 'sh1' });
        await admin({ shardCollection: 'shop.orders', key: { _id: 1 } });
        await shardlet('hold migration critical-section');
        const migration = admin({ moveRange: 'shop.orders', min: { _id: 0 }, toShard: 'sh2' });
        await shardlet('hold --wait');
        const write = client.db('shop').collection('orders').insertOne({ _id: 1 });
        await follow('Your requests');
        await says('#stories', 'orders.insert');
        await shardlet('release');
        await Promise.all([migration, write]);
      } finally {
        await client.close();
      }
      await follow('Show the migration');
      await says('#live', 'Back to live');
      await page.reload();
      await says('#past', 'The page shows');
      await says('#news', 'shop.orders migrated from sh1 to sh2');
      await follow('Replay the failover');
      await says('#count', 'Step 1 of');
    },
  };

  try {
    await run('docker compose up -d --wait');
    await page.setViewportSize({ width: 1366, height: 768 });
    for (const [name, check] of Object.entries(cases)) {
      await untilHealthy();
      await check().catch(error => snap('compose-failed').then(() => Promise.reject(error)));
      assert.deepEqual(wrong, []);
      console.log(`ok      ${name}`);
    }
  } finally {
    await browser.close();
  }
}
