// The harness waits until a member serves. It fails a test whose daemon dies, however the daemon was started, so those cases run a
// small test in another process.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { launchCluster } from './cluster.mjs';
import { root } from './environment.mjs';
import { newFolder } from './outcome.mjs';
import { reservePorts } from './ports.mjs';
import { hello, newCluster, startSet } from './replica-set.mjs';
import { PATIENCE_MS, until, within } from './wait.mjs';
import { administer } from './wire.mjs';

const PROLOGUE = `
  import { test } from 'node:test';
  import { bin } from './support/environment.mjs';
  import { isRunning, killProcess, newFolder } from './support/outcome.mjs';
  import { until } from './support/wait.mjs';
  const signal = (pid, name) => process.kill(pid, name) && until(() => !isRunning(pid));
  const launch = async options => (await import('./support/cluster.mjs')).launchCluster({ shards: 1, ...options });
  const shardOf = async cluster => (await cluster.status()).find(member => member.name === 'sh1').pid;
  async function single() {
    const daemon = (await import('./support/daemon.mjs')).startDaemon('shardd', ['--standalone', '--port', 0, '--dbpath', newFolder('data')]);
    await daemon.ready(() => daemon.lines.some(line => line.includes('Waiting for connections')));
    return daemon;
  }`;

/** Runs Node.js without core dumps. Returns its exit code, its output, and the files that it has left. */
function runNode(...args) {
  const folder = newFolder('t'), env = { ...process.env, TMPDIR: folder, NODE_TEST_CONTEXT: undefined };
  const { status, stdout, stderr } = spawnSync('sh', ['-c', 'ulimit -c 0; exec "$@"', 'sh', process.execPath, ...args],
    { cwd: path.join(root, 'tests'), env, encoding: 'utf8', timeout: PATIENCE_MS });
  return { status, output: stdout + stderr, folder, files: fs.readdirSync(folder, { recursive: true }) };
}

const runTest = body => runNode('--input-type=module', '--eval', `${PROLOGUE}\ntest('inner', async t => { ${body}; console.log('0 failed'); });`);

function assertFailure({ status, output, folder, files }, message) {
  assert.equal(status, 1, output);
  assert.match(output, message);
  assert.ok(output.includes(`The logs and data are kept in ${folder}/`), output);
  assert.ok(files.some(name => /^js-.*\.(log|out)$/.test(name)), `No log is among ${files}`);
}

// The inner test's own checks must have passed.
const ABORTED = /\b0 failed[^]*Unexpected exit: .* was terminated by signal 6/;

for (const [name, body] of Object.entries({
  'a single daemon': `const daemon = await single(); await signal(daemon.child.pid, 'SIGABRT'); await daemon.stop()`,
  'a daemon of a scenario that is restarted': `
    const cluster = (await import('./support/replica-set.mjs')).newCluster(t), member = await cluster.daemon('shardd', 'a', ['--replSet', 'a']);
    await signal(member.process.pid, 'SIGABRT'); await member.stop('SIGKILL'); await member.start()`,
  'a temporary cluster that is never stopped': `await signal(await shardOf(await launch()), 'SIGABRT')`,
  'a temporary cluster that is stopped at once': `const cluster = await launch(); process.kill(await shardOf(cluster), 'SIGABRT'); await cluster.stop()`,
  'a daemon that the launcher revives': `
    const cluster = await launch(); await signal(await shardOf(cluster), 'SIGABRT');
    await until(async () => !await shardOf(cluster)); await cluster.revive(); await cluster.stop()`,
  // A paused process receives the signal when the launcher resumes it for the shutdown.
  'a cluster that is shutting down': `
    const cluster = await launch({ data: newFolder('data') }), pid = await shardOf(cluster);
    await cluster.pause('sh1'); process.kill(pid, 'SIGABRT'); await cluster.stop()`,
  'the cluster of shardlet test': `(await import('node:child_process')).spawnSync(bin + '/shardlet', ['test', '--shards', '1', '--', 'sh', '-c',
    'pid=$(cat "$SHARDLET_CLUSTER/sh1.pid"); kill -ABRT $pid; while kill -0 $pid; do sleep 0.02; done'])`,
})) test(`SIGABRT fails the test: ${name}`, () => assertFailure(runTest(body), ABORTED));

