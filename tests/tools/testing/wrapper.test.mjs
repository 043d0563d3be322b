// `shardlet test` as a wrapper around a command: its environment, exit codes, signals and processes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from '../../support/environment.mjs';
import { isRunning } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { expectExit, program, read, start, temporary, work, write } from '../../support/program.mjs';

const node = process.execPath, small = ['test', '--shards', '1'];
write('app.mjs', `
import { MongoClient } from 'mongodb';
import { Cluster } from '${root}/deploy/npm/index.mjs';
const client = new MongoClient(process.env.MONGODB_URI);
await (await Cluster.current()).label('from npm');
await client.db('app').collection('c').insertOne({ a: 1 });
await client.db('app').collection('c').findOne({ a: 1 });
console.log(JSON.stringify(process.env, ['MONGODB_URI', 'MONGO_URL', 'MONGO_URI', 'DB', 'WHERE']));
await client.close();
process.exitCode = Number(process.argv[2] ?? 0);
`);

/** Starts a shell script that leaves a detached process behind. Returns the ids of that process, the script and the cluster. */
async function startScript(prologue) {
  const script = `${prologue}; setsid sleep 600 >/dev/null 2>&1 & echo $! $$; "$SHARDLET" status --json; while sleep 0.05; do :; done`;
  const run = start(program, [...small, '--', 'sh', '-c', script]);
  const [own, status] = await until(() => run.output.stdout.split('\n').length > 2 && run.output.stdout.split('\n'));
  const cluster = JSON.parse(status);
  return { ...run, pids: [...own.split(' ').map(Number), cluster.pid, ...cluster.members.map(member => member.pid)] };
}

test('the command gets the address and the credentials, and its exit code wins', async () => {
  const env = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD_FILE: write('password', 'p@ss/word\r\n') };
  const stdout = await expectExit(7, [...small, '--auth', '--env', 'DB', '--env', 'WHERE={host}:{port}/app', '--failOn', 'all',
    '--report', 'first.json', '--', node, 'app.mjs', '7'], env);
  const seen = JSON.parse(stdout.split('\n')[0]), [, address] = seen.MONGODB_URI.match(/^mongodb:\/\/root:p%40ss%2Fword@(.*)\/$/);
  assert.deepEqual([seen.MONGO_URL, seen.MONGO_URI, seen.DB, seen.WHERE], [...Array(3).fill(seen.MONGODB_URI), `${address}/app`]);
  assert.deepEqual(JSON.parse(read('first.json')).findings.map(f => [f.kind, f.labels, f.fails]), [['broadcast-read', ['from npm'], true]]);
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('--testFiles selects the test files', async () => {
  for (const pattern of ['app.*', 'other.*']) {
    await expectExit(0, [...small, '--testFiles', pattern, '--report', 'r.json', '--', node, 'app.mjs']);
    assert.equal(JSON.parse(read('r.json')).testsAreApplication, pattern === 'app.*');
  }
});

test('a finding fails the run unless the baseline has it', async () => {
  const options = [...small, '--failOn', 'broadcast-read'], command = ['--', node, 'app.mjs'];
  await expectExit(1, [...options, ...command]);
  await expectExit(0, [...options, '--baseline', 'first.json', ...command]);
});

test('a signal is forwarded while the cluster still runs, and no process is left', async () => {
  const { child, done, pids } = await startScript(`trap '"$SHARDLET" reset && exit 42' TERM`);
  child.kill('SIGTERM');
  assert.equal((await done).code, 42);
  assert.deepEqual(pids.filter(isRunning), []);
});

test('a signal is forwarded even if pkill has sent it to the supervisor too', async t => {
  const { child, done, pids: [, script] } = await startScript(`trap 'exit 42' TERM`);
  const supervisor = Number(fs.readFileSync(`/proc/${script}/status`, 'utf8').match(/^PPid:\s+(\d+)/m)[1]);
  t.after(() => child.kill('SIGKILL'));
  // The pause keeps the first signal pending until the forwarded one arrives.
  for (const signal of ['SIGSTOP', 'SIGTERM']) process.kill(supervisor, signal);
  child.kill('SIGTERM');
  await sleep(200);
  process.kill(supervisor, 'SIGCONT');
  await until(() => !isRunning(script), 'the end of the command');
  assert.equal((await done).code, 42);
});

test('no process and no directory is left after SIGKILL', async () => {
  const { child, pids } = await startScript(`trap '' TERM`);
  child.kill('SIGKILL');
  await until(() => !pids.some(isRunning));
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('a command that cannot run starts no cluster', async () => {
  await expectExit(127, ['test', '--data', 'never', '--', 'no-such-program']);
  await expectExit(126, ['test', '--data', 'never', '--', `./${write('plain.txt', '')}`]);
  assert.ok(!fs.existsSync(`${work}/never`));
});

test('an unused cluster, a killed command and a service that exits at once have their own exit codes', async () => {
  await expectExit(1, [...small, '--', 'true']);
  await expectExit(128 + 9, [...small, '--', 'sh', '-c', 'kill -9 $$']);
  await expectExit(2, ['test', '--outage', '--', 'true']);
});
