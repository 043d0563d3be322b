// The command that is printed after a failed run repeats it, although a package manager has supplied the test runner.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';
import { program, start, work } from '../../support/program.mjs';

const project = path.join(work, 'my app'), modules = path.join(project, 'node_modules');
const WORDS = 'test --shards 0 --members 1 --chaos -- runner';

function install(name, text) {
  fs.mkdirSync(path.dirname(path.join(project, name)), { recursive: true });
  fs.writeFileSync(path.join(project, name), text, { mode: 0o755 });
}

install('package.json', JSON.stringify({ scripts: { packaged: `shardlet ${WORDS}`, system: `"$SHARDLET" ${WORDS}` } }));
install('node_modules/shardlet/npm/shardlet.sh', fs.readFileSync(path.join(root, 'deploy/npm/shardlet.sh')));
install('node_modules/.bin/runner', `#!/usr/bin/env node
const client = new (require('mongodb').MongoClient)(process.env.MONGODB_URI);
client.db('shop').collection('orders').insertOne({}).then(() => process.exit(require('fs').existsSync('package.json') ? 7 : 8));`);
fs.mkdirSync(path.join(modules, 'shardlet/npm/dist/bin'), { recursive: true });
fs.symlinkSync(program, path.join(modules, 'shardlet/npm/dist/bin/shardlet'));
fs.symlinkSync('../shardlet/npm/shardlet.sh', path.join(modules, '.bin/shardlet'));

/** Runs a line in a shell, expects the runner's exit code, and returns the printed command. */
async function type(line, cwd) {
  const { code, stdout, stderr } = await start('bash', ['-c', line], { cwd, env: { npm_config_offline: 'true' } }).done;
  assert.equal(code, 7, `${line}\n${stdout}${stderr}`);
  return /^To repeat the run.*\n(.*)/m.exec(stdout + stderr)[1].trim();
}

test('npx repeats a script of the package, also from another folder', async () => {
  const command = await type('npm --prefix "my app" run packaged', work);
  assert.match(command, /^\(cd '\.\/my app' && npx shardlet test /);
  await type(command, work);
});

test('a program that the project has not installed gets the runner through PATH', async () => {
  const command = await type('npm run system', project);
  assert.match(command, /^PATH=/);
  await type(command, project);
});
