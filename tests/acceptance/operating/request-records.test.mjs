// The daemons' records of requests, and the notices from which a router learns what a member waits for.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Long } from 'mongodb';
import { longOnly, quickToo } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { fails, has, logged, range, startForFaults } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { Connection, administer, encode, send } from '../../support/wire.mjs';

const EXHAUST_ALLOWED = 1 << 16, SECRET = 'hunter2';

async function start(t, options) {
  const stage = await startForFaults({ shards: 1, ...options }), daemons = await stage.cluster.status();
  t.after(stage.stop);
  const client = stage.connect(stage.cluster.uri, { appName: 'shop' }), orders = client.db('shop').collection('orders');
  const [router, shard] = ['mongos', 'sh1'].map(set => daemons.find(daemon => daemon.set === set));
  const ask = async (list, comment) => (await administer(router.host, { shardletRequests: 1 }))[list].findLast(record => record.comment === comment);
  await orders.insertOne({ _id: SECRET });
  return {
    ...stage, client, orders, router, shard,
    ended: comment => ask('records', comment),
    waits: (comment, kind) => until(async () => {
      const record = await ask('running', comment);
      return record?.cause?.for === kind && record;
    }, `${comment} waits for ${kind}`),
    /** Locks the document, and returns a function that releases it. */
    async lock(holder = client) {
      const session = holder.startSession();
      session.startTransaction();
      await holder.db('shop').collection('orders').updateOne({ _id: SECRET }, { $inc: { n: 1 } }, { session });
      return () => session.commitTransaction();
    },
    update: (comment, options) => orders.updateOne({ _id: SECRET }, { $inc: { n: 1 } }, { comment, ...options }),
  };
}

/** Stops a process during `work`. */
async function whilePaused({ pid }, work) {
  process.kill(pid, 'SIGSTOP');
  return work().finally(() => process.kill(pid, 'SIGCONT'));
}

test('one name of a wait serves the timeout, currentOp, the log and the record', quickToo(), async t => {
  const { client, router, shard, ended, waits, lock, update } = await start(t), release = await lock();
  const condition = 'the lock on a document, which an open or prepared transaction holds', cause = { for: 'lock', by: shard.host };
  const waiting = update('waits');
  has(await waits('waits', 'lock'), { running: true, applied: 'unknown', cause });
  has((await administer(shard.host, { currentOp: 1, op: 'update' })).inprog[0], { waitingForLock: true, waitingFor: condition });
  await assert.rejects(update('gives up', { maxTimeMS: 200 }), { code: 50 });
  await release();
  await waiting;
  has(await ended('waits'), { app: 'shop', command: 'update', ns: 'shop.orders', code: 0, applied: 'yes', affected: 1, calls: 1, retryable: true });
  const line = (await logged(client, 'Slow query')).find(attr => attr.command.comment === 'waits');
  assert.ok(line.remoteOpWaitMillis >= 200 && line.remoteOpWaitMillis + line.workingMillis <= line.durationMillis + 1);
  assert.ok([cause.for, 'silence', 'stoodStill'].includes(line.waited.for)); // The last two need a stalled machine.

  // An application sets this flag for an exhaust cursor, so it must get no notice.
  const direct = new Connection(shard.host), unlock = await lock();
  t.after(() => direct.close());
  const reply = await direct.exchange(encode({ findAndModify: 'orders', remove: true, maxTimeMS: 700, $db: 'shop' }, { flags: EXHAUST_ALLOWED }));
  assert.ok(reply.errmsg.endsWith(`while waiting for ${condition}`), reply.errmsg);
  await unlock();
  assert.deepEqual((await administer(router.host, { shardletRequests: 1 })).running, []);
});

// A member identifies a reply by its id. With another id, the router's lease would kill a cursor whose first batch is in transit.
test('a notice does not use up the id of the reply', quickToo(), async t => {
  const { shard } = await start(t), daemon = new Connection(shard.host), parts = [];
  t.after(() => daemon.close());
  await daemon.exchange(encode({ hello: 1, internalClient: { minWireVersion: 0, maxWireVersion: 25 }, $db: 'admin' }));
  daemon.socket.on('data', part => parts.push(part));
  const [notice, reply] = await Promise.all([daemon.exchange(encode({ ping: 1, comment: 'shardlet', $db: 'admin' }, { flags: EXHAUST_ALLOWED })), daemon.exchange()]);
  assert.ok(notice.steps && reply.ok);
  const bytes = Buffer.concat(parts);
  assert.equal(bytes.readInt32LE(bytes.readInt32LE() + 4), 2);
});

