// Compares the verdict in each request's record (common/service/profiling/verdict.h) with the change of the data.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Long } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { slowOnly } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { clientOf, clientsOf, newSession } from '../../support/requests.mjs';
import { until } from '../../support/wait.mjs';
import { parameters, startSet, whilePaused } from '../rollbacks/set.mjs';

const NO_SUCH_TRANSACTION = 251, LIMIT = { maxTimeMS: 100 }, setParameter = { enableTestCommands: true };
const COLLECTIONS = ['d.c', 'd.capped', 'd.series', 'd.target', 'config.own', 'local.own'];
let requests = 0;

/** Sends a command that asks for a record, and returns that record. */
async function recordOf(daemon, command) {
  const comment = `shardlet ${++requests}`;
  await daemon.send({ ...command, $db: command.$db ?? 'd', comment });
  return (await daemon.run({ shardletRequests: 1 })).records.find(record => record.comment === comment);
}

const contents = async (daemon, namespaces = COLLECTIONS) => JSON.stringify(await Promise.all(namespaces.map(async ns => {
  const [$db, find] = ns.split('.');
  return (await daemon.send({ find, $db, sort: { _id: 1 }, batchSize: 1000 })).cursor?.firstBatch;
})));

/** The verdicts "yes" and "partly" imply a change of the data, and "no" implies none. For the others, `changes` says what happens. */
async function check(daemon, command, applied, { affected, changes = applied === 'yes' || applied === 'partly' } = {}) {
  const earlier = await contents(daemon), record = await recordOf(daemon, command);
  assert.deepEqual([record.applied, await contents(daemon) !== earlier], [applied, changes], JSON.stringify(record));
  if (affected !== undefined) assert.equal(Number(record.affected), affected);
}

const insert = (...documents) => ({ insert: 'c', documents });
const update = (...updates) => ({ update: 'c', updates });
const bulk = (...ops) => ({ bulkWrite: 1, ops, nsInfo: [{ ns: 'd.c' }], $db: 'admin' });
const pipeline = (...stages) => ({ aggregate: 'c', pipeline: stages, cursor: {} });
const retryable = command => ({ ...command, ...newSession() });
const alternating = first => [0, 1, 2, 3, 4, 5].map(i => ({ _id: first + i, k: i % 2 ? 100 : 1 }));
const INCREMENT = { $inc: { n: 1 } }, INVALID = { $set: { bad: 1 } }, UNCHANGED = { $set: { name: 'a' } }, FIRST = { _id: 1, k: 1 };
const CHANGES = { changes: true };

