// The runner must never report a failed, hanging or empty test as passed.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { PATIENCE_MS, patienceMs } from '../wait.mjs';
import { execute } from './execute.mjs';
import { makeFolder, prepareMemory } from './folders.mjs';
import { builds, scriptJob } from './jobs.mjs';
import { leftOutLines, summary } from './report.mjs';
import { parseTiers, selectJobs } from './tiers.mjs';

const work = process.env.TMPDIR = fs.mkdtempSync(path.join(os.tmpdir(), 'runner.')), env = { PATH: process.env.PATH };
after(() => fs.rmSync(work, { recursive: true }));

const shellJob = (script, file = 'a.sh') => ({ ...scriptJob(builds.ordinary, file), command: ['bash', '-c', script] });

function nodeJob(source, omitted) {
  const file = path.join(work, 'a.test.mjs');
  fs.writeFileSync(file, `import { test } from 'node:test';\n${source}`);
  return { ...scriptJob(builds.ordinary, file), omitted };
}

test('only a failed job keeps its directory', async () => {
  const passed = await execute(shellJob('touch "$TMPDIR/log"'), env, 600);
  const failed = await execute(shellJob('touch "$TMPDIR/log"; echo the reason; exit 3'), env, 600);
  assert.equal(fs.existsSync(passed.folder), false);
  assert.deepEqual(fs.readdirSync(failed.folder).sort(), ['log', 'output.txt']);
  assert.match(summary([passed, failed], 'make test', 1), /the reason.*make test T=a.sh.*1 passed, 1 failed, 0 skipped$/s);
});

test('no directory stays in memory', async () => {
  const memory = fs.mkdtempSync(path.join(work, 'memory.'));
  assert.equal((await execute(shellJob(`[[ $TMPDIR == '${memory}'/* ]]`), env, 600, memory)).status, 'ok');
  const failed = await execute(shellJob('mkfifo "$TMPDIR/pipe"; echo -n "$TMPDIR/pipe"; exit 3'), env, 600, memory);
  assert.deepEqual(fs.readdirSync(memory), []);
  assert.equal(path.dirname(failed.output), failed.folder);
  assert.ok(fs.statSync(failed.output).isFIFO());

  const running = makeFolder(memory), abandoned = makeFolder(memory), foreign = fs.mkdtempSync(path.join(memory, 'other.'));
  for (const folder of [abandoned, foreign]) fs.utimesSync(folder, 0, 0);
  prepareMemory(1, memory);
  assert.deepEqual([running, abandoned, foreign].map(fs.existsSync), [true, false, true]);
});

test('the jobs use the disk if the memory is missing or too small', () => {
  assert.equal(prepareMemory(1, path.join(work, 'missing')), undefined);
  assert.equal(prepareMemory(1e6, work), undefined);
});

test('a job fails if it hangs, is killed or runs no case', async () => {
  const hung = await execute(shellJob('sleep 600'), env, 0.1);
  assert.match(hung.output, /did not finish/);
  for (const result of [hung, await execute(shellJob('kill -9 $$'), env, 600), await execute(shellJob('true', 'test_a.c'), env, 600)])
    assert.equal(result.status, 'FAILED');
});

test('a long case is omitted, and a skipped case is listed', async () => {
  const source = "test('a', () => {}); test('b ($x)', () => { throw 1; }); test('c', { skip: 'no root' }, () => {});";
  const quick = await execute(nodeJob(source, ['b ($x)']), env, 600);
  assert.equal(quick.status, 'ok');
  assert.match(quick.skipped.join('\n'), /^c .*no root$/);
  assert.equal((await execute(nodeJob(source, []), env, 600)).status, 'FAILED');
  assert.equal((await execute(nodeJob(source, []), { ...env, CASE: 'none' }, 600)).status, 'skipped');
});

test('the summary counts the long cases of tiers.txt and of longOnly()', async () => {
  const source = `import { longOnly } from '${new URL('../environment.mjs', import.meta.url)}';
    test('a', longOnly(false), () => {}); test('b', longOnly(), () => { throw 1; }); test('c', () => {});`;
  assert.match(summary([await execute(nodeJob(source, ['c']), env, 600)], 'make test', 1), /Left out: long cases.* a \(2\)\./);
  assert.equal((await execute(nodeJob(source, []), { ...env, LONG: '1' }, 600)).status, 'FAILED');
});

test('only the quick cases of a slow file run, and each of them must exist', async () => {
  const job = nodeJob("test('a ($x)', () => {}); test('a ($x) too', () => { throw 1; });");
  assert.equal((await execute({ ...job, only: ['a ($x)'] }, env, 600)).status, 'ok');
  assert.match(summary([await execute({ ...job, only: ['a ($x)', 'b'] }, env, 600)], 'make test', 1), /has not run: b.*1 failed/s);
});

test('a wait gives up early on an idle machine, and after an earlier timeout', () => {
  assert.ok(patienceMs(0, true) < patienceMs(0, false) && patienceMs(0, true) < patienceMs(3, true));
  assert.equal(patienceMs(0, false), Number(process.env.IDLE_PATIENCE_MS || PATIENCE_MS));
  assert.equal(patienceMs(50, false), PATIENCE_MS);
});

test('the tiers select and order the files', () => {
  const files = ['t/x/test_a.c', 't/x/b.test.mjs', 't/y/c.sh'], [a, b, c] = files, jobs = files.map(file => shellJob('', file));
  const sections = parseTiers(`[long]\nt/y/\n${b}: one: two\n[sanitized]\n${a}\n[first]\n${b}`, jobs);
  const select = (tier, ...names) => selectJobs(jobs, sections, tier, names).flatMap(job => [job.file, ...job.omitted ?? []]);
  assert.deepEqual(select('quick'), [b, 'one: two', a]);
  assert.deepEqual(select('sanitized'), [a]);
  assert.deepEqual(select('long'), [b, a, c]);
  assert.deepEqual(select('long', 'a', 'y'), [a, c]);
  assert.throws(() => select('quick', 'c'), /make test-long T=c/);
  assert.throws(() => select('quick', 'd'), /No test file/);
  assert.throws(() => parseTiers('[long]\nt/z/', jobs), /not a test/);
});

test('the slow tier has exactly the files that the quick tier leaves to CI', () => {
  const files = ['t/x/a.sh', 't/y/b.sh', 't/y/c.sh', 't/y/d.sh'], [a, b, c, d] = files, jobs = files.map(file => shellJob('', file));
  const sections = parseTiers(`[slow]\nt/y/\n[long]\n${d}\n[sanitized]\n${b}`, jobs);
  const select = (tier, ...names) => selectJobs(jobs, sections, tier, names).map(job => job.file);
  assert.deepEqual(['quick', 'slow', 'sanitized', 'long'].map(tier => select(tier)), [[a], [b, c], [b], files]);
  assert.deepEqual(select('quick', 'b'), [b]);
  assert.match(summary([], 'make test', 1, leftOutLines(selectJobs(jobs, sections, 'slow', []), 1)), /slower cases in 2 files.* y \(2\)\.\n.* 1 long files/);
  const parts = parseTiers(`[slow]\nt/y/\n${a}: two\n[quick]\n${b}\n${c}: one`, jobs);
  const cases = (tier, ...names) => selectJobs(jobs, parts, tier, names).flatMap(job => [job.file, ...job.only ?? job.deferred ?? []]);
  assert.deepEqual([cases('quick'), cases('slow'), cases('quick', 'c')], [[a, 'two', b, c, 'one'], [a, c, d], [c]]);
  assert.throws(() => parseTiers(`[first]\n${b}: one`, jobs), /only files/);
});
