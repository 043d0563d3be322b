// Writes that compete for the same documents make progress, and their cost does not grow with their number.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { longOnly, quickToo } from '../../support/environment.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { fails, range } from '../../support/suite-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { administer } from '../../support/wire.mjs';

const ready = { state: 'ready' }, take = { $set: { state: 'taken' } }, oldest = { sort: { at: 1 } };
let cluster, client;
before(async () => {
  cluster = await Cluster.start();
  ({ client } = cluster);
  await client.db('admin').command({ balancerStop: 1 });
});
after(() => cluster.stop());

async function createQueue(name, count, fields = at => ({ at })) {
  const c = client.db('work').collection(name);
  await client.db('admin').command({ shardCollection: c.namespace, key: { tenant: 'hashed' } });
  await c.insertMany(range(count).map(i => ({ _id: i, tenant: i, ...ready, ...fields(i) })), { ordered: false });
  return c;
}

const searches = async () => Number((await administer(cluster.sets.sh1.members[0].port, { serverStatus: 1 })).opcounters.query);
const inWorkers = async (workers, rounds, call) => (await Promise.all(range(workers).map(async () => {
  const results = [];
  while (results.length < rounds) results.push(await call());
  return results;
}))).flat();

for (const [name, options] of Object.entries({ sorted: oldest, unsorted: {} })) {
  test(`100 workers need few searches for each ${name} claim`, quickToo(name === 'sorted'), async () => {
    const c = await createQueue(name, 300), first = await searches();
    const ids = (await inWorkers(100, 2, () => c.findOneAndUpdate(ready, take, options))).map(job => job._id);
    // A claim takes two searches. The rest is a margin for a slow machine, on which the workers stop waiting for each other.
    const perClaim = (await searches() - first) / 200;
    assert.ok(perClaim < (options.sort ? 10 : 3), `${perClaim} searches for each claim`);
    assert.equal(new Set(ids).size, 200);
    if (options.sort) assert.equal(Math.max(...ids), 199);
  });
}

test('a document that has moved back in the order is not taken again', async () => {
  const values = {
    number: [i => ({ at: i }), 'at'], missing: [() => ({}), 'use.at'], null: [() => ({ at: null }), 'at'], array: [i => ({ use: [{ at: i }, { at: 99 }] }), 'use.at'],
  };
  for (const [name, [fields, path]] of Object.entries(values)) {
    const c = await createQueue(`pool_${name}`, 20, fields), other = (await (cluster.routers[1] ?? await cluster.router()).client()).db('work').collection(c.collectionName);
    const use = pool => pool.findOneAndUpdate(ready, { $set: { at: 100, use: { at: 100 } } }, { sort: { [path]: 1 } });
    const entries = await Promise.all(range(20).map(i => use(i % 2 ? c : other)));
    assert.equal(new Set(entries.map(entry => entry._id)).size, 20, name);
  }
});

test('the sort does not disturb the positional operator', async () => {
  const c = await createQueue('positional', 4, i => ({ steps: [{ at: i, done: true }, { at: i, done: false }] }));
  const job = await c.findOneAndUpdate({ 'steps.done': false }, { $set: { 'steps.$.at': 50 } }, { sort: { 'steps.at': 1 }, returnDocument: 'after' });
  assert.deepEqual(job.steps.map(step => step.at), [0, 50]);
});

test('a claim does not wait for ever behind a blocked one', async () => {
  const c = await createQueue('blocked', 4), session = client.startSession();
  const primaries = ['sh1', 'sh2'].map(name => cluster.sets[name].members[0].port);
  const waiting = async () => (await Promise.all(primaries.map(port => administer(port, { currentOp: 1, 'command.findAndModify': 'blocked' })))).flatMap(x => x.inprog).length;
  session.startTransaction();
  await c.updateOne({ tenant: 0 }, take, { session });
  const claims = range(3).map(() => c.findOneAndUpdate(ready, take, oldest));
  await until(async () => await waiting() === 3);
  await fails(c.findOneAndUpdate(ready, take, { ...oldest, maxTimeMS: 50 }), 50);
  await session.commitTransaction();
  assert.deepEqual((await Promise.all(claims)).map(job => job._id).sort(), [1, 2, 3]);
});

test('createIndexes creates a collection again that was dropped meanwhile', async () => {
  const c = client.db('work').collection('dropped');
  await Promise.all([inWorkers(4, 15, () => c.drop()), inWorkers(4, 15, () => c.createIndex({ at: 1 }))]);
});

test('only one of several clients drops an index', async () => {
  const c = await createQueue('indexed', 4);
  await c.createIndex({ at: 1 });
  const codes = await Promise.all(range(6).map(() => c.dropIndex('at_1').then(() => 0, error => error.code)));
  assert.deepEqual(codes.sort(), [0, 27, 27, 27, 27, 27]);
});

test('claims outlast any number of migrations', longOnly(), async () => {
  const c = await createQueue('migrating', 1200);
  let claiming = true;
  async function migrate() {
    for (let n = 0; claiming; n++) await client.db('admin').command({ moveChunk: c.namespace, find: { tenant: 0 }, to: n % 2 ? 'sh1' : 'sh2', _waitForDelete: true });
  }
  await client.db('admin').command({ split: c.namespace, find: { tenant: 0 } });
  const [jobs] = await Promise.all([inWorkers(200, 5, () => c.findOneAndUpdate(ready, take, oldest)).finally(() => { claiming = false; }), migrate()]);
  assert.deepEqual(jobs.map(job => job._id).sort((a, b) => a - b), range(1000));
  assert.equal(await c.countDocuments(ready), 200);
});
