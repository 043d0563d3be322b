// Describes each fault that is in effect.
import { shardletCommand, shellWord } from './advice.js';
import { cutFrom, cutsOf } from './cuts.js';
import { delayText, injectedFaults, lagText } from './injected.js';
import { awaitedMembers, isHiddenFromRouter, lostLinkTexts, mayHaveHiddenPrimary, notableLagSeconds, oldReadSentences, outageOf, setCutSentences } from './outages.js';
import { alternativesText, daemonsOf, faultText, isAway, listText, membersOf, outageText, ownRouter, primaryOf, shardsOf } from './words.js';
/** @import { Outage } from './outages.js' */
/** @import { Daemon, Member, Moment } from './state.js' */
/** @typedef {[headline: string, explanation: string]} Sentence */

const steadyRoles = ['primary', 'secondary', 'arbiter', 'router', 'unknown'];

/** @param {Moment} moment @param {string} purpose @param {string} words */
const toRun = (moment, purpose, words) => `To ${purpose}, run \`${shardletCommand(moment, words)}\``;

/** @param {Daemon[]} daemons */
const namesOf = daemons => listText(daemons.map(d => d.name));

/** @param {{operation: string, ns?: string}[]} waits */
const subjectsOf = waits => [...new Set(waits.map(({ operation, ns }) => (ns ? `The ${operation} of ${ns}` : `A ${operation}`)))];

/** Names the DDL commands that wait for a shard without a majority. @param {Moment} moment @param {string} set */
function shardWaitText(moment, set) {
  const verdict = moment.health[set];
  if (!verdict || (verdict.primary && verdict.condition !== 'no write majority')) return '';
  const waits = daemonsOf(moment).filter(d => !isAway(d.role)).flatMap(d => d.shardWaits ?? []).filter(w => w.shard === set);
  return subjectsOf(waits).map(subject => ` ${subject} waits until ${set} has a primary with a majority.`).join('');
}

/** Names the DDL commands, migrations and commits that wait for a frozen member. @param {Moment} moment @param {Daemon} member */
function blockedWorkText(moment, member) {
  const waits = daemonsOf(moment).filter(d => !isAway(d.role)).flatMap(d => d.frozenWaits ?? []).filter(w => w.host === member.host);
  return subjectsOf(waits).map(subject => ` ${subject} waits for the frozen member ${member.name}.`).join('');
}

/** @param {Moment} moment @param {Daemon[]} frozen */
const hangText = (moment, frozen) => ` A request that has reached ${alternativesText(frozen.map(m => m.name))} waits until that member responds, `
  + 'the connection breaks or the request’s time limit ends.' + frozen.map(member => blockedWorkText(moment, member)).join('');

/** Says which requests wait for these daemons of one replica set. Returns '' if none do. @param {Moment} moment @param {Daemon[]} daemons */
function waitText(moment, daemons) {
  const { set } = daemons[0];
  if (!set) return '';
  const { frozen, majority, index } = awaitedMembers(moment, set);
  const among = (/** @type {Daemon[]} */ members) => members.filter(m => daemons.some(d => d.host === m.host));
  return [
    among(frozen).length ? hangText(moment, among(frozen)) : '',
    among(majority).length ? ` Majority writes to ${set} wait for ${namesOf(among(majority))}.` : '',
    among(index).length ? ` An index build over existing documents would wait for ${namesOf(among(index))}.` : '',
  ].join('');
}

/** Returns true if ordinary requests to a replica set may be waiting for one of its members. @param {Moment} moment @param {string} set */
function keepsWaiting(moment, set) {
  const { frozen, majority } = awaitedMembers(moment, set);
  return frozen.length + majority.length > 0;
}

