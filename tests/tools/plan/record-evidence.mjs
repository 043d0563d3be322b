// Records fixtures/evidence/ with a real MongoDB. The committed files come from 8.0.23.
// The servers start with their default settings for logging. mongosh runs the command that `shardlet plan` prints for
// each biased log. Every operation has the name of its period as its comment, so that a test can count the entries.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import zlib from 'node:zlib';
import { BSON } from 'mongodb';
import { root } from '../../support/environment.mjs';
import { configFor, initiate } from '../../support/manual-cluster.mjs';
import { mongoshHome } from '../../support/mongosh.mjs';
import { program, work } from '../../support/program.mjs';
import { Server } from '../../support/server.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { randomNumbers } from '../../support/datasets.mjs';
import { fixture } from './plan.mjs';

const SCANNED_DOCUMENTS = 400000; // a scan must take more than 100 ms
const random = randomNumbers(5), below = n => Math.floor(n * random());
process.chdir(work);

/** The paths are relative, because the logs contain them. */
async function startServer(name, options, { port, kind = 'mongod' } = {}) {
  const server = Object.assign(new Server(kind, { folder: '.', name, argv: ['--logappend', ...options], mongodb: true }), { port });
  const client = await (await server.start()).client();
  server.daemon.exited.then(() => client.close());
  return Object.assign(server, { db: client.db('app'), admin: client.db('admin') });
}

async function startSet(name, size, options = []) {
  const members = await Promise.all(Array.from({ length: size }, (_, i) => startServer(`${name}${i}`, ['--replSet', name, ...options])));
  await initiate(members, { ...configFor(members, [{}, { priority: 0 }]), configsvr: name === 'config' });
  return members;
}

// The omitted components describe the machine and its connections.
function save(name, text) {
  const lines = text.split('\n').filter(line => !/"c":"(NETWORK|ACCESS|STORAGE|WT\w*|CONNPOOL|FTDC)"|"Operating System"|"s":"W"/.test(line));
  const anonymous = lines.join('\n').replaceAll(`"${os.hostname()}`, '"host').replaceAll(os.release(), '0').replaceAll(work, '.');
  fs.mkdirSync(fixture('evidence'), { recursive: true });
  fs.writeFileSync(fixture(`evidence/${name}.gz`), zlib.gzipSync(anonymous, { level: 9 }));
}
const saveLog = (name, file) => save(name, fs.readFileSync(file, 'utf8'));
const saveExport = async (name, cursor) => save(name, (await cursor.toArray()).map(entry => `${BSON.EJSON.stringify(entry)}\n`).join(''));
const saveProfile = (name, server) => saveExport(name, server.db.collection('system.profile').find());

async function rotate(server, name) {
  await server.admin.command({ logRotate: 1 });
  const rotated = fs.readdirSync('.').find(file => file.startsWith(`${server.name}.log.`));
  saveLog(name, rotated);
  fs.rmSync(rotated);
}

function followAdvice(server, log) {
  const report = JSON.parse(execFileSync(program, ['plan', '--json', '--queries', log]));
  const { samplingCommand } = report.collections.find(c => c.ns === 'app.orders');
  const mongosh = path.join(root, 'tests/node_modules/.bin/mongosh');
  execFileSync(process.execPath, [mongosh, `mongodb://${server.hostPort}/?directConnection=true`, '--quiet', '--norc', '--eval', samplingCommand], { env: { HOME: mongoshHome() } });
}

/** Finds orders by the indexed customer. Each `scanEvery`th query scans for a phone number instead. */
async function shop(server, comment, count, scanEvery = 50) {
  for (let i = 1; i <= count; i++)
    await server.db.collection('orders').findOne(i % scanEvery ? { customer: below(5e4) } : { phone: `p${below(1e9)}` }, { comment });
}

