// The hooks that find source lines, the mistakes in transactions, and suites that start their own servers.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { read, shardlet, work, write } from '../../support/program.mjs';

/** Runs a shell command under `shardlet test`. Each finding is returned as "KIND FIELDS FILE:LINE". */
async function run(command, words = [], env = {}) {
  const result = await shardlet(['test', '--report', 'r.json', ...words, '--', 'sh', '-ec', command.replaceAll('node ', `${process.execPath} `)], env);
  const report = JSON.parse(read('r.json'));
  const findings = report.findings.map(f => [f.kind, Object.keys(f.shape).join(), ...f.sites.map(s => `${s.file}:${s.line}`)].join(' ')).sort();
  return { ...result, output: result.stdout + result.stderr, report, findings };
}

/** Returns "FILE:LINE" for the first line that contains the text. */
const lineOf = (file, text) => `${file}:${read(file).split('\n').findIndex(line => line.includes(text)) + 1}`;

write('store.cjs', `exports.awaited = async c => { await c.findOne({ awaited: 1 }); };
  exports.returned = c => c.updateOne({ returned: 1 }, { $set: { a: 1 } });
  exports.cursor = c => c.find({ cursor: 1 });
  exports.left = c => c.findOne({ left: 1 });
  exports.right = c => c.findOne({ right: 1 });
  exports.visit = (c, visitor) => c.find({ _id: 1 }).forEach(visitor);
  exports.ordered = c => c.find({ _id: { $in: [1, 2, 3, 4] } }).toArray();`);
write('typed.ts', `interface Unused {
    field: number;
  }
  export const typed = (c: any): unknown => c.findOne({ typed: 1 });`);
write('store.test.cjs', `const assert = require('node:assert'), fs = require('node:fs'), vm = require('node:vm');
  const { MongoClient } = require('mongodb'), store = require('./store.cjs');
  // Evaluates transformed code under the name of its source, as test runners do.
  function load(filename, code) {
    const exports = {};
    vm.compileFunction(code, ['exports'], { filename: require('node:path').resolve(filename) })(exports);
    return exports;
  }
  (async () => {
    const client = new MongoClient(process.env.MONGODB_URI, { maxPoolSize: 1, monitorCommands: true }), c = client.db('app').collection('c');
    client.on('commandStarted', ({ command }) => assert.equal(command.comment, undefined));
    await c.insertMany([1, 2, 3, 4].map(_id => ({ _id })));
    await c.findOne({ assertion: 1 });
    await store.awaited(c);
    await store.returned(c);
    await store.cursor(c).toArray();
    await Promise.all([store.left(c), store.right(c), store.left(c)]);
    await load('typed.ts', fs.readFileSync('typed.out', 'utf8')).typed(c);
    await load('unmapped.ts', 'exports.f = c => c.findOne({ unmapped: 1 });').f(c);
    await store.ordered(c);
    // A library's query inside the application's call must not get the line of that call.
    await new Promise(resolve => store.visit(c, () => { load('node_modules/library/index.js', 'exports.f = (c, done) => setImmediate(() => c.findOne({ library: 1 }).then(done));').f(c, resolve); }));
    await c.indexes();
    await client.close();
    process.exitCode = 3;
  })();`);
write('unmapped.ts', '// findOne is not called in this line\nexport const f = (c: any) => c.findOne({ unmapped: 1 });');

test('Node.js: each finding has the line of its call, and a failed command gets possible causes', async () => {
  execFileSync(process.execPath, [`${root}/tests/node_modules/typescript/bin/tsc`, '--noCheck', '--module', 'commonjs', '--inlineSourceMap', 'typed.ts'], { cwd: work });
  fs.renameSync(`${work}/typed.js`, `${work}/typed.out`);
  const { code, stdout, findings } = await run('node store.test.cjs');
  assert.deepEqual(findings, ['broadcast-read awaited store.cjs:1', 'broadcast-read cursor store.cjs:3', 'broadcast-read left store.cjs:4',
    'broadcast-read library', 'broadcast-read right store.cjs:5', 'broadcast-read typed typed.ts:4', 'broadcast-read unmapped', 'broadcast-write returned store.cjs:2']);
  assert.equal(code, 3);
  assert.match(stdout, /The command failed with exit code 3\.[^]*order[^]*store\.cjs:7[^]*_id_hashed: store\.test\.cjs:\d+,/);
});

