// Starts a shardlet cluster or a MongoDB cluster of the same shape on loopback, and reads its use of resources from /proc.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../../deploy/npm/index.mjs';
import { reservePorts } from '../../support/ports.mjs';

export const ELECTION_TIMEOUT_MS = 2000; // shardlet's default; MongoDB's is 10,000
const TICK_MS = 1000 / Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }));

/** Creates a data directory that is also removed if the benchmark is interrupted. */
function newFolder() {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-bench.'));
  folders.push(folder);
  return folder;
}
const folders = [];
process.once('exit', () => folders.forEach(folder => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 5 })));

/** Returns a client whose writes are retryable, and are acknowledged only after a majority has synced them. */
export const connect = port => new MongoClient(`mongodb://127.0.0.1:${port}/?directConnection=true&w=majority&journal=true`).connect();

/** Runs an administrative command on a new connection. */
export async function command(port, body) {
  const client = await connect(port);
  return client.db('admin').command(body).finally(() => client.close());
}

// The driver would wait half a second between its attempts, and that would count as time of the start.
const listens = port => eventually(async () => {
  const socket = net.connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.destroy();
});

/** Repeats an action until it succeeds, for at most a minute. */
export async function eventually(action) {
  for (const end = Date.now() + 60000; ; await sleep(5)) {
    try {
      return await action();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

const primaryPort = members => eventually(async () => {
  for (const { port } of members) if ((await command(port, { hello: 1 })).isWritablePrimary) return port;
  throw new Error('The replica set has no primary.');
});

// Both functions return {port, folder, daemons: [{set, port, pid}], stop}. Without shards, the port is that of the primary of rs0.

export async function startShardlet({ shards, members }) {
  const folder = newFolder();
  const cluster = await Cluster.start({ shards, members, data: folder });
  const daemons = (await cluster.status()).map(({ set, host, pid }) => ({ set, port: Number(host.split(':')[1]), pid }));
  const stop = () => cluster.stop().then(() => fs.rmSync(folder, { recursive: true }));
  return { port: shards ? daemons.find(daemon => daemon.set === 'mongos').port : await primaryPort(daemons), folder, daemons, stop };
}

/** `programs` is the directory with mongod and mongos. `fastFailover` gives MongoDB the election timeout of shardlet. */
export async function startMongoDB(programs, { shards, members, fastFailover }) {
  const folder = newFolder(), daemons = [], children = [];
  const kill = () => children.forEach(child => child.kill('SIGKILL'));
  process.prependOnceListener('exit', kill);

  async function start(program, set, ...options) {
    const port = await reservePorts(), data = `${folder}/${port}`;
    if (program === 'mongod') options.push('--replSet', set, '--dbpath', fs.mkdirSync(data, { recursive: true }));
    const child = spawn(path.join(programs, program), ['--port', port, '--bind_ip', '127.0.0.1', '--logpath', `${data}.log`, '--nounixsocket', ...options], { stdio: 'ignore' });
    await once(child, 'spawn');
    children.push(child);
    daemons.push({ set, port, pid: child.pid });
    await listens(port);
    return port;
  }

  async function startSet(set, ...role) {
    const ports = await Promise.all(Array.from({ length: members }, () => start('mongod', set, ...role, '--wiredTigerCacheSizeGB', '1')));
    const hosts = ports.map(port => `127.0.0.1:${port}`);
    const settings = { electionTimeoutMillis: ELECTION_TIMEOUT_MS, heartbeatIntervalMillis: ELECTION_TIMEOUT_MS / 4 };
    await command(ports[0], { replSetInitiate: { _id: set, configsvr: set === 'cfg', members: hosts.map((host, _id) => ({ _id, host })), ...fastFailover && { settings } } });
    // A new set would otherwise wait for its election timeout, and that would count as time of the start.
    if (members > 1) await eventually(() => command(ports[0], { replSetStepUp: 1 }));
    return `${set}/${hosts}`;
  }

  async function startSharded() {
    const [config, ...sets] = await Promise.all([startSet('cfg', '--configsvr'), ...Array.from({ length: shards }, (_, i) => startSet(`sh${i + 1}`, '--shardsvr'))]);
    const port = await start('mongos', 'mongos', '--configdb', config);
    for (const addShard of sets) await eventually(() => command(port, { addShard }));
    return port;
  }

  async function stop() {
    const ended = children.filter(child => child.exitCode === null && !child.signalCode).map(child => once(child, 'exit'));
    process.off('exit', kill);
    kill();
    await Promise.all(ended);
    fs.rmSync(folder, { recursive: true });
  }
  return { port: await (shards ? startSharded() : startSet('rs0').then(() => primaryPort(daemons))), folder, daemons, stop };
}

/**
 * Returns the version and the kind of build of the mongod in `programs`. Starts it, because `mongod --version` does not reveal a debug build.
 * @param {string} programs
 * @returns {Promise<import('./table.mjs').Build>}
 */
export async function readBuild(programs) {
  const server = await startMongoDB(programs, { shards: 0, members: 1 });
  const { version, debug } = await command(server.port, { buildInfo: 1 }).finally(server.stop);
  return { version, debug };
}

/** Returns the daemons' processor time and bytes written so far, and their resident memory. */
export function resources(cluster) {
  const total = { processorMs: 0, writtenBytes: 0, residentBytes: 0 };
  for (const { pid } of cluster.daemons) {
    const read = name => fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
    const [user, system] = read('stat').split(') ').at(-1).split(' ').slice(11, 13).map(Number);
    total.processorMs += (user + system) * TICK_MS;
    total.writtenBytes += Number(/^write_bytes: (\d+)/m.exec(read('io'))[1]);
    total.residentBytes += 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(read('status'))[1]);
  }
  return total;
}

/**
 * Makes the shards' members apply all writes and store the changes that they hold in memory, so that a workload pays for its deferred work.
 * @param {{shards: MongoClient[][]}} cluster Has a client for each member of each shard, because a router sends `fsync` only to the primaries.
 */
export const flush = cluster => Promise.all(cluster.shards.map(async members => {
  const lastWrite = async member => (await member.db('admin').command({ hello: 1 })).lastWrite.opTime.ts;
  const newest = (await Promise.all(members.map(lastWrite))).reduce((a, b) => a.greaterThan(b) ? a : b);
  await Promise.all(members.map(async member => {
    await eventually(async () => {
      if (newest.greaterThan(await lastWrite(member))) throw new Error('A secondary has not caught up with its primary.');
    });
    await member.db('admin').command({ fsync: 1 });
  }));
}));

/** Returns the disk space of the data directories, without the daemons' log files. */
export const diskBytes = cluster => fs.readdirSync(cluster.folder, { recursive: true }).filter(name => !name.endsWith('.log'))
  .reduce((sum, name) => sum + 512 * (fs.statSync(path.join(cluster.folder, name), { throwIfNoEntry: false })?.blocks ?? 0), 0);
