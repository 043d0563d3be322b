// Runs all cases on a real MongoDB, and rewrites recorded.txt.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { writeRecorded } from './recorded.mjs';
import { collectInto } from './shape.mjs';

const programs = process.argv[2];
if (!programs || !fs.existsSync(path.join(programs, 'mongod'))) {
  console.error('Usage: node tests/oracle/types/record.mjs DIRECTORY\nThe directory must contain MongoDB\'s mongod and mongos.');
  process.exit(64);
}

// The harness reads BIN when it is imported, and it expects the names of shardlet's programs there.
const links = process.env.BIN = fs.mkdtempSync(path.join(os.tmpdir(), 'real-mongodb-'));
process.on('exit', () => fs.rmSync(links, { recursive: true }));
for (const [name, program] of Object.entries({ mongos: 'mongos', configsvr: 'mongod', shardd: 'mongod' }))
  fs.symlinkSync(path.resolve(programs, program), path.join(links, name));
const { Topology, replicaSet, shardedCluster } = await import('./topologies.mjs');

const shapes = new Map();
for (const cases of [replicaSet, shardedCluster]) {
  const topology = new Topology(collectInto(shapes), ['--wiredTigerCacheSizeGB', '0.25', '--setParameter', 'reshardingMinimumOperationDurationMillis=0']);
  await cases(topology).finally(() => topology.stop('SIGKILL'));
}
writeRecorded(shapes);
