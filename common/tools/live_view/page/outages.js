// Words the verdict on a replica set (common/tools/control/health.h). It adds the two outages that do not depend on the
// set's members: the page's router has no route to the primary, or the primary cannot load its routing tables.
import { cutFrom } from './cuts.js';
import { faultText, listText, membersOf, ownRouter, primaryLostAt, setText } from './words.js';
/** @import { Member, Moment, Verdict } from './state.js' */
/**
 * `label` marks the shard's row. Without a label, the row says how long the set has had no primary.
 * @typedef {{kind: Verdict['condition'] | 'no route' | 'no metadata', headline: string, cause: string, label?: string}} Outage
 */

/** A busy machine or a few lost packets can cause a smaller lag. It equals BEHIND_SECONDS, the limit of `shardlet watch`. */
export const notableLagSeconds = 5;

/** Returns true if other members reach a member, but the page's router does not. @param {Member} m */
export const isHiddenFromRouter = m => m.role === m.peersSee;

/** Returns a clause for each group of links that the members report as lost. @param {Verdict} [verdict] */
export const lostLinkTexts = verdict => (verdict?.lostLinks ?? []).map(({ name, peers, oneWay }) => {
  if (oneWay) return `${name} cannot reach ${listText(peers)}`;
  return peers.length > 1 ? `${name} cannot reach ${listText(peers)}, and they cannot reach it` : `${name} and ${peers[0]} cannot reach each other`;
});

/** @type {Record<string, [one: string, several: string]>} */
const backlogCauses = {
  lag: ['lags', 'lag'],
  delay: ['has a configured delay', 'have a configured delay'],
  lock: ['is locked by fsyncLock', 'are locked by fsyncLock'],
  unreached: ['is out of the primary’s reach', 'are out of the primary’s reach'],
};

/** Explains a majority commit point that is held back. @param {string} set @param {Verdict} verdict @returns {[string, string][]} */
export function oldReadSentences(set, { majorityReads: reads }) {
  if (!reads) return [];
  const clauses = Object.entries(backlogCauses).flatMap(([cause, [one, several]]) => {
    const names = reads.waitsFor.filter(m => m.cause === cause).map(m => m.name);
    return names.length ? `${listText(names)} ${names.length > 1 ? several : one}` : [];
  });
  const age = `${reads.ageSeconds} s old${clauses.length ? `, because ${listText(clauses)}` : ''}`;
  return [reads.historyExhausted
    ? [`The majority commit point of ${set} is ${age}`, 'Majority reads return newer data, because the primary no longer keeps versions of that age.']
    : [`Majority reads on ${set} are ${age}`, 'They return only the writes that a majority has applied. Local reads on the primary return all writes.']];
}

/** @param {string} set @param {string} peer */
function setCutEffect(set, peer) {
  if (peer === 'config') return `Migrations and DDL commands on ${set} wait or fail, and so do requests for which it must load a routing table.`;
  if (set === 'config') return `The migrations and other commands that it sends to ${peer} wait or fail.`;
  return 'Migrations between them, commits of transactions that write to both, and DDL commands and joins that need both wait or fail.';
}

/** Names the other sets that a set's primary cannot reach. @param {Moment} moment @param {string} set @returns {[string, string][]} */
export function setCutSentences(moment, set) {
  const { primary = '', unreachedPrimaries = [] } = moment.health[set] ?? {};
  return unreachedPrimaries.flatMap(name => {
    const peer = moment.members[name]?.set;
    // A cut in both directions belongs to the shard, or else to the first shard.
    if (!peer || (moment.health[peer]?.unreachedPrimaries?.includes(primary) && peer !== 'config' && (set === 'config' || set > peer))) return [];
    return [[`The primary of ${setText(set)} cannot reach the primary of ${setText(peer)}`, setCutEffect(set, peer)]];
  });
}

/** @param {Verdict} verdict */
function electionText({ condition, members, voters, missing, ineligible, emptied = [] }) {
  if (condition === 'electing') return 'Enough members are running for an election.';
  if (ineligible) return `A freeze, fsyncLock, maintenance mode, a full disk or a shutdown keeps ${listText(ineligible)} from being elected.`;
  if (condition === 'no candidate') return 'No remaining member can become primary, because each has priority 0 or is an arbiter.';
  if (condition === 'partitioned') return 'An election needs a majority, but no electable member can reach one that would elect it.';
  if (members === 1) return 'No other member can replace it.';
  const able = voters - missing.length - emptied.length, empty = emptied.length ? `${listText(emptied)} ${emptied.length > 1 ? 'have' : 'has'} no data and cannot vote. ` : '';
  return `${empty}An election needs a majority, but ${able > 0 ? `only ${able}` : 'none'} of the ${voters} members can vote.`;
}

/** Returns true if the unresponsive members could have elected a primary among themselves. @param {Moment} moment @param {string} set */
export function mayHaveHiddenPrimary(moment, set) {
  const { missing = [], voters = 0 } = moment.health[set] ?? {};
  const silent = missing.filter(name => moment.members[name]?.role === 'unresponsive').length;
  return silent > 1 && 2 * silent > voters;
}