test('tests without an application are reported, and --sites=false loads no hook', async () => {
  write('only.test.mjs', `import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), db = client.db('app');
    for (const name of ['c', 'settings']) await db.collection(name).findOne({ a: 1 });
    await client.close();`);
  const { findings, report } = await run('node only.test.mjs', ['--unsharded', '*.settings']);
  assert.deepEqual([findings, report.testsAreApplication], [['broadcast-read a only.test.mjs:3'], true]);
  assert.deepEqual((await run('test -z "$NODE_OPTIONS"; node only.test.mjs', ['--sites=false'], { NODE_OPTIONS: '' })).findings, ['broadcast-read a', 'broadcast-read a']);
});

test('the records survive a restart of the router', async () => {
  const { findings, output } = await run('node only.test.mjs; "$SHARDLET" restart mongos', ['--unsharded', '*.settings']);
  assert.deepEqual(findings, ['broadcast-read a only.test.mjs:3'], output);
});

const python = ['python3', '/usr/bin/python3'].find(name => spawnSync(name, ['-c', 'import pymongo']).status === 0);

test('Python: findings have their lines, and another sitecustomize still runs', { skip: !python && 'PyMongo is not installed' }, async () => {
  fs.mkdirSync(path.join(work, 'site'));
  write('site/sitecustomize.py', 'import os\nos.environ["CUSTOMIZED"] = "yes"\n');
  write('store.py', `def direct(c):
    return c.find_one({"direct": 1})
def lazy(c):
    return c.find({"lazy": 1})
def forgetful(c, session):
    c.update_one({"_id": 1}, {"$inc": {"n": 1}})
`);
  write('test_store.py', `import os, pymongo, store
assert os.environ["CUSTOMIZED"]
client = pymongo.MongoClient(os.environ["MONGODB_URI"])
c = client.app.c
c.insert_one({"_id": 1})
c.find_one({"assertion": 1})
store.direct(c)
list(store.lazy(c))
with client.start_session() as session:
    session.with_transaction(lambda s: store.forgetful(c, s))
`);
  const { code, output, findings } = await run(`${python} test_store.py`, [], { PYTHONPATH: path.join(work, 'site') });
  assert.equal(code, 0, output);
  assert.deepEqual(findings, ['broadcast-read direct store.py:2', 'broadcast-read lazy store.py:4', 'outside-transaction _id store.py:6']);
});

test('Python: parallel processes keep their own lines, and the hook keeps out of reused descriptors', { skip: !python && 'PyMongo is not installed' }, async () => {
  write('parallel.py', `import multiprocessing, os, pymongo
def left(c): c.find_one({"left": 1})
def right(c): c.find_one({"right": 1})
def work(query, barrier):
    with pymongo.MongoClient(os.environ["MONGODB_URI"]) as client:
        for i in range(50):
            barrier.wait()
            query(client.app.c)
if __name__ == "__main__":
    barrier = multiprocessing.Barrier(2)
    processes = [multiprocessing.Process(target=work, args=(query, barrier)) for query in (left, right)]
    for p in processes: p.start()
    for p in processes: p.join()
    work(left, multiprocessing.Barrier(1))
    assert not [fd for fd in os.listdir("/proc/self/fd") if os.path.realpath("/proc/self/fd/" + fd).endswith(".sites")]
`);
  const { code, output, report } = await run(`${python} parallel.py`);
  assert.equal(code, 0, output);
  assert.deepEqual(report.findings.map(f => f.sites), [[{ file: 'parallel.py', line: 2, count: 100 }], [{ file: 'parallel.py', line: 3, count: 50 }]]);
});

const asynchronous = python && spawnSync(python, ['-c', 'from pymongo import AsyncMongoClient']).status === 0;

