// A setting is obeyed or rejected, and it is never silently ignored.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { Decimal128 } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { commandsOn } from '../../support/fault-commands.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { isListening, reservePorts } from '../../support/ports.mjs';
import { shardlet as runProgram, write } from '../../support/program.mjs';
import { has, startForFaults } from '../../support/suite-cluster.mjs';
import { send } from '../../support/wire.mjs';

const REJECTED = [
  ['cut', { fro: 'clients' }, /\bfro'/],
  ['cut', { from: [] }, /1 to 64 targets/],
  ['cut', { from: ['clients', 'nobody'] }, /there is no 'nobody'/],
  ['cut', { from: ['clients', 'cfg'], close: true }, /'close' requires/],
  ['cut', { for: '1m', duration: '2m' }, /two values/],
  ['cut', { wait: 'yes' }, /true or false|wrong type/],
  ['join', { duration: '1m' }, /no option 'duration'/],
  ['lag', { duration: 5, from: 'cfg' }, /no option 'from'/],
  ['pause', { clean: true }, /no option 'clean'/],
  ['kill', { from: 'cfg' }, /no option 'from'/],
  ['revive', { what: 1 }, /must be a UTF-8 string|wrong type/],
  ['kill', { what: 'x'.repeat(2000) }, /at most 1024 bytes/],
  ['step-down', { next: true }, /no option 'next'/],
  ['hold', { what: null, step: 'cloning' }, /requires a kind/],
  ['release', { for: 5 }, /no option 'for'/],
];

test('the fields of faults', async t => {
  const umask = process.umask(0);
  const { cluster, connect, shardlet, stop } = await startForFaults({ shards: 1, members: 1 }).finally(() => process.umask(umask));
  t.after(stop);
  const admin = connect(cluster.uri).db('admin'), socket = path.join(cluster.data, 'control.sock');
  const request = fields => json(net.connect(socket).end(JSON.stringify(fields)));
  const row = async name => (await cluster.status()).find(m => m.name === name);

  await t.test('only the owner can use the socket', () => assert.equal(fs.statSync(socket).mode & 0o777, 0o600));

  await t.test('a driver and the socket get the same rejections', async () => {
    for (const [name, fields, message] of REJECTED) {
      await assert.rejects(admin.command({ shardletFault: name, what: 'sh1', ...fields }), message);
      assert.match((await request({ do: name, what: 'sh1', ...fields })).text, message);
    }
    await assert.rejects(admin.command({ shardletFault: 'kill', what: '\x01'.repeat(15e6) }), /at most 1024 bytes/);
    for (const name of ['reset', 'down']) assert.match((await request({ do: name, what: 'sh1' })).text, /whole cluster/);
    has(await row('sh1'), { state: 'primary', clientCuts: undefined, cutFrom: undefined });
  });

  await t.test('a clear request is obeyed', async () => {
    await admin.command({ shardletFault: 'cut', what: 'sh1', from: 'app:a', duration: Decimal128.fromString('6e5'), next: false, for: null });
    assert.deepEqual((await row('sh1')).timers?.map(timer => timer.from), ['app:a']);
    const peers = ['app:b', 'cfg', 'app:c', 'mongos'].flatMap(peer => ['--from', peer]);
    has(await shardlet('cut', 'sh1', ...peers), { code: 0 });
    has(await row('sh1'), { cutFrom: ['cfg', 'mongos'], clientCuts: ['a', 'b', 'c'].map(app => ({ app, close: false })) });
    await commandsOn(cluster.uri).run(`join sh1 ${peers.join(' ')}`);
    has(await row('sh1'), { cutFrom: undefined, clientCuts: [{ app: 'a', close: false }] });
  });

  await t.test('a release may name its hold, but no other one', async () => {
    const hold = { what: 'migration', step: 'cloning' };
    await admin.command({ shardletFault: 'hold', ...hold });
    for (const other of [{ what: 'commit' }, { ...hold, step: '1' }])
      await assert.rejects(admin.command({ shardletFault: 'release', ...other }), /another hold. The next migration/);
    has(await admin.command({ shardletFault: 'release', ...hold }), { state: 'none' });
    has(await request({ do: 'release', what: 'migration' }), { ok: true });
  });

  await t.test('a router is no replica set', () => commandsOn(`${cluster.uri}?replicaSet=sh1`).rejects('reset', /replicaSet=sh1, but .* is a router/));
});

test('--uri checks replicaSet', async t => {
  const [dev, tests] = await Promise.all(['dev', 'tests'].map(async replSet => {
    const { cluster, connect, stop } = await startForFaults({ shards: 0, members: 1, replSet });
    t.after(stop);
    const orders = connect(cluster.uri).db('shop').collection('orders');
    await orders.insertOne({});
    return { host: `127.0.0.1:${cluster.port}`, orders };
  }));
  for (const line of ['reset', 'expire', 'report', 'label', 'status', 'watch', 'ready', 'join'])
    await commandsOn(`mongodb://${dev.host}/?replicaset=tests`).rejects(line, /replicaSet=tests, but .* belongs to the replica set dev/);
  await commandsOn(`mongodb://${dev.host}/?w=1;replicaSet=tests`).rejects('reset', /belongs to the replica set dev/);
  for (const query of ['replicaSet=dev;w=1', 'appName=a;b', 'ssl=no']) await commandsOn(`mongodb://${dev.host}/?${query}`).run('join');
  const both = commandsOn(`mongodb://${dev.host},${tests.host}/?replicaSet=tests`);
  assert.equal((await both.run('status')).sets[0].set, 'tests');
  await both.run('reset');
  assert.deepEqual([await dev.orders.countDocuments(), await tests.orders.countDocuments()], [1, 0]);
});

test('the socket works if the file system rejects chmod(), as virtiofs does', async t => {
  const library = path.join(newFolder('chmod'), 'chmod.so'), data = newFolder('shared');
  const input = '#include <errno.h>\nint chmod(const char *path, unsigned mode) { errno = EINVAL; return -1; }';
  execFileSync('cc', ['-shared', '-fPIC', '-x', 'c', '-o', library, '-'], { input });
  const env = { LD_PRELOAD: library, ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  await runProgram(['up', '--shards', 0, '--members', 1, '--port', 0, '--data', data, '--detach', '--with', process.pid], env);
  t.after(() => runProgram(['down', '--data', data]));
  has(await runProgram(['status', '--data', data]), { code: 0 });
});

test('an unusable credential file stops the start', async () => {
  for (const [content, message] of [['', /is empty/], ['\ufeff\r\n', /is empty/], [' \n', /is empty/], ['root\t\n\n', /ends with a space/]]) {
    const file = write('credential', content);
    const { stderr } = await runProgram(['test', '--auth', '--', 'true'], { MONGO_INITDB_ROOT_USERNAME_FILE: file, MONGO_INITDB_ROOT_PASSWORD_FILE: file });
    assert.match(stderr, message);
  }
});

test('a daemon warns if it listens beyond loopback without access control', async t => {
  for (const [argv, expected] of [[[], 0], [['--bind_ip', '0.0.0.0', '--auth'], 0], [['--bind_ip', '0.0.0.0'], 1]]) {
    const port = await reservePorts(), folder = newFolder('open'), file = path.join(folder, 'log');
    const daemon = startDaemon('mongod', ['--port', port, '--dbpath', folder, '--logpath', file, ...argv]);
    t.after(() => daemon.stop());
    await daemon.ready(() => isListening(port));
    const { log = [] } = await send(port, { getLog: 'startupWarnings', $db: 'admin' });
    assert.equal(log.length, expected);
    assert.deepEqual(fs.readFileSync(file, 'utf8').split('\n').filter(line => line.includes('Access control is not enabled')), log);
  }
});
