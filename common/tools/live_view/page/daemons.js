// Computes the state of each member and router from the router's probes, the launcher's status and the page's own actions.
import { isAway } from './words.js';
/** @import { Daemon, Fault, Member, Moment, Router } from './state.js' */

/** @type {Record<string, string>} */
const knownFaults = { killed: 'killed', ended: 'stopped', paused: 'paused', 'cut off': 'cut off' };
/** @type {Record<string, string>} */
const orderedFaults = { kill: 'killed', pause: 'paused', cut: 'cut off' };
/** The faults that can cause each result of a failed probe. @type {Record<string, string[] | undefined>} */
const causes = { unreachable: ['killed', 'stopped', 'cut off'], unresponsive: ['paused', 'cut off'] };
/** An action explains a failure that is noticed within this time. */
const orderMs = 10000;
/** After a gap in its observation, the router needs this long to notice what has changed, because a probe must time out. */
const catchUpMs = 3000;

/** Returns the length of the gap that may have hidden a change which is noticed at `at`, or 0. @param {Moment} moment @param {number} at */
export const recentGapMs = ({ gap }, at) => (gap && at - gap.to < catchUpMs ? gap.to - gap.from : 0);

/** Returns the target by which an action names a daemon. @param {Moment} moment @param {Daemon} d */
export const targetOf = (moment, d) => moment.daemons[d.host]?.name ?? d.router ?? d.host;

/** Returns the fault that a page has just requested for a member. @param {Moment} now @param {Member | undefined} m @param {number} at */
function orderFor(now, m, at) {
  const { order } = now;
  if (!order || !m || order.member !== targetOf(now, m)) return null;
  return order.action in orderedFaults && at - order.at < orderMs && order.at > m.since ? order : null;
}

/**
 * Returns when a member failed. The time is exact if a page requested the fault. Otherwise it is the member's last reply.
 * After a gap, only the time of the detection is known, and the member may have lost its role before it failed.
 * @param {Moment} now @param {Member | undefined} before @param {Member} m @param {string} role @param {number} at @returns {Fault}
 */
function faultOf(now, before, m, role, at) {
  if (before?.fault) {
    const isExplained = before.role === before.fault.role && causes[before.role]?.includes(role), fault = isExplained ? { ...before.fault, role } : before.fault;
    return fault.exact || fault.gapMs || !m.answered ? fault : { ...fault, at: Math.min(fault.at, m.answered), bounded: true };
  }
  const order = orderFor(now, before, at), gapMs = recentGapMs(now, at);
  if (gapMs && Math.max(order?.at ?? 0, m.answered ?? 0) < (now.gap?.to ?? 0)) return { id: at, at, exact: false, role, term: 0, replacedAt: 0, gapMs };
  return { id: at, at: order?.at ?? (m.answered || at), exact: !!order, bounded: !!order || !!m.answered, role, term: before?.role === 'primary' ? before.term : 0, replacedAt: 0 };
}

/** @param {Moment} now @param {Daemon | undefined} before @param {Daemon & {peersSee?: string}} d @param {string} [action] of a page */
function roleOf(now, before, d, action = '') {
  const launched = now.daemons[d.host];
  if (launched?.state in knownFaults) return knownFaults[launched.state];
  if (now.reachesNobody && !launched && !d.own) return 'unknown';
  if (!isAway(d.found) || d.found === 'cut off') return d.found;
  if (action) return orderedFaults[action];
  // A known cause remains until the probe has another result.
  if (before?.found === d.found && Object.values(knownFaults).includes(before.role)) return before.role;
  return d.peersSee ?? d.found;
}

/** @param {Moment} now @param {(m: Member) => boolean} keeps */
export const membersWhere = (now, keeps) => Object.fromEntries(Object.entries(now.members).filter(([, m]) => keeps(m)));

/** Returns the members after a probe of one of them. @param {Moment} now @param {Member} m @param {number} at */
export function withMember(now, m, at) {
  const before = now.members[m.name], role = roleOf(now, before, m, orderFor(now, before, at)?.action);
  const members = {
    ...membersWhere(now, other => other.host !== m.host), // a member's name changes if its set grows beyond one
    [m.name]: {
      ...m, role, term: m.term ?? before?.term ?? 0, since: before?.role === role ? before.since : at,
      ledUntil: before?.role === 'primary' ? at : before?.ledUntil, fault: isAway(role) ? faultOf(now, before, m, role, at) : undefined,
    },
  };
  for (const failed of Object.values(members)) {
    const { fault } = failed;
    if (!fault?.term || fault.replacedAt) continue;
    const successor = Object.values(members).find(s => s.set === failed.set && s.role === 'primary' && s.term > fault.term);
    if (successor) members[failed.name] = { ...failed, fault: { ...fault, replacedAt: successor.elected || successor.since, successor: successor.name } };
  }
  return members;
}

/** Returns a router with its role, and with the launcher's name for it. @param {Moment} now @param {Router} r @returns {Router} */
export function routerAfter(now, r) {
  const named = { ...r, own: r.router === now.hello?.router, name: now.daemons[r.host]?.name ?? r.name };
  return { ...named, role: roleOf(now, now.routers.find(other => other.router === r.router), named) };
}

/** Computes all roles again, after the launcher's status or the router's reach has changed. @param {Moment} now @param {number} at */
export function withRoles(now, at) {
  const next = { ...now, routers: now.routers.map(r => routerAfter(now, r)) };
  for (const name of Object.keys(now.members)) next.members = withMember(next, next.members[name], at);
  return next;
}
