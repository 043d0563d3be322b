// A Compose project with names and ports of its own, in a clone that imitates a checkout on Windows.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { root } from '../../../support/environment.mjs';
import { openPage } from '../../../support/live-view.mjs';
import { reservePorts } from '../../../support/ports.mjs';
import { untilNoError } from '../../../support/wait.mjs';

export const DAEMONS = 11;
export const cluster = `test${process.pid}`, port = await reservePorts(4);
export const clone = fs.mkdtempSync(path.join(os.tmpdir(), 'clone-')), deploy = `${clone}/deploy`;
const label = `label=com.docker.compose.project=${cluster}`;

// The environment would override the file .env, and could select the user's own cluster.
for (const name of Object.keys(process.env)) if (/^(COMPOSE_.*|CLUSTER|PORT2?|LAB_PORT|FAULTS|FAILOVER_MILLIS|REALISTIC|ROLLBACKS|MEMBER_OPTIONS|SHARDLET_NOSCRIPTING|MONGO.*_INITDB_.*)$/.test(name)) delete process.env[name];

/** Writes the file .env with a byte order mark and CRLF, as an editor on Windows may. */
export function writeSettings(more = {}) {
  const settings = { PORT: port, PORT2: port + 1, LAB_PORT: port + 2, CLUSTER: cluster, COMPOSE_PROJECT_NAME: cluster, ...more };
  fs.writeFileSync(`${deploy}/.env`, `\ufeff${Object.entries(settings).map(([name, value]) => `${name}=${value}\r\n`).join('')}`);
}

/** Fills the clone, and returns its commit. That is COMMIT, or else it includes the uncommitted changes of tracked files. */
export function checkOut() {
  const git = (cwd, ...words) => execFileSync('git', words, { cwd, encoding: 'utf8' }).trim();
  git(root, 'clone', '--quiet', '--shared', '--no-checkout', '-c', 'core.autocrlf=true', '-c', 'core.symlinks=false', '.', clone);
  // `stash create` fails if files differ from the index only in their times, and `status` updates the index.
  const commit = process.env.COMMIT ?? (git(root, 'status', '--porcelain', '--untracked-files=no') ? git(root, 'stash', 'create') : git(root, 'rev-parse', 'HEAD'));
  git(clone, 'checkout', '--quiet', commit);
  for (const name of git(clone, 'ls-files', '-z').split('\0').filter(Boolean)) fs.chmodSync(path.join(clone, name), 0o644);
  const certificates = 'deploy/image/extra-ca.pem';
  if (fs.existsSync(`${root}/${certificates}`)) fs.copyFileSync(`${root}/${certificates}`, `${clone}/${certificates}`);
  writeSettings();
  return commit;
}

/** Runs a command line. Returns its standard output, or all its output if `fails` is set. Throws if the exit code does not agree with `fails`. */
export async function run(command, { cwd = deploy, fails = false } = {}) {
  const [error, stdout, stderr] = await new Promise(resolve => {
    execFile('bash', ['-c', `exec </dev/null; ${command}`], { cwd, maxBuffer: Infinity }, (...results) => resolve(results));
  });
  assert.equal(Boolean(error), fails, `${command} ${error ? 'failed' : 'succeeded'}:\n${stdout}${stderr}`);
  return fails ? stdout + stderr : stdout;
}

export const shardlet = (words, options) => run(`docker compose run --rm shardlet ${words}`, options);

/** Returns the daemons of `shardlet status`, which exits with 1 if the cluster is not healthy. */
export const daemons = async () => JSON.parse(await shardlet('status --json || true')).members;

export const primaryOf = async set => (await daemons()).find(member => member.set === set && member.state === 'primary').name;

export const untilDaemon = (name, condition) => untilNoError(async () => condition((await daemons()).find(d => d.name === name)), `${name}: ${condition}`);

export const untilHealthy = () => untilNoError(async () => {
  const { members } = JSON.parse(await shardlet('status --json'));
  return members.filter(d => ['primary', 'secondary', 'router'].includes(d.state) && !d.cutFrom?.length).length === DAEMONS;
}, 'all daemons are healthy');

/** Runs a demonstration of the live view, and returns the event that reports its end. */
export async function demonstrate(name) {
  let close;
  try {
    const page = await openPage({ after: action => { close = action; } }, port);
    return await page.demo(name);
  } finally {
    close?.();
  }
}

/** Returns the ids of the project's containers, volumes and networks. */
export function resources() {
  const list = (...words) => execFileSync('docker', [...words, '--quiet', '--filter', label], { encoding: 'utf8' }).split('\n').filter(Boolean);
  return { containers: list('ps', '--all'), volumes: list('volume', 'ls'), networks: list('network', 'ls') };
}

export function removeCluster() {
  const { containers, volumes, networks } = resources();
  if (containers.length) {
    // A recreated router inherits an anonymous volume, which has no label and which `docker rm --volumes` keeps.
    const { stdout } = spawnSync('docker', ['inspect', '--format', '{{range .Mounts}}{{.Name}} {{end}}', ...containers], { encoding: 'utf8' });
    volumes.push(...stdout.match(/\S+/g) ?? []);
    spawnSync('docker', ['rm', '--force', ...containers]);
  }
  if (volumes.length) spawnSync('docker', ['volume', 'rm', ...new Set(volumes)]);
  if (networks.length) spawnSync('docker', ['network', 'rm', ...networks]);
}

process.on('exit', () => {
  removeCluster();
  fs.rmSync(clone, { recursive: true, force: true });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
