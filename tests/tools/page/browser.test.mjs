// Uses the three pages in Chromium as a person would: after an event and before it, with reloads, Back and links.
// The cases share a cluster, and each builds on the past that the earlier ones have left.
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient, ObjectId } from 'mongodb';
import { seriesGapMs } from '../../../common/tools/live_view/page/state.js';
import { launchCluster } from '../../support/cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { browser, counts, insist, member, newTab, page, press, redrawn, says, snap, textOf, wrong } from './browser.mjs';
import { walkAtRandom } from './random-walk.mjs';

const cluster = await launchCluster({ shards: 2, members: 3 }), origin = `http://127.0.0.1:${cluster.port}`;
const client = new MongoClient(cluster.uri, { appName: 'shop' }), unnamed = new MongoClient(cluster.uri);
const admin = command => client.db('admin').command(command), orders = client.db('shop').collection('orders');
const ids = ['6b3d603a0000000001000001', '6b3d603a0000000002000001'].map(hex => new ObjectId(hex));

after(() => Promise.all([browser, client, unnamed].map(one => one.close())).then(() => cluster.stop()));
afterEach(async t => {
  if (!t.passed) await snap(`failed-${t.name.replaceAll(/\W+/g, '-')}`);
  assert.deepEqual(wrong.splice(0), []);
});

const visit = address => page.goto('about:blank').then(() => page.goto(origin + address));
const follow = name => page.getByRole('link', { name }).first().click();
const replayEvent = text => page.locator('#news button', { hasText: text }).first().click();
const hasValue = (selector, value) => until(async () => await page.locator(selector).inputValue() === value, `${selector} is ${value}`);
const membersOf = async (set, state, of = cluster) => (await of.status()).filter(m => m.set === set && m.state === state).map(m => m.name);
const primaryOf = (set, of) => until(async () => (await membersOf(set, 'primary', of))[0], `a primary of ${set}`);

/** Checks the view, and checks it again after a reload. */
async function alsoAfterReload(check) {
  await check();
  await page.reload();
  await check();
}

/** Pauses the replay and steps through it, so that a slow machine cannot miss a part of the animation. */
async function replayShows(text) {
  await says('#live', 'Back to live');
  const address = page.url();
  await page.goto('about:blank');
  await page.goto(`${address}&speed=0`);
  await says('#live', 'Back to live');
  await until(async () => {
    await redrawn();
    if ((await textOf('#what')).includes(text)) return true;
    return page.locator('#line').press('ArrowRight');
  }, text);
}

test('a refusal stays, even if it overtakes the reply', async () => {
  await client.db('live_view').collection('orders').insertOne({});
  await visit('/');
  await says('#what', 'Your cluster has');
  const isDemo = request => request.postData()?.includes('"demo"');
  await page.route('**/act?*', async route => {
    const response = await route.fetch();
    if (isDemo(route.request())) await says('#notice', 'live_view.orders');
    await route.fulfill({ response });
  });
  await Promise.all([page.waitForResponse(response => isDemo(response.request())), press('Make a router stale')]);
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await counts('#demos button:disabled', 0);
  assert.match(await textOf('#notice'), /live_view.orders/);
  await press('Dismiss');
  await page.goto('about:blank');
  await client.db('live_view').dropDatabase();
});

