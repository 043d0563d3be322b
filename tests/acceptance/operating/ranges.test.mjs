// Measuring and splitting ranges by hand: the numbers and codes are those of MongoDB 8.0.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Long, MaxKey, MinKey } from 'mongodb';
import { range, start } from '../../support/suite-cluster.mjs';

const { router, admin } = await start({ shards: 2, members: 1 });
const db = router.db('d'), keyPattern = { k: 1, j: 1 }, min = { k: 1, j: 2 }, max = { k: 3, j: 1 };
await admin.command({ shardCollection: 'd.hashed', key: { k: 'hashed' } });
await admin.command({ shardCollection: 'd.ranged', key: keyPattern });
await db.collection('plain').createIndex(keyPattern);
for (const name of ['hashed', 'ranged', 'plain']) await db.collection(name).insertMany(range(20).map(i => ({ k: i < 18 ? i >> 2 : 's', j: i & 3 })));
const codeOf = command => admin.command(command).then(() => 'ok', e => e.code);

test('dataSize counts a range of any key', async () => {
  const count = (name, fields) => db.command({ dataSize: `d.${name}`, ...fields }).then(r => r.numObjects, e => e.codeName);
  for (const name of ['ranged', 'plain']) {
    assert.equal(await count(name, { min, max }), 7);
    assert.equal(await count(name, { keyPattern, min, max, maxObjects: 2 }), 3);
    assert.equal(await count(name, { keyPattern, min, max: min }), 0);
    assert.equal(await count(name, { keyPattern, min }), 'BadValue');
  }
  const prefix = { keyPattern: { k: 1 }, min: { k: 1 }, max: { k: new MaxKey() } };
  assert.equal(await count('plain', prefix), 16);
  assert.equal(await count('ranged', prefix), 'BadValue');
  assert.equal(await count('ranged', { ...prefix, keyPattern }), 'BadValue');
  assert.equal(await count('plain', { min: { j: 1 }, max: { j: 2 } }), 'OperationFailed');
  assert.equal(await count('hashed', { keyPattern: { k: 'hashed' }, min: { k: new MinKey() }, max: { k: Long.ZERO } }), 4);
});

test('split says what is wrong', async () => {
  assert.equal(await codeOf({ split: 'none.c', middle: min }), 26);
  assert.equal(await codeOf({ split: 'd.plain', middle: min }), 118);
  assert.equal(await codeOf({ split: 'd.ranged', middle: { j: 7, k: 7 } }), 'ok');
  assert.equal(await codeOf({ split: 'd.ranged', find: { k: { $no: 1 } } }), 2);
  for (const k of [/a/, { $gt: 1 }]) assert.equal(await codeOf({ split: 'd.ranged', middle: { k, j: 1 } }), 2);
  for (const k of [7, [1], new MinKey(), new MaxKey()]) assert.equal(await codeOf({ split: 'd.ranged', middle: { k, j: k } }), undefined);
  for (const k of ['a', 1.5, 5]) assert.equal(await codeOf({ split: 'd.hashed', middle: { k } }), 87);
});

test('there is nothing to abort or to clean up', async () => {
  assert.equal(await codeOf({ abortMoveCollection: 'd.ranged' }), 339);
  assert.equal(await codeOf({ cleanupReshardCollection: 'd.ranged' }), 'ok');
  for (const command of ['abortMoveCollection', 'cleanupReshardCollection'])
    for (const ns of ['d.plain', 'none.c']) assert.equal(await codeOf({ [command]: ns }), 26);
});
