// A minimal wire client. It sends messages that were serialized before the measurement, and it does not decode the
// documents in replies, because a driver would use more processor time than the servers.
import { once } from 'node:events';
import net from 'node:net';
import { BSON, Long, UUID } from 'mongodb';

const OP_MSG = 2013, HEADER_BYTES = 21;
const RETRYABLE = ['insert', 'update', 'delete'];

export class Connection {
  #socket;
  #chunks = [];
  #received = 0;
  #waiting;
  #session = { id: new UUID() };
  #transactions = 0;

  static async open(port) {
    const connection = new Connection(), socket = net.connect({ port, host: '127.0.0.1', noDelay: true });
    connection.#socket = socket;
    await once(socket, 'connect');
    socket.on('data', chunk => connection.#receive(chunk));
    socket.on('error', error => connection.#waiting?.reject(error));
    socket.on('close', () => connection.#waiting?.reject(new Error(`The connection to port ${port} was closed.`)));
    return connection;
  }

  close() {
    this.#socket.destroy();
  }

  /** Serializes a command for this connection. As with a driver, it has a session, and a write is retryable. */
  prepare(command) {
    const name = Object.keys(command)[0], field = { insert: 'documents', update: 'updates' }[name];
    const { [field]: statements, ...rest } = command;
    const retry = RETRYABLE.includes(name) ? { txnNumber: Long.fromNumber(++this.#transactions) } : {};
    const parts = [Buffer.alloc(HEADER_BYTES), BSON.serialize({ ...rest, $db: command.$db ?? 'bench', lsid: this.#session, ...retry })];
    if (statements) {
      const sequence = Buffer.concat([Buffer.from(`\x01....${field}\0`), ...statements.map(statement => BSON.serialize(statement))]);
      sequence.writeInt32LE(sequence.length - 1, 1);
      parts.push(sequence);
    }
    const message = Buffer.concat(parts);
    message.writeInt32LE(message.length, 0);
    message.writeInt32LE(OP_MSG, 12);
    return message;
  }

  /** Sends a prepared message. Resolves to the reply, in which `cursor` stays serialized, or rejects with its error. */
  async send(message) {
    const bytes = await new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      this.#socket.write(message);
    });
    const reply = BSON.deserialize(bytes.subarray(HEADER_BYTES), { raw: true });
    if (reply.ok === 1 && !reply.writeErrors && !reply.writeConcernError) return reply;
    throw new Error(JSON.stringify(BSON.deserialize(bytes.subarray(HEADER_BYTES))).slice(0, 500));
  }

  run(command) {
    return this.send(this.prepare(command));
  }

  #receive(chunk) {
    this.#chunks.push(chunk);
    this.#received += chunk.length;
    if (this.#chunks[0].length < 4) this.#chunks = [Buffer.concat(this.#chunks)];
    if (this.#received < 4 || this.#received < this.#chunks[0].readInt32LE(0)) return;
    const reply = this.#chunks.length > 1 ? Buffer.concat(this.#chunks) : this.#chunks[0];
    this.#chunks = [];
    this.#received = 0;
    this.#waiting.resolve(reply);
  }
}

/** Returns the number of documents in the first batch of a reply. */
export const batchLength = reply => BSON.deserialize(reply.cursor, { raw: true }).firstBatch.length;

/**
 * Runs `count` operations on `clients` connections, and returns their total time and latencies in milliseconds.
 * `operation(i)` returns a command, or a list of commands that run in sequence. `check` receives the last reply of each
 * connection, so that a workload cannot measure a query that finds nothing.
 */
export async function drive(port, { count, clients = 1, operation, check }) {
  const connections = await Promise.all(Array.from({ length: clients }, () => Connection.open(port)));
  const work = connections.map(() => []), latencies = [];
  for (let i = 0; i < count; i++) work[i % clients].push([operation(i)].flat().map(command => connections[i % clients].prepare(command)));
  await Promise.all(connections.map(connection => connection.run({ ping: 1 })));
  const begin = performance.now();
  const replies = await Promise.all(connections.map(async (connection, c) => {
    let reply;
    for (const messages of work[c]) {
      const sent = performance.now();
      for (const message of messages) reply = await connection.send(message);
      latencies.push(performance.now() - sent);
    }
    return reply;
  }));
  const ms = performance.now() - begin;
  for (const connection of connections) connection.close();
  if (check && !replies.every(check)) throw new Error('A reply does not have the expected result.');
  return { ms, latencies };
}
