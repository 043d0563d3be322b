// A command that changes nothing neither waits for nor aborts another client's transaction.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Long } from 'mongodb';
import { fails, range, start } from '../../support/suite-cluster.mjs';

const { router, member, sharded } = await start({ shards: 2, members: 1 });
const db = router.db('d'), direct = await member('sh1'), validator = { sku: { $ne: 0 } };
await sharded('d', range(200).map(_id => ({ _id })));
const indexes = [{ key: { sku: 1 }, name: 'sku', partialFilterExpression: { stock: { $gt: 0 } } }, { key: { at: 1 }, name: 'at', expireAfterSeconds: 60 }];

/**
 * Pairs of a command and the code of its error. The collection has `indexes` and `options`. MongoDB 8.0.23 returns the same
 * codes and aborts no transaction, but its dropIndexes and collMod wait for the commit.
 */
const harmless = (name, options) => [
  [{ createIndexes: name, indexes }], [{ createIndexes: name, indexes: [{ key: { _id: 1 }, name: '_id_' }] }],
  [{ createIndexes: name, indexes: [{ ...indexes[0], partialFilterExpression: { stock: { $gt: Long.ZERO } } }] }],
  [{ createIndexes: name, indexes: [{ key: { other: 1 }, name: 'sku' }] }, 86], [{ createIndexes: name, indexes: [{ key: {}, name: 'bad' }] }, 67],
  [{ create: name, ...options }], [{ create: name, capped: true, size: 4096 }, 48],
  [{ dropIndexes: name, index: 'none' }, 27], [{ dropIndexes: name, index: [] }],
  [{ collMod: name }], [{ collMod: name, ...options }], [{ collMod: name, validationLevel: 'strict', changeStreamPreAndPostImages: { enabled: false } }],
  [{ collMod: name, index: { name: 'at', expireAfterSeconds: 60, hidden: false } }], [{ collMod: name, index: { name: 'none', hidden: true } }, 27],
];

/** Runs the commands while a transaction has written to every chunk of the collection, and then commits it. */
async function beside(client, name, commands) {
  const c = client.db('d').collection(name), session = client.startSession();
  session.startTransaction();
  await c.insertMany([{ _id: -1, sku: 1 }, { _id: 1000, sku: 1 }], { session });
  for (const [command, code] of commands) {
    const reply = client.db(Object.values(command)[0].startsWith('d.') || command.movePrimary ? 'admin' : 'd').command(command);
    await (code ? fails(reply, code) : reply);
    await assert.doesNotReject(c.updateMany({ sku: { $gt: 0 } }, { $inc: { sku: 1 } }, { session }), JSON.stringify(command));
  }
  await session.commitTransaction();
  await session.endSession();
  assert.equal(await c.countDocuments({ sku: 1 + commands.length }), 2);
}

async function created(name) {
  await db.createCollection(name, { validator });
  await db.collection(name).insertOne({ _id: 1 });
  await db.command({ createIndexes: name, indexes });
}

test('on an unsharded collection', async () => {
  await created('plain');
  await beside(router, 'plain', [...harmless('plain', { validator }), [{ shardCollection: 'd.plain', key: { unindexed: 1 } }, 72],
    [{ moveCollection: 'd.plain', toShard: 'sh1' }], [{ movePrimary: 'd', to: 'sh1' }], [{ renameCollection: 'd.plain', to: 'd.c' }, 48]]);
  assert.deepEqual((await db.listCollections({ name: 'plain' }).next()).options, { validator, validationLevel: 'strict', validationAction: 'error' });
});

test('on a sharded collection', async () => {
  await db.command({ createIndexes: 'c', indexes });
  const key = { _id: 1 };
  await beside(router, 'c', [...harmless('c', {}), [{ shardCollection: 'd.c', key }], [{ shardCollection: 'd.c', key: { sku: 1 } }, 23],
    [{ refineCollectionShardKey: 'd.c', key }], [{ reshardCollection: 'd.c', key }], [{ moveChunk: 'd.c', find: { _id: 100 }, to: 'sh2' }]]);
  assert.deepEqual((await db.command({ checkMetadataConsistency: 1, checkIndexes: true })).cursor.firstBatch, []);
});

test('on a replica set', async () => {
  await created('own');
  await beside(direct, 'own', [...harmless('own', { validator }), [{ renameCollection: 'd.own', to: 'd.plain' }, 48], [{ renameCollection: 'd.none', to: 'd.own', dropTarget: true }, 26]]);
});

test('a command that changes the collection waits for the transaction', async () => {
  await created('changed');
  const session = router.startSession();
  session.startTransaction();
  await db.collection('changed').insertOne({ _id: 2 }, { session });
  for (const change of [{ validationAction: 'warn' }, { validator: {} }, { index: { name: 'at', expireAfterSeconds: 61 } }])
    await fails(direct.db('d').command({ collMod: 'changed', ...change, maxTimeMS: 100 }), 50);
  await session.endSession();
});
