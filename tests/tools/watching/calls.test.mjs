// Real clients log their own calls during a game day, and the report must agree with their logs. The clients in calls/ start when
// the file `begun` appears, stop at `ending`, and then write their logs. tests/unit/deploy/cli/test_calls.c has the single rules.
//
// SEED selects the first day and DAYS their number: SEED=1 DAYS=60 make test T=tests/tools/watching/calls.test.mjs CASE='^seed'
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { UUID } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, seed } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { startWithoutLauncher } from '../../support/fault-commands.mjs';
import { program, start, work } from '../../support/program.mjs';
import { randomNumbers } from '../../support/random.mjs';
import { newCluster, whilePaused } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { administer, pool, send } from '../../support/wire.mjs';
import { disagreements } from './calls/compare.mjs';

// The client needs timeoutMS, which the PyMongo of Debian 12 lacks.
const python = ['python3', '/usr/bin/python3'].find(name => spawnSync(name, ['-c', 'from pymongo import timeout']).status === 0);
const CLIENTS = { node: [process.execPath, 'client.mjs'], ...python && { python: [python, 'client.py'] } };

/** Returns the cluster's URI, and the options with which `watch` finds it. */
async function startDaemons(t, { plain, realistic, launcher }) {
  const members = 3;
  if (launcher) {
    const cluster = await launchCluster({ ...plain ? { shards: 0 } : { shards: 1, routers: 2 }, members, realistic, waitsForElections: true });
    t.after(() => cluster.stop());
    return { uri: cluster.uri, selection: ['--port', cluster.port] };
  }
  process.env.SHARDLET_SELF_RESTART = '1'; // as in compose.yaml
  t.after(() => delete process.env.SHARDLET_SELF_RESTART);
  const argv = ['--setParameter', 'enableTestCommands=1', '--setParameter', `realisticFailures=${Number(realistic)}`];
  const startSet = async () => `mongodb://${(await Object.assign(newCluster(t), { argv }).replicaSet('shardd', 'rs0', members)).members.map(m => m.hostPort)}/?replicaSet=rs0`;
  const uri = plain ? await startSet() : (await startWithoutLauncher(t, { members, routers: 2, argv, waitsForElections: true })).uri;
  return { uri, selection: ['--uri', uri] };
}

/** Plays a game day whose script is `faults`, and returns its report and the clients' logs. */
async function play(t, { uri, selection }, faults, clients) {
  const cwd = fs.mkdtempSync(path.join(work, 'day-')), file = name => path.join(cwd, name);
  const runs = clients.map(name => start(CLIENTS[name][0], [path.join(import.meta.dirname, 'calls', CLIENTS[name][1]), uri], { cwd }));
  t.after(() => runs.forEach(run => run.child.kill('SIGKILL')));
  await until(() => runs.every(run => run.output.stdout || run.child.exitCode !== null), 'the clients are ready');
  const script = `: >begun; sleep 1; ${faults}; : >ending; until [ -e done ]; do sleep 0.2; done`;
  const watch = start(program, ['watch', ...selection, '--report=day.json', '--', 'sh', '-c', script], { cwd });
  t.after(() => watch.child.kill('SIGKILL'));
  const results = await Promise.race([Promise.all(runs.map(run => run.done)), watch.done.then(({ stderr }) => assert.fail(stderr))]);
  fs.writeFileSync(file('done'), '');
  const { code, stdout, stderr } = await watch.done;
  fs.writeFileSync(file('watch.txt'), stdout + stderr);
  for (const result of [...results, { code, stderr }]) assert.equal(result.code, 0, result.stderr);
  const read = name => JSON.parse(fs.readFileSync(file(`${name}.json`), 'utf8'));
  const report = read('day'), log = clients.flatMap(read);
  assert.deepEqual([...disagreements(report, log)], [], `${faults}\nThe report and the logs are in ${cwd}.`);
  const sum = name => report.applications.reduce((total, app) => total + app[name], 0);
  t.diagnostic(`${sum('calls')} of ${log.filter(call => call.kind !== 'empty').length} calls, ${sum('failed')} failed, ${sum('retried')} retried, ${report.gaps.length} gaps`);
  return { report, log };
}

