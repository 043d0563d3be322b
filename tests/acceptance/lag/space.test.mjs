// Delayed entries fill neither the log nor the disk.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { configFor, initiate } from '../../support/manual-cluster.mjs';
import { configOf, count, newStableCluster, reconfigure, run, startSet, whilePaused } from '../../support/replica-set.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { DELAYED, HOUR, PASSIVE, W1, argvOf, collectionOn, setDelay } from './set.mjs';

const MIB = 1 << 20, WARNING = 'Applying writes before their delay has passed';
const warnings = member => fs.readFileSync(member.log, 'utf8').split('\n').filter(line => line.includes(WARNING));

/** Replaces one document `megabytes` times, so that only the log grows. */
async function rewrite(primary, megabytes) {
  const c = await collectionOn(primary);
  for (let n = 1; n <= megabytes; n++) await c.replaceOne({ _id: 1 }, { n, bytes: randomBytes(MIB) }, { upsert: true, ...W1 });
}
const appliedOn = async member => (await run(member, { find: 'c', projection: { n: 1 } }, 'app')).cursor.firstBatch[0]?.n ?? 0;

const DELAYS = {
  'a configured delay': (primary, member) => setDelay(primary, [member], HOUR),
  'an injected lag': (primary, member) => run(member, { _shardletLag: HOUR * 1000 }),
};
for (const [name, delay] of Object.entries(DELAYS)) {
  test(`${name} holds back at most the size of the log, and no configuration`, quickToo(), async t => {
    const [primary, member] = await startSet(newStableCluster(t), [{}, PASSIVE], [...argvOf({ logSizeKB: 256 }), '--oplogSize', '4'], 'mongod');
    await delay(primary, member);
    await rewrite(primary, 3);
    await reconfigure(primary, list => list);
    const { version } = await configOf(primary);
    await until(async () => (await configOf(member)).version === version);
    assert.deepEqual([await count(member), warnings(member)], [0, []]);
    await rewrite(primary, 10);
    await until(async () => await appliedOn(member) >= 5);
    assert.ok(await appliedOn(member) < 10);
    assert.match(warnings(member).join(), /raise --oplogSize/);
  });
}

/** Starts a primary and a delayed member that has a small disk. Returns null if no disk can be mounted. */
async function startOnDisk(t, megabytes) {
  const cluster = newStableCluster(t), argv = ['--replSet', 'set', ...argvOf({ logSizeKB: 2048 })];
  const members = ['primary', 'delayed'].map(name => cluster.server('mongod', name, argv)), disk = members[1].data;
  fs.mkdirSync(disk, { recursive: true });
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${megabytes}m`, 'shardlet-test', disk]).status !== 0) return t.skip('cannot mount a disk') ?? null;
  t.after(() => spawnSync('umount', ['--lazy', disk]));
  for (const member of members) await member.start();
  await initiate(members, configFor(members, [{}, { ...DELAYED, votes: 0 }]));
  return { members, disk, available: () => fs.statfsSync(disk).bavail * fs.statfsSync(disk).bsize };
}

test('a member applies early when space is short', async t => {
  const lab = await startOnDisk(t, 200);
  if (!lab) return;
  const [primary, delayed] = lab.members;
  await rewrite(primary, 80);
  await until(async () => await appliedOn(delayed) >= 40);
  assert.match(warnings(delayed).join(), /free some disk space/);
});

for (const signal of [null, 'SIGTERM', 'SIGKILL']) test(`a member whose log has filled the disk applies its backlog${signal ? ` after ${signal}` : ''}`, async t => {
  const lab = await startOnDisk(t, 300);
  if (!lab) return;
  const [primary, delayed] = lab.members;
  await rewrite(primary, 40);
  await reconfigure(primary, list => list);
  const { version } = await configOf(primary);
  await until(async () => (await configOf(delayed)).version === version);
  const fill = () => fs.writeFileSync(`${lab.disk}/ballast`, Buffer.alloc(lab.available() - 5 * MIB));
  if (signal) {
    await delayed.stop(signal);
    const c = await collectionOn(primary, 'later'); // the disk has no room for these entries yet
    for (let n = 0; n < 3; n++) await c.insertOne({ bytes: randomBytes(MIB) }, W1);
    fill();
    await delayed.start();
  } else {
    await whilePaused([delayed], fill);
  }
  await untilNoError(async () => await appliedOn(delayed) >= 30 && lab.available() > 15 * MIB);
});
