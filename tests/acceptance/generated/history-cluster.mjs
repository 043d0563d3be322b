// A cluster or a plain replica set that accumulates a history, with a model of the data that it should have.
// Recoveries wait for the election timeout, so it is short. Every step therefore tolerates unplanned elections.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { Long, UUID } from 'mongodb';
import { configFor, initiate } from '../../support/manual-cluster.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { Server } from '../../support/server.mjs';
import { until, untilNoError } from '../../support/wait.mjs';
import { connect } from './connection.mjs';
import { times } from './rounds.mjs';

const ELECTION_TIMEOUT_MS = 1000, KEYS = 4, PRIMARY = 1, SECONDARY = 2, USER_EXISTS = 51003, USER_NOT_FOUND = 11;
const ANY_MEMBER = { $readPreference: { mode: 'nearest' } };
export const parameters = (...settings) => settings.flatMap(setting => ['--setParameter', setting]);
const MEMBER_OPTIONS = ['--oplogSize', 1, ...parameters('syncFiles=false', 'logSizeKB=64', 'orphanCleanupDelaySecs=0')];

const connections = new WeakMap(); // by process

/** Runs a command once, and throws any kind of error in its reply. */
export async function run(daemon, command, db = 'admin') {
  const connection = connections.get(daemon.process) ?? connect(daemon.hostPort, { promoteLongs: false });
  connections.delete(daemon.process); // A connection is not used again after an error, because a member may have closed it.
  const reply = await connection(db, command);
  connections.set(daemon.process, connection);
  assert.equal(reply.writeConcernError, undefined);
  return reply;
}

export const each = (list, action) => Promise.all(list.map(action));
export const kill = daemons => each(daemons, daemon => daemon.stop('SIGKILL'));
export const start = daemons => each(daemons, daemon => daemon.start());
const configOf = async member => (await run(member, { replSetGetConfig: 1 })).config;
const hostsIn = address => address.split('/')[1].split(',').sort();

class ReplicaSet {
  members = [];

  constructor(cluster, name) { Object.assign(this, { cluster, name }); }

  get address() { return `${this.name}/${this.members.map(member => member.hostPort)}`; }
  get running() { return this.members.filter(member => !member.exit); }
  newMember() { return this.cluster.newDaemon(this.name === 'cfg' ? 'configsvr' : 'shardd', this.name, ['--replSet', this.name, ...MEMBER_OPTIONS]); }

  initiate() { return initiate(this.members, configFor(this.members, [], { electionTimeoutMillis: ELECTION_TIMEOUT_MS })); }

  async isPrimary(member) { return (await run(member, { hello: 1 })).isWritablePrimary; }

  primary() {
    return untilNoError(async () => {
      for (const member of new Set([this.lastPrimary, ...this.running]))
        if (this.running.includes(member) && await this.isPrimary(member)) return this.lastPrimary = member;
    }, `a primary of ${this.name}`);
  }

  /** Repeats a command on the primary until it succeeds. */
  run(command, db) { return untilNoError(async () => run(await this.primary(), command, db), Object.keys(command)[0]); }

  /** Starts a new term, by default with another primary. */
  async elect(successor) {
    if (this.members.length === 1) return kill(this.members).then(() => start(this.members)).then(() => this.primary());
    const former = await this.primary(), member = successor ?? this.running.find(one => one !== former);
    await this.replicate();
    await untilNoError(async () => await this.isPrimary(member) || !await run(member, { replSetStepUp: 1 }), `the election of ${member.name}`);
  }

  /** Makes `members` the members of the set. A new member reuses the lowest free _id. */
  async reconfigure(members = this.members) {
    this.members = [...new Set([...this.members, ...members])];
    await untilNoError(async () => {
      const primary = await this.primary(), config = await configOf(primary), version = config.version + 1;
      const _id = times(9, i => i).find(i => !config.members.some(entry => entry._id === i));
      const entries = members.map(({ hostPort: host }) => ({ _id, host, ...config.members.find(entry => entry.host === host), tags: { version: `${version}` } }));
      return run(primary, { replSetReconfig: { ...config, version, members: entries } });
    });
    this.members = members;
    await this.settle();
  }

  async add(member) { await this.reconfigure([...this.members, await member.start()]); }

  /** Forces a configuration on the first of the members. `formerHosts` has their addresses in its current configuration. */
  async force(members, formerHosts = members.map(member => member.hostPort)) {
    const config = await untilNoError(() => configOf(members[0]));
    config.members = members.map((member, i) => ({ ...config.members.find(entry => entry.host === formerHosts[i]), host: member.hostPort }));
    await untilNoError(() => run(members[0], { replSetReconfig: config, force: true }));
    this.members = members;
    await this.settle();
  }

