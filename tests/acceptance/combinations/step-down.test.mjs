// Prepared transactions and causal reads on a shard with several members.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';
import { fails, start } from '../../support/suite-cluster.mjs';
import { accounts, outcome, stopAt } from './two-phase.mjs';

const cluster = await start({ members: 3, setParameter: { enableTestCommands: true } });

test('a causal read on a secondary waits only for the prepared documents that it matches', async t => {
  const c = await cluster.sharded('causal', accounts), secondary = (await cluster.member('sh2', 'secondary')).db('causal');
  const finish = await stopAt(t, 'hangBeforeWritingDecision', cluster, c);
  const { operationTime } = await c.s.db.command({ insert: 'c', documents: [{ _id: 104 }] });
  const read = async (filter, maxTimeMS) => (await secondary.command({ find: 'c', filter, maxTimeMS, readConcern: { afterClusterTime: operationTime } })).cursor.firstBatch;
  assert.equal((await read({ balance: 7 }, 20000)).length, 1);
  await assert.rejects(read({ receipt: true }, 150), /while waiting for the decision on a prepared transaction/);
  const waiting = read({ receipt: true }, 60000);
  await finish();
  assert.equal((await waiting).length, 1);
});

test('a causal read on a secondary sees what the previous write has read after its last event', async t => {
  const c = await cluster.sharded('past', [{ _id: 1, open: true }, { _id: 101, open: true }]), session = cluster.router.startSession();
  const sh1 = await cluster.member('sh1'), sh2 = await cluster.member('sh2'), secondaries = [];
  for (const member of await cluster.everyMember()) {
    const { setName, secondary } = await member.db('admin').command({ hello: 1 });
    if (setName === 'sh2' && secondary) secondaries.push(member);
  }
  const held = await failPoint(sh2, 'hangAfterVersionCheckOfWrite'), endLag = () => Promise.all(secondaries.map(m => turnOff(m, 'stopReplProducer')));
  t.after(() => Promise.all([held.off(), endLag()]));
  const write = c.updateMany({ open: true }, { $set: { seen: true } }, { session });
  await until(() => sh1.db('past').collection('c').findOne({ seen: true }));
  const { operationTime, $clusterTime } = await sh1.db('past').command({ find: 'c' });
  for (const member of secondaries) await member.withSession({ causalConsistency: false }, own => {
    own.advanceClusterTime($clusterTime);
    return member.db('past').command({ find: 'c', readConcern: { afterClusterTime: operationTime } }, { session: own });
  });
  for (const member of secondaries) await failPoint(member, 'stopReplProducer');
  await sh2.db('past').collection('c').updateOne({ _id: 101 }, { $set: { open: false } });
  await held.off();
  assert.equal((await write).matchedCount, 1);
  const direct = secondaries[0].startSession();
  direct.advanceOperationTime(session.operationTime);
  direct.advanceClusterTime(session.clusterTime);
  const reads = [maxTimeMS => secondaries[0].db('past').collection('c').findOne({ _id: 101 }, { session: direct, maxTimeMS }),
    maxTimeMS => c.findOne({ _id: 101 }, { session, readPreference: 'secondary', maxTimeMS })];
  for (const read of reads) await fails(read(200), 50);
  await endLag();
  for (const read of reads) assert.equal((await read(60000)).open, false);
});

test('a failed step-down loses neither a commit nor other writes', async t => {
  const c = await cluster.sharded('stays', accounts), sh2 = await cluster.member('sh2'), others = [];
  for (const member of await cluster.everyMember()) {
    const { setName, secondary } = await member.db('admin').command({ hello: 1 });
    if (setName === 'sh2' && secondary) others.push(member.db('admin'));
  }
  const finish = await stopAt(t, 'hangBeforeWritingDecision', cluster, c), pid = Number((await others[0].command({ serverStatus: 1 })).pid);
  await others[1].command({ replSetFreeze: 60 });
  // The primary learns of the freeze before it receives that member's acknowledgement.
  await sh2.db('stays').command({ insert: 'c', documents: [{ _id: 199 }], writeConcern: { w: 3 } });
  process.kill(pid, 'SIGSTOP');
  try {
    const steppedDown = outcome(sh2.db('admin').command({ replSetStepDown: 10, secondaryCatchUpPeriodSecs: 1 }));
    await until(async () => (await sh2.db('admin').command({ currentOp: 1, 'command.replSetStepDown': 10 })).inprog.length || Promise.race([steppedDown, false]));
    await Promise.all([finish(), sh2.db('stays').command({ insert: 'c', documents: [{ _id: 200, balance: 1 }] })]);
    assert.equal(await steppedDown, 'ExceededTimeLimit');
    const found = await c.find({ balance: { $exists: true } }, { readConcern: { level: 'snapshot' }, sort: { _id: 1 }, maxTimeMS: 20000 }).toArray();
    assert.deepEqual(found.map(doc => doc.balance), [90, 110, 7, 1]);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
});
