// A daemon's own certificate, the authorities that it announces, and a getMore whose user is dropped.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { newFolder } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { fails } from '../../support/suite-cluster.mjs';
import { newMember, program } from '../../support/member.mjs';

const folder = newFolder('security'), file = name => `${folder}/${name}`;
const openssl = (...args) => execFileSync('openssl', args, { cwd: folder, stdio: 'pipe', encoding: 'utf8', input: '' });

// The certificates are their own authorities, and have no alternative names. A validity of 0 days ends at once.
openssl('req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-subj', '/CN=127.0.0.1', '-keyout', 'key', '-out', 'request');
for (const [name, days] of [['valid', '1'], ['expired', '0']])
  fs.writeFileSync(file(name), openssl('x509', '-req', '-in', 'request', '-key', 'key', '-days', days) + fs.readFileSync(file('key')));
fs.writeFileSync(file('keyFile'), 'secretkey', { mode: 0o600 });
const tls = name => ['--tlsMode', 'preferTLS', '--tlsCertificateKeyFile', file(name), '--tlsCAFile', file(name), '--tlsAllowConnectionsWithoutCertificates'];

test('a daemon does not start with an expired certificate', () => {
  const { status, stderr } = spawnSync(program, ['--replSet', 'set', '--port', '0', '--dbpath', file('missing'), ...tls('expired')], { encoding: 'utf8' });
  assert.match(stderr, /expired/);
  assert.equal(status, 2);
});

test('a daemon announces its authorities, and accepts an IP address as a common name', async () => {
  const m = await newMember(...tls('valid')), other = await newMember(...tls('valid'));
  assert.match(openssl('s_client', '-connect', m.host), /Acceptable client certificate CA names\nCN ?= ?127\.0\.0\.1/);
  await other.stop();
  fs.rmSync(other.data, { recursive: true });
  fs.mkdirSync(other.data);
  const started = other.start(false, 'secondary'), admin = m.client.db('admin');
  const { config } = await admin.command({ replSetGetConfig: 1 });
  config.members.push({ _id: 1, host: other.host, votes: 0, priority: 0 });
  await until(() => fs.readFileSync(other.log, 'utf8').includes('Waiting for connections'));
  await admin.command({ replSetReconfig: { ...config, version: config.version + 1 } });
  await started;
});

test('the buckets of a time series collection need the privileges on the collection', async t => {
  const clients = [];
  t.after(() => Promise.all(clients.map(c => c.close()))); // before the member stops, or closing waits for a server
  const m = await newMember('--keyFile', file('keyFile'));
  const connect = user => {
    clients.push(new MongoClient(`mongodb://${user}:p@${m.host}/`, { directConnection: true }));
    return clients.at(-1).db('test');
  };
  await m.client.db('admin').command({ createUser: 'root', pwd: 'p', roles: ['root'] });
  const root = connect('root'), buckets = user => connect(user).collection('system.buckets.c');
  for (const role of ['backup', 'restore']) await root.admin().command({ createUser: role, pwd: 'p', roles: [role] });
  const c = await root.createCollection('c', { timeseries: { timeField: 't' } });
  await c.insertOne({ t: new Date() });
  const bucket = await buckets('backup').findOne();
  await c.deleteMany();
  await fails(buckets('restore').findOne(), 13);
  await fails(buckets('backup').insertOne(bucket), 13);
  await buckets('restore').insertOne(bucket);
  assert.equal(await c.countDocuments(), 1);
});

test('a waiting getMore fails if its user is dropped', async t => {
  // The clients close before the member stops, because closing waits for a server.
  const clients = [];
  t.after(() => Promise.all(clients.map(client => client.close())));
  const m = await newMember('--keyFile', file('keyFile'));
  const connect = user => {
    const client = new MongoClient(`mongodb://${user}:p@${m.host}/`, { directConnection: true });
    clients.push(client);
    return client;
  };
  await m.client.db('admin').command({ createUser: 'root', pwd: 'p', roles: ['root'] });
  const root = connect('root'), admin = root.db('admin');
  await admin.command({ createUser: 'reader', pwd: 'p', roles: ['readAnyDatabase'] });
  const rejected = fails(connect('reader').db('test').collection('c').watch([], { maxAwaitTimeMS: 60000 }).next(), 13);
  await until(async () => (await admin.command({ currentOp: 1, op: 'getmore' })).inprog.length);
  await admin.command({ dropUser: 'reader' });
  await root.db('test').collection('c').insertOne({});
  await rejected;
});
