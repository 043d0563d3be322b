// Starts a launcher's cluster with data, and changes one of its replica sets as an administrator would.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { MongoClient } from 'mongodb';
import { startDaemon } from '../../support/daemon.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { expectExit, shardlet, work } from '../../support/program.mjs';
import { until, untilNoError } from '../../support/wait.mjs';

const DOCUMENTS = 20;
export const PORTS = 16; // enough for three sets of five members

// `own` changes a member of the launcher, and `external` adds a member. `replaces` then removes the launcher's member.
// `essential` means that the set cannot elect a primary without the changed member.
export const KINDS = {
  'an arbiter': { members: 3, own: { arbiterOnly: true }, state: 'arbiter' },
  'a hidden member': { members: 3, own: { hidden: true, priority: 0 }, state: 'secondary' },
  'a member without a vote': { members: 3, own: { votes: 0, priority: 0 }, state: 'secondary' },
  'a removed member': { members: 3, own: null, state: 'removed' },
  'an external secondary': { members: 1, external: { priority: 0.5 }, state: 'secondary', essential: true },
  'an external primary': { members: 1, external: { priority: 2 }, state: 'primary', essential: true },
  'an external primary of four': { members: 3, external: { priority: 2 }, state: 'primary' },
  'an external arbiter': { members: 2, external: { arbiterOnly: true }, state: 'arbiter' },
  'an external hidden member': { members: 2, external: { hidden: true, priority: 0 }, state: 'secondary' },
  'an external member without a vote': { members: 1, external: { votes: 0, priority: 0 }, state: 'secondary' },
  'an external replacement': { members: 1, external: { priority: 2 }, replaces: true, state: 'primary', essential: true },
};

async function withClient(uri, options, action) {
  const client = new MongoClient(uri, options);
  return action(client).finally(() => client.close());
}

export const ask = (host, command) => withClient(`mongodb://${host}/`, { directConnection: true }, client => client.db('admin').command(command));

let clusters = 0;

export class ChangedCluster {
  data = `changed-${clusters++}`;
  documents = DOCUMENTS;

  constructor(t, set) {
    this.set = set;
    t.after(() => this.down().then(() => this.external?.stop()));
  }

  file(name) { return path.join(work, this.data, name); }
  get shape() { return fs.readFileSync(this.file('cluster.shape'), 'utf8'); }
  get markers() { return ['cluster.moving', 'cluster.growing'].filter(name => fs.existsSync(this.file(name))); }

  attempt(...words) { return shardlet([...words.map(String), '--data', this.data]); }
  run(...words) { return expectExit(0, [...words.map(String), '--data', this.data]); }
  attemptUp(...words) { return this.attempt('up', '--detach', '--with', process.pid, ...words); }
  up(...words) { return this.run('up', '--detach', '--with', process.pid, ...words); }
  down() { return this.run('down'); }
  async status() { return JSON.parse((await this.attempt('status', '--json')).stdout); }

  /** Returns the launcher's and the external members of the changed set. */
  async members() {
    const { members, externalMembers = [] } = await this.status();
    return [...members, ...externalMembers].filter(m => m.set === this.set);
  }

  find(state) { return until(async () => (await this.members()).find(m => m.state === state), `a member that is ${state}`); }
  awaitState(name, state) { return until(async () => (await this.members()).some(m => m.name === name && m.state === state), `${name} as ${state}`); }
  async config() { return (await ask((await this.find('primary')).host, { replSetGetConfig: 1 })).config; }

  async start(members, ...words) {
    this.port = await reservePorts(PORTS);
    await this.up('--port', this.port, '--shards', 1, '--members', members, ...words);
    await this.use(async (c, admin) => {
      await admin.command({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 1 } });
      await admin.command({ shardCollection: 'app.c', key: { _id: 1 } });
      await c.insertMany(Array.from({ length: DOCUMENTS }, () => ({})));
    });
    return this;
  }

  async use(action) { return withClient((await this.status()).uri, {}, client => action(client.db('app').collection('c'), client.db('admin'))); }

  /** Checks the documents, and runs a command for which the shard must reach the config servers. */
  checkData() {
    return this.use(async (c, admin) => {
      await c.insertOne({});
      assert.equal(await c.countDocuments(), ++this.documents);
      await untilNoError(() => admin.command({ split: 'app.c', middle: { _id: this.documents } }));
    });
  }

  /** Changes the list of members, and waits until the running voters have their votes. */
  async reconfigure(change, { pendingVotes = 0 } = {}) {
    await untilNoError(async () => {
      const config = await this.config();
      return ask((await this.find('primary')).host, { replSetReconfig: { ...config, version: config.version + 1, members: change(config.members) } });
    });
    await untilNoError(async () => {
      const { votingMembersCount } = await ask((await this.find('primary')).host, { replSetGetStatus: 1 });
      return votingMembersCount + pendingVotes === (await this.config()).members.filter(m => m.votes).length;
    });
  }

  /** Forces a configuration that has only the launcher's first member. */
  async forceSurvivor() {
    const [{ host }] = await this.members(), { config } = await ask(host, { replSetGetConfig: 1 });
    await ask(host, { replSetReconfig: { ...config, members: config.members.filter(m => m.host === host) }, force: true });
  }

  async startExternal() {
    this.externalPort ??= await reservePorts();
    this.externalFolder ??= newFolder('external');
    const host = `127.0.0.1:${this.externalPort}`;
    this.external = startDaemon(this.set === 'cfg' ? 'configsvr' : 'shardd', ['--replSet', this.set, '--port', this.externalPort, '--dbpath', this.externalFolder]);
    await untilNoError(() => ask(host, { hello: 1 }));
    return host;
  }

  /** Applies an entry of KINDS, and returns the name of the changed member. */
  async change({ own, external, replaces, state }) {
    const { name, host } = external ? await this.startExternal().then(host => ({ name: host, host })) : await this.find('secondary');
    if (own === null || own?.arbiterOnly) await this.reconfigure(members => members.filter(m => m.host !== host));
    if (external || own?.arbiterOnly) await this.reconfigure(members => [...members, { _id: 9, host, ...own, ...external }]);
    else if (own) await this.reconfigure(members => members.map(m => m.host === host ? { ...m, ...own } : m));
    await this.awaitState(name, state);
    if (replaces) await this.reconfigure(members => members.filter(m => m.host === host));
    return name;
  }

  /** Expects that `up` rejects the options, and that the directory keeps its shape and its members. */
  async expectRejected(words, message) {
    const describe = () => [this.shape, this.markers, fs.readdirSync(this.file('.')).filter(name => /^(cfg|sh\d+)(-\d)?$/.test(name))];
    const before = describe(), { code, stderr } = await this.attemptUp(...words);
    assert.equal(code, 1, stderr);
    assert.match(stderr, message);
    assert.deepEqual(describe(), before);
  }
}
