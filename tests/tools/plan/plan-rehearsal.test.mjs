// `shardlet plan --try`.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';
import { expectExit, program, read, shardlet, start, temporary, work, write } from '../../support/program.mjs';
import { findLine, generate, logLine, writeCollection } from '../../support/datasets.mjs';
import { assertNear, expectFailure, fixture, plan } from './plan.mjs';

const orders = generate((i, random) => ({ user: `secret${Math.floor(2000 * random())}`, at: new Date(1e12 + 1000 * i), pad: 'x'.repeat(1000) }), 8000);
writeCollection(path.join(work, 'dump'), 'shop', 'orders', orders, [{ key: { at: -1 }, expireAfterSeconds: 1 }], { validator: { absent: 1 } });
// Three quarters of the queries name a user. The others would delete everything.
write('mongod.log', orders.slice(0, 200).map(({ user }, i) =>
  (i % 4 ? findLine('shop.orders', { user }) : logLine('shop.orders', { q: {}, limit: 0 }, { type: 'remove' }))).join(''));
const words = ['--dump=dump', '--queries=mongod.log', '--shards=2', '--chunkSize=1', '--try'];

test('a rehearsal does not start an open cluster if a root password is set', async () => {
  const { code, stderr } = await shardlet(['plan', ...words], { MONGO_INITDB_ROOT_USERNAME: 'ann', MONGO_INITDB_ROOT_PASSWORD: 'secret' });
  assert.match(stderr, /cannot require a login/);
  assert.equal(code, 2);
});

test('a large dump is sampled, and the chunk size is scaled', quickToo(), async () => {
  const { rehearsal } = await plan(...words, '--trySize=1', '--growth=4', '--shardKey=shop.orders={user: 1}', '--report=plan.html', '--report=plan.md');
  const [c] = rehearsal.collections;
  assertNear(c.documents, 1000, 100);
  assertNear(c.chunkBytes, 2 ** 20 / 8 / 4, 5000);
  assertNear(c.measured.largestDataShare, 0.53, 0.04);
  assertNear(c.measured.largestQueryShare, c.predicted.largestQueryShare, 0.1);
  assert.equal(c.measured.targetedShare, 0.75);
  assert.match(rehearsal.notes.join(), /random sample.*scaled from 1.0 MB/);
  for (const report of ['plan.html', 'plan.md']) assert.match(read(report), /Rehearsal on 2 shards.*Measured/s);
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('in a terminal, the cluster stays open with all documents and indexes until Ctrl-C', async t => {
  const line = `exec '${program}' plan ${words.join(' ')} '--shardKey=shop.orders={at: 1}'`;
  const { child, output, done } = start('script', ['-qec', line, '/dev/null'], { stdio: 'pipe' });
  t.after(() => child.kill());
  await until(() => output.stdout.includes('Press Ctrl-C') || child.exitCode !== null);
  assert.match(output.stdout, /Balancing shop.orders.*share of the inserts +100% +100%.*targeted queries +0% +0%.*Live view: http:/s);
  assert.doesNotMatch(output.stdout, /secret/);
  const client = await MongoClient.connect(/mongodb:\S+/.exec(output.stdout)[0]), collection = client.db('shop').collection('orders');
  try {
    assert.equal(await collection.countDocuments(), orders.length);
    assert.deepEqual((await collection.indexes()).map(index => index.key), [{ _id: 1 }, { at: -1 }, { at: 1 }]);
    await assert.rejects(collection.insertOne({}), { code: 121 });
  } finally {
    await client.close();
  }
  child.stdin.write('\x03');
  assert.equal((await done).code, 0);
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('a piped archive of MongoDB is rehearsed with queries that have no values', async () => {
  const line = 'cat "$1" | "$0" plan --json --try --shards=2 --dump - --queries "$2" "--shardKey=shop.orders={account: 1}"';
  const log = write('redacted.log', findLine('shop.orders', { account: '###' }) + findLine('shop.orders', { account: { $gt: '###' } }));
  const { rehearsal } = JSON.parse((await start('sh', ['-c', line, program, fixture('shop.archive.gz'), log]).done).stdout);
  assert.deepEqual(rehearsal.collections.map(c => [c.documents, c.measured.targetedShare]), [[200, 1]]);
  assert.match(rehearsal.notes.join(), /50% of the queries on shop.orders have no usable values.*omits 50%/);
  assert.doesNotMatch(rehearsal.notes.join(), /rejected/);
});

test('rejected documents and indexes are named without their values, and a jumbo chunk ends the balancing', async () => {
  const twice = { _id: 'secret', user: 'secret' };
  // The orders fill several batches of 2 MB. The first, a middle and the last batch each contain a duplicate.
  const documents = [twice, twice, ...orders.slice(0, 4000), twice, ...orders.slice(4000), orders.at(-1)];
  writeCollection(path.join(work, 'odd'), 'shop', 'orders', documents,
    [{ key: { pad: 1, user: 1 }, unique: true, name: 'once' }]);
  const { rehearsal } = await plan('--dump=odd', '--shards=2', '--chunkSize=1', '--try', '--shardKey=shop.orders={pad: "hashed"}');
  assert.match(rehearsal.notes.join(), /rejected the index once of shop.orders with DuplicateKey.*rejected 3 documents/);
  assert.equal(rehearsal.collections[0].documents, documents.length - 3);
  assert.doesNotMatch(rehearsal.notes.join(), /secret|no progress/);
  assert.equal(rehearsal.collections[0].jumboChunks, 1);
});

test('a signal ends the rehearsal and its cluster', async () => {
  const { child, done } = start(program, ['plan', ...words, '--growth=100', '--shardKey=shop.orders={user: 1}']);
  await until(() => fs.readdirSync(temporary).some(name => fs.existsSync(path.join(temporary, name, 'cluster.log'))));
  child.kill('SIGTERM');
  assert.equal((await done).code, 143);
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('a rehearsal needs a dump and a key', async () => {
  await expectFailure(2, ['--queries=mongod.log', '--try'], /--try needs --dump/);
  assert.match(await expectExit(0, ['plan', '--dump=dump', '--try']), /Nothing to rehearse.*add --shardKey or --growth/s);
});
