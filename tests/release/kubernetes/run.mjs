// Installs the Helm chart in a Kubernetes cluster, and disturbs it under a writer. It cordons one node for a moment.
//
//   KUBE_CONTEXT=NAME node [--test-name-pattern=PATTERN] tests/release/kubernetes/run.mjs
//
// The cluster needs three schedulable nodes with the image shardlet:slim, and a default storage class.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { expectExit, program, start } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { context, createNamespace, helm, kubectl, namespace, Release, shell, startKubectl } from './namespace.mjs';

if (!context) {
  console.log('Skipped, because KUBE_CONTEXT does not name a Kubernetes cluster.');
  process.exit();
}

before(createNamespace);
after(() => kubectl('delete', 'namespace', namespace));

/** Writes and reads until the test ends. Only the driver retries. Each write increments, so a repeated write shows. */
function startWriter(t, collection) {
  const acknowledged = [], errors = [];
  let running = true, longestMs = 0;
  t.after(() => { running = false; });
  (async () => {
    for (let _id = 0, last = performance.now(); running; _id++) {
      try {
        await collection.updateOne({ _id }, { $inc: { n: 1 } }, { upsert: true });
        acknowledged.push(_id);
        longestMs = Math.max(longestMs, performance.now() - last);
        last = performance.now();
        await collection.findOne({ _id });
      } catch (error) {
        errors.push(error.message);
      }
      await sleep(20);
    }
  })();
  /** Waits for more writes and verifies all of them. Returns the errors since the last call. */
  return async function verify(step) {
    const count = acknowledged.length + 20;
    await until(() => acknowledged.length >= count, 'the writes continue');
    const documents = await collection.find().toArray(), stored = new Map(documents.map(d => [d._id, d.n]));
    assert.equal(stored.size, documents.length);
    assert.deepEqual(acknowledged.slice(0, count).filter(id => stored.get(id) !== 1), []);
    step.diagnostic(`${count} writes verified, ${errors.length} errors, longest pause ${(longestMs / 1000).toFixed(1)} s`);
    longestMs = 0;
    return errors.splice(0);
  };
}

const lineWith = (text, part) => text.split('\n').find(line => line.includes(part)) ?? assert.fail(text);
const statusOf = async (release, pod = 'mongos-0') => JSON.parse(await release.shardlet(pod, 'status', '--json')).members;

/** Runs the first kubectl command that a process command advises. */
async function followAdvice(release, pod, ...words) {
  const advice = await release.shardlet(pod, ...words).then(assert.fail, error => error.stderr);
  await shell(lineWith(advice, 'kubectl -n'));
}

test('the start of the default cluster', async t => {
  const release = new Release('a'), began = performance.now();
  await release.install('faults=false');
  const client = await release.connect(t);
  await client.db('app').collection('c').insertOne({});
  t.diagnostic(`usable after ${((performance.now() - began) / 1000).toFixed(1)} s`);
  await sleep(20000); // The kubelet samples the memory only every 10 to 20 seconds.
  t.diagnostic(`working set of the 11 containers: ${await release.memoryMiB()} MiB`);
  assert.match(await helm('test', release.name, '--logs'), /"lost" ?: ?0/);
  assert.deepEqual((await statusOf(release, 'sh1-0')).map(d => d.name).sort(), (await release.pods()).map(pod => pod.metadata.name).sort());
  await assert.rejects(release.shardlet('mongos-0', 'cut', 'sh1-0'), /Faults are turned off/);
  await client.close();
  await release.uninstall();
});

async function useForwardedPort(t, release) {
  const forward = startKubectl('port-forward', `service/${release.prefix}`, ':27017');
  t.after(() => forward.kill());
  const [host] = String(await once(forward.stdout, 'data')).match(/127\.0\.0\.1:\d+/), uri = ['--uri', `mongodb://${host}/`];
  assert.match(await (await fetch(`http://${host}/`)).text(), /<html/);
  assert.match(await expectExit(0, ['status', ...uri]), new RegExp(`${release.prefix}-sh2-\\d\\S* \\(sh2\\) +primary`));
  const watch = start(program, ['watch', ...uri]);
  t.after(() => watch.child.kill());
  await until(() => watch.output.stdout);
  await expectExit(0, ['cut', 'sh2-1', ...uri]);
  await until(() => /-sh2-1 .*cut/.test(watch.output.stdout));
  await assert.rejects(release.shardlet('sh2-1', 'ready'), /is not ready/);
  await expectExit(0, ['join', ...uri]);
}

