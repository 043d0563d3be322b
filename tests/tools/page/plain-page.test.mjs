// The page of a plain replica set: its port and its access rules.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { startDaemon } from '../../support/daemon.mjs';
import { quickToo } from '../../support/environment.mjs';
import { openPage } from '../../support/live-view.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { isListening, reservePorts } from '../../support/ports.mjs';
import { has } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { shardlet, startWatch, status } from '../../support/watching.mjs';

async function launch(t, options) {
  const cluster = await launchCluster({ shards: 0, members: 1, ...options });
  t.after(() => cluster.stop());
  return cluster;
}
const pagePort = async (t, cluster) => (await status(t, ['--data', cluster.data])).liveViewPort;
const textAt = async port => (await fetch(`http://127.0.0.1:${port}/`)).text();
const isPage = async port => (await textAt(port)).includes('set_app.js');

/** Returns the IPv4 address on which a port listens, as the kernel prints it. */
const listeningAddress = port => new RegExp(` (\\w{8}):${port.toString(16).toUpperCase().padStart(4, '0')} 0+:0+ 0A`).exec(fs.readFileSync('/proc/net/tcp', 'utf8'))[1];
const LOOPBACK = '0100007F';

test('the launcher and watch --page serve the view with its access rules', quickToo(), async t => {
  const cluster = await launch(t), w = startWatch(t, ['--uri', cluster.uri, '--page', '0']);
  const watched = Number(new URL((await w.event('page')).url).port);
  assert.equal(await pagePort(t, cluster), cluster.port + 1);
  for (const port of [cluster.port + 1, watched]) {
    assert.ok(await isPage(port));
    assert.equal(listeningAddress(port), LOOPBACK);
    const page = await openPage(t, port);
    assert.equal(page.events[0].set, 'rs0');
    await page.event('member', e => e.role === 'primary');
    await page.event('history', e => e.records.some(r => r.kind === 'writable'));
    await page.event('launcher', e => e.daemons.length === 1);
    assert.equal((await fetch(`http://127.0.0.1:${port}/events`)).status, 403);
    assert.equal((await page.act({ do: 'writer', on: true }, { Origin: 'http://shop.example' })).status, 403);
    const [foreign] = await once(http.get({ host: '127.0.0.1', port, path: '/set.html', headers: { Host: 'shop.example' } }), 'response');
    assert.equal(foreign.resume().statusCode, 403);
  }
  assert.equal((await w.stop()).code, 0);
});

test("the page's writer counts a deleted insert as lost", quickToo(), async t => {
  const cluster = await launch(t), page = await openPage(t, cluster.port + 1), client = new MongoClient(cluster.uri);
  t.after(() => client.close());
  const inserts = client.db('live_view').collection('inserts');
  for (const action of [{ do: 'unknown' }, { do: 'demo', name: 'unknown' }]) assert.ok(!(await page.act(action)).ok);
  await page.act({ do: 'writer', on: true });
  await page.event('writer', e => e.acknowledged > 2);
  await inserts.deleteOne(await inserts.findOne({}, { sort: { _id: 1 }, skip: 1 }));
  has(await page.event('writer', e => e.lost), { lost: 1, failed: 0, restarts: 0 });
  const from = page.events.length;
  await page.act({ do: 'writer', on: false });
  await page.event('writer', e => !e.on, from);
});

test('a page that opens during a complete outage is told of it, and can repair it under a launcher', async t => {
  const cluster = await launch(t, { members: 3 }), watched = async (...words) => new URL((await startWatch(t, [...words, '--page', '0']).event('page')).url).port;
  const ports = [cluster.port + 3, await watched('--data', cluster.data)], byUri = await watched('--uri', cluster.uri), names = ['rs0-1', 'rs0-2', 'rs0-3'];
  for (const name of names) await cluster.kill(name);
  has((await (await openPage(t, byUri, 'acted')).event('claims', e => e.now.length)).now[0], { kind: 'outage', text: 'No member of rs0 can be reached.' });
  const pages = await Promise.all(ports.map(port => openPage(t, port)));
  for (const page of pages) {
    const { now } = await page.event('claims', e => e.now[0]?.kind === 'outage');
    assert.deepEqual(now.slice(1).map(c => c.text), names.map(name => `${name} was killed.`));
    assert.match(page.events[0].command, /^shardlet \{words\} --(data|port) /);
  }
  for (const [i, member] of names.entries()) assert.ok((await pages[i % 2].act({ do: 'revive', member })).ok);
  for (const page of pages) await page.event('claims', e => !e.now.length && e.summary);
});

