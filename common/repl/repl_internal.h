// What the files of a member share.
//
//   repl.c       start and stop          drive.c    consensus and log: events in, updates out; applying
//   roles.c      who leads, stepping up  config.c, config_given.c   the configuration document and its rules
//   initiate.c   a new set               status.c   hello and replSetGetStatus
//   waits.c      barriers, times         compaction.c   snapshots, cutting the log; reading the log
//   write.c, proposal.c, locks.c         the primary's side of writing
//   elections.c   priority, freeze, step down     reconfig.c, membership.c  adding and removing members
//   transport.c  raft's messages between members    write_concern.c  what members have what was written
//   initial_sync.c, copy_source.c  a member that copies another one's data
//   force_reconfig.c  a set that lost its majority      removal.c  learning that it goes on without this member
#ifndef SHARDLET_REPL_REPL_INTERNAL_H
#define SHARDLET_REPL_REPL_INTERNAL_H

#include "common/repl/members/config.h"
#include "common/repl/consensus/consensus.h"
#include "common/repl/log/log.h"
#include "common/repl/metrics.h"
#include "common/repl/writes/proposal.h"
#include "common/repl/repl.h"

enum {
  HEARTBEAT_MS = 100,
  FOUNDER_ELECTION_MS =
      150, // as an election timeout: a founder that waits for nobody is primary before the others stand
  SNAPSHOT_TIMEOUT_MS = 2000, // the message only starts a copy (initial_sync.h), so it may come often
  MAX_INFLIGHT = 256,
  MAX_JOBS = 24,
};

struct transport;
struct initial_sync;
struct copy_source;

// Small documents in the log's notes.
#define GENERATION_NOTE "generation"  // {n}: of the data directory
#define CONFIG_NOTE "config"          // a configuration that counts before it is in the data
#define LOG_SIZE_NOTE "logSize"       // {bytes}: replSetResizeOplog
#define FORMER_NOTE "former"          // {id}: see struct repl
#define LEFT_BEHIND_NOTE "leftBehind" // {id}: of the set that goes on without this member

struct repl {
  struct loop *loop;
  struct store *store;
  struct remotes *remotes;
  struct cluster_clock *clock;
  struct repl_hooks hooks;
  char *set_name, *role, *dbpath;
  char *self;        // host:port: as the configuration names this member, before that as it was told at start
  uint64_t instance; // random, made with the data directory
  uint64_t id;       // raft's, 0 = in no set
  int64_t started_ms;
  uint64_t log_bytes; // repl_options

  struct raft_log *log;
  struct consensus *consensus; // NULL = in no set
  struct transport *transport;
  struct initial_sync *sync;
  struct copy_source *copies;
  uv_timer_t timer;
  bool timer_closed, stopping;
  struct fiber *closer; // of repl_stop(), which waits for jobs and the timer to end

  // Applying (drive.c)
  uint64_t applied;   // last index of the log that is in the store
  struct optime last; // of the last applied entry that is a document
  int64_t last_wall_ms;
  uint64_t replay_target;  // serve nothing before this is applied; 0 = reached
  bool applier_runs;       // a fiber goes on where the fast path stopped
  bool mid_entry;          // which breathes in the middle of one: nobody may read or write the store
  uint64_t asked_for;      // the time of the last entry whose commit a secondary has asked about, for who awaits news
  uint64_t news;           // how often somebody was to look again, though nothing was applied
  struct event progressed; // something was applied, or a role changed

  // Roles (roles.c)
  enum member_state state;
  uint64_t leading;                   // the term in which this member leads, 0 = does not
  uint64_t first_of_term;             // index of its own first entry there, 0 = not proposed yet
  struct operation *stepping_up;      // the fiber that is at it, NULL = none
  int64_t state_since_ms, elected_ms; // wall clock
  uint64_t known_leader;
  int64_t led_ms; // loop_now_ms() when a leader was heard last

  // Configuration (config.c)
  bson_t *config;        // as applied; before that as asked for. NULL = none
  uint64_t config_index; // of its entry, if this process has applied that

  bool initiating, reconfiguring;

  // The set went on by force once (force_reconfig.c): its id before that.
  bson_oid_t former;
  bool has_former;
  bool left_behind; // it does so without this member
  bool asking;      // whether it does: until that is known this member does not stand (removal.c)

  // Bringing raft's members to the configuration's (membership.c)
  struct event members_due; // there is something to do, before the next regular step
  bool adding;              // a fiber asks members that are to be added
  int64_t add_at;           // not before
  uint64_t told_absent;     // config_index of the configuration whose absent members the log has named

  // Standing for election (elections.c)
  int64_t frozen_until; // loop_now_ms(); replSetFreeze, replSetStepDown
  bool electable;       // as consensus was told last
  int takeover_checks;
  size_t handovers; // so far
  int maintenance;  // replSetMaintenance: begun and not ended
  bool removed;     // the configuration does not name this member, or it is left behind
  bool doubtful;    // it stood still and may have been replaced: not primary before a barrier is applied
  uint64_t ticked;  // drive_now() of the last event

  uint64_t election_ms; // electionTimeoutMillis
  bool founder;         // of a new set that has had no leader yet: stands first (elections.c)

  uint64_t readers_bytes; // repl_options
  uint64_t kept_bytes;    // of the log for members that are behind (compaction.c); 0 = what is usual

