// Requests that wait during a fault, and whose clients give up.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { slowOnly } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { whilePaused } from '../../support/replica-set.mjs';
import { range } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { ANY, Deployment, TOPOLOGIES, commit, counters, increment, newRetryableWrite, newTransaction } from './deployment.mjs';

const ABORTED = 251;

/** Starts a transaction that has only read, so that its commit need not wait for a stall. */
async function begin(d) {
  const c = await d.newCollection(), transaction = newTransaction();
  await d.send({ find: c.collectionName, ...transaction, startTransaction: true });
  return { c, transaction, statement: { ...increment(c, 1), ...transaction } };
}

function testStatements(deployment, realistic) {
  for (const fault of ['whileStalled', 'whileLocked']) {
    test(`T8: maxTimeMS and killOp abort the transaction of a waiting statement, ${fault}`, async () => {
      const d = deployment(), limited = await begin(d), killed = await begin(d);
      await d[fault](async () => {
        await d.send({ ...limited.statement, maxTimeMS: 20 });
        const reply = d.send({ ...killed.statement, comment: 'killed' });
        await d.admin({ killOp: 1, op: await until(async () => (await d.running('killed'))[0]?.opid) });
        await reply;
      });
      for (const { transaction } of [limited, killed]) assert.equal((await d.send(commit(transaction))).code, ABORTED);
    });
  }

  test('T8: a commit does not overtake the statement of a departed client', async () => {
    const d = deployment(), { c, transaction, statement } = await begin(d);
    let reply;
    await d.whileStalled(async () => {
      await d.abandon('overtaken', statement);
      d.send({ ...commit(transaction), comment: 'commit' }).then(value => { reply = value; });
      await until(async () => reply ?? (await d.running('commit')).length);
    });
    assert.deepEqual([(await until(() => reply)).code, await counters(c)], realistic ? [undefined, '1,0,0'] : [ABORTED, '0,0,0']);
  });

  test('T8: a statement that times out behind another one aborts the transaction', async () => {
    const d = deployment(), { transaction, statement } = await begin(d);
    let first;
    await d.whileStalled(async () => {
      first = d.send({ ...statement, comment: 'first' });
      await d.untilRunning('first', 1);
      assert.equal((await d.send({ ...statement, maxTimeMS: 20 })).code, 50);
    });
    await first;
    assert.equal((await d.send(commit(transaction))).code, ABORTED);
  });

  test('T8: a disconnect during a pause or a blocking failCommand leaves a whole or an aborted transaction', async () => {
    const d = deployment(), closed = await begin(d), blocked = await begin(d), comment = 'left';
    await whilePaused([d.entry], async () => (await d.submit({ ...closed.statement, comment })).destroy());
    await d.send({ ping: 1 });
    await d.untilRunning(comment, 0);
    await failPoint(d.client, 'failCommand', { failCommands: ['update'], blockConnection: true, blockTimeMS: 300 }, { times: 1 });
    (await d.submit({ ...blocked.statement, comment })).destroy();
    await d.send({ ping: 1 });
    await d.untilRunning(comment, 0);
    for (const { c, transaction } of [closed, blocked]) {
      const { code } = await d.send(commit(transaction));
      assert.deepEqual([code, await counters(c)], code && !realistic ? [ABORTED, '0,0,0'] : [undefined, '1,0,0']);
    }
  });
}

