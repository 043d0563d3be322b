// The launcher's timers, and the control of processes from a driver.
import assert from 'node:assert/strict';
import net from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { launchCluster } from '../../support/cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { send } from '../../support/wire.mjs';

test('a plain replica set with a launcher', async t => {
  const cluster = await launchCluster({ shards: 0, members: 3, waitsForElections: true });
  t.after(() => cluster.stop());
  const row = async name => (await cluster.status()).find(member => member.name === name);
  const serves = member => ['primary', 'secondary'].includes(member.state) && !member.cutFrom && !member.timers;
  const recovers = () => until(async () => (await cluster.status()).every(serves));
  const { name, host } = await until(async () => (await cluster.status()).find(member => member.state === 'secondary'));
  const fault = (shardletFault, what, more) => send(Number(host.split(':')[1]), { shardletFault, what, ...more, $db: 'admin' });

  await t.test('continue directly after pause resumes the daemon', async () => {
    const pair = ['pause', 'continue'].map(action => `${JSON.stringify({ do: action, what: name })}\n`).join('');
    const replies = await text(net.connect(path.join(cluster.data, 'control.sock')).end(pair.repeat(30)));
    assert.deepEqual(replies.trim().split('\n').map(line => JSON.parse(line).ok), Array(60).fill(true));
  });

  await t.test('a daemon replies before its own fault, and a repair cancels the timer', async () => {
    for (const [action, state, repair] of [['pause', 'paused', 'continue'], ['cut', 'cut off', 'join'], ['kill', 'killed', 'revive']]) {
      assert.deepEqual((await fault(action, name, { for: '10m', wait: true })).names, [name]);
      const now = await row(name);
      assert.deepEqual([now.state, now.timers.map(timer => timer.fault)], [state, [action]]);
      await cluster[repair](name);
      assert.equal((await row(name)).timers, undefined);
      await recovers();
    }
  });

  await t.test('concurrent pauses of the receiving daemon all end', async () => {
    await Promise.all([1, 2, 3].map(() => fault('pause', name, { for: 50 })));
    await recovers();
  });

  await t.test('a cut reaches a daemon that is still starting', async () => {
    await cluster.kill(name);
    const revived = cluster.revive(name);
    await untilNoError(() => cluster.cut(name));
    await cluster.join(name);
    await revived;
    await recovers();
  });

  await t.test('a repeated fault replaces the timer', async () => {
    for (const [action, options] of [['pause'], ['cut'], ['cut', { from: 'rs0' }], ['kill']]) {
      await cluster[action](name, { ...options, for: '10m' });
      await cluster[action](name, options);
      assert.equal((await row(name)).timers, undefined);
      await cluster[action](name, { ...options, for: 1 });
      await recovers();
    }
  });

  await t.test('a paused daemon applies the last of several cuts and repairs', async () => {
    for (const action of ['pause', 'cut', 'join', 'cut', 'continue']) await cluster[action](name);
    await until(() => fault('revive').then(() => false, () => true));
    for (const action of ['pause', 'join', 'cut', 'join', 'continue']) await cluster[action](name);
    await recovers();
  });

  await t.test('the end of a pause leaves a stall, and continue ends it', async () => {
    await cluster.stall(name);
    await cluster.pause(name, { for: 1 });
    await recovers();
    assert.match((await fault('continue', name)).text, /no longer stalled/);
    await assert.rejects(cluster.continue(name), /not paused or stalled/);
    await assert.rejects(cluster.stall(name, { duration: 5 }), /Unknown option/);
  });

  await t.test('a clean kill stops a daemon until its repair or its timer', async () => {
    assert.match((await fault('kill', name, { clean: true })).text, /is shutting down/);
    await until(async () => (await row(name)).state === 'ended');
    await cluster.revive(name);
    for (const time of [1, '10m']) {
      const { pid } = await row(name);
      await fault('kill', name, { clean: true, for: time });
      if (time !== 1) await cluster.revive(name);
      await until(async () => ![0, pid].includes((await row(name)).pid));
      await recovers();
    }
  });

  await t.test('a fault of the last member needs a time', async () => {
    assert.match((await fault('pause', 'rs0')).errmsg, /option 'for'/);
    assert.equal((await fault('pause', 'rs0', { for: 1 })).names.length, 3);
    await recovers();
  });

  await t.test('a daemon replies before its own restart', async () => {
    const { pid } = await row(name);
    assert.deepEqual((await fault('restart', name)).names, [name]);
    await until(async () => ![0, pid].includes((await row(name)).pid));
    await recovers();
    await cluster.pause(name, { for: '60m' }); // the timer must not delay the shutdown
  });
});
