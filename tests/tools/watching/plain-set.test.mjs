// `status` and `watch` on a replica set without a router.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { longOnly } from '../../support/environment.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { newStableCluster, reconfigure, remove, run, startSet } from '../../support/replica-set.mjs';
import { has, startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { shardlet, status, watch } from '../../support/watching.mjs';

const includes = part => text => text.includes(part);

async function launch(t, options) {
  const started = await startForFaults({ shards: 0, ...options });
  t.after(started.stop);
  return started;
}

test('the writer follows the primary, and status gives the cause of an outage', async t => {
  const { cluster, member, shardlet: command } = await launch(t), w = await watch(t, '--write', '--data', cluster.data);
  has(w.events('cluster')[0], { set: 'rs0', shards: 0, routers: 0 });
  const { names: [name], leads } = await cluster.kill('rs0-primary');
  await w.event('election', { name: leads });
  const admin = (await member('rs0', 'primary')).db('admin');
  await until(async () => (await admin.command({ serverStatus: 1 })).opcounters.insert > 2);
  assert.equal((await w.stop()).code, 0);

  await admin.command({ fsync: 1, lock: true });
  for (const selection of [['--data', cluster.data], ['--uri', cluster.uri]]) {
    const { code, sets, byName } = await status(t, selection);
    assert.deepEqual([code, byName[name].state, byName[leads].fsyncLocked], [0, 'killed', true]);
    has(sets[0], { set: 'rs0', condition: 'locked', primary: leads, missing: [name] });
  }
  await cluster.kill(leads);
  assert.match((await command('status')).text, /no primary in rs0, and 2 of 3 members cannot be reached/);
  assert.deepEqual([(await status(t, ['--data', cluster.data])).code, (await status(t, ['--uri', cluster.uri])).code], [1, 1]);
});

test('a hand-started set is followed through changes of its members', longOnly(), async t => {
  const members = await startSet(newStableCluster(t), [{}, { priority: 0 }, { arbiterOnly: true }, { priority: 0, votes: 0 }]);
  const through = member => ['--uri', `mongodb://localhost:${member.port}/`], w = await watch(t, ...through(members[3]));
  await remove(members[0], members[3]);
  await w.event('member', { name: 'set-4', state: 'removed' });
  await until(async () => (await status(t, through(members[1]))).sets[0].voters === 3);
  await members[0].stop('SIGKILL');
  await w.event('outage', { condition: 'no candidate', text: includes('no available member is electable') });
  for (const member of members) await member.stop('SIGKILL');
  await w.event('outage', { condition: 'no majority' });
  for (const member of members) await member.launch();
  await w.event('election', { name: 'set-1' });
});

test('status explains members without a configuration', async t => {
  const cluster = newStableCluster(t), members = await startSet(cluster, [{}, { priority: 0 }]);
  await members[0].stop('SIGKILL');
  const empty = startDaemon('shardd', ['--replSet', 'set', '--port', members[0].port, '--dbpath', newFolder('empty')]);
  t.after(() => empty.stop());
  await untilNoError(() => run(members[0], { ping: 1 }));
  const { code, notes } = await status(t, ['--uri', `mongodb://${members[1].hostPort}/`]);
  assert.match(notes[0], /no primary in set, and set-1 is still starting/);
  assert.equal(code, 1);
  assert.match((await status(t, ['--uri', `mongodb://${members[0].hostPort}/`])).errors[0], /rs\.initiate/);
});

test('a lost write is distinguished from a dropped database', longOnly(), async t => {
  const { cluster, connect } = await launch(t, { members: 1 }), client = connect(cluster.uri);
  for (const [damage, field] of [[db => db.dropDatabase(), 'dropped'], [db => db.collection('writes').deleteOne({}), 'lost']]) {
    const w = await watch(t, '--write', '--data', cluster.data), { databases } = await client.db().admin().listDatabases();
    await damage(client.db(databases.find(db => db.name.startsWith('shardlet_watch')).name));
    assert.equal((await w.stop()).code, 1);
    assert.deepEqual(['dropped', 'lost'].filter(name => w.events('summary')[0][name]), [field]);
  }
  const w = await watch(t, '--write', '--data', cluster.data);
  await cluster.stop();
  const ended = w.stop();
  await w.event('watch', { text: includes('Waiting for the cluster') });
  await Promise.all([ended, w.stop()]);
  assert.match(w.events('summary')[0].text, /no primary in rs0 that this command can reach/);
});

test('a write hangs on a frozen primary while new writes succeed', longOnly(), async t => {
  const { cluster } = await launch(t, { waitsForElections: true }), w = await watch(t, '--write', '--uri', cluster.uri);
  const { names: [name] } = await cluster.pause('rs0-primary'), since = Date.now();
  await w.event('writes', { at: at => at > since, perSecond: n => n > 0, text: includes(`${name} is paused`) });
  assert.equal((await status(t, ['--uri', cluster.uri])).byName[name].state, 'paused');
  await cluster.pause('rs0');
  await w.event('outage', { text: includes('3 of 3 members cannot be reached') });
  await cluster.continue();
  assert.equal((await w.stop()).code, 0);
});

test('a hand-started set with access control and TLS', async t => {
  const folder = newFolder('tls'), pem = path.join(folder, 'server.pem'), key = path.join(folder, 'key'), port = await reservePorts(3);
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 -keyout -';
  fs.writeFileSync(pem, execFileSync('openssl', request.split(' '), { stdio: 'pipe' }));
  fs.writeFileSync(key, 'TheKeyOfThisTest', { mode: 0o600 });
  const security = ['--keyFile', key, '--tlsMode', 'requireTLS', '--tlsCertificateKeyFile', pem, '--tlsCAFile', pem, '--tlsAllowConnectionsWithoutCertificates'];
  const daemons = [0, 1, 2].map(i => startDaemon('shardd', ['--replSet', 'set', '--port', port + i, '--dbpath', newFolder('member'), ...security]));
  const uri = user => `mongodb://${user ? `${user}:secret@` : ''}127.0.0.1:${port}/?tls=true&tlsCAFile=${pem}&directConnection=true`;
  const as = user => ({ client: () => new MongoClient(uri(user)) });
  t.after(() => Promise.all(daemons.map(daemon => daemon.stop())));
  const members = [{}, { priority: 0 }, { arbiterOnly: true }].map((options, _id) => ({ _id, host: `127.0.0.1:${port + _id}`, ...options }));
  await untilNoError(() => run(as(), { replSetInitiate: { _id: 'set', members } }));
  await untilNoError(() => run(as(), { createUser: 'root', pwd: 'secret', roles: ['root'] }));
  for (const role of ['clusterMonitor', 'read']) await run(as('root'), { createUser: role, pwd: 'secret', roles: [role] });
  for (const [user, message] of [['', /requires a login/], ['nobody', /rejected the user name/], ['read', /needs the role clusterMonitor/]]) {
    assert.match((await status(t, ['--uri', uri(user)])).errors[0], message);
  }
  for (const user of ['', 'read']) await assert.rejects(run(as(user), { _shardletEnvironment: 1 }), { code: 13 });
  await until(async () => (await status(t, ['--uri', uri('clusterMonitor')])).members.map(m => m.state).join() === 'primary,secondary,arbiter');
  assert.match((await shardlet(t, ['watch', '--write', '--uri', uri('clusterMonitor')]).ended).errors.join(), /^Cannot write/);
  const { sources } = JSON.parse((await shardlet(t, ['requests', '--json', '--uri', uri('clusterMonitor')]).ended).lines[0]);
  assert.deepEqual(sources.map(source => [source.name, source.reached]), [['set-1', true], ['set-2', true]]);
  const w = await watch(t, '--write', '--uri', uri('root'));
  await reconfigure(as('root'), list => list.map(m => (m._id === 1 ? { ...m, priority: 2 } : m)));
  await w.event('election', { name: 'set-2' });
  assert.equal((await w.stop()).code, 0);
});

test('a member is not frozen if connections time out during its restart', async t => {
  const cluster = newStableCluster(t), [primary, member] = await startSet(cluster, [{}, { priority: 0, votes: 0 }]);
  await until(async () => (await run(member, { hello: 1 })).secondary);
  const w = await watch(t, '--uri', `mongodb://${primary.hostPort}/`), sockets = [];
  // The address of a stopped container does not refuse connections either.
  process.kill(w.pid, 'SIGSTOP');
  await member.stop();
  const silent = net.createServer(socket => sockets.push(socket.on('error', () => {}))).listen(member.port, '127.0.0.1').unref();
  process.kill(w.pid, 'SIGCONT');
  await w.event('member', { state: state => state.startsWith('un') });
  const attempts = sockets.length;
  await until(() => sockets.length > attempts + 4);
  silent.close();
  for (const socket of sockets) socket.destroy();
  await member.start();
  await w.event('member', { state: 'secondary' });
  assert.deepEqual(w.events('waiting'), []);

  member.signal('SIGSTOP');
  await w.event('waiting', { kind: 'frozen' }).finally(() => member.signal('SIGCONT'));
});
