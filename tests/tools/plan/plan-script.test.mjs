// Runs the script of `shardlet plan --script` twice with mongosh. All cases also pass on MongoDB 8.0.23, whose router
// PLAN_SCRIPT_URI can name.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import vm from 'node:vm';
import { BSON, MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, quickToo, root } from '../../support/environment.mjs';
import { mongoshHome } from '../../support/mongosh.mjs';
import { expectExit, read, start, work, write } from '../../support/program.mjs';
import { findLine, generate, toBson, writeCollection } from '../../support/datasets.mjs';
import { expectFailure, plan } from './plan.mjs';

const collation = { locale: 'fr', strength: 2 }, simple = { locale: 'simple' };
const timeseries = { timeField: 'at', metaField: 'org' }, clusteredIndex = { key: { _id: 1 }, unique: true };
const partial = { key: { a: 1 }, partialFilterExpression: { b: { $gt: 5 } } };
const ODD = 'x"\'`\\\n\u2028*/ throw 1; //é';

// `builds` is the number of indexes that the script must add. The default key is {a: 1}.
const cases = {
  plain: { builds: 1 },
  id: { key: { _id: 1 }, builds: 0 },
  hashed: { key: { a: 'hashed' }, indexes: [{ key: { a: 1 } }], builds: 1 },
  indexed: { indexes: [{ key: { a: 1 }, name: 'own' }], builds: 0 },
  longer: { indexes: [{ key: { a: 1, at: -1 } }], builds: 0 },
  multikey: { indexes: [{ key: { a: 1, tags: 1 } }], builds: 1 },
  descending: { key: { 'org.id': 1, at: 1 }, indexes: [{ key: { 'org.id': 1, at: -1 } }], builds: 1 },
  partial: { indexes: [partial], builds: 1 },
  sparse: { indexes: [{ key: { a: 1 }, sparse: true }], builds: 1 },
  hidden: { indexes: [{ key: { a: 1 }, hidden: true }], builds: 0 },
  unique: { indexes: [{ key: { a: 1 }, unique: true }], builds: 0 },
  uniqueLonger: { indexes: [{ key: { a: 1, b: 1 }, unique: true }], builds: 0 },
  uniqueDescending: { indexes: [{ key: { a: -1 }, unique: true }], builds: 1 },
  uniquePartial: { indexes: [{ ...partial, unique: true }], builds: 1 },
  uniqueHashed: { key: { a: 'hashed' }, indexes: [{ key: { a: 1 }, unique: true }], builds: 1 },
  collatedIndex: { indexes: [{ key: { a: 1 }, collation }], builds: 1 },
  collated: { options: { collation }, indexes: [{ key: { a: 1 } }], builds: 1 },
  collatedId: { key: { _id: 'hashed' }, options: { collation }, builds: 1 },
  collatedSimpleIndex: { options: { collation }, indexes: [{ key: { a: 1 }, collation: simple }], builds: 0 },
  clustered: { key: { _id: 1 }, options: { clusteredIndex }, builds: 0 },
  series: { key: { org: 1, at: 1 }, options: { timeseries }, builds: 0 },
  seriesField: { key: { 'org.id': 'hashed' }, options: { timeseries }, builds: 1 },
  exported: { isExport: true, options: { collation }, indexes: [partial], builds: 1 },
  exportedIndexed: { isExport: true, indexes: [{ key: { a: 1 } }], builds: 0 },
  kept: { current: { a: 1 }, builds: 0 },
  resharded: { current: { _id: 'hashed' }, indexes: [partial], builds: 1 },
  reshardedCollated: { current: { _id: 'hashed' }, options: { collation }, indexes: [{ key: { a: 1 } }], builds: 1 },
  reshardedUnique: { current: { a: 'hashed' }, indexes: [{ key: { a: -1, b: 1 }, unique: true }], builds: 1 },
  reshardedFewValues: { current: { _id: 'hashed' }, key: { b: 1 }, builds: 1 },
  reshardedSeries: { current: { org: 1 }, key: { 'org.id': 1 }, options: { timeseries }, builds: 1 },
  [ODD]: { key: { [ODD]: 1 }, builds: 1 },
  digits: { key: new Map([['b', 1], ['7', 1], ['__proto__', 1]]), builds: 1 },
};

