// The clusters that cases run on: shardlet's own, started for the run, and a real MongoDB.
import { launchCluster } from '../support/cluster.mjs';
import { Cluster as ManualCluster } from '../support/manual-cluster.mjs';
import { newFolder } from '../support/outcome.mjs';
import { administer } from '../support/wire.mjs';

/** @typedef {{ host: string, stop: () => void | Promise<void> }} Cluster `host`: its routers' addresses, separated by commas */

/** Whether the process runs under `shardlet test`, whose cluster is then used (tests/under-test.sh). */
export const underTest = Boolean(process.env.SHARDLET_CLUSTER);

/** @param {number} members of each set @returns {Promise<Cluster>} */
export async function startShardlet(members = 1) {
  if (underTest) return { host: String(process.env.MONGODB_URI).split('/')[2], stop() {} };
  // A temporary cluster would be killed at the end, so the sanitizers would not check it for leaks.
  const cluster = await launchCluster({ shards: 2, members, data: newFolder('oracle'), setParameter: { syncFiles: false } });
  return { host: `127.0.0.1:${cluster.port}`, stop: () => cluster.stop() };
}

/** Starts a replica set of one member, without a router. @returns {Promise<Cluster>} */
export async function startPlainSet(mongodb = false) {
  const cluster = new ManualCluster({ mongodb, argv: ['--setParameter', mongodb ? 'enableTestCommands=1' : 'syncFiles=false'] });
  const { members } = await cluster.replicaSet(mongodb ? 'mongod' : 'shardd', 'plain', 1);
  return { host: members[0].hostPort, stop: () => cluster.stop() };
}

/** Starts a cluster of two shards with the programs in MONGODB. @returns {Promise<Cluster>} */
export async function realMongoDB() {
  const cluster = await ManualCluster.start({ mongodb: true, argv: ['--setParameter', 'enableTestCommands=1'] });
  return { host: cluster.routers[0].hostPort, stop: () => cluster.stop() };
}

/** @param {string} host @returns {Promise<string[]>} */
export const shardNames = async host => (await administer(host.split(',')[0], { listShards: 1 })).shards.map((/** @type {{ _id: string }} */ s) => s._id);

/** The balancer is off, and what has moved away is deleted at once, so that a chunk can come back at once. @param {string} hosts */
export async function prepareForMoves(hosts) {
  const [host] = hosts.split(',');
  await administer(host, { balancerStop: 1 });
  const { shards } = await administer(host, { listShards: 1 });
  for (const shard of shards)
    for (const member of shard.host.split('/')[1].split(',')) await administer(member, { setParameter: 1, orphanCleanupDelaySecs: 0 });
}
