// See maintenance.h.
#include "common/node/diagnostics/maintenance.h"

#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/service/faults/write_stall.h"
#include "common/service/options/option_effects.h"
#include "common/service/parameters/cluster_parameters.h"
#include "common/service/requests/known_fields.h"
#include "common/node/catalog/virtual.h"
#include "common/node/diagnostics/db_hash.h"
#include "common/node/indexes/ttl.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/transactions/internal.h"
#include "common/repl/metrics.h"
#include "common/repl/pause.h"
#include "common/repl/stall.h"
#include "common/store/catalog/description.h"
#include "common/store/files/freeze.h"
#include "common/store/files/disk_space.h"

[[nodiscard]] static bool no_room(struct node *n, struct error *err) {
  return error_set(err, ERR_OutOfDiskSpace,
                   "the disk of %s is full: nothing is changed there until %d MiB are free "
                   "in the file system of its data directory",
                   n->host_port, FULL_BYTES >> 20);
}

[[nodiscard]] static bool has_room(struct node *n, struct error *err) {
  return !store_is_full(n->store) || no_room(n, err);
}

// --- fsync ---

[[nodiscard]] static bool lock(struct request *r, struct error *err) {
  enum { ACQUISITION_MS = 90000 };
  struct node *n = request_node(r);
  int64_t ms = doc_i64(r->body, "fsyncLockAcquisitionTimeoutMillis", ACQUISITION_MS);
  if (ms > 0 && ms <= INT32_MAX) op_deadline_in(r->op, ms, ERR_LockTimeout);
  if (!mutex_lock(r->op, &n->own->fsync_locking, err)) return false;
  bool ok = n->own->fsync_locks || repl_pause(r->op, n->repl, err);
  n->own->fsync_locks += ok;
  write_blocks_note_fsync_lock(n->own->fsync_locks > 0);
  mutex_unlock(&n->own->fsync_locking);
  return ok;
}

[[nodiscard]] static bool flush(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  if (!mutex_lock(r->op, &n->own->fsync_locking, err)) return false;
  bool ok = true;
  if (!n->own->fsync_locks) {
    store_complete_indexes(r->op, n->store);
    // The disk may have filled since has_room() measured it, and a snapshot would wait for space without a limit.
    ok = store_may_commit(n->store) || no_room(n, err);
    if (ok) (void)store_snapshot(r->op, n->store); // fails only if the operation is interrupted
  }
  mutex_unlock(&n->own->fsync_locking);
  return ok && op_check(r->op, err);
}

[[nodiscard]] static bool fsync_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  enum member_state state = repl_state(n->repl);
  if (state != MEMBER_PRIMARY && state != MEMBER_SECONDARY)
    return error_set(err, ERR_NotPrimaryOrSecondary, "this member is neither primary nor secondary");
  if (!has_room(n, err)) return false;
  if (!store_may_commit(n->store)) return no_room(n, err);
  if (!doc_bool(r->body, "lock", false))
    // MongoDB also reports 1, however many files there are.
    return flush(r, err) && BSON_APPEND_INT32(reply, "numFiles", 1);
  if (!lock(r, err)) return false;
  log_warn("STORAGE", "Locked against writes until fsyncUnlock", "lockCount:l", n->own->fsync_locks);
  BSON_APPEND_UTF8(reply, "info", "now locked against writes, use db.fsyncUnlock() to unlock");
  BSON_APPEND_INT64(reply, "lockCount", n->own->fsync_locks);
  return true;
}

[[nodiscard]] static bool unlock_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  // A router releases only a lock that was taken on a primary. Any other lock belongs to another client.
  bool anothers = doc_has(r->body, "$_ofPrimary") && !repl_paused_in_office(n->repl);
  if (!n->own->fsync_locks || anothers)
    return error_set(err, ERR_IllegalOperation, "fsyncUnlock called when not locked");
  if (--n->own->fsync_locks == 0) repl_resume(n->repl);
  write_blocks_note_fsync_lock(n->own->fsync_locks > 0);
  log_info("STORAGE", "fsyncUnlock completed", "lockCount:l", n->own->fsync_locks);
  BSON_APPEND_UTF8(reply, "info", "fsyncUnlock completed");
  BSON_APPEND_INT64(reply, "lockCount", n->own->fsync_locks);
  return true;
}