function testDepartedWrites(deployment) {
  test('R1: the abandoned attempts of a retryable write and its retry apply it once', async () => {
    const d = deployment(), c = d.client.db('app').collection('retried');
    if (d.config) {
      await d.admin({ shardCollection: c.namespace, key: { k: 1 } });
      await d.admin({ moveRange: c.namespace, min: { k: 100 }, toShard: 'sh2' });
    }
    await c.insertMany([1, 2, 3, 4, 5, 104].map(k => ({ _id: k, k, n: 0, group: k % 100 })));
    const $inc = { n: 1 }, statements = [{ q: { k: 1 } }, { q: { _id: 2 } }, { q: { k: 3 }, u: { $inc, $set: { k: 103 } } }, { q: { group: 4 } }, { q: { group: 5 } }];
    const writes = statements.map(statement => ({ update: 'retried', updates: [{ u: { $inc }, ...statement }], ...newRetryableWrite() }));
    let retries;
    await d.whileStalled(async () => {
      await d.abandon('attempt', ...writes, ...writes);
      retries = Promise.all(writes.map(write => d.send(write)));
    });
    assert.deepEqual((await retries).map(reply => reply.nModified ?? reply), writes.map(() => 1));
    await d.untilRunning('attempt', 0);
    assert.match(await counters(c), /^1,1,1,(1,1,0|0,1,1)$/);
  });

  test('killOp ends the write of a departed client, and a cut that closes connections does not', async () => {
    const d = deployment(), c = await d.newCollection(), cut = await d.entry.client({ appName: 'cut', retryWrites: false });
    await d.whileStalled(async () => {
      await d.abandon('doomed', increment(c, 1));
      await d.admin({ killOp: 1, op: (await d.running('doomed'))[0].opid });
      await d.untilRunning('doomed', 0);
      const failure = assert.rejects(cut.db('app').command({ ...increment(c, 2), comment: 'cut' }));
      await d.untilRunning('cut', 1);
      await d.admin({ shardletFault: 'cut', what: d.config ? 'mongos' : 'sh1', from: 'app:cut', close: true });
      await failure;
    });
    await d.untilRunning('cut', 0);
    assert.equal(await counters(c), '0,1,0');
  });

  test('a reset ends the writes of departed clients', async () => {
    const d = deployment(), c = await d.newCollection();
    await failPoint(d.client, 'failCommand', { failCommands: ['update'], blockConnection: true, blockTimeMS: 600000 }, { times: 1 });
    await d.abandon('reset', increment(c, 1));
    const other = d.config ? await d.cluster.router() : d.entry;
    assert.equal((await d.send({ shardletReset: 1, $db: 'admin' }, other)).ok, 1);
    assert.deepEqual(await d.running('reset'), []);
  });

  test('the drop of a departed client lets an older transaction finish', async () => {
    const d = deployment(), { c, transaction, statement } = await begin(d);
    await d.abandon('drop', { drop: c.collectionName });
    assert.equal((await d.send({ ...statement, ...newTransaction(), startTransaction: true })).code, 24);
    assert.equal((await d.send(statement)).nModified, 1);
    assert.equal((await d.send(commit(transaction))).ok, 1);
    await d.untilRunning('drop', 0);
    assert.equal(await counters(c), '');
  });
}

function testRouter(deployment) {
  test('F1: maxTimeMS cancels a write on a paused shard only if the client gets the reply', async () => {
    const d = deployment(), c = await d.newCollection(), maxTimeMS = 1500;
    await whilePaused([d.primary], async () => {
      (await d.submit({ ...increment(c, 1), maxTimeMS, comment: 'limited' })).destroy();
      await d.send({ ...increment(c, 2), maxTimeMS });
      await sleep(200);
    });
    await d.untilRunning('limited', 0);
    assert.equal(await counters(c), '1,0,0');
  });

  test('F2: the drop of a departed client does not remove a later write', async () => {
    const d = deployment(), c = await d.newCollection(), unrelated = await d.newCollection(), comment = 'later';
    let finished = 0;
    await whilePaused([d.otherShard], async () => {
      await d.abandon('drop', { drop: c.collectionName });
      await unrelated.insertOne({});
      c.insertOne({ n: 7 }, { comment }).then(() => finished++);
      d.client.bulkWrite([{ name: 'insertOne', namespace: c.namespace, document: { n: 7 } }], { comment }).then(() => finished++);
      await until(async () => finished + (await d.running(comment)).length === 2);
    });
    await until(() => finished === 2);
    await d.untilRunning('drop', 0);
    assert.equal(await counters(c), '7,7');
  });
}

for (const topology of TOPOLOGIES) {
  for (const realistic of [false, true]) {
    describe(`a ${topology} ${realistic ? 'with' : 'without'} realisticFailures`, slowOnly(realistic !== (topology === 'router')), () => {
      let d;
      before(async () => { d = await Deployment.start(topology, { realistic }); });
      after(() => d.cluster.stop());
      testStatements(() => d, realistic);
      if (realistic) testDepartedWrites(() => d);
      if (realistic && topology === 'router') testRouter(() => d);
    });
  }
}

test('the writes of departed clients are limited in number and in size', slowOnly(), async t => {
  for (const topology of TOPOLOGIES) {
    const d = await Deployment.start(topology, { realistic: true });
    t.after(() => d.cluster.stop());
    for (const [bytes, batch, batches, kept] of [[0, 350, 3, 1000], [1e6 - 500, 25, 2, 48], [0, 1, 1, 1]]) {
      const c = await d.newCollection(), write = { ...increment(c, 1), let: { unused: 'x'.repeat(bytes) } };
      await d.whileStalled(async () => {
        for (let i = 0; i < batches; i++) await d.abandon(ANY, ...range(batch).map(() => write));
        await d.untilRunning(ANY, kept);
      });
      await d.untilRunning(ANY, 0);
      assert.equal(await counters(c), `${kept},0,0`);
    }
  }
});
