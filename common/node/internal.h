// Declarations that the source files of the node layer share. The daemons use node.h.
#ifndef SHARDLET_NODE_INTERNAL_H
#define SHARDLET_NODE_INTERNAL_H

#include "common/base/arena_map.h"
#include "common/base/map.h"
#include "common/node/catalog/ddl_retries.h"
#include "common/node/recent.h"
#include "common/service/topology.h"
#include "common/node/node.h"
#include "common/node/rw_defaults.h"
#include "common/store/mvcc/view.h"

struct opcounters {
  int64_t insert, query, update, remove, getmore, command;
};

// The part of a node's state that the daemons do not access.
struct node_private {
  const struct node_options *options;
  struct repl_hooks repl_hooks; // the daemon's own replication hooks
  struct arena *arena;          // lives as long as the node
  const char *dbpath;
  struct map *creating;  // local.c: ns -> collections whose creation is proposed and not applied yet
  struct map *reserved;  // local.c: the documents that a write has locked
  uint64_t reserved_for; // the entry (write_entry()) that holds the locks in `reserved`; 0 = none
  struct map *usage;     // usage.c: collection uuid -> operations and their latencies
  struct map *builds;    // index_build.c: collection uuid -> running builds
  struct event builds_changed;
  struct recent built;               // index_build.c: the times at which the last indexes became ready
  struct recent replayed;            // replication/apply_ddl.c: the last collections that applyOps has created
  struct ddl_fence *ddl_fence;       // catalog/ddl_fence.h
  struct done_mark done_mark;        // catalog/ddl_retries.h
  struct attempts *attempts;         // sessions/attempts.h
  struct transactions *transactions; // transactions/transaction.h
  struct late_index *late_index;     // streams/late_index.h
  struct ttl_monitor *ttl;           // indexes/ttl.h
  struct validators *validators;     // crud/validation.h
  struct own_documents *documents;   // crud/local_database.h
  struct member_testing *testing;    // tools/member_testing.h; NULL unless an application is being tested
  const bson_t *initial_root;        // users/initial_root.h
  struct event fiber_ended;
  size_t fibers;                       // the number of running background fibers
  const struct initiation *initiation; // the state of --initiate; NULL without that option
  struct opcounters ops;
  int64_t query_stats_rate;                 // parameter internalQueryStatsRateLimit
  int64_t default_max_time_ms, fsync_locks; // diagnostics/maintenance.h
  struct mutex fsync_locking;
  const struct options *command_line;
  int64_t started_wall_ms;
  struct topology topology; // hello.c
  struct rw_defaults defaults;
  bson_t *hello;   // the replica set's part of the hello reply in this topology version; NULL = not built yet
  bool standalone; // node_options.h
  bool stopping;
};

static inline struct node *request_node(const struct request *r) {
  return r->daemon;
}

// --- background.c ---
// Starts background work in a fiber of its own. node_stop() kills fn's operation and waits for it.
void node_background(struct node *n, const char *what, void (*fn)(struct operation *op, void *arg), void *arg);
void node_end_background(struct operation *op, struct node *n); // Interrupts all background work and waits for it.

// --- read_concern.c ---

// Waits until the read concern is satisfied. It waits for afterClusterTime, and on a primary for a barrier if the level
// is majority or linearizable.
[[nodiscard]] bool node_read_concern(struct request *r, struct error *err);
[[nodiscard]] bool node_await_times(struct request *r, struct error *err); // Performs only the waits for times.

// --- access.c: the checks before and after every command on a collection ---

// Performs the version check (hooks.enter). *out lives in `a`, and the access ends when `a` is freed. May yield.
[[nodiscard]] bool node_enter(struct request *r, struct arena *a, const char *ns, bool write, struct access **out,
                              struct error *err);
// Returns the time of the snapshot that a command reads outside a transaction, or 0 if there is none. The reply reports
// this time.
uint64_t node_snapshot_time(const struct request *r, const struct access *x);
// Lets `x` read the current overlay until `a` is freed or reset, and returns that overlay or NULL. node_enter() does this
// for a client's local read. Does not yield.
struct overlay *node_attach_overlay(struct request *r, struct arena *a, struct access *x);
// Checks that the result of node_enter() still holds. Do not yield between this call and the action that depends on it.
[[nodiscard]] bool node_still(struct node *n, const struct access *x, bool write, struct error *err);
// Ends the access before its arena is freed. A second call does nothing.
void node_leave(struct node *n, struct access *x);
// Waits for the request's write concern after a write at log position `index`. A failure is appended to the reply as
// writeConcernError. Call it last, when no other part of the command can fail.
void node_write_concern(struct request *r, uint64_t index, bson_t *reply);
// Refuses namespaces that clients may not write to.
[[nodiscard]] bool node_writable_namespace(const struct request *r, const char *ns, struct error *err);

// --- helpers.c ---
const bson_t *iter_child(struct arena *a,
                         const bson_iter_t *it); // view of an embedded document or array; {} for others
const bson_t *value_child(struct arena *a, const bson_value_t *v);
// Reads an optional field that must be a document, or an array if `array` is set. Sets *out to NULL if it is absent.
[[nodiscard]] bool optional_doc(struct arena *a, const bson_t *doc, const char *field, bool array, const bson_t **out,
                                struct error *err);
// Reads an optional field that must be a number >= 0.
[[nodiscard]] bool optional_count(const bson_t *doc, const char *field, int64_t *out, struct error *err);
// Adds the name of the failed work to the message of an error that a document has caused, and returns false. It leaves
// the error unchanged if `work` is NULL, or if callers act on the error's code.
[[nodiscard]] bool failed_during(struct error *err, const char *work);
// Takes a reference to the collection, and releases it when the arena is freed.
struct collection *collection_hold(struct arena *a, struct collection *c);
// Returns an arena that is freed with `parent`. Use it for memory that is reset for each row.
struct arena *arena_child(struct arena *parent);

// --- admission.c: the dispatcher's hooks ---
[[nodiscard]] bool node_admit(void *daemon, struct request *r, struct error *err);
void node_finish(void *daemon, struct request *r, bson_t *reply, const struct error *err);

// --- replication/hello.c ---
void node_topology_check(struct node *n); // Raises the topology version if the hello reply has changed.

// --- local.c ---
void local_role_changed(struct node *n); // forgets creations that were proposed
void local_applied(struct node *n); // Call it after an entry is applied, because the entry may create a collection.
void local_free(struct node *n);

// --- diagnostics/usage.c: usage counters of collections and indexes ---
enum usage_kind { USAGE_READ, USAGE_WRITE, USAGE_COMMAND };
void usage_count(struct node *n, const uint8_t uuid[16], enum usage_kind kind, int64_t micros);
enum {
  USAGE_SCANS = INT32_MAX,
  USAGE_TAILS = INT32_MAX - 1
}; // Special values of index_id, which count all collection scans and the tailable ones.
void usage_count_index(struct node *n, const uint8_t uuid[16], uint32_t index_id);
void usage_latency_stats(struct node *n, const uint8_t uuid[16], bool histograms, bson_t *out);
int64_t usage_index_ops(struct node *n, const uint8_t uuid[16], uint32_t index_id);
void usage_free(struct node *n);

// --- indexes/index_build.c ---
// Resumes the builds that an earlier primary left unfinished. Call it after a step-up.
void index_builds_resume(struct node *n);

// --- diagnostics/server_status.c ---
void node_append_server_info(const struct node *n, bson_t *out); // {host, port, version, gitVersion}

#endif