  /** Waits until all running members have all writes. */
  replicate() { return this.run({ appendOplogNote: 1, data: {}, writeConcern: { w: this.running.length, wtimeout: 10000 } }); }

  /** Also waits until they serve reads and have their votes. */
  async settle() {
    await this.replicate();
    await until(async () => {
      const { members } = await this.run({ replSetGetStatus: 1 });
      return this.running.every(({ hostPort }) => members.some(row => row.name === hostPort && [PRIMARY, SECONDARY].includes(row.state) && !row.votePending));
    }, `the members of ${this.name} have joined`);
  }

  /** Writes until the running members have discarded the present contents of their logs. */
  async trimLog() {
    const { operationTime } = await this.replicate(), first = { find: 'oplog.rs', limit: 1, projection: { ts: 1 }, ...ANY_MEMBER };
    await untilNoError(async () => {
      await this.run({ update: 'filler', updates: [{ q: { _id: 0 }, u: { bytes: randomBytes(200000) }, upsert: true }] }, 'config');
      return (await each(this.running, member => run(member, first, 'local'))).every(reply => reply.cursor.firstBatch[0].ts.greaterThan(operationTime));
    });
  }

  /** Returns the hashes of a member's users and of its documents or metadata. */
  hashes(member) {
    const parts = [['admin', ['system.users']], this.name === 'cfg' ? ['config', ['chunks', 'collections', 'databases']] : ['app', []]];
    return each(parts, async ([db, collections]) => (await run(member, { dbHash: 1, collections, ...ANY_MEMBER }, db)).collections);
  }

  async checkMembers() {
    if (this.members.length === 1) return;
    await untilNoError(async () => {
      const states = await each(this.members, async member => [await this.hashes(member), await configOf(member)]);
      for (const state of states) assert.deepEqual(state, states[0]);
      return true;
    }, `the members of ${this.name} agree`);
  }
}

export class ClusterWithHistory {
  folder = newFolder('history');
  daemons = [];
  sets = {};
  routers = []; // The first router makes the changes, so the caches of the second are stale at each check.
  model = {}; // Steps replace its fields instead of changing them, so a shallow copy is a snapshot.
  serial = 0;

  constructor(r) { this.r = r; }

  get running() { return this.daemons.filter(daemon => daemon.daemon && !daemon.exit); }
  get shards() { return this.sets.cfg ? [this.sets.sh1, this.sets.sh2] : []; }
  newSet(name) { return new ReplicaSet(this, name); }

  newDaemon(kind, name, argv) {
    this.daemons.push(new Server(kind, { folder: this.folder, name: `${name}-${this.daemons.length}`, argv }));
    return this.daemons.at(-1);
  }

  /** `sizes` has the number of members of either cfg, sh1 and sh2, or of rs0. */
  async start(sizes) {
    await each(Object.entries(sizes), async ([name, size]) => {
      const set = this.sets[name] = this.newSet(name);
      set.members = await start(times(size, () => set.newMember()));
      await set.initiate();
    });
    this.routers = times(sizes.cfg ? 2 : 0, () => this.newDaemon('mongos', 'mongos'));
    await this.startRouters();
    if (sizes.cfg) await this.run({ balancerStop: 1 });
    for (const shard of this.shards) await this.run({ addShard: shard.address });
    await this.createDatabase();
  }

  startRouters() { return each(this.routers, router => Object.assign(router, { argv: ['--configdb', this.sets.cfg.address] }).start()); }
  async entrance() { return this.routers[0] ?? this.sets.rs0.primary(); }

  /** Repeats a command until it succeeds, or until it fails with the code `done`, which shows that an earlier attempt has succeeded. */
  run(command, db, { router, done } = {}) {
    const accept = error => (done && error.code === done) || Promise.reject(error);
    return untilNoError(async () => run(router ?? await this.entrance(), command, db).catch(accept), Object.keys(command)[0]);
  }

  async find(db, find, router) { return (await this.run({ find, sort: { _id: 1 } }, db, { router })).cursor.firstBatch; }

  async createDatabase() {
    const documents = times(KEYS, _id => ({ _id, n: 0 }));
    if (this.sets.cfg) {
      await this.run({ enableSharding: 'app', primaryShard: 'sh1' });
      await this.run({ shardCollection: 'app.ranged', key: { _id: 1 } });
    }
    Object.assign(this.model, { ranged: documents, whole: documents, owners: times(KEYS, () => 'sh1'), retries: [] });
    for (const insert of ['ranged', 'whole']) await this.run({ insert, documents, ...this.newSession() }, 'app');
    await this.change();
  }

