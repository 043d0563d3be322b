// The advice after a wrong command line.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { shardlet } from '../../support/program.mjs';

async function assertAdvice(rows) {
  for (const [line, advice] of rows) {
    const { code, stdout, stderr } = await shardlet(line.split(' '));
    assert.ok(stderr.includes(advice) && stderr.trimEnd().split('\n').length <= 2, `${line}\n${stderr}`);
    assert.deepEqual([code, stdout], [2, '']);
  }
}

test('an unknown command gets the nearest command or its equivalent', () => assertAdvice([
  ['statsu', "mean 'shardlet status'?"], ['STATUS', "mean 'shardlet status'?"], ['chunk', "mean 'shardlet chunks'?"], ['stepdown', "'shardlet step-down'?"],
  ['remove', "'shardlet remove-shard'?"], ['hlep', "'shardlet help'?"], ['start', "'shardlet up'"], ['stop', "'shardlet down'"],
  ['resume sh1', "'shardlet continue'"], ['version', "'shardlet --version'"], ['--port 1 status', 'Options follow the command'],
  ['xyzzy', "'xyzzy'.\nUse 'shardlet help'"], ['x'.repeat(100), "Use 'shardlet help'"], ['mongodb://user:secret@host/', "command 'mongodb...'."],
]));

test('a signal for kill gets the command that sends it', () => assertAdvice([
  ['kill -9 sh1', "'shardlet kill sh1'"], ['kill sh1 -KILL --for 5s', "'shardlet kill sh1'"], ['kill -STOP sh1-primary', "'shardlet pause sh1-primary'"],
  ['kill -s SIGCONT sh2', "'shardlet continue sh2'"], ['kill --signal=15 sh1', "'shardlet kill --clean sh1'"], ['kill -STOP', "'shardlet pause TARGET'"],
  ['kill -HUP sh1', "'pause' for SIGSTOP"], ['kill sh1 --force', "unknown option '--force'"], ['pause -9 sh1', "unknown option '-9'"],
]));

test('an unknown target lists the existing ones', async t => {
  const cluster = await launchCluster({ routers: 2 });
  t.after(() => cluster.stop());
  for (const target of ['shardd', 'configsvr', 'sh9-primary']) {
    const { code, stderr } = await shardlet(['kill', target, '--data', cluster.data]);
    assert.match(stderr, /\n {2}Replica sets: cfg, sh1, sh2\n {2}Daemons: cfg, sh1, sh2, mongos-1, mongos-2\n/);
    assert.equal(code, 1);
  }
});
