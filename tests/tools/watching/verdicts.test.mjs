// Compares each verdict of `shardlet status` with the behaviour of the replica set.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { ask } from '../launcher/changed-sets.mjs';

const ELECTIONS_MS = 3000, BLOCKED_MS = 500;
const passive = { priority: 0 }, hidden = { priority: 0, hidden: true }, nonvoting = { priority: 0, votes: 0 };
const arbiter = { priority: 0, arbiterOnly: true }, preferred = { priority: 1000 };

// The first member is the primary before each row of faults. A number in a fault names a member.
const SETS = {
  'members with priority 0': [[preferred, passive, hidden], {
    'kill 1': 'no candidate', 'kill 2': 'writable', 'cut 1 2, cut 1 3': 'partitioned', 'kill 2, kill 3': 'no majority',
  }],
  'the smallest and the largest priority': [[preferred, { priority: 0.001 }, passive], {
    'kill 1': 'writable', 'cut 1 2, cut 1 3': 'writable', 'kill 1, cut 2 3': 'partitioned',
    'stall 1': 'stalled', 'stall 2, stall 3': 'writable',
  }],
  'an arbiter': [[preferred, {}, arbiter], {
    'kill 3': 'writable', 'kill 2': 'no write majority', 'kill 1': 'no write majority', 'kill 1, kill 2': 'no majority',
  }],
  'one member with data and an arbiter': [[preferred, arbiter], { 'kill 2': 'no majority', 'kill 1': 'no majority' }],
  'one voter': [[preferred, nonvoting, nonvoting], { 'kill 2, kill 3': 'writable', 'kill 1': 'no majority' }],
  'four voters of five members': [[preferred, {}, passive, arbiter, nonvoting], {
    'kill 4, kill 5': 'writable', 'kill 3': 'no write majority', 'kill 3, kill 4': 'no majority',
  }],
  'seven voters': [[preferred, { priority: 0.5 }, passive, passive, hidden, hidden, arbiter], {
    'kill 1, kill 3, kill 7': 'writable', 'kill 1, kill 2': 'no candidate', 'kill 2, kill 3, kill 4': 'no write majority',
    'kill 4, kill 5, kill 6, kill 7': 'no majority',
  }],
};

async function configure(admin, hosts, members) {
  const change = edit => untilNoError(async () => {
    const { config } = await admin.command({ replSetGetConfig: 1 });
    return admin.command({ replSetReconfig: { ...config, version: config.version + 1, members: edit(config.members) } });
  });
  await admin.command({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 } });
  for (const [i, host] of hosts.entries()) {
    const others = rows => rows.filter(row => row.host !== host);
    if (members[i].arbiterOnly) await change(others);
    await change(rows => [...others(rows), { _id: members[i].arbiterOnly ? 100 : i, host, ...members[i] }]);
  }
}

async function awaitRecovery(host) {
  await untilNoError(async () => {
    const { myState, members } = await ask(host, { replSetGetStatus: 1 });
    return myState === 1 && members.every(m => [1, 2, 7].includes(m.state) && !m.votePending);
  }, 'the return of all members');
}

async function checkNoElection(hosts) {
  const primaries = async () => (await Promise.all(hosts.map(host => ask(host, { hello: 1 })))).filter(h => h.isWritablePrimary);
  await until(async () => !(await primaries()).length, 'the step-down of the primary');
  await sleep(ELECTIONS_MS);
  assert.deepEqual(await primaries(), []);
}

async function checkWrites(collection, condition) {
  const insert = (writeConcern, maxTimeMS) => collection.insertOne({}, { writeConcern, maxTimeMS });
  if (condition === 'stalled') return assert.rejects(insert({ w: 1 }, BLOCKED_MS), { code: 50 });
  await insert({ w: 1 });
  if (condition === 'writable') return insert({ w: 'majority' });
  return assert.rejects(insert({ w: 'majority', wtimeoutMS: BLOCKED_MS }), { code: 64 });
}

for (const [name, [members, rows]] of Object.entries(SETS))
  test(`the verdicts on a set with ${name} are true`, async t => {
    const { cluster, connect, shardlet, stop } = await startForFaults({ shards: 0, members: members.length, waitsForElections: true });
    t.after(stop);
    const hosts = (await cluster.status()).map(m => m.host);
    const verdictOf = async () => JSON.parse((await shardlet('status', '--json')).text).sets[0];
    await configure(connect(cluster.uri).db('admin'), hosts, members);
    for (const [faults, condition] of Object.entries(rows)) {
      await awaitRecovery(hosts[0]);
      for (const [fault, target, peer] of faults.split(', ').map(words => words.split(' ')))
        await cluster[fault](`rs0-${target}`, peer && { from: `rs0-${peer}` });
      let verdict;
      await until(async () => (verdict = await verdictOf()).condition !== 'electing');
      assert.equal(verdict.condition, condition, faults);
      const running = (await cluster.status()).filter(m => m.pid);
      if (verdict.canElect) {
        const { host } = running.find(m => m.name === verdict.primary);
        await checkWrites(connect(`mongodb://${host}/`, { directConnection: true }).db('app').collection('c'), condition);
      } else await checkNoElection(running.map(m => m.host));
      for (const repair of ['join', 'continue', 'revive']) await shardlet(repair);
    }
  });
