// `make bench-mongodb`: runs the same workloads on shardlet and on MongoDB in turn, through the official Node.js driver.
// deploy/docs/reference/benchmarks.md describes the method, and tests/bench/README.md lists the variables.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { ELECTION_TIMEOUT_MS, command, connect, diskBytes, eventually, flush, readBuild, resources, startMongoDB, startShardlet } from './clusters.mjs';
import { SIZE, figure } from './data.mjs';
import { domains, runDomain } from './domains.mjs';
import { operatorRows } from './operator-rows.mjs';
import { measureOperator, prepareOperators, selectorsOf } from './operators.mjs';
import { measureWithPauses, operations } from './pauses.mjs';
import { measureQuery, prepareQueries, queries } from './queries.mjs';
import { detectRejection } from './rejections.mjs';
import { MONGODB, SYSTEMS, describeBuild, median, printTables, record, skip, skipIfRejected } from './table.mjs';
import { groups as applications } from './workloads.mjs';
import { ycsb } from './ycsb.mjs';

const MB = 2 ** 20, SETTLING_MS = 2000, programs = process.env.MONGODB, runs = Number(process.env.RUNS || 3);
const UNEQUAL_DATA = 'The clusters may hold different data, because MongoDB rejected an earlier write.';
const groups = { ...applications, ycsb };
const loadedRows = [...Object.entries(groups).flatMap(([group, workloads]) => [group, ...workloads.map(({ id }) => id)]), 'footprint'];
const shapes = {
  one: { title: 'One member, under load', rows: loadedRows, run: order => runUnderLoad(order, 1) },
  three: { title: 'Three members, under load', rows: [...loadedRows, 'failover'], run: order => runUnderLoad(order, 3) },
  pauses: { title: 'Three members, with pauses', rows: ['pauses', ...operations.map(({ id }) => id)], run: runWithPauses },
  set: { title: 'A plain replica set of three members', rows: [...loadedRows, 'queries', ...queries.map(({ id }) => id)], run: runPlainSet },
  operators: { title: 'Stages and operators at two sizes', rows: operatorRows.flatMap(selectorsOf), run: runOperators },
  domains: { title: 'Application domains on a plain set of one member', rows: Object.keys(domains), run: order => runDomains(order, 0) },
  'sharded-domains': { title: 'Application domains on two shards of one member', rows: Object.keys(domains), run: order => runDomains(order, 2) },
};
const chosenShapes = process.env.SHAPES?.match(/\S+/g) ?? Object.keys(shapes);
if (!chosenShapes.every(name => Object.hasOwn(shapes, name))) giveUp(`SHAPES can contain: ${Object.keys(shapes).join(' ')}.`);
const names = [...new Set(chosenShapes.flatMap(name => shapes[name].rows))];
const chosen = process.env.ROWS?.match(/\S+/g) ?? names;
process.env.SHARDLET = path.resolve(process.env.BIN ?? 'build', 'shardlet');

function giveUp(message) {
  console.error(message);
  process.exit(2);
}
if (!programs || !['mongod', 'mongos'].every(name => fs.existsSync(path.join(programs, name))))
  giveUp('Set MONGODB to the directory that contains the programs mongod and mongos of MongoDB.');
if (!chosen.every(name => names.includes(name))) giveUp(`ROWS can contain: ${names.join(' ')}.`);
if (!(Number.isInteger(runs) && runs > 0)) giveUp('RUNS must be a positive integer.');
if (!(SIZE >= 0.01 && SIZE <= 100)) giveUp('SIZE must be a number from 0.01 to 100.');
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const starters = [startShardlet, shape => startMongoDB(programs, shape)];

function clientMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Runs an action, and adds the daemons' processor time to the sample. */
async function charge(cluster, sample, action) {
  const before = resources(cluster).processorMs, result = await action();
  sample.daemons += resources(cluster).processorMs - before;
  return result;
}

const runTurn = (cluster, sample, action) => charge(cluster, sample, async () => {
  const begin = performance.now(), clientBefore = clientMs(), result = await action();
  sample.elapsed += performance.now() - begin;
  sample.client += clientMs() - clientBefore;
  return result;
});

