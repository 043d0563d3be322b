// `shardlet watch --report FILE -- COMMAND`. tests/unit/deploy/cli/test_game_day.c has the rules of the rows and of the verdict.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, quickOr, quickToo } from '../../support/environment.mjs';
import { startWithoutLauncher } from '../../support/fault-commands.mjs';
import { checkExampleReport, checkGameDay, example, exampleLimit } from '../../support/game-day.mjs';
import { expectExit, program, read, shardlet, start, work, write } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';

// `make test` does not install the packages that validate a format.
const { assertFormat } = quickOr(true, false) ? { assertFormat: (name, value) => value } : await import('../../support/formats.mjs');
const reportIn = file => assertFormat('GameDayReport', JSON.parse(read(file)));

async function launch(t, options) {
  const cluster = await launchCluster(options);
  t.after(() => cluster.stop());
  return { cluster, watch: ['watch', '--port', cluster.port] };
}

test('a bad option or command fails before the run', quickToo(), async () => {
  write('other.json', '{"findings": []}');
  write('old.json', '{"incidents": [], "outside": {}}');
  for (const [words, code, message] of [
    ['--report missing/day.html -- touch ran', 2, /--report: cannot write missing\/day.html/],
    ['--report day.sarif -- touch ran', 2, /must end with .json, .xml, .md or .html/],
    ['--limit shop:wait=12 -- touch ran', 2, /--limit: 'wait=12' needs a time/],
    ['--compare missing.json -- touch ran', 2, /--compare: cannot read missing.json/],
    [`--compare ${write('empty.json', '')} -- touch ran`, 2, /is no JSON report of a game day/],
    ['--compare other.json -- touch ran', 2, /is no JSON report of a game day/],
    ['--compare old.json -- touch ran', 2, /is from an older version/],
    ['touch ran', 2, /Put -- before the command/],
    ['-- ./missing.sh', 127, /'.\/missing.sh' was not found/],
    ['--data missing -- touch ran', 1, /No cluster runs/],
  ]) {
    const result = await shardlet(['watch', ...words.split(' ')]);
    assert.match(result.stderr, message);
    assert.equal(result.code, code, words);
  }
  assert.ok(!fs.existsSync(`${work}/ran`));
});

test('the report outlives a router, and keeps its requests', quickToo(), async t => {
  const { cluster, watch } = await launch(t, { shards: 1, routers: 2 }), { host } = (await cluster.status()).find(d => d.name === 'mongos-1');
  const client = new MongoClient(`mongodb://${host}/`, { appName: '<shop>', retryWrites: false }), orders = client.db('shop').collection('orders');
  t.after(() => client.close());
  await orders.insertOne({ _id: 1 });
  const script = 'shardlet stall sh1; until [ -e go ]; do sleep 0.1; done; shardlet kill mongos-1; shardlet continue; exit 3';
  const run = start(program, [...watch, '--report=day.json', '--report=day.md', '--report=day.html', '--', 'sh', '-c', script]);
  t.after(() => run.child.kill('SIGKILL'));
  await until(() => run.output.stdout.includes('is stalled'), 'the stall');
  const insert = assert.rejects(orders.insertOne({}));
  await until(() => run.output.stdout.includes('is still waiting'), 'the waiting insert');
  fs.writeFileSync(`${work}/go`, '');
  const [{ code, stdout }] = await Promise.all([run.done, insert]), { incidents, gaps, exitCode, mode } = reportIn('day.json');
  assert.deepEqual([code, exitCode, mode], [3, 3, 'default']);
  assert.deepEqual(incidents.map(({ kind, lane, ended }) => [kind, lane, ended]), [['stall', 'sh1', true], ['killed', 'mongos-1', false]]);
  assert.deepEqual(incidents.map(({ command }) => command), ['stall sh1', 'kill mongos-1']);
  assert.partialDeepStrictEqual(incidents[0].applications, [{ app: '<shop>', failed: 1, inDoubt: 1 }]);
  assert.ok(gaps.some(gap => gap.text.includes('mongos-1')));
  assert.match(stdout, /FAILED: The command exited with 3[^]*stall sh1 +<shop> .*1 in doubt[^]*Gap at [^]*written to day.html/);
  for (const file of ['day.md', 'day.html']) assert.match(read(file), /&lt;shop&gt;: .*1 call, of which at least 1 failed/);
});

