// A data directory keeps its settings, and `up` starts no open cluster for a user who has set a password.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../../deploy/npm/index.mjs';
import { bin, root } from '../../support/environment.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, shardlet, start, work, write } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';
import { certificate, endAll, file } from '../../acceptance/auth/fixtures.mjs';

after(endAll);
const port = await reservePorts(3), PLAIN = ['--shards', 0, '--members', 1];
const rootUser = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' };
const ask = command => send(port, { ...command, $db: 'admin' });
const upWords = (data, words) => ['up', '--data', data, '--port', port, '--detach', '--with', process.pid, ...words];

/** Starts a cluster, and calls `check` with its output before stopping it. */
async function whileUp(data, words, check, env) {
  const output = await expectExit(0, upWords(data, words), env);
  try { await check?.(output); } finally { await expectExit(0, ['down', '--data', data]); }
}

/** Returns the settings as a client finds them. */
async function inForce() {
  const parameters = await ask({ getParameter: '*' }), { connections } = await ask({ serverStatus: 1 });
  return {
    mode: parameters.rollbacks ? 'rollbacks' : parameters.realisticFailures ? 'realistic' : 'default',
    faults: (await ask({ shardletFault: 'join' })).ok === 1,
    scripts: (await send(port, { aggregate: 1, cursor: {}, $db: 'admin',
      pipeline: [{ $documents: [{ a: { $function: { body: '() => 1', args: [], lang: 'js' } } }] }] })).ok === 1,
    limited: connections.available < 100,
  };
}
const DEFAULTS = { mode: 'default', faults: true, scripts: true, limited: false };
const OPTIONS = ['--rollbacks', '--setParameter', 'enableTestCommands=0', '--noscripting', '--maxConns', 50, '--failoverTime', '1s'];
const CHANGED = { mode: 'rollbacks', faults: false, scripts: false, limited: true };
const expectSettings = expected => async () => assert.deepEqual(await inForce(), expected);

for (const [data, shape] of [['plain', PLAIN], ['sharded', ['--shards', 1]]]) {
  test(`a plain up restores and prints the settings of a ${data} cluster`, async () => {
    await whileUp(data, [...shape, ...OPTIONS, '--oplogSize', 300, '--setParameter', 'syncFiles=false', '--bind', '127.0.0.1,127.0.0.2']);
    await whileUp(data, [], async output => {
      assert.equal(output.split('\n')[0], 'Using the stored settings: --rollbacks --failoverTime 1s --oplogSize 300 --maxConns 50 --noscripting '
        + '--setParameter enableTestCommands=0');
      assert.deepEqual(await inForce(), CHANGED);
    });
    // Earlier releases wrote only the daemons' command lines.
    fs.rmSync(`${work}/${data}/cluster.settings`);
    await whileUp(data, [], async output => {
      assert.match(output, /^Using the stored settings: .*--rollbacks --oplogSize 300 --setParameter enableTestCommands=0\n/);
      assert.deepEqual(await inForce(), { ...DEFAULTS, mode: 'rollbacks', faults: false });
    });
  });
}

test('an explicit option changes one setting for good, and a failed start changes none', async () => {
  await whileUp('changed', [...PLAIN, ...OPTIONS]);
  await expectExit(2, upWords('changed', ['--noscripting=false', '--shards', 1]));
  await whileUp('changed', ['--realistic'], expectSettings({ ...CHANGED, mode: 'realistic' }));
  await whileUp('changed', ['--setParameter', 'realisticFailures=true'], expectSettings({ ...CHANGED, mode: 'realistic', scripts: true }), { SHARDLET_NOSCRIPTING: '0' });
  await whileUp('changed', ['--realistic=false', '--setParameter', 'enableTestCommands=1']);
  await whileUp('changed', [], expectSettings({ ...DEFAULTS, limited: true }));
  write('changed/cluster.settings', 'realistic: perhaps');
  assert.match((await shardlet(upWords('changed', []))).stderr, /--forgetSettings.*cluster.settings, line 1/);
  await whileUp('changed', ['--forgetSettings']);
  await whileUp('changed', [], expectSettings(DEFAULTS));
});

test('the npm package obeys only its own options', async () => {
  await whileUp('fixture', [...PLAIN, ...OPTIONS]);
  const cluster = await Cluster.start({ data: `${work}/fixture`, port });
  assert.deepEqual(await inForce().finally(() => cluster.stop()), DEFAULTS);
});

