// Checks the end of every demonstration on a laptop and on a phone, and photographs it in both themes. SHARDS sets the size of the cluster.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { until } from '../../support/wait.mjs';
import { counts, happened, isHealthy, open, page, playsInSetView, press, redrawn, says, sees, snap, snapThemes, textOf } from './browser.mjs';
import { checkOverlaps } from './overlaps.mjs';

const shards = Number(process.env.SHARDS ?? 2), laptop = { width: 1366, height: 650 }, phone = { width: 390, height: 844 }, usualWindow = page.viewportSize();
/** Exceeds the animation of a request. */
const settleMs = 4000;
let cluster, client, settings;
const config = (name, filter) => client.db('config').collection(name).find(filter).toArray();

/** Waits for a conclusion, and checks that it stays, that the map fits, and that nothing covers the map. */
async function concludes(name, text, arrows) {
  await says('#sentence', text);
  await counts('#demos button:disabled', 0);
  await page.waitForTimeout(settleMs);
  for (const size of [phone, laptop]) {
    await page.setViewportSize(size);
    await snapThemes(`end-${name.toLowerCase().replaceAll(' ', '-')}-${size.width}`);
    if (await page.locator('#keys').isHidden()) continue; // the overview or a chart has replaced the map
    const { y, height } = await page.locator('.shard-row').nth(1).boundingBox();
    assert.ok(y + height <= size.height, `The second shard ends at ${y + height}.`);
    await checkOverlaps(arrows);
  }
  await says('#sentence', text);
  assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'The page fits into the window.');
}

/** Waits until the card on a shard's row matches, and returns the match. Without a shard, it reads the side panel. */
const card = (pattern, on = '') => until(async () => pattern.exec((await page.locator(on ? `.card[data-on="${on}"]` : '#lesson').allTextContents()).join()), `a card with ${pattern}`);
const number = text => Number(text.replaceAll(',', ''));

/** Returns the chunks of live_view.orders, with each one's version as text. */
async function chunks() {
  const [{ uuid }] = await config('collections', { _id: 'live_view.orders' });
  return (await config('chunks', { uuid })).map(c => ({ ...c, version: `${c.lastmod.t}|${c.lastmod.i}` })).sort((a, b) => b.lastmod.t - a.lastmod.t || b.lastmod.i - a.lastmod.i);
}

/** Returns the number of matching documents on each shard that a query reaches. */
async function matches(name, filter) {
  const { executionStats } = await client.db('live_view').collection(name).find(filter).explain('executionStats');
  return Object.fromEntries(executionStats.executionStages.shards.map(s => [s.shardName, s.nReturned]));
}

