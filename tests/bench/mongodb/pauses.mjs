// Measures single operations with pauses between them, as a person or a quiet application sends them. Constant load would hide a
// request that waits for a timer. Each cluster needs the shards sh1 and sh2, with three members each.
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { range, scaled } from './data.mjs';
import { detectRejection } from './rejections.mjs';
import { skipIfRejected } from './table.mjs';

/**
 * @typedef {object} Target A prepared cluster.
 * @property {import('mongodb').Db} db
 * @property {import('mongodb').Collection} orders The keys from SPLIT on belong to sh2.
 * @property {import('mongodb').ClientSession} session
 * @property {import('mongodb').ChangeStream} [stream]
 *
 * @typedef {object} Operation
 * @property {string} id The name for ROWS.
 * @property {string} name The text in the table.
 * @property {(target: Target, turn: number) => Promise<unknown>} run Returns a truthy value if the operation had the expected result.
 * @property {(target: Target) => Promise<unknown>} [before] Prepares all turns. It is not measured.
 * @property {(target: Target) => Promise<unknown>} [after]
 * @property {number} [turns]
 */

const SPLIT = 1000, TURNS = Math.min(21, scaled(21));

/** Returns a pause in milliseconds. It varies so that the operations do not keep step with a periodic timer. */
const pauseMs = turn => 250 + turn * 37 % 100;

const find = options => ({ orders }, k) => orders.findOne({ k }, options);
const insert = options => ({ orders }, k) => orders.insertOne({ k }, options);
const increment = async (orders, filter, options) => (await orders.updateOne(filter, { $inc: { n: 1 } }, options)).modifiedCount;

const transaction = distance => ({ orders, session }, k) =>
  session.withTransaction(async () => await increment(orders, { k }, { session }) && increment(orders, { k: k + distance }, { session }));

const createCollections = prefix => async ({ db }) => {
  for (let turn = 0; turn <= TURNS; turn++) await db.collection(prefix + turn).insertOne({});
};

/** @type {Operation[]} */
export const operations = [
  { id: 'pause-find', name: '`find` by the shard key', run: find() },
  { id: 'pause-broadcast', name: '`find` on all shards', run: ({ orders }, k) => orders.findOne({ code: `c${k}` }) },
  ...['majority', 'snapshot', 'linearizable'].map(level => ({
    id: `pause-${level}`, name: `\`find\` with the read concern \`${level}\``, run: find({ readConcern: { level } }),
  })),
  { id: 'pause-secondary', name: '`find` on a secondary', run: find({ readPreference: 'secondary' }) },
  { id: 'pause-insert', name: 'Insert', run: insert() },
  ...[1, 3].map(w => ({ id: `pause-w${w}`, name: `Insert with \`w: ${w}\``, run: insert({ writeConcern: { w } }) })),
  { id: 'pause-no-match', name: 'Update that matches nothing', run: async ({ orders }) => await increment(orders, { k: -1 }) === 0 },
  { id: 'pause-no-key', name: 'Update without the shard key', run: ({ orders }, k) => increment(orders, { code: `c${SPLIT + k}` }) },
  {
    id: 'pause-causal', name: 'Update, then a causal read on a secondary',
    run: async ({ orders, session }, k) => await increment(orders, { k }, { session }) && orders.findOne({ k, n: 1 }, { session, readPreference: 'secondary' }),
  },
  { id: 'pause-transaction', name: 'Transaction on one shard', run: transaction(1) },
  { id: 'pause-two-phase', name: 'Transaction on two shards', run: transaction(SPLIT) },
  {
    // MongoDB delivers an event only after the idle shard's next periodic write, so a turn takes about ten seconds.
    id: 'pause-event', name: 'From an insert to its change event', turns: Math.min(3, TURNS),
    before: target => (target.stream = target.orders.watch()).tryNext(),
    run: ({ orders, stream }, k) => Promise.all([stream.next(), orders.insertOne({ k })]),
    after: ({ stream }) => stream?.close(),
  },
  { id: 'pause-create', name: 'First insert into a collection', run: ({ db }, turn) => db.collection(`new${turn}`).insertOne({}) },
  { id: 'pause-index', name: '`createIndex`', before: createCollections('indexed'), run: ({ db }, turn) => db.collection(`indexed${turn}`).createIndex({ a: 1 }) },
  { id: 'pause-drop', name: '`drop`', before: createCollections('dropped'), run: ({ db }, turn) => db.collection(`dropped${turn}`).drop() },
  {
    id: 'pause-shard', name: '`shardCollection`',
    run: ({ db }, turn) => db.admin().command({ shardCollection: `${db.databaseName}.sharded${turn}`, key: { k: 'hashed' } }),
  },
  {
    id: 'pause-move', name: '`moveRange` of ten documents',
    run: ({ db, orders }, turn) => db.admin().command({ moveRange: orders.namespace, min: { k: 500 + turn * 10 }, max: { k: 510 + turn * 10 }, toShard: 'sh2' }),
  },
];

/**
 * @param {MongoClient} client
 * @returns {Promise<Target>}
 */
async function prepare(client) {
  const db = client.db('pauses'), orders = db.collection('orders');
  await db.admin().command({ enableSharding: db.databaseName, primaryShard: 'sh1' });
  await db.admin().command({ shardCollection: orders.namespace, key: { k: 1 } });
  await db.admin().command({ moveRange: orders.namespace, min: { k: SPLIT }, toShard: 'sh2' });
  await orders.insertMany(range(2 * SPLIT, k => ({ _id: k, k, code: `c${k}`, n: 0 })), { writeConcern: { w: 3 } });
  return { db, orders, session: client.startSession() };
}

/**
 * @param {Target[]} targets
 * @param {Operation} operation
 * @param {number} [mongodb]
 */
async function measure(targets, { name, before, run, turns = TURNS }, mongodb) {
  const times = targets.map(() => []);
  for (const [i, target] of targets.entries()) await detectRejection(i === mongodb, async () => before?.(target));
  for (let turn = 0; turn <= turns; turn++) {
    for (const [i, target] of targets.entries()) {
      // A client that has just woken up is slower, so a part of the pause precedes each cluster's operation.
      await sleep(pauseMs(turn) / targets.length);
      const begin = performance.now();
      if (!await detectRejection(i === mongodb, () => run(target, turn))) throw new Error(`${name}: cluster ${i + 1} returned a wrong result.`);
      // The first turn loads metadata and opens connections.
      if (turn > 0) times[i].push(performance.now() - begin);
    }
  }
  return times;
}

/**
 * Runs each operation on the clusters in turn. Yields its name and, for each cluster, the milliseconds of each turn.
 * @param {number[]} ports The routers of new clusters on loopback.
 * @param {Operation[]} chosen
 * @param {number} [mongodb] The index of MongoDB's router in `ports`. If it rejects an operation, that row is skipped.
 * @returns {AsyncGenerator<{name: string, times: number[][]}>}
 */
export async function* measureWithPauses(ports, chosen, mongodb) {
  const clients = ports.map(port => new MongoClient(`mongodb://127.0.0.1:${port}/`));
  try {
    const targets = await skipIfRejected(chosen, () => Promise.all(clients.map((client, i) => detectRejection(i === mongodb, () => prepare(client)))));
    if (!targets) return;
    for (const operation of chosen) {
      const times = await skipIfRejected([operation], () => measure(targets, operation, mongodb));
      for (const target of targets) await operation.after?.(target);
      if (times) yield { name: operation.name, times };
    }
  } finally {
    await Promise.all(clients.map(client => client.close()));
  }
}
