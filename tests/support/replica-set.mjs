// Helpers for tests that start, reconfigure and stop single daemons.
import { Cluster } from './manual-cluster.mjs';
import { until } from './wait.mjs';

/** Creates an empty cluster with the product's election timeout, which recoveries and restarts of whole sets wait for. */
export function newCluster(t, waitsForElections = true) {
  const cluster = new Cluster({ waitsForElections });
  t.after(() => cluster.stop());
  return cluster;
}

/** Creates an empty cluster with a long election timeout. */
export const newStableCluster = t => newCluster(t, false);

export async function run(member, command, db = 'admin') {
  const client = await member.client({ readPreference: 'primaryPreferred' });
  return client.db(db).command(command).finally(() => client.close());
}

export const hello = member => run(member, { hello: 1 });
export const configOf = async member => (await run(member, { replSetGetConfig: 1 })).config;
export const count = async member => (await run(member, { count: 'c' }, 'app')).n;
export const insert = (member, w = 1) => run(member, { insert: 'c', documents: [{}], writeConcern: { w } }, 'app');

export async function primaryOf(members) {
  let primary;
  await until(async () => (primary = members[(await Promise.all(members.map(hello))).findIndex(h => h.isWritablePrimary)]));
  return primary;
}

/** Waits until each member knows that all members serve. A secondary receives the others' states only four times a second. */
export async function awaitReports(members) {
  for (const member of members) {
    await until(async () => {
      const states = (await run(member, { replSetGetStatus: 1 })).members.map(m => m.stateStr);
      return states.includes('PRIMARY') && states.filter(state => state === 'SECONDARY').length === members.length - 1;
    }, `${member.name} knows that all members serve`);
  }
}

/** Restarts a member with other properties, and waits until it serves. The port 0 selects a new one. */
export async function restart(member, changes = {}, signal = 'SIGTERM') {
  await member.stop(signal);
  await Object.assign(member, changes).start();
}

/** Works like restart(), but waits only until the member listens. */
export async function relaunch(member, changes = {}, signal = 'SIGTERM') {
  await member.stop(signal);
  await Object.assign(member, changes).launch();
}

/** Runs `action` while the members are paused. */
export async function whilePaused(members, action) {
  for (const member of members) member.signal('SIGSTOP');
  try {
    return await action();
  } finally {
    for (const member of members) member.signal('SIGCONT');
  }
}

export async function force(member, hosts) {
  const config = await configOf(member);
  config.members = hosts.map((host, i) => ({ ...config.members[i], host }));
  return run(member, { replSetReconfig: config, force: true });
}

export async function reconfigure(primary, change) {
  const config = await configOf(primary);
  await run(primary, { replSetReconfig: { ...config, version: config.version + 1, members: change(config.members) }, maxTimeMS: 60000 });
}
export const add = (primary, _id, member, options) => reconfigure(primary, list => [...list, { _id, host: member.hostPort, ...options }]);
export const remove = (primary, member) => reconfigure(primary, list => list.filter(m => m.host !== member.hostPort));

/** Starts and initiates the replica set "set", with one member for each object of options. Returns the members. */
export const startSet = async (cluster, options, argv = [], kind = 'shardd') => (await cluster.replicaSet(kind, 'set', options, { argv })).members;
