// Divides the past of a set into episodes. Each claim `elected` gives a failover, and the outages and suspicions that
// led to no such claim give the other episodes.
import { isWithoutPrimary } from './claims.js';
/** @import { RequestRecord, RequestStep } from './request_stories.js' */
/** @import { Fact, Recording, TimedClaim } from './set_records.js' */
/**
 * @typedef {object} Period
 * @property {'failover' | 'outage' | 'suspicion'} kind
 * @property {string} id
 * @property {TimedClaim} claim It is the headline.
 * @property {{host: string, term: number}} [old] the former primary
 * @property {{host: string, term: number, t: number, won?: Fact, writable?: Fact}} [next] the winner
 * @property {TimedClaim} [followed] the claim about a later term's primary, if that has ended a suspicion
 * @property {number} heard its start, which is the former primary's last message if that is known
 * @property {number} end the time at which the winner accepted writes, or else the end of the trouble
 *
 * @typedef {Period & {recording: Recording, until: number}} Episode `until` is the start of the next failover.
 */

const failoverErrors = /HostUnreachable|Network|Socket|NotWritable|NotPrimary|ReplStateChange|SteppedDown|Shutdown/;

/** @param {Recording} recording @param {TimedClaim} claim @returns {Period} */
function failoverOf(recording, claim) {
  const { set, name, term, former, formerTerm = 0, cause } = claim.values;
  const host = recording.hostOf(name);
  const old = former && { host: recording.hostOf(former), term: formerTerm };
  const [won, writable] = ['won', 'writable'].map(kind =>
    recording.facts.find(f => f.kind === kind && f.host === host && f.term === term),
  );
  const next = { host, term, t: won?.t ?? claim.t, won, writable };
  const before = recording.facts.filter(f => f.t <= next.t);
  const start = before.findLast(f => f.host === host && ['timeout', 'transfer_received'].includes(f.kind));
  const transfer =
    cause === 'handover' && before.findLast(f => f.kind === 'transfer' && f.term === formerTerm && f.peer === host);
  // The claim has this time too, but it is rounded.
  const recorded = transfer
    ? transfer.t
    : start && start.term >= term - 1
      ? start.t - (start.silenceMs ?? 0)
      : undefined;
  const heard = recorded ?? Math.min(next.t, (claim.earliest ?? Infinity) - recording.archive.origin);
  return { kind: 'failover', id: `${set} ${term}`, claim, old, next, heard, end: writable?.t ?? claim.t };
}

/**
 * Returns the time at which the last primary before `t` stepped down for lack of a majority, or else `t`.
 * @param {Recording} recording @param {number} t
 */
function vacancyStart({ facts }, t) {
  const changes = facts.filter(f => f.t <= t && (f.kind === 'writable' || f.reason === 'no_majority'));
  const last = changes.sort((a, b) => a.term - b.term).at(-1);
  return last?.kind === 'stepped_down' ? last.t : t;
}

/**
 * Returns a period for each claim of an outage or of a member that has lost its primary.
 * @param {Recording} recording @param {TimedClaim[]} claims @returns {Period[]}
 */
function troublesOf(recording, claims) {
  return claims.flatMap(claim => {
    const { host, peer, term, silenceMs = 0 } = claim.values;
    const isOutage = claim.state === 'holds' && isWithoutPrimary(claim);
    if (!isOutage && (!['closed', 'silence', 'postponed'].includes(claim.kind) || !peer)) return [];
    // Another outage of the set replaces this one without an end of its own.
    const last = claims.find(c =>
      isOutage
        ? c.kind === 'outage' && (c.id === claim.id ? c.state !== 'holds' : c.t > claim.t)
        : c.t > claim.t && (c.kind === 'elected' || (c.kind === 'following' && c.values.host === host)),
    );
    return {
      kind: isOutage ? 'outage' : 'suspicion',
      id: `${recording.set} at-${Math.round(claim.at)}`,
      claim,
      old: isOutage ? undefined : { host: recording.hostOf(peer), term },
      heard: isOutage ? vacancyStart(recording, claim.t) : claim.t - silenceMs,
      end: last?.t ?? Infinity,
      followed: last?.kind !== 'outage' && last?.values.term > term ? last : undefined,
    };
  });
}

