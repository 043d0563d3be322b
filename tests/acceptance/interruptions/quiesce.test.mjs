// With realisticFailures, SIGTERM and the command shutdown begin MongoDB's quiesce mode. The expected replies are those of
// MongoDB 8.0.23 and 7.0.34, except that a second signal ends the period here.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newStableCluster, primaryOf, run, startSet } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';
import { status } from '../../support/watching.mjs';
import { send } from '../../support/wire.mjs';
import { Deployment } from './deployment.mjs';

const HOUR_MS = 3600000, MEMBER_PERIOD = 'shutdownTimeoutMillisForSignaledShutdown';
const OPTIONS = ['realisticFailures=1', `${MEMBER_PERIOD}=${HOUR_MS}`].flatMap(p => ['--setParameter', p]);

// These requests have no handshake, so they also reach a daemon in quiesce mode.
const admin = (daemon, command) => send(daemon.port, { ...command, $db: 'admin' });
const quiescing = daemon => until(async () => (await admin(daemon, { hello: 1 })).code === 91, `${daemon.name} is in quiesce mode`);

function terminate(daemon) {
  daemon.daemon.expectShutdown();
  daemon.signal('SIGTERM');
}

async function start(t, options) {
  const cluster = newStableCluster(t), stop = cluster.stop.bind(cluster);
  cluster.stop = () => Promise.all(cluster.daemons.map(daemon => daemon.stop('SIGKILL'))).then(stop);
  const members = await startSet(cluster, options, OPTIONS), primary = await primaryOf(members);
  await until(async () => (await run(primary, { replSetGetStatus: 1 })).members.every(m => [1, 2, 7].includes(m.state)), 'all members serve');
  return [primary, ...members.filter(m => m !== primary)];
}

test('a terminated primary hands over, rejects hello, and keeps replicating and serving its cursors', async t => {
  const [primary, ...others] = await start(t, [{}, {}, {}]);
  const insert = member => send(member.port, { insert: 'c', documents: [{}, {}], writeConcern: { w: 3 }, $db: 'app' });
  await insert(primary);
  const open = await send(primary.port, { find: 'c', batchSize: 1, $db: 'app' });
  terminate(primary);
  await quiescing(primary);
  const hello = await admin(primary, { isMaster: 1 });
  assert.ok(hello.topologyVersion && hello.remainingQuiesceTimeMillis > 0 && hello.remainingQuiesceTimeMillis <= HOUR_MS);
  assert.equal((await insert(await primaryOf(others))).writeConcernError, undefined);
  assert.equal((await send(primary.port, { getMore: open.cursor.id, collection: 'c', $db: 'app' })).ok, 1);
  const { members } = await status(t, ['--uri', `mongodb://${[primary, ...others].map(m => m.hostPort)}/`]);
  assert.deepEqual(members.filter(m => m.quiescing).map(m => [m.host, m.state]), [[primary.hostPort, 'stopping']]);
  assert.equal((await primary.stop()).code, 0);
});

test('a terminated member does not vote', async t => {
  const [primary, secondary, lost] = await start(t, [{}, {}, {}]);
  await lost.stop('SIGKILL');
  terminate(primary);
  await quiescing(primary);
  await assert.rejects(run(secondary, { replSetStepUp: 1, maxTimeMS: 500 }));
  assert.equal((await admin(secondary, { hello: 1 })).isWritablePrimary, false);
});

test('the command shutdown needs a successor, votes for it, and closes its connection after timeoutSecs', async t => {
  const [primary, secondary] = await start(t, [{}, {}]);
  await run(secondary, { replSetFreeze: 3600 });
  await run(primary, { insert: 'c', documents: [{}], writeConcern: { w: 2 } }, 'app'); // The report of the freeze precedes this acknowledgement.
  assert.equal((await admin(primary, { shutdown: 1, timeoutSecs: 1 })).code, 262);
  assert.equal((await admin(primary, { shutdown: 1, timeoutSecs: '1' })).code, 14);
  await run(secondary, { replSetFreeze: 0 });
  const exited = primary.daemon.expectShutdown();
  await assert.rejects(run(primary, { shutdown: 1, timeoutSecs: 2 }), { name: 'MongoNetworkError' });
  assert.equal((await exited).code, 0);
  assert.equal((await admin(secondary, { replSetGetStatus: 1 })).electionCandidateMetrics.lastElectionReason, 'stepUpRequestSkipDryRun');
});

test('a terminated primary without a successor rejects writes, but an arbiter and SIGINT do not wait', async t => {
  const [primary, passive, arbiter] = await start(t, [{}, { priority: 0 }, { arbiterOnly: true }]);
  assert.equal((await arbiter.stop()).code, 0);
  terminate(primary);
  await until(async () => (await send(primary.port, { insert: 'c', documents: [{}], $db: 'app' })).code === 10107, 'writes fail');
  assert.equal((await admin(primary, { hello: 1 })).ok, 1);
  passive.daemon.expectShutdown();
  assert.equal((await passive.stop('SIGINT')).code, 0);
});

test('a terminated router rejects only hello, and the only member of a set exits at once', async t => {
  const d = await Deployment.start('router', { realistic: true }), router = d.entry;
  t.after(() => d.cluster.stop());
  await d.admin({ setParameter: 1, mongosShutdownTimeoutMillisForSignaledShutdown: HOUR_MS });
  await d.client.close(); // The driver would otherwise search for the stopped router to end its sessions.
  const { topologyVersion } = await admin(router, { hello: 1 });
  const awaited = admin(router, { hello: 1, topologyVersion, maxAwaitTimeMS: HOUR_MS });
  terminate(router);
  const reply = await awaited;
  assert.deepEqual([reply.code, reply.errorLabels, reply.topologyVersion.counter > topologyVersion.counter], [91, undefined, true]);
  assert.equal((await d.send({ find: 'c' })).ok, 1);
  assert.equal((await router.stop()).code, 0);
  await admin(d.otherShard, { setParameter: 1, [MEMBER_PERIOD]: HOUR_MS });
  assert.equal((await d.otherShard.stop()).code, 0);
});