  // --- steps of the history ---

  newSession() { return { lsid: { id: new UUID() }, txnNumber: Long.ONE }; }

  async write(name = 'ranged') {
    const { model } = this, _id = this.r.below(KEYS), expected = { _id, n: model[name][_id].n + 1 };
    const command = { findAndModify: name, query: { _id }, update: { $inc: { n: 1 } }, new: true, ...this.newSession() };
    assert.deepEqual((await this.run(command, 'app')).value, expected);
    Object.assign(model, { [name]: model[name].with(_id, expected), retries: [...model.retries, { command, expected }] });
  }

  async transact() {
    const n = 100 * ++this.serial, session = { ...this.newSession(), autocommit: false };
    await untilNoError(async () => {
      const daemon = await this.entrance();
      session.txnNumber = session.txnNumber.add(1);
      await run(daemon, { update: 'ranged', updates: [{ q: {}, u: { $set: { n } }, multi: true }], ...session, startTransaction: true }, 'app');
      return run(daemon, { commitTransaction: 1, ...session });
    });
    this.model.ranged = times(KEYS, _id => ({ _id, n }));
  }

  async migrate(_id = this.r.below(KEYS)) {
    const toShard = this.model.owners[_id] === 'sh1' ? 'sh2' : 'sh1';
    await this.run({ moveRange: 'app.ranged', min: { _id }, max: { _id: _id + 1 }, toShard });
    this.model.owners = this.model.owners.with(_id, toShard);
  }

  /** Creates a collection again under its former name, with other documents and another index. */
  async recreate(isSharded = this.sets.cfg && this.r.chance(0.5)) {
    const field = `f${++this.serial}`, documents = times(KEYS, _id => ({ _id, [field]: _id })), key = { [field]: 'hashed' };
    await this.run({ drop: 'recreated' }, 'app');
    await this.run({ createIndexes: 'recreated', indexes: [{ key, name: field }] }, 'app');
    if (isSharded) await this.run({ shardCollection: 'app.recreated', key });
    await this.run({ insert: 'recreated', documents, ...this.newSession() }, 'app');
    Object.assign(this.model, { recreated: documents, indexes: ['_id_', field] });
  }

  /** An external user needs no password, whose hash would take much processor time. */
  async replaceUser() {
    if (this.model.user) await this.run({ dropUser: this.model.user }, '$external', { done: USER_NOT_FOUND });
    this.model.user = `CN=user${++this.serial}`;
    await this.run({ createUser: this.model.user, roles: [] }, '$external', { done: USER_EXISTS });
  }

  /** Changes every kind of data, in a random order. */
  async change() {
    for (const step of this.r.shuffle(['write', 'transact', 'recreate', 'replaceUser', ...this.sets.cfg ? ['migrate'] : []])) await this[step]();
  }

  // --- checks ---

  async checkData() {
    const { model } = this, router = this.routers[1];
    for (const { command, expected } of new Set([model.retries[0], ...model.retries.slice(-2)]))
      assert.deepEqual((await this.run(command, 'app', { router })).value, expected, 'A retried write was applied again.');
    for (const name of ['ranged', 'whole', 'recreated']) assert.deepEqual(await this.find('app', name, router), model[name]);
    assert.deepEqual((await this.run({ listIndexes: 'recreated' }, 'app', { router })).cursor.firstBatch.map(index => index.name), model.indexes);
    assert.deepEqual((await this.run({ usersInfo: 1 }, '$external', { router })).users.map(row => row.user), [model.user]);
  }

  /** Checks the addresses that a daemon would use after its next start. */
  async checkAddresses(shard) {
    await until(async () => {
      const { host } = (await this.find('config', 'shards')).find(row => row._id === shard.name);
      const [identity] = (await shard.run({ find: 'system.version', filter: { _id: 'shardIdentity' } })).cursor.firstBatch;
      return isDeepStrictEqual([host, identity.configsvrConnectionString].map(hostsIn), [shard.address, this.sets.cfg.address].map(hostsIn));
    }, `${shard.name} and the config servers have stored each other's addresses`);
  }

  async check() {
    await this.checkData();
    for (const set of Object.values(this.sets)) await set.checkMembers();
    for (const shard of this.shards) await this.checkAddresses(shard);
    if (this.sets.cfg) assert.deepEqual((await this.run({ checkMetadataConsistency: 1, checkIndexes: true }, 'app')).cursor.firstBatch, []);
  }
}
