// The clusters that cases run on: shardlet's own, started for the run, and a real MongoDB.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { launchCluster } from '../support/cluster.mjs';
import { root } from '../support/environment.mjs';
import { initiate } from '../support/manual-cluster.mjs';
import { newFolder } from '../support/outcome.mjs';
import { reservePorts } from '../support/ports.mjs';
import { Server } from '../support/server.mjs';
import { administer } from '../support/wire.mjs';

const daemons = 10;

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
export async function startPlainSet() {
  const member = await new Server('shardd', { argv: ['--replSet', 'plain', '--setParameter', 'syncFiles=false'] }).start();
  await initiate([member]);
  return { host: member.hostPort, stop: async () => { await member.stop(); } };
}

/**
 * The real server: REAL_MONGODB_URI names the router of a cluster with two shards, or REAL_MONGODB a program that starts one
 * (`start PORT FOLDER`, the router's port) and ends it (`stop FOLDER`). Its settings are left as they are.
 * @returns {Promise<Cluster>}
 */
export async function realMongoDB() {
  if (process.env.REAL_MONGODB_URI) return { host: process.env.REAL_MONGODB_URI, stop() {} };
  const program = process.env.REAL_MONGODB;
  if (!program) throw new Error('REAL_MONGODB_URI or REAL_MONGODB has to name a real MongoDB; see tests/oracle/README.md');
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'real-mongodb-')), port = await reservePorts(daemons);
  const started = spawnSync(program, ['start', String(port), folder], { stdio: ['ignore', 'ignore', 'inherit'], cwd: root });
  const stop = () => {
    spawnSync(program, ['stop', folder], { stdio: 'ignore', cwd: root });
    fs.rmSync(folder, { recursive: true, force: true });
  };
  if (started.status === 0) return { host: `127.0.0.1:${port}`, stop };
  stop();
  throw new Error(`${program} did not start a server`);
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
