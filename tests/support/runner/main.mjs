// Builds and runs one tier of the tests. tests/tests.mk starts it from the repository's root. See tests/README.md.
//
//   node tests/support/runner/main.mjs quick|slow|sanitized|release|soak [NAME...]
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { execute } from './execute.mjs';
import { prepareMemory } from './folders.mjs';
import { allJobs, builds } from './jobs.mjs';
import { HEADING, resultLine, summary } from './report.mjs';
import { soakJobs, soakRound } from './soak.mjs';
import { parseTiers, selectJobs, TURNS } from './tiers.mjs';

/** @typedef {import('./jobs.mjs').Job} Job */

// Most tests wait for much of their time, so more of them run at once than there are cores. `limit` is in seconds for each job.
// The last two tiers stay on disk, because they measure memory, and their races depend on the duration of a sync.
/** @type {Record<string, {command: string, build: Job['build'], jobsPerCore: number, limit: number, onDisk?: boolean}>} */
const TIERS = {
  quick: { command: 'make test', build: builds.ordinary, jobsPerCore: 3, limit: 900 },
  slow: { command: 'make test-slow', build: builds.ordinary, jobsPerCore: 3, limit: 1800 },
  sanitized: { command: 'make test-sanitized', build: builds.sanitized, jobsPerCore: 2, limit: 1800 },
  release: { command: 'make test-release', build: builds.ordinary, jobsPerCore: 2, limit: 1800, onDisk: true },
  soak: { command: 'make soak', build: builds.sanitized, jobsPerCore: 1, limit: 1800, onDisk: true },
};
const MOST_JOBS = 16; // all jobs share one disk and one range of ports

/** Returns the whole number in a variable of the environment. @param {string} name @param {number} otherwise @param {number} least */
function setting(name, otherwise, least) {
  const value = Number(process.env[name] || otherwise);
  if (!Number.isSafeInteger(value) || value < least) throw new Error(`${name} must be a whole number of at least ${least}.`);
  return value;
}

/** Builds everything before the first job starts, so that no compiler disturbs a test. @param {Job[]} jobs @param {number} cores */
function buildFor(jobs, cores) {
  for (const build of new Set(jobs.map(job => job.build))) {
    const targets = new Set(jobs.filter(job => job.build === build).flatMap(job => job.targets));
    const words = ['make', '--no-print-directory', '-s', `-j${cores}`, `BUILD=${build.folder}`, ...build.variables, ...targets];
    if (spawnSync('deploy/libraries/progress.sh', words, { stdio: 'inherit' }).status !== 0) throw new Error('The build failed, so no test ran.');
  }
}

/** Returns the jobs' environment. @param {string} tier @param {number} seed */
function environment(tier, seed) {
  // The settings of a user's own cluster, and those of make, must not reach a test.
  const own = /^(QUICK|LONG|TIMED|SOAK|EXCEPT|PORT|DATA|SHARDS|MEMBERS|BIND|FORCE_COLOR|MAKEFLAGS|MAKELEVEL)$/;
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !own.test(name))),
    PATH: `${path.dirname(process.execPath)}:${process.env.PATH}`,
    SHARDLET_SLOW_INVARIANTS: '1',
    SEED: String(seed),
    // With this variable, every start of Node.js parses all its certificates, which triples its cost. Only a release's tests download much.
    NODE_EXTRA_CA_CERTS: tier === 'release' ? process.env.NODE_EXTRA_CA_CERTS : undefined,
  };
}

/**
 * Returns the turn of the long and the timed tests. It follows the day of the last commit, so that a commit always runs
 * the same tests, and a repair runs those that have just failed.
 * @returns {number | 'all' | undefined}
 */
function chosenTurn() {
  const { TURN } = process.env;
  if (TURN === 'all') return TURN;
  if (TURN === 'none') return undefined;
  const day = Math.floor(Number(spawnSync('git', ['log', '-1', '--format=%ct'], { encoding: 'utf8' }).stdout) / 86400);
  const turn = TURN ? Number(TURN) - 1 : day % TURNS;
  if (!Number.isInteger(turn) || turn < 0 || turn >= TURNS) throw new Error(`TURN must be all, none, or a number from 1 to ${TURNS}.`);
  return turn;
}