async function recordStandalone() {
  let server = await startServer('mongod', []);
  const orders = server.db.collection('orders'), profile = settings => server.db.command({ profile: 0, ...settings });
  const restore = () => profile({ slowms: 100, sampleRate: 1 });
  await orders.createIndex({ customer: 1 });
  for (let i = 0; i < SCANNED_DOCUMENTS; i += 500)
    await orders.insertMany(Array.from({ length: 500 }, () => ({ customer: below(5e4), phone: `p${below(1e9)}` })));

  await shop(server, 'slow', 2000);
  followAdvice(server, 'mongod.log');
  await shop(server, 'fair', 2500, 250);
  await rotate(server, 'remedy.log');
  await shop(server, 'fair', 2000, 250);
  await restore();
  await shop(server, 'slow', 75, 5);
  await rotate(server, 'restored.log');

  await server.db.command({ profile: 1 });
  await shop(server, 'slow', 75, 5);
  await server.db.command({ profile: 2 });
  await shop(server, 'fair', 25);
  await server.db.command({ profile: 0 });
  await saveProfile('profile.json', server);
  await rotate(server, 'profiled.log');

  await shop(server, 'slow', 75, 5);
  await server.admin.command({ setParameter: 1, logComponentVerbosity: { command: { verbosity: 1 } } });
  await shop(server, 'fair', 25);
  await server.admin.command({ setParameter: 1, logComponentVerbosity: { command: { verbosity: -1 } } });
  await shop(server, 'slow', 75, 5);
  await rotate(server, 'verbose.log');

  await profile({ filter: { planSummary: 'COLLSCAN' } });
  await shop(server, 'slow', 75, 5);
  followAdvice(server, 'mongod.log');
  await shop(server, 'fair', 2500, 500);
  await rotate(server, 'filter.log');

  await server.stop('SIGTERM');
  fs.rmSync('mongod.log');
  fs.writeFileSync('mongod.conf', 'operationProfiling:\n  slowOpThresholdMs: 0\n');
  for (const [options, ...workload] of [[['--config', 'mongod.conf'], 'fair', 25], [['--slowms', '20'], 'slow', 75, 5]]) {
    server = await startServer('mongod', options, { port: server.port });
    await shop(server, ...workload);
    await server.stop('SIGTERM');
  }
  saveLog('restarted.log', 'mongod.log');
}

async function recordReplicaSet() {
  const [primary, secondary] = await startSet('set', 2);
  await primary.db.collection('orders').insertOne({ customer: 1 }, { writeConcern: { w: 2 } });
  for (const [name, member, count, scanEvery] of [['secondary', secondary, 15, 1], ['primary', primary, 60, 100]]) {
    await member.db.command({ profile: 0, slowms: 0 });
    await shop(member, 'fair', count, scanEvery);
    saveLog(`${name}.log`, `${member.name}.log`);
  }
  await Promise.all([primary.stop('SIGKILL'), secondary.stop('SIGKILL')]);
}

/** Of the operations on the sharded orders, 60% name the key. The invoices are unsharded. */
async function marketplace(router, count) {
  const orders = router.db.collection('orders'), options = { comment: 'fair' };
  for (let i = 0; i < count; i++) {
    const filter = i % 5 < 3 ? { customer: below(5e4) } : { phone: `p${below(1e9)}` };
    await (i % 10 ? orders.findOne(filter, options) : orders.updateOne(filter, { $inc: { n: 1 } }, options));
    if (i % 5 === 0) await router.db.collection('invoices').findOne({ customer: below(5e4) }, options);
  }
}

async function recordCluster() {
  const quickSampling = ['--setParameter', 'queryAnalysisSamplerConfigurationRefreshSecs=1'];
  const [config] = await startSet('config', 1, ['--configsvr']), shards = [];
  const router = await startServer('mongos', ['--configdb', `config/${config.hostPort}`, ...quickSampling], { kind: 'mongos' });
  for (const name of ['a', 'b']) {
    shards.push(...await startSet(name, 1, ['--shardsvr', '--setParameter', 'queryAnalysisWriterIntervalSecs=1']));
    await untilNoError(() => router.admin.command({ addShard: `${name}/${shards.at(-1).hostPort}` }));
  }
  await router.admin.command({ enableSharding: 'app', primaryShard: 'a' });
  await router.admin.command({ shardCollection: 'app.orders', key: { customer: 'hashed' } });
  for (const shard of shards) {
    await rotate(shard, `shard-${shard.name[0]}.log`); // the start is long, and the next file replaces it
    await shard.db.command({ profile: 2, slowms: 0 });
  }
  await marketplace(router, 100);
  for (const shard of shards) {
    await shard.db.command({ profile: 0, slowms: 100 });
    await rotate(shard, `shard-${shard.name[0]}.log`);
  }
  await saveProfile('shard-profile.json', shards[0]);

  await rotate(router, 'mongos.log');
  followAdvice(router, fixture('evidence/shard-a.log.gz'));
  await marketplace(router, 10000);
  await router.db.command({ profile: 0, slowms: 100, sampleRate: 1 });
  saveLog('mongos.log', 'mongos.log');

  await router.admin.command({ configureQueryAnalyzer: 'app.orders', mode: 'full', samplesPerSecond: 10 });
  const samples = () => router.admin.aggregate([{ $listSampledQueries: { namespace: 'app.orders' } }]);
  await until(async () => {
    await marketplace(router, 100);
    return (await samples().toArray()).length >= 100;
  });
  await saveExport('sampled.json', samples());
  await Promise.all([router, ...shards, config].map(server => server.stop('SIGKILL')));
}

await recordStandalone();
await recordReplicaSet();
await recordCluster();
