// Causes failures of which shardlet is not told. Compares the verdicts of `status`, `watch` and the page with the outcome of
// a client's majority write and read, during each failure and after its repair.
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startDaemon, stopDaemons } from '../../support/daemon.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { startWatch, status } from '../../support/watching.mjs';
import { skip, startClient, startHosts } from './hosts.mjs';

const PORT = 27017, BLOCKED_MS = 3000, SERVED_MS = 60000;

// A row has the failures, the condition, and a statement that all tools must make. The member a is the primary before each row.
// `cut` drops the packets in both directions, `drop` in one direction, and `block` only those to the second member's port.
const THREE_MEMBERS = [
  ['cut a b, cut a c, cut b c', 'partitioned', /b and c cannot reach each other/],
  ['cut a b, cut a c', 'writable', /a cannot reach b and c, and they cannot reach it/],
  ['cut a b', 'writable', /a and b cannot reach each other.*Reads from b return old data/],
  ['drop b c', 'writable', /b (and c cannot reach each other|cannot reach c)/],
  ['block b a, block c a', 'writable', /c cannot reach a\./],
  ['block a b, block b c, block c a', 'partitioned', /b cannot reach c\./],
  ['kill c, cut a b', 'partitioned', /a and b cannot reach each other/],
  ['fill a', 'writable', /a has too little disk space/],
  ['fill b, fill c, fill a', 'disk full', /OutOfDiskSpace \(14031\)/],
  ['stop a', 'writable', /a (does not respond|is unresponsive)/],
  ['stop b, stop c', 'no majority', /An election needs a majority/],
  ['kill a', 'writable', /a is unreachable/],
  ['readdress a', 'writable', /^/],
];
const SETS = {
  'a plain set': { members: 'abc', rows: THREE_MEMBERS },
  'a shard': { members: 'abc', sharded: true, rows: THREE_MEMBERS },
  // The tools start on the router of the host edge. The client uses the other router, which reaches all members.
  'a shard with two routers': { members: 'abc', sharded: true, hasEdge: true, rows: [
    ['isolate a edge', 'writable', /edge (reaches only a minority|cannot reach the primary) of rs/],
  ] },
  'a set with an arbiter': { members: 'abc', arbiter: 'c', rows: [
    ['cut a b', 'no write majority', /a and b cannot reach each other/],
    ['cut a c, cut b c', 'writable', /c cannot reach a and b/],
    ['cut a b, cut a c', 'no write majority', /a cannot reach b and c/],
  ] },
  'five members': { members: 'abcde', rows: [
    ['cut a c, cut a d, cut a e, cut b c, cut b d, cut b e', 'writable', /b cannot reach c, d and e/],
    ['cut b c, cut b d, cut c d, kill a', 'writable', /c and d cannot reach each other/],
    // Only e reaches a majority, so it must not return the role to a.
    ['cut a b, cut a c, cut a d, cut b c, cut b d, cut c d, hold e', 'writable', /c and d cannot reach each other/],
    // Only e reaches a majority, but it lacks a write.
    ['cut a e, write, cut b c, cut b d, cut c d, kill a', 'partitioned', /c and d cannot reach each other/],
  ] },
};

// The expected outcomes of the write and the read. A number is an error code, and false is any failure or wait.
const OUTCOMES = {
  'writable': [true, true], 'disk full': [14031, true], 'no write majority': [false, true], 'partitioned': [false, false], 'no majority': [false, false],
};
const WRITE = { insert: 'c', documents: [{}], writeConcern: { w: 'majority' } }, READ = { find: 'c', readConcern: { level: 'majority' } };

