// Chaos spares a transaction that a test file starts without a retry callback, and no other.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { reservePorts } from '../../support/ports.mjs';
import { read, shardlet, work, write } from '../../support/program.mjs';

async function run(options, ...command) {
  const { code, stdout, stderr } = await shardlet(['test', '--report', 'r.json', '--seed', '1', ...options, '--', ...command]);
  assert.equal(code, 0, stdout + stderr);
  return JSON.parse(read('r.json'));
}
const plain = ['--shards=0', '--members=1', '--chaos=retries'];
const aborted = ({ chaos }) => chaos.events.map(e => `${e.action} ${e.ns}`);

fs.mkdirSync(path.join(work, 'own/node_modules/unit-of-work'), { recursive: true });
write('own/node_modules/unit-of-work/index.js', 'exports.begin = session => session.startTransaction();');
write('notes.cjs', `exports.save = (c, session) => c.insertOne({}, { session });
  exports.begin = session => session.startTransaction();`);
const testFile = body => write('notes.test.cjs', `const { MongoClient } = require('mongodb'), notes = require('./notes.cjs');
  async function transact(client, name, begin = session => session.startTransaction()) {
    const session = client.startSession();
    begin(session);
    for (let i = 0; i < 3; i++) await notes.save(client.db('shop').collection(name), session);
    await session.commitTransaction().finally(() => session.endSession());
  }
  const client = new MongoClient(process.env.MONGODB_URI), db = client.db('shop');
  (async () => { ${body} })().finally(() => client.close());`);

test("Node.js: chaos still aborts a test's callback, and the transactions of the application and of a library", async () => {
  const report = await run(plain, process.execPath, testFile(`
    await transact(client, 'test');
    await client.withSession(s => s.withTransaction(session => notes.save(db.collection('callback'), session)));
    await transact(client, 'application', notes.begin).catch(() => {});
    await transact(client, 'library', require('./own/node_modules/unit-of-work').begin).catch(() => {});`));
  assert.deepEqual(aborted(report), ['retry shop.callback', 'retry shop.application', 'retry shop.library']);
  assert.deepEqual([report.chaos.sparedTransactions, report.spared], [{ tests: 1 }, []]);
});

test("no scheduled fault and no survey reaches a test's transaction", async () => {
  const file = testFile(`await db.createCollection('test');
    for (let i = 0; i < 15; i++) { await db.collection('test').findOne({ _id: i }); await transact(client, 'test'); }`);
  const chaos = ['--members=1', '--chaos=migrations,stale-routers,aimed'];
  const report = await run([...chaos, '--saveBaseline=b.json'], process.execPath, file);
  assert.deepEqual(JSON.parse(read('b.json')).findings.filter(f => f.kind === 'not-retried'), []);
  assert.deepEqual(report.chaos.sparedTransactions, { tests: 15 });
  assert.ok(report.chaos.events.length > 0);
  assert.deepEqual(report.chaos.events.filter(e => e.method !== 'find'), []);
});

test('the report adds the reasons and the spared transactions of a server that the suite starts', async () => {
  const file = testFile(`
    const server = require('node:child_process').spawn(process.env.MONGOMS_SYSTEM_BINARY,
      ['--port', '${await reservePorts(1)}', '--dbpath', require('node:fs').mkdtempSync('own')], { stdio: 'ignore' });
    const own = new MongoClient('mongodb://127.0.0.1:' + server.spawnargs[2]);
    await transact(own, 'test');
    await own.db('shop').collection('test').insertOne({});
    await transact(client, 'test');
    await own.close();
    server.kill('SIGINT');`);
  const { servers, chaos } = await run(['--members=1', '--chaos=aimed'], process.execPath, file);
  const spared = 'chaos spared all eligible operations';
  assert.deepEqual([servers, chaos.sparedTransactions], [1, { tests: 2 }]);
  assert.deepEqual(chaos.missed, { retries: spared, conflicts: spared, streams: 'the run read no change stream' });
});

const python = ['python3', '/usr/bin/python3'].find(name => spawnSync(name, ['-c', 'import pymongo']).status === 0);

test('Python: chaos spares only the transaction of the test itself', { skip: !python && 'PyMongo is not installed' }, async () => {
  fs.mkdirSync(path.join(work, 'site-packages'));
  write('site-packages/unit_of_work.py', 'def begin(session): return session.start_transaction()\n');
  write('notes.py', 'def save(c, session): c.insert_one({}, session=session)\ndef begin(session): return session.start_transaction()\n');
  write('test_notes.py', `import contextlib, notes, os, pymongo, sys
sys.path.append("site-packages")
import unit_of_work
with pymongo.MongoClient(os.environ["MONGODB_URI"]) as client, client.start_session() as s:
    with s.start_transaction(): notes.save(client.shop.test, s)
    s.with_transaction(lambda s: notes.save(client.shop.callback, s))
    for name, begin in ("application", notes.begin), ("library", unit_of_work.begin):
        with contextlib.suppress(pymongo.errors.OperationFailure), begin(s): notes.save(client.shop[name], s)
`);
  const report = await run(plain, python, 'test_notes.py');
  assert.deepEqual(aborted(report), ['retry shop.callback', 'retry shop.application', 'retry shop.library']);
  assert.deepEqual(report.chaos.sparedTransactions, { tests: 1 });
});
