// The readers of `shardlet plan`. The fixtures are output of MongoDB 8.0.23 and of the database tools 100.13.0.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import zlib from 'node:zlib';
import { BSON } from 'mongodb';
import { program, start, work, write } from '../../support/program.mjs';
import { findLine, generate, logLine, toBson, writeCollection } from '../../support/datasets.mjs';
import { assertNear, candidate, collection, expectFailure, fixture, kinds, plan } from './plan.mjs';

const unpacked = name => zlib.gunzipSync(fs.readFileSync(fixture(name)));
const log = unpacked('mongod.log.gz').toString(), archive = unpacked('shop.archive.gz');
const withDump = (...words) => plan('--dump', fixture('dump'), ...words);
const targeted = (report, key) => candidate(collection(report, 'shop.orders'), key).layouts[0].targetedShare;

test('every form of a dump gives the same result', async () => {
  const expected = await withDump();
  assert.deepEqual(expected.collections.filter(c => c.ns !== 'shop.metrics').map(c => [c.ns, c.documents, c.bytes]),
    [['shop.orders', 200, 25169], ['shop.users', 41, 2786], ['shop.odd/name%', 1, 14], ['shop.recent', 1, 14]]);
  assert.match(collection(expected, 'shop.recent').reason, /capped/);
  candidate(collection(expected, 'shop.metrics'), { m: 1, t: 1 });
  for (const dump of [fixture('dump/shop/'), fixture('shop.archive.gz'), write('plain.archive', archive)]) assert.deepEqual(await plan('--dump', dump), expected);
  const piped = await start('sh', ['-c', 'cat "$1" | "$0" plan --json --dump -', program, fixture('shop.archive.gz')]).done;
  assert.deepEqual(JSON.parse(piped.stdout), expected);
});

test('exports are read as lines, as an array, and from a pipe', async () => {
  const lines = unpacked('orders.json.gz').toString(), key = ['--shardKey', 'shop.orders={account: 1}'];
  const array = `\ufeff[${lines.trim().split('\n').map(line => line.replaceAll(',"', ',\r\n  "')).join(',\r\n')}]`;
  const piped = await start('sh', ['-c', 'cat "$1" | "$0" plan --json --dump - "$2" "$3"', program, fixture('orders.json.gz'), ...key]).done;
  const files = [fixture('orders.json.gz'), fixture('dump/shop/orders.bson.gz'), write('shop.orders.json', Buffer.from(array, 'utf16le'))];
  for (const report of [JSON.parse(piped.stdout), ...await Promise.all(files.map(file => plan('--dump', file, ...key)))]) {
    const orders = collection(report, 'shop.orders');
    assert.deepEqual([orders.documents, orders.bytes], [200, 25169]);
    assert.equal(candidate(orders, { account: 1 }).distinctValues, 50); // a double cannot tell these values apart
  }
});

test('the log of mongod counts each statement once, and skips a truncated one', async () => {
  const report = await withDump('--queries', fixture('mongod.log.gz'));
  assert.equal(collection(report, 'shop.orders').queries, 16); // including one on a view
  assert.equal(collection(report, 'shop.users').queries, 1); // $lookup
  const { repeated, truncated, getMore } = report.sources[0].skipped;
  assert.deepEqual({ repeated, truncated, getMore }, { repeated: 5, truncated: 1, getMore: 1 });
  assert.equal(targeted(report, { account: 1 }), 1 / 16);
  assert.doesNotMatch(report.notes.join(), /only slow/);
});

test('the other sources of queries are recognized', async () => {
  const profile = unpacked('profile.json.gz').toString().trim().split('\n').map(line => BSON.EJSON.parse(line, { legacy: false }));
  const counts = { 'mongos.log.gz': 5, 'profile.json.gz': 17, 'sampled.json.gz': 18, 'query-stats.json.gz': 8 };
  for (const [name, count] of Object.entries(counts)) {
    const report = await withDump('--queries', fixture(name));
    assert.equal(collection(report, 'shop.orders').queries, count, name);
    assert.ok(targeted(report, { tenant: 'hashed' }) >= 0.5, name);
  }
  writeCollection(path.join(work, 'profile'), 'shop', 'system.profile', profile);
  assert.equal(collection(await withDump('--dump', 'profile'), 'shop.orders').queries, 17);
  assert.equal(collection(await withDump('--queries', 'profile/shop/system.profile.bson'), 'shop.orders').queries, 17);
});

test('profiler entries in the syntax of the legacy shell are read', async () => {
  const entry = `{\n\t"op" : "query",\n\t"ns" : "shop.orders",\n\t"command" : { "find" : "orders", "filter" : { "account" : NumberLong("9007199254740995"),
    "_id" : ObjectId("650000b40000000000000003"), "a" : /^x\\/y/i, "b" : BinData(0,"AA=="), "c" : Timestamp(1, 2) } },\n\t"ts" : ISODate("2020-01-01T00:00:00Z")\n}\n`;
  assert.equal(targeted(await withDump('--queries', write('shell.txt', entry + entry)), { account: 1 }), 1);
});

test('the report of shardlet test supplies shapes', async () => {
  const report = {
    collections: [{ ns: 'shop.orders', key: { _id: 'hashed' }, operations: { oneKey: 10, severalKeys: 0, noKey: 90 }, inserts: 5 }],
    findings: [{ kind: 'broadcast-read', ns: 'shop.orders', shape: { account: '?', status: { $regex: '/?/' } }, count: 90 }],
  };
  const result = await withDump('--queries', write('report.json', JSON.stringify(report, null, 2)));
  assert.deepEqual([targeted(result, { account: 1 }), targeted(result, { _id: 'hashed' })], [0.9, 0.1]);
});