// No call takes 100 ms, so none of them is likely to be running at an ordinary fetch. The client's event loop is mostly blocked,
// so it usually has no call in flight when the fault begins, and it then sends some before it notices the fault.
for (const [fault, options] of [
  ['kill mongos-1', { shards: 1, routers: 2 }], ['kill rs0-primary', { shards: 0, members: 3 }],
  ['cut mongos --from app:shop --close --for 1s', { shards: 1 }], ['kill mongos --for 1s', undefined],
]) {
  test(`the quick calls that fail at '${fault}' exceed a limit`, async t => {
    if (!options) process.env.SHARDLET_SELF_RESTART = '1';
    t.after(() => delete process.env.SHARDLET_SELF_RESTART);
    const { uri } = options ? (await launch(t, options)).cluster : await startWithoutLauncher(t, {});
    // Without the threshold, the driver could avoid a router whose first handshake was slow.
    const client = new MongoClient(uri, { appName: 'shop', retryWrites: false, localThresholdMS: 10000 }), orders = client.db('shop').collection('orders');
    t.after(() => client.close());
    await orders.insertOne({});
    let running = true, failed = 0;
    const load = Promise.all(Array.from({ length: 16 }, async () => {
      while (running) await orders.insertOne({}).catch(() => failed++);
    }));
    const blocking = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40), 1);
    t.after(() => clearInterval(blocking));
    const watch = ['watch', '--uri', uri, '--limit=shop:failed=0', '--report=quick.json'];
    await expectExit(1, [...watch, '--', 'sh', '-c', `sleep 0.5; shardlet ${fault}; sleep 2`]).finally(() => { running = false; });
    await load;
    const [reported] = reportIn('quick.json').applications;
    assert.ok(reported.failed > 0 && reported.failed <= failed, `${reported.failed} of ${failed} failures were reported`);
    t.diagnostic(`${reported.failed} of ${failed} failures were reported`);
  });
}

test('a transaction that is between two statements at a kill has failed', async t => {
  const { cluster, watch } = await launch(t, { shards: 1, routers: 2 }), { host } = (await cluster.status()).find(d => d.name === 'mongos-1');
  // The second application always has calls in flight, so the kill need not wait for one.
  const [client, busy] = [`mongodb://${host}/?appName=shop&serverSelectionTimeoutMS=3000`, `${cluster.uri}?appName=busy&localThresholdMS=10000`].map(uri => new MongoClient(uri));
  t.after(() => Promise.all([client.close(), busy.close()]));
  const orders = client.db('shop').collection('orders'), session = client.startSession();
  await orders.insertOne({});
  let running = true;
  const load = Promise.all(Array.from({ length: 4 }, async () => {
    while (running) await busy.db('shop').collection('orders').findOne().catch(() => {});
  }));
  const script = 'echo begun; until [ -e open ]; do sleep 0.1; done; shardlet kill mongos-1; until [ -e served ]; do sleep 0.1; done; sleep 1.5';
  const run = start(program, [...watch, '--limit=shop:failed=0', '--', 'sh', '-c', script]);
  t.after(() => run.child.kill('SIGKILL'));
  await until(() => run.output.stdout.includes('begun'), 'the script');
  session.startTransaction();
  await orders.insertOne({}, { session });
  write('open', '');
  await assert.rejects(async () => {
    for (;; await sleep(40)) await orders.insertOne({}, { session });
  });
  // A later success shows that the driver is no longer looking for a server, so no retry is to come.
  await using other = new MongoClient(cluster.uri, { appName: 'shop' });
  await sleep(500);
  await other.db('shop').collection('others').insertOne({});
  write('served', '');
  const { code, stdout } = await run.done.finally(() => { running = false; });
  await load;
  assert.match(stdout, /kill mongos-1 [^]* shop +\d+\+ +1\+ /);
  assert.equal(code, 1);
});

