// Starts a cluster for the tests of faults, and checks afterwards that no sanitizer has reported anything.
// BIN names the folder with the programs (build).
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../../deploy/npm/index.mjs';

process.env.SHARDLET = path.resolve(import.meta.dirname, '../../..', process.env.BIN ?? 'build', 'shardlet');

export async function startCluster(options) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-faults.')), clients = [];
  process.env.ASAN_OPTIONS = process.env.UBSAN_OPTIONS = `log_path=${folder}/sanitizer`;
  const cluster = await Cluster.start({ data: `${folder}/data`, ...options });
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
      const reports = fs.readdirSync(folder).filter(name => name.startsWith('sanitizer')).map(name => fs.readFileSync(`${folder}/${name}`, 'utf8'));
      fs.rmSync(folder, { recursive: true });
      if (reports.length) process.exitCode = 1;
      assert.deepEqual(reports, []);
    },
  };
}