test('Python: coroutines, installed packages and transactions have lines, even if PYTHONPATH is replaced', { skip: !asynchronous && 'needs PyMongo 4.9' }, async () => {
  fs.mkdirSync(path.join(work, 'site-packages'));
  write('site-packages/installed.py', 'async def load(c): await c.find_one({"installed": 1})\n');
  write('coroutines.py', `import asyncio
def returned(c): return c.find_one({"returned": 1})
async def gathered(c): await asyncio.gather(c.count_documents({"gathered": 1}))
async def careless(c, session):
    await session.start_transaction()
    await c.insert_one({}, session=session)
    await session.commit_transaction()
def command(db): return db.command("count", "c", query={"command": 1})
def bulk(client, model): return client.bulk_write([model({"bulk": 1}, namespace="app.c")])
`);
  write('test_coroutines.py', `import asyncio, coroutines, installed, os, pymongo
async def main(client):
    await installed.load(client.app.c)
    await client.app.c.find_one({"assertion": 1})
    await coroutines.returned(client.app.c)
    await coroutines.gathered(client.app.c)
    await coroutines.command(client.app)
    await coroutines.bulk(client, pymongo.DeleteMany)
    await coroutines.careless(client.app.c, client.start_session())
asyncio.run(main(pymongo.AsyncMongoClient(os.environ["MONGODB_URI"])))
`);
  const { findings } = await run(`PYTHONPATH=site-packages${path.isAbsolute(python) ? ':$SHARDLET_PYTHONPATH' : ''} ${python} test_coroutines.py`, ['--chaos=retries', '--members', '1']);
  assert.deepEqual(findings, ['broadcast-read command coroutines.py:8', 'broadcast-read gathered coroutines.py:3', 'broadcast-read installed test_coroutines.py:3',
    'broadcast-read returned coroutines.py:2', 'broadcast-write bulk coroutines.py:9', 'not-retried  coroutines.py:5']);
});

test('a run keeps the files of the user in its data directory', async () => {
  fs.mkdirSync(path.join(work, 'own/test-run'), { recursive: true });
  write('own/test-run/results.txt', 'kept');
  await run('true', ['--data', 'own', '--shards', '1']);
  assert.equal(read('own/test-run/results.txt'), 'kept');
});

test('the hooks of an outer run stay inactive', async () => {
  write('where.cjs', `const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI), c = client.db('app').collection('c');
    c.insertOne({}).then(() => c.findOneAndDelete({ $where: 'true' })).catch(() => {}).then(() => client.close());`);
  const outer = 'cp -r "$SHARDLET_CLUSTER/shardlet-test-run" outer; export NODE_OPTIONS="$NODE_OPTIONS --require=./outer/preload.cjs" PYTHONPATH="$PYTHONPATH:outer/python"';
  const { code, output, findings } = await run(`${outer}; ${python ? `${python} -c 'import pymongo'` : ':'}; node where.cjs`, []);
  assert.deepEqual(findings, ['broadcast-write $where where.cjs:2', 'rejected $where where.cjs:2']);
  assert.equal(code, 0, output);
  assert.doesNotMatch(output, /sitecustomize/);
});

for (const routers of ['1', '2']) test(`mistakes in transactions are told from correct code, with --routers ${routers}`, async () => {
  fs.copyFileSync(path.join(root, 'tests/tools/testing/transactions-application.mjs'), path.join(work, 'bank.mjs'));
  const { code, output, findings } = await run('node bank.mjs', ['--chaos=retries', '--members', '1', '--routers', routers, '--unsharded', 'bank.*']);
  assert.equal(code, 0, output);
  const marked = (kind, fields, mark) => `${kind} ${fields} ${lineOf('bank.mjs', `// ${mark}`)}`;
  assert.deepEqual(findings, [marked('outside-transaction', '', 'forgotten'), marked('parallel-in-transaction', 'second', 'parallel'),
    marked('retry-differs', 'alone', 'lost alone'), marked('retry-differs', 'first', 'lost next'), marked('retry-differs', 'same', 'lost')]);
});