/** Runs a workload on both clusters, and returns their samples. Fails if the clusters' results differ. */
async function measure(clusters, order, group, { name, before, run, turns = 1, writes }) {
  const dbs = clusters.map(cluster => cluster.client.db(group));
  for (const system of before ? order : []) await detectRejection(system === MONGODB, () => before(dbs[system])).then(() => flush(clusters[system]));
  const written = () => clusters.map(cluster => resources(cluster).writtenBytes / MB), writtenBefore = written();
  const samples = clusters.map(() => ({ elapsed: 0, daemons: 0, client: 0 }));
  for (let turn = 0; turn < turns; turn++) {
    const results = [];
    for (const system of order) {
      results[system] = await runTurn(clusters[system], samples[system], () => detectRejection(system === MONGODB, () => run(dbs[system], turn)));
      if (writes && turn === turns - 1) await charge(clusters[system], samples[system], () => flush(clusters[system]));
    }
    if (!(results[0] > 0 && results[0] === results[1])) throw new Error(`${name}: the results are ${results.join(' and ')}.`);
  }
  return written().map((total, system) => ({ ...samples[system], written: total - writtenBefore[system] }));
}

/** Returns a client for each member of each replica set that stores documents. */
function connectMembers({ daemons }) {
  const sets = ['sh1', 'sh2', 'rs0'].map(set => daemons.filter(daemon => daemon.set === set)).filter(members => members.length);
  return Promise.all(sets.map(members => Promise.all(members.map(({ port }) => connect(port)))));
}

async function stopAll(clusters) {
  for (const cluster of clusters.filter(Boolean)) {
    for (const client of [cluster.client, cluster.shards].flat(2)) await client?.close();
    await cluster.stop();
  }
}

/**
 * Runs the chosen workloads of a group. Returns false if MongoDB has rejected a workload that writes.
 * @param {object[]} clusters
 * @param {number[]} order
 * @param {string} group
 */
async function runGroup(clusters, order, group) {
  const isChosen = ({ id }) => chosen.includes(group) || chosen.includes(id);
  const workloads = groups[group].slice(0, groups[group].findLastIndex(isChosen) + 1).filter(each => each.needed || isChosen(each));
  for (const [i, workload] of workloads.entries()) {
    const samples = await skipIfRejected([workload], () => measure(clusters, order, group, workload));
    if (isChosen(workload)) samples?.forEach((sample, system) => record(workload.name, system, sample));
    if (!samples && workload.writes) {
      for (const { name } of workloads.slice(i + 1).filter(isChosen)) skip(name, UNEQUAL_DATA);
      return false;
    }
  }
  return true;
}

async function runWorkloads(order, members, shards = 2) {
  const clusters = [], footprint = (name, system, value) => chosen.includes('footprint') && record(name, system, { figure: value });
  try {
    for (const system of order) {
      const begin = performance.now(), cluster = clusters[system] = await starters[system]({ shards, members });
      footprint('Start of the cluster (ms)', system, performance.now() - begin);
      cluster.client = await connect(cluster.port);
      cluster.shards = await connectMembers(cluster);
      if (shards) await command(cluster.port, { balancerStop: 1 });
      await sleep(SETTLING_MS);
      footprint('Resident memory of the new cluster (MB)', system, resources(cluster).residentBytes / MB);
    }
    let hasEqualData = true;
    for (const group of Object.keys(groups)) if (!await runGroup(clusters, order, group)) hasEqualData = false;
    const memory = 'Resident memory after the workloads (MB)', disk = 'Disk space after the workloads (MB)';
    for (const system of order) {
      footprint(memory, system, resources(clusters[system]).residentBytes / MB);
      footprint(disk, system, diskBytes(clusters[system]) / MB);
    }
    if (!hasEqualData && chosen.includes('footprint')) for (const row of [memory, disk]) skip(row, UNEQUAL_DATA);
  } finally {
    await stopAll(clusters);
  }
}

async function runFailover(system) {
  const cluster = await starters[system]({ shards: 1, members: 3, fastFailover: true }), client = await connect(cluster.port);
  try {
    const write = writeConcern => eventually(() => client.db('failover').collection('writes').insertOne({}, { writeConcern }));
    await write({ w: 3, wtimeoutMS: 5000 });
    await sleep(SETTLING_MS);
    const members = cluster.daemons.filter(daemon => daemon.set === 'sh1');
    const hellos = await Promise.all(members.map(member => command(member.port, { hello: 1 })));
    const { config } = await command(members[0].port, { replSetGetConfig: 1 });
    if (config.settings.electionTimeoutMillis !== ELECTION_TIMEOUT_MS) throw new Error(`${SYSTEMS[system]} has another election timeout.`);
    const begin = performance.now();
    process.kill(members[hellos.findIndex(hello => hello.isWritablePrimary)].pid, 'SIGKILL');
    await write();
    record(`From \`kill -9\` of a primary to the next acknowledged write, with an election timeout of ${figure(ELECTION_TIMEOUT_MS)} ms (ms)`, system, { figure: performance.now() - begin });
  } finally {
    await client.close();
    await cluster.stop();
  }
}

