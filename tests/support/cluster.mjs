// Starts clusters with the launcher.
import path from 'node:path';
import { MaxKey, MinKey, MongoClient } from 'mongodb';
import { Cluster } from '../../deploy/npm/index.mjs';
import { startRouter } from './daemon.mjs';
import { bin } from './environment.mjs';
import { reservePorts } from './ports.mjs';
import { until, untilNoError } from './wait.mjs';

/** A busy machine causes no election with this timeout. A killed primary is replaced without waiting for it. */
export const ELECTION_TIMEOUT_MS = 20000;
const PRODUCT_ELECTION_TIMEOUT_MS = 2000;

// add-shard needs the ports that follow the cluster's last port.
const SPARE_SHARDS = 2;

/** Reconfigures each replica set that has several members. Without `millis`, it restores the product's default. */
export async function setElectionTimeout(cluster, millis = PRODUCT_ELECTION_TIMEOUT_MS) {
  const members = (await cluster.status()).filter(member => member.set !== 'mongos');
  await Promise.all([...new Set(members.map(member => member.set))].map(async set => {
    const hosts = members.filter(member => member.set === set).map(member => member.host);
    if (hosts.length === 1) return;
    const client = new MongoClient(`mongodb://${hosts}/`, { replicaSet: set }), admin = client.db('admin');
    // An election can interrupt the command while the short timeout is still in force.
    await untilNoError(async () => {
      const { config } = await admin.command({ replSetGetConfig: 1 });
      config.version++;
      config.settings.electionTimeoutMillis = millis;
      return admin.command({ replSetReconfig: config });
    }).finally(() => client.close());
  }));
}

/** Waits until the running members serve, which the launcher does not promise. A set without a primary cannot recover, so it is skipped. */
function awaitMembers(cluster) {
  return until(async () => {
    const members = await cluster.status(), hasPrimary = set => members.some(member => member.set === set && member.state === 'primary');
    return !members.some(({ set, state }) => ['starting', 'recovering'].includes(state) && hasPrimary(set));
  }, 'the members have recovered');
}

/**
 * Starts a cluster on reserved ports, with the programs in BIN, and waits until its members serve. Its revive() waits for them too.
 * It takes the options of the npm package. Set `waitsForElections` to keep the product's short election timeout, if the test pauses
 * a primary, restarts a whole replica set, or checks that no election occurs.
 */
export async function launchCluster({ waitsForElections = false, ...options } = {}) {
  const { shards = 2, members = options.chaos || shards === 0 ? 3 : 1, routers = 1 } = options;
  const port = options.port ?? await reservePorts(shards ? routers + (1 + shards + SPARE_SHARDS) * members : members) + routers - 1;
  process.env.SHARDLET = path.join(bin, 'shardlet');
  const cluster = await Cluster.start({ ...options, port }), revive = cluster.revive.bind(cluster);
  cluster.revive = target => revive(target).then(outcome => awaitMembers(cluster).then(() => outcome));
  if (members > 1) await awaitMembers(cluster);
  if (members > 1 && !waitsForElections) await setElectionTimeout(cluster, ELECTION_TIMEOUT_MS);
  return cluster;
}

/** Starts a temporary cluster with a client and the product's election timeout. */
export async function startCluster(shards, members) {
  const cluster = await launchCluster({ shards, members, waitsForElections: true }), client = new MongoClient(cluster.uri), clients = [client], routers = [];
  return {
    port: cluster.port,
    client,
    /** Returns a client of it. */
    async addRouter() {
      const { map } = await client.db('admin').command({ getShardMap: 1 }), router = await startRouter(map.config);
      routers.push(router);
      clients.push(new MongoClient(`mongodb://${router.host}/`));
      return clients.at(-1).connect();
    },
    async stop() {
      await Promise.all(clients.map(c => c.close()));
      await Promise.all([cluster, ...routers].map(one => one.stop()));
    },
  };
}

/** A collection of so many ranges of 1,000 customers. Shards are asked themselves: a router's `split` makes one cut at a time. */
export async function shardInto(client, ns, ranges, shards) {
  const admin = client.db('admin'), each = ranges / shards;
  const key = i => ({ customerId: i === 0 ? new MinKey() : i === ranges ? new MaxKey() : i * 1000 });
  await admin.command({ shardCollection: ns, key: { customerId: 1 } });
  const { map } = await admin.command({ getShardMap: 1 });
  const { lastmodEpoch: epoch, timestamp } = await client.db('config').collection('collections').findOne({ _id: ns });
  const parts = Array.from({ length: shards }, (_, i) => ({ first: i * each, min: key(i * each), max: key((i + 1) * each), shard: `sh${((i * 7) % shards) + 1}` }));
  for (const { min } of parts.slice(1)) await admin.command({ split: ns, middle: min });
  for (const { min, max, shard } of parts) await admin.command({ moveRange: ns, min, max, toShard: shard });
  for (const { first, min, max, shard } of parts) {
    const direct = new MongoClient(`mongodb://${map[shard].split('/')[1]}/`), splitKeys = Array.from({ length: each - 1 }, (_, i) => key(first + i + 1));
    await direct.db('admin').command({ splitChunk: ns, from: shard, keyPattern: { customerId: 1 }, epoch, timestamp, min, max, splitKeys });
    await direct.close();
  }
}
