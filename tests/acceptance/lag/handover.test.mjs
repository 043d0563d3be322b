// The primary's role goes only to a member that has applied the log, and a set obeys its election timeout.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { quickToo } from '../../support/environment.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { awaitReports, configOf, hello, insert, newCluster, newStableCluster, primaryOf, reconfigure, restart, run, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { PASSIVE, W1, argvOf, collectionOn } from './set.mjs';

const setPriorities = (primary, priorities) => reconfigure(primary, list => list.map((member, i) => ({ ...member, priority: priorities[i] })));
const isPrimary = async member => (await hello(member)).isWritablePrimary;

/** Starts a set with these priorities. The first member is the primary, and the second one has stored a write without applying it. */
async function startWithBacklog(cluster, priorities, settings) {
  const members = await startSet(cluster, priorities.map((_, i) => i ? PASSIVE : {}), argvOf(settings), 'mongod');
  await setPriorities(members[0], priorities);
  await insert(members[0], members.length);
  await awaitReports(members);
  await failPoint(members[1], 'stopReplProducer');
  await insert(members[0], members.length - 1);
  return members;
}

test('a step-down, a step-up and a priority wait for the backlog', quickToo(), async t => {
  const [primary, lagging] = await startWithBacklog(newCluster(t), [1, 1]);
  await assert.rejects(run(primary, { replSetStepDown: 60, secondaryCatchUpPeriodSecs: 1 }), { code: 262 });
  await setPriorities(primary, [1, 2]);
  await assert.rejects(run(lagging, { replSetStepUp: 1 }), { code: 125 }); // takes longer than a takeover would
  assert.ok(await isPrimary(primary));
  await turnOff(lagging, 'stopReplProducer');
  await until(() => isPrimary(lagging));
});

test('shutdown waits for the backlog with realisticFailures', async t => {
  const [primary] = await startWithBacklog(newStableCluster(t), [1, 1], { realisticFailures: true, shutdownTimeoutMillisForSignaledShutdown: 0 });
  await assert.rejects(run(primary, { shutdown: 1, timeoutSecs: 1 }), { code: 262 });
});

const HANDOVERS = {
  'a step-down': primary => run(primary, { replSetStepDown: 60 }),
  'a forced step-down': async primary => {
    await sleep(1500); // a forced step-down ignores a younger backlog
    await run(primary, { replSetStepDown: 60, force: true });
  },
  SIGTERM: primary => primary.stop('SIGTERM'),
};
for (const [name, handOver] of Object.entries(HANDOVERS)) {
  test(`${name} prefers a member without a backlog to one with a higher priority`, async t => {
    const [primary, lagging, current] = await startWithBacklog(newStableCluster(t), [3, 2, 1]);
    await handOver(primary);
    assert.equal((await primaryOf([lagging, current])).name, current.name);
  });
}

test('a step-down holds back a steady load until a lagging member has caught up', async t => {
  const [primary, lagging] = await startWithBacklog(newStableCluster(t), [1, 1]), c = await collectionOn(primary);
  await run(lagging, { _shardletLag: 2000 });
  await turnOff(lagging, 'stopReplProducer');
  let written = 2;
  const load = assert.rejects(async () => {
    for (; written < 20000; written++, await sleep(10)) await c.insertOne({}, W1);
  }, error => [10107, 11602].includes(error.code));
  await until(() => written > 10);
  await run(primary, { replSetStepDown: 60, secondaryCatchUpPeriodSecs: 30 });
  await load;
  const { records } = await run(primary, { shardletRequests: 1 });
  assert.ok(records.some(({ command, steps }) => command === 'insert' && steps.some(step => step.for === 'primary' && !step.on)), JSON.stringify(records));
  assert.ok(await (await collectionOn(await primaryOf([lagging]))).countDocuments() >= written);
});

test('a step-down succeeds although a lagging member never has the last no-op', async t => {
  const [primary, lagging] = await startWithBacklog(newStableCluster(t), [1, 1], { periodicNoopIntervalSecs: 1 });
  await run(lagging, { _shardletLag: 3000 });
  await turnOff(lagging, 'stopReplProducer');
  await run(primary, { replSetStepDown: 60, secondaryCatchUpPeriodSecs: 30 });
  await primaryOf([lagging]);
});

test('only an election timeout that a user has set survives a change of the mode', quickToo(), async t => {
  const argv = realisticFailures => ['--replSet', 'set', ...argvOf({ realisticFailures, shutdownTimeoutMillisForSignaledShutdown: 0 })];
  const [member] = await startSet(newCluster(t), [{}], argv(false).slice(2), 'mongod');
  const switchTo = realistic => restart(member, { argv: argv(realistic) }).then(() => primaryOf([member]));
  async function assertTimes(shown, failover) {
    assert.equal((await configOf(member)).settings.electionTimeoutMillis, shown);
    assert.equal((await run(member, { _shardletFaults: 1 })).electionAfterExitMs, failover);
  }
  await reconfigure(member, list => list);
  await assertTimes(2000, 0);
  await switchTo(true);
  await reconfigure(member, list => list);
  await assertTimes(10000, 10000);
  await switchTo(false);
  await assertTimes(2000, 0);

  await switchTo(true);
  const config = await configOf(member);
  await run(member, { replSetReconfig: { ...config, version: config.version + 1, settings: { ...config.settings, electionTimeoutMillis: 2000 } } });
  await reconfigure(member, list => list);
  await switchTo(true);
  await assertTimes(2000, 2000);
});
