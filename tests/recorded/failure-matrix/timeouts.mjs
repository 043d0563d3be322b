// The operations of clients that give up during a pause, and then repeat the request or commit. operations.mjs describes the fields.
import { randomUUID } from 'node:crypto';
import { SHORT_MS, both, collectionOn, counters, done, exists, increment } from './operations.mjs';

/** Delays a step until the deployment has recovered, so that the step does not race with the abandoned request. */
const later = step => (x, opened) => x.recovered.then(() => step(x, opened));

const updateOne = { ...counters, run: x => x.writes.updateOne({ _id: x.a }, increment) };
// Each attempt has new ids, as it has if the driver generates them.
const copy = (x, side) => ({ _id: `${x[side]}-${randomUUID()}`, copyOf: x[side] });
const copies = async x => `copies ${(await Promise.all([x.a, x.z].map(copyOf => x.writes.countDocuments({ copyOf })))).join(' and ')}`;
const retryableWrites = {
  updateOne,
  findOneAndUpdate: { ...counters, run: x => x.writes.findOneAndUpdate({ _id: x.a }, increment) },
  insertMany: { run: x => x.writes.insertMany([copy(x, 'a'), copy(x, 'z')], { ordered: false }), effect: copies },
  bulkWrite: { ...counters, run: x => x.writes.bulkWrite([x.a, x.z].map(_id => ({ updateOne: { filter: { _id }, update: increment } }))) },
};
const repeated = (name, write, client) => ({ name: `${name}, repeated`, ...write, afterError: later(write.run), client });
const writes = [
  ...Object.entries(retryableWrites).flatMap(([name, write]) => [repeated(name, write), repeated(`${name}, not retryable`, write, { retryWrites: false })]),
  repeated('updateMany', { ...counters, run: x => x.writes.updateMany(both(x), increment) }),
  { name: 'updateOne, not retryable, repeated at once', ...updateOne, afterError: updateOne.run, client: { retryWrites: false } },
];

const ddl = [
  repeated('renameCollection', {
    setUp: collectionOn('sh1'),
    run: x => x.admin.command({ renameCollection: `${x.name}.c`, to: `${x.name}.renamed` }),
    effect: async x => done(await exists(x, 'renamed')),
  }),
  {
    name: 'drop, then insert',
    setUp: collectionOn('sh1'),
    run: x => x.db.command({ drop: 'c' }),
    afterError: later(x => x.db.collection('c').insertOne({ _id: 2 })),
    effect: async x => `ids [${(await x.db.collection('c').distinct('_id')).sort()}]`,
  },
];

// A transfer consists of a debit on the given side and a credit on sh1.
const debit = side => async x => {
  const session = x.client.startSession();
  session.startTransaction();
  await x.accounts.insertOne({ _id: `${x[side]}-debit` }, { session });
  return session;
};
const credit = (x, session) => x.accounts.insertOne({ _id: x.a }, { session });
const commit = (x, session) => session.commitTransaction();
const transfers = (side, suffix) => [
  { name: `statement${suffix}, then commit`, run: credit, afterError: later(commit) },
  // Without a spare connection, the commit needs a handshake, so it does not overtake the statement.
  { name: `statement${suffix}, then commit at once`, run: credit, afterError: commit, client: { minPoolSize: 0 } },
  repeated(`commit${suffix}`, {
    async open(x) {
      const session = await debit(side)(x);
      await credit(x, session);
      return session;
    },
    run: commit,
  }),
].map(operation => ({
  sharded: side === 'z',
  open: debit(side),
  effect: async x => ['absent', 'half', 'whole'][await x.accounts.countDocuments({ _id: { $in: [`${x[side]}-debit`, x.a] } })],
  ...operation,
}));

// The spare connection lets a second attempt reach the paused member. A new connection would wait in its handshake.
const limited = (option, ms) => operation => ({
  ...operation,
  name: `${option}, ${operation.name}`,
  limitMs: 55000, // This covers the wait for the recovery from a long pause.
  client: { [option]: ms, minPoolSize: 2, ...operation.client },
});
const requests = [...writes, ...ddl, ...transfers('a', ''), ...transfers('z', ' on two shards')];

export const timeouts = [
  ...requests.map(limited('socketTimeoutMS', SHORT_MS)),
  ...requests.map(limited('timeoutMS', SHORT_MS)),
  // With half the limit, the driver's retry also times out during a brief pause.
  limited('socketTimeoutMS', SHORT_MS / 2)(repeated('updateOne and its retry', updateOne)),
];
