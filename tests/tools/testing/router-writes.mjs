// Writes that a router cannot simply forward: statements without the shard key, and commands on a missing database.
// router-writes.json has the outcomes of MongoDB 8.0.23. To record them again, run `make record T=router-writes`.
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Long, UUID } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';

export const RECORD = new URL('router-writes.json', import.meta.url);

const set = { $set: { v: 1 } };

// Each entry changes a valid statement. `q` adds conditions, `coll` names another collection, and `only` and `except`
// select commands.
const STATEMENTS = {
  valid: {},
  '$expr': { q: { $expr: { $gt: ['$a', 0] } } },
  '$expr in $or': { q: { $or: [{ $expr: { $gt: ['$a', 0] } }, { b: 1 }] } },
  '$sampleRate': { q: { $sampleRate: 0.999999999 } },
  '$where': { q: { $where: 'true' } },
  '$jsonSchema': { q: { $jsonSchema: {} } },
  '$text without an index': { q: { $text: { $search: 'cake' } } },
  'unknown query operator': { q: { b: { $nope: 1 } } },
  'two equalities on a path': { q: { $and: [{ 'o.p': 1 }, { o: { p: 1 } }] } },
  'unknown update operator': { u: { $nope: { v: 1 } } },
  'conflicting paths': { u: { $set: { v: 1 }, $inc: { v: 1 } } },
  'changed _id': { u: [{ $set: { _id: { $rand: {} } } }] },
  'positional operator without an array': { u: { $set: { 'v.$': 1 } } },
  'field with a dollar sign': { u: { $set: { $v: 1 } } },
  'stage that updates do not have': { u: [{ $match: {} }] },
  'unused array filter': { arrayFilters: [{ x: 1 }] },
  'array filter with a pipeline': { u: [set], arrayFilters: [{ x: 1 }] },
  'missing array filter': { u: { $set: { 'list.$[x]': 1 } } },
  'constants without a pipeline': { c: { x: 1 }, only: 'update' },
  'constants in the filter': { c: { x: 0 }, u: [set], q: { $expr: { $gt: ['$a', '$$x'] } }, only: 'update' },
  'unknown hint': { hint: 'nope' },
  'unknown collation': { collation: { locale: 'nope' } },
  'failed validation': { u: { $set: { forbidden: 1 } } },
  'array in the shard key': { u: { $set: { k: [1] } } },
  'invalid sort': { sort: { a: 2 }, only: 'findAndModify' },
  'mixed projection': { fields: { a: 1, b: 0 }, only: 'findAndModify' },
  'unknown projection operator': { fields: { a: { $nope: 1 } }, only: 'findAndModify' },
  'positional projection': { fields: { 'list.$': 1 }, q: { list: 1 }, only: 'findAndModify' },
  'positional projection of the new document': { fields: { 'list.$': 1 }, new: true, q: { list: 1 }, only: 'findAndModify' },
  'time series': { coll: 'series', except: 'findAndModify' },
};

const COMMANDS = {
  update: (coll, q, u, rest) => ({ update: coll, updates: [{ q, u, ...rest }] }),
  findAndModify: (coll, query, update, rest) => ({ findAndModify: coll, query, update, ...rest }),
  bulkWrite: (coll, filter, updateMods, rest) => ({ bulkWrite: 1, ops: [{ update: 0, filter, updateMods, ...rest }], nsInfo: [{ ns: `divided.${coll}` }] }),
  delete: (coll, q, u, rest) => ({ delete: coll, deletes: [{ q, limit: 1, ...rest }] }),
};

/** Returns the code of the command's first error, or 0. */
const codeOf = promise => promise.then(reply => reply.writeErrors?.[0].code ?? reply.cursor?.firstBatch[0]?.code ?? 0, e => e.code);

async function prepareCollections(client) {
  const db = client.db('divided'), admin = client.db('admin');
  await db.dropDatabase();
  await db.createCollection('c', { validator: { forbidden: { $exists: false } } });
  await admin.command({ shardCollection: 'divided.c', key: { k: 'hashed' } });
  await admin.command({ shardCollection: 'divided.series', key: { k: 'hashed' }, timeseries: { timeField: 't', metaField: 'k' } });
  await db.collection('series').insertMany(Array.from({ length: 8 }, (_, k) => ({ k, a: 1, t: new Date(0) })));
  return db;
}

