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

/** Runs the command on a new connection, and returns the reply even if it is an error. @param {number} port @param {object} command */
export async function send(port, command) {
  const socket = net.connect(port, '127.0.0.1');
  socket.write(encode(command));
  let bytes = Buffer.alloc(0);
  for await (const part of socket) {
    bytes = Buffer.concat([bytes, part]);
    if (bytes.length >= HEADER_BYTES && bytes.length >= bytes.readInt32LE()) return BSON.deserialize(bytes.subarray(HEADER_BYTES), { promoteLongs: false });
  }
  throw new Error('The daemon has closed the connection');
}
