// With SHARDLET_SELF_RESTART=1, a daemon that has received SIGCONT restarts itself. tests/release/docs/compose/restarts.mjs tests this under Docker.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, test } from 'node:test';
import { MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const CRASH = { _shardletCrash: 'now' }, SHUTDOWN = { shutdown: 1 };

async function start(t, { setting = '1', isContinued = true } = {}) {
  const port = await reservePorts(), env = { ...process.env, SHARDLET_SELF_RESTART: setting };
  const daemon = startDaemon('mongod', ['--dbpath', newFolder('data'), '--port', port, '--setParameter', 'enableTestCommands=1'], { env });
  const starts = () => daemon.lines.filter(line => line.includes('Waiting for connections')).length;
  await daemon.ready(starts);
  const client = new MongoClient(`mongodb://127.0.0.1:${port}/?retryReads=false&serverSelectionTimeoutMS=2000`);
  t.after(() => client.close());
  await untilNoError(() => client.connect());
  await client.db().collection('c').insertOne({ _id: 1 }, { writeConcern: { j: true } });
  if (isContinued) for (const signal of ['SIGSTOP', 'SIGCONT']) daemon.child.kill(signal);
  return { daemon, starts, collection: client.db().collection('c'), send: command => client.db('admin').command(command).catch(() => {}) };
}

describe('self restart', { concurrency: true }, () => {
  test('a daemon returns after a crash and after the shutdown command, but not after SIGTERM', async t => {
    const { daemon, starts, collection, send } = await start(t), { pid } = daemon.child;
    const children = () => fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
    collection.findOne({ $where: 'while (true) {} return true' }).catch(() => {});
    await until(children, 'a script worker');
    for (const command of [CRASH, SHUTDOWN]) {
      const before = starts();
      await send(command);
      await daemon.ready(() => starts() > before);
      assert.deepEqual(await untilNoError(() => collection.find().toArray()), [{ _id: 1 }]);
      assert.equal(children(), '');
    }
    assert.equal((await daemon.stop()).code, 0);
  });

  for (const options of [{ setting: '0' }, { isContinued: false }]) {
    test(`a daemon exits with ${JSON.stringify(options)}`, async t => {
      const { daemon, send } = await start(t, options);
      daemon.allowCrash();
      await send(CRASH);
      assert.equal((await until(() => daemon.exit)).code, 137);
    });
  }
});
