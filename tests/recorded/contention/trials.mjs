// Runs the patterns on shardlet or on MongoDB. A trial is one pattern in one layout under one condition.
import { Long, MongoClient, MongoNetworkError } from 'mongodb';
import { failPoint } from '../../support/fail-points.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { untilNoError } from '../../support/wait.mjs';
import { administer } from '../../support/wire.mjs';
import { libraries } from './libraries.mjs';
import { ROUNDS, WORKERS, times } from './pattern.mjs';
import { statements } from './statements.mjs';

export const RECORD = new URL('mongodb-8.0.23.json', import.meta.url);
export const PATTERNS = { ...statements, ...libraries };
/** The layouts of each condition. `set` is a plain replica set, and the others are behind two routers. */
export const CONDITIONS = {
  calm: ['set', 'unsharded', 'hashed _id', 'hashed tenant'],
  migration: ['hashed tenant'],
  failover: ['set', 'hashed tenant'],
};
/** These errors all mean that the primary has changed, and the moment decides among them. They count as the error `failover`. */
const FAILOVER_CODES = [6, 7, 89, 91, 189, 10107, 11600, 11602, 13435, 13436];
/** A failover is slow, so this many patterns share one. */
const PATTERNS_PER_FAILOVER = 8;
const DATABASE = 'patterns';

/** @param {string} layout */
export const patternsOf = layout => Object.keys(PATTERNS).filter(name => PATTERNS[name].layouts?.includes(layout) ?? true);

/** Starts a plain set or two shards. The set or the first shard has `members` members. @param {{routed: boolean, members: number, mongodb?: boolean}} shape */
export async function deploy({ routed, members, mongodb = false }) {
  const cluster = new Cluster({ mongodb, argv: ['--setParameter', 'enableTestCommands=1'] });
  const connect = (/** @type {string} */ uri) => cluster.clients[cluster.clients.push(new MongoClient(uri)) - 1];
  if (!routed) {
    const set = await cluster.replicaSet(mongodb ? 'mongod' : 'shardd', 'rs0', members);
    return { cluster, set, clients: [connect(`mongodb://${set.members.map(member => member.hostPort)}/?replicaSet=rs0`)] };
  }
  const [, ...shards] = await Promise.all([
    cluster.replicaSet('configsvr', 'cfg', 1), cluster.replicaSet('shardd', 'sh1', members), cluster.replicaSet('shardd', 'sh2', 1)]);
  const clients = [await (await cluster.router()).client(), await (await cluster.router()).client()], admin = clients[0].db('admin');
  for (const { hosts } of shards) await untilNoError(() => admin.command({ addShard: hosts }));
  await admin.command({ balancerStop: 1 });
  await admin.command({ enableSharding: DATABASE, primaryShard: 'sh1' });
  return { cluster, set: shards[0], clients };
}

/** @typedef {Awaited<ReturnType<typeof deploy>>} Deployment */
/** @typedef {{errors: Record<string, number>, holds: boolean, messages: Record<string, string>}} Result */

let collections = 0;

/** Creates and fills a pattern's collection. Returns it with the function that runs the workers. @param {Deployment} deployment @param {string} name @param {string} layout */
async function prepare({ clients }, name, layout) {
  const { call, holds = () => true, fill, indexes, others = [], rounds = ROUNDS, together } = PATTERNS[name], own = `c${collections++}`;
  const scenes = clients.map(client => ({
    c: client.db(DATABASE).collection(own),
    other: (/** @type {string} */ suffix) => client.db(DATABASE).collection(`${own}.${suffix}`),
    transaction: (/** @type {Function} */ work) => client.withSession(session => session.withTransaction(() => work({ session }))),
  }));
  const { c } = scenes[0], field = layout.split(' ')[1];
  await (field ? c.db.admin().command({ shardCollection: c.namespace, key: { [field]: 'hashed' } }) : c.db.createCollection(own));
  for (const suffix of others) await c.db.createCollection(scenes[0].other(suffix).collectionName);
  if (indexes) await c.createIndexes(indexes);
  if (fill) await c.insertMany(structuredClone(fill), { ordered: false });

  /** @param {() => void} afterCall @returns {Promise<() => Promise<Result>>} a function that checks the rule */
  async function run(afterCall) {
    const results = [], errors = {}, messages = {};
    const once = (/** @type {number} */ w, /** @type {number} */ r) => call({ ...scenes[w % scenes.length], w, r }).then(result => results.push(result), error => {
      const code = FAILOVER_CODES.includes(error.code) || error instanceof MongoNetworkError ? 'failover' : error.code ?? error.name;
      errors[code] = (errors[code] ?? 0) + 1;
      messages[code] = error.message;
    }).then(afterCall);
    if (together) for (let r = 0; r < rounds; r++) await Promise.all(times(WORKERS, w => once(w, r)));
    else await Promise.all(times(WORKERS, async w => { for (let r = 0; r < rounds; r++) await once(w, r); }));
    const interrupted = errors.failover ?? 0;
    const counts = (actual, acknowledged, perCall = 1) => actual >= acknowledged && actual <= acknowledged + interrupted * perCall;
    return async () => ({ errors, messages, holds: await holds({ ...scenes[0], results, counts }) });
  }
  return { c, field, run };
}

/** Lets a quarter of the collection migrate up to its critical section, and returns the function that completes the migration. */
async function beginMigration({ cluster, clients }, c, field) {
  const config = clients[0].db('config'), { uuid } = await config.collection('collections').findOne({ _id: c.namespace });
  const { shard, max } = await config.collection('chunks').findOne({ uuid }, { sort: { min: 1 } });
  const point = await failPoint(await cluster.primary(shard), 'moveChunkHangAtStep4');
  const moved = c.db.admin().command({ moveRange: c.namespace, min: { [field]: Long.fromBigInt(-(2n ** 62n)) }, max, toShard: shard === 'sh1' ? 'sh2' : 'sh1' });
  await Promise.race([point.reached(), moved]);
  const ended = moved.catch(() => {}); // A pattern's DDL command may abort it.
  return () => point.off().then(() => ended);
}

/** @param {Deployment} deployment */
async function failOver({ cluster, set }) {
  const primary = await untilNoError(() => cluster.primary(set.name)), next = set.members[(set.members.indexOf(primary) + 1) % set.members.length];
  await untilNoError(async () => {
    await administer(next.port, { replSetStepUp: 1 });
    return (await administer(next.port, { hello: 1 })).isWritablePrimary;
  });
}

/**
 * Runs the patterns, and yields the name and the result of each.
 * @param {Deployment} deployment @param {string} condition @param {string} layout @param {string[]} names
 * @returns {AsyncGenerator<[string, Result]>}
 */
export async function* runTrials(deployment, condition, layout, names) {
  const step = condition === 'failover' ? PATTERNS_PER_FAILOVER : 1;
  for (let i = 0; i < names.length; i += step) {
    const group = names.slice(i, i + step), trials = await Promise.all(group.map(name => prepare(deployment, name, layout)));
    const firstCall = Promise.withResolvers(), [{ c, field }] = trials;
    const completeMigration = condition === 'migration' ? await beginMigration(deployment, c, field) : null;
    const fault = condition === 'failover' ? firstCall.promise.then(() => failOver(deployment)) : completeMigration?.();
    const [checks] = await Promise.all([Promise.all(trials.map(({ run }) => run(firstCall.resolve))), fault]);
    for (const [k, check] of checks.entries()) yield [group[k], await check()];
  }
}