/** Joins the periods that overlap. An outage provides the headline. @param {Period[]} troubles */
function merged(troubles) {
  /** @type {Period[]} */
  const periods = [];
  for (const p of troubles.toSorted((a, b) => a.heard - b.heard)) {
    const last = periods.at(-1);
    if (!last || last.end < p.heard) periods.push(p);
    else
      Object.assign(last, p.kind === 'outage' && p, {
        old: last.old ?? p.old,
        followed: last.followed ?? p.followed,
        heard: last.heard,
        end: Math.max(last.end, p.end),
      });
  }
  return periods;
}

/** Returns the episodes of a set by time. @param {Recording} recording @returns {Episode[]} */
export function episodesOf(recording) {
  recording.sort();
  const claims = [...recording.claims.values()].sort((a, b) => a.t - b.t);
  const failovers = claims.filter(c => c.kind === 'elected').map(c => failoverOf(recording, c));
  const isOwn = (/** @type {Period} */ p) => !failovers.some(f => f.old && p.claim.t <= f.end && p.end >= f.heard);
  const periods = [...failovers];
  for (const p of merged(troublesOf(recording, claims).filter(isOwn))) {
    // If the winner has lost its records, those of the other members show how its failover began.
    const failover = p.kind === 'suspicion' && failovers.find(f => f.next?.term === p.followed?.values.term);
    if (failover) Object.assign(failover, { old: failover.old ?? p.old, heard: Math.min(failover.heard, p.heard) });
    else periods.push(p);
  }
  periods.sort((a, b) => a.heard - b.heard);
  return periods.map(p => {
    const until = periods.find(other => other.heard > p.heard && other.kind !== 'suspicion')?.heard ?? Infinity;
    // An outage need not name a primary, so its picture begins with the last one that was elected.
    const old = p.old ?? (p.kind === 'outage' ? failovers.findLast(f => f.end <= p.heard)?.next : undefined);
    return { ...p, old, recording, until, end: p.next ? p.end : Math.min(p.end, until) };
  });
}

/** @param {RequestRecord} r */
const stoodStill = r => r.steps.some(step => step.for === 'stoodStill');

/**
 * Returns the fault of a member that has left a call of the request without a reply, if one held at that time.
 * @param {Recording} recording @param {RequestRecord} r
 */
export function faultMetBy({ faults, archive }, r) {
  return faults.findLast(({ claim, from, to }) =>
    r.steps.some(step => {
      const start = r.start - archive.origin + step.start;
      const isUnanswered = step.for === 'reply' && step.lost && step.on === claim.values.name && !claim.values.peers;
      return isUnanswered && start < to && from <= start + step.ms + 1;
    }),
  );
}

/**
 * Returns the requests whose own records show that they met an episode: they waited for a primary of its set, or the
 * former primary failed them or left them without a reply. The running and the longest ones come first.
 * @param {Episode} episode @param {RequestRecord[]} requests
 */
export function requestsMeeting({ recording, heard, end, old }, requests) {
  const { origin, isPlain } = recording.archive;
  const former = old && recording.nameOf(old.host);
  /** @param {RequestRecord} r @param {RequestStep} step */
  function meets(r, step) {
    const from = r.start - origin + step.start;
    // A request's start is rounded to milliseconds.
    if (from > end + 1 || from + step.ms < heard - 1) return false;
    const hasFailed = step.for === 'silence' || step.lost || failoverErrors.test(step.errorName);
    return step.needs === recording.set || (!!former && step.on === former && hasFailed);
  }
  // A member's own failure is no step of its record.
  const stepsOf = (/** @type {RequestRecord} */ r) =>
    isPlain ? [{ for: 'reply', on: r.server, start: 0, ms: r.ms, errorName: r.error, lost: stoodStill(r) }] : r.steps;
  return requests
    .filter(r => stepsOf(r).some(step => meets(r, step)))
    .sort((a, b) => Number(!!b.running) - Number(!!a.running) || b.ms - a.ms);
}
