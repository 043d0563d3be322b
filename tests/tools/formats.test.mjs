// Real JSON output agrees with deploy/npm/formats.d.ts. If a case fails after you have added a field, declare the field there.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../support/cluster.mjs';
import { findLine, generate, logLine, writeCollection } from '../support/datasets.mjs';
import { root } from '../support/environment.mjs';
import { failPoint, turnOff } from '../support/fail-points.mjs';
import { assertFormat } from '../support/formats.mjs';
import { reservePorts } from '../support/ports.mjs';
import { expectExit, read, shardlet, work, write } from '../support/program.mjs';
import { until, untilNoError } from '../support/wait.mjs';
import { shardlet as startProgram, watch } from '../support/watching.mjs';

/** Runs `shardlet` with `--json`, and returns its output after checking it. The exit code can be 1, as for an unhealthy cluster. */
async function output(type, [command, ...words]) {
  const { stdout, stderr } = await shardlet([command, '--json', ...words]);
  assert.ok(stdout, stderr);
  return assertFormat(type, JSON.parse(stdout));
}

/** Starts a cluster and `watch`, and returns them with functions that check the output of commands and all events. */
async function observe(t, options, ...watchOptions) {
  const cluster = await launchCluster(options), events = [], w = await watch(t, '--data', cluster.data, ...watchOptions);
  cluster.on('event', event => events.push(event));
  t.after(() => cluster.stop());
  const run = (type, line) => output(type, [...line.split(' '), '--data', cluster.data]);
  return {
    cluster, w, run,
    fault: line => run('FaultResult', line),
    /** Waits until both kinds of status satisfy the condition, and returns the launcher's. */
    statusIf: condition => until(async () => {
      const both = await Promise.all([run('Status', 'status'), output('ObservedStatus', ['status', '--uri', cluster.uri])]);
      return both.every(condition) && both[0];
    }, condition),
    async checkEvents() {
      await w.stop();
      await until(() => events.length);
      for (const line of w.lines) assertFormat('WatchEvent', JSON.parse(line));
      for (const event of events) assertFormat('ClusterEvent', event);
    },
  };
}

function connect(t, host) {
  const client = new MongoClient(`mongodb://${host}/`, { directConnection: true });
  t.after(() => client.close());
  return client;
}

const memberHas = field => status => status.members.some(member => field in member);

test('the check rejects an undeclared field, a wrong type, a missing field and an unknown name', () => {
  const event = { at: 1, event: 'rollback', text: '', name: 'sh1', set: 'sh1', id: 1, entries: 1, writes: 1, documents: 1, files: [] };
  assertFormat('WatchEvent', event);
  for (const [change, message] of [
    [{ extra: 1 }, /\/extra is not declared/],
    [{ stalled: true }, /\/stalled is not declared/], // a field of another event
    [{ files: [{ ns: '', path: '', documents: 1, extra: 1 }] }, /\/files\/0\/extra is not declared/],
    [{ writes: '1' }, /\/writes must be number/],
    [{ id: undefined }, /must have required property 'id'/],
    [{ event: 'other' }, /\/event must be equal to one of the allowed values/],
  ]) assert.throws(() => assertFormat('WatchEvent', { ...event, ...change }), message);
});

test('up, down and the control socket', async t => {
  const data = `${work}/up`, up = startProgram(t, ['up', '--json', '--shards=1', `--port=${await reservePorts(3)}`, '--data', data]);
  assertFormat('LauncherStatus', JSON.parse(await up.line(() => true)));
  // The path of a socket has at most 107 bytes.
  const socket = net.connect(`/proc/self/fd/${fs.openSync(data, 'r')}/control.sock`), replies = createInterface(socket);
  for (const [type, request] of [['Status', { do: 'status' }], ['FaultResult', { do: 'pause', what: 'sh1' }], ['Failure', { do: 'kill', what: 'sh9' }]]) {
    socket.write(`${JSON.stringify(request)}\n`);
    assertFormat(type, JSON.parse((await once(replies, 'line'))[0]));
  }
  socket.destroy();
  await output('FaultResult', ['continue', '--data', data]);
  await output('DownResult', ['down', '--data', data]);
  const [, ...events] = (await up.ended).lines;
  assert.ok(events.length);
  for (const line of events) assertFormat('ClusterEvent', JSON.parse(line));
});

