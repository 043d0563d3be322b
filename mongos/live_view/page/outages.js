// Determines whether a replica set can serve the page's router, and why it cannot.
import { cutFrom } from './cuts.js';
import { faultText, isAway, listText, membersOf, ownRouter, primaryOf, setText } from './words.js';
/** @import { Member, Moment } from './state.js' */
/** @typedef {{kind: 'election' | 'no majority' | 'no route' | 'no write majority', headline: string, cause: string}} Outage */

/** A smaller lag can result from the interval between two probes. */
export const notableLagSeconds = 2;

/** Returns true if other members reach a member, but the page's router does not. @param {Member} m */
export const isHiddenFromRouter = m => m.role === m.peersSee;

/** Returns the running voters to which a member has a link, including itself. @param {Moment} moment @param {Member[]} voters @param {Member} m */
const votersFor = (moment, voters, m) => voters.filter(v => !isAway(v.role) && !cutFrom(moment, m).includes(v.name));

/** @param {Moment} moment @param {string} set @param {Member[]} voters @returns {Outage} */
function withoutPrimary(moment, set, voters) {
  const running = voters.filter(m => !isAway(m.role)), subject = set === 'config' ? 'The config servers' : set;
  const failures = voters.filter(m => isAway(m.role)).map(m => `${m.name} ${faultText[m.role]}`), failed = failures.length ? `${listText(failures)}. ` : '';
  const mismatch = voters.find(m => m.mismatch)?.mismatch;
  if (mismatch) return { kind: 'no route', headline: `This router cannot use ${setText(set)}`, cause: `${mismatch}.` };
  if (running.some(m => m.role !== 'arbiter' && votersFor(moment, voters, m).length * 2 > voters.length))
    return { kind: 'election', headline: `${subject} ${set === 'config' ? 'have' : 'has'} no primary`, cause: `${failed}Enough members are running for an election.` };
  // If no member replies, the set may have a primary behind a network failure.
  if (membersOf(moment, set).every(m => m.role === 'unreachable' || m.role === 'unresponsive'))
    return { kind: 'no route', headline: `This router cannot reach ${setText(set)}`, cause: failed.trim() };
  const reason = running.length * 2 > voters.length ? 'no member with data can reach one' : `${running.length ? `only ${running.length}` : 'none'} of ${voters.length} members can vote`;
  const cause = voters.length > 1 ? `An election needs a majority, but ${reason}.` : 'No other member can replace it.';
  return { kind: 'no majority', headline: `${subject} cannot elect a primary`, cause: failed + cause };
}

/** Returns null if the set accepts this router's writes, or if its state is unknown. @param {Moment} moment @param {string} set @returns {Outage | null} */
export function outageOf(moment, set) {
  const members = membersOf(moment, set), voters = members.filter(m => m.votes !== false), primary = primaryOf(moment, set), own = ownRouter(moment);
  if (!moment.surveyed || !members.length || members.some(m => m.role === 'unknown')) return null;
  if (!primary) return withoutPrimary(moment, set, voters);
  const reached = votersFor(moment, voters, primary), title = `the primary of ${setText(set)}`;
  if (reached.length * 2 <= voters.length)
    return { kind: 'no majority', headline: `The primary of ${setText(set)} has lost its majority`, cause: `${primary.name} reaches only ${reached.length} of ${voters.length} voting members, so it will step down.` };
  if (isHiddenFromRouter(primary) || (own && (own.role === 'cut off' || cutFrom(moment, own).includes(primary.name))))
    return { kind: 'no route', headline: `This router cannot reach ${title}`, cause: `${primary.name} is still the primary, because it reaches a majority.` };
  const withData = reached.filter(m => m.role !== 'arbiter').length;
  if (withData * 2 <= voters.length && withData < voters.filter(m => m.role !== 'arbiter').length)
    return { kind: 'no write majority', headline: `Majority writes to ${setText(set)} must wait`, cause: `${primary.name} is the primary because of an arbiter’s vote, but an arbiter stores no data.` };
  return null;
}

/**
 * Returns the members that clients wait for under realisticFailures. Requests hang on the `frozen` members, majority writes wait for
 * those in `majority`, and index builds wait for those in `index`.
 * @param {Moment} moment @param {string} set @returns {{frozen: Member[], majority: Member[], index: Member[]}}
 */
export function awaitedMembers(moment, set) {
  const members = moment.realistic ? membersOf(moment, set) : [], primary = primaryOf(moment, set);
  const frozen = members.filter(m => m.role === 'paused' || m.role === 'unresponsive');
  if (!primary || set === 'config') return { frozen, majority: [], index: [] };
  const voters = members.filter(m => m.votes !== false), withData = voters.filter(m => m.role !== 'arbiter');
  const reached = votersFor(moment, withData, primary), lagging = reached.filter(m => m !== primary && (m.lagMs || m.lag >= notableLagSeconds));
  const needed = Math.min(Math.floor(voters.length / 2) + 1, withData.length);
  return { frozen, majority: reached.length - lagging.length < needed ? lagging : [], index: withData.filter(m => !reached.includes(m) || lagging.includes(m)) };
}
