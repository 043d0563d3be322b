// `shardlet plan` with data and queries that are easy to misjudge.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { work, write } from '../../support/program.mjs';
import { findLine, generate, logLine, writeCollection } from '../../support/datasets.mjs';
import { assertNear, candidate, collection, expectFailure, fixture, kinds, plan } from './plan.mjs';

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

test('a time series collection gets a note instead of a key, whichever input reveals it', async () => {
  const skipped = report => report.notes.flatMap(note => /^(\S+) is a time series collection/.exec(note)?.[1] ?? []);
  const resolvedViews = [{ dependencyChain: ['resolved', 'system.buckets.resolved'] }];
  const statistics = { key: { queryShape: { cmdNs: { db: 'db', coll: 'counted' }, command: 'find', filter: {} }, collectionType: 'timeseries' }, metrics: { execCount: 1 } };
  const queries = write('series.log', [
    findLine('db.typed', { v: 1 }, { collectionType: 'timeseries' }), findLine('db.resolved', { v: 1 }, { resolvedViews }),
    findLine('db.bucketed', { v: 1 }), findLine('db.system.buckets.bucketed', {}),
    logLine('db.created', { create: 'created', timeseries: { timeField: 't' } }), findLine('db.created', { v: 1 }),
    findLine('db.joins', { v: 1 }, { resolvedViews }), JSON.stringify(statistics),
  ].join(''));
  const report = await plan('--queries', queries, '--dump', write('db.typed.json', '{"v": 1}'));
  assert.deepEqual(skipped(report), ['db.typed', 'db.resolved', 'db.bucketed', 'db.created', 'db.counted']);
  assert.deepEqual(report.collections.map(c => c.ns), ['db.joins']);
  assert.deepEqual(skipped(await plan('--dump', fixture('dump/shop/system.buckets.metrics.bson.gz'))), ['shop.metrics']);
});

test('a note warns about concurrent balancing only if several collections should be sharded', async () => {
  const notes = async () => (await plan('--dump=two', '--growth=1000000')).notes.join();
  writeCollection(path.join(work, 'two'), 'db', 'a', generate(() => ({ pad }), 10));
  assert.doesNotMatch(await notes(), /balanced at a time/);
  writeCollection(path.join(work, 'two'), 'db', 'b', generate(() => ({ pad }), 10));
  assert.match(await notes(), /balanced at a time/);
});

test('an exported integer beyond 64 bits is a double', async () => {
  const numbers = ['100000000000000000000', '1e20', '9223372036854776000', '-9223372036854775808', '0.12345678901234567890123'];
  const file = write('db.numbers.json', numbers.map(n => `{"a": ${n}}\n`).join(''));
  assert.equal(candidate(collection(await plan('--dump', file, '--shardKey=*={a: 1}'), 'db.numbers'), { a: 1 }).distinctValues, 4);
});

test('a compressed file without any bytes is truncated', async () => {
  await expectFailure(1, ['--dump', write('c.bson.gz', '')], /^c.bson.gz is damaged at offset 0: the compressed data ends too early/);
});

test('the lists of Prisma and a missing key are routed like the equivalent plain filters', async () => {
  dump('lists', i => ({ owner: i % 1000 }));
  const targeted = async filter => candidate(collection(await plan('--dump=lists', '--queries', log('db.c', filter), '--shardKey=db.c={owner: 1}'), 'db.c'), { owner: 1 });
  const plain = await targeted(i => ({ owner: i % 4 ? { $in: [i, i + 1] } : null }));
  const implied = await targeted(i => (i % 4 ? { $expr: { $or: [i, i + 1].map($literal => ({ $eq: ['$owner', { $literal }] })) } } : { owner: { $exists: false } }));
  assert.ok(plain.layouts.length);
  assert.deepEqual(implied.layouts, plain.layouts);
  const emptyBranch = await targeted(i => ({ $or: [{ owner: i % 4 ? { $in: [i, i + 1] } : null }, { group: { $in: [] } }] }));
  assert.deepEqual(emptyBranch.layouts, plain.layouts);
});
