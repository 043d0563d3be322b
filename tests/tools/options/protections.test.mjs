// At every entry point, a protection is in force or the start fails.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../../deploy/npm/index.mjs';
import { bin, root, slowOnly } from '../../support/environment.mjs';
import { copyImageScripts } from '../../support/image.mjs';
import { mongoshHome } from '../../support/mongosh.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { program, shardlet, start, work, write } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';

const UNAUTHORIZED = 13;
const port = await reservePorts(4), imageEnv = copyImageScripts(), image = `${work}/image/entrypoint.sh`;
const user = prefix => ({ [`${prefix}_INITDB_ROOT_USERNAME`]: 'root', [`${prefix}_INITDB_ROOT_PASSWORD`]: 'secret' });
const inFiles = env => Object.fromEntries(Object.entries(env).map(([name, value]) => [`${name}_FILE`, `${work}/${write(value, `${value}\n`)}`]));
const supported = [user('MONGO'), user('MONGODB'), inFiles(user('MONGO')), inFiles(user('MONGODB'))];
const bitnami = [{ MONGODB_ROOT_PASSWORD: 'secret' }, inFiles({ MONGODB_ROOT_PASSWORD: 'secret' })];
const insert = { insert: 'c', documents: [{}], $db: 'shop' };

// `create` marks the entry points at which a root user turns on access control.
const launcher = ['--port', port, '--shards', 1], daemon = ['--port', port, '--bind_ip', '127.0.0.1'];
const entryPoints = [
  { name: 'up', file: program, words: ['up', '--temporary', ...launcher], advice: /add --auth=false/, decline: ['--auth=false'] },
  { name: 'test', file: program, words: ['test', '--', 'true'], advice: /add --auth=false/ },
  { name: 'demo', file: program, words: ['demo'], advice: /run '(MONGO\w+= )+shardlet demo'/ },
  { name: 'mongod', file: `${bin}/mongod`, words: ['--dbpath', 'db', ...daemon], advice: /add --noauth/, decline: ['--noauth'] },
  { name: 'mongos', file: `${bin}/mongos`, words: ['--configdb', `cfg/127.0.0.1:${port + 1}`, ...daemon], advice: /add --noauth/ },
  { name: 'make run', file: `${root}/deploy/local-cluster.sh`, words: ['start'], env: { BIN: bin, DATA: `${work}/made`, PORT: port, SHARDS: 1 },
    advice: /run 'MONGO\w+= make run'/, create: true },
  { name: "the image's cluster", file: image, words: ['cluster', '--bind', '127.0.0.1', ...launcher], env: imageEnv,
    advice: /'cluster --auth=false'/, decline: ['--auth=false'], create: true },
  { name: "the image's mongod", file: image, words: ['mongod', ...daemon], env: imageEnv, advice: /add --noauth/, decline: ['--noauth'], create: true },
  { name: 'Compose', file: image, words: ['shardd', '--dbpath', 'db', ...daemon], env: { ...imageEnv, SHARDLET_KEY_FILE: 'key' },
    advice: /run 'MONGO\w+= docker compose up -d'/, create: true },
];

/** Starts a server on new data. Returns its error, or else the result of `use`. */
async function tryToStart({ file, words, env }, variables, more = [], use = () => 'started') {
  copyImageScripts();
  const { child, output, done } = start(file, [...words, ...more], { env: { ...env, ...variables } });
  try {
    await until(() => child.exitCode !== null || /cluster is up|Waiting for connections/.test(output.stdout));
    return child.exitCode === null ? await use() : (await done).stderr;
  } finally {
    child.kill();
    await done;
  }
}

for (const entry of entryPoints) {
  test(`${entry.name} refuses a password that it would not enforce`, async () => {
    for (const variables of entry.create ? bitnami : [...supported, ...bitnami]) {
      const error = await tryToStart(entry, variables);
      assert.match(error, new RegExp(`${Object.keys(variables)[0]} is .*belongs to another database`));
      assert.match(error, entry.advice);
    }
    if (entry.decline) assert.equal(await tryToStart(entry, bitnami[0], entry.decline, async () => (await send(port, insert)).n), 1);
  });
}

