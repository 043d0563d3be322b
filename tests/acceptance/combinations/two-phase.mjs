// A cross-shard transaction that stops in the middle of its two-phase commit.
import { failPoint } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';

export const accounts = [{ _id: 1, balance: 100 }, { _id: 101, balance: 100 }, { _id: 102, balance: 7 }];
export const outcome = promise => promise.then(() => 'ok', e => e.codeName ?? e.code);
const count = (member, ns) => member.db('config').collection(ns).countDocuments();

/** Starts a transaction that sh1 coordinates, and returns once sh2 has prepared it and sh1 waits at the fail point.
 * The result is a function that lets the commit finish. */
export async function stopAt(t, point, cluster, c) {
  const sh1 = await cluster.member('sh1'), sh2 = await cluster.member('sh2'), session = cluster.router.startSession();
  const held = await failPoint(sh1, point);
  t.after(held.off); // a failed test must not block the following tests
  session.startTransaction();
  await c.updateOne({ _id: 1 }, { $set: { balance: 90 } }, { session });
  await c.updateOne({ _id: 101 }, { $set: { balance: 110 } }, { session });
  await c.insertOne({ _id: 103, receipt: true }, { session });
  const committed = session.commitTransaction();
  await until(() => point === 'hangBeforeSendingCommit' ? count(sh1, 'transactionCoordinators') : count(sh2, 'preparedTransactions'));
  return async () => {
    await held.off();
    await committed;
    await session.endSession();
  };
}
