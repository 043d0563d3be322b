// Strict mode rejects the requests of the manual's tables, through a router and on a plain replica set.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { fails, startForFaults } from '../../support/suite-cluster.mjs';
import { ROWS, prepare } from './strict-requests.mjs';

/** Returns the rows of the first table after a heading. */
function tableOf(file, heading) {
  const text = fs.readFileSync(new URL(file, import.meta.url), 'utf8');
  return text.split(heading)[1].split('\n\n').find(part => part.startsWith('|')).split('\n').slice(2);
}

test('every row of the manual has examples with its codes', () => {
  const rows = ['## Rejected requests', '### Rare requests that MongoDB rejects']
    .flatMap(heading => tableOf('../../../deploy/docs/reference/differences.md', heading));
  assert.equal(rows.length, Object.keys(ROWS).length);
  for (const [i, [beginning, examples]] of Object.entries(ROWS).entries()) {
    assert.ok(rows[i].startsWith(`| ${beginning}`), rows[i]);
    const codes = new Set(examples.flatMap(example => example.slice(0, 2)).filter(Boolean));
    assert.deepEqual(rows[i].split('|')[2].match(/\d+/g).map(Number), [...codes], rows[i]);
  }
});

async function connect(t, options) {
  const started = await startForFaults({ members: 1, ...options });
  t.after(started.stop);
  return started.connect(started.cluster.uri);
}

/** Checks whether writes that match nothing create their database. router-writes.test.mjs compares more forms with MongoDB. */
async function checkMissingDatabases(client, creates) {
  for (const method of ['deleteOne', 'findOneAndDelete']) {
    await client.db(method).collection('c')[method]({});
    assert.equal(await client.db('config').collection('databases').countDocuments({ _id: method }), Number(creates), method);
  }
}

// A plain set rejects these examples in every mode.
const ALWAYS_REJECTED = ['Dropping a collection in `admin` 2', 'Dropping `system.views` 0'];

for (const [topology, shards] of [['a router', 2], ['a plain set', 0]]) {
  for (const strict of [true, false]) {
    test(`${topology} ${strict ? 'rejects the requests in strict mode' : 'accepts the requests by default'}`, quickToo(strict && shards === 0), async t => {
      const client = await connect(t, { shards, strict }), differences = [];
      for (const [row, examples] of Object.entries(ROWS)) {
        for (const [i, [routerCode, setCode, run]] of examples.entries()) {
          const code = shards ? routerCode : setCode, name = `${row} ${i}`;
          if (code === null || (!strict && !shards && ALWAYS_REJECTED.includes(name))) continue;
          const error = await run(await prepare(client, shards > 0)).then(() => ({ code: 0 }), e => e);
          if (error.code !== (strict ? code : 0)) differences.push(`${name}: ${error.code} ${error.message ?? 'accepted'}`);
        }
      }
      assert.deepEqual(differences, []);
      if (shards) await checkMissingDatabases(client, strict);
    });
  }
}

test('a rejection aborts its transaction, and a secondary checks requests too', async t => {
  const client = await connect(t, { shards: 0, members: 3, strict: true }), { c, transaction } = await prepare(client, false);
  await fails(transaction('local', async options => {
    await c.insertOne({}, options);
    await fails(c.aggregate([{ $unionWith: 'c' }], options).toArray(), 263);
  }), 251);
  await c.createIndex({ text: 'text' });
  await c.insertOne({}, { writeConcern: { w: 3 } });
  await fails(c.findOne({ $or: [{ $text: { $search: 'cake' } }, { other: 1 }] }, { readPreference: 'secondary' }), 291);
});

test('strict mode accepts similar requests that MongoDB accepts', async t => {
  const db = (await connect(t, { shards: 0, strict: true })).db('shop'), c = db.collection('c'), search = { $text: { $search: 'cake' } };
  await c.insertOne({ text: 'cake', tenant: 1, a: 1 });
  await c.createIndexes([{ key: { text: 'text' } }, { key: { tenant: 1, a: 1 } }]);
  const $or = [search, { a: 1 }];
  for (const filter of [{ tenant: 1, $or }, { $and: [{ tenant: 1 }, { $or }] }, { $or: [search, { z: { $in: [] } }] }, { $or: [search, {}] }])
    assert.equal((await c.find(filter).toArray()).length, 1);
  await fails(c.findOne({ $or }), 291);
  await c.createIndex({ 'tags.name': 1 });
  assert.ok(await c.findOne({ $or: [search, { tags: { $elemMatch: { name: 1 } } }] }));
  assert.deepEqual(await (await db.createCollection('empty')).distinct('a', { $expr: { $lt: ['$day', '$$NOW'] } }), []);
  const view = await db.createCollection('view', { viewOn: 'c', pipeline: [] });
  assert.deepEqual(await view.distinct('a', { $expr: { $lt: ['$day', '$$NOW'] } }), [1]);
});
