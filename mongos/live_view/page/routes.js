// The annotations of a demonstration's query: what the router sent, and what each shard replied.
import { overlaps, rangeAt, spanOf } from './ranges.js';
import { count, duration, many, rangeText, shardsOf } from './words.js';
/** @import { Card, Lesson, Part, Span } from './lessons.js' */
/** @import { Collection, Event, Moment, Request } from './state.js' */
/** @typedef {{shard: string, sent?: string, wanted?: string, documents?: number, rows?: [id: string, value: string][]}} Reply */

/** @param {Request} ask */
export const callText = ask => `${ask.op}(${ask.text.replaceAll('{ ', '{').replaceAll(' }', '}')})`;
/** @param {Collection} c @param {number[]} chunks in ascending order @returns {Span} */
const spanOfAll = (c, chunks) => [c.ranges[chunks[0]].min, spanOf(c, chunks[chunks.length - 1])[1]];
/** @param {Reply} reply @returns {Part} */
const returned = reply => [`returned ${many(reply.documents ?? 0, 'document')}`];

/** @param {Reply} reply @param {Event | undefined} merged @returns {Part[]} */
function sortedRows({ rows = [] }, merged) {
  const isKept = (/** @type {string} */ id) => merged?.rows?.some((/** @type {string[]} */ row) => row[0] === id);
  /** @type {Part[]} */
  const chips = rows.map(([id, value]) => [value, !merged ? 'chip' : isKept(id) ? 'kept' : 'dropped']);
  return [[`returned its top ${rows.length} by`], ['total:', 'code'], ...chips];
}

/** @param {Reply[]} replies @param {Event} merged @returns {Part[]} */
function mergedRows(replies, merged) {
  const all = replies.reduce((sum, reply) => sum + (reply.documents ?? 0), 0);
  const sourceOf = (/** @type {string} */ id) => replies.find(reply => reply.rows?.some(row => row[0] === id))?.shard;
  /** @type {Part[]} */
  const chips = merged.rows.map((/** @type {string[]} */ [id, value]) => [`${value} from ${sourceOf(id)}`, 'kept']);
  return [[`The router kept ${chips.length} of ${count(all)}:`], ...chips];
}

/** @param {Request} ask @param {Reply[]} replies @param {number} step of `askTimes` @param {Moment} moment @param {Collection} c @returns {Lesson} */
function plainRoute(ask, replies, step, moment, c) {
  const shards = shardsOf(moment), idle = shards.filter(shard => !replies.some(reply => reply.shard === shard));
  const merged = ask.demo === 'all' ? moment.run?.evidence.merged : undefined, done = step > 1 && merged?.rows ? merged : undefined;
  const used = c.ranges.flatMap((r, i) => (overlaps(ask, r, c.ranges[i + 1]) ? i : [])), focus = ask.from && used.length ? spanOfAll(c, used) : undefined;
  /** @type {Part[]} */
  const call = [[callText(ask) + (merged?.options ?? ''), 'code']], reach = `on ${replies.length} of ${many(shards.length, 'shard')}`;
  /** @type {Part[][]} */
  const lines = ask.from ? [call, [['The shard key limits the read to'], [`${used.length} of ${many(c.ranges.length, 'chunk')}`, 'strong'], [reach]]]
    : [[...call, ['No shard key in filter', 'strong']]];
  /** @type {Card[]} */
  const cards = [{ beside: focus, lines: done ? [...lines, mergedRows(replies, done)] : lines }];
  for (const reply of step ? replies : []) {
    const on = reply.shard, own = used.filter(i => c.ranges[i].shard === on), owned = c.ranges.filter(r => r.shard === on).length;
    if (reply.rows) cards.push({ on, lines: [sortedRows(reply, done)] });
    else cards.push({ on, beside: focus && own.length ? spanOfAll(c, own) : focus, lines: [[[`read ${own.length} of ${many(owned, 'chunk')}`, 'strong']], [returned(reply)]] });
  }
  for (const shard of idle) cards.push({ on: shard, tone: 'quiet', lines: [[['was not asked']]] });
  return { cards, focus, lookup: focus };
}

/** @param {Request} ask @param {Reply[]} replies @param {number} step of `staleTimes` @param {Collection} c @returns {Lesson} */
function staleRoute(ask, replies, step, c) {
  const [rejection] = replies, retry = replies.findLast(reply => reply.documents !== undefined), key = ask.from ?? c.ranges[0].min;
  const i = rangeAt(c.ranges, key), beside = spanOf(c, i), table = ask.table, old = table?.ranges?.[rangeAt(table.ranges, key)];
  /** @type {Part[][]} */
  const call = [[[callText(ask), 'code']]];
  if (step > 3 && retry) call[0].push([`no error, ${duration(ask.us / 1000)}`]);
  if (old) call.push([['Outdated row of the router:'], [`${rangeText(...beside)} on ${old.shard}`, step > 2 ? 'old' : 'bad'], [`chunk version ${old.major}|${old.minor}`]]);
  /** @type {(NonNullable<Lesson['steps']>[number] & {title: string, text: string})[]} */
  const steps = [];
  const versions = `The router sent shard version ${rejection.sent}${rejection.wanted ? `, but ${rejection.shard} has ${rejection.wanted}` : ''}.`;
  if (step > 0) steps.push({ on: rejection.shard, tone: 'orange', title: `${rejection.shard}: StaleConfig`, text: versions });
  const refreshed = `Collection version ${table ? `${table.version.join('|')} → ` : ''}${c.version.join('|')}, from the config servers`;
  if (step > 2) steps.push({ on: 'config', title: 'Router refreshed', text: refreshed });
  if (step > 3 && retry) steps.push({ on: retry.shard, title: `Retried on ${retry.shard}`, text: `With shard version ${retry.sent}, it ${returned(retry)[0]}.` });
  /** @type {Part[][]} */
  const lines = steps.flatMap(({ tone, title, text }, n) => [[[String(n + 1), tone ? 'step failed' : 'step'], [title, 'strong']], [[text]]]);
  /** @type {Card[]} */
  const cards = [{ beside, lines: call }];
  if (lines.length) cards.push({ tall: true, beside, lines: [...lines, [['A shard or a collection has the highest version (v) of its chunks.', 'aside']]] });
  return { cards, steps, focus: beside, refreshed: step > 2 ? { span: beside, old, now: c.ranges[i] } : undefined };
}

/** Returns null unless the router has described the replies. @param {Request} ask @param {number} step @param {Moment} moment @param {Collection} c */
export function routeLesson(ask, step, moment, c) {
  const { replies } = ask;
  if (!replies || ask.error) return null;
  return ask.legs[0][3] === 'stale' ? staleRoute(ask, replies, step, c) : plainRoute(ask, replies.filter(reply => reply.documents !== undefined), step, moment, c);
}
