// Faults from a driver under access control and TLS, and on the members of clusters without a launcher.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { commandsOn, startWithoutLauncher } from '../../support/fault-commands.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit } from '../../support/program.mjs';
import { newStableCluster, startSet } from '../../support/replica-set.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { certificate, endAll, file } from '../../acceptance/auth/fixtures.mjs';

after(endAll);
certificate('ca', '/CN=authority');
certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1' });
const files = { tlsCAFile: file('ca.crt'), tlsCertificateKeyFile: file('server.pem') };
const security = ['--auth', '--tlsMode', 'requireTLS', ...Object.entries(files).map(([name, path]) => `--${name}=${path}`)];

for (const [shards, what, extra] of [[0, 'rs0-primary', ['--realistic', '--failoverTime', '2s']], [1, 'mongos', []]]) {
  test(`a driver injects faults into ${what}`, async t => {
    const words = ['up', '--data', what, '--detach', '--json', '--with', process.pid, '--shards', shards, '--port', await reservePorts(3)];
    const { uri } = JSON.parse(await expectExit(0, [...words, ...security, ...extra], { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' }));
    const connect = (username, options) => {
      const client = new MongoClient(uri, { ...files, ...username && { auth: { username, password: 'secret' } }, ...options });
      t.after(() => client.close());
      return client.db('app');
    };
    const root = connect('root'), tester = connect('tester'), shop = connect('root', { appName: 'shop', socketTimeoutMS: 500, retryWrites: false });
    const anonymous = connect(), fault = (db, shardletFault, more) => db.admin().command({ shardletFault, what, ...more });
    t.after(() => expectExit(0, ['down', '--data', what]));
    await root.admin().command({ createRole: 'tester', privileges: [{ resource: { cluster: true }, actions: ['setParameter'] }], roles: [] });
    await root.admin().command({ createUser: 'tester', pwd: 'secret', roles: ['tester'] });
    await assert.rejects(fault(anonymous, 'cut', { from: 'clients' }), { code: 13 });
    await assert.rejects(tester.admin().command({ _shardletCutClients: 'clients', cut: true }), { code: 13 });
    for (const name of ['kill', 'pause', 'continue', 'revive', 'restart']) await assert.rejects(fault(tester, name), { code: 13 });

    await untilNoError(() => shop.admin().ping());
    await fault(tester, 'cut', { from: 'app:shop' });
    await assert.rejects(shop.collection('c').insertOne({}), { name: 'MongoNetworkTimeoutError' });
    assert.equal(await root.collection('c').countDocuments(), 0);
    await fault(tester, 'join');
    await until(() => root.collection('c').countDocuments());

    for (const [name, more] of [['cut', { from: 'clients' }], ['cut', { from: 'clients', close: true }], ['cut'], ['pause'], ['kill']]) {
      assert.equal((await fault(root, name, { ...more, for: 300, wait: true })).names.length, 1);
      await untilNoError(() => root.collection('c').insertOne({}));
    }
    await until(async () => (await fault(root, 'revive', { what: null })).names.length === 0);
    assert.match((await fault(root, 'restart')).text, /has begun/);
  });
}

test('a member of a shard controls its whole cluster', async t => {
  const { cluster, run } = await startWithoutLauncher(t);
  const { shards: [{ host }] } = await cluster.client.db('admin').command({ listShards: 1 });
  const { names } = await commandsOn(`mongodb://${host.split('/')[1]}/`).run('cut mongos --from clients');
  assert.deepEqual((await run('join')).names, names);
});

test('a member needs enableTestCommands and a replica set', async t => {
  const cluster = newStableCluster(t), [member] = await startSet(cluster, [{}]);
  for (const line of ['stall set', 'cut set --from clients']) await commandsOn(`mongodb://${member.hostPort}/`).rejects(line, /Faults are turned off/);
  const standalone = await cluster.daemon('shardd', 'standalone', ['--standalone', '--setParameter', 'enableTestCommands=1']);
  await commandsOn(`mongodb://${standalone.hostPort}/`).rejects('join', /not running with --replSet/);
});
