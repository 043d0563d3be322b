// `watch --write` names each fault that keeps a write waiting, and it verifies its writes in both kinds of cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { longOnly } from '../../support/environment.mjs';
import { failPoint, turnOff } from '../../support/fail-points.mjs';
import { startForFaults } from '../../support/suite-cluster.mjs';
import { shardlet, status, watch } from '../../support/watching.mjs';

const includes = part => text => text.includes(part);

async function start(t, options) {
  const started = await startForFaults({ members: 3, setParameter: { enableTestCommands: 1 }, ...options }), { cluster } = started;
  t.after(started.stop);
  const w = await watch(t, '--write', '--data', cluster.data), selections = [['--data', cluster.data], ['--uri', cluster.uri]];
  let since;
  const event = (name, fields) => w.event(name, { at: at => at >= since, ...fields });
  /** Runs a command line or a function. Later calls of event() ignore the earlier events. */
  async function act(...words) {
    since = Date.now();
    if (typeof words[0] === 'function') return words[0]();
    const { code, text } = await started.shardlet(...words);
    return assert.equal(code, 0, text);
  }
  return {
    ...started, w, act, event, selections,
    waits: cause => event('writes', { text: includes(cause), waitingFor: Boolean }),
    resumes: () => event('writes', { perSecond: n => n > 0, waitingFor: undefined }),
    async shows(pattern) {
      for (const selection of selections) {
        const { code, lines } = await shardlet(t, ['status', ...selection]).ended;
        assert.match(lines.join('\n'), pattern);
        assert.equal(code, 0);
      }
    },
  };
}

for (const [kind, shards, set, entry] of [['a plain set', 0, 'rs0', 'rs0-primary'], ['a sharded cluster', 1, 'sh1', 'mongos']]) {
  test(`a stall and a client cut in ${kind}`, async t => {
    const { w, act, event, waits, resumes, shows } = await start(t, { shards, members: 1 });
    await act('stall', `${set}-primary`, '--for', '600s');
    await Promise.all([event('stall', { stalled: true }), event('outage', { condition: 'stalled' }), event('timer', { fault: 'stall' }), waits('is stalled')]);
    await shows(/stalled.*stall ends in \d{3}\.\d s[^]*no election follows/);
    await act('continue');
    await Promise.all([event('stall', { stalled: false }), resumes()]);
    await act('cut', entry, '--from', 'clients');
    await Promise.all([event('network', { peers: ['clients'], cut: true, close: false }), waits('is cut from clients')]);
    await act('join');
    await Promise.all([event('network', { peers: ['clients'], cut: false }), resumes()]);
    assert.equal((await w.stop()).code, 0);
  });

  test(`the other faults in ${kind}`, longOnly(), async t => {
    const { cluster, connect, member, w, act, event, waits, resumes, shows, selections } = await start(t, { shards, realistic: !shards, failoverTime: '2s' });
    await act('cut', entry, '--from', 'app:a\u202eb');
    await shows(/cut from app:a\\u202eb \(silent\)/);
    await act('cut', entry, '--from', 'app:shardlet watch', '--close');
    await waits('is cut from app:shardlet watch');
    await act('join');
    await resumes();

    await act('delay', entry, '2500ms', '--jitter', '200ms');
    await Promise.all([event('delay', { delayMs: 2500, jitterMs: 200 }), waits('delays its replies'), shows(/delay 2500 ms.*jitter 200 ms/)]);
    await act('delay', entry, '0');
    await resumes();

    const primary = (await member(set, 'primary')).db('admin'), admin = connect(cluster.uri).db('admin');
    await act(() => primary.command({ fsync: 1, lock: true }));
    await Promise.all([event('lock', { fsyncLocked: true }), waits('is locked by fsyncLock'), shows(/until fsyncUnlock/)]);
    await act(() => primary.command({ fsyncUnlock: 1 }));
    await resumes();

    await act(() => failPoint(admin.client, 'failCommand', { failCommands: ['insert'], errorCode: 91 }));
    await Promise.all([event('failpoint'), waits('failCommand is active'), shows(/failCommand for insert \(error 91\)/)]);
    await act(() => turnOff(admin.client, 'failCommand'));
    await Promise.all([event('failpoint', { failCommand: undefined }), resumes()]);

    await act('stall', `${set}-primary`);
    await waits('is stalled');
    await act('step-down', set);
    await resumes();
    await act('continue');

    await act('kill', `${set}-secondary`, '--for', '600s');
    const { name } = await event('timer', { fault: 'kill' });
    for (const selection of selections) assert.ok((await status(t, selection)).byName[name].timers[0].remainingMs > 0);
    await act('revive');
    await event('member', { name, text: includes('is back') });
    for (const fault of ['kill', 'pause', 'cut']) {
      await act(fault, `${set}-primary`, '--for', '4s');
      await event('member', { text: includes('is back') });
    }
    await act('lag', set, '2s', '--for', '4s');
    await event('lag', { lagMs: 0 });
    assert.equal((await w.stop()).code, 0);
  });
}

test('the time of a failover starts at the cut, although the primary still replies', longOnly(), async t => {
  const { cluster, act, event } = await start(t, { shards: 1, waitsForElections: true, failoverTime: '8s' });
  const { name } = (await cluster.status()).find(m => m.set === 'sh1' && m.state === 'primary'), cut = act('cut', name, '--from', 'sh1');
  await event('network', { cut: true });
  await sleep(4000);
  await Promise.all([cluster.kill(name), cut]);
  const { afterMs } = await event('election', { set: 'sh1' });
  assert.ok(afterMs >= 6000, `${afterMs} ms`);
});
