// Runs one job in its own process group and temporary directory.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { keepFolder, makeFolder } from './folders.mjs';

/**
 * @typedef {import('./jobs.mjs').Job} Job
 * @typedef {object} Result
 * @property {Job} job
 * @property {'ok' | 'FAILED' | 'skipped'} status
 * @property {number} elapsed seconds
 * @property {number} processor seconds, of the job and of the processes for which it has waited
 * @property {string[]} skipped the cases that did not run, or the reason why the whole job did not
 * @property {number} longCases the number of cases that were left to the long tier
 * @property {string} output
 * @property {string} folder has the output and the logs of a failed job
 */

// Node.js does not report a child's processor time, so a shell does.
const TIMED = '"$@" 3>&-; status=$?; LC_ALL=C times >&3; exit $status';

/** The directory of each running job, by its process group. @type {Map<number, string>} */
const groups = new Map();
process.on('exit', () => {
  const folders = [...groups.values()];
  for (const pid of groups.keys()) killGroup(pid);
  if (folders.length) console.error(`\nThe logs of the interrupted tests are in ${folders.map(keepFolder).join(' ')}`);
});

/** @param {number} pid */
function killGroup(pid) {
  groups.delete(pid);
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // All its processes have exited.
  }
}

/** Returns a regular expression that matches each of the names. @param {string[]} names */
const anyOf = names => names.map(name => name.replace(/[^\w ]/g, '\\$&')).join('|');

/** Returns the options that select the cases of a file that uses node:test. @param {string[]} omitted @param {string[]} only @param {string} pattern */
function nodeTestOptions(omitted, only, pattern) {
  const options = ['--test-reporter=spec'], names = anyOf(omitted);
  if (pattern || only.length) return [...options, `--test-name-pattern=${pattern || `^(${anyOf(only)})$`}`];
  // Node.js 20 has no --test-skip-pattern. It also runs a case if the pattern matches the root of all cases.
  return names ? [...options, `--test-name-pattern=^(?!(|<root>|${names})$)`] : options;
}

/** Returns the skipped cases in the output of a script, of cmocka or of node:test. @param {string} output */
function skippedCases(output) {
  const names = [...output.matchAll(/^(?:SKIPPED: |\[ {2}SKIPPED \] (?=\w+$)| *﹣ )(.*)/gm)].map(match => match[1]);
  return [...new Set(names)].filter(name => !name.includes('name does not match pattern'));
}

/** Returns whether a skipped case has the option longOnly() of support/environment.mjs. @param {string} name */
const isLong = name => name.endsWith('# a long case');

/**
 * Runs a job, and kills the processes that it leaves behind. Keeps the job's directory on disk if the job fails, and
 * removes it otherwise. If `settings` has CASE, the job runs the matching cases of all tiers.
 * @param {Job} job @param {NodeJS.ProcessEnv} settings the environment @param {number} limit seconds
 * @param {string} [memory] the result of prepareMemory() @returns {Promise<Result>}
 */
export async function execute(job, settings, limit, memory) {
  const usesNodeTest = job.file.endsWith('.test.mjs'), hasCases = usesNodeTest || job.file.endsWith('.c');
  const absent = settings.CASE && !hasCases ? 'CASE does not apply to this script' : job.absent;
  if (absent) return { job, status: 'skipped', elapsed: 0, processor: 0, skipped: [absent], longCases: 0, output: '', folder: '' };
  const folder = makeFolder(memory), log = path.join(folder, 'output.txt'), begun = performance.now();
  const pattern = settings.CASE ?? '', [program, ...words] = job.command;
  const { omitted: long = [], deferred = [], only = [] } = pattern ? {} : job, omitted = [...long, ...deferred];
  const fd = fs.openSync(log, 'a');
  const child = spawn('bash', ['-c', TIMED, job.file, program, ...usesNodeTest ? nodeTestOptions(omitted, only, pattern) : [], ...words], {
    env: { ...settings, BIN: job.build.folder, TMPDIR: folder, OMIT_CASES: omitted.join('\n'), ...job.env },
    stdio: ['ignore', fd, fd, 'pipe'],
    detached: true,
  });
  const pid = Number(child.pid), timer = setTimeout(() => {
    killGroup(pid);
    fs.writeSync(fd, `\nERROR: The test did not finish within ${limit} seconds.\n`);
  }, limit * 1000);
  groups.set(pid, folder);
  let times = '';
  child.stdio[3]?.on('data', text => { times += text; });
  const [code] = await once(child, 'close');
  clearTimeout(timer);
  killGroup(pid);
  fs.closeSync(fd);

  const printed = fs.readFileSync(log, 'utf8'), skipped = skippedCases(printed), missing = only.filter(name => !printed.includes(`✔ ${name} (`));
  if (code === 0) for (const name of missing) fs.appendFileSync(log, `ERROR: tests/tiers.txt names a case that has not run: ${name}\n`);
  const output = fs.readFileSync(log, 'utf8');
  const ranNothing = hasCases && !/^\[ {7}OK \]|^ℹ pass [1-9]/m.test(output);
  // A file that has neither run nor skipped a case has exited early.
  const failed = code !== 0 || missing.length > 0 || (ranNothing && !pattern && !skipped.length);
  if (ranNothing && pattern && !failed && !skipped.length) skipped.push(`no case matches '${pattern}'`);
  if (!failed) await fs.promises.rm(folder, { recursive: true, force: true, maxRetries: 10 });
  const kept = failed ? keepFolder(folder) : folder;
  return {
    job,
    skipped: pattern ? skipped : skipped.filter(name => !isLong(name)),
    longCases: pattern ? 0 : long.length + skipped.filter(isLong).length,
    folder: kept,
    output: output.replaceAll(folder, kept),
    status: failed ? 'FAILED' : ranNothing ? 'skipped' : 'ok',
    elapsed: (performance.now() - begun) / 1000,
    processor: [...times.matchAll(/(\d+)m([\d.]+)s/g)].reduce((sum, match) => sum + Number(match[1]) * 60 + Number(match[2]), 0),
  };
}
