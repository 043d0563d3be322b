import { EventEmitter } from 'node:events';

export interface Options {
  /** How many shards: sh1, sh2 ... (2) */
  shards?: number;
  /** Of the config server's replica set and of each shard's, 1 to 7 (1) */
  members?: number;
  /** The number of routers, 1 to 16. The default is 1. */
  routers?: number;
  /** Server parameters. Each parameter is passed to the daemons that have it. */
  setParameter?: Record<string, number | boolean>;
  /** Of the router; the daemons take the ports after it. 0 finds free ones (0) */
  port?: number;
  /** Where the router listens (127.0.0.1) */
  bind?: string;
  /** A folder that keeps the data. Without it the data goes with the cluster */
  data?: string;
}

export interface Member {
  /** "sh1-1"; "sh1" in a set of one; "mongos" */
  name: string;
  set: string;
  host: string;
  /** 0: it does not run */
  pid: number;
  state: 'primary' | 'secondary' | 'router' | 'starting' | 'paused' | 'cut off' | 'killed' | 'ended' | 'not started';
}

export interface Outcome {
  /** In words: "sh1-1 was killed; sh1-2 leads after 1.8 s" */
  text: string;
  /** The daemons it was done to */
  names: string[];
  /** Who leads the replica set afterwards; missing: nobody */
  leads?: string;
  /** How long that took, in milliseconds */
  afterMs?: number;
}

export interface ClusterEvent {
  /** Milliseconds since 1970 */
  at: number;
  event: 'killed' | 'ended' | 'paused' | 'continued' | 'cut' | 'joined' | 'revived' | 'leads' | 'no primary';
  name: string;
  set: string;
  text: string;
}

/**
 * A sharded cluster of real daemons on this machine. It ends with this process at the latest. Several may run side by side, as
 * parallel test workers need it.
 *
 * `what`: "sh1-primary", "sh1-secondary", a daemon ("sh1-2", "mongos") or a whole set ("sh1", "cfg"). Each call answers when it is
 * known who leads the replica set afterwards.
 */
export class Cluster extends EventEmitter {
  on(event: 'event', listener: (event: ClusterEvent) => void): this;
  static start(options?: Options): Promise<Cluster>;
  /** For a driver: "mongodb://127.0.0.1:27017/" */
  readonly uri: string;
  readonly port: number;
  /** The folder with data and logs */
  readonly data: string;
  status(): Promise<Member[]>;
  /** Ends it at once, as a crash does */
  kill(what: string): Promise<Outcome>;
  /** Starts again what has ended: all of it, or `what` */
  revive(what?: string): Promise<Outcome>;
  /** Stops it in silence: it keeps its connections and answers nothing */
  pause(what: string): Promise<Outcome>;
  continue(what?: string): Promise<Outcome>;
  /** Takes it off the network */
  cut(what: string): Promise<Outcome>;
  join(what?: string): Promise<Outcome>;
  /** Ends every process */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
