// A replica set of one member, whose data directory a test can change between starts. BIN names the build directory.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { after } from 'node:test';
import { MongoClient } from 'mongodb';
import { until } from '../operating/cluster.mjs';

export const program = path.resolve(import.meta.dirname, '../../..', process.env.BIN ?? 'build', 'shardd');

async function freePort() {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** Creates and initiates a member. Its process and its files are removed when the enclosing test or file ends. */
export const newMember = (...options) => newMemberUnder([], ...options);

/** Like newMember(), but runs the daemon through a command that ends by executing its arguments. */
export async function newMemberUnder(wrapper, ...options) {
  const [command, ...prefix] = [...wrapper, program];
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'shardlet-member.')), port = await freePort();
  let child, closed;
  const m = {
    folder,
    host: `127.0.0.1:${port}`,
    data: `${folder}/data`,
    log: `${folder}/member.log`,
    /** Starts the daemon and waits until `hello` reports the state. Returns the daemon's message if it refuses to start. */
    async start(initiate = false, state = 'isWritablePrimary') {
      let refusal = '';
      fs.writeFileSync(m.log, '');
      child = spawn(command, [...prefix, '--replSet', 'set', '--port', port, '--dbpath', m.data, '--logpath', m.log, ...options], { stdio: ['ignore', 'ignore', 'pipe'] });
      closed = once(child, 'close');
      child.stderr.on('data', text => { refusal += text; });
      await until(() => child.exitCode !== null || fs.readFileSync(m.log, 'utf8').includes('Waiting for connections'));
      if (child.exitCode !== null) return closed.then(() => refusal);
      m.client = new MongoClient(`mongodb://127.0.0.1:${port}/`, { directConnection: true });
      m.db = m.client.db('test');
      if (initiate) await m.client.db('admin').command({ replSetInitiate: { _id: 'set', members: [{ _id: 0, host: `127.0.0.1:${port}` }] } });
      await until(async () => (await m.db.command({ hello: 1 }))[state]);
    },
    async stop(signal = 'SIGTERM') {
      if (child.exitCode !== null || child.signalCode) return;
      await m.client.close();
      child.kill(signal);
      const [code] = await closed;
      if (signal === 'SIGTERM') assert.equal(code, 0);
    },
    /** Lists the files of the data directory, relative to it. */
    files: () => fs.readdirSync(m.data, { recursive: true }).filter(name => fs.statSync(`${m.data}/${name}`).isFile()),
  };
  after(async () => {
    await m.stop();
    fs.rmSync(folder, { recursive: true });
  });
  fs.mkdirSync(m.data);
  assert.equal(await m.start(true), undefined);
  return m;
}
