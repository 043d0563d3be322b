// `shardlet plan` with data and queries that are easy to misjudge.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { work, write } from '../testing/program.mjs';
import { findLine, generate, writeCollection } from './datasets.mjs';
import { assertNear, candidate, collection, expectFailure, kinds, plan } from './plan.mjs';

const pad = 'x'.repeat(4000);
const log = (ns, filter) => write('queries.log', Array.from({ length: 400 }, (_, i) => findLine(ns, filter(i))).join(''));
const dump = (name, make, options) => writeCollection(path.join(work, name), 'db', 'c', generate((i, random) => ({ ...make(i, random), pad }), 3000), [], options);

test('a hashed key counts the numbers with one integer part as one value', async () => {
  const documents = generate((i, random) => ({ price: (i % 2 ? 1 : 2 + i % 49) + Math.floor(100 * random()) / 100 }), 45000);
  writeCollection(path.join(work, 'prices'), 'db', 'c', documents);
  const x = candidate(collection(await plan('--dump=prices', '--shardKey=db.c={price: "hashed"}'), 'db.c'), { price: 'hashed' });
  assert.equal(x.distinctValues, 50);
  assertNear(x.largestValueShare, 0.5, 0.02);
});

test('a monotonic field is hashed if that targets as many queries', async () => {
  dump('rising', i => ({ n: i }));
  // The queries avoid the newest documents, so the ranged key does not have a higher load.
  const c = collection(await plan('--dump=rising', '--chunkSize=1', '--growth=20', '--queries', log('db.c', i => ({ n: i * 5.5 | 0 }))), 'db.c');
  assert.deepEqual(c.candidates[0].key, { n: 'hashed' });
  assert.deepEqual(kinds(candidate(c, { n: 1 })), ['monotonic-key']);
});

test('a hashed suffix wins if it spreads the inserts and is otherwise as good', async () => {
  dump('giant', i => ({ tenant: i % 5 < 3 ? 999 : i % 199 }));
  const c = collection(await plan('--dump=giant', '--chunkSize=1', '--growth=20', '--queries', log('db.c', i => ({ tenant: i % 5 < 3 ? 999 : i % 199 }))), 'db.c');
  assert.deepEqual([c.candidates[0].key, c.candidates[0].problems], [{ tenant: 1, _id: 'hashed' }, []]);
});

test('a query on a view of a view counts for the collection', async () => {
  dump('views', i => ({ tenant: i % 300 }));
  write('views/db/inner.metadata.json', JSON.stringify({ options: { viewOn: 'c', pipeline: [{ $match: { tenant: 7 } }] } }));
  write('views/db/outer.metadata.json', JSON.stringify({ options: { viewOn: 'inner', pipeline: [{ $limit: 5 }] } }));
  write('views/db/cycle.metadata.json', JSON.stringify({ options: { viewOn: 'cycle', pipeline: [] } }));
  const c = collection(await plan('--dump=views', '--queries', log('db.outer', () => ({}))), 'db.c');
  assert.deepEqual([c.queries, candidate(c, { tenant: 1 }).layouts[0].targetedShare], [400, 1]);
});

test('the notes name unknown indexes and collations', async () => {
  dump('collated', i => ({ tenant: `t${i % 300}` }), { collation: { locale: 'en' } });
  const collated = (await plan('--dump=collated', '--chunkSize=1', '--queries', log('db.c', i => ({ tenant: `t${i}` })))).notes.join();
  assert.match(collated, /Queries on db.c use a collation/);
  assert.doesNotMatch(collated, /index definitions/);
  const exported = await plan('--dump', write('db.c.json', '{"_id": 1}'), '--shardKey=db.c={_id: 1}');
  assert.match(exported.notes.join(), /no index definitions of db.c/);
});

test('an exported integer beyond 64 bits is a double', async () => {
  const numbers = ['100000000000000000000', '1e20', '9223372036854776000', '-9223372036854775808', '0.12345678901234567890123'];
  const file = write('db.numbers.json', numbers.map(n => `{"a": ${n}}\n`).join(''));
  assert.equal(candidate(collection(await plan('--dump', file, '--shardKey=*={a: 1}'), 'db.numbers'), { a: 1 }).distinctValues, 4);
});

test('a compressed file without any bytes is truncated', async () => {
  await expectFailure(1, ['--dump', write('c.bson.gz', '')], /^c.bson.gz is damaged at offset 0: the compressed data ends too early/);
});
