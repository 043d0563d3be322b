// Every Testcontainers module for MongoDB becomes ready on the image, and a client is then served at once.
// The module for Node.js runs itself. The other cases replay the commands, variables and wait conditions that the modules' sources
// had in 2026. Scala and Clojure use the module for Java.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoDBAtlasLocalContainer, MongoDBContainer } from '@testcontainers/mongodb';
import { MongoClient } from 'mongodb';
import { PATIENCE_MS } from '../../../support/wait.mjs';
import { send } from '../../../support/wire.mjs';
import { Container, image } from './replay.mjs';

// The test removes its containers itself, so it needs no image from a registry.
process.env.TESTCONTAINERS_RYUK_DISABLED = 'true';

const READY = 'Waiting for connections', auth = { username: 'test', password: 'secret' };
const rootUser = { MONGO_INITDB_ROOT_USERNAME: auth.username, MONGO_INITDB_ROOT_PASSWORD: auth.password };
const atlasUser = { MONGODB_INITDB_ROOT_USERNAME: auth.username, MONGODB_INITDB_ROOT_PASSWORD: auth.password };
const shell = ['mongosh', '--quiet'], rootShell = [...shell, '--username', auth.username, '--password', auth.password];
const initiate = host => `rs.initiate({_id: 'rs0', members: [{_id: 0, host: '${host}:27017'}]})`;

/** Checks that the server responds without a retry, enforces a login if there is a user, and commits a transaction. */
async function checkServed(port, options = {}) {
  const { code } = await send(port, { listDatabases: 1, $db: 'admin' });
  assert.equal(code, options.auth ? 13 : undefined);
  const client = new MongoClient(`mongodb://127.0.0.1:${port}/`, { directConnection: true, retryWrites: false, ...options });
  try {
    await client.withSession(async session => {
      session.startTransaction();
      await client.db('app').collection('items').insertOne({}, { session });
      await session.commitTransaction();
    });
  } finally {
    await client.close();
  }
}

// --- the real module ---

const seed = [{ content: 'db.getSiblingDB("app").seeds.insertOne({})', target: '/docker-entrypoint-initdb.d/seed.js' }];
const withUser = container => container.withUsername(auth.username).withPassword(auth.password);

for (const [name, make, options] of [
  ['a replica set', () => new MongoDBContainer(image)],
  ['a replica set with a user', () => withUser(new MongoDBContainer(image)), { auth }],
  ['a replica set with a user and a script', () => withUser(new MongoDBContainer(image)).withCopyContentToContainer(seed), { auth }],
  // The module selects its shell and its health check by the image's tag.
  ['a replica set whose tag is a version', () => Object.assign(new MongoDBContainer(image), { isV5OrLater: () => true })],
  ['Atlas Local with a user', () => withUser(new MongoDBAtlasLocalContainer(image)), { auth }],
]) {
  test(`Node.js: ${name}`, async t => {
    const container = await make().withStartupTimeout(PATIENCE_MS).start();
    t.after(() => container.stop());
    await checkServed(container.getMappedPort(27017), options);
  });
}

// --- the replayed modules ---

for (const [name, settings, options] of [
  ['Go and Rust: no command', {}],
  ['Go and Python: a user', { env: rootUser }, { auth }],
  ['Go and Python: a user and a script', { env: rootUser, files: { [seed[0].target]: seed[0].content } }, { auth }],
]) {
  test(name, async t => {
    const container = new Container(t, settings);
    await container.untilLogged(READY);
    await checkServed(container.port, options);
  });
}

/** The module for Go initiates the set under the container's address. Its connection string names the set. */
async function initiateAsGo(container, words, options) {
  await container.untilSucceeds(...words, '--eval', initiate(container.inspect('.NetworkSettings.IPAddress')));
  await container.untilLogged(READY);
  await container.untilSucceeds(...words, '--eval', 'rs.status().ok');
  await checkServed(container.port, { directConnection: false, replicaSet: 'rs0', ...options });
}

test('Go: a replica set', t => initiateAsGo(new Container(t, { command: ['--replSet', 'rs0'] }), shell));

test('Go: a replica set with a user', t => {
  const start = `#!/bin/bash -e
    openssl rand -base64 756 >/tmp/key && chmod 400 /tmp/key && chown "$(grep mongo /etc/passwd | cut -d: -f1,5)" /tmp/key
    exec $(find /usr/local/bin -name 'docker-entrypoint.*') "$@"`;
  const settings = { env: rootUser, files: { '/tmp/start.sh': start }, options: ['--entrypoint', '/tmp/start.sh'] };
  return initiateAsGo(new Container(t, { ...settings, command: ['--replSet', 'rs0', '--keyFile', '/tmp/key'] }), rootShell, { auth });
});

