// Selects and writes the headline that explains the current picture.
import { repairAdvice, usesBalancer } from './advice.js';
import { sentenceOf, stated } from './claims.js';
import { isSetDemo } from './demos.js';
import { callText } from './routes.js';
import { isOfUser, seriesGapMs } from './state.js';
import { duration, many, ownRouter, rangeText, rejectionText, shardsOf } from './words.js';
/** @import { Conclusion } from './conclusions.js' */
/** @import { Sentence } from './claims.js' */
/** @import { Procedure } from './procedures.js' */
/** @import { Collection, Moment, Move, News, Request } from './state.js' */
/**
 * @typedef {{moment: Moment, collection: Collection | null, move: Move | null, step: number, ask: Request | null, askStep: number, at: number,
 *   showing: string, procedure: Procedure | null, moved?: Move, conclusion: Conclusion | null, past?: {event?: News}, rollback?: News,
 *   isSharded?: boolean}} Scene
 *   `moved` is the last migration that has committed. Only a replay has `past`. `rollback` is the last one before `at`.
 *   `isSharded` says that `showing` is sharded now, which `moment` may not know yet, because the picture is a little behind.
 */

/** @param {Collection} c */
const keyNames = c => Object.entries(c.key).map(([name, kind]) => (kind === 'hashed' ? `the hash of ${name}` : name)).join(', ');

/** The headline of a rejection must outlast the animation of the migration that caused it. */
const rejectionMs = 15000;

/**
 * Returns the headline of a recent rejection, unless something has failed since.
 * @param {Moment} moment @param {number} at @returns {[string, string] | null}
 */
function rejectionSentence(moment, at) {
  const e = moment.rejection;
  if (!e || at - e.time > rejectionMs || moment.claims.some(c => c.at > e.time)) return null;
  return [rejectionText(moment, e, 'headline'), rejectionText(moment, e)];
}

/** @type {Sentence} */
const seriesSentence = ['More chunks migrate', 'Each migration takes the same steps. The donor keeps its copies as orphans, which are hatched and do not count towards its size.'];

/** Describes the steps in two captions, so that each lasts long enough to be read. @param {Move} move @param {number} step @returns {Sentence} */
function moveSentence(move, step) {
  if (move.pace < 1) return seriesSentence;
  const blocked = move.steps.length ? ` for ${duration((move.steps[4] ?? 0) + (move.steps[5] ?? 0))}` : '';
  return [`A chunk migrates from ${move.from} to ${move.to}`, step < 4
    ? `The recipient copies the documents. Reads and writes still go to the donor ${move.from}.`
    : `The critical section blocks writes${blocked}, until the new owner is recorded.`];
}

/** @param {Move} move @returns {Sentence} */
export const movedSentence = move => [`The chunk ${rangeText(move.min, move.max)} has migrated to ${move.to}`,
  `The config servers have recorded the owner, but they notify no router. The copies on ${move.from} became orphans.`];

/** @type {Record<string, [string, string]>} */
const demoSentences = {
  sample: ['Loading the sample data', 'The collection live_view.orders has the shard key customerId and receives 20,000 orders.'],
  increasing: ['An increasing shard key overloads one shard',
    'Each new customer has the highest ID so far, so every insert goes to the last chunk. No other shard receives any.'],
  hashed: ['A hashed shard key spreads the writes', 'The IDs still increase, but their hashes are spread over all chunks, and so are the inserts.'],
  bulk: ['Comparing bulk inserts', 'The same 30 documents are inserted in two ways.'],
  balancer: ['The balancer distributes a collection', 'The orders are being inserted.'],
  jumbo: ['A frequent shard key value creates a jumbo chunk', 'The orders are being inserted.'],
  fill: ['A chunk grows', 'New orders fill the last chunk, which is then split.'],
};

/** Returns the latest narration or migration of one of the balancer's demonstrations. @param {Scene} scene @returns {Sentence | null} */
function lessonSentence({ moment: { run }, collection, moved }) {
  const narration = collection?.narration;
  if (!run || !narration || !usesBalancer(run.name) || run.ns !== collection.ns || narration.at < run.began) return null;
  return moved && moved.begins >= narration.at ? moveSentence(moved, 5) : narration.sentence;
}

/** Describes the operation that the map shows, if there is one. @param {Scene} scene @returns {Sentence | null} */
function activitySentence(scene) {
  const { moment, collection, move, moved, step, ask, askStep, at, procedure, conclusion } = scene, { demo } = moment;
  if (procedure) return procedure.sentence;
  if (move) return moveSentence(move, step);
  if (ask) return askSentence(ask, askStep, collection, shardsOf(moment).length);
  const lasting = lessonSentence(scene) ?? conclusion?.sentence;
  if (lasting) return lasting;
  if (demo && !usesBalancer(demo) && !isSetDemo(demo) && !moment.collections?.includes('live_view.orders')) return demoSentences.sample;
  if (demo === 'hashed' && moment.run?.ns !== 'live_view.hashed') return ['Preparing a collection with a hashed shard key', 'The map switches to live_view.hashed when it is ready.'];
  if (demo && demo !== 'sample' && demo in demoSentences) return demoSentences[demo];
  const recent = moved?.pace && at - moved.ends < seriesGapMs && !moment.claims.length ? moved : null;
  if (recent && recent.pace < 1) return seriesSentence;
  return rejectionSentence(moment, at) ?? (recent && movedSentence(recent));
}