/** Returns the codes of each statement: if it matches, if it does not, and as an upsert in both cases. */
export async function dividedStatements(client) {
  const db = await prepareCollections(client), session = client.startSession(), outcomes = {};
  let txnNumber = 0, unmatched = 100;
  for (const [name, { q, u, coll = 'c', only, except, ...rest }] of Object.entries(STATEMENTS)) {
    for (const [command, build] of Object.entries(COMMANDS)) {
      if ((only && command !== only) || command === except || (command === 'delete' && (u || rest.arrayFilters))) continue;
      for (const retryable of [true, false]) {
        await db.collection('c').insertMany([1, 2].map(k => ({ k, a: 1, list: [1], o: { p: 1 } })));
        const codes = [];
        for (const upsert of command === 'delete' ? [undefined] : [false, true]) {
          for (const a of [1, ++unmatched]) {
            const body = build(coll, { a, ...q }, u ?? set, { ...rest, ...upsert && { upsert } });
            if (retryable) body.txnNumber = Long.fromNumber(++txnNumber);
            codes.push(await codeOf((command === 'bulkWrite' ? client.db('admin') : db).command(body, { session })));
          }
        }
        outcomes[`${name}: ${retryable ? 'retryable ' : ''}${command}`] = codes.join(' ');
      }
    }
  }
  await session.endSession();
  return outcomes;
}

const ON_MISSING_DATABASE = {
  update: { update: 'c', updates: [{ q: {}, u: set }] },
  'update of many': { update: 'c', updates: [{ q: {}, u: set, multi: true }] },
  'invalid update': { update: 'c', updates: [{ q: {}, u: { $nope: { v: 1 } } }] },
  'update with a UUID': { update: 'c', updates: [{ q: {}, u: set }], collectionUUID: new UUID() },
  delete: { delete: 'c', deletes: [{ q: {}, limit: 1 }] },
  'delete of many': { delete: 'c', deletes: [{ q: {}, limit: 0 }] },
  'invalid delete': { delete: 'c', deletes: [{ q: { $nope: 1 }, limit: 0 }] },
  findAndModify: { findAndModify: 'c', update: set },
  'findAndModify that removes': { findAndModify: 'c', remove: true },
  'invalid findAndModify': { findAndModify: 'c', update: { $nope: { v: 1 } } },
  find: { find: 'c' },
  count: { count: 'c' },
  distinct: { distinct: 'c', key: 'a' },
  aggregate: { aggregate: 'c', pipeline: [], cursor: {} },
  $merge: { aggregate: 'c', pipeline: [{ $merge: 'd' }], cursor: {} },
  drop: { drop: 'c' },
  dropIndexes: { dropIndexes: 'c', index: '*' },
  collMod: { collMod: 'c' },
};
const IN_TRANSACTION = ['update', 'delete', 'findAndModify', 'find'];

/** Returns the code of each command on a database that does not exist, and whether it creates a database or a collection. */
export async function missingDatabases(client) {
  const outcomes = {}, requests = Object.entries(ON_MISSING_DATABASE).map(([name, body]) => [name, db => db.command(body)]);
  for (const name of IN_TRANSACTION) {
    requests.push([`${name} in a transaction`,
      db => client.withSession(session => session.withTransaction(() => db.command(ON_MISSING_DATABASE[name], { session })))]);
  }
  for (const [i, [name, run]] of requests.entries()) {
    const db = client.db(`missing${i}`), code = await codeOf(run(db));
    const exists = await client.db('config').collection('databases').countDocuments({ _id: db.databaseName }) > 0;
    outcomes[name] = `${code}${exists ? ' database' : ''}${await db.listCollections().hasNext() ? ' collection' : ''}`;
    if (exists) await db.dropDatabase();
  }
  return outcomes;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const cluster = await Cluster.start({ mongodb: true }), { client } = cluster;
  const record = { divided: await dividedStatements(client), missing: await missingDatabases(client) };
  fs.writeFileSync(RECORD, `${JSON.stringify(record, null, 1)}\n`);
  await cluster.stop();
}
