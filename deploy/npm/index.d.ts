import { EventEmitter } from 'node:events';

/** A shard key pattern, such as `{ customerId: 1 }` or `{ _id: 'hashed' }`. */
export type ShardKey = Record<string, 1 | 'hashed'>;

export type FaultKind = 'migrations' | 'failovers' | 'lost-replies' | 'stale-routers' | 'pauses' | 'retries' | 'conflicts' | 'streams'
  | 'crashes';

/** "aimed" means retries, conflicts, streams and lost-replies. "all" means the first six kinds, or "aimed" on a plain replica set. */
export type FaultGroup = 'all' | 'aimed';

/** The kinds of findings for which the router can fail an operation. */
export type RejectableKind = 'broadcast-read' | 'broadcast-write' | 'cross-shard-transaction' | 'shard-key-update' | 'unstable-paging'
  | 'unique-index-conflict' | 'not-shardable';

export type FindingKind = RejectableKind | 'rejected' | 'duplicate-id' | 'monotonic-key' | 'low-cardinality-key' | 'not-retried'
  | 'retry-differs' | 'outside-transaction' | 'parallel-in-transaction' | 'duplicated-insert' | 'stale-read';

/** A name in `failOn`. 'all' omits 'duplicated-insert', 'stale-read' and 'rejected-request'. */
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
  /** The engine name that the members report in `serverStatus`. Data is always stored in SQLite. */
  storageEngine?: 'wiredTiger';
  /** The port of the first router, or of the first member of a plain set. The other daemons use neighboring ports. The default, 0, finds free ports. */
  port?: number;
  /** The addresses on which the routers listen, separated by commas. The default is 127.0.0.1. */
  bind?: string;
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

export interface Member {
  /** For example "sh1-1", "sh1" in a replica set of one member, "mongos", or "mongos-1" if there are several routers. */
  name: string;
  /** The name of the replica set, or "mongos" for a router. */
  set: string;
  /** The address, as "host:port". */
  host: string;
  /** The address in the configuration of its replica set. It may be missing. */
  configuredHost?: string;
  /** The process id, or 0 if the daemon is not running. */
  pid: number;
  state: 'primary' | 'secondary' | 'arbiter' | 'router' | 'starting' | 'paused' | 'cut off' | 'killed' | 'ended' | 'not started' | 'stopping' | 'removed'
    | 'recovering' | 'unresponsive' | 'unreachable';
  /** The daemons to which its links are cut. It is missing if there are none. */
  cutFrom?: string[];
  /** The injected delay of its replies. It is missing if there is none. */
  delayMs?: number;
  /** The largest deviation from `delayMs`. It is missing if there is none. */
  jitterMs?: number;
  /** The applications that are cut off. An entry without `app` applies to all clients. */
  clientCuts?: { app?: string; close: boolean }[];
  /** True if `stall()` blocks its writes. */
  stalled?: boolean;
  /** True if `fsyncLock` blocks its writes. */
  fsyncLocked?: boolean;
  /** True if it is shutting down with `realistic`, and serves only open connections. */
  quiescing?: boolean;
  /** The commands and the main options of an active `failCommand`. */
  failCommand?: { commands?: string[]; all?: boolean; [option: string]: unknown };
  /** The faults that will end by themselves. `endsAtMs` is in milliseconds since 1970. */
  timers?: { fault: 'kill' | 'pause' | 'cut' | 'delay' | 'lag' | 'stall'; from?: string; endsAtMs: number; remainingMs: number }[];
  /** The injected replication lag. It is missing if there is none. */
  lagMs?: number;
  /** The delay in the configuration of its replica set. It is missing if there is none, or if the member does not respond. */
  secondaryDelaySecs?: number;
  /** True if the daemon has died without being told to, and has not been revived. */
  failed?: boolean;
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
  /** Varies the delay of each reply at random, by up to this time in either direction. */
  jitter?: number | string;
}

export interface Outcome {
  /** A description for people. Its wording may change. */
  text: string;
  /** The daemons that were affected. */
  names: string[];
  /** The primary of the replica set afterwards. It is missing if there is none, or if a timed fault ends before the election. */
  leads?: string;
  /** The time until that result was known, in milliseconds. */
  afterMs?: number;
  /** Set by `restart()` if a replica set had no primary during the restart. */
  warnings?: string[];
}

