// Gives the page scripted events, for clusters that would need containers or a firewall.
import assert from 'node:assert/strict';
import { launchCluster } from '../support/cluster.mjs';
import { counts, isHealthy, member, open, page, press, says, sees, snapSizes, textOf } from './browser.mjs';

let cluster;
const stream = 'export const connection = {}, order = () => null, listen = onEvent => { globalThis.emit = onEvent; };';
const emit = (...events) => page.evaluate(all => all.forEach(e => globalThis.emit({ ...e, at: Date.now() })), events);
const probe = (set, letter, role, more) => ({ type: 'member', set, name: `shardlet-${set}${letter}`, host: `shardlet-${set}${letter}:27017`, role, term: 2, lag: 0, ...more });
const router = name => ({ router: `${name}:27017`, host: `${name}:27017`, name, role: 'router' });
const routers = ['shardlet-mongos1', 'shardlet-mongos2'].map(router);

async function openCompose(shards) {
  const sets = ['config', ...Array.from({ length: shards }, (_, i) => `sh${i + 1}`)];
  const members = sets.flatMap(set => [probe(set, 'a', 'primary'), probe(set, 'b', 'secondary'), probe(set, 'c', 'secondary')]);
  await open(cluster.port);
  await emit(
    { type: 'hello', router: routers[0].router, container: true, actions: [] }, { type: 'router_states', routers }, { type: 'collections', names: ['shop.orders'] },
    ...members, { type: 'roster', hosts: members.map(m => m.host) },
    { type: 'map', ns: 'shop.orders', key: { _id: 1 }, chunks: 1, chunk_size: 1, version: [2, 0], ranges: [[['0a', 'Min'], 'sh1', 2, 0, 0]] },
    { type: 'routers', ns: 'shop.orders', routers: [[routers[1].router, 1, 0, false]] },
  );
  await isHealthy();
}

export const stop = () => page.unrouteAll().then(() => cluster.stop());

export const steps = {
  'the page loads again if the browser abandons one of its files': async () => {
    cluster = await launchCluster({ shards: 1 });
    for (const file of ['app.js', 'words.js', 'style.css']) {
      await page.route(`**/${file}`, route => route.abort(), { times: 1 });
      await page.goto(`http://127.0.0.1:${cluster.port}/`);
      await page.waitForFunction(() => performance.getEntriesByType('navigation')[0].type === 'reload');
      await page.getByRole('button', { name: 'Load sample data' }).waitFor();
    }
  },
  'the names of containers fit, also with 12 shards': async () => {
    await page.route('**/stream.js', route => route.fulfill({ contentType: 'text/javascript', body: stream }));
    for (const shards of [12, 2]) {
      await openCompose(shards);
      await counts('.member', 3 * shards + 5);
      await snapSizes(`compose-${shards}`);
    }
  },
  'with realisticFailures, the page says what clients wait for': async () => {
    await emit({ type: 'observer', reachesNobody: false, realistic: true }, probe('sh1', 'b', 'secondary', { lagMs: 3000 }));
    await says('body', 'An index build over existing documents waits for shardlet-sh1b.');
    assert.doesNotMatch(await textOf('body'), /Majority writes/);
    await emit(probe('sh1', 'c', 'secondary', { lagMs: 3000 }));
    await says('body', 'Majority writes to sh1 wait for the lag.');
    await emit(probe('sh1', 'a', 'unresponsive'), probe('sh1', 'b', 'primary', { term: 3 }), probe('sh1', 'c', 'secondary'));
    await says('body', 'serves new reads and writes. A request that has reached shardlet-sh1a waits until that member resumes');
    await openCompose(2);
  },
  'the advice names the container': async () => {
    await press('Step through a migration');
    await says('#notice', 'FAULTS=0');
    await page.locator(member('shardlet-sh2b')).click();
    await says('#menu', 'docker kill shardlet-sh2b');
    await page.keyboard.press('Escape');
  },
  'a command omits a name that a shell would interpret': async () => {
    await emit({ type: 'router_states', routers: [...routers, router('a;b')] });
    await page.locator(member('a;b')).click();
    await says('#menu', 'docker kill NAME');
  },
  'the hold of a replaced primary blocks nothing': async () => {
    await emit({ type: 'hold', state: 'held', operation: 'migration', step: 'critical-section', shard: 'sh2', host: 'shardlet-sh2a:27017' });
    await says('#why', 'docker compose run --rm shardlet release');
    await emit(probe('sh2', 'a', 'unresponsive'), probe('sh2', 'b', 'primary', { term: 3 }));
    await sees('shardlet-sh2a does not respond');
  },
  'a primary that its peers reach is not called failed': async () => {
    await emit(probe('sh1', 'a', 'unresponsive', { peersSee: 'primary' }));
    await sees('This router cannot reach the primary of sh1');
    assert.doesNotMatch(await textOf('#news'), /sh1a does not respond/);
  },
  'a member without a vote makes no majority': async () => {
    await emit(probe('sh1', 'a', 'unreachable'), probe('sh1', 'c', 'secondary', { votes: false }));
    await says('#why', 'only 1 of 2 members can vote');
  },
};
