// The regions on the pages, in Chromium, and the same faults in `watch`, `status` and `requests`.
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly } from '../../support/environment.mjs';
import { openPage } from '../../support/live-view.mjs';
import { until } from '../../support/wait.mjs';
import { shardlet, status } from '../../support/watching.mjs';
import { browser, counts, insist, page, press, says, snap, textOf, wrong } from './browser.mjs';

after(() => browser.close());
afterEach(async t => {
  if (!t.passed) await snap(`failed-${t.name.replaceAll(/\W+/g, '-')}`);
  assert.deepEqual(wrong.splice(0), []);
});

async function launch(t, options) {
  const cluster = await launchCluster({ members: 3, regions: 'us,eu,ap', waitsForElections: true, ...options });
  t.after(() => page.goto('about:blank').finally(() => cluster.stop()));
  return cluster;
}

/** Presses a button, and waits until the bar "Now" matches. */
const acts = (name, pattern) => insist(name, async () => pattern.test(await textOf('#state')));
const healthy = /^Now (Every|The) replica set has a primary\.$/;
const select = region => page.locator('#regions button', { hasText: region }).click();

test('a fault of a region is one statement everywhere, and a distance explains a request', async t => {
  const cluster = await launch(t, { shards: 1, routers: 3 }), data = ['--data', cluster.data], watch = shardlet(t, ['watch', ...data]);
  await watch.line(line => line.includes('Primaries'));
  await page.goto(`http://127.0.0.1:${cluster.port}/`);
  await counts('#regions button', 3);
  await select('eu');
  await acts('Cut off', /^Now The region eu is cut from all other daemons\. Every/);
  await says('#regions', /us ↔ eu cut.*eu ↔ ap cut/);
  const table = (await shardlet(t, ['status', ...data]).ended).lines.join('\n');
  assert.deepEqual([table.match(/cut from/g).length, table.match(/shardlet join \S+/g)], [1, ['shardlet join region:eu']], table);
  await watch.line(line => line.includes('is cut from'));
  await acts('Reconnect the region eu', healthy);
  await watch.line(line => line.includes('no longer cut'));

  await select('ap');
  await acts('Kill', /^Now All 3 daemons in the region ap were killed\. Every/);
  await acts('Restart the region ap', healthy);
  await watch.line(line => line.includes('were killed'));
  assert.deepEqual(watch.lines.filter(line => /cut|reach|link|killed/.test(line)).map(line => line.split(/ +/)[1]), ['region', 'region', 'region'], watch.lines.join('\n'));

  await select('us');
  await acts('Delay by 80 ms', /between the region us and all other daemons is delayed by 80 ms/);
  await says('#regions', /us ↔ eu 80 ms.*us ↔ ap 80 ms$/);
  const { members, linkDelays } = await status(t, data), far = members.find(m => m.state === 'router' && m.region === 'eu');
  assert.deepEqual(linkDelays, [{ what: 'region:us', delayMs: 80, repair: 'delay region:us 0' }]);
  const client = new MongoClient(`mongodb://${far.host}/`, { appName: 'far' });
  t.after(() => client.close());
  await until(async () => {
    await client.db('shop').collection('orders').insertOne({}, { writeConcern: { w: 'majority' } });
    const text = (await shardlet(t, ['requests', '--app', 'far', ...data]).ended).lines.join(' ').replaceAll(/ +/g, ' ');
    return /sh1-1 was 80 ms away from mongos-2 .* The nearest majority was 80 ms away from sh1-1/.test(text);
  }, 'both distances');
  await acts('End the delay of region:us', healthy);
});

for (const shards of [0, 1]) {
  test(`"Lose a region" tells its story in ${shards ? 'a cluster' : 'a plain set'}`, longOnly(), async t => {
    const cluster = await launch(t, { shards });
    await page.goto(`http://127.0.0.1:${cluster.port + (shards ? 0 : 3)}/`);
    await says('#state', healthy);
    // The map opens the replay before this reply arrives, which must not make the demonstration somebody else's.
    if (shards) await page.route('**/act?*', route => (route.request().postData().includes('"demo"') ? route.fetch() : route.continue()));
    await press('Lose a region');
    await says('#what', /-[23] became the primary/);
    await says('#results', 'survives the loss of a region');
    await says('#why', /^The region us was cut from all other daemons\.$/);
    await says('#state', healthy);
  });
}

test('the demonstration says what a cluster without regions lacks, and a page can name only a region', async t => {
  const cluster = await launch(t, { shards: 0, members: 1, regions: undefined }), view = await openPage(t, cluster.port + 1);
  assert.match((await view.demo('region')).error, /has no regions.*--regions us,eu,ap/);
  for (const order of [{ name: 'kill', what: 'rs0' }, { name: 'kill', what: 'region:eu' }, { name: 'restart', what: 'region:eu' }])
    assert.ok(!(await view.act({ do: 'fault', ...order })).ok);
});
