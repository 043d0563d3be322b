// A cluster of shardlet or of MongoDB whose daemons are spread over three regions, with a round trip between any two of them.
//
// `shardlet delay` separates shardlet's daemons, and MongoDB's daemons know each other only through relays. Clients have no delay.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { promisify } from 'node:util';
import { ELECTION_TIMEOUT_MS } from './cluster.mjs';
import { bin } from './environment.mjs';
import { Cluster } from './manual-cluster.mjs';
import { Proxy } from './proxy.mjs';
import { untilNoError } from './wait.mjs';

const REGIONS = ['us', 'eu', 'ap'];

/** Returns the name under which a process's descriptors list the socket that has connected from `port` to `relayPort`. */
function socketName(port, relayPort) {
  const hex = n => n.toString(16).toUpperCase().padStart(4, '0');
  const row = new RegExp(`:${hex(port)} \\w+:${hex(relayPort)} .*`).exec(fs.readFileSync('/proc/net/tcp', 'utf8'));
  return row && `socket:[${row[0].split(/ +/)[8]}]`;
}

function hasSocket(pid, name) {
  const target = fd => { try { return fs.readlinkSync(`/proc/${pid}/fd/${fd}`); } catch { return ''; } }; // it may just have closed
  return fs.readdirSync(`/proc/${pid}/fd`).some(fd => target(fd) === name);
}

export class DistantCluster extends Cluster {
  #roundTripMs = 0;

  constructor({ argv = [], ...options } = {}) {
    super({ ...options, argv: [...argv, '--setParameter=enableTestCommands=1'] });
  }

  async daemon(kind, name, argv) {
    if (!this.mongodb) return super.daemon(kind, name, kind === 'mongos' ? [...argv, '--region', REGIONS[0]] : argv);
    const daemon = Object.assign(await super.daemon(kind, name, argv), { region: REGIONS[0] });
    if (kind === 'mongos') return daemon;
    const relay = await Proxy.start({ target: daemon.port, distance: socket => this.#distance(socket, daemon) });
    return Object.defineProperty(daemon, 'hostPort', { value: relay.hostPort });
  }

  /** The search for the connecting daemon is slow, so it waits until there is a delay. */
  #distance({ remotePort, localPort }, to) {
    let isDistant;
    const search = () => {
      const name = socketName(remotePort, localPort);
      return this.daemons.some(from => from.region !== to.region && !from.exit && hasSocket(from.process.pid, name));
    };
    return () => this.#roundTripMs && (isDistant ??= search()) ? this.#roundTripMs : 0;
  }

  /** Starts a replica set with a member in each region. Only the first member is electable, and it is in the region `home`. */
  async spreadSet(kind, name, home = REGIONS[0]) {
    const regions = [home, ...REGIONS.filter(region => region !== home)];
    const fields = regions.map(region => ({ priority: Number(region === home), tags: { region } }));
    const set = await this.replicaSet(kind, name, fields, { settings: { chainingAllowed: false, electionTimeoutMillis: ELECTION_TIMEOUT_MS } });
    for (const [i, member] of set.members.entries()) member.region = regions[i];
    return set;
  }

  /** Starts config servers, a router, and the shards `near` and `far`, whose primary is distant. Returns a client of the router. */
  async spreadShards(options) {
    await this.spreadSet('configsvr', 'cfg');
    const shards = [await this.spreadSet('shardd', 'near'), await this.spreadSet('shardd', 'far', REGIONS[1])];
    const client = await (await this.router()).client(options), admin = client.db('admin');
    for (const { hosts } of shards) await untilNoError(() => admin.command({ addShard: hosts }));
    await admin.command({ balancerStop: 1 });
    return client;
  }

  /** Sets the round trip between any two regions. */
  async separate(ms) {
    this.#roundTripMs = ms;
    if (this.mongodb) return;
    const uri = `mongodb://${(this.routers[0] ?? this.daemons[0]).hostPort}/`;
    for (const region of REGIONS.slice(1)) await promisify(execFile)(`${bin}/shardlet`, ['delay', `region:${region}`, `${ms}ms`, '--uri', uri]);
  }
}
