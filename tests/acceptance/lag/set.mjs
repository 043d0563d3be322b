// Replica sets whose secondaries a test holds back. Only the first member can become primary, unless the test says otherwise.
import { configOf, reconfigure, run } from '../../support/replica-set.mjs';
import { until } from '../../support/wait.mjs';

export const PASSIVE = { priority: 0 }, HOUR = 3600, DELAYED = { priority: 0, secondaryDelaySecs: HOUR };
export const W1 = { writeConcern: { w: 1 } }, MAJORITY = { readConcern: { level: 'majority' } };
/** An operation with this limit waits for an event that cannot happen, so no test depends on the limit's length. */
export const LIMIT_MS = 300;
export const argvOf = settings => Object.entries({ enableTestCommands: 1, syncFiles: false, ...settings })
  .flatMap(([name, value]) => ['--setParameter', `${name}=${value}`]);
export const statusOf = member => run(member, { replSetGetStatus: 1 });
export const ids = async (collection, options) => (await collection.find({}, options).sort({ _id: 1 }).toArray()).map(document => document._id);
/** Returns the result as a string, or "error CODE". */
export const outcome = promise => promise.then(String, error => `error ${error.code ?? error.name}`);
export const collectionOn = async (member, name = 'c') => (await member.client({ readPreference: 'primaryPreferred' })).db('app').collection(name);

/** Changes the members' delay, and waits until they know it. */
export async function setDelay(primary, members, secondaryDelaySecs) {
  const hosts = members.map(member => member.hostPort);
  await reconfigure(primary, list => list.map(m => hosts.includes(m.host) ? { ...m, priority: 0, secondaryDelaySecs } : m));
  const { version } = await configOf(primary);
  for (const member of members) await until(async () => (await configOf(member)).version === version, 'the member has the configuration');
}
