// Clients that take much: what a daemon spends on them is bounded, and a bystander's reads and writes go on meanwhile.
//
//   node tests/acceptance/limits/greedy-clients.mjs [WORD]     only the cases with that word; BIN: the folder with the daemons (build)
//
// Memory is what the system counts, so this is for builds without sanitizers: with them only the behaviour is checked.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { startCluster } from '../../support/cluster.mjs';
import { PATIENCE_MS, until } from '../../support/wait.mjs';
import { Connection, MORE_TO_COME, OP_MSG, compress, encode, integers } from '../../support/wire.mjs';

const MB = 1e6, ExceededMemoryLimit = 146;
const cluster = await startCluster(2, 1), admin = cluster.client.db('admin'), db = cluster.client.db('limits');

async function daemonAt(name, port) {
  const client = new MongoClient(`mongodb://127.0.0.1:${port}/?directConnection=true`), command = c => client.db('admin').command(c);
  const status = () => command({ serverStatus: 1 }), { pid } = await status(), read = file => fs.readFileSync(`/proc/${pid}/${file}`, 'utf8');
  const bytes = field => 1024 * new RegExp(`${field}:\\s*(\\d+)`).exec(read('status'))[1];
  /** Returns a check of how far its memory has grown from now, at the highest. */
  function meter() {
    fs.writeFileSync(`/proc/${pid}/clear_refs`, '5');
    const before = bytes('VmRSS');
    return most => {
      const grown = bytes('VmHWM') - before;
      console.log(`     ${name} grew by ${Math.round(grown / MB)} MB of ${Math.round(most / MB)} allowed`);
      assert.ok(grown <= most || read('maps').includes('libasan'));
    };
  }
  return { port, client, command, status, meter, descriptors: Number(/open files\s+(\d+)/.exec(read('limits'))[1]) };
}

// --- the wire, without a driver's good manners ---

const message = (command, documents, flags) => encode({ ...command, $db: 'limits' }, { flags, sequences: documents && { documents } });

const sockets = [];
async function dial({ port }) {
  const socket = net.connect(port, '127.0.0.1').on('error', () => {}); // receive() tells
  sockets.push(socket);
  await once(socket, 'connect');
  return socket;
}

// A socket reads nothing before its first receive().
const receive = socket => (socket.connection ??= new Connection(socket, { useBigInt64: true })).exchange();

async function send(daemon, bytes) {
  const socket = await dial(daemon);
  socket.write(bytes);
  return socket;
}
const ask = (socket, command) => { socket.write(message(command)); return receive(socket); };
const times = (n, fn) => Promise.all(Array.from({ length: n }, (_, i) => fn(i)));

// --- the cases ---

await admin.command({ enableSharding: 'limits', primaryShard: 'sh1' });
await admin.command({ shardCollection: 'limits.spread', key: { _id: 'hashed' } });
await db.collection('spread').insertMany(Array.from({ length: 4000 }, (_, i) => ({ _id: i, n: i, pad: 'x'.repeat(1000) })));
await db.collection('large').insertOne({ _id: 0, pad: 'x'.repeat(15 * MB) });
const router = await daemonAt('the router', cluster.port), shard = await daemonAt('the shard', (await admin.command({ getShardMap: 1 })).map.sh1.split(':')[1]);
// It goes all the way to the shard's index and is refused there: the disk's speed is not what is tested.
const largest = message({ insert: 'large' }, Array(48).fill({ _id: 0, pad: 'x'.repeat(MB - 100) }));
const arrives = async socket => assert.equal((await receive(socket)).writeErrors[0].code, 11000);
const openCursors = async daemon => (await daemon.status()).metrics.cursor.open.total;

