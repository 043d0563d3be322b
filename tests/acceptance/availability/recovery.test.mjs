// Forced recoveries in unusual states, and the recovery of an interrupted recipient.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import net from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { initiate } from '../../support/manual-cluster.mjs';
import { Proxy } from '../../support/proxy.mjs';
import { until } from '../../support/wait.mjs';
import { add, configOf, count, hello, insert, newCluster, primaryOf, relaunch, run } from '../../support/replica-set.mjs';

const PASSIVE = { priority: 0 }, NON_VOTER = { priority: 0, votes: 0 }, electable = () => ({ priority: 1, votes: 1 });

/** Forces a configuration of the survivors on `member`. edit() returns the fields to change in an entry. */
async function keep(member, survivors, edit = () => ({}), maxTimeMS = 60000) {
  const config = await configOf(member);
  config.members = config.members.filter(m => survivors.some(s => s.hostPort === m.host)).map(m => ({ ...m, ...edit(m) }));
  return run(member, { replSetReconfig: config, force: true, maxTimeMS });
}

/** Starts a set of five with one document. Returns its primary first. */
async function setOfFive(t) {
  const { members } = await newCluster(t).replicaSet('shardd', 'set', 5), primary = await primaryOf(members);
  await insert(primary, 5);
  return [primary, ...members.filter(m => m !== primary)];
}

const kill = members => Promise.all(members.map(m => m.stop('SIGKILL')));

test('a member that has missed a recovery cannot discard the writes that followed', async t => {
  const [a, b, absent, ...lost] = await setOfFive(t);
  await absent.stop();
  await kill(lost);
  await keep(a, [a, b, absent]);
  const primary = await primaryOf([a, b]), survivor = primary === a ? b : a;
  await until(async () => (await hello(survivor)).secondary);
  await insert(primary, 2);
  await kill([primary]);
  await absent.launch();
  await assert.rejects(keep(absent, [survivor, absent]), new RegExp(`Run the command on ${survivor.hostPort}`));
  await assert.rejects(keep(survivor, [survivor, absent]), /omit the other member/);
  await keep(survivor, [survivor]);
  assert.equal(await count(await primaryOf([survivor])), 2);
});

test('two recoveries at once do not split the set', async t => {
  const [a, b, slow, ...lost] = await setOfFive(t);
  await kill(lost);
  slow.signal('SIGSTOP'); // Both commands wait for this member after they have read the other survivor's position.
  const last = m => m.host === slow.hostPort, config = await configOf(a);
  const members = config.members.filter(m => [a, b].some(s => s.hostPort === m.host)).concat(config.members.filter(last));
  await until(async () => !(await hello(a)).isWritablePrimary);
  await sleep(3 * config.settings.electionTimeoutMillis);
  const commands = Promise.allSettled([a, b].map(m => run(m, { replSetReconfig: { ...config, members }, force: true, maxTimeMS: 30000 })));
  await sleep(4000); // The commands have first waited three seconds for that member, to find out whether it has moved.
  await kill([slow]);
  await commands;
  const ids = async () => new Set((await Promise.all([a, b].map(configOf))).map(c => String(c.settings.replicaSetId)));
  await until(async () => (await ids()).size === 1);
});

test('a recovery does not take a paused survivor for lost', async t => {
  const [primary, ahead, behind, ...lost] = await setOfFive(t);
  await behind.stop();
  await insert(primary, 4);
  await kill([primary, ...lost]);
  await behind.launch();
  const { settings } = await configOf(behind);
  await sleep(3 * settings.electionTimeoutMillis);
  ahead.signal('SIGSTOP');
  try {
    await assert.rejects(keep(behind, [ahead, behind], undefined, 4000), { code: 50 });
    await assert.rejects(keep(behind, [ahead, behind]), /does not reply/);
  } finally {
    ahead.signal('SIGCONT');
  }
  await keep(behind, [ahead, behind]);
  assert.equal(await count(await primaryOf([ahead, behind])), 2);
});