// The fail point makes the driver retry at once, so that each rule is needed on a machine of any speed.
test('the report joins the retries of each kind of call', async t => {
  const { uri } = await startWithoutLauncher(t, {}), { host } = new URL(uri), steps = path.join(work, 'steps');
  const drop = { closeConnection: true }, failures = [
    ['insert', 'node-default', drop], ['find', 'node-default', drop], ['getMore', 'node-stream', drop], ['insert', 'node-retryWrites', drop],
    // In the other order, both failures could hit one call, which would count as retried even without the rule for commits.
    ['commitTransaction', 'node-withTransaction', drop], ['update', 'node-withTransaction', drop],
    // After a network error, the driver would discard the session, and the next transaction could not look like a retry.
    ['update', 'node-givesUp', { errorCode: 24 }, 2], ['update', 'node-withTransaction', { errorCode: 24 }],
    ['update', 'node-causalConsistency', { errorCode: 24 }], ['find', 'node-retryReads', { errorCode: 6 }],
    // The Node.js driver ignores timeoutMS.
    ...python ? [['find', 'python-timeoutMS', { errorCode: 6 }, 2], ['find', 'python-withTransaction', { errorCode: 24 }]] : [],
  ];
  const causeFailures = async () => {
    await until(() => fs.existsSync(steps), 'the script');
    await sleep(1000); // The report must first see the pace of the application that gives up.
    for (const [command, appName, failure, times = 1] of failures)
      await (await failPoint({ host }, 'failCommand', { failCommands: [command], appName, ...failure }, { times })).reached(times);
    fs.rmSync(steps);
  };
  const script = `: >${steps}; while [ -e ${steps} ]; do sleep 0.1; done; shardlet stall sh1 --for 2s; sleep 2.5`;
  const [{ report }] = await Promise.all([play(t, { uri, selection: ['--uri', uri] }, script, Object.keys(CLIENTS)), causeFailures()]);
  const of = name => report.applications.find(({ app }) => app === `node-${name}`);
  assert.ok(of('default').retried >= 2 && of('withTransaction').retried >= 2 && of('stream').retried >= 1 && of('retryWrites').failed >= 1);
  assert.ok(of('givesUp').failed >= 2);
  // On a busy machine, the pause can differ from the usual one. The report must then admit its doubt.
  const hasGap = name => report.gaps.some(({ text }) => text.startsWith(`node-${name} `));
  assert.ok(of('retryReads').failed === 1 || hasGap('retryReads'));
  assert.ok(of('causalConsistency').failed === 0 || hasGap('causalConsistency'));
  assert.deepEqual(['default', 'withTransaction', 'stream', 'duplicate'].map(name => of(name).failed), [0, 0, 0, 0]);
});

test('a daemon tells a limited number of applications apart', async t => {
  const { members: [{ hostPort: host }] } = await newCluster(t).replicaSet('shardd', 'rs0', 1);
  const { log, next } = await administer(host, { _shardletAttempts: 1 });
  for (let i = 0; i < 260; i++) {
    const ask = pool(host);
    await ask({ hello: 1, client: { application: { name: `app ${i}` }, driver: { name: 'test', version: '1' }, os: { type: 'Linux' } }, $db: 'admin' });
    await ask({ ping: 1, $db: 'admin' });
    await administer(host, { _shardletAttempts: 1 }); // The log would end without a reader.
  }
  const { applications, ended } = await administer(host, { _shardletAttempts: 1, log, next });
  assert.deepEqual([applications.length, ended.length()], [255, 260 * 64]);
});