// The shard key is k, and the values from 100 on belong to the second shard. The validator rejects the field `bad`.
const WRITES = [
  ['An insert', insert({ _id: 10, k: 1 }), 'yes', { affected: 1 }],
  ['A duplicate key', retryable(insert(FIRST)), 'no', { affected: 0 }],
  ['A duplicate key after an insert', insert({ _id: 11, k: 1 }, FIRST), 'partly', { affected: 1 }],
  ['An ordered insert across shards', insert(...alternating(20)), 'yes', { affected: 6 }],
  ['An ordered insert across shards that starts with a duplicate', retryable(insert(FIRST, ...alternating(30))), 'no'],
  ['An ordered insert across shards that ends with a duplicate', insert(...alternating(40), FIRST), 'partly', { affected: 6 }],
  ['An update that matches nothing', update({ q: { k: 5 }, u: INCREMENT }), 'yes', { affected: 0, changes: false }],
  ['An invalid update after a match without a change', update({ q: FIRST, u: UNCHANGED }, { q: FIRST, u: INVALID }), 'no'],
  ['An invalid update after an upsert', update({ q: { _id: 12, k: 1 }, u: INCREMENT, upsert: true }, { q: FIRST, u: INVALID }), 'partly'],
  ['An invalid update by _id', update({ q: { _id: 1 }, u: INVALID }), 'no'],
  ['A retryable invalid update by _id', retryable(update({ q: { _id: 1 }, u: INVALID })), 'no'],
  ['An update without the shard key', retryable(update({ q: { name: 'a' }, u: INCREMENT })), 'yes', { affected: 1 }],
  ['An invalid update without the shard key', retryable(update({ q: { name: 'a' }, u: INVALID })), 'no'],
  ['An invalid findAndModify without the shard key', retryable({ findAndModify: 'c', query: { name: 'a' }, update: INVALID }), 'no'],
  ['A findAndModify', { findAndModify: 'c', query: { name: 'b' }, update: INCREMENT }, 'yes', { affected: 1 }],
  ['A multi-update that fails at its second document', update({ q: { _id: { $in: [1, 3] } }, u: INCREMENT, multi: true }), 'unknown', CHANGES],
  ['A shard key update', retryable(update({ q: { _id: 10, k: 1 }, u: { $set: { k: 100 } } })), 'yes', { affected: 1 }],
  ['An invalid shard key update', retryable(update({ q: FIRST, u: { $set: { k: 100, bad: 1 } } })), 'no'],
  ['A broadcast delete', { delete: 'c', deletes: [{ q: { _id: { $gte: 20 } }, limit: 0 }] }, 'yes', { affected: 12 }],
  ['A bulkWrite that fails after an insert', bulk({ insert: 0, document: { _id: 13, k: 1 } }, { insert: 0, document: FIRST }), 'partly', { affected: 1 }],
  ['A bulkWrite that fails after an upsert', bulk({ update: 0, filter: { _id: 17, k: 1 }, updateMods: INCREMENT, upsert: true }, { insert: 0, document: FIRST }), 'partly'],
  ['A bulkWrite that fails after a match without a change', bulk({ update: 0, filter: FIRST, updateMods: UNCHANGED }, { insert: 0, document: FIRST }), 'no'],
  ['An insert into a capped collection', { insert: 'capped', documents: [{ _id: 1 }, { _id: 2 }, { _id: 2 }] }, 'partly', { affected: 2 }],
  ['A measurement', { insert: 'series', documents: [{ t: new Date(0) }] }, 'yes', { affected: 1 }],
  ['A measurement without a time', { insert: 'series', documents: [{}] }, 'no'],
  ['$out', pipeline({ $match: { _id: 2 } }, { $out: 'target' }), 'yes'],
  ['$merge that fails at one document', pipeline({ $sort: { _id: 1 } }, { $merge: { into: 'target', whenMatched: 'fail' } }), 'unknown', CHANGES],
  ['$merge', pipeline({ $set: { merged: true } }, { $merge: 'target' }), 'yes'],
  ['An aggregation that only reads', pipeline(), undefined],
  ['An insert into the database config', { insert: 'own', documents: [{ _id: 1 }], $db: 'config' }, 'yes'],
  ['A duplicate key in the database config', { insert: 'own', documents: [{ _id: 1 }], $db: 'config' }, 'no'],
  ['w: 0', { ...insert({ _id: 14, k: 1 }), writeConcern: { w: 0 } }, 'acknowledged', CHANGES],
  ['w: 1', { ...insert({ _id: 15, k: 1 }), writeConcern: { w: 1 } }, 'acknowledged', CHANGES],
  ['An unsatisfiable write concern', { ...insert({ _id: 16, k: 1 }), writeConcern: { w: 9 } }, 'unknown', CHANGES],
];

// The fail point failCommand meets an insert on the member that stores it.
const INJECTED = [
  ['An injected error', { errorCode: 2 }, 'no', {}],
  ['An injected write concern error', { writeConcernError: { code: 64, errmsg: 'injected' } }, 'unknown', CHANGES],
];

