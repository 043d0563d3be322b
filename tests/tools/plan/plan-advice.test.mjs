// The predictions, the ranking and the reports of `shardlet plan`.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { expectExit, read, work, write } from '../../support/program.mjs';
import { datasets, findLine, generate, logLine, randomNumbers, writeCollection } from '../../support/datasets.mjs';
import { assertNear, candidate, collection, expectFailure, fixture, hasKey, kinds, plan } from './plan.mjs';

const random = randomNumbers(7), below = n => Math.floor(n * random()), pad = 'x'.repeat(4000);
const lines = (n, make) => Array.from({ length: n }, (_, i) => make(i)).join('');
const keyOptions = (ns, keys) => keys.map(key => `--shardKey=${ns}=${JSON.stringify(key)}`);

/** Plans one collection db.c of about 32 MB with chunks of 1 MB. */
async function planOne(make, { indexes, options, queries, keys = [], words = [] } = {}) {
  writeCollection(path.join(work, 'one'), 'db', 'c', generate(i => ({ ...make(i), pad }), 8000), indexes, options);
  const source = queries ? ['--queries', write('one.log', queries)] : [];
  return collection(await plan('--dump', 'one', '--chunkSize', '1', ...source, ...keyOptions('db.c', keys), ...words), 'db.c');
}

// tests/bench/plan/accuracy.mjs has recorded these answers. The shares come from a shardlet cluster that has balanced the
// data, and the other figures come from analyzeShardKey of MongoDB 8.0.23.
const answers = fs.readFileSync(fixture('answers.jsonl'), 'utf8').trim().split('\n').map(line => JSON.parse(line));
for (const [name, { make, keys }] of Object.entries(datasets)) {
  test(`the predictions for ${name} agree with the recorded results`, async () => {
    writeCollection(path.join(work, name), 'db', name, generate(make));
    const [c] = (await plan('--dump', name, '--chunkSize=1', '--showValues', ...keyOptions(`db.${name}`, keys))).collections;
    for (const key of keys) {
      const x = candidate(c, key), real = answers.find(answer => answer.name === name && hasKey(key)(answer)), what = JSON.stringify(key);
      assertNear(x.distinctValues, real.distinct, 0.05 * real.distinct, what);
      assert.equal(x.monotonicity.type, real.monotonicity, what);
      for (const [i, { frequency }] of real.common.entries()) assertNear(x.mostCommonValues[i].documents, frequency, 0.01 * frequency + 5, what);
      if (real.common[0]?.frequency > 1000) assert.deepEqual(x.mostCommonValues[0].value, real.common[0].value);
      for (const [i, share] of x.layouts[0].dataShares.sort((a, b) => b - a).entries()) assertNear(share, real.shares[i], 0.05, what);
    }
  });
}

test('a queried field with a large value gets a suffix', async () => {
  const tenant = () => (random() < 0.3 ? 'big' : `t${below(500)}`);
  const c = await planOne(i => ({ tenant: tenant(), time: new Date(i), paid: i % 2 === 0 }), {
    indexes: [{ key: { time: -1 } }], keys: [{ paid: 1 }], words: ['--shards', '4,2'],
    queries: lines(1000, i => findLine('db.c', i % 10 ? { tenant: `t${below(500)}` } : { note: 'x' })),
  });
  assert.deepEqual([c.advice, c.queries, c.candidates[0].key, c.candidates[0].problems], ['shard', 1000, { tenant: 1, _id: 1 }, []]);
  assert.deepEqual(c.candidates[0].layouts.map(layout => layout.shards), [4, 2]);
  assertNear(c.candidates[0].layouts[0].targetedShare, 0.87, 0.03);
  assert.deepEqual(kinds(candidate(c, { tenant: 'hashed' })), ['jumbo-value']);
  assertNear(candidate(c, { tenant: 1 }).largestValueShare, 0.3, 0.02);
  assert.deepEqual(kinds(candidate(c, { time: 1 })), ['monotonic-key', 'broadcasts']);
  assert.equal(candidate(c, { time: 1 }).layouts[0].largestInsertShare, 1);
  assert.deepEqual(kinds(candidate(c, { paid: 1 })).slice(0, 2), ['jumbo-value', 'low-cardinality-key']);
  assert.equal(candidate(c, { paid: 1 }).layouts[0].largestDataShare, 1); // the balancer can move neither value
  assert.equal(candidate(c, { _id: 'hashed' }).layouts[0].largestQueryShare, 1);
  assert.ok(!c.candidates.some(hasKey({ note: 1 })));
});