/**
 * @param {number[]} order The indexes in SYSTEMS, in the order of their turns.
 * @param {number} members
 */
async function runUnderLoad(order, members) {
  if (chosen.some(name => loadedRows.includes(name))) await runWorkloads(order, members);
  if (members > 1 && chosen.includes('failover')) for (const system of order) await runFailover(system);
}

/** @param {number[]} order */
async function runWithPauses(order) {
  const clusters = [], chosenOperations = operations.filter(({ id }) => chosen.includes('pauses') || chosen.includes(id));
  try {
    for (const system of order) clusters.push(await starters[system]({ shards: 2, members: 3 }));
    await sleep(SETTLING_MS);
    for await (const { name, times } of measureWithPauses(clusters.map(({ port }) => port), chosenOperations, order.indexOf(MONGODB)))
      order.forEach((system, i) => record(name, system, { latency: median(times[i]), slowest: Math.max(...times[i]) }));
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}

/** @param {number[]} order */
async function runPlainSet(order) {
  const clusters = [], chosenQueries = queries.filter(({ id }) => chosen.includes('queries') || chosen.includes(id));
  if (chosen.some(name => loadedRows.includes(name))) await runWorkloads(order, 3, 0);
  if (!chosenQueries.length) return;
  try {
    for (const system of order) {
      const cluster = clusters[system] = await starters[system]({ shards: 0, members: 3 });
      cluster.client = await new MongoClient(`mongodb://127.0.0.1:${cluster.port}/?replicaSet=rs0`).connect();
      cluster.shards = await connectMembers(cluster);
      const prepare = () => prepareQueries(cluster.client.db('queries')).then(() => true);
      if (!await skipIfRejected(chosenQueries, () => detectRejection(system === MONGODB, prepare))) return;
      await flush(cluster);
    }
    for (const query of chosenQueries) {
      const times = await skipIfRejected([query], () => measureQuery(clusters.map(({ client }) => client.db('queries')), query));
      times?.forEach((own, system) => record(query.name, system, { latency: median(own), slowest: Math.max(...own) }));
    }
  } finally {
    await stopAll(clusters);
  }
}

/** @param {number[]} order */
async function runOperators(order) {
  const clusters = [], rows = operatorRows.filter(row => selectorsOf(row).some(name => chosen.includes(name)));
  try {
    for (const system of order) {
      const cluster = clusters[system] = await starters[system]({ shards: 0, members: 1 });
      cluster.client = await connect(cluster.port);
      cluster.shards = await connectMembers(cluster);
      await prepareOperators(cluster.client, rows);
      await flush(cluster);
    }
    for (const row of rows) {
      const samples = await skipIfRejected([{ name: row.id }], () => measureOperator(clusters, order, row));
      samples?.forEach((sample, system) => record(row.id, system, sample));
    }
  } finally {
    await stopAll(clusters);
  }
}

/**
 * @param {number[]} order
 * @param {number} shards
 */
async function runDomains(order, shards) {
  const clusters = [];
  try {
    for (const system of order) {
      const cluster = clusters[system] = await starters[system]({ shards, members: 1 });
      cluster.client = await connect(cluster.port);
      cluster.shards = await connectMembers(cluster);
      if (shards) await command(cluster.port, { balancerStop: 1 });
    }
    for (const domain of Object.keys(domains).filter(name => chosen.includes(name))) await runDomain(clusters, order, domain, shards > 0);
  } finally {
    await stopAll(clusters);
  }
}

/** @param {import('./table.mjs').Build} build */
function printConditions(build) {
  const version = /\d+\.\d+\.\d+/.exec(execFileSync(process.env.SHARDLET, ['--version'], { encoding: 'utf8' }))[0];
  const driver = createRequire(import.meta.url)('mongodb/package.json').version;
  console.log(`The figures are ${runs > 1 ? `the medians of ${runs} runs` : 'from one run'} of shardlet ${version}, ${describeBuild(build)}`
    + ` and the driver ${driver}, on ${os.availableParallelism()} cores with ${Math.round(os.totalmem() / 2 ** 30)} GB of memory.`);
}

const build = await readBuild(programs);
console.log(`shardlet is compared with ${describeBuild(build)}.`);
if (build.debug) console.log('A debug build is slower than a release build, so these figures favour shardlet.');
for (const shape of chosenShapes.map(name => shapes[name]).filter(({ rows }) => rows.some(row => chosen.includes(row)))) {
  console.log(`\n### ${shape.title}\n`);
  for (let run = 0; run < runs; run++) await shape.run(run % 2 ? [1, 0] : [0, 1]);
  printTables(build);
  printConditions(build);
}
