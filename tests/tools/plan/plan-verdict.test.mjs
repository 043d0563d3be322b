// The explanations that accompany a verdict of `shardlet plan`, and the keys that it saves.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import vm from 'node:vm';
import { expectExit, read, work, write } from '../../support/program.mjs';
import { findLine, generate, logLine, objectId, randomNumbers, writeCollection } from '../../support/datasets.mjs';
import { assertNear, candidate, collection, kinds, plan } from './plan.mjs';

const random = randomNumbers(3), below = n => Math.floor(n * random());
const lines = (n, make) => Array.from({ length: n }, (_, i) => make(i)).join('');
const tenants = () => ({ tenant: below(500) });
const byTenant = (n, ns = 'db.c') => lines(n, () => findLine(ns, tenants()));
const update = (q, u, options) => logLine('db.c', { q, u, ...options }, { type: 'update' });
const dump = path.join(work, 'dump');

/** Writes a new dump and a log, and returns the options with which db.c has several gigabytes. */
function input(make, log, { indexes, options, documents = 2000, growth = 100000 } = {}) {
  fs.rmSync(dump, { recursive: true, force: true });
  writeCollection(dump, 'db', 'c', generate(make, documents), indexes, options);
  return ['--dump', dump, `--growth=${growth}`, ...log ? ['--queries', write('queries.log', log)] : []];
}
const planOf = async words => collection(await plan(...words), 'db.c');

test('every report has the logged mix and the shapes that a key broadcasts', async () => {
  const log = byTenant(80) + lines(15, i => findLine('db.c', { '<i>': i })) + lines(5, i => update({ sku: i }, { $inc: { n: 1 } }))
    + logLine('db.c', { insert: 'c' }, { ninserted: 300 });
  const terminal = await expectExit(0, ['plan', ...input(tenants, log), '--report=r.json', '--report=r.html', '--report=r.md']);
  const [c] = JSON.parse(read('r.json')).collections, html = read('r.html');
  assert.deepEqual(c.mix, { reads: 95, writes: 5, inserts: 300 });
  assert.deepEqual(c.candidates[0].shapes, [
    { kind: 'broadcast-read', method: 'find', shape: { '<i>': '?' }, share: 0.15 },
    { kind: 'broadcast-write', method: 'updateOne', shape: { sku: '?' }, share: 0.05 },
  ]);
  assertNear(candidate(c, { _id: 'hashed' }).layouts[0].largestOperationShare, 0.25 + 0.75 / 4, 0.05);
  for (const text of [terminal, html, read('r.md')]) assert.match(text, /24% reads, 1% updates and deletes, 75% inserts.*updateOne .*sku/s);
  assert.doesNotMatch(html + read('r.md'), /<i>/);
  assert.match(html.slice(0, html.indexOf('<svg')), /Summary.*Recommended key.*About the input.*assumed to grow/s);
});

test('writes that MongoDB would reject block a key', async () => {
  const log = byTenant(96) + update({ guest: 1 }, { $set: { tenant: 1 } }, { multi: true })
    + update({ guest: 1 }, { $set: { seen: 1 } }, { multi: true })
    + update({ sku: 1 }, { $set: { n: 1 } }, { multi: true, upsert: true }) + update({ $where: 'true' }, { $set: { n: 1 } });
  const c = await planOf(input(tenants, log));
  assert.deepEqual([c.verdict, Object.keys(c.blocked.key)], ['no-good-key', ['tenant']]);
  assert.deepEqual(c.blocked.shapes.map(s => [s.cause ?? s.kind, s.share]),
    [['multi-update-of-key', 0.01], ['upsert-without-key', 0.01], ['where-without-key', 0.01], ['broadcast-write', 0.01]]);
});

test('$out into a collection and distinct in a transaction block every key', async () => {
  const planWith = (ns, command) => planOf(input(tenants, byTenant(100) + logLine(ns, command)));
  assert.match((await planWith('db.raw', { aggregate: 'raw', pipeline: [{ $out: 'c' }] })).blocked.change, /\$merge/);
  assert.match((await planWith('db.c', { distinct: 'c', key: 'a', autocommit: false })).blocked.change, /\$group/);
  assert.equal((await planWith('db.c', { distinct: 'c', key: 'a' })).verdict, 'recommended');
});

test('a blocked key has figures and the change of each unique index', async () => {
  const indexes = [{ key: { ref: 1 }, unique: true }, { key: { code: -1 }, unique: true }];
  const words = input(i => ({ ...tenants(), ref: i, code: i }), byTenant(100), { indexes });
  assert.equal((await planOf(words)).blocked.layouts[0].targetedShare, 1);
  const terminal = (await expectExit(0, ['plan', ...words])).replace(/\s+/g, ' ');
  assert.match(terminal, /index \{ref: 1\} with a unique index \{tenant: 1, ref: 1\}.*\{tenant: 1, code: -1\}/);
});

