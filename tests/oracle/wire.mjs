// One connection to a server, which sends a command as BSON and gives the reply's bytes. Not the driver: its objects lose the
// order of numeric field names, fields given twice and some types, and its sessions and retries hide what the server answers.
import net from 'node:net';
import { BSON } from 'mongodb';
import { PATIENCE_MS } from '../support/wait.mjs';

const OP_MSG = 2013, HEADER = 16, BODY = HEADER + 4 + 1; // flags, the kind of the only section
const deadlineMs = Number(process.env.PATIENCE) * 1000 || PATIENCE_MS;

const STABLE_COMMANDS = new Set(`aggregate bulkWrite collMod count create createIndexes delete drop dropDatabase dropIndexes explain find
  findAndModify getMore insert killCursors listCollections listDatabases listIndexes update`.split(/\s+/));
const UNSTABLE_STAGE = /^\$(currentOp|indexStats|list|planCacheStats|shardedDataDistribution)/;

/** @param {object} command */
function inStableApi(command) {
  const fields = command instanceof Map ? command : new Map(Object.entries(command));
  return STABLE_COMMANDS.has([...fields.keys()][0]) && !fields.has('apiVersion') && !fields.has('apiStrict') &&
    !UNSTABLE_STAGE.test(Object.keys(fields.get('pipeline')?.[0] ?? {})[0] ?? '');
}

export class Connection {
  /** @param {string} host HOST:PORT, or a URI whose first host is taken */
  static async open(host) {
    const [name, port] = host.replace(/^mongodb:\/\//, '').split(/[,/?]/)[0].split(':');
    const connection = new Connection();
    connection.socket = net.connect(Number(port ?? 27017), name);
    connection.socket.setNoDelay(true);
    await new Promise((resolve, reject) => connection.socket.once('connect', resolve).once('error', reject));
    connection.socket.on('data', chunk => connection.received(chunk));
    connection.socket.on('error', error => connection.ended(error));
    connection.socket.on('close', () => connection.ended(new Error(`${host} closed the connection`)));
    return connection;
  }

  constructor() {
    /** @type {Buffer[]} */ this.chunks = [];
    this.size = 0;
    this.requestId = 0;
    /** Declare the strict Stable API in every command that belongs to it. */
    this.apiStrict = false;
    /** @type {{ resolve: (reply: Buffer) => void, reject: (error: Error) => void, timer: NodeJS.Timeout } | null} */
    this.waiting = null;
  }

  /** The reply's document. One command at a time. @param {string} db @param {object} command @returns {Promise<Buffer>} */
  async send(db, command) {
    if (this.error) throw this.error;
    const envelope = { ...(this.apiStrict && inStableApi(command) ? { apiVersion: '1', apiStrict: true } : {}), $db: db };
    const body = BSON.serialize(command instanceof Map ? new Map([...command, ...Object.entries(envelope)]) : { ...command, ...envelope });
    const head = Buffer.alloc(BODY);
    head.writeInt32LE(BODY + body.length, 0);
    head.writeInt32LE(++this.requestId, 4);
    head.writeInt32LE(OP_MSG, 12);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.ended(new Error(`no answer within ${deadlineMs} ms to ${Object.keys(command)[0]}`)), deadlineMs);
      this.waiting = { resolve, reject, timer };
      this.socket.write(Buffer.concat([head, body]));
    });
  }

  /** The same, parsed; an error where the server answers one. @param {string} db @param {object} command */
  async run(db, command) {
    const reply = BSON.deserialize(await this.send(db, command));
    const failed = reply.ok !== 1 ? reply : reply.writeErrors?.[0];
    if (failed) throw Object.assign(new Error(`${Object.keys(command)[0]} on ${db}: ${failed.errmsg}`), { code: failed.code });
    return reply;
  }

  /** @param {Buffer} chunk */
  received(chunk) {
    this.chunks.push(chunk);
    this.size += chunk.length;
    if (this.size < 4) return;
    if (this.chunks[0].length < 4) this.chunks = [Buffer.concat(this.chunks)];
    const length = this.chunks[0].readInt32LE(0);
    if (this.size < length) return;
    const message = Buffer.concat(this.chunks);
    this.chunks = [];
    this.size = 0;
    const waiting = this.waiting;
    this.waiting = null;
    if (!waiting) return;
    clearTimeout(waiting.timer);
    waiting.resolve(message.subarray(BODY, length));
  }

  /** @param {Error} error */
  ended(error) {
    this.error ??= error;
    this.socket.destroy();
    if (!this.waiting) return;
    clearTimeout(this.waiting.timer);
    this.waiting.reject(this.error);
    this.waiting = null;
  }

  close() {
    this.ended(new Error('closed'));
  }
}