test('a recovery does not take a survivor at its connection limit for lost', async t => {
  const [primary, ahead, behind, ...lost] = await setOfFive(t);
  await behind.stop();
  await insert(primary, 4);
  await kill([primary, ...lost]);
  await relaunch(ahead, { argv: [...ahead.argv, '--maxConns', '20'] });
  const sockets = [];
  try {
    // The start's own probe can still hold a slot, so the test connects until all twenty slots are its own.
    await until(() => {
      if (sockets.at(-1)?.closed && sockets.filter(socket => !socket.closed).length === 20) return true;
      sockets.push(...Array.from({ length: 10 }, () => net.connect(ahead.port, '127.0.0.1').on('error', () => {}).resume()));
      return false;
    });
    await behind.launch();
    await assert.rejects(keep(behind, [ahead, behind]), /does not reply/);
  } finally {
    sockets.forEach(socket => socket.destroy());
  }
});

test('a recovery does not take a host whose name cannot be resolved for lost', async t => {
  const [primary, survivor, ...lost] = await setOfFive(t), config = await configOf(survivor);
  await kill([primary, ...lost]);
  // The resolver rejects a label of this length without a query.
  config.members = [config.members.find(m => m.host === survivor.hostPort), { _id: 9, host: `127.${'x'.repeat(70)}.invalid:1` }];
  await assert.rejects(run(survivor, { replSetReconfig: config, force: true }), /does not reply/);
});

test('a recovery is rejected while the newest survivor is in maintenance mode or frozen', async t => {
  const [primary, ahead, behind, ...lost] = await setOfFive(t);
  await behind.stop();
  await insert(primary, 4);
  await run(ahead, { replSetMaintenance: true });
  await kill([primary, ...lost]);
  await behind.launch();
  await assert.rejects(keep(behind, [ahead, behind]), /maintenance mode/);
  await run(ahead, { replSetMaintenance: false });
  await run(ahead, { replSetFreeze: 3600 });
  await assert.rejects(keep(behind, [ahead, behind]), /frozen/);
  await run(ahead, { replSetFreeze: 0 });
  await keep(behind, [ahead, behind]);
  assert.equal(await count(await primaryOf([ahead, behind])), 2);
});

for (const [role, index] of [['the caretaker', 0], ['its follower', 2]]) {
  test(`a configuration can be forced on ${role} if no member takes over`, async t => {
    const { members } = await newCluster(t).replicaSet('shardd', 'set', [{ priority: 2 }, { priority: 1 }, PASSIVE]), [a, b, c] = members;
    await insert(await primaryOf([a]), 3);
    await kill([b]);
    await keep(a, members, m => m.host === a.hostPort ? { priority: 0 } : {}).catch(error => assert.equal(error.code, 11602));
    await until(async () => (await hello(a)).secondary);
    await keep(members[index], [a, c], m => ({ priority: m.host === members[index].hostPort ? 1 : 0 }));
    await insert(await primaryOf([a, c]), 2);
    assert.equal(await count(c), 2);
  });
}

async function setWithOneVoter(t) {
  const { members } = await newCluster(t).replicaSet('shardd', 'set', [{}, NON_VOTER]);
  await insert(await primaryOf(members), 2);
  return members;
}

for (const votes of [1, 0]) {
  test(`the only voter promotes its successor if it is left with ${votes} votes and no priority`, async t => {
    const [a, b] = await setWithOneVoter(t);
    // The hand-over can interrupt the command. Its repetition fails with 109 before the successor's first heartbeat.
    await keep(a, [a, b], m => m.host === a.hostPort ? { priority: 0, votes } : { priority: 1, votes: 1 })
      .catch(error => assert([11602, 109].includes(error.code), error));
    await insert(await primaryOf([b]), 2);
    assert.equal(await count(a), 2);
  });
}

test('a non-voter is recovered after its primary has fallen silent', async t => {
  const [a, b] = await setWithOneVoter(t);
  a.signal('SIGSTOP');
  await sleep((await configOf(b)).settings.electionTimeoutMillis);
  await keep(b, [b], () => ({ priority: 1, votes: 1 })).finally(() => kill([a]));
  assert.equal(await count(await primaryOf([b])), 1);
});

