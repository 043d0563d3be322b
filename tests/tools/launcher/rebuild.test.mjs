// A start that rebuilds indexes. Editing the stored definitions stands in for an upgrade.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { longOnly, quickToo } from '../../support/environment.mjs';
import { copyImageScripts } from '../../support/image.mjs';
import { killProcess, newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, program, shardlet, start, work } from '../../support/program.mjs';
import { Server } from '../../support/server.mjs';
import { until } from '../../support/wait.mjs';

const NAMES = ['a', 'b', 'c'];

async function withDatabase(port, use) {
  await using client = new MongoClient(`mongodb://127.0.0.1:${port}/`);
  return await use(client.db('news'));
}

const fill = (port, count) => withDatabase(port, async db => {
  const body = i => Array.from({ length: 100 }, (_, k) => `word${(i * 7919 + k * 104729) % 50000}`).join(' ');
  for (const name of NAMES) {
    await db.collection(name).insertMany(Array.from({ length: count }, (_, _id) => ({ _id, body: _id ? body(_id) : 'needle' })));
    await db.collection(name).createIndex({ body: 'text' });
  }
});

const checkIndexes = port => withDatabase(port, async db => {
  for (const name of NAMES) {
    assert.equal(await db.collection(name).countDocuments({ $text: { $search: 'needle' } }), 1, name);
    assert.ok((await db.command({ validate: name, full: true })).valid, name);
  }
});

/** Empties the text indexes of a stopped member and marks them as outdated. Returns their files in the order of NAMES. */
function outdate(folder) {
  const files = fs.globSync('*/[0-9]*.sqlite', { cwd: folder }).sort((a, b) => parseInt(path.basename(a)) - parseInt(path.basename(b)));
  return files.map(name => path.join(folder, name)).filter(name => {
    using file = new DatabaseSync(name);
    const bytes = Buffer.from(file.prepare("SELECT value FROM meta WHERE name = 'definitions'").get().value);
    if (!bytes.includes('keyVersion')) return false;
    bytes.write('old', bytes.indexOf('keyVersion'));
    file.prepare("UPDATE meta SET value = ? WHERE name = 'definitions'").run(bytes);
    file.exec(`DELETE FROM ${file.prepare("SELECT max(name) AS name FROM sqlite_schema WHERE name GLOB 'index_*'").get().name}`);
    return true;
  });
}

/** Keeps a member from rebuilding this file until the result is closed. The member would give up after ten seconds, so pause it. */
function lock(name) {
  const file = new DatabaseSync(name);
  file.exec('BEGIN IMMEDIATE');
  return file;
}

/** Waits until a member's progress file matches, pauses the member, and returns its process id and that file. */
async function pauseAt(pattern, text) {
  const file = await until(() => fs.globSync(pattern).find(name => {
    try { return fs.readFileSync(name, 'utf8').includes(text); } catch { return false; }
  }), text);
  const pid = parseInt(fs.readFileSync(file, 'utf8'));
  process.kill(pid, 'SIGSTOP');
  return { pid, file };
}

/** Creates a stopped cluster whose only member must rebuild three files. */
async function outdatedCluster(t, count) {
  const data = newFolder('data'), port = await reservePorts(2), words = ['up', '--data', data, '--with', process.pid];
  t.after(() => expectExit(0, ['down', '--data', data]));
  await expectExit(0, [...words, '--detach', '--shards', 0, '--members', 1, '--port', port]);
  await fill(port, count);
  await expectExit(0, ['down', '--data', data]);
  const up = (...more) => start(program, [...words, ...more]);
  return { data, port, up, files: outdate(`${data}/rs0`), pauseAt: name => pauseAt(`${data}/member-progress-*[0-9]`, `of news.${name}`) };
}

