// Derives when each member was running and in which role, and when it was absent.
import { isFailure } from './set_records.js';
/** @import { Fact, Recording } from './set_records.js' */

/**
 * @typedef {{host: string, term: number, t: number, won?: Fact, writable?: Fact, served: boolean, established: boolean}} Reign
 *   The leadership of one term. `served` is true if a record shows its leader as the primary. It is established unless the records show that it never got that far.
 * @typedef {{from: number, to: number, kind: 'exited' | 'stalled' | 'silent' | 'unknown', word: string, suspected?: boolean}} Absence
 *   `word` is the most exact description that the evidence supports. It is `suspected` if only a member reports it, which may itself be cut off.
 */

/** These records name the leader of their own term as their peer. `caught_up` can still name the previous leader. */
const namesLeader = ['following', 'first_append'];
/** These records precede the one that explains a new role, but already have that role. */
const anticipating = ['last_append', 'vote_received'];
/** These records follow a message of their peer. */
const provesPeerRan = ['following', 'first_append', 'append_acknowledged', 'vote_received', 'vote_answered', 'vote_ignored'];
/** The launcher's state explains a failure only if the page has learned of both within this time. */
const sameFailureMs = 3000;
/** An observer that runs notices an exit well within this time. */
const unobservedMs = 750;

/** @param {Fact} f */
export const leads = f => f.role === 'primary' || f.role === 'elected';
/** Returns true if a member has given up on a primary that it knew. @param {Fact} f */
export const isSuspicion = f => (f.kind === 'timeout' && ['silence', 'exit'].includes(f.reason)) || (f.kind === 'postponed' && f.reason === 'failover_time');

/** Returns the known leaderships by term. @param {Recording} recording @returns {Reign[]} */
export function reignsOf({ facts, readings }) {
  /** @type {Map<number, Reign>} */
  const reigns = new Map();
  for (const f of facts) {
    // A member that has lost its primary may already be in a later term, unless it has an entry of its own term.
    const hasLost = (isSuspicion(f) || f.kind === 'connection_closed' || f.kind === 'connection_refused') && f.lastTerm === f.term;
    const host = leads(f) ? f.host : namesLeader.includes(f.kind) || hasLost ? f.peer : undefined;
    if (!host || (hasLost && [...reigns.keys()].some(term => term > f.term))) continue;
    /** @type {Reign} */
    const reign = reigns.get(f.term) ?? { host, term: f.term, t: f.t - (f.peer === host ? f.silenceMs ?? 0 : 0), served: false, established: false };
    reigns.set(f.term, reign);
    if (f.kind === 'won') Object.assign(reign, { host, t: f.t, won: f });
    if (f.kind === 'writable') reign.writable ??= f;
    reign.served ||= f.role === 'primary';
  }
  const all = [...reigns.values()].sort((a, b) => a.term - b.term);
  for (const reign of all) {
    const { won, host, term } = reign;
    reign.served ||= readings.some(r => r.host === host && r.term === term && r.role === 'primary');
    reign.established = reign.served || !won || (!won.caretaker && !facts.some(f => f.run === won.run && f.t > won.t && !leads(f)));
  }
  return all;
}

/** Returns the times at which a member certainly ran, according to the other members. @param {Recording} recording @param {string} host */
function heardAt({ facts }, host) {
  return facts.filter(f => f.peer === host).flatMap(f => {
    if (f.silenceMs !== undefined) return [f.t - f.silenceMs];
    return provesPeerRan.includes(f.kind) ? [f.t] : [];
  });
}

/** Returns the intervals that a member's own records cover, by time. @param {Recording} recording @param {string} host */
export function runsOf({ facts, runs }, host) {
  return [...runs].filter(([, run]) => run.host === host).map(([id, run]) => {
    const own = facts.filter(f => f.run === id);
    return { id, from: own[0]?.t ?? run.seenAt, to: Math.max(run.seenAt, own.at(-1)?.t ?? -Infinity), started: own[0]?.kind === 'started' };
  }).sort((a, b) => a.from - b.from);
}

/**
 * Returns the absences of a member in an interval for which it has no records.
 * @param {Recording} recording @param {string} host @param {number} from @param {number} to @param {boolean} restarts true if a process starts at `to`
 * @returns {Absence[]}
 */
