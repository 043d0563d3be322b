// Plays every demonstration and a failover, and checks what the page says.
import assert from 'node:assert/strict';
import http from 'node:http';
import { MongoClient } from 'mongodb';
import { launchCluster, shardInto, startCluster } from '../../support/cluster.mjs';
import { counts, happened, open, order, page, patience, playsInSetView, press, says, sees, snap, tries } from './browser.mjs';

/** The status that a request gets. */
const status = (port, pathname, headers = {}, method = 'GET') => new Promise((resolve, reject) => {
  const request = http.request({ host: '127.0.0.1', port, path: pathname, headers, method }, answer => { answer.resume(); resolve(answer.statusCode); });
  request.on('error', reject).end();
});

/** Nobody but the page itself may read or act. */
async function checkGuards(port, token) {
  const act = `/act?token=${token}`, own = `127.0.0.1:${port}`;
  assert.equal(await status(port, '/'), 200);
  assert.equal(await status(port, '/', { Host: `localhost:${port}` }), 200);
  assert.equal(await status(port, '/any', { Host: `shop.example:${port}` }), 403);
  assert.equal(await status(port, '/any', { Host: `127.0.0.1.shop.example:${port}` }), 403);
  assert.equal(await status(port, '/events'), 403);
  assert.equal(await status(port, '/events?token=0123456789abcdef'), 403);
  assert.equal(await status(port, act, { Origin: 'http://shop.example' }, 'POST'), 403);
  assert.equal(await status(port, act, { Origin: 'http://127.0.0.1:80' }, 'POST'), 403);
  assert.equal(await status(port, act, { Origin: 'null' }, 'POST'), 403);
  assert.equal(await status(port, act, { Host: own, Origin: `http://${own}` }, 'POST'), 400); // it gets in, and says nothing
  assert.equal(await status(port, '/nothing'), 404);
}

let cluster, other;
const tab = name => page.getByRole('tab', { name }).click({ timeout: patience });
const admin = command => cluster.client.db('admin').command(command);
const own = () => cluster.client.db('shop'), ownName = '<img src=x>', ownNs = `shop.${ownName}`;

/** Advances a step-through from its first step. */
async function stepTo(step, steps) {
  for (let i = 1; i <= step; i++) {
    await says('#why', `Step ${i} of ${steps}`);
    if (i < step) await press('Next step');
  }
}

/** The kill of a step-through ends by itself. */
const killedReturns = () => counts('.member.secondary', 8);

export const stop = () => cluster.stop();

