// A long collection scan examines several rows in one step.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fails, has, range, start } from '../../support/suite-cluster.mjs';

const DOCUMENTS = 3000, BAD_VALUE = 2;
const cluster = await start({ shards: 2, members: 1 }), c = await cluster.sharded('scans', range(DOCUMENTS).map(n => ({ _id: n, n })));
const multiples = divisor => c.find({ n: { $mod: [divisor, 0] } }, { batchSize: 7 });

async function assertFindsMultiples(divisor) {
  const found = await multiples(divisor).map(({ n }) => n).toArray();
  assert.deepEqual(found.sort((a, b) => a - b), range(DOCUMENTS).filter(n => n % divisor === 0));
}

test('a long scan returns and counts each document once', async () => {
  for (const divisor of [2, 15, 16, 17, DOCUMENTS - 1, DOCUMENTS]) {
    await assertFindsMultiples(divisor);
    has((await multiples(divisor).explain('executionStats')).executionStats, { totalDocsExamined: DOCUMENTS });
  }
});

test('a long scan reports the error of a late document', async () => {
  await fails(c.find({ $expr: { $gt: [{ $divide: [1, { $subtract: ['$n', 2005] }] }, 2] } }).toArray(), BAD_VALUE);
});

test('a long scan omits orphans', async () => {
  await (await cluster.member('sh2')).db('scans').collection('c').insertMany(range(1000).map(n => ({ _id: -n, n })));
  await assertFindsMultiples(5);
});

test('an $in beside a long value finds exactly its documents, although its ranges are joined', async () => {
  const long = 'a'.repeat(50000), values = range(2000).map(n => 2 * n);
  for (const [name, key] of Object.entries({ ascending: { a: 1, n: 1 }, descending: { n: -1, a: 1 }, hashed: { a: 1, n: 1, _id: 'hashed' } })) {
    const joined = await cluster.sharded(name, range(50).map(n => ({ _id: n, n, a: long })));
    await joined.createIndex(key);
    assert.equal(await joined.countDocuments({ a: long, n: { $in: values } }, { hint: key }), 25);
  }
});

test('a long index scan reads no document whose key fails the filter, although the timer interrupts it', async () => {
  const keys = await cluster.sharded('keys', range(30000).map(n => ({ _id: n, name: `${'ab'.repeat(40)}${n}` })));
  await keys.createIndex({ name: 1 });
  for (let round = 0; round < 5; round++) {
    has((await keys.find({ name: /[ab]+7777$/ }).explain('executionStats')).executionStats, { nReturned: 1, totalDocsExamined: 1 });
  }
});
