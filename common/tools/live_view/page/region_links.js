// Groups the daemons by region, and labels the links between the regions from the claims and the daemons' reports.
import { isAway } from './daemons.js';
import { daemonsOf, duration } from './words.js';
/** @import { Daemon, Daemons } from './daemons.js' */
/**
 * @typedef {{name: string, daemons: Daemon[], away: number, primaries: number}} Region
 * @typedef {{ends: [string, string], label: string, isBroken: boolean}} RegionLink
 */

/** Returns the regions in the order of their first members. @param {Daemons} state @returns {Region[]} */
export function regionsOf(state) {
  const all = daemonsOf(state).toSorted((a, b) => Number(!!a.router) - Number(!!b.router));
  return [...new Set(all.flatMap(d => d.region ?? []))].map(name => {
    const daemons = all.filter(d => d.region === name);
    const primaries = daemons.filter(d => d.role === 'primary').length;
    return { name, daemons, away: daemons.filter(d => isAway(d.role)).length, primaries };
  });
}

/** Returns both directions of each link that a claim calls cut or lost. @param {Daemons} state */
function brokenLinks({ claims }) {
  const pairs = claims
    .filter(c => ['cut', 'lost link', 'route'].includes(c.kind))
    .flatMap(({ values: { name, peer, peers = [peer] } }) => peers.map((/** @type {string} */ far) => [name, far]));
  return new Set(pairs.flatMap(([a, b]) => [`${a} ${b}`, `${b} ${a}`]));
}

/** Returns undefined if the daemon reports nothing. @param {Daemon} d @param {Daemon} peer */
function reportedDelay(d, peer) {
  if (isAway(d.role) || d.role === 'unknown') return undefined;
  return d.delayedLinks?.find(link => link.peer === peer.router || link.peer === peer.host)?.ms ?? 0;
}

/** Returns the pairs of regions whose links are slow or broken. @param {Daemons} state @param {Region[]} regions */
export function linksOf(state, regions) {
  const broken = brokenLinks(state);
  return regions.flatMap((near, i) =>
    regions.slice(i + 1).flatMap(far => {
      const pairs = near.daemons.flatMap(a => far.daemons.map(b => [a, b]));
      const cuts = pairs.filter(([a, b]) => broken.has(`${a.name} ${b.name}`)).length;
      const delays = pairs.flatMap(([a, b]) => reportedDelay(a, b) ?? reportedDelay(b, a) ?? []);
      const longest = Math.max(0, ...delays);
      const slow = longest ? [`${delays.every(ms => ms === longest) ? '' : 'up to '}${duration(longest)}`] : [];
      const label = cuts === pairs.length ? 'cut' : [...(cuts ? ['partly cut'] : []), ...slow].join(', ');
      return label ? /** @type {RegionLink} */ ({ ends: [near.name, far.name], label, isBroken: cuts > 0 }) : [];
    }),
  );
}