/** Names the shards that an outage leaves usable. Returns '' if another fault might block them. @param {Moment} moment */
function unaffectedText(moment) {
  if (!moment.config || outageOf(moment, 'config') || moment.hold?.state === 'held'
    || moment.migrations.some(m => m.slow) || moment.cluster?.resharding) return '';
  if (moment.routers.some(r => r.lacksShardList || injectedFaults(moment, r).length)) return '';
  const usable = shardsOf(moment).filter(set => primaryOf(moment, set) && !outageOf(moment, set) && !keepsWaiting(moment, set)
    && !cutFrom(moment, primaryOf(moment, set)).length && !moment.health[set]?.unreachedPrimaries
    && !primaryOf(moment, set).failCommand);
  return usable.length ? ` Requests that need only ${usable.length > 3 ? `the ${usable.length} available shards` : usable.join(' or ')} continue.` : '';
}

/** Says which requests continue while the config servers have no primary. @param {Moment} moment */
function withoutConfigText(moment) {
  const changes = 'A migration or a split needs their primary.';
  if (!moment.realistic)
    return `${changes} A read or write continues only if the router and the shard’s primary have cached its routing table, and an election empties a shard’s cache.`;
  return membersOf(moment, 'config').some(m => m.role === 'primary' || m.role === 'secondary')
    ? `${changes} Reads and writes can continue as long as the router reaches a config server that serves reads.`
    : `${changes} Without any config server, new reads and writes wait, and fail if this lasts, even on healthy shards.`;
}

/** Says which requests an outage affects. @param {Moment} moment @param {string} set @param {Outage['kind']} kind */
function effectText(moment, set, kind) {
  const hasPrimary = ['stalled', 'locked', 'disk full', 'no write majority'].includes(kind);
  if (set === 'config') return hasPrimary ? 'Changes of metadata, such as a migration or a split, need their writes.' : withoutConfigText(moment);
  if (kind === 'no write majority') return 'Writes with w: 1 do not need the missing member.';
  if (kind === 'disk full') return 'Local reads continue.';
  if (kind === 'no metadata') return 'Until then, the affected reads and writes wait, and fail with FailedToSatisfyReadPreference (133).';
  if (hasPrimary) return `Writes to ${set} wait, but reads continue.`;
  return `${kind === 'no route' ? 'This router’s writes' : 'Writes'} to ${set} wait, and fail if this lasts.`;
}

/** Returns the stall or the lock that causes a set's outage. @param {Moment} moment @param {string} set */
function blockingFault(moment, set) {
  const primary = moment.members[moment.health[set]?.primary ?? ''];
  return primary ? injectedFaults(moment, primary).find(f => f.kind === outageOf(moment, set)?.kind) : undefined;
}

/** @param {Moment} moment @param {string} set @param {Outage['kind']} kind */
function repairText(moment, set, kind) {
  if (kind === 'no metadata') return 'Repair the config servers.';
  if (kind === 'disk full') return 'Free some disk space.';
  if (moment.health[set]?.lostLinks) return 'Check the network between the members.';
  if (moment.health[set]?.ineligible && !moment.health[set].missing.length) return '';
  if (['no majority', 'no candidate', 'partitioned'].includes(kind)) return 'Select an orange member to repair it.';
  return blockingFault(moment, set)?.repair ?? '';
}

/** @param {Moment} moment @returns {Sentence[]} */
function shardListSentences(moment) {
  const routers = moment.routers.filter(r => r.lacksShardList && !isAway(r.role));
  return routers.length ? [[`${namesOf(routers)} cannot reload the list of shards`,
    'As on MongoDB, a router needs one config server for this, even if it has cached the routing tables. '
    + 'New reads and writes wait, and fail if this lasts, even on healthy shards.']] : [];
}

