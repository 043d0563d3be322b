// The bar "Now", which every page has above whatever describes the past. It lists the claims that hold, with their
// repairs.
import { act, guard } from './actions.js';
import { joined, stated } from './claims.js';
import { daemonsAfter, noDaemons, targetOf } from './daemons.js';
import { $, button, element, renew, say } from './dom.js';
import { drawRegions } from './regions.js';
import { groupRepairsOf, repairsOf } from './repairs.js';
import { connection } from './stream.js';
/** @import { Claim } from './claims.js' */
/** @import { Daemons } from './daemons.js' */
/** @import { Repair } from './repairs.js' */
/** @import { Event } from './state.js' */

/** A large outage has many claims and repairs, so the bar lists only this many of each. */
const mostItems = 6;

/** @param {Daemons} state */
function textOf({ claims: all, summary, surveyed }) {
  const claims = stated(all);
  if (connection.lostSince) return 'The state is unknown, because the page has lost its connection.';
  const omitted = claims.length > mostItems && `${claims.length - mostItems} more are not listed.`;
  const text = joined(...claims.slice(0, mostItems).map(c => c.text), omitted, summary);
  return surveyed ? text || 'The members are being checked again after a change.' : 'The state is not known yet.';
}

/**
 * Returns a button, or the label with the commands.
 * @param {Repair} repair @param {() => void} run @param {string} text
 */
export function repairElement({ daemon, label, action, commands }, run, text = `${label} ${daemon.name}`) {
  if (action) return button(text, run, '', guard.replaying);
  const span = element('span', `${text}: `);
  span.append(...commands.flatMap((line, i) => [i ? ' or ' : '', element('code', line)]));
  return span;
}

export class StatusBar {
  /** The present daemons and claims. */
  state = noDaemons;
  #mode = '';

  constructor() {
    setInterval(() => this.draw(), 250); // A lost connection has no event.
  }

  /** It must receive every event. @param {Event} e */
  add(e) {
    this.state = daemonsAfter(this.state, e);
    if (e.type === 'problems') this.#mode = e.mode ? `${e.mode} mode` : '';
  }

  draw() {
    const { state } = this;
    if (connection.backlog && !connection.lostSince) return;
    const claims = connection.lostSince ? [] : state.claims;
    const groupRepairs = groupRepairsOf(state, claims);
    const unrepaired = claims.filter(c => !c.folded || !groupRepairs.some(r => r.covers(c)));
    const repairs = repairsOf(state, unrepaired).slice(0, mostItems);
    // The repairs of its members replace the commands of an outage.
    const commandsOf = (/** @type {Claim} */ c) =>
      c.kind === 'outage' && repairs.length + groupRepairs.length ? [] : (c.commands ?? []);
    const remedies = claims.filter(c => c.remedy || c.commands).map(c => [c.remedy ?? '', ...commandsOf(c)]);
    $('now').classList.toggle('bad', !!connection.lostSince || claims.length > 0);
    renew($('state'), textOf(state), () => [element('b', 'Now'), ' ', textOf(state)]);
    say($('mode'), this.#mode);
    drawRegions(connection.lostSince ? noDaemons : state);
    const labels = [...groupRepairs.map(r => r.label), ...repairs.map(r => [r.label, r.daemon.name, r.commands])];
    renew($('repairs'), [remedies, guard.replaying, labels], () => [
      ...remedies.flatMap(([remedy, ...commands]) => [
        remedy && element('span', remedy),
        ...commands.map(line => element('code', line)),
      ]),
      ...groupRepairs.map(r => button(r.label, () => act(r.request), '', guard.replaying)),
      ...repairs.map(r => repairElement(r, () => act({ do: r.action, member: targetOf(state, r.daemon) }))),
    ]);
  }
}
