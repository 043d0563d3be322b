// A primary that stops cleanly transfers its leadership first. The test checks the election's reason, and not its time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient, MongoNetworkError, ObjectId } from 'mongodb';
import { awaitReports, newStableCluster, primaryOf, run, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';

const status = member => run(member, { replSetGetStatus: 1 });

const stops = {
  SIGTERM: member => member.stop('SIGTERM'),
  SIGINT: member => Promise.all([member.daemon.expectShutdown(), member.stop('SIGINT')]),
  'the command shutdown': member => Promise.all([member.daemon.expectShutdown(), run(member, { shutdown: 1 })]),
  'SIGTERM during fsyncLock': async member => {
    await run(member, { fsync: 1, lock: true });
    await member.stop('SIGTERM');
  },
};

/** Calls `action` while four clients insert. Fails if an insert is rejected or lost. */
async function underWrites(members, action) {
  const client = await new MongoClient(`mongodb://${members.map(m => m.hostPort)}/?replicaSet=set`).connect();
  const orders = client.db('admin').collection('orders'); // a config server accepts writes to this database
  const before = await orders.countDocuments();
  let acknowledged = 0, writing = true;
  // The driver does not retry if this process is too slow to notice the new primary before the former one exits.
  const insert = _id => orders.updateOne({ _id }, { $set: { written: true } }, { upsert: true })
    .catch(error => error instanceof MongoNetworkError ? insert(_id) : Promise.reject(error));
  const write = async () => { for (; writing; acknowledged++) await insert(new ObjectId()); };
  const acting = until(() => acknowledged > 20, 'the clients write').then(action).finally(() => { writing = false; });
  try {
    await Promise.all([acting, write(), write(), write(), write()]);
    assert.equal(await orders.countDocuments(), before + acknowledged);
  } finally {
    await client.close();
  }
}

async function assertTransferred(survivors) {
  const { electionCandidateMetrics } = await status(await primaryOf(survivors));
  assert.equal(electionCandidateMetrics.lastElectionReason, 'stepUpRequestSkipDryRun');
}

for (const kind of ['shardd', 'configsvr']) {
  test(`a primary ${kind} hands over before it stops`, async t => {
    const members = await startSet(newStableCluster(t), [{}, {}, {}], [], kind);
    for (const [name, stop] of Object.entries(stops)) {
      t.diagnostic(name);
      const primary = await primaryOf(members);
      await awaitReports(members);
      await underWrites(members, () => stop(primary));
      assert.equal(primary.exit.code, 0);
      await assertTransferred(members.filter(m => m !== primary));
      await primary.start();
    }
  });
}

test('a stopping primary does not choose a member that has just been killed', async t => {
  const members = await startSet(newStableCluster(t), [{ priority: 3 }, { priority: 2 }, {}, {}, {}]);
  await primaryOf([members[0]]);
  await awaitReports(members);
  await members[1].stop('SIGKILL');
  await members[0].stop('SIGTERM');
  await assertTransferred(members.slice(2));
});