test('TLS ends only with --tlsMode disabled', async () => {
  certificate('ca', '/CN=authority');
  certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1' });
  const trust = { tls: true, tlsCAFile: file('ca.crt') }, tlsCertificateKeyFile = file('server.pem');
  const clients = { plain: {}, anonymous: trust, certified: { ...trust, tlsCertificateKeyFile } };
  const admits = (...names) => async () => {
    for (const [name, options] of Object.entries(clients)) {
      const client = new MongoClient(`mongodb://127.0.0.1:${port}/?directConnection=true`, options);
      const rejected = new Promise(resolve => { client.once('serverHeartbeatFailed', () => resolve(false)); });
      const admitted = await Promise.race([rejected, client.connect().then(() => true, () => false)]).finally(() => client.close());
      assert.equal(admitted, names.includes(name), name);
    }
  };
  await whileUp('tls', [...PLAIN, '--tlsMode', 'requireTLS', '--tlsCAFile', trust.tlsCAFile, '--tlsCertificateKeyFile', tlsCertificateKeyFile,
    '--tlsCertificateKeyFilePassword', 'hidden', '--tlsAllowConnectionsWithoutCertificates']);
  await whileUp('tls', [], async output => {
    assert.match(output, /stored settings: --tlsMode requireTLS .*Password xxx /);
    assert.ok(output.includes(`" --tlsCAFile ${trust.tlsCAFile}  `), output);
    await admits('anonymous', 'certified')();
    const [, uri] = (await shardlet(['ready', '--port', port])).stderr.match(/--uri '(.*)'/);
    await expectExit(0, ['ready', '--uri', uri.replace('FILE', trust.tlsCAFile)]);
  });
  await assert.rejects(Cluster.start({ data: `${work}/tls`, port }), /has used TLS/);
  assert.match((await shardlet(['test', '--data', 'tls', '--', 'sh', '-c', 'echo $MONGODB_URI'])).stdout, /tls=true/);
  await whileUp('tls', ['--tlsMode', 'requireTLS'], admits('certified'));
  // Each kind of authority replaces the other.
  await whileUp('tls', ['--setParameter', 'tlsUseSystemCA=true'], async output => assert.doesNotMatch(output, /settings:.*tlsCAFile/),
    { SSL_CERT_FILE: trust.tlsCAFile });
  await whileUp('tls', ['--tlsCAFile', trust.tlsCAFile], async output => assert.doesNotMatch(output, /tlsUseSystemCA/));
  await whileUp('tls', ['--tlsMode', 'disabled']);
  await whileUp('tls', [], admits('plain'));
});

test('a root password needs --auth or --auth=false', async () => {
  const code = expected => async () => assert.equal((await ask({ listDatabases: 1 })).code, expected);
  for (const env of [rootUser, { MONGO_INITDB_ROOT_PASSWORD_FILE: 'password' }]) await expectExit(2, upWords('root', PLAIN), env);
  assert.ok(!fs.existsSync(`${work}/root`));
  await whileUp('root', [...PLAIN, '--auth=false'], code(undefined), rootUser);
  await whileUp('root', ['--auth'], code(13), rootUser);
  await whileUp('root', [], code(13), rootUser);
  const { stderr } = await shardlet(upWords('root', ['--auth=false']));
  await code(13)().finally(() => expectExit(0, ['down', '--data', 'root']));
  assert.match(stderr, /stays on, because root\/cluster.key/);
});

test('the script of make run obeys the variables of the Compose cluster', async () => {
  for (const [variables, check] of [
    [{ ROLLBACKS: '1', FAULTS: '0' }, expectSettings({ ...DEFAULTS, mode: 'rollbacks', faults: false })],
    [{ REALISTIC: 'yes' }, expectSettings({ ...DEFAULTS, mode: 'realistic', faults: false })],
    [rootUser, async () => assert.equal((await ask({ listDatabases: 1 })).code, 13)],
  ]) {
    const env = { BIN: bin, DATA: 'made', PORT: port, SHARDS: 0, MEMBERS: 1, ...variables };
    const { child, output, done } = start(`${root}/deploy/local-cluster.sh`, ['start'], { env });
    await until(() => output.stdout.includes('The cluster is up') || assert.equal(child.exitCode, null, output.stderr));
    await check().finally(() => { child.kill(); return done; });
  }
});
