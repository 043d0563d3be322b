// The daemons of the failure matrix, and the ways to break and repair them.
// Collections are sharded by _id. Ids that begin with "a" are on sh1, and those that begin with "z" are on sh2, which never fails.
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient } from 'mongodb';
import { Cluster } from '../../support/manual-cluster.mjs';
import { hello, run } from '../../support/replica-set.mjs';
import { PATIENCE_MS, untilNoError, within } from '../../support/wait.mjs';

// The number of members of each set. Sets that do not fail have one, to save processor time.
const TOPOLOGIES = {
  sharded: { cfg: 1, sh1: 3, sh2: 1 },
  config: { cfg: 3, sh1: 3, sh2: 1 },
  set: { sh1: 3 },
  psa: { sh1: 3 }, // The third member is an arbiter.
};
const ELECTION_MS = 7000;
const QUIESCE_MS = 15000; // This is the default of both systems, which the harness would otherwise replace.
const POOL_SIZE = 80; // This exceeds the number of requests that one router has to send at once.

/** Routers and drivers get this time to discover a change of the topology. */
export const SETTLE_MS = 2000;

export class Deployment {
  /** Turns on the given parameters in all daemons of shardlet. With `mongodb`, the daemons are MongoDB's. */
  constructor(topology, parameters, mongodb = false) {
    const argv = mongodb ? [] : parameters.flatMap(name => ['--setParameter', `${name}=1`]);
    Object.assign(this, { topology, sharded: 'cfg' in TOPOLOGIES[topology], cluster: new Cluster({ argv, mongodb }) });
  }

  async start() {
    await Promise.all(Object.keys(TOPOLOGIES[this.topology]).map(name => this.#startSet(name)));
    await this.#healthy();
    if (this.sharded) this.router = await this.addRouter();
    this.client = this.connect({ socketTimeoutMS: PATIENCE_MS });
    if (this.sharded) {
      for (const name of ['sh1', 'sh2']) await this.admin({ addShard: this.cluster.sets[name].hosts });
      await this.admin({ balancerStop: 1 });
      await this.admin({ enableSharding: 'app', primaryShard: 'sh2' });
    }
    for (const name of ['items', 'writes', 'accounts', 'events']) await this.#spread(name);
    const items = ['a', 'z'].flatMap(side => Array.from({ length: 10 }, (_, i) => ({ _id: side + i })));
    await this.client.db('app').collection('items').insertMany(items);
  }

  #startSet(name) {
    // Without this parameter, shardlet by default replaces a killed primary at once, whatever the election timeout is.
    // Routers do not get it, so that they search for a primary for 15 seconds, as MongoDB's do.
    const pace = this.cluster.mongodb ? [] : ['--setParameter', `failoverTimeMillis=${ELECTION_MS}`];
    // A change stream on MongoDB advances only when idle sets write a no-op, by default every ten seconds.
    const argv = ['--setParameter', 'periodicNoopIntervalSecs=2', '--setParameter', 'diagnosticDataCollectionEnabled=false', ...pace];
    argv.push('--setParameter', `shutdownTimeoutMillisForSignaledShutdown=${QUIESCE_MS}`);
    const members = Array.from({ length: TOPOLOGIES[this.topology][name] }, (_, i) => ({ arbiterOnly: this.topology === 'psa' && i === 2 }));
    const settings = { electionTimeoutMillis: ELECTION_MS, heartbeatIntervalMillis: ELECTION_MS / 5 };
    return this.cluster.replicaSet(!this.sharded ? 'mongod' : name === 'cfg' ? 'configsvr' : 'shardd', name, members, { argv, settings });
  }

  async #spread(name) {
    if (!this.sharded) return this.client.db('app').createCollection(name);
    await this.admin({ shardCollection: `app.${name}`, key: { _id: 1 } });
    await this.admin({ split: `app.${name}`, middle: { _id: 'm' } });
    await this.admin({ moveChunk: `app.${name}`, find: { _id: 'a' }, to: 'sh1' });
  }