test('arrays are counted, and a default collation excludes the ranged _id', async () => {
  const c = await planOf(input(i => ({ tenant: i === 7 ? [1] : i }), byTenant(100), { options: { collation: { locale: 'fr' } } }));
  assert.deepEqual(c.excluded.map(x => x.key), [{ tenant: 1 }, { _id: 1 }]);
  assert.match(c.excluded[0].problems[0].explanation, /^1 of 2,000 documents has an array/);
});

test('the current key is kept unless another one is clearly better', async () => {
  const words = input(tenants, byTenant(300));
  const shardedBy = (key, fields) => {
    writeCollection(dump, 'config', 'collections', [{ _id: 'db.c', key, ...fields }]);
    return planOf(words);
  };
  assert.deepEqual((await shardedBy({ tenant: 'hashed', _id: 1 })).recommendedKey, { tenant: 'hashed', _id: 1 });
  const poor = await shardedBy({ _id: 'hashed' });
  assert.deepEqual([poor.currentKey, Object.keys(poor.recommendedKey)], [{ _id: 'hashed' }, ['tenant']]);
  assert.match(poor.reason, /current key is \{_id: "hashed"\}.*100% of the operations/);
  assert.equal((await shardedBy({ _id: 1 }, { unsplittable: true })).currentKey, null);
});

test('a time series gets keys of its meta and time fields, including its current key', async () => {
  const timeseries = { timeField: 't', metaField: 'm' };
  const bucket = i => ({ control: { min: { t: new Date(1.7e12 + 1000 * i) } }, meta: { sensor: below(500), site: below(50) } });
  const words = input(bucket, byTenant(20), { options: { timeseries } });
  fs.renameSync(path.join(dump, 'db/c.bson'), path.join(dump, 'db/system.buckets.c.bson'));
  const entry = { _id: 'db.system.buckets.c', key: { 'meta.site': 1, 'control.min.t': 1 }, timeseriesFields: timeseries };
  writeCollection(dump, 'config', 'collections', [entry]);
  const c = await planOf(words);
  assert.deepEqual(c.currentKey, { 'm.site': 1, t: 1 });
  assert.deepEqual([...new Set(c.candidates.flatMap(x => Object.keys(x.key)))].sort(), ['m', 'm.sensor', 'm.site', 't']);
});

test('only an _id that the application generates gets a warning', async () => {
  assert.match((await planOf(input(i => ({ _id: i, ...tenants() }), byTenant(100)))).warning, /unique only within each shard/);
  assert.equal((await planOf(input(tenants, byTenant(100)))).warning, undefined);
});

test('a creation time orders a shuffled sample, and the order is otherwise unknown', async () => {
  const serial = i => (i * 104729) % 400009;
  const dated = await planOf(input(i => ({ _id: serial(i), createdAt: new Date(1.7e12 + 1000 * serial(i)) })));
  assert.deepEqual(kinds(candidate(dated, { _id: 1 })), ['monotonic-key']);
  const undated = candidate(await planOf(input(i => ({ _id: serial(i) }))), { _id: 1 });
  assert.deepEqual([kinds(undated), undated.layouts[0].largestInsertShare], [['unknown-order'], null]);
});

test('a key that has become monotonic is found, as in the report of shardlet test', async () => {
  const x = candidate(await planOf(input(i => ({ n: i < 1450 ? below(1e6) : 5e5 + i }))), { n: 1 });
  assert.deepEqual([x.monotonicity.type, kinds(x)], ['not monotonic', ['monotonic-key']]);
});

test('a saved object changes the key only if it differs from the dump', async () => {
  const saving = shift => input(i => ({ tenant: i % 500 }),
    byTenant(70) + lines(30, i => update({ _id: objectId(i) }, { $set: { tenant: i + shift, text: '' } })));
  assert.deepEqual((await planOf(saving(0))).candidates[0].problems, []);
  assert.equal((await planOf(saving(1))).verdict, 'no-good-key');
});

test('targeting falls as the tenants outgrow the chunks, unless growth adds tenants', async () => {
  const targeted = async (make, chunks) => {
    const words = input(make, lines(500, tenant => findLine('db.c', { tenant })), { documents: 10000, growth: chunks * 2 ** 20 / 340000 });
    const c = await planOf([...words, '--chunkSize=1', '--shardKey=db.c={tenant: 1, _id: 1}']);
    return candidate(c, { tenant: 1, _id: 1 }).layouts[0].targetedShare;
  };
  // The primary shard keeps a quarter of the tenants in one range. Each other chunk bound splits one tenant.
  for (const chunks of [250, 260, 400, 2000, 100000]) assertNear(await targeted(tenants, chunks), Math.max(0.25, 1 - 0.75 * chunks / 500), 0.05, chunks);
  assertNear(await targeted(i => ({ tenant: Math.floor(i / 20) }), 2000), 1, 0.01);
});