test('a daemon recognizes a driver\'s deadline, the errors of several shards, and an unread error', async t => {
  const { cluster, uri } = await startWithoutLauncher(t, { shards: 2 }), { host } = new URL(uri), lsid = { id: new UUID() };
  const OWN_ERROR = 1 << 8, LEFT = 1 << 9, HAS_DEADLINE = 1 << 15, CODE_AT = 48, FLAGS_AT = 60; // see common/tools/calls/attempt.h
  async function attemptOf(driver, command) {
    const ask = pool(host), { log, next } = await administer(host, { _shardletAttempts: 1 });
    await ask({ hello: 1, client: { driver: { name: driver, version: '1' }, os: { type: 'Linux' } }, $db: 'admin' });
    const reply = await ask({ ...command, $db: 'shop' }), bytes = Buffer.from((await administer(host, { _shardletAttempts: 1, log, next })).ended.buffer);
    return { reply, code: bytes.readInt32LE(CODE_AT), flags: bytes.readUInt16LE(FLAGS_AT) };
  }
  for (const [driver, fields, expected] of [
    ['nodejs', { maxTimeMS: 5000, lsid }, false], ['nodejs', { lsid, maxTimeMS: 5000 }, true], ['mongo-java-driver|sync', { maxTimeMS: 4999, lsid }, true], ['nodejs', { maxTimeMS: 4999, lsid }, false],
    ['nodejs', { lsid }, false],
    ['mongo-go-driver', { lsid }, true], ['mongo-go-driver', { singleBatch: true, lsid }, false], ['mongo-go-driver', { lsid, maxTimeMS: 5000 }, false],
  ]) {
    const { flags } = await attemptOf(driver, { find: 'orders', unknownField: 1, ...fields });
    assert.equal(Boolean(flags & HAS_DEADLINE), expected, `${driver}: ${Object.keys(fields)}`);
  }
  await administer(host, { shardCollection: 'shop.orders', key: { _id: 'hashed' } });
  for (const [codes, expected, isOwn] of [[[2, 133], 133, false], [[2, 14], 65, true]]) {
    for (const [i, errorCode] of codes.entries()) await failPoint(cluster.sets[`sh${i + 1}`].members[0], 'failCommand', { failCommands: ['delete'], errorCode }, { times: 1 });
    const { reply, code, flags } = await attemptOf('nodejs', { delete: 'orders', deletes: [{ q: {}, limit: 0 }], ordered: false });
    assert.deepEqual([reply.writeErrors?.[0].code, code, Boolean(flags & OWN_ERROR)], [65, expected, isOwn], JSON.stringify(reply));
  }
  // A client that leaves just after MaxTimeMSExpired may not have read it. The log then repeats the attempt.
  await failPoint({ host }, 'failCommand', { failCommands: ['count'], errorCode: 50 });
  await until(async () => {
    const { log, next } = await administer(host, { _shardletAttempts: 1 });
    await send(host, { count: 'orders', $db: 'shop' });
    const bytes = Buffer.from((await administer(host, { _shardletAttempts: 1, log, next })).ended.buffer);
    return bytes.length === 128 && bytes.readUInt16LE(64 + FLAGS_AT) === (bytes.readUInt16LE(FLAGS_AT) | LEFT);
  }, 'the correction');
});

// PyMongo would send no session on such a connection, so it would not retry writes, and the report could not join its reads.
test('a handshake that has waited for a paused primary shows a role', async t => {
  const set = await newCluster(t).replicaSet('shardd', 'rs0', [{}, { priority: 0 }, { priority: 0 }]), [primary] = set.members;
  let reply;
  await whilePaused([primary], async () => {
    reply = send(primary.hostPort, { hello: 1, client: { driver: { name: 'test', version: '1' }, os: { type: 'Linux' } }, $db: 'admin' });
    await sleep(1000);
  });
  assert.ok((await reply).secondary || (await reply).isWritablePrimary);
});

function planDay(number) {
  const random = randomNumbers(number), pick = list => list[Math.floor(random() * list.length)];
  // Eight consecutive seeds cover all kinds of cluster.
  const daemons = { plain: Boolean(number & 1), launcher: !(number & 2), realistic: Boolean(number & 4) };
  const set = daemons.plain ? 'rs0' : 'sh1', front = daemons.plain ? 'rs0-primary' : daemons.launcher ? 'mongos-1' : 'mongos';
  const faults = Array.from({ length: 2 }, () => {
    const words = pick([
      `kill ${set}-primary`, `pause ${set}-primary`, `stall ${set}-primary`, `cut ${set}-primary`, `delay ${set}-primary 600ms`, `step-down ${set}`,
      `kill ${front}`, `pause ${front}`, `cut ${front} --from clients`, `cut ${front} --from clients --close`,
    ]);
    const seconds = words.startsWith('step-down') ? 0 : 2 + Math.floor(random() * 4);
    return `shardlet ${words}${seconds ? ` --for ${seconds}s` : ''}; sleep ${seconds + 3}`;
  });
  return { daemons, faults: faults.join('; ') };
}

for (let number = seed(), end = number + Number(process.env.DAYS ?? 2); number < end; number++) {
  test(`seed ${number}: the report agrees with the clients' logs`, longOnly(), async t => {
    const { daemons, faults } = planDay(number);
    t.diagnostic(`${JSON.stringify(daemons)} ${faults}`);
    await play(t, await startDaemons(t, daemons), faults, Object.keys(CLIENTS));
  });
}
