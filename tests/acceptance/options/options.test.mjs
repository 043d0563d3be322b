// mongod accepts MongoDB's command lines and configuration files.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { bin } from '../../support/environment.mjs';
import { newFolder } from '../../support/outcome.mjs';

const folder = newFolder('options');

let files = 0;
function file(text) {
  const name = path.join(folder, `file-${files++}`);
  fs.writeFileSync(name, text, { mode: 0o600 });
  return name;
}

/** Starts mongod, calls `use`, and stops the daemon with --shutdown. */
async function withMongod(args, use) {
  const dbpath = fs.mkdtempSync(path.join(folder, 'db'));
  const daemon = startDaemon('mongod', ['--port', '0', '--dbpath', dbpath, ...args]), log = [], clients = [];
  daemon.output.on('line', line => log.push(JSON.parse(line)));
  try {
    const { port } = (await daemon.ready(() => log.find(line => line.id === 23016))).attr;
    const connect = options => clients[clients.push(new MongoClient(`mongodb://127.0.0.1:${port}/`, { directConnection: true, ...options })) - 1];
    const client = connect();
    await use({ client, connect, log, pid: daemon.child.pid, admin: command => client.db('admin').command(command) });
    await Promise.all(clients.map(c => c.close()));
    daemon.expectShutdown();
    assert.equal((await startDaemon('mongod', ['--dbpath', dbpath, '--shutdown']).expectShutdown()).code, 0);
    assert.equal((await daemon.exited).code, 0);
  } finally {
    await Promise.all(clients.map(c => c.close()));
    await daemon.stop('SIGKILL');
  }
}

test('tuning options are accepted with one log line each', () => withMongod(
  ['--quiet', '--directoryperdb', '--enableMajorityReadConcern', '--sslMode', 'disabled', '--setParameter', 'diagnosticDataCollectionEnabled=false'],
  async ({ log, pid, admin }) => {
    assert.deepEqual(log.filter(line => line.msg.startsWith('Ignoring')).map(line => line.attr.option ?? line.attr.name),
      ['quiet', 'directoryperdb', 'diagnosticDataCollectionEnabled']);
    await admin({ setParameter: 1, periodicNoopIntervalSecs: 1 });
    assert.equal(fs.readFileSync(`/proc/${pid}/comm`, 'utf8'), 'mongod\n');
  }));

test('the settings of a YAML file take effect, and the command line takes precedence', () => withMongod(['-vv', '--setParameter', 'ttlMonitorSleepSecs=7', '-f', file(`
net: {bindIp: 'localhost, 127.0.0.1', ipv6: false, compression: {compressors: zlib}}
storage: {wiredTiger: {engineConfig: {cacheSizeGB: 0.25, journalCompressor: none}}}
systemLog: {verbosity: 1, component: {replication: {election: {verbosity: 3}}}}
operationProfiling: {mode: all, slowOpSampleRate: 0.5}
setParameter: {ttlMonitorSleepSecs: 9}
`)], async ({ admin, client }) => {
  const parameters = await admin({ getParameter: '*' });
  assert.deepEqual([parameters.storeCacheSizeKB, parameters.logLevel, parameters.ttlMonitorSleepSecs], [262144, 2, 7]);
  assert.equal(parameters.logComponentVerbosity.replication.election.verbosity, 3);
  assert.deepEqual((await admin({ hello: 1, compression: ['snappy', 'zlib'] })).compression, ['zlib']);
  await client.db('shop').collection('orders').insertOne({});
  assert.equal(await client.db('shop').collection('system.profile').countDocuments({ op: 'insert' }), 1);
  assert.equal((await client.db('shop').command({ profile: -1 })).sampleRate, 0.5);
}));

test('a quoted cluster role selects the config server', () => withMongod(
  ['-f', file('sharding:\n  clusterRole: "configsvr"\nreplication:\n  replSet: cfg\nsetParameter:\n  orphanCleanupDelaySecs: 1\n  loadBalancerPort: 27016\n')],
  ({ log }) => assert.equal(log.find(line => line.msg === 'Starting').attr.program, 'configsvr')));

test('a file of name=value lines is read', () => withMongod(['-f', file('\ufeff# old\r\nslowms = 7 # ms\r\nlogappend=true\r\nverbose=vvv\r\n')],
  async ({ admin }) => assert.deepEqual([(await admin({ profile: -1 })).slowms, (await admin({ getParameter: 1, logLevel: 1 })).logLevel], [7, 3])));

test('authenticationMechanisms disables the other mechanisms', () => withMongod(
  ['--keyFile', file('\ufeff---\n# two keys\n- abcdefgh # new\n- ijklmnop\n'), '--setParameter', 'authenticationMechanisms=SCRAM-SHA-256'],
  async ({ admin, connect }) => {
    await admin({ createUser: 'u', pwd: 'p', roles: ['root'] });
    const auth = { username: 'u', password: 'p' };
    await connect({ auth, serverApi: { version: '1', strict: true } }).db('shop').createCollection('orders');
    await assert.rejects(connect({ auth, authMechanism: 'SCRAM-SHA-1' }).connect(), { code: 334 });
    await connect({ auth: { username: '__system', password: 'ijklmnop' }, authSource: 'local' }).connect();
  }));

test('options that would change results or security are rejected by name', () => {
  for (const [program, args, message] of [
    ['mongod', ['--transitionToAuth'], /--transitionToAuth is not supported/],
    ['mongod', ['--enableMajorityReadConcern', 'false'], /--enableMajorityReadConcern is not supported/],
    ['mongod', ['-f', file('security:\n  clusterIpSourceAllowlist: [127.0.0.1]\n')], /security.clusterIpSourceAllowlist is not supported/],
    ['mongod', ['-f', file('sharding:\n  clusterRole: shardsrv\n')], /must be shardsvr or configsvr/],
    ['mongod', ['-f', file('port=1\nprot=2\n')], /line 2: unknown option 'prot'/],
    ['mongod', ['--wiredTigerCacheSizeGB', 'much'], /must be a number/],
    ['mongod', ['--dbpath', folder, '--setParameter', 'authenticationMechanisms=PLAIN'], /PLAIN is not supported/],
    ['mongos', ['--dbpath', folder], /unknown option '--dbpath'/],
  ]) {
    const { status, stderr } = spawnSync(`${bin}/${program}`, args, { encoding: 'utf8', timeout: 60000 });
    assert.match(stderr, message);
    assert.equal(status, 2);
  }
});