/** Describes a cluster without faults. @param {Scene} scene @returns {Sentence} */
function calmSentence({ moment, collection: c, showing, past, isSharded }) {
  if (past && (!moment.surveyed || (showing && !c))) {
    const limit = moment.surveyed ? 'The router records a collection’s chunks while a page shows them.' : 'The router records the last ten minutes while a page is open.';
    return [moment.surveyed ? `The chunks of ${showing} were not recorded at this time` : 'This moment is not recorded', `${past.event?.text ?? ''} ${limit}`.trim()];
  }
  if (!moment.config) return ['The router is waiting for the config servers', 'The map shows the last routing table that it has read.'];
  if (!moment.collections || !moment.surveyed || !moment.routers.length) return ['Loading the state of the cluster', 'The router is contacting the other daemons.'];
  if (!c) {
    if (showing && !isSharded) return [`${showing} is not a sharded collection`, 'Select another collection at the top.'];
    if (!showing && moment.collections.length && !moment.collections.some(isOfUser))
      return ['None of your collections is sharded yet', 'Start a demonstration, or select the collection of shardlet watch at the top.'];
    return showing || moment.collections.length
      ? [showing ? `Loading the routing table of ${showing}` : 'No collection is selected', 'You can select a collection at the top.']
      : [`Your cluster has ${many(shardsOf(moment).length, 'shard')}`,
        'No collection is sharded yet. Try a demonstration above, which loads sample data, or run sh.shardCollection().'];
  }
  const draining = moment.cluster?.shards.find((/** @type {any} */ s) => s.draining)?.name, jumbo = c.ranges.filter(r => r.jumbo).length;
  if (draining) {
    const left = c.ranges.filter(r => r.shard === draining).length, share = c.sampled ? '' : `It owns ${many(left, 'chunk')} of this collection. `;
    const balancer = moment.balancer ? 'The command removeShard reports what must still move.' : 'The balancer is stopped, so it moves no chunk.';
    return [`${draining} is draining`, share + balancer];
  }
  const health = jumbo ? `The balancer cannot migrate ${many(jumbo, 'jumbo chunk')}.` : moment.summary ? 'All members are healthy.' : '';
  return [`${many(c.chunks, 'chunk')} on ${many(new Set(c.ranges.map(r => r.shard)).size, 'shard')}`,
    `${health} The shard key (${keyNames(c)}) increases from left to right. Each row is a shard, and each block is a chunk.`];
}

/** These kinds of claim stop requests or endanger writes, so they replace the description of an operation. */
const graveKinds = ['blind', 'outage', 'blocked writes', 'shard list', 'route', 'pending'];
/** A rollback leaves no claim that holds, so it stays in the headline for this time, or until the next demonstration. */
const rollbackMs = 60000;

/** @param {Scene} scene */
const recentRollback = ({ rollback, at, moment }) => (rollback && rollback.at > Math.max(at - rollbackMs, moment.run?.began ?? 0) ? rollback.claim : undefined);

/** @param {Scene} scene @returns {Sentence} */
export function headline(scene) {
  const { moment } = scene, claims = stated(moment.claims), grave = claims.find(c => graveKinds.includes(c.kind)), other = claims[0] ?? recentRollback(scene);
  return moment.narration ?? (grave && sentenceOf(grave)) ?? activitySentence(scene) ?? (other && sentenceOf(other)) ?? calmSentence(scene);
}

/** @param {Moment} moment @param {number} ms since the last event @param {boolean} silent @returns {Sentence} */
export function lostSentence(moment, ms, silent) {
  const own = ownRouter(moment);
  return [`No connection to ${own?.name ?? 'the router'} for ${Math.round(ms / 1000)} s`,
    `The page shows the last known state, and it reconnects when the router responds. ${own ? repairAdvice(moment, own, silent) : ''}`];
}

/** @param {Request} ask @param {number} step @param {Collection | null} c @param {number} shards @returns {[string, string]} */
export function askSentence(ask, step, c, shards) {
  const text = callText(ask), stale = ask.legs.find(leg => leg[3] === 'stale');
  const asked = [...new Set(ask.legs.filter(leg => leg[3] === 'ok').map(leg => leg[0]))],
    headline = `The operation is targeted to ${asked.length} of ${many(shards, 'shard')}`;
  if (ask.error) return ['The operation failed', `${text}: ${ask.error}`];
  if (stale) {
    return step < 3
      ? ['The router’s routing table is stale',
        `The router sends ${text} to ${stale[0]}, which rejects the outdated version with StaleConfig.`]
      : ['The router refreshes its routing table and retries',
        `${stale[0]} replied StaleConfig, so the router sent ${text} to ${asked.join(', ')}. The client saw no error and waited ${duration(ask.us / 1000)}.`];
  }
  if (ask.from && ask.from[0] === ask.to?.[0])
    return [headline, `${text} contains the shard key, and the routing table assigns that value to ${asked.join(', ')}.`];
  if (ask.from && shards > 1 && asked.length === shards)
    return ['The range has chunks on every shard', `${text} restricts the shard key to a range, so the router has chosen the shards by its routing table.`];
  if (ask.from) return [headline, `${text} restricts the shard key to a range, whose chunks are on ${asked.join(' and ')}.`];
  return ['The operation is broadcast',
    `${text} does not restrict the shard key${c ? ` (${keyNames(c)})` : ''}, so the router queries every shard that owns a chunk.`];
}