test('few chunks do not excuse a hot value', async () => {
  const log = byTenant(15) + lines(85, () => findLine('db.c', { tenant: 7 }));
  assert.equal((await planOf(input(tenants, log, { growth: 11000 }))).verdict, 'no-good-key');
});

test('a dump or a log alone is not enough evidence', async () => {
  for (const words of [input(tenants), ['--queries', write('alone.log', byTenant(200))]]) {
    const c = await planOf([...words, '--saveKeys=none.yaml']);
    assert.deepEqual([c.verdict, c.recommendedKey], ['not-enough-evidence', null]);
    assert.doesNotMatch(read('none.yaml'), /db\.c/);
  }
});

test('a printed key is a JavaScript literal', async () => {
  for (const name of ['a.b', '2x', 'a"\\\n}', '__proto__']) {
    const make = () => (name === 'a.b' ? { a: { b: below(500) } } : { [name]: below(500) });
    const log = lines(50, i => findLine('db.c', { NAME: 10 * i }).replace('"NAME"', JSON.stringify(name)));
    const [, literal] = /Recommended key: (.*)\.$/m.exec(await expectExit(0, ['plan', ...input(make, log)]));
    assert.deepEqual(Object.keys(vm.runInNewContext(`(${literal})`)), [name]);
  }
});

