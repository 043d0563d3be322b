// mongod accepts MongoDB's command lines and configuration files, and the launcher passes its options on.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { Double, Int32, MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { launchCluster } from '../../support/cluster.mjs';
import { bin, root } from '../../support/environment.mjs';
import { failPoint } from '../../support/fail-points.mjs';
import { initiate } from '../../support/manual-cluster.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { Server } from '../../support/server.mjs';
import { send } from '../../support/wire.mjs';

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
    await use({ client, connect, log, port, pid: daemon.child.pid, admin: command => client.db('admin').command(command) });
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
      ['directoryperdb', 'diagnosticDataCollectionEnabled']);
    await admin({ setParameter: 1, periodicNoopIntervalSecs: 1 });
    assert.equal(fs.readFileSync(`/proc/${pid}/comm`, 'utf8'), 'mongod\n');
  }));

test('the settings of a YAML file take effect, and the command line takes precedence', () => withMongod(['-vv', '--setParameter', 'ttlMonitorSleepSecs=7', '-f', file(`
net: {bindIp: 'localhost, 127.0.0.1', ipv6: false, compression: {compressors: zlib}}
storage: {wiredTiger: {engineConfig: {cacheSizeGB: 0.25, journalCompressor: none}}}
systemLog: {verbosity: 1, component: {replication: {election: {verbosity: 3}}}}
operationProfiling: {mode: all, slowOpSampleRate: {value: 0.5}}
setParameter: {ttlMonitorSleepSecs: 9, cursorTimeoutMillis: 0x10000, internalQueryStatsSampleRate: 0.25}
`)], async ({ admin, client }) => {
  const parameters = await admin({ getParameter: '*' });
  assert.deepEqual([parameters.storeCacheSizeKB, parameters.logLevel, parameters.ttlMonitorSleepSecs], [262144, 2, 7]);
  assert.deepEqual([parameters.cursorTimeoutMillis, parameters.internalQueryStatsSampleRate], [65536, 0.25]);
  assert.equal(parameters.logComponentVerbosity.replication.election.verbosity, 3);
  assert.deepEqual((await admin({ hello: 1, compression: ['snappy', 'zlib'] })).compression, ['zlib']);
  await client.db('shop').collection('orders').insertOne({});
  assert.equal(await client.db('shop').collection('system.profile').countDocuments({ op: 'insert' }), 1);
  assert.equal((await client.db('shop').command({ profile: -1 })).sampleRate, 0.5);
}));

test('a quoted cluster role selects the config server', () => withMongod(
  ['-f', file('sharding:\n  clusterRole: "configsvr"\nreplication:\n  replSet: cfg\nsetParameter:\n  orphanCleanupDelaySecs: 1\n  loadBalancerPort: 27016\n')],
  ({ log }) => assert.equal(log.find(line => line.msg === 'MongoDB starting').attr.program, 'configsvr')));

test('a file of name=value lines is read', () => withMongod(['-f', file('\ufeff# old\r\nslowms = 7 # ms\r\nlogappend=true\r\nverbose=vvv\r\n')],
  async ({ admin }) => assert.deepEqual([(await admin({ profile: -1 })).slowms, (await admin({ getParameter: 1, logLevel: 1 })).logLevel], [7, 3])));

test('configuration files and keys are read in the encoding of their byte order mark', () => {
  const utf32 = text => Buffer.from(Uint32Array.from(text, c => c.codePointAt(0)).buffer);
  for (const encode of [text => Buffer.from(text, 'latin1'), text => `\ufeff${text}`, text => utf32(`\ufeff${text}`),
    text => Buffer.from(`\ufeff${text}`, 'utf16le'), text => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()]) {
    // The key begins with the signature of UTF-7. MongoDB also merges sections of the same name.
    const key = file(encode('+/v8abcd # f\xfcr alle\r\n')), comment = `# ${'f\xfcr '.repeat(5000)}\r\n`;
    for (const text of [`${comment}security:\r\n  keyFile: ${key}\r\nsecurity: {clusterAuthMode: keyFile}`, `${comment}keyFile=${key}\r\nclusterAuthMode=keyFile`]) {
      const { status, stderr } = spawnSync(`${bin}/shardd`, ['--dbpath', folder, '--checkParameters', '--replSet=rs', '--auth', '-f', file(encode(text))], { encoding: 'utf8' });
      assert.equal(status, 0, stderr);
    }
  }
});

