// Describes each fault that is in effect.
import { shardletCommand, shellWord } from './advice.js';
import { cutFrom, cutsOf } from './cuts.js';
import { awaitedMembers, isHiddenFromRouter, notableLagSeconds, outageOf } from './outages.js';
import { daemonsOf, duration, faultText, isAway, listText, outageText, ownRouter, primaryOf, shardsOf } from './words.js';
/** @import { Daemon, Moment } from './state.js' */
/** @typedef {[headline: string, explanation: string]} Sentence */

const steadyRoles = ['primary', 'secondary', 'arbiter', 'router', 'unknown'];
const withoutConfig = 'A migration or a split needs their primary, but a read or write with a cached routing table does not.';

/** @param {Moment} moment @param {string} purpose @param {string} words */
const toRun = (moment, purpose, words) => `To ${purpose}, run \`${shardletCommand(moment, words)}\``;

/** @param {Daemon[]} daemons */
const namesOf = daemons => listText(daemons.map(d => d.name));

/** @param {Daemon[]} frozen */
const hangText = frozen => ` A request that has reached ${namesOf(frozen)} waits until that member resumes or the request’s time limit ends.`;

/** Says which requests wait for these daemons of one replica set. Returns '' if none do. @param {Moment} moment @param {Daemon[]} daemons */
function waitText(moment, daemons) {
  const { set } = daemons[0];
  if (!set) return '';
  const { frozen, majority, index } = awaitedMembers(moment, set);
  const among = (/** @type {Daemon[]} */ members) => members.filter(m => daemons.some(d => d.host === m.host));
  return [
    among(frozen).length ? hangText(among(frozen)) : '',
    among(majority).length ? ` Majority writes to ${set} wait for the lag.` : '',
    among(index).length ? ` An index build over existing documents waits for ${namesOf(among(index))}.` : '',
  ].join('');
}

/** Returns true if ordinary requests to a replica set may be waiting for one of its members. @param {Moment} moment @param {string} set */
function keepsWaiting(moment, set) {
  const { frozen, majority } = awaitedMembers(moment, set);
  return frozen.length + majority.length > 0;
}

/** Names the shards that an outage leaves usable. Returns '' if another fault might block them. @param {Moment} moment */
function unaffectedText(moment) {
  if (!moment.config || outageOf(moment, 'config') || moment.hold?.state === 'held' || moment.migrations.some(m => m.slow) || moment.cluster?.resharding) return '';
  const usable = shardsOf(moment).filter(set => primaryOf(moment, set) && !outageOf(moment, set) && !keepsWaiting(moment, set) && !cutFrom(moment, primaryOf(moment, set)).length);
  return usable.length ? ` Requests that need only ${usable.length > 3 ? `the ${usable.length} available shards` : usable.join(' or ')} continue.` : '';
}

/** Returns the faults that stop requests, starting with the gravest. @param {Moment} moment @returns {Sentence[]} */
export function outageSentences(moment) {
  if (daemonsOf(moment).some(d => d.role === 'unknown'))
    return [['This router reaches no other daemon', 'Either it has lost its network, or all other daemons have stopped. Their states are unknown, and the map shows the last known state.']];
  const own = ownRouter(moment), isolated = own?.role === 'cut off';
  /** @type {Sentence[]} */
  const all = isolated ? [['This router is cut off the network', `${own.name} serves no clients, and the map shows the last known state. The page still observes the other daemons. ${toRun(moment, 'reconnect it', 'join')}`]] : [];
  for (const set of [...shardsOf(moment), 'config']) {
    const outage = outageOf(moment, set);
    if (!outage || (isolated && outage.kind === 'no route')) continue;
    const writes = outage.kind === 'no write majority' ? 'Writes with w: 1 do not need the missing member.' : `${outage.kind === 'no route' ? 'This router’s writes' : 'Writes'} to ${set} wait, and fail if this lasts.`;
    const repair = outage.kind === 'no majority' ? ' Select an orange member to repair it.' : '';
    const { frozen } = awaitedMembers(moment, set), hangs = frozen.length ? hangText(frozen) : '';
    all.push([outage.headline, `${outage.cause} ${set === 'config' ? withoutConfig : writes + unaffectedText(moment)}${hangs}${repair}`]);
  }
  if (!moment.config && !outageOf(moment, 'config'))
    all.push(['This router is waiting for the config servers', 'Its last request to them failed or took more than two seconds, so the map may be out of date.']);
  return all;
}