test('without queries, an index on an identifier counts, but one on a time or a status does not', async () => {
  const make = i => ({ user: below(2000), time: new Date(i), status: below(3), amount: below(9999) });
  const indexes = [{ key: { time: 1 } }, { key: { status: 1 } }];
  assert.deepEqual((await planOne(make, { indexes })).candidates[0].key, { _id: 'hashed' });
  assert.deepEqual(Object.keys((await planOne(make, { indexes: [...indexes, { key: { user: 1 } }], words: ['--growth=10'] })).candidates[0].key), ['user']);
});

test('hot values are found in the queries and in the newest documents', async () => {
  const c = await planOne(i => ({ user: i % 1000, game: i > 7500 && i % 10 ? 7 : below(1000), day: Math.floor(i / 100), left: -i }), {
    keys: [{ game: 'hashed' }, { day: 'hashed' }, { left: 1 }],
    queries: lines(500, i => logLine('db.c', { q: { user: i % 10 ? 5 : i }, u: { $inc: { n: 1 } } }, { type: 'update' })),
  });
  const user = candidate(c, { user: 'hashed' });
  assert.deepEqual(kinds(user), ['hot-shard']);
  assert.ok(user.layouts[0].largestQueryShare >= 0.9 && user.layouts[0].largestDataShare < 0.35);
  for (const key of [{ game: 'hashed' }, { day: 'hashed' }, { left: 1 }]) assert.ok(candidate(c, key).layouts[0].largestInsertShare > 0.85, JSON.stringify(key));
});

test('the times of ObjectIds date the documents of a shuffled dump', quickToo(), async () => {
  const documents = generate(i => ({ serial: i }), 2000).map(document => [random(), document]).sort(([a], [b]) => a - b).map(([, document]) => document);
  writeCollection(path.join(work, 'shuffled'), 'db', 'c', documents);
  assert.deepEqual(kinds(candidate((await plan('--dump', 'shuffled')).collections[0], { serial: 1 })), ['monotonic-key']);
});

test('keys that MongoDB rejects are excluded unless they are requested', async () => {
  const make = i => ({ email: `u${(i * 7919) % 8000}`, tags: i === 7777 ? ['a'] : `t${i}`, city: below(900) });
  const queries = lines(100, i => findLine('db.c', i % 2 ? { city: i } : { tags: `t${i}` }));
  const c = await planOne(make, { indexes: [{ key: { email: 1 }, unique: true }], queries, keys: [{ city: 'hashed' }, { tags: 'hashed' }] });
  assert.deepEqual(c.candidates.map(x => Object.keys(x.key)[0]).slice(0, 2), ['email', 'email']);
  assert.ok(kinds(candidate(c, { city: 'hashed' })).includes('unique-index-conflict'));
  assert.ok(kinds(candidate(c, { tags: 'hashed' })).includes('array-key'));
  assert.ok(c.excluded.some(hasKey({ city: 1 })) && !c.candidates.some(hasKey({ city: 1 })));
  const both = await planOne(i => ({ a: i, b: i }), { indexes: [{ key: { a: 1 }, unique: true }, { key: { b: 1 }, unique: true }] });
  assert.deepEqual([both.advice, both.candidates], ['leave-unsharded', []]);
});

test('updates of a key and a default collation count against it', quickToo(), async () => {
  const update = (q, u) => logLine('db.c', { q, u }, { type: 'update' });
  const queries = lines(100, i => update({ a: i, b: i, c: i, name: `n${i}` }, i % 2 ? { $set: { a: i + 1, b: i } } : [{ $set: { c: 1 } }]));
  const c = await planOne(() => ({ a: below(999), b: below(999), c: below(999), name: `n${below(999)}` }), { queries, keys: [{ name: 'hashed' }], options: { collation: { locale: 'fr' } } });
  assert.deepEqual(['a', 'b', 'c'].map(field => kinds(candidate(c, { [field]: 'hashed' }))), [['shard-key-update'], [], ['shard-key-update']]);
  assert.deepEqual(Object.keys(c.candidates[0].key), ['b']);
  assert.equal(candidate(c, { name: 'hashed' }).layouts[0].targetedShare, 0);
});

