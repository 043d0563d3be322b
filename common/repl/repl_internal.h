// The state and the functions that the files of common/repl share.
//
//   repl.c           start and stop
//   drive.c          passes events to consensus, carries out its updates and applies committed entries
//   roles.c          transitions between follower and primary
//   elections.c      priorities, freezing, step-down and leadership transfer
//   caught_up.c      decides whether a successor has applied enough
//   failover.c       starts an election early if the primary's process has exited
//   history.c        the records of failovers that observers fetch
//   status.c         hello and replSetGetStatus
//   consensus/       the Raft algorithm and its messages
//   log/             the Raft log and its compaction
//   members/         the configuration, membership changes, initial sync and forced reconfiguration
//   overlay/         the writes that clients see before their commit, and rollbacks
//   writes/          the primary's locks, proposals, barriers, write concerns and majority commit point
#ifndef SHARDLET_REPL_REPL_INTERNAL_H
#define SHARDLET_REPL_REPL_INTERNAL_H

#include "common/repl/members/config.h"
#include "common/repl/consensus/consensus.h"
#include "common/repl/consensus/roll_call.h"
#include "common/repl/history.h"
#include "common/repl/log/log.h"
#include "common/repl/metrics.h"
#include "common/repl/takeover_backoff.h"
#include "common/repl/writes/proposal.h"
#include "common/repl/repl.h"

enum {
  HEARTBEAT_MS = 100,
  FOUNDER_ELECTION_MS = 150, // the founder's election timeout, which is short so that it is elected first
  // A snapshot message only starts an initial sync (initial_sync.h), so it can be repeated often.
  SNAPSHOT_TIMEOUT_MS = 2000,
  MAX_INFLIGHT = 8192, // the unacknowledged entries for each member, which limit the writes in one round trip
  LEASE_ROUNDS = 4,
  MAX_JOBS = 24,
  POINT_SAMPLES = 1024,
};

struct transport;
struct initial_sync;
struct copy_source;
struct script_data;

// Small documents in the log's notes.
#define GENERATION_NOTE "generation"  // {n}: the generation of the data directory
#define CONFIG_NOTE "config"          // a configuration that is in force before it is stored as a document
#define LOG_SIZE_NOTE "logSize"       // {bytes} or {given}: see take_log_size()
#define REGIONS_NOTE "regions"        // {list}: see members/region_tags.h
#define FORMER_NOTE "former"          // {id, term}: see struct repl_forced
#define LEFT_BEHIND_NOTE "leftBehind" // {id}: the id of the set whose forced configuration has excluded this member

// The application of committed entries to the store (drive.c).
struct repl_apply {
  uint64_t index;     // the index of the last entry that is in the store
  uint64_t term;      // the term of the last entry that this process has applied
  struct optime last; // the position of the last applied entry that is a document
  int64_t last_wall_ms;
  uint64_t replay_target; // the member serves nothing until this index is applied; 0 once it is
  bool fiber_runs;        // the applier fiber is applying entries that the fast path left
  bool mid_entry;         // a fiber pauses inside a long step, so nothing may read or write the store
  bool unsettled;         // Raft has had an event during that step, and the member's role has not followed it yet
  uint64_t pending_at;    // a commit index that lies inside an entry group, which has to wait for a higher one
  uint64_t asked_for;     // time of the last entry whose commit this secondary requested for a waiting reader
  uint64_t news;          // counts the wake-ups of readers that no applied entry caused
};

// The member's replication state and its Raft leadership (roles.c).
struct repl_role {
  enum member_state state;
  uint64_t leading;                   // the term in which this member is the Raft leader, or 0
  uint64_t first_of_term;             // index of the leader's first entry in that term, or 0 until it is proposed
  struct operation *stepping_up;      // the fiber that runs step-up recovery, or NULL
  bool unconfirmed;                   // the process stalled, and no barrier has confirmed its leadership since
  uint64_t known_leader;              // the Raft id of the current leader, or 0 if it is unknown
  int64_t state_since_ms, elected_ms; // wall clock
  int64_t led_ms;                     // loop_now_ms() of the last message from a leader
  uint64_t ticked;                    // drive_now() of the last event, which detects stalls
  uint64_t quiet_commit;              // the commit index when the timer was last set
  uint64_t quiet_timers;              // the timer events since that index changed or an entry was uncommitted
};

