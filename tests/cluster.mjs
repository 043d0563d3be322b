// Starts clusters and single daemons for tests that are scripts. BIN names the directory with the programs (default: build).
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { MaxKey, MinKey, MongoClient } from 'mongodb';
import { Cluster } from '../deploy/npm/index.mjs';

export const bin = path.resolve(import.meta.dirname, '..', process.env.BIN ?? 'build');

// These ports are below the range of outgoing connections, so a client cannot take the port of a daemon that restarts.
const FIRST_PORT = 20000, PORTS = 7000;
let nextPort = Math.floor(Math.random() * PORTS);

function isFree(port) {
  const server = net.createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(() => once(server.close(), 'close')).then(() => true, () => false);
}

/** Returns the first of `count` consecutive free ports. */
export async function freePort(count = 1) {
  for (;;) {
    const first = FIRST_PORT + nextPort;
    nextPort = (nextPort + count) % PORTS;
    if ((await Promise.all(Array.from({ length: count }, (_, i) => isFree(first + i)))).every(Boolean)) return first;
  }
}

export function isListening(port) {
  const socket = net.connect(port, '127.0.0.1');
  return once(socket, 'connect').then(() => true, () => false).finally(() => socket.destroy());
}

const running = new Set();
process.on('exit', () => running.forEach(child => child.kill('SIGKILL')));

/**
 * Starts a program, whose path is relative to BIN. The program is killed when this process exits, and its standard error is printed when it exits.
 * `wrapper` is a command that executes its arguments. The other options are those of spawn().
 */
export function startDaemon(program, args, { wrapper = [], ...options } = {}) {
  const [command, ...words] = [...wrapper, path.resolve(bin, program), ...args];
  const child = spawn(command, words, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  let errors = '', starting = false;
  const daemon = {
    child,
    lines: [], // of its standard output
    output: createInterface(child.stdout).on('line', line => daemon.lines.push(line)),
    exit: null, // becomes {code, signal}
    exited: once(child, 'close').then(([code, signal]) => {
      running.delete(child);
      if (!starting) process.stderr.write(errors);
      return daemon.exit = { code, signal };
    }),
    /** Returns the first truthy result of `condition`. If the program exits first, throws an error whose `stderr` has its standard error. */
    async ready(condition) {
      starting = true;
      for (const end = Date.now() + 120000; Date.now() < end; await sleep(10)) {
        if (daemon.exit) throw Object.assign(new Error(`${program} exited with ${daemon.exit.signal ?? daemon.exit.code}: ${errors}`), { stderr: errors });
        const result = await condition();
        starting = !result;
        if (result) return result;
      }
      throw new Error(`${program} did not become ready: ${condition}`);
    },
    /** Sends the signal, also to a paused program, and returns `exit`. Kills the program if it still runs after a minute. */
    stop(signal = 'SIGTERM') {
      const timer = setTimeout(() => child.kill('SIGKILL'), 60000);
      child.kill('SIGCONT');
      child.kill(signal);
      return daemon.exited.finally(() => clearTimeout(timer));
    },
  };
  running.add(child);
  child.stderr.on('data', text => { errors += text; });
  return daemon;
}

/** Starts a router without waiting for it. */
export async function startRouter(configdb) {
  const port = await freePort();
  return Object.assign(startDaemon('mongos', ['--configdb', configdb, '--port', port]), { port, host: `127.0.0.1:${port}` });
}

/** Starts a cluster with the npm package and the programs in BIN. */
export function launchCluster(options) {
  process.env.SHARDLET = path.join(bin, 'shardlet');
  return Cluster.start(options);
}

/** Starts a temporary cluster with a client. */
export async function startCluster(shards, members) {
  const cluster = await launchCluster({ shards, members }), client = new MongoClient(cluster.uri), clients = [client], routers = [];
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