test('the timer that a driver leaves behind after a retry does not keep the process alive', () => {
  // This package has the files and the fault of version 7.0.0 of the driver.
  const lib = 'leaky/node_modules/mongodb/lib';
  fs.mkdirSync(path.join(work, lib, 'sdam'), { recursive: true });
  write(`${lib}/../package.json`, '{"name": "mongodb"}');
  write(`${lib}/timeout.js`, `exports.Timeout = { expires(ms) {
    const id = setTimeout(() => console.log('the timer fired'), ms);
    return { clear: () => clearTimeout(id) };
  } };`);
  write(`${lib}/sdam/topology.js`, `const { Timeout } = require('../timeout.js');
    exports.Topology = class { async selectServer() { Timeout.expires(1000); return 'selected'; } };`);
  write('leaky/main.cjs', `new (require('mongodb/lib/sdam/topology.js').Topology)().selectServer({}, {}).then(console.log);`);
  const hook = path.join(root, 'deploy/cli/test/hooks/preload.cjs');
  const { stdout } = spawnSync(process.execPath, ['--require', hook, path.join(work, 'leaky/main.cjs')], { encoding: 'utf8' });
  assert.equal(stdout, 'selected\n');
});

test('each server that a suite starts is a separate cluster, and all are in the report', async () => {
  // Starts and stops its servers as mongodb-memory-server does.
  write('own.mjs', `import assert from 'node:assert';
    import { spawn } from 'node:child_process';
    import { once } from 'node:events';
    import fs from 'node:fs';
    import { MongoClient } from 'mongodb';
    async function use(port, set) {
      const host = '127.0.0.1:' + port, options = ['--port', port, '--dbpath', fs.mkdtempSync('data'), '--noauth'];
      const child = spawn(process.env.MONGOMS_SYSTEM_BINARY, set ? [...options, '--replSet', set] : options, { stdio: ['ignore', 'pipe', 'inherit'] });
      assert.match(String(await once(child.stdout, 'data')), /waiting for connections/i);
      const direct = new MongoClient('mongodb://' + host, { directConnection: true });
      if (set) await direct.db('admin').command({ replSetInitiate: { _id: set, members: [{ _id: 0, host }] } });
      const client = new MongoClient('mongodb://' + host + (set ? '/?replicaSet=' + set : '')), c = client.db('app').collection('c');
      await client.withSession(session => session.withTransaction(() => c.insertOne({ _id: 1 }, { session })));
      await c.findOne({ a: 1 }); // in both
      if (set) await direct.db('admin').command({ shutdown: 1, force: true });
      await Promise.all([client.close(), direct.close()]);
      child.kill('SIGINT');
      assert.deepEqual(await once(child, 'exit'), [0, null]);
    }
    await Promise.all([use(${await reservePorts()}), use(${await reservePorts()}, 'testset')]);`);
  const { code, output, report, findings } = await run('node own.mjs', ['--shardKey', 'app.c={k: 1}']);
  assert.equal(code, 0, output);
  assert.deepEqual(findings, [`broadcast-read a ${lineOf('own.mjs', 'in both')}`]);
  assert.deepEqual([report.servers, report.findings[0].count, report.collections[0].key], [2, 2, { k: 1 }]);
});

const retries = ['--chaos=retries', '--members', '1'];

/** Writes a stand-in for one file of a package. */
function writePackage(name, file, code) {
  fs.mkdirSync(path.join(work, 'own/node_modules', name, 'lib'), { recursive: true });
  write(`own/node_modules/${name}/package.json`, JSON.stringify({ name }));
  write(`own/node_modules/${name}/lib/${file}`, code);
}

