// The lines of the event list.
import { joined, storyOf } from './claims.js';
import { isCountedInsert, settlingMs } from './evidence.js';
import { wasRetried, writersOf } from './operations.js';
import { duration, keyText, many, rangeText, rejectionText, shardsOf, shell } from './words.js';
/** @import { Claim } from './claims.js' */
/** @import { Event, History, Moment, News, Request } from './state.js' */

/** @type {Record<string, string>} */
const reshardingPhases = {
  initializing: 'has started', cloning: 'copies the documents', applying: 'applies the writes that arrived during the copy',
  'blocking-writes': 'blocks writes', committing: 'commits', aborting: 'is being aborted',
};

/** @type {Record<string, string>} */
const chaosActions = {
  retry: 'forced the retry of',
  migration: 'migrated a chunk of', failover: 'stepped down the primary of', pause: 'paused the primary of', 'lost-reply': 'dropped the reply to a write on',
  'stale-router': 'made the router stale for', conflict: 'caused a write conflict in', stream: 'interrupted a change stream on',
};

/** @param {Request} r @param {number} shards */
function requestText(r, shards) {
  if (r.error) return `The ${r.op} ${r.text} on ${r.ns} failed: ${r.error}`;
  const asked = new Set(r.legs.filter(leg => leg[3] === 'ok').map(leg => leg[0]));
  return `The ${r.op} ${r.text} on ${r.ns} reached ${shards < asked.size ? many(asked.size, 'shard') : `${asked.size} of ${many(shards, 'shard')}`}.`;
}

/** Returns a remark for the duration of an operation if a step-through has held it. @param {Moment} moment @param {string} kind @param {Event} e */
function heldText({ run, walk }, kind, e) {
  const at = e.time ?? e.at, during = run?.name === `walk-${kind}` && at >= run.began && at < (run.ended ?? Infinity) + settlingMs;
  const same = kind === 'commit' ? e.coordinator === walk?.from : e.ns === walk?.ns;
  return during && same ? ', including the time for which it was held' : '';
}

/** Returns the durations of a migration's parts from its row of config.changelog. @param {Event} e @returns {number[]} */
export const stepsOf = e => [1, 2, 3, 4, 5, 6].flatMap(i => e.details[`step ${i} of 6`] ?? []);

/** Identifies the chunk of a row of config.changelog. @param {Event} e */
export const chunkOf = e => `${e.ns} ${e.min?.[0]}`;

/** Describes a row of config.changelog. @param {Event} e @param {Moment} moment before the row @returns {[text: string, mark: string, bad?: boolean] | null} */
function changeText(e, moment) {
  const d = e.details ?? {}, range = e.min ? rangeText(e.min, e.max) : '', ownZone = String(d.zone).startsWith('live view ');
  switch (e.what) {
    case 'shardCollection.start': return [`The sharding of ${e.ns} by ${shell(d.shardKey ?? {})} began.`, 'sharding'];
    case 'shardCollection.end': return [`${e.ns} was sharded.`, 'sharded'];
    case 'split': case 'multi-split': {
      const at = e.max ? keyText(e.max) : 'a new bound';
      if (d.of > 2) return d.number > 1 ? null : [`A chunk of ${e.ns} was split into ${d.of} chunks, the first of which ends at ${at}. No document moved.`, `split into ${d.of}`];
      return d.number > 1 ? null : [`A chunk of ${e.ns} was split at ${at}. No document moved.`, `split at ${at}`];
    }
    case 'merge': case 'autoMerge': return [`Adjacent chunks of ${e.ns} were merged.`, 'merge'];
    case 'moveChunk.from': {
      if (e.text) return d.note === 'success' ? [e.text, 'migration'] : [e.text, !e.min ? 'request rejected' : d.steppedDown ? 'migration interrupted' : 'migration aborted', true];
      const steps = [1, 2, 3, 4, 5, 6].map(i => d[`step ${i} of 6`] ?? 0), all = steps.reduce((a, b) => a + b, 0);
      const scope = moment.attempts[chunkOf(e)] > 1 ? ' Both times cover only the last attempt.' : '', took = duration(all) + (scope ? '' : heldText(moment, 'migration', e));
      return [`The chunk ${range} of ${e.ns} migrated from ${d.from} to ${d.to} in ${took}. Writes were blocked for ${duration(steps[4] + steps[5])}.${scope}`, 'migration'];
    }
    case 'moveChunk.recovered': return [e.text, 'migration recovered'];
    case 'resharding.coordinator.transition': return d.newState in reshardingPhases ? [`The resharding of ${e.ns} ${reshardingPhases[d.newState]}.`, d.newState] : null;
    case 'reshardCollection.end': case 'refineCollectionShardKey.end':
      return [`The shard key of ${e.ns} changed from ${shell(d.oldKey)} to ${shell(d.newKey)}.`, 'new shard key'];
    case 'unshardCollection.end': return [`${e.ns} is now stored unsharded on one shard.`, 'unsharded'];
    case 'addShardToZone': return ownZone ? null : [`${d.shard} was added to the zone ${d.zone}.`, 'zone'];
    case 'removeShardFromZone': return ownZone ? null : [`${d.shard} was removed from the zone ${d.zone}.`, 'zone'];
    case 'updateZoneKeyRange':
      if (ownZone || (!d.zone && e.ns.startsWith('live_view.'))) return null;
      return [`The range ${range} of ${e.ns} ${d.zone ? `was assigned to the zone ${d.zone}` : 'was removed from its zone'}.`, 'zone'];
    case 'dropCollection': return [`${e.ns} was dropped.`, 'drop'];
    case 'addShard': return [`The shard ${d.name} was added.`, `${d.name} added`];
    case 'removeShard.start': return [`The shard ${d.shard} is draining.`, 'draining'];
    case 'removeShard': return [`The shard ${d.shard} was removed.`, 'shard removed'];
    default: return null;
  }
}