export const steps = {
  'nothing is sharded': async () => {
    cluster = await startCluster(3, 3);
    await open(cluster.port);
    await sees('No collection is sharded yet', 'empty', '#why');
  },
  'others are kept out': async () => checkGuards(cluster.port, await page.locator('meta[name=token]').getAttribute('content')),
  'the sample data': async () => {
    await press('Load sample data');
    await sees('6 chunks on 3 shards');
  },
  'the writer': async () => {
    await press('Start writer');
    await page.waitForFunction(() => Number(document.querySelector('#figures').children[4]?.textContent.replace(',', '')) > 200, null, { timeout: patience });
    await sees('All members are healthy', 'calm', '#why');
  },
  'find by key': () => tries('Find by key', 'targeted to 1 of 3 shards', 'one-shard'),
  'find a range': () => tries('Find a range', 'targeted to 2 of 3 shards', 'a-range'),
  'find without key': () => tries('Find without key', 'is broadcast', 'every-shard'),
  'a range fills up and is cut': async () => {
    await press('Split a chunk');
    await happened('was split at 580. No document moved.');
    await counts('#as-text tr', 7);
  },
  'a range moves': async () => {
    await tries('Migrate a chunk', 'copies the documents', 'move', '#why');
    await happened('Writes were blocked');
  },
  'an old map': async () => {
    await tries('Make a router stale', 'StaleConfig', 'old-map', '#why');
    await sees('refreshes its routing table');
  },
  'an increasing key': () => tries('Increasing key', 'An increasing shard key overloads one shard', 'increasing-key'),
  'a hashed key': async () => {
    await tries('Hashed key', 'A hashed shard key spreads the writes', 'hashed-key');
    assert.equal(await page.locator('#collection').inputValue(), 'live_view.hashed');
  },
  'a primary is killed': async () => {
    await press('Stop writer');
    await says('#writer', 'Start writer');
    await playsInSetView('Kill a primary');
    await happened('after it last heard from');
    await press('Start writer');
    await says('#writer', 'Stop writer');
    assert.equal(await page.locator('#collection').inputValue(), 'live_view.orders');
  },
  'the time goes back': async () => {
    await Promise.all([sees('migrates from'), page.locator('#news button', { hasText: 'Writes were blocked' }).first().click()]);
    await says('#live', 'Back to live');
    await page.locator('#live').click();
  },
  'the menu restarts a member': async () => {
    await order('.shard-row .secondary', 'Kill');
    await page.locator('.member.killed').click({ timeout: patience });
    await snap('member-menu');
    await page.getByRole('menuitem', { name: 'Restart' }).click({ timeout: patience });
    await counts('.member.secondary', 8);
  },
  'text of users stays text': async () => {
    const name = '<img src=x onerror=alert(1)>';
    await page.locator('#collection').selectOption('live_view.orders');
    await Promise.all([
      says('#why', name),
      cluster.client.db('live_view').collection('orders').find({ customerId: 1, [name]: 1 }, { comment: 'live view: key' }).toArray(),
    ]);
    assert.equal(await page.locator('img').count(), 0);
  },
  'in the dark': async () => { await press('Dark'); await sees('', 'dark'); },
  'nothing was lost': async () => {
    await says('#figures', 'lost');
    assert.equal(await page.locator('#figures dd').nth(3).textContent(), '0');
    await press('Stop writer');
    await press('Light');
  },
  'arrows read the ranges': async () => {
    await page.locator('#space').press('ArrowRight');
    await says('#chunk', 'FromMinBelow100');
    await page.keyboard.press('Escape');
  },
  'terms are explained on focus and on hover': async () => {
    await page.locator('#facts [data-term=version]').focus();
    await says('#tip', 'major|minor');
    await page.locator('#facts [data-term="shard key"]').hover();
    await says('#tip', 'determine the chunk');
  },
  'every button is visible in narrow windows': async () => {
    for (const width of [390, 800, 960, 1440]) {
      await page.setViewportSize({ width, height: 900 });
      const outside = await page.locator('#bar button, #try button, #try summary').evaluateAll(all => all.filter(b => b.getBoundingClientRect().right > innerWidth).map(b => b.textContent));
      assert.deepEqual(outside, []);
      await snap(`width-${width}`);
    }
  },
  'bulk inserts are compared': async () => {
    await press('Bulk inserts');
    await counts('.bulk', 4);
    const rounds = (await page.locator('.bulk small').allTextContents()).map(text => Number.parseInt(text, 10));
    assert.ok(rounds[0] === 1 && rounds[2] > 10, `round trips: ${rounds}`);
    await snap('bulk');
  },
  'a migration is stepped through, and its donor is killed': async () => {
    await press('Step through a migration');
    await stepTo(4, 7);
    await snap('step-migration');
    await press('Kill the donor’s primary');
    await says('#why', 'The routing table assigns the chunk to');
    await killedReturns();
  },
  'a StaleConfig retry is replayed': async () => {
    await tab('Operations');
    await Promise.all([sees('refreshes its routing table'), page.getByRole('button', { name: 'Show the StaleConfig retry' }).first().click({ timeout: patience })]);
  },
  'a commit survives its coordinator at 960 pixels': async () => {
    await page.setViewportSize({ width: 960, height: 900 });
    await press('Step through a commit');
    await stepTo(3, 4);
    await snap('step-commit');
    await press('Kill the coordinator’s primary');
    await says('#why', 'The transaction committed. A query finds 2 of its 2 documents.');
    await killedReturns();
  },
  'the user’s operations are explained at 960 pixels': async () => {
    const orders = own().collection(ownName);
    await admin({ balancerStop: 1 });
    await admin({ shardCollection: ownNs, key: { k: 1 } });
    await admin({ split: ownNs, middle: { k: 50 } });
    const { primary } = await cluster.client.db('config').collection('databases').findOne({ _id: 'shop' });
    await admin({ moveChunk: ownNs, find: { k: 50 }, to: primary === 'sh1' ? 'sh2' : 'sh1' });
    await tab('Report');
    await press('Start recording');
    await says('#report', 'have recorded');
    await orders.insertMany(Array.from({ length: 100 }, (_, k) => ({ k, a: k, b: k })));
    await orders.findOne({ k: 7 });
    await orders.updateMany({ a: 1 }, { $set: { b: 1 } });
    await own().collection('plain').insertOne({});
    await says('#report', 'broadcast-write');
    await snap('report');
    await tab('Collections');
    await says('#collections', `shop.plainIt is unsharded and is stored on the primary shard ${primary}`);
    await tab('Operations');
    await says('#operations', 'one value for the shard key {k: 1}');
    await tries(`${ownNs}.updateMany({a: ?})`, 'It is broadcast, because the filter does not restrict the shard key {k: 1}', 'own-broadcast', '#why');
    assert.equal(await page.locator('img').count(), 0);
  },
  'a transaction is replayed': async () => {
    await page.setViewportSize({ width: 1440, height: 900 });
    await cluster.client.withSession(session => session.withTransaction(() => own().collection(ownName).insertMany([{ k: 1 }, { k: 99 }], { session })));
    await happened('with a two-phase commit');
    await page.locator('.operation', { hasText: 'two-phase commit' }).getByRole('button').last().click();
    await sees('stores the decision', 'own-commit', '#why');
  },
  'zones and lag are shown': async () => {
    await admin({ addShardToZone: 'sh3', zone: 'EU' });
    await admin({ updateZoneKeyRange: ownNs, min: { k: 50 }, max: { k: 5000 }, zone: 'EU' });
    await says('#names', 'zone EU');
    await admin({ shardletLag: 'sh1-secondary', millis: 3000 });
    await press('Start writer');
    await says('#names', 'lag is set');
    await admin({ shardletLag: 'sh1', millis: 0 });
    await press('Stop writer');
  },
  'a demonstration announces its collection': async () => {
    await press('Find by key');
    await press(`Return to ${ownNs}`);
    await says('#facts', 'shard key {k: 1}');
    await snap('zones');
  },
  'a resharding shows both keys': async () => {
    await admin({ updateZoneKeyRange: ownNs, min: { k: 50 }, max: { k: 5000 }, zone: null });
    await admin({ shardletHold: 'resharding', step: 'caught-up' });
    const resharding = admin({ reshardCollection: ownNs, key: { a: 1 }, numInitialChunks: 3 });
    await sees('Resharding from {k: 1} to {a: 1}', 'resharding');
    await admin({ shardletRelease: 1 });
    await resharding;
    await happened('changed from {k: 1} to {a: 1}');
  },
  'chaos is reported': async () => {
    await admin({ shardletConfigure: 1, chaos: ['lost-replies'] });
    for (let i = 0; i < 80; i++) await own().collection('plain').insertOne({});
    await admin({ shardletConfigure: 1, chaos: [], record: false });
    await happened('Chaos dropped the reply');
  },
  'a restarted secondary needs its primary': async () => {
    await tries('Restart a secondary', 'The restarted secondary cannot serve reads', 'secondary');
    await happened('The running secondary serves reads');
    await counts('.member.secondary', 8);
  },
  'a shard without a majority': async () => {
    await order('[data-member=sh2-2]', 'Pause');
    await order('[data-member=sh2-1]', 'Cut off');
    await sees('no primary in sh2', 'no-majority');
    await happened('sh2-2 was paused');
    await happened('sh2-1 was cut off');
    await order('[data-member=sh2-2]', 'Resume');
    await order('.member.cut-off', 'Reconnect');
    await says('#why', 'All members are healthy');
  },
  'a shard drains': async () => {
    await admin({ removeShard: 'sh2' });
    await says('#names', 'draining');
    await sees('The drain of sh2 cannot finish');
  },
  'the router is lost': async () => {
    await cluster.stop();
    await sees('No connection to', 'no-router');
  },
  'ninety ranges': async () => {
    cluster = await startCluster(20, 1);
    await shardInto(cluster.client, 'shop.few', 90, 6);
    await open(cluster.port);
    await press('Stop balancer');
    await says('#balancer', 'Start balancer');
    await sees('90 chunks on 6 shards', 'ninety-ranges');
  },
  '20 shards, 10,000 ranges, 3 routers': async () => {
    await shardInto(cluster.client, 'shop.orders', 10000, 20);
    await page.locator('#collection').selectOption('shop.orders');
    await sees('10,000 chunks on 20 shards');
    [other] = await Promise.all([cluster.addRouter(), cluster.addRouter()]);
    await counts('#names .router-row', 3);
    await page.locator('#names .router-row', { hasText: 'version 20|10001' }).nth(1).waitFor(); // a router loads the tables when it starts
  },
  'another router’s map gets old, and new': async () => {
    const find = client => client.db('shop').collection('orders').findOne({ customerId: 7777000 });
    await find(other);
    await Promise.all([
      sees('copies the documents', 'twenty-shards-move', '#why'),
      cluster.client.db('admin').command({ moveChunk: 'shop.orders', find: { customerId: 7777000 }, to: 'sh2' }).then(() => find(cluster.client)),
    ]);
    await says('#why', 'All members are healthy');
    await counts('#names .router-row .bad', 2);
    await press('Dark');
    await snap('twenty-shards');
    await page.locator('#space').evaluate(space => {
      const { left, width } = space.getBoundingClientRect();
      for (let i = 0; i < 28; i++) space.dispatchEvent(new WheelEvent('wheel', { deltaY: -1, clientX: left + Math.round((width - 164) * 0.7777) }));
    });
    await snap('zoomed');
    await find(other);
    await counts('#names .router-row .bad', 1);
  },
  'the config servers are gone': async () => {
    await order('.member[data-member=cfg]', 'Kill');
    await sees('no primary in the config servers', 'config-gone', '#sentence');
  },
  'a router that has no map to show': async () => {
    await open(other.options.hosts[0].port);
    await sees('no primary in the config servers', 'router-only');
  },
  'only a router that does not know of a migration is stale': async () => {
    await cluster.stop();
    cluster = await launchCluster({ members: 3, routers: 2 });
    const [first, second] = [cluster.port, cluster.port - 1].map(port => new MongoClient(`mongodb://127.0.0.1:${port}/`));
    const find = client => client.db('shop').collection('orders').findOne({ _id: 150 });
    for (const command of [{ enableSharding: 'shop', primaryShard: 'sh1' }, { shardCollection: 'shop.orders', key: { _id: 1 } }, { split: 'shop.orders', middle: { _id: 100 } }])
      await first.db('admin').command(command);
    await open(cluster.port);
    await sees('2 chunks on 1 shard');
    for (const [mover, reader, to, names] of [[first, second, 'sh2', ['mongos-1', 'mongos-2']], [second, first, 'sh1', ['mongos-2', 'mongos-1']]]) {
      await Promise.all([first, second].map(find));
      await mover.db('admin').command({ moveChunk: 'shop.orders', find: { _id: 150 }, to, _waitForDelete: true });
      await says(`.router-row:has([data-member=${names[0]}])`, 'will refresh');
      await says(`.router-row:has([data-member=${names[1]}])`, to === 'sh2' ? 'stale: version 1|2, current 2|1' : 'stale: version 2|1, current 3|0');
      await snap('stale-router');
      await find(reader);
      await sees(`replied StaleConfig to ${names[1]}`);
      await happened(`The router refreshed and retried on ${to}.`);
    }
    await snap('rejection');
    await Promise.all([first.close(), second.close()]);
  },
};
