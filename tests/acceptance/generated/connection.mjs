// A connection without a driver, which would take most of the processor time and would resume streams by itself.
import { after } from 'node:test';
import { Long, UUID } from 'mongodb';
import { Connection, encode } from '../../support/wire.mjs';
import { show } from './rounds.mjs';

/**
 * Returns a function that runs a command and throws its error or write error. `host` may be the connection string of a set
 * with one member. `decoding` has the options of BSON.deserialize().
 */
export function connect(host, decoding = { useBigInt64: true }) {
  const connection = new Connection(host.split('/').at(-1), decoding);
  after(() => connection.close());
  return async ($db, command) => {
    const reply = await connection.exchange(encode({ ...command, $db })).catch(error => ({ ok: 0, errmsg: error.message }));
    const error = Number(reply.ok) ? reply.writeErrors?.[0] : reply;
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
