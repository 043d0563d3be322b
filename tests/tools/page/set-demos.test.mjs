// The server's side of the demonstrations that inject faults, in a sharded cluster and in a plain set.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, timedOnly } from '../../support/environment.mjs';
import { openPage } from '../../support/live-view.mjs';
import { newCluster, primaryOf, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { startWatch } from '../../support/watching.mjs';

async function start(t, options) {
  const cluster = await launchCluster({ members: 3, waitsForElections: true, ...options });
  t.after(() => cluster.stop());
  const set = options.shards ? 'sh1' : 'rs0', members = async () => (await cluster.status()).filter(m => m.set === set);
  return {
    cluster, set, members,
    page: await openPage(t, options.shards ? cluster.port : cluster.port + 3),
    inState: async state => (await members()).find(m => m.state === state),
    isWhole: async () => assert.deepEqual((await members()).map(m => m.state).sort(), ['primary', 'secondary', 'secondary']),
  };
}

/** Lists a demonstration's requests as "step what value". */
const requestsOf = run => run.all('demo_request').map(e => `${e.step} ${e.what} ${e.error ?? e.value}`);

for (const [kind, shards] of [['a cluster', 2], ['a plain set', 0]]) {
  test(`${kind} fails over and is repaired, but keeps the user’s faults`, longOnly(shards > 0), async t => {
    const { cluster, set, page, members, inState, isWhole } = await start(t, { shards });
    for (const name of ['kill', 'pause']) {
      const before = await inState('primary'), run = await page.demo(name);
      assert.deepEqual([run.state, run.set, run.all('process').filter(e => !e.sameState)[0].name], ['ended', set, before.name]);
      assert.ok(run.all('member').some(e => e.role === 'primary' && e.set === set && e.host !== before.host));
      assert.equal((await page.event('writer_checked', e => e.set === set && e.through > run.at)).lost, 0);
      assert.ok(run.all('writer_set').some(e => e.set === set));
      await page.event('writer', e => !e.on && e.at >= run.at);
      await isWhole();
    }
    assert.match((await page.demo('lag')).error, /`shardlet up (--data|--temporary) .* --port \d+ --realistic`/);
    assert.match((await page.demo('rollback')).error, /`shardlet up (--data|--temporary) .* --port \d+ --rollbacks`/);

    const delayed = await inState('primary');
    await cluster.delay(delayed.name, '1ms');
    await page.event('member', e => e.delayMs);
    assert.match((await page.demo('kill', { set })).error, /has a fault that its restart would end/);
    await cluster.delay(delayed.name, 0);

    // The user pauses the same member again, which makes the pause the user's.
    const paused = await inState('primary');
    await page.demo('pause', { set, during: () => until(() => inState('paused')).then(() => cluster.pause(paused.name)) });
    assert.match((await page.demo('kill', { set })).error, /never repairs your own faults/);
    if (shards) assert.equal((await page.demo('kill').then(run => run.state === 'ended' && run)).set, 'sh2');
    assert.deepEqual((await members()).filter(m => !['primary', 'secondary'].includes(m.state)).map(m => [m.name, m.state]), [[paused.name, 'paused']]);
  });

  test(`${kind} shows a lagging majority read and a rollback`, longOnly(shards === 0), async t => {
    const { cluster, page, members, inState, isWhole } = await start(t, { shards: Math.min(shards, 1), rollbacks: true, failoverTime: '3s' });
    const slow = await inState('secondary');
    await cluster.lag(slow.name, '4s');
    await page.event('member', e => e.lagMs);
    const lag = await page.demo('lag');
    assert.deepEqual(requestsOf(lag).filter(text => !text.startsWith('survey')),
      ['setup write 5', 'write write 4', 'local local 4', 'majority majority 5', 'caught_up majority 4'], lag.error);
    await until(async () => (await members()).every(m => m.lagMs === (m.name === slow.name ? 4000 : undefined)), 'only the user’s lag remains');
    await cluster.lag(slow.name, 0);

    const former = await inState('primary'), rollback = await page.demo('rollback');
    assert.deepEqual(requestsOf(rollback),
      ['setup write 5', 'write write 4', 'write write 3', 'local local 3', 'majority majority 5', 'successor local 5', 'returned local 5'], rollback.error);
    await page.event('member', e => e.host === former.host && e.rollbacks?.[0].writes === 2);
    await isWhole();
  });
}

test('watch --page pauses the primary of a set without a launcher', timedOnly('it needs short elections'), async t => {
  const members = await startSet(newCluster(t), [{}, {}, {}], ['--setParameter', 'enableTestCommands=1']), before = await primaryOf(members);
  const w = startWatch(t, ['--uri', `mongodb://${before.hostPort}/`, '--page', '0']), page = await openPage(t, new URL((await w.event('page')).url).port);
  const run = await page.demo('pause');
  assert.deepEqual([run.state, (await page.event('writer_checked', e => e.through > run.at)).lost], ['ended', 0]);
  assert.notEqual(await primaryOf(members), before);
});

test('a router can be made stale more often than the sample has chunks', async t => {
  const { page } = await start(t, { shards: 2, members: 1 });
  let renewals = 0;
  for (let presses = 0; presses < 8; presses++) {
    const run = await page.demo('old');
    assert.equal(run.error, null);
    assert.ok(run.all('request').some(e => e.demo === 'old' && e.legs.some(leg => leg[3] === 'stale')));
    renewals += run.all('progress').filter(e => e.text.includes('sample again')).length;
  }
  assert.ok(renewals > 0);
});

test('a cut of the user’s neither widens the rollback’s cut nor ends with it', async t => {
  const { cluster, page, members, inState } = await start(t, { shards: 1, rollbacks: true, failoverTime: '1s' });
  const secondary = await inState('secondary'), primary = await inState('primary');
  await cluster.cut(secondary.name, { from: 'cfg' });
  await page.event('launcher', e => e.daemons.some(([, name, , cutFrom]) => name === secondary.name && cutFrom.length));
  const cutsOf = async ({ name }) => (await members()).find(m => m.name === name).cutFrom;
  const own = await cutsOf(secondary);
  let cut;
  const run = await page.demo('rollback', { during: async () => { cut = await until(() => cutsOf(primary)); } });
  assert.equal(run.error, null);
  assert.deepEqual(cut.filter(name => !name.startsWith('sh1')), []);
  assert.deepEqual(await cutsOf(secondary), own);
  await page.event('history', e => e.host === primary.host && e.records.some(r => r.kind === 'rolled_back'));
});