/** Checks the replies of the shards that a query has reached, and returns their number. */
async function checkReplies() {
  const [, from, to] = await card(/customerId: (?:\{\$gte: )?(\d+)(?:, \$lt: (\d+))?/);
  const expected = Object.entries(await matches('orders', { customerId: to ? { $gte: Number(from), $lt: Number(to) } : Number(from) }));
  for (const [shard, n] of expected) assert.equal(number((await card(new RegExp(`${shard} read .*? returned ([\\d,]+) doc`)))[1]), n);
  return expected.length;
}

/** Checks each shard's count of inserts, and returns the counts. */
async function checkInserts(name) {
  const [, from, to] = await card(/400 inserts with the increasing IDs (\d+) to (\d+)/), found = await matches(name, { customerId: { $gte: Number(from), $lte: Number(to) } });
  for (let i = 1; i <= shards; i++) assert.equal(number((await card(/(\d+) inserts?/, `sh${i}`))[1]), found[`sh${i}`] ?? 0);
  return found;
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

/** Returns the step for a demonstration. `during` runs before its conclusion, and `after` follows it. The map must have at least `arrows` arrows. */
const demo = (name, conclusion, { during, after, arrows } = {}) => ({
  [`the end of “${name}”`]: async () => {
    await press(name);
    await during?.();
    await concludes(name, conclusion, arrows);
    await after?.();
  },
});

/** Checks that the length of each insert's bars is proportional to its printed time. */
async function checkBulkScale() {
  await counts('.bulk', 4);
  const cells = await page.locator('.bulk').evaluateAll(all => all.map(e => [e.querySelector('small').textContent, e.querySelector('.waits').offsetWidth]));
  const times = cells.map(([text]) => /([\d.]+) (m?)s$/.exec(text)).map(([, n, milli]) => n * (milli ? 1 : 1000));
  const longest = Math.max(...cells.map(([, width]) => width));
  assert.ok(cells.every(([, width], i) => Math.abs(width / longest - times[i] / Math.max(...times)) < 0.1), cells.join(' '));
}

const wasHeld = () => happened('including the time for which it was held');

async function finishWalk() {
  await says('#why', 'Step 1 of');
  await snap('walk');
  await checkOverlaps();
  assert.ok(await page.locator('#steps li').evaluateAll(all => all.every(li => li.scrollWidth <= li.clientWidth)), 'The names of the steps fit.');
  await page.setViewportSize(phone);
  await redrawn();
  await snap('walk-390');
  await press('Run to the end');
  await page.setViewportSize(laptop);
}

export async function stop() {
  await page.setViewportSize(usualWindow);
  await client.close();
  await cluster.stop();
}

export const steps = {
  'the map gets most of the window, and two demonstrations come first': async () => {
    cluster = await launchCluster({ shards, members: 3, routers: 2, waitsForElections: true });
    client = new MongoClient(`mongodb://127.0.0.1:${cluster.port - 1}/`);
    settings = await config('settings');
    await page.setViewportSize(laptop);
    await open(cluster.port);
    await press('Load sample data');
    await concludes('Load sample data', 'All members are healthy');
    const map = await page.locator('#map').boundingBox();
    assert.ok(map.width * map.height > (laptop.width * laptop.height) / 2, `The map has ${map.width} by ${map.height} pixels.`);
    assert.deepEqual(await page.locator('#demos').getByRole('button').allTextContents(), ['Kill a primary', 'Make a router stale']);
    await client.db('live_view').collection('orders').findOne(); // the second router becomes stale later
  },
  'the keyboard opens and closes a list': async () => {
    await page.locator('summary').first().press(' ');
    await counts('details[open]', 1);
    await page.keyboard.press('Escape');
    await counts('details[open]', 0);
  },
  'a narrow window folds the controls': async () => {
    await page.setViewportSize(phone);
    await page.locator('summary').first().waitFor({ state: 'hidden' });
    await press('Controls');
    await snap('controls');
    await press('Find by key');
    await page.locator('summary').first().waitFor({ state: 'hidden' });
    await page.setViewportSize(laptop);
  },
  ...demo('Find by key', 'contains the shard key', { arrows: 1, after: async () => assert.equal(await checkReplies(), 1) }),
  ...demo('Find a range', 'restricts the shard key to a range', { arrows: 1, after: async () => assert.equal(await checkReplies(), shards > 2 ? 2 : 1) }),
  ...demo('Find without key', 'is broadcast', {
    arrows: 2,
    after: async () => {
      const top = await client.db('live_view').collection('orders').find({ status: 'open' }).sort({ total: -1 }).limit(3).toArray();
      const merged = [...(await textOf('#lesson')).matchAll(/(\d+) from (sh\d+)/g)];
      assert.deepEqual(merged.map(row => Number(row[1])), top.map(o => o.total));
      assert.ok(merged[0][2] !== merged[1][2] && merged[1][2] !== merged[2][2], 'The rows come from alternating shards.');
      await counts('#lesson li .kept', 3);
      await counts('.card .dropped', 3 * Math.min(shards, 6) - 3);
      await counts('#news li', 1); // the earlier demonstrations are folded away
    },
  }),
  ...demo('Migrate a chunk', 'has migrated to', {
    arrows: 1,
    after: async () => {
      const moved = (await chunks()).find(c => c.lastmod.t === 2 && c.lastmod.i === 0);
      await says('#lesson', `${moved.shard} owns it with chunk version 2|0`);
    },
  }),
  ...demo('Make a router stale', 'The client saw no error', {
    arrows: 3,
    after: async () => {
      const [, donor] = await card(/Outdated entry: .*? on (\w+)/), all = await chunks();
      const [, sent, wanted] = await card(/1 \w+ replied StaleConfig The router sent shard version (\S+), but \w+ has (\S+)\./);
      assert.equal(wanted, all.find(c => c.shard === donor)?.version ?? '0|0');
      assert.notEqual(sent, wanted);
      const [, customer, owner, accepted, returned] = await card(/customerId: (\d+).*3 The router retried on (\w+) .* version (\S+) and returned (\d+) doc/);
      assert.equal(accepted, all.find(c => c.shard === owner).version);
      assert.deepEqual(await matches('orders', { customerId: Number(customer) }), { [owner]: Number(returned) });
    },
  }),
  ...Object.fromEntries(['Kill a primary', 'Pause a primary'].map(name => [`the map after “${name}”`, async () => {
    await playsInSetView(name);
    await concludes(name, 'All members are healthy');
    await card(/became the primary of sh1/, 'sh1');
    await says('#writer', 'Start writer');
    await isHealthy();
  }])),
  ...demo('Restart a secondary', 'has since repaired the shard', {
    after: async () => {
      await card(/1 .*stalled.*2 .*running secondary \S+ succeeded.*3 .*4 .*restarted secondary \S+ failed with \w+/);
      assert.deepEqual((await page.locator('#overview .member .numbers').allTextContents()).sort(), ['1', '134', '23']);
    },
  }),
  ...demo('Split a chunk', 'The chunk was split', {
    during: () => counts('#as-text td:last-child:not(:empty)', 7), // the earlier pauses must not suspend the measurements
    after: () => card(/Split at 580 500 – Max → 500 – 580 580 – Max/),
  }),
  ...demo('Increasing key', 'belongs to the last chunk', {
    after: async () => {
      const [hot, ...others] = Object.keys(await checkInserts('orders'));
      assert.deepEqual(others, []);
      await card(/Hot shard 400 inserts/, hot);
      assert.deepEqual((await pixelsOf('warm')).map(p => p.map > 1000), Array.from({ length: shards }, (_, i) => `sh${i + 1}` === hot));
    },
  }),
  ...demo('Hashed key', 'The IDs still increase', { after: () => checkInserts('hashed').then(() => counts('.card.orange', 0)) }),
  ...demo('Bulk inserts', 'an unordered one took 1', { after: checkBulkScale }),
  ...demo('Step through a migration', 'The routing table assigns', { during: finishWalk, after: () => counts('.bulk', 0).then(() => card(/migrated from .* critical-section/)).then(wasHeld) }),
  ...demo('Step through a commit', 'The transaction committed', { during: finishWalk, after: () => card(/2 of 2 orders stored/).then(wasHeld).then(() => checkScale('live_view.orders')) }),
  ...demo('Balance a collection', 'The collection is balanced', {
    during: () => sees('One shard has all the data').then(() => sees('More chunks migrate')),
    after: async () => {
      const bytes = await checkScale('live_view.balanced');
      assert.ok(shards > 4 || Math.max(...bytes) < 1.35 * Math.min(...bytes), `The sizes ${bytes} do not look even.`);
      await card(/The balancer migrated \d+ chunks/);
    },
  }),
  ...demo('Jumbo chunk', 'No jumbo chunk remains', {
    during: async () => {
      await says('#progress', 'Jumbo chunk: about');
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
      await card(/jumbo chunk, 3\.8 MiB .* split into \d chunks/);
      assert.deepEqual(await config('chunks', { jumbo: true }), []);
      assert.deepEqual((await config('collections', { noBalance: true })).map(c => c._id), ['live_view.orders']);
      assert.deepEqual(await config('settings'), settings);
    },
  }),
  'a fault from outside the page ends the conclusion': async () => {
    await cluster.kill('mongos-2');
    await sees('mongos-2 was killed');
  },
};
