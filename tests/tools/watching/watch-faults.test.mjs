// The cases of `shardlet watch` that wait for timeouts or need a cluster of their own.
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { startDaemon } from '../../support/daemon.mjs';
import { bin } from '../../support/environment.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { shardlet, watch } from '../../support/watching.mjs';

async function launch(t, options) {
  const cluster = await launchCluster({ shards: 1, ...options });
  t.after(() => cluster.stop());
  return cluster;
}

/** Runs `shardlet up`, for options that the npm package does not have. Returns the launcher and its first line. */
async function up(t, args, options) {
  const launcher = startDaemon('shardlet', ['up', '--temporary', '--json', '--shards', 1, '--port', await reservePorts(4) + 1, ...args], options);
  t.after(() => launcher.stop());
  return { launcher, ...JSON.parse(await launcher.ready(() => launcher.lines[0])) };
}

test('cuts are reported, and a daemon behind a cut has not failed', async t => {
  const cluster = await launch(t, { members: 3, routers: 2 }), w = await watch(t, '--data', cluster.data), peers = ['cfg-1', 'cfg-2', 'cfg-3'];
  await cluster.cut('mongos-1', { from: 'cfg' });
  await w.event('network', { name: 'mongos-1', cut: true, peers });
  const { code, lines } = await shardlet(t, ['status', '--uri', cluster.uri]).ended;
  assert.match(lines.join('\n'), /cfg-\d +primary .* cut from mongos-1/);
  assert.equal(code, 0);
  await cluster.join();
  await w.event('network', { name: 'mongos-1', cut: false, peers });
  assert.deepEqual([...w.events('member'), ...w.events('election')], []);
});

test('the writer leaves a paused router, and fails if it cannot verify', async t => {
  const cluster = await launch(t, { routers: 2 }), w = await watch(t, '--write', '--data', cluster.data);
  await cluster.pause('mongos-1');
  await w.event('router', { name: 'mongos-1', state: 'paused' });
  const since = Date.now();
  await w.event('writes', { at: at => at > since, perSecond: n => n > 0 });
  await cluster.kill('sh1');
  assert.equal((await shardlet(t, ['status', '--uri', cluster.uri]).ended).code, 1);
  assert.equal((await w.stop()).code, 1);
  assert.equal(w.events('summary')[0].verified, false);
});

test('a run without any acknowledged write fails', async t => {
  const cluster = await launch(t);
  await cluster.kill('sh1');
  const w = shardlet(t, ['watch', '--write', '--data', cluster.data]);
  await w.line(line => line.includes('sh1 was killed'));
  const { code, lines } = await w.stop();
  assert.deepEqual([code, lines.at(-1)], [1, '0 writes were acknowledged, so nothing was verified.']);
});

test('status lists the current shards on a router that did not change them', async t => {
  const cluster = await launch(t, { routers: 2 }), { host } = (await cluster.status()).find(member => member.name === 'mongos-2');
  const listsShard = async () => (await shardlet(t, ['status', '--uri', `mongodb://${host}`]).ended).lines.join().includes('sh2');
  assert.equal(await listsShard(), false);
  await cluster.addShard();
  assert.equal(await listsShard(), true);
  await cluster.removeShard('sh2');
  assert.equal(await listsShard(), false);
});

test('a rolling restart is reported for every daemon', async t => {
  const cluster = await launch(t, { routers: 2 }), w = await watch(t, '--data', cluster.data);
  const { names } = await cluster.restart();
  for (const name of names) await w.line(line => line.includes(`${name} was restarted`) || line.includes(`${name} is back`));
});