for (const shards of [2, 0]) describe(shards ? 'Through a router' : 'On a plain set', () => {
  let cluster, front, other, member, nextId = 1000;
  const failing = (daemon, command, data) => failPoint(daemon, 'failCommand', { failCommands: [command], failInternalCommands: true, ...data }, { times: 1 });
  /** Writes to both shards in a new transaction, and returns its commit. */
  async function openTransaction() {
    const fields = { ...newSession(), autocommit: false };
    const { recoveryToken } = await front.run({ ...insert({ _id: nextId++, k: 1 }, { _id: nextId++, k: 100 }), ...fields, startTransaction: true, $db: 'd' });
    return { commitTransaction: 1, ...fields, ...recoveryToken && { recoveryToken }, $db: 'admin' };
  }
  before(async () => {
    cluster = await launchCluster({ shards, members: 1, ...shards && { routers: 2 }, setParameter });
    const clients = await clientsOf(cluster);
    member = clients.sh1 ?? clients.rs0;
    [front, other] = [clients.router ?? member, clients.otherRouter ?? member];
    if (shards) await front.run({ enableSharding: 'd', primaryShard: 'sh1' });
    for (const command of [{ create: 'c', validator: { bad: { $exists: false } } }, { create: 'capped', capped: true, size: 4096, max: 1 },
      { create: 'series', timeseries: { timeField: 't' } }]) await front.run({ ...command, $db: 'd' });
    for (const command of shards ? [{ balancerStop: 1 }, { shardCollection: 'd.c', key: { k: 1 } }, { split: 'd.c', middle: { k: 100 } },
      { moveChunk: 'd.c', find: { k: 100 }, to: 'sh2' }] : []) await front.run(command);
    await front.run({ ...insert({ ...FIRST, name: 'a' }, { _id: 2, k: 100, name: 'b' }, { _id: 3, k: 1, n: 'text' }), $db: 'd' });
  });
  after(() => cluster.stop());

  for (const [name, ...row] of WRITES) test(`${name}: ${row[1]}`, () => check(front, ...row));
  for (const [name, data, ...row] of INJECTED) test(`${name}: ${row[0]}`, async () => {
    await failing(member, 'insert', data);
    await check(front, insert({ _id: nextId++, k: 1 }), ...row);
  });
  test('mapReduce: yes', slowOnly(), () => check(front, { mapReduce: 'c', map: 'function () { emit(1, 1); }', reduce: 'function () { return 1; }', out: 'target' }, 'yes'));

  test('A retry reports the result of its first attempt', async () => {
    const command = retryable(update({ q: FIRST, u: INCREMENT }));
    await check(front, command, 'yes');
    await check(other, command, 'yes', { affected: 1, changes: false });
  });
  if (shards) test('A lost reply: unknown', async () => {
    await failing(member, 'insert', { closeConnection: true });
    await check(front, insert({ _id: nextId++, k: 1 }), 'unknown');
  });
  test('DDL that fails without an effect: no', async () => {
    const verdictOn = async command => (await recordOf(front, command)).applied;
    assert.equal(await verdictOn({ create: 'c', capped: true, size: 4096 }), 'no');
    assert.equal(await verdictOn({ create: 'created' }), undefined);
    // The build fails after it has created the index.
    await front.run({ insert: 'created', documents: [{ a: 1 }, { a: 1 }], $db: 'd' });
    assert.equal(await verdictOn({ createIndexes: 'created', indexes: [{ name: 'a', key: { a: 1 }, unique: true }] }), undefined);
    await failing(member, shards ? '_shardsvrDropCollection' : 'drop', { writeConcernError: { code: 64, errmsg: 'injected' } });
    assert.equal(await verdictOn({ drop: 'created' }), undefined);
  });
  if (!shards) test('The database local has no log', async () => {
    await check(front, { insert: 'own', documents: [{ _id: 1 }, { _id: 1 }], $db: 'local' }, 'partly');
  });

  test('A statement and its commit, which is repeated on another router', async () => {
    const commit = await openTransaction(), { lsid, txnNumber } = commit;
    await check(front, { ...insert({ _id: nextId++, k: 1 }), lsid, txnNumber, autocommit: false }, 'ifCommitted');
    await check(front, commit, 'yes');
    await check(other, commit, 'yes', { changes: false });
  });
  test('A commit after an abort: no', async () => {
    const commit = await openTransaction(), { lsid, txnNumber } = commit;
    await front.run({ abortTransaction: 1, lsid, txnNumber, autocommit: false });
    for (const daemon of [other, front]) await check(daemon, commit, 'no');
  });
  test('An injected NoSuchTransaction means "no" only for an open transaction', async () => {
    const commit = await openTransaction();
    await failing(front, 'commitTransaction', { errorCode: NO_SUCH_TRANSACTION });
    await check(front, commit, 'no');
    await check(front, commit, 'yes');
    for (const [daemon, asked] of [[front, front], [member, other]]) {
      await failing(daemon, 'commitTransaction', { errorCode: NO_SUCH_TRANSACTION });
      await check(asked, commit, 'unknown');
    }
  });
  // The client has given up on a slow router. It has learned the outcome from another one, and has used its session again.
  if (shards) test('A late commit cannot find the record that a later write has replaced', async () => {
    const commit = await openTransaction(), delivery = await failPoint(member, 'hangBeforeSendingCommit'), first = recordOf(front, commit);
    await delivery.reached();
    await front.run({ killOp: 1, op: (await front.operations({ 'command.commitTransaction': 1 }))[0].opid });
    assert.equal((await first).applied, 'unknown');
    await delivery.off();
    await other.run(commit);
    await other.run({ ...insert({ _id: nextId++, k: 1 }), lsid: commit.lsid, txnNumber: Long.fromInt(2), $db: 'd' });
    await until(async () => !(await member.run({ count: 'transactionCoordinators', $db: 'config' })).n);
    const { code, applied } = await recordOf(front, commit);
    assert.deepEqual([code, applied], [NO_SUCH_TRANSACTION, 'unknown']);
  });
});

