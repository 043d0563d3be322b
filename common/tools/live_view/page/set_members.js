// What the records show of one member over time, for the bands of its lane. A time that no record covers is unknown.
/** @import { Recording } from './set_records.js' */
/** @typedef {{from: number, to: number, kind: 'exited' | 'stalled' | 'silent', word: string}} Absence */

/** These records precede the one that explains a new role, but they already have that role. */
const anticipating = ['last_append', 'vote_received'];

/** The band for each state of the claim `away`. @type {Record<string, Pick<Absence, 'kind' | 'word'>>} */
const bands = {
  killed: { kind: 'exited', word: 'killed' },
  ended: { kind: 'exited', word: 'exited' },
  paused: { kind: 'stalled', word: 'paused' },
  unreachable: { kind: 'silent', word: 'no reply' },
  unresponsive: { kind: 'silent', word: 'no reply' },
};

/** @param {Recording} recording @param {string} host @returns {Absence[]} */
function claimedAbsences({ claims }, host) {
  const own = [...claims.values()].filter(c => c.step === 'lane' && c.values.host === host);
  const ends = new Map(own.map(c => [c.values.away, c.t]));
  return own
    .filter(c => c.kind === 'away')
    .map(c => ({ ...bands[c.values.state], from: c.t, to: ends.get(c.id) ?? Infinity }));
}

export class MemberHistory {
  /** @param {Recording} recording @param {string} host */
  constructor(recording, host) {
    const probe = recording.probes.get(host);
    this.facts = recording.facts.filter(f => f.host === host);
    /** The periods that the member's own records cover. */
    this.runs = [...recording.runs].flatMap(([id, run]) => {
      const own = this.facts.filter(f => f.run === id);
      const to = probe?.run && probe.run === run.probedAs ? Infinity : Math.max(run.seenAt, own.at(-1)?.t ?? -Infinity);
      return run.host === host ? { id, from: own[0]?.t ?? run.seenAt, to } : [];
    });
    const claimed = claimedAbsences(recording, host);
    const launched = claimed.filter(a => a.kind !== 'silent');
    const stalls = this.facts.filter(f => f.kind === 'stood_still');
    const noticed = [
      ...stalls.map(f => /** @type {const} */ ({ from: f.t - f.ms, to: f.t, kind: 'stalled', word: 'stood still' })),
      ...claimed.filter(a => a.kind === 'silent'),
    ];
    /** A kill or a pause has exact times, so it hides the silence that it has caused. @type {Absence[]} */
    this.absences = [...launched, ...noticed.filter(a => !launched.some(b => a.from < b.to && b.from < a.to))];
  }

  /** Returns true if the member's own records cover a time. @param {number} t */
  isRecorded(t) {
    return this.runs.some(run => run.from <= t && t <= run.to);
  }

  /** A member that has only missed the probes is not absent while its own records cover the time. @param {number} t */
  absenceAt(t) {
    return this.absences.find(a => a.from <= t && t < a.to && (a.kind !== 'silent' || !this.isRecorded(t)));
  }

  /** @param {number} t @returns {{role: string, term?: number}} */
  roleAt(t) {
    const own = this.facts.findLast(f => f.t <= t && !anticipating.includes(f.kind));
    if (!own || !this.isRecorded(t)) return { role: 'unknown' };
    return { role: own.kind === 'started' ? 'follower' : own.role, term: own.term };
  }

  /** Returns the first sign of its return from an absence that began at a time. @param {number} t */
  returnAfter(t) {
    const starts = this.facts.filter(f => f.kind === 'started').map(f => f.t);
    return Math.min(...[...starts, ...this.absences.map(a => a.to)].filter(time => time >= t - 1));
  }

  /** Returns the times at which its band can change. */
  changes() {
    const ends = this.runs.map(run => run.to + 1e-3);
    return [...this.facts.map(f => f.t), ...this.absences.flatMap(a => [a.from, a.to]), ...ends];
  }
}
