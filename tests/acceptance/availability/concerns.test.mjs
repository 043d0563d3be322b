// wtimeout, commitQuorum, and the waits that realisticFailures adds. The expected replies are those of MongoDB 8.0.23, except that
// a command without a certain result fails with error 64.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { Long, UUID } from 'mongodb';
import { timedOnly } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { hello, newStableCluster, restart, run, startSet, whilePaused } from '../../support/replica-set.mjs';

const MEMBERS = [{}, { priority: 0 }, { priority: 0 }], REALISTIC = ['--setParameter', 'realisticFailures=true'];
const writeConcern = { w: 'majority', wtimeout: 50 }, BRIEF = { writeConcern: { w: 'majority', wtimeoutMS: 50 } };
const increment = _id => ({ update: 'c', updates: [{ q: { _id }, u: { $inc: { n: 1 } } }] });
const index = (name, more) => ({ createIndexes: 'c', indexes: [{ key: { [name]: 1 }, name }], ...more });
const failure = promise => promise.then(reply => assert.fail(`succeeded: ${JSON.stringify(reply)}`), error => error);

/** Expects ok: 1 with a write concern error, and returns the reply. */
async function unconfirmed(promise, code = 64) {
  const error = await failure(promise);
  assert.deepEqual([error.name, error.code], ['MongoWriteConcernError', code], error.message);
  return error.result;
}

/** Expects a failure that reports no result. */
async function incomplete(promise) {
  const { errorResponse: reply, message } = await failure(promise);
  assert.deepEqual([reply.ok, reply.code, reply.writeConcernError?.code, reply.n], [0, 64, 64, undefined], message);
}

/** A locked secondary stores the log, but it does not apply it. */
async function whileLagging(members, fn) {
  for (const member of members) await run(member, { fsync: 1, lock: true });
  try { await fn(); } finally { for (const member of members) await run(member, { fsyncUnlock: 1 }); }
}

/** Returns a function that sends a retryable write with a fixed session id. */
function retryable(client) {
  const session = client.startSession();
  session.serverSession.id = { id: new UUID(randomUUID()) };
  return (number, command) => client.db('app').command({ ...command, txnNumber: Long.fromNumber(number) }, { session });
}

async function transaction(client, ids) {
  const session = client.startSession();
  session.startTransaction();
  for (const _id of ids) await client.db('app').collection('c').insertOne({ _id }, { session });
  return concern => client.db('admin').command({ commitTransaction: 1, ...concern && { writeConcern: concern } }, { session });
}

/** Starts a set, alone or as the shard that owns the non-negative ids of app.c. The documents 1 to 4 have the field n. */
async function deploy(t, sharded, argv = []) {
  const cluster = newStableCluster(t), [primary, ...secondaries] = await startSet(cluster, MEMBERS, argv, sharded ? 'shardd' : 'mongod');
  let server = primary;
  if (sharded) {
    await cluster.replicaSet('configsvr', 'cfg', 1);
    const other = await cluster.replicaSet('shardd', 'other', 1);
    server = await cluster.router();
    if (argv.length) await restart(server, { argv: [...server.argv, ...argv] });
    for (const command of [{ addShard: `set/${primary.hostPort}` }, { addShard: other.hosts }, { enableSharding: 'app', primaryShard: 'set' },
      { shardCollection: 'app.c', key: { _id: 1 } }, { split: 'app.c', middle: { _id: 0 } }, { moveChunk: 'app.c', find: { _id: -1 }, to: 'other' }])
      await run(server, command);
  }
  await until(async () => (await run(primary, { replSetGetStatus: 1 })).votingMembersCount === 3);
  const client = await server.client(), db = client.db('app'), c = db.collection('c');
  for (const name of ['target', 'doomed', 'indexed']) await db.createCollection(name);
  await c.insertMany([1, 2, 3, 4].map(_id => ({ _id, n: 0 })), { writeConcern: { w: 3 } });
  for (const name of ['target', 'indexed']) await db.collection(name).insertOne({ _id: 0 });
  return { client, db, c, secondaries, admin: client.db('admin') };
}

