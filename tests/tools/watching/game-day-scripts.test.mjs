// The cluster that a game day's script acts on, and the processes that outlive the script.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quickToo } from '../../support/environment.mjs';
import { expectExit, read, shardlet } from '../../support/program.mjs';

const status = async data => JSON.parse((await shardlet(['status', '--json', '--data', data])).stdout);
const states = async data => (await status(data)).members.map(member => member.state);
const play = (selection, script) => shardlet(['watch', ...selection, '--', 'sh', '-ec', script]);

async function up(t, data) {
  t.after(() => shardlet(['down', '--data', data]));
  await expectExit(0, ['up', '--detach', '--data', data, '--port', '0', '--shards', '1', '--with', String(process.pid)]);
  return status(data);
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

test('the commands of a script act on the watched cluster, unless they name another', quickToo(), async t => {
  const [own, watched] = await Promise.all([up(t, 'shardlet-data'), up(t, 'watched')]), healthy = await states('shardlet-data');
  const run = await play(['--uri', watched.uri], `shardlet ready; shardlet status --json --data shardlet-data >named.json
    if shardlet down; then exit 5; fi; if shardlet up --detach; then exit 6; fi; shardlet kill sh1`);
  assert.equal(run.code, 0, run.stderr);
  assert.equal(run.stderr.match(/Add --data DIR/g).length, 2);
  assert.equal(JSON.parse(read('named.json')).pid, own.pid);
  assert.deepEqual(await states('shardlet-data'), healthy);
  assert.ok((await states('watched')).includes('killed'));
});

test('a cluster and a daemon that the script has started keep running, but its other processes end', quickToo(), async t => {
  const before = await up(t, 'restarted');
  const run = await play(['--data', 'restarted'], `shardlet down; shardlet up --detach --with ${process.pid}; shardlet ready
    sleep 100 & echo $! >load.pid
    shardlet kill mongos; cd restarted; sh mongos.command >/dev/null 2>&1 &`);
  assert.equal(run.code, 0, run.stderr);
  const after = await status('restarted');
  assert.ok(after.up && after.pid !== before.pid);
  assert.ok(!isRunning(Number(read('load.pid'))));
  assert.ok(isRunning(Number(read('restarted/mongos.pid'))));
});

test('the command itself can be this program, even if that is not installed', async t => {
  await up(t, 'found');
  assert.match(await expectExit(0, ['watch', '--data', 'found', '--', 'shardlet', '--version'], { PATH: '/nonexistent' }), /compatible with MongoDB/);
});
