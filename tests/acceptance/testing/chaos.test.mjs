// Chaos: a correct application sees no error, and applications that handle errors wrongly are caught.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { until } from '../operating/cluster.mjs';
import { carelessApplication, correctApplication, selfRetryingApplication } from './chaos-application.mjs';
import { startCluster } from './fault-cluster.mjs';

const allKinds = ['migrations', 'failovers', 'lost-replies', 'stale-routers', 'pauses'];
const { cluster, connect, stop } = await startCluster({ members: 3, shardAll: true, record: true });
after(stop);
const admin = connect(cluster.uri).db('admin');

/** Runs an application under chaos, and returns its result with the report's chaos document and not-retried findings. */
async function underChaos(chaos, seed, application) {
  await admin.command({ shardletReport: 1, clear: true });
  await admin.command({ shardletConfigure: 1, chaos, seed });
  const result = await application(connect(cluster.uri)).finally(() => admin.command({ shardletConfigure: 1, chaos: [] }));
  const report = await cluster.report();
  return { result, ...report.chaos, findings: report.findings.filter(finding => finding.kind === 'not-retried') };
}

const terms = async () => {
  const primaries = (await cluster.status()).filter(m => m.state === 'primary');
  const statuses = await Promise.all(primaries.map(m => connect(`mongodb://${m.host}/`, { directConnection: true }).db('admin').command({ replSetGetStatus: 1 })));
  return statuses.reduce((sum, status) => sum + status.term, 0);
};
const distinct = values => [...new Set(values)].sort();

for (const [seed, workers, rounds] of [[1, 1, 5], [2, 3, 2]]) {
  test(`a correct application with ${workers} workers meets every kind of fault and sees no error (seed ${seed})`, async () => {
    const before = await terms();
    const { events, errors, findings } = await underChaos(allKinds, seed, client => correctApplication(client, `correct${seed}`, workers, rounds));
    assert.deepEqual([errors, findings], [0, []]);
    assert.deepEqual(distinct(events.map(e => e.action)), ['failover', 'lost-reply', 'migration', 'pause', 'stale-router']);
    for (const moment of ['before-reply', 'between-batches', 'in-transaction']) assert.ok(events.some(e => e.moment === moment), moment);
    assert.ok(await terms() > before);
    assert.ok(await admin.client.db('config').collection('changelog').findOne({ what: 'moveChunk.commit', ns: new RegExp(`^correct${seed}`) }));
  });
}

for (const kind of ['lost-replies', 'failovers']) {
  test(`an application that retries updateMany by itself is caught with ${kind}`, async () => {
    const { result, errors, findings } = await underChaos([kind], 3, client => selfRetryingApplication(client, kind, 3));
    assert.ok(errors > 0);
    assert.equal(result, 3 + errors);
    assert.deepEqual(findings.map(f => [f.ns, f.command, f.count]), [[`${kind}.counters`, 'update', errors]]);
  });
}

test('an application that does not retry its transactions is caught', async () => {
  const { result, errors, findings } = await underChaos(['failovers'], 4, client => carelessApplication(client, 'careless', 2));
  assert.ok(result > 0 && errors > 0);
  assert.match(findings[0].explanation, /transaction was aborted during the failover of sh\d/);
});

test('the seed fixes the sequence of faults', async () => {
  const sequence = async (seed, name) => (await underChaos(['lost-replies'], seed, async client => {
    for (let i = 0; i < 30; i++) await client.db(name).collection('c').insertOne({ _id: i });
  })).events.map(e => e.operation);
  const first = await sequence(5, 'first');
  assert.deepEqual(await sequence(5, 'second'), first);
  assert.notDeepEqual(await sequence(6, 'third'), first);
});

test('chaos leaves a replica set alone if it has no spare member', async () => {
  await Promise.all(['sh1', 'sh2', 'cfg'].map(set => cluster.kill(`${set}-secondary`)));
  for (const { host } of (await cluster.status()).filter(m => m.state === 'primary')) {
    const primary = connect(`mongodb://${host}/`, { directConnection: true }).db('admin');
    await until(async () => (await primary.command({ replSetGetStatus: 1 })).members.some(m => !m.health));
  }
  const { events, notes } = await underChaos(['failovers', 'pauses'], 7, client => correctApplication(client, 'degraded', 1, 1));
  assert.deepEqual(events, []);
  assert.match(notes.join('\n'), /No fault of the kind 'failovers'.*no majority without its primary/);
});
