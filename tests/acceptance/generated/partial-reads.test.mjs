// A scan that reads only the heads of large documents, a script that converts fields at their first use, and a $group that
// sends its calls of a script together return the same results as the plain paths.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { Binary, Double, Long, ObjectId } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { seed } from '../../support/environment.mjs';
import { newMember } from '../../support/member.mjs';
import { asOptions } from '../../support/tunables.mjs';
import { until } from '../../support/wait.mjs';
import { connect } from './connection.mjs';
import { generatedTest, show, times } from './rounds.mjs';

const HEADS = { internalReadHeadsFromBytes: 0, internalCompressDocumentBytes: 8000 };
const [plain, member] = await Promise.all([{ internalReadHeadsFromBytes: 1 << 30 }, HEADS].map(async settings => connect((await newMember(...asOptions(settings))).host, {})));
const spilling = connect((await newMember('--setParameter', 'internalDocumentSourceGroupMaxMemoryBytes=2000')).host, {});
const cluster = await launchCluster({ shards: 2, setParameter: HEADS }), router = connect(`127.0.0.1:${cluster.port}`, {});
after(() => cluster.stop());
await router('admin', { balancerStop: 1 });
await router('admin', { enableSharding: 'db', primaryShard: 'sh1' });

/** Returns a document that may repeat a name. The encoder reads a Map only through entries(). */
const withFields = fields => Object.assign(new Map(), { entries: () => fields.values() });
const batch = reply => reply.cursor.firstBatch;

/** Some values end near the end of the head, and only the longer texts are compressed. */
function drawBody(r) {
  const size = r.pick([10, 1950 + r.below(120), 5000, 20000]), noise = () => Buffer.from(times(size, () => r.below(256)));
  return r.pick([() => 'x'.repeat(size), () => new Binary(noise()), () => ({ inner: 'y'.repeat(size) }), () => times(size >> 4, i => i)])();
}

/** Each of the fields a and b comes before the body, after it, twice or not at all. The shard key k comes once. */
function drawDocument(r, _id) {
  const value = () => r.pick([r.below(4), r.below(4), { c: r.below(3) }, [r.below(4), r.below(4)], null]);
  const fields = ['a', 'b'].flatMap(name => times(r.pick([0, 1, 1, 1, 2]), () => [name, value()]));
  const others = r.shuffle([...fields, ['k', _id % 4]]), at = r.chance(0.5) ? others.length : r.below(others.length + 1);
  return withFields([['_id', _id], ...others.slice(0, at), ['body', drawBody(r)], ...others.slice(at)]);
}

function drawRead(r, name) {
  const filter = r.pick([{}, { a: r.below(4) }, { b: { $exists: false } }, { 'a.c': { $gte: 1 } }, { $or: [{ a: 1 }, { b: null }] }, { _id: { $gte: 5 }, b: { $ne: 2 } },
    { $expr: { $lt: ['$a', '$b'] } }, { body: { $type: 'string' } }, { $expr: { $gt: [{ $bsonSize: '$$ROOT' }, 3000] } }, { $jsonSchema: { required: ['b'] } }]);
  const cursor = { batchSize: 1000 }, field = r.pick(['a', 'b', 'a.c', 'k']);
  return r.pick([
    { count: name, query: { k: { $ne: 9 }, ...filter } }, // a count without a filter includes orphans
    { distinct: name, key: field, query: filter },
    { find: name, filter, projection: { [field]: 1 }, ...cursor },
    { find: name, filter, projection: { _id: 0, a: 1, b: 1 }, hint: r.pick([{ $natural: -1 }, { _id: 1 }]), ...cursor },
    { find: name, filter, projection: { a: 1 }, sort: { [field]: r.pick([1, -1]), _id: 1 }, limit: 7 },
    { aggregate: name, pipeline: [{ $match: filter }, { $group: { _id: `$${field}`, n: { $sum: '$_id' } } }], cursor },
    { aggregate: name, pipeline: [{ $match: filter }, { $sort: { k: 1, _id: -1 } }, { $project: { v: '$b' } }], cursor },
  ]);
}