/** The steps at which each kind of operation can be held, in the order in which they occur. */
export interface HoldSteps {
  migration: 'requested' | 'checked' | 'cloning' | 'caught-up' | 'critical-section' | 'committed' | 'unblocked';
  commit: 'before-prepare' | 'prepared' | 'decided' | 'delivered';
  resharding: 'before-cloning' | 'caught-up' | 'critical-section' | 'decided' | 'committed' | 'switched';
}

export interface Hold {
  /** "waiting" means that no operation has reached the step yet. "finished" means that the operation has ended or has no more steps. */
  state: 'none' | 'waiting' | 'held' | 'advancing' | 'finished';
  operation?: keyof HoldSteps;
  step?: HoldSteps[keyof HoldSteps];
  /** The shard that runs the operation, and the address of its member. */
  shard?: string;
  host?: string;
  /** The collection, if it is known. */
  ns?: string;
  /** A description for people. Its wording may change. */
  text: string;
}

export interface ShardOutcome {
  /** The name of the shard, such as "sh3". */
  shard: string;
  /** A description for people. Its wording may change. */
  text: string;
}

export interface ChaosEvent {
  /** An ISO 8601 time. */
  at: string;
  action: 'migration' | 'failover' | 'lost-reply' | 'stale-router' | 'pause' | 'retry' | 'conflict' | 'stream' | 'crash';
  /** A replica set, a member or a namespace. */
  target: string;
  /** The donor and recipient of a migration, or the command that lost its reply. */
  detail?: string;
  moment: 'before-operation' | 'between-batches' | 'in-transaction' | 'before-reply';
  /** The number of the operation that triggered the fault, counted by its router or member. */
  operation: number;
  /** These describe that operation, or the first statement of its transaction. */
  ns?: string;
  method?: string;
  shape?: Record<string, unknown>;
  sites?: Finding['sites'];
  /** Whether the operation was retried or resumed. It is missing if that is unknown. 'unfinished' means that a transaction
   * sent no further attempt, although its callback may have run again. */
  outcome?: 'retried' | 'not-retried' | 'unfinished';
}

export interface ClusterEvent {
  /** The time, in milliseconds since 1970. */
  at: number;
  /** "ended" means that a daemon exited, and "leads" means that a member became primary. */
  event: 'killed' | 'ended' | 'paused' | 'continued' | 'cut' | 'joined' | 'revived' | 'leads' | 'no primary'
    | 'delay' | 'lag' | 'held' | 'released' | 'adding' | 'added' | 'draining' | 'removed'
    | 'partitioned' | 'reconnected' | 'stepped down' | 'stopping' | 'stopped' | 'stalled' | 'restart failed';
  /** The name of the daemon. */
  name: string;
  set: string;
  /** A description for people. Its wording may change. */
  text: string;
}

/** A line of `shardlet watch --json` about an election. The optional fields appear if the members' records show them. */
export interface ElectionEvent {
  /** The time of the election, in milliseconds since 1970. */
  at: number;
  /** The time at which the line was printed. */
  reportedAt?: number;
  event: 'election';
  /** The name of the new primary. */
  name: string;
  set: string;
  term?: number;
  /** An upper bound of the time without a primary. */
  afterMs?: number;
  cause?: 'closed connection' | 'silence' | 'handover' | 'no primary';
  /** The name of the former primary. */
  former?: string;
  /** The member with the earliest record of the failure. */
  noticedBy?: string;
  /** The time from the former primary's last message to that member until that record. */
  noticedAfterMs?: number;
  /** The time from the former primary's last message to the winner until the winner's last round of pre-votes. */
  stoodAfterMs?: number;
  handoverReason?: 'step_down' | 'step_up' | 'priority' | 'disk_space' | 'shutdown' | 'removed' | 'ineligible';
  /** The number of votes that the winner had when it won. */
  votes?: number;
  voters?: number;
  /** The members that gave those votes, including the winner. */
  votedBy?: string[];
  refusals?: { name: string; candidate: string; preVote: boolean;
    reason: 'has_primary' | 'older_log' | 'already_voted' | 'lower_term' | 'installing' | 'not_voter' }[];
  /** Descriptions for people. Their wording may change. */
  text: string;
  explanation?: string;
}

