// An insert that leaves its shard key to the router is a finding, but only if a retry could store it twice.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Long, UUID } from 'mongodb';
import { range, startForFaults } from '../../support/suite-cluster.mjs';
import { send } from '../../support/wire.mjs';

let suite, client, admin, runs = 0;
before(async () => {
  suite = await startForFaults({ record: true, shards: 2, members: 1, routers: 2 });
  client = suite.connect(suite.cluster.uri, { forceServerObjectId: true, localThresholdMS: 10000 });
  admin = client.db('admin');
});
after(() => suite.stop());

const comment = 'app.js:7', rows = () => range(40).map(n => ({ n }));

/** Runs an application on a new collection with the given key. Returns the report, with only the findings of this kind. */
async function run(key, application, settings) {
  const c = await client.db('shop').createCollection(`c${++runs}`);
  if (key) await admin.command({ shardCollection: c.namespace, key });
  await admin.command({ shardletReport: 1, clear: true });
  await admin.command({ shardletConfigure: 1, chaos: [], ...settings });
  await application(c);
  const report = await admin.command({ shardletReport: 1 });
  return { ...report, findings: report.findings.filter(f => f.kind === 'duplicated-insert') };
}
const summary = ({ findings }) => findings.map(f => [f.method, f.count, ...f.sites.map(s => `${s.file}:${s.line}`)].join(' '));

test('a lost reply stores the documents twice, unless a baseline has the finding', async () => {
  const chaos = ['retries', 'conflicts', 'streams', 'lost-replies'];
  const insert = isDuplicated => async c => {
    await c.insertMany(rows(), { comment });
    assert.equal(await c.countDocuments() > 40, isDuplicated);
  };
  const report = await run({ _id: 'hashed' }, insert(true), { chaos }), [{ explanation, remedy, spares }] = report.findings;
  assert.deepEqual(summary(report), [`insert 1 ${comment}`]);
  assert.ok(explanation.length + remedy.length <= 200);
  await client.db('shop').collection(`c${runs--}`).drop();
  await run({ _id: 'hashed' }, async c => {
    for (const _ of range(12)) await insert(false)(c).then(() => c.deleteMany({}));
  }, { chaos: ['lost-replies'], spares });
  await admin.command({ shardletConfigure: 1, spares: [] });
});

test('the finding needs no fault, and covers bulkWrite and compound keys', async () => {
  for (const key of [{ _id: 1 }, { n: 1, _id: 1 }]) {
    const report = await run(key, c => c.insertMany([{ _id: 1 }, ...rows()], { comment }));
    assert.deepEqual(summary(report), [`insert 1 ${comment}`], JSON.stringify(key));
  }
  const report = await run({ _id: 'hashed' }, c => send(suite.cluster.port, {
    bulkWrite: 1, ops: [{ insert: 0, document: {} }, { insert: 1, document: {} }], nsInfo: [{ ns: 'shop.plain' }, { ns: c.namespace }],
    lsid: { id: new UUID() }, txnNumber: Long.ONE, $db: 'admin',
  }));
  assert.deepEqual(report.findings.map(f => f.ns), [`shop.c${runs}`]);
});

// MongoDB 8.0.23 stored 24 documents for 12 retried upserts of each of these forms, and 12 if the documents matched the filter.
test('an upsert is a finding if its new document does not match its filter', async () => {
  const report = await run({ _id: 'hashed' }, async c => {
    await c.updateOne({ state: 'new' }, { $set: { state: 'taken' } }, { upsert: true, comment });
    await c.replaceOne({ name: 'a' }, { title: 'a' }, { upsert: true, comment });
    await c.findOneAndUpdate({ n: 0 }, { $inc: { n: 1 } }, { upsert: true, comment });
  });
  assert.deepEqual(summary(report).sort(), ['findAndModify', 'replaceOne', 'updateOne'].map(method => `${method} 1 ${comment}`));
  assert.ok(report.findings.every(f => f.explanation.length + f.remedy.length <= 200));
});

test('a write that no retry can duplicate is no finding', async () => {
  for (const key of [undefined, { n: 'hashed' }, { '_id.n': 1 }]) assert.deepEqual(summary(await run(key, c => c.insertMany(rows()))), []);
  const report = await run({ _id: 'hashed' }, async c => {
    await c.insertOne({ _id: 1 });
    await c.insertOne({}, { comment: 'shardlet:allow' });
    await c.updateOne({ n: 1 }, { $inc: { count: 1 } }, { upsert: true });
    await c.updateOne({ _id: 2, n: 2 }, { $set: { n: 3 } }, { upsert: true });
    await c.updateOne({ n: 4 }, { $set: { n: 5 }, $setOnInsert: { _id: 3 } }, { upsert: true });
    await c.updateOne({ n: 5 }, { $set: { n: 6 } });
    await client.withSession(s => s.withTransaction(session => c.insertOne({}, { session })));
    await suite.connect(suite.cluster.uri, { forceServerObjectId: true, retryWrites: false }).db('shop').collection(c.collectionName).insertOne({});
  });
  assert.deepEqual(summary(report), []);
});

test('the insert of a test file is only a suspect', async () => {
  const { findings, suspects } = await run({ _id: 'hashed' }, async c => {
    await c.findOne({ _id: 1 }, { comment });
    await c.insertOne({}, { comment: 'app.test.js:3' });
  });
  assert.deepEqual([findings, suspects.map(s => s.cause)], [[], ['duplicated-insert']]);
});

test('the finding disappears with the default key', async () => {
  const { findings, collections } = await run(undefined, async () => {
    const c = client.db('probe').collection('users');
    await c.insertOne({ email: 1 });
    assert.equal((await admin.command({ shardletReport: 1 })).findings[0].kind, 'duplicated-insert');
    await c.createIndex({ email: 1 }, { unique: true });
  }, { shardAll: true });
  assert.deepEqual([findings, collections.find(c => c.ns === 'probe.users').key], [[], null]);
});
