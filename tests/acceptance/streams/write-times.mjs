// Scenes that compare the times of every kind of write. Each write yields one line with these parts:
//
//   oplog       The operations of each entry. Brackets stand for applyOps, and an apostrophe for a session.
//   events      For each change event, the number of the entry that has its time.
//   snapshots   For each entry, the count of the documents and the sum of their fields n at its time.
//   reply       The number of the entry whose time is the write's operationTime.
import { until } from '../../support/wait.mjs';

const ids = (from, n) => Array.from({ length: n }, (_, i) => from + i), documents = (from, n) => ids(from, n).map(_id => ({ _id }));
const increment = { $inc: { n: 1 } }, among = (...list) => ({ _id: { $in: list } });
const insert = _id => ({ insertOne: { document: { _id } } });
const update = _id => ({ updateOne: { filter: { _id }, update: increment, upsert: true } });
const remove = _id => ({ deleteOne: { filter: { _id } } });
const removeMany = (...list) => ({ deleteMany: { filter: among(...list) } });
const mixed = [insert(10), insert(11), update(0), update(12), remove(1), remove(2), insert(13)];

const bulk = (list, options) => (c, session) => c.bulkWrite(list, { session, ...options });
const clientBulk = list => (c, session, client) =>
  client.bulkWrite(list.flatMap(Object.entries).map(([name, fields]) => ({ namespace: c.namespace, name, ...fields })), { session });
// Unlike the driver's methods, a command is not retryable.
const command = (name, fields) => (c, session, client) => client.db(c.dbName).command({ [name]: c.collectionName, ...fields }, { session });
const transaction = list => (c, session) => session.withTransaction(() => bulk(list)(c, session));
const merge = (from, options) => (c, session, client) =>
  client.db(c.dbName).aggregate([{ $documents: documents(from, 3) }, { $set: { n: 1 } }, { $merge: { into: c.collectionName, ...options } }], { session }).toArray();

async function changeIndexes(c, session, client) {
  const indexed = client.db(c.dbName).collection('indexed');
  await indexed.createIndexes([{ key: { a: 1 } }, { key: { b: 1 } }], { session });
  await indexed.dropIndexes({ session });
}

async function expire(c, session, client, s) {
  const set = parameter => s.sh1.db('admin').command({ setParameter: 1, ...parameter });
  await set({ ttlMonitorEnabled: false });
  await set({ ttlMonitorSleepSecs: 1 });
  await c.updateMany({}, { $set: { at: new Date(0) } });
  await c.createIndex({ at: 1 }, { expireAfterSeconds: 0 });
  await s.begin();
  await set({ ttlMonitorEnabled: true });
  await until(async () => !await c.findOne());
}

const capped = max => ({ options: { capped: true, size: 1 << 20, max } });

// Each write starts with a new collection that has `options` and `count` documents. `omit` lists the parts that are not compared.
const writes = [
  ['insertOne', bulk([insert(10)])],
  ['insertMany', bulk(ids(10, 3).map(insert))],
  ['insertMany, unordered', bulk(ids(10, 3).map(insert), { ordered: false })],
  ['insertMany, not retryable', command('insert', { documents: documents(10, 3) })],
  ['insertMany with a duplicate', command('insert', { documents: [10, 11, 0, 12, 13].map(_id => ({ _id })), ordered: false })],
  ['insertMany that stops at a duplicate', command('insert', { documents: [10, 11, 0, 12].map(_id => ({ _id })) })],
  ['insertMany, clustered', bulk(ids(10, 3).map(insert)), { options: { clusteredIndex: { key: { _id: 1 }, unique: true } } }],
  ['insertMany, capped', bulk(ids(10, 3).map(insert)), capped(100)],
  ['insertOne, capped and full', bulk([insert(10)]), capped(6)],
  ['insertMany, capped and full', bulk(ids(10, 3).map(insert)), capped(6)],
  ['updateMany', (c, session) => c.updateMany(among(0, 1, 2), increment, { session })],
  ['updates', bulk(ids(0, 3).map(update))],
  ['upserts', bulk(ids(10, 3).map(update))],
  ['updates and upserts, not retryable', command('update', { updates: [10, 0, 11].map(_id => ({ q: { _id }, u: increment, upsert: true })) })],
  ['replacements', bulk(ids(0, 3).map(_id => ({ replaceOne: { filter: { _id }, replacement: { n: 1 } } })))],
  ['deletes', bulk(ids(0, 3).map(remove))],
  ['deletes, not retryable', command('delete', { deletes: ids(0, 3).map(_id => ({ q: { _id }, limit: 1 })) })],
  ['deleteMany', bulk([removeMany(0, 1, 2)])],
  ['deleteMany of one', bulk([removeMany(0, 10)])],
  ['deleteMany, capped', bulk([removeMany(0, 1, 2)]), capped(100)],
  ['deleteMany with pre-images', bulk([removeMany(0, 1, 2)]), { options: { changeStreamPreAndPostImages: { enabled: true } } }],
  ['deleteMany among deletes', bulk([remove(0), removeMany(1, 2), removeMany(3, 4), remove(5)])],
  ['findAndModify', (c, session) => c.findOneAndUpdate({ _id: 0 }, increment, { session })],
  ['findAndModify that deletes', (c, session) => c.findOneAndDelete({ _id: 0 }, { session })],
  ['mixed bulk', bulk(mixed)],
  ['bulkWrite command', clientBulk(mixed)],
  ['bulkWrite command, not retryable', clientBulk([...mixed, removeMany(3, 4)])],
  ['$merge', merge(4)],
  ['$merge that only inserts', merge(10, { whenMatched: 'fail' })],
  ['transaction', transaction(mixed)],
  ['transaction of one write', transaction([update(0)])],
  ['insertMany of 510', command('insert', { documents: documents(10, 510) })],
  ['deleteMany of 23', bulk([removeMany(...ids(0, 23))]), { count: 25 }],
  ['TTL', expire, { count: 13, omit: ['reply'] }],
  ['$out', (c, session) => c.aggregate([{ $out: 'out' }], { session }).toArray(), { omit: ['reply'] }],
  ['indexes of a new collection', changeIndexes],
];

