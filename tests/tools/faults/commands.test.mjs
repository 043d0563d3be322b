// The fault commands have the same effects and replies with and without a launcher.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { slowOnly } from '../../support/environment.mjs';
import { has, startForFaults } from '../../support/suite-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { commandsOn, startWithoutLauncher, timesOut } from '../../support/fault-commands.mjs';

const size = { shards: 2, members: 3 };
const clusters = {
  'without a launcher': async t => (await startWithoutLauncher(t, size)).uri,
  async 'with a launcher'(t) {
    const { cluster, stop } = await startForFaults(size);
    t.after(stop);
    return cluster.uri;
  },
};

for (const [kind, start] of Object.entries(clusters)) {
  test(`the fault commands work through a router ${kind}`, slowOnly(kind === 'with a launcher'), async t => {
    const clients = [], connect = (...args) => clients[clients.push(new MongoClient(...args)) - 1];
    t.after(() => Promise.all(clients.map(client => client.close())));
    const uri = await start(t), { run, rejects } = commandsOn(uri);
    const client = connect(uri), admin = client.db('admin'), c = client.db('app').collection('c');
    await admin.command({ enableSharding: 'app', primaryShard: 'sh1' });
    await admin.command({ shardCollection: 'app.c', key: { _id: 1 } });
    await c.insertOne({ _id: 1 }, { writeConcern: { w: 3 } });
    const hosts = (await admin.command({ getShardMap: 1 })).map.sh1.split('/')[1].split(',');
    const { config } = await connect(`mongodb://${hosts}/?replicaSet=sh1`).db('admin').command({ replSetGetConfig: 1 });
    const member = (name, options) => connect(`mongodb://${config.members[name.at(-1) - 1].host}/`, { directConnection: true, ...options });
    const hello = (...args) => member(...args).db('admin').command({ hello: 1 });

    const { names: [former], leads } = await run('step-down sh1');
    assert.deepEqual([(await hello(former)).isWritablePrimary, (await hello(leads)).isWritablePrimary], [false, true]);

    has(await run(`cut ${former}`), { ok: true, names: [former], leads });
    await assert.rejects(hello(former, { serverSelectionTimeoutMS: 300 }));
    await rejects(`cut ${former}`, /already cut off/);
    await c.insertOne({ _id: 2 });
    has(await run('join'), { names: [former], leads });
    await c.insertOne({ _id: 3 }, { writeConcern: { w: 3 } });

    await run('cut mongos --from sh1');
    await timesOut(c);
    assert.match((await run('join mongos --from sh1-primary')).text, /2 other links are still cut/);
    assert.equal(await c.countDocuments(), 3);
    await run('cut mongos');
    await assert.rejects(connect(uri, { serverSelectionTimeoutMS: 300 }).connect());
    await run('join');
    await untilNoError(() => c.findOne());
    has(await run('join'), { names: [] });

    has(await run('delay sh1-primary 10m'), { names: [leads] });
    await timesOut(c);
    await run('delay mongos 10m');
    await run('delay mongos 0');
    await run('delay sh1 0');

    const [late] = (await run('lag sh1-secondary 10m')).names, copy = member(late).db('app').collection('c');
    await c.insertOne({ _id: 4 }, { writeConcern: { w: 2 } });
    assert.equal(await copy.findOne({ _id: 4 }), null);
    await run('lag sh1 0');
    await until(() => copy.findOne({ _id: 4 }));

    has(await run('hold migration critical-section'), { state: 'waiting' });
    const migration = admin.command({ moveChunk: 'app.c', find: { _id: 1 }, to: 'sh2' });
    has(await run('hold --wait'), { state: 'held', ns: 'app.c', shard: 'sh1' });
    has(await run('release --next'), { state: 'held', step: 'committed' });
    await timesOut(c);
    has(await run('release'), { released: true });
    await migration;
    assert.equal(await c.countDocuments(), 4);

    await rejects('cut sh9', /there is no 'sh9'/);
    await rejects('cut 127.0.0.1:1', /there is no/);
    await rejects('step-down sh1-secondary', /is not the primary/);
    await rejects('join sh1', /not cut off/);
    if (kind === 'with a launcher') assert.match((await run('kill sh1-secondary')).text, /was killed/);
    else await rejects('kill sh1-primary', /kill -KILL \d+/);
  });
}
