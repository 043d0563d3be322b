// `shardlet ready`, and the behaviour of the tools in a Kubernetes pod. tests/release/kubernetes has the tests with real pods.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { commandsOn } from '../../support/fault-commands.mjs';
import { copyImageScripts } from '../../support/image.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, shardlet, work } from '../../support/program.mjs';
import { add, hello, newStableCluster, primaryOf, relaunch, run, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { startMock } from '../../support/wire.mjs';
import { certificate, file } from '../auth/fixtures.mjs';

const becomesReady = daemon => until(async () => (await shardlet(['ready', '--port', daemon.port])).code === 0);
const isNotReady = (daemon, reason) => commandsOn(`mongodb://${daemon.hostPort}/`).rejects('ready', reason);

test('a member is ready if it has its data and its vote, and knows its primary', quickToo(), async t => {
  const cluster = newStableCluster(t), [primary] = await startSet(cluster, [{}]);
  await becomesReady(primary);
  const member = await cluster.daemon('shardd', 'new', ['--replSet', 'set']);
  await isNotReady(member, /has not added it yet/);
  const added = add(primary, 1, member, { priority: 0 });
  await becomesReady(member);
  assert.equal((await run(primary, { replSetGetStatus: 1 })).votingMembersCount, 2);
  await added;
  await run(member, { replSetMaintenance: true });
  await isNotReady(member, /maintenance mode/);
  await primary.stop('SIGKILL');
  await isNotReady(primary, /refused/);
  await relaunch(member);
  await until(async () => (await hello(member)).secondary);
  await isNotReady(member, /knows no primary/);
});

// A real member leaves this state too quickly.
test('a secondary with a pending vote is not ready', async () => {
  const hostPort = await startMock(() => ({ ok: 1, setName: 'set', secondary: true, primary: '127.0.0.1:1', votePending: true }));
  await isNotReady({ hostPort }, /vote does not count/);
});

test('in the image, the temporary server of the initialization is ready only for the scripts', async t => {
  const [server] = await startSet(newStableCluster(t), [{}]), env = { ...process.env, ...copyImageScripts() };
  const probe = more => spawnSync('shardlet.sh', ['ready', '--port', server.port], { env: { ...env, ...more }, encoding: 'utf8' });
  await until(() => probe().status === 0);
  fs.writeFileSync(`${work}/initializing`, '');
  const { status, stderr } = probe();
  assert.equal(status, 1);
  assert.match(stderr, /scripts are running/);
  assert.equal(probe({ SHARDLET_INITIALIZING: '1' }).status, 0);
});

test('a router with access control and TLS is ready without a login', async t => {
  certificate('server', '/CN=server', { host: 'IP:127.0.0.1' });
  const port = await reservePorts(3), data = newFolder('data'), uri = `mongodb://127.0.0.1:${port}/`;
  const up = () => expectExit(0, ['up', '--detach', '--data', data, '--port', port, '--shards', 1, '--auth', '--tlsMode', 'requireTLS',
    '--tlsCertificateKeyFile', file('server.pem'), '--tlsCAFile', file('server.crt')]);
  const down = () => expectExit(0, ['down', '--data', data]);
  t.after(down);
  await up();
  const secure = `${uri}?tls=true&tlsCAFile=${file('server.crt')}`;
  await expectExit(0, ['ready', '--uri', `${secure}&tlsCertificateKeyFile=${file('server.pem')}`]);
  await commandsOn(secure).rejects('ready', /is not ready/);
  await commandsOn(uri).rejects('ready', /is not ready/);
  await expectExit(2, ['ready', '--uri', uri, '--port', port]);

  await t.test('its cluster starts again after fsGroup has changed the modes of its files', async () => {
    await down();
    execFileSync('chmod', ['-R', 'g+rwX', data]);
    await up();
    assert.equal(fs.statSync(`${data}/cluster.key`).mode & 0o777, 0o600);
  });
});

test('in a pod, the process commands name the kubectl command', async t => {
  const pod = { SHARDLET_RUN_PREFIX: `${newFolder('pod')}/daemon-`, KUBERNETES_SERVICE_HOST: '127.0.0.1', SHARDLET_POD_NAMESPACE: 'shop' };
  Object.assign(process.env, pod);
  t.after(() => Object.keys(pod).forEach(name => delete process.env[name]));
  const primary = await primaryOf(await startSet(newStableCluster(t), [{}]));
  const { rejects } = commandsOn(`mongodb://${primary.hostPort}/`);
  await rejects('kill set-primary', new RegExp(`^  kubectl -n shop exec ${os.hostname()} -- sh -c 'kill -KILL `, 'm'));
  await rejects('restart set-primary', new RegExp(`^  kubectl -n shop delete pod ${os.hostname()}$`, 'm'));
  await rejects('revive set', /kubectl -n shop describe pod/);
  await rejects('pause set --for 5s', /kill -STOP .*--for has no effect.*kubectl -n shop exec .*kill -CONT /s);
  await rejects('kill set --clean', /Run this:\n {2}kubectl -n shop delete pod .*\nKubernetes restarts/);
  await rejects('kill set --for 5s', /--for has no effect.*Kubernetes restarts/);
  await rejects('delay set 1s', /^ {2}helm -n shop upgrade .*faults=true$/m);
});

test('in a container, the advice for a fault names its repair', async t => {
  process.env.SHARDLET_RUN_PREFIX = `${newFolder('container')}/daemon-`;
  t.after(() => delete process.env.SHARDLET_RUN_PREFIX);
  const primary = await primaryOf(await startSet(newStableCluster(t), [{}]));
  const { rejects } = commandsOn(`mongodb://${primary.hostPort}/`);
  await rejects('pause set --for 5s', /docker pause (\S+)\n.*--for has no effect.*\n {2}docker unpause \1/);
  await rejects('kill set --clean', /docker stop (\S+)\nTo end it, run:\n {2}docker start \1/);
  await rejects('kill set --for 5s', /docker kill (\S+)\n.*--for has no effect.*\n {2}docker start \1/);
});
