// The cells of the table: a transaction begins, another client changes the catalog, and the transaction continues.
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../support/wait.mjs';

export const RECORD = new URL('mongodb-8.0.23.json', import.meta.url);
/** Through a router, the collections are unsharded or have a hashed key. */
export const TOPOLOGIES = ['set', 'unsharded', 'sharded'];
const LEVELS = ['local', 'majority', 'snapshot'];
const DOCUMENTS = 40;

const index = field => ({ createIndexes: 'c', indexes: [{ key: { [field]: 1 }, name: field }] });
const view = { create: 'c', viewOn: 'first', pipeline: [] };
const rename = (from, to) => db => ({ renameCollection: `${db}.${from}`, to: `${db}.${to}`, dropTarget: true });

/** Each row has the earlier state of the namespace `c`, followed by the commands. */
const CHANGES = {
  'create': ['missing', { create: 'c' }],
  'create by insert': ['missing', { insert: 'c', documents: [{ _id: 'new' }] }],
  'create by createIndexes': ['missing', index('a')],
  'create and drop': ['missing', { create: 'c' }, { drop: 'c' }],
  'create again': ['filled', { create: 'c' }],
  'create another': ['filled', { create: 'other' }],
  'createIndexes': ['filled', index('b')],
  'createIndexes when empty': ['empty', index('b')],
  'createIndexes again': ['filled', index('a')],
  'createIndexes that fails': ['filled', { createIndexes: 'c', indexes: [{ key: { b: 1 }, name: 'b', unique: true }] }],
  'dropIndexes': ['filled', { dropIndexes: 'c', index: 'a' }],
  'dropIndexes that fails': ['filled', { dropIndexes: 'c', index: 'b' }],
  'collMod of the validator': ['filled', { collMod: 'c', validator: { x: null } }],
  'collMod of an index': ['filled', { collMod: 'c', index: { name: 'a', hidden: true } }],
  'collMod without a change': ['filled', { collMod: 'c', index: { name: 'a', hidden: false } }],
  'collMod without options': ['filled', { collMod: 'c' }],
  'first array in an index': ['filled', { insert: 'c', documents: [{ _id: 'new', a: [1, 2] }] }],
  'drop': ['filled', { drop: 'c' }],
  'drop when missing': ['missing', { drop: 'c' }],
  'drop and create': ['filled', { drop: 'c' }, { create: 'c' }],
  'rename away': ['filled', rename('c', 'other')],
  'rename into place': ['missing', { create: 'other' }, rename('other', 'c')],
  'rename over': ['filled', { create: 'other' }, rename('other', 'c')],
  'dropDatabase': ['filled', { dropDatabase: 1 }],
  'create a view': ['missing', view],
  'collMod of a view': ['view', { collMod: 'c', viewOn: 'first', pipeline: [{ $match: { _id: 'none' } }] }],
  'drop a view': ['view', { drop: 'c' }],
};

/** Each transaction has its own _id, so that the transactions do not conflict with each other. */
const STATEMENTS = {
  find: _id => ({ find: 'c', filter: { _id } }),
  aggregate: _id => ({ aggregate: 'c', pipeline: [{ $match: { a: _id } }], cursor: {} }),
  distinct: _id => ({ distinct: 'c', key: '_id', query: { _id } }),
  update: _id => ({ update: 'c', updates: [{ q: { _id }, u: { $set: { n: 1 } } }] }),
  updateNothing: () => ({ update: 'c', updates: [{ q: { a: 'none' }, u: { $set: { n: 1 } }, multi: true }] }),
  delete: _id => ({ delete: 'c', deletes: [{ q: { _id }, limit: 1 }] }),
  deleteNothing: () => ({ delete: 'c', deletes: [{ q: { a: 'none' }, limit: 0 }] }),
  modify: _id => ({ findAndModify: 'c', query: { _id }, update: { $set: { n: 1 } } }),
  modifyNothing: () => ({ findAndModify: 'c', query: { _id: 'none' }, remove: true }),
  insert: _id => ({ insert: 'c', documents: [{ _id: -1 - _id }] }),
  upsert: _id => ({ update: 'c', updates: [{ q: { _id: -1 - _id }, u: { $set: { n: 1 } }, upsert: true }] }),
  create: () => ({ create: 'c' }),
  createIndexes: () => index('a'),
};

let databases = 0;

