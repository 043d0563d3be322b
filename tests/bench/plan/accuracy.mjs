// Compares the predictions of `shardlet plan` with a cluster that really analyzes, shards and balances the same data.
//
//   MONGODB=DIR TOOLS=DIR node tests/bench/plan/accuracy.mjs [FILE]
//
// MONGODB has mongod and mongos. Without it, the cluster is shardlet's. TOOLS has mongodump. FILE receives the cluster's
// answers, which the acceptance test uses. DATASETS selects some of the data sets, KEYS limits the number of keys for each,
// and DOCUMENTS sets their size.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { datasets, generate } from '../../acceptance/plan/datasets.mjs';
import { command, startMongoDB, startShardlet } from '../mongodb/clusters.mjs';

const SHARDS = 4, CHUNK_MB = 1;
const shardlet = process.env.SHARDLET = path.resolve(process.env.BIN ?? 'build', 'shardlet');
const shape = { shards: SHARDS, members: 1, temporary: true };
const cluster = await (process.env.MONGODB ? startMongoDB(process.env.MONGODB, shape) : startShardlet(shape));
const client = await new MongoClient(`mongodb://127.0.0.1:${cluster.port}`).connect(), admin = client.db('admin');
await client.db('config').collection('settings').updateOne({ _id: 'chunksize' }, { $set: { value: CHUNK_MB } }, { upsert: true });
// The size that a shard reports is only an estimate while it has orphans.
await client.db('config').collection('settings').updateOne({ _id: 'balancer' }, { $set: { _waitForDelete: true } }, { upsert: true });
// By default, MongoDB keeps orphans for 15 minutes and pauses between migrations.
for (const { set, port } of process.env.MONGODB ? cluster.daemons : []) {
  const names = set === 'mongos' ? [] : set === 'cfg' ? ['balancerMigrationsThrottlingMs'] : ['orphanCleanupDelaySecs', 'rangeDeleterBatchDelayMS'];
  for (const name of names) await command(port, { setParameter: 1, [name]: 0, $db: 'admin' });
}

// Each key gets its own database, so that the collections start on different shards and are balanced in parallel.
const cases = (process.env.DATASETS?.split(',') ?? Object.keys(datasets)).flatMap(name => datasets[name].keys.slice(0, Number(process.env.KEYS ?? 3)).map((key, i) => ({ name, key, db: `${name}${i}`, ns: `${name}${i}.${name}` })));
for (const [i, c] of cases.entries()) {
  const { shards } = await admin.command({ listShards: 1 }), collection = client.db(c.db).collection(c.name);
  await admin.command({ enableSharding: c.db, primaryShard: shards[i % SHARDS]._id });
  await collection.insertMany(generate(datasets[c.name].make, Number(process.env.DOCUMENTS ?? 60000)));
  await collection.createIndex(c.key);
  const input = execFileSync(path.join(process.env.TOOLS, 'mongodump'), ['--quiet', `--port=${cluster.port}`, `--db=${c.db}`, '--archive'], { maxBuffer: 2 ** 28 });
  const words = ['plan', '--json', '--showValues', '--dump=-', `--shards=${SHARDS}`, `--chunkSize=${CHUNK_MB}`, `--shardKey=${c.ns}=${JSON.stringify(c.key)}`];
  c.predicted = JSON.parse(execFileSync(shardlet, words, { input })).collections[0].candidates.find(x => JSON.stringify(x.key) === JSON.stringify(c.key));
  c.analyzed = (await admin.command({ analyzeShardKey: c.ns, key: c.key, readWriteDistribution: false })).keyCharacteristics;
  await admin.command({ shardCollection: c.ns, key: c.key });
  console.error(`${c.ns} is sharded. The predicted shares are ${c.predicted.layouts[0].dataShares.join(' ')}.`);
}

async function dataShares(ns) {
  const [{ shards }] = await admin.aggregate([{ $shardedDataDistribution: {} }, { $match: { ns } }]).toArray();
  const total = shards.reduce((sum, shard) => sum + shard.ownedSizeBytes, 0);
  return Array.from({ length: SHARDS }, (_, i) => Math.round(1e4 * (shards[i]?.ownedSizeBytes ?? 0) / total) / 1e4).sort((a, b) => b - a);
}

const percents = shares => shares.map(share => (100 * share).toFixed(1)).join(' ');

// A round without a migration does not prove that the balancer has finished, so the script asks for each collection's status.
async function isBalanced({ ns }) {
  const { balancerCompliant } = await admin.command({ balancerCollectionStatus: ns });
  console.error(`${ns}: ${percents(await dataShares(ns))}${balancerCompliant ? ', balanced' : ''}`);
  return balancerCompliant;
}
for (let quietChecks = 0; quietChecks < 2; await sleep(10000)) quietChecks = (await Promise.all(cases.map(isBalanced))).every(Boolean) ? quietChecks + 1 : 0;

const answers = [];
console.log('| Collection | Key | Distinct values | Most frequent value | Monotonicity | Shares of the data (%) |\n| --- | --- | --- | --- | --- | --- |');
for (const { name, key, ns, predicted, analyzed } of cases) {
  const shares = await dataShares(ns), common = analyzed.mostCommonValues.filter(({ frequency }) => frequency > 2);
  answers.push({ name, key, distinct: analyzed.numDistinctValues, common, monotonicity: analyzed.monotonicity.type, shares });
  console.log(`| ${name} | ${JSON.stringify(key)} | ${predicted.distinctValues} / ${analyzed.numDistinctValues} | ` +
    `${predicted.mostCommonValues[0].documents} / ${analyzed.mostCommonValues[0].frequency} | ${predicted.monotonicity.type} / ${analyzed.monotonicity.type} | ` +
    `${percents(predicted.layouts[0].dataShares.sort((a, b) => b - a))} / ${percents(shares)} |`);
}
console.log('\nEach cell has the prediction and then the cluster\'s result.');
if (process.argv[2]) fs.writeFileSync(process.argv[2], answers.map(answer => `${JSON.stringify(answer)}\n`).join(''));
await client.close();
await cluster.stop();