  // A pause (pause.h)
  bool paused, held; // writers wait; changes are not applied
  bool paused_in_office;
  bool full; // its disk (full_disk.h): nor are they then
  struct event resumed;

  struct elections elections;

  // Barriers (waits.c)
  uint64_t barriers_begun, barriers_finished, barrier_index;

  // Jobs: fibers of this member's own
  struct operation *jobs[MAX_JOBS];
  size_t n_jobs;

  struct proposals proposals;
};

static inline bool repl_holds_changes(const struct repl *r) {
  return r->held || r->full;
}

// Up to where barriers have got through. In a pause they overtake changes, of which no client has been told yet.
static inline uint64_t repl_confirmed(const struct repl *r) {
  return repl_holds_changes(r) ? consensus_commit(r->consensus) : r->applied;
}

// --- repl.c ---
// Starts a fiber that repl_stop() kills and waits for. NULL: too many, or stopping.
struct operation *repl_job(struct repl *r, const char *what, void (*fn)(struct operation *op, void *arg), void *arg);
void repl_end_jobs(struct operation *op, struct repl *r); // interrupts them and waits
// Begins to take part: the log holds a set's entries.
bool repl_join(struct operation *op, struct repl *r, const struct consensus_state *state, struct error *err);

// --- drive.c ---
uint64_t drive_now(void); // consensus' time
struct consensus_output drive_output(struct repl *r);
void drive_durable(void *ctx, size_t votes, size_t appends, bool installed);
void drive_receive(struct repl *r, const struct consensus_message *m);
void drive_settle(struct repl *r); // after every event: role, commit, timer
uint64_t drive_propose(void *repl, struct entry *e);

// --- roles.c ---
void roles_follow(struct repl *r);  // consensus' role or the replay's progress may have changed
void roles_applied(struct repl *r); // something was applied
void roles_stood_still(struct repl *r, uint64_t ms);
void roles_set_state(struct repl *r, enum member_state s);

// --- state.c ---
const char *member_state_name(enum member_state s);

// --- identity.c ---
struct identity { // who answers at an address
  uint64_t instance;
  bool initiated, self;
};
// err: it does not answer, is in another set, or in this one under another name.
bool identity_ask(struct operation *op, struct repl *r, const char *host, struct identity *out, struct error *err);
// Whether what another member told {replicaSetId} is of the same set, or of none. Two sets may have one name, and their
// logs entries of one term and index: a log is only ever continued by its own set.
bool identity_same_set(const struct repl *r, const bson_t *told, const char *host, struct error *err);
// Whether this instance is none of these members under another host's name. err: which one it is.
bool identity_is_another(const struct members *m, const char *host, uint64_t instance, struct error *err);
void identity_note(struct repl *r, bool joining); // durably; joining: it has yet to get its data

// --- membership.c ---
void membership_start(struct repl *r);
// Whether raft counts exactly the votes that the configuration gives, but for members that have to get their data
// first.
bool membership_in_force(const struct repl *r);

// --- removal.c ---
void removal_start(struct repl *r);

// --- force_reconfig.c ---
// Of replSetReconfig with force, on a member that is not primary. given: as it came; config: complete, changed here.
// *is_primary: nothing was done, this member is primary now.
bool survivors_force(struct operation *op, struct repl *r, const bson_t *given, bson_t *config, bool *is_primary,
                     struct error *err);
void survivors_describe(const struct repl *r, bson_t *reply); // what others have to know, in the reply to _isSelf
// By another member's reply: whether it is of the former set and may follow this one; whether its set has left this
// member behind.
bool survivors_may_join(const struct repl *r, const bson_t *told);
bool survivors_left_behind(const struct repl *r, const bson_t *told);
void survivors_tell(struct operation *op, struct repl *r, const char *host, uint64_t id); // to follow, if it may
bool survivors_follow(struct operation *op, struct repl *r, const bson_t *told, const bson_t *config,
                      struct error *err);                   // the other side
void survivors_adopt(struct repl *r, const bson_t *config); // the set has another id now

// --- waits.c ---
uint64_t waits_propose_barrier(struct repl *r); // its index; 0: not the leader
// The others hear with the next entry that what they have is committed, and apply it: an empty one, so that this is not
// a heartbeat away.
void waits_tell_committed(struct repl *r);
uint64_t waits_propose_noop(struct repl *r); // an entry with a time of its own; its index, 0: not the leader

// --- status.c ---
const char *status_primary(const struct repl *r); // the primary's address; NULL = unknown now

// --- elections.c ---
void standing_hand_over(struct repl *r); // to whoever is best and has caught up, if there is one
void standing_start(struct repl *r);
void standing_founded(
    struct repl *r); // there is a leader, or it takes too long: the election timeout is the configured one
void standing_update(struct repl *r); // the configuration or the time may say something else now

// --- compaction.c ---
void pacing_start(struct repl *r);
bool pacing_snapshot(struct operation *op, struct repl *r); // now; false: nothing new, or not possible
struct log_position { // the last document at or before an index, which optime.index is
  struct optime optime;
  int64_t wall_ms;
};
// That document with its own index, from what the log has still; false: none, or too far back.
bool pacing_last_document(struct operation *op, struct repl *r, uint64_t index, struct log_position *out);
void pacing_position(struct operation *op, struct repl *r, uint64_t index, struct log_position *out);
// That is what the snapshot ends with: a member that starts from it knows the time that it has reached.
void pacing_note_position(struct repl *r, const struct log_position *p);

#endif
