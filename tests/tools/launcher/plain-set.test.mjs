// `--shards 0`: a replica set without a router.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { soakOnly } from '../../support/environment.mjs';
import { copyImageScripts } from '../../support/image.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, read, shardlet, start, work, write } from '../../support/program.mjs';
import { count, insert, newStableCluster, primaryOf, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { certificate, endAll, file } from '../../acceptance/auth/fixtures.mjs';

const upWords = (data, words) => ['up', '--data', data, '--detach', '--json', '--with', process.pid, ...words];
const up = async (data, words = [], env = {}) => JSON.parse(await expectExit(0, upWords(data, words), env));
const down = data => expectExit(0, ['down', '--data', data]);
const states = members => members.map(member => member.state).sort();
const rootUser = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' }, auth = { username: 'root', password: 'secret' };
const NEEDS_ROUTER = /needs a sharded cluster\. A plain replica set/;
after(endAll);

async function withDatabase(uri, action, options = {}) {
  const client = new MongoClient(uri, options);
  return action(client.db('app')).finally(() => client.close());
}
const insertOne = db => db.collection('c').insertOne({}), countAll = db => db.collection('c').countDocuments();

async function fails(words, message, env = {}) {
  const { code, stderr } = await shardlet(words, env);
  assert.match(stderr, message, words.join(' '));
  assert.notEqual(code, 0);
}

test('a plain set serves clients and the commands of the launcher', async t => {
  const cluster = await launchCluster({ shards: 0, strict: true, maxConns: 50, bind: '127.0.0.2' }), selected = ['--data', cluster.data];
  t.after(() => cluster.stop());
  assert.equal(cluster.uri, `mongodb://${[0, 1, 2].map(i => `127.0.0.1:${cluster.port + i}`)}/?replicaSet=rs0`);
  await withDatabase(`mongodb://127.0.0.2:${cluster.port + 2}/?directConnection=true`, db => db.command({ ping: 1 }));
  await withDatabase(cluster.uri, async db => {
    const c = db.collection('c'), series = await db.createCollection('series', { timeseries: { timeField: 'at' } });
    await db.createCollection('view', { viewOn: 'c' });
    await c.createIndex({ at: 1 }, { expireAfterSeconds: 1 });
    await c.insertMany([{ at: new Date(0) }, {}]);
    await series.insertOne({ at: new Date() });
    assert.deepEqual((await c.aggregate([{ $limit: 1 }, { $set: { n: [1, 2] } }, { $unwind: '$n' }, { $group: { _id: '$n' } }]).next()), { _id: 2 }); // --strict
  });
  await cluster.kill('rs0-primary');
  await withDatabase(cluster.uri, async db => {
    const c = db.collection('c'), series = db.collection('series');
    await cluster.expire();
    assert.equal(await c.countDocuments(), 1);
    await cluster.reset();
    assert.deepEqual([await c.countDocuments(), await series.countDocuments(), (await c.indexes()).length], [0, 0, 2]);
  });
  assert.match(await expectExit(0, ['logs', 'rs0', ...selected]), /rs0-3/);
  for (const command of ['add-shard', 'remove-shard rs0', 'hold', 'release']) await fails([...command.split(' '), ...selected], NEEDS_ROUTER);
  await cluster.kill('rs0-secondary');
  await assert.rejects(cluster.reset(), /rs0 cannot elect a primary/);
});

test('invalid options of a plain set fail before a directory exists', async () => {
  const plain = words => upWords('never', ['--shards', 0, '--port', 0, ...words]);
  for (const option of ['--chaos=migrations', '--chaos=aimed,pauses', '--routers=2', '--chunkSize=1', '--shardAll', '--shardKey=a.b={k: 1}', '--saveKeys=k.yaml'])
    await fails(plain([option]), NEEDS_ROUTER);
  await fails(plain([]), /SHARDLET_REJECT needs/, { SHARDLET_REJECT: 'all' });
  await fails(upWords('never', ['--config', write('c.yaml', 'shards: 0\nchaos: failovers\nport: 0\n')]), /line 2: chaos: the kind failovers needs/);
  await fails(plain(['--chaos=crashes', '--members=2']), /crashes need at least 3 members/);
  for (const name of ['', 'a/b', 'x'.repeat(49), 'cluster', 'sh1']) await fails(plain([`--replSet=${name}`]), /^--replSet: the/);
  await fails(plain(['--setParameter', 'loadBalancerPort=0']), /no member of a plain replica set has/);
  assert.ok(!fs.existsSync(`${work}/never`));
});

test('a directory keeps its kind, its name and its data', async () => {
  const first = await up('kept', ['--shards', 0, '--replSet', 'shop', '--realistic', '--port', await reservePorts(3)]);
  assert.deepEqual(states(first.members), ['primary', 'secondary', 'secondary']);
  await withDatabase(first.uri, insertOne);
  await down('kept');
  for (const lost of [false, true]) {
    if (lost) fs.rmSync(`${work}/kept/cluster.shape`, { recursive: true });
    await fails(upWords('kept', ['--shards', 1]), /contains a plain replica set/);
    await fails(upWords('kept', ['--replSet', 'other']), /contains the replica set shop/);
    await fails(upWords('kept', ['--shardAll']), NEEDS_ROUTER);
  }
  const second = await up('kept');
  assert.deepEqual([second.uri, states(second.members)], [first.uri, states(first.members)]);
  assert.equal(await withDatabase(second.uri, countAll), 1);
  await down('kept');
  assert.ok(fs.statSync(`${work}/kept/cluster.shape`).isDirectory(), 'earlier releases would replace a file');

  const { members } = await up('sharded', ['--shards', 1, '--port', 0]);
  await fails(['reset', '--uri', `mongodb://${members.find(member => member.set === 'sh1').host}`], /belongs to a sharded cluster/);
  await down('sharded');
  await fails(upWords('sharded', ['--shards', 0]), /contains a sharded cluster/);
});

test('a restarted plain set does not wait for its election timeout', async () => {
  const { uri } = await up('slow', ['--shards', 0, '--port', await reservePorts(3)]);
  await withDatabase(uri, async db => {
    const { config } = await db.admin().command({ replSetGetConfig: 1 });
    await db.admin().command({ replSetReconfig: { ...config, version: config.version + 1, settings: { ...config.settings, electionTimeoutMillis: 60000 } } });
    await db.collection('c').insertOne({}, { writeConcern: { w: 3 } });
  });
  await down('slow');
  assert.ok(states((await up('slow', ['--realistic'])).members).includes('primary'));
  await down('slow');
});

test('a plain set with access control and TLS moves, grows and restarts', soakOnly(), async () => {
  certificate('ca', '/CN=authority');
  certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1' });
  const files = { tlsCAFile: file('ca.crt'), tlsCertificateKeyFile: file('server.pem') };
  const tls = ['--tlsMode', 'requireTLS', ...Object.entries(files).map(([name, path]) => `--${name}=${path}`)];
  const first = await up('grown', ['--shards', 0, '--members', 1, '--replSet', 'safe', '--auth', '--port', await reservePorts(), ...tls]);
  await withDatabase(first.uri, db => db.admin().command({ createUser: 'root', pwd: 'secret', roles: ['root'] }), files);
  await withDatabase(first.uri, insertOne, { ...files, auth });
  await down('grown');
  const { uri, members } = await up('grown', ['--members', 3, '--port', await reservePorts(3), ...tls]);
  assert.deepEqual(states(members), ['primary', 'secondary', 'secondary']);
  await expectExit(0, ['restart', '--data', 'grown']);
  await assert.rejects(withDatabase(uri, countAll, files), { code: 13 });
  const direct = `${uri}&${new URLSearchParams(files)}`;
  await fails(['reset', '--uri', direct], /requires authentication/);
  assert.equal(JSON.parse(await expectExit(0, ['reset', '--json', '--uri', direct.replace('//', '//root:secret@')])).deleted, 1);
  await expectExit(0, ['reset', '--data', 'grown']);
  await down('grown');
});

test('reset finds the primary of a set that was started by hand', async t => {
  const members = await startSet(newStableCluster(t), [{}, { priority: 0 }]), primary = await primaryOf(members);
  await insert(primary, 2);
  await expectExit(0, ['reset', '--uri', `mongodb://${members[1].hostPort}`]);
  assert.equal(await count(primary), 0);
});

test('shardlet test gives a suite the set, and a real mongod for its own servers', async () => {
  const script = `echo "$MONGO_URL $OTHER"; "$SHARDLET" reset; mkdir own
    "$MONGOMS_SYSTEM_BINARY" --port ${await reservePorts()} --dbpath own --noauth --storageEngine ephemeralForTest >own.log &
    until grep -q 'Waiting for connections' own.log; do kill -0 $! || exit 1; sleep 0.05; done; test -e own/raft.sqlite`;
  const plain = ['test', '--shards', 0, '--members', 1];
  assert.match(await expectExit(0, [...plain, '--auth', '--env', 'OTHER={uri}shop', '--', 'sh', '-c', script], rootUser),
    /^(mongodb:\/\/root:secret@[\d.:]+\/)\?replicaSet=rs0 \1shop\?replicaSet=rs0&authSource=admin\nAll documents were deleted from the cluster .*\n$/);
  await expectExit(7, [...plain, '--', 'sh', '-c', 'exit 7']);
});

test("the image's entry point initializes a plain set on its primary", async () => {
  const env = { ...copyImageScripts(), ...rootUser, SHARDS: '0' }, port = await reservePorts(3), entrypoint = `${work}/image/entrypoint.sh`;
  write('init/1.sh', `echo "\${mongo[*]}" >shell; shardlet status --json --data db >status`);
  const server = start(entrypoint, ['cluster', '--chaos', '--port', port, '--bind', '127.0.0.1', '--with', process.pid], { env });
  await until(() => server.output.stdout.includes('Restart daemons') || server.child.exitCode !== null);
  assert.match(server.output.stderr, /initialization is complete/);
  assert.ok(read('shell').includes(`--port ${JSON.parse(read('status')).members.find(member => member.state === 'primary').host.split(':')[1]} `));
  // After an election, chaos spares the first write of a session, because it may be a retry.
  await withDatabase(server.output.stdout.match(/mongodb:\S+/)[0], db => insertOne(db).then(() => insertOne(db)), { auth });
  const report = await shardlet(['report', '--data', 'db']);
  await down('db');
  assert.match(report.stdout, /: 1 lost reply\./);
  assert.match((await start(entrypoint, ['mongod', '--port', port, '--bind_ip', '127.0.0.1'], { env }).done).stderr, /contains a whole replica set/);
});
