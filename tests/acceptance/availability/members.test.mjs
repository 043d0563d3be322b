// A member of a replica set under a long entry and with a slow disk.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { longOnly } from '../../support/environment.mjs';
import { initiate } from '../../support/manual-cluster.mjs';
import { until } from '../../support/wait.mjs';
import { range } from '../../support/suite-cluster.mjs';
import { hello, newStableCluster, restart } from '../../support/replica-set.mjs';

/** Starts n members that are not initiated. Only the first one can become primary. */
async function newSet(t, n) {
  const cluster = newStableCluster(t), set = await cluster.members('shardd', 'set', range(n).map(i => i ? { priority: 0 } : {}));
  set.dir = cluster.dir;
  set.initiate = async () => (await (await initiate(set.members, set.conf)).client({ minPoolSize: 5 })).db('test');
  return set;
}

async function countOn(member) {
  member.reader ??= (await member.client({ readPreference: 'secondaryPreferred' })).db('test').collection('c');
  return member.reader.estimatedDocumentCount();
}

/** Runs `work` beside a series of counts. Returns the counts, and the most probes that were answered during one count. */
async function probesDuring(db, work) {
  const counts = new Set();
  let done = false, probes = 0, most = 0;
  await Promise.all([
    work().finally(() => { done = true; }),
    (async () => { for (; !done; probes++) await db.command(probes % 2 ? { ping: 1 } : { hello: 1 }); })(),
    (async () => {
      while (!done) {
        const before = probes;
        counts.add(await db.collection('c').estimatedDocumentCount());
        most = Math.max(most, probes - before);
      }
    })(),
  ]);
  return { counts, most };
}

test('ping and hello are answered during a long entry, and nothing sees a part of it', async t => {
  const db = await (await newSet(t, 1)).initiate(), c = db.collection('c'), session = db.client.startSession(), N = 3000;
  await c.createIndexes([{ key: { a: 1, x: 1 } }, { key: { a: 1, y: 1 } }]);
  session.startTransaction();
  await c.insertMany(range(N).map(_id => ({ _id, a: range(40), pad: 'x'.repeat(2000) })), { session });
  const steps = {
    'a read of its own documents': () => c.findOne({ a: 5 }, { session, hint: 'a_1_x_1' }),
    'a commit': () => session.commitTransaction(),
    'an insert with many keys': () => c.insertOne({ _id: N, a: range(100000) }),
    'its deletion': () => c.deleteOne({ _id: N }),
  };
  for (const [name, work] of Object.entries(steps)) {
    const { counts, most } = await probesDuring(db, work);
    assert.ok(most >= 10, `${name}: ${most} probes were answered while a count waited`);
    assert.deepEqual([...counts].filter(n => ![0, N, N + 1].includes(n)), []);
  }
  assert.equal((await db.command({ validate: 'c' })).valid, true);
});

test('maxTimeMS interrupts the check of unique keys', async t => {
  const set = await newSet(t, 1), db = await set.initiate(), c = db.collection('c');
  await c.createIndexes([...range(4).map(i => ({ key: { a: 1, [`b${i}`]: 1 }, unique: true })), { key: { last: 1 }, unique: true }]);
  await c.insertOne({ last: 1 });
  const ticks = () => fs.readFileSync(`/proc/${set.members[0].process.pid}/stat`, 'utf8').split(' ').slice(13, 15).reduce((n, x) => n + +x, 0);
  const ticksUntil = async (code, maxTimeMS) => {
    const before = ticks();
    await assert.rejects(c.insertOne({ a: range(100000), last: 1 }, { maxTimeMS }), { code });
    return ticks() - before;
  };
  const whole = await ticksUntil(11000, 0), interrupted = await ticksUntil(50, whole); // a tick is 10 ms
  assert.ok(interrupted < whole / 2, `${interrupted} of ${whole} ticks`);
});

test('a primary rejects the initial sync of a release that cannot read its files', async t => {
  const admin = (await (await newSet(t, 1)).initiate()).client.db('admin');
  await assert.rejects(admin.command({ _initialSyncBegin: 1, set: 'set', id: 2 }), /has format 5.*upgrade that member/);
});

/** Restarts a member so that it runs the C statement `before` at each sync. The variable `name` has the file's path. */
async function interceptSyncs(set, member, before) {
  const input = `#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
static int intercept(int call, int fd) {
  char link[40], name[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, name, sizeof name - 1) > 0) ${before}
  return syscall(call, fd);
}
int fsync(int fd) { return intercept(SYS_fsync, fd); }
int fdatasync(int fd) { return intercept(SYS_fdatasync, fd); }`;
  execFileSync('cc', ['-shared', '-fPIC', '-x', 'c', '-o', `${set.dir}/syncs.so`, '-'], { input });
  member.wrapper = ['env', `LD_PRELOAD=${set.dir}/syncs.so`, `ASAN_OPTIONS=${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`];
  await restart(member);
}

test('a secondary applies only the entries that are on its own disk', async t => {
  const set = await newSet(t, 3), [, fast, slow] = set.members, flag = `${set.dir}/blocked`;
  slow.argv.push('--setParameter', 'internalLogBacklogBytes=0'); // it then reads each entry from the disk
  await interceptSyncs(set, slow, `while (strstr(name, "raft.sqlite") && !access("${flag}", F_OK)) usleep(10000);`);
  const c = (await set.initiate()).collection('c');
  await c.insertOne({}, { writeConcern: { w: 3 } });
  fs.writeFileSync(flag, '');
  for (let i = 0; i < 20; i++) await c.insertOne({});
  await until(async () => (await countOn(fast)) === 21);
  await sleep(300);
  const applied = await countOn(slow);
  fs.rmSync(flag);
  assert.equal(applied, 1);
  await until(async () => (await countOn(slow)) === 21);
});

async function fillCollections(db, n) {
  for (const i of range(n)) await db.collection(`c${i}`).insertOne({}, { writeConcern: { w: 2 } });
}

async function countCollections(member, n) {
  const db = (await member.client({ readPreference: 'secondaryPreferred' })).db('test');
  return (await Promise.all(range(n).map(i => db.collection(`c${i}`).countDocuments()))).filter(count => count === 1).length;
}

test('a member that has synced many files at its stop serves reads without a primary', longOnly(), async t => {
  const set = await newSet(t, 2), [primary, secondary] = set.members;
  await fillCollections(await set.initiate(), 70);
  await secondary.stop();
  await primary.stop();
  await secondary.launch();
  await until(async () => (await hello(secondary)).secondary);
  assert.equal(await countCollections(secondary, 70), 70);
});

// Two limits of two seconds leave time for 40 syncs. The others belong to the steps that were running when the time was up.
test('a member with many files on a slow disk stops after few syncs, and loses nothing', longOnly(), async t => {
  const set = await newSet(t, 2), [, slow] = set.members, tally = `${set.dir}/syncs`;
  await interceptSyncs(set, slow, `for (FILE *f = fopen("${tally}", "r+"); f; f = NULL) fseek(f, 0, SEEK_END), fputc(0, f), fclose(f), usleep(100000);`);
  await fillCollections(await set.initiate(), 200);
  await until(async () => await countCollections(slow, 200) === 200);
  fs.writeFileSync(tally, '');
  assert.equal((await slow.stop()).code, 0);
  const syncs = fs.statSync(tally).size;
  t.diagnostic(`${syncs} syncs`);
  assert.ok(syncs > 0 && syncs < 100, `${syncs} syncs`);
  fs.rmSync(tally);
  await slow.start();
  await until(async () => await countCollections(slow, 200) === 200);
});