// A pod with a local volume cannot move, so a node with two members of a set could not be drained.
async function drainNode(release, whileDrained) {
  const pods = (await release.pods()).filter(pod => !pod.metadata.name.includes('mongos'));
  const setsOn = node => pods.filter(pod => pod.spec.nodeName === node).map(pod => pod.metadata.generateName);
  const node = pods.map(pod => pod.spec.nodeName).find(name => setsOn(name).length === 3 && new Set(setsOn(name)).size === 3);
  assert.ok(node, 'a node has one member of each set');
  try {
    await kubectl('drain', node, '--pod-selector', release.selector, '--delete-emptydir-data');
    await whileDrained();
  } finally {
    await kubectl('uncordon', node);
  }
}

/** Starts the watcher of the notes in the background. Returns a function that awaits more writes, and then checks the verdict. */
async function startWatcher(release, notes) {
  const pod = `${release.prefix}-watch`;
  const reports = async () => (await kubectl('logs', pod)).match(/[1-9][\d,]*\/s/g)?.length ?? 0;
  await shell(lineWith(notes, ' run ').replace(' -it --rm', ''));
  await untilNoError(reports);
  return async () => {
    const before = await reports();
    await until(async () => await reports() > before + 1);
    await kubectl('exec', pod, '--', 'bash', '-c', 'kill -INT 1');
    await until(async () => await kubectl('get', 'pod', pod, '-o', 'jsonpath={.status.phase}') !== 'Running');
    assert.match(await kubectl('logs', pod), /writes were acknowledged, and none is lost/);
  };
}

