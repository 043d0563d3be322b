// Runs the program `shardlet` in a scratch directory. BIN is the directory that contains the programs (default: build).
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

export const root = path.resolve(import.meta.dirname, '../../..');
export const program = path.resolve(root, process.env.BIN ?? 'build', 'shardlet');
export const work = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-command.'));
export const temporary = path.join(work, 'tmp'); // contains the directories of temporary clusters

fs.mkdirSync(temporary);
fs.symlinkSync(path.join(root, 'tests/node_modules'), path.join(work, 'node_modules'));
process.env.ASAN_OPTIONS = process.env.UBSAN_OPTIONS = `log_path=${work}/sanitizer`;
process.env.SHARDLET = program;
process.env.TMPDIR = temporary;
delete process.env.NODE_TEST_CONTEXT; // otherwise a nested `node --test` runs nothing

// An `after` hook would run before those of the test file, while a cluster may still be writing into the directory.
process.on('exit', () => fs.rmSync(work, { recursive: true, force: true }));

after(() => {
  const reports = fs.readdirSync(work).filter(name => name.startsWith('sanitizer')).map(read);
  if (reports.length) process.exitCode = 1;
  assert.deepEqual(reports, []);
});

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

export async function until(condition) {
  for (const end = Date.now() + 60000; Date.now() < end; await sleep(20)) {
    const result = await condition();
    if (result) return result;
  }
  throw new Error(`The condition never became true: ${condition}`);
}
