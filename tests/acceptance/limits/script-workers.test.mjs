// The confinement and the round trips of a daemon's script workers. tests/unit/common/query/test_sandbox.c tests the filter itself.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { initiate } from '../../support/manual-cluster.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { Server } from '../../support/server.mjs';

// Runs a program as if the kernel had no seccomp.
const WITHOUT_SECCOMP = `
#include <errno.h>
#include <seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>
int main(int argc, char **argv) {
  scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
  seccomp_rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), SCMP_SYS(seccomp), 0);
  seccomp_rule_add(filter, SCMP_ACT_ERRNO(EINVAL), SCMP_SYS(prctl), 1, SCMP_A0(SCMP_CMP_EQ, PR_SET_SECCOMP));
  return seccomp_load(filter) || execv(argv[1], argv + 1);
}`;

async function start(t, wrapper) {
  const server = await new Server('shardd', { argv: ['--replSet', 'set'], wrapper }).start(), client = await server.client();
  t.after(() => client.close().then(() => server.stop()));
  await initiate([server]);
  const run = async body => (await client.db('test').aggregate([
    { $documents: [{}] }, { $set: { value: { $function: { body: `function () { ${body} }`, args: [], lang: 'js' } } } },
  ]).next()).value;
  return { pid: server.process.pid, run, db: client.db('test') };
}

function readProcessFile(pid, name) {
  try {
    return fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(error.code)) return '';
    throw error;
  }
}
const childOf = parent => fs.readdirSync('/proc').find(pid => Number(pid) && readProcessFile(pid, 'status').includes(`PPid:\t${parent}\n`));

test('a worker has a filter, and neither the variables nor the descriptors of its daemon', async t => {
  const { pid, run } = await start(t, ['env', 'PASSWORD=secret', 'TZ_PASSWORD=secret']);
  assert.equal(await run('return 1'), 1);
  const worker = childOf(pid), isSanitized = /lib[at]san/.test(readProcessFile(pid, 'maps'));
  assert.match(readProcessFile(worker, 'status'), /^NoNewPrivs:\t1\nSeccomp:\t2$/m);
  assert.equal(readProcessFile(worker, 'environ').includes('PASSWORD'), false);
  assert.equal(readProcessFile(worker, 'cmdline'), 'shardlet-js\0--run-scripts\0');
  assert.deepEqual(fs.readdirSync(`/proc/${worker}/fd`), isSanitized ? ['0', '1', '2'] : ['0']);
});

test("scripts have the daemon's time zone, the clock, MD5 and new ids", async t => {
  const { run } = await start(t, ['env', `TZDIR=${process.env.TZDIR ?? '/usr/share/zoneinfo'}/Europe`, 'TZ=Paris']);
  assert.deepEqual(await run('return [0, 6].map(month => new Date(2020, month).getTimezoneOffset())'), [-60, -120]);
  assert.equal(await run('const start = Date.now(); sleep(5); return Date.now() - start >= 4'), true);
  assert.equal(await run('return hex_md5("a")'), '0cc175b9c0f1b6a831c399e269772661');
  assert.equal(await run('return ObjectId().str !== ObjectId().str'), true);
  assert.deepEqual(await run('return new Proxy([typeof atob, typeof performance], {})'), ['undefined', 'undefined']);
});

test('without seccomp, scripts run only if the user allows it', async t => {
  const wrapper = `${newFolder('wrapper')}/without-seccomp`;
  execFileSync('gcc', ['-x', 'c', '-', '-o', wrapper, '-lseccomp'], { input: WITHOUT_SECCOMP });
  for (const variables of [[], ['SHARDLET_UNCONFINED_SCRIPTS=0']]) {
    const { run } = await start(t, ['env', ...variables, wrapper]);
    await assert.rejects(run('for (;;);'), { code: 139, message: /cannot be confined.*SHARDLET_UNCONFINED_SCRIPTS=1/ });
  }
  const { run } = await start(t, ['env', 'SHARDLET_UNCONFINED_SCRIPTS=1', wrapper]);
  assert.equal(await run('return 1'), 1);
});

test('a $group needs few round trips for the calls of a $function', async t => {
  const { pid, db } = await start(t), input = { $function: { body: 'function (a) { return a }', args: ['$a', 'x'.repeat(2500)], lang: 'js' } };
  const sum = v => db.aggregate([{ $documents: Array.from({ length: 2000 }, (_, a) => ({ a })) }, { $group: { _id: null, v: { $sum: v } } }]).next();
  const answers = () => Number(/syscw: (\d+)/.exec(readProcessFile(childOf(pid), 'io'))[1]);
  const together = await sum(input), few = answers();
  assert.ok(few < 200, `${few} answers`);
  assert.deepEqual(together, await sum({ $add: [input, 0] }));
  assert.equal(answers() - few, 2000);
});
