// The manual's recovery procedures work on clusters with a history. Each procedure adds to the history of the later ones, and the
// cluster also changes between a fault and its repair, so no repair restores the initial state.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe } from 'node:test';
import { seed, slowOnly } from '../../support/environment.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { ClusterWithHistory, each, kill, parameters, run, start } from './history-cluster.mjs';
import { generatedTest } from './rounds.mjs';

const SEED = seed(), REMOVED = 10, INVALID_CONFIGURATION = 93;

function empty(member) {
  fs.rmSync(member.data, { recursive: true });
  return member;
}

/** Copies the members' directories while `daemon` is locked. Returns a function that restores them. */
async function backUp(daemon, members) {
  await run(daemon, { fsync: 1, lock: true });
  for (const { data } of members) fs.cpSync(data, `${data}.backup`, { recursive: true });
  await run(daemon, { fsyncUnlock: 1 });
  return () => members.map(empty).forEach(({ data }) => fs.renameSync(`${data}.backup`, data));
}

/** Raises the term and the version of the configuration. */
async function age(set) {
  await set.elect();
  await set.reconfigure();
}

async function restartOthers(c, set) {
  const others = c.running.filter(daemon => !set.members.includes(daemon) && !c.routers.includes(daemon));
  await kill([...others, ...c.routers]);
  await start(others);
  await c.startRouters();
}

// --- procedures for a set of three members; a repaired member becomes primary, so that the checks read its data ---

async function emptyMember(c, set) {
  const member = await set.primary();
  await kill([member]);
  await c.change();
  await set.reconfigure();
  await empty(member).start();
  await set.settle();
  await set.elect(member);
}

/** The absent member misses the replacement of another member, and the log no longer has the entries that it needs. */
async function replaceMemberDuringAbsence(c, set) {
  const [absent, replaced] = c.r.shuffle(set.members);
  await kill([absent]);
  await set.add(set.newMember());
  await set.elect(set.members.at(-1));
  await set.reconfigure(set.members.filter(member => member !== replaced));
  await kill([replaced]);
  await c.change();
  await set.trimLog();
  await absent.start();
  await set.settle();
  await set.elect(absent);
}

/** The lost majority returns with its data before it is emptied. */
async function forceOneSurvivor(c, set) {
  const [survivor, ...lost] = c.r.shuffle(set.members);
  // The other daemons see a term and a configuration that the survivor does not know.
  await set.replicate();
  await kill([survivor]);
  await age(set);
  await c.find('app', 'whole');
  const electionId = async () => `${await until(async () => (await set.run({ hello: 1 })).electionId)}`, lostId = await electionId();
  await kill(lost);
  await set.force([await survivor.launch()]);
  assert.ok(await electionId() > lostId, 'Drivers would take the new primary for a stale one.');
  await c.change();
  for (const member of lost) {
    await member.launch();
    await until(() => run(member, { replSetGetStatus: 1 }).then(status => status.myState === REMOVED, error => error.code === INVALID_CONFIGURATION));
  }
  await kill(lost);
  for (const member of lost) await set.add(empty(member));
  await set.elect();
}

/** The command runs on a survivor that has missed writes, an election and the addition of a member. */
async function forceOnStaleSurvivor(c, set) {
  const [stale, current] = c.r.shuffle(set.members);
  await kill([stale]);
  await set.add(set.newMember());
  await set.elect();
  await c.change();
  await set.replicate();
  await kill(set.running.filter(member => member !== current));
  await until(async () => !await set.isPrimary(current));
  await set.force([await stale.launch(), current]);
  await set.add(set.newMember());
  await set.elect(stale);
}

// --- procedures for a set of any size ---

async function changeAddresses(c, set) {
  const members = c.r.shuffle(set.members), formerHosts = members.map(member => member.hostPort);
  await kill(members);
  await each(members, member => Object.assign(member, { port: 0 }).launch());
  await set.force(members, formerHosts);
  if (set.name === 'cfg') {
    const updates = [{ q: { _id: 'shardIdentity' }, u: { $set: { configsvrConnectionString: set.address } } }];
    await kill(c.routers);
    await c.startRouters();
    for (const shard of c.shards) await shard.run({ update: 'system.version', updates });
  }
  for (const shard of c.shards) await c.checkAddresses(shard);
  await c.change();
}

async function separateCopy(c, set) {
  const original = c.r.pick(set.members), copy = set.newMember(), separate = c.newSet(set.name), hashes = await untilNoError(() => set.hashes(original));
  await backUp(original, [original]);
  fs.renameSync(`${original.data}.backup`, copy.data);
  await age(set);
  await c.change();
  if (c.sets.cfg) copy.argv.push(...parameters('skipShardingConfigurationChecks=true'));
  await separate.force([await copy.launch()], [original.hostPort]);
  assert.deepEqual(await separate.hashes(copy), hashes);
  await c.checkData();
  await kill([copy]);
}

