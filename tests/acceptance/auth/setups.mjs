// The ways to turn access control and TLS on, and to get them wrong.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { bin } from '../../support/environment.mjs';
import { until } from '../../support/wait.mjs';
import { certificate, client, endAll, file, logIn, openssl, start, wire, work } from './fixtures.mjs';

const write = (name, text, mode = 0o600) => { fs.writeFileSync(file(name), text); fs.chmodSync(file(name), mode); return name; };
const daemon = (folder, ...args) => { fs.mkdirSync(file(folder), { recursive: true }); return start('shardd', ['--dbpath', folder, ...args]); };
const identity = ['--tlsCertificateKeyFile', 'server.pem', '--tlsCertificateKeyFilePassword', "key's-secret", '--tlsCAFile', 'ca.crt'];
const showing = name => ({ ca: fs.readFileSync(file('ca.crt')), ...name && { cert: fs.readFileSync(file(`${name}.crt`)), key: fs.readFileSync(file(`${name}.key`)) } });
const root = { createUser: 'root', pwd: 'p', roles: ['root'] }, auth = { username: 'root', password: 'p' };

export async function mistakesAreNamed() {
  for (const [message, ...args] of [
    [/needs --keyFile/, '--auth'], [/too open/, '--keyFile', write('open', 'abcdefgh', 0o644)], [/6 to 1024/, '--keyFile', write('short', 'abc')],
    [/base64/, '--keyFile', write('odd', 'abcdef!')], [/No such file/, '--keyFile', 'none'], [/only with --keyFile/, '--clusterAuthMode', 'x509'],
    [/needs TLS/, '--tlsCAFile', 'ca.crt'], [/needs --tlsCertificateKeyFile/, '--tlsMode', 'requireTLS'], [/not 'on'/, '--tlsMode', 'on'],
    [/its password/, '--tlsMode', 'requireTLS', '--tlsCertificateKeyFile', 'server.pem'],
    [/unknown option/, '--tlsKeyPassword=secret'], [/needs quotes/, '--tlsClusterPassword', 'my', 'secret'], [/needs a value/, '--tlsMode', '--tlsClusterPassword=secret'],
    [/unknown setting/, '-f', write('tight.yaml', 'net: {tls: {clusterPassword secret}}')], [/unexpected word/, 'mongodb://u:secret@127.0.0.1'],
  ]) {
    const { status, stderr } = spawnSync(`${bin}/shardd`, ['--replSet', 'rs', ...args], { cwd: work, encoding: 'utf8' });
    assert.match(stderr, message);
    assert.doesNotMatch(stderr, /secret/);
    assert.equal(status, 2);
  }
  const up = ['up', '--data', 'never', '--port', '0', '--tlsMode', 'requireTLS', ...identity, '--tlsCertificateKeyFile', 'elsewhere.pem'];
  assert.match(spawnSync(`${bin}/shardlet`, up, { cwd: work, encoding: 'utf8' }).stderr, /IP address mismatch/);
}

export async function offUntilAskedFor() {
  const { port } = await daemon('single', '--standalone');
  await assert.rejects(client(port, { auth }).connect(), { code: 18, message: /Access control is off/ });
  await client(port).db('admin').command(root);
  await client(port, { auth }).db('a').collection('c').insertMany([{}, {}, {}]);
  await endAll();
  await daemon('single', '--standalone', '--port', String(port), '-f', write('single.yaml', 'security:\n  authorization: enabled\n'));
  await assert.rejects(client(port).db('admin').command({ ...root, createUser: 'second' }), { code: 13 });
  assert.equal((await client(port, { auth }).db('a').collection('c').find({}, { batchSize: 1 }).toArray()).length, 3);
}

