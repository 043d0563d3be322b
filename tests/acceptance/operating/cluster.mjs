// A cluster for the tests of one file. BIN: the folder with the programs (build); PORT: its first port (any that is free).
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../../deploy/npm/index.mjs';

process.env.SHARDLET = path.resolve(import.meta.dirname, '../../..', process.env.BIN ?? 'build', 'shardlet');

export const range = n => [...Array(n).keys()];
export const fails = (promise, code) => assert.rejects(promise, e => e.code === code || assert.fail(`not ${code}: ${e.code} ${e.message}`));
/** The document has these fields, and maybe more. */
export const has = (doc, fields) => assert.deepEqual(Object.fromEntries(Object.keys(fields).map(name => [name, doc?.[name]])), fields);

/** Asks until the answer is something. */
export async function until(ask) {
  for (const end = Date.now() + 60000; Date.now() < end; await sleep(20)) {
    const answer = await ask();
    if (answer) return answer;
  }
  throw new Error(`never came true: ${ask}`);
}

export async function start(options = {}) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-operating.')), clients = [];
  process.env.ASAN_OPTIONS = process.env.UBSAN_OPTIONS = `log_path=${folder}/sanitizer`;
  let cluster = await Cluster.start({ port: Number(process.env.PORT ?? 0), data: `${folder}/data`, ...options });
  const connect = (host, appName) => clients[clients.push(new MongoClient(`mongodb://${host}/`, { appName, directConnection: true })) - 1];
  const router = connect(`127.0.0.1:${cluster.port}`, 'shop'), admin = router.db('admin');
  after(async () => {
    await Promise.all(clients.map(c => c.close()));
    await cluster.stop();
    const reports = fs.readdirSync(folder).filter(name => name.startsWith('sanitizer')).map(name => fs.readFileSync(`${folder}/${name}`, 'utf8'));
    fs.rmSync(folder, { recursive: true });
    if (reports.length) process.exitCode = 1;
    assert.deepEqual(reports, []);
  });
  await admin.command({ balancerStop: 1 });
  return {
    router, admin, folder,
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
      await cluster.stop();
      whileStopped();
      cluster = await Cluster.start({ port: cluster.port, data, ...options });
    },
  };
}

/** The attributes of a daemon's recent lines with this message. */
export async function logged(client, message) {
  const { log } = await client.db('admin').command({ getLog: 'global' });
  return log.filter(line => line.includes(`"${message}"`) && line.endsWith('}}')).map(line => JSON.parse(line).attr);
}