/** @param {Moment} moment @param {string} set @param {Verdict} verdict @returns {Outage} */
function withoutPrimary(moment, set, verdict) {
  const { condition: kind, minorityPrimary } = verdict;
  const failures = verdict.missing.map(name => `${name} ${faultText[moment.members[name]?.role] ?? 'is not available'}`);
  const failed = failures.length ? `${listText(failures)}. ` : '', cause = failed + electionText(verdict);
  if (kind === 'mismatched')
    return { kind: 'no route', label: 'Out of reach', headline: `This router cannot use ${setText(set)}`, cause: `${verdict.mismatch}.` };
  // If no member replies, the set may have a primary behind a network failure.
  if (membersOf(moment, set).every(m => m.role === 'unreachable' || m.role === 'unresponsive'))
    return { kind: 'no route', label: 'Out of reach', headline: `This router cannot reach ${setText(set)}`, cause: failed.trim() };
  if (mayHaveHiddenPrimary(moment, set)) {
    const stepDown = minorityPrimary ? `${minorityPrimary} will step down if this lasts. ` : '';
    return {
      kind, label: 'No majority', headline: `This router reaches no majority of ${setText(set)}`,
      cause: `${failed}${stepDown}An election needs a majority. If the unresponsive members are behind a partition, they may have a primary of their own.`,
    };
  }
  if (minorityPrimary) {
    const headline = `The primary of ${setText(set)} has lost its majority`;
    return { kind, label: 'No majority', headline, cause: `${minorityPrimary} will step down if this lasts. ${cause}` };
  }
  const [subject, has] = set === 'config' ? ['The config servers', 'have'] : [set, 'has'];
  return { kind, headline: kind === 'electing' ? `${subject} ${has} no primary` : `${subject} cannot elect a primary`, cause };
}

/** @param {string} set @param {Verdict} verdict @returns {Outage | null} */
function blockedWrites(set, { condition: kind, primary, lowDiskSpace }) {
  switch (kind) {
    case 'stalled': return {
      kind, label: 'Stalled', headline: `The primary of ${setText(set)} is stalled`,
      cause: `${primary} completes no write. It still answers heartbeats, so no election replaces it.`,
    };
    case 'locked': return {
      kind, label: 'Locked by fsyncLock', headline: `The primary of ${setText(set)} is locked`,
      cause: `fsyncLock blocks the writes of ${primary}. It still answers heartbeats, so no election replaces it.`,
    };
    case 'disk full': return {
      kind, label: 'Disk full', headline: `A full disk blocks the writes to ${setText(set)}`,
      cause: lowDiskSpace?.includes(primary ?? '') ? `${primary} has too little disk space, so it rejects writes with OutOfDiskSpace (14031).`
        : `Too few members have disk space, so ${primary} rejects writes with OutOfDiskSpace (14031).`,
    };
    case 'no write majority': return {
      kind, label: 'No write majority', headline: `Majority writes to ${setText(set)} must wait`,
      cause: `${primary} is the primary because of an arbiter’s vote, but an arbiter does not count for a write concern.`,
    };
    default: return null;
  }
}

/** @param {Moment} moment @param {Member} primary @returns {Outage | null} */
function withoutRoute(moment, primary) {
  const own = ownRouter(moment), isCut = own && (own.role === 'cut off' || cutFrom(moment, own).includes(primary.name));
  if (!isCut && !isHiddenFromRouter(primary)) return null;
  return {
    kind: 'no route', label: 'Out of reach', headline: `This router cannot reach the primary of ${setText(primary.set)}`,
    cause: `${primary.name} is still the primary, because it reaches a majority.`,
  };
}

/** After an election, a primary loads each routing table at its first use. @param {Moment} moment @param {Member} primary @returns {Outage | null} */
function withoutMetadata(moment, { name, set, elected = 0 }) {
  if (moment.health.config?.canElect !== false) return null;
  const lostAt = primaryLostAt(moment, 'config') || Math.max(...membersOf(moment, 'config').map(m => m.since));
  const isNew = elected > lostAt && !moment.health.config.minorityPrimary;
  if (!isNew && !moment.uncached.shards.includes(set)) return null;
  const subject = isNew ? 'its routing tables' : `the routing table of ${moment.uncached.ns}`;
  return {
    kind: 'no metadata', label: 'No routing table', headline: `${set} cannot load ${subject}`,
    cause: `${name} has not loaded ${isNew ? 'them' : 'it'} since its election, and it needs the primary of the config servers to do so.`,
  };
}

/** Returns null if the set accepts this router's writes, or if its state is unknown. @param {Moment} moment @param {string} set @returns {Outage | null} */
export function outageOf(moment, set) {
  const members = membersOf(moment, set), verdict = moment.health[set];
  if (!moment.surveyed || !verdict || !members.length || members.some(m => m.role === 'unknown')) return null;
  if (!verdict.primary) return withoutPrimary(moment, set, verdict);
  const primary = moment.members[verdict.primary];
  return primary ? withoutRoute(moment, primary) ?? withoutMetadata(moment, primary) ?? blockedWrites(set, verdict) : null;
}

/**
 * Returns the members that clients wait for under realisticFailures or beside a delayed voter. Requests hang on the `frozen` members,
 * majority writes wait for those in `majority`, and index builds wait for those in `index`.
 * @param {Moment} moment @param {string} set @returns {{frozen: Member[], majority: Member[], index: Member[]}}
 */
export function awaitedMembers(moment, set) {
  const members = moment.realistic ? membersOf(moment, set) : [], verdict = set === 'config' ? undefined : moment.health[set];
  return {
    frozen: members.filter(m => m.role === 'paused' || m.role === 'unresponsive'),
    majority: (verdict?.hasMajorityPoint ? membersOf(moment, set) : members).filter(m => verdict?.majorityAwaits.includes(m.name)),
    index: members.filter(m => verdict?.indexAwaits.includes(m.name)),
  };
}
