// Prepared transactions on a shard with several members.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from '../operating/cluster.mjs';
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

test('a failed step-down loses neither a commit nor other writes', async t => {
  const c = await cluster.sharded('stays', accounts), sh2 = await cluster.member('sh2'), others = [];
  for (const member of await cluster.everyMember()) {
    const { setName, secondary } = await member.db('admin').command({ hello: 1 });
    if (setName === 'sh2' && secondary) others.push(member.db('admin'));
  }
  const finish = await stopAt(t, 'hangBeforeWritingDecision', cluster, c), pid = Number((await others[0].command({ serverStatus: 1 })).pid);
  await others[1].command({ replSetFreeze: 60 });
  await sleep(500);
  process.kill(pid, 'SIGSTOP');
  try {
    const steppedDown = outcome(sh2.db('admin').command({ replSetStepDown: 10, secondaryCatchUpPeriodSecs: 1 }));
    await sleep(200);
    await Promise.all([finish(), sh2.db('stays').command({ insert: 'c', documents: [{ _id: 200, balance: 1 }] })]);
    assert.equal(await steppedDown, 'ExceededTimeLimit');
    const found = await c.find({ balance: { $exists: true } }, { readConcern: { level: 'snapshot' }, sort: { _id: 1 }, maxTimeMS: 20000 }).toArray();
    assert.deepEqual(found.map(doc => doc.balance), [90, 110, 7, 1]);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
});