export interface CollectionReport {
  ns: string;
  /** The shard key, or null if the collection is not sharded. */
  key: ShardKey | null;
  /** The reason why a rule left the collection unsharded. */
  reason?: string;
  /** The numbers of operations whose filter has one value of the key, several values or a range, or no condition on the key. */
  operations: { oneKey: number; severalKeys: number; noKey: number };
  /** The reads, updates and deletes that ran while the collection was not sharded. */
  unshardedOperations: number;
  inserts: number;
  /** Possible shard keys, the best first. `targetedShare` is the share of operations that would target one shard, from 0 to 1. */
  suggestions: { key: ShardKey; targetedShare: number; severalKeysShare: number; warnings: string[]; supported: boolean; doubt?: string }[];
  advice: 'shard' | 'shard-after-change' | 'keep' | 'leave-unsharded' | 'no-clear-key' | 'too-few-operations';
}

export interface Finding {
  /** Identifies the finding across runs. */
  id: string;
  kind: FindingKind;
  ns: string;
  /** The name of the command, such as "update". */
  command: string;
  /** The name of the driver's method, such as "updateOne". */
  method: string;
  /** The filter, with placeholders instead of values. */
  shape: Record<string, unknown>;
  /** The sort order of an `unstable-paging` finding. */
  sort?: Record<string, number>;
  /** Names the restriction behind a `rejected` or `not-shardable` finding. */
  cause?: string;
  /** The name that `failOn` needs for this finding, if that is not its kind. */
  check?: 'rejected-request';
  count: number;
  /** The source lines that sent the operations, the most frequent first. */
  sites: { file: string; line: number; count: number }[];
  /** The identity by which a baseline recognizes the finding and the variants of its query. */
  group: string;
  explanation: string;
  remedy: string;
  appNames: string[];
  /** The labels and command comments that were set when the finding occurred. */
  labels: string[];
  /** Whether the baseline contains this finding. */
  inBaseline: boolean;
  /** Whether `failOn` names its kind and the baseline does not contain it. */
  fails: boolean;
}

export interface Report {
  /** Set for a plain replica set, whose `collections` have only `ns` and `inserts`. */
  topology?: 'replicaSet';
  /** The number of recorded operations. */
  operations: number;
  /** The number of operations that were not counted, because they belong to the tests. */
  testOperations: number;
  collections: CollectionReport[];
  findings: Finding[];
  /** Whether the cluster records operations. */
  recording: boolean;
  /** The number of operations whose shape was not kept, because a limit was reached. */
  overflow: number;
  /** Remarks, for example that there is too little data to judge a key. */
  notes: string[];
  /** The injected faults, if chaos was on. `errors` counts the errors that reached the application, and the `unfinished` transactions. */
  chaos?: { seed: number; errors: number; unfinished?: number; counts: Record<string, number>; notes: string[]; events: ChaosEvent[] };
}

/**
 * A sharded cluster whose daemons run on this machine. Several clusters can run at the same time.
 *
 * A `target` is a daemon ("sh1-2", "mongos"), a replica set ("sh1", "cfg") or a role ("sh1-primary", "sh1-secondary"). A method that
 * takes a target resolves when it is known which member is primary afterwards.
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
  /** Makes the primary of a replica set hand over to a secondary. */
  stepDown(set: string): Promise<Outcome>;
  /** Restarts the target or the whole cluster cleanly, one daemon at a time. */
  restart(target?: string): Promise<Outcome>;

  /** Delays the replies of the target. The duration is in milliseconds, or a text such as "1.5s". 0 ends the delay. */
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
  /** Returns the report, and writes the files that the options name. `failOn` sets the property `fails` of findings. */
  report(options?: ReportOptions): Promise<Report>;
  /** Returns the report as the command line prints it. */
  reportText(options?: ReportOptions): Promise<string>;

  /** Stops all daemons. Rejects if a finding matches `failOn`, or if a file of the report cannot be written. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
