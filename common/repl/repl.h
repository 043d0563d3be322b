// A member of a replica set. This layer runs Raft, stores the log, applies entries and tracks the member's role. Only
// the functions that take an operation may yield.
//
// - A Raft leader becomes primary when it has applied the first entry of its term and has restored its critical
//   sections. Only then does hello report it as primary, and only then does it evaluate writes.
// - A write is acknowledged when a majority has synced it and this member has applied it. Only committed entries are
//   applied, so the store is never rolled back. With the parameter rollbacks, clients can also see uncommitted entries,
//   and w: 1 does not wait for the majority (overlay/overlay.h).
// - A proposal that fails with NotWritablePrimary was not written. A proposal that fails with
//   InterruptedDueToReplStateChange or PrimarySteppedDown may have been written.
#ifndef SHARDLET_REPL_REPL_H
#define SHARDLET_REPL_REPL_H

#include "common/net/cluster_time.h"
#include "common/net/loop/operation.h"
#include "common/net/remote/remote.h"
#include "common/net/server/server.h"
#include "common/store/change.h"
#include "common/store/store.h"

struct repl;

enum member_state { // MongoDB's numbers
  MEMBER_STARTUP = 0,
  MEMBER_PRIMARY = 1,
  MEMBER_SECONDARY = 2,
  MEMBER_RECOVERING = 3,
  MEMBER_STARTUP2 = 5,
  MEMBER_UNKNOWN = 6,
  MEMBER_DOWN = 8,
  MEMBER_REMOVED = 10,
};

struct optime {
  uint64_t ts;
  int64_t term;
  uint64_t index;
};

struct repl_options {
  const char *set_name; // --replSet
  const char *dbpath;   // the directory of raft.sqlite
  const char *role;     // "shardd" or "configsvr"
  struct store *store;
  struct remotes *remotes;
  struct cluster_clock *clock;
  const char *self;       // this member's host:port, used until a configuration names it
  uint64_t readers_bytes; // the maximum size of the log that is kept for local.oplog.rs and change streams
  bool is_default_size;   // the readers_bytes of an earlier start take precedence
  uint64_t log_bytes;     // the amount of log that triggers a snapshot and a compaction; 0 = 32 MiB
  bool rollbacks;         // enables the overlay (overlay/overlay.h)
};

// The hooks run in the event loop's thread. Only stepping_up() may yield.
struct repl_hooks {
  void *ctx;
  // Called after an entry is applied, on every member and also during the replay.
  void (*applied)(void *ctx, uint64_t index, const bson_t *entry);
  // Called in a fiber before the member reports that it is primary.
  void (*stepping_up)(struct operation *op, void *ctx);
  void (*role_changed)(void *ctx, enum member_state state, int64_t term);
  void (*replaced)(void *ctx); // Called when an initial sync has replaced all data. Entries follow, as in a replay.
};

// Opens and replays the log, and joins the replica set if there is a configuration. Fails if the directory belongs to
// another set or if the log is damaged.
[[nodiscard]] struct repl *repl_start(struct operation *op, struct loop *l, const struct repl_options *o,
                                      const struct repl_hooks *h, struct error *err);
// Takes a snapshot, stops replicating and closes the log. Pending proposals fail with ShutdownInProgress. Close the
// server first, because no operation may still have a struct write.
void repl_stop(struct operation *op, struct repl *r);

// --- The member's state ---
enum member_state repl_state(const struct repl *r);
bool repl_is_primary(const struct repl *r);
// Like repl_is_primary(), but also returns true while the primary is confirming its leadership after a stall. Use it
// only for operations that end in a write or in repl_barrier(), because those fail on a deposed leader. An overloaded
// primary stalls often and would make no progress under the stricter check.
bool repl_in_office(const struct repl *r);
int64_t repl_term(const struct repl *r);
const char *repl_set_name(const struct repl *r);
// Returns the replica set configuration, or NULL before the set is initiated.
const bson_t *repl_config(const struct repl *r);
// Appends the replication fields of hello, such as setName, hosts, me, primary and isWritablePrimary.
void repl_hello(const struct repl *r, bson_t *reply);
void repl_status(const struct repl *r, bson_t *reply); // Appends the reply of replSetGetStatus.
struct optime repl_last_applied(const struct repl *r);
[[nodiscard]] bool repl_wait_primary(struct operation *op, struct repl *r, struct error *err);
// Confirms that this member is still primary, by committing an entry that is proposed after the call. A following read
// is therefore not stale. The only voter of a set proposes no entry, so earlier proposals may still be unapplied when
// it returns.
[[nodiscard]] bool repl_barrier(struct operation *op, struct repl *r, struct error *err);
// Waits until the member has applied the log up to time `ts`, for afterClusterTime.
[[nodiscard]] bool repl_wait_applied(struct operation *op, struct repl *r, uint64_t ts, struct error *err);
// Waits until an entry after `index` is applied. The caller gets `index` from repl_last_applied(). Returns false
// without an error at `until_ms`, which is in loop time.
[[nodiscard]] bool repl_await_news(struct operation *op, struct repl *r, uint64_t index, int64_t until_ms,
                                   struct error *err);
