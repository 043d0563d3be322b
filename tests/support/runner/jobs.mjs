// Lists the test files, and the command that runs each of them. Paths are relative to the repository's root.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';

/**
 * @typedef {object} Job
 * @property {string} file the test's source
 * @property {string[]} command
 * @property {Build} build
 * @property {string[]} targets the targets of make that the job needs in its build
 * @property {string} [label] is printed instead of the file
 * @property {string} [repeat] a command that repeats the job, if T=FILE does not
 * @property {boolean} [only] the file is slow, and the job runs only its cases with quickToo()
 * @property {boolean} [alone] the job measures times or runs make, so no other job may run beside it
 * @property {string[]} [prepare] a long build that the job would otherwise begin with. It runs while the earlier jobs wait for their daemons.
 * @property {string} [absent] explains why the job cannot run
 * @property {Record<string, string>} [env]
 *
 * @typedef {{folder: string, variables: string[]}} Build
 */

const folder = process.env.BUILD ?? 'build';
/** @type {Record<'ordinary' | 'sanitized' | 'fuzz', Build>} */
export const builds = {
  ordinary: { folder, variables: [] },
  sanitized: { folder: `${folder}-san`, variables: ['SAN=1'] },
  fuzz: { folder: `${folder}-fuzz`, variables: ['FUZZ=1', 'CC=clang-22'] },
};

/** @param {string} directory @returns {string[]} */
function filesBelow(directory) {
  return fs.readdirSync(directory, { withFileTypes: true }).filter(entry => entry.name !== 'node_modules')
    .flatMap(entry => entry.isDirectory() ? filesBelow(`${directory}/${entry.name}`) : `${directory}/${entry.name}`);
}

/** Returns the job of a cmocka program. @param {Build} build @param {string} file @returns {Job} */
export function cmockaJob(build, file) {
  const program = build.folder + file.slice('tests'.length, -'.c'.length);
  return { file, build, command: [program], targets: file.startsWith('tests/unit/') ? [program] : ['all', program] };
}

const NODE = [process.execPath, `--require=${import.meta.dirname}/driver-cache.cjs`, `--require=${import.meta.dirname}/driver-hang.cjs`];
// Linux can share the processors between sessions first, and each job has its own, so `nice` alone may have no effect.
const IN_SPARE_TIME = ['sh', '-c', 'echo 19 >/proc/self/autogroup; exec nice -n 19 "$@"', 'sh'];

/** Returns the job of a script. @param {Build} build @param {string} file @param {string[]} words its arguments @returns {Job} */
export function scriptJob(build, file, ...words) {
  return { file, build, command: [...file.endsWith('.mjs') ? NODE : [], file, ...words], targets: ['all'] };
}