test('a tab may stand on a blank line or before a comment', () => withMongod(
  ['-f', file('\t\noperationProfiling:\n  mode: off\n\t\n \t# agreed\n  slowOpThresholdMs: 7\n\t')],
  async ({ admin }) => assert.equal((await admin({ profile: -1 })).slowms, 7)));

test('noauth=false turns access control on, as in MongoDB', () => withMongod(['-f', file('noauth=False\n')],
  ({ admin }) => assert.rejects(admin({ getCmdLineOpts: 1 }), { code: 13 })));

test("getCmdLineOpts has MongoDB's keys and types", async () => {
  const parsedFrom = async args => {
    let parsed;
    await withMongod(args, async ({ client }) => ({ parsed } = await client.db('admin').command({ getCmdLineOpts: 1 }, { promoteValues: false })));
    for (const [section, name] of [[parsed, 'config'], [parsed.net, 'port'], [parsed.storage, 'dbPath']]) delete section[name];
    return parsed;
  };
  // MongoDB 8.0.23 returns each value of this file as it is. Its parameters are strings.
  const settings = {
    setParameter: { enableTestCommands: '1', ttlMonitorEnabled: 'false' },
    security: { javascriptEnabled: true, authorization: 'disabled' },
    net: { ipv6: false, listenBacklog: new Int32(10), maxIncomingConnectionsOverride: ['127.0.0.1'], unixDomainSocket: { enabled: false } },
    systemLog: { quiet: false, verbosity: new Int32(0), component: { replication: { election: { verbosity: new Int32(1) } } } },
    operationProfiling: { slowOpSampleRate: new Double(1), mode: 'slowOp', slowOpThresholdMs: new Int32(50) },
    replication: { enableMajorityReadConcern: true },
    storage: { syncPeriodSecs: new Double(60), journal: { commitIntervalMs: new Int32(100) }, wiredTiger: {
      engineConfig: { cacheSizeGB: new Double(0.25), directoryForIndexes: false, zstdCompressionLevel: new Int32(6) }, indexConfig: { prefixCompression: true } } },
  };
  assert.deepEqual(await parsedFrom(['-f', file(JSON.stringify(settings))]), settings);
  assert.deepEqual(await parsedFrom(['--noauth', '--nounixsocket', '--profile=1', '--replSet=rs', '--setParameter=cursorTimeoutMillis=0x100',
    '-f', file('logappend=Yes\nnotablescan=ON\nnoscripting=False\nquiet=\nvv=true\nslowms=0x10\nwiredTigerIndexPrefixCompression=off\n')]), {
    security: { authorization: 'disabled', javascriptEnabled: true }, net: { unixDomainSocket: { enabled: false } }, notablescan: true,
    operationProfiling: { mode: 'slowOp', slowOpThresholdMs: new Int32(16) }, setParameter: { cursorTimeoutMillis: '0x100' },
    replication: { replSet: 'rs', replSetName: 'rs' }, // MongoDB has only the first
    systemLog: { logAppend: true, quiet: true, verbosity: new Int32(2) }, storage: { wiredTiger: { indexConfig: { prefixCompression: false } } },
  });
});

const MISSING_PROTECTIONS = ['ocspEnabled=true', 'redactEncryptedFields=true', 'ingressRequestRateLimiterEnabled=true'];

test('every other parameter of MongoDB is accepted with its default', async () => {
  const lines = fs.readFileSync(new URL('mongodb-parameters.txt', import.meta.url), 'utf8').split('\n').filter(line => /^\w/.test(line) && !MISSING_PROTECTIONS.includes(line));
  await withMongod(lines.map(line => `--setParameter=${line}`), ({ admin }) => assert.rejects(admin({ setParameter: 1, tlsMode: 'requireTLS' }), /not supported/));
  for (const [program, ...args] of [['mongos', '--configdb=cfg/127.0.0.1:1'], ['configsvr', '--replSet=cfg', `--dbpath=${folder}`]]) {
    const { status, stderr } = spawnSync(`${bin}/${program}`, [...args, '--checkParameters', ...lines.map(line => `--setParameter=${line}`)], { encoding: 'utf8' });
    assert.equal(status, 0, stderr);
  }
});