test('the journal outlasts a slow change of pages', t => Promise.all([0, 1].map(async shards => {
  const cluster = await launch(t, { shards }), port = shards ? cluster.port : cluster.port + 1;
  let close;
  const first = await openPage({ after: action => { close = action; } }, port), { at } = await first.event('roster');
  close();
  // This exceeds the five seconds for which the observation outlasts a page.
  for (let files = 0; files < 16; files++) await Promise.all([fetch(`http://127.0.0.1:${port}/set.html`).then(reply => reply.text()), sleep(500)]);
  assert.equal((await (await openPage(t, port)).event('roster')).at, at);
})));

test('a taken port moves the launcher’s page, and fails watch --page', async t => {
  const port = await reservePorts(2), other = net.createServer().listen(port + 1, '127.0.0.1');
  t.after(() => other.close());
  await once(other, 'listening');
  const up = shardlet(t, ['up', '--shards', '0', '--members', '1', '--temporary', '--port', String(port)]);
  const [, moved] = /127\.0\.0\.1:(\d+)/.exec(await up.line(line => line.includes('Open the live view')));
  assert.ok(await isPage(moved));
  const { code, errors } = await shardlet(t, ['watch', '--port', String(port), '--page', String(port + 1)]).ended;
  assert.notEqual(code, 0);
  assert.match(errors.join(), new RegExp(`cannot listen on port ${port + 1}`));
  const ended = await up.stop();
  assert.equal(ended.code, 0);
  assert.match(ended.errors.join(), new RegExp(`Warning: Another process uses port ${port + 1}`));
});

test('the page gives its port to another launcher and to a daemon', async t => {
  const port = await reservePorts(3), first = await launch(t, { port });
  await openPage(t, port + 1); // An open connection must not keep the port.
  const second = await launch(t, { port: port + 1 });
  assert.equal(await pagePort(t, second), port + 2);
  const daemon = startDaemon('mongod', ['--port', port + 2, '--dbpath', newFolder('mongod')]);
  t.after(() => daemon.stop());
  await until(async () => await pagePort(t, second) !== port + 2 && isListening(port + 2), 'the daemon has the port');
  for (const cluster of [first, second]) assert.ok(await isPage(await pagePort(t, cluster)));
});

test('the page leaves the port of another launcher’s killed member alone', async t => {
  const port = await reservePorts(3), upper = await launch(t, { port: port + 1 });
  await upper.kill('rs0');
  const lower = await launch(t, { port });
  assert.notEqual(await pagePort(t, lower), port + 1);
  assert.ok(!await isListening(port + 1));
});

test('shardlet test opens no page', async t => {
  const port = await reservePorts(2), probe = `require('net').createServer().listen(${port + 1}, '127.0.0.1', () => process.exit(0))`;
  const { code, errors } = await shardlet(t, ['test', '--shards', '0', '--members', '1', '--port', String(port), '--', process.execPath, '-e', probe]).ended;
  assert.doesNotMatch(errors.join(), /EADDRINUSE/);
  assert.equal(code, 0);
});

test('access control closes the page, although watch can log in', async t => {
  const port = await reservePorts(2), env = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' };
  const up = shardlet(t, ['up', '--shards', '0', '--members', '1', '--temporary', '--auth', '--port', String(port)], env);
  await up.line(line => line.includes('Connect with the shell'));
  assert.ok(!await isListening(port + 1));
  const w = startWatch(t, ['--port', String(port), '--page', String(port + 1)], env);
  await w.event('cluster');
  assert.match(await untilNoError(() => textAt(port + 1)), /^The live view is closed/);
  assert.equal((await fetch(`http://127.0.0.1:${port + 1}/act`, { method: 'POST', body: '{"do": "demo", "name": "kill"}' })).status, 403);
  await w.stop();
  await up.stop();
});

test('watch --page refers to the router of a sharded cluster', async t => {
  const cluster = await launch(t, { shards: 1 }), { code, errors } = await shardlet(t, ['watch', '--uri', cluster.uri, '--page', '0']).ended;
  assert.notEqual(code, 0);
  assert.ok(errors.join().includes(`http://127.0.0.1:${cluster.port}/`));
});
