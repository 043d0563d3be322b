// The annotations of a demonstration's query: what the router sent, and what each shard replied.
import { overlaps, rangeAt, spanOf } from './ranges.js';
import { count, listText, many, rangeText, shardsOf } from './words.js';
/** @import { Lesson, Part, Span, Step } from './lessons.js' */
/** @import { Collection, Event, Moment, Request } from './state.js' */
/** @typedef {{shard: string, sent?: string, wanted?: string, documents?: number, rows?: [id: string, value: string][]}} Reply */

/** @param {Request} ask */
export const callText = ask => `${ask.op}(${ask.text.replaceAll('{ ', '{').replaceAll(' }', '}')})`;
/** @param {Collection} c @param {number[]} chunks in ascending order @returns {Span} */
const spanOfAll = (c, chunks) => [c.ranges[chunks[0]].min, spanOf(c, chunks[chunks.length - 1])[1]];
/** @param {Reply} reply */
const returned = reply => `returned ${many(reply.documents ?? 0, 'document')}`;

/** @param {Reply} reply @param {Event | undefined} merged @returns {Part[]} */
function sortedRows({ shard, rows = [] }, merged) {
  const isKept = (/** @type {string} */ id) => merged?.rows?.some((/** @type {string[]} */ row) => row[0] === id);
  /** @type {Part[]} */
  const chips = rows.map(([id, value]) => [value, !merged ? 'chip' : isKept(id) ? 'kept' : 'dropped']);
  return [[shard, 'strong'], ...chips];
}

/** @param {Reply[]} replies @param {Event} merged @returns {Part[][]} */
function mergedRows(replies, merged) {
  const all = replies.reduce((sum, reply) => sum + (reply.documents ?? 0), 0);
  const sourceOf = (/** @type {string} */ id) => replies.find(reply => reply.rows?.some(row => row[0] === id))?.shard;
  /** @type {Part[][]} */
  const rows = merged.rows.map((/** @type {string[]} */ [id, value]) => [[value, 'kept'], [`from ${sourceOf(id)}`]]);
  return [[[`The router’s merge kept ${rows.length} of ${count(all)}`, 'strong']], ...rows];
}

/** @param {Request} ask @param {Reply[]} replies @param {number} step of `askTimes` @param {Moment} moment @param {Collection} c @returns {Lesson} */
function plainRoute(ask, replies, step, moment, c) {
  const shards = shardsOf(moment), idle = shards.filter(shard => !replies.some(reply => reply.shard === shard));
  const merged = ask.demo === 'all' ? moment.run?.evidence.merged : undefined, done = step > 1 && merged?.rows ? merged : undefined;
  const used = c.ranges.flatMap((r, i) => (overlaps(ask, r, c.ranges[i + 1]) ? i : [])), focus = ask.from && used.length ? spanOfAll(c, used) : undefined;
  const reach = `${replies.length} of ${many(shards.length, 'shard')}`;
  const reason = ask.from ? `The shard key limits the read to ${used.length} of ${many(c.ranges.length, 'chunk')}.` : 'The filter has no shard key.';
  /** @type {Step} */
  const replied = { title: merged ? 'Each returned its highest totals' : `The ${replies.length === 1 ? 'shard' : 'shards'} replied`, lines: [], places: [] };
  for (const reply of replies) {
    const on = reply.shard, own = used.filter(i => c.ranges[i].shard === on), owned = c.ranges.filter(r => r.shard === on).length;
    replied.lines.push(reply.rows ? sortedRows(reply, done) : [[on, 'strong'], [`read ${own.length} of ${many(owned, 'chunk')} and ${returned(reply)}.`]]);
    replied.places.push({ on, span: own.length ? spanOfAll(c, own) : focus });
  }
  if (idle.length) replied.lines.push([[`${listText(idle)} ${idle.length === 1 ? 'was' : 'were'} not asked.`, 'aside']]);
  return {
    focus, lookup: focus, cards: [{ lines: [[[callText(ask), 'code']], merged ? [[merged.options, 'code']] : []] }],
    steps: [{ title: `The router asked ${reach}`, lines: [[[reason]]], places: [{ on: '' }] }, ...(step ? [replied] : [])],
    result: done && mergedRows(replies, done),
  };
}

/** @param {Request} ask @param {Reply[]} replies @param {number} step of `staleTimes` @param {Collection} c @returns {Lesson} */
function staleRoute(ask, replies, step, c) {
  const [rejection] = replies, retry = replies.findLast(reply => reply.documents !== undefined), key = ask.from ?? c.ranges[0].min;
  const i = rangeAt(c.ranges, key), span = spanOf(c, i), table = ask.table, old = table?.ranges?.[rangeAt(table.ranges, key)];
  /** @type {Part[][]} */
  const call = [[[callText(ask), 'code']]];
  if (old) call.push([['Outdated entry:'], [`${rangeText(...span)} on ${old.shard}`, step > 2 ? 'old' : 'bad']]);
  /** @type {Step[]} */
  const steps = [];
  /** @type {(on: string, title: string, text: string, tone?: 'orange') => void} */
  const add = (on, title, text, tone) => { steps.push({ title, tone, lines: [[[text]]], places: [{ on, span }] }); };
  const versions = `The router sent shard version ${rejection.sent}${rejection.wanted ? `, but ${rejection.shard} has ${rejection.wanted}` : ''}.`;
  if (step > 0) add(rejection.shard, `${rejection.shard} replied StaleConfig`, versions, 'orange');
  if (step > 2) add('config', 'The router refreshed its table', `The config servers name ${c.ranges[i].shard} as the new owner.`);
  if (step > 3 && retry) add(retry.shard, `The router retried on ${retry.shard}`, `${retry.shard} accepted shard version ${retry.sent} and ${returned(retry)}.`);
  return {
    cards: [{ lines: call }], steps, focus: span, refreshed: step > 2 ? { span, old, now: c.ranges[i] } : undefined,
    result: steps.length ? [[['A shard’s version is the highest version (v) of its chunks.', 'aside']]] : undefined,
  };
}

/** Returns null unless the router has described the replies. @param {Request} ask @param {number} step @param {Moment} moment @param {Collection} c */
export function routeLesson(ask, step, moment, c) {
  const { replies } = ask;
  if (!replies || ask.error) return null;
  return ask.legs[0][3] === 'stale' ? staleRoute(ask, replies, step, c) : plainRoute(ask, replies.filter(reply => reply.documents !== undefined), step, moment, c);
}