generatedTest('reads of large documents have the same results from their heads', { seed: seed(), rounds: 4, quickRounds: 2 }, async r => {
  const name = `c${r.number}`, documents = times(40, i => drawDocument(r, i));
  await router('admin', { shardCollection: `db.${name}`, key: { k: 1 } });
  for (const run of [plain, member, router]) {
    if (r.number % 2) await run('db', { createIndexes: name, indexes: [{ key: { a: 1 }, name: 'a' }] });
    await run('db', { insert: name, documents });
  }
  await router('admin', { moveRange: `db.${name}`, min: { k: 1 }, max: { k: 3 }, toShard: 'sh2' }); // leaves orphans
  for (const command of times(120, () => drawRead(r, name))) {
    const [expected, ...others] = await Promise.all([plain, member, router].map(async run => {
      const reply = await run('db', command), results = (reply.values ?? reply.cursor?.firstBatch ?? [reply.n]).map(show);
      return command.sort ? results : results.sort();
    }));
    for (const actual of others) assert.deepEqual(actual, expected, show(command));
  }
});

test('a list of titles reads only the heads of compressed and uncompressed documents', async () => {
  const run = connect((await newMember()).host, {}), documents = times(10, _id => ({ _id, title: `t${_id}`, body: 'x'.repeat(_id % 2 ? 200000 : 100000), at: _id }));
  await run('db', { insert: 'pages', documents });
  const sortedBytes = async sort => Number(JSON.stringify(await run('db', { explain: { find: 'pages', projection: { title: 1 }, sort } })).match(/"totalDataSizeSorted":(\d+)/)[1]);
  await until(async () => await sortedBytes({ title: 1 }) < 1000); // a scan reads a whole document if it has paused on it
  assert.ok(await sortedBytes({ at: 1 }) > 1000000);
});

const call = async (body, d) => member('db', { aggregate: 1, pipeline: [{ $documents: [{}] }, { $project: { v: { $function: { body, args: [{ $literal: d }], lang: 'js' } } } }], cursor: {} })
  .then(reply => batch(reply)[0].v, error => error.code);

/** Statements on the document `d`. They report through `out`. `NAME` stands for a field that may be missing. */
const STATEMENTS = [
  'out.push(d.NAME)', 'out.push("NAME" in d, d.hasOwnProperty("NAME"), d.NAME === d.NAME)', 'out.push(Object.keys(d))', 'for (var k in d) out.push(k)',
  'out.push(JSON.stringify(d), tojsononeline(d), Object.bsonsize(d) > 0)', 'out.push({ ...d }, Object.entries(d).length)', 'out.push(Object.getOwnPropertyDescriptor(d, "NAME"))',
  'd.NAME = 7', 'out.push(delete d.NAME)', 'if (d.NAME instanceof Object) d.NAME.added = 1', 'if (d.NAME instanceof Object) d = d.NAME', 'out.push(d.pad)',
  'Object.defineProperty(d, "NAME", { get() { return this.b }, enumerable: true })', 'Object.freeze(d)', 'Object.preventExtensions(d)', 'Object.seal(d)',
  'out.push(Object.isFrozen(d), Object.isSealed(d), Reflect.set(d, "NAME", 3), Reflect.defineProperty(d, "other", { value: 1 }))',
  'out.push(d[Symbol("NAME")]); d[Symbol.for("s")] = 1; out.push(Object.getOwnPropertySymbols(d).length)', 'var e = Object.create(d); e.NAME = 5; out.push(e.NAME, e.b, d.NAME)',
  'for (var i = 0; i < 12; i++) out.push(d["f" + i])', 'out.push(d instanceof Object, String(d), d.constructor === Object)', 'd.self = d; out.push(d.self.NAME); delete d.self',
];