test('a request links to a migration that no page has seen', async () => {
  await admin({ enableSharding: 'shop', primaryShard: 'sh1' });
  await admin({ shardCollection: 'shop.archive', key: { _id: 1 } });
  await admin({ shardCollection: 'shop.orders', key: { k: 1 } });
  for (const _id of ids) await admin({ split: 'shop.archive', middle: { _id } });
  await orders.insertMany([50, 150, 250].map(k => ({ k })));
  await unnamed.db('shop').collection('orders').findOne({}, { comment: 'shardlet' });
  await cluster.hold('migration', 'critical-section');
  const migration = admin({ moveRange: 'shop.orders', min: { k: 200 }, toShard: 'sh2' });
  await cluster.held();
  const write = orders.updateOne({ k: 50 }, { $set: { paid: true } });
  await visit('/requests.html');
  await says('#what', 'waiting now');
  await cluster.release();
  await Promise.all([migration, write]);

  await follow('Show the migration');
  await alsoAfterReload(async () => {
    await says('#what', /chunk.* to sh2/);
    await says('#past', 'The migration was not recorded, so it is drawn on');
    await hasValue('#collection', 'shop.orders');
  });
  await page.goBack();
  await says('#stories', 'Show the migration');
});

test('the filter and the selected request survive a reload and Back', async () => {
  await page.selectOption('#application', { label: 'Without a name' });
  await alsoAfterReload(() => says('#stories', /^(?!.*by shop).*orders\.find/));
  await page.goBack();
  await page.locator('.story', { hasText: 'orders.find' }).click();
  await alsoAfterReload(() => says('#details', 'find on shop.orders'));
  await says('#stories', 'by shop');
  await visit('/requests.html#request=gone');
  await says('#faults', 'no longer recorded');
});

test('the map opens on the last change, and replays a migration after a reload', async () => {
  await visit('/');
  await hasValue('#collection', 'shop.orders');
  await says('#as-text', '200 – Maxsh2');
  await sleep(seriesGapMs); // Otherwise the page would take the two migrations for a series, which it does not explain.
  await admin({ moveRange: 'shop.orders', min: { k: 100 }, max: { k: 200 }, toShard: 'sh2' });
  await page.selectOption('#collection', 'shop.archive');
  await page.reload();
  await hasValue('#collection', 'shop.archive');
  await replayEvent('The chunk 100 – 200');
  await hasValue('#collection', 'shop.orders');
  await replayShows('A chunk migrates from sh1 to sh2');
  const moment = await textOf('#past');
  await alsoAfterReload(() => Promise.all([says('#past', moment), says('#as-text', 'Min – 200sh1'), says('#names', 'primary')]));
});

test('no control of the past acts on the present', async () => {
  await counts('#demos button:enabled, #writer:enabled, #balancer:enabled', 0);
  await page.locator(member('sh1-1')).click();
  await says('#menu', 'Back to live');
  await counts('#menu button', 0);
  await press('Back to live');
  await counts('#balancer:enabled', 1);
});

test('a link says what is missing', async () => {
  for (const [address, selector, text] of [
    ['/#ns=shop.orders&event=gone', '#past', 'no longer recorded'],
    ['/#ns=shop.orders&at=1000&speed=0', '#what', 'not recorded'],
    ['/#ns=shop.nope', '#what', 'shop.nope is not a sharded collection'],
    ['/set.html#set=nope', '#what', 'no replica set named nope'],
    ['/set.html#set=sh1&story=sh1+99', '#what', 'no longer recorded'],
  ]) {
    await visit(address);
    await says(selector, text);
  }
});

test('a chunk shows its whole bounds, and two tabs measure their own collections', async () => {
  await visit('/#ns=shop.archive');
  await says('#as-text', `ObjectId('${ids[0]}') – ObjectId('${ids[1]}')`);
  const other = await newTab();
  await other.goto(`${origin}/#ns=shop.orders`);
  await says('#as-text', '100 – 200', other);
  await client.db('shop').collection('archive').insertOne({ _id: ids[0], text: 'x'.repeat(50 * 1024) });
  await says('#as-text', '50 KiB'); // Until then, the map may be that of an earlier recording.
  for (let i = 0; i < 2; i++) await page.locator('#space').press('ArrowRight');
  await alsoAfterReload(() => says('#chunk', new RegExp(`From.*${ids[0]}.*Below.*${ids[1]}.*Size50 KiB.*File`)));
  await other.close();
});