test('records have no values, and a flood is counted', quickToo(), async t => {
  const { client, orders, router, ended } = await start(t), comment = `shardlet ${'ü'.repeat(100)}`;
  const filter = { a: { [SECRET]: 1 }, $or: [{ b: { $in: [SECRET], $elemMatch: { c: SECRET } } }], $expr: { $eq: [`$${SECRET}`, 1] } };
  await orders.findOne(filter, { comment });
  has(await ended(comment.slice(0, 36)), { code: 0, shape: '{a: ?, $or: [{b: {$in: ?, $elemMatch: {c: ?}}}], $expr: ?}' });
  await orders.deleteMany(Object.fromEntries(range(5000).map(i => [`é${i}`, i])), { comment: 'shardlet large' });
  assert.match((await ended('shardlet large')).shape, /^\{é0: \?.{100,200}\.\.\.$/);
  await fails(client.db('admin').command({ addShard: `mongodb://root:${SECRET}@127.0.0.1/` }), 9);

  const document = { _id: SECRET, filter: { [SECRET]: 1 } };
  await Promise.all(range(200).map(() => fails(orders.insertOne(document, { comment: 'flood' }), 11000)));
  const reply = await administer(router.host, { shardletRequests: 1 }), flood = reply.records.filter(record => record.comment === 'flood');
  assert.equal(flood.reduce((n, record) => n + 1 + Number(record.omitted ?? 0), 0), 200);
  assert.ok(flood.length < 200 && flood.every(record => record.applied === 'no'));
  assert.doesNotMatch(JSON.stringify(reply), new RegExp(SECRET));
});

test('a record claims no reply that a fault has kept from the client', quickToo(), async t => {
  const { cluster, connect, client, orders, shardlet, ended, waits, lock, update } = await start(t, { setParameter: { enableTestCommands: 1 } });
  await failPoint(client, 'failCommand', { failCommands: ['delete'], closeConnection: true }, { times: 1 });
  await assert.rejects(orders.deleteMany({}, { comment: 'closed' }), { name: 'MongoNetworkError' });
  has(await ended('closed'), { clientLeft: true, code: undefined, applied: 'no' });

  const release = await lock(connect(cluster.uri)), waiting = update('silenced');
  await waits('silenced', 'lock');
  assert.equal((await shardlet('cut', 'mongos', '--from', 'app:shop')).code, 0);
  await release();
  await waits('silenced', 'cut');
  assert.equal((await shardlet('join', 'mongos', '--from', 'app:shop')).code, 0);
  await waiting;
  has(await ended('silenced'), { code: 0, applied: 'yes' });

  assert.equal((await shardlet('cut', 'mongos', '--from', 'app:shop')).code, 0);
  const late = update('sent during the cut');
  await sleep(500);
  assert.equal((await shardlet('join', 'mongos', '--from', 'app:shop')).code, 0);
  await late;
  has((await ended('sent during the cut')).steps[0], { for: 'cut', start: 0 });
});

test('a recognized retry has a step, and an expected error of a call is no failure', async t => {
  const { client, router, shard, ended } = await start(t, { shards: 2 }), admin = client.db('admin');
  const insert = { insert: 'orders', documents: [{ _id: 1 }], lsid: client.startSession().id, txnNumber: Long.ONE, $db: 'shop' };
  for (const comment of ['first', 'again']) assert.equal((await send(router.host, { ...insert, comment })).n, 1);
  const again = await ended('again');
  assert.ok(again.repeated && again.steps.some(step => step.for === 'repeat'), JSON.stringify(again));

  await admin.command({ enableSharding: 'keys', primaryShard: shard.set });
  await admin.command({ shardCollection: 'keys.c', key: { k: 1 } });
  await admin.command({ moveRange: 'keys.c', min: { k: 0 }, toShard: 'sh2' });
  await client.db('keys').collection('c').insertOne({ k: -1 });
  await client.db('keys').collection('c').updateOne({ k: -1 }, { $set: { k: 1 } }, { comment: 'shardlet moved' });
  assert.deepEqual((await ended('shardlet moved')).steps.filter(step => step.error === 283), []);
});

test('a router reports a silent member, but blames nobody for its own pause', async t => {
  const { cluster, router, shard, orders, ended, waits, lock, update } = await start(t);
  let waiting;
  await whilePaused(shard, async () => {
    waiting = update('silent');
    has((await waits('silent', 'silence')).cause, { on: shard.host });
  });
  await waiting;

  await Promise.all(range(2).map(() => orders.findOne({ $where: 'sleep(100), true' }))); // The driver now has two connections.
  const release = await lock(), both = [update('under way')];
  await waits('under way', 'lock');
  await whilePaused(router, async () => {
    both.push(orders.findOne({}, { comment: 'in the socket' }));
    await sleep(2000);
  });
  await release();
  await Promise.all(both);
  for (const comment of ['under way', 'in the socket']) {
    const { steps } = await ended(comment);
    assert.ok(steps.some(step => step.for === 'stoodStill' && !step.by && step.ms > 1000), JSON.stringify(steps));
    assert.ok(!steps.some(step => step.for === 'silence' && step.ms >= 2000), JSON.stringify(steps));
  }

  await cluster.delay('sh1', '1200ms');
  await update('delayed');
  assert.ok((await ended('delayed')).steps.some(step => step.for === 'delay' && step.by === shard.host && step.ms >= 1199));
});

test('notices do not make a call time out during a cut', longOnly(), async t => {
  const { shardlet, shard, ended, waits, lock, update } = await start(t), release = await lock();
  const waiting = update('cut');
  await waits('cut', 'lock');
  assert.equal((await shardlet('cut', 'mongos', '--from', 'sh1')).code, 0);
  await sleep(12000);
  has((await waits('cut', 'silence')).cause, { on: shard.host });
  assert.equal((await shardlet('join', 'mongos', '--from', 'sh1')).code, 0);
  await release();
  await waiting;
  has(await ended('cut'), { code: 0, calls: 1 });
});