test('a redacted log keeps its shapes, and a log of slow queries gets a warning', async () => {
  const redacted = logLine('shop.orders', { find: '###', filter: { account: '###' } }, { durationMillis: 250 }).repeat(50);
  const report = await withDump('--queries', write('redacted.log', redacted));
  const layout = candidate(collection(report, 'shop.orders'), { account: 1 }).layouts[0];
  assert.equal(layout.targetedShare, 1);
  assertNear(layout.largestQueryShare, 0.25, 0.1);
  assert.match(report.notes.join(), /only slow queries.*has no values/);
});

test('an untidy log gives the same result as a clean one', async () => {
  const each = change => log.trimEnd().split('\n').map(change).join('\n');
  const sortFields = (_, value) => (value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value);
  const variants = {
    'sorted fields': each(line => JSON.stringify(JSON.parse(line.replace(/":(\d{16,})/g, '":{"$$numberLong":"$1"}'), sortFields))),
    'cut lines without a line end': each((line, i) => line.slice(0, 1 + 7 * i % (line.length - 1)) + line),
    'too deep': `${findLine('shop.orders', { a: 1 }).replace('"a":1', `"a":${'['.repeat(5000)}${']'.repeat(5000)}`)}${log}`,
  };
  const expected = (await withDump('--queries', fixture('mongod.log.gz'))).collections;
  for (const [name, text] of Object.entries(variants)) assert.deepEqual((await withDump('--queries', write('variant.log', text))).collections, expected, name);
});

test('unusable files of queries are rejected with the reason', async () => {
  const old = '2019-03-01T10:00:00.123+0000 I  COMMAND  [conn7] command shop.orders command: find { find: "orders", filter: {} } 120ms\n';
  await expectFailure(1, ['--queries', write('old.log', old)], /old.log is a plain-text log of MongoDB 4.2 or earlier/);
  await expectFailure(1, ['--queries', fixture('orders.json.gz')], /has no entries of a JSON log/);
  await expectFailure(1, ['--queries', fixture('shop.archive.gz')], /Pass it with --dump/);
  await expectFailure(2, ['--queries', 'missing.log'], /Cannot read missing.log/);
});

test('a truncated or damaged dump fails with the file and the offset', async () => {
  const bson = unpacked('dump/shop/orders.bson.gz'), second = bson.readInt32LE(0), json = unpacked('orders.json.gz');
  const changed = (bytes, at, byte) => Buffer.from(bytes).fill(byte, at, at + 1);
  const lastBlock = archive.lastIndexOf(Buffer.from('ffffffff', 'hex'), archive.length - 5) + 4;
  const cases = [
    ['cut.bson', bson.subarray(0, second + 20), `${second}: it ends inside a document`],
    ['length.bson', changed(bson, second + 3, 0x7f), `${second}: the length of a document`],
    ['type.bson', changed(bson, second + 4, 0x55), `${second}: Invalid BSON`],
    ['cut.bson.gz', zlib.gzipSync(bson).subarray(0, 2000), '2000: the compressed data ends too early'],
    ['value.archive', changed(archive, archive.indexOf('secret-big'), 0x53), '\\d+: shop.orders does not match its checksum'],
    ['block.archive', archive.subarray(0, lastBlock), `${lastBlock}: it ends before the end of shop`],
    ['cut.archive', archive.subarray(0, 20000), '\\d+: it ends inside a document'],
    ['cut.json', json.subarray(0, json.indexOf('\n') + 30), `${json.indexOf('\n') + 1}: the document in line 2 is incomplete`],
    ['open.json', '[{"a": 1},\n{"a": 2}', '19: the array is not closed'],
    ['wide.json', `{"a": [${'1,'.repeat(3e6)}1]}`, '0: the document in line 1 has more than 3 million values'],
    ['empty.archive', '', '0: it is empty'],
  ];
  for (const [name, bytes, message] of cases) await expectFailure(1, ['--dump', write(name, bytes), '--report', 'never.json'], new RegExp(`^${name} is damaged at offset ${message}`));
  assert.ok(!fs.existsSync(path.join(work, 'never.json')));
  fs.cpSync(fixture('dump'), path.join(work, 'partial'), { recursive: true });
  fs.rmSync(path.join(work, 'partial/shop/users.bson.gz'));
  await expectFailure(1, ['--dump', 'partial'], /incomplete.*users.bson does not/);
  await expectFailure(2, ['--dump', fixture('dump'), '--dump', fixture('shop.archive.gz')], /twice/);
});

test('unusual documents are accepted', async () => {
  const documents = generate(i => ({ a: [1, BSON.Long.ONE, new BSON.Double(1), 'x'.repeat(999) + i % 8, null, new BSON.MaxKey(), new BSON.MinKey(), { b: 1 }][i % 8], s: 'text' }), 400);
  const bytes = toBson(documents);
  bytes[bytes.indexOf('text')] = 0xff; // MongoDB stores invalid UTF-8
  const [c] = (await plan('--dump', write('odd.bson', bytes), '--shardKey', '*={a: 1}', '--showValues')).collections;
  assert.equal(candidate(c, { a: 1 }).distinctValues, 6);
  assert.ok(kinds(candidate(c, { a: 1 })).includes('missing-key'));
  const gzipLength = toBson([{ a: 'x'.repeat(0x088b1f - 13) }]); // its length starts like a gzip file
  assert.equal((await plan('--dump', write('large.bson', gzipLength))).collections[0].bytes, 0x088b1f);
});