const documents = generate(i => ({ a: i, b: i % 20, at: new Date(1.7e12 + 1000 * i), org: { id: i % 30 }, tags: [1, 2], [ODD]: i }), 200);
const fieldsOf = ({ key = { a: 1 } }) => (key instanceof Map ? [...key] : Object.entries(key));
const rules = Object.entries(cases).map(([name, definition]) => {
  const key = fieldsOf(definition).map(field => field.map(part => JSON.stringify(part)).join(': ')).join(', ');
  return `--shardKey=app.${name === ODD ? 'x*' : name}={${key.replace('\u2028', '\\u2028')}}`;
});
let client;

/** Creates a case's collection, dumps it, and returns the names of its indexes. */
async function prepare(name, { options, indexes, current, isExport }) {
  const db = client.db('app'), collection = await db.createCollection(name, options);
  if (current) await client.db('admin').command({ shardCollection: collection.namespace, key: current, collation: simple });
  await collection.insertMany(documents);
  if (indexes) await collection.createIndexes(indexes);
  const metadata = { options: await collection.options(), indexes: await collection.indexes(), collectionName: name };
  const stored = options?.timeseries ? `system.buckets.${name}` : name;
  write(`dump/app/${encodeURIComponent(stored)}.bson`, toBson(await db.collection(stored).find().toArray()));
  if (!isExport) write(`dump/app/${encodeURIComponent(name)}.metadata.json`, BSON.EJSON.stringify(metadata, { relaxed: false }));
  return metadata.indexes.map(index => index.name);
}

async function checkResult(name, indexesBefore) {
  const collection = client.db('app').collection(name), indexes = (await collection.indexes()).map(index => index.name);
  const filter = { _id: { $in: [`app.${name}`, `app.system.buckets.${name}`] } }, projection = { uuid: 1, fields: { $objectToArray: '$key' } };
  const { uuid, fields } = await client.db('config').collection('collections').findOne(filter, { projection });
  assert.deepEqual(fields.map(({ k, v }) => [k.replace(/^meta/, 'org').replace('control.min.', ''), v]), fieldsOf(cases[name]), name);
  assert.deepEqual(indexesBefore.filter(index => !indexes.includes(index)), [], name);
  assert.equal(indexes.length - indexesBefore.length, cases[name].builds, name);
  assert.equal(await collection.countDocuments(), documents.length, name);
  return uuid;
}

test('the script shards every kind of collection, and a second run changes nothing', longOnly(), async t => {
  const cluster = process.env.PLAN_SCRIPT_URI ? null : await launchCluster(), uri = process.env.PLAN_SCRIPT_URI ?? cluster.uri;
  const indexes = {}, uuids = [];
  client = await MongoClient.connect(uri);
  t.after(() => client.close().then(() => cluster?.stop()));
  fs.mkdirSync(path.join(work, 'dump/app'), { recursive: true });
  for (const [name, definition] of Object.entries(cases)) indexes[name] = await prepare(name, definition);
  writeCollection(path.join(work, 'dump'), 'config', 'collections', await client.db('config').collection('collections').find().toArray());
  await plan('--dump', 'dump', '--script', 'shard.js', ...rules);
  for (let run = 0; run < 2; run++) {
    const words = [path.join(root, 'tests/node_modules/.bin/mongosh'), uri, '--quiet', '--norc', 'shard.js'];
    const { code, stdout, stderr } = await start(process.execPath, words, { env: { HOME: mongoshHome() } }).done;
    assert.equal(code, 0, stdout + stderr);
    uuids.push(await Promise.all(Object.keys(cases).map(name => checkResult(name, indexes[name]))));
  }
  assert.deepEqual(uuids[1], uuids[0]);

  const { rehearsal } = await plan('--dump', 'dump', '--try', '--shards=2', ...rules.filter(rule => /=app.(multikey|hidden|seriesField|reshardedCollated)=/.test(rule)));
  assert.deepEqual(rehearsal.collections.map(c => c.chunks > 1), [true, true, true, true]);
  assert.doesNotMatch(rehearsal.notes.join(), /rejected/);
});

