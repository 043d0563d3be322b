// Reads the change streams that record.mjs and tokens.test.mjs compare.
import { MongoClient } from 'mongodb';

/** Returns clients of the router and of the shard sh1. The caller closes them. */
export async function connect(cluster) {
  const { host } = (await cluster.status()).find(member => member.set === 'sh1');
  return { router: new MongoClient(cluster.uri), member: new MongoClient(`mongodb://${host}/`, { directConnection: true }) };
}

/** Returns the events of a database as {token, text}, up to and including the insert into its collection `end`. */
export async function readToEnd(db, _data) {
  const events = [];
  for await (const event of db.watch([], { resumeAfter: { _data } })) {
    events.push({ token: event._id._data, text: `${event.operationType} ${event.ns.coll} ${event.documentKey._id}` });
    if (event.ns.coll === 'end') break;
  }
  return events;
}
