// The verdicts of `shardlet test --errors` are the same under every test runner. This file installs the runners.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { read, write } from '../../../../support/program.mjs';
import { marked, search } from '../suite.mjs';

const folder = fileURLToPath(new URL('.', import.meta.url)), modules = `${folder}node_modules`;
const changed = name => fs.statSync(folder + name, { throwIfNoEntry: false })?.mtimeMs ?? 0;
if (changed('node_modules/.package-lock.json') < changed('package-lock.json'))
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'], { cwd: folder });

// The same application as an ES module in TypeScript. The type moves all lines, so only a source map can find them.
write('app.ts', read('app.cjs').replace(/^const (.*) = require\((.*)\);/gm, (_, names, from) => `import ${names} from ${from.replace("careless'", "careless/index.js'")};`)
  .replace('const settled', 'interface Unused {\n  field: number;\n}\nconst settled').replace(/^exports\.(\w+) =/gm, 'export const $1 ='));
write('package.json', '{"type": "module"}');
write('lib/node_modules/careless/package.json', '{"name": "careless", "type": "commonjs"}');

// Two files let the runners use parallel workers. An unhandled error ends a test at once, so the next one waits for it.
const register = half => `const { names, run } = cases(app, MongoClient);
  let running;
  for (const name of names.filter((_, i) => i % 2 === ${half}))
    it(name, () => (running = Promise.allSettled([running]).then(() => run(name))));`;
for (const half of [0, 1]) {
  const required = `const cases = require('./cases.cjs'), app = require('../app.cjs'), { MongoClient } = require('mongodb');`;
  const imported = `import cases from './cases.cjs'; import * as app from '../app.ts'; import { MongoClient } from 'mongodb';`;
  write(`test/${half}.global.cjs`, required + register(half));
  write(`test/${half}.vitest.ts`, imported + register(half));
  write(`test/${half}.node.ts`, `import { it } from 'node:test'; ${imported}${register(half)}`);
}
write('vitest.config.mjs', `export default { cacheDir: 'cache', test: { include: ['test/*.vitest.ts'], globals: true, testTimeout: 60000 } };`);
write('jest.config.json', JSON.stringify({ testMatch: ['**/*.global.cjs'], testTimeout: 60000, cacheDirectory: 'cache' }));

const vitest = pool => ['app.ts', `${modules}/vitest/vitest.mjs`, 'run', `--pool=${pool}`, '--maxWorkers=2', '--configLoader=native'];
const runners = {
  'Jest': ['app.cjs', `${modules}/jest/bin/jest.js`, '--maxWorkers=2'],
  'Vitest with threads': vitest('threads'),
  'Vitest with forks': vitest('forks'),
  'Mocha': ['app.cjs', `${modules}/mocha/bin/mocha.js`, '--timeout=60000', 'test/*.global.cjs'],
  'node:test with tsx': ['app.ts', '--import', `${modules}/tsx/dist/loader.mjs`, '--test', 'test/0.node.ts', 'test/1.node.ts'],
};
for (const [name, [file, ...words]] of Object.entries(runners))
  test(name, async () => assert.deepEqual((await search(1, [], [process.execPath, ...words])).findings, marked(file)));

const assertions = ['e => chai.expect(e).to.be.null', 'e => chai.assert.ifError(e)', 'chai.assert.isNull', 'e => should.not.exist(e)',
  'e => should(e).be.null()', 'should.ifError', 'e => expect(e).toBeNull()', 'async e => { await 0; expect(e).toBe(null); }',
  'e => assert.equal(e, null)', 'e => assert(!e)', 'assert.ifError', '(e, n) => should(n).equal(0)'];
const deliveries = ['.then(n => { done(null, n); }).catch(error => { done(error); })', '.catch(error => setImmediate(() => done(error)))'];
write('careful.cjs', `module.exports = [${assertions.flatMap(() => deliveries.map(text => `(c, done) => { c.countDocuments()${text}; }`)).join(',\n')}];`);
// Jest cannot require the later versions of Chai, which are ES modules.
write('test/assertions.cjs', `const assert = require('node:assert'), chai = require('${modules}/' + (globalThis.it ? 'chai-4' : 'chai')), should = require('${modules}/should/as-function');
  const expect = globalThis.expect ?? require('${modules}/expect').expect, callbacks = [${assertions}];
  const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI, { maxPoolSize: 1, minHeartbeatFrequencyMS: 10 });
  async function run() {
    for (const [i, count] of require('../careful.cjs').entries()) {
      count(client.db('shop').collection('c'), callbacks[Math.floor(i / ${deliveries.length})]);
      for (let k = 0; k < 8; k++) await client.db('admin').command({ ping: 1 });
    }
    await client.close();
  }
  let running;
  if (globalThis.it) for (let i = 0; i < 50; i++) it('waits', () => (running ??= run()));
  else run(process.on('uncaughtException', () => {}));`);
for (const [name, words] of [['Node.js', ['test/assertions.cjs']], ['Jest', [`${modules}/jest/bin/jest.js`, '--testMatch=**/assertions.cjs']]]) {
  test(`no assertion library causes a finding or a note under ${name}`, async () => {
    const { errors } = (await search(0, [], [process.execPath, ...words])).report;
    assert.deepEqual([errors.tried, errors.notes], [assertions.length * deliveries.length, []]);
  });
}

test('the search reaches the tests behind a long set-up that precedes each of them', async () => {
  const steps = Array.from({ length: 40 }, (_, i) => `await c.${i % 2 ? 'deleteMany' : 'createIndex'}({ field${i}: 1 });`);
  write('shop.cjs', `exports.show = async c => { await c.deleteMany({ a: 1 });
      c.updateMany({}, { $set: { a: 1 } }); };
    exports.start = async c => { ${steps.join('\n')} };`);
  write('test/shop.cjs', `const app = require('../shop.cjs');
    const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI, { maxPoolSize: 1, minHeartbeatFrequencyMS: 10 }), c = client.db('shop').collection('c');
    beforeEach(async () => { await app.start(c); });
    for (const name of 'ab') it(name, async () => { await app.show(c); for (let i = 0; i < 8; i++) await c.findOne(); });`);
  const { findings, report } = await search(1, [], [process.execPath, `${modules}/mocha/bin/mocha.js`, '--exit', '--timeout=60000', 'test/shop.cjs']);
  assert.deepEqual(findings, ['shop.cjs:2 rejection']);
  assert.match(report.errors.incomplete, /of 42 operations were not tried/);
});

const python = ['python3', '/usr/bin/python3'].find(name => spawnSync(name, ['-c', 'import pymongo, pytest']).status === 0);

test('pytest', { skip: !python && 'PyMongo or pytest is not installed' }, async () => {
  assert.deepEqual((await search(1, [], [python, '-m', 'pytest', 'test_app.py'])).findings, marked('app.py'));
});

test('an assertion of pytest in a callback causes no finding', { skip: !python && 'PyMongo or pytest is not installed' }, async () => {
  for (const callback of ['check', 'pytest.fail']) {
    write('test_callback.py', ['import os, pymongo, pytest, app', 'def check(error): assert error is None',
      `def test_it(): app.start_careful_threads(pymongo.MongoClient(os.environ["MONGODB_URI"]).shop.c, ${callback})`].join('\n'));
    assert.equal((await search(0, [], [python, '-m', 'pytest', 'test_callback.py'])).report.errors.tried, 2);
  }
});
