// Sends commands without a driver, which would add sessions, retries and error labels.
import { once } from 'node:events';
import net from 'node:net';
import zlib from 'node:zlib';
import { BSON } from 'mongodb';

export const OP_COMPRESSED = 2012, OP_MSG = 2013, MORE_TO_COME = 2;
const HEADER_BYTES = 16, COMPRESSED_HEADER_BYTES = 25, BODY_OFFSET = 5, ZLIB = 2;

/** @param {number[]} values */
export const integers = (...values) => Buffer.from(Int32Array.from(values).buffer);

/** @param {string} field @param {object[]} documents */
function sequence(field, documents) {
  const bytes = Buffer.concat([Buffer.from(`${field}\0`), ...documents.map(document => BSON.serialize(document))]);
  return [Buffer.of(1), integers(4 + bytes.length), bytes];
}

/**
 * Returns a command or a reply as a message. A command must have the field $db. A Buffer is taken as encoded BSON.
 * @param {object} body @param {{id?: number, responseTo?: number, flags?: number, sequences?: Record<string, object[]>}} [options]
 */
export function encode(body, { id = 0, responseTo = 0, flags = 0, sequences = {} } = {}) {
  const parts = [Buffer.of(0), Buffer.isBuffer(body) ? body : BSON.serialize(body), ...Object.entries(sequences).flatMap(entry => sequence(...entry))];
  return Buffer.concat([integers(parts.reduce((n, part) => n + part.length, HEADER_BYTES + 4), id, responseTo, OP_MSG, flags), ...parts]);
}

/** Compresses a message with zlib. @param {Buffer} message */
export function compress(message) {
  const payload = message.subarray(HEADER_BYTES), packed = zlib.deflateSync(payload);
  return Buffer.concat([integers(COMPRESSED_HEADER_BYTES + packed.length, message.readInt32LE(4), 0, OP_COMPRESSED, OP_MSG, payload.length), Buffer.of(ZLIB), packed]);
}

/** Returns the document of a reply. @param {Buffer} message */
function bodyOf(message) {
  const isCompressed = message.readInt32LE(12) === OP_COMPRESSED;
  return (isCompressed ? zlib.inflateSync(message.subarray(COMPRESSED_HEADER_BYTES)) : message.subarray(HEADER_BYTES)).subarray(BODY_OFFSET);
}

/** Calls `handle` with each complete message that arrives. @param {net.Socket} socket @param {(message: Buffer) => void} handle */
function onMessage(socket, handle) {
  let parts = /** @type {Buffer[]} */ ([]), size = 0, needed = HEADER_BYTES;
  socket.on('data', part => {
    parts.push(part);
    size += part.length;
    while (size >= needed) {
      const bytes = parts.length > 1 ? Buffer.concat(parts) : parts[0], length = bytes.readInt32LE();
      [parts, size, needed] = size < length ? [[bytes], size, length] : [size > length ? [bytes.subarray(length)] : [], size - length, HEADER_BYTES];
      if (bytes.length >= length) handle(bytes.subarray(0, length));
    }
  });
}

/** Opens a socket to HOST:PORT, or to a port on loopback. @param {number | string} address */
export function dial(address) {
  const [port, host = '127.0.0.1'] = String(address).split(':').reverse();
  return net.connect({ host, port: Number(port), noDelay: true });
}

/** A connection whose requests may overlap. The daemon replies to them in order. */
export class Connection {
  /** Says why the connection has ended. All waiting and later requests fail with it. @type {Error | undefined} */
  error;
  /** @type {{resolve: (reply: Buffer) => void, reject: (error: Error) => void}[]} */
  #waiting = [];

  /** @param {number | string | net.Socket} target an address for dial(), or a socket @param {BSON.DeserializeOptions} [decoding] */
  constructor(target, decoding = { promoteLongs: false }) {
    const closed = () => this.close(new Error('The daemon has closed the connection'));
    this.decoding = decoding;
    this.socket = (typeof target === 'object' ? target : dial(target)).on('error', error => this.close(error)).on('end', closed).on('close', closed);
    onMessage(this.socket, message => this.#waiting.shift()?.resolve(bodyOf(message)));
    if (this.socket.destroyed) closed();
  }

  /** Writes the message if there is one, and returns the bytes of the next reply's document. @param {Buffer} [message] @returns {Promise<Buffer>} */
  exchangeBytes(message) {
    if (this.error) return Promise.reject(this.error);
    // Concurrent commands share one system call.
    this.socket.cork();
    process.nextTick(() => this.socket.uncork());
    if (message) this.socket.write(message);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /** Works like exchangeBytes(), but decodes the reply. Returns it even if it is an error. @param {Buffer} [message] */
  async exchange(message) {
    return BSON.deserialize(await this.exchangeBytes(message), this.decoding);
  }

  close(error = new Error('The test has ended the connection')) {
    this.error ??= error;
    this.socket.destroy();
    for (const { reject } of this.#waiting.splice(0)) reject(this.error);
  }
}

/**
 * Runs the command on a new connection, and returns the reply even if it is an error.
 * @param {number | string} address @param {object} command @param {BSON.DeserializeOptions} [decoding]
 */
export function send(address, command, decoding) {
  const connection = new Connection(address, decoding);
  return connection.exchange(encode(command)).finally(() => connection.close());
}

/** Runs a command on the database admin, and throws if it fails. @param {number | string} address @param {object} command */
export async function administer(address, command) {
  const reply = await send(address, { ...command, $db: 'admin' });
  if (!reply.ok) throw Object.assign(new Error(`${Object.keys(command)[0]} on ${address}: ${reply.errmsg}`), { code: reply.code });
  return reply;
}

/**
 * Returns a function that works like send(), but reuses idle connections. If its `signal` aborts, it closes the connection and fails.
 * @param {number | string} address @returns {(command: object, signal?: AbortSignal) => Promise<any>}
 */
export function pool(address) {
  let idle = /** @type {Connection[]} */ ([]);
  return async (command, signal) => {
    idle = idle.filter(connection => !connection.error);
    const connection = idle.shift() ?? new Connection(address), close = () => connection.close();
    signal?.addEventListener('abort', close);
    connection.socket.ref();
    const reply = await connection.exchange(encode(command)).finally(() => signal?.removeEventListener('abort', close));
    connection.socket.unref();
    idle.push(connection);
    return reply;
  };
}

/** Starts a mock daemon on loopback, and returns its HOST:PORT. It ends with the process. @param {(request: Buffer) => object} replyTo */
export async function startMock(replyTo) {
  const server = net.createServer(socket => onMessage(socket.on('error', () => {}).unref(),
    request => socket.write(encode(replyTo(request), { responseTo: request.readInt32LE(4) }))));
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `127.0.0.1:${/** @type {net.AddressInfo} */ (server.address()).port}`;
}
