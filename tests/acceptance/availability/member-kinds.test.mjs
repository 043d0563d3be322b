// A replica set with every kind of member. A model says which members count for the majority commit point and for each concern.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ELECTION_TIMEOUT_MS } from '../../support/cluster.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { newStableCluster } from '../../support/replica-set.mjs';
import { clientOf, errorOf, newSession } from '../../support/requests.mjs';
import { asOptions } from '../../support/tunables.mjs';
import { until } from '../../support/wait.mjs';

const OK = 0, MAX_TIME_EXPIRED = 50, WRITE_CONCERN_FAILED = 64;
/** A command with this limit waits for an event that cannot happen, so no test depends on the limit's length. */
const LIMIT_MS = 30;
/** A takeover waits this long. A busy machine only lengthens that wait. */
const FAILOVER_MS = 2500;

// The members of a rack are not adjacent in the list, and the name of one rack begins with the name of another.
const MEMBERS = {
  primary: { tags: { zone: 'x', rack: 'r1' } },
  a: { priority: 0, tags: { zone: 'x', rack: 'r2', disk: 'ssd' } },
  b: { priority: 0, tags: { zone: 'y', rack: 'r1' } },
  c: { priority: 0, hidden: true, tags: { zone: 'z', rack: 'r2' } },
  nonVoter: { priority: 0, votes: 0, tags: { zone: 'y', rack: 'r10', disk: 'ssd' } },
  arbiter: { arbiterOnly: true },
};
const MODES = { threeZones: { zone: 3 }, twoZonesAndSsd: { zone: 2, disk: 1 }, twoRacks: { rack: 2 }, threeRacks: { rack: 3 } };
const VOTERS = ['a', 'b', 'c'], SECONDARIES = [...VOTERS, 'nonVoter'];

const { members: servers } = await newStableCluster({ after }).replicaSet('mongod', 'set', Object.values(MEMBERS), {
  argv: asOptions({ realisticFailures: true, failoverTimeMillis: FAILOVER_MS, enableTestCommands: true, syncFiles: false, writePeriodicNoops: false }),
  settings: { electionTimeoutMillis: ELECTION_TIMEOUT_MS, getLastErrorModes: MODES },
});
const set = Object.fromEntries(Object.keys(MEMBERS).map((name, i) => [name, clientOf({ host: servers[i].hostPort })])), { primary } = set;
const statusOf = member => member.run({ replSetGetStatus: 1 }), hostsOf = names => names.map(name => set[name].host).sort();
await until(async () => (await statusOf(primary)).votingMembersCount === 5, 'all voters count');

/** Returns the write concern that waits for the primary and for all these secondaries. */
const allOf = secondaries => ({ writeConcern: { w: secondaries.length + 1 } });
const insert = fields => ({ insert: 'c', documents: [{}], ...fields, $db: 'app' });

/** Stops the other secondaries from applying the log, and then lets the `current` ones apply it. */
async function applyOnlyOn(current) {
  await Promise.all(SECONDARIES.filter(name => !current.includes(name)).map(name => failPoint(set[name], 'stopReplProducer')));
  await Promise.all(current.map(name => turnOff(set[name], 'stopReplProducer')));
}

/** Returns true if the primary and the `current` secondaries satisfy a write concern or a commit quorum. */
function satisfies(current, w) {
  const voters = 1 + VOTERS.filter(name => current.includes(name)).length;
  const values = tag => new Set(['primary', ...current].flatMap(name => MEMBERS[name].tags[tag] ?? [])).size;
  if (w === 'majority') return voters >= 3;
  if (w === 'votingMembers') return voters === 4;
  return w in MODES ? Object.entries(MODES[w]).every(([tag, n]) => values(tag) >= n) : current.length + 1 >= w;
}

test('the majority commit point and the write concerns count the right members', async () => {
  // The first steps leave the voters at different writes, so that the point has to stop between them.
  const steps = [SECONDARIES, ['nonVoter'], ['a'], ['b'], ['c'], ['b'], ['a'], ['c'],
    ...Array.from({ length: 16 }, (_, bits) => SECONDARIES.filter((name, i) => bits >> i & 1))];
  const applied = {};
  for (const [i, current] of steps.entries()) {
    const write = insert(newSession()), written = i + 1, title = `step ${i} with ${current}`;
    await applyOnlyOn(current);
    await primary.run({ ...write, ...allOf(current) });
    for (const name of current) applied[name] = written;
    const point = VOTERS.map(name => applied[name]).sort((x, y) => y - x)[1];
    const { cursor } = await primary.run({ find: 'c', readConcern: { level: 'majority' }, $db: 'app' });
    assert.equal(cursor.firstBatch.length, point, title);
    const { majorityPoint } = await statusOf(primary);
    assert.deepEqual(majorityPoint.waitsFor.sort(), hostsOf(VOTERS.filter(name => point < written && applied[name] <= point)), title);
    // A retry waits for its write concern, but it adds no entry to the log.
    await Promise.all(['majority', 3, ...Object.keys(MODES)].map(async w => {
      const succeeds = satisfies(current, w), reply = await primary.send({ ...write, writeConcern: { w, wtimeout: succeeds ? 60000 : LIMIT_MS } });
      assert.equal(errorOf(reply)?.code ?? OK, succeeds ? OK : WRITE_CONCERN_FAILED, `${title}, w: ${w}`);
    }));
  }
});

