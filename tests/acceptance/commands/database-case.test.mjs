// No client can create a database whose name differs from another's only in case. The codes are those of MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const DIFFERS = 13297, { client } = await newMember();
const spellings = async name => (await client.db('admin').admin().listDatabases()).databases.map(d => d.name).filter(n => n.toLowerCase() === name);
const inTransaction = work => client.withSession(session => session.withTransaction(() => work({ session })));
const source = client.db('source').collection('c');
await source.insertOne({});

const creations = {
  insert: db => db.collection('c').insertOne({}),
  upsert: db => db.collection('c').updateOne({}, { $set: { a: 1 } }, { upsert: true }),
  findAndModify: db => db.collection('c').findOneAndReplace({}, {}, { upsert: true }),
  create: db => db.createCollection('c'),
  view: db => db.createCollection('v', { viewOn: 'c' }),
  createIndexes: db => db.collection('c').createIndex({ a: 1 }),
  rename: async db => {
    const { namespace } = await client.db('source').createCollection(`to${db.databaseName}`);
    await client.db('admin').command({ renameCollection: namespace, to: `${db.databaseName}.c` });
  },
  out: db => source.aggregate([{ $out: { db: db.databaseName, coll: 'c' } }]).toArray(),
  merge: db => source.aggregate([{ $merge: { into: { db: db.databaseName, coll: 'c' } } }]).toArray(),
  transaction: db => inTransaction(options => db.collection('c').insertOne({}, options)),
};
for (const [name, create] of Object.entries(creations)) {
  test(`only one spelling is created: ${name}`, quickToo(), async () => {
    const lower = name.toLowerCase(), upper = name.toUpperCase();
    await create(client.db(upper));
    await fails(create(client.db(lower)), DIFFERS);
    await client.db(upper).dropDatabase();
    await client.db(lower).createCollection('other');
    for (const round of range(5)) {
      const results = await Promise.allSettled([lower, upper].map(db => create(client.db(db + round))));
      assert.deepEqual(results.flatMap(result => result.reason?.code ?? []), [DIFFERS]);
      assert.equal((await spellings(lower + round)).length, 1);
    }
  });
}

test('a transaction cannot commit a spelling that has been taken, or two spellings', async () => {
  await client.withSession(async session => {
    session.startTransaction();
    await client.db('late').collection('c').insertOne({}, { session });
    await client.db('Late').createCollection('d');
    await fails(session.commitTransaction(), DIFFERS);
  });
  await fails(inTransaction(async options => {
    for (const db of ['both', 'Both']) await client.db(db).collection('c').insertOne({}, options);
  }), DIFFERS);
  assert.deepEqual([await spellings('late'), await spellings('both')], [['Late'], []]);
});

test('the names of the internal databases are taken', async () => {
  const { router } = await start({ shards: 1 });
  for (const db of ['Admin', 'Config', 'LOCAL']) {
    await fails(creations.insert(client.db(db)), DIFFERS);
    await fails(creations.insert(router.db(db)), 72);
  }
});
