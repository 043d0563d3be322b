// Makes a shard fail a command with failCommand, and describes the router's reply.
import { Long, UUID } from 'mongodb';
import { failPoint } from '../../support/fail-points.mjs';
import * as wire from '../../support/wire.mjs';

export const RECORD = new URL('mongodb-8.0.23.json', import.meta.url);
const CODES = [6, 7, 89, 9001, 91, 11600, 189, 10107, 11602, 13435, 13436, 134, 262, 24, 50, 112, 11601, 2];
const PERSISTENT = 20; // more failures than MongoDB's router has attempts
const concernError = code => ({ writeConcernError: { code, errmsg: 'injected' } });

/** Maps the name of each fault to the number of failures and the fail point's data. */
const FAULTS = Object.fromEntries([
  ...CODES.map(code => [`${code}`, [PERSISTENT, { errorCode: code }]]),
  ...[89, 91, 10107, 262].map(code => [`${code} once`, [1, { errorCode: code }]]),
  ['disconnect', [PERSISTENT, { closeConnection: true }]],
  ['disconnect once', [1, { closeConnection: true }]],
  ...[64, 89, 91, 11602].map(code => [`concern ${code}`, [PERSISTENT, concernError(code)]]),
  ['concern 91 once', [1, concernError(91)]],
]);

// Negative keys are on sh1, which fails. The others are on sh2.
const insert = (...keys) => ({ insert: 'c', documents: keys.map(k => ({ k })) });
const update = { update: 'c', updates: [{ q: { k: -1 }, u: { $inc: { n: 1 } } }] };
const remove = { delete: 'c', deletes: [{ q: { k: -2 }, limit: 1 }] };
const findAndModify = { findAndModify: 'c', query: { k: -1 }, update: { $inc: { n: 1 } } };
const bulkWrite = { bulkWrite: 1, ops: [{ insert: 0, document: { k: -2 } }], nsInfo: [{ ns: 'app.c' }], $db: 'admin' };
const find = { find: 'c', filter: { k: -1 } };
const commit = { commitTransaction: 1, $db: 'admin' };
const retryable = command => ({ ...command, txnNumber: Long.ONE });
const transaction = (...commands) => commands.map((command, i) => ({ ...retryable(command), autocommit: false, ...i ? {} : { startTransaction: true } }));

/** Each operation is a list of commands in one session. The last one meets the fault. */
export const OPERATIONS = {
  'retryable insert': [retryable(insert(-2))],
  'retryable insert on two shards': [retryable(insert(2, -2))],
  'retryable update': [retryable(update)],
  'retryable delete': [retryable(remove)],
  'retryable findAndModify': [retryable(findAndModify)],
  'retryable bulkWrite': [retryable(bulkWrite)],
  insert: [insert(-2)],
  findAndModify: [findAndModify],
  bulkWrite: [bulkWrite],
  find: [find],
  'aggregate on two shards': [{ aggregate: 'c', pipeline: [{ $count: 'n' }], cursor: {} }],
  count: [{ count: 'c' }],
  getMore: [{ ...find, batchSize: 0 }, { getMore: null, collection: 'c' }],
  'insert in a transaction': transaction(insert(-2), insert(-2)),
  'find in a transaction': transaction(insert(-2), find),
  'find that starts a transaction': transaction(find),
  commit: transaction(insert(-2), commit),
  'commit of reads': transaction({ find: 'c', filter: { k: { $in: [-1, 1] } } }, commit),
  abort: transaction(insert(-2), { abortTransaction: 1, $db: 'admin' }),
};

/** Returns the names of the faults that apply. Reads and the statements of a transaction have no write concern. */
export const faultsOf = operation =>
  Object.keys(FAULTS).filter(fault => !fault.startsWith('concern') || !/^(find$|aggregate|count|getMore)|a transaction/.test(operation));

const send = (port, command) => wire.send(port, { ...command, $db: command.$db ?? 'app' });

function describe(reply) {
  const statement = reply.writeErrors?.[0] ?? (reply.nErrors && reply.cursor.firstBatch[0]), concern = reply.writeConcernError;
  const parts = [!reply.ok && `error ${reply.code}`, statement && `writeError ${statement.code}`, concern && `writeConcernError ${concern.code}`];
  return [...parts, ...reply.errorLabels ?? []].filter(Boolean).join(' ') || 'ok';
}

export async function createCollection(client) {
  const admin = client.db('admin');
  await admin.command({ balancerStop: 1 });
  await admin.command({ enableSharding: 'app', primaryShard: 'sh2' });
  await admin.command({ shardCollection: 'app.c', key: { k: 1 } });
  await admin.command({ split: 'app.c', middle: { k: 0 } });
  await admin.command({ moveChunk: 'app.c', find: { k: -1 }, to: 'sh1' });
  await client.db('app').command(insert(-1, 1));
}

/** Returns the outcome and the number of failed attempts, such as "error 89 (4)". `router` and `shard` are the ports of the router and of sh1. */
export async function runCell(router, shard, operation, fault) {
  const lsid = { id: new UUID() }, commands = OPERATIONS[operation], last = { ...commands.at(-1), lsid };
  for (const command of commands.slice(0, -1)) {
    const reply = await send(router, { ...command, lsid });
    if (describe(reply) !== 'ok') throw new Error(`Failed to prepare ${operation}: ${JSON.stringify(reply)}`);
    if ('getMore' in last) last.getMore = reply.cursor.id;
  }
  const [times, data] = FAULTS[fault], [name] = Object.keys(last);
  // shardlet's router sends the statements of a bulkWrite as ordinary writes.
  const filter = { failCommands: name === 'bulkWrite' ? [name, 'insert'] : [name], failInternalCommands: true, ...last.$db ? {} : { namespace: 'app.c' } };
  const point = await failPoint({ host: `127.0.0.1:${shard}` }, 'failCommand', { ...filter, ...data }, { times }), reply = await send(router, last);
  return `${describe(reply)} (${await point.off()})`;
}
