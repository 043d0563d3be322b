// Runs the fault commands with --uri.
import assert from 'node:assert/strict';
import { Cluster } from './manual-cluster.mjs';
import { expectExit, shardlet } from './program.mjs';
import { until } from './wait.mjs';

export const timesOut = collection => assert.rejects(collection.findOne({}, { maxTimeMS: 300 }), { code: 50 });

export const commandsOn = uri => ({
  /** Runs a command line that must succeed, and returns its JSON. */
  run: async line => JSON.parse(await expectExit(0, [...line.split(' '), '--json', '--uri', uri])),
  async rejects(line, message) {
    const { code, stderr } = await shardlet([...line.split(' '), '--uri', uri]);
    assert.match(stderr, message);
    assert.equal(code, 1);
  },
});

/** Starts a cluster without a launcher. Its daemons allow faults unless `argv` is given. */
export async function startWithoutLauncher(t, options) {
  const cluster = await Cluster.start({ shards: 1, argv: ['--setParameter', 'enableTestCommands=1'], ...options });
  t.after(() => cluster.stop());
  await until(async () => await cluster.client.db('config').collection('mongos').countDocuments() === cluster.routers.length);
  const uri = `mongodb://${cluster.routers.map(router => router.hostPort)}/`;
  return { cluster, uri, ...commandsOn(uri) };
}
