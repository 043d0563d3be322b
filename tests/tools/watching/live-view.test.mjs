// The live view's HTTP interface, without a browser. tests/tools/page/run.mjs tests the page.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { MaxKey } from 'mongodb';
import { History } from '../../../common/tools/live_view/page/state.js';
import { quickToo } from '../../support/environment.mjs';
import { sentences } from '../page/events.mjs';
import { startCluster } from '../../support/cluster.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { until } from '../../support/wait.mjs';

process.env.SHARDLET_SET_PARAMETER = 'enableTestCommands=1';
const cluster = await startCluster(2, 1), admin = cluster.client.db('admin'), origin = `http://127.0.0.1:${cluster.port}`;
await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
await admin.command({ shardCollection: 'shop.orders', key: { _id: 1 } });

const [, token] = /name="token" content="(\w+)"/.exec(await (await fetch(origin)).text());
const act = (action, Origin = origin) => fetch(`${origin}/act?token=${token}`, { method: 'POST', headers: { Origin }, body: JSON.stringify(action) });
const [stream] = await once(http.get(`${origin}/events?token=${token}`), 'response'), events = [];
createInterface(stream).on('line', line => line.startsWith('data:') && events.push(JSON.parse(line.slice('data:'.length))));
const awaitEvent = (type, matches) => until(() => events.find(event => event.type === type && matches(event)), `the event ${type} with ${matches}`);
const history = new History();
let replayed = 0;
const pageSays = pattern => until(() => {
  while (replayed < events.length) history.add(events[replayed++]);
  return pattern.test(sentences(history, 'shop.orders'));
}, pattern);
after(() => {
  stream.destroy();
  return cluster.stop();
});

test('requests without the token or from another origin are rejected', quickToo(), async () => {
  assert.equal((await fetch(`${origin}/events`)).status, 403);
  for (const action of [{ do: 'balancer', on: false }, { do: 'cut', member: 'sh1' }, { do: 'join', member: 'sh1' }]) {
    assert.equal((await act(action, 'null')).status, 403);
    assert.equal((await fetch(`${origin}/act`, { method: 'POST', body: JSON.stringify(action) })).status, 403);
  }
});

test('an action stops the balancer, and an event reports it', quickToo(), async () => {
  assert.ok((await act({ do: 'balancer', on: false })).ok);
  await awaitEvent('balancer', event => event.on === false);
  assert.equal((await admin.command({ balancerStatus: 1 })).mode, 'off');
});

test('a demonstration does not start the stopped balancer', async () => {
  await act({ do: 'demo', name: 'jumbo' });
  assert.match((await awaitEvent('demo', event => event.state === 'failed')).error, /The balancer is stopped/);
  assert.deepEqual(await cluster.client.db('live_view').listCollections().toArray(), []);
});

test('the demonstrations and the writer leave the collections of a user alone', quickToo(), async () => {
  const db = cluster.client.db('live_view');
  async function run(action) {
    const earlier = new Set(events);
    await act(action);
    return (await awaitEvent('demo', event => !earlier.has(event) && event.state !== 'begins')).error;
  }
  await admin.command({ balancerStart: 1 });
  for (const [name, action, key] of [
    ['orders', { do: 'demo', name: 'old' }], ['orders', { do: 'demo', name: 'all' }, { customerId: 1 }],
    ['orders', { do: 'writer', on: true }, { customerId: 1 }], ['hashed', { do: 'demo', name: 'hashed' }],
    ['balanced', { do: 'demo', name: 'balancer' }], ['jumbo', { do: 'demo', name: 'jumbo' }, { customerId: 1 }],
  ]) {
    if (key) await admin.command({ shardCollection: `live_view.${name}`, key });
    await db.collection(name).insertOne({ _id: 1, total: 1e6 });
    assert.match(await run(action), new RegExp(`live_view.${name}, and it leaves your collection`));
    await act({ do: 'writer', on: false });
    assert.deepEqual(await db.collection(name).find().toArray(), [{ _id: 1, total: 1e6 }]);
    await db.dropDatabase();
  }
  await admin.command({ balancerStop: 1 });
});

test('a migration is reported while it is held, and then changes the map', quickToo(), async () => {
  assert.ok((await act({ do: 'choose', ns: 'shop.orders' })).ok);
  await awaitEvent('map', event => event.ns === 'shop.orders');
  await admin.command({ shardletHold: 'migration', step: 'critical-section' });
  const migration = admin.command({ moveRange: 'shop.orders', min: { _id: 100 }, toShard: 'sh2' });
  const { running: [held] } = await awaitEvent('migrations', event => event.running[0]?.step === 5);
  await admin.command({ shardletRelease: 1 });
  await migration;
  assert.deepEqual([held.from, held.to, held.min[1], held.max[1]], ['sh1', 'sh2', '100', 'Max']);
  await awaitEvent('map_change', event => event.ns === 'shop.orders' && JSON.stringify(event).includes('"sh2"'));
});

test('a change of the map is reported as one, even if a keyframe follows at once', async () => {
  for (const _id of [1001, 1002, 1003]) {
    await admin.command({ split: 'shop.orders', middle: { _id } });
    await admin.command({ shardletWatch: 1 }); // A new reader causes a keyframe.
    const first = await until(() => events.find(event => (event.put ?? event.ranges)?.some(([min]) => min[2] === _id)), 'the new chunk');
    assert.equal(first.type, 'map_change');
  }
  await admin.command({ mergeChunks: 'shop.orders', bounds: [{ _id: 100 }, { _id: new MaxKey() }] });
});

