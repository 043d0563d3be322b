// Helpers for the tests that replay one member's oplog on another member.
import { BSON } from 'mongodb';

const exact = { promoteValues: false };

/** Returns the options, indexes and documents of a database's collections, and its users and roles. */
export async function state(client, name) {
  const db = client.db(name), found = {};
  for (const { name, type, options } of await db.listCollections({}, exact).toArray()) {
    const c = db.collection(name), stored = type !== 'view' && !name.startsWith('system.');
    found[name] = {
      options,
      indexes: stored && Object.fromEntries((await c.listIndexes(exact).toArray()).map(spec => [spec.name, BSON.EJSON.stringify(spec)])),
      documents: stored && (await c.find({}, exact).toArray()).map(one => BSON.EJSON.stringify(one, { relaxed: false })).sort(),
    };
  }
  for (const kind of ['users', 'roles']) found[kind] = await client.db('admin').collection(`system.${kind}`).find({ db: name }).toArray();
  return found;
}

export const now = async client => (await client.db('admin').command({ ping: 1 })).operationTime;

/** Returns the operations after a time as mongorestore sends them: without UUIDs, and without the daemons' own collections. */
export async function oplogAfter(client, time) {
  const entries = await client.db('local').collection('oplog.rs').find({ ts: { $gt: time } }, exact).toArray();
  return entries.flatMap(e => e.o.applyOps ?? e).filter(e => e.op !== 'n' && !e.ns.startsWith('config.')).map(({ op, ns, o, o2 }) => ({ op, ns, o, ...o2 && { o2 } }));
}
