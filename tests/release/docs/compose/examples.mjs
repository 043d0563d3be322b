// Kills the primary under the application of deploy/examples/replica-set, with both compose files, and runs deploy/examples/game-day.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { certificate, file } from '../../../acceptance/auth/fixtures.mjs';
import { root } from '../../../support/environment.mjs';
import { checkGameDay } from '../../../support/game-day.mjs';
import { start } from '../../../support/program.mjs';
import { until, untilNoError } from '../../../support/wait.mjs';
import { cluster, deploy, port, removeCluster, run, untilHealthy, writeSettings } from './project.mjs';

const cwd = `${deploy}/examples/replica-set`, VERIFIED = /\b([1-9]\d*) orders were acknowledged, and \1 are stored/;

/** Returns a function that runs a Compose command on these files. @param {string[]} names */
const composeWith = (...names) => words => run(`docker compose -p ${cluster} -f ${names.join(' -f ')} ${words}`, { cwd });

/** Waits until the application writes to a member other than `former`, and returns its address. @param {() => any} readLog @param {string} [former] */
const nextPrimary = (readLog, former) => until(async () => {
  const log = await readLog(), address = log.match(/(?<=Writing to )[^,]+/g)?.at(-1);
  assert.doesNotMatch(log, /Error/);
  return address !== former && address;
}, 'a write on a new primary');

/** Waits until the address that Compose has printed serves the replica set view. @param {string} address */
const checkPage = address => untilNoError(async () => {
  // Docker closes each connection until the page listens.
  const [reply] = await once(http.get(`http://${address.trim()}/`), 'response');
  return (await readText(reply)).includes('set_app.js');
});

async function checkOneContainer() {
  const compose = composeWith('compose.yaml');
  const fromNeighbour = words => compose(`run --rm mongo shardlet ${words} --uri mongodb://mongo:${port}/`);
  await compose('up -d');
  await checkPage(await compose(`port mongo ${port + 3}`));
  const onHost = start(process.execPath, [`${cwd}/app.js`], { env: { MONGODB_URI: `mongodb://127.0.0.1:${port}/`, NODE_PATH: `${root}/tests/node_modules` } });
  const logs = [() => compose('logs app'), () => onHost.output.stdout + onHost.output.stderr];
  try {
    let primaries = await Promise.all(logs.map(log => nextPrimary(log)));
    for (let round = 0; round < 2; round++) {
      await compose('exec mongo shardlet kill rs0-primary');
      primaries = await Promise.all(logs.map((log, i) => nextPrimary(log, primaries[i])));
      // Docker Desktop could not reach the container's address from the host.
      assert.match(primaries[1], /^127\.0\.0\.1:/);
      await compose('exec mongo shardlet revive');
    }
  } finally {
    onHost.child.kill();
  }
  await Promise.all([onHost.done, compose('stop app')]);
  for (const log of logs) {
    console.log(await log());
    assert.match(await log(), VERIFIED);
  }
  assert.match(await compose('logs mongo'), /Warning: Access control is not enabled/);
  await fromNeighbour('reset');
  await untilNoError(async () => JSON.parse(await fromNeighbour('status --json')).members.every(member => /^(primary|secondary)$/.test(member.state)));
  await compose('down -v');
}

/** A certificate cannot name the container's changing address, so the members must report the name that the client used. */
async function checkTls() {
  certificate('ca', '/CN=authority');
  certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1,DNS:mongo' });
  const volumes = ['ca.crt', 'server.pem'].map(name => `${file(name)}:/${name}:ro`), options = ['tlsCAFile=/ca.crt', 'tlsCertificateKeyFile=/server.pem'];
  const mongo = { volumes, command: `cluster --tlsMode requireTLS --${options.join(' --')}` };
  const app = { volumes, environment: { MONGODB_URI: `mongodb://mongo:27018/?tls=true&${options.join('&')}` } };
  fs.writeFileSync(`${cwd}/tls.json`, JSON.stringify({ services: { mongo, app } }));
  const compose = composeWith('compose.yaml', 'tls.json');
  await compose('up -d');
  await nextPrimary(() => compose('logs app'));
  await compose('down -v');
}

async function checkMembers() {
  const compose = composeWith('members.yaml'), log = () => compose('logs app');
  await compose('up -d');
  await checkPage(await compose('port page 27020'));
  const primary = await nextPrimary(log);
  const [, service] = await until(async () => (await compose('exec m1 shardlet status')).match(/(m\d)\S* +(\(\w+\) +)?primary/));
  await compose(`kill ${service}`);
  await nextPrimary(log, primary);
  await compose('stop app');
  console.log(await log());
  assert.match(await log(), VERIFIED);
  await compose('down -v');
}

/** Runs the manual's command for a game day with both versions of the service, in the default and in the realistic mode. */
export async function checkGameDays() {
  const [documented] = fs.readFileSync(`${deploy}/docs/watching.md`, 'utf8').match(/docker compose run .*game-day\.sh/);
  const folder = `${deploy}/examples/game-day`, uri = `mongodb://127.0.0.1:${port},127.0.0.1:${port + 1}/`;
  for (const [mode, seconds] of [['default', 5], ['realistic', 15]]) {
    writeSettings({ REALISTIC: Number(mode === 'realistic') });
    await run('docker compose up -d --wait');
    await untilHealthy();
    for (const repaired of [false, true]) {
      const report = await checkGameDay(uri, repaired, async () => {
        console.log(await run(documented.replace('--rm', `$& -e FAULT_SECONDS=${seconds}`).replace('--report', '--report day.json $&'), { fails: !repaired }));
        return JSON.parse(fs.readFileSync(`${folder}/day.json`, 'utf8'));
      });
      assert.equal(report.mode, mode);
    }
    assert.equal(fs.statSync(`${folder}/day.html`).uid, process.getuid());
    removeCluster();
  }
  writeSettings();
}

export async function checkExamples() {
  // The test moves the ports as the manual describes, and renames the containers, because the defaults may be in use.
  // It gives the application only the first address, from which the driver must find the other members.
  const text = fs.readFileSync(`${cwd}/compose.yaml`, 'utf8').replace('    ports:', '    command: cluster --port 27017\n$&');
  fs.writeFileSync(`${cwd}/compose.yaml`, text.replace(/,mongo:\d+/g, '').replace(/2701[79]|27020/g, shown => port + (shown - 27017)));
  fs.writeFileSync(`${cwd}/members.yaml`, fs.readFileSync(`${cwd}/members.yaml`, 'utf8').replaceAll('container_name: ', `$&${cluster}-`));
  await checkMembers();
  await checkTls();
  await checkOneContainer();
}
