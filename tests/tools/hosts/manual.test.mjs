// Runs the commands of "A cluster on three machines" in deploy/docs/operations.md.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { stopDaemons } from '../../support/daemon.mjs';
import { bin, root } from '../../support/environment.mjs';
import { mongoshHome } from '../../support/mongosh.mjs';
import { isRunning } from '../../support/outcome.mjs';
import { PATIENCE_MS, until, untilNoError } from '../../support/wait.mjs';
import { startWatch } from '../../support/watching.mjs';
import { skip, startHosts } from './hosts.mjs';

const section = fs.readFileSync(path.join(root, 'deploy/docs/operations.md'), 'utf8').split('\n## ').find(text => text.startsWith('A cluster on three machines'));
const env = { ...process.env, HOME: mongoshHome(), PATH: [bin, path.dirname(process.execPath), path.join(root, 'tests/node_modules/.bin'), process.env.PATH].join(':') };

const run = async ({ enter, folder }, script) =>
  (await promisify(execFile)(enter[0], [...enter.slice(1), 'sh', '-ec', `cd ${folder}\n${script}`], { env, timeout: PATIENCE_MS })).stdout;

/** Kills the daemons that have forked into the background in a host's namespace. */
async function killDaemons(host) {
  const networkOf = pid => fs.promises.readlink(`/proc/${pid}/ns/net`), own = await networkOf(host.pid);
  for (const pid of fs.readdirSync('/proc').map(Number)) {
    if (!pid || pid === host.pid || await networkOf(pid).catch(() => null) !== own) continue;
    process.kill(pid, 'SIGKILL');
    await until(() => !isRunning(pid));
  }
}

test('the cluster on three machines requires a login, and survives the isolation and the loss of a machine', { skip }, async t => {
  const [createKey, startDaemons, createUser, use, ...others] = section.match(/(^ {4}.*\n)+/gm);
  assert.deepEqual(others, []);
  const { hosts: { db1, db2, db3, laptop }, drop, endDrops } = await startHosts(['db1', 'db2', 'db3', 'laptop']), servers = [db1, db2, db3];
  t.after(() => Promise.all(servers.map(killDaemons)).finally(stopDaemons));
  await run(db1, createKey);
  for (const host of [db2, db3]) fs.copyFileSync(path.join(db1.folder, 'cluster.key'), path.join(host.folder, 'cluster.key'));
  await Promise.all(servers.map(host => run(host, startDaemons)));
  await run(db1, createUser);
  assert.match(await run(laptop, use), /acknowledged: true/);
  const status = use.trim().split('\n').at(-1);
  await until(async () => (await run(laptop, status)).match(/ (primary|secondary|router) /g).length === 9);
  await assert.rejects(run(laptop, status.replace(/\w+:\w+@/, '')), ({ stderr }) => /log ?in|auth/i.test(stderr));

  const w = startWatch(t, ['--uri', status.split(' ').at(-1)], {}, laptop.enter);
  await w.event('cluster');
  for (const peer of ['db2', 'db3']) {
    drop('db1', peer);
    drop(peer, 'db1');
  }
  await until(() => run(laptop, status.replace(',db2,db3', '')).then(() => false, ({ stdout }) => /no primary in sh1/.test(stdout)));
  const table = await untilNoError(() => run(laptop, status));
  assert.match(table, /as db[23] sees it[^]*The router db1 cannot reach the primary of sh1\./);
  assert.match(table, /db1 does not respond to db[23]\. It is unknown whether clients reach it\./);
  await w.event('watch', { router: name => /^db[23]/.test(name) });
  await w.event('router', { text: text => /^db1 does not respond to db[23]/.test(text) });
  endDrops();

  await killDaemons(db1);
  assert.match(await untilNoError(() => run(laptop, use)), /acknowledged: true[^]*unreachable +db1:27018/);
  await w.event('member', { name: 'sh1-1', state: state => state.startsWith('un') });
  assert.doesNotMatch(w.lines.join('\n'), /sh1-[23]|db1:27018/);
});
