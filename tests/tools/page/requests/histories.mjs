// Causes failures under a client's requests, and compares the page "Your requests" with what the client has seen.
// Each history has its own application, which the page's filter selects.
import assert from 'node:assert/strict';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../../support/cluster.mjs';
import { until } from '../../../support/wait.mjs';
import { counts, demoHasEnded, page, patience, press, says, snap } from '../browser.mjs';
import { checkPicture, showStep } from '../sets/browsing.mjs';
import { snapWidths } from './browsing.mjs';

let cluster, clients = [];
const member = (set, state) => until(async () => (await cluster.status()).find(m => m.set === set && m.state === state));
const untilHealthy = () => until(async () => (await cluster.status()).every(m => ['primary', 'secondary', 'router'].includes(m.state)));
/** A write error has only a code. */
const outcomeOf = request => request.then(() => 'ok', error => error.codeName ?? { 6: 'HostUnreachable' }[error.code] ?? error.message);
const admin = command => clients[0].db('admin').command(command);

/** Returns a new client of the page's router, of another host or of a plain set, with its collection. */
async function application(appName, { host = `127.0.0.1:${cluster.port}`, ...options } = {}) {
  const client = await new MongoClient(`mongodb://${host}/`, { appName, ...options }).connect(), orders = client.db('shop').collection('orders');
  clients.push(client);
  await Promise.all([1, 2, 3].map(() => orders.findOne({}))); // opens several connections
  return { client, orders };
}

/** Waits until the stories of an application, or of all if it is '*', contain the texts. Then photographs them. */
async function shows(app, texts, picture = app) {
  await page.selectOption('#application', app, { timeout: patience });
  for (const text of texts) await says('#stories', text);
  await snapWidths(picture);
}

/** Follows a story's link to the replay, checks a sentence, and returns with the replay's link. */
async function replaySays(text, picture) {
  await page.locator('#stories a', { hasText: /failover|outage/ }).first().click();
  await says('#lessons', text);
  await showStep(await page.locator('#lessons li').count() > 4 ? 5 : 3);
  await checkPicture();
  await snap(`replay-${picture}`);
  await page.locator('#requests').click();
}

async function start(options) {
  if (cluster) await stop();
  cluster = await launchCluster({ members: 3, waitsForElections: true, ...options });
  clients = [new MongoClient(`mongodb://127.0.0.1:${cluster.port}/`)];
}

export async function stop() {
  await page.goto('about:blank');
  await Promise.all(clients.map(client => client.close()));
  await cluster.stop();
}

