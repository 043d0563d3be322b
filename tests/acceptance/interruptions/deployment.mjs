// A plain replica set or a sharded cluster that runs with shardlet's programs and with MongoDB's.
import { once } from 'node:events';
import net from 'node:net';
import { Long, UUID } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { encode, send } from '../../support/wire.mjs';

export const TOPOLOGIES = ['set', 'router'];
/** A comment that also selects large and nested commands, whose comments currentOp omits. */
export const ANY = 'any';

export class Deployment {
  #collections = 0;

  /**
   * Starts the daemons. Clients connect to `entry`. `primary` and `secondaries` store the database `app`, except for the
   * documents with an _id from 100 on in a sharded collection.
   */
  static async start(topology, { realistic = false, members = 1, argv = [], mongodb = false } = {}) {
    const parameters = ['enableTestCommands=1', ...realistic ? ['realisticFailures=1'] : []].flatMap(p => ['--setParameter', p]);
    const cluster = new Cluster({ argv: [...parameters, ...argv], mongodb }), d = Object.assign(new Deployment(), { cluster });
    const fields = Array.from({ length: members }, (_, i) => ({ priority: i ? 0 : 1 })), settings = members > 1 ? { electionTimeoutMillis: 600000 } : {};
    const others = topology === 'set' ? [] : [cluster.replicaSet('configsvr', 'cfg', 1), cluster.replicaSet('shardd', 'sh2', 1)];
    [d.primary, ...d.secondaries] = (await cluster.replicaSet(others.length ? 'shardd' : 'mongod', 'sh1', fields, { settings })).members;
    [d.config, d.otherShard] = (await Promise.all(others)).flatMap(set => set.members);
    d.entry = d.config ? await cluster.router() : d.primary;
    d.client = await d.entry.client();
    if (!d.config) return d;
    for (const name of ['sh1', 'sh2']) await untilNoError(() => d.admin({ addShard: cluster.sets[name].hosts }));
    await d.admin({ enableSharding: 'app', primaryShard: 'sh1' });
    return d;
  }

  admin(command) { return this.client.db('admin').command(command); }

  /** Returns the unchanged reply, even if it is an error. */
  send(command, daemon = this.entry) { return send(daemon.port, { ...command, $db: command.$db ?? 'app' }); }

  /** Sends a command without reading its reply. Returns the socket. */
  async submit(command) {
    const socket = net.connect(this.entry.port, '127.0.0.1').on('error', () => {});
    await once(socket, 'connect');
    await new Promise(resolve => socket.write(encode({ ...command, $db: command.$db ?? 'app' }), resolve));
    return socket;
  }

  /** Sends commands that have to wait, and disconnects. */
  async abandon(comment, ...commands) {
    const before = await this.running(comment), sockets = await Promise.all(commands.map(command => this.submit({ ...command, comment })));
    await this.untilRunning(comment, before.length + commands.length);
    for (const socket of sockets) socket.destroy();
    await this.send({ ping: 1 });
  }

  /** Returns the entry's running commands with this comment. */
  running(comment) {
    const $match = { $or: [{ 'command.comment': comment }, ...comment === ANY ? [{ ns: /^app\./ }, { client: null, 'command.renameCollection': /^app/ }] : []] };
    return this.client.db('admin').aggregate([{ $currentOp: { localOps: true } }, { $match }, { $project: { opid: 1 } }]).toArray();
  }

  untilRunning(comment, n) { return until(async () => (await this.running(comment)).length === n, `${n} commands with the comment ${comment}`); }

  /** Returns a new collection with the documents 1, 2 and 101. */
  async newCollection({ sharded = false } = {}) {
    const collection = this.client.db('app').collection(`c${this.#collections++}`);
    if (sharded && this.config) {
      await this.admin({ shardCollection: collection.namespace, key: { _id: 1 } });
      await this.admin({ moveRange: collection.namespace, min: { _id: 100 }, toShard: 'sh2' });
    }
    await collection.insertMany([1, 2, 101].map(_id => ({ _id, n: 0 })));
    return collection;
  }

  /** Runs `work` while the primary is stalled. MongoDB has no such fault. */
  async whileStalled(work) {
    await this.send({ _shardletStallWrites: true, $db: 'admin' }, this.primary);
    return work().finally(() => this.send({ _shardletStallWrites: false, $db: 'admin' }, this.primary));
  }

  /** Runs `work` while the primary is locked against writes. */
  async whileLocked(work) {
    await this.send({ fsync: 1, lock: true, $db: 'admin' }, this.primary);
    return work().finally(() => this.send({ fsyncUnlock: 1, $db: 'admin' }, this.primary));
  }
}

export const newRetryableWrite = () => ({ lsid: { id: new UUID() }, txnNumber: Long.ONE });
export const newTransaction = () => ({ ...newRetryableWrite(), autocommit: false });
export const increment = (collection, _id) => ({ update: collection.collectionName, updates: [{ q: { _id }, u: { $inc: { n: 1 } } }] });
export const commit = transaction => ({ commitTransaction: 1, ...transaction, $db: 'admin' });
export const counters = async collection => (await collection.find().sort({ _id: 1 }).toArray()).map(doc => doc.n).join();