export async function certificatesAreChecked() {
  write('index', '');
  const authority = ['ca', '-config', write('ca.cnf', '[own]\ndatabase=index\n'), '-name', 'own', '-md', 'sha256', '-cert', 'ca.crt', '-keyfile', 'ca.key'];
  openssl(...authority, '-revoke', 'elsewhere.crt');
  openssl(...authority, '-gencrl', '-crldays', '1', '-out', 'ca.crl');
  const { port } = await daemon('strict', '--standalone', '--tlsMode', 'allowTLS', ...identity, '--tlsCRLFile', 'ca.crl', '--tlsDisabledProtocols', 'TLS1_1,TLS1_2');
  const options = async secure => JSON.stringify(await (await wire(port, secure))('admin', { getCmdLineOpts: 1 }));
  assert.match(await options(), /allowTLS/);
  assert.doesNotMatch(await options(showing('carol')), /key's-secret/);
  for (const secure of [showing(), showing('forged'), showing('elsewhere'), { ...showing('carol'), maxVersion: 'TLSv1.2' }]) await assert.rejects(options(secure));

  // Windows PowerShell saves files as UTF-16, and an export from PKCS #12 can put Latin-1 between the blocks.
  const wide = name => write(`wide-${name}`, Buffer.from(`\ufeff${fs.readFileSync(file(name), 'utf8').replaceAll('\n', '\r\n')}`, 'utf16le'));
  const annotated = write('annotated.crt', Buffer.from(`friendlyName: f\xfcr alle\n${fs.readFileSync(file('ca.crt'))}`, 'latin1'));
  for (const [i, ca] of [wide('ca.crt'), annotated].entries()) {
    const saved = await daemon(`saved${i}`, '--standalone', '--tlsMode', 'requireTLS', ...identity, '--tlsCertificateKeyFile', wide('server.pem'),
      '--tlsCAFile', ca, '--tlsCRLFile', wide('ca.crl'));
    const ping = async name => (await (await wire(saved.port, showing(name)))('admin', { ping: 1 })).ok;
    assert.equal(await ping('carol'), 1);
    await assert.rejects(ping('elsewhere'));
  }

  const lax = await daemon('lax', '--standalone', '--auth', '--tlsMode', 'requireTLS', ...identity, '--tlsAllowInvalidCertificates');
  const forged = await wire(lax.port, showing('forged')), x509 = { authenticate: 1, mechanism: 'MONGODB-X509' };
  await forged('$external', { createUser: 'CN=carol,O=Shop\\, Inc.', roles: [] });
  assert.equal((await forged('$external', x509)).code, 18);
  assert.equal((await (await wire(lax.port, showing('carol')))('$external', x509)).ok, 1);
}

export async function certificatesAreRotated() {
  fs.copyFileSync(file('elsewhere.pem'), file('renewed.pem'));
  const { port } = await daemon('rotating', '--standalone', '--tlsMode', 'requireTLS', ...identity, '--tlsCertificateKeyFile', 'renewed.pem');
  const open = await wire(port, { ...showing('carol'), checkServerIdentity() {} }), rotate = () => open('admin', { rotateCertificates: 1, message: 'yearly' });
  certificate('renewed', '/CN=renewed', { by: 'ca', host: 'IP:127.0.0.1', password: "key's-secret" });
  await assert.rejects(wire(port, showing('carol')), /altnames/);
  assert.equal((await rotate()).ok, 1);
  write('renewed.pem', 'half a file');
  assert.match((await rotate()).errmsg, /stay as they were.*renewed.pem/);
  assert.equal((await (await wire(port, showing('carol')))('admin', { ping: 1 })).ok, 1);
}

export async function onlyMembersJoinASet() {
  const join = (name, key, ...more) => daemon(name, '--replSet', 'rs', '--tlsMode', 'preferTLS', ...identity, ...key ? ['--keyFile', write(`${name}.key`, key)] : [], ...more);
  const first = await join('first', '- oldkey\n- newkey\n', '--setParameter', 'logSizeKB=128', '--oplogSize', '1', '--tlsClusterFile', 'carol.pem'), send = await wire(first.port);
  // The default name would be localhost, which the certificate does not contain.
  assert.equal((await send('admin', { replSetInitiate: { _id: 'rs', members: [{ _id: 0, host: `127.0.0.1:${first.port}` }] } })).ok, 1);
  await until(async () => (await send('admin', root)).ok, 'the first user');
  await logIn(send, 'root', 'p');
  const { operationTime } = await send('admin', { ping: 1 });
  for (let i = 0; i < 8; i++) await send('a', { insert: 'c', documents: [{ text: 'x'.repeat(1 << 19) }] });
  // A periodic job trims the log. Until then, a new member would replay the log instead of copying the files.
  const earlierEntry = { find: 'oplog.rs', filter: { ts: { $lte: operationTime } }, limit: 1 };
  await until(async () => (await send('local', earlierEntry)).cursor?.firstBatch.length === 0, 'the log is trimmed');
  const add = async ({ port }) => until(async () => {
    const { config } = await send('admin', { replSetGetConfig: 1 });
    if (config.members.some(m => m.host.endsWith(`:${port}`))) return true;
    config.members.push({ _id: config.members.length, host: `127.0.0.1:${port}`, votes: 0, priority: 0 });
    await send('admin', { replSetReconfig: { ...config, version: config.version + 1 }, maxTimeMS: 2000 });
    return false;
  }, 'it is listed');
  const second = await join('second', 'new\nkey\n');
  await add(second);
  await until(async () => (await (await wire(second.port))('admin', { hello: 1 })).secondary, 'it has copied the data');
  await until(() => second.lines.some(line => /initial sync/i.test(line)), 'its log reports the initial sync');
  assert.equal(await client(second.port, { auth }).db('a').collection('c').countDocuments(), 8);
  for (const [why, ...how] of [['key file', 'wrong', 'otherkey'], ['key file', 'keyless'], ['mismatch', 'misnamed', 'newkey', '--tlsCertificateKeyFile', 'elsewhere.pem']]) {
    const other = await join(...how);
    await add(other);
    await until(() => first.lines.some(line => line.includes(why) && line.includes(`:${other.port}`)), `the log says why ${how[0]} is left out`);
    assert.equal((await (await wire(other.port))('admin', { hello: 1 })).setName, undefined);
  }
}

export async function hostNamesCanBeIgnored() {
  const join = (name, ...more) => daemon(name, '--replSet', 'rs', '--tlsMode', 'preferTLS', ...identity, '--tlsCertificateKeyFile', 'elsewhere.pem', ...more);
  const members = [await join('any1', '--tlsAllowInvalidHostnames'), await join('any2', '--tlsAllowInvalidHostnames')];
  const config = { _id: 'rs', members: members.map(({ port }, _id) => ({ _id, host: `127.0.0.1:${port}` })) };
  assert.equal((await (await wire(members[0].port))('admin', { replSetInitiate: config })).ok, 1);
  const send = await wire(members[1].port);
  await until(async () => (await send('admin', { hello: 1 })).primary, 'the second member knows a primary');
}

export async function theLauncherCreatesTheRootUser() {
  // As in the image's entry point, the variables add --auth. The last start has neither, and the directory keeps its access control.
  const words = env => ['up', '--shards', '1', ...env.MONGO_INITDB_ROOT_USERNAME ? ['--auth'] : []];
  const user = { MONGO_INITDB_ROOT_USERNAME: 'root' };
  let port;
  for (const env of [{ ...user, MONGO_INITDB_ROOT_PASSWORD_FILE: write('password', 'p\n') }, { ...user, MONGO_INITDB_ROOT_PASSWORD: 'comes too late' }, {}]) {
    await endAll();
    ({ port } = await start('shardlet', [...words(env), '--bind', '127.0.0.1', '--data', 'image', '--with', String(process.pid), ...port ? ['--port', String(port)] : []], env));
    await assert.rejects(client(port).db('a').collection('c').findOne(), { code: 13 });
    await client(port, { auth }).db('a').collection('c').insertOne({});
  }
  spawnSync(`${bin}/shardlet`, ['kill', 'cfg', '--data', file('image')]); // the router goes by what it knew
  assert.equal((await client(port, { auth }).db('a').collection('c').find().toArray()).length, 3);
}
