// The JSON output of the program `shardlet`. The npm package exports these types, and you can read them as a reference in any language.
//
//   status --json                       Status, or ObservedStatus without a launcher or with --uri
//   up --json                           LauncherStatus on the first line, and then a ClusterEvent on each line
//   watch --json                        A WatchEvent on each line
//   requests --json                     Requests
//   chunks --json                       Chunks
//   kill, cut and the other faults      FaultResult, also for the repairs, step-down and restart
//   hold, release                       HoldResult
//   add-shard, remove-shard             ShardResult
//   down, label, reset, expire          DownResult, LabelResult, ResetResult, ExpireResult
//   test and report, with --json        ReportOutput, also for --report FILE.json
//   test --saveBaseline                 Baseline
//   plan --json                         Plan, also for --report FILE.json
//
// A field with a question mark appears only while it applies. Sentences such as `text` and `notes` are meant for people, and their
// wording may change. Later versions may add fields and events, so ignore the ones that you do not know.

/** A shard key pattern, such as `{ customerId: 1 }` or `{ _id: 'hashed' }`. */
export type ShardKey = Record<string, 1 | 'hashed'>;

// --- Status ---

/** The mode that the responding daemons report. It is "mixed" if they differ, and "unknown" if none responds. */
export type ClusterMode = 'default' | 'realistic' | 'rollbacks' | 'mixed' | 'unknown';

/** The first line of `up --json`. */
export interface LauncherStatus {
  uri: string;
  /** The port of the first router, or of the first member of a plain replica set. */
  port: number;
  /** The directory that contains the data and the logs. */
  data: string;
  /** The launcher's process id. */
  pid: number;
  /** False while the cluster is starting. */
  up: boolean;
  /**
   * True if `up` is true, the routers have been started, no member has `failed`, and no set has lost its data or belongs to another
   * cluster. Injected faults do not count. The image's health check uses this field.
   */
  intact: boolean;
  /**
   * True if the cluster is `intact`, every set has a primary, and a sharded cluster has a running router. Stalls, locks and full disks do
   * not count, so check each set's `condition` to learn whether it accepts writes. `status` exits with 1 if this field is false.
   */
  healthy: boolean;
  mode: ClusterMode;
  members: Member[];
  /** The members that you have added yourself. */
  externalMembers?: Member[];
  sets: SetHealth[];
  hold?: HoldState;
  /** The port on which the launcher of a plain replica set serves the live view. It gives the port up if a daemon or another launcher needs it later. */
  liveViewPort?: number;
  /** The sentences that `status` prints below its table. */
  notes?: string[];
  /** The shell commands that repair cut links, and bring back the daemons which the cluster needs. */
  commands?: string[];
  regionFaults?: RegionFault[];
  linkDelays?: LinkDelay[];
  problems?: Problem[];
}

/** The output of `status --json` for a cluster that has a launcher, which is the process of `shardlet up`. */
export interface Status extends LauncherStatus {
  ok: true;
}

/** The output of `status --json` without a launcher, as under Compose, or with `--uri`. It omits removed members. */
export interface ObservedStatus {
  ok: true;
  uri: string;
  /**
   * True if every set has a primary and a sharded cluster has a reachable router. Stalls, locks, full disks and client cuts do not count,
   * so check each set's `condition` to learn whether it accepts writes. `status` exits with 1 if this field is false.
   */
  healthy: boolean;
  mode: ClusterMode;
  members: ObservedMember[];
  sets: SetHealth[];
  hold?: HoldState;
  /** True if the router reaches no other daemon. The other daemons then have the state "unknown". */
  reachesNobody?: boolean;
  /** The sentences that `status` prints below its table. */
  notes?: string[];
  /** The shell commands that repair cut links, and bring back the daemons which the cluster needs. */
  commands?: string[];
  regionFaults?: RegionFault[];
  linkDelays?: LinkDelay[];
  problems?: Problem[];
}

/** A state that lasts until you act, or for many minutes. It does not change `healthy`. */
export interface Problem {
  kind:
    // A replica set or a daemon:
    | 'lost majority' | 'emptied member' | 'mismatched' | 'died' | 'no space to sync' | 'mixed mode'
    // The balancer or a drain:
    | 'orphans' | 'jumbo' | 'failing migration' | 'failing round' | 'further obstacles'
    // Only a drain:
    | 'balancer stopped' | 'balancer window' | 'balancing disabled' | 'migrations disabled' | 'zone' | 'unsharded collection' | 'primary shard' | 'drained';
  /** The replica set, or the shard that should lose data. */
  set?: string;
  /** The daemon that has died or lacks space. */
  name?: string;
  /** A collection, or the database of "primary shard". */
  ns?: string;
  /** The first sentence of `text`. */
  summary: string;
  /** The problem and its remedy. */
  text: string;
  /** The shell commands of the remedy, for the place where the cluster runs. Read `text` first, because a remedy can lose data. */
  commands: string[];
}

export type MemberState =
  | 'primary' | 'secondary' | 'arbiter' | 'router' | 'starting'
  | 'recovering' // after a crash, or in maintenance mode
  | 'stopping' // without a launcher, only a daemon in quiesce mode has this state
  | 'cut off' // `shardlet cut` has disconnected it from everything
  | 'unreachable' // connections to it fail
  | 'unresponsive' // requests to it time out
  // Only a launcher knows the remaining states. "ended" means that the daemon has exited.
  | 'paused' | 'killed' | 'ended' | 'removed' | 'not started';

/** "other" is any replication state that has no name here. "unknown" goes with `reachesNobody`. */
export type ObservedState = MemberState | 'other' | 'unknown';

/** The faults and other conditions of a daemon, which both kinds of status report. */
export interface MemberConditions {
  /** The daemons to which its links are cut. */
  cutFrom?: string[];
  /** The applications that are cut off. An entry without `app` applies to all clients. */
  clientCuts?: { app?: string; close: boolean }[];
  /** The injected delay of its replies. */
  delayMs?: number;
  /** The largest deviation from `delayMs`. */
  jitterMs?: number;
  /** The injected replication lag. */
  lagMs?: number;
  /** The delay in the configuration of its replica set. It is missing while the member does not respond. */
  secondaryDelaySecs?: number;
  /** True if `shardlet stall` blocks its writes. */
  stalled?: boolean;
  /** True if `fsyncLock` blocks its writes. */
  fsyncLocked?: boolean;
  /** True if it has too little disk space to accept writes as a primary. */
  lowDiskSpace?: boolean;
  /** True in quiesce mode, in which a daemon is shutting down and serves only its open connections. */
  quiescing?: boolean;
  failCommand?: FailCommand & { [option: string]: unknown };
  /** With `--rollbacks`, the number of its writes that no majority has. */
  pendingWrites?: number;
  /** Its last ten rollbacks. */
  rollbacks?: (Rollback & { time: { $date: string } })[];
  /** The faults that will end by themselves, because they were injected with `--for`. */
  timers?: Timer[];
}

/** A daemon as its launcher sees it. */
export interface Member extends MemberConditions {
  /** For example "sh1-1", "sh1" in a replica set of one member, "mongos", or "mongos-1" if there are several routers. */
  name: string;
  /** The name of the replica set, or "mongos" for a router. */
  set: string;
  /** The address, as "host:port". */
  host: string;
  /** Its region, if it has one. */
  region?: string;
  /** Its address in the configuration of its replica set, if you have changed that with `rs.reconfig()`. */
  configuredHost?: string;
  /** The process id, or 0 if the daemon is not running. */
  pid: number;
  state: MemberState;
  /** True if the daemon has died without being told to, and has not been revived. */
  failed?: boolean;
  /** True if `kill --clean` has shut it down, and it has not been revived. */
  shutDown?: boolean;
}

/** A daemon as a router sees it, or as the command sees it in a plain replica set. */
export interface ObservedMember extends MemberConditions {
  name: string;
  /** The name of the replica set, "config" for the config servers, or "mongos" for a router. */
  set: string;
  /** For a config server, the name of its replica set, which `sets` uses. */
  replicaSet?: string;
  host: string;
  /** Its region, if it has one. */
  region?: string;
  state: ObservedState;
  /** The term of a primary. */
  term?: number;
  /** The age of the oldest write that it has not applied. */
  lagSeconds?: number;
  /** True if only other members reach it. Its `state` is then the one that they report. */
  seenOnlyByPeers?: boolean;
}