test('saved keys apply to a test database with another name, on the planned number of shards', async () => {
  const words = input(tenants, byTenant(100) + byTenant(100, 'db.unseen'));
  assert.match(await expectExit(0, ['plan', ...words, '--shards=3,8', "--saveKeys=it's.yaml"]), /--config 'it'\\''s.yaml' --/);
  assert.doesNotMatch(read("it's.yaml"), /unseen/);
  write('suite.mjs', `import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), config = client.db('config');
    await client.db('other').collection('c').insertOne({ tenant: 1 });
    const { key } = await config.collection('collections').findOne({ _id: 'other.c' });
    console.log('found', Object.keys(key).join(), String(await config.collection('shards').countDocuments()));
    await client.close();`);
  assert.match(await expectExit(0, ['test', '--config', "it's.yaml", '--', process.execPath, 'suite.mjs']), /found tenant 3/);
});

test('saving spares a namesake in another database, and keeps the number of shards unless it is given', async () => {
  const words = [...input(tenants, byTenant(100)), '--saveKeys', write('kept.yaml', 'shards: 2\n# why\nmembers: 1\n')];
  writeCollection(dump, 'archive', 'c', generate(tenants, 1));
  await plan(...words);
  assert.deepEqual(read('kept.yaml').match(/^shards.*|^ {2}"[^"]*"/gm), ['shards: 2', '  "db.c"', '  "*db*.c"']);
  await plan(...words, '--shards=5');
  assert.match(read('kept.yaml'), /^shards: 5\n# why\nmembers: 1\nshardKeys:\n.*\n.*\n$/);
});

test('a hashed hour is not recommended if the dump has few documents for each hour', async () => {
  const hour = i => ({ hour: new Date(Math.floor(i / 25) * 3600e3) });
  const c = await planOf([...input(hour, lines(100, () => findLine('db.c', hour(below(30000)))), { documents: 30000, growth: 30 }), '--chunkSize=1']);
  assert.notEqual(c.verdict, 'recommended');
  assertNear(candidate(c, { hour: 'hashed' }).layouts[0].largestInsertShare, 1, 0.01);
});

test('a field that is set after the insert is not recommended', async () => {
  const log = lines(300, () => findLine('db.c', { driverId: below(500) })), size = { growth: 20000 };
  const inserts = logLine('db.c', { insert: 'c' }, { ninserted: 25 });
  const assignments = lines(20, i => update({ _id: i, driverId: null }, { $set: { driverId: below(500) } }));
  const rides = lacksDriver => i => lacksDriver(i) ? {} : { driverId: below(500) };
  assert.equal((await planOf(input(rides(i => i % 130 === 0), log + inserts, size))).verdict, 'recommended');
  assert.equal((await planOf(input(rides(() => false), log + inserts + assignments, size))).verdict, 'no-good-key');
  const c = await planOf(input(rides(i => i >= 1985), log + inserts, size));
  assert.equal(c.verdict, 'no-good-key');
  assert.match(c.reason, /newest documents lack driverId/);
});

test('a field that targets no query does not displace the hashed _id', async () => {
  const log = lines(20, () => findLine('db.c', { $or: [{ from: below(1e6) }, { to: below(1e6) }] })) + logLine('db.c', { insert: 'c' }, { ninserted: 500 });
  const indexes = [{ key: { from: 1 } }, { key: { to: 1 } }];
  for (const growth of [40000, 60000, 100000, 200000]) {
    const c = await planOf(input(() => ({ from: below(1e6), to: below(1e6) }), log, { indexes, growth }));
    assert.deepEqual(c.recommendedKey, { _id: 'hashed' });
  }
});

test('a growing value that nearly fills a chunk gets a warning', async () => {
  const log = lines(400, i => findLine('db.c', { tenant: i % 40 }));
  const planAt = growth => planOf(input(i => ({ tenant: i % 40, text: 'x'.repeat(950) }), log, { growth }));
  assert.match((await planAt(2200)).warning, /fills \d+% of a chunk/);
  assert.ok(!(await planAt(1000)).warning);
});

test('collections without a table keep their warnings and have wrapped reasons', async () => {
  const words = input(tenants, lines(14, n => byTenant(30, `db.c${n}`)) + lines(30, () => findLine('db.c', {})));
  for (let n = 0; n < 14; n++) writeCollection(dump, 'db', `c${n}`, Array.from({ length: 1000 }, (_, i) => ({ _id: i, ...tenants() })));
  const terminal = await expectExit(0, ['plan', ...words]);
  assert.equal(terminal.match(/Warning: The application generates/g).length, 14);
  assert.match(terminal, /No good key\.\n {2}With/);
});

test('a status is not the suffix for a large tenant', async () => {
  const ticket = i => ({ tenant: i % 5 ? i % 99 : -1, state: i % 2, text: 'x'.repeat(950) });
  const log = lines(300, i => findLine('db.c', { tenant: ticket(i).tenant, state: i % 2 }));
  const c = await planOf(input(ticket, log, { indexes: [{ key: { tenant: 1, state: 1 } }], growth: 550 }));
  assert.deepEqual(Object.keys(c.recommendedKey), ['tenant', '_id']);
});

test('the terminal names the option that shows the omitted keys', async () => {
  const words = input(i => ({ ...tenants(), a: i, b: i, c: i }), lines(30, i => findLine('db.c', { ...tenants(), a: i, b: i, c: i })));
  assert.match(await expectExit(0, ['plan', ...words]), /--report FILE\) has \d+ more keys/);
});

test('a late field is also found if it starts as an empty string or is set quickly', async () => {
  const log = lines(100, () => findLine('db.c', { code: `c${below(1e6)}` }));
  const planWith = (isUnset, unset) => planOf(input(i => ({ code: isUnset(i) ? unset : `c${below(1e6)}` }), log, { growth: 20000 }));
  assert.match((await planWith(i => i >= 1985, '')).reason, /newest documents lack code/);
  assert.match((await planWith(i => i >= 1994, null)).reason, /newest documents lack code/);
  assert.equal((await planWith(i => i % 200 === 199, '')).verdict, 'recommended');
});

test('an hour is also a hot spot if it is a number or a string, but an order number is not', async () => {
  const planWith = period => planOf(input(i => period(Math.floor(i / 12)), lines(100, i => findLine('db.c', period(i)))));
  assert.notEqual((await planWith(hour => ({ hour }))).verdict, 'recommended');
  assert.notEqual((await planWith(n => ({ bucket: new Date(n * 3600e3).toISOString().slice(0, 13) }))).verdict, 'recommended');
  assert.deepEqual((await planWith(n => ({ order: `2026-01-05-${1000 + n}` }))).recommendedKey, { order: 'hashed' });
});

test('the existing index decides between ranged and hashed if both are good', async () => {
  const user = () => ({ user: below(1e6) }), log = lines(1000, () => findLine('db.c', user()));
  for (const key of [{ user: 1 }, { user: 'hashed' }, null]) {
    const words = input(user, log, { indexes: key ? [{ key }] : [], growth: 500000 });
    for (const shards of [2, 3, 4, 8]) assert.deepEqual((await planOf([...words, `--shards=${shards}`])).recommendedKey, key ?? { user: 1 });
  }
  const serial = await planOf(input(i => ({ user: 500 * i }), log, { indexes: [{ key: { user: 1 } }] }));
  assert.deepEqual(serial.recommendedKey, { user: 'hashed' });
});

test('a shuffled sample of order lines gets a hashed order number', async () => {
  const line = i => ({ _id: `${below(1e9)}`, order: i * 7919 % 2000 >> 2 });
  const words = input(line, lines(1000, i => findLine('db.c', { order: i % 500 })), { indexes: [{ key: { order: 1 } }] });
  for (const shards of [2, 3, 4, 8]) assert.deepEqual((await planOf([...words, `--shards=${shards}`])).recommendedKey, { order: 'hashed' });
});
