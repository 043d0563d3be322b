// With realisticFailures, a client gets a shard's errors with MongoDB's codes and labels, and after as many attempts.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster } from '../../support/manual-cluster.mjs';
import { OPERATIONS, RECORD, createCollection, faultsOf, runCell } from './cells.mjs';

const recorded = JSON.parse(fs.readFileSync(RECORD, 'utf8'));
const QUICK_FAULTS = ['89', '10107', '262 once', 'concern 91'];

/** Returns shardlet's outcome. It is MongoDB's, except for the differences that ../failure-matrix/README.md lists. */
function expected(operation, fault) {
  const like = other => recorded[other][fault];
  if (operation.endsWith('bulkWrite')) return like(operation.replace('bulkWrite', 'insert'));
  if (operation === 'aggregate on two shards') return like('find');
  if (operation === 'find in a transaction') return like('find that starts a transaction');
  return like(operation);
}

function comparable(operation, fault, outcome) {
  // The router sends the commit again to wait for its write concern, so the fail point counts one more command.
  const counted = operation.startsWith('commit') && fault.startsWith('concern') ? outcome.replace(/ \(\d+\)/, '') : outcome;
  // A driver reports both forms with the same code.
  return counted.replace('writeError', 'error');
}

async function start(realistic) {
  const cluster = await Cluster.start({ argv: ['--setParameter', 'enableTestCommands=1', '--setParameter', `realisticFailures=${realistic}`] });
  await createCollection(cluster.client);
  return { stop: () => cluster.stop(), run: (operation, fault) => runCell(cluster.routers[0].port, cluster.sets.sh1.members[0].port, operation, fault) };
}

let realistic;
before(async () => { realistic = await start(1); });
after(() => realistic.stop());

for (const operation of Object.keys(OPERATIONS)) {
  test(operation, async () => {
    const differences = [];
    for (const fault of faultsOf(operation).filter(name => process.env.LONG || QUICK_FAULTS.includes(name))) {
      const outcome = await realistic.run(operation, fault), wanted = expected(operation, fault);
      const equal = operation === 'abort' ? outcome.startsWith('ok') : comparable(operation, fault, outcome) === comparable(operation, fault, wanted);
      if (!equal) differences.push(`${fault}: ${outcome} instead of ${wanted}`);
    }
    assert.deepEqual(differences, []);
  });
}

test('without realisticFailures, the label lets the driver retry', async t => {
  const ordinary = await start(0);
  t.after(ordinary.stop);
  assert.equal(await ordinary.run('retryable insert', '89'), 'error 6 RetryableWriteError (4)');
  assert.equal(await ordinary.run('retryable insert', '262'), 'error 262 RetryableWriteError (1)');
  assert.equal(await ordinary.run('commit', '89'), 'error 6 RetryableWriteError (4)');
});
