// A run on a plain set without a report records only to explain a failure, and that must not disturb its command.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { reservePorts } from '../../support/ports.mjs';
import { shardlet, temporary, write } from '../../support/program.mjs';

const run = (...command) => shardlet(['test', '--shards', 0, '--', ...command]);

test('a process that cannot read the hook runs without it', async () => {
  const permission = process.allowedNodeEnvironmentFlags.has('--permission') ? '--permission' : '--experimental-permission';
  write('parent.cjs', `require('node:child_process').spawn(process.execPath, ['${permission}', '-e', '0'], { stdio: 'inherit' })
    .on('exit', code => { process.exitCode = code; });`);
  // Without its files, the hook is as unreadable as it is for another user.
  const { code, stderr } = await run('sh', '-ec', `node ${permission} -e 0; node parent.cjs
    test "$(stat -c %a "\${SHARDLET_NODE_OPTIONS#--require=}")" = 644
    rm "$TMPDIR"/*/shardlet-test-run/preload.cjs; node -e 0`);
  assert.equal(code, 0, stderr);
  assert.deepEqual(fs.readdirSync(temporary), []);
});

test('a stale read is no cause if the set that the suite starts has one member', async () => {
  write('own.cjs', `const { MongoClient } = require('mongodb'), port = '${await reservePorts(1)}';
    const server = require('node:child_process').spawn(process.env.MONGOMS_SYSTEM_BINARY,
      ['--port', port, '--replSet', 'own', '--dbpath', require('node:fs').mkdtempSync('own')], { stdio: 'ignore' });
    const direct = new MongoClient('mongodb://127.0.0.1:' + port + '/?directConnection=true');
    const client = new MongoClient('mongodb://127.0.0.1:' + port + '/?replicaSet=own'), c = client.db('shop').collection('c');
    (async () => {
      await direct.db('admin').command({ replSetInitiate: { _id: 'own', members: [{ _id: 0, host: '127.0.0.1:' + port }] } });
      await c.insertOne({});
      await c.findOne({}, { readPreference: 'secondaryPreferred' });
      process.exitCode = 3;
    })().finally(() => Promise.all([direct.close(), client.close()])).finally(() => server.kill('SIGINT'));`);
  const { code, stderr } = await run(process.execPath, 'own.cjs');
  assert.equal(code, 3, stderr);
  assert.doesNotMatch(stderr, /secondary/);
});