test('the verdict names a full connection pool, whose timeouts no daemon sees', async t => {
  const { cluster, watch } = await launch(t, { shards: 1, members: 1 });
  write('pool.mjs', `const options = { appName: 'shop', maxPoolSize: 2, waitQueueTimeoutMS: 200 };
    await using client = new (await import('mongodb')).MongoClient('${cluster.uri}', options);
    const orders = client.db('shop').collection('orders');
    await orders.insertOne({});
    await client.db('admin').command({ shardletDelay: 'sh1', millis: 400 });
    let served = 0;
    await Promise.all(Array.from({ length: 8 }, async () => {
      while (served < 16) await orders.findOne().then(() => served++, error => console.log(error.name));
    }));`);
  const stdout = await expectExit(0, [...watch, '--limit=shop:failed=0', '--', process.execPath, 'pool.mjs']);
  assert.match(stdout, /WaitQueueTimeoutError[^]*PASSED[^]*shop may have had a full connection pool[^]* shop +\d+\+ +0\+ /);
});

test('limits decide the exit code, and an earlier report is compared', async t => {
  const { cluster, watch } = await launch(t, { shards: 0, members: 1 });
  write('load.mjs', `await using client = new (await import('mongodb')).MongoClient('${cluster.uri}', { appName: 'shop' });
    await client.db('admin').command({ shardletFault: 'stall', what: 'rs0', for: 60000 });
    await client.db('shop').collection('orders').insertOne({}, { maxTimeMS: 200 }).catch(() => {});
    await client.db('admin').command({ shardletFault: 'continue' });`);
  const play = (code, ...options) => expectExit(code, [...watch, '--report=gate.json', '--report=gate.xml', ...options, '--', process.execPath, 'load.mjs']);
  assert.match(await play(1, '--limit=shop:failed=0'), /FAILED: shop exceeded a limit in 1 of 1 fault[^]*stall rs0 --for 60s +shop .*over failed=0/);
  assert.match(read('gate.xml'), /"shardlet.game-day.shop" name="1. stall rs0 --for 60s">\s*<failure/);
  await play(0, '--limit=failed=1', '--compare=gate.json');
  assert.partialDeepStrictEqual(reportIn('gate.json'), { verdict: { ok: true }, incidents: [{ applications: [{ failed: 1, before: { failed: 1 } }] }] });
  assert.doesNotMatch(read('gate.xml'), /<failure/);
});

test('without a launcher, a command keeps its row although it kills the daemons that have run it', async t => {
  const { uri } = await startWithoutLauncher(t, { routers: 2 });
  const script = `shardlet cut --uri=${uri} mongos --from 'app:a b' --json --for 1ms; shardlet kill nobody --for 1s
    shardlet kill cfg --for 1ms; shardlet kill mongos --for 1s --uri ${uri}; sleep 1; until shardlet status; do sleep 0.2; done; until [ -e seen ]; do sleep 0.1; done`;
  const run = start(program, ['watch', '--uri', uri, '--report=all.json', '--', 'sh', '-c', script]);
  t.after(() => run.child.kill('SIGKILL'));
  await until(() => /connection was lost/.test(run.output.stdout), 'the return of a router');
  write('seen', '');
  await run.done;
  assert.deepEqual(reportIn('all.json').incidents.flatMap(({ command }) => command ?? []),
    ["cut mongos --from 'app:a b' --for 1ms", 'kill cfg --for 1ms', 'kill mongos --for 1s']);
});

test('each way to end a run gives a report', async t => {
  const { watch } = await launch(t, { shards: 0, members: 1 });
  async function end(name, words, action) {
    const run = start(program, [...watch, `--report=${name}.json`, ...words], { detached: true });
    t.after(() => run.child.kill('SIGKILL'));
    await until(() => (run.output.stdout + run.output.stderr).includes(words.length ? 'begun' : 'Primary'), name);
    action?.(run.child);
    return { ...await run.done, ...reportIn(`${name}.json`) };
  }
  const sh = script => ['--', 'sh', '-c', `echo begun; ${script}`];
  const [killed, keyboard, signaled, plain, json, unwritable] = await Promise.all([
    end('killed', sh('kill -9 $$')),
    end('keyboard', sh('exec sleep 100'), child => process.kill(-child.pid, 'SIGINT')),
    end('signaled', sh('exec sleep 100'), child => child.kill()),
    end('plain', [], child => child.kill('SIGINT')),
    end('json', ['--json', '--write', ...sh('true')]),
    end('unwritable', ['--report=gone.md', ...sh('mkdir gone.md')]),
  ]);
  assert.partialDeepStrictEqual(killed, { code: 137, exitCode: 137 });
  assert.partialDeepStrictEqual(keyboard, { code: 130, interrupted: true });
  assert.partialDeepStrictEqual(signaled, { code: 143, interrupted: true });
  assert.deepEqual([plain.code, plain.exitCode, plain.incidents], [0, undefined, []]);
  assert.partialDeepStrictEqual(json, { code: 0, writes: { ok: true, lost: 0 } });
  assert.equal(json.stdout.trim().split('\n').map(line => assertFormat('WatchEvent', JSON.parse(line))).at(-1).event, 'report');
  assert.equal(unwritable.code, 1);
  assert.match(unwritable.stderr, /Cannot write gone.md/);
});

