// The addresses that a launcher's members report. 127.0.0.2 stands for a container's address. tests/release/docs/docker.mjs has real ones.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { quickToo } from '../../support/environment.mjs';
import { expectExit, program, shardlet, start } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { certificate, endAll, file } from '../../acceptance/auth/fixtures.mjs';

const UP = ['up', '--temporary', '--port', 0, '--detach', '--with', process.pid, '--bind', '127.0.0.1,127.0.0.2,127.0.1.1'];
after(endAll);

async function up(t, words, env) {
  const output = await expectExit(0, [...UP, ...words], env), port = Number(output.match(/127.0.0.1:(\d+)/)[1]);
  t.after(() => expectExit(0, ['down', '--port', port]));
  return { output, port };
}

async function command(address, body, options) {
  const client = new MongoClient(`mongodb://${address}/`, options);
  return client.db('admin').command(body).finally(() => client.close());
}

const hostsIn = ({ hosts, passives = [], primary, me }) => [...new Set([...hosts, ...passives, primary ?? me, me].map(address => address.split(':')[0]))];
const reported = async (address, options) => hostsIn(await command(address, { hello: 1 }, { directConnection: true, ...options }));

test('each client gets an address that it can reach', async t => {
  const { output, port } = await up(t, ['--shards', 0], { SHARDLET_RUN_PREFIX: 'daemon-' }), neighbour = `127.0.0.2:${port + 2}`;
  assert.ok(output.includes(`-p 127.0.0.1:${port}-${port + 2}:${port}-${port + 2}`), output);
  await untilNoError(async () => {
    const { config } = await command(neighbour, { replSetGetConfig: 1 });
    config.members[2].priority = 0;
    return command(neighbour, { replSetReconfig: { ...config, version: config.version + 1 } });
  });
  for (const [host, expected] of [['127.0.0.2', '127.0.0.2'], ['127.0.0.1', '127.0.0.1'], ['127.0.1.1', '127.0.0.1']])
    assert.deepEqual(await reported(`${host}:${port}`), [expected]);
  assert.deepEqual(hostsIn((await command(neighbour, { serverStatus: 1 })).repl), ['127.0.0.2']);
  await untilNoError(async () => {
    const { primary } = await command(neighbour, { hello: 1 });
    return command(neighbour, { replSetSyncFrom: primary }, { directConnection: true });
  });
});

test('--advertise applies to all drivers, but not to the launcher', quickToo(), async t => {
  const { port } = await up(t, ['--shards', 0], { SHARDLET_ADVERTISE: 'Mongo.invalid' });
  for (const host of ['127.0.0.1', '127.0.0.2']) assert.deepEqual(await reported(`${host}:${port}`), ['mongo.invalid']);
  for (const words of [['step-down', 'rs0'], ['reset'], ['status'], ['delay', `mongo.invalid:${port + 1}`, 0]]) await expectExit(0, [...words, '--port', port]);
  for (const host of ['mongo:27017', 'a,b', 'mongodb://a', '0.0.0.0', ''])
    assert.match((await shardlet([...UP, '--shards', 0, `--advertise=${host}`])).stderr, /--advertise/, host);
  assert.match((await shardlet([...UP, '--advertise', 'mongo'])).stderr, /needs a replica set/);
});

const isolated = ['--map-root-user', '--net', 'sh', '-ec', 'ip link set lo up; exec "$@"', 'sh'];
const skip = spawnSync('unshare', [...isolated, 'true']).status !== 0 && 'It needs network namespaces and ip.';

test('up names --advertise if a gateway would get a loopback address', { skip }, async () => {
  const rows = [
    [true, '--shards', 0, '--bind', '0.0.0.0'],
    [false, '--shards', 0, '--bind', '127.0.0.2,localhost'],
    [false, '--shards', 0, '--bind', '0.0.0.0', '--advertise', 'mongo.invalid'],
    [false, '--shards', 1, '--bind', '0.0.0.0'],
  ];
  for (const [expected, ...words] of rows) {
    const { child, output, done } = start('unshare', [...isolated, program, 'up', '--temporary', '--members', 1, ...words]);
    await until(() => output.stdout.includes('Restart daemons')).finally(() => child.kill());
    assert.equal(/gateway.*--advertise/.test((await done).stdout), expected, words.join(' '));
  }
});

test('a router that appears as a member reports the same addresses', async t => {
  const { output, port } = await up(t, ['--shards', 1, '--replSet', 'rs0'], { SHARDLET_RUN_PREFIX: 'daemon-' });
  assert.match(output, /Keep the numbers the same/);
  for (const host of ['127.0.0.1', '127.0.0.2']) assert.deepEqual(await reported(`${host}:${port}`), [host]);
});

test('a client with TLS gets no address that the certificate lacks', async t => {
  certificate('ca', '/CN=authority');
  certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1,DNS:localhost' });
  const files = { tlsCAFile: file('ca.crt'), tlsCertificateKeyFile: file('server.pem') };
  const { port } = await up(t, ['--shards', 0, '--members', 1, '--tlsMode', 'requireTLS', ...Object.entries(files).map(([name, path]) => `--${name}=${path}`)]);
  assert.deepEqual(await reported(`127.0.0.2:${port}`, { tls: true, servername: 'localhost', ...files }), ['127.0.0.1']);
});
