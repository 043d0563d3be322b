// The cases whose outcomes are recorded from MongoDB. Each table returns an object with a string for each case.
import { setTimeout as sleep } from 'node:timers/promises';
import { Long } from 'mongodb';
import { failPoint } from '../../support/fail-points.mjs';
import { whilePaused } from '../../support/replica-set.mjs';
import { ANY, commit, counters, increment, newRetryableWrite, newTransaction } from './deployment.mjs';

export const RECORD = new URL('mongodb-8.0.23.json', import.meta.url);

const hasFailed = reply => !reply.ok || reply.writeErrors || reply.nErrors;

function describe(reply) {
  const concern = reply.writeConcernError && `writeConcernError ${reply.writeConcernError.code}`;
  return [reply.ok ? 'ok' : `error ${reply.code}`, concern, ...reply.errorLabels ?? []].filter(Boolean).join(' ');
}

/** Returns statements that fail. `failPoint` is the data of a failCommand for that statement. */
function badStatements(c) {
  const insert = { insert: c, documents: [{}] }, aggregate = (...pipeline) => ({ aggregate: c, pipeline, cursor: {} });
  return {
    'a duplicate key': { insert: c, documents: [{ _id: 2 }] },
    'a duplicate key in bulkWrite': { bulkWrite: 1, ops: [{ insert: 0, document: { _id: 2 } }], nsInfo: [{ ns: `app.${c}` }], $db: 'admin' },
    'an unknown update operator': { update: c, updates: [{ q: {}, u: { $bad: { n: 1 } } }] },
    'an unknown query operator': { find: c, filter: { n: { $bad: 1 } } },
    'an unknown hint': { find: c, hint: 'bad' },
    'an unknown cursor': { getMore: Long.fromInt(7), collection: c },
    'an unknown command': { bad: c },
    'an unknown field of insert': { ...insert, bad: 1 },
    'an unknown field of update': { update: c, updates: [{ q: {}, u: {}, bad: 1 }] },
    'an unknown field of find': { find: c, bad: 1 },
    'an unknown field of distinct': { distinct: c, key: 'n', bad: 1 },
    'an unknown field of findAndModify': { findAndModify: c, remove: true, bad: 1 },
    'an unknown field of aggregate': { ...aggregate(), bad: 1 },
    'an unknown field of create': { create: 'other', bad: 1 },
    'a findAndModify without an action': { findAndModify: c },
    'a negative maxTimeMS': { ...insert, maxTimeMS: -1 },
    'a write concern': { ...insert, writeConcern: { w: 1 } },
    'a read concern': { find: c, readConcern: { level: 'local' } },
    'another API version': { ...insert, apiVersion: '2' },
    'a second start': { ...insert, startTransaction: true },
    'a tailable cursor': { find: c, tailable: true },
    'count': { count: c },
    'drop': { drop: c },
    'listCollections': { listCollections: 1 },
    'explain': { explain: { find: c } },
    'a new index': { createIndexes: c, indexes: [{ key: { n: 1 }, name: 'n' }] },
    '$out': aggregate({ $out: 'other' }),
    'a write to config': { ...insert, $db: 'config' },
    'a write to local': { ...insert, $db: 'local' },
    'a write to system.js': { ...insert, insert: 'system.js' },
    'a bulkWrite to system.js': { bulkWrite: 1, ops: [{ insert: 0, document: {} }], nsInfo: [{ ns: 'app.system.js' }], $db: 'admin' },
    'a write to system.views': { ...insert, insert: 'system.views' },
    'a read of system.views': { find: 'system.views' },
    'a slow read': { find: c, filter: { $where: 'sleep(2000)' }, maxTimeMS: 50 },
    'failCommand with 2': { ...insert, failPoint: { errorCode: 2 } },
    'failCommand with 50': { ...insert, failPoint: { errorCode: 50 } },
    'failCommand with 112': { ...insert, failPoint: { errorCode: 112 } },
    'failCommand with closeConnection': { ...insert, failPoint: { closeConnection: true } },
    'failCommand beyond maxTimeMS': { ...insert, maxTimeMS: 50, failPoint: { blockConnection: true, blockTimeMS: 2000 } },
  };
}

/** Commits a transaction whose second statement has failed. */
export async function failedStatements(d) {
  const collection = await d.newCollection(), outcomes = {};
  for (const [name, { failPoint: failure, ...statement }] of Object.entries(badStatements(collection.collectionName))) {
    const transaction = newTransaction();
    await d.send({ insert: collection.collectionName, documents: [{ name }], ...transaction, startTransaction: true });
    if (failure) await failPoint(d.client, 'failCommand', { failCommands: ['insert'], ...failure }, { times: 1 });
    const reply = await d.send({ ...statement, ...transaction }).catch(() => ({}));
    const ending = describe(await d.send(commit(transaction)));
    outcomes[name] = `${hasFailed(reply) ? 'fails' : 'succeeds'}, commit: ${ending}, stored: ${await collection.countDocuments({ name })}`;
  }
  return outcomes;
}