/** Joins the words, and abbreviates long runs of equal words. */
const abbreviate = words => `${words.join(' ')} `.replace(/(?<!\S)(\S+ )\1{7,}/g, (run, word) => `${word.trim()}*${run.length / word.length} `).trim();

const operationsOf = entry => (entry.o.applyOps ? `[${abbreviate(entry.o.applyOps.map(one => one.op))}]` : entry.op) + (entry.lsid ? "'" : '');

async function snapshotAt(db, name, atClusterTime) {
  const { cursor } = await db.command({ find: name, batchSize: 1000, readConcern: { level: 'snapshot', atClusterTime } });
  return `${cursor.firstBatch.length}+${cursor.firstBatch.reduce((sum, doc) => sum + (doc.n ?? 0), 0)}`;
}

/** Runs a write through the client `via`, and says its line. The line describes the oplog of `shard` and the events of `watched`. */
async function describe(s, collection, name, write, { via, shard = 'sh1', watched = via, omit = [] }) {
  const db = s[via].db(s.name);
  await s.begin();
  const replied = await s[via].withSession(async session => {
    await write(db.collection(collection), session, s[via], s);
    return session.operationTime;
  });
  await db.collection(collection).countDocuments(); // waits for the participants of a commit
  const ns = new RegExp(`^${s.name}\\.`), filter = { ts: { $gte: s.start }, op: { $ne: 'n' }, fromMigrate: { $ne: true }, $or: [{ ns }, { 'o.applyOps.ns': ns }] };
  const entries = await s[shard].db('local').collection('oplog.rs').find(filter).toArray(), operations = entries.map(operationsOf);
  const number = time => entries.findIndex(entry => time?.equals(entry.ts)) + 1;
  const parts = {
    oplog: operations,
    events: (await s.events({ showExpandedEvents: true }, { via: watched, on: 1, silent: true })).map(event => number(event.clusterTime)),
    snapshots: await Promise.all(entries.map(entry => snapshotAt(db, collection, entry.ts))),
    reply: [number(replied)],
  };
  s.say(`${name}: ${Object.keys(parts).filter(part => !omit.includes(part)).map(part => `${part} ${abbreviate(parts[part])}`).join('; ')}`);
}

async function describeAll(s, via) {
  for (const [i, [name, write, { options, count = 6, ...how } = {}]] of writes.entries()) {
    await (await s.db.createCollection(`c${i}`, options)).insertMany(documents(0, count));
    await describe(s, `c${i}`, name, write, { via, ...how });
  }
}

export const timesOnMember = s => describeAll(s, 'sh1');
export const timesOnRouter = s => describeAll(s, 'router');

export async function timesOnShards(s) {
  const keys = [0, 100, 1, 101, 2, 102, 3, 4, 103, 104];
  await s.spread({ _id: 1 }, { _id: 100 });
  for (const shard of ['sh1', 'sh2']) {
    for (const [name, write] of [
      ['ordered inserts', bulk(keys.map(insert))],
      ['ordered updates', bulk(keys.map(update))],
      ['ordered deletes', bulk(keys.map(remove))],
      ['unordered inserts', bulk(keys.map(insert), { ordered: false })],
      ['updateMany', (c, session) => c.updateMany({}, increment, { session })],
      ['ordered deletes, not retryable', command('delete', { deletes: keys.map(_id => ({ q: { _id }, limit: 1 })) })],
    ]) await describe(s, 'c', `${name} on ${shard}`, write, { via: 'router', shard, watched: shard, omit: ['snapshots', 'reply'] });
  }
}

export async function timesOfMovedDocument(s) {
  await s.spread({ k: 1 }, { k: 100 });
  for (const [k, shard] of ['sh1', 'sh2'].entries()) {
    await s.c.insertOne({ k });
    await describe(s, 'c', shard, (c, session) => c.updateOne({ k }, { $inc: { k: 100 } }, { session }), { via: 'router', shard, omit: ['events', 'snapshots', 'reply'] });
  }
}
