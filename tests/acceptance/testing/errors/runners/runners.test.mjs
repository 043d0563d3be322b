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

const python = ['python3', '/usr/bin/python3'].find(name => spawnSync(name, ['-c', 'import pymongo, pytest']).status === 0);

test('pytest', { skip: !python && 'PyMongo or pytest is not installed' }, async () => {
  assert.deepEqual((await search(1, [], [python, '-m', 'pytest', 'test_app.py'])).findings, marked('app.py'));
});