test('Node.js: the next case of a parametrized test is not a retry', async () => {
  writePackage('mocha', 'runnable.js', 'module.exports = class { run(body) { return body(); } };');
  write('pay.cjs', `module.exports = (client, name) => client.withSession(async session => {
      session.startTransaction();
      await client.db('app').collection('c').updateOne({ _id: 1, [name]: null }, { $inc: { n: 1 } }, { session });
      await session.commitTransaction();
    }).catch(() => {});`);
  write('pay.test.cjs', `const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI);
    const pay = require('./pay.cjs'), Runnable = require('./own/node_modules/mocha/lib/runnable.js');
    (async () => {
      await client.db('app').collection('c').insertOne({ _id: 1 });
      await new Runnable().run(async () => { for (const attempt of [1, 2]) await pay(client, 'retried'); });
      for (const parameter of [1, 2]) await new Runnable().run(() => pay(client, 'mocha'));
      for (const parameter of [1, 2]) {
        globalThis.__vitest_worker__ = { current: { type: 'test' } };
        await pay(client, 'vitest');
      }
      await client.close();
    })();`);
  assert.deepEqual((await run('node pay.test.cjs', retries)).findings, ['not-retried _id,mocha pay.cjs:2', 'not-retried _id,vitest pay.cjs:2']);

  write('cases.test.cjs', `const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI, { localThresholdMS: 10000 });
    const pay = require('./pay.cjs'), { after, before, describe, test } = require('node:test');
    before(() => client.db('app').collection('c').insertOne({ _id: 1 }));
    after(() => client.close());
    for (const name of 'aabbccdd') test('once', () => pay(client, name));
    test('retried', async () => { for (const attempt of [1, 2]) await pay(client, 'retried'); });
    describe('a test that begins between two attempts', { concurrency: 2 }, () => {
      let first, begin;
      const begun = new Promise(resolve => { begin = resolve; });
      test('retried', async () => { for (const attempt of [1, 2]) { await (first = pay(client, 'concurrent')); await begun; } });
      test('waits', () => first);
      test('begins', () => begin());
    });`);
  for (const routers of ['1', '3']) {
    const { code, output, findings } = await run('unset NODE_TEST_CONTEXT; node --test cases.test.cjs', [...retries, '--routers', routers]);
    assert.deepEqual([code, findings], [0, [...'abcd'].map(name => `not-retried _id,${name} pay.cjs:2`)], output);
  }
});

test('Python: the next case of a parametrized test is not a retry', { skip: !python && 'PyMongo is not installed' }, async () => {
  write('pay.py', `def pay(client, name):
    with client.start_session() as s, s.start_transaction():
        client.app.c.update_one({"_id": 1, name: None}, {"$inc": {"n": 1}}, session=s)
`);
  write('test_pay.py', `import contextlib, os, pay, pymongo
with pymongo.MongoClient(os.environ["MONGODB_URI"]) as client:
    client.app.c.insert_one({"_id": 1})
    for test, name in ("a", "retried"), ("a", "retried"), ("b[1]", "once"), ("b[2]", "once"):
        os.environ["PYTEST_CURRENT_TEST"] = test
        with contextlib.suppress(pymongo.errors.OperationFailure):
            pay.pay(client, name)
`);
  assert.deepEqual((await run(`${python} test_pay.py`, retries)).findings, ['not-retried _id,once pay.py:2']);

  write('test_cases.py', `import contextlib, os, pay, pymongo, unittest
class Cases(unittest.TestCase):
    def attempt(self, name="generated"):
        with contextlib.suppress(pymongo.errors.OperationFailure):
            pay.pay(client, name)
    test_1 = test_2 = attempt
    def test_subtests(self):
        for names in ["subtest"], ["subtest"], ["retried", "retried"]:
            with self.subTest():
                for name in names: self.attempt(name)
with pymongo.MongoClient(os.environ["MONGODB_URI"]) as client:
    client.app.c.insert_one({"_id": 1})
    unittest.main()
`);
  assert.deepEqual((await run(`${python} test_cases.py`, retries)).findings, ['not-retried _id,generated pay.py:2', 'not-retried _id,subtest pay.py:2']);
});

test('an index that Mongoose creates later has the line of its model', async () => {
  writePackage('mongoose', 'model.js', `module.exports = class {
    static init() { this.onOpen = c => this.ensureIndexes({ _automatic: true, c }); }
    static ensureIndexes({ c }) { return c.createIndex({ email: 1 }, { unique: true }); }
  };`);
  write('model.cjs', `const Model = require('./own/node_modules/mongoose/lib/model.js');
    Model.init();
    const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI);
    client.db('app').createCollection('c').then(Model.onOpen).then(() => client.close());`);
  assert.deepEqual((await run('node model.cjs')).findings, ['unique-index-conflict email model.cjs:2']);
});

