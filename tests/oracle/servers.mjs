// The clusters that cases run on: shardlet's own, started for the run, and a real MongoDB.
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { Connection } from './wire.mjs';

const root = path.resolve(import.meta.dirname, '../..');
const daemons = 10, startMs = 60000;

/** @typedef {{ host: string, stop: () => void }} Cluster `host`: its routers' addresses, separated by commas */

/** Whether the process runs under `shardlet test`, whose cluster is then used (tests/under-test.sh). */
export const underTest = Boolean(process.env.SHARDLET_CLUSTER);

/** A port that is free, and with it those after it. Below the range of outgoing connections. */
async function freePorts() {
  const free = (/** @type {number} */ port) => new Promise(r => {
    const s = net.createServer();
    s.on('error', () => r(false)).listen(port, '127.0.0.1', () => s.close(() => r(true)));
  });
  for (;;) {
    const first = 20000 + Math.floor(Math.random() * 7000);
    const all = await Promise.all([...Array(daemons).keys()].map(i => free(first + i)));
    if (all.every(Boolean)) return first;
  }
}

/** @param {string} bin the folder with the daemons @param {number} members of each set @returns {Promise<Cluster>} */
export async function startShardlet(bin, members = 1) {
  if (underTest) return { host: String(process.env.MONGODB_URI).split('/')[2], stop() {} };
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-oracle-')), port = await freePorts();
  const env = { ...process.env, PORT: String(port), DATA: path.join(folder, 'data'), BIN: bin, SHARDS: '2', MEMBERS: String(members) };
  const script = path.join(root, 'deploy/local-cluster.sh');
  const run = spawn(script, ['start'], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const stop = () => {
    spawnSync(script, ['stop'], { env, stdio: 'ignore' });
    fs.rmSync(folder, { recursive: true, force: true });
  };
  let said = '';
  const up = await new Promise(resolve => {
    const heard = (/** @type {Buffer} */ data) => (said += data).includes('cluster is up') && resolve(true);
    run.stdout.on('data', heard);
    run.stderr.on('data', heard);
    run.on('exit', () => resolve(false));
    setTimeout(() => resolve(false), startMs).unref();
  });
  if (!up) {
    stop();
    throw new Error(`the cluster did not start:\n${said}`);
  }
  return { host: `127.0.0.1:${port}`, stop };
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
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'real-mongodb-')), port = await freePorts();
  const started = spawnSync(program, ['start', String(port), folder], { stdio: ['ignore', 'ignore', 'inherit'], cwd: root });
  const stop = () => {
    spawnSync(program, ['stop', folder], { stdio: 'ignore', cwd: root });
    fs.rmSync(folder, { recursive: true, force: true });
  };
  if (started.status === 0) return { host: `127.0.0.1:${port}`, stop };
  stop();
  throw new Error(`${program} did not start a server`);
}

/** @param {string} host @param {object} command */
async function administer(host, command) {
  const connection = await Connection.open(host);
  try {
    return await connection.run('admin', command);
  } finally {
    connection.close();
  }
}

/** @param {string} host @returns {Promise<string[]>} */
export const shardNames = async host => (await administer(host, { listShards: 1 })).shards.map((/** @type {{ _id: string }} */ s) => s._id);

/** The balancer is off, and what has moved away is deleted at once, so that a chunk can come back at once. @param {string} host */
export async function prepareForMoves(host) {
  await administer(host, { balancerStop: 1 });
  const { shards } = await administer(host, { listShards: 1 });
  for (const shard of shards)
    for (const member of shard.host.split('/')[1].split(',')) await administer(member, { setParameter: 1, orphanCleanupDelaySecs: 0 });
}
