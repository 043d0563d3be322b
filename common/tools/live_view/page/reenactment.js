// Replays one migration at the pace of a lesson, if no page showed its collection then or if the map has hurried it.
import { rangeAt } from './ranges.js';
import { History, stepTimes } from './state.js';
/** @import { Collection, Key, News } from './state.js' */
/**
 * @typedef {{history: History, ends: number, chunksAt?: number}} Reenactment `chunksAt` is the time of its routing
 *   table if the migration was not recorded.
 */

const fullMs = stepTimes.reduce((sum, ms) => sum + ms);

/** Returns true if the history has no animation of an event's migration that a user could follow. @param {News} line */
export const needsReenactment = ({ migration, move }) =>
  !!migration && (!move || (!move.lasting && move.ends - move.begins < fullMs - 1));

/**
 * Returns a collection in which one range belongs to `shard`. It omits the figures that a migration changes.
 * @param {Collection} c @param {Key} min @param {Key} max @param {string} shard @returns {Collection}
 */
function withOwner(c, min, max, shard) {
  const starting = (/** @type {Key} */ key) => ({ ...c.ranges[rangeAt(c.ranges, key)], min: key });
  const ranges = [
    ...c.ranges.filter(r => r.min[0] < min[0]),
    { ...starting(min), shard },
    ...(max[1] === 'Max' ? [] : [starting(max), ...c.ranges.filter(r => r.min[0] > max[0])]),
  ];
  return { ...c, ranges, chunks: ranges.length, router: null, others: {}, totals: {}, sizes: {}, orphans: [] };
}

/**
 * Returns the first routing table that was recorded after a migration. Returns undefined if there is none, or if the
 * collection has been dropped or has a new shard key.
 * @param {History} history @param {string} ns @param {number} at
 */
function tableAfter(history, ns, at) {
  const later = history.maps.find(entry => entry.at >= at && entry.maps[ns]);
  if (!later || history.lines.values().some(n => n.ns === ns && n.replacesChunks && n.at > at && n.at < later.at))
    return undefined;
  return later;
}

/**
 * Returns a history with only the migration of an event, or undefined if no routing table is known on which to draw it.
 * @param {History} history @param {News} line @returns {Reenactment | undefined}
 */
export function reenact(history, { migration, move, at }) {
  if (!migration) return undefined;
  const { ns, min, max, from, to } = migration;
  const recorded = move && history.collection(move.commits ?? move.begins, ns);
  const later = recorded ? undefined : tableAfter(history, ns, at);
  const table = recorded ?? later?.maps[ns];
  if (!table) return undefined;
  const ends = at + fullMs;
  const commits = ends - stepTimes[5];
  const { members, routers, launched, surveyed } = history.moment(at);
  const replay = new History();
  replay.moments = [
    { at: 0, moment: { ...history.withoutStates(), ...(surveyed && { members, routers, launched, surveyed }) } },
  ];
  replay.maps = [
    { at: 0, maps: { [ns]: withOwner(table, min, max, from) } },
    { at: commits, maps: { [ns]: withOwner(table, min, max, to) } },
  ];
  replay.moves = [{ ...migration, begins: at, commits, ends, pace: 1 }];
  return { history: replay, ends, chunksAt: later?.at };
}