for (const sharded of [false, true]) {
  const where = sharded ? 'through a router' : 'on a replica set';

  test(`wtimeout and commitQuorum are honoured ${where}`, timedOnly(sharded && 'it depends on time'), async t => {
    const { client, db, c, admin, secondaries } = await deploy(t, sharded), send = retryable(client);
    const commits = await Promise.all((sharded ? [[20], [21, -21]] : [[20]]).map(ids => transaction(client, ids)));
    const unprepared = sharded && await transaction(client, [-22, 22]);
    await whilePaused(secondaries, async () => {
      // These commands start together, because they would wait for a write that has already timed out.
      const together = { writeConcern: { w: 'majority', wtimeout: 1000 } };
      const [first] = await Promise.all([
        unconfirmed(send(1, { ...increment(1), ...together })),
        assert.rejects(db.command({ ...index('late', together), createIndexes: 'indexed' }), { code: 64 }),
        (sharded ? incomplete : unconfirmed)(db.command({ drop: 'doomed', ...together })),
        sharded || unconfirmed(db.command({ createUser: 'u', pwd: 'p', roles: [], ...together })),
      ]);
      assert.deepEqual([first.n, first.nModified, first.writeConcernError.errInfo.wtimeout], [1, 1, true]);
      assert.equal((await c.findOne({ _id: 1 })).n, 0);
      await incomplete(send(1, { ...increment(1), writeConcern }));
      assert.equal((await unconfirmed(send(2, { ...increment(2), writeConcern }))).n, 1); // the session is usable
      const modify = { findAndModify: 'c', query: { _id: 3 }, update: { $inc: { n: 1 } }, new: true, writeConcern };
      const ordered = [{ insert: 0, document: { _id: 11 } }, { delete: 0, filter: { _id: 11 } }];
      await Promise.all([
        unconfirmed(db.command(modify)).then(reply => assert.deepEqual(reply.value, { _id: 3, n: 1 })),
        unconfirmed(c.insertOne({ _id: 10 }, BRIEF)),
        unconfirmed(c.deleteOne({ _id: 4 }, BRIEF)),
        unconfirmed(admin.command({ bulkWrite: 1, ops: [{ insert: 0, document: { _id: 12 } }], nsInfo: [{ ns: 'app.c' }], writeConcern })),
        unconfirmed(db.command({ aggregate: 'c', pipeline: [{ $match: { _id: 1 } }, { $merge: 'target' }], cursor: {}, writeConcern })),
        incomplete(db.command({ ...increment(1), writeConcern })), // waits for the lock of the first update
        incomplete(db.command({ ...increment(99), writeConcern })), // cannot confirm that nothing matches
        assert.rejects(admin.command({ bulkWrite: 1, ops: ordered, nsInfo: [{ ns: 'app.c' }], writeConcern }), { code: 64 }),
        assert.rejects(db.command({ aggregate: 'c', pipeline: [{ $out: 'copy' }], cursor: {}, writeConcern }), { code: 64 }),
        sharded || incomplete(db.command({ dropUser: 'u', writeConcern })), // must not report that the user is missing
        ...commits.map(commit => unconfirmed(commit(writeConcern)).then(() => unconfirmed(commit(writeConcern)))),
        sharded && assert.rejects(unprepared(writeConcern), { code: 251, message: /timed out/ }),
      ]);
    });
    assert.equal((await send(2, increment(2))).nModified, 1);
    for (const commit of commits) await commit();
    const found = await c.find({}, { sort: { _id: 1 }, readConcern: { level: 'majority' } }).toArray();
    assert.deepEqual(found.map(doc => doc._id), sharded ? [-21, 1, 2, 3, 10, 11, 12, 20, 21] : [1, 2, 3, 10, 11, 12, 20]);
    assert.deepEqual(found.filter(doc => 'n' in doc).map(doc => doc.n), [1, 1, 1]);
    await until(async () => !(await db.listCollections({ name: /doomed|tmp/ }).toArray()).length);
    await until(() => db.collection('indexed').indexExists('late'));
    if (sharded) await c.insertOne({ _id: 22 }); // the participant has released the locks of the aborted transaction

    const all = sharded ? 'votingMembers' : 3; // the other shard has only one member
    let waiting;
    await whileLagging(secondaries.slice(1), async () => {
      await db.command(index('a'));
      assert.ok(JSON.stringify(await db.command(index('b', { commitQuorum: 'majority' }))).includes('"commitQuorum":"majority"'));
      await db.command({ ...index('e', { commitQuorum: all }), createIndexes: 'empty' });
      waiting = db.command(index('d', { commitQuorum: 'votingMembers' }));
      let replied = false;
      void waiting.then(() => replied = true, () => {});
      await until(() => c.indexExists('d'));
      await assert.rejects(db.command(index('f', { commitQuorum: all, maxTimeMS: 500 })), { code: 50 });
      await c.dropIndex('a'); // the waiting command holds no lock
      assert.equal(replied, false);
    });
    await waiting;

    await admin.command({ setDefaultRWConcern: 1, defaultWriteConcern: writeConcern });
    await whilePaused(secondaries, async () => {
      await unconfirmed(c.insertOne({ _id: 30 }));
      await assert.rejects(db.command({ create: 'late' }), { code: 64 });
    });
  });

  test(`with realisticFailures, clients wait for lagging secondaries ${where}`, timedOnly(sharded && 'it depends on time'), async t => {
    const { client, db, c, admin, secondaries } = await deploy(t, sharded, REALISTIC);
    const commit = await transaction(client, sharded ? [20, -20] : [20]);
    await whileLagging(secondaries, async () => {
      await c.insertOne({ _id: 10 }, { writeConcern: { w: 1 } });
      // A command of several steps is incomplete if an early step outlasts wtimeout, and a busy machine can need 50 ms for a step.
      const patient = { w: 'majority', wtimeout: 2000 };
      await Promise.all([
        unconfirmed(c.insertOne({ _id: 11 }, BRIEF)),
        assert.rejects(c.insertOne({ _id: 12 }, { maxTimeMS: 500 }), { code: 50 }),
        unconfirmed(commit(patient)),
        unconfirmed(db.command({ createIndexes: 'target', indexes: [{ key: { _id: 1 }, name: '_id_' }], writeConcern: patient })),
        unconfirmed(db.command({ drop: 'doomed', writeConcern: patient })),
      ]);
    });
    await whileLagging(secondaries.slice(1), async () => {
      await c.insertOne({ _id: 13 });
      await db.command(index('a', { commitQuorum: sharded ? 'majority' : 2 }));
      await assert.rejects(db.command(index('b', { maxTimeMS: 500 })), { code: 50 });
    });
    await db.command(index('d'));
    // Internal writes do not wait.
    if (sharded) await whileLagging(secondaries, () => admin.command({ moveChunk: 'app.c', find: { _id: 1 }, to: 'other' }));
  });
}