generatedTest('scripts have the same results with fields that are converted at their first use', { seed: seed(), rounds: 200, quickRounds: 50 }, async r => {
  const names = ['a', 'b', '2', '10', 'é', 'toString'], id = new ObjectId('0123456789abcdef01234567');
  const leaf = () => r.pick([1, new Double(2), Long.fromNumber(3), 'text', null, new Date(5), id, [1, { a: 2 }]]);
  const shape = depth => r.shuffle([['pad'], ...times(r.below(4), () => [r.pick(names), depth && r.chance(0.4) ? { shape: shape(depth - 1) } : { leaf: leaf() }])]);
  const build = (fields, pad) => withFields(fields.map(([name, v]) => [name, !v ? pad : v.shape ? build(v.shape, pad) : v.leaf]));
  const statements = times(1 + r.below(5), () => `try { ${r.pick(STATEMENTS).replaceAll('NAME', r.pick(names)).replace(/\b([de]|self)\.(\d+)/g, '$1[$2]')} } catch (x) { out.push(x.name) }`);
  const body = `function (d) { ${r.pick(['', '"use strict";'])} var first = d, out = []; ${statements.join('\n')} return [out, first] }`, fields = shape(1);
  r.note({ body, fields });
  const [eager, lazy] = await Promise.all(['#', '#'.repeat(600)].map(async pad => JSON.stringify(await call(body, build(fields, pad))).replace(/#+/g, '#')));
  assert.equal(lazy, eager);
});

test('a script converts only the fields that it uses', async () => {
  // The conversion of a 64-bit integer calls Object.keys(), so a replacement can count the conversions.
  const body = `function (d) {
    var n = 0, counts = [], keys = Object.keys;
    Object.keys = function (o) { n++; return keys(o) };
    d.f7.id; counts.push(n);
    keys(d); counts.push(n);
    Object.keys = keys;
    return counts;
  }`;
  assert.deepEqual(await call(body, Object.fromEntries(times(100, i => [`f${i}`, { id: Long.fromNumber(i) }]))), [1, 100]);
});

/** A $group sends its calls together only if the $function is an accumulator's whole input. */
const oneByOne = expression => ({ $let: { vars: {}, in: expression } });
const group = (run, documents, spec) => run('db', { aggregate: 1, pipeline: [{ $documents: { $literal: documents } }, { $group: spec }], cursor: { batchSize: 1000 } })
  .then(reply => batch(reply).map(show).sort(), error => error.code || Promise.reject(error));

/** `n` counts the calls of a command, and `kept` outlives them. */
const RESULTS = [
  'd.a', 'n', 'n / (n % 3)', 'd', '[n, Object.keys(d)]', '(d.a = n, delete d.b, d)', '(kept.n = n, kept)', 'undefined', 'n % 3 ? { value: d.b } : null', '"x".repeat(n % 7 * 3000)',
  '(n % 20 || sleep(12), n)', 'n === 70 ? missing : n', 'n === 9 ? Symbol() : NumberLong(n)', '(Date.now = null, new Date(n))',
];

generatedTest('a $group has the same results with calls that are sent together', { seed: seed(), rounds: 200, quickRounds: 60, mustReach: ['results', 'error'] }, async r => {
  const script = result => ({ $function: { body: `function (d) { n = (globalThis.n || 0) + 1; kept = globalThis.kept || {}; return ${result} }`, args: r.pick([['$$ROOT'], ['$$ROOT'], ['$$ROOT', '$b'], '$list']), lang: 'js' } });
  const documents = times(r.pick([0, 1, 5, 150, 150]), i => drawDocument(r, i)), input = script(r.pick(RESULTS)), run = r.pick([member, spilling]);
  const accumulator = r.pick([...['$push', '$push', '$sum', '$last', '$max', '$mergeObjects'].map(name => v => ({ [name]: v })), v => ({ $firstN: { n: 3, input: v } }), v => ({ $top: { sortBy: { _id: -1 }, output: v } })]);
  const others = { _id: r.pick([null, '$k', '$_id']), count: { $sum: 1 }, ...r.chance(0.2) && { second: { $push: oneByOne(script('n')) } } };
  r.note({ others, v: accumulator(input) });
  const [together, expected] = [await group(run, documents, { ...others, v: accumulator(input) }), await group(run, documents, { ...others, v: accumulator(oneByOne(input)) })];
  if (documents.length > 100) r.reach(typeof expected === 'number' ? 'error' : 'results');
  // A batch fails with a script's error before the accumulator has seen the earlier results.
  if (typeof expected === 'number' && '$mergeObjects' in accumulator(input)) assert.equal(typeof together, 'number');
  else assert.deepEqual(together, expected);
});
