// A client of a replica set that notes the outcomes of its operations and its topology events.
import { setTimeout as sleep } from 'node:timers/promises';
import { MongoClient, MongoNetworkError, UUID } from 'mongodb';
import { until, untilNoError } from '../../support/wait.mjs';

export const APPLICATION = 'shop';
const SETTINGS = { appName: APPLICATION, serverSelectionTimeoutMS: 3000, heartbeatFrequencyMS: 1000 };
// A member passes through these states while it starts, and a monitor sees them only by chance.
const PASSING_STATES = ['RSGhost', 'RSOther'];
const CONNECTIONS = 4;

function describe(error) {
  // The driver has several classes for a lost connection, and it chooses among them by timing.
  if (error instanceof MongoNetworkError) return 'MongoNetworkError';
  return [error.name, error.code, ...error.errorLabels ?? []].filter(Boolean).join(' ');
}

function extend(sequence, value) {
  if (sequence.at(-1) !== value) sequence.push(value);
}

export class Observer {
  /** Maps the name of each observation to its outcome. */
  seen = {};
  #inserts = [];
  #types = [];
  #members = new Map();

  constructor(uri, settings) {
    const name = `app-${new UUID()}`;
    this.client = new MongoClient(uri, { ...SETTINGS, ...settings });
    this.other = new MongoClient(uri, { appName: 'other' });
    this.db = this.client.db(name);
    this.c = this.db.collection('c');
    this.othersView = this.other.db(name).collection('c');
    this.client.on('topologyDescriptionChanged', ({ newDescription }) => this.#noteTopology(newDescription));
    this.client.on('connectionPoolCleared', ({ address }) => { this.#member(address).cleared = true; });
  }

  #member(address) {
    if (!this.#members.has(address)) this.#members.set(address, { types: [] });
    return this.#members.get(address);
  }

  #noteTopology(topology) {
    this.topology = topology;
    extend(this.#types, topology.type);
    for (const { address, type } of topology.servers.values()) if (!PASSING_STATES.includes(type)) extend(this.#member(address).types, type);
  }

  #forgetEvents() {
    this.#types = [];
    this.#members.clear();
    this.#noteTopology(this.topology);
  }

  /** Returns the addresses of the members that have this type in the client's view. */
  hosts(type) { return [...this.topology.servers.values()].filter(server => server.type === type).map(server => server.address); }

  seesHealthySet() { return until(() => this.hosts('RSPrimary').length && this.hosts('RSSecondary').length === 2); }
  seesSuccessor() { return until(() => this.hosts('RSPrimary').some(host => host !== this.primary)); }
  seesPrimary() { return until(() => this.hosts('RSPrimary').length); }
  seesNoPrimary() { return until(() => !this.hosts('RSPrimary').length); }

  /** Stores some documents and fills the pool. `primary` and `secondaries` keep the roles from before the failure. */
  async start() {
    await this.othersView.insertMany([{ _id: 'read' }, { _id: 'slow' }], { writeConcern: { w: 3 } });
    await untilNoError(() => this.client.connect());
    await this.seesHealthySet();
    await Promise.all(Array.from({ length: CONNECTIONS }, () => this.c.insertOne({}, { writeConcern: { w: 3 } })));
    [this.primary] = this.hosts('RSPrimary');
    this.secondaries = this.hosts('RSSecondary');
    this.#forgetEvents();
  }

  async note(name, operation) { this.seen[name] = await operation.then(() => 'ok', describe); }

  find(name, readPreference) { return this.note(name, this.c.findOne({ _id: 'read' }, { readPreference })); }

  insert(name, options) {
    this.#inserts.push(name);
    return this.note(name, this.c.insertOne({ _id: name }, options));
  }

  async presence(name) { return await this.othersView.findOne({ _id: name }) ? 'present' : 'absent'; }

  /** Starts a slow update that is not retryable. Returns {ended} when the primary is executing it. */
  async startUpdate() {
    const ended = this.note('running update without retries', this.c.updateMany({ _id: 'slow', $where: 'sleep(3000) || true' }, { $inc: { n: 1 } }));
    await until(async () => (await this.other.db('admin').command({ currentOp: 1, appName: APPLICATION, op: 'update' })).inprog.length);
    await sleep(200); // currentOp lists the command before its evaluation begins
    return { ended };
  }

  /** Notes the events since the last call. The secondaries are interchangeable, so their histories are sorted. */
  noteEvents(phase) {
    const history = host => this.#member(host).types.join(' > ') + (this.#member(host).cleared ? ', pool cleared' : '');
    this.seen[`${phase}: topology`] = this.#types.join(' > ');
    this.seen[`${phase}: first primary`] = history(this.primary);
    this.seen[`${phase}: secondaries`] = this.secondaries.map(history).sort().join('; ');
    this.#forgetEvents();
  }

  /** Waits for the recovery of the set, and adds to the outcome of each insert whether its document exists. */
  async recover() {
    await this.seesHealthySet();
    await this.insert('insert after the repair', { writeConcern: { w: 3 } });
    this.noteEvents('repair');
    for (const name of this.#inserts) this.seen[name] += `; ${await this.presence(name)}`;
  }

  close() { return Promise.all([this.client.close(), this.other.close()]); }
}
