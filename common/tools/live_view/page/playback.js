// The time that the chunk map shows. The address selects it with `event` or `at`, and `speed` is 1 unless it says
// otherwise.
import { amend, chosen, navigate } from './address.js';
import { needsReenactment, reenact } from './reenactment.js';
import { connection, serverTime } from './stream.js';
import { clockText } from './words.js';
/** @import { Reenactment } from './reenactment.js' */
/** @import { History, News } from './state.js' */

/** The picture is a little behind, so that no event comes late. */
export const behindMs = 300;
/** A replay begins this long before its event. A migration that was held begins `heldMs` before its commit. */
const leadMs = 500;
const heldMs = 3000;
/** A replay skips no more than this if the page has not drawn for a while, as in a hidden tab. */
const longestFrameMs = 1000;

/** Returns the time at which the replay of an event begins. @param {News} line */
function startOf(line) {
  const { at, move, map } = line;
  if (needsReenactment(line)) return at - leadMs;
  if (move?.lasting) return Math.max(move.begins, (move.commits ?? at) - heldMs);
  return (move?.begins ?? Math.max(at, map?.at ?? 0)) - leadMs;
}

/** Returns the time that the replay had reached if the page has just been reloaded, and otherwise undefined. */
function timeBeforeReload() {
  const [load] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'));
  const left = JSON.parse(sessionStorage.getItem('replay') ?? 'null');
  return load?.type === 'reload' && left?.address === location.hash ? Number(left.at) : undefined;
}

export class Playback {
  live = true;
  speed = 1;
  at = 0;
  /** The latest time that can be shown. */
  present = 0;
  /** The event that is being replayed. @type {News | undefined} */
  event;
  /** It replaces the history if that cannot show the event's migration. @type {Reenactment | undefined} */
  reenactment;
  /** @type {number | undefined} */
  #lastFrame;
  #reenacts = false;
  #resumesAt = timeBeforeReload();
  /** The choices that are in effect. */
  #applied = '';

  /** @param {History} history */
  constructor(history) {
    this.history = history;
    // A browser limits the changes of the address, so it cannot follow a running replay.
    addEventListener('pagehide', () => {
      const at = this.#resumesAt ?? (this.live ? undefined : this.at);
      sessionStorage.setItem('replay', JSON.stringify(at === undefined ? null : { address: location.hash, at }));
    });
  }

  /** Moves the time on, or jumps to the time in the address if that has changed. @param {number} now of the frame */
  advance(now) {
    this.present = serverTime() - behindMs;
    const awaitsTable = this.#reenacts && !this.reenactment;
    if (!this.live && !awaitsTable) this.at += Math.min(now - (this.#lastFrame ?? now), longestFrameMs) * this.speed;
    this.#lastFrame = now;
    this.readAddress();
    if (!this.live) this.at = this.#resumesAt ?? this.at;
    this.#resumesAt = undefined;
    if (this.event && this.#reenacts) this.reenactment ??= reenact(this.history, this.event);
    if (this.reenactment) this.at = Math.min(this.at, this.reenactment.ends);
    else if (!this.live) this.at = Math.min(this.at, this.present);
    else if (!connection.lostSince) this.at = this.present;
  }

  readAddress() {
    this.event = connection.backlog ? undefined : this.history.lines.get(chosen('event') ?? '');
    const at = Number(chosen('at')) || (this.event && startOf(this.event));
    const choices = JSON.stringify([this.event?.id, chosen('at'), chosen('speed')]);
    if (choices === this.#applied) return;
    this.#applied = choices;
    this.reenactment = undefined;
    this.#reenacts = !!this.event && needsReenactment(this.event);
    this.live = !at;
    this.at = at ?? this.at;
    this.speed = at && chosen('speed') ? Math.max(0, Math.min(1, Number(chosen('speed')) || 0)) : 1;
  }

  /** @param {News} line @param {string} ns the collection on which it is shown */
  replay(line, ns) {
    this.#applied = '';
    navigate({ ns: ns || null, event: line.id, at: null, speed: null, overview: null });
  }

  /** Continues from a time at another speed. @param {number} speed */
  play(speed, at = this.at) {
    (this.live ? navigate : amend)({ at: Math.round(at), speed: speed === 1 ? null : speed });
  }

  /** Shows a moment that belongs to no event. @param {number} at @param {number} speed */
  seek(at, speed) {
    this.play(speed, Math.min(at, this.present));
    amend({ event: null });
  }

  goLive() {
    navigate({ event: null, at: null, speed: null });
  }

  /** Says why the controls are disabled, or why a link shows the present. @param {boolean} loaded */
  remark(loaded) {
    if (this.live)
      return chosen('event') && loaded ? 'The linked event is no longer recorded, so the page shows the present.' : '';
    const { reenactment, event } = this;
    const subject = reenactment?.chunksAt
      ? `The migration was not recorded, so it is drawn on the chunks of ${clockText(reenactment.chunksAt)}.`
      : `The page shows ${reenactment && event ? `only the migration of ${clockText(event.at)}` : clockText(this.at)}.`;
    return `${subject} Click “Back to live” to use the controls.`;
  }
}