test('wtimeout does not limit the time that a primary needs to apply a large write', async t => {
  const [member] = await startSet(newStableCluster(t), [{}], [], 'mongod'), c = (await member.client()).db('app').collection('c');
  await c.createIndexes(['w', 'x', 'y', 'z'].map(name => ({ key: { a: 1, [name]: 1 } })));
  await c.insertOne({ a: [...Array(200000).keys()] }, BRIEF);
  assert.equal(await c.estimatedDocumentCount(), 1);
});

test('a new primary applies the default write concern to its first write', async t => {
  const { members } = await newStableCluster(t).replicaSet('shardd', 'rs', 3);
  for (const [i, w] of [4, 1, 5].entries()) {
    const successor = members[(i + 1) % members.length];
    await run(members[i], { setDefaultRWConcern: 1, defaultWriteConcern: { w }, writeConcern: { w: 3 } });
    await untilNoError(() => run(successor, { replSetStepUp: 1 }));
    await until(async () => (await hello(successor)).isWritablePrimary);
    const code = await run(successor, { insert: 'c', documents: [{}] }, 'app').then(() => 0, error => error.code);
    assert.equal(code, w > members.length ? 100 : 0, `w: ${w}`);
  }
});

test('a new router applies the default write concern to its first write', async t => {
  const cluster = await Cluster.start({ shards: 1, argv: ['--setParameter', 'enableTestCommands=1'] });
  t.after(() => cluster.stop());
  await cluster.client.db('app').collection('c').insertOne({});
  await cluster.client.db('admin').command({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 2 } });
  // This delays the router's entry in config.mongos, and thus its background work.
  await failPoint(cluster.sets.cfg.members[0], 'failCommand', { failCommands: ['update'], failInternalCommands: true, blockConnection: true, blockTimeMS: 2000 }, { times: 1 });
  const client = await (await cluster.router()).client();
  await assert.rejects(client.db('app').collection('c').insertOne({}), { code: 100 });
});
