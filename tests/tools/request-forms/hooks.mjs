// Real drivers run with the hooks of `shardlet test`. A hook does not depend on the topology, so each language meets one target.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { read, start, work, write } from '../../support/program.mjs';
import { PATIENCE_MS } from '../../support/wait.mjs';
import { marked } from '../testing/errors/suite.mjs';

const HOOKS = `${root}/deploy/cli/test/hooks`;
const NODE = [process.execPath, '--no-opt'];
const python = ['/usr/bin/python3', 'python3'].find(name => spawnSync(name, ['-c', 'import importlib.util as u; assert u.find_spec("pymongo")']).status === 0);

write('calls.cjs', fs.readFileSync(new URL('calls.cjs', import.meta.url)));
write('test/calls.cjs', `const { ChangeStream, MongoClient } = require('mongodb'), calls = require('../calls.cjs');
  const client = new MongoClient(process.env.MONGODB_URI), db = client.db('shop'), c = db.collection('called');
  (async () => {
    for (const call of calls.methods({ client, db, c })) {
      const result = await call();
      await (result instanceof ChangeStream ? result.tryNext().then(() => result.tryNext()).then(() => result.close()) : result?.toArray?.());
    }
    for (const call of calls.others({ db })) await call().catch(() => {});
    const own = session => {
      session.startTransaction();
      return c.insertOne({}, { session }).then(() => session.commitTransaction());
    };
    for (const call of [...calls.transactions, own]) await client.withSession(session => call(session, () => c.findOne({}, { session })));
  })().finally(() => client.close());`);

// The cases share a client, and run in turn. On a busy machine, concurrent cases would delay a retry until the daemon no longer expects it.
write('test/escapes.mjs', `import { createRequire } from 'node:module';
  const require = createRequire(import.meta.url), { MongoClient } = require('mongodb');
  const client = await MongoClient.connect(process.env.MONGODB_URI, { maxPoolSize: 1 }), c = client.db('shop').collection('more');
  class SharedClient { db = name => client.db(name); connect() {} close() {} }
  const { names, run } = require('./cases.cjs')(require('../app.cjs'), SharedClient), more = require('../lib/more.cjs');
  let escaped;
  process.on('uncaughtException', () => escaped?.());
  for (const name of names) await run(name).catch(() => {});
  setTimeout(process.exit, ${PATIENCE_MS}).unref();
  for (const step of more.steps) await new Promise(resolve => { escaped = resolve; step(c, require('node:assert').ifError); });
  escaped = () => client.close();
  await more.migrate(c);`);

// These escapes involve a package, an assertion, a late throw or a top-level await.
fs.mkdirSync(`${work}/lib/node_modules/audit`);
write('lib/node_modules/audit/package.json', '{"name": "audit", "version": "3.2.1"}');
write('lib/node_modules/audit/index.js', `class Sink extends require('node:events') {
    log(c) { c.insertOne({}).catch(error => this.emit('error', error)); }
  }
  exports.open = () => new Sink();
  exports.touch = c => { c.updateOne({}, { $set: { a: 1 } }); };`);
write('lib/more.cjs', `const audit = require('audit'), { ifError } = require('node:assert');
  const sink = audit.open(); // event
  exports.steps = [
    c => sink.log(c),
    c => audit.touch(c), // rejection
    c => { c.findOne().catch(error => ifError(error)); }, // rejection
    (c, checkOfTest) => { c.findOne().catch(error => { checkOfTest(error); }); },
    c => c.findOne().catch(error => setTimeout(() => {
      throw error; // exception
    }, 600)),
  ];
  exports.migrate = c => c.createIndex({ a: 1 });`);

write('calls.py', `import pymongo
SET = {"$set": {"a": 1}}
def methods(c): return [
    lambda: c.insert_one({}),  # insert
    lambda: c.insert_many([{}, {}, {}]),  # insert
    lambda: c.find_one(),  # find
    lambda: c.find(batch_size=2),  # find getMore
    lambda: c.aggregate([], batchSize=2),  # aggregate getMore
    lambda: c.count_documents({}),  # aggregate
    lambda: c.distinct("a"),  # distinct
    lambda: c.update_many({}, SET),  # update
    lambda: c.find_one_and_update({}, SET),  # findAndModify
    lambda: c.bulk_write([pymongo.InsertOne({}), pymongo.DeleteOne({})]),  # insert delete
    lambda: c.create_index("a"),  # createIndexes
    lambda: c.watch().close(),  # aggregate
]
def transact(session, work):
    session.with_transaction(work)  # commitTransaction
`);
write('test_calls.py', `import os, pymongo, calls
client = pymongo.MongoClient(os.environ["MONGODB_URI"])
c = client.shop.called
for call in calls.methods(c):
    result = call()
    if hasattr(result, "alive"): list(result)
with client.start_session() as session:
    calls.transact(session, lambda session: c.find_one(session=session))
    with session.start_transaction(): c.insert_one({}, session=session)
`);

