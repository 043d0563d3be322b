// Installs version 7 of the Node.js driver, which many applications still use, and runs a copy of the tests with it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { bin, root } from '../../../support/environment.mjs';
import { start, work } from '../../../support/program.mjs';

const folder = import.meta.dirname, modules = `${folder}/node_modules`;
const changed = name => fs.statSync(`${folder}/${name}`, { throwIfNoEntry: false })?.mtimeMs ?? 0;
if (changed('node_modules/.package-lock.json') < changed('package-lock.json'))
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-bin-links', '--no-audit', '--no-fund', '--loglevel=error'], { cwd: folder });

// Node.js looks for packages above a file's real path, so the tests must be copied.
const tree = `${work}/tree`;
fs.cpSync(`${root}/tests`, `${tree}/tests`, { recursive: true, filter: file => !['node_modules', '.cache'].includes(path.basename(file)) });
fs.symlinkSync(modules, `${tree}/tests/node_modules`);
fs.symlinkSync(`${root}/deploy`, `${tree}/deploy`);

export async function run(file) {
  const env = { BIN: bin, TMPDIR: path.dirname(work) };
  const { code, stdout, stderr } = await start(process.execPath, [`tests/${file}`], { cwd: tree, env }).done;
  assert.equal(code, 0, stdout + stderr);
}
