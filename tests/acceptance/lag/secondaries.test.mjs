// Reads on secondaries, which stop at the primary's majority commit point and wait only for their own session's time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { newStableCluster, restart, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { HOUR, LIMIT_MS, MAJORITY, PASSIVE, W1, argvOf, collectionOn, ids, outcome, setDelay, statusOf } from './set.mjs';

test('majority reads, snapshot reads and change streams on a secondary stop at the point', quickToo(), async t => {
  const members = await startSet(newStableCluster(t), [{}, PASSIVE, { ...PASSIVE, votes: 0 }], argvOf(), 'mongod'), [primary, delayed, secondary] = members;
  const c = await collectionOn(primary), copy = await collectionOn(secondary), stream = copy.watch([], { maxAwaitTimeMS: LIMIT_MS });
  await stream.tryNext();
  await c.insertOne({ _id: 1 }, { writeConcern: { w: 3 } });
  assert.equal((await stream.next()).documentKey._id, 1);
  await setDelay(primary, [delayed], HOUR);
  const session = copy.client.startSession();
  await c.insertOne({ _id: 2 }, { writeConcern: { w: 2 } });
  assert.deepEqual(await ids(copy, { session }), [1, 2]);
  for (const level of ['majority', 'snapshot']) assert.deepEqual(await ids(copy, { readConcern: { level } }), [1]);
  assert.equal(await outcome(ids(copy, { session, maxTimeMS: LIMIT_MS, ...MAJORITY })), 'error 50');
  assert.equal(await stream.tryNext(), null);
  const pointOn = async member => (await statusOf(member)).optimes.lastCommittedOpTime.ts;
  await until(async () => (await pointOn(secondary)).equals(await pointOn(primary)), 'the secondary reports the same point');
  await setDelay(primary, [delayed], 1); // the point stays on, and it moves
  assert.equal((await stream.next()).documentKey._id, 2);
  assert.deepEqual(await ids(copy, { session, ...MAJORITY }), [1, 2]);
  await stream.close();
});

test('the point of a secondary advances if only that secondary has realisticFailures', async t => {
  const [primary, secondary] = await startSet(newStableCluster(t), [{}, PASSIVE], argvOf(), 'mongod');
  await restart(secondary, { argv: [...secondary.argv, '--setParameter', 'realisticFailures=true'] });
  const c = await collectionOn(primary), copy = await collectionOn(secondary);
  await c.insertOne({ _id: 1 }, { writeConcern: { w: 2 } });
  await until(async () => (await ids(copy, MAJORITY)).length, 'a majority read returns the document');
});

test('a causal read waits for its own session, but not for other sessions', quickToo(), async t => {
  const [primary, secondary] = await startSet(newStableCluster(t), [{}, PASSIVE], argvOf(), 'mongod');
  const c = await collectionOn(primary), copy = await collectionOn(secondary), [first, second] = [c.client.startSession(), c.client.startSession()];
  async function readAfter({ operationTime }) {
    const session = copy.client.startSession();
    session.advanceOperationTime(operationTime);
    session.advanceClusterTime(second.clusterTime);
    return outcome(ids(copy, { session, maxTimeMS: LIMIT_MS }));
  }
  await c.insertOne({ _id: 1 }, { session: first, writeConcern: { w: 2 } });
  await failPoint(await secondary.client(), 'stopReplProducer');
  await c.insertOne({ _id: 2 }, { session: second, ...W1 });
  await until(async () => await readAfter(first) === '1', 'the read does not wait');
  assert.equal(await readAfter(second), 'error 50');
});