async function idleConnections(daemon) {
  const n = Math.min(10000, Math.floor(daemon.descriptors * 0.6 / 100) * 100), grew = daemon.meter(), ping = message({ ping: 1 });
  if (n < 10000) console.log(`     only ${n}: this system allows ${daemon.descriptors} open files`);
  for (let i = 0; i < n; i += 100) await times(100, async () => assert.equal((await receive(await send(daemon, ping))).ok, 1));
  assert.ok((await daemon.status()).connections.current >= n);
  grew(n * 32000);
  assert.equal((await ask(sockets[0], { count: 'large' })).n, 1);
}

/** open: gives the reply that leaves a cursor with megabytes in it. */
async function heavyCursors(daemon, open) {
  const { was } = await daemon.command({ setParameter: 1, idleCursorMemoryLimitMB: 10 }), socket = await dial(router), cursors = [];
  let reply;
  while ((reply = await open(socket)).ok && cursors.length < 20) cursors.push(reply.cursor.id);
  assert.equal(reply.code, ExceededMemoryLimit);
  assert.match(reply.errmsg, /idleCursorMemoryLimitMB/);
  assert.equal((await db.collection('spread').find().batchSize(50).limit(200).toArray()).length, 200);
  assert.equal((await ask(socket, { getMore: cursors[0], collection: 'spread', batchSize: 1 })).cursor.nextBatch.length, 1);
  await ask(socket, { killCursors: 'spread', cursors });
  await until(async () => !(await openCursors(shard)), 'the cursors are gone');
  await ask(socket, { killCursors: 'spread', cursors: [(await open(socket)).cursor.id] });
  await daemon.command({ setParameter: 1, idleCursorMemoryLimitMB: was });
}

