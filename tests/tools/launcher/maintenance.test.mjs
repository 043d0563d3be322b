// Planned maintenance: step-down, restart, a router's shutdown, --failoverTime and the rotation of logs.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { until } from '../../support/wait.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { expectExit, program, start } from '../../support/program.mjs';

/** Repeats each action until `during` has finished. Returns how often each one ran. */
async function repeatDuring(actions, during) {
  let done = false;
  const loops = actions.map(async action => {
    let n = 0;
    while (!done) await action(n++);
    return n;
  });
  const [, ...counts] = await Promise.all([during().finally(() => { done = true; }), ...loops]).finally(() => { done = true; });
  return counts;
}

test('a client with two routers sees no error during step-downs and a rolling restart', async t => {
  const { cluster, connect, shardlet, stop } = await startForFaults({ members: 3, routers: 2 });
  t.after(stop);
  const client = connect(cluster.uri), [inserts, accounts] = ['inserts', 'accounts'].map(name => client.db('app').collection(name));
  for (const c of [inserts, accounts]) await client.db('admin').command({ shardCollection: c.namespace, key: { _id: 'hashed' } });
  await accounts.insertMany(Array.from({ length: 10 }, (_, _id) => ({ _id, n: 0 })));
  const before = await cluster.status(), stream = inserts.watch();
  await stream.tryNext();
  const [inserted, committed] = await repeatDuring([
    async _id => {
      await inserts.insertOne({ _id });
      assert.equal((await stream.next()).documentKey._id, _id);
    },
    async () => {
      await client.withSession(session => session.withTransaction(() => accounts.updateMany({}, { $inc: { n: 1 } }, { session })));
      assert.equal((await accounts.find().batchSize(3).toArray()).length, 10);
    },
  ], async () => {
    for (let i = 0; i < 3; i++) { // the third one needs a former primary
      const { names, leads } = await cluster.stepDown('sh1');
      assert.ok(leads && leads !== names[0]);
    }
    assert.match((await shardlet('restart')).text, /^11 daemons were restarted one at a time/);
  });
  await stream.close();
  assert.equal(await inserts.countDocuments(), inserted);
  assert.deepEqual(await accounts.distinct('n'), [committed]);
  const after = await cluster.status();
  assert.ok(after.every((m, i) => m.pid !== before[i].pid && /primary|secondary|router/.test(m.state)));

  await assert.rejects(cluster.stepDown('sh1-secondary'), /is not the primary/);
  await assert.rejects(cluster.stepDown('mongos'), /A router cannot step down/);
  await assert.rejects(cluster.restart('sh9'), /there is no 'sh9'/);
  await cluster.pause('sh2-secondary');
  await assert.rejects(cluster.restart(), /sh2-. is paused/);
  assert.deepEqual((await cluster.status()).map(m => m.pid), after.map(m => m.pid));
});

test('a router finishes its commands and aborts its transactions at a restart, but down does not wait', async t => {
  const setParameter = { mongosShutdownTimeoutMillisForSignaledShutdown: 3600000 };
  const { cluster, connect, member, stop } = await startForFaults({ shards: 1, setParameter });
  t.after(stop);
  await assert.rejects(cluster.stepDown('sh1'), /no secondary.*--members 3/);
  const client = connect(cluster.uri), c = client.db('app').collection('c'), shard = (await member('sh1', 'primary')).db('admin');
  const isBlocked = async () => (await shard.command({ currentOp: 1, 'command.update': 'c' })).inprog.length;
  const quiesces = () => fs.readFileSync(path.join(cluster.data, 'mongos.log'), 'utf8').split('Entering quiesce').length - 1;
  await c.insertMany([{ _id: 1 }, { _id: 2 }]);
  const session = client.startSession();
  session.startTransaction();
  await c.insertOne({ _id: 3 }, { session });
  await shard.command({ fsync: 1, lock: true });
  const update = c.updateMany({ _id: { $lt: 3 } }, { $inc: { n: 1 } });
  await until(isBlocked);
  const restarted = cluster.restart('mongos');
  await until(quiesces);
  const late = connect(cluster.uri), connecting = late.connect();
  for (let i = 0; i < 3; i++) await once(late, 'serverHeartbeatFailed'); // an idle router would exit during these checks
  const [{ failure }] = await once(late, 'serverHeartbeatFailed');
  assert.deepEqual([failure.code, failure.hasErrorLabel('RetryableWriteError')], [91, true]);
  await shard.command({ fsyncUnlock: 1 });
  assert.equal((await update).modifiedCount, 2);
  await Promise.all([restarted, connecting]);
  assert.equal((await shard.command({ serverStatus: 1 })).transactions.currentOpen, 0);
  await session.endSession();

  await cluster.restart('sh1');
  assert.equal(await c.countDocuments(), 2);
  await Promise.all([client.close(), late.close()]);
  await cluster.stop();
  assert.equal(quiesces(), 1);
});

test('--failoverTime and --chunkSize reach the daemons', async t => {
  for (const bad of ['--failoverTime=10', '--failoverTime=5ms', '--chunkSize=0']) await expectExit(2, ['up', '--temporary', '--port=0', bad]);
  const { cluster, connect, stop } = await startForFaults({ shards: 1, failoverTime: 10000, chunkSize: 2 });
  t.after(stop);
  for (const { host } of await cluster.status()) {
    const admin = connect(`mongodb://${host}/`, { directConnection: true }).db('admin');
    assert.equal((await admin.command({ getParameter: 1, failoverTimeMillis: 1 })).failoverTimeMillis, 10000);
  }
  assert.equal((await connect(cluster.uri).db('config').collection('settings').findOne({ _id: 'chunksize' })).value, 2);
});

test('a full log is rotated, and logs reads across the rotation', async t => {
  const { cluster, connect, shardlet, stop } = await startForFaults({ shards: 1 });
  const follower = start(program, ['logs', 'mongos', '-f', '--data', cluster.data]), log = path.join(cluster.data, 'mongos.log');
  t.after(() => follower.child.kill());
  t.after(stop);
  const client = connect(cluster.uri), marks = text => text.match(/mark\d/g) ?? [];
  await client.db('admin').command({ profile: 0, slowms: -1 });
  await until(() => follower.output.stdout);
  for (const n of [1, 3]) {
    const { ino } = fs.statSync(log), line = `{"t":{"$date":"${new Date().toISOString().slice(0, -1)}+00:00"},"msg":"mark${n}"}\n`;
    fs.appendFileSync(log, `${' '.repeat(1023)}\n`.repeat(10240) + line);
    await until(() => fs.statSync(`${log}.1`, { throwIfNoEntry: false })?.ino === ino && fs.existsSync(log));
    await until(async () => await client.db('app').collection('c').findOne() ?? fs.statSync(log).size);
    await client.db('app').collection('c').findOne({ a: `mark${n + 1}` });
    await until(() => marks(follower.output.stdout).includes(`mark${n + 1}`));
    assert.deepEqual(marks((await shardlet('logs', 'mongos')).text), [`mark${n}`, `mark${n + 1}`]);
  }
  assert.deepEqual(marks(follower.output.stdout), ['mark1', 'mark2', 'mark3', 'mark4']);
});
