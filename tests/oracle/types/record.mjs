// Runs all cases on a real MongoDB, and rewrites recorded.txt.
import { writeRecorded } from './recorded.mjs';
import { collectInto } from './shape.mjs';
import { Topology, replicaSet, shardedCluster } from './topologies.mjs';

const shapes = new Map();
for (const cases of [replicaSet, shardedCluster]) {
  const topology = new Topology(collectInto(shapes), ['--setParameter', 'reshardingMinimumOperationDurationMillis=0'], true);
  await cases(topology).finally(() => topology.stop('SIGKILL'));
}
writeRecorded(shapes);
