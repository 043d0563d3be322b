// A step-down or a DDL command interrupts the statements of transactions. Each error must make the driver repeat the transaction.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

// The filters need a minute for the collection. A statement with FIRST has already changed a document during that time.
const DOCUMENTS = 600, INDEXED = { k: 0 }, INCREMENT = { $inc: { n: 1 } };
const FIRST = { ...INDEXED, $where: 'sleep(100); return this._id === 0' }, NONE = { ...INDEXED, $where: 'sleep(100); return false' };
// A statement that is idle during the interruption calls awaitInterruption().
const statements = {
  updateMany: (c, options) => c.updateMany(FIRST, INCREMENT, options),
  deleteMany: (c, options) => c.deleteMany(FIRST, options),
  unmatchedUpdateMany: (c, options) => c.updateMany(NONE, INCREMENT, options),
  updateOne: (c, options) => c.updateOne(NONE, INCREMENT, options),
  findAndModify: (c, options) => c.findOneAndDelete(NONE, options),
  find: (c, options) => c.find(FIRST, options).toArray(),
  async getMore(c, options, awaitInterruption) {
    const cursor = c.find(INDEXED, options);
    await cursor.next();
    await awaitInterruption();
    await cursor.toArray();
  },
};

// If a cause has before(), each transaction starts with that write. `remaining` counts the documents afterwards.
const causes = {
  'a step-down': { members: 3, interrupt: ({ cluster, set }) => cluster.stepDown(set) },
  'an index build that has waited for the transaction': {
    before: (c, options) => c.insertOne({ n: 0 }, options),
    interrupt: ({ collections }) => Promise.all(collections.map(c => c.createIndex({ n: 1 }))),
  },
  'the drop of its index': { interrupt: ({ collections }) => Promise.all(collections.map(c => c.dropIndexes())) },
  'the drop of its collection': { interrupt: ({ collections }) => Promise.all(collections.map(c => c.drop())), remaining: 0 },
};

async function interruptStatements(t, set, { members = 1, before, interrupt, remaining = DOCUMENTS }) {
  const { cluster, connect, member, stop } = await startForFaults({ shards: set === 'rs0' ? 0 : 1, members });
  t.after(stop);
  const client = connect(cluster.uri), db = client.db('app'), names = Object.keys(statements), collections = names.map(name => db.collection(name));
  for (const c of collections) {
    await c.createIndex({ k: 1 });
    await c.insertMany(range(DOCUMENTS).map(_id => ({ _id, ...INDEXED, n: 0 })));
  }
  const primary = (await member(set, 'primary')).db('admin');
  let notRunning = 0, resume;
  const interrupted = new Promise(resolve => { resume = resolve; });
  const awaitInterruption = () => {
    notRunning++;
    return interrupted;
  };
  const outcomes = names.map(name => client.withSession(async session => {
    session.startTransaction();
    await before?.(db.collection(name), { session });
    await statements[name](db.collection(name), { session }, awaitInterruption);
    return `${name} was not interrupted`;
  }).catch(error => error.hasErrorLabel('TransientTransactionError') ? name : `${name}: ${error.message}`).finally(() => notRunning++));
  const running = async () => (await primary.command({ currentOp: 1, ns: /^app\./, secs_running: { $gte: 1 } })).inprog.length;
  await until(async () => await running() + notRunning >= names.length);
  await interrupt({ cluster, set, collections });
  resume();
  assert.deepEqual(await Promise.all(outcomes), names);
  for (const c of collections) assert.equal(await c.countDocuments({ n: 0 }), remaining, c.collectionName);
}

describe('an interrupted statement fails with TransientTransactionError', { concurrency: 2 }, () => {
  for (const set of ['rs0', 'sh1']) {
    for (const [name, cause] of Object.entries(causes)) test(`${name}, on ${set}`, t => interruptStatements(t, set, cause));
  }
});
