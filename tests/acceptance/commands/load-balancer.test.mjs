// A router's port for drivers with loadBalanced=true, behind a small TCP proxy.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { Proxy } from '../../support/proxy.mjs';
import { until } from '../../support/wait.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const loadBalancerPort = await reservePorts();
const { router, admin, sharded } = await start({ setParameter: { loadBalancerPort } });
await sharded('d', range(200).map(_id => ({ _id })));
await router.db('d').createCollection('view', { viewOn: 'c' });

const binaryHeader = Buffer.concat([Buffer.from('\r\n\r\n\0\r\nQUIT\n'), Buffer.from([0x21, 0x11, 0, 12, 127, 0, 0, 1, 127, 0, 0, 1, 0, 1, 0, 2])]);

/** Connects through a proxy that sends the header in two parts. cut() closes the proxy's connections. */
async function throughProxy(t, header) {
  const proxy = await Proxy.start({
    target: loadBalancerPort,
    async onConnection(daemon) {
      daemon.write(header.subarray(0, 3));
      await sleep(10);
      daemon.write(header.subarray(3));
    },
  });
  const client = new MongoClient(`mongodb://${proxy.hostPort}/?loadBalanced=true`);
  t.after(() => client.close());
  return { client, cut: () => proxy.disconnect() };
}

test('a driver works with and without a PROXY header', async t => {
  for (const header of [Buffer.alloc(0), Buffer.from('PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n'), binaryHeader]) {
    const { client } = await throughProxy(t, header), c = client.db('d').collection('c');
    assert.equal((await c.find({}, { batchSize: 7 }).toArray()).length, 200);
    await client.withSession(session => session.withTransaction(() => c.updateMany({}, { $inc: { n: 1 } }, { session })));
  }
  assert.equal(await router.db('d').collection('c').countDocuments({ n: 3 }), 200);
});

test('each port is for one kind of driver', quickToo(), async () => {
  assert.equal((await admin.command({ hello: 1, loadBalanced: true })).serviceId, undefined);
  const ordinary = new MongoClient(`mongodb://127.0.0.1:${loadBalancerPort}/`);
  const rejected = once(ordinary, 'serverHeartbeatFailed'), connected = assert.rejects(ordinary.connect());
  const [{ failure }] = await rejected;
  await Promise.all([ordinary.close(), connected]);
  assert.match(failure.message, /loadBalanced=true/);
});

test('a closed connection ends its cursors and its transaction, and no others', quickToo(), async t => {
  const open = async () => {
    const { metrics, transactions } = await admin.command({ serverStatus: 1 });
    return `${metrics.cursor.open.total} cursors, ${transactions.currentOpen} transactions`;
  };
  const lost = await throughProxy(t, binaryHeader), kept = await throughProxy(t, binaryHeader);
  for (const [_id, side] of [lost, kept].entries()) {
    const db = side.client.db('d');
    side.cursors = ['c', 'view'].map(name => db.collection(name).find({}, { batchSize: 1 }));
    for (const cursor of side.cursors) await cursor.next();
    side.session = side.client.startSession();
    side.session.startTransaction();
    await db.collection('c').updateOne({ _id }, { $set: { written: true } }, { session: side.session });
  }
  assert.equal(await open(), '4 cursors, 2 transactions');
  lost.cut();
  await until(async () => await open() === '2 cursors, 1 transactions');
  await kept.session.commitTransaction();
  await fails(lost.session.commitTransaction(), 251);
  assert.equal((await kept.cursors[0].toArray()).length, 199);
  assert.deepEqual(await router.db('d').collection('c').distinct('_id', { written: true }), [1]);
});
