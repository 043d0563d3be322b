// The description of a picture, without positions, and the helpers that the stories share.
/** @import { Logs } from './set_logs.js' */

/**
 * @typedef {{id: string, name: string, note?: string, region?: string}} Lane The id of a member's lane is its host. Only the other lanes have a `note`.
 * @typedef {'line' | 'primary' | 'secondary' | 'candidate' | 'timer' | 'idle timer' | 'wait' | 'exited' | 'stalled' | 'silent' | 'unknown'} BandKind
 * @typedef {{type: 'band', step: number, t: number, lane: string, kind: BandKind, labels: string[], roomy?: boolean, labelled?: boolean, fires?: boolean}} Band
 *   It lasts until the next band of its lane. A `roomy` band widens its column for its label, and a `labelled` one for its shortest label.
 * @typedef {{from: string, to: string, lost?: boolean}} Leg
 * @typedef {{type: 'arrow', step: number, t: number, legs: Leg[], labels: string[], bad?: boolean, answers?: Arrow}} Arrow
 *   Messages of one kind, which share a label. An arrow without legs is a remark.
 * @typedef {Band | Arrow} Mark The `labels` are alternatives from the longest to the shortest. A label may have two lines.
 * @typedef {{word: string, symbol: 'primary' | 'member' | 'exited' | 'silent' | 'unknown', bad?: boolean}} Status
 * @typedef {[title: string, text: string]} Passage
 * @typedef {{name: string, ms?: number, time?: string, bad?: boolean, after?: string, says: Passage, statuses: Record<string, Status>, logs: Logs | null, note?: Passage}} Step
 *   `ms` is its share of the bar, and `time` the text for it. `after` describes a pause before the step. `note` explains the logs.
 * @typedef {{lanes: Lane[], steps: Step[], marks: Mark[]}} Scene
 * @typedef {Scene & {id: string, t: number, end: number, mark: string, minor: boolean, headline: Passage, results: Passage[], afterMs?: number, cause?: string}} Story
 *   `mark` names it on the timeline. The page does not open a `minor` story by itself.
 */

/** Formats a duration. @param {number} ms */
export function span(ms) {
  if (ms < 1) return ms < 0.05 ? '0 ms' : `${ms.toFixed(1)} ms`;
  return ms < 2000 ? `${Math.round(ms).toLocaleString('en')} ms` : ms < 100000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 60000)} min`;
}

/** Formats the time between the records of two processes. @param {number} ms @param {number} error */
export const roughSpan = (ms, error) => (error > ms / 10 ? 'about ' : '') + span(ms);

/** @param {number} from @param {number} to */
export const entriesText = (from, to) => (from === to ? `entry ${from}` : `entries ${from}–${to}`);

/** Collects the marks of a scene, and assigns each to the step of its time. */
export class Marks {
  /** @param {number[]} starts of the steps, ascending */
  constructor(starts) {
    this.starts = starts;
    /** @type {Mark[]} */
    this.all = [];
  }

  /** @param {number} t */
  stepAt(t) { return Math.max(0, this.starts.findLastIndex(start => start <= t)); }

  /** @param {number} t @param {string} lane @param {BandKind} kind @param {string[]} [labels] @param {Partial<Band>} [more] */
  band(t, lane, kind, labels = [], more = {}) { this.all.push({ type: 'band', step: this.stepAt(t), t, lane, kind, labels, ...more }); }

  /** A reply is never placed before its request, whatever the clocks say. @param {number} time @param {Leg[]} legs @param {string[]} [labels] @param {Partial<Arrow>} [more] */
  arrow(time, legs, labels = [], more = {}) {
    const t = Math.max(time, (more.answers?.t ?? -Infinity) + 1e-6);
    /** @type {Arrow} */
    const arrow = { type: 'arrow', step: Math.max(this.stepAt(t), more.answers?.step ?? 0), t, legs, labels, ...more };
    this.all.push(arrow);
    return arrow;
  }

  /** Draws a request of a demonstration and its reply. @param {import('./set_records.js').ClientRequest} r @param {Partial<Arrow>} [more] for the reply */
  request(r, more = {}) {
    const writes = r.what === 'write', concern = r.w === 1 ? 'w: 1' : 'majority';
    const sent = this.arrow(r.t, [{ from: 'client', to: r.member }], writes ? [`set stock: ${r.value}\n${concern}`, `set ${r.value}\n${concern}`] : [`${r.what}\nread`, r.what === 'local' ? 'local\nread' : 'maj.\nread']);
    const reply = r.error ? ['error'] : writes ? ['ok'] : [`stock: ${r.value}`, `${r.value}`];
    return this.arrow(r.t + r.ms, [{ from: r.member, to: 'client' }], reply, { answers: sent, step: sent.step, bad: !!r.error, ...more });
  }

  sorted() { return this.all.toSorted((a, b) => a.step - b.step || (a.t === b.t ? 0 : a.t - b.t)); }
}