  #healthy(names = Object.keys(this.cluster.sets)) {
    return Promise.all(names.map(name => untilNoError(async () => {
      const { primary, secondaries } = await this.roles(name);
      if (!primary || secondaries.length !== this.dataMembers(name) - 1) return false;
      return (await run(primary, { replSetGetStatus: 1 })).members.every(member => [1, 2, 7].includes(member.state));
    }, `${name} is healthy`)));
  }

  dataMembers(name) { return this.topology === 'psa' ? 2 : TOPOLOGIES[this.topology][name]; }

  addRouter() {
    const argv = ['--configdb', this.cluster.sets.cfg.hosts, '--setParameter', `mongosShutdownTimeoutMillisForSignaledShutdown=${QUIESCE_MS}`];
    return this.cluster.daemon('mongos', `mongos-${this.cluster.daemons.length}`, argv);
  }

  connect(settings, routers = [this.router], Client = MongoClient) {
    const hosts = (this.sharded ? routers : this.cluster.sets.sh1.members).map(daemon => daemon.hostPort);
    return new Client(`mongodb://${hosts}/${this.sharded ? '' : '?replicaSet=sh1'}`, settings);
  }

  /**
   * Makes a router open POOL_SIZE connections to the primary of sh1, with updates that wait for a transaction.
   * A request reaches a paused member only if the router already has a free connection to it.
   */
  async warmPool(router) {
    const client = this.connect({ maxPoolSize: 0 }, [router]), session = client.startSession();
    const update = options => client.db('app').collection('writes').updateOne({ _id: 'a-pool' }, { $inc: { n: 1 } }, options);
    try {
      await update({ upsert: true });
      session.startTransaction();
      await update({ session });
      await Promise.all([...Array.from({ length: POOL_SIZE }, () => update()), sleep(2000).then(() => session.abortTransaction())]);
    } finally {
      await client.close();
    }
  }

  admin(command) { return this.client.db('admin').command(command); }

  /** Returns the running members of a set, with the roles that they report. */
  async roles(name) {
    const members = this.cluster.sets[name].members.filter(member => !member.exit && !member.stopped);
    const hellos = await Promise.all(members.map(member => hello(member)));
    return { members, primary: members.find((_, i) => hellos[i].isWritablePrimary), secondaries: members.filter((_, i) => hellos[i].secondary) };
  }

  elected(name) { return untilNoError(async () => (await this.roles(name)).primary, `${name} has a primary`); }

  /** Waits until a majority has the latest write of the set's primary. */
  replicating(name) {
    return untilNoError(async () => {
      const command = { find: 'system.version', limit: 1, readConcern: { level: 'linearizable' } };
      return run(await this.elected(name), command);
    }, `${name} replicates`);
  }

  async steppedDown(name) {
    await sleep(ELECTION_MS);
    await untilNoError(async () => !(await this.roles(name)).primary, `${name} has no primary`);
  }

  kill(...daemons) { return Promise.all(daemons.map(daemon => daemon.stop('SIGKILL'))); }

  /** Sends SIGTERM. Does not wait for the exit, because the daemon keeps running for 15 seconds. */
  terminate(daemon) { this.exiting = daemon.stop('SIGTERM'); }

  stepDown(daemon) { return run(daemon, { replSetStepDown: 8, secondaryCatchUpPeriodSecs: 5 }); }

  pause(...daemons) {
    for (const daemon of daemons) {
      daemon.stopped = true;
      daemon.signal('SIGSTOP');
    }
  }

  /** Resumes or restarts the daemons. */
  revive(...daemons) {
    return Promise.all(daemons.map(daemon => {
      daemon.stopped = false;
      return daemon.exit ? daemon.launch() : daemon.signal('SIGCONT');
    }));
  }

  /** Stops the daemons cleanly and starts them again, one at a time. If they are members of `set`, waits for its health after each. */
  async restartInTurn(daemons, set) {
    for (const daemon of daemons) {
      await daemon.stop('SIGTERM');
      await daemon.launch();
      if (set) await this.#healthy([set]);
      await sleep(SETTLE_MS);
    }
  }

  async repair() {
    await this.exiting;
    await this.revive(...this.cluster.daemons);
    await this.#healthy();
  }

  /** Kills the daemons, and deletes their data. The logs remain. */
  async destroy() {
    await within(1000, Promise.resolve(this.client?.close()).catch(() => {}));
    await this.kill(...this.cluster.daemons);
    await Promise.all(this.cluster.daemons.map(daemon => fs.promises.rm(daemon.data, { recursive: true, force: true })));
  }
}
