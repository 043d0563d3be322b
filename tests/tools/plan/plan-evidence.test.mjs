// `shardlet plan` judges its evidence before it judges keys. record-evidence.mjs has recorded the fixtures with MongoDB 8.0.23.
// In each of them, most queries name `customer`, and the slow ones name `phone`.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import zlib from 'node:zlib';
import { BSON, MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { expectExit, program, read, start, work, write } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';
import { findLine, generate, logLine, randomNumbers, writeCollection } from '../../support/datasets.mjs';
import { candidate, collection, fixture, plan } from './plan.mjs';

const COMMAND = 'db.setProfilingLevel(0, {slowms: 0, sampleRate: 0.01})';
const random = randomNumbers(4), below = n => Math.floor(n * random());
const orders = generate(() => ({ customer: below(5e4), phone: `p${below(1e9)}` }), 1000), dump = path.join(work, 'dump');
for (const name of ['orders', 'invoices']) writeCollection(dump, 'app', name, orders, [{ key: { customer: 1 } }]);
const withDump = ['--dump', dump, '--growth=500000'];

function shardedBy(key) {
  const folder = path.join(work, `catalog-${Object.keys(key)}`);
  writeCollection(folder, 'config', 'collections', [{ _id: 'app.orders', key }]);
  return ['--dump', folder];
}

const recorded = name => zlib.gunzipSync(fs.readFileSync(fixture(`evidence/${name}.gz`))).toString();
const keepLines = (text, keep) => text.split('\n').filter(keep).map(line => `${line}\n`).join('');
const onlyQueries = text => keepLines(text, line => line.includes('"Slow query"'));
const untilChange = text => text.slice(0, text.lastIndexOf('\n', text.indexOf('"id":48742')) + 1);
const countOf = (period, text) => keepLines(text, line => line.includes('"find":"orders"')).split(`"comment":"${period}"`).length - 1;
const queriesIn = texts => [texts].flat().flatMap((text, i) => ['--queries', write(`queries${i}.log`, text)]);
const planOf = async (texts, ...words) => collection(await plan(...withDump, ...queriesIn(texts), ...words), 'app.orders');
const lines = (n, make) => Array.from({ length: n }, (_, i) => make(i)).join('');
const byCustomer = (n, durationMillis = 0) => lines(n, () => findLine('app.orders', { customer: below(5e4) }, { durationMillis }));
const byPhone = (n, durationMillis = 900) => lines(n, () => findLine('app.orders', { phone: `p${below(1e9)}` }, { durationMillis }));
const change = (from, to, db = 'app') => `${JSON.stringify({ t: { $date: '2026-01-01T00:00:00Z' }, id: 48742, msg: 'Profiler settings changed', attr: { from, to, db } })}\n`;

function assertBiased(c, bias, what) {
  assert.deepEqual([c.verdict, c.bias, c.recommendedKey, c.advice], ['not-enough-evidence', bias, null, 'leave-unsharded'], what);
  assert.ok(c.reason.endsWith(c.samplingCommand), what);
  assert.doesNotMatch(c.reason, /phone/, what);
}

function assertFair(c, queries, what) {
  assert.deepEqual([c.verdict, Object.keys(c.recommendedKey), c.bias, c.queries], ['recommended', ['customer'], undefined, queries], what);
}

const defaultLog = untilChange(recorded('remedy.log'));

test('a log or a profile of only slow queries is not enough evidence', async () => {
  const restarted = recorded('restarted.log'), isSlow = line => line.includes('"comment":"slow"');
  const inputs = {
    'the default settings': defaultLog,
    'an excerpt': onlyQueries(defaultLog),
    'slowms on the command line': restarted.slice(restarted.lastIndexOf('\n', restarted.lastIndexOf('"MongoDB starting"')) + 1),
    'the log while the profiler has level 2': recorded('profiled.log'),
    'a profile of level 1': keepLines(recorded('profile.json'), isSlow),
    'a low threshold that is not stated': byPhone(50, 6),
    'a few fast entries': lines(4, () => byPhone(50) + byCustomer(1)),
    'fast commands of other kinds': lines(50, () => byPhone(1) + logLine('app.orders', { createIndexes: 'orders' })),
    'a higher verbosity of writes': defaultLog + lines(50, i => logLine('app.orders', { q: { phone: i }, u: {} }, { type: 'update' })),
    'slow inserts': lines(20, () => logLine('app.orders', { insert: 'orders' }, { ninserted: 1000, durationMillis: 200 })),
  };
  for (const [what, text] of Object.entries(inputs)) assertBiased(await planOf(text), 'slow-queries', what);
});

test('only the fair sample of a file counts', async () => {
  for (const name of ['remedy.log', 'restored.log', 'verbose.log', 'filter.log', 'restarted.log', 'profile.json']) {
    const text = recorded(name), c = await planOf(text);
    assertFair(c, countOf('fair', text), name);
    assert.equal(c.ignoredQueries, countOf('slow', text), name);
  }
});

test('the sample is found without the settings', async () => {
  const log = recorded('remedy.log') + recorded('restored.log');
  assertFair(await planOf(onlyQueries(log)), countOf('fair', log));
});

test('a sample counts completely if its settings are stated, even if most queries are slow', async () => {
  const sample = change({ slowms: 100 }, { slowms: 0 }, 'admin') + byCustomer(200, 150) + byPhone(5, 0);
  assertFair(await planOf(sample), 205);
  assertFair(await planOf(JSON.stringify({ log: sample.trimEnd().split('\n') })), 205, 'getLog');
  assertFair(await planOf(lines(100, () => byCustomer(3) + byPhone(1))), 400, 'without settings');
  const mostlySlow = await planOf(byCustomer(5) + lines(40, () => byCustomer(15, 150) + byPhone(1, 0)));
  assert.ok(mostlySlow.recommendedKey.customer && mostlySlow.queries > 500, `${mostlySlow.queries} of 645 queries count`);
});

test('a small sample is not replaced by the slow queries', async () => {
  const c = await planOf(defaultLog + change({ slowms: 100 }, { slowms: 0 }) + byCustomer(4));
  assert.deepEqual([c.verdict, c.queries, c.samplingCommand], ['not-enough-evidence', 4, COMMAND]);
  assert.match(await expectExit(0, ['plan', ...withDump]), /\nSummary\n.*app.orders .*too few queries.*setProfilingLevel/s);
});

test('a filter is a bias, and the remedy unsets it', async () => {
  const filtered = await planOf(keepLines(recorded('filter.log'), line => !/"comment":"fair"/.test(line)));
  assertBiased(filtered, 'filtered-queries');
  assert.match(filtered.samplingCommand, /getSiblingDB\("app"\).*filter: "unset"/);
});

test('a bias that only a later line reveals is found', async () => {
  for (const [bias, settings] of [['slow-queries', { slowms: 2 }], ['filtered-queries', { slowms: 100, filter: { op: 'query' } }]]) {
    const rotated = byPhone(100, 3), end = change(settings, { slowms: 0 });
    assertFair(await planOf(rotated + end + byCustomer(30)), 30, bias);
    const piped = await start('sh', ['-c', 'f=$1; shift; cat "$f" | "$0" plan --json --queries - "$@"', program, write('piped.log', rotated + end), ...withDump]).done;
    assert.match(collection(JSON.parse(piped.stdout), 'app.orders').warning, /Pass the logs as files/);
  }
});

test('the logs and profiles of shards justify no other key', async () => {
  const [a, b, profile] = ['shard-a.log', 'shard-b.log', 'shard-profile.json'].map(recorded);
  const inputs = { one: a, both: [a, b], excerpt: onlyQueries(b), profile, updates: lines(3, () => keepLines(profile, line => line.includes('"op":"update"'))) };
  for (const [what, texts] of Object.entries(inputs)) assertBiased(await planOf(texts, ...shardedBy({ _id: 'hashed' })), 'shard', what);
  const c = await planOf([a, b], ...shardedBy({ customer: 'hashed' }), '--script=shards.js');
  assertBiased(c, 'shard');
  assert.match(c.reason, /\$listSampledQueries.*router/);
  assert.doesNotMatch(read('shards.js'), /reshardCollection/);
  assertBiased(await planOf(a), 'shard', 'without config.collections');
  const balancer = { op: 'command', ns: 'app.orders', command: { _shardsvrGetStatsForBalancing: 1, collections: [{ ns: 'app.orders' }] }, millis: 0 };
  assertBiased(await planOf(`${inputs.updates}${JSON.stringify(balancer)}\n`), 'shard', 'only writes, without config.collections');
});

test('a shard can confirm the current key, and it sees all queries on an unsharded collection', async () => {
  const log = ['shard-a.log', 'shard-b.log'].map(name => keepLines(recorded(name), line => !line.includes('"phone"')));
  const report = await plan(...withDump, ...queriesIn(log), ...shardedBy({ customer: 'hashed' }));
  const c = collection(report, 'app.orders');
  assert.deepEqual([c.recommendedKey, c.bias], [{ customer: 'hashed' }, 'shard']);
  assert.match(c.warning, /reached a shard/);
  assertFair(collection(report, 'app.invoices'), 20);
});

test('the log of a router or sampled queries replace the logs of shards', async () => {
  const shards = recorded('shard-a.log') + recorded('shard-b.log'), catalog = shardedBy({ customer: 'hashed' });
  for (const source of [recorded('mongos.log'), recorded('sampled.json')]) {
    const alone = await planOf(source, ...catalog);
    assertFair(alone, alone.queries);
    for (const texts of [[shards, source], source + shards]) assertFair(await planOf(texts, ...catalog), alone.queries);
  }
});

test('the log of a secondary needs the log of the primary', async () => {
  const [secondary, primary] = [recorded('secondary.log'), recorded('primary.log')];
  assertBiased(await planOf(secondary), 'secondary');
  assertBiased(await planOf([defaultLog, onlyQueries(secondary).replaceAll('primaryPreferred', 'secondaryPreferred')]), 'secondary');
  assertFair(await planOf([secondary, primary]), 75);
  assertFair(await planOf(primary.replaceAll('primaryPreferred', 'secondaryPreferred')), 60);
});

test('the logs of shardlet are judged in the same way', async t => {
  const cluster = await launchCluster({ shards: 1 }), client = new MongoClient(cluster.uri);
  t.after(async () => {
    await client.close();
    await cluster.stop();
  });
  const db = client.db('app'), logOf = async () => BSON.EJSON.stringify(await client.db('admin').command({ getLog: 'global' }));
  await db.collection('orders').insertOne({ phone: 'p' });
  await Promise.all(Array.from({ length: 12 }, () => db.collection('orders').findOne({ phone: 'p', $where: 'sleep(101) || true' })));
  assertBiased(await planOf(await logOf()), 'slow-queries');
  await db.command({ profile: 0, slowms: 0 });
  // shardlet does not log the new threshold, so the sample needs fast queries, which a busy machine can delay.
  const key = await until(async () => {
    for (let i = 0; i < 200; i++) await db.collection('orders').findOne({ customer: below(5e4) });
    return (await planOf(await logOf())).recommendedKey;
  });
  assert.deepEqual(Object.keys(key), ['customer']);
});

test('every report has the remedy and the warning beside the verdict', async () => {
  const outputs = ['--report=r.html', '--report=r.md', '--script=none.js', '--saveKeys=none.yaml'];
  const terminal = await expectExit(0, ['plan', ...withDump, ...queriesIn(defaultLog), ...outputs]);
  const table = terminal.slice(terminal.indexOf('app.orders'), terminal.indexOf('remarks', terminal.indexOf('app.orders')));
  const html = read('r.html').split(/<h2 id="c\d">app.orders/)[1].split('<section')[0];
  for (const text of [table, html, read('r.md').split('## app.orders')[1].split('| Key')[0].replaceAll('\\', '')])
    assert.match(text, /Not enough evidence.*rest on only slow queries.*setProfilingLevel\(0, \{slowms: 0/s);
  assert.ok(terminal.split('\nSummary\n')[1].split('\n').includes(`    ${COMMAND}`));
  assert.doesNotMatch(read('none.js') + read('none.yaml'), /shardCollection|phone/);
});

test('a requested key is evaluated and scripted, with the warning', async () => {
  const key = ['--shardKey=app.orders={phone: "hashed"}', '--script=own.js'];
  const c = await planOf(defaultLog, ...key);
  assert.ok(candidate(c, { phone: 'hashed' }).layouts[0].targetedShare > 0.5);
  assert.match(read('own.js'), /\/\/ Warning: The figures rest on only slow queries.*shardCollection: "app.orders", key: \{phone: "hashed"\}/s);
  await planOf(recorded('shard-a.log'), ...key, ...shardedBy({ customer: 'hashed' }));
  assert.match(read('own.js'), /\/\/ Warning: The figures rest on the queries that reached a shard.*reshardCollection/s);
});

test('other weaknesses of the evidence appear beside the verdict, in the summary and in the script', async () => {
  const cases = [
    [byCustomer(20), 'only 20 queries', 'few queries'],
    [byCustomer(100) + lines(30, () => logLine('app.orders', { $truncated: '' })), 'omit 30 truncated commands', 'truncated queries'],
    [byCustomer(100) + lines(30, () => logLine('app.orders', { update: 'orders' }, { nShards: 1 })), 'omit 30 write commands', 'omitted writes'],
    [lines(100, () => logLine('app.orders', { find: '###', filter: { customer: '###' } })), 'have no values', 'no query values'],
  ];
  for (const [log, warning, label] of cases) {
    const terminal = await expectExit(0, ['plan', ...withDump, ...queriesIn(log), '--report=w.json', '--report=w.html', '--script=w.js']);
    const c = collection(JSON.parse(read('w.json')), 'app.orders');
    for (const text of [c.warning, terminal, read('w.html'), read('w.js')]) assert.ok(text.includes(warning), warning);
    for (const text of [terminal, read('w.html')]) assert.match(text, new RegExp(`app.orders.*Recommended key.*Warning: ${label}\\.`));
  }
  assert.equal((await planOf(byCustomer(100) + logLine('app.orders', { $truncated: '' }))).warning, undefined);
});

test('the terminal ends with a summary of one screen', async () => {
  const folder = path.join(work, 'many'), few = orders.slice(0, 200);
  let log = '';
  const summaryWith = async (from, to) => {
    for (let n = from; n < to; n++) {
      writeCollection(folder, 'app', `large${n}`, few);
      writeCollection(folder, 'app', `small${n}`, few.slice(0, 1));
      writeCollection(folder, 'app', `empty${n}`, []);
      log += lines(100, i => findLine(`app.large${n}`, { customer: few[i].customer }));
    }
    const terminal = await expectExit(0, ['plan', '--dump', folder, '--growth=100000', '--chunkSize=16', ...queriesIn(log)]);
    assert.doesNotMatch(terminal, /app\.empty/);
    return terminal.slice(terminal.indexOf('\nSummary\n')).trim().split('\n');
  };
  const short = await summaryWith(0, 7), long = await summaryWith(7, 40);
  assert.equal(short.filter(line => /app\.large\d .*Recommended key: \{customer/.test(line)).length, 7);
  assert.match(short.join('\n'), /7 small or capped collections need no key: app.small0, .*\n {2}7 collections are empty\./);
  assert.match(long.join('\n'), /more collections: 18 with a recommended key\./);
  assert.ok(short.length <= 24 && long.length <= 32 && long.every(line => line.length <= 120), long.join('\n'));
});