/** The commands and the main options of an active `failCommand` fail point. */
export interface FailCommand {
  commands?: string[];
  /** True instead of `commands` if every command fails. */
  all?: boolean;
  appName?: string;
  namespace?: string;
  errorCode?: number;
  closeConnection?: boolean;
  blockTimeMS?: number;
  activationProbability?: number;
}

export interface Timer {
  fault: 'kill' | 'pause' | 'cut' | 'delay' | 'lag' | 'stall';
  /** The other end of a cut. */
  from?: string;
  /** The end of the fault, in milliseconds since 1970. */
  endsAtMs: number;
  remainingMs: number;
}

export interface Rollback {
  id: number;
  /** The numbers of log entries and of writes that were rolled back. */
  entries: number;
  writes: number;
  /** The number of documents that were saved in rollback files. */
  documents: number;
  /** At most 100 of those files. */
  files: { ns: string; path: string; documents: number }[];
  /** The reason why a file could not be written. */
  error?: string;
}

/** A replica set has the first of these conditions that applies. */
export type SetCondition =
  | 'mismatched' // There is no primary, and a member has lost the set's data or belongs to another cluster.
  | 'no majority' // Too few voters are available.
  | 'no candidate' // No available member is electable.
  | 'partitioned' // No electable member has links to a majority that would elect it. A voter rejects a candidate that lacks some of its writes.
  | 'electing' // There is no primary, although enough members respond.
  | 'stalled' // `shardlet stall` blocks the primary's writes.
  | 'locked' // `fsyncLock` blocks the primary's writes.
  | 'disk full' // The primary rejects writes with OutOfDiskSpace (14031), because it or its majority lacks disk space.
  | 'no write majority' // The primary needs an arbiter's vote, so majority writes wait.
  | 'writable'; // The set accepts majority writes, although they may wait for the members in `majorityAwaits`.

/** The health of a replica set. The lists contain the names of members, and the optional ones can appear even if the set is writable. */
export interface SetHealth {
  /** The name of the shard or of the replica set, such as "cfg" for the config servers. */
  set: string;
  condition: SetCondition;
  /** An explanation of the set's problems. */
  text?: string;
  /** True if the set has a primary that will last, or can elect one. */
  canElect: boolean;
  members: number;
  voters: number;
  /** The voters that are not available. */
  missing: string[];
  /** The primary, if it reaches a majority. */
  primary?: string;
  /** A primary that reaches no majority. */
  minorityPrimary?: string;
  /** The reason why a member does not belong to this set or cluster. */
  mismatch?: string;
  /** The members that have not finished their start or their initial sync. */
  starting?: string[];
  /** If there is no primary, the voters that run without the set's data. They cannot vote. */
  emptied?: string[];
  /** If there is no primary, the members that would be electable if they were not frozen, locked, in maintenance mode, out of disk space or shutting down. */
  ineligible?: string[];
  /** The links that have failed between running members. Injected cuts are not included. */
  lostLinks?: LostLinks[];
  /** The members with data whose link to the primary is in `lostLinks`. */
  detached?: string[];
  /** The members that have too little disk space to accept writes as a primary. */
  lowDiskSpace?: string[];
  /** The primaries of other sets that this set's primary cannot reach. */
  unreachedPrimaries?: string[];
  /** True if majority reads stop at the majority commit point, which is the case with `--realistic` or a delayed voter. */
  hasMajorityPoint?: boolean;
  /** The lagging, delayed or locked members that majority writes wait for if `hasMajorityPoint` is true. */
  majorityAwaits: string[];
  /** The voters that an index build would wait for if `hasMajorityPoint` is true. */
  indexAwaits: string[];
  /** Present if the majority commit point is at least two seconds old. */
  majorityReads?: MajorityReads;
}

/** The messages of the member `name` do not arrive at its `peers`. */
export interface LostLinks {
  name: string;
  peers: string[];
  /** True if the opposite direction works, or if its state is unknown because only other members reach `name`. */
  oneWay?: boolean;
}

export interface MajorityReads {
  /** The age of the oldest write after the majority commit point. */
  ageSeconds: number;
  /** The voters that lack that write. */
  waitsFor: { name: string; cause: 'lag' | 'delay' | 'lock' | 'unreached' }[];
  /** True if majority reads return newer data than the commit point, because the member no longer has the history. */
  historyExhausted?: boolean;
}

// --- Results of commands ---

/** The result of a fault, a repair, `step-down` or `restart`. */
export interface Outcome {
  text: string;
  /** The daemons that were affected. */
  names: string[];
  /** The primary of the replica set afterwards. It is missing if there is none, or if a timed fault ends before the election. */
  leads?: string;
  /** The duration of a failover, as in `ElectionEvent`. Otherwise the time until the result was known, if the command waited for it. */
  afterMs?: number;
  /** For a command on a region, the outcome of each affected replica set. It replaces `leads`, and is missing if the command did not wait. */
  sets?: { set: string; leads?: string; afterMs: number; text: string }[];
  /** Set by `restart` if a replica set had no primary during the restart. */
  warnings?: string[];
  /** Set by `restart` without a launcher if the daemon that replies is about to restart. The command line waits for it. */
  restarting?: boolean;
}

/** The steps at which each kind of operation can be held, in the order in which they occur. */
export interface HoldSteps {
  migration: 'requested' | 'checked' | 'cloning' | 'caught-up' | 'critical-section' | 'committed' | 'unblocked';
  commit: 'before-prepare' | 'prepared' | 'decided' | 'delivered';
  resharding: 'before-cloning' | 'caught-up' | 'critical-section' | 'decided' | 'committed' | 'switched';
}

export interface HoldState {
  state:
    | 'none' // There is no hold.
    | 'waiting' // No operation has reached the step yet.
    | 'held' // An operation has stopped at the step.
    | 'advancing' // The operation is on its way to the step.
    | 'finished'; // The operation has passed its last step or has failed.
  operation?: keyof HoldSteps;
  step?: HoldSteps[keyof HoldSteps];
  /** Once an operation has arrived, the shard that runs it and the address of the member. */
  shard?: string;
  host?: string;
  /** The collection of a migration or a resharding. */
  ns?: string;
}

export interface Hold extends HoldState {
  text: string;
  /** The steps of each kind of operation, if the request names no operation or waits for one. */
  steps?: Record<keyof HoldSteps, { name: string; description: string }[]>;
  /** Set by `release`. It is true if an operation was being held. */
  released?: boolean;
}

export interface ShardOutcome {
  /** The name of the shard, such as "sh3". */
  shard: string;
  text: string;
  /** Set by `add-shard`: the new members. */
  names?: string[];
  /** Set by `remove-shard`, with the meaning that it has in MongoDB's `removeShard`. */
  state?: 'started' | 'ongoing' | 'completed';
  remaining?: { chunks: number; collectionsToMove: number; dbs: number; jumboChunks: number };
}

export type FaultResult = { ok: true } & Outcome;
export type HoldResult = { ok: true } & Hold;
export type ShardResult = { ok: true } & ShardOutcome;

export interface DownResult {
  ok: true;
  text: string;
  /** False if no cluster was running. */
  ended: boolean;
}

export interface LabelResult {
  ok: true;
  text: string;
}

/** The router command `shardletReset` returns the same counts. */
export interface ResetResult {
  ok: true;
  text: string;
  /** The number of collections that were emptied. */
  collections: number;
  /** The number of documents that were deleted. */
  deleted: number;
}

/** The router command `shardletExpire` returns the same count. */
export interface ExpireResult {
  ok: true;
  text: string;
  /** The number of expired documents that were deleted. */
  deleted: number;
}

/** The control socket's reply to a request that fails. The commands print the reason on standard error instead. */
export interface Failure {
  ok: false;
  text: string;
}

// --- Events of `up` ---