test('a stale router without config servers is reported as waiting, and then with its outcome', async t => {
  const cluster = await launch(t, { shards: 2, routers: 2 }), w = await watch(t, '--data', cluster.data);
  const [first, second] = (await cluster.status()).filter(m => m.set === 'mongos').map(m => new MongoClient(`mongodb://${m.host}`));
  const admin = first.db('admin'), orders = second.db('shop').collection('orders');
  try {
    await admin.command({ enableSharding: 'shop', primaryShard: 'sh1' });
    await admin.command({ shardCollection: 'shop.orders', key: { _id: 1 } });
    await orders.insertOne({ _id: 1 });
    await cluster.cut('mongos-2', { from: 'cfg' });
    await admin.command({ moveChunk: 'shop.orders', find: { _id: 1 }, to: 'sh2' });
    const read = orders.findOne(), { text } = await w.event('stale', { command: 'find' });
    await cluster.join();
    assert.deepEqual(await read, { _id: 1 });
    assert.match(text, /not been able to retry/);
    const outcome = await w.event('outcome', { command: 'find', afterMs: ms => ms >= 2000 });
    assert.equal(w.events('stale').filter(e => e.command === 'find').length, 1, 'a program can count the rejections');
    assert.deepEqual([outcome.retriedOn, outcome.waiting, outcome.failure], [['sh2'], undefined, undefined]);
  } finally {
    await Promise.all([first.close(), second.close()]);
  }
});

test('a narrow terminal keeps a duration on one line', async t => {
  const cluster = await launch(t), env = { ...process.env, SHELL: '/bin/sh', BIN: bin, DATA: cluster.data };
  const terminal = spawn('script', ['-qc', 'stty cols 43; exec "$BIN/shardlet" watch --write --data "$DATA"', '/dev/null'], { env });
  t.after(() => terminal.kill());
  let screen = '';
  terminal.stdout.on('data', text => { screen += text; });
  await until(() => /\d\s+m?s\r/.test(screen));
  terminal.stdin.write('\x03');
  await once(terminal, 'close');
  assert.doesNotMatch(screen, /^ +m?s\r/m);
});

test('the probes never call a frozen member unreachable', async t => {
  const cluster = await launch(t, { members: 3, shards: 3 }), w = await watch(t, '--write', '--data', cluster.data);
  const router = new MongoClient(cluster.uri), admin = router.db('admin'), roles = new Map();
  t.after(() => router.close());
  let reply = await admin.command({ shardletWatch: 1 });
  const failedMembers = async () => {
    reply = await admin.command({ shardletWatch: 1, started: reply.started, next: reply.next });
    const events = reply.events.toString().split('\n').filter(Boolean).map(line => JSON.parse(line));
    for (const { name, role } of events.filter(event => event.type === 'member')) {
      assert.notEqual(role, 'unreachable');
      roles.set(name, role);
    }
    return [...roles.values()].filter(role => role === 'unresponsive').length;
  };
  // During the harness's long election timeout, the router's monitors interrupt many probes.
  await Promise.all(['sh1', 'sh2', 'sh3'].map(set => cluster.pause(`${set}-primary`)));
  await until(async () => await failedMembers() >= 3);
  await cluster.continue();
  assert.equal((await w.stop()).code, 0);
});

test('an arbiter joins and leaves', async t => {
  const cluster = await launch(t, { members: 2 }), w = await watch(t, '--data', cluster.data), port = await reservePorts();
  const arbiter = startDaemon('shardd', ['--replSet', 'sh1', '--port', port, '--dbpath', newFolder('arbiter')]);
  const { host } = (await cluster.status()).find(member => member.set === 'sh1');
  const router = new MongoClient(cluster.uri), set = new MongoClient(`mongodb://${host}/?replicaSet=sh1`);
  t.after(() => Promise.all([arbiter.stop(), router.close(), set.close()]));
  await router.db('admin').command({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 } });
  const reconfigure = (...extra) => untilNoError(async () => {
    const { config } = await set.db('admin').command({ replSetGetConfig: 1 });
    return set.db('admin').command({ replSetReconfig: { ...config, version: config.version + 1, members: [...config.members.slice(0, 2), ...extra] } });
  });
  await reconfigure({ _id: 2, host: `127.0.0.1:${port}`, arbiterOnly: true });
  await w.event('member', { name: 'sh1-3', state: 'arbiter' });
  await reconfigure();
  await w.event('member', { name: 'sh1-3', state: 'removed' });
});