test('a non-voter is recovered while its former primary runs without a majority', async t => {
  const { members } = await newCluster(t).replicaSet('shardd', 'set', [{}, {}, NON_VOTER]);
  const former = await primaryOf(members), successor = members[2];
  await insert(former, 3);
  // A member waits for two election timeouts after its start. After that, it passes the command on as soon as it steps down.
  await sleep((await configOf(former)).settings.electionTimeoutMillis);
  await kill(members.filter(m => m !== former && m !== successor));
  await until(async () => (await hello(former)).secondary);
  await keep(former, [former, successor], m => ({ priority: m.host === former.hostPort ? 0 : 1, votes: 1 }));
  await insert(await primaryOf([successor]), 2);
  assert.equal(await count(former), 2);
});

const untilRemoved = member => until(() => run(member, { replSetGetStatus: 1 }).then(status => status.myState === 10, error => error.code === 93));

test('an excluded member that was the only voter cannot rejoin, but it can become a set of its own', async t => {
  const [a, b] = await setWithOneVoter(t);
  await kill([a]);
  await keep(b, [b], () => ({ priority: 1, votes: 1 }));
  await a.launch();
  await untilRemoved(a);
  await assert.rejects(add(b, 0, a), /Empty its data directory/);
  await keep(a, [a]);
  assert.equal(await count(await primaryOf([a])), 1);
});

test('a frozen only voter says how to let another member take over', async t => {
  const [a, b] = await setWithOneVoter(t), swap = m => m.host === a.hostPort ? { priority: 0, votes: 0 } : { priority: 1, votes: 1 };
  await run(a, { replSetStepDown: 3600, secondaryCatchUpPeriodSecs: 0, force: true });
  await assert.rejects(keep(a, [a, b], swap), new RegExp(`Stop it, and run the command on ${b.hostPort}`));
  await a.stop();
  await keep(b, [b], swap);
  assert.equal(await count(await primaryOf([b])), 1);
});

test('a frozen member leaves the recovery to a survivor with the same log', async t => {
  const [primary, frozen, other, ...lost] = await setOfFive(t);
  await run(frozen, { replSetFreeze: 3600 });
  await kill([primary, ...lost]);
  await keep(frozen, [frozen, other]);
  assert.equal(await count(await primaryOf([other])), 1);
});

test('a recovery does not ignore a survivor that replies late from a new address', async t => {
  const [primary, ahead, behind, ...lost] = await setOfFive(t), config = await configOf(behind);
  await behind.stop();
  await insert(primary, 4);
  await kill([primary, ...lost]);
  await relaunch(ahead, { port: 0 });
  await behind.launch();
  config.members = [config.members.find(m => m.host === behind.hostPort), { _id: 9, host: ahead.hostPort }];
  ahead.signal('SIGSTOP');
  const forced = run(behind, { replSetReconfig: config, force: true }).then(() => true, () => false);
  await sleep(3500); // The search for moved members ends after three seconds.
  ahead.signal('SIGCONT');
  if (!await forced) await run(behind, { replSetReconfig: config, force: true });
  assert.equal(await count(await primaryOf([ahead, behind])), 2);
});

/** Starts a proxy for a member. It stalls after a request for which stallsAfter() is true. */
const proxyFor = member => Proxy.start({
  target: member.port, stalled: false, stallsAfter: () => false,
  onRequest(bytes, forward) {
    if (this.stalled) return;
    forward(bytes);
    this.stalled = this.stallsAfter(bytes);
  },
});

/** Starts a set with one document. The members at the indexes in `proxied` are reachable only through proxies. */
async function setWithProxies(t, options, proxied) {
  const { members, conf } = await newCluster(t).members('shardd', 'set', options), proxies = [];
  for (const i of proxied) {
    proxies.push(await proxyFor(members[i]));
    conf.members[i].host = proxies.at(-1).hostPort;
  }
  await insert(await initiate([members[0]], conf), members.length);
  return { members, proxies };
}

const isAdoption = request => request.includes('_raftBootstrap') && request.includes('formerId');
const holdsForcedConfig = async member => 'formerId' in await run(member, { _isSelf: 1 });

/** Forces a configuration that the proxied members adopt without receiving an entry. */
async function interruptRecovery(member, survivors, proxies) {
  for (const proxy of proxies) proxy.stallsAfter = isAdoption;
  const forced = keep(member, [member, ...survivors, ...proxies], electable).catch(() => {}); // It waits for the stalled members.
  await until(async () => proxies.every(proxy => proxy.stalled));
  await primaryOf([member]);
  return { forced };
}

