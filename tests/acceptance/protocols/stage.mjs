// A cluster on which a test steps through a sharding protocol. Each test's name begins with the safety rule that it checks.
import assert from 'node:assert/strict';
import { after, afterEach } from 'node:test';
import { Long, MongoClient, UUID } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import * as failPoints from '../../support/fail-points.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { untilNoError } from '../../support/wait.mjs';

const cluster = await launchCluster({ data: `${newFolder('protocols')}/data`, shards: 3, members: 1, routers: 2, setParameter: { enableTestCommands: true } });
const daemons = await cluster.status();
const connect = ({ host }) => new MongoClient(`mongodb://${host}/`, { directConnection: true, retryWrites: false });
export const [router, otherRouter] = daemons.filter(d => d.state === 'router').map(connect);
export const members = Object.fromEntries(['cfg', 'sh1', 'sh2', 'sh3'].map(set => [set, connect(daemons.find(d => d.set === set))]));
export const admin = router.db('admin');
await admin.command({ balancerStop: 1 });

const activeFailPoints = [];
afterEach(() => Promise.all(activeFailPoints.splice(0).map(([set, name]) => failPoints.turnOff(members[set], name))));
after(async () => {
  await Promise.all([router, otherRouter, ...Object.values(members)].map(client => client.close()));
  await cluster.stop();
});

export const range = n => [...Array(n).keys()];
export const on = (set, command) => members[set].db('admin').command(command);
export const countIn = (set, collection, filter = {}) => members[set].db('config').collection(collection).countDocuments(filter);
export const through = (client, c) => client.db(c.dbName).collection(c.collectionName);
export const outcome = promise => promise.then(() => 'ok', e => e.codeName ?? e.code);

/** The operation must wait. It gets the options that limit its wait. */
export const assertBlocked = operation => assert.rejects(operation({ maxTimeMS: 200 }), { code: 50 });

/** Turns a fail point on, at most until the end of the test. */
export function failPoint(set, name, data) {
  activeFailPoints.push([set, name]);
  return failPoints.failPoint(members[set], name, data);
}

const INTERNAL_ERROR = 1;
export const failCommand = (set, command) => failPoint(set, 'failCommand', { failCommands: [command], errorCode: INTERNAL_ERROR });

/** Starts `work` and waits until it has reached the fail point. The returned function releases it and returns its outcome. */
export function holdAt(set, name, work) {
  activeFailPoints.push([set, name]);
  return failPoints.holdAt(members[set], name, () => outcome(work()));
}

export async function crash(set) {
  await cluster.kill(set);
  await cluster.revive(set);
  await untilNoError(async () => (await on(set, { hello: 1 })).isWritablePrimary);
}

let databases = 0;
/** Returns an unsharded collection on sh1 with the documents {_id: k, k, n: 0}. */
export async function unsharded(size = 20) {
  const c = router.db(`d${databases++}`).collection('c');
  await admin.command({ enableSharding: c.dbName, primaryShard: 'sh1' });
  await c.insertMany(range(size).map(k => ({ _id: k, k, n: 0 })));
  return c;
}

export const sharded = async size => shard(await unsharded(size));

/** Gives such a collection two chunks on sh1, which meet at k = 10. */
export async function shard(c) {
  await c.createIndex({ k: 1 });
  await admin.command({ shardCollection: c.namespace, key: { k: 1 } });
  await admin.command({ split: c.namespace, middle: { k: 10 } });
  return c;
}

/** Migrates the lower chunk. The other chunk has the higher version, which the migration must raise. */
export const migrate = (c, to = 'sh2', options = {}) => admin.command({ moveChunk: c.namespace, find: { k: 0 }, to, ...options });
export const increment = (c, k, options) => c.updateOne({ k }, { $inc: { n: 1 } }, options);
export const counter = async (c, k) => (await c.findOne({ k })).n;

/** Moves every document to sh2 under a new key. */
export const reshard = c => admin.command({
  reshardCollection: c.namespace, key: { k: 'hashed' }, shardDistribution: [{ shard: 'sh2' }], numInitialChunks: 1,
});

/** Returns a function that sends a retryable increment in one session. By default, it sends the same write each time. */
export function retryableIncrement(c, k) {
  const session = router.startSession();
  session.serverSession.id = { id: new UUID() }; // a pooled session may have used the transaction number
  return (txnNumber = 2, key = k, target = c) => {
    const updates = [{ q: { k: key }, u: { $inc: { n: 1 } }, upsert: true }];
    return router.db(target.dbName).command({ update: 'c', updates, txnNumber: Long.fromInt(txnNumber) }, { session });
  };
}