test('access control requires a login with the role clusterMonitor', async t => {
  const { port, data } = await up(t, ['--auth', '--routers', '2'], { env: { ...process.env, MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' } });
  const uri = user => `mongodb://${user}:secret@127.0.0.1:${port}/`, root = new MongoClient(uri('root'));
  const createUser = role => root.db('admin').command({ createUser: role, pwd: 'secret', roles: [role] });
  await Promise.all(['clusterMonitor', 'readWriteAnyDatabase'].map(createUser)).finally(() => root.close());
  for (const [args, message] of [
    [['--data', data], /requires a login/],
    [['--uri', uri('root').replace('secret', 'wrong')], /rejected the user name or the password/],
    [['--uri', uri('readWriteAnyDatabase')], /needs the role clusterMonitor/],
    [['--uri', uri('clusterMonitor'), '--write'], /Cannot write/],
  ]) {
    const { code, errors } = await shardlet(t, ['watch', ...args]).ended;
    assert.deepEqual([code, errors.length], [1, 1]);
    assert.match(errors[0], message);
  }
  const { sources } = JSON.parse((await shardlet(t, ['requests', '--json', '--uri', uri('clusterMonitor')]).ended).lines[0]);
  assert.deepEqual(sources.map(source => source.reached), [true, true]);
  const w = await watch(t, '--write', '--uri', uri('root'));
  assert.doesNotMatch(fs.readFileSync(`/proc/${w.pid}/cmdline`, 'utf8'), /secret/);
  assert.equal((await w.stop()).code, 0);
});

test('TLS needs no client certificate, and the settings of a launcher replace no login', async t => {
  const pem = path.join(newFolder('tls'), 'server.pem'), login = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' };
  const request = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-subj', '/CN=127.0.0.1', '-keyout', '-'];
  fs.writeFileSync(pem, execFileSync('openssl', request, { stdio: 'pipe' }));
  const tls = ['--tlsMode', 'requireTLS', '--tlsCertificateKeyFile', pem, '--tlsCAFile', pem, '--tlsAllowConnectionsWithoutCertificates'];
  const { port, data } = await up(t, ['--auth', ...tls], { env: { ...process.env, ...login } }), uri = `mongodb://root:secret@127.0.0.1:${port}/?tls=true`;
  assert.equal((await (await watch(t, '--write', '--uri', `${uri}&tlsCAFile=${pem}`)).stop()).code, 0);
  assert.match((await shardlet(t, ['status', '--uri', uri]).ended).errors[0], /self.signed certificate/);
  assert.match((await shardlet(t, ['watch', '--data', data]).ended).errors[0], /requires a login/);
  await shardlet(t, ['watch', '--data', data], login).line(line => line.includes('1 shard and 1 router'));
});

// The address exists only in a new network namespace.
const address = '192.0.2.1', isolated = ['unshare', '--map-root-user', '--net', 'sh', '-ec', `ip link set lo up; ip address add ${address} dev lo; exec "$@"`, 'sh'];
const skip = spawnSync(isolated[0], [...isolated.slice(1), 'true']).status !== 0 && 'It needs network namespaces and ip.';

test('other addresses than loopback need --liveViewForwarded', { skip }, async t => {
  for (const [args, expected] of [[[], /only on the router's machine/], [['--liveViewForwarded'], /sh1 +primary/]]) {
    const { launcher, port } = await up(t, ['--bind', '0.0.0.0', ...args], { wrapper: isolated });
    const status = [path.join(bin, 'shardlet'), 'status', '--uri', `mongodb://${address}:${port}`];
    assert.match(spawnSync('nsenter', ['--target', launcher.child.pid, '--user', '--net', '--preserve-credentials', ...status]).output.join(''), expected);
  }
});

test('the demo shows a stale router', async t => {
  const demo = shardlet(t, ['demo']);
  await demo.line(line => line.includes('sh1 has version 2|1 and replied StaleConfig'));
  assert.match(demo.lines.join('\n'), /^(\d+) inserts were acknowledged, \1 are there.\nThe slowest insert took .* The client saw no error.$/m);
  assert.equal((await demo.stop()).code, 0);
});

test('the demo reports the errors of its client', async t => {
  const demo = shardlet(t, ['demo']);
  await demo.line(line => line.includes('A client now inserts'));
  const [uri] = demo.lines.join(' ').match(/mongodb:\S+/);
  for (const command of ['cut', 'join']) await shardlet(t, [command, 'mongos', '--uri', uri]).ended;
  assert.match(await demo.line(line => line.includes('The slowest insert')), /The client retried after \d+ error/);
  await demo.stop();
});
