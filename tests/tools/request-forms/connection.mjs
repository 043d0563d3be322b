// A connection that sends each encoding of a request, and that reports source lines as a hook does.
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import zlib from 'node:zlib';
import { BSON } from 'mongodb';

const OP_COMPRESSED = 2012, OP_MSG = 2013, HEADER_BYTES = 16, COMPRESSED_HEADER_BYTES = 25, MORE_TO_COME = 2, ZLIB = 2;
const SEQUENCE_FIELDS = ['documents', 'updates', 'deletes', 'ops', 'nsInfo'];
export const INLINE = 'inline', SEQUENCES = 'with sequences', COMPRESSED = 'compressed';
/** The code of the reply that stands for a closed connection. */
export const CLOSED = 'closed';

const integers = (...values) => Buffer.from(Int32Array.from(values).buffer);

function sequence(field, documents) {
  const bytes = Buffer.concat([Buffer.from(`${field}\0`), ...documents.map(document => BSON.serialize(document))]);
  return Buffer.concat([Buffer.of(1), integers(4 + bytes.length), bytes]);
}

function encode(command, id, encoding, flags) {
  const fields = encoding === SEQUENCES ? SEQUENCE_FIELDS.filter(field => command[field]) : [], body = { ...command, $db: command.$db ?? 'admin' };
  for (const field of fields) delete body[field];
  let bytes = Buffer.concat([integers(flags), Buffer.of(0), BSON.serialize(body), ...fields.map(field => sequence(field, command[field]))]);
  if (encoding === COMPRESSED) bytes = Buffer.concat([integers(OP_MSG, bytes.length), Buffer.of(ZLIB), zlib.deflateSync(bytes)]);
  return Buffer.concat([integers(HEADER_BYTES + bytes.length, id, 0, encoding === COMPRESSED ? OP_COMPRESSED : OP_MSG), bytes]);
}

function decode(message) {
  const bytes = message.readInt32LE(12) === OP_COMPRESSED ? zlib.inflateSync(message.subarray(COMPRESSED_HEADER_BYTES)) : message.subarray(HEADER_BYTES);
  return BSON.deserialize(bytes.subarray(5)); // The body follows the flags and the type of its section.
}

let requestIds = 0;

/** Sends one request at a time, and reconnects if the daemon has closed the socket. */
export class Connection {
  #socket;
  #resolve;

  /** `sites` is the descriptor of the daemon's file of source lines. */
  constructor({ port, sites }, appName) {
    Object.assign(this, { port, sites, appName });
  }

  async #open() {
    const socket = this.#socket = net.connect({ port: this.port, host: '127.0.0.1', noDelay: true });
    let bytes = Buffer.alloc(0);
    socket.on('error', () => {}).on('close', () => {
      this.#socket = undefined;
      this.#resolve?.({ ok: 0, code: CLOSED });
    }).on('data', part => {
      bytes = Buffer.concat([bytes, part]);
      if (bytes.length < HEADER_BYTES || bytes.length < bytes.readInt32LE()) return;
      this.#resolve(decode(bytes));
      bytes = Buffer.alloc(0);
    });
    await once(socket, 'connect');
    const client = { application: { name: this.appName }, driver: { name: 'forms', version: '1' }, os: { type: 'Linux' } };
    await this.send({ hello: 1, client, compression: ['zlib'] });
  }

  /**
   * Returns the reply even if it is an error. A write with w: 0 has no reply, so a hello waits for its end.
   * `sites` holds the flags and positions of the lines that common/tools/tracker/sites.h specifies.
   */
  async send(command, encoding = INLINE, sites = []) {
    if (!this.#socket) await this.#open();
    const id = ++requestIds, flags = command.writeConcern?.w === 0 ? MORE_TO_COME : 0;
    for (const site of sites) fs.writeSync(this.sites, `${this.#socket.localPort} ${id} ${site}\n`);
    this.#socket.write(encode(command, id, encoding, flags));
    return flags ? this.send({ hello: 1 }) : new Promise(resolve => { this.#resolve = resolve; });
  }

  close() {
    this.#socket?.destroy();
  }
}