void maintenance_stop(struct node *n) {
  // store_may_commit() measures again, so that space that has just been freed counts.
  if (n->store && (!store_may_commit(n->store) || store_is_full(n->store)))
    log_fatal("STORAGE", "The disk is full; exiting immediately. The next start will replay the Raft log", NULL);
  if (n->own->fsync_locks) repl_resume(n->repl);
  n->own->fsync_locks = 0;
}

// Returns true if the command must wait for the fsync lock. Of the internal commands, only those that begin a migration
// or a catalog change wait here, because they would otherwise block readers too.
static bool waits_for_unlock(const struct command *c) {
  if (!(c->flags & CMD_WRITE) || c->flags & CMD_ENDS_TRANSACTION) return false;
  return c->flags & CMD_INTERNAL ? !strncmp(c->name, "_shardsvr", 9) : strcmp(c->name, "appendOplogNote") != 0;
}

// Returns true if the command commits or prepares a transaction that has written. A read-only transaction may end
// without waiting.
static bool commits_changes(const struct node *n, const struct request *r) {
  if (!(r->command->flags & CMD_ENDS_TRANSACTION) || !strcmp(r->name, "abortTransaction")) return false;
  const struct transaction *t = r->has_lsid ? transaction_find(n, r->lsid) : NULL;
  return t && transaction_wrote(t);
}

// A secondary loads its metadata through a write of its primary, so the flush commands wait even if the cached rows are
// current. A note with maxClusterTime serves a causal read.
static bool waits_for_stall(const struct node *n, const struct request *r) {
  const char *name = r->command->name;
  if (!strcmp(name, "appendOplogNote")) return !doc_has(r->body, "maxClusterTime");
  return waits_for_unlock(r->command) || commits_changes(n, r) || !strncmp(name, "_flush", strlen("_flush"));
}

// An interrupted commit aborts an unprepared transaction. It must run, because the locks would otherwise outlast the stall.
static bool aborts_transaction(const struct node *n, const struct request *r) {
  struct error interruption;
  return commits_changes(n, r) && strcmp(r->name, "prepareTransaction") != 0 &&
         transaction_find(n, r->lsid)->state == TRANSACTION_OPEN && !op_check(r->op, &interruption);
}

bool maintenance_admit(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  default_max_time_apply(n->own->default_max_time_ms, r);
  if (repl_is_stalled(n->repl) && waits_for_stall(n, r) && !repl_await_stall(r->op, n->repl, err))
    return aborts_transaction(n, r);
  if (repl_in_office(n->repl) && commits_changes(n, r)) return repl_await_resume(r->op, n->repl, err);
  if (!waits_for_unlock(r->command)) return true;
  // A daemon's own steps wait for disk space instead of failing, because they belong to work that must be finished.
  if (!(r->command->flags & CMD_INTERNAL) && repl_in_office(n->repl) && !has_room(n, err)) return false;
  if (!n->own->fsync_locks && !store_is_full(n->store)) return true;
  return (!repl_in_office(n->repl) && strcmp(r->db, "local") != 0) || repl_await_resume(r->op, n->repl, err);
}

[[nodiscard]] static bool lock_info_run(struct request *r, bson_t *reply, struct error *err) {
  repl_append_locks(request_node(r)->repl, reply);
  return true;
}

// --- compact ---

static uint32_t file_at(const struct collection *c, size_t i) { // i == n_files selects the ids file
  return i < c->n_files ? c->files[i]->id : IDS_FILE;
}

// Compacts one file at a time. Writes wait during each file, and continue between the files.
[[nodiscard]] static bool compact_files(struct operation *op, struct node *n, const struct collection *c,
                                        int64_t *freed, struct error *err) {
  enum { BETWEEN_MS = 10 };
  for (size_t i = 0; i <= c->n_files; i++) {
    if (!repl_pause(op, n->repl, err)) return false;
    bool ok = store_compact(op, c, file_at(c, i), freed, err);
    repl_resume(n->repl);
    if (!ok || !op_sleep(op, BETWEEN_MS, err)) return false;
  }
  log_info("STORAGE", "Compacted", "namespace:s bytesFreed:l", c->ns, *freed);
  return true;
}

