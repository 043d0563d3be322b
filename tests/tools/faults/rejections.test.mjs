// A cluster rejects faults that were turned off, and deletions that could only run later.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { program, start } from '../../support/program.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';

for (const [set, shards] of [['rs0', 0], ['sh1', 1]]) {
  test(`a launcher with ${shards} shards and enableTestCommands=0`, async t => {
    const { cluster, connect, member, stop } = await startForFaults({ shards, members: 1, setParameter: { enableTestCommands: 0 } });
    t.after(stop);
    const client = connect(cluster.uri), admin = client.db('admin'), orders = client.db('shop').collection('orders');
    const primary = (await member(set, 'primary')).db('admin');
    await orders.insertOne({ _id: 1 });

    await t.test('clients cannot inject faults', async () => {
      for (const db of [admin, primary]) {
        for (const shardletFault of ['continue', 'revive', 'kill', 'pause', 'restart', 'cut', 'stall']) {
          await assert.rejects(db.command({ shardletFault, what: set }), /Faults are turned off/);
        }
        await assert.rejects(db.command({ _shardletDelay: 1 }), /Faults are turned off/);
      }
    });

    await t.test('reset and expire fail on a stalled or locked primary', async () => {
      const blocks = [
        [() => cluster.stall(set), () => cluster.continue(), /is stalled/],
        [() => primary.command({ fsync: 1, lock: true }), () => primary.command({ fsyncUnlock: 1 }), /is locked/],
      ];
      for (const [block, unblock, verdict] of blocks) {
        await block();
        try {
          await assert.rejects(admin.command({ shardletReset: 1, maxTimeMS: 5000 }), verdict);
          for (const command of ['reset', 'expire']) await assert.rejects(cluster[command](), verdict);
        } finally {
          await unblock();
        }
      }
      assert.equal(await orders.countDocuments(), 1);
    });

    await t.test('an abandoned reset does not continue', async () => {
      const session = client.startSession();
      const deletes = async () => (await primary.command({ currentOp: 1 })).inprog
        .some(op => op.op === 'remove' || op.command?.delete || op.command?.shardletReset);
      session.startTransaction();
      await orders.updateOne({ _id: 1 }, { $set: { held: true } }, { session });
      const { child } = start(program, ['reset', '--data', cluster.data]);
      await until(deletes);
      child.kill('SIGINT');
      await until(async () => !await deletes());
      await session.commitTransaction();
      assert.equal(await orders.countDocuments(), 1);
      await cluster.reset();
      assert.equal(await orders.countDocuments(), 0);
    });

    if (!shards) return;
    await t.test('reset and expire need no write on the config servers', async () => {
      await cluster.stall('cfg');
      for (const command of ['shardletReset', 'shardletExpire']) await admin.command({ [command]: 1, maxTimeMS: 5000 });
    });
  });
}