void repl_tell_news(struct repl *r); // Wakes the callers of repl_await_news() without a new entry.
// Implements appendOplogNote. On a primary, it ensures that an entry with time `ts` or later is applied.
[[nodiscard]] bool repl_reach_time(struct operation *op, struct repl *r, uint64_t ts, struct error *err);
// Waits for the write concern {w, j, wtimeout} of the entry at `index`. w: 1 is already satisfied. So is "majority",
// unless a client requests it in a set with an arbiter.
// Larger numbers, tag sets {tag: n} and the names in settings.getLastErrorModes can wait. On failure, err is the
// writeConcernError: WriteConcernFailed (64) after wtimeout, UnsatisfiableWriteConcern (100) if the set has too few
// members, or UnknownReplWriteConcern (79).
[[nodiscard]] bool repl_wait_write_concern(struct operation *op, struct repl *r, uint64_t index,
                                           const bson_t *write_concern, struct error *err);

// --- Administration ---
//
// Appends the reply of _isSelf, which identifies the member at an address. The command runs on admin, in any state.
void repl_identity(const struct repl *r, bson_t *reply);
// Makes a member without a leader ignore Raft messages for ten seconds, or until it adopts a forced configuration. Another
// member requests this before it compares the logs, which an election would make outdated. Does not yield.
void repl_suspend(struct repl *r);
// Initiates the set. An empty configuration creates a set with only this member.
[[nodiscard]] bool repl_initiate(struct operation *op, struct repl *r, const bson_t *config, struct error *err);
[[nodiscard]] bool repl_reconfig(struct operation *op, struct repl *r, const bson_t *config, bool force,
                                 struct error *err);
// Transfers the leadership to a secondary that has caught up, and waits up to `catch_up_seconds` for one. The member
// then stands in no election for `seconds`. If no secondary catches up and `force` is not set, it stays primary and
// fails with ExceededTimeLimit.
[[nodiscard]] bool repl_step_down(struct operation *op, struct repl *r, int64_t seconds, int64_t catch_up_seconds,
                                  bool force, struct error *err);
[[nodiscard]] bool repl_freeze(struct repl *r, int64_t seconds, struct error *err);
// Makes this member primary, by a leadership transfer or an immediate election. Fails with CommandFailed otherwise.
[[nodiscard]] bool repl_step_up(struct operation *op, struct repl *r, struct error *err);
// Implements _raftHandOver, by which repl_step_up() requests a transfer from the primary.
[[nodiscard]] bool repl_hand_over_to(struct repl *r, uint64_t id, struct error *err);
// Enters or leaves maintenance mode. In that mode a secondary replicates, but it reports RECOVERING, serves no reads
// and stands in no election. The calls nest, so each entry needs its own exit.
[[nodiscard]] bool repl_maintenance(struct repl *r, bool begin, struct error *err);
// Overrides the amount of log that is kept for lagging members.
[[nodiscard]] bool repl_resize_log(struct operation *op, struct repl *r, uint64_t bytes, struct error *err);
// Implements _raftBootstrap, which adds this member to a set that another member has initiated. It is idempotent.
[[nodiscard]] bool repl_bootstrap(struct operation *op, struct repl *r, const bson_t *body, struct error *err);
// Implements _raftStream, which turns a connection into a carrier of Raft messages (consensus/transport.c).
[[nodiscard]] bool repl_accept(struct repl *r, struct connection *c, const bson_t *hello, struct error *err);
// Implement _initialSyncBegin, _initialSyncRead and _initialSyncEnd, by which another member copies this member's data
// (members/initial_sync.h).
[[nodiscard]] bool repl_copy_begin(struct operation *op, struct repl *r, const bson_t *body, bson_t *reply,
                                   struct error *err);
[[nodiscard]] bool repl_copy_read(struct operation *op, struct repl *r, const bson_t *body, bson_t *reply,
                                  struct error *err);
[[nodiscard]] bool repl_copy_end(struct operation *op, struct repl *r, const bson_t *body, bson_t *reply,
                                 struct error *err);
// repl_read_summary() reads the facts about a directory's log that the store needs. Pass it as store_options.read_log.
struct log_summary;
[[nodiscard]] bool repl_read_summary(const char *dbpath, struct log_summary *out, struct error *err);
// Calls fn for each entry from index `from` on, until fn returns false. local.oplog.rs and change streams use it. It
// reads the log in the thread pool.
[[nodiscard]] bool repl_read_log(struct operation *op, struct repl *r, uint64_t from,
                                 bool (*fn)(void *ctx, uint64_t index, int64_t term, const bson_t *entry), void *ctx,
                                 struct error *err);
// Like repl_read_log(), but for one applied entry. It may be called from within fn.
[[nodiscard]] bool repl_read_entry(struct operation *op, struct repl *r, uint64_t index,
                                   bool (*fn)(void *ctx, uint64_t index, int64_t term, const bson_t *entry), void *ctx,
                                   struct error *err);
// Finds the index of the first entry with time `ts` or later, or the index after the last applied entry if there is
// none. Fails with ChangeStreamHistoryLost if entries of that time may have been compacted away.
[[nodiscard]] bool repl_find_time(struct operation *op, struct repl *r, uint64_t ts, uint64_t *index,
                                  struct error *err);
void repl_log_bounds(const struct repl *r, uint64_t *first, uint64_t *last);
// Returns the current size of the log, and the size at which it is compacted.
void repl_log_bytes(const struct repl *r, uint64_t *bytes, uint64_t *most);

#endif
