// `shardlet test` as a wrapper around a command: its environment, exit codes, signals and processes.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { root } from '../../support/environment.mjs';
import { allowExit, isRunning } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { expectExit, program, read, shardlet, start, temporary, write } from '../../support/program.mjs';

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
  assert.match(stdout, /^Sharding report: 2 operations on 1 collection$/m);
  assert.deepEqual(JSON.parse(read('first.json')).findings.map(f => [f.kind, f.labels, f.fails]), [['broadcast-read', ['from npm'], true]]);
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('--testFiles selects the test files', async () => {
  for (const pattern of ['app.*', 'other.*']) {
    const stdout = await expectExit(0, [...small, '--testFiles', pattern, '--', node, 'app.mjs']);
    assert.equal(stdout.includes('All operations came from test files'), pattern === 'app.*');
  }
});

test('a finding fails the run unless the baseline has it', async () => {
  const options = [...small, '--failOn', 'broadcast-read'], command = ['--', node, 'app.mjs'];
  assert.match(await expectExit(1, [...options, ...command]), /Failed: --failOn matches 1 finding/);
  assert.match(await expectExit(0, [...options, '--baseline', 'first.json', ...command]), /No new findings/);
});

test('a command that never uses the cluster fails, and unused credentials cause a warning', async () => {
  const { code, stderr } = await shardlet([...small, '--', 'true'], { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'p' });
  assert.equal(code, 1);
  assert.match(stderr, /no operation reached the cluster/);
  assert.match(stderr, /MONGO_INITDB_ROOT_USERNAME is set but is ignored without --auth/);
});

test('report --failOn does not pass on a cluster that records nothing', async () => {
  const cluster = await launchCluster({ shards: 1 });
  await assert.rejects(cluster.report({ failOn: 'all' }), /recording is off/);
  await cluster.stop();
});

test('a signal is forwarded while the cluster still runs, and no process is left', async () => {
  const { child, done, pids } = await startScript(`trap '"$SHARDLET" reset && exit 42' TERM`);
  child.kill('SIGTERM');
  assert.equal((await done).code, 42);
  assert.deepEqual(pids.filter(isRunning), []);
});

test('a command that a signal kills gives the exit code of a shell, and a daemon that exited causes a warning', async () => {
  const script = `pid=$(cat "$SHARDLET_CLUSTER/sh1.pid"); echo $pid; kill $pid; while kill -0 $pid 2>/dev/null; do sleep 0.02; done; kill -9 $$`;
  const { code, stdout, stderr } = await shardlet([...small, '--', 'sh', '-c', script]);
  allowExit(new RegExp(`pid ${parseInt(stdout)}\\) exited with code 0$`));
  assert.equal(code, 128 + 9);
  assert.match(stderr, /sh1 exited while the command ran/);
});

test('no process and no directory is left after SIGKILL', async () => {
  const { child, pids } = await startScript(`trap '' TERM`);
  child.kill('SIGKILL');
  await until(() => !pids.some(isRunning));
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('the idle members of a chaos run wake up rarely, and still fail over', async () => {
  write('idle.mjs', `import fs from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { MongoClient } from 'mongodb';
    import { Cluster } from '${root}/deploy/npm/index.mjs';
    const cluster = await Cluster.current(), client = new MongoClient(cluster.uri), items = client.db('shop').collection('items');
    const pids = (await cluster.status()).filter(member => member.set === 'sh1').map(member => member.pid);
    const wakeUps = () => pids.reduce((sum, pid) => sum + Number(/^voluntary\\D*(\\d+)/m.exec(fs.readFileSync('/proc/' + pid + '/status', 'utf8'))[1]), 0);
    let lowest = Infinity;
    for (let round = 0; round < 10 && lowest >= 60; round++) {
      const start = performance.now(), before = wakeUps();
      await sleep(1000);
      lowest = Math.min(lowest, (wakeUps() - before) * 1000 / (performance.now() - start));
    }
    for (let _id = 0; _id < 20; _id++) await items.insertOne({ _id });
    await client.close();
    console.log('wake-ups per second:', lowest);`);
  const output = await expectExit(0, ['test', '--shards', '1', '--chaos=failovers', '--seed', '1', '--', process.execPath, 'idle.mjs']);
  // With the default periods, the three members wake up more than 100 times a second.
  assert.ok(Number(/per second: (.*)/.exec(output)[1]) < 60, output);
  assert.match(output, /\d+ failovers?\. No error reached/);
});
