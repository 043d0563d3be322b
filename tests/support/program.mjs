// Runs the program `shardlet` in a scratch directory. BIN is the directory that contains the programs (default: build).
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { bin, root } from './environment.mjs';
import { newFolder } from './outcome.mjs';

export const program = path.join(bin, 'shardlet');
export const work = newFolder('work');
export const temporary = path.join(work, 'tmp'); // contains the directories of temporary clusters

fs.mkdirSync(temporary);
fs.symlinkSync(path.join(root, 'tests/node_modules'), path.join(work, 'node_modules'));
process.env.SHARDLET = program;
process.env.TMPDIR = temporary;
delete process.env.NODE_TEST_CONTEXT; // otherwise a nested `node --test` runs nothing

export function read(name) {
  return fs.readFileSync(path.join(work, name), 'utf8');
}

export function write(name, text) {
  fs.writeFileSync(path.join(work, name), text);
  return name;
}

/** Starts a program. `done` resolves with its exit code and output. */
export function start(file, words, options = {}) {
  const child = spawn(file, words, { cwd: work, stdio: ['ignore', 'pipe', 'pipe'], ...options, env: { ...process.env, ...options.env } });
  const output = { stdout: '', stderr: '' };
  for (const name of Object.keys(output)) child[name].setEncoding('utf8').on('data', text => { output[name] += text; });
  return { child, output, done: once(child, 'close').then(([code]) => ({ code, ...output })) };
}

export const shardlet = (words, env) => start(program, words, { env }).done;

/** Runs `shardlet`, checks its exit code, and returns its standard output. */
export async function expectExit(expected, words, env) {
  const { code, stdout, stderr } = await shardlet(words, env);
  assert.equal(code, expected, `shardlet ${words.join(' ')}\n${stdout}${stderr}`);
  return stdout;
}