export interface ClusterEvent {
  /** The time, in milliseconds since 1970. */
  at: number;
  /**
   * "ended" means that a daemon has exited, and "leads" means that a member has become primary. The end of a stall is "continued", and
   * a cut from clients is "partitioned". "starting" reports the progress of a member that takes long to start.
   */
  event: 'killed' | 'ended' | 'paused' | 'continued' | 'cut' | 'joined' | 'revived' | 'leads' | 'no primary'
    | 'delay' | 'lag' | 'held' | 'released' | 'adding' | 'added' | 'draining' | 'removed'
    | 'partitioned' | 'reconnected' | 'stepped down' | 'stopping' | 'stopped' | 'stalled' | 'restart failed' | 'starting';
  /** The name of the daemon. A command on a region has one event, with a name such as "region:eu" and an empty `set`. */
  name: string;
  set: string;
  text: string;
}

// --- Events of `watch` ---

/**
 * A line of `watch --json`. The `event` field tells you which type it has. The config servers have the set "config".
 * @discriminator event
 */
export type WatchEvent =
  | OverviewEvent | DaemonEvent | ElectionEvent | OutageEvent | NetworkEvent | RouteEvent | ObserverEvent
  | RegionEvent | DistanceEvent | DelayEvent | LagEvent | DelayedEvent | StallEvent | LockEvent | DiskEvent | FailPointEvent | QuiesceEvent | TimerEvent | HoldEvent
  | ReadsEvent | WaitingEvent | BlockedEvent | ProblemEvent | PendingEvent | RollbackEvent | MigrationEvent | StaleEvent
  | RequestsEvent | WritesEvent | SummaryEvent | ReportEvent | PageEvent | NoticeEvent;

export interface EventBase {
  /** The time at which the event happened, in milliseconds since 1970. A line that is printed late can have an earlier time than the preceding one. */
  at: number;
  /** The time at which the line was printed, if the event has a time of its own. */
  reportedAt?: number;
  /** True if a wait or a hold is no longer reported because its daemon has failed. It may still last. */
  unknown?: boolean;
  text: string;
}

/** An event about one daemon. */
export interface DaemonEventBase extends EventBase {
  name: string;
  set: string;
}

/** The first event, which describes the cluster. */
export interface OverviewEvent extends EventBase {
  event: 'cluster';
  shards: number;
  routers: number;
  primaries: string[];
  mode: ClusterMode;
  /** The name of a plain replica set. */
  set?: string;
}

/** A member or a router has failed, returned, joined or left. */
export interface DaemonEvent extends DaemonEventBase {
  event: 'member' | 'router';
  state: ObservedState;
  /** The daemon's last sign of life, if the time of its failure is uncertain. */
  lastSeenAt?: number;
  /** True if the daemon is known to be killed or paused with `--for`, without a launcher. */
  timed?: boolean;
}

/** The member `name` has become primary. The fields from `cause` on appear if the members' records show them. */
export interface ElectionEvent extends DaemonEventBase {
  event: 'election';
  term?: number;
  /** The time from the former primary's last message or handover until the winner accepted writes. It bounds the time without a primary. */
  afterMs?: number;
  /** "no primary" means that the winner had known none. */
  cause?: 'closed connection' | 'silence' | 'handover' | 'no primary';
  /** The name of the former primary. */
  former?: string;
  formerTerm?: number;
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
  /** The voter `name` has refused its vote to `candidate`. */
  refusals?: { name: string; candidate: string; preVote: boolean;
    reason: 'has_primary' | 'older_log' | 'already_voted' | 'lower_term' | 'installing' | 'not_voter' }[];
  /** The further lines of the text output. */
  explanation?: string;
}

/** A replica set does not accept writes. */
export interface OutageEvent extends EventBase {
  event: 'outage';
  set: string;
  condition: SetCondition;
  /** The shell commands that bring back the missing members. */
  commands?: string[];
}

/** Links of a daemon have been cut, lost or repaired. */
export interface NetworkEvent extends EventBase {
  event: 'network';
  /** The daemon and its set. They are missing if `watch` itself cannot reach `peers` in a plain replica set. */
  name?: string;
  set?: string;
  /** The names of daemons. A client cut has the peer "clients" or "app:NAME". */
  peers: string[];
  /** False after a repair. */
  cut: boolean;
  /** Whether a client cut closes the connections. */
  close?: boolean;
  /** True if the link was not cut by a command, but is one of a set's `lostLinks`. */
  reported?: boolean;
  oneWay?: boolean;
}

/** A primary or a router cannot reach the primary `peer` of another set. */
export interface RouteEvent extends DaemonEventBase {
  event: 'route';
  peer: string;
  peerSet: string;
  /** False when it reaches that primary again. */
  cut: boolean;
}

/** All daemons in a region have the same fault. */
export interface RegionFault {
  region: string;
  /** "silent" means that they are unreachable or unresponsive. "absence" appears only when they are all back. */
  fault: 'killed' | 'exited' | 'paused' | 'stopping' | 'restarted' | 'silent' | 'absence' | 'stall' | 'cut' | 'client cut';
  /** False when the fault has ended. */
  lasts: boolean;
  /** The region's daemons. */
  names: string[];
  /** The daemons or the clients from which they are cut. */
  peers?: string[];
  /** The time until a timer ends the fault. */
  remainingMs?: number;
  /** The arguments of the `shardlet` command that ends the fault. */
  repair?: string;
}

/** It summarizes the events about the single daemons or links, which follow it. */
export interface RegionEvent extends EventBase, RegionFault {
  event: 'region';
}

/** A delay between daemons. `what` and `from` are the targets of its command. */
export interface LinkDelay {
  what: string;
  from?: string;
  /** The added round trip, which is 0 when the delay has ended. */
  delayMs: number;
  remainingMs?: number;
  /** The arguments of the `shardlet` command that ends the delay. */
  repair?: string;
}

export interface DistanceEvent extends EventBase, LinkDelay {
  event: 'distance';
}

/** The router through which `watch` sees the cluster has lost or regained contact with all other daemons. */
export interface ObserverEvent extends EventBase {
  event: 'observer';
  name: string;
  reachesNobody: boolean;
}

export interface DelayEvent extends EventBase {
  event: 'delay';
  names: string[];
  /** 0 when the delay ends. */
  delayMs: number;
  jitterMs?: number;
}

export interface LagEvent extends EventBase {
  event: 'lag';
  names: string[];
  /** The injected lag, which is 0 when it ends. */
  lagMs?: number;
  /** Replaces `lagMs` if a secondary falls five seconds behind for another reason, and when it has caught up. */
  lagSeconds?: number;
}

/** A member's configured delay has changed. */
export interface DelayedEvent extends DaemonEventBase {
  event: 'delayed';
  /** 0 if the delay was removed. */
  secondaryDelaySecs: number;
}

export interface StallEvent extends DaemonEventBase {
  event: 'stall';
  stalled: boolean;
}

export interface LockEvent extends DaemonEventBase {
  event: 'lock';
  fsyncLocked: boolean;
}

export interface DiskEvent extends DaemonEventBase {
  event: 'disk';
  lowDiskSpace: boolean;
}

export interface FailPointEvent extends DaemonEventBase {
  event: 'failpoint';
  /** Missing when the fail point is turned off. */
  failCommand?: FailCommand;
}

/** A daemon has entered quiesce mode. */
export interface QuiesceEvent extends DaemonEventBase {
  event: 'quiesce';
}

/** A fault will end by itself. */
export interface TimerEvent extends DaemonEventBase, Timer {
  event: 'timer';
}

/** A hold has changed. Its `state` is "none" when it ends. */
export interface HoldEvent extends EventBase, HoldState {
  event: 'hold';
  /** An explanation of the step. */
  description?: string;
}

/** The majority reads of a set return old data. `ageSeconds` is 0 when they are current again. */
export interface ReadsEvent extends EventBase, MajorityReads {
  event: 'reads';
  set: string;
}

/** Requests have to wait for the daemons in `names`, which is empty when the wait ends. */
export interface WaitingEvent extends EventBase {
  event: 'waiting';
  set: string;
  kind:
    | 'frozen' // Requests have reached an unresponsive member.
    | 'majority' // Majority writes wait for lagging secondaries.
    | 'index' // An index build waits for a voter.
    | 'shard list'; // The routers in `names` wait for the config servers.
  names: string[];
}

export interface ProblemEvent extends EventBase, Problem {
  event: 'problem';
  /** False when the problem is no longer reported. That also happens when the daemon that reported it fails. */
  lasts: boolean;
}