const WRITES = {
  insert: c => ({ insert: c.collectionName, documents: [{ _id: 3, n: 1 }] }),
  update: c => increment(c, 1),
  'retryable update': c => ({ ...increment(c, 1), ...newRetryableWrite() }),
  updateMany: c => ({ update: c.collectionName, updates: [{ q: {}, u: { $inc: { n: 1 } }, multi: true }] }),
  delete: c => ({ delete: c.collectionName, deletes: [{ q: { _id: 1 }, limit: 1 }] }),
  findAndModify: c => ({ findAndModify: c.collectionName, query: { _id: 1 }, update: { $inc: { n: 1 } } }),
  bulkWrite: c => ({ bulkWrite: 1, ops: [{ insert: 0, document: { _id: 3, n: 1 } }], nsInfo: [{ ns: c.namespace }], $db: 'admin' }),
  $merge: c => ({ aggregate: c.collectionName, pipeline: [{ $set: { n: 1 } }, { $merge: c.collectionName }], cursor: {} }),
  $out: c => ({ aggregate: c.collectionName, pipeline: [{ $set: { n: 1 } }, { $out: c.collectionName }], cursor: {} }),
  createIndexes: c => ({ createIndexes: c.collectionName, indexes: [{ key: { n: 1 }, name: 'n' }] }),
  drop: c => ({ drop: c.collectionName }),
  renameCollection: c => ({ renameCollection: c.namespace, to: `${c.namespace}-renamed`, $db: 'admin' }),
};
const STATEMENTS = {
  'a write in a transaction': (c, transaction) => ({ ...increment(c, 2), ...transaction }),
  'a read in a transaction': (c, transaction) => ({ find: c.collectionName, ...transaction }),
  'a commit': (c, transaction) => commit(transaction),
};

/** Closes the connections of requests that a fault holds up. `settleMs` gives MongoDB's threads time to notice each step. */
export async function departedClients(d, settleMs = 0) {
  const faults = { 'pause': work => whilePaused([d.entry], work), 'fsyncLock': work => d.whileLocked(work) }, outcomes = {};
  if (d.config) faults['pause of the shard'] = work => whilePaused([d.primary], work);
  for (const [fault, during] of Object.entries(faults)) {
    // On MongoDB, fsyncLock waits for the open transactions.
    const cases = await Promise.all(Object.entries({ ...WRITES, ...fault === 'fsyncLock' ? {} : STATEMENTS }).map(async ([name, make]) => {
      const collection = await d.newCollection(), transaction = newTransaction();
      if (name in STATEMENTS) await d.send({ ...increment(collection, 1), ...transaction, startTransaction: true });
      return { name, collection, transaction, command: { ...make(collection, transaction), comment: ANY } };
    }));
    await during(async () => {
      const sockets = await Promise.all(cases.map(({ command }) => d.submit(command)));
      if (fault !== 'pause' && !settleMs) await d.untilRunning(ANY, cases.length);
      await sleep(settleMs);
      for (const socket of sockets) socket.destroy();
      if (fault !== 'pause') await d.send({ ping: 1 });
      await sleep(settleMs);
    });
    await sleep(settleMs);
    await d.send({ ping: 1 }); // this connection is accepted after the others
    await d.untilRunning(ANY, 0);
    for (const { name, collection, transaction } of cases) {
      const ending = name.endsWith('in a transaction') ? `commit: ${describe(await d.send(commit(transaction)))}, ` : '';
      const indexes = await collection.indexes().catch(() => []);
      outcomes[`${name} during ${fault}`] = `${ending}counters: [${await counters(collection)}], indexes: ${indexes.length}`;
    }
  }
  return outcomes;
}

/** Commits three times with a time limit while the primary has no majority, and once more after the repair. */
export async function commitTimeLimits(d) {
  const read = (c, _id) => ({ find: c.collectionName, filter: { _id } });
  const kinds = { 'one write': c => [increment(c, 1)], 'a read': c => [read(c, 1)] }, outcomes = {};
  if (d.config) Object.assign(kinds, { 'two shards': c => [increment(c, 1), increment(c, 101)] });
  for (const [name, statementsOf] of Object.entries(kinds)) {
    const collection = await d.newCollection({ sharded: true }), transaction = newTransaction(), replies = [];
    for (const [i, statement] of statementsOf(collection).entries()) await d.send({ ...statement, ...transaction, ...i ? {} : { startTransaction: true } });
    const request = { ...commit(transaction), writeConcern: { w: 'majority' } };
    await whilePaused(d.secondaries, async () => {
      for (let i = 0; i < 3; i++) replies.push(describe(await d.send({ ...request, maxTimeMS: i ? 100 : 1000 })));
    });
    outcomes[name] = `${replies.join(', ')}, after the repair: ${describe(await d.send(request))}, counters: [${await counters(collection)}]`;
  }
  return outcomes;
}
