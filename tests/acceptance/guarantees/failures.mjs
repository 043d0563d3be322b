// The failures through which the guarantees must hold. Each step changes the set, and records in the trial what the members must then show.
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { isPrimary } from './modes.mjs';
import { each } from './trial.mjs';

let version = 0;

/** Cuts or repairs the links between two groups of members. Clients and routers still reach all members. */
function setLinks(group, others, cut) {
  const state = { cut, version: ++version }, ends = group.flatMap(a => others.flatMap(b => a === b ? [] : [[a, b], [b, a]]));
  return each(ends, ([own, peer]) => own.server.exit || own.run({ _shardletLink: own.host, peer: peer.host, ...state }));
}
const freeze = members => each(members, member => member.arbiterOnly || member.run({ replSetFreeze: 3600 }));
const healthyHosts = async member => (await member.send({ replSetGetStatus: 1 })).members?.filter(peer => peer.health).map(peer => peer.name) ?? [];
const awaitContact = (member, peers) => until(() => healthyHosts(member).then(hosts => peers.every(peer => hosts.includes(peer.host))));

async function lag(t) {
  t.behind = t.secondaries;
  await each(t.behind, member => failPoint(member, 'stopReplProducer'));
}

async function cutSecondary(t) {
  t.behind = t.secondaries.slice(0, 1);
  t.withholds = Boolean(t.mode.arbiter && t.mode.rollbacks);
  await setLinks([t.first], t.behind, true);
  if (t.withholds) await until(async () => !(await healthyHosts(t.first)).includes(t.behind[0].host));
}

/** Leaves the primary in the largest possible minority. In a set of five, a secondary therefore stores the uncommitted entries too. */
async function cutPrimary(t) {
  t.minority = [t.first, ...t.secondaries.slice(3)];
  t.majority = t.set.voters.filter(member => !t.minority.includes(member));
  Object.assign(t, { hasQuorum: false, withholds: false, behind: t.secondaries });
  await setLinks(t.minority, t.majority, true);
}

async function stepDown(t) {
  // The primary would otherwise hand its role to a secondary of the minority.
  await freeze(t.minority.slice(1));
  await t.first.run({ replSetStepDown: 3600, secondaryCatchUpPeriodSecs: 0, force: true });
  await until(async () => (await t.first.run({ hello: 1 })).secondary);
  t.hasSteppedDown = true;
}

async function resume(t) {
  await t.first.run({ replSetFreeze: 0 });
  t.hasSteppedDown = false;
}

async function kill(t) {
  await t.first.server.stop('SIGKILL');
  t.hasSteppedDown = true;
}

/** Makes the majority forget its primary, which would otherwise take the long election timeout. */
async function restartMajority(t) {
  await each(t.majority, ({ server }) => server.stop('SIGTERM').then(() => server.launch()));
  await each(t.majority, member => awaitContact(member, t.majority));
  await setLinks(t.minority, t.majority, true);
}

/** Lets the majority elect a successor. The first primary does not learn of it. */
async function elect(t) {
  // The test could not know which of two primaries a router uses.
  if (t.mode.router && t.leads(t.first)) await stepDown(t);
  if (!t.mode.rollbacks) await restartMajority(t);
  const [successor, ...voters] = t.majority, state = t.committed();
  await freeze(voters);
  // On a frozen member, replSetStepUp only ends the failover time.
  await until(() => each(t.majority, member => member.send({ replSetStepUp: 1 })).then(() => isPrimary(successor)), 'a successor');
  t.set.primary = successor;
  Object.assign(t, { hasQuorum: true, behind: t.minority });
  await t.replicate();
  t.commit(state, true);
}

/** Ends all faults, and waits until the members agree. */
export async function repair(t) {
  const { voters, primary } = t.set, state = (primary === t.first && t.uncommitted) || t.committed();
  await setLinks(voters, voters, false);
  await each(t.members, member => turnOff(member, 'stopReplProducer'));
  if (t.first.server.exit) await t.first.server.start();
  Object.assign(t, { hasQuorum: true, withholds: false, behind: [], hasSteppedDown: primary !== t.first,
    lost: primary !== t.first && t.uncommitted, uncommitted: undefined });
  await t.replicate();
  await each(t.secondaries, member => until(async () => (await member.run({ hello: 1 })).secondary).then(() => member.run({ replSetFreeze: 0 })));
  await awaitContact(primary, voters);
  t.commit(state);
}

/** A step is a function, or the name of a phase in which the guarantees are checked. The phases "before" and "after" surround the steps. */
export const FAILURES = {
  'lagging secondaries': { steps: [lag, 'during'], lags: true },
  'a lost secondary': { steps: [cutSecondary, 'during'] },
  'a lost majority': { steps: [cutPrimary, 'during'] },
  'a step-down without a successor': { steps: [t => freeze(t.secondaries), cutPrimary, 'during', stepDown, 'demoted', resume],
    stepsDown: true, applies: mode => !mode.router },
  'a replaced primary': { steps: [cutPrimary, 'during', elect, 'replaced', t => t.leads(t.first) && stepDown(t), 'demoted'], replaces: true },
  'a killed primary': { steps: [cutPrimary, 'during', kill, elect, 'replaced'], replaces: true, kills: true },
  'a lost secondary that becomes primary': { steps: [cutSecondary, 'during', cutPrimary, elect, 'replaced'], replaces: true, applies: mode => mode.arbiter },
};
