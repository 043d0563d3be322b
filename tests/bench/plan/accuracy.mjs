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
import { datasets, generate } from '../../support/datasets.mjs';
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

const percents = shares => shares.map(share => (100 * share).toFixed(1)).join(' ');

/** Returns the shares of the shards in descending order, and whether a shard still has orphans. */
async function distribution(ns) {
  const [{ shards }] = await admin.aggregate([{ $shardedDataDistribution: {} }, { $match: { ns } }]).toArray();
  const total = shards.reduce((sum, shard) => sum + shard.ownedSizeBytes, 0);
  const shares = Array.from({ length: SHARDS }, (_, i) => Math.round(1e4 * (shards[i]?.ownedSizeBytes ?? 0) / total) / 1e4);
  return { shares: shares.sort((a, b) => b - a), hasOrphans: shards.some(shard => shard.numOrphanedDocs > 0) };
}

// A round without a migration does not prove that the balancer has finished, so the script asks for the collection's status.
async function balancedShares(ns) {
  for (let quietChecks = 0; ; await sleep(2000)) {
    const { balancerCompliant } = await admin.command({ balancerCollectionStatus: ns }), { shares, hasOrphans } = await distribution(ns);
    console.error(`${ns}: ${percents(shares)}`);
    quietChecks = balancerCompliant && !hasOrphans ? quietChecks + 1 : 0;
    if (quietChecks === 2) return shares;
  }
}

async function measure(name, key, db) {
  const collection = client.db(db).collection(name), ns = collection.namespace;
  await collection.insertMany(generate(datasets[name].make, Number(process.env.DOCUMENTS ?? 60000)));
  await collection.createIndex(key);
  const input = execFileSync(path.join(process.env.TOOLS, 'mongodump'), ['--quiet', `--port=${cluster.port}`, `--db=${db}`, '--archive'], { maxBuffer: 2 ** 28 });
  const words = ['plan', '--json', '--showValues', '--dump=-', `--shards=${SHARDS}`, `--chunkSize=${CHUNK_MB}`, `--shardKey=${ns}=${JSON.stringify(key)}`];
  const predicted = JSON.parse(execFileSync(shardlet, words, { input })).collections[0].candidates.find(x => JSON.stringify(x.key) === JSON.stringify(key));
  const analyzed = (await admin.command({ analyzeShardKey: ns, key, readWriteDistribution: false })).keyCharacteristics;
  await admin.command({ shardCollection: ns, key });
  return { predicted, analyzed, shares: await balancedShares(ns) };
}

const answers = [];
console.log('| Collection | Key | Distinct values | Most frequent value | Monotonicity | Shares of the data (%) |\n| --- | --- | --- | --- | --- | --- |');
// The collections are balanced one after the other, as the prediction assumes. A shard takes part in one migration at a
// time, so the migrations of another collection would change the recipients, and the result would depend on timing.
for (let i = 0; i < Math.min(3, Number(process.env.KEYS ?? 3)); i++) {
  for (const name of process.env.DATASETS?.split(',') ?? Object.keys(datasets)) {
    const key = datasets[name].keys[i], { predicted, analyzed, shares } = await measure(name, key, `${name}${i}`);
    const common = analyzed.mostCommonValues.filter(({ frequency }) => frequency > 2);
    answers.push({ name, key, distinct: analyzed.numDistinctValues, common, monotonicity: analyzed.monotonicity.type, shares });
    if (process.argv[2]) fs.writeFileSync(process.argv[2], answers.map(answer => `${JSON.stringify(answer)}\n`).join(''));
    console.log(`| ${name} | ${JSON.stringify(key)} | ${predicted.distinctValues} / ${analyzed.numDistinctValues} | ` +
      `${predicted.mostCommonValues[0].documents} / ${analyzed.mostCommonValues[0].frequency} | ${predicted.monotonicity.type} / ${analyzed.monotonicity.type} | ` +
      `${percents(predicted.layouts[0].dataShares.sort((a, b) => b - a))} / ${percents(shares)} |`);
  }
}
console.log('\nEach cell has the prediction and then the cluster\'s result.');
await client.close();
await cluster.stop();
