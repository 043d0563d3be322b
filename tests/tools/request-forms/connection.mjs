// A connection that sends each encoding of a request, and that reports source lines as a hook does.
import { once } from 'node:events';
import fs from 'node:fs';
import * as wire from '../../support/wire.mjs';

const SEQUENCE_FIELDS = ['documents', 'updates', 'deletes', 'ops', 'nsInfo'];
export const INLINE = 'inline', SEQUENCES = 'with sequences', COMPRESSED = 'compressed';
/** The code of the reply that stands for a closed connection. */
export const CLOSED = 'closed';

function encode(command, id, encoding, flags) {
  const fields = encoding === SEQUENCES ? SEQUENCE_FIELDS.filter(field => command[field]) : [], body = { ...command, $db: command.$db ?? 'admin' };
  for (const field of fields) delete body[field];
  const message = wire.encode(body, { id, flags, sequences: Object.fromEntries(fields.map(field => [field, command[field]])) });
  return encoding === COMPRESSED ? wire.compress(message) : message;
}

let requestIds = 0;

/** Sends one request at a time, and reconnects if the daemon has closed the socket. */
export class Connection {
  #connection;

  /** `sites` is the descriptor of the daemon's file of source lines. */
  constructor({ port, sites }, appName) {
    Object.assign(this, { port, sites, appName });
  }

  async #open() {
    this.#connection = new wire.Connection(this.port, {});
    await once(this.#connection.socket, 'connect');
    const client = { application: { name: this.appName }, driver: { name: 'forms', version: '1' }, os: { type: 'Linux' } };
    await this.send({ hello: 1, client, compression: ['zlib'] });
  }

  /**
   * Returns the reply even if it is an error. A write with w: 0 has no reply, so a hello waits for its end.
   * `sites` holds the flags and positions of the lines that common/tools/tracker/sites.h specifies.
   */
  async send(command, encoding = INLINE, sites = []) {
    if (!this.#connection || this.#connection.error) await this.#open();
    const id = ++requestIds, flags = command.writeConcern?.w === 0 ? wire.MORE_TO_COME : 0;
    const { socket } = this.#connection, message = encode(command, id, encoding, flags);
    for (const site of sites) fs.writeSync(this.sites, `${socket.localPort} ${id} ${site}\n`);
    if (flags) socket.write(message);
    return flags ? this.send({ hello: 1 }) : this.#connection.exchange(message).catch(() => ({ ok: 0, code: CLOSED }));
  }

  close() {
    this.#connection?.close();
  }
}