// Eligibility for elections (elections.c).
struct repl_election {
  bool in_minority;     // this member reaches no majority of the voters
  uint64_t timeout_ms;  // electionTimeoutMillis
  int64_t failover_ms;  // the last result of failover_duration_ms()
  uint64_t silence_ms;  // how long a primary stays without a majority
  bool founder;         // this member initiated a set that has had no leader yet, so it stands first
  bool electable;       // the value last passed to consensus_set_eligible()
  int64_t frozen_until; // loop_now_ms(); set by replSetFreeze and replSetStepDown
  int maintenance;      // nesting depth of replSetMaintenance
  int takeover_checks;  // consecutive checks at which a member of higher priority was caught up
  size_t handovers;     // leadership transfers so far, which rotates the choice of successor
  bool probing;         // a fiber is checking whether the leader has exited (failover.c)
  bool led_last;        // this member was the last leader that it knows of
  int minority_checks;  // consecutive checks without a leader and a majority; it stops at the check that logs this
  struct elections metrics;
  struct takeover_backoff backoff;
};

// The option --regions (members/region_tags.h).
struct repl_regions {
  char *former;            // the last list that was in force, or NULL
  int64_t defers_until_ms; // loop_now_ms()
};

// The index that a successor must have applied (caught_up.h).
struct repl_catch_up {
  uint64_t required; // an index
  uint64_t sample;   // the commit index at sample_ms, which is required next
  int64_t sample_ms; // loop_now_ms()
  bool holds_writes; // new writes wait, so that a successor can catch up
};

// Changes of the configuration and of Raft's member list (members/).
struct repl_members {
  uint64_t config_index; // the index of the configuration's entry, if this process applied it
  int64_t config_ms;     // loop_now_ms() at which that entry was applied
  bool arbiter;          // the configuration makes this member an arbiter (arbiter.h)
  bool has_arbiter;      // the configuration has an arbiter
  bool initiating;       // replSetInitiate is running
  bool reconfiguring;    // replSetReconfig is running
  bool removed;          // the configuration does not name this member, or a forced reconfiguration excluded it
  bool copy;             // this member has found its original running, and has no address of its own yet (addresses.h)
  bool unwritten;        // r->config was adopted outside the log, and its entry has not been applied
  struct event due;      // wakes the membership fiber before its next regular step
  bool adding;           // a fiber is contacting the members that must be added
  int64_t add_at;        // loop_now_ms() before which they are not contacted again
  uint64_t told_absent;  // the config_index for which the server log has reported the unreachable members
};

// Delays and injected lags (members/delay.h).
struct repl_delay {
  int64_t seconds;        // this member's secondaryDelaySecs
  bool has_voter;         // the configuration has a delayed voter
  bool has_stored_config; // the data is known to contain a configuration
  uint64_t scanned;       // the entries up to this index have been searched for configurations
  int64_t warn_at_ms;     // loop_now_ms() before which the server log does not report early entries again
};

struct point_sample { // the loop time at which an entry was applied
  uint64_t index;
  int64_t ms;
};

// The majority commit point (writes/majority_point.h).
struct repl_point {
  struct optime at;
  int64_t wall_ms;
  struct optime told; // the point that a primary last sent to this member
  int64_t told_wall_ms;
  uint64_t sent_index, sent_floors; // the point and store_floors_raised() when this primary last sent them to all
  struct optime released; // readers may see the entries up to here, because the log would not keep them much longer
  uint64_t announced;     // the applied index at the last announcement of the commit index
  bool has_warned;        // the server log has reported that the current lag has outlasted the history
  size_t n_samples;
  struct point_sample samples[POINT_SAMPLES]; // for some of the entries after the point, oldest first
};