/** Writes the dump that prepare() would get from a server. Returns the names of the indexes. */
function imitateDump(name, { options = {}, indexes = [], current, isExport }) {
  const inherited = options.collation ? { collation } : {};
  const specs = [{ key: { _id: 1 }, name: '_id_' }, ...current ? [{ key: current, collation: simple }] : [], ...indexes]
    .map(index => ({ name: Object.entries(index.key).flat().join('_'), ...inherited, ...index }));
  write(`model/app/${encodeURIComponent(name)}.bson`, toBson(documents));
  if (!isExport) write(`model/app/${encodeURIComponent(name)}.metadata.json`, JSON.stringify({ options, indexes: specs, collectionName: name }));
  return specs.map(index => index.name);
}

/** Runs a script on a model of the server. Returns the commands that have succeeded on each collection. */
function runOnModel(script) {
  const sent = Object.fromEntries(Object.keys(cases).map(name => [name, []]));
  const runCommand = command => {
    const name = Object.values(command)[0].replace(/^app\./, '');
    if (command.shardCollection && !sent[name].length && (cases[name].builds || name === 'hidden')) throw new Error('Please create an index');
    sent[name].push(command);
  };
  vm.runInThisContext(`(db, print) => {${script}\n}`)({ adminCommand: runCommand, getSiblingDB: () => ({ runCommand }) }, () => {});
  return sent;
}

// A time series needs a server for its buckets.
test('the script has the index and the sharding command that each kind of collection needs', quickToo(), async () => {
  const rows = Object.entries(cases).filter(([, { options }]) => !options?.timeseries);
  fs.mkdirSync(path.join(work, 'model/app'), { recursive: true });
  const existing = Object.fromEntries(rows.map(([name, definition]) => [name, imitateDump(name, definition)]));
  writeCollection(path.join(work, 'model'), 'config', 'collections', rows.filter(([, row]) => row.current).map(([name, row]) => ({ _id: `app.${name}`, key: row.current })));
  await plan('--dump', 'model', '--script', 'model.js', ...rules.filter(rule => !/series/i.test(rule)));
  const sent = runOnModel(read('model.js'));
  for (const [name, row] of rows) {
    const expected = [...row.builds ? ['createIndexes'] : name === 'hidden' ? ['collMod'] : [], row.current ? 'reshardCollection' : 'shardCollection'];
    assert.deepEqual(sent[name].map(command => Object.keys(command)[0]), name === 'kept' ? [] : expected, name);
    for (const command of sent[name].filter(each => !each.collMod)) {
      const spec = command.indexes?.[0] ?? command;
      assert.deepEqual([fieldsOf(spec), spec.collation], [fieldsOf(row), row.isExport || row.options?.collation ? simple : undefined], name);
      assert.ok(!existing[name].includes(spec.name), name);
    }
  }
  assert.deepEqual(sent.hidden[0].index, { name: 'a_1', hidden: false });
  assert.deepEqual([sent.resharded, sent.reshardedFewValues].map(commands => commands.at(-1).numInitialChunks), [10, 2]);
});

test('the script has the recommended key, but no key that MongoDB would reject', quickToo(), async () => {
  writeCollection(path.join(work, 'shop'), 'shop', 'orders', generate((i, random) => ({ user: Math.floor(1e6 * random()), tags: [i] }), 3000));
  const log = write('shop.log', generate((i, random) => ({ user: Math.floor(1e6 * random()) }), 300).map(({ user }) => findLine('shop.orders', { user })).join(''));
  const words = ['plan', '--dump=shop', `--queries=${log}`, '--growth=100000', '--script=shop.js'];
  await expectExit(0, words);
  assert.match(read('shop.js'), /^db.adminCommand\(\{shardCollection: "shop.orders", key: \{user: /m);
  assert.match(await expectExit(0, [...words, '--shardKey=shop.orders={tags: 1}']), /shop.js has no commands/);
  assert.match(read('shop.js'), /shop.orders is not changed. MongoDB would reject the requested key/);
  await expectExit(0, [...words, '--queries', write('crm.log', findLine('crm.orders', {})), '--shardKey=shop.orders={_id: 1}', '--shardKey=*.orders={user: 1}']);
  assert.deepEqual(read('shop.js').match(/shardCollection: .*/g), ['shardCollection: "shop.orders", key: {_id: 1}});']);
  await expectFailure(2, ['--queries', log, '--script', log], /is also an input/);
});
