// What the records show of one member over time, for the bands of its lane. A time that no record covers is unknown.
import { isFailure } from './set_records.js';
/** @import { Change, Recording } from './set_records.js' */
/** @typedef {{from: number, to: number, kind: 'exited' | 'stalled' | 'silent', word: string}} Absence */

/** These records precede the one that explains a new role, but they already have that role. */
const anticipating = ['last_append', 'vote_received'];

/** @type {Record<string, Pick<Absence, 'kind' | 'word'> | undefined>} */
const launcherStates = {
  killed: { kind: 'exited', word: 'killed' },
  ended: { kind: 'exited', word: 'exited' },
  paused: { kind: 'stalled', word: 'paused' },
};

/** Returns a member's states with their ends. @param {Iterable<Change>} changes @param {string} host */
function periodsOf(changes, host) {
  const own = [...changes].filter(change => change.host === host).sort((a, b) => a.t - b.t);
  return own.map(({ t, state }, i) => ({ state, from: t, to: own[i + 1]?.t ?? Infinity }));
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
    const launched = periodsOf(recording.archive.processes.values(), host).flatMap(({ state, from, to }) =>
      launcherStates[state] ? { ...launcherStates[state], from, to } : [],
    );
    const stalls = this.facts.filter(f => f.kind === 'stood_still');
    const silences = periodsOf(recording.probeChanges, host).filter(({ state }) => isFailure(state));
    const noticed = [
      ...stalls.map(f => /** @type {const} */ ({ from: f.t - f.ms, to: f.t, kind: 'stalled', word: 'stood still' })),
      ...silences.map(({ from, to }) => /** @type {const} */ ({ from, to, kind: 'silent', word: 'no reply' })),
    ];
    /** The launcher's records have exact times, so they replace the others. @type {Absence[]} */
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