// The module for .NET waits until the number of messages is exactly 2 with a user, and exactly 1 without.
for (const [name, env, messages, options] of [
  ['a user', rootUser, 2, { auth }],
  ['an empty user name', { MONGO_INITDB_ROOT_USERNAME: '', MONGO_INITDB_ROOT_PASSWORD: '' }, 1],
]) {
  test(`.NET: ${name}`, async t => {
    const container = new Container(t, { env });
    await container.until(() => container.count(READY) === messages);
    await checkServed(container.port, options);
    assert.equal(container.count(READY), messages);
  });
}

test('.NET: an empty user name and a script', async t => {
  const env = { MONGO_INITDB_ROOT_USERNAME: '', MONGO_INITDB_ROOT_PASSWORD: '' };
  const container = new Container(t, { env, files: { [seed[0].target]: seed[0].content } });
  await container.until(() => container.count(READY) === 1);
  await checkServed(container.port);
});

test('.NET: a replica set', async t => {
  const files = { '/docker-entrypoint-initdb.d/key.sh': 'openssl rand -base64 32 >/tmp/key\nchmod 600 /tmp/key\n' };
  const container = new Container(t, { env: rootUser, files, command: ['--replSet', 'rs0', '--keyFile', '/tmp/key', '--bind_ip_all'] });
  await container.until(() => container.count(READY) === 2);
  for (const condition of [`${initiate('127.0.0.1')}.ok`, 'db.hello().isWritablePrimary']) {
    container.copy('/tmp/script.js', `quit(${condition} ? 0 : 1)`);
    await container.untilSucceeds(...rootShell, '--eval', "load('/tmp/script.js')");
  }
  await checkServed(container.port, { auth });
  assert.equal(container.count(READY), 2);
});

test('Java: no command', async t => {
  const container = new Container(t);
  await container.untilSucceeds('bash', '-c', ': </dev/tcp/localhost/27017');
  await checkServed(container.port);
});

test('Java: a replica set', async t => {
  const container = new Container(t, { command: ['--replSet', 'docker-rs'] });
  await container.untilLogged(READY);
  for (const script of ['rs.initiate()', 'while (!db.runCommand({isMaster: 1}).ismaster) sleep(100)'])
    assert.ok(container.exec('mongosh', 'mongo', '--eval', script).ok, script);
  await checkServed(container.port); // The Java driver connects directly if the connection string has one host.
});

test('Java: a sharded cluster', async t => {
  const script = `
    member() {
      mkdir /tmp/$1 && mongod --bind_ip_all --$1 --port $2 --replSet $1-rs --dbpath /tmp/$1 --logpath /tmp/$1.log &
      until mongosh --quiet --port $2 --eval 'rs.initiate()'; do sleep 1; done
    }
    member configsvr 27019
    member shardsvr 27018
    mongos --bind_ip_all --configdb configsvr-rs/localhost:27019 --logpath /tmp/mongos.log &
    until mongosh --eval "sh.addShard('shardsvr-rs/$(hostname):27018')"; do sleep 1; done
    echo mongos ready && wait`;
  const container = new Container(t, { options: ['--entrypoint', 'sh'], command: ['-c', script] });
  await container.untilLogged('mongos ready');
  await checkServed(container.port);
});

test('Rust: a replica set', async t => {
  const container = new Container(t, { command: ['--replSet', 'rs'] });
  await container.untilLogged(READY);
  // The module starts no shell, so the single quotes reach mongosh.
  assert.match(container.exec(...shell, '--eval', "'rs.initiate()'").stdout, /Using a default configuration for the set/);
  await container.untilLogged('Rebuilding PrimaryOnlyService due to stepUp');
  await checkServed(container.port);
});

test('Elixir and Ruby: a ping', async t => {
  const container = new Container(t, { env: { ...rootUser, MONGO_INITDB_DATABASE: 'test' } });
  await container.untilSucceeds('mongosh', '--eval', "db.adminCommand('ping')");
  await checkServed(container.port, { auth });
});

test("Go and Python, for Atlas Local: the image's health check", async t => {
  const container = new Container(t, { env: { ...atlasUser, MONGODB_INITDB_DATABASE: 'test' } });
  await container.untilHealthy();
  await checkServed(container.port, { auth });
});

test('Java, for Atlas Local: runner', async t => {
  const container = new Container(t);
  await container.untilSucceeds('sh', '-c', 'runner healthcheck');
  await checkServed(container.port);
});
