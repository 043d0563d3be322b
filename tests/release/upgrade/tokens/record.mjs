// Records a data directory, and the resume tokens that release 0.6.0 issues for it.
//
//   node tests/release/upgrade/tokens/record.mjs DIRECTORY_WITH_THE_PROGRAMS_OF_0.6.0
//
// That release writes the database `upgraded`. The build in BIN writes the database `downgraded`.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { Cluster } from '../../../../deploy/npm/index.mjs';
import { bin } from '../../../support/environment.mjs';
import { newFolder } from '../../../support/outcome.mjs';
import { reservePorts } from '../../../support/ports.mjs';
import { connect, readToEnd } from './streams.mjs';

const folder = newFolder('tokens'), port = await reservePorts(4), release = process.argv[2];
const keys = [0, 100, 1, 101, 2, 102], increment = { $inc: { n: 1 } };

async function withCluster(programs, work) {
  process.env.SHARDLET = path.resolve(programs, 'shardlet');
  const cluster = await Cluster.start({ data: `${folder}/data`, port }), clients = await connect(cluster);
  const result = await work(clients);
  await Promise.all(Object.values(clients).map(client => client.close()));
  await cluster.stop();
  return result;
}

/** Runs the writes. Returns the high-water marks that each client's stream had before each write. */
async function fill(clients, name, writes) {
  const db = clients.router.db(name), marks = { router: [], member: [] };
  await db.admin().command({ enableSharding: name, primaryShard: 'sh1' });
  await db.admin().command({ shardCollection: `${name}.c`, key: { _id: 1 } });
  await db.admin().command({ moveRange: `${name}.c`, min: { _id: 100 }, toShard: 'sh2' });
  await db.createCollection('capped', { capped: true, size: 4096, max: 1 });
  for (const write of [...writes, () => db.collection('end').insertOne({ _id: 0 })]) {
    for (const [via, client] of Object.entries(clients)) {
      const stream = client.db(name).watch([], { maxAwaitTimeMS: 10 });
      await stream.tryNext();
      marks[via].push(stream.resumeToken._data);
      await stream.close();
    }
    await write(db.collection('c'), db);
  }
  return marks;
}

const onOneShard = [
  c => c.bulkWrite([10, 11, 12].map(_id => ({ updateOne: { filter: { _id }, update: increment, upsert: true } }))),
  c => c.updateMany({}, increment),
  c => c.bulkWrite([10, 11, 12].map(_id => ({ deleteOne: { filter: { _id } } }))),
  (c, db) => db.collection('capped').insertMany([{ _id: 0 }, { _id: 1 }]),
];
const onTwoShards = [c => c.insertMany(keys.map(_id => ({ _id }))), c => c.updateMany({}, increment), c => c.deleteMany({})];

const marks = {
  upgraded: await withCluster(release, clients => fill(clients, 'upgraded', [...onOneShard, ...onTwoShards])),
  downgraded: await withCluster(bin, clients => fill(clients, 'downgraded', onOneShard)),
};

// For each token, `remaining` is the number of events that the release returns after it.
const streams = await withCluster(release, async clients => {
  const found = [];
  for (const db of Object.keys(marks)) {
    for (const [via, client] of Object.entries(clients)) {
      const events = await readToEnd(client.db(db), marks[db][via][0]), remaining = {};
      for (const token of [...marks[db][via], ...events.slice(0, -1).map(event => event.token)]) remaining[token] = (await readToEnd(client.db(db), token)).length;
      found.push({ db, via, events: events.map(event => event.text), remaining });
    }
  }
  return found;
});
fs.writeFileSync(`${import.meta.dirname}/tokens.json`, `${JSON.stringify(streams, null, 1)}\n`);
execFileSync('tar', ['-cJf', `${import.meta.dirname}/data.tar.xz`, '-C', folder, ...['cluster.shape', 'cfg', 'sh1', 'sh2'].map(name => `data/${name}`)]);