/** Returns whether the tier has passed. @param {string} name @param {string[]} names */
async function runTier(name, names) {
  const tier = TIERS[name], soaks = name === 'soak' && !names.length, verbose = process.env.V === '1';
  if (!tier) throw new Error(`Usage: main.mjs ${Object.keys(TIERS).join('|')} [NAME...]`);
  const cores = setting('JOBS', os.availableParallelism(), 1), seed = setting('SEED', soaks ? randomInt(1e6, 1e9) : 1, 0);
  const minutes = soaks ? setting('MINUTES', 30, 0) : 0, all = allJobs(tier.build);
  const sections = parseTiers(fs.readFileSync('tests/tiers.txt', 'utf8'), all);
  const turn = name === 'slow' && !names.length ? chosenTurn() : undefined;
  const omitted = (process.env.EXCEPT?.split(',') ?? []).flatMap(section => selectJobs(all, sections, section, [])).map(job => job.file);
  const files = selectJobs(all, sections, name, names, { quickOnly: !names.length || process.env.QUICK === '1', turn })
    .filter(job => job.env?.LONG || !omitted.includes(job.file));
  const jobs = soaks ? soakRound(files, seed) : files;
  buildFor(jobs.filter(job => !job.absent), cores);

  /** @type {import('./execute.mjs').Result[]} */
  const results = [];
  const begun = performance.now(), env = environment(name, seed), workers = Math.min(Math.ceil(cores * tier.jobsPerCore), MOST_JOBS);
  const memory = tier.onDisk || process.env.TMPDIR ? undefined : prepareMemory(Math.min(workers, jobs.length));
  // A preparation that fails needs no report, because its job repeats the build.
  const preparations = new Map(jobs.map(job => [job, job.prepare && execute({ ...job, command: job.prepare }, env, 2 * tier.limit)]));
  /** @param {Iterable<Job>} queue an iterator that the workers share */
  const work = async queue => {
    for (const job of queue) {
      await preparations.get(job);
      const patience = job.env?.LONG ? undefined : '60000'; // see support/wait.mjs
      const result = await execute(job, { ...env, IDLE_PATIENCE_MS: patience }, tier.limit, job.alone ? undefined : memory);
      if (verbose) process.stdout.write(result.output);
      console.log(resultLine(result));
      results.push(result);
    }
  };
  if (!soaks && jobs.length > 1) console.log(`Running ${jobs.length} test files${typeof turn === 'number' ? `, with TURN=${turn + 1} of ${TURNS}` : ''} ...`);
  console.log(HEADING);
  const queue = soaks ? soakJobs(files, seed, minutes) : jobs.filter(job => !job.alone).values();
  await Promise.all(Array.from({ length: workers }, () => work(queue)));
  await work(jobs.filter(job => job.alone));
  const command = tier.command + (seed === 1 ? '' : ` SEED=${seed}`) + (process.env.CASE ? ` CASE='${process.env.CASE.replaceAll("'", "'\\''")}'` : '');
  const leftOut = name === 'quick' && !names.length ? { slow: selectJobs(all, sections, 'slow', [], { turn: 'all' }) } : {};
  console.log(summary(results, command, (performance.now() - begun) / 1000, { ...leftOut, verbose }));
  return results.some(result => result.status === 'ok') && results.every(result => result.status !== 'FAILED');
}

// The jobs have their own process groups, so the terminal's signals do not reach them. execute.mjs kills them on exit.
for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) process.on(signal, () => process.exit(128 + os.constants.signals[signal]));
// The descriptors of make's job server are closed in this process.
process.env.MAKEFLAGS = (process.env.MAKEFLAGS ?? '').replace(/ (-j\d*|--jobserver-\S+)/g, '');
try {
  process.exitCode = await runTier(process.argv[2], process.argv.slice(3)) ? 0 : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(2);
}
