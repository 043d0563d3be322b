// Tests the options of chaos, its report on a plain replica set, and the explanation of a failed run.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { longOnly, quickToo, root } from '../../support/environment.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, read, start, work, write } from '../../support/program.mjs';
import { certificate, endAll, file } from '../../acceptance/auth/fixtures.mjs';

const SINGLE = ['test', '--shards', 0, '--members', 1];
const node = (...words) => ['--', process.execPath, ...words];
const linesOf = (report, action) => report.chaos.events.filter(event => event.action === action).map(event => event.sites[0]?.line);
after(endAll);

fs.copyFileSync(`${root}/tests/acceptance/applications/ledger/ledger.mjs`, `${work}/ledger.mjs`);
write('careless.mjs', `import { MongoClient } from 'mongodb';
  const client = new MongoClient(process.env.MONGODB_URI), c = client.db('app').collection('c');
  await c.insertOne({ n: 0 });
  await c.updateMany({}, { $inc: { n: 1 } });
  const session = client.startSession();
  session.startTransaction();
  await c.insertOne({}, { session });
  await session.commitTransaction();
  await client.close();`);
write('survivor.mjs', `import { setTimeout } from 'node:timers/promises';
  import { MongoClient } from 'mongodb';
  const client = new MongoClient(process.env.MONGODB_URI), c = client.db('app').collection('c');
  await c.createIndex({ a: 1 }).catch(() => {});
  await c.findOne({ a: 1 }).catch(() => {});
  // This write needs the killed member.
  while (!await c.insertOne({}, { writeConcern: { w: 3 } }).catch(() => setTimeout(50)));
  await client.close();`);

test('a failed run on a plain set explains itself, and no format mentions shards', async () => {
  const files = ['json', 'xml', 'md', 'html', 'sarif'].map(extension => `r.${extension}`);
  const words = [...SINGLE, ...files.map(name => `--report=${name}`), ...node('careless.mjs', "it's $HOME", 'a\nb', '-p', '4', '--password=secret')];
  const output = await expectExit(1, words, { SHARDLET_CHAOS: 'true' });
  assert.match(output, /possible causes:\n {2}- A fault reaches the application: careless\.mjs:4, app\.c updateMany/);
  assert.doesNotMatch(output, /careless\.mjs:3/);
  assert.match(read('r.html'), /A reply was lost: careless\.mjs:3/);
  const [report, command] = output.split(/^To repeat the run.*\n/m);
  for (const text of [report, ...files.map(read)]) {
    assert.match(text, /careless\.mjs/);
    assert.doesNotMatch(text, /shard(?!let)|router/i);
  }
  const { stdout } = await start('bash', ['-c', `printf '%s|' ${command}`]).done;
  assert.match(stdout, /^SHARDLET_CHAOS=true\|.*shardlet\|test\|--shards\|0\|/);
  assert.ok(stdout.endsWith(`|--seed|${JSON.parse(read('r.json')).chaos.seed}|--|${process.execPath}|careless.mjs|it's $HOME|a\nb|-p|4|--password=xxxxxx|`), stdout);
});

