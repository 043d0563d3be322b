// `make bench-mongodb`: runs the same workloads on shardlet and on MongoDB in turn, and prints the medians as Markdown.
// tests/bench/README.md describes the method and the variables.
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { command, diskBytes, eventually, flush, resources, startMongoDB, startShardlet } from './clusters.mjs';
import { Connection } from './wire.mjs';
import { createAndDrop, groups, range } from './workloads.mjs';
import { ycsb } from './ycsb.mjs';

const MB = 2 ** 20, programs = process.env.MONGODB, runs = Number(process.env.RUNS || 3);
const workloads = { ...groups, ycsb }, allGroups = [...Object.keys(workloads), 'suite', 'failover'];
const chosen = process.env.ROWS?.match(/\S+/g) ?? allGroups;
process.env.SHARDLET = path.resolve(process.env.BIN ?? 'build', 'shardlet');

function giveUp(message) {
  console.error(message);
  process.exit(2);
}
if (!programs || !['mongod', 'mongos'].every(name => fs.existsSync(path.join(programs, name))))
  giveUp('Set MONGODB to the directory that contains the programs mongod and mongos of MongoDB.');
if (!chosen.every(name => allGroups.includes(name))) giveUp(`ROWS can contain: ${allGroups.join(' ')}.`);
if (!(Number.isInteger(runs) && runs > 0)) giveUp('RUNS must be a positive integer.');
if (process.env.DOCUMENTS && !(process.env.DOCUMENTS % 500000 === 0 && process.env.DOCUMENTS > 0)) giveUp('DOCUMENTS must be a multiple of 500000.');
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const systems = [startShardlet, shape => startMongoDB(programs, shape)];
const percentile = (values, share) => values.toSorted((a, b) => a - b)[Math.floor(values.length * share)];

// For each row, the samples of shardlet and of MongoDB. A sample of a workload has all columns, and a figure has one.
const samples = new Map();
function record(row, system, sample) {
  if (!samples.has(row)) samples.set(row, systems.map(() => []));
  samples.get(row)[system].push(sample);
  console.error(`${['shardlet', 'MongoDB'][system]}: ${row}: ${Object.entries(sample).map(([name, value]) => `${name} ${format(value)}`).join(', ')}`);
}

async function measure(cluster, system, { name, items = 1, before, run }) {
  await before?.(cluster.port);
  await flush(cluster);
  const begin = resources(cluster), { ms, latencies, slowdown } = await run(cluster.port), { residentBytes } = resources(cluster);
  await flush(cluster);
  const end = resources(cluster);
  record(name, system, {
    rate: latencies.length * items * 1000 / ms, median: percentile(latencies, 0.5), tail: percentile(latencies, 0.99),
    processor: (end.processorMs - begin.processorMs) / 1000, memory: residentBytes / MB, written: (end.writtenBytes - begin.writtenBytes) / MB,
  });
  if (slowdown) record('Time for the last fifth of that load, relative to the first', system, { figure: slowdown });
}

async function measureSuite(cluster, system) {
  const connections = await Promise.all(range(8, () => Connection.open(cluster.port)));
  await measure(cluster, system, { name: 'Create 8 collections with 16 indexes, drop the database', run: () => createAndDrop(connections) });
  for (const connection of connections) connection.close();
}

async function startAndMeasure(system) {
  const begin = performance.now(), cluster = await systems[system]({ shards: 2, members: 1 });
  record('Start of the cluster (ms)', system, { figure: performance.now() - begin });
  await command(cluster.port, { balancerStop: 1, $db: 'admin' });
  await sleep(3000);
  record('Resident memory of the idle cluster (MB)', system, { figure: resources(cluster).residentBytes / MB });
  return cluster;
}

async function runWorkloads(order) {
  const clusters = [], selected = chosen.flatMap(name => workloads[name] ?? []);
  try {
    for (const system of order) clusters[system] = await startAndMeasure(system);
    for (const workload of selected) for (const system of order) await measure(clusters[system], system, workload);
    if (chosen.includes('suite')) {
      clusters.push(await startShardlet({ shards: 2, members: 1, temporary: true }));
      for (const system of order) await measureSuite(system ? clusters[system] : clusters.at(-1), system);
    }
    if (selected.length) for (const system of order) record('Disk space after these workloads (MB)', system, { figure: diskBytes(clusters[system]) / MB });
  } finally {
    for (const cluster of clusters) await cluster?.stop();
  }
}

async function runFailover(system) {
  const cluster = await systems[system]({ shards: 1, members: 3 });
  try {
    const write = () => eventually(() => command(cluster.port, { insert: 'failover', documents: [{}], writeConcern: { w: 'majority' } }));
    await eventually(() => command(cluster.port, { insert: 'failover', documents: [{}], writeConcern: { w: 3, wtimeout: 5000 } }));
    await sleep(3000);
    const members = cluster.daemons.filter(daemon => daemon.set === 'sh1');
    const hellos = await Promise.all(members.map(member => command(member.port, { hello: 1 })));
    const begin = performance.now();
    process.kill(members[hellos.findIndex(hello => hello.isWritablePrimary)].pid, 'SIGKILL');
    await write();
    record('From `kill -9` of a primary to the next acknowledged write (ms)', system, { figure: performance.now() - begin });
  } finally {
    await cluster.stop();
  }
}

function format(value) {
  return value.toLocaleString('en', value < 100 ? { maximumSignificantDigits: 2 } : { maximumSignificantDigits: 3 });
}

function printRow(name, [ours, theirs]) {
  const median = (list, column) => percentile(list.map(sample => sample[column]), 0.5);
  const pair = column => `${format(median(ours, column))} / ${format(median(theirs, column))}`;
  const isFigure = 'figure' in ours[0];
  const ratio = percentile(ours.map((sample, i) => isFigure ? theirs[i].figure / sample.figure : sample.rate / theirs[i].rate), 0.5);
  const costs = ['median', 'tail', 'processor', 'memory', 'written'].map(column => isFigure ? '' : pair(column));
  console.log(`| ${[name, format(ratio), pair(isFigure ? 'figure' : 'rate'), ...costs].join(' | ')} |`);
}

for (let run = 0; run < runs; run++) {
  const order = run % 2 ? [1, 0] : [0, 1];
  await runWorkloads(order);
  if (chosen.includes('failover')) for (const system of order) await runFailover(system);
}
console.log('| Workload | Ratio | Per second, or the figure | Median (ms) | 99th percentile (ms) | Processor (s) | Memory (MB) | Written (MB) |');
console.log(`|${' --- |'.repeat(8)}`);
for (const figures of [false, true]) for (const [name, both] of samples) if ('figure' in both[0][0] === figures) printRow(name, both);
