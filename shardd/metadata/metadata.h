// A shard's cache of placement. For each namespace, it holds the routing table or the fact that the collection is
// untracked. For each database, it holds the primary shard and the version. Only the functions that take an operation
// may yield.
//
// Invariants
// - All metadata is unknown after start and after every step-up. A primary learns it only by reading the config server.
//   A secondary reads the copy that its primary has written to config.cache.*.
// - After a step-down, the member continues with its confirmed metadata (rule V8 of version_check.h). A secondary's
//   metadata is confirmed when it is loaded. A primary's is confirmed by a later barrier, because a deposed primary can
//   read a table with ranges that only its successor has received.
// - One refresh runs for a namespace at a time, and other operations wait for it and share its failure. A refresh that
//   began before an invalidation satisfies no waiter.
// - The fact that a collection is untracked holds for only one version of its database. If the collection becomes
//   sharded, only the primary shard of that time is notified.
// - Within a collection generation, an older version never replaces a newer one.
// - A refresh first resolves the undecided migrations of an earlier primary (migration/migration_recovery.h). Otherwise
//   a delayed commit on the config server could give away a range on which this shard accepts writes again.
#ifndef SHARDLET_SHARDD_METADATA_H
#define SHARDLET_SHARDD_METADATA_H

#include "shardd/shard.h"

// Serializes refreshes with tickets. Each request takes a ticket, and a refresh serves all tickets taken before it
// began.
struct refresh {
  uint64_t asked, served, begun, floor; // a refresh that began before the ticket `floor` is discarded
  bool running;
  struct refresh_waiter *waiters;
  struct event ended;
};

// Blocks operations on a collection while its placement changes.
struct critical_section {
  char *owner; // a migration's session id or a DDL operation; NULL if the section is not held
  char *reason;
  bool reads;               // it also blocks reads
  uint64_t entered;         // counts the requests to enter, including repeated ones by the same owner
  int64_t unknown_since_ms; // the loop time since which a commit's outcome is unknown; 0 = it is known
  size_t near;              // operations that are about to enter and wait for long writes (long_writes.h)
  // These apply before a critical section on all shards (shardd/reshard/README.md). Each write is delayed by brake_ms.
  // If `closed` is set, transactions may not begin to write.
  int64_t brake_ms;
  bool closed;
  struct event changed;
};

struct ns_metadata {
  char *ns;
  struct routing *routing;      // NULL = unknown
  struct chunk_version version; // this shard's version, or UNSHARDED if untracked; valid while `routing` is set
  uint64_t seq;                 // a unique number for each table that is installed in `routing`
  struct routing *base;         // the last known table, which is the base of the next incremental refresh
  struct routing *confirmed;    // the table that remains usable after a step-down, or NULL; it survives a step-up
  struct refresh refresh;
  struct critical_section section;
  struct access *users; // the requests and cursors that were checked against any table of this namespace
  size_t pins;          // the fibers that keep this struct across a yield
};

struct db_metadata {
  char *name;
  bool known, exists;
  bool confirmed; // the entry remains usable after a step-down; this survives a step-up, unlike `known`
  char *primary;
  struct database_version version;
  uint64_t seq; // a unique number for each load
  bool blocked; // it is being dropped or moved, so requests with its version wait
  struct event unblocked;
  struct refresh refresh;
  size_t pins;
};

// The calls from a primary's refresh up to the migration and DDL code, which itself depends on this module.
struct metadata_hooks {
  // Resolve the migrations of a namespace, or the movePrimary of a database, whose outcome is unknown. They run before
  // the config server is read, and may yield. An error fails the refresh.
  bool (*settle_collection)(struct operation *op, struct shard *sh, const char *ns, struct error *err);
  bool (*settle_database)(struct operation *op, struct shard *sh, const char *db, struct error *err);
  // Reports that a routing table was loaded. Does not yield.
  void (*refreshed)(struct shard *sh, const char *ns);
};

// Copies `hooks`.
struct metadata *metadata_new(struct shard *sh, const struct metadata_hooks *hooks);
void metadata_free(struct metadata *m); // Accepts NULL.
// These three functions end all critical sections and discard the results of running refreshes. The first discards all
// metadata. The second makes it unknown, but saves the confirmed entries. The third makes the confirmed entries known,
// except those that a critical section was blocking.
void metadata_forget_all(struct metadata *m);
void metadata_step_up(struct metadata *m);
void metadata_step_down(struct metadata *m);

