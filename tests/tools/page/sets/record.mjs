// Records the files in histories/ again. Run it when the events or the claims have changed.
//
//   node tests/tools/page/sets/record.mjs [NAME...]
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import zlib from 'node:zlib';
import { launchCluster } from '../../../support/cluster.mjs';
import { openPage } from '../../../support/live-view.mjs';
import { until } from '../../../support/wait.mjs';

const types = ['hello', 'member', 'history', 'log', 'router_history', 'router_states', 'launcher', 'claims', 'demo_request', 'writer_set', 'writer_checked'];

/** Each history has the options of its cluster, and its faults. `after` causes a fault and waits for a kind of claim. */
const histories = {
  'three-members': [{ shards: 1 }, async ({ cluster, page, after, inState }) => {
    for (const name of ['kill', 'pause']) await page.demo(name);
    await after(() => cluster.stepDown('sh1'), 'elected');
    await after(async () => cluster.cut(await inState('secondary'), { from: 'sh1' }), 'silence');
    await after(() => cluster.join(), 'following');
    await cluster.kill(await inState('secondary'));
    await after(async () => cluster.kill(await inState('primary')), 'outage');
    await after(() => cluster.revive(), 'elected');
  }],
  'restarted-secondaries': [{ shards: 1 }, async ({ cluster, after, inState }) => {
    await cluster.kill(await inState('secondary'));
    await after(async () => cluster.kill(await inState('secondary')), 'stepped down');
    await sleep(3000);
    await after(() => cluster.revive(), 'elected');
  }],
  demonstrations: [{ shards: 1, rollbacks: true, failoverTime: '2s' }, async ({ page }) => {
    for (const name of ['lag', 'rollback']) await page.demo(name);
  }],
  'plain-set': [{ shards: 0 }, async ({ page }) => {
    for (const name of ['kill', 'pause']) await page.demo(name);
  }],
  'seven-members': [{ shards: 0, members: 7 }, async ({ cluster, after, inState }) => {
    await after(async () => cluster.kill(await inState('primary')), 'elected');
    for (let i = 0; i < 2; i++) await cluster.kill(await inState('secondary'));
    await after(async () => cluster.kill(await inState('primary')), 'outage');
  }],
};

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(histories)) {
  const [{ members = 3, ...options }, play] = histories[name], set = options.shards ? 'sh1' : 'rs0', closers = [];
  const cluster = await launchCluster({ members, waitsForElections: true, ...options });
  const page = await openPage({ after: close => closers.push(close) }, cluster.port + (options.shards ? 0 : members), 'claims');
  const choosing = setInterval(() => page.act({ do: 'choose_set', set }), 500);
  await play({
    cluster, page,
    inState: state => until(async () => (await cluster.status()).find(m => m.set === set && m.state === state)?.name),
    async after(fault, kind) {
      const from = page.events.length;
      await fault();
      await page.event('claims', e => e.changes.some(c => c.kind === kind && c.values.set === set), from);
    },
  });
  await sleep(3000); // The last records and claims follow within a round of probes.
  const events = page.events.filter(e => types.includes(e.type) && (e.set ?? set) === set);
  // The directory of a temporary cluster differs from run to run.
  fs.writeFileSync(new URL(`histories/${name}.json.gz`, import.meta.url), zlib.gzipSync(JSON.stringify(events).replaceAll(cluster.data, '/data'), { level: 9 }));
  clearInterval(choosing);
  for (const close of closers) close();
  await cluster.stop();
}
