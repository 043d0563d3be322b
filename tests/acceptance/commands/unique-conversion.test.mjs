// The conversion of an index with collMod while another client is still building that index.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newCluster } from '../../support/replica-set.mjs';
import { untilNoError } from '../../support/wait.mjs';

const DOCUMENTS = 200000, INDEX_NOT_FOUND = 27, CANNOT_CONVERT = 359;

test('an index with duplicates does not become unique during its build', async t => {
  const { members: [member] } = await newCluster(t).replicaSet('shardd', 'rs0', 1);
  const db = (await member.client()).db('shop'), orders = db.collection('orders');
  await orders.insertMany(Array.from({ length: DOCUMENTS }, (_, i) => ({ number: Math.min(i, DOCUMENTS - 2) })));
  const change = options => db.command({ collMod: 'orders', index: { name: 'number_1', ...options } });
  const build = orders.createIndex({ number: 1 });
  await untilNoError(() => change({ prepareUnique: true }));
  // MongoDB 8.0.23 gives the first error during the build.
  await assert.rejects(change({ unique: true }), error => [INDEX_NOT_FOUND, CANNOT_CONVERT].includes(error.code));
  await build;
  await assert.rejects(change({ unique: true }), { code: CANNOT_CONVERT });
});