// Forced reconfiguration after the loss of a majority (force_reconfig.c, removal.c).
struct repl_forced {
  bson_oid_t former;       // the set's id before the last forced reconfiguration
  uint64_t term;           // the term of the configuration that this member adopted then; see consensus_require_term()
  int64_t suspended_until; // loop_now_ms() until which the member ignores Raft messages; see repl_suspend()
  bool has_former;
  bool left_behind; // the set continues without this member
  bool asking;      // the member is finding out whether it was left behind, and does not stand until it knows
  bool comparing;   // a forced reconfiguration on this member is comparing the logs of the survivors
};

// The size of the Raft log (compaction.c).
struct repl_retention {
  uint64_t log_bytes;     // see struct repl_options
  uint64_t readers_bytes; // see struct repl_options
  uint64_t kept_bytes;    // kept for lagging members; 0 selects the default
  uint64_t group_bytes;   // the size of the largest recent entry group
  int64_t group_ms;       // loop_now_ms() at which that group was applied
};

// Conditions that suspend writes (pause.h, full_disk.h).
struct repl_pause {
  bool requested;  // new writers wait
  bool held;       // earlier writes have drained, and changes are no longer applied
  bool as_primary; // the member was primary when the pause began
  bool disk_full;  // changes are not applied either
  bool is_clogged; // the disk is full, and the log has a long backlog that only applying can remove
  bool may_unclog; // there is space to apply a little more of that backlog
  struct event resumed;
};

// Empty entries that confirm leadership for reads (waits.c).
struct repl_barriers {
  uint64_t begun, finished; // the numbers of barriers that were proposed and that have committed
  uint64_t index;           // the index of the last barrier proposed in this term
};

// The member's own fibers (jobs.c).
struct repl_jobs {
  struct operation *list[MAX_JOBS];
  size_t n;
};

// The progress of repl_stop().
struct repl_shutdown {
  bool retiring;                       // since repl_retire() or repl_withdraw()
  bool rejects_writes, withholds_vote; // see repl_withdraw()
  bool stopping, timer_closed;
  struct fiber *closer; // waits for the jobs and the timer to finish
};

// A member of a replica set. It is always in one of these states, which repl_check_state() asserts:
//
//   state                 consensus   role.leading   role.state               proposals.term
//   in no set             NULL        0              STARTUP                  0
//   follower, candidate   set         0              any but PRIMARY          0
//   elected               set         the term       any but PRIMARY          0
//   stepping up           set         the term       any but PRIMARY          the term
//   primary               set         the term       PRIMARY                  the term
//
// An elected member starts stepping up when it has applied its first entry of the term and finished its replay. It
// becomes primary when hooks.stepping_up returns. A member that loses leadership becomes a follower from any state,
// and all its proposals fail. repl_stop() clears proposals.term first, whatever the state is. Only a leader has
// unapplied proposals. A pause and a full disk are independent of these states.
struct repl {
  // These services belong to the caller of repl_start().
  struct loop *loop;
  struct store *store;
  struct remotes *remotes;
  struct cluster_clock *clock;
  struct repl_hooks hooks;

  // The member's identity.
  char *set_name, *program, *dbpath;
  char *self;        // host:port from the configuration, or from the options until there is a configuration
  uint64_t instance; // random, created with the data directory
  uint64_t id;       // Raft id, or 0 if the member is in no set
  int64_t started_ms;
  bson_t *config; // the applied configuration, or the requested one until it is applied; NULL if there is none

  // The member's components.
  struct raft_log *log;
  struct consensus *consensus; // NULL if the member is in no set
  struct transport *transport;
  struct initial_sync *sync;
  struct copy_source *copies;
  struct proposals proposals;
  struct publisher *publisher;     // NULL without the parameter rollbacks
  struct script_data *script_data; // NULL unless the member may still discard its data (members/script_data.h)
  uv_timer_t timer;
  struct event progressed; // an entry was applied, or a role changed

  struct repl_apply apply;
  struct repl_role role;
  struct repl_election election;
  struct repl_catch_up catch_up;
  struct repl_members members;
  struct repl_regions regions;
  struct repl_delay delay;
  struct repl_point point;
  struct repl_forced forced;
  struct repl_retention retention;
  struct repl_pause pause;
  struct repl_barriers barriers;
  struct roll_call roll_call;
  struct lease_round {
    uint64_t term, round;
    int64_t begun_ms;
  } lease[LEASE_ROUNDS]; // the last roll calls of distance.c, newest first
  struct repl_history history;
  struct repl_jobs jobs;
  struct repl_shutdown shutdown;
};