test('under nohup, a run outlives its terminal', async t => {
  const { watch } = await launch(t, { shards: 0, members: 1 });
  const script = 'echo begun; until [ -e hung-up ]; do sleep 0.1; done; exit 3';
  const run = start('nohup', [program, ...watch, '--report=nohup.json', '--', 'sh', '-c', script], { detached: true });
  t.after(() => run.child.kill('SIGKILL'));
  await until(() => run.output.stdout.includes('begun'), 'the command');
  process.kill(-run.child.pid, 'SIGHUP');
  fs.writeFileSync(`${work}/hung-up`, '');
  assert.deepEqual([(await run.done).code, reportIn('nohup.json').interrupted], [3, undefined]);
});

test('a lost write overrides the exit code of the command', async t => {
  const { cluster, watch } = await launch(t, { shards: 0, members: 1 });
  const script = `await using client = new (await import('mongodb')).MongoClient('${cluster.uri}');
    const { databases } = await client.db().admin().listDatabases({ filter: { name: /^shardlet_watch/ } });
    await client.db(databases[0].name).collection('writes').deleteMany({});
    process.exitCode = 5;`;
  await expectExit(1, [...watch, '--write', '--report=lost.json', '--', process.execPath, '--input-type=module', '-e', script]);
  assert.ok(reportIn('lost.json').writes.lost > 0);
});

const manual = fs.readFileSync(`${example}/../../docs/watching.md`, 'utf8');

test('the manual shows the script of the example', quickToo(), () => {
  assert.ok(manual.includes(fs.readFileSync(`${example}/ci.sh`, 'utf8').split('\n').slice(2).join('\n')));
});

for (const [mode, seconds] of [['default', '5'], ['realistic', '15']]) {
  for (const repaired of [false, true]) {
    test(`the CI recipe ${repaired ? 'passes the repaired' : 'fails the faulty'} service in ${mode} mode`, longOnly(), async () => {
      const [, recipe] = manual.match(/run: npx shardlet (test .* ci\.sh)/), folder = `${mode}-${repaired}`;
      fs.cpSync(example, `${work}/${folder}`, { recursive: true });
      const env = { FAULT_SECONDS: seconds, SHARDLET_REALISTIC: String(mode === 'realistic'), PATH: `${path.dirname(program)}:${process.env.PATH}` };
      const { code, stdout, stderr } = await start(program, [...recipe.split(' '), ...repaired ? ['--repaired'] : []], { cwd: `${work}/${folder}`, env }).done;
      assert.equal(code, repaired ? 0 : 1, stdout + stderr);
      assert.equal(reportIn(`${folder}/day.json`).mode, mode);
      checkExampleReport(reportIn(`${folder}/day.json`), read(`${folder}/service.log`), repaired);
    });
  }
}

test('the example has the same rows without a launcher', longOnly(), async t => {
  process.env.SHARDLET_SELF_RESTART = '1'; // as in compose.yaml
  const { uri } = await startWithoutLauncher(t, { shards: 2, members: 3, waitsForElections: true });
  await checkGameDay(uri, false, async () => {
    await expectExit(1, ['watch', '--uri', uri, '--limit', exampleLimit, '--report=example.json', '--', `${example}/game-day.sh`]);
    return reportIn('example.json');
  });
});
