// The first screen of a cluster without data, and the demonstrations that one click starts from there.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { counts, open, order, page, patience, playsInSetView, press, says, sees, snapThemes, textOf } from './browser.mjs';
import { checkOverlaps } from './overlaps.mjs';

const laptop = { width: 1366, height: 650 }, phone = { width: 390, height: 844 }, usualWindow = page.viewportSize();
let cluster, client;
/** Unlike press(), it opens no list. */
const click = name => page.getByRole('button', { name }).click({ timeout: patience });

export async function stop() {
  await page.setViewportSize(usualWindow);
  await client.close();
  await cluster.stop();
}

export const steps = {
  'the first screen explains each kind of daemon, and writes nothing': async () => {
    cluster = await launchCluster({ shards: 2, members: 3, routers: 2, waitsForElections: true });
    client = new MongoClient(cluster.uri);
    const actions = [], note = request => request.method() === 'POST' && actions.push(request.postData());
    page.on('request', note);
    await open(cluster.port);
    await sees('Your cluster has 2 shards');
    assert.deepEqual(await page.locator('#overview h2:has(+ p)').allTextContents(), ['Application', 'Routers', 'Config servers', 'Shards']);
    for (const [selector, n] of [['.routers .member', 2], ['.config .member', 3], ['.shards .member', 6], ['.arrow', 3], ['#lesson li', 3]]) await counts(selector, n);
    for (const size of [laptop, phone]) {
      await page.setViewportSize(size);
      await snapThemes(`first-${size.width}`);
      const { x, y, width, height } = await page.locator('.part.shards').boundingBox();
      assert.ok(x + width <= size.width && y + height <= size.height, 'The shards are inside the window.');
    }
    page.off('request', note);
    assert.deepEqual(actions, []);
    assert.deepEqual(await client.db('config').collection('databases').find().toArray(), []);
  },
  'one click makes a router stale': async () => {
    await click('Make a router stale');
    await says('#lesson', 'The router retried');
    await checkOverlaps(3);
    await page.setViewportSize({ ...laptop, height: 720 });
    await page.waitForTimeout(1000); // the last arrow is still moving
    await snapThemes('first-click');
    await checkOverlaps(3);
  },
  'the first screen returns after a drop, and shows an outage': async () => {
    await page.setViewportSize(laptop);
    await client.db('live_view').dropDatabase();
    for (const name of ['sh2-1', 'sh2-2']) await order(`#overview [data-member=${name}]`, 'Kill');
    await counts('#overview .head .bad', 1);
    await snapThemes('first-outage');
    await cluster.revive();
    await sees('Your cluster has');
  },
  'one click loads the whole sample, and then kills a primary': async () => {
    await playsInSetView('Kill a primary');
    await says('#cards', 'became the primary');
    assert.equal(await client.db('live_view').collection('orders').countDocuments({ note: { $exists: true } }), 20000);
  },
  'the labels of the failover lead to its replay': async () => {
    for (const label of [page.locator('#cards a.card'), page.getByRole('link', { name: 'Replay the failover' }).first()]) {
      await label.click({ timeout: patience });
      await page.waitForURL(/set\.html#set=sh1&story=/);
      await page.locator('#back').click({ timeout: patience });
    }
  },
  'the overview stays available beside the map': async () => {
    await says('#names', 'Application');
    await press('Overview');
    await counts('#overview .shards .member', 6);
    await press('Chunk map');
    await counts('#names .shard-row', 2);
  },
  'a lesson stops its own writer, but not one that the user has started': async () => {
    await says('#writer', 'Start writer');
    await press('Find by key');
    await says('#lesson', 'customerId: 470');
    await press('Start writer');
    await says('#writer', 'Stop writer');
    await press('Find a range');
    await sees('targeted to 1 of 2 shards');
    await says('#lesson', 'read 2 of');
    assert.equal(await textOf('#writer'), 'Stop writer');
  },
};