test('A drop has a verdict if it fails before its decision', slowOnly(), async t => {
  const cluster = await Cluster.start({ argv: parameters({ enableTestCommands: 1 }) }), router = clientOf({ host: cluster.routers[0].hostPort });
  t.after(() => cluster.stop());
  await router.run({ enableSharding: 'd', primaryShard: 'sh1' });
  for (const name of ['c', 'target']) await router.run({ shardCollection: `d.${name}`, key: { k: 'hashed' } });
  await router.run({ ...insert(FIRST), $db: 'd' });
  const [participant] = cluster.sets.sh2.members;
  await failPoint(clientOf({ host: participant.hostPort }), 'failCommand',
    { failCommands: ['_shardsvrDropCollectionParticipant'], failInternalCommands: true, blockConnection: true, blockTimeMS: 2000 }, { times: 1 });
  const decided = await recordOf(router, { drop: 'target', maxTimeMS: 1000 });
  assert.deepEqual([decided.code, decided.applied], [50, undefined]);
  await router.run({ drop: 'target', $db: 'd' });
  await participant.stop('SIGKILL');
  assert.equal((await recordOf(router, { drop: 'c' })).applied, 'no');
  await participant.start();
  assert.equal((await router.run({ count: 'c', $db: 'd' })).n, 1);
});

test('Writes that lack a majority under the parameter rollbacks', slowOnly(), async t => {
  const cluster = new Cluster();
  t.after(() => cluster.stop());
  await cluster.replicaSet('configsvr', 'cfg', 1);
  const set = await startSet(cluster, { name: 'sh1' }), router = clientOf({ host: (await cluster.router(...parameters({ rollbacks: 1 }))).hostPort });
  await router.run({ addShard: set.hosts });
  for (const name of ['c', 'source']) await router.run({ insert: name, documents: [FIRST], $db: 'd' });
  await router.run({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 } });
  await whilePaused(set.others, async () => {
    for (const [command, applied] of [
      [insert({ _id: 2 }), 'acknowledged'],
      [{ ...pipeline({ $match: FIRST }, { $set: { _id: 3 } }, { $merge: 'c' }), aggregate: 'source' }, 'acknowledged'],
      [insert({ _id: 4 }, FIRST), 'unknown'],
      [{ ...insert({ _id: 5 }), writeConcern: { w: 'majority', wtimeout: 1 } }, 'unknown'],
      [{ ...insert({ _id: 6 }), writeConcern: { w: 'majority' }, ...LIMIT }, 'unknown'],
    ]) assert.equal((await recordOf(router, command)).applied, applied, JSON.stringify(command));
  });
});
