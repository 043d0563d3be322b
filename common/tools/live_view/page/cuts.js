// The cut links between daemons.
import { daemonsOf, listText } from './words.js';
/** @import { Daemon, Moment } from './state.js' */

/** Collects the cuts that the launcher or either end of a link reports. @param {Moment} moment @returns {Moment} */
export function withCuts(moment) {
  const all = daemonsOf(moment), names = new Map(all.map(d => [d.router ?? d.host, d.name]));
  /** @type {Moment['cuts']} */
  const cuts = new Map();
  /** @param {string} from @param {string} to */
  const add = (from, to) => cuts.set(from, [...new Set(cuts.get(from)).add(to)].sort());
  for (const d of all) {
    for (const peer of moment.daemons[d.host]?.cutFrom ?? d.cutFrom?.flatMap(id => names.get(id) ?? []) ?? []) {
      add(d.name, peer);
      add(peer, d.name);
    }
  }
  return { ...moment, cuts };
}

/**
 * Returns the cuts that `except` does not have, as a daemon's name and the list of its peers. Each link appears once.
 * @param {Moment['cuts']} cuts @param {Moment['cuts']} [except] @returns {[name: string, peers: string][]}
 */
export function cutsOf(cuts, except) {
  const all = [...cuts].map(([name, peers]) => ({ name, peers: peers.filter(peer => !except?.get(name)?.includes(peer)) }));
  /** @type {Map<string, string>} */
  const listed = new Map();
  for (const { name, peers } of all.sort((a, b) => b.peers.length - a.peers.length)) {
    const remaining = peers.filter(peer => !listed.has(peer));
    if (remaining.length) listed.set(name, listText(remaining));
  }
  return [...listed];
}

/** Returns the names of the daemons from which a daemon is cut. @param {Moment} moment @param {Daemon} d */
export const cutFrom = (moment, d) => moment.cuts.get(d.name) ?? [];
