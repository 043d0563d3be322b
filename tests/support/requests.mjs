// Sends many concurrent commands without a driver. The tables of acceptance/protocols choose every field of a request themselves.
import assert from 'node:assert/strict';
import { Long, UUID } from 'mongodb';
import { pool } from './wire.mjs';

const HOST_UNREACHABLE = 6;

/** Returns the first error in a reply of any command, or undefined. */
export function errorOf(reply) {
  if (!reply.ok) return reply;
  return reply.writeErrors?.[0] ?? (reply.nErrors ? reply.cursor.firstBatch.find(each => !each.ok) : reply.writeConcernError);
}

/** Returns the fields of a new session's first retryable write or transaction. */
export const newSession = () => ({ lsid: { id: new UUID() }, txnNumber: Long.ONE });

/** Returns a client of a row of the cluster's status. A command goes to the database admin unless it has the field $db. */
export function clientOf(daemon) {
  const exchange = pool(daemon.host);
  /** Returns the reply even if it is an error. A closed connection counts as HostUnreachable. */
  const send = (command, signal) => exchange({ ...command, $db: command.$db ?? 'admin' }, signal)
    .catch(error => ({ ok: 0, code: HOST_UNREACHABLE, errmsg: error.message }));
  /** Returns the reply, and throws if it has an error. */
  async function run(command) {
    const reply = await send(command), error = errorOf(reply);
    if (error) assert.fail(`${JSON.stringify(command).slice(0, 150)} has failed with ${error.code}: ${error.errmsg}`);
    return reply;
  }
  /** Returns the daemon's own running operations that match the filter. */
  async function operations(filter) {
    const pipeline = [{ $currentOp: { localOps: true } }, { $match: filter }, { $project: { opid: 1 } }];
    return (await run({ aggregate: 1, pipeline, cursor: { batchSize: 10000 } })).cursor.firstBatch;
  }
  return { ...daemon, send, run, operations };
}

/** Returns clients of the two routers, and of each replica set's primary under the name of the set. */
export async function clientsOf(cluster) {
  const daemons = await cluster.status(), [router, otherRouter] = daemons.filter(daemon => daemon.state === 'router').map(clientOf);
  return { router, otherRouter, ...Object.fromEntries(daemons.filter(daemon => daemon.state === 'primary').map(daemon => [daemon.set, clientOf(daemon)])) };
}