test('no message of a daemon names a parameter of MongoDB that the daemons do not read', () => {
  const names = new Set(fs.readFileSync(new URL('mongodb-parameters.txt', import.meta.url), 'utf8').match(/^[a-z]+[A-Z]\w*/gm));
  const texts = ['common', 'mongos', 'shardd', 'configsvr'].flatMap(folder => fs.readdirSync(path.join(root, folder), { recursive: true })
    .filter(name => /\.(c|def)$/.test(name) && !name.endsWith('ignored_parameters.c'))
    .flatMap(name => fs.readFileSync(path.join(root, folder, name), 'utf8').match(/"([^"\\\n]|\\.)*"/g) ?? []));
  const read = new Set(texts.map(text => text.slice(1, -1))); // The code that reads a parameter has its name alone.
  assert.deepEqual(texts.flatMap(text => text.match(/\w+/g) ?? []).filter(word => names.has(word) && !read.has(word)), []);
});

test('a parameter that would tighten security is rejected at run time', () => withMongod([], async ({ admin }) => {
  for (const setting of [{ scramSHA256IterationCount: 100000 }, { requireApiVersion: true }])
    await assert.rejects(admin({ setParameter: 1, ...setting }), /is not supported/);
  await admin({ setParameter: 1, requireApiVersion: false });
}));

test('TLS needs one kind of authority, and then a certificate from each client', async () => {
  const pem = file(execFileSync('openssl', ['req', '-x509', '-newkey', 'ed25519', '-noenc', '-subj', '/CN=127.0.0.1', '-keyout', '-'], { stdio: 'pipe' }));
  const tls = ['--tlsMode', 'allowTLS', '--tlsCertificateKeyFile', pem], system = '--setParameter=tlsUseSystemCA=true';
  for (const authorities of [[], [system, '--tlsCAFile', pem]]) {
    const { status, stderr } = spawnSync(`${bin}/mongod`, ['--dbpath', folder, '--port', 0, ...tls, ...authorities], { encoding: 'utf8', timeout: 60000 });
    assert.match(stderr, /needs either --tlsCAFile or/);
    assert.equal(status, 2);
  }
  await withMongod([...tls, system], ({ connect }) => assert.rejects(connect({ tls: true, tlsCAFile: pem, tlsAllowInvalidHostnames: true }).connect(), /certificate required|closed|ECONNRESET|EPIPE/));
});

test('a member keeps the size of its log until the option changes it', async t => {
  const server = new Server('mongod');
  t.after(() => server.stop());
  for (const [given, expected] of [[1024, 1024], [null, 1024], [null, 1024], [300, 300], [null, 300]]) {
    server.argv = ['--replSet', 'rs', ...given ? ['--oplogSize', given] : []];
    await server.launch();
    if (given === 1024) await initiate([server]);
    assert.equal(Number((await send(server.port, { collStats: 'oplog.rs', $db: 'local' })).maxSize), expected << 20);
    await server.stop();
  }
});

test('--bind_ip overrides bindIpAll in a file', () => withMongod(['--bind_ip', '127.0.0.1', '-f', file('net: {bindIpAll: true}')],
  ({ port }) => assert.rejects(send(`127.0.0.2:${port}`, { ping: 1, $db: 'admin' }), { code: 'ECONNREFUSED' })));

test('authenticationMechanisms disables the other mechanisms', () => withMongod(
  ['--keyFile', file('\ufeff---\n# two keys\n- abcdefgh # new\n- ijklmnop\n'), '--setParameter', 'authenticationMechanisms=SCRAM-SHA-256'],
  async ({ admin, connect }) => {
    await admin({ createUser: 'u', pwd: 'p', roles: ['root'] });
    const auth = { username: 'u', password: 'p' };
    await connect({ auth, serverApi: { version: '1', strict: true } }).db('shop').createCollection('orders');
    await assert.rejects(connect({ auth, authMechanism: 'SCRAM-SHA-1' }).connect(), { code: 334 });
    await connect({ auth: { username: '__system', password: 'ijklmnop' }, authSource: 'local' }).connect();
  }));

test('options switch off table scans, scripts and compressors, and name the time zones', async () => {
  const zones = fs.mkdtempSync(path.join(folder, 'zones'));
  // This file has the format TZif, with one offset of 3 hours and no transitions.
  const header = Buffer.concat([Buffer.from('TZif2'), Buffer.alloc(31), Buffer.from([0, 0, 0, 1, 0, 0, 0, 4])]);
  const block = Buffer.concat([header, Buffer.from([0, 0, 0x2a, 0x30, 0, 0]), Buffer.from('OWN\0')]);
  fs.mkdirSync(path.join(zones, 'Own'));
  fs.writeFileSync(path.join(zones, 'Own/Zone'), Buffer.concat([block, block, Buffer.from('\nOWN-3\n')]));
  await withMongod(['--notablescan', '--javascriptEnabled', 'false', '--networkMessageCompressors', 'zstd', '--timeZoneInfo', zones,
    '--wiredTigerCacheSizePct', '0.01', '--setParameter', 'indexBuildThreads=0'], async ({ admin, client }) => {
    const c = client.db('shop').collection('orders');
    await c.insertOne({ _id: 1, at: new Date(0) });
    await assert.rejects(c.findOne({ at: new Date(0) }), { code: 291 });
    await c.createIndex({ at: 1 });
    await assert.rejects(c.findOne({ _id: 1, $where: 'true' }), /JavaScript|script/i);
    const projection = { hour: { $hour: { date: '$at', timezone: 'Own/Zone' } } };
    assert.deepEqual(await c.findOne({ at: new Date(0) }, { projection }), { _id: 1, hour: 3 });
    assert.deepEqual((await admin({ hello: 1, compression: ['snappy', 'zstd', 'zlib'] })).compression, ['zstd']);
    const { storeCacheSizeKB } = await admin({ getParameter: 1, storeCacheSizeKB: 1 });
    assert.ok(storeCacheSizeKB > 0 && storeCacheSizeKB * 1024 <= os.totalmem() / 99, String(storeCacheSizeKB));
  });
});

test('--bind_ip_all listens on other addresses, and the localhost exception can be disabled', () => withMongod(
  ['--bind_ip_all', '--auth', '--enableLocalhostAuthBypass', 'false'],
  async ({ admin, port }) => {
    await assert.rejects(admin({ createUser: 'u', pwd: 'p', roles: ['root'] }), { code: 13 });
    const other = new MongoClient(`mongodb://127.0.0.2:${port}/`, { directConnection: true });
    await other.db('admin').command({ ping: 1 }).finally(() => other.close());
  }));

test("the launcher's options and variables reach its daemons", async t => {
  const options = path.join(folder, 'launcher.yaml');
  fs.writeFileSync(options, 'chunkSize: 3\nfailoverTime: 7s\nliveViewForwarded: true\n');
  Object.assign(process.env, { SHARDLET_NOSCRIPTING: '1', SHARDLET_CONFIG: options, SHARDLET_STORAGE_ENGINE: 'wiredTiger' });
  const cluster = await launchCluster({ shards: 1 }).finally(() => {
    for (const name of ['SHARDLET_NOSCRIPTING', 'SHARDLET_CONFIG', 'SHARDLET_STORAGE_ENGINE']) delete process.env[name];
  });
  const { host } = (await cluster.status()).find(daemon => daemon.set === 'sh1');
  const [router, member] = [cluster.uri, `mongodb://${host}/?directConnection=true`].map(uri => new MongoClient(uri));
  t.after(() => Promise.all([router.close(), member.close()]).then(() => cluster.stop()));
  assert.ok((await router.db('admin').command({ getCmdLineOpts: 1 })).argv.includes('--liveViewForwarded'));
  assert.equal((await router.db('config').collection('settings').findOne({ _id: 'chunksize' })).value, 3);
  assert.equal((await member.db('admin').command({ getParameter: 1, failoverTimeMillis: 1 })).failoverTimeMillis, 7000);
  assert.equal((await member.db('admin').command({ serverStatus: 1 })).storageEngine.name, 'wiredTiger');
  await router.db('shop').collection('orders').insertOne({});
  await assert.rejects(router.db('shop').collection('orders').findOne({ $where: 'true' }), /JavaScript|script/i);
});

test('options that would change results or security are rejected by name', () => {
  for (const [program, args, message] of [
    ['mongod', ['--transitionToAuth'], /--transitionToAuth is not supported/],
    ['mongod', ['--enableMajorityReadConcern', 'false'], /--enableMajorityReadConcern is not supported/],
    ['mongod', ['-f', file('security:\n  clusterIpSourceAllowlist: [127.0.0.1]\n')], /security.clusterIpSourceAllowlist is not supported/],
    ['mongod', ['-f', file('sharding:\n  clusterRole: shardsrv\n')], /must be shardsvr or configsvr/],
    ['mongod', ['-f', file('port=1\nprot=2\n')], /line 2: unknown option 'prot'/],
    ...[
      ['security:\n  authorization: enabled\n  authorization: disabled\n', /line 3: the key authorization appears twice/],
      ['security: {authorization: enabled}\nsecurity: {authorization: disabled}\n', /line 2: security.authorization is set twice/],
      ['security: {authorization: enabled}\nsecurity.authorization: disabled\n', /line 2: security.authorization is set twice/],
      ['net:\n  tls: {mode: requireTLS}\n  ssl: {mode: disabled}\n', /line 3: tlsMode is set twice/],
      ['setParameter: {notablescan: true}\nsetParameter: {notablescan: false}\n', /line 2: setParameter.notablescan is set twice/],
      ['auth=true\rauth=false\r', /line 2: auth is set twice/],
      ['setParameter=notablescan=1\nsetParameter=notablescan=0\n', /line 2: setParameter.notablescan is set twice/],
      ['net: {port: 1}\n---\nsecurity: {authorization: enabled}\n', /line 3: a second YAML document/],
      [Buffer.from('# \xe9\r\nlogpath=caf\xe9\r\n', 'latin1'), /file-\d+, line 2 has a byte that is not valid UTF-8/],
      [Buffer.from('\nsystemLog: {path: "#\xe9"}\n', 'latin1'), /line 2 has a byte that is not valid UTF-8/],
      [Buffer.from('auth=true\n', 'utf16le'), /line 1 has a zero byte/],
    ].map(([text, message]) => ['mongod', ['-f', file(text)], message]),
    ...[...MISSING_PROTECTIONS, 'requireApiVersion=true', 'scramSHA256IterationCount=100000', 'opensslCipherConfig=HIGH:!SHA1', 'javascriptProtection=1']
      .map(assignment => ['mongod', ['--dbpath', folder, '--setParameter', assignment], /is not supported/]),
    ['mongod', ['--oplogMinRetentionHours', '24'], /is not supported/],
    ['mongod', ['-f', file('auth=true'), '-f', file('')], /--config is given twice/],
    ['mongod', ['--wiredTigerCacheSizeGB', 'much'], /must be a number/],
    ['mongod', ['--dbpath', folder, '--setParameter', 'authenticationMechanisms=PLAIN'], /PLAIN is not supported/],
    ['mongod', ['--dbpath', folder, '--setParameter', 'multitenancySupport=true'], /multitenancySupport is not supported/],
    ['mongod', ['--dbpath', folder, '--setParameter', 'ttlMonitorEnabeld=true'], /no such parameter/],
    ...['1.5', '-0.1', '0.5x', ''].map(rate => ['mongod', ['--dbpath', folder, `--setParameter=internalQueryStatsSampleRate=${rate}`], /from 0 to 1/]),
    ['mongod', ['-f', file('systemLog: {logAppend: Yes}')], /must be true or false/],
    ['mongos', ['--dbpath', folder], /unknown option '--dbpath'/],
  ]) {
    const { status, stderr } = spawnSync(`${bin}/${program}`, args, { encoding: 'utf8', timeout: 60000 });
    assert.match(stderr, message);
    assert.equal(status, 2);
  }
});

test('an injected overload error has its name', () => withMongod(['--setParameter', 'enableTestCommands=1'], async ({ client, admin }) => {
  await failPoint(client, 'failCommand', { failCommands: ['listDatabases'], errorCode: 462 }, { times: 1 });
  await assert.rejects(admin({ listDatabases: 1 }), { code: 462, codeName: 'IngressRequestRateLimitExceeded' });
}));