bool maintenance_add_unused_bytes(struct operation *op, const struct collection *c, int64_t *bytes, struct error *err) {
  for (size_t i = 0; i <= c->n_files; i++) {
    *bytes += store_unused_bytes(c, file_at(c, i));
    if (!op_yield_if_due(op, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool compact_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  int64_t least_mb = doc_i64(r->body, "freeSpaceTargetMB", 0), unused = 0, freed = 0;
  bool dry = doc_bool(r->body, "dryRun", false);
  if (!request_needs_collection(r, err) || !namespace_allows(n->store, r->ns, FEATURE_STORAGE, err)) return false;
  if (!dry && !has_room(n, err)) return false;
  if (least_mb < 0) return field_below(err, "freeSpaceTargetMB", 0, least_mb);
  if (!dry && repl_in_office(n->repl) && !n->own->standalone && !doc_bool(r->body, "force", false))
    return error_set(err, ERR_IllegalOperation,
                     "writes to a primary wait while it compacts: use force:true to do it all the same");
  struct collection *c = store_collection(n->store, r->ns);
  if (!c && virtual_exists(n, r->ns)) { // such as the oplog, which has no files of its own
    doc_append_num(reply, dry ? "estimatedBytesFreed" : "bytesFreed", 0);
    return true;
  }
  if (!c) return error_set(err, ERR_NamespaceNotFound, "collection does not exist");
  collection_hold(r->op->arena, c);
  if (!maintenance_add_unused_bytes(r->op, c, &unused, err)) return false;
  if (!dry && unused >> 20 >= least_mb && !compact_files(r->op, n, c, &freed, err)) return false;
  doc_append_num(reply, dry ? "estimatedBytesFreed" : "bytesFreed", dry ? unused : freed);
  return true;
}

// --- cluster parameters of a plain replica set; in a sharded cluster, the routers handle them ---

static const bson_t *stored(struct node *n, struct arena *a, const char *ns, const char *name) {
  bson_value_t id = value_str(name);
  const bson_t *doc;
  return local_find_id(n, a, ns, &id, &doc) ? doc : NULL;
}

bool node_has_no_role(const struct node *n) {
  const struct options *o = n->own->command_line;
  return options_has(o, "standalone") && !options_select_role(o, "shardsvr"); // the name mongod implies "standalone"
}

const char *node_cluster_role(struct node *n, struct arena *a) {
  if (!strcmp(n->program, "configsvr")) return "configsvr";
  return stored(n, a, "admin.system.version", "shardIdentity") ? "shardsvr" : NULL;
}

void maintenance_tick(struct node *n) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  int64_t ms = default_max_time_of(stored(n, a, "config." CLUSTER_PARAMETERS, DEFAULT_MAX_TIME));
  n->own->default_max_time_ms = ms && !node_cluster_role(n, a) ? ms : 0;
}

[[nodiscard]] static bool get_parameter_run(struct request *r, bson_t *reply, struct error *err) {
  return cluster_parameters_get(request_node(r)->dispatcher, r, reply, err);
}

[[nodiscard]] static bool set_parameter_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  if (node_cluster_role(n, r->op->arena))
    return error_set(err, ERR_CommandNotSupported, "in a sharded cluster, setClusterParameter is for a mongos");
  if (!cluster_parameter_set(n->dispatcher, r, n->clock.time, err)) return false;
  maintenance_tick(n);
  return true;
}

const struct command node_maintenance_commands[] = {
    {"fsync", NULL, CMD_ADMIN_ONLY, fsync_run, "Flushes the data files. With lock: true, it also blocks writes."},
    {"fsyncUnlock", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, unlock_run, "Releases one lock of fsync."},
    {"lockInfo", NULL, CMD_ADMIN_ONLY, lock_info_run, "Lists the collections that writes have locked."},
    {"_shardletExpire", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, ttl_run_expire, "Runs one TTL pass."},
    {"compact", NULL, 0, compact_run, "Releases the unused disk space of a collection."},
    {"dbHash", "dbhash", CMD_READ, db_hash_run, "Returns a hash of each collection, for comparing members."},
    {"getClusterParameter", NULL, CMD_ADMIN_ONLY, get_parameter_run, "Returns the values of cluster parameters."},
    {"setClusterParameter", NULL, CMD_ADMIN_ONLY | CMD_WRITE, set_parameter_run, "Sets a cluster parameter."},
    {0},
};
