// A driver resumes its change streams after every clean stop.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, untilNoError } from '../../support/wait.mjs';
import { Deployment } from './deployment.mjs';

const STOPS = {
  SIGTERM: (d, daemon) => daemon.stop(),
  shutdown: (d, daemon) => Promise.all([daemon.daemon.expectShutdown(), d.send({ shutdown: 1, force: true, timeoutSecs: 0, $db: 'admin' }, daemon).catch(() => {})]),
};

/** Restarts a daemon in each way, while one stream of `reader` waits and another is idle. `options` are those of its client. */
async function restartUnderStreams(d, daemon, reader = d.entry, options = {}) {
  const c = await d.newCollection({ sharded: true }), client = await reader.client({ heartbeatFrequencyMS: 500, ...options });
  for (const [_id, stop] of Object.entries(STOPS)) {
    const watch = maxAwaitTimeMS => client.db('app').collection(c.collectionName).watch([{ $match: { 'documentKey._id': _id } }], { maxAwaitTimeMS });
    const waiting = watch(200000), idle = watch(10);
    await idle.tryNext();
    const event = waiting.next().catch(error => error);
    await until(() => client.db('admin').aggregate([{ $currentOp: { localOps: true } }, { $match: { 'command.collection': c.collectionName } }]).next());
    await stop(d, daemon);
    await daemon.start();
    await untilNoError(() => c.replaceOne({ _id }, {}, { upsert: true }));
    for (const result of [await event, await idle.next()]) assert.deepEqual(result.documentKey ?? result, { _id }, `${_id} of ${daemon.name}: ${result}`);
    await Promise.all([waiting.close(), idle.close()]);
  }
  await client.close();
}

async function start(t, topology, options) {
  const d = await Deployment.start(topology, options);
  t.after(() => d.cluster.stop());
  return d;
}

test('the primary of a plain set', async t => {
  const d = await start(t, 'set');
  // The member listens a moment before it is the primary. A direct connection could spend its only attempt to resume in that moment.
  await restartUnderStreams(d, d.primary, d.primary, { directConnection: false });
});

test('a secondary of a plain set', async t => {
  const d = await start(t, 'set', { members: 3 });
  await restartUnderStreams(d, d.secondaries[0], d.secondaries[0]);
});

for (const realistic of [false, true]) {
  test(`a shard, a config server and a router ${realistic ? 'with' : 'without'} realisticFailures`, async t => {
    const d = await start(t, 'router', { realistic, argv: ['--setParameter', 'periodicNoopIntervalSecs=1'] });
    for (const daemon of [d.primary, d.config, d.entry]) await restartUnderStreams(d, daemon);
  });
}