/** Returns the faults that stop requests, starting with the gravest. @param {Moment} moment @returns {Sentence[]} */
export function outageSentences(moment) {
  if (daemonsOf(moment).some(d => d.role === 'unknown'))
    return [['This router reaches no other daemon',
      'Either it has lost its network, or all other daemons have stopped. Their states are unknown, and the map shows the last known state.']];
  const own = ownRouter(moment), isolated = own?.role === 'cut off';
  /** @type {Sentence[]} */
  const all = isolated ? [['This router is cut off the network',
    `${own.name} serves no clients, and the map shows the last known state. The page still observes the other daemons. ${toRun(moment, 'reconnect it', 'join')}`]] : [];
  for (const set of [...shardsOf(moment), 'config']) {
    const outage = outageOf(moment, set);
    if (!outage || (isolated && outage.kind === 'no route')) continue;
    const effect = effectText(moment, set, mayHaveHiddenPrimary(moment, set) ? 'no route' : outage.kind) + unaffectedText(moment);
    const { frozen } = awaitedMembers(moment, set), hangs = frozen.length ? hangText(moment, frozen) : '';
    const links = lostLinkTexts(moment.health[set]).map(text => `${text}. `).join('');
    all.push([outage.headline, `${links}${outage.cause} ${effect}${hangs}${shardWaitText(moment, set)} ${repairText(moment, set, outage.kind)}`.trim()]);
  }
  all.push(...shardListSentences(moment));
  if (!moment.config && !outageOf(moment, 'config'))
    all.push(['This router is waiting for the config servers',
      'Its last request to them failed or took more than two seconds, so the map may be out of date.']);
  return all;
}

/** Groups the daemons by a value, and omits those whose value is ''. @param {Daemon[]} daemons @param {(d: Daemon) => string} valueOf */
function groupsOf(daemons, valueOf) {
  return [...new Set(daemons.map(valueOf))].flatMap(value => {
    const group = daemons.filter(d => valueOf(d) === value);
    return value ? { value, group, names: namesOf(group), target: shellWord(group.length > 1 ? (group[0].set ?? 'mongos') : group[0].name) } : [];
  });
}

/** @param {Moment} moment @returns {Sentence[]} */
function slowdownSentences(moment) {
  const running = daemonsOf(moment).filter(d => !isAway(d.role) && d.role !== 'unknown'), stale = 'Reads from a lagging secondary return old data.';
  /** @type {Sentence[]} */
  const all = [];
  for (const set of new Set(running.map(d => d.set))) {
    const daemons = running.filter(d => d.set === set);
    for (const { value, names, target } of groupsOf(daemons, delayText))
      all.push([`Replies of ${names} are delayed by ${value}`,
        `Commands run at once, and replication is not delayed. ${toRun(moment, 'end the delay', `delay ${target} 0`)}`]);
    for (const { value, group, names, target } of groupsOf(daemons, lagText))
      all.push([`A lag of ${value} is set on ${names}`,
        `${stale}${waitText(moment, group) || ' The lag has no effect on a primary.'} ${toRun(moment, 'end it', `lag ${target} 0`)}`]);
  }
  for (const m of Object.values(moment.members))
    if (m.role === 'secondary' && m.lag >= notableLagSeconds + (m.secondaryDelaySecs ?? 0) && !m.lagMs)
      all.push([`${m.name} lags by ${m.lag} s`, stale + waitText(moment, [m])]);
  return all;
}

/** @param {Moment} moment @returns {Sentence[]} */
const quiesceSentences = moment => daemonsOf(moment).filter(d => d.quiescing && !isAway(d.role)).map(d => [`${d.name} is shutting down`,
  'It is in quiesce mode. Drivers and routers no longer select it, but it serves their open connections until it exits.']);

/** Explains why a set works without a failed member. @param {Moment} moment @param {Member} m */
function survivalText(moment, m) {
  const verdict = moment.health[m.set], name = verdict?.primary;
  // The launcher can report a failure before the verdict includes it.
  if (!name || (m.votes !== false && !verdict.missing.includes(m.name))) return 'The router is checking the other members.';
  const outcome = m.fault?.successor === name ? `${name} won the election. ${outageText(m)}` : `${name} is the primary.`;
  const behind = awaitedMembers(moment, m.set).majority;
  const service = behind.length ? `Majority writes wait for ${namesOf(behind)} to catch up.`
    : `The remaining members are a majority, so the replica set ${moment.realistic ? 'serves new reads and writes' : 'is available'}.`;
  return `${outcome} ${service}${waitText(moment, [m])}`;
}