test("--auth says that Bitnami's variable creates no user", async () => {
  const { stderr } = await start(program, ['test', '--auth', '--shards', 1, '--', 'true'], { env: bitnami[0] }).done;
  assert.match(stderr, /MONGODB_ROOT_PASSWORD creates no user/);
});

test('MONGODB_PASSWORD concerns only a server in a container', async () => {
  assert.equal(await tryToStart(entryPoints[3], { MONGODB_PASSWORD: 'secret' }), 'started');
  assert.match(await tryToStart(entryPoints[7], { MONGODB_PASSWORD: 'secret' }), /MONGODB_PASSWORD is a variable of Bitnami/);
});

test('make run creates the root user from another spelling', async () => {
  const result = await tryToStart(entryPoints[5], supported[3], [], async () => {
    await using client = new MongoClient(`mongodb://root:secret@127.0.0.1:${port}/`);
    await client.db('shop').collection('c').insertOne({});
    return (await send(port, insert)).code;
  });
  assert.equal(result, UNAUTHORIZED);
});

test('the Compose file passes on every spelling', () => {
  const text = fs.readFileSync(`${root}/deploy/compose.yaml`, 'utf8');
  for (const name of [...supported, ...bitnami].flatMap(Object.keys)) assert.ok(text.includes(`${name}: \${${name}:-}`), name);
});

test('the npm package obeys auth, and rejects other protections', async t => {
  for (const name of ['keyFile', 'tlsMode', 'password']) await assert.rejects(Cluster.start({ [name]: 'x' }), new RegExp(`unknown option '${name}'`));
  Object.assign(process.env, user('MONGODB'));
  t.after(() => Object.keys(user('MONGODB')).forEach(name => delete process.env[name]));
  await assert.rejects(Cluster.start(), /pass { auth: true }.*pass { auth: false }/);
  for (const auth of [true, false]) {
    await using cluster = await Cluster.start({ shards: 1, auth });
    assert.equal((await send(cluster.port, insert)).code, auth ? UNAUTHORIZED : undefined);
  }
});

/** Lets `shardlet test` start a suite's own mongod. Returns its error, or else the result of `use`. */
function tryOwnServer(options, mongod, use, variables) {
  const script = 'exec "$MONGOMS_SYSTEM_BINARY" "$@"';
  const words = ['test', '--members', 1, ...options, '--', 'sh', '-c', script, 'sh', '--dbpath', 'db', '--port', port, ...mongod];
  return tryToStart({ file: program, words }, variables, [], use);
}

const codeOf = command => async () => (await send(port, command)).code;
const where = { find: 'c', filter: { $where: 'true' }, $db: 'shop' }, firstUser = { createUser: 'a', pwd: 'b', roles: ['root'], $db: 'admin' };
fs.writeFileSync(`${work}/own.key`, 'a1b2c3d4', { mode: 0o600 });
for (const [options, mongod, command] of [
  [['--shards', 1], ['--auth'], insert],
  [['--shards', 1], ['--keyFile', 'own.key', '--replSet', 'rs0'], insert],
  [['--shards', 1], ['-f', write('own.yaml', 'security:\n  authorization: enabled\n')], insert],
  [['--shards', 1], ['--auth', '--setParameter=enableLocalhostAuthBypass=0'], firstUser],
  [['--shards', 1], ['--noscripting'], where],
  [['--shards', 0, '--noscripting'], [], where],
]) {
  test(`a suite's own mongod ${mongod.join(' ')} under ${options.join(' ')}`, slowOnly(mongod.length > 1), async () => {
    const reply = await tryOwnServer(options, mongod, async () => {
      if (command === where) await send(port, insert);
      return send(port, command);
    });
    assert.match(reply.errmsg ?? JSON.stringify(reply), command === where ? /script/i : /auth/i);
  });
}

test("a suite's own mongod enforces TLS", slowOnly(), async () => {
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-subj', '/CN=server',
    '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', 'own.pem', '-out', 'own.pem'], { cwd: work, stdio: 'ignore' });
  const mongod = ['--sslMode', 'requireSSL', '--sslPEMKeyFile', 'own.pem', '--sslCAFile', 'own.pem'];
  assert.match(await tryOwnServer(['--shards', 1], mongod, async () => (await send(port, insert)).errmsg), /TLS only/);
});

