// A connection without a driver, which would take most of the processor time and would resume streams by itself.
import net from 'node:net';
import { after } from 'node:test';
import { BSON, Long, UUID } from 'mongodb';
import { encode } from '../../support/wire.mjs';
import { show } from './rounds.mjs';

const HEADER_BYTES = 21;

/** Returns a function that runs a command and throws its error or write error. `decoding` has the options of BSON.deserialize(). */
export function connect(host, decoding = { useBigInt64: true }) {
  const socket = net.connect({ host: '127.0.0.1', port: Number(host.split(':')[1]), noDelay: true }), waiting = [];
  let length;
  socket.on('readable', () => {
    for (let body; (length ??= socket.read(HEADER_BYTES)?.readInt32LE()) && (body = socket.read(length - HEADER_BYTES)); length = undefined)
      waiting.shift()(BSON.deserialize(body, decoding));
  });
  socket.on('close', () => waiting.forEach(resolve => resolve({ ok: 0, errmsg: 'The daemon has closed the connection' })));
  socket.on('error', () => {}); // The event 'close' follows.
  after(() => socket.destroy());
  return async ($db, command) => {
    if (socket.destroyed) throw new Error('The connection is closed.');
    // Concurrent commands share one system call.
    socket.cork();
    process.nextTick(() => socket.uncork());
    socket.write(encode({ ...command, $db }));
    const reply = await new Promise(resolve => waiting.push(resolve)), error = Number(reply.ok) ? reply.writeErrors?.[0] : reply;
    if (error) throw Object.assign(new Error(`${error.errmsg} (${error.code}) in ${show(command)}`), { code: Number(error.code) });
    return reply;
  };
}

/** Returns a function like `run` whose commands belong to one new transaction. */
export function inTransaction(run) {
  const fields = { lsid: { id: new UUID() }, txnNumber: Long.ONE, autocommit: false };
  let sent = 0;
  return (db, command) => run(db, { ...command, ...fields, ...!sent++ && { startTransaction: true } });
}
