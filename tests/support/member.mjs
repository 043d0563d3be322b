// A replica set of one member, whose data directory a test can change between starts. BIN names the build directory.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after } from 'node:test';
import { MongoClient } from 'mongodb';
import { bin } from './environment.mjs';
import { initiate } from './manual-cluster.mjs';
import { Server } from './server.mjs';
import { until } from './wait.mjs';

export const program = path.join(bin, 'shardd');

/** Creates and initiates a member. It is stopped when the enclosing test or file ends. */
export const newMember = (...options) => newMemberUnder([], ...options);

/** Like newMember(), but runs the daemon through a command that ends by executing its arguments. */
export async function newMemberUnder(wrapper, ...options) {
  const server = new Server('shardd', { name: 'data', argv: ['--replSet', 'set', ...options], wrapper });
  const m = {
    folder: server.folder,
    data: server.data,
    log: server.log,
    get host() { return server.hostPort; },
    /** Starts the daemon and waits until `hello` reports the state. Returns the daemon's message if it refuses to start. */
    async start(isNew = false, state = 'isWritablePrimary') {
      fs.writeFileSync(m.log, '');
      try {
        await server.launch(() => fs.readFileSync(m.log, 'utf8').includes('Waiting for connections'));
      } catch (error) {
        return error.stderr ?? assert.fail(error);
      }
      m.client = new MongoClient(`mongodb://${m.host}/`, { directConnection: true });
      m.db = m.client.db('test');
      if (isNew) await initiate([server]);
      await until(async () => (await m.db.command({ hello: 1 }))[state]);
    },
    async stop(signal = 'SIGTERM') {
      if (server.exit) return;
      await m.client.close();
      const { code } = await server.stop(signal);
      if (signal === 'SIGTERM') assert.equal(code, 0);
    },
    /** Lists the files of the data directory, relative to it. */
    files: () => fs.readdirSync(m.data, { recursive: true }).filter(name => fs.statSync(`${m.data}/${name}`).isFile()),
  };
  after(() => m.stop());
  assert.equal(await m.start(true), undefined);
  return m;
}