/** Runs a command with the hooks. The hooks for unhandled errors exist only if the daemons inject errors. */
function run({ folder, daemons, routed }, [program, ...words], injects) {
  fs.mkdirSync(`${folder}/python`, { recursive: true });
  for (const name of fs.readdirSync(HOOKS).filter(each => /\.(cjs|py)$/.test(each) && (injects || !each.includes('escapes')))) {
    fs.copyFileSync(`${HOOKS}/${name}`, `${folder}/${name.endsWith('.py') ? 'python/' : ''}${name}`);
  }
  const env = {
    NODE_OPTIONS: `--require "${folder}/preload.cjs"`, PYTHONPATH: `${folder}/python`, SHARDLET_SOURCES: work,
    SHARDLET_OUTAGE_RUN: undefined, // the daemons serve both modes, but the hooks must work as under --errors
    MONGODB_URI: `mongodb://127.0.0.1:${daemons[0].port}/?directConnection=${!routed}`,
  };
  return start(program, words, { env }).done;
}

const placeOf = position => `${position?.file}:${position?.line}`;

/** Returns "FILE:LINE WORD" for each word that the pattern captures. */
const wordsIn = (file, pattern) => read(file).split('\n').flatMap((text, i) => pattern.exec(text)?.[1].split(' ').map(word => `${file}:${i + 1} ${word}`) ?? []).sort();

const languageOf = target => target.routed
  ? { name: 'Node.js', extension: 'cjs', calls: [...NODE, 'test/calls.cjs'], escapes: [...NODE, 'test/escapes.mjs'] }
  : { name: 'Python', extension: 'py', calls: [python, 'test_calls.py'], escapes: [python, '-m', 'unittest', 'test_app'], skip: !python && 'PyMongo is not installed' };

/** Adds the test of source lines. The daemons must not inject errors yet. */
export function testLines(target, journal) {
  const { name, extension, calls, skip } = languageOf(target), file = `calls.${extension}`;
  test(`${name}: each call of the driver has its line, and chaos spares the test's own transaction`, { skip }, async () => {
    await target.configure({ chaos: ['conflicts'] });
    const { code, stderr } = await run(target, calls, false);
    assert.equal(code, 0, stderr);
    const seen = journal.read().filter(entry => entry.seen && entry.frames.length), { chaos, findings, suspects } = await target.report();
    assert.deepEqual(seen.map(entry => `${placeOf(entry.frames[0])} ${entry.command}`).sort(), wordsIn(file, /\S +(?:\/\/|#) (?!reported)(.*)/));
    assert.deepEqual([...findings, ...suspects].flatMap(item => item.sites.map(site => `${placeOf(site)} ${item.cause}`)).sort(), wordsIn(file, /reported as (.*)/));
    assert.deepEqual(chaos.sparedTransactions, { tests: 1 });
  });
}

/** Adds the test of unhandled errors. One run is enough for it, whereas `shardlet test --errors` would need several. */
export function testEscapes(target, journal) {
  const { name, extension, escapes, skip } = languageOf(target), files = [`app.${extension}`, ...target.routed ? ['lib/more.cjs'] : []];
  test(`${name}: each unhandled error has its line, unless a test has had it`, { skip }, async () => {
    journal.write([{ inject: true }]);
    const { stderr } = await run(target, escapes, true);
    const entries = journal.read(), failures = new Map(entries.filter(entry => entry.failed).map(entry => [entry.marker, entry]));
    assert.ok(failures.size, stderr);
    const isOfTest = file => file.startsWith('test'), isOwnedByTests = ({ owners = [] }) => owners.length > 0 && owners.every(isOfTest);
    const places = entries.filter(entry => entry.through && !entry.through.some(isOfTest) && !isOwnedByTests(entry)).map(entry => {
      const isNote = entry.uncaught || (entry.kind === 'event' && entry.site);
      return isNote ? `${placeOf(entry.site)} note` : `${placeOf(entry.creator ?? entry.site ?? failures.get(entry.escape).frames[0])} ${entry.kind}`;
    });
    assert.deepEqual([...new Set(places)].sort(), files.flatMap(file => [...marked(file), ...marked(file, 'note')]).sort());
    assert.deepEqual(new Set(entries.flatMap(entry => entry.received ?? [])), new Set(failures.keys()));
    if (!target.routed) return;
    assert.deepEqual(entries.filter(entry => entry.emitter === 'Sink').map(entry => entry.package), ['audit 3.2.1']);
    assert.deepEqual(entries.flatMap(entry => entry.script ?? []), ['test/escapes.mjs']);
  });
}