test('a retry without statements is not mistaken for a missing retry', async () => {
  write('cart.mjs', `import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), cart = [{}];
    await client.withSession(s => s.withTransaction(async session => cart.length && client.db('app').collection('c').insertOne(cart.pop(), { session })));
    process.exit(1);`);
  const run = (option, env) => expectExit(1, [...SINGLE, '--chaos', option, ...node('cart.mjs')], env);
  const withHook = await run('--auth', { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' });
  assert.match(withHook, /loses its write: cart\.mjs:3/);
  assert.doesNotMatch(withHook, /not-retried|No error reached/);
  assert.match((await run('--sites=false')).replace(/\s+/g, ' '), /or a callback ran again.* 1 write conflict\. 1 transaction remained unfinished/);
});

test('the last lines name the mistakes and an abandoned stream, but no absorbed fault', async () => {
  write('many.mjs', `import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), db = client.db('app'), c = db.collection('c'), session = client.startSession();
    const { cursor } = await db.command({ aggregate: 'c', pipeline: [{ $changeStream: {} }], cursor: {} }, { session });
    await db.command({ getMore: cursor.id, collection: 'c' }, { session }).catch(() => {});
    await session.withTransaction(async () => { await c.findOne({}, { session }); await c.insertOne({}); });
    ${'await c.insertOne({});\n'.repeat(7)} process.exit(1);`);
  const output = await expectExit(1, [...SINGLE, '--chaos', '--report=r.html', ...node('many.mjs')]);
  assert.match(output, /interruption\. The outcome of 1 fault is unknown\.\n/);
  assert.match(output, /causes:\n.*outside its transaction: many\.mjs:5,[^]*may not have resumed: many\.mjs:3/);
  assert.doesNotMatch(output, /reply was lost/);
  assert.match(read('r.html'), /Z A reply was lost: many\.mjs:5, commit of the transaction that begins with app\.c find/);
});

test('with shards, only the group aimed interrupts streams', async () => {
  const run = chaos => expectExit(0, ['test', '--shards', 1, '--members', 1, chaos, '--seed', 1, '--report=r.json', ...node('ledger.mjs')]);
  assert.match(await run('--chaos'), /^The run used a change stream.*streams\.$/m);
  assert.doesNotMatch(read('r.json'), /"(stream|conflict)"/);
  assert.doesNotMatch(await run('--chaos=all,aimed'), /used a change stream/);
  assert.deepEqual(linesOf(JSON.parse(read('r.json')), 'stream'), [8, 8]);
});

test('the primary crashes at the selected operation, and is revived', quickToo(), async () => {
  const output = await expectExit(0, ['test', '--shards', 0, '--chaos=crashes', '--seed', 1, ...node('survivor.mjs')]);
  assert.match(output.replace(/\s+/g, ' '), /killed the primary at survivor\.mjs:4, app\.c createIndexes.* A correct program may see an error/);
  assert.doesNotMatch(output, /No error reached/);
});

test('a baseline of a plain set spares its findings', longOnly(), async () => {
  const tolerant = ['--', 'sh', '-c', `'${process.execPath}' careless.mjs; true`];
  assert.match(await expectExit(1, [...SINGLE, '--chaos', '--failOn=all', ...tolerant]), /--failOn matches 1 finding.*\nTo repeat/);
  await expectExit(0, [...SINGLE, '--chaos', '--saveBaseline=b.json', ...node('careless.mjs')]);
  assert.equal(JSON.parse(read('b.json')).findings.length, 2);
  await expectExit(0, [...SINGLE, '--chaos', '--baseline=b.json', '--failOn=all', ...node('careless.mjs')]);
});

test('chaos on a plain set works with access control and TLS', longOnly(), async () => {
  certificate('ca', '/CN=authority');
  certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1' });
  const files = [`tlsCAFile=${file('ca.crt')}`, `tlsCertificateKeyFile=${file('server.pem')}`];
  const words = ['test', '--shards', 0, '--json', '--auth', '--tlsMode=requireTLS', ...files.map(option => `--${option}`), `--env=MONGODB_URI={uri}?${files.join('&')}`];
  const run = async (...more) => JSON.parse(await expectExit(0, [...words, ...more], { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' }));
  assert.deepEqual(linesOf(await run('--chaos', ...node('ledger.mjs')), 'stream'), [8, 8]);
  assert.deepEqual(linesOf(await run('--chaos=crashes', '--seed', 2, ...node('survivor.mjs')), 'crash'), [5]);
});

test('the report of a running set survives a failover and the loss of its majority', longOnly(), async t => {
  const cluster = await launchCluster({ shards: 0, chaos: true }), client = new MongoClient(cluster.uri), c = client.db('app').collection('c');
  t.after(() => cluster.stop());
  await cluster.label('counting');
  await c.insertOne({ n: 0 });
  await assert.rejects(c.updateMany({}, { $inc: { n: 1 } }));
  await client.close();
  await cluster.stepDown('rs0');
  await expectExit(1, ['report', '--uri', cluster.uri, '--failOn=all', '--report=running.html']);
  assert.match(read('running.html'), /shardlet test.* loads hooks/);
  for (const name of ['rs0-1', 'rs0-2']) await cluster.kill(name);
  assert.deepEqual((await cluster.report()).findings.map(finding => [finding.kind, finding.labels]), [['not-retried', ['counting']]]);
  await expectExit(2, ['report', '--data', cluster.data, '--saveKeys=k.yaml']);
});

test('a set that the suite starts gets chaos, and its primary is revived', longOnly(), async () => {
  write('own.test.mjs', `import { spawn } from 'node:child_process';
    import fs from 'node:fs';
    import { MongoClient } from 'mongodb';
    const ports = [0, 1, 2].map(i => ${await reservePorts(3)} + i), hosts = ports.map(port => '127.0.0.1:' + port);
    const servers = ports.map(port => spawn(process.env.MONGOMS_SYSTEM_BINARY,
      ['--port', port, '--dbpath', fs.mkdtempSync('own'), '--replSet', 'own'], { stdio: 'ignore' }));
    const clients = await Promise.all(hosts.map(host => MongoClient.connect('mongodb://' + host, { directConnection: true })));
    await clients[0].db('admin').command({ replSetInitiate: { _id: 'own', members: hosts.map((host, _id) => ({ _id, host })) } });
    for (const client of clients) await client.close();
    process.env.MONGODB_URI = 'mongodb://' + hosts;
    await import('./survivor.mjs');
    await import('./ledger.mjs');
    for (const server of servers) server.kill('SIGINT');`);
  const report = JSON.parse(await expectExit(0, ['test', '--shards', 0, '--chaos=aimed,crashes', '--seed', 2, '--json', ...node('own.test.mjs')]));
  assert.deepEqual([linesOf(report, 'crash'), linesOf(report, 'stream')], [[5], [8, 8]]);
});
