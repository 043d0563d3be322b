// A cluster without a launcher, which a test assembles from single daemons.
import { MongoClient } from 'mongodb';
import { ELECTION_TIMEOUT_MS } from './cluster.mjs';
import { newFolder } from './outcome.mjs';
import { Server } from './server.mjs';
import { until, within } from './wait.mjs';

export const clusters = new Set(); // that have not been stopped yet

export class Cluster {
  /** Set `waitsForElections` to keep the product's short election timeout. Every daemon gets the arguments `argv`. */
  constructor({ waitsForElections = false, argv = [] } = {}) {
    Object.assign(this, { waitsForElections, argv, dir: newFolder('cluster'), daemons: [], clients: [], sets: {}, routers: [] });
    clusters.add(this);
  }
  async daemon(kind, name, argv) {
    const d = new Server(kind, { folder: this.dir, name, argv: [...argv, ...this.argv], clients: this.clients });
    this.daemons.push(d);
    return d.start();
  }
  /** Starts a replica set of n members (`memberConf(i)` may add priority, tags...). */
  async members(kind, name, n, memberConf = () => ({})) {
    const members = [];
    for (let i = 0; i < n; i++) members.push(await this.daemon(kind, n === 1 ? name : `${name}-${i}`, ['--replSet', name]));
    const conf = { _id: name, version: 1, members: members.map((d, i) => ({ _id: i, host: d.hostPort, ...memberConf(i) })) };
    if (kind === 'configsvr') conf.configsvr = true;
    if (!this.waitsForElections) conf.settings = { electionTimeoutMillis: ELECTION_TIMEOUT_MS };
    const visible = conf.members.filter(m => !m.hidden); // addShard rejects the others
    return this.sets[name] = { name, members, conf, hosts: `${name}/${visible.map(m => m.host).join(',')}` };
  }
  /** The same, initiated, with a primary. */
  async replicaSet(kind, name, n, memberConf) {
    const set = await this.members(kind, name, n, memberConf);
    await (await set.members[0].client()).db('admin').command({ replSetInitiate: set.conf });
    await until(() => this.primary(name), `${name} has a primary`);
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
  async router() { const d = await this.daemon('mongos', `mongos-${this.routers.length}`, ['--configdb', this.sets.cfg.hosts]); this.routers.push(d); return d; }
  /** A whole cluster: config set, shards sh1..shN (already added), routers. */
  static async start({ shards = 2, members = 1, configMembers = 1, routers = 1, addShards = true, memberConf, ...options } = {}) {
    const c = new Cluster(options);
    await c.replicaSet('configsvr', 'cfg', configMembers);
    for (let i = 1; i <= shards; i++) await c.replicaSet('shardd', `sh${i}`, members, memberConf);
    for (let i = 0; i < routers; i++) await c.router();
    c.client = await c.routers[0].client();
    if (addShards) for (let i = 1; i <= shards; i++) await c.client.db('admin').command({ addShard: c.sets[`sh${i}`].hosts });
    return c;
  }
  async stop() {
    clusters.delete(this);
    for (const d of this.daemons) d.signal('SIGCONT');
    await within(5000, Promise.all(this.clients.map(c => c.close().catch(() => {}))));
    await Promise.all(this.routers.map(d => d.stop()));
    await Promise.all(this.daemons.map(d => d.stop()));
  }
}