// mongodb-memory-server creates its users in this way.
test('a suite restarts its own mongod with access control', slowOnly(), async () => {
  const data = fs.mkdtempSync(`${work}/own`);
  write('restart.mjs', `import { spawn } from 'node:child_process';
    import { once } from 'node:events';
    import { MongoClient } from 'mongodb';
    for (const options of [['--noauth'], ['--auth', '--keyFile', 'own.key']]) {
      const words = ['--port', ${port}, '--dbpath', ${JSON.stringify(data)}, '--replSet', 'rs0', '--storageEngine', 'ephemeralForTest', ...options];
      const server = spawn(process.env.MONGOMS_SYSTEM_BINARY, words, { stdio: ['ignore', 'pipe', 'inherit'] });
      await once(server.stdout, 'data');
      await using anonymous = new MongoClient('mongodb://127.0.0.1:${port}/?directConnection=true');
      await using owner = new MongoClient('mongodb://a:b@127.0.0.1:${port}/?directConnection=true');
      await (options.length === 1 ? anonymous : owner).db('admin').command({ replSetInitiate: {} });
      if (options.length === 1) await anonymous.db('admin').command({ createUser: 'a', pwd: 'b', roles: ['root'] });
      for (const client of [anonymous, owner]) {
        console.log(await client.db('shop').collection('c').insertOne({}).then(() => 'written', error => error.codeName));
        await client.close();
      }
      server.kill('SIGINT');
      await once(server, 'exit');
    }`);
  const { code, stdout, stderr } = await shardlet(['test', '--shards', 1, '--failOn', 'all', '--', process.execPath, 'restart.mjs']);
  assert.match(stdout, /^written\nwritten\nUnauthorized\nwritten\n/, stderr);
  assert.equal(code, 0, stdout);
});

test("a suite's own mongod rejects what it cannot enforce", async () => {
  assert.match(await tryOwnServer(['--shards', 1], ['--enableEncryption']), /enableEncryption/);
  assert.match(await tryOwnServer(['--shards', 1, '--auth'], [], undefined, user('MONGO')), /add --noauth/);
  assert.equal(await tryOwnServer(['--shards', 1, '--auth=false'], [], codeOf(insert), user('MONGO')), undefined);
});

for (const password of ['"a b"', "'-1e3'", '-a%41$\\`:@/é "']) {
  test(`the shell service logs in with the password ${JSON.stringify(password)}`, slowOnly(), async t => {
    const env = { MONGODB_INITDB_ROOT_USERNAME: '"ro ot"', MONGODB_INITDB_ROOT_PASSWORD: password };
    const { data } = JSON.parse((await shardlet(['up', '--temporary', '--detach', '--json', '--with', process.pid, '--auth', ...launcher], env)).stdout);
    t.after(() => shardlet(['down', '--data', data]));
    write('mongosh.cjs', `require(${JSON.stringify(`${root}/tests/node_modules/mongosh/bin/mongosh.js`)});`);
    const { stdout, stderr } = await start(`${work}/image/shell.sh`, ['--quiet', '--eval', 'db.c.insertOne({}).acknowledged'],
      { env: { ...env, HOME: mongoshHome(), ROUTERS: `127.0.0.1:${port}` } }).done;
    assert.equal(stdout.trim(), 'true', stderr);
  });
}

test('no printed command publishes a port on every address', () => {
  const files = fs.globSync(['*.md', 'Makefile', '.github/**/*.md', '{deploy,common,mongos}/**/*.{md,c,cjs,ts,js,sh,txt,yaml}'],
    { cwd: root, exclude: ['**/node_modules'] });
  const open = /(?:\s-p|--publish)[ =]["']?(?!127\.0\.0\.1:)(?:[\d%$][^\s:]*):[\d%$]|docker run.* -P\b|ports: \["?(?!127\.0\.0\.1:)\d/;
  assert.deepEqual(files.filter(file => open.test(fs.readFileSync(`${root}/${file}`, 'utf8'))), []);
});