test('the set view opens on the last failover, and keeps its story and step', async () => {
  await page.goto('about:blank');
  const old = await primaryOf('sh2');
  await cluster.kill(old);
  const next = await primaryOf('sh2');
  await visit('/set.html');
  await alsoAfterReload(() => Promise.all([hasValue('#set', 'sh2'), says('#what', next), says('#headline', `${old} was killed`), says('#count', 'Step 1 of')]));
  await page.locator('#story').focus();
  for (let i = 0; i < 2; i++) await page.keyboard.press('ArrowRight');
  await alsoAfterReload(() => Promise.all([says('#count', 'Step 3 of'), says('#lessons [aria-current]', '2 of 3 votes')]));
  await press('Live');
  await alsoAfterReload(() => says('#what', `${next} is the primary`));
  await page.goBack();
  await says('#count', 'Step 3 of');
});

test('every page offers the repair of an outage', async () => {
  // The primary stays, because the tests' election timeout would make the repair slow.
  const [first] = await membersOf('sh2', 'killed'), [second] = await membersOf('sh2', 'secondary'), address = page.url();
  await cluster.kill(second);
  for (const other of ['/set.html', '/requests.html', '/']) {
    await visit(other);
    await Promise.all([says('#state', /primary (in|of) sh2[, ]/), says('#repairs', `Restart ${first}`), says('#repairs', `Restart ${second}`)]);
  }
  await follow('Show the outage');
  await alsoAfterReload(() => says('body:not(.present) #lessons', 'shows a new primary'));
  for (const name of [first, second]) await insist(`Restart ${name}`, async () => !(await membersOf('sh2', 'killed')).includes(name));
  await says('#state', /^Now Every replica set has a primary\.$/);
  await page.goto(address);
  await says('#count', 'Step 3 of');
});

test('a tab keeps its story while another one writes through a failover', async () => {
  const story = await page.locator('#story').inputValue(), other = await newTab();
  await other.goto(`${origin}/set.html#set=sh1&story=live`);
  await insist('Start writer', async () => await client.db('live_view').collection('orders').countDocuments({ _id: { $gt: 2 ** 50 } }) > 30, other);
  const old = await primaryOf('sh1');
  await cluster.kill(old);
  await says('#headline', `${old} was killed`, other);
  await insist('Stop writer', async () => await other.locator('#writer').textContent() === 'Start writer', other);
  await says('#results', 'No acknowledged write was lost', other);
  await other.close();
  await says('#elsewhere', /Newer.*sh1/);
  assert.equal(await page.locator('#story').inputValue(), story);
  await page.locator('#elsewhere a', { hasText: 'sh1' }).click();
  await hasValue('#set', 'sh1');
});

test('the map links to a failover, and the view survives the restart of its router', async () => {
  await follow('Chunk map');
  await follow('Replay the failover');
  await says('#count', 'Step 1 of');
  await page.keyboard.press('4');
  const headline = await textOf('#headline');
  await cluster.kill('mongos');
  await says('#live', 'Offline');
  await Promise.all([page.waitForEvent('load'), cluster.revive()]);
  await says('#count', 'Step 4 of');
  await says('#headline', headline);
});

test('no page throws, stays empty or changes the cluster in a random walk', async () => {
  await untilNoError(() => orders.findOne({}, { comment: 'shardlet' }));
  await visit('/');
  await walkAtRandom(origin);
});

test('the page of a plain set replays an earlier failover, and repairs it', async t => {
  const plain = await launchCluster({ shards: 0 }), old = await primaryOf('rs0', plain);
  t.after(() => plain.stop());
  await plain.kill(old);
  await page.goto(`http://127.0.0.1:${plain.port + 3}/`);
  await says('#headline', `${old} was killed`);
  await insist(`Restart ${old}`, async () => !(await membersOf('rs0', 'killed', plain)).length);
  await alsoAfterReload(() => says('#lessons', `${old} followed`));
  await page.goto('about:blank');
});
