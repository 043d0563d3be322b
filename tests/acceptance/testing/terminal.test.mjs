// The terminal's report: each problem appears once, and the likeliest cause of a failure comes first.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { read, shardlet, work, write } from '../../support/program.mjs';

fs.mkdirSync(path.join(work, 'src'));
const PLAIN = ['--shards', 0], ONE = ['--members', 1];

/** Runs a test file whose body has `client`, `db` and the functions of the application as `app`. */
async function run(words, application, body, env = {}) {
  write('src/app.cjs', application);
  write('app.test.cjs', `const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI), db = client.db('shop');
    const app = require('./src/app.cjs');
    (async () => { try { ${body} } finally { await client.close(); } })();`);
  const { code, stdout, stderr } = await shardlet(['test', ...words, '--', process.execPath, 'app.test.cjs'], env);
  return { code, stdout, stderr, text: stdout + stderr };
}

const causesOf = text => [...text.matchAll(/^ {2}- (.*?):/gm)].map(match => match[1]);

test('the findings of the default key are one piece of advice, unless they fail the run', async () => {
  const application = `exports.find = (db, field, n) => db.collection('orders').findOne({ customerId: n, [field]: 1 });
    exports.other = (db, n) => db.collection('orders').findOne({ customerId: n });
    exports.index = (db, name) => db.collection(name).createIndex({ name: 1 }, { unique: true });`;
  const body = `await db.collection('orders').insertOne({ customerId: 1 });
    for (let n = 0; n < 12; n++) { await app.find(db, 'f' + n, n); await app.other(db, n); }
    for (const name of ['mails', 'prints']) await app.index(db, name);`;
  const files = ['r.xml', 'r.md', 'r.html', 'r.sarif'], words = [...ONE, '--report=r.json', ...files.map(file => `--report=${file}`)];
  const { code, text } = await run(words, application, body, { GITHUB_ACTIONS: 'true' });
  assert.equal(code, 0, text);
  assert.match(text, /Shard keys\n {2}shop\.orders +\{customerId: 1\} would target.*\n {2}shop\.mails, shop\.prints: Leave each unsharded[^]*\nNo findings\.\n/);
  assert.doesNotMatch(text, /^::|Fix first|best candidate|Not counted/m);
  assert.ok(JSON.parse(read('r.json')).findings.length > 12);
  assert.deepEqual(JSON.parse(read('r.sarif')).runs[0].results, []);
  for (const file of files.slice(0, -1)) assert.doesNotMatch(read(file), /broadcast-read|unique-index-conflict/, file);

  const failing = await run([...ONE, '--failOn', 'unique-index-conflict'], application, body);
  assert.match(failing.text, /1\. A unique index.*src\/app\.cjs:3.*also in 1 other collection\n[^]*1 finding\. Failed: --failOn matches 1 finding\./);
  assert.equal(failing.code, 1);
});

test('a merged finding shows the caller of its own line', async () => {
  write('src/callers.cjs', `const app = require('./app.cjs');
    exports.first = async db => { await app.first(db); };
    exports.second = async (db, field) => { await app.second(db, field); };`);
  const application = `exports.first = async db => { await db.collection('c').findOne({ a: 1 }); };
    exports.second = async (db, field) => { await db.collection('c').findOne({ a: 1, [field]: { $gt: 0 } }); };`;
  const { text } = await run([...ONE, '--shardKey', 'shop.c={k: 1}', '--report=r.sarif'], application, `const callers = require('./src/callers.cjs');
    for (let n = 0; n < 2; n++) await callers.first(db);
    for (const field of 'xyz') await callers.second(db, field);`);
  assert.match(text, /src\/app\.cjs:1 \(\+1\) .*\n +called from src\/callers\.cjs:2\n/);
  const messages = JSON.parse(read('r.sarif')).runs[0].results.map(r => [r.locations[0].physicalLocation.region.startLine, /callers\.cjs/.test(r.message.text)]);
  assert.deepEqual(messages, [[1, true], [2, false]]);
});

test('a failed run has at most 20 lines, and starts with its likeliest cause', async () => {
  const application = `exports.list = db => db.collection('c').find({}).toArray();
    exports.pay = (client, c) => client.withSession(session => session.withTransaction(async () => { await c.insertOne({}, { session }); }));
    exports.page = (db, n) => db.collection('pages' + 'abcdefgh'[n]).find({ ['f' + n]: 1 }).skip(1).toArray();
    exports.rename = db => db.collection('c').updateMany({ a: 1 }, { $set: { b: 1 } }, { upsert: true });`;
  const { text } = await run([...ONE, '--routers', 2, '--chaos=aimed', '--seed', 1, '--report=r.md'], application, `
    await db.collection('c').insertMany([{}, {}, {}, {}]);
    await app.pay(client, db.collection('c'));
    await app.list(db);
    for (let n = 0; n < 8; n++) await app.page(db, n);
    await app.rename(db).catch(() => { process.exitCode = 1; });`);
  assert.deepEqual(causesOf(text), ['An operation fails when sharded', 'The order of unsorted or tied results was varied', 'A transaction was aborted'], text);
  assert.ok(text.trimEnd().split('\n').length <= 20, text);
  assert.equal(text.match(/src\/app\.cjs:4/g).length, 1, text);
  assert.match(read('r.md'), /A reply was lost/);
});

test('a failure without a known cause blames no absorbed fault', async () => {
  const { text } = await run([...PLAIN, ...ONE, '--chaos'], '', "await db.collection('c').insertOne({}); process.exitCode = 4;");
  assert.match(text.replace(/\s+/g, ' '), /exit code 4\. No fault is known to have reached it\..*: lost-replies\./);
  assert.deepEqual(causesOf(text), []);
});

test('a rejected index is the cause, although no other operation has run', async () => {
  const { text } = await run([...ONE, '--shardKey', 'shop.c={k: 1}'], "exports.open = db => db.collection('c').createIndex({ a: 1 }, { unique: true });",
    'await app.open(db).catch(() => { process.exitCode = 1; });');
  assert.deepEqual(causesOf(text), ['A unique index conflicts with the key'], text);
  assert.doesNotMatch(text, /no operation reached/);
});