test('growth enlarges repeated values and adds new ones', quickToo(), async () => {
  writeCollection(path.join(work, 'small'), 'db', 'c', generate(i => ({ tenant: below(40), order: Math.floor(i / 3) }), 4000));
  const keys = keyOptions('db.c', [{ tenant: 'hashed' }, { order: 'hashed' }]);
  assert.equal((await plan('--dump', 'small', ...keys)).collections[0].advice, 'leave-unsharded');
  const [c] = (await plan('--dump', 'small', '--growth', '1000000', ...keys)).collections;
  const [tenant, order] = [candidate(c, { tenant: 'hashed' }), candidate(c, { order: 'hashed' })];
  assert.deepEqual([c.advice, tenant.growthAssumption, kinds(tenant)[0], order.growthAssumption, kinds(order)], ['shard', 'larger-values', 'jumbo-value', 'more-values', []]);
});

test('queries alone give a key, and say what is unknown', async () => {
  const report = await plan('--queries', write('alone.log', lines(300, i => findLine('db.c', i % 5 ? { state: i % 3, user: i } : { state: 0 }))));
  const [c] = report.collections;
  assert.deepEqual([c.documents, c.candidates[0].key, c.candidates[0].layouts[0].largestDataShare], [null, { user: 'hashed' }, null]);
  assert.ok(kinds(candidate(c, { state: 1 })).includes('low-cardinality-key'));
  assert.match(report.notes.join(), /no documents of db.c.*--dump/);
});

test('the reports contain values only on request, and names stay text', quickToo(), async () => {
  const name = '<script>a|b*\x1b[2J';
  writeCollection(path.join(work, 'names'), 'db', name, generate(i => ({ [name]: i % 2 ? 'secret<b>' : `secret${i}` }), 300));
  const words = ['plan', '--dump=names', '--growth=100000', '--report=r.json', '--report=r.md', '--report=r.html', '--saveKeys=keys.yaml',
    `--queries=${write('names.log', lines(30, i => findLine(`db.${name}`, { [name]: `secret${2 * i}` })))}`];
  for (const shown of [false, true]) {
    const terminal = await expectExit(0, shown ? [...words, '--showValues'] : words);
    for (const text of [terminal, read('r.json'), read('r.md'), read('r.html')]) assert.deepEqual([text.includes('secret'), text.includes('\x1b')], [shown, false]);
    assert.doesNotMatch(read('r.md') + read('r.html'), /<script|secret<b>/);
    assert.doesNotMatch(read('r.md'), /a\|b/);
  }
  const [c] = JSON.parse(read('r.json')).collections;
  assert.equal(c.ns, `db.${name}`);
  assert.equal(read('r.html').match(/<svg/g).length, 4 * c.candidates.length);
  assert.deepEqual(JSON.parse(/^ {2}".*?": (.*)$/m.exec(read('keys.yaml'))[1]), c.candidates[0].key);
});

test('a configuration file supplies keys, but not its reports', quickToo(), async () => {
  write('test.yaml', 'shards: 3\nreport: of-the-test.json\nshardKeys:\n  shop.orders: {status: 1, account: 1}\n');
  const orders = collection(await plan('--dump', fixture('dump'), '--config', 'test.yaml'), 'shop.orders');
  assert.equal(candidate(orders, { status: 1, account: 1 }).layouts[0].shards, 4);
  assert.ok(!fs.existsSync(path.join(work, 'of-the-test.json')));
});

test('wrong options are rejected before anything is read', async () => {
  await expectFailure(2, [], /needs --dump, --queries or both/);
  for (const word of ['--shards=1', '--shards=2,x', '--shards=2,3,4,5,6', '--growth=0.5', '--growth=nan', '--chunkSize=0', '--report=r.xml'])
    await expectFailure(2, ['--dump', 'missing', word], new RegExp(`^${word.split('=')[0]}`));
  await expectFailure(2, ['--dump', write('data.json', '{}'), '--report', './data.json'], /is also an input/);
});