/** An operation waits for a frozen member, or a migration that waits for the config servers blocks the writes to `ns` on `set`. */
export interface BlockedEvent extends EventBase {
  event: 'blocked';
  /** The frozen member. It is missing if a DDL command waits for a primary or a majority of `set`. */
  name?: string;
  set: string;
  /** For example "drop". */
  operation: string;
  ns?: string;
  /** False when the wait ends. */
  blocked: boolean;
}

/** With `--rollbacks`, a member has writes that no majority has. `pendingWrites` is 0 when it no longer has any. */
export interface PendingEvent extends DaemonEventBase {
  event: 'pending';
  pendingWrites: number;
}

export interface RollbackEvent extends DaemonEventBase, Rollback {
  event: 'rollback';
}

export interface MigrationEvent extends EventBase {
  event: 'migration';
  ns: string;
  /** For example "[100, Max)". */
  range: string;
  /** The donor and the recipient. */
  from: string;
  to: string;
  ok: boolean;
  /** The time for which a successful migration blocked writes. It omits earlier attempts. */
  blockedMs?: number;
  /** True if a former primary reports the attempt. `ok: false` and `blockedMs` are then inconclusive. */
  steppedDown?: boolean;
}

/** A shard has rejected a request because the router was stale. If the request was still `waiting`, an "outcome" event reports its end. */
export interface StaleEvent extends EventBase {
  event: 'stale' | 'outcome';
  router: string;
  /** The name of the shard's error, such as "StaleConfig", and its message. */
  error?: string;
  reason?: string;
  command?: string;
  ns?: string;
  shard?: string;
  /** The version that the router sent, and the shard's own version. */
  sent?: string;
  wanted?: string;
  /** The shards on which the router retried the request. */
  retriedOn?: string[];
  /** True if the request has not ended yet. */
  waiting?: boolean;
  /** The name of the error that the client received. */
  failure?: string;
  /** The duration of the request, in an "outcome" event. */
  afterMs?: number;
  /** The number of further rejections that have no event of their own. It replaces the fields that describe a request. */
  omitted?: number;
}

/** Requests of your application have hung for a second, or have ended after a failure or a long wait. */
export interface RequestsEvent extends EventBase {
  event: 'requests';
  /** The number of requests that this event stands for. */
  count: number;
  /** One of these requests. It is missing in the event that counts the requests without an event of their own. */
  request?: TroubledRequest;
}

/** The progress of `watch --write`. */
export interface WritesEvent extends EventBase {
  event: 'writes';
  perSecond: number;
  longestWaitMs: number;
  /** The number of acknowledged writes so far. */
  acknowledged: number;
  /** The known causes of a wait: shards, "config" or the router. */
  waitingFor?: string[];
}

/** The last event of `watch --write`, which has read its writes back. */
export interface SummaryEvent extends EventBase {
  event: 'summary';
  ns: string;
  acknowledged: number;
  /** True if all acknowledged writes were checked. This does not mean that they exist, so also check `lost`. */
  verified: boolean;
  /** The number of acknowledged writes that are missing and in no rollback file. */
  lost?: number;
  /** With `--writeConcern 1`, the number of missing writes that are in a rollback file. */
  rolledBack?: number;
  /** The number of writes that could not be checked, and the shards that have them. */
  unverified?: number;
  unverifiedShards?: string[];
  /** The number of writes that are gone because another client has dropped the collection. */
  dropped?: number;
}

/** The last event of `watch` with a command or with `--report`. */
export interface ReportEvent extends EventBase {
  event: 'report';
  report: GameDayReport;
}

/** `watch --page` serves the live view at this address. */
export interface PageEvent extends EventBase {
  event: 'page';
  url: string;
}

/** In these events, only `at`, `event` and `text` are stable. Their other fields may change in any version. */
export interface NoticeEvent extends EventBase {
  event: 'catalog' | 'chaos' | 'error' | 'watch';
  /** In "catalog", the collection and the name of the change. */
  ns?: string;
  what?: string;
  /** In "chaos", the injected fault and its target. */
  action?: string;
  target?: string;
  /** In "error", the code with which a write of `--write` has failed. */
  code?: number;
  /** In "watch", the router on which the command continues. */
  router?: string;
}

// --- Game days ---

/** The file of `watch --report FILE.json`. Times are in milliseconds, and points in time count from 1970. */
export interface GameDayReport {
  /** `ok` is false if a limit was broken, the command failed, or `--write` could not account for a write. */
  verdict: { ok: boolean; text: string };
  /** The limits of `--limit`, one by one, such as "checkout:wait=12s". */
  limits: string[];
  start: number;
  ms: number;
  mode: ClusterMode;
  /** The replica sets and the routers. The config servers are "config". */
  lanes: string[];
  /** The totals, in which each call counts once. */
  applications: ApplicationCost[];
  /** In the order of their start. */
  incidents: Incident[];
  /** The calls and events that met no incident. */
  outside: GameDayPeriod;
  /** The times for which events or calls may be missing. */
  gaps: { start: number; ms: number; text: string }[];
  /** The command's exit code, or 128 plus the number of the signal that killed it. It is missing if no command ran. */
  exitCode?: number;
  /** True if `watch` was interrupted although it had a command. */
  interrupted?: boolean;
  /** The result of `--write`, whose requests are not among those of the incidents. `ok` means that it has accounted for every write. */
  writes?: { ok: boolean; acknowledged: number; lost: number; longestMs: number; text: string };
}

export interface GameDayPeriod {
  /** Every application that sent anything during the run. A call counts in each incident that it overlaps. */
  applications: ApplicationCost[];
  /** Up to five different calls, with the failed and the longest ones first. */
  examples: { at: number; text: string }[];
  /**
   * Up to 60 events. "unknown" means that a condition can no longer be observed. An event with `meanwhile` only happened
   * during the incident, and nothing shows that the incident caused it.
   */
  events: { at: number; kind: string; state: 'holds' | 'ended' | 'unknown'; text: string; meanwhile?: boolean }[];
  omittedEvents?: number;
  /** Why evidence is missing, in sentences. The counts are then lower bounds. */
  gaps?: string;
}

/** One fault command, or one failure that no command caused. */
export interface Incident extends GameDayPeriod {
  /**
   * The words as typed, without `shardlet`, `--json` and the options that select the cluster. A command from a driver or a page
   * gets the equivalent words. It is missing if no command of this run caused the incident.
   */
  command?: string;
  /** The time of the command. For a hold, it is the time at which it caught an operation. */
  start: number;
  /** The time until the fault had ended, its daemons served again, and a primary among them had a successor. */
  ms: number;
  /** False if no end was observed. `ms` is then a lower bound. */
  ended: boolean;
  /** An element of `lanes`, or "" if the incident concerns several. */
  lane: string;
  /** For example "killed", "paused", "unreachable", "cut", "stall", "delay", "restart" or "handover". Later versions may add kinds. */
  kind: string;
  /** What was done, in a sentence. */
  fault: string;
  /** The elections that replaced one of its daemons as the primary, in sentences, or "". */
  reaction: string;
  /** The longest `afterMs` of those elections. */
  failoverMs?: number;
}

/** The longest times in which an application completed nothing. A kind is missing if it had no such call in the whole run. */
export interface Silences {
  reads?: number;
  writes?: number;
  events?: number;
  /** Only for an application that had none of the other kinds. */
  commands?: number;
}

/** The calls of one application. A call is one operation of a driver with all its retries. */
export interface ApplicationCost {
  /** The appName, or "". The applications after the first 50 share one entry. */
  app: string;
  calls: number;
  /** These succeeded after 100 ms or more, or after a retry. */
  waited: number;
  /** Their last attempt got an error other than an own error, or it lost its connection or its daemon. */
  failed: number;
  /** These had several attempts, with any outcome. */
  retried: number;
  /** These got an error that a healthy cluster would also give, such as DuplicateKey. */
  ownErrors: number;
  /** These were still waiting when their daemon was last seen, and may have succeeded later. */
  unfinished: number;
  /** The failed and unfinished writes for which no record shows whether, or how far, they were applied. */
  inDoubt: number;
  /** The longest call, from its first attempt on. It includes the unfinished ones. */
  longestMs: number;
  silentMs: Silences;
  /** The names of the failed calls' errors, or "connection closed". */
  errors: string[];
  ownErrorNames: string[];
  /** The limits that these figures exceed, such as "wait=12s". The totals are not judged. */
  exceeded?: string[];
  /** The figures in the report of `--compare`. */
  before?: { calls?: number; failed?: number; retried?: number; inDoubt?: number; longestMs?: number; silentMs: Silences };
}

