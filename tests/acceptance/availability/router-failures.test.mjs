// The errors and waits of a router whose shards are frozen or lost. With realisticFailures, the expected outcomes are
// those of MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../../support/manual-cluster.mjs';
import { primaryOf } from '../../support/replica-set.mjs';
import { until, untilNoError, within } from '../../support/wait.mjs';

const realistic = ['--setParameter', 'realisticFailures=true', '--setParameter', 'failoverTimeMillis=5000'];
const outcome = promise => promise.then(() => 'ok', error => [error.code, ...error.errorLabels].join(' '));

/** Starts a cluster in which app.c has its negative ids on sh1 and the others on sh2, which is the primary shard. */
async function start(t, argv, members = 1) {
  const cluster = new Cluster({ argv, waitsForElections: true });
  t.after(() => cluster.stop());
  const [, sh1, sh2] = await Promise.all([cluster.replicaSet('configsvr', 'cfg', 1), cluster.replicaSet('shardd', 'sh1', members), cluster.replicaSet('shardd', 'sh2', 1)]);
  const router = await cluster.router(), client = await router.client(), c = client.db('app').collection('c');
  const admin = command => client.db('admin').command(command);
  for (const set of [sh1, sh2]) await admin({ addShard: set.hosts });
  await admin({ balancerStop: 1 });
  await admin({ enableSharding: 'app', primaryShard: 'sh2' });
  await admin({ shardCollection: 'app.c', key: { _id: 1 } });
  for (const _id of [0, 100]) await admin({ split: 'app.c', middle: { _id } });
  await admin({ moveChunk: 'app.c', find: { _id: -1 }, to: 'sh1' });
  await c.insertMany([-3, -2, -1, 1, 100].map(_id => ({ _id, n: 0 })));
  async function transaction(...ids) {
    const session = client.startSession();
    session.startTransaction();
    for (const _id of ids) await c.insertOne({ _id }, { session });
    return session;
  }
  const running = comment => client.db('admin').aggregate([{ $currentOp: { localOps: true } }, { $match: { 'command.comment': comment } }]).next();
  return { cluster, router, client, c, admin, transaction, running, members: sh1.members };
}

/** Makes the router open `count` connections to the primary of sh1, with updates that wait for a transaction. */
async function fillPool({ client, c, transaction }, count) {
  const session = await transaction();
  await c.updateOne({ _id: -3 }, { $inc: { n: 1 } }, { session });
  const updates = Array.from({ length: count }, () => c.updateOne({ _id: -3 }, { $inc: { n: 1 } }));
  await until(async () => (await client.db('admin').aggregate([{ $currentOp: {} }, { $match: { 'command.update': 'c' } }]).toArray()).length >= count);
  await session.abortTransaction();
  await Promise.all(updates);
}

