// The daemons that the cases run on, and a client that sends commands with encoded operands.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { BSON } from 'mongodb';
import { initiate } from '../support/manual-cluster.mjs';
import { Server } from '../support/server.mjs';
import { until } from '../support/wait.mjs';
import * as wire from '../support/wire.mjs';
import { encode } from './operands.mjs';

/** Sends a command on a new connection. Resolves to the reply, or to `{ closed: true }` if the daemon closes the connection. */
export function send(port, command, database = 'admin') {
  const { bytes } = encode({ ...command, $db: database });
  return wire.send(port, bytes, { fieldsAsRaw: { firstBatch: true } }).catch(error => BSON.BSONError.isBSONError(error) ? Promise.reject(error) : { closed: true });
}

/** Like send(), but requires success. */
export async function run(port, command, database) {
  const reply = await send(port, command, database);
  assert.ok(reply.ok && !reply.writeErrors, `${Object.keys(command)[0]}: ${JSON.stringify(reply).slice(0, 300)}`);
  return reply;
}

/** A server whose processor time and slow steps are measured. */
export class Daemon extends Server {
  logged = 0;

  /** Starts a router, or a replica set of one member if `set` is given. */
  static async create(program, options, set) {
    const d = new Daemon(program, { argv: ['--logappend', ...options, ...set ? ['--replSet', set] : []] });
    await d.serve(set);
    return d;
  }

  /** Starts the daemon, initiates `newSet` if it is given, and waits until the daemon accepts writes. */
  async serve(newSet) {
    await this.launch(async () => (await send(this.port, { ping: 1 })).ok);
    if (newSet) await initiate([this]);
    await until(async () => (await send(this.port, { hello: 1 })).isWritablePrimary);
  }

  get running() {
    return this.process.exitCode === null && !this.process.signalCode;
  }

  /** The processor time of all threads in milliseconds, or the last known value after the process has ended. */
  get used() {
    try {
      const stat = fs.readFileSync(`/proc/${this.process.pid}/stat`, 'utf8').split(' ');
      this.lastUsed = (Number(stat[13]) + Number(stat[14])) * 10;
    } catch (error) {
      if (!['ENOENT', 'ESRCH'].includes(error.code)) throw error;
    }
    return this.lastUsed;
  }

  /** Returns the attributes of the slow steps that were logged since the last call. */
  takeSlowSteps() {
    const file = fs.openSync(this.log), bytes = Buffer.alloc(fs.fstatSync(file).size - this.logged);
    fs.readSync(file, bytes, 0, bytes.length, this.logged);
    fs.closeSync(file);
    const whole = bytes.subarray(0, bytes.lastIndexOf('\n') + 1);
    this.logged += whole.length;
    return whole.toString().split('\n').filter(line => line.includes('"Slow step')).map(line => JSON.parse(line).attr);
  }
}
