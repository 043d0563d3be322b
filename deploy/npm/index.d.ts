import { EventEmitter } from 'node:events';
import {
  ClusterEvent, FaultKind, FindingKind, Hold, HoldSteps, Member, Outcome, RejectableKind, Report, ShardKey, ShardOutcome,
} from './formats.js';

export * from './formats.js';

/** "aimed" means retries, conflicts, streams and lost-replies. "all" means the first six kinds, or "aimed" on a plain replica set. */
export type FaultGroup = 'all' | 'aimed';

/** A name in `failOn`. */
export type Check = FindingKind | 'rejected-request' | 'all';

export interface ReportFileOptions {
  /** A YAML file with options and shard key rules. The options in this object take precedence. */
  config?: string;
  /** Files for the report. The extension selects the format: .json, .xml (JUnit), .md, .html or .sarif. */
  report?: string | string[];
  /** The kinds of findings that count as a failure. */
  failOn?: Check | Check[];
  /** An earlier JSON report. Its findings do not count as a failure. */
  baseline?: string;
  /** A YAML file to which the suggested shard keys are written. */
  saveKeys?: string;
}

export interface ReportOptions extends ReportFileOptions {
  /** Deletes the recorded operations after reporting them. */
  clear?: boolean;
}

/** The options of `Cluster.start()`. The report's files are written when the cluster stops. */
export interface Options extends ReportFileOptions {
  /**
   * The number of shards, which are named sh1, sh2 and so on. The default is 2. 0 starts a plain replica set, with targets such as
   * "rs0-primary". It has no router, so it rejects the options and methods for shards and holds.
   */
  shards?: number;
  /** The number of members in each replica set, from 1 to 7. The default is 1, or 3 with `chaos` or `shards: 0`. */
  members?: number;
  /** The number of routers, from 1 to 16. The default is 1. */
  routers?: number;
  /** The regions to which the members of each replica set and the routers are dealt in turn. The primaries start in the first one. */
  regions?: string[] | string;
  /** The chunk size in megabytes, from 1 to 1024. The default is 128. */
  chunkSize?: number;
  /** The time in which a replica set replaces a failed primary, in milliseconds or as a text from "1s" to "10m". MongoDB needs about "10s". */
  failoverTime?: number | string;
  /** Makes a failure look to a client as it does on MongoDB, with its waits and its errors. A failover then takes 10 seconds, unless `failoverTime` is set. */
  realistic?: boolean;
  /** Lets an isolated primary acknowledge `w: 1` writes, which a failover then rolls back, as on MongoDB. It implies `realistic`. */
  rollbacks?: boolean;
  /** The size of the log that each member keeps for change streams, in megabytes. The default is 256. */
  oplogSize?: number;
  /** The maximum number of client connections to each router, at least 5. The cluster's own connections do not count. */
  maxConns?: number;
  /** Has no effect, because every member reports this engine name. */
  storageEngine?: 'wiredTiger';
  /** The port of the first router, or of the first member of a plain set. The other daemons use neighboring ports. The default, 0, finds free ports. */
  port?: number;
  /** The addresses on which the routers listen, separated by commas. The default is 127.0.0.1. */
  bind?: string;
  /**
   * Requires clients to log in. The root user comes from MONGO_INITDB_ROOT_USERNAME and MONGO_INITDB_ROOT_PASSWORD, and `uri` does not
   * include it. If such variables are set, `start()` rejects without this option. Pass `false` if they belong to another database.
   */
  auth?: boolean;
  /** The host that the members of a plain set report to all drivers. */
  advertise?: string;
  /** A directory that keeps the data. By default, the data is deleted when the cluster stops. */
  data?: string;
  /** Server parameters. Each parameter is passed to the daemons that have it. */
  setParameter?: Record<string, number | boolean> | string | string[];
  /** Shards every new collection by `{ _id: 'hashed' }`, unless a rule in `shardKeys` matches it. */
  shardAll?: boolean;
  /** Shard keys by namespace pattern, such as `{ 'shop.*': { customerId: 1 } }`. The first matching pattern applies. */
  shardKeys?: Record<string, ShardKey>;
  /** Patterns of the collections that stay unsharded. */
  unsharded?: string | string[];
  /** The same as `shardKeys`, also in the form of the command line: `'shop.*={customerId: 1}'`. */
  shardKey?: string | string[] | Record<string, ShardKey>;
  /** Rejects most requests that only shardlet accepts, and varies the order of unsorted results. */
  strict?: boolean;
  /** Injects faults while the application runs. `true` means "all". */
  chaos?: boolean | FaultKind | FaultGroup | (FaultKind | FaultGroup)[];
  /** The seed for `chaos` and `strict`. The default is random with `chaos`, and otherwise 1. */
  seed?: number;
  /** Makes the operations that cause these kinds of findings fail immediately. */
  reject?: RejectableKind | RejectableKind[] | 'all';
  /**
   * With `shards: 0`, the name of the replica set. The default is "rs0". With shards, presents the router as the primary of this set, and
   * `routers` must be 1. That router hides failures from the client.
   */
  replSet?: string;
  /** Records operations for the report. The options for rules, chaos, rejection and reports imply this. */
  record?: boolean;
}