// --- Requests ---

/** The output of `requests --json`. Times are in milliseconds, and points in time count from 1970. */
export interface Requests {
  now: number;
  /** The routers, or the members of a plain replica set. */
  sources: RequestSource[];
  /** The running and the recent requests, in the order of their start. */
  requests: TroubledRequest[];
}

export interface RequestSource {
  name: string;
  /** If this is false, the requests that were sent to this daemon are not listed. */
  reached: boolean;
  /** The start of the daemon's process. It has no earlier records. */
  since?: number;
  /** The number of requests whose records it has dropped to make room. */
  evicted?: number;
  /** The number of running requests that are neither listed nor counted in `omitted`, because it has too many stories. */
  unlisted?: number;
  /** Why it was not reached: it did not answer, or it refused the command. */
  reason?: 'silent' | 'refused';
  text?: string;
  /** A warning that a client cut can keep requests from the records of a daemon that was reached. */
  note?: string;
}

/** One command that failed, was slow, was retried, is still waiting, or has a comment that starts with "shardlet". */
export interface TroubledRequest {
  id: string;
  /** The daemon to which the client sent the request. */
  server: string;
  /** It is equal for requests with the same server, application, command, collection, outcome, failed calls and kinds of wait. */
  story: string;
  app?: string;
  /** True for a request of `watch --write` or of the live view, which is listed only if `--app` names its application. */
  own?: boolean;
  command: string;
  ns?: string;
  comment?: string;
  /** The first filter without its values, such as "{status: ?}". */
  shape?: string;
  /** A driver's retries share these two fields, and so do the statements of a transaction and its commit. */
  lsid?: string;
  txnNumber?: number;
  transaction?: boolean;
  retryable?: boolean;
  /** True for an update or a delete of many documents. */
  multi?: boolean;
  /** The number of statements of a write that has several. */
  documents?: number;
  /** For an ordered bulk that had to wait for one shard after another, the number of its round trips to all shards. */
  orderedRoundTrips?: number;
  /** True for a getMore of a change stream or another awaiting cursor. */
  awaits?: boolean;
  start: number;
  ms: number;
  /** The code of the reply, of its first write error or of its write concern error, or 0. `running` or `clientLeft` replaces it. */
  code?: number;
  /** The name of the code. */
  error?: string;
  running?: boolean;
  /** True if the client's connection had closed before the reply. A running request can have this field too. */
  clientLeft?: boolean;
  /** The verdict on a write or a commit, or "no" for DDL that has failed without an effect. It describes only this command, and not an earlier attempt. */
  applied?:
    | 'yes'
    | 'no'
    | 'unknown'
    | 'partly' // It failed after it had written some documents.
    | 'acknowledged' // It succeeded with a write concern below a majority, so `--rollbacks` can undo it.
    | 'ifCommitted'; // It is a statement of a transaction.
  /** True for a running write that has written nothing so far. Its verdict is "unknown", because it can continue at any time. */
  unwritten?: boolean;
  /** The number of documents that the reply counts as inserted, matched or deleted. */
  affected?: number;
  /** True if the client has asked for no reply, as with `w: 0`. */
  unacknowledged?: boolean;
  /** The `w` of its write concern, if that is a number above 1. */
  w?: number;
  /** True if `allowPartialResults` has let the reply omit the documents of a shard. */
  partial?: boolean;
  /** True for a retry that a member had already applied. */
  repeated?: boolean;
  /** The number of calls to other daemons. */
  calls: number;
  /** Why the router did not retry a failed call. */
  gaveUp?: 'unsafe' | 'cursor' | 'attempts' | 'time';
  /** The innermost wait that took at least half of a slow request's time. */
  cause?: RequestWait;
  steps: RequestStep[];
  omittedSteps?: number;
  /**
   * The number of further requests of this story that have no record, and the duration of the longest. Finished ones have
   * ended after the story's preceding record, and at most ten seconds before this one.
   */
  omitted?: number;
  longestMs?: number;
  /** A later record of the same daemon with this number replaces this record, and includes it in `omitted`. */
  burst?: number;
  /** Its main trouble without any times, under which the page lists it. */
  heading: string;
  text: string;
}

export interface RequestWait {
  /** The kind of wait, such as "reply", "silence", "primary", "criticalSection", "replication" or "lock". Later versions may add kinds. */
  for: string;
  /** The daemon that waited. */
  by: string;
  /** The member, replica set or namespace that it waited for. */
  on?: string;
  /** The shard or replica set of `on`, or else of `by`. */
  set?: string;
}

export interface RequestStep extends RequestWait {
  /** The time since the start of the request. */
  start: number;
  ms: number;
  /** 0 for an outermost step. A member's steps lie within the "reply" step of their call. */
  depth: number;
  /** The number of similar steps that this one stands for. */
  count?: number;
  running?: boolean;
  error?: number;
  errorName?: string;
  /** True if nothing of a failed call was sent. */
  unsent?: boolean;
  /** True if a failed call got no reply. */
  lost?: boolean;
  /** True if a failed call surely wrote nothing. */
  harmless?: boolean;
  /** For a wait for a primary or for routing metadata, the replica set that it depends on. The config servers are "config". */
  needs?: string;
  /** The round trip that `shardlet delay` had added to this call, or to the nearest majority in a wait for replication. */
  distanceMs?: number;
  /** For example, the holder of a lock. */
  detail?: string;
  /** The version that the router sent to a shard, and the shard's own version. If the request's key has moved to another shard, `chunk` is a hash of its chunk's lower bound. */
  stale?: { ns: string; shard: string; sent?: string; wanted?: string; chunk?: number };
}

// --- Chunks ---

/** The output of `chunks --json`. It lists every chunk, even without `--all`. */
export interface Chunks {
  ok: true;
  collections: CollectionChunks[];
}

export interface CollectionChunks {
  ns: string;
  sharded: boolean;
  key?: ShardKey;
  /** The collection's version, such as "2|1". It is missing if `config.chunks` has no chunk of the collection. */
  version?: string;
  /** The chunks in key order. An unsharded collection has one element for all its documents. */
  chunks: Chunk[];
  /** The recipient's copy in a running migration. */
  incoming: ChunkRange[];
  /** The ranges that await deletion. */
  orphans: ChunkRange[];
  /** The shards that have the collection. An unavailable shard has an `error` instead of the `directory` of its files. */
  shards: { name: string; primary?: string; directory?: string; error?: string }[];
  /** Each router, with the version that it has cached. */
  routers: { name: string; table: RoutingTableState; version?: string }[];
  /** With `--find` and a whole shard key, the path of the file for that key. `chunks` then has one element, and `incoming` and `orphans` are empty. */
  file?: string;
  /** With `--find` and a prefix of the shard key, that prefix. `chunks` then has every chunk that can hold it, and `incoming` and `orphans` are empty. */
  prefix?: Record<string, unknown>;
  /** What the balancer will do with a sharded collection. It is missing with `--find`. */
  balancer?: BalancerForecast;
}

export interface BalancerForecast {
  state: BalancerState;
  /** The explanation, whose wording can change. */
  text: string;
  /**
   * The migrations of this collection that the balancer starts next, all at once. In the states `stopped` and `window`, it starts them when
   * it runs again. The bounds are those of the chunk. If the chunk exceeds the chunk size, only its lower part migrates.
   */
  next: (BalancerMigration & { reason: 'draining' | 'zoneViolation' | 'chunksImbalance' })[];
  /** The running migrations of this collection, including manual ones. */
  running: BalancerMigration[];
  /** The extremes among the shards that are not draining, and the difference that starts a migration. They are missing unless two such shards are known. */
  largest?: ShardLoad & { shard: string };
  smallest?: ShardLoad & { shard: string };
  threshold?: ShardLoad;
}

