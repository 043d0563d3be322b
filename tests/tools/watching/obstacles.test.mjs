// The verdict on a plain set whose members respond, but cannot be elected or cannot acknowledge writes.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { has, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { status } from '../../support/watching.mjs';
import { ask } from '../launcher/changed-sets.mjs';

const { cluster, shardlet, stop } = await startForFaults({ shards: 0, realistic: true });
after(stop);
const [primary, first, second] = (await cluster.status()).sort((a, b) => a.state.localeCompare(b.state));
const selections = [['--data', cluster.data], ['--uri', cluster.uri]];
const lock = member => ask(member.host, { fsync: 1, lock: true }), unlock = member => ask(member.host, { fsyncUnlock: 1 });

test('hints name a target of this set', async () => {
  for (const words of ['kill', 'cut', 'stall', 'step-down', 'pause nothing'])
    assert.match((await shardlet(...words.split(' '))).text, /rs0/, words);
  assert.match(await (await fetch(`http://${primary.host}/`)).text(), /live view needs the router/);
});

test("the launcher's status says that majority writes wait", async () => {
  await lock(first);
  assert.doesNotMatch((await shardlet('status')).text, /Majority writes/);
  await lock(second);
  const { text } = await shardlet('status');
  await Promise.all([first, second].map(unlock));
  assert.match(text, /Majority writes to rs0 wait/);
});

test('a member that is locked, frozen or in maintenance mode is no candidate', async t => {
  await lock(first);
  await ask(second.host, { replSetMaintenance: true });
  await ask(primary.host, { replSetStepDown: 600, force: true });
  try {
    await until(async () => !(await ask(primary.host, { hello: 1 })).isWritablePrimary);
    for (const selection of selections) {
      const [verdict] = (await status(t, selection)).sets;
      has(verdict, { condition: 'no candidate', canElect: false });
      for (const [{ name }, reason] of [[primary, 'frozen'], [first, 'locked'], [second, 'in maintenance']])
        assert.ok(verdict.text.includes(`${name} cannot be elected, because it is ${reason}`), verdict.text);
    }
  } finally {
    await ask(primary.host, { replSetFreeze: 0 });
    await unlock(first);
    await ask(second.host, { replSetMaintenance: false });
  }
  await until(async () => (await status(t, selections[0])).sets[0].condition === 'writable');
});

test('a removed member does not count', async t => {
  let host;
  await until(async () => (host = (await cluster.status()).find(m => m.state === 'primary')?.host));
  const { config } = await ask(host, { replSetGetConfig: 1 });
  config.members.splice(config.members.findIndex(m => m.host !== host), 1);
  await ask(host, { replSetReconfig: { ...config, version: config.version + 1 } });
  has((await status(t, selections[0])).sets[0], { members: 2, voters: 2, starting: undefined });
});
