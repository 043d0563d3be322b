// A checkout on Windows or macOS must have the same files as one on Linux, because the image is built from it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { root } from '../../support/environment.mjs';

const skip = !fs.existsSync(`${root}/.git`) && 'it needs a Git repository';
const git = (words, input) => execFileSync('git', ['-c', 'core.autocrlf=true', ...words], { cwd: root, input, encoding: 'utf8', maxBuffer: Infinity });
const listFiles = (...options) => git(['ls-files', '-z', ...options]).split('\0').slice(0, -1);

test('core.autocrlf converts no file in a checkout', { skip }, () => {
  assert.doesNotMatch(git(['cat-file', '--filters', ':deploy/image/entrypoint.sh']), /\r/);
  assert.deepEqual(listFiles('--eol').filter(line => !/attr\/(-text|text=auto eol=lf)/.test(line)), []);
});

test('a commit keeps CRLF in a fixture, and removes it from a script', { skip }, () => {
  const hash = option => git(['hash-object', '--stdin', option], 'a\r\nb\r\n'), unchanged = hash('--no-filters');
  assert.equal(hash('--path=tests/tools/plan/fixtures/new.csv'), unchanged);
  assert.notEqual(hash('--path=deploy/image/new.sh'), unchanged);
});

test('Windows can create every file', { skip }, () => {
  const names = listFiles().map(name => name.toLowerCase()).sort();
  assert.deepEqual(listFiles('--stage').filter(line => line.startsWith('120000')), [], 'symbolic links');
  assert.deepEqual(names.filter((name, i) => name === names[i + 1]), [], 'names that differ only in case');
  assert.deepEqual(names.filter(name => /[<>:"\\|?*]|[. ](\/|$)|(^|\/)(aux|con|nul|prn|com\d|lpt\d)([./]|$)/.test(name)), [], 'reserved names');
});
