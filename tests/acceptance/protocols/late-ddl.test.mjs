// The safety rules of common/node/catalog/ddl_fence.h. Each test records a coordinator's request and delivers it again later.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowOnly } from '../../support/environment.mjs';
import { admin, countIn, crash, failPoint, migrate, on, outcome, shard, sharded, unsharded } from './stage.mjs';
import { until } from '../../support/wait.mjs';

const INTERRUPTED = 11601;

/** Runs `work`, and returns its request `name` to the set. The coordinator must repeat the request until it has been recorded. */
async function record(set, name, work) {
  const point = await failPoint(set, 'failCommand', { failCommands: [name], blockConnection: true, blockTimeMS: 200, errorCode: INTERRUPTED });
  const find = async () => (await on(set, { currentOp: 1, [`command.${name}`]: { $exists: true } })).inprog[0]?.command;
  const [request] = await Promise.all([until(find).finally(point.off), work()]);
  return request;
}

async function recreateOnSh2(c) {
  await admin.command({ enableSharding: c.dbName, primaryShard: 'sh1' });
  await c.insertOne({ k: 1 });
  await migrate(await shard(c));
}

for (const sender of ['current', 'former']) {
  test(`D1: a late commit of a ${sender} primary does not bring back a dropped collection`, slowOnly(sender === 'current'), async () => {
    const c = await unsharded();
    const late = await record('cfg', '_configsvrCommitCreateCollection', () => shard(c));
    if (sender === 'former') await crash('sh1');
    await c.drop();
    const reply = await outcome(on('cfg', late));
    assert.equal(await countIn('cfg', 'collections', { _id: c.namespace }), 0);
    assert.equal(reply, 'Interrupted');
  });
}

test('D1: a shard rejects a late request to block a collection', async () => {
  const c = await sharded();
  const late = await record('sh2', '_shardsvrParticipantBlock', () => c.rename('other'));
  assert.equal(await outcome(on('sh2', late)), 'Interrupted');
});

test('D2: a late drop spares a recreated database on a restarted shard', async () => {
  const c = await sharded();
  const late = await record('sh2', '_shardsvrDropDatabaseParticipant', () => c.client.db(c.dbName).dropDatabase());
  await recreateOnSh2(c);
  await crash('sh2');
  const reply = await outcome(on('sh2', late));
  assert.equal(await c.countDocuments(), 1);
  assert.equal(reply, 'Interrupted');
});

for (const [set, name] of [['sh2', '_shardsvrRenameCollectionParticipant'], ['cfg', '_configsvrCommitRenameCollection']]) {
  test(`D2: a late rename spares a recreated target after a restart of ${set}`, slowOnly(set === 'cfg'), async () => {
    const c = await sharded(), target = c.client.db(c.dbName).collection('target');
    const late = await record(set, name, () => c.rename('target'));
    await target.drop();
    await recreateOnSh2(target);
    await crash(set);
    await outcome(on(set, late));
    assert.equal(await countIn('cfg', 'collections', { _id: target.namespace }), 1);
    assert.equal(await target.countDocuments(), 1);
  });
}

test('a shard rejects a change of a definition whose generic arguments are invalid', async () => {
  for (const change of [{ createIndexes: 'c', indexes: [{ key: { a: 1 }, name: 'a' }] }, { dropIndexes: 'c', index: 'a' }, { collMod: 'c' }]) {
    const request = { _shardsvrChangeDefinitionParticipant: 1, command: { ...change, autocommit: false } };
    assert.equal(await outcome(on('sh2', request)), 'InvalidOptions');
  }
});
