// A cluster without a launcher, which a test assembles from single daemons of shardlet or of MongoDB.
import { MongoClient } from 'mongodb';
import { ELECTION_TIMEOUT_MS } from './cluster.mjs';
import { newFolder } from './outcome.mjs';
import { memberServes, Server } from './server.mjs';
import { until, untilNoError, within } from './wait.mjs';
import { administer } from './wire.mjs';

export const clusters = new Set(); // that have not been stopped yet

const ROLES = { configsvr: ['--configsvr'], shardd: ['--shardsvr'] };

/** Returns a configuration for Servers that have the option --replSet. `fields` may have an object with further fields for each member. */
export function configFor(members, fields = [], settings) {
  const { argv, kind } = members[0], listed = members.map((member, _id) => ({ _id, host: member.hostPort, ...fields[_id] }));
  return { _id: argv[argv.indexOf('--replSet') + 1], version: 1, members: listed, ...kind === 'configsvr' && { configsvr: true }, ...settings && { settings } };
}

/** Initiates a replica set through its first member, and waits until all members serve. Returns the primary. */
export async function initiate(members, conf = configFor(members)) {
  const [first] = members;
  await administer(first.port, { replSetInitiate: conf });
  const primary = await until(async () => {
    for (const member of members) if ((await administer(member.port, { hello: 1 })).isWritablePrimary) return member;
    // MongoDB would wait for the election timeout. It rejects this command until the other members have joined.
    if (first.mongodb && members.length > 1) await administer(first.port, { replSetStepUp: 1 }).catch(() => {});
    return null;
  }, `${conf._id} has a primary`);
  for (const { port, name } of members) {
    await until(() => administer(port, { hello: 1 }).then(memberServes), `${name} has joined ${conf._id}`);
  }
  return primary;
}

/** Works like initiate(), but the other members get their priority later, so that the first member wins the first election under any load. */
export async function initiateFirst(members, conf) {
  const { port } = await initiate(members, { ...conf, members: conf.members.map((member, i) => i ? { ...member, priority: 0 } : member) });
  await until(async () => (await administer(port, { replSetGetStatus: 1 })).votingMembersCount === members.length);
  const { config } = await administer(port, { replSetGetConfig: 1 });
  await administer(port, { replSetReconfig: { ...config, version: config.version + 1, members: conf.members } });
}

export class Cluster {
  /**
   * Set `waitsForElections` to keep the product's election timeout. Every daemon gets the arguments `argv`.
   * Set `mongodb` to run the programs in MONGODB. The kinds configsvr and shardd then select the role of a set's mongod.
   */
  constructor({ waitsForElections = false, argv = [], mongodb = false } = {}) {
    Object.assign(this, { waitsForElections, argv, mongodb, dir: newFolder('cluster'), daemons: [], clients: [], sets: {}, routers: [] });
    clusters.add(this);
  }
  /** Adds a daemon without starting it. */
  server(kind, name, argv) {
    const d = new Server(kind, { folder: this.dir, name, argv: [...argv, ...this.argv], clients: this.clients, mongodb: this.mongodb });
    this.daemons.push(d);
    return d;
  }
  daemon(kind, name, argv) { return this.server(kind, name, argv).start(); }
  /**
   * Starts the members of a replica set, and returns {name, members, conf, hosts}. `which` is their number, or has an object
   * for each member with its fields in the configuration, such as its priority. `settings` are those of the configuration.
   */
  async members(kind, name, which, { argv = [], settings = this.waitsForElections ? undefined : { electionTimeoutMillis: ELECTION_TIMEOUT_MS } } = {}) {
    const fields = Array.isArray(which) ? which : Array(which).fill({}), words = ['--replSet', name, ...this.mongodb ? ROLES[kind] ?? [] : [], ...argv];
    const members = await Promise.all(fields.map((_, i) => this.daemon(kind, fields.length === 1 ? name : `${name}-${i}`, words)));
    const conf = configFor(members, fields, settings), visible = conf.members.filter(m => !m.hidden); // addShard rejects the others
    return this.sets[name] = { name, members, conf, hosts: `${name}/${visible.map(m => m.host).join(',')}` };
  }
  /** Does the same, and initiates the set. */
  async replicaSet(kind, name, which, options) {
    const set = await this.members(kind, name, which, options);
    await initiate(set.members, set.conf);
    return set;
  }
  async primary(name) {
    for (const m of this.sets[name].members) {
      if (m.exit || m.stopped) continue;
      const c = new MongoClient(`mongodb://${m.hostPort}/`, { directConnection: true, serverSelectionTimeoutMS: 1000, socketTimeoutMS: 1500 });
      try { await c.connect(); if ((await c.db('admin').command({ hello: 1 })).isWritablePrimary) return m; } catch { /* not this one */ } finally { await c.close().catch(() => {}); }
    }
    return null;
  }
  /** A router; it may wait for the config servers before it listens, so start those first. */
  async router(...argv) { const d = await this.daemon('mongos', `mongos-${this.routers.length}`, ['--configdb', this.sets.cfg.hosts, ...argv]); this.routers.push(d); return d; }
  /** A whole cluster: config set, shards sh1..shN (already added), routers. `members` and `configMembers` are passed to members(). */
  static async start({ shards = 2, members = 1, configMembers = 1, routers = 1, addShards = true, routerArgv = [], ...options } = {}) {
    const c = new Cluster(options), names = Array.from({ length: shards }, (_, i) => `sh${i + 1}`);
    await c.replicaSet('configsvr', 'cfg', configMembers);
    for (const name of names) await c.replicaSet('shardd', name, members);
    for (let i = 0; i < routers; i++) await c.router(...routerArgv);
    c.client = await c.routers[0].client();
    for (const name of addShards ? names : []) {
      const add = () => c.client.db('admin').command({ addShard: c.sets[name].hosts });
      await (c.mongodb ? untilNoError(add) : add());
    }
    return c;
  }
  async stop() {
    const signal = this.mongodb ? 'SIGKILL' : 'SIGTERM'; // MongoDB would keep running for 15 seconds.
    clusters.delete(this);
    for (const d of this.daemons) d.signal('SIGCONT');
    await within(5000, Promise.all(this.clients.map(c => c.close().catch(() => {}))));
    await Promise.all(this.routers.map(d => d.stop(signal)));
    await Promise.all(this.daemons.map(d => d.stop(signal)));
  }
}