test('the rate of a collection counts all its completed writes, and no others', quickToo(), async () => {
  const shop = cluster.client.db('shop'), alternating = Array.from({ length: 60 }, (_, i) => ({ _id: i + (i % 2) * 100 }));
  const total = countOf => events.filter(event => event.type === 'rate').flatMap(event => event.shards).reduce((sum, row) => sum + countOf(row), 0);
  await shop.collection('other').insertOne({});
  await shop.collection('orders').insertMany(alternating);
  await assert.rejects(shop.collection('orders').insertOne({ _id: 0 }), { code: 11000 });
  const now = Date.now();
  await awaitEvent('rate', event => event.at > now);
  assert.equal(total(row => row[5]['shop.orders'] ?? 0), 60);
});

test("a client's request is drawn with its calls", quickToo(), async () => {
  await until(async () => {
    await cluster.client.db('shop').collection('orders').distinct('n');
    return events.some(event => event.type === 'request' && /"distinct".*"sh2"/.test(JSON.stringify(event)));
  });
});

test('the page learns the sizes of the chunks, and the settings that affect the threshold', async () => {
  await admin.command({ configureCollectionBalancing: 'shop.orders', enableBalancing: false });
  await awaitEvent('totals', event => event.balancing === false && event.major === 2);
  await awaitEvent('size', event => event.max?.[1] === '100' && event.documents === 30 && /\/\d+\.sqlite$/.test(event.stored?.files[0]));
  await awaitEvent('balancer', event => event.classic === false);
});

test('the page words the stall that it has requested, and ends it', async () => {
  await act({ do: 'stall', member: 'sh1' });
  await pageSays(/The primary of sh1 is stalled/);
  await act({ do: 'continue', member: 'sh1' });
  await pageSays(/All members are healthy/);
});

test('a jumbo flag appears although it changes no version', async () => {
  await cluster.client.db('config').collection('chunks').updateOne({ min: { _id: 100 } }, { $set: { jumbo: true } });
  await pageSays(/cannot migrate 1 jumbo chunk/);
});

test('the writer notices the loss of an order that it has already checked', async () => {
  assert.ok((await act({ do: 'writer', on: true })).ok);
  const { at } = await awaitEvent('writer', event => event.acknowledged > 20);
  await awaitEvent('writer', event => event.checked > 400);
  const orders = cluster.client.db('live_view').collection('orders');
  const { _id } = await orders.findOne({ orderDate: { $lte: new Date(at) } }, { sort: { orderDate: -1 } });
  await orders.deleteOne({ _id });
  await awaitEvent('writer', event => event.lost === 1);
  assert.ok((await act({ do: 'writer', on: false })).ok);
});

test('the sample data is loaded again although the writer still inserts into the dropped collection', async t => {
  const { map } = await admin.command({ getShardMap: 1 }), orders = cluster.client.db('live_view').collection('orders');
  async function delay(set, command, blockTimeMS) {
    const member = { host: map[set].split('/')[1] };
    t.after((await failPoint(member, 'failCommand', { failCommands: [command], blockConnection: true, blockTimeMS })).off);
  }
  await (await cluster.addRouter()).db('live_view').collection('orders').drop();
  // The writer's inserts arrive after the demonstration has created the collection, but before it shards it.
  for (const shard of ['sh1', 'sh2']) await delay(shard, 'insert', 100);
  await delay('config', '_configsvrAddShardToZone', 400);
  const earlier = new Set(events);
  assert.ok((await act({ do: 'writer', on: true })).ok);
  const { state, error } = await awaitEvent('demo', event => !earlier.has(event) && event.state !== 'begins');
  assert.equal(state, 'ended', error);
  assert.equal(await orders.countDocuments({ note: { $exists: true } }), 20000);
  await until(() => orders.findOne({ note: { $exists: false } }), 'an order of the writer');
  assert.ok((await act({ do: 'writer', on: false })).ok);
});

test('a client that copies the comment of a demonstration does not publish its results', async () => {
  const orders = cluster.client.db('shop').collection('orders');
  await orders.insertOne({ _id: 'private', salary: 4711 });
  await orders.find({}, { sort: { salary: -1 }, limit: 1, comment: 'live view: all' }).toArray();
  assert.equal((await awaitEvent('request', event => event.demo === 'all')).replies, undefined);
});

test('an action kills a member through the launcher', async () => {
  assert.ok((await act({ do: 'kill', member: 'sh1' })).ok);
  await awaitEvent('launcher', event => JSON.stringify(event).includes('"killed"'));
});

test('an election restarts the countdown of the orphans', async () => {
  const sinceOf = event => event.orphans.find(([shard]) => shard === 'sh1')?.[4];
  const migrated = sinceOf(await awaitEvent('totals', event => event.ns === 'shop.orders' && sinceOf(event)));
  await until(() => Date.now() > (migrated + 1) * 1000, 'the next second');
  assert.ok((await act({ do: 'revive', member: 'sh1' })).ok);
  await until(async () => {
    await act({ do: 'choose', ns: 'shop.orders' });
    return events.some(event => event.type === 'totals' && event.ns === 'shop.orders' && sinceOf(event) > migrated);
  }, 'a later start of the countdown');
});