describe('a router', { concurrency: true }, () => {
  for (const end of ['SIGCONT', 'SIGKILL']) test(`keeps requests waiting for a frozen primary until ${end}`, async t => {
    const x = await start(t, realistic, 3), { c, admin } = x, primary = await primaryOf(x.members);
    await fillPool(x, 20);
    const cursor = c.find({ _id: { $lt: 0 } }, { batchSize: 1 }), stream = c.watch([{ $match: { 'documentKey._id': -20 } }]);
    await Promise.all([cursor.hasNext(), stream.tryNext()]);
    const session = await x.transaction(-10);
    const impatient = (await x.router.client({ socketTimeoutMS: 10000 })).db('app').collection('c');

    primary.signal('SIGSTOP');
    const hanging = Object.fromEntries(Object.entries({
      find: c.findOne({ _id: -1 }),
      update: c.updateOne({ _id: -1 }, { $inc: { n: 1 } }),
      getMore: cursor.toArray(),
      statement: c.insertOne({ _id: -12 }, { session }),
      stream: stream.next(),
    }).map(([name, promise]) => [name, outcome(promise)]));
    const limited = outcome(c.findOne({ _id: -1 }, { maxTimeMS: 10000 })), killed = outcome(c.findOne({ _id: -1 }, { comment: 'kill' }));
    const retried = outcome(impatient.updateOne({ _id: -2 }, { $inc: { n: 1 } }));
    await primaryOf(x.members.filter(m => m !== primary));
    assert.deepEqual(await Promise.all([limited, retried]), ['50', 'ok']);
    await admin({ killOp: 1, op: (await x.running('kill')).opid });
    assert.equal(await killed, '11601');

    // Later requests and internal work use the new primary.
    await c.insertOne({ _id: -20 });
    await x.client.withSession(s => s.withTransaction(() => c.insertMany([{ _id: -21 }, { _id: 21 }], { session: s })));
    await admin({ moveChunk: 'app.c', find: { _id: 100 }, to: 'sh1' });
    for (const [name, promise] of Object.entries(hanging)) assert.equal(await within(1, promise, 'waits'), 'waits', name);

    await (end === 'SIGKILL' ? primary.stop(end) : primary.signal(end));
    for (const name of ['find', 'update', 'stream']) assert.equal(await hanging[name], 'ok', name);
    if (end === 'SIGKILL') assert.deepEqual([await hanging.getMore, await hanging.statement], ['6', '6 TransientTransactionError']);
    await Promise.all(Object.values(hanging));
    assert.deepEqual(await c.find({ _id: { $in: [-1, -2] } }).map(doc => doc.n).toArray(), [1, 1]);
    await stream.close();
  });

  test('stops choosing a frozen secondary', async t => {
    const { c, members } = await start(t, realistic, 3), primary = await primaryOf(members), [frozen] = members.filter(m => m !== primary);
    frozen.signal('SIGSTOP');
    const read = () => outcome(c.findOne({ _id: -1 }, { readPreference: 'secondary', maxTimeMS: 1000 }));
    await until(async () => (await Promise.all(Array.from({ length: 30 }, read))).every(result => result === 'ok'));
  });

  test('gives up on a lost shard with error 133 and no label', async t => {
    const x = await start(t, realistic), { c, admin } = x, [shard] = x.members;
    const [statement, onePhase, twoPhase] = [await x.transaction(-10), await x.transaction(-11), await x.transaction(-12, 12)];
    const stream = c.watch();
    await stream.tryNext();
    shard.signal('SIGSTOP');
    const interrupted = c.insertMany([{ _id: 30 }, { _id: -30 }], { comment: 'interrupted', ordered: false }).catch(error => error);
    await until(() => c.findOne({ _id: 30 }));
    await shard.stop('SIGKILL');
    await sleep(500); // The router notices the closed connections.
    const sharding = outcome(admin({ shardCollection: 'app.hashed', key: { _id: 'hashed' } }));
    const dropping = outcome(x.client.db('app').dropCollection('unsharded'));
    const outcomes = await Promise.all([c.insertOne({ _id: -13 }, { session: statement }), onePhase.commitTransaction(), twoPhase.commitTransaction(),
      stream.next(), c.createIndex({ _id: 1 })].map(outcome));
    assert.deepEqual(outcomes, ['133', '133', '133', '133 ResumableChangeStreamError', '133']);
    const error = await interrupted;
    assert.deepEqual([error.code, error.errorLabels], [133, []]);
    assert.match(error.message, /an earlier attempt may have taken effect/);
    assert.equal(await within(1, Promise.race([sharding, dropping]), 'waits'), 'waits');
    await shard.start();
    assert.deepEqual([await sharding, await dropping], ['ok', 'ok']);
  });

  test('fails all requests that wait for the same refresh', async t => {
    const x = await start(t, realistic), cold = await (await x.cluster.router()).client(), [config] = x.cluster.sets.cfg.members;
    await config.stop('SIGKILL');
    await sleep(500);
    const requests = [1, 2, 3].flatMap(() => [cold.db('app').collection('c').findOne(), cold.db('admin').command({ listDatabases: 1 })]).map(outcome);
    await Promise.race(requests);
    await sleep(2000);
    await config.launch(); // A second search would find it.
    assert.deepEqual(await Promise.all(requests), Array(6).fill('133'));
  });

  for (const set of ['sh1', 'cfg']) test(`ends a change stream with a resumable error 133 if ${set} is lost, without realisticFailures`, async t => {
    const { cluster, client, c } = await start(t, []), db = client.db('app'), session = client.startSession();
    const { cursor } = await db.command({ aggregate: 'c', pipeline: [{ $changeStream: {} }], cursor: {} }, { session, promoteLongs: false });
    const [member] = cluster.sets[set].members;
    await member.stop('SIGKILL');
    const failure = await until(async () => {
      const result = await outcome(db.command({ getMore: cursor.id, collection: 'c' }, { session }));
      return result !== 'ok' && result;
    });
    assert.equal(failure, '133 ResumableChangeStreamError');
    await member.start();
    await untilNoError(() => c.findOne({ _id: -1 }));
  });
});
