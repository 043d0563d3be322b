// Runs the drivers' cross-language test data against a local cluster and a replica set. conformance.sh describes the arguments.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../support/cluster.mjs';
import { startDaemon, startRouter, stopDaemons } from '../support/daemon.mjs';
import { root } from '../support/environment.mjs';
import { newFolder } from '../support/outcome.mjs';
import { isListening, reservePorts } from '../support/ports.mjs';

const SUITES = 'change-streams,crud,collection-management,command-logging-and-monitoring,gridfs,read-write-concern,retryable-reads,' +
  'retryable-writes,transactions-convenient-api,unified-test-format,versioned-api';
const FAIL_POINTS = ['--setParameter', 'enableTestCommands=true'];
const work = newFolder('conformance'), source = process.argv[2];

// The runner finds its modules beside itself, and its own folder may be read-only.
assert.ok(fs.existsSync(path.join(source, 'run.mjs')), `${source} does not contain the conformance runner.`);
execFileSync('cp', ['-r', '--no-preserve=mode', 'run.mjs', 'lib', 'data', 'driver-deviations.json', work], { cwd: source });
// It is written for version 7 of the driver.
const driver = path.join(root, 'tests/acceptance/applications/driver-7');
fs.copyFileSync(`${driver}/package.json`, `${work}/package.json`);
fs.copyFileSync(`${driver}/package-lock.json`, `${work}/package-lock.json`);
execFileSync('npm', ['ci', '--ignore-scripts', '--no-bin-links', '--no-audit', '--no-fund', '--loglevel=error'], { cwd: work });

async function run(uri, suites, ...options) {
  const known = path.join(import.meta.dirname, 'conformance-known.txt');
  const args = [`${work}/run.mjs`, '--uri', uri, '--suite', suites, ...options, '--known', known, '--timeout-ms', '60000'];
  const [code] = await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit');
  if (code !== 0) process.exitCode = 1;
}

async function testRouters(hosts) {
  await run(`mongodb://${hosts}`, SUITES);
  // A streaming monitor sends another hello after 50 ms. If a test's fail point hits it, the driver stops labelling errors.
  await run(`mongodb://${hosts}/?serverMonitoringMode=poll`, 'transactions');
}

/** Runs the tests that require a replica set or an authenticated client. */
async function testReplicaSet() {
  const port = await reservePorts(), host = `127.0.0.1:${port}`, uri = `mongodb://root:secret@${host}/?replicaSet=rs`;
  fs.writeFileSync(`${work}/key`, randomBytes(30).toString('base64'), { mode: 0o600 });
  await startDaemon('shardd', ['--port', port, '--dbpath', newFolder('member'), '--replSet', 'rs', '--initiate', host, '--keyFile', `${work}/key`,
    ...FAIL_POINTS]).ready(() => isListening(port));
  const client = new MongoClient(`mongodb://${host}/?replicaSet=rs`);
  await client.db('admin').command({ createUser: 'root', pwd: 'secret', roles: ['root'] }).finally(() => client.close());
  await run(uri, 'change-streams,retryable-writes,transactions-convenient-api');
  await run(uri, 'retryable-reads', '--file', 'handshakeError.json');
  await run(uri, 'transactions', '--file', '*-repl.json');
}

if (process.env.SHARDLET_CLUSTER) {
  await testRouters(process.env.MONGODB_URI.split('/')[2]); // tests/under-test.sh provides the cluster
} else {
  const cluster = await launchCluster({ data: newFolder('data') }), config = `cfg/127.0.0.1:${cluster.port + 1}`;
  const routers = [await startRouter(config, ...FAIL_POINTS), await startRouter(config, ...FAIL_POINTS)];
  for (const router of routers) await router.ready(() => isListening(router.port));
  await testRouters(routers.map(router => router.host).join());
  await testReplicaSet();
  await stopDaemons();
  await cluster.stop();
}
