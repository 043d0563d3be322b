// Chaos together with --realistic.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { correctApplication } from './chaos-application.mjs';

test('with --realistic, a correct application meets every kind of fault and sees no error', async t => {
  const { cluster, connect, stop } = await startForFaults({ realistic: true, chaos: true, seed: 2, shardAll: true, waitsForElections: true });
  t.after(stop);
  const client = connect(cluster.uri), missing = new Set(['failover', 'lost-reply', 'migration', 'pause', 'stale-router']);
  for (let run = 0; missing.size && run < 30; run++) {
    await correctApplication(client, `correct${run}`, 3, 2);
    const { chaos, findings } = await cluster.report();
    assert.deepEqual([chaos.errors, findings.filter(finding => finding.kind === 'not-retried')], [0, []]);
    for (const { action } of chaos.events) missing.delete(action);
  }
  assert.deepEqual([...missing], []);
});