/** Limits `cut()` or `join()` to the links between its target and a second target, which can also be "clients" or "app:NAME". */
export type LinkOptions = { from?: string | string[] } | string;

export interface FaultOptions {
  /** Ends the fault after this time, in milliseconds or as a text such as "10s". The method does not wait for that. */
  for?: number | string;
}

export interface KillOptions extends FaultOptions {
  /** Stops the daemon cleanly with SIGTERM instead. Its state becomes "ended". With `realistic`, this takes 15 seconds. */
  clean?: boolean;
}

/** `close` closes the connections of "clients" or "app:NAME". By default they fall silent. */
export type CutOptions = (FaultOptions & { from?: string | string[]; close?: boolean }) | string;

export interface DelayOptions extends FaultOptions {
  /** Delays the links between the target and these daemons instead of its replies. The duration is their round trip. */
  from?: string | string[];
  /** Varies the delay of each reply at random, by up to this time in either direction. */
  jitter?: number | string;
}

/**
 * A sharded cluster whose daemons run on this machine. Several clusters can run at the same time.
 *
 * A `target` is a daemon ("sh1-2", "mongos"), a replica set ("sh1", "cfg"), a role ("sh1-primary", "sh1-secondary") or a
 * region ("region:eu"). A method that takes a target resolves when it is known which member is primary afterwards.
 */
export class Cluster extends EventEmitter {
  /** Starts a cluster. It stops when this process exits, if `stop()` was not called before. */
  static start(options?: Options): Promise<Cluster>;
  /**
   * Returns the cluster of the `shardlet test` command that runs this process, or undefined if there is none. That cluster emits no
   * events, and its `stop()` does nothing.
   */
  static current(): Promise<Cluster | undefined>;

  on(event: 'event', listener: (event: ClusterEvent) => void): this;
  /** The connection string, such as "mongodb://127.0.0.1:27017/". */
  readonly uri: string;
  /** The port of the first router, or of the first member of a plain set. */
  readonly port: number;
  /** The directory that contains the data and the logs. */
  readonly data: string;
  /** Returns the state of each daemon. */
  status(): Promise<Member[]>;

  /** Kills a daemon with SIGKILL, as in a crash. */
  kill(target: string, options?: KillOptions): Promise<Outcome>;
  /** Restarts the target, or all daemons that have exited. */
  revive(target?: string): Promise<Outcome>;
  /** Freezes a daemon. Its connections stay open, but it does not respond. */
  pause(target: string, options?: FaultOptions): Promise<Outcome>;
  /** Makes a primary complete no write. It still answers heartbeats and reads, so no election follows. */
  stall(target: string, options?: FaultOptions): Promise<Outcome>;
  /** Resumes the target, or all paused and stalled daemons. */
  continue(target?: string): Promise<Outcome>;
  /** Disconnects a daemon from the network, or only from the daemons or clients that `from` names. */
  cut(target: string, options?: CutOptions): Promise<Outcome>;
  /** Reconnects the target, or all disconnected daemons. */
  join(target?: string, options?: LinkOptions): Promise<Outcome>;
  /** Makes the primary of a replica set hand over to a secondary, or moves all primaries out of a region. */
  stepDown(set: string): Promise<Outcome>;
  /** Restarts the target or the whole cluster cleanly, one daemon at a time. */
  restart(target?: string): Promise<Outcome>;

  /** Delays the replies of the target, or the links of a region. The duration is in milliseconds, or a text such as "1.5s". 0 ends the delay. */
  delay(target: string, duration: number | string, options?: DelayOptions): Promise<Outcome>;
  /** Makes a secondary apply its log late. 0 ends the lag. */
  lag(target: string, duration: number | string, options?: FaultOptions): Promise<Outcome>;
  /** Makes the next operation of this kind stop at a step. Resolves at once; `held()` waits until the operation has stopped. */
  hold<Operation extends keyof HoldSteps>(operation: Operation, step: HoldSteps[Operation]): Promise<Hold>;
  /** Returns the current hold. */
  hold(): Promise<Hold>;
  /** Waits until an operation has stopped at the hold. Rejects if there is no hold, or if it is released first. */
  held(): Promise<Hold>;
  /** Ends the hold. With `next`, lets the held operation run only until its next step, and resolves when it is there. */
  release(options?: { next?: boolean }): Promise<Hold>;

  /** Starts another shard and adds it to the cluster. */
  addShard(): Promise<ShardOutcome>;
  /** Moves all data off a shard and removes it from the cluster. The "draining" events report the progress. */
  removeShard(shard: string): Promise<ShardOutcome>;

  /** Attaches a name to the findings of all clients from now on. Without a name, removes the label. */
  label(name?: string): Promise<void>;
  /** Deletes all documents. Keeps collections, indexes, shard keys and users. */
  reset(): Promise<void>;
  /** Runs one pass of the TTL monitor on all shards, and resolves when it has finished. */
  expire(): Promise<void>;
  /**
   * Returns the report, and writes the files that the options name. `failOn` sets the property `fails` of findings, and rejects if the
   * report is incomplete.
   */
  report(options?: ReportOptions): Promise<Report>;
  /** Returns the report as the command line prints it. */
  reportText(options?: ReportOptions): Promise<string>;

  /** Stops all daemons. Rejects if `failOn` matches a finding or meets an incomplete report, or if a file of the report cannot be written. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
