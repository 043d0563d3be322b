// Databases that are created concurrently and dropped at once, as a test suite does between its tests.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { fails, range } from '../../support/suite-cluster.mjs';

const cluster = await launchCluster({ shards: 2, routers: 2 });
const [first, second] = (await cluster.status()).filter(m => m.state === 'router').map(m => new MongoClient(`mongodb://${m.host}/`));
after(() => Promise.all([first.close(), second.close()]).then(() => cluster.stop()));

const names = range(6).map(i => `c${i}`);

/** Creates the collections concurrently, with an index that is unique in every other one. Checks that they start empty. */
const fill = (db, round) => Promise.all(names.map(async (name, i) => {
  const c = db.collection(name), unique = (i + round) % 2 === 0;
  await c.createIndex({ a: 1 }, { unique });
  await c.insertOne({ _id: round, a: 1 });
  await (unique ? fails(c.insertOne({ a: 1 }), 11000) : c.insertOne({ a: 1 }));
  assert.equal((await c.find({ a: 1 }).toArray()).length, unique ? 1 : 2);
}));

test('every drop is reported, and the last round survives a kill', async () => {
  const db = first.db('suite'), { operationTime } = await first.db('admin').command({ ping: 1 });
  for (const round of range(3)) {
    await fill(db, round);
    await db.dropDatabase();
  }
  const events = first.watch([{ $match: { operationType: { $in: ['drop', 'dropDatabase'] } } }], { startAtOperationTime: operationTime });
  for (const round of range(3)) {
    const dropped = [];
    for (let event; (event = await events.next()).operationType === 'drop';) dropped.push(event.ns.coll);
    assert.deepEqual(dropped.sort(), names, `round ${round}`);
  }
  await events.close();
  await fill(db, 3);
  for (const set of ['sh1', 'sh2']) await cluster.kill(set);
  await cluster.revive();
  for (const name of names) assert.deepEqual(await db.collection(name).distinct('_id', { _id: { $type: 'number' }, a: 1 }), [3]);
});

test('the router that dropped a database notices that another one has sharded its collection', async () => {
  const mine = first.db('again').collection('c'), admin = second.db('admin');
  await mine.insertOne({ _id: -1 });
  await first.db('again').dropDatabase();
  await admin.command({ shardCollection: 'again.c', key: { _id: 'hashed' } });
  await second.db('again').collection('c').insertMany(range(20).map(_id => ({ _id })));
  assert.deepEqual((await mine.find().sort({ _id: 1 }).toArray()).map(d => d._id), range(20));
});