/** Returns every job. A job uses `build` unless it cannot run under the sanitizers. @param {Build} build @returns {Job[]} */
export function allJobs(build) {
  const { ordinary } = builds, files = filesBelow('tests').sort(), conformance = process.env.CONFORMANCE ?? '';
  /** @param {string} file @returns {Job} */
  const aloneJob = file => ({ ...scriptJob(ordinary, file), alone: true, env: { SHARDLET_SLOW_INVARIANTS: '0' } });
  const unpackaged = spawnSync('deploy/check-system.sh', ['--static']).status === 0 ? undefined : 'the static program needs Debian or Ubuntu';
  const hasCompose = spawnSync('docker', ['compose', 'ls'], { timeout: 30000 }).status === 0;
  const withoutDocker = hasCompose && fs.existsSync('.git') ? undefined : 'it needs a Git repository, a Docker engine and `docker compose`';
  const isDebian = !unpackaged && !/ubuntu/i.test(fs.readFileSync('/etc/os-release', 'utf8'));
  const withoutArm64 = isDebian && spawnSync('qemu-aarch64', ['--version']).status === 0 ? undefined : 'it needs Debian for the cross build, and qemu-user';
  const measuresMemory = 'tests/tools/plan/plan-memory.test.mjs';
  const timesFailovers = 'tests/acceptance/applications/driver-7/timed.test.mjs';
  // --outage ignores work that pauses for a second of a shortened run, as a service does beside other tests.
  const needsSteadyService = (/** @type {string} */ file) => /^tests\/tools\/outage\/(verdicts|variants)\./.test(file);
  return [
    ...files.filter(file => file.endsWith('.test.mjs')).map(file => ({
      ...scriptJob(file === measuresMemory ? ordinary : build, file),
      alone: file === timesFailovers || needsSteadyService(file),
      ...file === 'tests/tools/claims/pairs.test.mjs' && { targets: ['all', `${build.folder}/simulator/derive-claims`] },
    })),
    scriptJob(build, 'tests/acceptance/auth/run.mjs'),
    scriptJob(build, 'tests/acceptance/streams/under-faults.mjs'),
    scriptJob(build, 'tests/acceptance/applications/run.sh'),
    scriptJob(build, 'tests/release/docs/links.mjs'),
    scriptJob(build, 'tests/release/docs/references.mjs', 'check'),
    scriptJob(build, 'tests/release/docs/tutorials.mjs'),
    scriptJob(build, 'tests/oracle/features.mjs', 'check'),
    scriptJob(build, 'tests/oracle/run.mjs', 'replay'),
    ...['bulk-round-trips', 'secondary-metadata', 'sharding-transcript', 'versions'].map(name => scriptJob(build, `tests/acceptance/scenarios/${name}.mjs`)),
    scriptJob(ordinary, 'tests/circles.sh', ordinary.folder),
    { ...scriptJob(ordinary, 'tests/simulator/scale/simulation.sh'), targets: [`${ordinary.folder}/simulation/simulate`] },
    ...['check', 'more', 'repeats'].map(name => ({ ...scriptJob(ordinary, `tests/simulator/${name}.sh`), targets: [`${ordinary.folder}/simulator/simulate-cluster`] })),
    { ...scriptJob(ordinary, 'tests/tools/claims/simulated.mjs'), targets: ['simulate-cluster', 'derive-claims'].map(name => `${ordinary.folder}/simulator/${name}`) },
    { ...aloneJob('tests/tools/page/sets/seeds.mjs'), targets: [`${ordinary.folder}/simulator/simulate-cluster`] },
    {
      ...scriptJob(build, 'tests/acceptance/conformance.sh', conformance, build.folder),
      absent: conformance ? undefined : "CONFORMANCE does not name a directory with the drivers' conformance data",
    },
    ...files.filter(file => /\/test_\w+\.c$/.test(file)).map(file => cmockaJob(build, file)),
    ...['recorded/failure-matrix/run.mjs', 'acceptance/limits/greedy-clients.mjs', 'acceptance/scenarios/failover.mjs', 'steps/run.mjs']
      .map(name => aloneJob(`tests/${name}`)),
    { ...aloneJob('tests/release/docs/docker.mjs'), absent: withoutDocker, prepare: [process.execPath, 'tests/release/docs/docker.mjs', 'images'] },
    // Chromium abandons its downloads when a container changes the machine's network, so this job follows the build of the images.
    aloneJob('tests/tools/page/run.mjs'),
    { ...aloneJob('tests/release/kubernetes/run.mjs'), absent: process.env.KUBE_CONTEXT ? undefined : 'KUBE_CONTEXT does not name a Kubernetes cluster' },
    ...['debian.sh', 'npm.mjs', 'release.sh'].map(name => ({ ...aloneJob(`tests/release/packages/${name}`), targets: ['all', 'static-files'], absent: unpackaged })),
    { ...aloneJob('tests/release/packages/arm64.sh'), absent: withoutArm64, prepare: [...IN_SPARE_TIME, 'tests/release/packages/arm64.sh', 'build'] },
  ];
}