static inline bool repl_holds_changes(const struct repl *r) {
  return r->pause.held || (r->pause.disk_full && !r->pause.may_unclog);
}

// Returns the index up to which barriers count as complete. While changes are held back by a pause or a full disk, this
// is the commit index. A barrier may overtake such changes, because none of them has been acknowledged to a client.
static inline uint64_t repl_confirmed(const struct repl *r) {
  return repl_holds_changes(r) ? consensus_commit(r->consensus) : r->apply.index;
}

// --- jobs.c ---
// Starts a fiber that repl_stop() kills and waits for. Returns NULL if there are too many or the member is stopping.
struct operation *repl_job(struct repl *r, const char *what, void (*fn)(struct operation *op, void *arg), void *arg);
void repl_end_jobs(struct operation *op, struct repl *r); // Kills these fibers and waits until they have ended.

// --- repl.c ---
// Starts Raft from the durable `state`, and starts the member's background fibers.
[[nodiscard]] bool repl_join(struct operation *op, struct repl *r, const struct consensus_state *state,
                             struct error *err);

// --- drive.c ---
uint64_t drive_now(void); // Returns the monotonic time in ms that Raft's events carry.
struct consensus_output drive_output(struct repl *r);
void drive_durable(void *ctx, size_t votes, size_t appends, bool installed);
void drive_receive(struct repl *r, const struct consensus_message *m);
// Updates the role, applies committed entries and sets the timer. Call it after every Raft event.
void drive_settle(struct repl *r);
uint64_t drive_propose(void *repl, struct entry *e);

// --- roles.c ---
// Updates the member's state after Raft's role or the progress of the replay may have changed.
void roles_follow(struct repl *r);
// Ends the replay or begins the step-up if possible. Call it after entries were applied.
void roles_applied(struct repl *r);
void roles_stood_still(struct repl *r, uint64_t ms);
void roles_set_state(struct repl *r, enum member_state s);

// --- state.c ---
const char *member_state_name(enum member_state s);
// Returns true if a leader has lost its leadership during a long step, and roles_follow() has not run yet.
bool roles_are_outdated(const struct repl *r);
// Aborts unless the member is in one of the states listed at struct repl.
void repl_check_state(const struct repl *r);

// --- identity.c and identity_note.c ---
struct identity { // the identity of the process at an address
  uint64_t instance;
  bool initiated, self;
};
// Queries a host that a configuration of this set names. Fails if it does not reply, is in another set, or is in this
// set under another name.
[[nodiscard]] bool identity_ask(struct operation *op, struct repl *r, const char *host, struct identity *out,
                                struct error *err);
// Returns true if the replicaSetId in another member's message `told` is this set's, or if either side has none. Two
// sets can have the same name, and their logs can have entries with the same index and term. Only the id therefore
// keeps one set from continuing the log of another.
[[nodiscard]] bool identity_same_set(const struct repl *r, const bson_t *told, const char *host, struct error *err);
// Returns true if the process with this instance is not in `m` yet. Otherwise `err` names both of its hosts.
[[nodiscard]] bool identity_is_another(const struct members *m, const char *host, uint64_t instance, struct error *err);
// Stores this member's identity in the log's notes. `joining` means that the member does not have all of its data yet.
void identity_note(struct repl *r, bool joining);

// --- membership.c ---
void membership_start(struct repl *r);
// Returns true if Raft counts exactly the votes that the configuration gives, apart from those of members that must
// first get their data.
bool membership_in_force(const struct repl *r);
// Returns true if one of these running members is not a secondary of the set yet, and is not known to be far behind.
bool membership_expects_soon(const struct repl *r, const struct members *joining);

// --- reconfig.c ---
// Waits until Raft counts the votes as the configuration does, and for a limited time for the members in `joining`. Fails
// if this member no longer leads in `term`. May yield.
[[nodiscard]] bool reconfig_await_votes(struct operation *op, struct repl *r, uint64_t term,
                                        const struct members *joining, struct error *err);