test('the faults of a plain set, with their status and their events', async t => {
  const { cluster, w, fault, statusIf, checkEvents } = await observe(t, { shards: 0, setParameter: { enableTestCommands: 1 } }, '--page', '0');
  const { members } = await statusIf(now => now.members.filter(member => member.state === 'secondary').length === 2);
  const { name, host } = members.find(member => member.state === 'primary'), other = members.find(member => member.name !== name).name;
  const client = connect(t, host), admin = client.db('admin'), failure = { failCommands: ['distinct'], errorCode: 2, appName: 'shop' };

  for (const [begin, field, event, end] of [
    [() => fault(`delay ${other} 5ms --jitter 2ms --for 10m`), 'timers', 'timer', () => fault(`delay ${other} 0`)],
    [() => fault(`lag ${other} 20ms`), 'lagMs', 'lag', () => fault(`lag ${other} 0`)],
    [() => fault(`stall ${name}`), 'stalled', 'stall', () => fault('continue')],
    [() => fault(`cut ${name} --from app:shop --close`), 'clientCuts', 'network', () => fault('join')],
    [() => admin.command({ fsync: 1, lock: true }), 'fsyncLocked', 'lock', () => admin.command({ fsyncUnlock: 1 })],
    [() => failPoint(client, 'failCommand', failure), 'failCommand', 'failpoint', () => turnOff(client, 'failCommand')],
  ]) {
    await begin();
    await statusIf(memberHas(field));
    await w.event(event);
    await end();
  }
  await output('FaultResult', ['delay', other, '0', '--uri', cluster.uri]);

  const { leads } = await fault('step-down rs0');
  await w.event('election', { name: leads });
  await fault(`kill ${name} --clean`);
  await fault(`kill ${leads}`);
  await statusIf(now => now.sets[0].condition === 'no majority');
  await w.event('outage');
  await w.event('page');
  await fault('revive');
  await checkEvents();
});

test('holds, chunks, migrations and the other commands for a sharded cluster', async t => {
  const { w, run, fault, statusIf, checkEvents } = await observe(t, { routers: 2, record: true }), ns = 'shop.c';
  const [first, second] = (await statusIf(now => now.healthy)).members.filter(member => member.state === 'router');
  const admin = connect(t, first.host).db('admin'), stale = connect(t, second.host).db('shop').collection('c');
  await admin.command({ balancerStop: 1 });
  await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
  await admin.command({ shardCollection: ns, key: { _id: 1 } });
  await stale.insertMany([{ _id: 50 }, { _id: 150 }]);

  await run('HoldResult', 'hold');
  await run('HoldResult', 'hold migration caught-up');
  const migration = admin.command({ moveRange: ns, min: { _id: 100 }, toShard: 'sh2' });
  await w.event('hold', { state: 'held' });
  await statusIf(now => now.hold?.state === 'held');
  assert.equal((await run('Chunks', 'chunks')).collections.find(collection => collection.ns === ns).incoming.length, 1);
  await run('HoldResult', 'release --next');
  await run('HoldResult', 'release');
  await migration;
  await w.event('migration');
  await stale.findOne({ _id: 150 });
  await w.event('stale', { command: 'find' });
  assert.ok((await run('Requests', 'requests')).requests.some(request => request.steps.some(step => step.stale)));
  await run('Chunks', `chunks ${ns}`);
  await run('Chunks', `chunks ${ns} --find {_id:150}`);

  await run('LabelResult', 'label first');
  await run('Report', 'report');
  await run('ExpireResult', 'expire');
  await run('ResetResult', 'reset');
  await run('ShardResult', 'add-shard');
  await run('ShardResult', 'remove-shard sh3');
  await fault('cut sh2 --from sh1');
  await statusIf(memberHas('cutFrom'));
  await fault('join');
  await fault('restart sh2');
  await checkEvents();
});

test('the writer, a rollback and old majority reads', async t => {
  const options = { shards: 0, rollbacks: true, failoverTime: '10m', waitsForElections: true }; // no election happens by itself
  const { w, fault, statusIf, checkEvents } = await observe(t, options, '--write', '--writeConcern=1');
  const { names: [name] } = await fault('cut rs0-primary --from rs0 --for 10m'); // the timer prevents a wait for the election
  await w.event('pending');
  const { members } = await statusIf(now => now.members.some(member => member.pendingWrites >= 10));
  // The last entry before the cut may have reached only one secondary, and the other one cannot be elected then.
  const candidates = members.filter(member => member.name !== name).map(({ host }) => connect(t, host));
  await untilNoError(() => candidates.reverse()[0].db('admin').command({ replSetStepUp: 1 }));
  await fault('join');
  await w.event('rollback');
  await statusIf(memberHas('rollbacks'));

  await fault('lag rs0 10m');
  await w.event('reads');
  await statusIf(now => now.sets[0].majorityReads);
  await fault('lag rs0 0');
  await checkEvents();
  assert.equal(w.events('summary').length, 1);
});

