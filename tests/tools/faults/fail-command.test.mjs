// failCommand with activationProbability and failAllCommands. The first case also passes if BIN has MongoDB 8.0.23.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandsOn } from '../../support/fault-commands.mjs';
import { Server } from '../../support/server.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { send } from '../../support/wire.mjs';

// A driver would give up on a server that fails hello.
const admin = (port, command) => send(port, { ...command, $db: 'admin' });
const configure = (port, mode, data = {}) => admin(port, { configureFailPoint: 'failCommand', mode, data });

test('failCommand takes a probability, and can fail all commands', async t => {
  const server = await new Server('mongod', { argv: ['--setParameter', 'enableTestCommands=1'] }).start(), { port } = server, PINGS = 60;
  t.after(() => server.stop());
  const failure = { errorCode: 8 };
  for (const [activationProbability, least, most] of [[0, 0, 0], [0.25, 1, 40], [1, PINGS, PINGS]]) {
    const { count } = await configure(port, { activationProbability }, { failCommands: ['ping'], ...failure });
    const failed = (await Promise.all(Array.from({ length: PINGS }, () => admin(port, { ping: 1 })))).filter(reply => !reply.ok).length;
    assert.ok(failed >= least && failed <= most, `${failed} failures with ${activationProbability}`);
    assert.equal((await configure(port, 'off')).count - count, failed);
  }
  for (const [activationProbability, code] of [[-0.1, 2], [1.5, 2], ['1', 14]]) assert.equal((await configure(port, { activationProbability })).code, code);

  for (const data of [{ failAllCommands: true }, { failAllCommands: false }, { failCommands: ['hello', 'listDatabases', 'configureFailPoint'] }]) {
    await configure(port, 'alwaysOn', { ...data, ...failure });
    for (const command of ['hello', 'listDatabases']) assert.equal((await admin(port, { [command]: 1 })).code, 8);
    assert.equal((await configure(port, 'off')).ok, 1);
  }
  await configure(port, 'alwaysOn', { failAllCommands: true, appName: 'another', ...failure });
  assert.equal((await admin(port, { ping: 1 })).ok, 1);

  const unknown = { codeName: 'UnknownError', errmsg: 'injected' };
  for (const configureFailPoint of ['failGetMoreAfterCursorCheckout', 'onPrimaryTransactionalWrite', 'failCommand'])
    assert.equal((await admin(port, { configureFailPoint, mode: { times: 1 }, data: { failCommands: ['ping'], ...failure, ...unknown } })).ok, 1);
  assert.equal((await admin(port, { ping: 1 })).code, 8);
});

test('the tools report and repair daemons whose commands all fail', async t => {
  const { cluster, stop } = await startForFaults({ shards: 1, setParameter: { enableTestCommands: true } });
  t.after(stop);
  const before = await cluster.status(), all = { failAllCommands: true, errorCode: 8 };
  const ports = Object.fromEntries(before.map(({ set, host }) => [set, Number(host.split(':')[1])]));
  await configure(ports.sh1, 'alwaysOn', all);
  assert.equal((await send(ports.mongos, { insert: 'c', documents: [{}], $db: 'app' })).n, 1); // a router is an internal client

  for (const port of Object.values(ports)) await configure(port, 'alwaysOn', { ...all, failInternalCommands: true });
  assert.deepEqual((await cluster.status()).map(row => [row.state, row.failCommand]), before.map(row => [row.state, { all: true, errorCode: 8 }]));
  for (const line of ['status', 'stall sh1']) await commandsOn(cluster.uri).run(line);
  assert.equal((await admin(ports.mongos, { shardletFault: 'continue' })).ok, 1);
  await cluster.restart('sh1');
  assert.equal((await admin(ports.sh1, { ping: 1 })).ok, 1);
});

test('failCommand rejects the fields that only MongoDB implements', async t => {
  const server = await new Server('mongod', { argv: ['--setParameter', 'enableTestCommands=1'] }).start();
  t.after(() => server.stop());
  for (const data of [{ threadName: 'conn1' }, { errorExtraInfo: {} }, { failLocalClients: true }])
    assert.match((await configure(server.port, 'alwaysOn', data)).errmsg, new RegExp(`${Object.keys(data)} is not supported`));
});

test('failAllCommands and a delay spare new replication connections', async t => {
  const { cluster, stop } = await startForFaults({ shards: 0, setParameter: { enableTestCommands: true } });
  t.after(stop);
  const members = await cluster.status(), portOf = member => Number(member.host.split(':')[1]);
  const primary = members.find(member => member.state === 'primary'), secondary = members.find(member => member !== primary);
  for (const inject of [
    () => cluster.delay(secondary.name, '60m'),
    () => cluster.delay(secondary.name, 0).then(() => configure(portOf(secondary), 'alwaysOn', { failAllCommands: true, errorCode: 8 })),
  ]) {
    await inject();
    await cluster.cut(secondary.name);
    await cluster.join();
    const reply = await send(portOf(primary), { insert: 'c', documents: [{}], writeConcern: { w: 3, wtimeout: 20000 }, $db: 'app' });
    assert.deepEqual([reply.n, reply.writeConcernError], [1, undefined]);
  }
});
