// The cluster parameters in both topologies, with and without access control.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MongoClient } from 'mongodb';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit } from '../../support/program.mjs';
import { fails } from '../../support/suite-cluster.mjs';

const ROOT = { MONGO_INITDB_ROOT_USERNAME: 'root', MONGO_INITDB_ROOT_PASSWORD: 'secret' };

/** Starts a cluster, and returns a function that connects to it as a user. */
async function start(t, shards, auth) {
  const data = `data-${shards}-${auth}`, clients = [];
  const words = ['up', '--data', data, '--detach', '--json', '--with', process.pid, '--shards', shards, '--members', 1, '--port', await reservePorts(3)];
  const { uri } = JSON.parse(await expectExit(0, auth ? [...words, '--auth'] : words, auth ? ROOT : {}));
  t.after(() => Promise.all(clients.map(client => client.close())).then(() => expectExit(0, ['down', '--data', data])));
  return username => clients[clients.push(new MongoClient(uri, auth ? { auth: { username, password: 'secret' } } : {})) - 1].db('shop');
}

const set = (db, setClusterParameter) => db.admin().command({ setClusterParameter });
const get = async (db, getClusterParameter) => (await db.admin().command({ getClusterParameter })).clusterParameters[0];
const limit = (db, readOperations) => set(db, { defaultMaxTimeMS: { readOperations } });
const readSlowly = (db, options) => db.collection('c').findOne({ $where: 'sleep(100) || true' }, options);

for (const [topology, shards] of [['a router', 1], ['a plain set', 0]]) {
  test(`${topology} without access control`, async t => {
    const db = (await start(t, shards, false))();
    await db.collection('c').insertOne({});
    await limit(db, 1);
    assert.equal((await get(db, 'defaultMaxTimeMS')).readOperations, 1);
    assert.ok(await readSlowly(db));
    await fails(limit(db, -1), 2);

    const expire = expireAfterSeconds => set(db, { changeStreamOptions: { preAndPostImages: { expireAfterSeconds } } });
    for (const [given, expireAfterSeconds] of [[3600, 3600], [1.5, 1], ['off', 'off']]) {
      await expire(given);
      assert.deepEqual((await get(db, 'changeStreamOptions')).preAndPostImages, { expireAfterSeconds });
    }
    for (const invalid of [0, 0.5, -1, 'on', true, null]) await fails(expire(invalid), 2);
    if (!shards) await assert.rejects(db.admin().command({ analyzeShardKey: 'shop.c', key: { _id: 1 } }), { code: 59, message: /shardlet plan/ });
  });

  test(`${topology} limits the reads of users who cannot bypass defaultMaxTimeMS`, async t => {
    const connect = await start(t, shards, true), root = connect('root'), reader = connect('reader');
    await root.collection('c').insertOne({});
    await root.admin().command({ createRole: 'patient', privileges: [{ resource: { cluster: true }, actions: ['bypassDefaultMaxTimeMS'] }], roles: [] });
    await root.admin().command({ createUser: 'reader', pwd: 'secret', roles: ['readAnyDatabase'] });
    await limit(root, 1);
    assert.ok(await readSlowly(root));
    await fails(readSlowly(root, { maxTimeMS: 1 }), 50);
    await fails(readSlowly(reader), 50);
    assert.ok(await readSlowly(reader, { maxTimeMS: 0 }));
    await limit(root, 0);
    assert.ok(await readSlowly(reader));
    await limit(root, 1);
    await root.admin().command({ grantRolesToUser: 'reader', roles: ['patient'] });
    assert.ok(await readSlowly(reader));
  });
}