/** Groups the daemons by a value, and omits those whose value is 0. @param {Daemon[]} daemons @param {(d: Daemon) => number | undefined} valueOf */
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
    for (const { value, names, target } of groupsOf(daemons, d => d.delayMs))
      all.push([`Replies of ${names} are delayed by ${duration(value)}`, `Commands run at once, and replication is not delayed. ${toRun(moment, 'end the delay', `delay ${target} 0`)}`]);
    for (const { value, group, names, target } of groupsOf(daemons, d => d.lagMs))
      all.push([`A lag of ${duration(value)} is set on ${names}`, `${stale}${waitText(moment, group) || ' The lag has no effect on a primary.'} ${toRun(moment, 'end it', `lag ${target} 0`)}`]);
  }
  for (const m of Object.values(moment.members))
    if (m.role === 'secondary' && m.lag >= notableLagSeconds && !m.lagMs) all.push([`${m.name} lags by ${m.lag} s`, stale + waitText(moment, [m])]);
  return all;
}

/** Omits the members that the explanation of an outage names. @param {Moment} moment @returns {Sentence[]} */
function failureSentences(moment) {
  const failed = Object.values(moment.members).filter(m => m.fault && primaryOf(moment, m.set)).sort((a, b) => b.since - a.since);
  /** @type {Sentence[]} */
  const all = failed.map(m => {
    const { name } = primaryOf(moment, m.set);
    const outcome = m.fault?.successor === name ? `${name} won the election. ${outageText(m)}` : `${name} is the primary.`;
    const lagging = awaitedMembers(moment, m.set).majority;
    const service = lagging.length ? `Majority writes wait for the lag of ${namesOf(lagging)}.`
      : `The remaining members are a majority, so the replica set ${moment.realistic ? 'serves new reads and writes' : 'is available'}.`;
    return [`${m.name} ${faultText[m.role]}`, `${outcome} ${service}${waitText(moment, [m])}`];
  });
  for (const r of moment.routers)
    if (isAway(r.role) && !r.own) all.push([`The router ${r.name} ${faultText[r.role]}`, 'A router stores no data. Clients that know another router can continue there.']);
  return all;
}

/** Returns the other faults. Their explanations assume that there is no outage. @param {Moment} moment @returns {Sentence[]} */
export function faultSentences(moment) {
  const all = failureSentences(moment), { hold } = moment;
  for (const [name, peers] of cutsOf(moment.cuts))
    all.push([`${name} is cut from ${peers}`, `The messages between these daemons are lost. ${toRun(moment, 'repair the links', 'join')}`]);
  for (const m of Object.values(moment.members).filter(isHiddenFromRouter))
    all.push([`This router cannot reach ${m.name}`, `The other members report it as ${m.role}.`]);
  all.push(...slowdownSentences(moment));
  for (const d of daemonsOf(moment))
    if (!isAway(d.role) && !steadyRoles.includes(d.role)) all.push([`${d.name} is ${d.role === 'other' ? 'neither primary nor secondary' : d.role}`, 'It serves no reads or writes in this state.']);
  if (hold?.state === 'waiting' && !moment.demo?.startsWith('walk-'))
    all.push([`The next ${hold.operation} will stop at the step ‘${hold.step}’`, `Nothing is held yet. ${toRun(moment, 'remove the hold', 'release')}`]);
  return all;
}