test('a sharded cluster loses no write', async t => {
  const release = new Release('b'), notes = await release.install('faults=false');
  const client = await release.connect(t), admin = client.db('admin'), collection = client.db('app').collection('c');
  await admin.command({ shardCollection: 'app.c', key: { _id: 'hashed' } });
  const verify = startWriter(t, collection);
  let unfinished = false; // Each step needs the state that the previous one leaves.
  const step = (name, action, { mayFail } = {}) => t.test(name, { skip: unfinished }, async s => {
    unfinished = true;
    await action(s);
    await release.settle();
    const errors = await verify(s);
    unfinished = false;
    if (!mayFail) assert.deepEqual(errors, []);
  });

  await step('cursors and transactions use several connections', async () => {
    const other = (await release.connect(t, { maxPoolSize: 4 })).db('app').collection('other');
    await other.insertMany(Array.from({ length: 20 }, (_, _id) => ({ _id })));
    await Promise.all(Array.from({ length: 12 }, (_, _id) => other.client.withSession(async session => {
      session.startTransaction();
      assert.equal((await other.find({}, { session, batchSize: 1 }).toArray()).length, 20);
      await other.updateOne({ _id }, { $set: { done: true } }, { session });
      await session.commitTransaction();
    })));
    await other.client.close();
  });
  // The command fails during an election, which a busy machine can cause at any time.
  await step("a primary's pod is deleted", () => untilNoError(() => shell(lineWith(notes, 'delete pod'))));
  await step('a primary is killed', async () => {
    await followAdvice(release, 'mongos-0', 'kill', 'sh2-primary');
    await until(async () => (await release.pods()).some(pod => pod.status.containerStatuses[0].restartCount));
  });
  await step('a node is drained', s => drainNode(release, async () => assert.deepEqual(await verify(s), [])));
  await step('a pod is deleted with its volume', () => kubectl('delete', `pvc/data-${release.prefix}-sh1-0`, `pod/${release.prefix}-sh1-0`));
  await step('a rolling update replaces every pod', async () => {
    const former = (await release.pods()).map(pod => pod.metadata.uid);
    await release.upgrade('faults=true');
    assert.ok((await release.pods()).every(pod => !former.includes(pod.metadata.uid)));
  });
  await step('the tools work through a forwarded port', s => useForwardedPort(s, release));
  await step('all pods are deleted', () => kubectl('delete', 'pods', '-l', release.selector), { mayFail: true });
  await step('a shard and a router are added', async () => {
    await release.upgrade('shards=3,routers=3');
    // The drain moves this chunk back, which the donor's orphans would prevent.
    await admin.command({ moveChunk: 'app.c', find: { _id: 0 }, to: 'sh3', _waitForDelete: true });
  });
  await step('harmful changes are rejected', async () => {
    await assert.rejects(release.upgrade('shards=2'), /delete the shard sh3.*removeShard/);
    for (const value of ['shards=0', 'members=1', 'persistence.enabled=false']) await assert.rejects(release.upgrade(value), /would lose data.*mongodump/);
    await assert.rejects(release.upgrade('persistence.size=2Gi'), /edit their claims/);
    await assert.rejects(release.upgrade('auth.existingSecret=root'), /helm uninstall/);
    const { version } = JSON.parse(await helm('status', release.name, '-o', 'json'));
    for (const change of [() => release.upgrade('shards=2,drained={sh3}'), () => helm('rollback', release.name, '1')]) {
      await assert.rejects(change(), /check-drained/);
      assert.match(await kubectl('logs', `${release.prefix}-check-drained`), /sh3, which still belongs/);
    }
    await helm('rollback', release.name, String(version));
  });
  await step('a drained shard and a router are removed', async () => {
    await until(async () => (await admin.command({ removeShard: 'sh3' })).state === 'completed');
    await release.upgrade('shards=2,drained={sh3},routers=2');
    await release.settle();
    assert.equal((await statusOf(release)).length, 11);
  });
  await step('a new installation uses the volumes', async () => {
    await release.uninstall();
    await assert.rejects(release.install('members=1'), /volumes for \(members=3/);
    await shell((await release.install('shards=2').then(assert.fail, error => error.stderr)).match(/kubectl .*component=sh3/)[0]);
    await release.install('shards=2');
  }, { mayFail: true });
  t.after(() => release.uninstall());
});

test('a plain set without volumes survives a rolling restart', async () => {
  const release = new Release('c'), notes = await release.install('shards=0,persistence.enabled=false');
  await helm('test', release.name);
  const verifyWatcher = await startWatcher(release, notes);
  await shell(lineWith(notes, 'delete pod'));
  await release.settle();
  await followAdvice(release, 'rs0-0', 'restart');
  await release.settle();
  await verifyWatcher();
  await assert.rejects(release.upgrade('shards=1'), /would lose data/);
  await release.uninstall();
});

test('a cluster with a password runs beside another release', async t => {
  const release = new Release('d'), other = new Release('e'), auth = { username: 'the root', password: 'p@ss:/ "w\'$(x)%41\\é' };
  await kubectl('create', 'secret', 'generic', 'root', ...Object.entries({ ...auth, key: 'keyOfTheTest' }).map(([key, value]) => `--from-literal=${key}=${value}\n`));
  const [notes] = await Promise.all([release.install('shards=1,routers=1,auth.existingSecret=root'), other.install('shards=1,routers=1,members=1,persistence.enabled=false')]);
  const collection = (await release.connect(t, { auth })).db('app').collection('c');
  await collection.insertOne({});
  await assert.rejects((await release.connect(t)).db('app').collection('c').findOne(), { code: 13 });
  assert.equal(await (await other.connect(t)).db('app').collection('c').countDocuments(), 0);
  await assert.rejects(other.upgrade('faults=true'), /would replace the members' pods/);
  const verifyWatcher = await startWatcher(release, notes);
  await release.upgrade('shards=2');
  await verifyWatcher();
  await kubectl('delete', 'pods', '-l', release.selector);
  await release.settle();
  await untilNoError(() => collection.findOne());
  const pod = `${release.prefix}-cfg-0`;
  for (const text of [notes, await helm('test', release.name, '--logs'), await kubectl('logs', pod), await kubectl('exec', pod, '--', 'ps')])
    assert.doesNotMatch(text, /p@ss|keyOfTheTest/);
});
