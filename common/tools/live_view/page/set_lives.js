// Derives when each member was running and in which role, and when it was absent.
/** @import { Fact, Recording } from './set_records.js' */

/**
 * @typedef {{host: string, term: number, t: number, won?: Fact, writable?: Fact, established: boolean}} Reign
 *   The leadership of one term. It is established if its leader became writable, or may have without a surviving record.
 * @typedef {{from: number, to: number, kind: 'exited' | 'stalled' | 'silent' | 'unknown', word: string}} Absence
 *   `word` is the most exact description that the evidence supports.
 */

/** These records name the leader of their own term as their peer. */
const namesLeader = ['following', 'first_append', 'caught_up', 'connection_closed', 'connection_refused', 'transfer_received'];
/** These records precede the one that explains a new role, but already have that role. */
const anticipating = ['last_append', 'vote_received'];
const failedProbes = ['unreachable', 'unresponsive'];

/** @param {Fact} f */
export const leads = f => f.role === 'primary' || f.role === 'elected';
/** Returns true if a member has given up on a primary that it knew. @param {Fact} f */
export const isSuspicion = f => (f.kind === 'timeout' && ['silence', 'exit'].includes(f.reason)) || (f.kind === 'postponed' && f.reason === 'failover_time');

/** Returns the known leaderships by term. @param {Recording} recording @returns {Reign[]} */
export function reignsOf({ facts }) {
  /** @type {Map<number, Reign>} */
  const reigns = new Map();
  for (const f of facts) {
    const host = leads(f) ? f.host : namesLeader.includes(f.kind) || isSuspicion(f) ? f.peer : undefined;
    if (!host || (!leads(f) && f.kind !== 'following' && f.kind !== 'first_append' && [...reigns.keys()].some(term => term > f.term))) continue;
    /** @type {Reign} */
    const reign = reigns.get(f.term) ?? { host, term: f.term, t: f.t - (f.peer === host ? f.silenceMs ?? 0 : 0), established: false };
    reigns.set(f.term, reign);
    if (f.kind === 'won') Object.assign(reign, { host, t: f.t, won: f });
    if (f.kind === 'writable') reign.writable ??= f;
    reign.established ||= f.role === 'primary';
  }
  const all = [...reigns.values()].sort((a, b) => a.term - b.term);
  for (const reign of all) reign.established ||= !reign.won;
  return all;
}

/** Returns the times at which a member certainly ran, according to the other members. @param {Recording} recording @param {string} host */
function heardAt({ facts }, host) {
  return facts.filter(f => f.peer === host).flatMap(f => {
    if (f.silenceMs !== undefined) return [f.t - f.silenceMs];
    return ['following', 'first_append', 'append_acknowledged', 'vote_received'].includes(f.kind) ? [f.t] : [];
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
  const about = recording.facts.filter(f => f.peer === host && f.t > from && f.t < to), heard = heardAt(recording, host).filter(t => t > from && t < to);
  const seen = recording.sightings.filter(s => s.host === host && s.t > from && s.t < to), has = (/** @type {string} */ role) => seen.some(s => s.role === role);
  /** @type {Absence[]} */
  const absences = [];
  // The member may have come back without leaving records, so each suspicion lasts only until it is heard again.
  for (const f of about.filter(x => x.kind === 'connection_refused' || (isSuspicion(x) && x.reason !== 'exit'))) {
    const closed = about.findLast(x => x.kind === 'connection_closed' && x.host === f.host && x.t <= f.t), exited = f.kind === 'connection_refused';
    const noticed = exited ? Math.min(...about.filter(x => x.kind === 'connection_closed' && x.term === f.term && x.t > (closed ?? f).t - 200).map(x => x.t), f.t) : f.t;
    const lastSign = Math.max(from, ...heard.filter(t => t <= noticed)), back = Math.min(to, ...heard.filter(t => t > f.t + 1));
    if (!exited && absences.some(a => a.from <= f.t && f.t < a.to)) continue;
    if (exited && lastSign > -Infinity) absences.push({ from: lastSign, to: noticed, kind: 'unknown', word: 'unknown' });
    if (exited) absences.push({ from: noticed, to: back, kind: 'exited', word: has('launcher killed') ? 'killed' : 'exited' });
    else absences.push({ from: lastSign, to: back, kind: 'silent', word: has('launcher paused') ? 'paused' : has('launcher killed') ? 'killed' : 'silent' });
  }
  const lastSign = Math.max(from, ...heard), failure = seen.find(s => s.t > lastSign && failedProbes.includes(s.role));
  if (!absences.some(a => a.to === to) && (restarts || failure)) {
    const word = has('launcher killed') ? 'killed' : has('launcher paused') ? 'paused' : failure?.role === 'unresponsive' ? 'silent' : failure?.role;
    const since = failure?.t ?? to;
    absences.push({ from: lastSign, to: since, kind: 'unknown', word: 'unknown' });
    if (word) absences.push({ from: since, to, kind: word === 'killed' ? 'exited' : 'silent', word });
  }
  return absences;
}

/** Returns all absences of a member. If several overlap, an exit comes first. @param {Recording} recording @param {string} host @returns {Absence[]} */
export function absencesOf(recording, host) {
  const runs = runsOf(recording, host);
  /** @type {Absence[]} */
  const stalls = recording.facts.filter(f => f.host === host && f.kind === 'stood_still').map(f => {
    const paused = recording.sightings.some(s => s.host === host && s.role === 'launcher paused' && s.t > f.t - f.ms - 1000 && s.t < f.t);
    return { from: f.t - f.ms, to: f.t, kind: 'stalled', word: paused ? 'paused' : 'stalled' };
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

  /** Returns true if the member's own records cover a time. @param {number} t */
  isRecorded(t) { return this.runs.some(run => run.from <= t && t <= run.to); }

  /** Returns the role and the term at a time, if the member was running. @param {number} t @returns {{role: string, term?: number}} */
  roleAt(t) {
    const own = this.facts.findLast(f => f.t <= t && !anticipating.includes(f.kind)), reign = this.reigns.findLast(r => r.t <= t);
    if (reign && !reign.won && reign.term > (own?.term ?? 0)) return { role: 'primary', term: reign.term };
    if (own) return { role: own.kind === 'started' ? 'follower' : own.role, term: own.term };
    const next = this.facts[0]; // the ring has overwritten the earlier records
    return next?.kind === 'last_append' ? { role: next.peer ? 'follower' : 'primary', term: next.entryTerm } : { role: 'unknown' };
  }
}
