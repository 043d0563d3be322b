// Checks the end of every demonstration in a laptop's window, and photographs it in both themes. SHARDS sets the size of the cluster.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../support/cluster.mjs';
import { until } from '../support/wait.mjs';
import { counts, happened, isHealthy, open, order, page, press, says, sees, snap, textOf } from './browser.mjs';

const shards = Number(process.env.SHARDS ?? 2), laptop = { width: 1366, height: 650 }, usualWindow = page.viewportSize();
/** Exceeds the animation of a request. */
const settleMs = 4000;
let cluster, client, settings;
const config = (name, filter) => client.db('config').collection(name).find(filter).toArray();

async function snapThemes(name) {
  await page.mouse.move(0, 0);
  for (const theme of ['dark', 'light']) {
    if (await page.locator('html').getAttribute('data-theme') !== theme) await page.locator('#theme').dispatchEvent('click');
    await page.waitForTimeout(300); // the page skips frames on a slow machine
    await snap(`${name}-${theme}`);
  }
}

/** Waits for a conclusion, and checks that it stays. */
async function concludes(name, text) {
  await says('#sentence', text);
  await counts('#demos button:disabled', 0);
  await page.waitForTimeout(settleMs);
  await snapThemes(`end-${name.toLowerCase().replaceAll(' ', '-')}`);
  await says('#sentence', text);
  assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'The page fits into the window.');
}

/** Counts the pixels of each shard's row that have one of the theme's colours, on the map and in the column of bars. */
const pixelsOf = (...names) => page.evaluate(colours => {
  const canvas = document.getElementById('space'), style = getComputedStyle(canvas), mapWidth = canvas.width - 164;
  const wanted = colours.map(name => Number.parseInt(`${style.getPropertyValue(`--${name}`).trim().slice(1)}ff`, 16));
  function count(row, x, width) {
    const pixels = new DataView(canvas.getContext('2d').getImageData(x, row.offsetTop, width, row.offsetHeight).data.buffer);
    let n = 0;
    for (let i = 0; i < pixels.byteLength; i += 4) n += wanted.includes(pixels.getUint32(i));
    return n;
  }
  return [...document.querySelectorAll('.shard-row')].map(row => ({ map: count(row, 0, mapWidth), bar: count(row, mapWidth, canvas.width - mapWidth) }));
}, names);

/** Checks that each shard's share of the blocks and of the bars is its share of the data. Returns the shards' sizes. */
async function checkScale(ns) {
  const distribution = await client.db('admin').aggregate([{ $shardedDataDistribution: {} }, { $match: { ns } }]).next();
  const pixels = await pixelsOf('full', 'over', 'edge'), shares = values => values.map(n => n / values.reduce((a, b) => a + b));
  const bytes = pixels.map((_, i) => distribution.shards.find(s => s.shardName === `sh${i + 1}`)?.ownedSizeBytes ?? 0);
  for (const [part, tolerance] of [['bar', 0.02], ['map', 0.1]]) { // the gaps between the blocks take some of their area
    const drawn = shares(pixels.map(p => p[part]));
    assert.ok(shares(bytes).every((share, i) => Math.abs(share - drawn[i]) < tolerance), `The ${part} shows ${drawn} for ${bytes}.`);
  }
  return bytes;
}

/** Returns the step for a demonstration. `during` runs before its conclusion, and `after` follows it. */
const demo = (name, conclusion, { during, after } = {}) => ({
  [`the end of “${name}”`]: async () => {
    await press(name);
    await during?.();
    await concludes(name, conclusion);
    await after?.();
  },
});

async function finishWalk() {
  await says('#why', 'Step 1 of');
  await snap('walk');
  await press('Run to the end');
}

export async function stop() {
  await page.setViewportSize(usualWindow);
  await client.close();
  await cluster.stop();
}

export const steps = {
  'the map gets most of the window, and the failures come first': async () => {
    cluster = await launchCluster({ shards, members: 3, routers: 2, waitsForElections: true });
    client = new MongoClient(`mongodb://127.0.0.1:${cluster.port - 1}/`);
    settings = await config('settings');
    await page.setViewportSize(laptop);
    await open(cluster.port);
    await press('Load sample data');
    await concludes('Load sample data', 'All members are healthy');
    const map = await page.locator('#map').boundingBox();
    assert.ok(map.width * map.height > (laptop.width * laptop.height) / 2, `The map has ${map.width} by ${map.height} pixels.`);
    assert.deepEqual(await page.locator('#demos').getByRole('button').allTextContents(), ['Kill a primary', 'Pause a primary', 'Restart a secondary']);
    await client.db('live_view').collection('orders').findOne(); // the second router becomes stale later
  },
  'the keyboard opens and closes a list': async () => {
    await page.locator('summary').first().press(' ');
    await counts('details[open]', 1);
    await page.keyboard.press('Escape');
    await counts('details[open]', 0);
  },
  ...demo('Find by key', 'contains the shard key'),
  ...demo('Find a range', 'restricts the shard key to a range'),
  ...demo('Find without key', 'is broadcast'),
  ...demo('Migrate a chunk', 'has migrated to'),
  ...demo('Use a stale router', 'The client saw no error'),
  ...demo('Kill a primary', 'won the election', {
    after: async () => {
      await order('.member.killed', 'Restart');
      await isHealthy();
    },
  }),
  ...demo('Pause a primary', 'won the election', {
    after: async () => {
      await cluster.continue();
      await concludes('a pause that has ended', 'has replaced it as the primary');
      await press('Stop writer');
      await isHealthy();
    },
  }),
  ...demo('Restart a secondary', 'has since repaired the shard'),
  ...demo('Split a chunk', 'The chunk was split', {
    during: () => counts('#as-text td:last-child:not(:empty)', 7), // the earlier pauses must not suspend the measurements
    after: () => checkScale('live_view.orders'),
  }),
  ...demo('Increasing key', 'received 100 %'),
  ...demo('Hashed key', '%. The IDs still increase'),
  ...demo('Step through a migration', 'The routing table assigns', { during: finishWalk }),
  ...demo('Step through a commit', 'The transaction committed', { during: finishWalk }),
  ...demo('Balance a collection', 'The collection is balanced', {
    during: () => sees('One shard has all the data').then(() => sees('More chunks migrate')),
    after: async () => {
      const bytes = await checkScale('live_view.balanced');
      assert.ok(shards > 4 || Math.max(...bytes) < 1.35 * Math.min(...bytes), `The sizes ${bytes} do not look even.`);
    },
  }),
  ...demo('Jumbo chunk', 'No jumbo chunk remains', {
    during: async () => {
      await sees('has marked the chunk as jumbo');
      assert.equal((await config('chunks', { jumbo: true })).length, 1);
      await until(async () => (await pixelsOf('orange')).some(p => p.map > 5000));
      await counts('.router-row .bad', 0);
      await snapThemes('jumbo');
      await happened('is too large to migrate (ChunkTooBig)');
      assert.doesNotMatch(await textOf('#news'), /maximum number of documents/);
    },
    after: async () => {
      await checkScale('live_view.jumbo');
      assert.deepEqual(await config('chunks', { jumbo: true }), []);
      assert.deepEqual((await config('collections', { noBalance: true })).map(c => c._id), ['live_view.orders']);
      assert.deepEqual(await config('settings'), settings);
    },
  }),
  ...demo('Bulk inserts', 'an unordered one took 1'),
  'a fault from outside the page ends the conclusion': async () => {
    await cluster.kill('mongos-2');
    await sees('The router mongos-2 was killed');
  },
};
