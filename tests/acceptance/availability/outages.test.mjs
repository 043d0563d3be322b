// The behaviour of a cluster while some of its daemons are down.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { startRouter } from '../../support/daemon.mjs';
import { killProcess } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { fails, range } from '../../support/suite-cluster.mjs';

const cluster = await launchCluster({ shards: 1, members: 3 }), clients = [];
after(async () => {
  await Promise.all(clients.map(c => c.close()));
  await cluster.stop();
});

function connect(host) {
  clients.push(new MongoClient(`mongodb://${host}/`, { directConnection: true }));
  return clients.at(-1);
}
const members = async (set, state) => (await cluster.status()).filter(m => m.set === set && m.state === state);
const primaryOf = set => until(async () => (await members(set, 'primary'))[0]);
const admin = member => connect(member.host).db('admin');
const router = connect(`127.0.0.1:${cluster.port}`), orders = router.db('shop').collection('orders');
await router.db('admin').command({ shardCollection: 'shop.orders', key: { _id: 1 } });
await orders.insertMany(range(10).map(_id => ({ _id })), { writeConcern: { w: 3 } });

async function listen(onConnection) {
  const server = net.createServer(onConnection).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

test('a router backs off while its config server is unreachable', async () => {
  let attempts = 0;
  const server = await listen(socket => { attempts++; socket.destroy(); });
  const waiting = await startRouter(`cfg/127.0.0.1:${server.address().port}`);
  await until(() => attempts);
  const began = Date.now();
  await sleep(1500);
  const perSecond = attempts * 1000 / (Date.now() - began);
  await waiting.stop();
  server.close();
  assert.ok(perSecond < 60, `${perSecond} connection attempts a second`);
});

test("a shard's cursorTimeoutMillis does not close the cursor of a live session", async () => {
  const shard = admin(await primaryOf('sh1')), cursor = orders.find({}, { batchSize: 2 });
  await cursor.next();
  await shard.command({ setParameter: 1, cursorTimeoutMillis: 1 });
  await sleep(4500);
  assert.equal((await cursor.toArray()).length, 9);
});

test('only the exit of a primary bypasses the election timeout', async () => {
  const old = await primaryOf('sh1'), { config } = await admin(old).command({ replSetGetConfig: 1 });
  await admin(old).command({ replSetReconfig: { ...config, version: config.version + 1, settings: { ...config.settings, electionTimeoutMillis: 600000 } } });
  await orders.insertOne({ _id: 10 }, { writeConcern: { w: 3 } });
  const secondary = admin((await members('sh1', 'secondary'))[0]), term = async () => (await secondary.command({ replSetGetStatus: 1 })).term;
  const before = await term();

  // These are the signals of `shardlet cut` and `join`. The first command would also wait for an election.
  const [CUT, JOIN] = [35, 36];
  process.kill(old.pid, CUT);
  await sleep(1000);
  process.kill(old.pid, JOIN);
  await orders.insertOne({ _id: 11 }, { writeConcern: { w: 3 } });
  assert.equal(await term(), before);

  killProcess(old.pid);
  await until(async () => await term() > before);
  await orders.insertOne({ _id: 12 });
});

test('a router starts and serves reads while the config servers have no primary', async () => {
  const { map } = await router.db('admin').command({ getShardMap: 1 });
  assert.equal(await orders.countDocuments(), 13);
  for (const { pid } of [(await members('cfg', 'secondary'))[0], await primaryOf('cfg')]) killProcess(pid);
  const fresh = await startRouter(map.config), client = connect(fresh.host);
  try {
    assert.equal(await client.db('shop').collection('orders').countDocuments(), 13);
    // The secondary may not have learned of a new database, so the router must not report that it is empty.
    await fails(client.db('unknown').collection('c').findOne({}, { maxTimeMS: 300 }), 50);
  } finally {
    await client.close();
    assert.equal((await fresh.stop()).code, 0);
  }
});
