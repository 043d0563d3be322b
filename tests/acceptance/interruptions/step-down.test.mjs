// A step-down interrupts the running statements of transactions. Each error must make the driver repeat the transaction.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

// The filters need a minute for the collection. A statement with FIRST has already changed a document during that time.
const DOCUMENTS = 3000, SLOWLY = 'const end = Date.now() + 20; while (Date.now() < end);', INCREMENT = { $inc: { n: 1 } };
const FIRST = { $where: `${SLOWLY} return this._id === 0` }, NONE = { $where: `${SLOWLY} return false` };
const statements = {
  updateMany: (c, options) => c.updateMany(FIRST, INCREMENT, options),
  deleteMany: (c, options) => c.deleteMany(FIRST, options),
  unmatchedUpdateMany: (c, options) => c.updateMany(NONE, INCREMENT, options),
  updateOne: (c, options) => c.updateOne(NONE, INCREMENT, options),
  findAndModify: (c, options) => c.findOneAndDelete(NONE, options),
  find: (c, options) => c.find(FIRST, options).toArray(),
};

for (const [set, shards] of [['rs0', 0], ['sh1', 1]]) {
  test(`a statement that a step-down of ${set} interrupts fails with TransientTransactionError`, async t => {
    const { cluster, connect, member, stop } = await startForFaults({ shards, members: 3 });
    t.after(stop);
    const client = connect(cluster.uri), db = client.db('app'), names = Object.keys(statements);
    for (const name of names) await db.collection(name).insertMany(range(DOCUMENTS).map(_id => ({ _id, n: 0 })));
    const primary = (await member(set, 'primary')).db('admin');
    let ended = 0;
    const outcomes = names.map(name => client.withSession(async session => {
      session.startTransaction();
      await statements[name](db.collection(name), { session });
      return `${name} was not interrupted`;
    }).catch(error => error.hasErrorLabel('TransientTransactionError') ? name : `${name}: ${error.message}`).finally(() => ended++));
    await until(async () => (await primary.command({ currentOp: 1, ns: /^app\./, secs_running: { $gte: 1 } })).inprog.length + ended >= names.length);
    await cluster.stepDown(set);
    assert.deepEqual(await Promise.all(outcomes), names);
    for (const name of names) assert.equal(await db.collection(name).countDocuments({ n: 0 }), DOCUMENTS, name);
  });
}