test('a second recovery does not reuse the term of an interrupted one', async t => {
  const { members: [first, other, second, ...lost], proxies: [proxy] } = await setWithProxies(t, [{}, ...Array(5).fill(PASSIVE)], [2]);
  await kill(lost);
  await until(async () => !(await hello(first)).isWritablePrimary);
  const { forced } = await interruptRecovery(first, [other], [proxy]);
  await until(() => holdsForcedConfig(second));
  const { term } = await run(first, { _isSelf: 1 });
  await kill([first, other]);
  await forced;
  await second.stop();
  Object.assign(proxy, { stalled: false, stallsAfter: () => false });
  await second.launch();
  await keep(second, [proxy]);
  assert.ok((await run(second, { _isSelf: 1 })).term > term);
});

test('the survivors of an interrupted recovery can move to new addresses', async t => {
  // The survivors are no majority, because they could otherwise elect a caretaker, which would take the recovery over.
  const { members: [lost, alsoLost, first, ...moved], proxies } = await setWithProxies(t, [{}, PASSIVE, NON_VOTER, PASSIVE, PASSIVE], [3, 4]);
  await kill([lost, alsoLost]);
  await until(async () => !(await run(first, { _isSelf: 1 })).leader);
  const { forced } = await interruptRecovery(first, [], proxies);
  for (const member of moved) await until(() => holdsForcedConfig(member));
  await kill([first]);
  await forced;
  await keep(moved[0], proxies, m => ({ host: moved[proxies.findIndex(proxy => proxy.hostPort === m.host)].hostPort }));
  assert.equal(await count(await primaryOf(moved)), 1);
});

test('a recovery replies if a survivor takes over while another one is stalled', async t => {
  const options = [{}, PASSIVE, NON_VOTER, PASSIVE, PASSIVE, PASSIVE];
  const { members: [first, preferred, , ...lost], proxies: [proxy] } = await setWithProxies(t, options, [2]);
  await kill(lost);
  await until(async () => !(await hello(first)).isWritablePrimary);
  proxy.stallsAfter = request => request.includes('suspend');
  await keep(first, [first, preferred, proxy], m => m.host === preferred.hostPort ? { priority: 5 } : {});
  assert.equal(await count(await primaryOf([preferred])), 1);
});

test('a member that joins during the loss of the majority becomes a secondary with a shorter log', async t => {
  const cluster = newCluster(t), { members } = await cluster.replicaSet('shardd', 'set', 3), primary = await primaryOf(members);
  const [survivor, other] = members.filter(m => m !== primary), pad = 'x'.repeat(100000);
  for (let i = 0; i < 60; i++) await run(primary, { insert: 'c', documents: [{ pad }], writeConcern: { w: 3 } }, 'app');
  await survivor.stop();
  for (let i = 0; i < 30; i++) await insert(primary);
  const joining = await cluster.daemon('shardd', 'joining', ['--replSet', 'set']), proxy = await proxyFor(joining);
  let bytes = 0;
  proxy.stallsAfter = request => (bytes += request.length) > 1500000;
  const added = add(primary, 9, proxy).catch(() => {}); // The primary may be killed before it replies.
  await until(async () => proxy.stalled);
  await kill([primary, other]);
  await added;
  await survivor.launch();
  Object.assign(proxy, { stalled: false, stallsAfter: () => false });
  const config = await configOf(survivor);
  config.members = [config.members.find(m => m.host === survivor.hostPort), { _id: 9, host: proxy.hostPort }];
  await run(survivor, { replSetReconfig: config, force: true });
  await until(async () => (await hello(joining)).secondary);
  await until(async () => await count(joining) === 60);
});

test('a recovery is rejected if the listed members have a primary that cannot reach this member', async t => {
  const { members: [a, b, unreachable], proxies: [proxy] } = await setWithProxies(t, [{}, PASSIVE, { priority: 0.5 }], [2]);
  const config = await configOf(unreachable);
  proxy.stopListening();
  proxy.disconnect();
  await sleep(config.settings.electionTimeoutMillis);
  await assert.rejects(run(unreachable, { replSetReconfig: config, force: true }), /has a primary that does not reach/);
  await insert(await primaryOf([a, b]), 'majority');
});

