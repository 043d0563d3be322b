// Finds the migrations that have made a request wait or its router stale.
import { stepsOf } from './news.js';
import { endOf } from './request_stories.js';
/** @import { RequestRecord } from './request_stories.js' */
/** @import { Event } from './state.js' */

/** A migration writes its row when it ends, and the row has the durations of its parts. @param {Event} row */
const startOf = row => row.time - stepsOf(row).reduce((sum, ms) => sum + ms, 0);
/** Returns 0 for a version that is missing. @param {string | undefined} version such as "3|1" */
const majorOf = version => parseInt(version ?? '') || 0;

/**
 * Returns the migrations from a shard that a router's table lacked. Each migration raises the collection's major
 * version by one, and the shard's version is that of the last one in which it took part.
 * @param {Event[]} done the collection's migrations before the rejection, oldest first
 * @param {string} shard @param {{sent?: string, wanted?: string}} versions
 */
function unknownTo(done, shard, { sent, wanted }) {
  const end = done.findLastIndex(({ details }) => details.from === shard || details.to === shard) + 1;
  const missed = majorOf(wanted) - majorOf(sent);
  // A shard that has given away its last chunk has no version.
  return done.slice(missed > 0 ? Math.max(0, end - missed) : 0, end).filter(row => row.details.from === shard);
}

/**
 * Returns the migrations that can have caused a request's trouble. There can be several only if the record names no
 * chunk, as for a query on a range of keys.
 * @param {RequestRecord} r @param {Event[]} rows `moveChunk.from` of config.changelog, oldest first
 */
export function migrationsOf(r, rows) {
  const own = rows.filter(row => row.ns === r.ns && startOf(row) <= endOf(r));
  // Other shards can migrate chunks of the collection at the same time.
  const holds = (/** @type {Event} */ { details }) => [details.from, details.to].includes(r.cause.set ?? details.from);
  if (['criticalSection', 'hold'].includes(r.cause?.for))
    return own.filter(row => row.time >= r.start && holds(row)).slice(0, 1);
  const rejected = r.steps.find(step => step.stale);
  if (!rejected) return [];
  const done = own.filter(row => row.details.note === 'success');
  const { chunk = NaN } = rejected.stale;
  const moved = done.findLast(row => row.chunk === chunk && row.details.from === rejected.set);
  if (moved) return [moved];
  const unknown = unknownTo(done, rejected.set, rejected.stale);
  const retries = r.steps.filter(step => step.for === 'reply' && step.start > rejected.start);
  const followed = unknown.filter(row => retries.some(step => step.set === row.details.to));
  if (followed.length) return followed;
  // If the key has not moved, the first of the migrations has made the router stale.
  return retries.some(step => step.set === rejected.set) ? unknown.slice(0, 1) : unknown;
}