export type BalancerState =
  | 'stopped' // The balancer is stopped. This state and the next two take precedence over the others.
  | 'disabled' // Balancing or migrations are disabled for this collection.
  | 'window' // The balancer is outside its `activeWindow`.
  | 'next' // The balancer will start the migrations in `next`.
  | 'migrating' // A range of this collection is migrating, and the balancer decides afterwards.
  | 'waiting' // The collection needs a migration, but another collection comes first.
  | 'balanced' // The collection needs no migration.
  | 'jumbo' // A jumbo chunk prevents a migration.
  | 'zone' // A zone prevents a migration.
  | 'orphans' // A migration must wait for a range deletion on its recipient.
  | 'unavailable' // A shard does not reply, so the balancer starts no migration.
  | 'unknown'; // The config servers did not answer, or they run an older release.

export interface BalancerMigration {
  from: string;
  to: string;
  /** The bounds are missing for a running migration whose donor has not determined them yet. */
  min?: Record<string, unknown>;
  max?: Record<string, unknown>;
}

/** It has `chunks` under `balancerClassicPolicy`, and otherwise `bytes`, without orphans. */
export interface ShardLoad {
  bytes?: number;
  chunks?: number;
}

export interface ChunkRange {
  /** The bounds are in relaxed Extended JSON, so the bounds of a hashed key need a parser for 64-bit integers. */
  min: Record<string, unknown>;
  max: Record<string, unknown>;
  shard: string;
  /** `documents` and `files` are missing if the shard is unavailable. */
  documents?: number;
  /** The files of this range, each with its number of documents in the range. */
  files?: { name: string; documents: number }[];
}

export interface Chunk extends ChunkRange {
  version?: string;
  jumbo?: boolean;
}

export type RoutingTableState =
  | 'current' // The router has the collection's version.
  | 'compatible' // The router has missed only splits or merges, so the shards accept its requests.
  | 'stale' // The router has missed a migration, or the collection was sharded, resharded or recreated.
  | 'invalidated' // The router will refresh its table before the next request.
  | 'none' // The router has not loaded the table.
  | 'unknown'; // The router does not respond.

// --- The sharding report ---

/** The output of `test --json` and `report --json`, and the contents of `--report FILE.json`. `test --outage` has no report. */
export type ReportOutput = Report | PlainSetReport | ErrorsReport;

/**
 * The report of a sharded cluster. The router command `shardletReport` returns it with BSON dates instead of ISO 8601 strings, and
 * without `baselineVersion`, `kinds`, and each finding's `group`, `inBaseline` and `fails`.
 *
 * A report can come from a cluster of an earlier version, so fields such as `suspects` are optional although this version always writes them.
 */
export interface Report {
  /** Set for a plain replica set, whose report is a {@link PlainSetReport}. */
  topology?: 'replicaSet';
  /** The number of recorded operations, including inserted documents and other commands on collections. */
  operations: number;
  /** The number of attempts of transactions. */
  transactions?: number;
  /** The number of statements that do not count for findings and advice, because they belong to the tests. */
  testOperations: number;
  /** The shapes and source lines of those statements. */
  testShapes?: (ShapeCount & { ns: string })[];
  /** The number of shapes that `testShapes` omits because it has reached 1 MB. */
  omittedTestShapes?: number;
  /** True if all operations came from test files, and were therefore counted. */
  testsAreApplication?: boolean;
  /** The numbers of statements without a source line, by reason. */
  withoutLine?: {
    /** The command ran without the hooks that record lines. */
    noHooks?: number;
    /** A Node.js or Python process did not load its hook. */
    nodeHookMissing?: number;
    pythonHookMissing?: number;
    otherLanguage?: number;
    /** The call stack had no frame of the application. */
    noCaller?: number;
    noSourceMap?: number;
  };
  /** The patterns of the shard key rules, separated by commas, if no rule matches any collection. */
  unmatchedRules?: string;
  /** True if a secondary may have served a `stale-read`. */
  staleReadsOnSecondaries?: boolean;
  /** The number of servers that the suite has started itself. */
  servers?: number;
  collections: CollectionReport[];
  /** The findings, ordered by kind and then by count. */
  findings: Finding[];
  /** Operations that are legal, but may make a test fail. */
  suspects?: Suspect[];
  /** The operations that chaos or `--errors` has left alone. */
  spared?: Suspect[];
  /** Whether the cluster records operations. */
  recording: boolean;
  /** The reasons why the report may lack findings, such as a router's restart. A complete report omits this field. */
  missing?: string[];
  /** The number of operations whose shape was not kept, because a limit was reached. */
  overflow: number;
  /** Remarks, for example that there is too little data to judge a key. */
  notes: string[];
  /** The injected faults, if chaos was on. */
  chaos?: ChaosReport;
  /** The version of the checks. When the report serves as a baseline, this field and `kinds` show which checks it covers. */
  baselineVersion?: number;
  /** The kinds of finding that this version knows. */
  kinds?: (FindingKind | 'unhandled-error')[];
}

/** The report of a replica set without a router. */
export interface PlainSetReport extends Omit<Report, 'topology' | 'collections'> {
  topology: 'replicaSet';
  collections: PlainCollectionReport[];
}

export interface PlainCollectionReport {
  ns: string;
  pattern: string;
  inserts: number;
}

/** The report of `test --errors`. Apart from `errors`, `spared` and the unhandled errors, it describes the first run. */
export interface ErrorsReport extends Omit<Report, 'collections' | 'findings'> {
  collections: CollectionReport[] | PlainCollectionReport[];
  findings: (Finding | UnhandledErrorFinding)[];
  errors: {
    runs: number;
    /** The number of operations that were found, and the number that were made to fail. */
    operations: number;
    tried: number;
    /** The number of operations that the baseline spares. */
    accepted: number;
    untried: FailedOperation[];
    /** A sentence that is present if operations are untried. */
    incomplete?: string;
    notes: string[];
  };
}

/** The file that `--saveBaseline` writes. */
export interface Baseline {
  findings: (Omit<Finding, 'group' | 'inBaseline' | 'fails'> | Omit<UnhandledErrorFinding, 'group' | 'inBaseline' | 'fails'>)[];
  suspects: Suspect[];
  spared?: Suspect[];
  baselineVersion: number;
  kinds: (FindingKind | 'unhandled-error')[];
}

/**
 * A filter in which a placeholder replaces every value. Field names remain, so a shape can reveal data that you store in field names.
 *
 * - `"?"` is a value, including a whole embedded document, and `"[?]"` is an array.
 * - `"?collated"` is a value that is compared under a collation.
 * - `"/^?/"` is a regular expression with a fixed prefix, and `"/?/"` is any other regular expression.
 * - `"?unbounded"` is an operand in `$expr` that a router cannot use, such as an array.
 * - `false` is a false operand of `$exists`, `$and` or `$or`.
 * - `["?", "..."]` is a list of two or more values.
 *
 * Operations beyond the limits on recording have the shape `{"$overflow": "?"}`.
 */
export type Shape = Record<string, unknown>;

/** A source line. The path is relative to the working directory, and the line 0 is unknown. */
export interface Frame {
  file: string;
  line: number;
}

/** How often an operation occurred, and where it came from. */
export interface Occurrences {
  count: number;
  /** At most 50 source lines that sent the operations, the most frequent first. */
  sites: { file: string; line: number; count: number }[];
  /** A hash of the function of each site, if a hook has reported it. */
  functions?: string[];
  /** At most ten call stacks, each with a site and its callers. `library` is the file that a test has called. */
  stacks?: { frames: Frame[]; library?: string; count: number }[];
}

export interface ShapeCount extends Occurrences {
  method: string;
  shape: Shape;
}