const cases = {
  '10,000 idle connections to a router': () => idleConnections(router),
  '10,000 idle connections to a shard': () => idleConnections(shard),
  '2,000 cursors': async () => {
    const meters = [router.meter(), shard.meter()], ids = [], lines = await times(20, () => dial(router));
    const each = fn => times(20, async line => { for (let i = line; i < 2000; i += 20) await fn(lines[line], i); });
    await each(async (socket, i) => (ids[i] = (await ask(socket, { find: 'spread', filter: { _id: { $gte: i } }, sort: { _id: 1 }, batchSize: 2 })).cursor.id));
    assert.equal(await openCursors(shard), 2000);
    await each(async (socket, i) => assert.equal((await ask(socket, { getMore: ids[i], collection: 'spread', batchSize: 3 })).cursor.nextBatch[2]._id, i + 4));
    for (const grew of meters) grew(2000 * 64000);
    const created = async () => (await shard.status()).connections.totalCreated, before = await created();
    await ask(lines[0], { killCursors: 'spread', cursors: ids });
    await until(async () => !(await openCursors(shard)), 'the cursors are gone');
    assert.ok(await created() - before < 200, 'a connection for each cursor that ends');
  },
  'cursors that hold much on a router': () => heavyCursors(router, socket => ask(socket, { find: 'spread', batchSize: 1500 })),
  'cursors that hold much on a shard': () => heavyCursors(shard, socket => ask(socket, { find: 'spread', sort: { n: 1 }, batchSize: 1 })),
  'cursors that hold groups': () => heavyCursors(router, socket =>
    ask(socket, { aggregate: 'spread', pipeline: [{ $limit: 1500 }, { $group: { _id: '$n', pad: { $push: '$pad' } } }], cursor: { batchSize: 1 } })),
  'a slow reader': async () => {
    const grew = router.meter(), before = (await router.status()).network.bytesOut;
    await send(router, Buffer.concat(Array(100).fill(message({ find: 'large' }))));
    await until(async () => (await router.status()).network.bytesOut - before > 15 * MB, 'it is answered');
    await bystanderDoes(20);
    assert.ok((await router.status()).network.bytesOut - before < 50 * MB);
    grew(100 * MB);
  },
  '24 messages of 48 MB at once': async () => {
    const meters = [router.meter(), shard.meter()], packed = compress(largest);
    await times(24, async i => arrives(await send(i % 4 < 2 ? router : shard, i % 2 ? packed : largest)));
    for (const grew of meters) grew(450 * MB);
  },
  'senders that stop in the middle of large messages': async () => {
    const stalled = await times(3, () => send(router, largest.subarray(0, MB))), held = async () => (await router.status()).network.buffers;
    await until(async () => (await held()).largeMessageBytes === 3 * largest.length, 'they have their turn');
    await arrives(await send(router, message({ insert: 'large' }, [{ _id: 0, pad: 'x'.repeat(5 * MB) }])));
    const unanswered = message({ insert: 'large', writeConcern: { w: 0 } }, [{ _id: 1 }, ...Array(20).fill({ _id: 0, pad: 'x'.repeat(MB) })], MORE_TO_COME);
    (await send(router, compress(unanswered))).end();
    await arrives(await send(router, largest));
    assert.match((await Promise.any(stalled.map(receive))).errmsg, /rest of a message/);
    await until(() => db.collection('large').findOne({ _id: 1 }), 'what wanted no answer is done');
  },
  'large messages that wait for a transaction do not keep out others': async () => {
    const session = cluster.client.startSession(), rows = Array(40).fill({ _id: 2, pad: 'x'.repeat(MB) });
    session.startTransaction();
    await db.collection('large').insertOne({ _id: 2 }, { session });
    const blocked = await times(3, () => send(router, message({ insert: 'large' }, rows)));
    await until(async () => (await router.status()).network.buffers.largeMessageBytes > 120 * MB, 'they run');
    await arrives(await send(router, largest));
    await session.commitTransaction();
    await Promise.all(blocked.map(arrives));
    await session.endSession();
  },
  'many slow readers': async () => {
    const held = async () => (await router.status()).network.buffers, before = (await held()).stalledClosed;
    for (let i = 0; i < 22; i++) await once(await send(router, message({ find: 'large' })), 'readable');
    await until(async () => (await held()).unsentBytes <= 256 << 20, 'some are let go');
    const answers = await Promise.allSettled(sockets.map(receive)), whole = answers.filter(a => a.value?.ok).length;
    assert.ok(whole >= 15 && whole < 22, `${whole} got their answer`);
    assert.equal((await held()).stalledClosed - before, 22 - whole);
  },
  'a message that is too large': async () => assert.match((await receive(await send(router, integers(48 * MB + 1, 1, 0, OP_MSG)))).errmsg, /out of bounds/),
};

let rounds = 0, running = true;
async function bystanderDoes(n) {
  const goal = rounds + n;
  await until(() => rounds >= goal, 'the bystander is served');
}
const bystander = (async () => {
  for (const socket = net.connect(router.port, '127.0.0.1').unref(); running; rounds++, await sleep(20)) {
    assert.equal((await ask(socket, { insert: 'small', documents: [{ _id: rounds }] })).n, 1);
    assert.equal((await ask(socket, { count: 'small', query: { _id: rounds } })).n, 1);
  }
})();

for (const [name, run] of Object.entries(cases).filter(([text]) => text.includes(process.argv[2] ?? ''))) {
  const began = Date.now(), timer = setTimeout(() => assert.fail(`${name}: no end`), 2 * PATIENCE_MS);
  await run();
  await bystanderDoes(2);
  for (const socket of sockets.splice(0)) if (!socket.destroyed) socket.resetAndDestroy(); // leaves no port in TIME_WAIT
  for (const daemon of [router, shard]) {
    await until(async () => {
      const { connections, network: { buffers } } = await daemon.status();
      return connections.current < 200 && !buffers?.largeMessageBytes && !buffers?.unsentBytes;
    }, 'all is given back');
  }
  clearTimeout(timer);
  console.log(`ok   ${name} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
}
running = false;
await bystander;
await Promise.all([router.client.close(), shard.client.close()]);
await cluster.stop();