test('the commit quorum of an index build counts the right members', async () => {
  let indexes = 0;
  for (const current of [['c', 'nonVoter'], ['a', 'b', 'nonVoter'], VOTERS]) {
    await applyOnlyOn(current);
    for (const commitQuorum of [undefined, 'votingMembers', 'majority', 'threeZones', 'threeRacks', 4]) {
      const name = `field${++indexes}`, succeeds = satisfies(current, commitQuorum ?? 'votingMembers');
      const reply = await primary.send({ createIndexes: 'c', indexes: [{ key: { [name]: 1 }, name }], ...commitQuorum && { commitQuorum },
        writeConcern: { w: 1 }, maxTimeMS: succeeds ? 60000 : LIMIT_MS, $db: 'app' });
      assert.equal(errorOf(reply)?.code ?? OK, succeeds ? OK : MAX_TIME_EXPIRED, `${commitQuorum} with ${current}`);
    }
  }
});

test('hello and replSetGetStatus describe each kind of member', async () => {
  await applyOnlyOn(SECONDARIES);
  await primary.run(insert(allOf(SECONDARIES)));
  const { hosts, passives, arbiters } = await primary.run({ hello: 1 }), status = await statusOf(primary);
  assert.deepEqual([hosts, passives.sort(), arbiters], [['primary'], ['a', 'b', 'nonVoter'], ['arbiter']].map(hostsOf));
  assert.deepEqual([status.majorityVoteCount, status.writeMajorityCount, status.writableVotingMembersCount], [3, 3, 4]);
  for (const name of SECONDARIES) {
    const { passive, hidden, tags } = await set[name].run({ hello: 1 });
    assert.deepEqual({ passive, hidden, tags }, { passive: true, hidden: MEMBERS[name].hidden, tags: MEMBERS[name].tags });
  }
});

/** Sends a configuration in which the named members have further fields, and returns the code of the reply. */
async function reconfigure(changes) {
  const { config } = await primary.run({ replSetGetConfig: 1 }), names = Object.keys(MEMBERS);
  const members = config.members.map((member, i) => ({ ...member, ...changes[names[i]] }));
  return errorOf(await primary.send({ replSetReconfig: { ...config, version: config.version + 1, members } }))?.code ?? OK;
}

test('a reconfiguration checks the fields of each member', async () => {
  const INVALID = 93, INCOMPATIBLE = 103, MAX_DELAY_SECS = 366 * 86400;
  for (const [code, changes] of [
    [INVALID, { a: { priority: 1, secondaryDelaySecs: 1 } }],
    [INVALID, { a: { secondaryDelaySecs: -1 } }],
    [INVALID, { a: { slaveDelay: 1 } }],
    [INVALID, { nonVoter: { secondaryDelaySecs: MAX_DELAY_SECS + 1 } }],
    [OK, { nonVoter: { secondaryDelaySecs: MAX_DELAY_SECS } }],
    [OK, { nonVoter: { secondaryDelaySecs: 0 } }],
    [INVALID, { nonVoter: { priority: 1 } }],
    [INVALID, { c: { priority: 1 } }],
    [INVALID, { primary: { priority: 1001 } }],
    [OK, { primary: { priority: 1000 } }],
    [INVALID, { a: { votes: 2 } }],
    [INVALID, { arbiter: { tags: { zone: 'x' } } }],
    [INCOMPATIBLE, { arbiter: { priority: 2 } }],
    [INCOMPATIBLE, { arbiter: { arbiterOnly: false } }],
    [INCOMPATIBLE, { nonVoter: { _id: 1 } }],
    [INCOMPATIBLE, { nonVoter: { _id: 9 } }],
    [INCOMPATIBLE, { nonVoter: { host: set.a.host } }],
    [INCOMPATIBLE, { a: { votes: 0 }, b: { votes: 0 } }],
    [INCOMPATIBLE, { a: { votes: 0 }, nonVoter: { votes: 1 } }],
  ]) assert.equal(await reconfigure(changes), code, JSON.stringify(changes));
});

test('a delayed member applies a write when its delay has passed', async () => {
  assert.equal(await reconfigure({ nonVoter: { secondaryDelaySecs: 1 } }), OK);
  await until(async () => (await set.nonVoter.run({ hello: 1 })).secondaryDelaySecs === 1, 'the member knows its delay');
  await primary.run(insert({ ...allOf(SECONDARIES), maxTimeMS: 60000 }));
  assert.equal(await reconfigure({ nonVoter: { secondaryDelaySecs: 0 } }), OK);
});

test('a primary steps down in favour of the highest priority, and its own priority brings the role back', async () => {
  async function election(member) {
    await until(async () => (await member.run({ hello: 1 })).isWritablePrimary, `${member.host} is primary`);
    const { lastElectionReason, priorPrimaryMemberId, numVotesNeeded } = (await statusOf(member)).electionCandidateMetrics;
    // Five of the six members vote, including the arbiter.
    const { votes, voters } = (await member.run({ _shardletHistory: 1 })).records.findLast(record => record.kind === 'won');
    assert.deepEqual({ numVotesNeeded, votes: Number(votes), voters: Number(voters) }, { numVotesNeeded: 3, votes: 3, voters: 5 });
    return [lastElectionReason, Object.keys(MEMBERS)[priorPrimaryMemberId]];
  }
  assert.equal(await reconfigure({ primary: { priority: 4 }, a: { priority: 1 }, b: { priority: 3 }, c: { priority: 2, hidden: false } }), OK);
  await primary.run(insert(allOf(SECONDARIES)));
  await primary.run({ replSetStepDown: 3600, secondaryCatchUpPeriodSecs: 60 });
  assert.deepEqual(await election(set.b), ['stepUpRequestSkipDryRun', 'primary']);
  const thawed = performance.now();
  await primary.run({ replSetFreeze: 0 });
  assert.deepEqual(await election(primary), ['priorityTakeover', 'b']);
  assert.ok(performance.now() - thawed >= FAILOVER_MS, 'the takeover waits for the duration of a failover');
});