test('members that were suspended for a comparison elect no primary until the suspension ends', async t => {
  const { members } = await newCluster(t).replicaSet('shardd', 'set', 3), [a, b, c] = members;
  await insert(await primaryOf(members), 3);
  await kill([b, c]);
  await until(async () => !(await run(a, { _isSelf: 1 })).leader);
  const before = performance.now(), { term } = await run(a, { _isSelf: 1, suspend: true });
  await b.start();
  await primaryOf([a, b]);
  assert.ok(performance.now() - before > 9000, `a primary was elected during the suspension in term ${term}`);
});

// Gives localhost two addresses, as many hosts files do. The daemons listen only on the second.
const TWO_ADDRESSES = `#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **out) {
  int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **) = dlsym(RTLD_NEXT, "getaddrinfo");
  if (!name || strcmp(name, "localhost")) return real(name, service, hints, out);
  int rc = real("127.0.0.2", service, hints, out);
  return rc ? rc : real("127.0.0.1", service, hints, &(*out)->ai_next);
}`;

test('a recovery takes a host for lost only if all its addresses refuse connections', async t => {
  const cluster = newCluster(t), { members: [voter, survivor] } = await cluster.replicaSet('shardd', 'set', 2), sockets = [];
  const paused = await cluster.daemon('shardd', 'paused', ['--replSet', 'set']), config = await configOf(survivor), { ASAN_OPTIONS = '' } = process.env;
  await kill([voter]);
  execFileSync('cc', ['-shared', '-fPIC', '-x', 'c', '-o', `${cluster.dir}/resolver.so`, '-'], { input: TWO_ADDRESSES });
  Object.assign(process.env, { LD_PRELOAD: `${cluster.dir}/resolver.so`, ASAN_OPTIONS: `${ASAN_OPTIONS}:verify_asan_link_order=0` });
  await relaunch(survivor).finally(() => Object.assign(process.env, { LD_PRELOAD: '', ASAN_OPTIONS }));
  config.members = [config.members[1], { _id: 9, host: `localhost:${paused.port}` }];
  paused.signal('SIGSTOP');
  try {
    // Once the accept queue is full, further connections time out.
    for (let i = 0; i < 50 && !sockets.some(socket => socket.connecting); i++) {
      sockets.push(...Array.from({ length: 100 }, () => net.connect(paused.port, '127.0.0.1').on('error', () => {})));
      await sleep(50);
    }
    await assert.rejects(run(survivor, { replSetReconfig: config, force: true }), /does not reply/);
  } finally {
    sockets.forEach(socket => socket.destroy());
    await kill([paused]);
  }
  await run(survivor, { replSetReconfig: config, force: true });
});

test('a recipient that killOp interrupts in its last step leaves its critical section', async t => {
  const cluster = newCluster(t);
  await cluster.replicaSet('configsvr', 'cfg', 1);
  const sets = [await cluster.replicaSet('shardd', 'sh1', 1), await cluster.replicaSet('shardd', 'sh2', 1)], router = await cluster.router();
  const shards = await Promise.all(sets.map(async set => (await set.members[0].client()).db('admin')));
  await run(router, { addShard: sets[0].hosts });
  await insert(router);
  await run(router, { addShard: sets[1].hosts });
  await run(router, { shardCollection: 'app.c', key: { _id: 1 } });
  for (const shard of shards) await shard.command({ setParameter: 1, orphanCleanupDelaySecs: 0 });
  let kills = 0, moves = 0;
  while (moves < 60 || !kills) {
    const to = ++moves % 2, state = { done: false };
    const move = Promise.allSettled([run(router, { moveChunk: 'app.c', find: { _id: 0 }, to: sets[to].name })]).then(() => { state.done = true; });
    while (!state.done) {
      for (const { opid } of (await shards[to].command({ currentOp: 1, activity: "waiting for the donor's decision" })).inprog) {
        await shards[to].command({ killOp: 1, op: opid });
        kills++;
      }
    }
    await move;
    assert.equal((await run(router, { insert: 'c', documents: [{}], maxTimeMS: 20000 }, 'app')).n, 1);
  }
  assert.equal(await count(router), moves + 1);
});