/** Omits the members that the explanation of an outage names. @param {Moment} moment @returns {Sentence[]} */
function failureSentences(moment) {
  const failed = Object.values(moment.members).filter(m => m.fault && (moment.health[m.set]?.primary || !outageOf(moment, m.set)));
  /** @type {Sentence[]} */
  const all = failed.sort((a, b) => b.since - a.since).map(m => [`${m.name} ${faultText[m.role]}`, survivalText(moment, m)]);
  for (const r of moment.routers)
    if (isAway(r.role) && !r.own)
      all.push([`The router ${r.name} ${faultText[r.role]}`, 'A router stores no data. Clients that know another router can continue there.']);
  return all;
}

/** Omits the faults that an outage explains. @param {Moment} moment @returns {Sentence[]} */
function injectedSentences(moment) {
  return daemonsOf(moment).flatMap(d => injectedFaults(moment, d)
    .filter(f => !d.set || f.headline !== blockingFault(moment, d.set)?.headline)
    .map(f => /** @type {Sentence} */ ([f.headline, `${f.effect}${f.kind === 'locked' ? waitText(moment, [d]) : ''} ${f.repair}`])));
}

/**
 * Describes a set's old reads and cuts from other sets, and also its lost links and full disks unless its outage does.
 * @param {Moment} moment @param {string} set @returns {Sentence[]}
 */
function reportedSentences(moment, set) {
  const verdict = moment.health[set], outage = outageOf(moment, set);
  if (!verdict || moment.reachesNobody) return [];
  const { primary, detached, lowDiskSpace = [] } = verdict, full = lowDiskSpace.filter(name => name !== primary);
  const stale = detached ? ` Reads from ${listText(detached)} return old data, and a write concern that needs ${detached.length > 1 ? 'them' : 'it'} waits.` : '';
  /** @type {Sentence[]} */
  const all = outage ? [] : lostLinkTexts(verdict).map(text => [text, `The primary ${primary} reaches a majority, so it accepts majority writes.${stale}`]);
  if (full.length) all.push([`${listText(full)} ${full.length > 1 ? 'have' : 'has'} too little disk space`, 'A secondary stops replicating when its disk is full.']);
  return [...all, ...oldReadSentences(set, verdict), ...setCutSentences(moment, set)];
}

/** Returns the other faults. Their explanations assume that there is no outage. @param {Moment} moment @returns {Sentence[]} */
export function faultSentences(moment) {
  const all = failureSentences(moment), { hold } = moment;
  for (const set of [...shardsOf(moment), 'config']) all.push(...reportedSentences(moment, set));
  for (const [name, peers] of cutsOf(moment.cuts))
    all.push([`${name} is cut from ${peers}`, `The messages between these daemons are lost. ${toRun(moment, 'repair the links', 'join')}`]);
  for (const m of Object.values(moment.members).filter(isHiddenFromRouter))
    all.push([`This router cannot reach ${m.name}`, `The other members report it as ${m.role}.`]);
  all.push(...quiesceSentences(moment), ...injectedSentences(moment), ...slowdownSentences(moment));
  for (const d of daemonsOf(moment))
    if (!isAway(d.role) && !steadyRoles.includes(d.role))
      all.push([`${d.name} is ${d.role === 'other' ? 'neither primary nor secondary' : d.role}`, 'It serves no reads or writes in this state.']);
  if (hold?.state === 'waiting' && !moment.demo?.startsWith('walk-'))
    all.push([`The next ${hold.operation} will stop at the step ‘${hold.step}’`, `Nothing is held yet. ${toRun(moment, 'remove the hold', 'release')}`]);
  return all;
}
