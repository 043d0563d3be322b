// Sends commands without a driver, which would add sessions, retries and error labels. A command must have the field $db.
import net from 'node:net';
import { BSON } from 'mongodb';

const OP_MSG = 2013, HEADER_BYTES = 21;

/** Returns the command as a message. @param {object} command */
export function encode(command) {
  const header = Buffer.alloc(HEADER_BYTES), body = BSON.serialize(command);
  header.writeInt32LE(HEADER_BYTES + body.length);
  header.writeInt32LE(OP_MSG, 12);
  return Buffer.concat([header, body]);
}

/** @param {Buffer} bytes */
const isComplete = bytes => bytes.length >= HEADER_BYTES && bytes.length >= bytes.readInt32LE();
/** @param {Buffer} bytes */
const decode = bytes => BSON.deserialize(bytes.subarray(HEADER_BYTES), { promoteLongs: false });

/** Runs the command on a new connection, and returns the reply even if it is an error. @param {number} port @param {object} command */
export async function send(port, command) {
  const socket = net.connect(port, '127.0.0.1');
  socket.write(encode(command));
  let bytes = Buffer.alloc(0);
  for await (const part of socket) {
    bytes = Buffer.concat([bytes, part]);
    if (isComplete(bytes)) return decode(bytes);
  }
  throw new Error('The daemon has closed the connection');
}

/**
 * Returns a function that works like send(), but reuses idle connections. If its `signal` aborts, it closes the connection and fails.
 * @param {number} port @returns {(command: object, signal?: AbortSignal) => Promise<any>}
 */
export function pool(port) {
  /** @type {Set<net.Socket>} */
  const idle = new Set();
  const open = () => {
    const socket = net.connect(port, '127.0.0.1');
    return socket.on('error', () => {}).on('end', () => idle.delete(socket)).on('close', () => idle.delete(socket));
  };
  return (command, signal) => new Promise((resolve, reject) => {
    const [socket = open()] = idle, close = () => socket.destroy(), fail = () => reject(new Error('The connection was closed'));
    let bytes = Buffer.alloc(0);
    idle.delete(socket);
    signal?.addEventListener('abort', close);
    socket.ref().on('close', fail).on('data', part => {
      bytes = Buffer.concat([bytes, part]);
      if (!isComplete(bytes)) return;
      signal?.removeEventListener('abort', close);
      idle.add(socket.off('close', fail).removeAllListeners('data').unref());
      resolve(decode(bytes));
    }).write(encode(command));
  });
}
