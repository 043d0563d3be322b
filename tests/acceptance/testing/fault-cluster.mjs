// Starts a cluster for the tests of faults.
import { execFile } from 'node:child_process';
import { MongoClient } from 'mongodb';
import { launchCluster } from '../../support/cluster.mjs';
import { newFolder } from '../../support/outcome.mjs';

export async function startCluster(options) {
  const folder = newFolder('cluster'), clients = [];
  const cluster = await launchCluster({ data: `${folder}/data`, ...options });
  const connect = (uri, settings) => clients[clients.push(new MongoClient(uri, settings)) - 1];
  return {
    cluster, connect,
    /** Connects directly to a member of a set that is in this state. */
    async member(set, state) {
      const { host } = (await cluster.status()).find(m => m.set === set && m.state === state);
      return connect(`mongodb://${host}/`, { directConnection: true });
    },
    /** Runs the command line on this cluster. */
    shardlet: (...words) => new Promise(resolve => execFile(process.env.SHARDLET, [...words, '--data', cluster.data],
      (error, out, errors) => resolve({ code: error?.code ?? 0, text: out + errors }))),
    async stop() {
      await Promise.all(clients.map(client => client.close()));
      await cluster.stop();
    },
  };
}
