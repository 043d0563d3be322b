// Starts a replica set or a sharded cluster with the programs in BIN or in MONGODB, and runs all cases on it.
import { Server } from '../../support/server.mjs';
import { collectionCases, dropAndReadEvents } from './collection-cases.mjs';
import { Probe } from './probe.mjs';
import { daemonCases, initiate, removeShardCases, replicaSetCases, shardingCases, statusCases } from './server-cases.mjs';

export class Topology {
  /** @param {import('./probe.mjs').Observer} observe @param {string[]} memberOptions are given to each daemon that stores data */
  constructor(observe, memberOptions, mongodb = false) {
    this.mongodb = mongodb;
    this.observe = observe;
    this.memberOptions = memberOptions;
    /** @type {Server[]} */ this.servers = [];
    /** @type {Probe[]} */ this.probes = [];
  }

  /** Starts a daemon, and returns its address. @param {string} kind @param {string[]} options */
  async start(kind, ...options) {
    const argv = [...options, '--setParameter', 'enableTestCommands=1', ...kind === 'mongos' ? [] : this.memberOptions];
    const server = new Server(kind, { argv, mongodb: this.mongodb });
    this.servers.push(server);
    return (await server.start()).hostPort;
  }

  /** @param {string} host @param {string} form */
  async probe(host, form) {
    const probe = await Probe.open(host, form, this.observe);
    this.probes.push(probe);
    return probe;
  }

  /** @param {string} [signal] */
  async stop(signal) {
    for (const probe of this.probes) probe.connection.close();
    await Promise.all(this.servers.map(server => server.stop(signal)));
  }
}

/** @param {Topology} topology */
export async function replicaSet(topology) {
  const hosts = await Promise.all([1, 2, 3].map(() => topology.start('shardd', '--replSet', 'set')));
  const p = await topology.probe(hosts[0], 'set');
  await initiate(p, 'set', hosts);
  const { operationTime } = await p.prepare({ create: 'c', writeConcern: { w: 3 } });
  await p.run({ profile: 2 });
  await collectionCases(p);
  await p.run({ profile: 0 });
  await p.documents({ find: 'system.profile', batchSize: 1000 }, entry => `system.profile ${entry.op}`);
  await replicaSetCases(p, await topology.probe(hosts[1], 'secondary'));
  await daemonCases(p);
  await dropAndReadEvents(p, operationTime);
  await p.admin({ replSetStepDown: 60, secondaryCatchUpPeriodSecs: 0, force: true });
}

/** @param {Topology} topology */
export async function shardedCluster(topology) {
  const [config, ...shards] = await Promise.all(['cfg', 'sh1', 'sh2'].map(async name => {
    const [kind, role, form] = name === 'cfg' ? ['configsvr', '--configsvr', 'configsvr'] : ['shardd', '--shardsvr', 'shard'];
    const host = await topology.start(kind, role, '--replSet', name), probe = await topology.probe(host, form);
    await initiate(probe, name, [host]);
    return { address: `${name}/${host}`, probe };
  }));
  const host = await topology.start('mongos', '--configdb', config.address);
  const [router, unsharded, sharded] = await Promise.all(['router', 'unsharded', 'sharded'].map(form => topology.probe(host, form)));
  await router.admin({ balancerStop: 1 });
  for (const { address } of shards) await router.admin({ addShard: address });
  await router.admin({ enableSharding: 'unsharded', primaryShard: 'sh1' });
  const { operationTime } = await router.admin({ enableSharding: 'sharded', primaryShard: 'sh1' });
  await sharded.admin({ shardCollection: sharded.ns, key: { _id: 1 } });
  await sharded.admin({ split: sharded.ns, middle: { _id: 10 } });
  await sharded.admin({ moveChunk: sharded.ns, find: { _id: 10 }, to: 'sh2', _waitForDelete: true });
  for (const p of [unsharded, sharded]) await collectionCases(p);
  await shardingCases(sharded, shards[0].probe);
  await statusCases(config.probe);
  await daemonCases(router);
  for (const p of [unsharded, sharded]) await dropAndReadEvents(p, operationTime);
  await removeShardCases(router);
}
