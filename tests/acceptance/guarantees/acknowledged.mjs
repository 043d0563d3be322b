// The forms of write that a majority read must show as soon as they are acknowledged.
import assert from 'node:assert/strict';
import { newSession } from '../../support/requests.mjs';

const upsert = (name, _id) => ({ update: name, updates: [{ q: { _id }, u: { $set: { done: true } }, upsert: true }] });
const pipeline = (_id, stage) => ({ aggregate: 'keys', pipeline: [{ $limit: 1 }, { $replaceWith: { _id, done: true } }, stage], cursor: {} });

/** In a cluster, the other shard receives the first statement and coordinates. */
async function transaction(run, _id, concern, ids) {
  const session = { ...newSession(), autocommit: false };
  for (const [i, id] of ids.entries()) await run({ ...upsert('forms', id), ...session, ...!i && { startTransaction: true } });
  await run({ commitTransaction: 1, ...session, ...concern, $db: 'admin' });
}

/** Each form leaves the document {_id, done: true} in the collection `forms`, unless it names another one. */
const FORMS = {
  insert: { write: (run, _id, concern) => run({ insert: 'forms', documents: [{ _id, done: true }], ...concern }) },
  'an ordered insert on two shards': {
    hasSteps: true,
    write: (run, _id, concern) => run({ insert: 'forms', documents: [-_id, _id, -_id - 0.5].map(id => ({ _id: id, done: true })), ...concern }),
  },
  upsert: { write: (run, _id, concern) => run({ ...upsert('forms', _id), ...newSession(), ...concern }) },
  'an update without the shard key': {
    prepare: _id => ({ _id, label: _id }),
    write: (run, _id, concern) => run({ update: 'forms', updates: [{ q: { label: _id }, u: { $set: { done: true } } }], ...newSession(), ...concern }),
  },
  findAndModify: { write: (run, _id, concern) => run({ findAndModify: 'forms', query: { _id }, update: { done: true }, upsert: true, ...concern }) },
  bulkWrite: {
    write: (run, _id, concern) => run({ bulkWrite: 1, nsInfo: [{ ns: 'app.forms' }], ops: [{ insert: 0, document: { _id, done: true } }], ...concern, $db: 'admin' }),
  },
  'a transaction': { write: (run, _id, concern) => transaction(run, _id, concern, [_id]) },
  'a transaction on two shards': { write: (run, _id, concern) => transaction(run, _id, concern, [-_id, _id]) },
  $merge: { hasSteps: true, write: (run, _id, concern) => run({ ...pipeline(_id, { $merge: 'forms' }), ...concern }) },
  'a shard key update': {
    collection: 'movingForms',
    prepare: _id => ({ _id, key: -_id }),
    write: (run, _id, concern) => run({ update: 'movingForms', updates: [{ q: { key: -_id }, u: { $set: { key: _id, done: true } } }], ...newSession(), ...concern }),
  },
};

let lastId = 0;

/** Inserts the documents that the forms need, and returns the runs. The default write concern is w: 1 beside an arbiter. */
export async function prepareForms(t) {
  const concerns = [{ writeConcern: { w: 'majority' } }, ...t.mode.arbiter ? [] : [{}]];
  const runs = Object.entries(FORMS).flatMap(([name, form]) => concerns.map(concern => ({ collection: 'forms', ...form, name, concern, _id: ++lastId })));
  for (const { collection, prepare, _id } of runs) if (prepare) await t.client.run({ insert: collection, documents: [prepare(_id)], ...concerns[0] });
  return runs;
}

/** Returns true if a read at this level finds the result of the run. */
export const shows = async (client, { collection, _id }, level) =>
  (await client.read({ find: collection, filter: { _id, done: true }, readConcern: { level } })).length === 1;

export async function writeAndRead(client, run) {
  await run.write(client.run, run._id, run.concern);
  assert.ok(await shows(client, run, 'majority'), `A majority read misses ${run.name} with ${JSON.stringify(run.concern)}.`);
}
