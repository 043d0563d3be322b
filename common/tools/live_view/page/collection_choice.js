// Selects the collection that the chunk map shows. Until the user selects one, the map follows the cluster's activity.
import { isOwnDemo } from './actions.js';
import { amend, chosen, navigate } from './address.js';
import { isOfUser, migratingElsewhere } from './state.js';
import { connection } from './stream.js';
/** @import { Event, History } from './state.js' */

/** @param {string} ns */
const isOfDemo = ns => ns.startsWith('live_view.');

export class CollectionChoice {
  /** The user's collection, while a demonstration shows another one. */
  replaced = '';
  #isAutomatic = !chosen('ns');
  #hasSeenTraffic = false;
  /** The time of each collection's last change or sampled request. @type {Map<string, number>} */
  #activity = new Map();
  /** @type {string[]} */
  #names = [];

  /** @param {History} history */
  constructor(history) {
    this.history = history;
  }

  get ns() {
    return chosen('ns') ?? '';
  }

  /** Shows a collection at the user's request. @param {string} ns */
  select(ns) {
    this.#isAutomatic = false;
    if (ns === this.ns) return;
    if (!isOfDemo(ns) || !isOfUser(this.ns)) this.replaced = '';
    else if (!isOfDemo(this.ns)) this.replaced = this.ns;
    navigate({ ns, event: null, chunk: null });
  }

  /** Returns the collection that was used last. Without any use, the user's own collections come first. */
  #latest() {
    const rank = (/** @type {string} */ ns) => this.#activity.get(ns) ?? Number(!isOfDemo(ns));
    return this.#names.filter(isOfUser).toSorted((a, b) => rank(b) - rank(a))[0];
  }

  /** Returns one of the user's collections that an event shows to be busy. @param {Event} e */
  #busy(e) {
    const moment = this.history.moment(Infinity);
    const isOwn = (/** @type {string} */ ns) => this.#names.includes(ns) && isOfUser(ns) && !isOfDemo(ns);
    if (e.type === 'change') return [migratingElsewhere(moment, this.ns, e.at) ?? ''].find(isOwn);
    if (e.type !== 'request' || this.#hasSeenTraffic || !isOwn(e.ns)) return undefined;
    this.#hasSeenTraffic = true;
    return e.ns;
  }

  /** It must receive every event, after the history has. @param {Event} e */
  add(e) {
    if (e.type === 'change' || e.type === 'request')
      this.#activity.set(e.ns, Math.max(e.time ?? e.at, this.#activity.get(e.ns) ?? 0));
    const wasListed = this.#names.includes(this.ns);
    this.#names = this.history.moment(Infinity).collections ?? [];
    // The last event of the backlog makes the first choice, so that the first frame has it.
    if (connection.backlog > 1 || chosen('event')) return;
    // The user may have clicked "Slow" to follow the demonstration, before it has named its collection.
    if (e.type === 'show' && isOwnDemo(e)) this.select(e.ns);
    // A new collection can be shown before it is listed, which does not mean that it was dropped.
    if (e.type === 'show' || chosen('at')) return;
    const wasDropped = wasListed && !this.#names.includes(this.ns);
    if (wasDropped || !this.ns) this.#isAutomatic = true;
    const next = wasDropped || !this.ns ? (this.#latest() ?? '') : this.#isAutomatic && this.#busy(e);
    if (typeof next === 'string' && next !== this.ns) amend({ ns: next || null, chunk: null });
  }
}