write('shop.cjs', `const { MongoClient } = require('mongodb');
  exports.run = async () => {
    const client = new MongoClient(process.env.MONGODB_URI), orders = client.db('shop').collection('orders');
    await orders.insertMany(Array.from({ length: 120 }, (_, i) => ({ customerId: i % 40, day: i })));
    for (let i = 0; i < 12; i++) await orders.findOne({ customerId: i });
    await orders.find({ day: { $gt: 3 } }).sort({ customerId: 1 }).skip(1).toArray();
    await orders.estimatedDocumentCount();
    await client.db('local').collection('c').findOne().catch(() => {});
    await client.withSession(session => session.withTransaction(() => orders.updateOne({ customerId: 1 }, { $inc: { n: 1 } }, { session })));
    await orders.updateOne({ customerId: 2 }, { $set: { n: 1 } });
    return client;
  };`);
write('shop.test.cjs', `require('./shop.cjs').run().then(async client => {
    await client.db('shop').collection('orders').findOne({ day: 1 });
    await client.close();
  });`);
const SUITE = ['--', process.execPath, 'shop.test.cjs'];

test('the report of a sharded run, and its baseline', async () => {
  await expectExit(0, ['test', '--shardAll', '--report=report.json', '--saveBaseline=baseline.json', ...SUITE]);
  const { findings, suspects, testShapes, collections: [{ suggestions }] } = assertFormat('Report', JSON.parse(read('report.json')));
  for (const list of [findings, suspects, testShapes, suggestions]) assert.ok(list.length);
  assertFormat('RejectionCause', findings.find(finding => finding.kind === 'rejected').cause);
  assertFormat('Baseline', JSON.parse(read('baseline.json')));
});

for (const [type, options] of [['Report', ['--shardAll']], ['PlainSetReport', ['--shards=0']]]) {
  test(`a ${type} under --chaos`, async () => {
    const { chaos } = await output(type, ['test', ...options, '--members=1', '--chaos=retries,streams,lost-replies', '--seed=3', ...SUITE]);
    assert.ok(chaos.events.length && chaos.missed);
  });
}

test('the report of --errors, and its baseline', async () => {
  for (const name of ['counter.js', 'counter.test.js', 'package.json']) write(name, fs.readFileSync(`${root}/deploy/examples/unhandled-error/${name}`, 'utf8'));
  const search = (code, ...words) => expectExit(code, ['test', '--errors', '--report=errors.json', ...words, '--', process.execPath, 'counter.test.js']);
  const report = () => assertFormat('ErrorsReport', JSON.parse(read('errors.json')));
  await search(0, '--saveBaseline=accepted.json');
  assert.equal(report().findings[0].kind, 'unhandled-error');
  assertFormat('Baseline', JSON.parse(read('accepted.json')));
  await search(0, '--baseline=accepted.json');
  assert.ok(report().spared.length);
});

test('a plan with and without a dump, and its rehearsal', async () => {
  const documents = generate(i => ({ tenant: i * 7919 % 500, serial: i, tags: [1, 2], ...i % 4 && { region: i % 2 } }), 2000);
  writeCollection(`${work}/dump`, 'shop', 'c', documents, [{ key: { tags: 1 } }]);
  write('queries.log', [
    ...documents.slice(0, 400).map(({ tenant }) => findLine('shop.c', { tenant })),
    ...documents.slice(0, 50).map(({ serial }) => findLine('shop.c', { serial })),
    logLine('shop.c', { update: 'c', updates: [{ q: { tenant: 1 }, u: { $set: { serial: 0 } }, multi: true }] }),
    'This line is skipped.\n',
  ].join(''));
  const input = ['plan', '--dump=dump', '--queries=queries.log'];
  const [{ candidates, excluded }] = (await output('Plan', [...input, '--growth=1000', '--showValues'])).collections;
  assert.ok(candidates.length && excluded.length);
  await output('Plan', ['plan', '--queries=queries.log']);
  const { rehearsal } = await output('Plan', [...input, '--try', '--shards=2', '--shardKey=shop.c={tenant: 1}']);
  assert.equal(rehearsal.collections.length, 1);
});
