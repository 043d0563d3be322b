// The annotations of a demonstration's query: what the router sent, and what each shard replied.
import { overlaps, rangeAt } from './state.js';
import { count, duration, many, rangeText, shardsOf } from './words.js';
/** @import { Card, Lesson, Part, Span } from './lessons.js' */
/** @import { Collection, Event, Moment, Request } from './state.js' */
/** @typedef {{shard: string, sent?: string, wanted?: string, documents?: number, rows?: [id: string, value: string][]}} Reply */

/** @param {Request} ask */
export const callText = ask => `${ask.op}(${ask.text.replaceAll('{ ', '{').replaceAll(' }', '}')})`;
/** @param {Collection} c @param {number} i @returns {Span} */
export const spanOf = (c, i) => [c.ranges[i].min, c.ranges[i + 1]?.min ?? null];
/** @param {Reply} reply @returns {Part} */
const returned = reply => [`returned ${many(reply.documents ?? 0, 'document')}`];

/** @param {Reply} reply @param {Event | undefined} merged @returns {Part[]} */
function sortedRows({ shard, rows = [] }, merged) {
  const isKept = (/** @type {string} */ id) => merged?.rows?.some((/** @type {string[]} */ row) => row[0] === id);
  /** @type {Part[]} */
  const chips = rows.map(([id, value]) => [value, !merged ? 'chip' : isKept(id) ? 'kept' : 'dropped']);
  return [[shard, 'strong'], [`returned its top ${rows.length}:`], ...chips];
}

/** @param {Reply[]} replies @param {Event} merged @returns {Part[]} */
function mergedRows(replies, merged) {
  const all = replies.reduce((sum, reply) => sum + (reply.documents ?? 0), 0);
  const sourceOf = (/** @type {string} */ id) => replies.find(reply => reply.rows?.some(row => row[0] === id))?.shard;
  /** @type {Part[]} */
  const chips = merged.rows.map((/** @type {string[]} */ [id, value]) => [`${value} from ${sourceOf(id)}`, 'kept']);
  return [[`The router merged ${count(all)} and kept ${chips.length}:`], ...chips];
}

/** @param {Request} ask @param {Reply[]} replies @param {number} step of `askTimes` @param {Moment} moment @param {Collection} c @returns {Lesson} */
function plainRoute(ask, replies, step, moment, c) {
  const shards = shardsOf(moment), idle = shards.filter(shard => !replies.some(reply => reply.shard === shard));
  const merged = ask.demo === 'all' ? moment.run?.evidence.merged : undefined, done = step > 1 && merged?.rows ? merged : undefined;
  /** @type {Span | undefined} */
  const beside = ask.from ? (ask.from[0] === ask.to?.[0] ? spanOf(c, rangeAt(c.ranges, ask.from)) : [ask.from, ask.to]) : undefined;
  const used = c.ranges.map((_, i) => spanOf(c, i)).filter((_, i) => overlaps(ask, c.ranges[i], c.ranges[i + 1]));
  /** @type {Part[]} */
  const call = [[callText(ask) + (merged?.options ?? ''), 'code']], reach = `${replies.length} of ${many(shards.length, 'shard')}`;
  /** @type {Part[][]} */
  const lines = ask.from ? [call, [[`The shard key selects ${used.length} of ${many(c.ranges.length, 'chunk')}:`], [reach, 'strong']]] : [[...call, [`No shard key: ${reach}`, 'strong']]];
  /** @type {Card[]} */
  const cards = [{ beside, lines: done ? [...lines, mergedRows(replies, done)] : lines }];
  for (const reply of step ? replies : [])
    cards.push({ on: reply.shard, beside, lines: [reply.rows ? sortedRows(reply, done) : [[reply.shard, 'strong'], returned(reply)]] });
  for (const shard of idle) cards.push({ on: shard, beside, tone: 'quiet', lines: [[[`${shard} was not asked`]]] });
  return { cards, idle, lookup: beside && used.length ? [used[0][0], used[used.length - 1][1]] : undefined };
}

/** @param {Request} ask @param {Reply[]} replies @param {number} step of `staleTimes` @param {Collection} c @returns {Lesson} */
function staleRoute(ask, replies, step, c) {
  const [rejection] = replies, retry = replies.findLast(reply => reply.documents !== undefined), key = ask.from ?? c.ranges[0].min;
  const i = rangeAt(c.ranges, key), beside = spanOf(c, i), table = ask.table, old = table?.ranges?.[rangeAt(table.ranges, key)];
  /** @type {Part[][]} */
  const call = [[[callText(ask), 'code']]];
  if (step > 3 && retry) call[0].push([`no error, ${duration(ask.us / 1000)}`]);
  if (old) call.push([['Outdated row of the router:'], [`${rangeText(...beside)} on ${old.shard}`, step > 2 ? 'old' : 'bad']]);
  /** @type {Card[]} */
  const cards = [{ beside, lines: call }];
  const versions = `sent shard version ${rejection.sent}${rejection.wanted ? `, ${rejection.shard} has ${rejection.wanted}` : ''}`;
  if (step > 0) cards.push({ on: rejection.shard, beside, tone: 'orange', lines: [[['1', 'step'], ['Rejected: StaleConfig', 'strong']], [[versions]]] });
  if (step < 3) return { cards };
  const refreshed = `${table ? `${table.version.join('|')} → ` : ''}${c.version.join('|')}`;
  cards.push({ on: 'config', beside, lines: [[['2', 'step'], ['Table refreshed', 'strong'], [refreshed]]] });
  if (step > 3 && retry) cards.push({ on: retry.shard, beside, lines: [[['3', 'step'], [`Retried with version ${retry.sent}`, 'strong']], [[retry.shard], returned(retry)]] });
  return { cards, refreshed: { span: beside, old, now: c.ranges[i] } };
}

/** Returns null unless the router has described the replies. @param {Request} ask @param {number} step @param {Moment} moment @param {Collection} c */
export function routeLesson(ask, step, moment, c) {
  const { replies } = ask;
  if (!replies || ask.error) return null;
  return ask.legs[0][3] === 'stale' ? staleRoute(ask, replies, step, c) : plainRoute(ask, replies.filter(reply => reply.documents !== undefined), step, moment, c);
}
