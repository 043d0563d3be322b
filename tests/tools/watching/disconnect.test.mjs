// The observing router really loses its network. All addresses exist only in the two network namespaces of this test.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { startDaemon, stopDaemons } from '../../support/daemon.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { until } from '../../support/wait.mjs';
import { startWatch, status } from '../../support/watching.mjs';

const OBSERVER = '192.0.2.1', OTHER = '192.0.2.2', CONFIG = '192.0.2.3', MEMBERS = ['192.0.2.4', '192.0.2.5', '192.0.2.6'];
const SIDE_DOOR = '198.51.100.1'; // the observer's address on a second link, which only a client uses
const skip = spawnSync('unshare', ['--map-root-user', '--net', 'ip', 'link', 'add', 'type', 'veth']).status !== 0 && 'It needs network namespaces and ip.';
const uri = (...hosts) => ['--uri', `mongodb://${hosts}/`];

/** Returns a wrapper that runs a command in a new namespace. A router's host name is its address, so no name is looked up. */
async function namespace(wrapper, hostname) {
  const holder = startDaemon('/bin/sh', ['-ec', `ip link set lo up; hostname ${hostname}; echo ready; exec sleep infinity`], { wrapper: [...wrapper, '--net', '--uts'] });
  await holder.ready(() => holder.lines.length);
  const { pid } = holder.child, enter = ['nsenter', '--target', pid, '--user', '--net', '--uts', '--preserve-credentials'];
  return { pid, enter, ip: (...lines) => execFileSync(enter[0], [...enter.slice(1), 'ip', '-batch', '-'], { input: lines.join('\n') }) };
}

async function start(t) {
  t.after(stopDaemons);
  const rest = await namespace(['unshare', '--map-root-user'], OTHER), own = await namespace([...rest.enter, 'unshare'], OBSERVER);
  const up = ['link set cluster up', 'link set side up'], hosts = MEMBERS.map(address => `${address}:27017`).join();
  rest.ip(...['cluster', 'side'].map(link => `link add ${link} type veth peer name ${link} netns ${own.pid}`), ...up,
    'address add 198.51.100.2/24 dev side', ...[OTHER, CONFIG, ...MEMBERS].map(address => `address add ${address}/24 dev cluster`));
  own.ip(`address add ${OBSERVER}/24 dev cluster`, `address add ${SIDE_DOOR}/24 dev side`, ...up);
  const daemon = (where, program, address, ...args) => startDaemon(program, ['--port', 27017, '--bind_ip', address, ...args], { wrapper: where.enter });
  daemon(rest, 'configsvr', CONFIG, '--replSet', 'cfg', '--dbpath', newFolder('cfg'), '--initiate', `${CONFIG}:27017`);
  for (const address of MEMBERS) daemon(rest, 'shardd', address, '--replSet', 'sh1', '--dbpath', newFolder('sh1'), '--initiate', hosts);
  for (const [where, address] of [[rest, OTHER], [own, '0.0.0.0']])
    daemon(where, 'mongos', address, '--liveViewForwarded', '--configdb', `cfg/${CONFIG}:27017`, '--addShards', `sh1/${hosts}`);
  const ownStatus = () => status(t, uri('127.0.0.1'), {}, own.enter);
  await until(async () => (await ownStatus()).members.filter(d => /^(primary|secondary|router)$/.test(d.state)).length === 6);
  const inside = startWatch(t, ['--write', ...uri('127.0.0.1')], {}, own.enter), outside = startWatch(t, ['--write', ...uri(SIDE_DOOR)], {}, rest.enter);
  await Promise.all([inside.writing(), outside.writing()]);
  return { own, ownStatus, inside, outside };
}

async function assertNoShardWasBlamed(w) {
  const { code, lines } = await w.stop();
  assert.deepEqual([code, w.events('member'), w.events('outage'), w.events('writes').filter(e => e.waitingFor?.includes('sh1'))], [0, [], [], []], lines.join('\n'));
}

test('a disconnected observer says that it reaches nobody', { skip }, async t => {
  const { own, ownStatus, inside, outside } = await start(t);
  own.ip('link set cluster down');
  await inside.event('observer', { name: OBSERVER, reachesNobody: true });
  await inside.event('writes', { waitingFor: [OBSERVER] });
  const { code, reachesNobody, members } = await ownStatus();
  assert.deepEqual([code, reachesNobody, members.filter(d => d.state !== 'unknown').map(d => d.name)], [1, true, [OBSERVER]]);
  await outside.event('watch', { router: OTHER });
  await outside.event('router', { name: OBSERVER });
  await assertNoShardWasBlamed(outside);
  own.ip('link set cluster up');
  await until(() => inside.events('writes').at(-1).perSecond > 0);
  await assertNoShardWasBlamed(inside);
});

test('a primary that only the observer cannot reach has not failed', { skip }, async t => {
  const { own, ownStatus, inside, outside } = await start(t), { name } = (await ownStatus()).members.find(d => d.set === 'sh1' && d.state === 'primary');
  own.ip(`route add blackhole ${name}`);
  for (const w of [inside, outside]) {
    await w.event('network', { name: OBSERVER, peers: [name], cut: true });
    await w.event('watch', { router: OTHER });
    await assertNoShardWasBlamed(w);
  }
  const { state, seenOnlyByPeers } = (await ownStatus()).byName[name];
  assert.deepEqual([state, seenOnlyByPeers], ['primary', true]);
});
