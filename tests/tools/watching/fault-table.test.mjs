// Takes each kind of daemon through kill, pause and cut, and compares the statements of `watch` with the experience of a driver.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { agreeingStatus, status, watch, writerCollection } from '../../support/watching.mjs';
import { commandsOn, startWithoutLauncher } from '../../support/fault-commands.mjs';

const size = { shards: 2, members: 3, routers: 2, waitsForElections: true }, SHARDS = ['sh1', 'sh2'], SETS = ['config', ...SHARDS];

// The router's probe can notice a failure before the launcher reports its cause.
const PROBED = { killed: 'unreachable', paused: 'unresponsive' };

// A fault is [the state that watch must report, its injection, its repair].
const cut = uri => ['cut off', d => commandsOn(uri).run(`cut ${d.name}`), d => commandsOn(uri).run(`join ${d.name}`)];
const clusters = {
  async 'with a launcher'(t) {
    const cluster = await launchCluster(size);
    t.after(() => cluster.stop());
    return { uri: cluster.uri, data: cluster.data, faults: {
      kill: ['killed', d => cluster.kill(d.name), d => cluster.revive(d.name)],
      pause: ['paused', d => cluster.pause(d.name), d => cluster.continue(d.name)],
      cut: cut(cluster.uri),
    } };
  },
  async 'without a launcher'(t) {
    const { cluster, uri } = await startWithoutLauncher(t, { ...size, configMembers: 3 }), server = d => cluster.daemons.find(s => s.hostPort === d.host);
    return { uri, faults: {
      kill: ['unreachable', d => server(d).stop('SIGKILL'), d => server(d).start()],
      pause: ['unresponsive', d => server(d).signal('SIGSTOP'), d => server(d).signal('SIGCONT')],
      cut: cut(uri),
    } };
  },
};

// The victims are positions in the set, whose primary comes first. `watch` starts on the first router.
const targets = {
  'the primary of a shard': ['sh1', [0]],
  'a secondary of a shard': ['sh2', [1]],
  'the config primary': ['config', [0]],
  'a config secondary': ['config', [1]],
  'the observed router': ['mongos', [0]],
  'the other router': ['mongos', [1]],
  'the primary and a secondary of a shard': ['sh1', [1, 0]],
  'both secondaries of a shard': ['sh2', [1, 2]],
  'two config servers': ['config', [1, 0]],
};

const isPrimary = d => d.state === 'primary';
const healthyDaemons = (t, uri) => until(async () => {
  const { healthy, members } = await status(t, ['--uri', uri]);
  return healthy && members.every(d => /^(primary|secondary|router)$/.test(d.state) && !d.lagSeconds) && members.filter(isPrimary).length === SETS.length && members;
});

/** Writes to one replica set. The database named after a shard is on that shard. */
const write = (client, set) => client.db(set).collection('probe').insertOne({}, { writeConcern: { w: 'majority' }, maxTimeMS: 1500 });

async function checkRow(t, uri, data, [set, positions], [state, inject, repair]) {
  const daemons = await healthyDaemons(t, uri), inSet = name => daemons.filter(d => d.set === name).sort((a, b) => isPrimary(b) - isPrimary(a));
  const victims = positions.map(i => inSet(set)[i]), routers = inSet('mongos'), survivor = routers.find(d => !victims.includes(d));
  const connect = (d, options) => {
    const client = new MongoClient(`mongodb://${d.host}/`, { directConnection: true, ...options });
    t.after(() => client.close());
    return client;
  };
  const client = connect(survivor), w = await watch(t, '--write', '--uri', `mongodb://${routers[0].host}/`), { dbName } = await writerCollection(client);
  for (const name of SETS) await untilNoError(() => write(client, name));

  for (const d of victims) await inject(d);
  const down = victims.length > 1 ? [set] : [];
  for (const d of victims) {
    await w.event(set === 'mongos' ? 'router' : 'member', { name: d.name, state: stated => [state, PROBED[state]].includes(stated) });
    await assert.rejects(connect(d, { serverSelectionTimeoutMS: 200, connectTimeoutMS: 200 }).connect());
  }
  if (victims.includes(routers[0])) await w.event('watch', { router: survivor.name });
  if (down.length) {
    assert.match((await w.event('outage', { set, text: text => text.includes('no primary') })).text, /2 of 3 members/);
    if (set !== 'config') await w.event('writes', { waitingFor: down, perSecond: n => n > 0, text: text => text.includes(`a write to ${set} `) });
    await assert.rejects(write(client, set));
  } else if (isPrimary(victims[0])) {
    await w.event('election', { set });
  }
  for (const name of SETS.filter(one => !down.includes(one))) {
    await untilNoError(() => write(client, name));
    const stated = () => daemons.find(d => d.name === w.events('election').findLast(e => e.set === name)?.name) ?? inSet(name)[0];
    await until(async () => (await connect(stated()).db('admin').command({ hello: 1 })).isWritablePrimary);
    if (name === 'config') continue;
    const stored = connect(stated()).db(dbName).collection('writes'), before = await stored.countDocuments();
    await until(async () => await stored.countDocuments() > before + 5, `writes of watch on ${name}`);
  }
  const seen = await status(t, ['--uri', `mongodb://${survivor.host}/`]);
  assert.deepEqual([seen.code, seen.members.length, ...victims.map(d => seen.byName[d.name].state)], [down.length, daemons.length, ...victims.map(() => state)]);
  if (data) await agreeingStatus(t, data, `mongodb://${survivor.host}/`);

  for (const d of victims) await repair(d);
  for (const d of victims) await w.line(line => line.includes(`${d.name} is back`));
  for (const name of SETS) await untilNoError(() => write(client, name));
  await until(() => !w.events('writes').at(-1).waitingFor);
  const { code, lines } = await w.stop(), guilty = [set, ...victims.map(d => d.name)];
  const failed = [...w.events('member'), ...w.events('router')].filter(e => /^(un|killed|paused|cut)/.test(e.state));
  const blamed = [...failed.map(e => e.name), ...w.events('writes').flatMap(e => e.waitingFor ?? [])];
  assert.deepEqual([code, blamed.filter(name => !guilty.includes(name)), [...new Set(w.events('outage').map(e => e.set))], w.events('observer')],
    [0, [], down, []], lines.join('\n'));
}

for (const [kind, start] of Object.entries(clusters)) {
  for (const fault of ['kill', 'pause', 'cut']) {
    test(`${fault} ${kind}`, async t => {
      const { uri, data, faults } = await start(t), client = new MongoClient(uri);
      for (const shard of SHARDS) await client.db('admin').command({ enableSharding: shard, primaryShard: shard });
      await client.close();
      for (const [name, target] of Object.entries(targets)) {
        let passed = false;
        await t.test(`${fault} ${kind}: ${name}`, row => checkRow(row, uri, data, target, faults[fault]).then(() => { passed = true; }));
        if (!passed) return; // the cluster may still be broken
      }
    });
  }
}
