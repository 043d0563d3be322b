// A cluster for the tests of one file.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after } from 'node:test';
import { MongoClient } from 'mongodb';
import { launchCluster, setElectionTimeout } from './cluster.mjs';
import { newFolder } from './outcome.mjs';
import { until } from './wait.mjs';

export const range = n => [...Array(n).keys()];
export const fails = (promise, code) => assert.rejects(promise, e => e.code === code || assert.fail(`not ${code}: ${e.code} ${e.message}`));
/** The document has these fields, and maybe more. */
export const has = (doc, fields) => assert.deepEqual(Object.fromEntries(Object.keys(fields).map(name => [name, doc?.[name]])), fields);

export async function start({ waitsForElections = false, ...options } = {}) {
  const folder = newFolder('cluster'), clients = [];
  let cluster = await launchCluster({ data: `${folder}/data`, waitsForElections, ...options });
  const connect = (host, appName) => clients[clients.push(new MongoClient(`mongodb://${host}/`, { appName, directConnection: true })) - 1];
  const router = connect(`127.0.0.1:${cluster.port}`, 'shop'), admin = router.db('admin');
  after(async () => {
    await Promise.all(clients.map(c => c.close()));
    await cluster.stop();
  });
  await admin.command({ balancerStop: 1 });
  /** Restores the short election timeout, because a restarted replica set elects its primary only after that time. */
  async function expectElections() {
    if (!waitsForElections) await setElectionTimeout(cluster);
    waitsForElections = true;
  }
  return {
    router, admin, folder, expectElections,
    member: async (set, state = 'primary') => connect((await until(async () => (await cluster.status()).find(m => m.set === set && m.state === state))).host, 'operator'),
    everyMember: async () => (await cluster.status()).filter(m => m.state !== 'router').map(m => connect(m.host)),
    /** The collection c of a new database: _id below 100 on sh1, the others on sh2. */
    async sharded(db, documents) {
      await admin.command({ enableSharding: db, primaryShard: 'sh1' });
      await admin.command({ shardCollection: `${db}.c`, key: { _id: 1 } });
      await admin.command({ split: `${db}.c`, middle: { _id: 100 } });
      await admin.command({ moveChunk: `${db}.c`, find: { _id: 100 }, to: 'sh2', _waitForDelete: true });
      await router.db(db).collection('c').insertMany(documents);
      return router.db(db).collection('c');
    },
    async restartOn(data, whileStopped = () => {}) {
      await expectElections();
      await cluster.stop();
      whileStopped();
      cluster = await launchCluster({ port: cluster.port, data, waitsForElections, ...options });
    },
  };
}

/** The attributes of a daemon's recent lines with this message. */
export async function logged(client, message) {
  const { log } = await client.db('admin').command({ getLog: 'global' });
  return log.filter(line => line.includes(`"${message}"`) && line.endsWith('}}')).map(line => JSON.parse(line).attr);
}

/** Starts a cluster that the test disturbs with the launcher's commands. The caller must call stop(). */
export async function startForFaults(options) {
  const folder = newFolder('cluster'), clients = [];
  const cluster = await launchCluster({ data: `${folder}/data`, ...options });
  const connect = (uri, settings) => clients[clients.push(new MongoClient(uri, settings)) - 1];
  return {
    cluster, connect,
    /** Waits until a member of the set is in this state, and connects directly to it. */
    async member(set, state) {
      const { host } = await until(async () => (await cluster.status()).find(m => m.set === set && m.state === state), `${set} has a ${state}`);
      return connect(`mongodb://${host}/`, { directConnection: true });
    },
    /** Runs the command line on this cluster. */
    shardlet: (...words) => new Promise(resolve => execFile(process.env.SHARDLET, [...words, '--data', cluster.data],
      (error, out, errors) => resolve({ code: error?.code ?? 0, text: out + errors }))),
    async stop() {
      await Promise.all(clients.map(client => client.close()));
      await cluster.stop();
    },
  };
}