test('a restricted Node.js process still runs', async () => {
  const permission = process.allowedNodeEnvironmentFlags.has('--permission') ? '--permission' : '--experimental-permission';
  write('restricted.cjs', `const { spawn } = require('node:child_process'), env = { ...process.env, NODE_OPTIONS: '' };
    for (const program of ['node', process.execPath])
      spawn(program, ['${permission}', '-e', '0'], { env, stdio: 'inherit' }).on('exit', code => { process.exitCode ||= code; });
    const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI);
    Object.freeze(Error);
    client.startSession().startTransaction();
    client.db('app').collection('c').findOne().then(() => client.close());`);
  const { code, output } = await run('node restricted.cjs', [], { PATH: `${path.dirname(process.execPath)}:${process.env.PATH}` });
  assert.equal(code, 0, output);
});

test('a module loader gives lines, and error.stack uses its source maps only on request', async () => {
  const map = btoa(JSON.stringify({ version: 3, sources: ['loaded.ts'], names: [], mappings: 'AACA' }));
  const source = `export const query = c => c.findOne({ loaded: 1 }), stack = () => new Error().stack;\n//# source${''}MappingURL=data:application/json;base64,${map}`;
  write('loaded.ts', `// types\n${source.split('\n')[0]}`);
  write('loader.mjs', `export const load = (url, context, next) =>
    url.endsWith('.ts') ? { format: 'module', shortCircuit: true, source: ${JSON.stringify(source)} } : next(url, context);`);
  write('loaded.test.mjs', `import assert from 'node:assert'; import { register } from 'node:module'; import { MongoClient } from 'mongodb';
    register('./loader.mjs', import.meta.url);
    const { query, stack } = await import('./loaded.ts'), client = new MongoClient(process.env.MONGODB_URI);
    assert.match(stack(), /loaded.ts:1:/);
    await query(client.db('app').collection('c')).finally(() => client.close());
    if (!process.sourceMapsEnabled) process.setSourceMapsEnabled(true);
    assert.match(stack(), /loaded.ts:2:/);`);
  const { code, output, findings } = await run('node loaded.test.mjs');
  assert.deepEqual([code, findings], [0, ['broadcast-read loaded loaded.ts:2']], output);
});

test('Python: a wrapped method is still a coroutine function', { skip: !asynchronous && 'needs PyMongo 4.9' }, async () => {
  write('inspected.py', `import asyncio, copy, inspect, os, pymongo, unittest.mock
c = pymongo.AsyncMongoClient(os.environ["MONGODB_URI"]).app.c
for method in c.find_one, type(c).find_one, copy.deepcopy(type(c).find_one), c.database.client.start_session().start_transaction:
    assert inspect.iscoroutinefunction(method), method
assert list(inspect.signature(c.insert_one).parameters)[0] == "document"
for fake in unittest.mock.create_autospec(type(c), instance=True), unittest.mock.Mock(spec=type(c)):
    asyncio.run(fake.insert_one({}))
    fake.insert_one.assert_awaited_once_with({})
with unittest.mock.patch.object(type(c), "insert_one", autospec=True, return_value=7):
    assert asyncio.run(c.insert_one({})) == 7
asyncio.run(c.insert_one({}))
`);
  const { code, output } = await run(`${python} inspected.py`);
  assert.equal(code, 0, output);
});

test('Python: an accepted decorator does not hide a new transaction', { skip: !python && 'PyMongo is not installed' }, async () => {
  write('decorated.py', `def atomic(body):
    def run(client):
        with client.start_session() as s, s.start_transaction(): body(client.app.c, s)
    return run
@atomic
def buy(c, s): c.insert_one({}, session=s)
@atomic
def sell(c, s): c.insert_one({}, session=s)
`);
  const call = name => `${python} -c 'import decorated, os, pymongo; decorated.${name}(pymongo.MongoClient(os.environ["MONGODB_URI"]))'`;
  assert.equal((await run(call('buy'), [...retries, '--saveBaseline', 'b.json'])).code, 0);
  const { report } = await run(call('sell'), [...retries, '--baseline', 'b.json']);
  assert.deepEqual(report.findings.map(f => [f.kind, f.inBaseline]), [['not-retried', false]]);
});