export const steps = {
  'the map leads to the page, and a marked bulk shows its round trips': async () => {
    await start({ shards: 2, routers: 2 });
    await admin({ enableSharding: 'shop', primaryShard: 'sh1' });
    await admin({ shardCollection: 'shop.orders', key: { k: 1 } });
    await admin({ moveRange: 'shop.orders', min: { k: 100 }, toShard: 'sh2' });
    await page.goto(`http://127.0.0.1:${cluster.port}/`);
    await page.locator('#requests').click();
    const { orders } = await application('bulk');
    await orders.insertMany(Array.from({ length: 200 }, (_, i) => ({ k: i % 2 ? i % 100 : 100 + i })), { comment: 'shardlet' });
    await orders.find({ status: 'open' }, { comment: 'shardlet' }).toArray();
    await shows('bulk', ['orders.insertMany', '200 documents', '{status: ?}']);
  },
  'a pause meets an insert, an updateMany and a transaction': async () => {
    const { client, orders } = await application('pause'), session = client.startSession(), old = await member('sh1', 'primary');
    // The router needs three open connections, because it can safely repeat a write that is still waiting for a new one.
    await cluster.delay(old.name, 300);
    await Promise.all([1, 2, 3].map(k => clients[0].db('shop').collection('orders').findOne({ k })));
    await cluster.delay(old.name, 0);
    session.startTransaction();
    await orders.insertOne({ k: 1 }, { session });
    process.kill(old.pid, 'SIGSTOP');
    const outcomes = await Promise.all([orders.insertOne({ k: 2 }), orders.updateMany({ k: 3 }, { $inc: { n: 1 } }), orders.insertOne({ k: 4 }, { session })].map(outcomeOf));
    process.kill(old.pid, 'SIGCONT');
    await shows('pause', [...outcomes, `${old.name} silent ·`, 'may have been applied', 'in a transaction', 'Replay the failover']);
    await replaySays('sent nothing for', 'pause');
  },
  'a kill aborts a transaction': async () => {
    await untilHealthy();
    const { client, orders } = await application('kill'), session = client.startSession();
    session.startTransaction();
    await orders.insertOne({ k: 101 }, { session });
    await cluster.kill('sh2-primary');
    await orders.insertOne({ k: 102 });
    await shows('kill', [await outcomeOf(session.commitTransaction()), 'not applied']);
    await cluster.revive();
  },
  'a step-down meets a transaction and a stream of inserts': async () => {
    await untilHealthy();
    const { client, orders } = await application('step-down'), session = client.startSession();
    session.startTransaction();
    await orders.insertOne({ k: 5 }, { session });
    let inserts = true;
    const loops = [1, 2, 3, 4].map(async k => { while (inserts) await orders.insertOne({ k }); });
    await cluster.stepDown('sh1').finally(() => { inserts = false; });
    await Promise.all(loops);
    await shows('step-down', [await outcomeOf(orders.insertOne({ k: 6 }, { session }))]);
  },
  'a held migration blocks an insert, and its story leads to the map': async () => {
    const { orders } = await application('migration');
    await cluster.hold('migration', 'critical-section');
    const migration = admin({ moveRange: 'shop.orders', min: { k: 50 }, max: { k: 100 }, toShard: 'sh2' });
    await cluster.held();
    const inserts = [60, 61, 62].map(k => orders.insertOne({ k }));
    await shows('migration', ['no reply yet', 'has held the request in the critical section', '× 3'], 'held-migration');
    await cluster.release();
    await Promise.all([migration, ...inserts]);
    await shows('migration', ['StaleConfig', 'Show the migration']);
    await page.locator('#stories a').first().click();
    await says('#facts', 'shard key {k: 1}');
    await page.locator('#requests').click();
  },
  'the other router has a stale table': async () => {
    const { host } = (await cluster.status()).find(m => m.set === 'mongos' && !m.host.endsWith(`:${cluster.port}`)), { orders } = await application('stale', { host });
    for (const k of [30, 40, 45]) await admin({ moveRange: 'shop.orders', min: { k }, max: { k: k + 5 }, toShard: 'sh2' });
    await orders.findOne({ k: 42 });
    await shows('stale', ['had a stale routing table', 'StaleConfig', 'refresh', 'Show the migration']);
    await page.locator('#stories a').first().click();
    await says('#what', /40 – 45/);
    await page.locator('#requests').click();
  },
  'a held commit blocks a write': async () => {
    const { client, orders } = await application('commit');
    await cluster.hold('commit', 'prepared');
    const transaction = client.withSession(s => s.withTransaction(async session => { for (const k of [2, 102]) await orders.updateOne({ k }, { $inc: { n: 1 } }, { session }); }));
    await cluster.held();
    const update = orders.updateOne({ k: 102 }, { $inc: { n: 1 } });
    await shows('commit', ['commitTransaction', 'orders.update', 'prepared transaction'], 'held-commit');
    await cluster.release();
    await Promise.all([transaction, update]);
  },
  'a write times out behind a transaction, and another has a duplicate key': async () => {
    const { client, orders } = await application('lock'), session = client.startSession(), { insertedId } = await orders.insertOne({ k: 7 });
    await assert.rejects(orders.insertOne({ _id: insertedId, k: 7 }));
    session.startTransaction();
    await orders.updateOne({ _id: insertedId, k: 7 }, { $inc: { n: 1 } }, { session });
    const outcome = await outcomeOf(orders.findOneAndUpdate({ _id: insertedId, k: 7 }, { $inc: { n: 1 } }, { maxTimeMS: 700 }));
    await session.abortTransaction();
    await shows('lock', [outcome, 'lock', 'DuplicateKey']);
  },
  'a delay, a stall and a lag each have their story': async () => {
    const delayed = await application('delay'), stalled = await application('stall'), lagging = await application('lag');
    await cluster.delay('sh2', 200);
    await delayed.orders.countDocuments();
    await cluster.delay('sh2', 0);
    await shows('delay', ['injected delay']);
    await cluster.stall('sh2-primary');
    const insert = stalled.orders.insertOne({ k: 110 });
    await shows('stall', ["because of 'shardlet stall'"]);
    await cluster.continue();
    await insert;
    const { name } = await member('sh1', 'secondary');
    await cluster.pause(name);
    await assert.rejects(lagging.orders.insertOne({ k: 8 }, { writeConcern: { w: 3, wtimeoutMS: 700 } }));
    await cluster.continue();
    await shows('lag', ['waited for replication', 'may have been applied']);
  },
  'a paused router is named, and reports its own pause afterwards': async () => {
    const router = (await cluster.status()).find(m => m.set === 'mongos' && !m.host.endsWith(`:${cluster.port}`)), { orders } = await application('router', { host: router.host });
    await cluster.pause(router.name);
    const insert = orders.insertOne({ k: 9 });
    await says('#faults', `${router.name} does not answer`);
    await shows('*', [], 'paused-router');
    await cluster.continue();
    await insert;
    await shows('router', [`${router.name} itself stood still`]);
  },
  'a lost majority holds a flood of requests': async () => {
    await untilHealthy();
    const { orders } = await application('flood', { maxPoolSize: 300 });
    for (const target of ['sh2-secondary', 'sh2-primary']) await cluster.kill(target);
    assert.equal(await outcomeOf(orders.findOne({ k: 120 }, { maxTimeMS: 500 })), 'MaxTimeMSExpired');
    const inserts = Array.from({ length: 300 }, () => outcomeOf(orders.insertOne({ k: 120 })));
    await shows('flood', ['has found no primary in sh2', '× 300', 'MaxTimeMSExpired'], 'lost-majority');
    await replaySays('shows a new primary', 'lost-majority');
    await cluster.revive();
    // On a slow machine, the outage lasts longer than the router waits for a primary.
    const hasSucceeded = (await Promise.all(inserts)).includes('ok');
    await shows('flood', ['Replay the failover', hasSucceeded ? 'applied' : 'FailedToSatisfyReadPreference']);
    await shows('*', [], 'all');
  },
  'with --realistic, the writer of "Pause a primary" hangs until the member resumes': async () => {
    await start({ shards: 1, realistic: true, failoverTime: '3s' });
    await page.goto(`http://127.0.0.1:${cluster.port}/set.html#set=sh1`);
    await press('Pause a primary');
    await says('#what', 'became the primary');
    await says('#lessons', 'still waiting');
    await showStep(5);
    await snap('replay-hanging');
    await demoHasEnded();
    await says('#lessons', 'followed');
    await showStep(6);
    await checkPicture();
    await snap('replay-hung');
  },
  'a plain set lists a lock, and names its paused member': async () => {
    await start({ shards: 0 });
    await page.goto(`http://127.0.0.1:${cluster.port + 3}/`);
    await page.locator('#requests').click();
    const { host, name, pid } = await member('rs0', 'primary'), { client, orders } = await application('plain', { host }), session = client.startSession();
    await orders.insertOne({ _id: 1 });
    session.startTransaction();
    await orders.deleteOne({ _id: 1 }, { session });
    const update = outcomeOf(orders.updateOne({ _id: 1 }, { $inc: { n: 1 } }));
    await shows('plain', [`${name} has waited for a lock`], 'plain-lock');
    await session.abortTransaction();
    await update;
    process.kill(pid, 'SIGSTOP');
    const insert = outcomeOf(orders.insertOne({}));
    await says('#faults', `${name} does not answer`);
    await shows('plain', [], 'plain-paused');
    await until(async () => (await member('rs0', 'primary')).name !== name);
    process.kill(pid, 'SIGCONT');
    await insert;
    await shows('plain', [`standstill of ${name}`, 'Replay the failover'], 'plain-resumed');
    await replaySays('stood still', 'plain');
    await says('#back', 'Replica set');
    await counts('#faults li', 0);
  },
  'the writer of a plain set waits in its paused primary, like a driver': async () => {
    await untilHealthy();
    await page.locator('#back').click();
    await press('Pause the primary');
    await says('#results', 'No acknowledged write was lost.');
    await showStep(6);
    await checkPicture();
    await snap('replay-plain-writer');
  },
};