// Returns the struct of a namespace, and creates it if necessary. It is valid until the next yield unless it is pinned.
struct ns_metadata *metadata_ns(struct metadata *m, const char *ns);
// Like metadata_ns(), but returns NULL instead of creating the struct.
struct ns_metadata *metadata_find_ns(struct metadata *m, const char *ns);
void metadata_pin(struct ns_metadata *n);
void metadata_unpin(struct ns_metadata *n);
void section_end(struct critical_section *s); // Ends a critical section regardless of its owner, and wakes all waiters.

// Makes the namespace's metadata unknown. The results of running refreshes are discarded.
void metadata_invalidate(struct metadata *m, const char *ns);
void metadata_invalidate_database(struct metadata *m, const char *db); // Also invalidates the database's namespaces.
void metadata_invalidate_everything(struct metadata *m);
// Reports that a log entry with a change of placement was applied (rule V7). A secondary invalidates its metadata. A
// primary makes such changes itself, so it only discards an entry that it has saved at its step-up.
void metadata_change_applied(struct metadata *m, const char *ns);
void metadata_database_change_applied(struct metadata *m, const char *db);

// Waits for a refresh that begins after this call. Fails with the error of the config server or the network.
[[nodiscard]] bool metadata_refresh(struct operation *op, struct metadata *m, const char *ns, struct error *err);
[[nodiscard]] bool metadata_refresh_database(struct operation *op, struct metadata *m, const char *db,
                                             struct error *err);

// Refreshes after a change on the config server. If the refresh fails, it invalidates the metadata, so that the next
// operation refreshes first. `after` describes the change for the server log.
void metadata_renew(struct operation *op, struct metadata *m, const char *ns, const char *after);
// Installs `next` without a refresh, and takes over one reference to it. `next` must be the result of applying an
// acknowledged commit to `from`. The caller must write config.cache.*. Returns false if `from` is no longer the current
// table, in which case a refresh is needed.
bool metadata_advance(struct metadata *m, const char *ns, const struct routing *from, struct routing *next);

// Refreshes and returns the table, for DDL and migrations. Release it with routing_unref().
[[nodiscard]] bool metadata_load(struct operation *op, struct metadata *m, const char *ns, struct routing **out,
                                 struct error *err);
void metadata_block_database(struct metadata *m, const char *db, bool block);
bool metadata_database_blocked(const struct metadata *m, const char *db);
[[nodiscard]] bool metadata_wait_database(struct operation *op, struct metadata *m, const char *db, struct error *err);
// Returns the cached metadata of a database, or NULL. It is valid until the next yield.
const struct db_metadata *metadata_database(struct metadata *m, const char *db);
// Refreshes and returns a database's entry, whose strings live in op's arena. *exists is false if there is no such
// database.
[[nodiscard]] bool metadata_load_database(struct operation *op, struct metadata *m, const char *db,
                                          struct database_type *out, bool *exists, struct error *err);

// Returns true if this shard owns a part of [min, max) in the table against which `u` was checked.
bool metadata_user_owns_part(const struct access *u, struct key min, struct key max);
// Returns true if the shard has a chunk that overlaps [min, max).
bool range_has_owner(const struct chunk_map *chunks, const char *shard, struct shard_point min, struct key max);
// Returns true if a reader or writer still uses a table in which this shard owns a part of [min, max).
bool metadata_has_older_users(struct metadata *m, const char *ns, struct key min, struct key max);
// Makes those readers and writers fail with QueryPlanKilled at their next step. A secondary calls it when it receives a
// range deletion. Snapshot reads continue, because their views supply the deleted documents or fail.
void metadata_end_older_users(struct metadata *m, const char *ns, struct key min, struct key max);

// Calls fn for each known namespace, for shardingState.
void metadata_each(struct metadata *m, bool (*fn)(void *ctx, struct ns_metadata *n), void *ctx);
size_t metadata_count(const struct metadata *m, size_t *databases);

// --- refresh.c: the tickets, without the loading ---
uint64_t refresh_ask(struct refresh *f);
void refresh_invalidate(struct refresh *f);
// Waits until `ticket` is served. If it sets *lead, the caller must load the metadata and then call refresh_end(). Fails
// with the error of refresh_share_failure() if that is called during the wait.
[[nodiscard]] bool refresh_join(struct operation *op, struct refresh *f, uint64_t ticket, bool *lead,
                                struct error *err);
// Ends the caller's load. Returns true if the result may be installed, because the load succeeded and no invalidation
// happened after it began.
bool refresh_end(struct refresh *f, bool loaded);
// Makes the current waiters fail with the error of the load in `op`. Does nothing if the error concerns
// only that operation, such as its time limit.
void refresh_share_failure(struct operation *op, struct refresh *f, const struct error *failure);

#endif