async function start(t, { members, arbiter, sharded, hasEdge }, options = []) {
  t.after(stopDaemons);
  const names = [...members], network = await startHosts([...names, 'app', ...hasEdge ? ['edge'] : []]), { hosts } = network, { app } = hosts, running = {}, repairs = [];
  const seeds = names.map(name => `${name}:${PORT}`), uri = sharded ? 'mongodb://127.0.0.1/' : `mongodb://${seeds}/?replicaSet=rs`;
  const daemon = (host, program, ...args) => startDaemon(program, ['--bind_ip_all', '--nounixsocket', ...options, ...args], { wrapper: host.enter });
  const startMember = name => { running[name] = daemon(hosts[name], sharded ? 'shardd' : 'mongod', '--port', PORT, '--replSet', 'rs', '--dbpath', hosts[name].folder); };
  const send = await startClient(app);
  const succeed = (to, database, command) => untilNoError(async () => {
    const { ok, message } = await send(to, database, SERVED_MS, command);
    return ok ?? assert.fail(message);
  }, JSON.stringify(command));

  for (const name of names) {
    hosts[name].shell(`mount -t tmpfs -o size=120m tmpfs ${hosts[name].folder}`);
    startMember(name);
  }
  const rows = names.map((name, _id) => ({ _id, host: seeds[_id], ...name === arbiter ? { arbiterOnly: true } : { priority: _id ? 1 : 2 } }));
  await succeed('mongodb://a/?directConnection=true', 'admin', { replSetInitiate: { _id: 'rs', members: rows } });
  if (sharded) {
    daemon(app, 'configsvr', '--port', 27019, '--replSet', 'cfg', '--dbpath', app.folder, '--initiate', 'app:27019');
    daemon(app, 'mongos', '--port', PORT, '--configdb', 'cfg/app:27019', '--addShards', `rs/${seeds}`);
  }
  await succeed(uri, 'app', WRITE);
  if (hasEdge) {
    daemon(hosts.edge, 'mongos', '--port', PORT, '--configdb', 'cfg/app:27019', '--liveViewForwarded');
    await succeed('mongodb://edge/', 'app', WRITE);
  }
  const toolUri = hasEdge ? 'mongodb://edge,127.0.0.1/' : uri;

  const failures = {
    drop: network.drop,
    // The tools cannot notice the change at once, so the row waits until the set has recovered by itself.
    readdress(name) {
      network.readdress(name);
      return succeed(uri, 'app', { ...WRITE, writeConcern: { w: names.length } });
    },
    block: (from, to) => network.drop(from, to, PORT),
    write: () => succeed(uri, 'app', WRITE),
    // Waits until the member is primary, and checks that it stays so for longer than a takeover needs.
    async hold(name) {
      const direct = `mongodb://${name}/?directConnection=true`;
      await succeed(direct, 'app', WRITE);
      for (const end = Date.now() + 5000; Date.now() < end;) assert.ok((await send(direct, 'app', SERVED_MS, WRITE)).ok);
    },
    cut(one, other) {
      network.drop(one, other);
      network.drop(other, one);
    },
    // Separates the hosts from all other members.
    isolate(...side) {
      for (const host of side) for (const name of names.filter(other => !side.includes(other))) failures.cut(host, name);
    },
    kill(name) {
      repairs.push(() => startMember(name));
      return running[name].stop('SIGKILL');
    },
    async restart(...restarted) {
      await Promise.all(restarted.map(name => running[name].stop('SIGKILL')));
      restarted.forEach(startMember);
    },
    stop(name) {
      repairs.push(() => running[name].child.kill('SIGCONT'));
      running[name].child.kill('SIGSTOP');
    },
    fill(name, freeBytes = 30000000) {
      const { shell, folder } = hosts[name];
      repairs.push(() => shell(`rm ${folder}/ballast`));
      shell(`cd ${folder}; fallocate -l $(($(df -B1 --output=avail . | tail -1) - ${freeBytes})) ballast`);
    },
  };
  return {
    page: sharded && !hasEdge && startDaemon(process.execPath, [path.join(import.meta.dirname, 'page.mjs'), 'rs'], { wrapper: app.enter }),
    watch: (...args) => startWatch(t, ['--uri', toolUri, ...args], {}, app.enter),
    status: () => status(t, ['--uri', toolUri], {}, app.enter),
    send: (...args) => send(uri, 'app', ...args),
    async fail(list) {
      for (const [failure, ...targets] of list.split(', ').map(words => words.split(' '))) await failures[failure](...targets);
    },
    repair: () => [network.endDrops, ...repairs.splice(0)].forEach(repair => repair()),
  };
}

/** Waits until the assertions of `check` hold. */
const eventually = check => untilNoError(async () => await check() ?? true, 'the expected verdicts');

async function checkClient(set, condition) {
  const expected = OUTCOMES[condition], replies = await Promise.all([WRITE, READ].map((command, i) => set.send(expected[i] ? SERVED_MS : BLOCKED_MS, command)));
  assert.deepEqual(replies.map((reply, i) => reply.ok ?? (expected[i] && reply.code)), expected, JSON.stringify(replies));
}

async function checkFailure(set, w, [failures, condition, statement]) {
  const known = w.lines.length;
  await set.fail(failures);
  await eventually(async () => {
    const events = w.lines.slice(known).map(line => JSON.parse(line));
    assert.match(events.map(e => e.text).join('\n'), statement);
    if (condition !== 'writable') assert.equal(events.findLast(e => e.event === 'outage')?.condition, condition);
    if (failures.startsWith('isolate')) assert.equal(events.findLast(e => /outage|election/.test(e.event))?.event, 'election');
    if (set.page) {
      const shown = JSON.parse(set.page.lines.at(-1));
      assert.match(shown.text, statement);
      assert.equal(shown.condition, condition);
    }
    const { sets, members, notes = [], code } = await set.status(), verdict = sets.find(s => s.set === 'rs'), hasPrimary = OUTCOMES[condition][1];
    assert.match([...notes, ...members.map(m => `${m.name} is ${m.state}`)].join('\n'), statement);
    assert.deepEqual([verdict.condition, verdict.canElect, code], [condition, hasPrimary, hasPrimary ? 0 : 1]);
  });
  await checkClient(set, condition);
  if (!/cut|isolate|drop|block|readdress/.test(failures)) assert.deepEqual(w.lines.slice(known).filter(line => JSON.parse(line).reported), []);
}