export interface CollectionReport {
  ns: string;
  /** The shard key, or null if the collection is not sharded. A dropped collection has its last key. */
  key: ShardKey | null;
  /** The reason why a rule left the collection unsharded. */
  reason?: string;
  /**
   * The reads, updates and deletes in each class, including those of the tests. The class depends on the filter and the key, and never
   * on where the chunks are. `$$NOW` counts like any constant, although a router targets by it only in pipelines and writes.
   */
  operations: {
    /** The filter fixes every field of the key, as `{k: 5}`, `{k: {$in: [5]}}` and `{k: {$exists: false}}` do for the key `{k: 1}`. */
    oneKey: number;
    /** The filter restricts the first field of the key, as `{k: {$in: [5, 6]}}`, `{k: {$gt: 5}}` and `{k: /^ab/}` do. */
    severalKeys: number;
    /** The filter does not restrict the first field, as with `{}`, `{k: {$ne: 5}}` and `{$or: [{k: 5}, {a: 1}]}`. */
    noKey: number;
  };
  /** The reads, updates and deletes that ran while the collection was not sharded. They have no class. */
  unshardedOperations: number;
  inserts: number;
  /** The pattern for a shard key rule. Collections with the same pattern and key share the following fields. */
  pattern?: string;
  /** "probe" is the default key of `--shardAll`, "chosen" is any other key, and "unsharded" is a rule without a key. */
  keySource?: 'probe' | 'chosen' | 'unsharded' | 'none';
  /** The operations on which the advice rests. An unsharded collection has only `all`. */
  applicationOperations?: { all: number; targeted?: number; broadcast?: number };
  advice: 'shard' | 'shard-after-change' | 'keep' | 'leave-unsharded' | 'no-clear-key' | 'too-few-operations';
  /** The reason why `--saveKeys` saves no rule. */
  adviceReason?: string;
  /** If the advice is to keep the default key, at most 50 shapes that lack it. */
  broadcasts?: ShapeCount[];
  /** The best key if none is supported, with the unique indexes that rule it out. */
  candidate?: { key: ShardKey; targetedShare: number; blockingIndexes: Record<string, unknown>[]; doubt?: string };
  /** Possible shard keys, the best first. */
  suggestions: Suggestion[];
}

export interface Suggestion {
  key: ShardKey;
  /** The shares of the operations that would have the classes `oneKey` and `severalKeys`, from 0 to 1. */
  targetedShare: number;
  severalKeysShare: number;
  warnings: string[];
  /** Whether the evidence supports the key. If it does not, `doubt` gives the reason. */
  supported: boolean;
  doubt?: string;
  /** The number of collections whose filters use the key's first field. */
  sharedBy?: number;
  /** True if a supported key is not saved, because the next report would have more findings. */
  addsFindings?: boolean;
  /** At most 50 shapes that lack the key. */
  broadcasts?: ShapeCount[];
  /** The calls of `updateMany` that change the key. */
  blockedBy?: ShapeCount[];
}

/** The kinds of findings for which the router can fail an operation. */
export type RejectableKind = 'broadcast-read' | 'broadcast-write' | 'cross-shard-transaction' | 'shard-key-update' | 'unstable-paging'
  | 'unique-index-conflict' | 'not-shardable';

export type FindingKind = RejectableKind | 'rejected' | 'duplicate-id' | 'monotonic-key' | 'low-cardinality-key' | 'not-retried'
  | 'retry-differs' | 'outside-transaction' | 'parallel-in-transaction' | 'duplicated-insert' | 'stale-read';

export interface Finding extends Occurrences {
  /** A hash of the kind, namespace, method, cause, shape and sort. It is the same in every run. */
  id: string;
  kind: FindingKind;
  ns: string;
  /** The name of the command, such as "update". */
  command: string;
  /** The name of the driver's method, such as "updateOne", or the stage of a join. */
  method: string;
  /** The filter's shape, the index key of a `unique-index-conflict`, or the collections of a `cross-shard-transaction`. */
  shape: Shape;
  /** The sort order of an `unstable-paging` finding. */
  sort?: Record<string, number>;
  /**
   * A `rejected` finding has a {@link RejectionCause}. A `not-shardable` finding has "capped", "out" or "failed", and a finding about a
   * transaction that chaos has aborted has "transaction".
   */
  cause?: string;
  /** The code that starts a transaction that was not retried. */
  scope?: string;
  /** The name under which `--failOn` selects this finding, if that is not its kind. */
  check?: 'rejected-request';
  /**
   * The unit depends on the kind:
   *
   * - errors for `rejected` and `not-retried`
   * - commands for `parallel-in-transaction`, `unique-index-conflict` and `not-shardable`
   * - write statements for `duplicated-insert`, `retry-differs`, `outside-transaction`, `shard-key-update` and `broadcast-write`
   * - queries for `stale-read`, `unstable-paging` and `broadcast-read`
   * - transactions for `cross-shard-transaction`
   * - documents for `monotonic-key` and `low-cardinality-key`
   * - values for `duplicate-id`
   * - distinct operations for `unhandled-error`
   */
  count: number;
  /**
   * Tokens and collection names for the operations that chaos spares when the finding is in the baseline. To spare them without a
   * baseline, pass these strings in the `spares` array of `shardletConfigure`.
   */
  spares?: string[];
  explanation: string;
  remedy: string;
  /** At most 50 names of at most 200 bytes. */
  appNames: string[];
  /** The labels and command comments that were set when the finding occurred, with the same limits. */
  labels: string[];
  /** The identity by which a baseline recognizes the finding and the variants of its query. */
  group: string;
  /** Whether the baseline contains this finding. */
  inBaseline: boolean;
  /** Whether the finding fails the run. */
  fails: boolean;
}

/** The restriction of a sharded cluster that has made a request fail. */
export type RejectionCause =
  | 'multi-update-of-key' // An updateMany changes the shard key.
  | 'key-update-without-retry' // An update changes the key, but it is neither retryable nor in a transaction.
  | 'key-update-in-batch' // An update moves a document to another shard, and its batch has other statements.
  | 'key-update-duplicate-id' // An update moves a document to a shard that already has its _id.
  | 'upsert-without-key' // An updateMany with upsert has no equality on the whole key.
  | 'array-in-key' // A write puts an array into the key.
  | 'where-without-key' // A write of one document has $where, but no key.
  | 'distinct-in-transaction' // A transaction runs distinct on a sharded collection.
  | 'out-to-sharded' // $out names a sharded collection.
  | 'capped' // convertToCapped names a sharded collection.
  | 'rename-across-databases' // A sharded collection is renamed into another database.
  | 'drop-key-index' // The index of the key is dropped or hidden.
  | 'profiler' // A client turns on a router's profiler.
  // The remaining causes are rejected requests.
  | 'create-in-transaction' // A transaction creates a collection and writes on several shards.
  | 'admin-in-transaction' // A transaction writes to admin and to another database.
  | 'read-preference-in-transaction' // A transaction does not read from the primary.
  | 'merge-without-key' // $merge writes a document without a single value of the key to a sharded collection.
  | 'merge-without-database' // The database of the target of $merge does not exist.
  | 'map-reduce-target' // mapReduce writes to a collection whose shard key is not _id.
  | 'local-database' // A request uses the local database.
  | 'system-database' // A router forbids the request on admin or config.
  | 'member-command' | 'member-parameter' | 'member-fail-point' // Only members have the command, the parameter or the fail point.
  | 'single-member' // A request has the read preference secondary, w: 2 or w: 3, but each shard has one member. Pass --members 3.
  | 'migration-events' // A change stream has showMigrationEvents.
  | 'user-write-concern' // A change of users or roles has a write concern other than w: 1 or "majority".
  | 'range-of-other-key'; // A command measures a range of a sharded collection by another key.

/** A finding of `test --errors`. Its site is the line that has let the error escape. */
export interface UnhandledErrorFinding extends Omit<Finding, 'kind' | 'shape' | 'sort' | 'cause' | 'scope' | 'check'> {
  kind: 'unhandled-error';
  cause:
    | 'rejection' // The line drops the promise, or ends a program at a top-level await.
    | 'exception' // The line throws the error in a callback.
    | 'event' // The line creates a change stream or another object that emits `error` without a listener.
    | 'thread' // The line is the outermost call of a Python thread.
    | 'task'; // The line is the outermost call of an asyncio task that nothing awaits.
  /** A description of the mistake. */
  problem: string;
  /** The file and the function that contain the line. */
  scope?: string;
  /** The text of the line. */
  code?: string;
  /** The first operation whose error has escaped there. */
  operation: FailedOperation;
}

export interface FailedOperation {
  ns: string;
  method: string;
  /** The line that sent the operation, and its callers. */
  frames: Frame[];
  /** The file that a test has called. */
  library?: string;
}

