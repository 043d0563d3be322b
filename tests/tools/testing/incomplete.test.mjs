// A report that lacks records says so, and --failOn fails. A restart that has lost nothing does not matter.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../../deploy/npm/index.mjs';
import { quickToo } from '../../support/environment.mjs';
import { allowExit } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, program, read, shardlet, work, write } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';

allowExit(/mongos|rs0/);

/** Runs JavaScript under `shardlet test`, with `client`, `orders` and a function `shardlet` in its scope. */
function run(options, body) {
  write('app.mjs', `import { execFileSync, spawn } from 'node:child_process';
    import { once } from 'node:events';
    import { MongoClient } from 'mongodb';
    const client = new MongoClient(process.env.MONGODB_URI), orders = client.db('shop').collection('orders');
    const shardlet = (...words) => execFileSync(${JSON.stringify(program)}, words, { stdio: 'ignore' });
    await orders.insertOne({ _id: 1 });
    ${body}
    await client.close();`);
  return shardlet(['test', ...options, '--', process.execPath, 'app.mjs']);
}

const sharded = ['--shards', 1, '--failOn', 'all'], plain = ['--shards', 0, '--failOn', 'all'];
const crash = "shardlet('kill', 'mongos'); shardlet('revive'); await orders.findOne({ _id: 1 });";
const pause = `for (const record of [false, true]) {
  await client.db('admin').command({ shardletConfigure: 1, record });
  await orders.findOne({ _id: 1 });
}`;

test('every format says that a router has lost its records', quickToo(), async () => {
  const files = ['json', 'xml', 'md', 'html', 'sarif'].map(extension => `report.${extension}`);
  const { code, stdout } = await run([...sharded, ...files.flatMap(file => ['--report', file])], crash);
  assert.equal(code, 1);
  for (const text of [stdout, ...files.map(read)]) {
    assert.match(text, /Records of the router/);
    assert.doesNotMatch(text, /No findings/);
  }
  assert.match(stdout, /Failed: --failOn needs complete records/);
  assert.match(read('report.xml'), /failures="1"/);
});

for (const [name, options, body, code, expected] of [
  ['without --failOn, a loss is only reported', ['--shards', 1], crash, 0, /Incomplete report/],
  ['the only router stays down', sharded, "shardlet('kill', 'mongos');", 1, /Records of the router/],
  ['a clean restart keeps the records', sharded, "shardlet('restart', 'mongos');", 0, /1 operation[^]*No findings/],
  ['a router stops recording for a while', sharded, pause, 1, /Recording was off during 1 /],
  ['a plain set stops recording for a while', plain, pause, 1, /Recording was off during 1 /],
  ['a killed member without findings', plain, "shardlet('kill', 'rs0-primary'); await orders.findOne();", 0, /No findings/],
]) {
  test(name, async () => {
    const result = await run(options, body);
    assert.match(result.stdout, expected, result.stderr);
    assert.equal(result.code, code);
  });
}

test('a member that is killed right after a finding keeps it', async () => {
  const { stdout } = await run([...plain, '--members', 1, '--json'], `
    const pid = Number((await client.db('admin').command({ serverStatus: 1 })).pid);
    await orders.findOne({ _id: 1 }, { readPreference: 'secondaryPreferred' });
    process.kill(pid, 'SIGKILL');`);
  const { findings, missing } = JSON.parse(stdout);
  assert.deepEqual([findings.map(f => f.kind), missing], [['stale-read'], undefined]);
});

test('a suite kills its own server', async () => {
  const { code, stdout } = await run(sharded, `
    const server = spawn(process.env.MONGOMS_SYSTEM_BINARY, ['--port', ${await reservePorts()}], { stdio: ['ignore', 'pipe', 'ignore'] });
    await once(server.stdout, 'data');
    server.kill('SIGKILL');`);
  assert.match(stdout, /Records of the suite's own server/);
  assert.equal(code, 1);
});

test('an incomplete run saves no baseline', async () => {
  const { code, stderr } = await run(['--shards', 1, '--saveBaseline', 'baseline.json'], crash);
  assert.match(stderr, /no baseline was written/);
  assert.deepEqual([code, fs.existsSync(`${work}/baseline.json`)], [1, false]);
});

const find = port => untilNoError(async () => (await send(port, { find: 'c', filter: { _id: 1 }, $db: 'shop' })).ok);

test('shardlet report notices the routers that had records', quickToo(), async () => {
  const options = { shards: 1, routers: 2, record: true, data: `${work}/data` };
  await using cluster = await Cluster.start(options);
  const [first, second] = (await cluster.status()).filter(member => member.set === 'mongos');
  const check = code => expectExit(code, ['report', '--data', cluster.data, '--failOn', 'all']);
  await find(first.host);
  await until(async () => (await send(first.host, { count: 'shardletTesting', query: { recorders: { $size: 3 } }, $db: 'config' })).n);
  await cluster.kill(second.name);
  assert.match(await check(1), /did not answer/);
  await cluster.revive();
  await check(0); // That router had recorded nothing.
  await find(second.host);
  await cluster.kill(second.name);
  assert.match(await check(1), /Records of the router/);
  await cluster.revive();
  await assert.rejects(cluster.report({ failOn: 'all' }), /Incomplete report/);
  assert.equal((await cluster.report({ clear: true })).missing.length, 1);
  await check(0);
  await find(first.host);
  await cluster.restart(first.name);
  await check(1);
  await cluster.stop();
  await using again = await Cluster.start(options);
  assert.equal((await again.report()).missing, undefined);
});

test('a router is killed while it cannot reach the config servers', async () => {
  await using cluster = await Cluster.start({ shards: 1, record: true });
  const { host } = (await cluster.status()).find(member => member.set === 'mongos');
  await send(host, { insert: 'c', documents: [{}], $db: 'shop' });
  await find(host);
  await cluster.report({ clear: true });
  await cluster.kill('cfg');
  await find(host);
  await cluster.kill('mongos');
  await cluster.revive();
  await cluster.restart('mongos');
  assert.match((await cluster.report({ clear: true })).missing.join(), /Records of the router/);
  assert.equal((await cluster.report()).missing, undefined);
});

test('requests without recording count after a cleared report', async () => {
  await using cluster = await Cluster.start({ shards: 1, record: true });
  const { host } = (await cluster.status()).find(member => member.set === 'mongos');
  await send(host, { shardletConfigure: 1, record: false, $db: 'admin' });
  await cluster.report({ clear: true });
  await find(host);
  await send(host, { shardletConfigure: 1, record: true, $db: 'admin' });
  assert.match((await cluster.report()).missing.join(), /Recording was off during 1 /);
});

test('a report without recording does not claim that there are no findings', async () => {
  await using cluster = await Cluster.start({ shards: 1 });
  const text = await cluster.reportText();
  assert.match(text, /Recording is off/);
  assert.doesNotMatch(text, /No findings/);
});

test('members that keep their records only in memory', async () => {
  await using cluster = await Cluster.start({ shards: 0 });
  await using client = new MongoClient(cluster.uri);
  await client.db('admin').command({ shardletConfigure: 1, record: true });
  await client.db('shop').collection('c').findOne();
  assert.equal((await cluster.report()).missing, undefined);
  await cluster.kill('rs0-primary');
  assert.match((await cluster.report()).missing.join(), /did not answer/);
  await cluster.revive();
  assert.match((await cluster.report({ clear: true })).missing.join(), /has restarted/);
  assert.equal((await cluster.report()).missing, undefined);
});
