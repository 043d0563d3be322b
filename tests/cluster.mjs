// Clusters for tests that are scripts.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { MaxKey, MinKey, MongoClient } from 'mongodb';

export const bin = path.resolve(import.meta.dirname, '..', process.env.BIN ?? 'build');

export async function freePort() {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

export async function startCluster(shards, members) {
  const launcher = spawn(path.join(bin, 'shardlet'), ['up', '--temporary', '--port', '0', '--shards', shards, '--members', members, '--json', '--with', process.pid], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [line] = await Promise.race([once(createInterface(launcher.stdout), 'line'), once(launcher, 'exit').then(() => assert.fail('the cluster did not start'))]);
  launcher.stdout.resume();
  const { uri, port } = JSON.parse(line), client = new MongoClient(uri), clients = [client], processes = [launcher];
  process.on('exit', () => processes.forEach(p => p.kill()));
  return {
    port,
    client,
    /** Returns a client of it. */
    async addRouter() {
      const { map } = await client.db('admin').command({ getShardMap: 1 }), own = await freePort();
      processes.push(spawn(path.join(bin, 'mongos'), ['--configdb', map.config, '--port', own], { stdio: 'ignore' }));
      clients.push(new MongoClient(`mongodb://127.0.0.1:${own}/`));
      return clients.at(-1).connect();
    },
    async stop() {
      await Promise.all(clients.map(c => c.close()));
      await Promise.all(processes.map(p => p.kill() && once(p, 'exit')));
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
