// Clients keep writing through every router while each region is cut off, paused and killed in turn.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const ACCOUNTS = [1, 2, 101, 102], CLIENT = { serverSelectionTimeoutMS: 3000, socketTimeoutMS: 20000, connectTimeoutMS: 3000 };
const REPAIRS = { cut: 'join', pause: 'continue', kill: 'revive' };

/** Repeats an operation until `load.stopped` is set. A failed operation may have been applied. */
async function repeat(load, operation) {
  const tally = { acknowledged: [], failed: [] };
  load.tallies.push(tally);
  for (let i = 0; !load.stopped; i++) {
    await operation(i).then(() => tally.acknowledged.push(i), () => tally.failed.push(i));
    await sleep(20);
  }
  return tally;
}

function startLoad(client, name, load) {
  const db = client.db('shop'), accounts = db.collection('accounts');
  const transfer = i => client.withSession(async session => {
    session.startTransaction();
    await accounts.updateOne({ _id: ACCOUNTS[i % 2] }, { $inc: { n: -1 } }, { session });
    await accounts.updateOne({ _id: ACCOUNTS[2 + i % 2] }, { $inc: { n: 1 } }, { session });
    await session.commitTransaction();
  });
  return Promise.all([
    repeat(load, i => db.collection('orders').insertOne({ k: i % 200, name, i })),
    repeat(load, i => db.collection('orders').insertOne({ k: i % 200, name: `weak ${name}`, i }, { writeConcern: { w: 1 } })),
    repeat(load, () => db.collection('counters').updateOne({ _id: name }, { $inc: { n: 1 } })),
    repeat(load, transfer),
  ]);
}

async function checkInserts(db, name, { acknowledged, failed }, mayLose) {
  const stored = await db.collection('orders').find({ name }).map(order => order.i).toArray(), distinct = new Set(stored);
  assert.equal(distinct.size, stored.length, `an insert of ${name} was doubled`);
  assert.ok(distinct.isSubsetOf(new Set([...acknowledged, ...failed])));
  if (!mayLose) assert.deepEqual([...new Set(acknowledged).difference(distinct)], [], `inserts of ${name} were lost`);
}

async function prepare(admin, db, regions) {
  for (const [name, field] of [['orders', 'k'], ['accounts', '_id']]) {
    await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
    await admin.command({ shardCollection: `shop.${name}`, key: { [field]: 1 } });
    await admin.command({ moveRange: `shop.${name}`, min: { [field]: 100 }, toShard: 'sh2' });
  }
  await db.collection('accounts').insertMany(ACCOUNTS.map(_id => ({ _id, n: 0 })));
  await db.collection('counters').insertMany(regions.map(_id => ({ _id, n: 0 })));
}

// With two regions, the first one has the majority of every replica set.
for (const [regions, rollbacks] of [[['us', 'eu', 'ap'], false], [['us', 'eu', 'ap'], true], [['us', 'eu'], false], [['us', 'eu'], true]]) {
  test(`the loss of one of ${regions.length} regions loses no write${rollbacks ? ' of a majority under --rollbacks' : ''}`, async t => {
    const { cluster, connect, shardlet, stop } = await startForFaults({
      shards: 2, members: 3, routers: regions.length, regions, rollbacks, ...rollbacks && { failoverTime: '3s' }, waitsForElections: true,
    });
    const load = { stopped: false, tallies: [] };
    t.after(() => {
      load.stopped = true;
      return stop();
    });
    const routers = (await cluster.status()).filter(d => d.state === 'router'), client = connect(cluster.uri), db = client.db('shop');
    await prepare(client.db('admin'), db, regions);
    for (const [i, region] of regions.entries()) await cluster.delay(`region:${region}`, 20 + 30 * i);
    const running = routers.map(({ host, region }) => startLoad(connect(`mongodb://${host}/`, CLIENT), region, load));
    /** Waits until the inserts and the counter of these regions' clients have succeeded again. */
    const progress = async active => {
      const tallies = active.flatMap(region => range(3).map(i => load.tallies[4 * regions.indexOf(region) + i]));
      const before = tallies.map(tally => tally.acknowledged.length);
      await until(() => tallies.every((tally, i) => tally.acknowledged.length > before[i] + 2), `the clients in ${active} write`);
    };

    for (const region of regions) for (const [fault, repair] of Object.entries(REPAIRS)) {
      await progress(regions);
      await cluster[fault](`region:${region}`);
      await (regions.length === 2 && region === 'us' ? sleep(4000) : progress(regions.filter(other => other !== region)));
      await cluster[repair](`region:${region}`);
      await until(async () => (await cluster.status()).every(d => ['primary', 'secondary', 'router'].includes(d.state)));
    }
    await progress(regions);
    load.stopped = true;
    const results = await Promise.all(running);
    assert.equal((await shardlet('delay', '0')).code, 0);

    for (const [i, [inserts, weakInserts, increments, transfers]] of results.entries()) {
      await checkInserts(db, regions[i], inserts, false);
      await checkInserts(db, `weak ${regions[i]}`, weakInserts, rollbacks);
      const { n } = await db.collection('counters').findOne({ _id: regions[i] }), least = increments.acknowledged.length;
      assert.ok(n >= least && n <= least + increments.failed.length, `the counter of ${regions[i]} is ${n} after ${least} increments`);
      t.diagnostic(`${regions[i]}: ${inserts.acknowledged.length} inserts, ${least} increments, ${transfers.acknowledged.length} transfers`);
    }
    const accounts = await untilNoError(() => db.collection('accounts').find({}, { readConcern: { level: 'snapshot' } }).sort({ _id: 1 }).toArray());
    const count = outcome => results.reduce((sum, tallies) => sum + tallies[3][outcome].length, 0), moved = accounts[2].n + accounts[3].n;
    assert.equal(accounts[0].n + accounts[1].n + moved, 0);
    assert.ok(moved > 0 && moved >= count('acknowledged') && moved <= count('acknowledged') + count('failed'));
  });
}