const repeatMs = 10000;

/** @param {Claim} claim @returns {News} */
function lineOf(claim) {
  const { id, state, kind, at, text, detail, bad, values } = claim, mark = kind === 'region' ? `region ${values.region} ${values.fault}` : joined(values.name ?? values.set, kind);
  return { id: `${id} ${state}`, at, text: joined(text, kind === 'elected' && detail), mark: state === 'holds' ? mark : '', bad, claim, story: storyOf(claim) };
}

/** These rows of the change log end the meaning of a collection's earlier bounds. */
const replacingChanges = ['dropCollection', 'reshardCollection.end', 'refineCollectionShardKey.end', 'unshardCollection.end'];

/** Returns the new and the changed lines of an event. @param {Moment} before @param {Moment} after @param {Event} e @param {History} history @returns {News[]} */
export function newsOf(before, after, e, history) {
  /** @param {string} text @param {string} mark @param {boolean} [bad] @returns {News[]} */
  const add = (text, mark, bad = false) => [{ id: `${e.type}-${e.at}`, at: e.time ?? e.at, text, mark, bad, ns: e.ns }];
  switch (e.type) {
    case 'claims': return e.changes.filter((/** @type {Claim} */ c) => c.text && !c.step && !c.folded).map(lineOf);
    case 'writer':
      return before.writer && e.restarts > before.writer.restarts ? add('The writer’s counts were reset, because its collection was emptied, dropped or replaced.', 'counts reset') : [];
    case 'stale': {
      // Equal rejections share a line, which counts them. A new recording repeats the earlier rejections.
      const text = rejectionText(after, e), id = `${e.router} ${e.details.outcomeOf ?? e.details.id}`;
      const same = history.lines.has(id) ? undefined : history.news().find(n => n.text.replace(/ \(\S+ times\)$/, '') === text && Math.abs(n.at - e.time) < repeatMs);
      const known = same ?? history.lines.get(id), requests = new Set(known?.requests).add(id), counted = requests.size > 1 ? `${text} (${many(requests.size, 'time')})` : text;
      return [{ id: known?.id ?? id, at: known?.at ?? e.time, text: counted, requests, mark: e.details.error ?? 'stale', bad: true, ns: e.details.ns }];
    }
    case 'request': {
      const r = /** @type {Request} */ (/** @type {any} */ (e)), writers = writersOf(r).sort().join(' and ');
      if (writersOf(r).length < 2 || r.error) return r.demo && !wasRetried(r) && !r.demo.startsWith('bulk ') && !isCountedInsert(r) ? add(requestText(r, shardsOf(after).length), r.op) : [];
      const text = `A transaction committed on ${writers} with a two-phase commit in ${duration(r.us / 1000)}${heldText(after, 'commit', e)}. Its coordinator was ${r.coordinator}.`;
      return [{ id: `commit ${writers}`, at: e.at, text, mark: 'commit', bad: false }]; // only the latest one, because there can be many
    }
    case 'walk': return e.outcome ? add(`The step-through of a ${e.kind} has ended. ${e.outcome}`, e.kind) : [];
    case 'narration': return add(`${e.ns ? `${e.ns}: ` : ''}${e.headline}. ${e.text}`, after.demo ?? 'demonstration');
    case 'chaos': return add(`Chaos ${chaosActions[e.action]} ${e.target}.`, 'chaos', true);
    case 'balancer':
      if (before.balancer === null || before.balancer === e.on) return [];
      return add(`The balancer was ${e.on ? 'started' : 'stopped'}.`, e.on ? 'balancer on' : 'balancer off');
    case 'change': {
      const line = changeText(e, before), { from, to, note } = e.details ?? {};
      const migration = e.what === 'moveChunk.from' && note === 'success' && e.min ? { ns: e.ns, min: e.min, max: e.max, from, to, steps: stepsOf(e) } : undefined;
      return line ? [{ ...add(...line)[0], id: e.id, migration, replacesChunks: replacingChanges.includes(e.what) }] : [];
    }
    default: return [];
  }
}