// --- removal.c ---
void removal_start(struct repl *r);

// --- force_reconfig.c ---
// Implements replSetReconfig with force on a member that is not primary. `given` is the user's document, and `config`
// is its normalized form, which this function changes. If this member has become primary meanwhile, the function sets
// *is_primary and does nothing else.
[[nodiscard]] bool survivors_force(struct operation *op, struct repl *r, const bson_t *given, bson_t *config,
                                   bool *is_primary, struct error *err);
// Appends the fields that a forced reconfiguration needs to the reply to _isSelf.
void survivors_describe(const struct repl *r, bson_t *reply);
// These functions examine another member's reply to _isSelf. The first returns true if that member belongs to the
// former set and may join this one. The second returns true if its set has been forced to continue without this member.
bool survivors_may_join(const struct repl *r, const bson_t *told);
bool survivors_left_behind(const struct repl *r, const bson_t *told);
// Sends the forced configuration to a member of the former set, if that member may join.
void survivors_tell(struct operation *op, struct repl *r, const char *host, uint64_t id);
[[nodiscard]] bool survivors_follow(struct operation *op, struct repl *r, const bson_t *told, const bson_t *config,
                                    struct error *err); // Handles the request of survivors_tell().
// Adopts a forced configuration, which gives the set a new id.
void survivors_adopt(struct repl *r, const bson_t *config);

// --- waits.c ---
uint64_t waits_propose_barrier(struct repl *r); // Returns the barrier's index, or 0 if this member cannot propose.
// Proposes an entry that only advances the time. Returns its index, or 0 if this member cannot propose.
uint64_t waits_propose_noop(struct repl *r, bool periodic);
// Returns the time of the log's last entry if that entry follows `index`, and 0 otherwise.
uint64_t waits_last_time_after(const struct repl *r, uint64_t index);

// --- status.c ---
const char *status_primary(const struct repl *r); // Returns the primary's address, or NULL if it is unknown.
// Returns true if another member is connected and was heard within the election timeout.
bool status_is_healthy(const struct repl *r, uint64_t id);

// --- elections.c ---
// Returns the minimum duration of a failover in this set in ms, or 0 if there is none.
int64_t failover_duration_ms(const struct repl *r);
// Transfers the leadership of a member that cannot stay primary. If no successor has caught up, picks the closest one.
void standing_hand_over(struct repl *r);
void standing_start(struct repl *r);
void standing_founded(struct repl *r); // Ends the founder's short timeout once a leader exists or time is up.
// Recomputes whether this member may stand for election, which depends on the configuration and the time.
void standing_update(struct repl *r);

// Returns the temporary reason why this member does not stand for election, or NULL. Ignores the configuration.
const char *standing_obstacle(const struct repl *r);
// Returns how many other voters, apart from `excluded`, should stand for election before this member.
size_t standing_rank(const struct repl *r, uint64_t excluded);

// --- failover.c ---
// This is the transport_closed callback. It checks whether the leader has exited.
void failover_connection_closed(struct repl *r, uint64_t id);

// --- compaction.c ---
void pacing_start(struct repl *r);
uint64_t pacing_bytes_since_snapshot(const struct repl *r); // Returns the amount of log that a restart would replay.
void pacing_note_group(struct repl *r, uint64_t bytes);     // Keeps more of the log for a while after an entry group.
// Takes a snapshot now. Returns false if nothing is new or if a snapshot is not possible.
bool pacing_snapshot(struct operation *op, struct repl *r);
struct log_position { // The time and term of the last entry at or before optime.index that is a document.
  struct optime optime;
  int64_t wall_ms;
};
// Finds the last entry at or before `index` that is a document, and reports it with its own index. Returns false if the
// log no longer has such an entry, or if it is too far back.
bool pacing_last_document(struct operation *op, struct repl *r, uint64_t index, struct log_position *out);
void pacing_position(struct operation *op, struct repl *r, uint64_t index, struct log_position *out);
// Stores the position at which the snapshot ends, so that a member that starts from the snapshot knows which time it
// has reached.
void pacing_note_position(struct repl *r, const struct log_position *p);

#endif