function absencesBetween(recording, host, from, to, restarts) {
  const isInside = (/** @type {number} */ t) => t > from && t < to, seen = recording.sightings.filter(s => s.host === host && isInside(s.t));
  const about = recording.facts.filter(f => f.peer === host && isInside(f.t)), failures = seen.filter(s => isFailure(s.role) || s.role === 'launcher killed' || s.role === 'launcher paused');
  const heard = [...heardAt(recording, host).filter(isInside), ...seen.filter(s => !isFailure(s.role) && !s.role.startsWith('launcher ')).map(s => s.t)];
  const backAfter = (/** @type {number} */ t) => Math.min(to, ...heard.filter(x => x > t + 1)), signBefore = (/** @type {number} */ t) => Math.max(from, ...heard.filter(x => x <= t));
  const has = (/** @type {string} */ role, /** @type {number} */ since, /** @type {number} */ until) => failures.some(s => s.role === role && s.t > since && s.t < until);
  /** @type {Absence[]} */
  const absences = [];
  // The member may have come back without leaving records, so each absence lasts only until it is heard again.
  for (const f of about.filter(x => x.kind === 'connection_refused' || (isSuspicion(x) && x.reason !== 'exit'))) {
    const closed = about.findLast(x => x.kind === 'connection_closed' && x.host === f.host && x.t <= f.t), refused = f.kind === 'connection_refused';
    const noticed = refused ? Math.min(...about.filter(x => x.kind === 'connection_closed' && x.term === f.term && x.t > (closed ?? f).t - 200).map(x => x.t), f.t) : f.t;
    const lastSign = signBefore(noticed), back = backAfter(f.t), soon = Math.min(back, f.t + sameFailureMs);
    if (absences.some(a => a.from <= f.t && f.t < a.to && (!refused || a.kind === 'exited'))) continue;
    if (refused) {
      // A firewall can refuse connections too. The exit is certain if the member was next seen dead or starting, while the witness was still observed.
      const deadAt = Math.min(restarts && back === to ? to : Infinity, ...failures.filter(s => s.role === 'unreachable' && s.t > lastSign && s.t < back).map(s => s.t));
      const isDead = deadAt < soon + 1 || (recording.runs.get(f.run)?.seenAt ?? -Infinity) > deadAt - 1000;
      if (lastSign > -Infinity && !absences.some(a => a.to > noticed)) absences.push({ from: lastSign, to: noticed, kind: 'unknown', word: 'unknown' });
      absences.push({ from: noticed, to: back, kind: 'exited', word: has('launcher killed', lastSign, Math.min(soon, f.t + sameFailureMs / 2)) ? 'killed' : isDead ? 'exited' : 'exited or cut off' });
    } else {
      const word = has('launcher paused', lastSign, Math.min(soon, lastSign + sameFailureMs / 2)) ? 'paused' : 'silent';
      absences.push({ from: lastSign, to: back, kind: 'silent', word, suspected: !failures.some(s => s.t > lastSign && s.t < soon) });
    }
  }
  for (const { t, role } of failures) {
    const back = backAfter(t), soon = Math.min(back, t + sameFailureMs), isKilled = role === 'launcher killed' || (role === 'unreachable' && has('launcher killed', t, soon));
    if (absences.some(a => a.kind !== 'unknown' && a.from <= t && t < a.to && (!isKilled || a.kind === 'exited'))) continue;
    const word = isKilled ? 'killed' : role === 'unreachable' ? role : has('launcher paused', t - 1, soon) ? 'paused' : 'silent';
    if (!absences.some(a => a.to > signBefore(t) && a.from < t)) absences.push({ from: signBefore(t), to: t, kind: 'unknown', word: 'unknown' });
    absences.push({ from: t, to: back, kind: isKilled ? 'exited' : 'silent', word });
  }
  if (restarts && !absences.some(a => a.to === to)) absences.push({ from: signBefore(to), to, kind: 'unknown', word: 'unknown' });
  return absences;
}

/** Returns all absences of a member. If several overlap, an exit comes first. @param {Recording} recording @param {string} host @returns {Absence[]} */
export function absencesOf(recording, host) {
  const runs = runsOf(recording, host);
  /** @type {Absence[]} */
  const stalls = recording.facts.filter(f => f.host === host && f.kind === 'stood_still').map(f => {
    const paused = recording.sightings.some(s => s.host === host && s.role === 'launcher paused' && s.t > f.t - f.ms && s.t < f.t);
    return { from: f.t - f.ms, to: f.t, kind: 'stalled', word: paused ? 'paused' : 'stood still' };
  });
  const gaps = [...runs, null].flatMap((run, i) => absencesBetween(recording, host, runs[i - 1]?.to ?? -Infinity, run?.from ?? Infinity, !!run?.started));
  return [...stalls, ...gaps].filter(a => a.from < a.to).sort((a, b) => Number(b.kind === 'exited') - Number(a.kind === 'exited') || a.from - b.from);
}

/** The roles and absences of one member over time. */
export class Life {
  /** @param {Recording} recording @param {Reign[]} reigns @param {string} host */
  constructor(recording, reigns, host) {
    this.host = host;
    this.facts = recording.facts.filter(f => f.host === host);
    this.absences = absencesOf(recording, host);
    this.runs = runsOf(recording, host);
    this.reigns = reigns.filter(r => r.host === host);
  }

  /** @param {number} t */
  absenceAt(t) { return this.absences.find(a => a.from <= t && t < a.to); }

  /** Returns true if the member is known to have been absent at a time. @param {number} t */
  wasAway(t) { return this.absences.some(a => a.from <= t && t < a.to && a.kind !== 'unknown' && !a.suspected); }

  /** Returns true if nothing is known about the member for a while before an absence, which may therefore be older. @param {Absence} absence */
  isNoticedLate(absence) { return this.absences.some(a => a.kind === 'unknown' && a.from < absence.from - unobservedMs && a.to >= absence.from); }

  /** Returns true if the member's own records cover a time. @param {number} t */
  isRecorded(t) { return this.runs.some(run => run.from <= t && t <= run.to); }

  /** Returns the role and the term at a time, if the member was running. @param {number} t @returns {{role: string, term?: number}} */
  roleAt(t) {
    const own = this.facts.findLast(f => f.t <= t && !anticipating.includes(f.kind)), reign = this.reigns.findLast(r => r.t <= t);
    // A member that has been absent since the last evidence of its role can have any role now.
    const knownAt = Math.max(own?.t ?? -Infinity, reign?.t ?? -Infinity);
    if (!this.isRecorded(t) && this.absences.some(a => a.kind !== 'stalled' && a.from >= knownAt && a.to <= t)) return { role: 'unknown' };
    const hasJustWon = reign && own?.role === 'candidate' && own.term === reign.term && own.t <= reign.t; // its followers' records came first
    if (reign && !reign.won && (reign.term > (own?.term ?? 0) || hasJustWon)) return { role: 'primary', term: reign.term };
    if (own) return { role: own.kind === 'started' ? 'follower' : own.role, term: own.term };
    const next = this.facts[0]; // the ring has overwritten the earlier records
    return next?.kind === 'last_append' ? { role: next.peer ? 'follower' : 'primary', term: next.entryTerm } : { role: 'unknown' };
  }
}
