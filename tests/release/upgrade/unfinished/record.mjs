// Stores unfinished work, and the states that the changelog warns about, with the programs of a release:
//
//   BIN=RELEASE/build faketime --exclude-monotonic 2025-01-01 node tests/release/upgrade/unfinished/record.mjs VERSION
//
// The archive has a cluster in `data`, and a replica set in `set`. The earlier date makes their stored times old.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { MaxKey, MongoClient } from 'mongodb';
import { bin } from '../../../support/environment.mjs';
import { failPoint } from '../../../support/fail-points.mjs';
import { initiate } from '../../../support/manual-cluster.mjs';
import { allowExit, isRunning, newFolder } from '../../../support/outcome.mjs';
import { Server } from '../../../support/server.mjs';
import { until } from '../../../support/wait.mjs';

const PORT = 27570, folder = newFolder('unfinished'), data = `${folder}/data`;
const options = ['enableTestCommands=1', 'ttlMonitorEnabled=false', 'rangeFileMergeIntervalSecs=0'].flatMap(setting => ['--setParameter', setting]);
const documents = Array.from({ length: 12 }, (_, k) => ({ _id: k, k, j: k % 3, at: new Date(k % 2 ? '2200-01-01' : '2020-01-01') }));

/** The documents with an even `k` have expired. */
async function fillExpiring(db) {
  await db.collection('ttl').createIndex({ at: -1 }, { expireAfterSeconds: 60 });
  await db.collection('ttlPartial').createIndex({ at: 1 }, { expireAfterSeconds: 60, partialFilterExpression: { k: { $gt: 0 } } });
  await db.createCollection('ttlSeries', { timeseries: { timeField: 'at', metaField: 'j' }, expireAfterSeconds: 60 });
  await db.createCollection('ttlClustered', { clusteredIndex: { key: { _id: 1 }, unique: true }, expireAfterSeconds: 60 });
  for (const name of ['ttl', 'ttlPartial', 'ttlSeries']) await db.collection(name).insertMany(documents);
  await db.collection('ttlClustered').insertMany(documents.map(({ k, at }) => ({ _id: new Date(at.getTime() + k), k })));
}

const member = Object.assign(new Server('shardd', { folder, name: 'set', argv: ['--replSet', 'set', ...options] }), { port: PORT + 9 });
const direct = await (await initiate([await member.start()])).client();
await fillExpiring(direct.db('old'));
await member.stop('SIGKILL');

execFileSync(`${bin}/shardlet`, ['up', '--detach', '--data', data, '--port', PORT, '--with', process.pid, ...options]);
const client = new MongoClient(`mongodb://127.0.0.1:${PORT}/`), db = client.db('old'), admin = command => client.db('admin').command(command);
const [sh1, sh2] = [2, 3].map(i => new MongoClient(`mongodb://127.0.0.1:${PORT + i}/`, { directConnection: true }).db('admin'));
const move = (ns, min, max) => admin({ moveRange: ns, min: { k: min }, max: { k: max }, toShard: 'sh2' });

async function shard(ns, key = { k: 1 }) {
  const [database, name] = ns.split('.'), collection = client.db(database).collection(name);
  await admin({ enableSharding: database, primaryShard: 'sh1' });
  if (!await collection.findOne()) await collection.insertMany(documents);
  await collection.createIndex(key);
  await admin({ shardCollection: ns, key });
}

await admin({ balancerStop: 1 });
await admin({ enableSharding: 'old', primaryShard: 'sh1' });
await fillExpiring(db);

// Before version 0.6, these zones keep their incomplete bounds. One bound lies between two chunks of the same shard.
for (const [name, zone] of [['sh1', 'west'], ['sh2', 'north'], ['sh2', 'south']]) await admin({ addShardToZone: name, zone });
for (const name of ['zoned', 'zonedResharded', 'zonedRefined']) {
  for (const [min, max, zone] of [[0, 3, 'west'], [3, 6, 'north'], [6, 9, 'south']]) await admin({ updateZoneKeyRange: `old.${name}`, min: { k: min }, max: { k: max }, zone });
  await shard(`old.${name}`, { k: 1, j: 1 });
}

// Version 0.2 does not sort the fields within the meta field.
await admin({ shardCollection: 'old.series', key: { 'meta.a': 1 }, timeseries: { timeField: 'at', metaField: 'meta' } });
await db.collection('series').insertMany(documents.map(({ k, at }) => ({ k, at, meta: k % 2 ? { b: 2, a: 1 } : { a: 1, b: 2 } })));

// The donor keeps orphans, and the recipient has small chunks in separate files.
await shard('old.fragments');
for (const k of [2, 4, 6, 8]) await move('old.fragments', k, k + 2);

// Version 0.2 runs only one DDL command in each database at a time.
for (const ns of ['old.ttl', 'old.committed', 'old.undecided', 'old.migrated', 'drop.c', 'rename.from', 'reshard.c']) {
  await shard(ns);
  await move(ns, 6, new MaxKey());
}

/** Starts an operation, and waits until a fail point has stopped it. */
async function interrupt(on, name, operation, settings = {}) {
  const point = await failPoint(on.client, name, settings);
  operation().catch(() => {});
  await point.reached();
}

const deleteEnds = name => client.startSession().withTransaction(async session => {
  for (const k of [0, 11]) await db.collection(name).deleteOne({ k }, { session });
});
const blocked = { failCommands: ['_shardsvrDropCollectionParticipant', '_shardsvrRenameCollectionParticipant'], blockConnection: true, blockTimeMS: 60000 };

await interrupt(sh1, 'reshardingPauseBeforeSwap', () => admin({ reshardCollection: 'reshard.c', key: { _id: 'hashed' }, numInitialChunks: 2 }));
await interrupt(sh2, 'failCommand', () => client.db('drop').collection('c').drop(), blocked);
await interrupt(sh2, 'failCommand', () => client.db('rename').collection('from').rename('to'), blocked);
await interrupt(sh1, 'hangBeforeLeavingCriticalSection', () => move('old.migrated', 3, 6));
await interrupt(sh1, 'hangBeforeSendingCommit', () => deleteEnds('committed'));
await interrupt(sh1, 'hangBeforeWritingDecision', () => deleteEnds('undecided'));

const pids = fs.readdirSync(data).filter(name => name.endsWith('.pid')).map(name => Number(fs.readFileSync(`${data}/${name}`, 'utf8')));
allowExit(/did not shut down/);
for (const signal of ['-STOP', '-KILL']) execFileSync('kill', [signal, ...pids]);
await until(() => !pids.some(isRunning));
execFileSync('tar', ['-cJf', `${import.meta.dirname}/${process.argv[2]}.tar.xz`, '-C', folder, 'set', ...['cluster.shape', 'cfg', 'sh1', 'sh2'].map(name => `data/${name}`)]);
process.exit();