/** Returns the lost links and full disks whose end `watch` has not reported. */
function openAlarms(w) {
  const links = w.events('network').filter(e => e.reported).flatMap(e => e.peers.map(peer => [[e.name, peer].sort().join(), e.cut]));
  return [...new Map([...links, ...w.events('disk').map(e => [e.name, e.lowDiskSpace])])].filter(([, isOpen]) => isOpen);
}

async function checkHealthy(set, w) {
  await eventually(async () => {
    assert.deepEqual(openAlarms(w), []);
    if (set.page) assert.deepEqual(JSON.parse(set.page.lines.at(-1)), { condition: 'writable', text: '' });
    const { sets, notes, code } = await set.status(), { condition, primary, missing } = sets.find(s => s.set === 'rs');
    assert.deepEqual([condition, primary, missing, notes, code], ['writable', 'a', [], undefined, 0]);
  });
  await checkClient(set, 'writable');
}

for (const [name, shape] of Object.entries(SETS))
  test(`the tools agree with a client of ${name}`, { skip }, async t => {
    const set = await start(t, shape), w = set.watch();
    await w.event('cluster');
    await checkHealthy(set, w);
    for (const row of shape.rows) {
      const known = w.lines.length;
      try {
        await checkFailure(set, w, row);
        set.repair();
        await checkHealthy(set, w);
      } finally {
        console.log([`${name}: ${row[0]}`, ...w.lines.slice(known).map(line => JSON.parse(line).text)].join('\n  '));
      }
    }
  });

test('members that start while two others are silent keep their link', { skip }, async t => {
  const set = await start(t, { members: 'abcde' });
  await checkHealthy(set, set.watch());
  await set.fail('stop d, stop e, restart b c, write');
  try {
    for (let i = 0; i < 10; i++) assert.equal((await set.status()).sets[0].lostLinks, undefined);
  } finally {
    set.repair();
  }
});

test('the preferred member does not get the role while a firewall blocks its own connections', { skip }, async t => {
  const set = await start(t, { members: 'abcde' }), w = set.watch();
  await checkHealthy(set, w);
  await set.fail('block a c, block a d, block a e');
  await w.event('network', { cut: true });
  await until(async () => ![undefined, null, 'a'].includes((await set.status()).sets[0].primary));
  await sleep(6000); // One transfer can begin before the member misses the answers to its pings.
  const primary = await until(async () => (await set.status()).sets[0].primary);
  await set.fail(`hold ${primary}, hold ${primary}`);
  set.repair();
  await checkHealthy(set, w);
});

test('watch reports a second outage if the primary runs out of space after its secondaries', { skip }, async t => {
  const set = await start(t, { members: 'abc' }), w = set.watch();
  await checkHealthy(set, w);
  await set.fail('fill b 4000000, fill c 4000000');
  await w.event('outage', { text: text => text.includes('Too few members') });
  await set.fail('fill a');
  await w.event('outage', { text: text => text.includes('(14031), but reads continue') });
  await checkClient(set, 'disk full');
  set.repair();
  await checkHealthy(set, w);
});

test('with rollbacks, watch invents no index build, freeze or step-down', { skip }, async t => {
  const parameters = ['realisticFailures=true', 'rollbacks=true', 'failoverTimeMillis=600000'].flatMap(p => ['--setParameter', p]);
  const set = await start(t, { members: 'abc' }, parameters), w = set.watch('--write');
  await w.writing();
  await set.fail('cut a b');
  await w.event('network', { cut: true });
  await set.fail('cut a c');
  await w.event('outage', { text: text => text.includes('too few members') });
  await set.fail('cut a app');
  await w.event('writes', { text: text => text.includes('a does not respond') });
  await w.event('waiting', { kind: 'frozen' }); // A shorter wait gets no line, and neither does its end.
  set.repair();
  await until(() => w.events('waiting').findLast(e => e.kind === 'frozen')?.names.length === 0);
  await checkHealthy(set, w);
  assert.deepEqual(w.events('election'), []);
  assert.doesNotMatch(w.lines.map(line => JSON.parse(line).text).join('\n'), /index build|frozen|step down/);
});
