// applyOps creates a collection with a given UUID, as mongorestore --preserveUUID requests. The outcomes are MongoDB 8.0.23's.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UUID } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const member = await newMember();
const apply = (entry, client = member.client) => client.db('admin').command({ applyOps: [entry] });
const create = (db, name, ui, options, client) => apply({ op: 'c', ns: `${db}.$cmd`, ui, o: { create: name, ...options } }, client);
const uuids = async db => Object.fromEntries((await member.client.db(db).listCollections().toArray())
  .map(({ name, info }) => [name.replace(/^tmp\w{5}\./, 'tmp.'), String(info.uuid)]));

test('a collection gets the UUID, and existing collections are renamed to make way', quickToo(), async () => {
  const [first, second] = [new UUID(), new UUID()];
  await create('shop', 'a', first, { idIndex: { v: 2, key: { _id: 1 }, name: '_id_' } });
  await apply({ op: 'i', ns: 'shop.a', ui: first, o: { _id: 1 } });
  await create('shop', 'a', first);
  assert.deepEqual(await uuids('shop'), { a: String(first) });
  await create('shop', 'b', first);
  assert.deepEqual(await member.client.db('shop').collection('b').find().toArray(), [{ _id: 1 }]);
  await create('shop', 'b', second);
  assert.deepEqual(await uuids('shop'), { b: String(second), 'tmp.create': String(first) });
  await fails(create('other', 'b', first), 40655);
  await fails(create('shop', 'c', new UUID(Buffer.alloc(16, 1))), 207);
  await fails(create('shop', 'v', new UUID(), { viewOn: 'b', pipeline: [] }), 72);
  await member.client.db('shop').command({ create: 'direct', $_givenUUID: first });
  assert.notEqual((await uuids('shop')).direct, String(first));
});

test('concurrent requests give a UUID to one collection', async () => {
  const ui = new UUID();
  await Promise.all(range(4).map(() => member.db.command({ ping: 1 })));
  const outcomes = await Promise.allSettled(range(4).map(i => create(`race${i}`, 'c', ui)));
  assert.equal(outcomes.filter(outcome => outcome.status === 'fulfilled').length, 1);
});

test('a restore with --drop reuses the UUID without the old documents and indexes, also after a crash', async () => {
  const ui = new UUID(), c = () => member.db.collection('c');
  for (const field of ['a', 'b', 'c']) {
    const old = c().find().batchSize(1), wasOpen = await old.tryNext();
    await c().drop();
    await create('test', 'c', ui);
    await c().insertMany(range(5).map(_id => ({ _id, [field]: _id })));
    await c().createIndex({ [field]: 1 }, { unique: true });
    if (wasOpen) await fails(old.next(), 175);
    for (const name of ['a', 'b', 'c']) assert.equal(await c().countDocuments({ [name]: 2 }), Number(name === field));
  }
  await member.stop('SIGKILL');
  await member.start();
  assert.deepEqual(await c().find().toArray(), range(5).map(_id => ({ _id, c: _id })));
  assert.deepEqual((await c().indexes()).map(index => index.name), ['_id_', 'c_1']);
  assert.equal((await member.db.command({ validate: 'c', full: true })).valid, true);
});

test('the members of a sharded cluster reject a given UUID', async () => {
  const cluster = await start({ shards: 1 });
  for (const set of ['sh1', 'cfg']) await fails(create('config', 'restored', new UUID(), {}, await cluster.member(set)), 115);
});

test("the rejections of MongoDB's buckets and of its internal requests name the cause", quickToo(), async () => {
  for (const op of ['i', 'u', 'd'])
    await assert.rejects(apply({ op, ns: 'plant.system.buckets.readings', o: { _id: 1 }, o2: { _id: 1 } }), /buckets of the time series plant\.readings/);
  await assert.rejects(create('plant', 'system.buckets.readings', new UUID(), { timeseries: { timeField: 'at' } }), /stores no buckets/);
  await assert.rejects(member.db.command({ find: 'c', $_requestResumeToken: true }), /internal option \$_requestResumeToken is not supported/);
  await assert.rejects(member.db.collection('c').aggregate([{ $set: { key: { $_internalKeyStringValue: { input: 1 } } } }]).next(), /internal expressions are not/);
});