test('SIGABRT fails the test: a tutorial', () => {
  const page = path.join(newFolder('page'), 'tutorial.md');
  fs.writeFileSync(page, ['```console', '$ shardlet up --detach --shards 1', '...', '$ kill -ABRT $(cat shardlet-data/sh1.pid)', '```'].join('\n'));
  assertFailure(runNode('release/docs/tutorials.mjs', page), ABORTED);
});

test('SIGABRT fails the test: the launcher itself', () => assertFailure(runTest(`
  const { data } = await launch({ data: newFolder('data') });
  await signal(Number((await import('node:fs')).readFileSync(data + '/cluster.pid')), 'SIGABRT')`), /the launcher of .* did not shut down/));

test('a clean exit that the test has not requested fails it', () =>
  assertFailure(runTest(`await signal(await shardOf(await launch()), 'SIGTERM')`), /Unexpected exit: .*sh1 .* exited with code 0/));

test('a sanitizer report fails the test', () => assertFailure(runTest(`await (await single()).stop();
  (await import('node:fs')).writeFileSync(process.env.ASAN_OPTIONS.split('log_path=').at(-1) + '.1', 'a leak')`), /Sanitizer report:\na leak/));

test('a failed assertion keeps the logs of a temporary cluster', () =>
  assertFailure(runTest(`await (await launch()).stop(); throw new Error('wrong result')`), /wrong result/));

test('requested kills pass, and leave no files', () => {
  const { status, output, files } = runTest(`await (await single()).stop('SIGKILL');
    const cluster = await launch(); await cluster.kill('cfg'); killProcess(await shardOf(cluster))`);
  assert.deepEqual({ status, files }, { status: 0, files: [] }, output);
});

test('another process cannot reserve a reserved port', async () => {
  const { output } = runTest(`console.log('reserved:', await (await import('./support/ports.mjs')).tryToReserve(${await reservePorts(2) + 1}, 1))`);
  assert.match(output, /reserved: false/);
});

test('start() waits until the member has a primary, and launch() does not', async t => {
  const members = await startSet(newCluster(t), [{}, { priority: 0 }, { priority: 0 }]), [primary, second, third] = members;
  assert.deepEqual((await Promise.all(members.map(hello))).map(reply => [reply.secondary, reply.primary]), members.map(m => [m !== primary, primary.hostPort]));
  await Promise.all(members.map(member => member.stop('SIGKILL')));
  await third.launch();
  const started = second.start();
  assert.equal(await within(300, started, 'waits'), 'waits');
  await Promise.all([primary.launch(), started]);
  const reply = await hello(second);
  assert.deepEqual([reply.secondary, reply.primary], [true, primary.hostPort]);
});

test('the members of a launcher serve after the start and after revive()', async t => {
  const cluster = await launchCluster({ shards: 1, members: 3 });
  t.after(() => cluster.stop());
  const states = async () => (await cluster.status()).filter(member => member.set === 'sh1').map(member => member.state).sort();
  assert.deepEqual(await states(), ['primary', 'secondary', 'secondary']);
  // A killed member whose files contain entries cannot recover until it reaches its primary.
  const { name, host } = (await cluster.status()).find(member => member.set === 'sh1' && member.state === 'secondary');
  await administer(host, { fsync: 1 });
  await cluster.cut(name, { from: 'sh1' });
  await cluster.kill(name);
  const revived = cluster.revive();
  await until(async () => (await states()).includes('recovering'));
  assert.equal(await within(300, revived, 'waits'), 'waits');
  await cluster.join();
  await revived;
  assert.deepEqual(await states(), ['primary', 'secondary', 'secondary']);
});