export interface Suspect extends Partial<Omit<Occurrences, 'sites'>> {
  /** A kind of finding means that an operation of the tests has met that problem. */
  cause: FindingKind
    | 'order' // Strict mode has varied the order of the results.
    | 'index' // A test has listed the indexes of a sharded collection.
    | 'count' // A count without a filter includes orphans.
    | 'test-count' // A test file has sent such a count.
    | 'retry' // Chaos has aborted a transaction.
    | 'stream' // Chaos has interrupted a change stream.
    | 'lost-reply' // In a baseline, the command fails when this operation loses its reply.
    | 'spared'; // Chaos or --errors has left the operation alone.
  ns: string;
  method: string;
  /** The operations that `--errors` has spared have no shape and no counts. */
  shape?: Shape;
  sites?: { file: string; line: number; count?: number }[];
  labels?: string[];
  /** The same tokens as in a finding. */
  spares?: string[];
  /** For "lost-reply", the fields of the {@link ChaosEvent}. */
  test?: Frame;
  label?: string;
}

export type FaultKind = 'migrations' | 'failovers' | 'lost-replies' | 'stale-routers' | 'pauses' | 'retries' | 'conflicts' | 'streams'
  | 'crashes';

/** The faults that a run has really tested. For example, if `counts.retries` is 0, `missed.retries` may say "no transaction committed a write". */
export interface ChaosReport {
  /** The seed that repeats the sequence of faults. */
  seed: number;
  /** The number of faults of each {@link FaultKind}. The names are in camel case, such as `lostReplies`. */
  counts: Record<string, number>;
  /** The faults in the order of their times, up to 10,000 or 2 MiB. */
  events: ChaosEvent[];
  /** The number of errors that have caused a `not-retried` finding, including the `unfinished` transactions. */
  errors: number;
  /** The number of aborted transactions that sent no further attempt. */
  unfinished?: number;
  /** Sentences about the faults that did not occur. */
  notes: string[];
  /** The reason for each selected kind that did not occur. */
  missed?: Partial<Record<FaultKind, string>>;
  /** The numbers of transactions that were spared because of the baseline, because of a comment, or because they started in a test file. */
  sparedTransactions?: { baseline?: number; comment?: number; tests?: number };
  /** The number of change streams that were opened while the kind `streams` was off. */
  streamsWithoutFaults?: number;
  /** If `crashes` has killed nothing, the numbers of distinct operations outside and inside test files. */
  crashCandidates?: number;
  testCrashCandidates?: number;
}

export interface ChaosEvent extends Partial<Occurrences> {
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
  /** These fields and `sites` describe that operation, or the first statement of its transaction. */
  ns?: string;
  method?: string;
  shape?: Shape;
  /** "transaction" if the operation belongs to one. */
  cause?: string;
  /** The line of the test that led to the operation. */
  test?: Frame;
  /** The label that was set at that time. */
  label?: string;
  /** For a lost reply, the token with which a baseline spares the operation. */
  spares?: string[];
  /**
   * Whether the operation was retried or resumed. "unfinished" means that a transaction sent no further attempt, although its callback may
   * have run again. The field is missing if the outcome is unknown, for example because the application closed its client before the retry.
   */
  outcome?: 'retried' | 'not-retried' | 'unfinished';
}

// --- The plan ---

/** A fraction from 0 to 1, or null if the input does not determine it. */
export type Share = number | null;

/** The report of `shardlet plan`. A figure that the input does not determine is null. */
export interface Plan {
  /** The chunk size and the factor of `--growth` that the plan assumes. */
  chunkBytes: number;
  growth: number;
  collections: CollectionPlan[];
  /** The files from which queries were read. */
  sources: PlanSource[];
  notes: string[];
  /** The results of `--try`. */
  rehearsal?: { shards: number; collections: RehearsedCollection[]; notes: string[] };
}

export interface PlanSource {
  file: string;
  /** The number of its queries, including the ignored ones. */
  queries: number;
  /** The numbers of entries or lines that were skipped, by reason. `notes` explains each reason that occurs. */
  skipped: Partial<Record<'noQuery' | 'internal' | 'repeated' | 'getMore' | 'unknownView' | 'truncated' | 'noFilters' | 'tooManyShapes'
    | 'otherJson' | 'otherText' | 'oldFormat' | 'invalid' | 'encoding' | 'tooLarge', number>>;
}

export interface CollectionPlan {
  ns: string;
  documents: number | null;
  bytes: number | null;
  /** The number of reads, updates and deletes. */
  queries: number;
  mix: { reads: number; writes: number; inserts: number };
  /** The number of slow, filtered or shards' queries that do not count, because the input has a better sample. */
  ignoredQueries: number;
  verdict: 'recommended' | 'choice' | 'no-good-key' | 'not-enough-evidence' | 'leave-unsharded';
  /** An explanation of the verdict. */
  reason: string;
  /** The text of all warnings. */
  warning?: string;
  /** The reason why the queries are not a fair sample. */
  bias?: 'slow-queries' | 'filtered-queries' | 'shard' | 'secondary';
  /** The mongosh command that records a fair sample. */
  samplingCommand?: string;
  recommendedKey: ShardKey | null;
  /** The keys between which you have to choose. */
  choices: ShardKey[];
  /** The key of a collection that is already sharded. */
  currentKey: ShardKey | null;
  /** Prefer `verdict`, because "shard" also covers a choice and a plausible key that lacks evidence, and "leave-unsharded" also covers biased queries. */
  advice: 'shard' | 'leave-unsharded';
  /** True if the layouts show a larger collection. */
  enlarged: boolean;
  /** The possible keys, the best first. */
  candidates: Candidate[];
  /** A better key that needs a change. */
  blocked: Candidate | null;
  /** The keys that MongoDB would reject. */
  excluded: ExcludedKey[];
}

export interface ExcludedKey {
  key: ShardKey;
  problems: {
    kind: 'array-key' | 'unique-index-conflict' | 'jumbo-value' | 'monotonic-key' | 'low-cardinality-key' | 'hot-shard' | 'missing-key'
      | 'shard-key-update' | 'unknown-order' | 'rejected' | 'broadcasts';
    explanation: string;
  }[];
  /** The change that would allow the key. */
  change?: string;
}

export interface Candidate extends ExcludedKey {
  distinctValues: number | null;
  /** The share of the bytes that the largest value has. */
  largestValueShare: Share;
  /** The share of the documents that lack the key. */
  missingShare: Share;
  /** `coefficient` is the correlation between the key and the order of insertion, from -1 to 1. */
  monotonicity: { type: 'monotonic' | 'not monotonic' | 'unknown'; coefficient: number | null };
  /** With `--growth`, whether the plan assumes that each value gets more documents or that there are more values. */
  growthAssumption?: 'larger-values' | 'more-values';
  /** One layout for each number of shards. */
  layouts: Layout[];
  /** The eight largest and the five most common values. Figures below 0.05% of a sampled collection may be too low. */
  largestValues: ValueSize[];
  mostCommonValues: ValueSize[];
  /** The share of the queries that lack the key. */
  broadcastShare: Share;
  /** At most 20 shapes that the key does not target. A rejected shape has a {@link RejectionCause}. */
  shapes: { kind: 'rejected' | 'broadcast-write' | 'broadcast-read' | 'several-shards'; cause?: RejectionCause; method: string; shape: Shape; share: Share }[];
  /** The number of further shapes. */
  unlistedShapes: number;
}

export interface ValueSize {
  /** Present with `--showValues`. */
  value?: Record<string, unknown>;
  documents: number;
  bytes: number;
}

/** How a key spreads a collection over the shards. */
export interface Distribution {
  /** The shares of the busiest shard. */
  largestDataShare: Share;
  largestInsertShare: Share;
  largestQueryShare: Share;
  /** The share of the queries that reach only one shard. */
  targetedShare: Share;
  /** The share of each shard, starting with the primary shard. */
  dataShares: Share[];
  insertShares: Share[];
  queryShares: Share[];
}

export interface Layout extends Distribution {
  shards: number;
  /** The busiest shard's share of the logged operations, or of the inserts if no query is logged. */
  largestOperationShare: Share;
}

export interface RehearsedCollection {
  ns: string;
  key: ShardKey;
  /** The reason why the rehearsal of this collection has failed. */
  error?: string;
  documents: number;
  /** The fraction of the documents that was loaded. */
  sampleRate: number;
  chunkBytes: number;
  chunks: number;
  jumboChunks: number;
  predicted: Distribution;
  measured: Distribution;
}