// --- procedures for a cluster whose sets have one member each ---

async function restoreCluster(c) {
  const sets = Object.values(c.sets), members = sets.flatMap(set => set.members), model = { ...c.model }, restore = await backUp(c.routers[0], members);
  await each(sets, age);
  await c.change();
  await kill(c.running);
  restore();
  c.model = model;
  await start(members);
  await c.startRouters();
}

async function restoreShard(c, set) {
  const model = { ...c.model }, restore = await backUp(set.members[0], set.members);
  await age(set);
  await c.write('whole');
  await kill(set.members);
  restore();
  c.model = model;
  await start(set.members);
  await restartOthers(c, set);
}

async function loseData(set) {
  await kill(set.members);
  await start(set.members.map(empty));
  await set.initiate();
}

/** A daemon that has noticed the loss accepts the backup without a restart, although the backup has a lower term. */
async function restoreEmptiedSet(c, set) {
  await c.migrate(); // The shards now monitor each other.
  const restore = await backUp(set.members[0], set.members), others = c.running.filter(daemon => !set.members.includes(daemon));
  for (let i = 0; i < 3; i++) await set.elect();
  await c.checkData();
  const offsets = others.map(daemon => fs.statSync(daemon.log).size);
  await loseData(set);
  await each(others, ({ log }, i) => until(() => fs.readFileSync(log).includes('Ignoring a member', offsets[i]), `${log} reports the loss`));
  await kill(set.members);
  restore();
  await start(set.members);
  await c.change();
}

async function continueWithoutData(c, set) {
  const [{ clusterId }] = await c.find('config', 'version');
  await loseData(set);
  await set.run({ insert: 'system.version', documents: [{ _id: 'shardIdentity', shardName: set.name, clusterId, configsvrConnectionString: c.sets.cfg.address }] });
  await restartOthers(c, set);
  await c.run({ dropDatabase: 1 }, 'app');
  await c.createDatabase();
}

/** A new set with a lower term gets the name and the address of a removed shard. */
async function replaceShard(c, set) {
  await age(set);
  await c.migrate();
  await c.checkData();
  await c.recreate(false);
  for (const [key, owner] of c.model.owners.entries()) if (owner === set.name) await c.migrate(key);
  await until(async () => (await c.run({ removeShard: set.name })).state === 'completed');
  await loseData(set);
  await c.run({ addShard: set.address });
  await c.change();
}

/** The only voter accepts writes without --replSet. */
async function writeAsStandalone(c, { members: [member] }) {
  const { kind, argv } = member, document = { _id: 0, n: -1 };
  await member.stop();
  await Object.assign(member, { kind: 'mongod', argv: [] }).start();
  await untilNoError(() => run(member, { update: 'whole', updates: [{ q: { _id: 0 }, u: document }] }, 'app'));
  c.model.whole = c.model.whole.with(0, document);
  await member.stop();
  await Object.assign(member, { kind, argv }).start();
}

const on = (name, ...procedures) => procedures.map(procedure => [procedure, name]);
const ALL_SET_PROCEDURES = [emptyMember, replaceMemberDuringAbsence, forceOneSurvivor, forceOnStaleSurvivor, changeAddresses];
/** The quick tier divides the procedures among the kinds of sets. */
const share = (...procedures) => (process.env.LONG ? ALL_SET_PROCEDURES : procedures);

const SUBJECTS = {
  'a plain set': [{ rs0: 3 }, on('rs0', separateCopy, ...share(emptyMember, forceOnStaleSurvivor, changeAddresses))],
  'a replicated cluster': [{ cfg: 3, sh1: 3, sh2: 1 }, [...on('cfg', ...share(replaceMemberDuringAbsence)), ...on('sh1', ...share(forceOneSurvivor))]],
  'a cluster of single members': [{ cfg: 1, sh1: 1, sh2: 1 }, [...on('cfg', restoreCluster, restoreEmptiedSet, changeAddresses),
    ...on('sh1', restoreShard, restoreEmptiedSet, continueWithoutData, writeAsStandalone), ...on('sh2', replaceShard, changeAddresses)]],
};

describe('recovery procedures', { concurrency: !process.env.LONG }, () => {
  for (const [subject, [sizes, procedures]] of Object.entries(SUBJECTS)) {
    generatedTest(`${subject} with a history recovers`, { seed: SEED, rounds: 1, longRounds: 1, ...slowOnly(!sizes.rs0) }, async r => {
      const c = new ClusterWithHistory(r);
      try {
        await c.start(sizes);
        await each(Object.values(c.sets), age);
        await c.check();
        for (const [procedure, name] of r.shuffle(procedures)) {
          r.note(`${procedure.name} on ${name}`);
          await procedure(c, c.sets[name]);
          await c.check();
        }
        // The repairs must also have reached the disks.
        await restartOthers(c, { members: [] });
        await c.change();
        await c.check();
      } finally {
        await kill(c.running);
      }
    });
  }
});