test('the launcher shows a rebuild, and an interruption loses only the current file', quickToo(), async t => {
  const c = await outdatedCluster(t, 20), held = lock(c.files[1]), first = c.up('--json'), { pid } = await c.pauseAt('b');
  const shown = /rs0 (is|has made no progress .* It was) rebuilding the index body_text of news\.b: 0%/;
  await until(() => shown.test(first.output.stderr));
  assert.equal(first.output.stdout, '');
  assert.match(JSON.parse(await expectExit(1, ['status', '--json', '--data', c.data])).notes.join(), shown);
  killProcess(pid);
  assert.equal((await first.done).code, 1);
  held.close();

  fs.rmSync(`${c.data}/rs0.log`);
  assert.equal((await c.up('--detach').done).code, 0);
  assert.deepEqual(fs.readFileSync(`${c.data}/rs0.log`, 'utf8').match(/(?<=Rebuilding indexes.*"news\.)\w/g), ['b', 'c']);
  assert.deepEqual(fs.globSync(`${c.data}/*progress*`), []);
  await checkIndexes(c.port);
});

test('a member that is stopped again and again finishes its rebuild', async t => {
  const server = new Server('mongod');
  t.after(() => server.stop('SIGKILL'));
  await server.start();
  await fill(server.port, 500);
  await server.stop();
  outdate(server.data);
  for (const [name, signal] of [['a', 'SIGTERM'], ['b', 'SIGKILL'], ['c', 'SIGTERM']]) {
    fs.rmSync(server.log);
    const reached = new RegExp(`Rebuilding.*"news\\.[${name}-c]"|Ready to serve`);
    await server.launch(() => fs.existsSync(server.log) && reached.test(fs.readFileSync(server.log, 'utf8')));
    const { code } = await server.stop(signal);
    if (signal !== 'SIGKILL') assert.equal(code, 0);
    t.diagnostic(fs.readFileSync(server.log, 'utf8').match(/(?<=Rebuilding.*)news\.\w|Exiting immediately|Ready to serve/g).join());
  }
  await server.start();
  await checkIndexes(server.port);
});

test('revive shows a rebuild', async t => {
  const c = await outdatedCluster(t, 20);
  await c.up('--detach').done;
  await expectExit(0, ['kill', 'rs0', '--clean', '--data', c.data]);
  await until(async () => JSON.parse((await shardlet(['status', '--json', '--data', c.data])).stdout).members[0].pid === 0);
  const held = lock(outdate(`${c.data}/rs0`)[0]), revive = start(program, ['revive', '--data', c.data]), { pid } = await c.pauseAt('a');
  await until(() => /Still starting: rs0 .* of news\.a/.test(revive.output.stderr));
  held.close();
  process.kill(pid, 'SIGCONT');
  assert.equal((await revive.done).code, 0);
  await checkIndexes(c.port);
});

test('the health check and the readiness probe tell a rebuild from a hang', async t => {
  const run = newFolder('run'), env = { ...copyImageScripts(), SHARDLET_RUN_PREFIX: `${run}/daemon-` };
  fs.appendFileSync(`${work}/image/common.sh`, 'launcher_pid() { :; }\n'); // It would find the launchers of other tests.
  const server = new Server('mongod', { wrapper: ['env', `SHARDLET_RUN_PREFIX=${env.SHARDLET_RUN_PREFIX}`] });
  const check = () => start(`${work}/image/health.sh`, ['--needsDaemon'], { env });
  const ready = async () => (await shardlet(['ready', '--port', server.port], env)).stderr;
  t.after(() => server.stop('SIGKILL'));
  await server.start();
  await fill(server.port, 20);
  await server.stop();
  assert.match((await check().done).stderr, /No daemon is ready/);

  const held = lock(outdate(server.data)[0]), started = server.launch(), { pid, file } = await pauseAt(`${run}/.daemon-progress-*[0-9]`, 'of news.a');
  fs.utimesSync(file, 1, 1);
  assert.match((await check().done).stderr, /no progress for 60 seconds. It was rebuilding the index body_text of news\.a/);
  assert.match(await ready(), /has made no progress for \d+ seconds/);

  const future = new Date(Date.now() + 3600000);
  fs.utimesSync(file, future, future);
  assert.match(await ready(), /The member in this container is rebuilding the index body_text of news\.a: 0%/);
  const waiting = check();
  await sleep(1500); // A check that does not wait fails within this time.
  held.close();
  process.kill(pid, 'SIGCONT');
  await started;
  assert.equal((await waiting.done).code, 0);
});

describe('after a minute', { concurrency: true, ...longOnly() }, () => {
  test('the launcher still waits for a member that makes progress', async t => {
    const c = await outdatedCluster(t, 4000), held = lock(c.files[0]), up = c.up('--detach'), { pid } = await c.pauseAt('a');
    held.close();
    for (let i = 0; i < 22 && up.child.exitCode === null; i++) {
      process.kill(pid, 'SIGSTOP');
      await sleep(3000);
      process.kill(pid, 'SIGCONT');
      await sleep(10);
    }
    assert.equal((await up.done).code, 0, up.output.stderr);
    await checkIndexes(c.port);
  });

  test('the launcher gives up on a member that hangs', async t => {
    const c = await outdatedCluster(t, 20), held = lock(c.files[0]), up = c.up('--detach');
    await c.pauseAt('a');
    held.close();
    const { code, stderr } = await up.done;
    assert.equal(code, 1);
    assert.match(stderr, /^rs0 has made no progress for \d+ seconds\. It was rebuilding .* See .*rs0\.log\.$/m);
  });
});