async function prepare(client, topology, state) {
  const admin = client.db('admin'), db = client.db(`catalog${process.pid}_${databases++}`);
  const documents = Array.from({ length: DOCUMENTS }, (_, _id) => ({ _id, a: _id }));
  if (topology !== 'set') await admin.command({ enableSharding: db.databaseName, primaryShard: 'sh1' });
  if (state === 'view') {
    await db.collection('first').insertMany(documents);
    await db.command(view);
  } else if (state === 'missing') {
    await db.createCollection('first');
  } else {
    if (topology === 'sharded') await admin.command({ shardCollection: `${db.databaseName}.c`, key: { _id: 'hashed' } });
    await db.command(index('a'));
    if (state === 'filled') await db.collection('c').insertMany(documents);
  }
  await db.collection('c').find().toArray(); // loads the routing table
  return db;
}

/** Creates the collection whose read gives a transaction its snapshot on every shard. */
export async function createAnchor(client, topology) {
  if (topology !== 'set') await client.db('admin').command({ shardCollection: 'anchor.c', key: { _id: 'hashed' } });
  await client.db('anchor').collection('c').insertOne({});
}

async function begin(client, level) {
  const session = client.startSession();
  session.startTransaction({ readConcern: { level } });
  await client.db('anchor').collection('c').find({}, { session }).toArray();
  return session;
}

async function change(client, db, commands) {
  for (const command of commands) {
    const sent = typeof command === 'function' ? client.db('admin').command(command(db.databaseName)) : db.command(command);
    await sent.catch(error => { if (![27, 67, 11000].includes(error.code)) throw error; });
  }
}

const failure = error => `${error.hasErrorLabel('TransientTransactionError') ? 'transient' : 'error'} ${error.code}`;

/** Returns the error, or the number of documents that the statement has found or written. */
function outcomeOf(db, command, session) {
  return db.command(command, { session }).then(reply => {
    if (reply.writeErrors) return `error ${reply.writeErrors[0].code}`;
    return `ok ${(reply.cursor?.firstBatch ?? reply.values)?.length ?? (reply.lastErrorObject ?? reply).n ?? 0}`;
  }, failure);
}

const commit = session => session.commitTransaction().then(() => 'commits', failure);

/** Returns the names of the changes that apply to a topology. */
export const changesOf = topology => Object.keys(CHANGES).filter(name => topology !== 'sharded' || ['filled', 'empty'].includes(CHANGES[name][0]));

/** Returns {level: {statement: outcome}} for transactions that have not used the namespace before the change. */
export async function runAfterChange(client, topology, name) {
  const [state, ...commands] = CHANGES[name], db = await prepare(client, topology, state), cells = [], row = {};
  for (const level of LEVELS) {
    for (const statement of Object.keys(STATEMENTS).filter(s => level === 'local' || !s.startsWith('create'))) {
      cells.push({ level, statement, session: await begin(client, level) });
    }
  }
  await change(client, db, commands);
  await db.collection('c').find().toArray();
  for (const [id, { level, statement, session }] of cells.entries()) {
    (row[level] ??= {})[statement] = await outcomeOf(db, STATEMENTS[statement](id), session);
  }
  for (const { level, statement, session } of cells) {
    if (statement === 'insert' && row[level].insert.startsWith('ok')) row[level].insert += `, ${await commit(session)}`;
    await session.endSession();
  }
  await db.dropDatabase();
  return row;
}

export const FIRST_USES = ['find', 'updateNothing', 'insert'];

/**
 * Changes the catalog after a transaction has used the namespace. Returns whether the change waits for the transaction, and the
 * outcomes of another insert and of the commit. The change counts as waiting if it has not ended after `patienceMs`.
 */
export async function runAfterUse(client, topology, name, use, patienceMs) {
  const [state, ...commands] = CHANGES[name], db = await prepare(client, topology, state), session = await begin(client, 'local');
  const outcomes = [await outcomeOf(db, STATEMENTS[use](0), session)];
  if (outcomes[0].startsWith('ok')) {
    const changed = change(client, db, commands).then(() => 'proceeds');
    if (state === 'missing' && name.startsWith('create')) await until(() => db.listCollections({ name: 'c' }, { nameOnly: true }).hasNext());
    outcomes[0] = await Promise.race([changed, sleep(patienceMs, 'waits', { ref: false })]);
    outcomes.push(await outcomeOf(db, STATEMENTS.insert(1), session));
    if (outcomes[1].startsWith('ok')) outcomes.push(await commit(session));
    await session.endSession();
    await changed;
  }
  await session.endSession();
  await db.dropDatabase();
  return outcomes.join(', ');
}
