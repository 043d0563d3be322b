// The main program of shardd. It runs a node whose hooks check shard versions, and it starts the shard's own tasks.
//
// A member becomes primary in two steps. Before it serves any request, stepping_up() discards all cached metadata and
// restores the stored critical sections. take_over() then drops the data of migrations that an earlier primary had only
// partly received, and starts the range deleter and the recovery of migrations and DDL operations.
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/node/replication/member_quiesce.h"
#include "common/repl/retire.h"
#include "common/service/daemon.h"
#include "common/service/faults/faults.h"
#include "common/node/users/initial_root.h"
#include "common/store/change_reader.h"
#include "shardd/background.h"
#include "shardd/change_log.h"
#include "shardd/consistency/consistency.h"
#include "shardd/ddl/ddl_coordinator.h"
#include "shardd/ddl/ddl_run.h"
#include "shardd/ddl/move_primary.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/stream_options.h"
#include "shardd/tools/fault_command.h"
#include "shardd/identity.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/metadata.h"
#include "shardd/metadata/version_check.h"
#include "shardd/migration/recipient.h"
#include "shardd/migration/migration_recovery.h"
#include "shardd/migration/donor.h"
#include "shardd/migration/migrations.h"
#include "shardd/ranges/auto_split.h"
#include "shardd/ranges/file_merger.h"
#include "shardd/ranges/range_deleter.h"
#include "shardd/reshard/janitor.h"
#include "shardd/reshard/part.h"
#include "shardd/status.h"
#include "shardd/tools/range_files.h"
#include "shardd/transactions/coordinator.h"

enum { TAKE_OVER_RETRY_MS = 500 };

static const struct command *const tables[] = {
    shardd_create_commands,       shardd_drop_commands,
    shardd_rename_commands,       shardd_participant_commands,
    shardd_retry_record_commands, shardd_admin_commands,
    shardd_consistency_commands,  shardd_donor_commands,
    shardd_recipient_commands,    shardd_split_commands,
    shardd_merge_commands,        shardd_move_collection_commands,
    shardd_move_primary_commands, shardd_reshard_commands,
    shardd_reshard_part_commands, shardd_balancing_commands,
    shardd_transaction_commands,  shardd_definition_commands,
    shardd_range_use_commands,    shardd_fault_commands,
    shardd_range_file_commands,   NULL,
};

// --- roles ---

static void stepping_up(struct operation *op, void *ctx) {
  struct shard *sh = ctx;
  metadata_step_up(sh->metadata);
  identity_load(sh);
  range_deleter_load(sh->deleter);
  migration_restore_sections(sh);
  ddl_restore_blocks(sh);
  sh->counters.unfinished_migrations = local_count(&sh->node, COORDINATORS_NS, arena_bson(op->arena));
}

static void take_over(struct operation *op, void *ctx) {
  struct shard *sh = ctx;
  int64_t term = repl_term(sh->node.repl);
  struct error err = {0};
  // Invariant: the task that resolves prepared transactions starts before any recovery, because a recovery may need the
  // locks that those transactions hold.
  background_start(sh, "shardIdentity", identity_keep, sh);
  background_start(sh, "changeStreamOptions", stream_options_keep, sh);
  background_start(sh, "transactions", coordinator_run, sh);
  while (!migration_recover_received(op, sh, &err)) {
    log_warn("MIGRATE", "Failed to drop the data of an incomplete migration; retrying", "error:e", &err);
    arena_reset(op->arena); // also releases the locks that the failed attempt still holds
    if (!op_sleep(op, TAKE_OVER_RETRY_MS, &err)) return;
  }
  sh->recovered_term = term;
  event_signal(&sh->changed);
  background_start(sh, "forgottenSections", ddl_end_leftovers, sh);
  background_start(sh, "rangeDeleter", range_deleter_run, sh->deleter);
  background_start(sh, "rangeFileMerger", file_merger_run, sh->file_merger);
  background_start(sh, "autoSplit", auto_split_run, sh->auto_split);
  background_start(sh, "reshardingJanitor", janitor_run, sh);
  migration_recover_soon(sh);
  ddl_resume_soon(sh);
}

static void role_changed(void *ctx, enum member_state state, int64_t term) {
  struct shard *sh = ctx;
  if (!sh->started || sh->stopping) return;
  if (state == MEMBER_PRIMARY) {
    background_start(sh, "takeOver", take_over, sh);
  } else {
    background_kill(sh, ERR_InterruptedDueToReplStateChange);
    if (state == MEMBER_SECONDARY)
      metadata_step_down(sh->metadata);
    else
      metadata_forget_all(sh->metadata);
  }
  event_signal(&sh->changed);
}

// --- the log ---

// Reloads the state in memory after an initial sync has replaced the member's data.
static void replaced(void *ctx) {
  struct shard *sh = ctx;
  if (!sh->started) return;
  metadata_forget_all(sh->metadata);
  identity_load(sh);
  range_deleter_load(sh->deleter);
}

struct applying {
  struct shard *sh;
  uint8_t uuid[16]; // the UUID of `collection`, which is cached because consecutive changes usually share it
  struct collection *collection;
};

static struct collection *collection_of(struct applying *a, const uint8_t uuid[16]) {
  if (!a->collection || memcmp(a->uuid, uuid, 16) != 0) {
    memcpy(a->uuid, uuid, 16);
    a->collection = store_collection_by_uuid(a->sh->node.store, uuid);
  }
  return a->collection;
}

// Invalidates a secondary's cached metadata when it applies a change to config.cache.* or to a critical section.
static void cache_changed(struct shard *sh, const char *ns, const bson_value_t *id) {
  if (id->value_type != BSON_TYPE_UTF8) return;
  if (!strcmp(ns, CACHE_COLLECTIONS_NS) || !strcmp(ns, SECTIONS_NS))
    metadata_change_applied(sh->metadata, id->value.v_utf8.str);
  if (!strcmp(ns, CACHE_DATABASES_NS)) metadata_database_change_applied(sh->metadata, id->value.v_utf8.str);
}

// A former primary can know a database that has no row in config.cache.databases. It learns of a movePrimary or a
// dropDatabase from the coordinator document instead.
static void coordinator_changed(struct shard *sh, const bson_value_t *id) {
  if (id->value_type != BSON_TYPE_DOCUMENT) return;
  const bson_t *fields = VALUE_DOC(id);
  const char *name = doc_str(fields, "namespace", NULL);
  if (name && !strchr(name, '.')) metadata_database_change_applied(sh->metadata, name);
}

static bool change_applied(void *ctx, const struct change *c) {
  struct applying *a = ctx;
  bool put = c->kind == CHANGE_PUT;
  if (c->kind == CHANGE_DROP) range_deleter_wake(a->sh->deleter); // a drop also ends the collection's range deletions
  if (c->kind == CHANGE_SHARD_KEY) range_deleter_reread(a->sh->deleter);
  if (!change_kind_is_write(c->kind)) return true;
  struct collection *coll = collection_of(a, c->uuid);
  struct migration_recipient *r = a->sh->migrations->recipient;
  if (coll && r && put) recipient_put_applied(r, coll, c);
  if (coll && put && !coll->internal && repl_is_primary(a->sh->node.repl))
    auto_split_wrote(a->sh->auto_split, coll, &c->doc, c->patch.data ? patch_new_size(c->patch) : c->doc.len);
  if (!coll || !coll->internal) return true;
  if (!strcmp(coll->ns, RANGE_DELETIONS_NS))
    range_deleter_applied(a->sh->deleter, &c->id, put ? &c->doc : NULL);
  else if (!strcmp(coll->ns, IDENTITY_NS) && put)
    identity_applied(a->sh, &c->doc);
  else if (!strcmp(coll->ns, DDL_NS))
    coordinator_changed(a->sh, &c->id);
  else
    cache_changed(a->sh, coll->ns, &c->id);
  return true;
}

static void applied(void *ctx, uint64_t index, const bson_t *entry) {
  struct shard *sh = ctx;
  if (!sh->started) return; // start() loads the whole state once the log has been replayed
  const struct migration_donor *d = sh->migrations->donor;
  if (d && d->cloner) capture_entry(cloner_capture(d->cloner), entry);
  parts_applied(sh->parts, entry);
  file_merger_applied(sh->file_merger, entry);
  struct applying a = {.sh = sh};
  changes_each(entry, change_applied, &a);
}

// --- start and stop ---

static void add_parameters(struct shard *sh) {
  struct shard_parameters *p = &sh->parameters;
  *p = (struct shard_parameters){.orphan_cleanup_delay_secs = 900,
                                 .receive_wait_for_range_deleter_ms = 10000,
                                 .range_deleter_batch_size = INT32_MAX,
                                 .range_deleter_batch_delay_ms = 20,
                                 .max_catch_up_percentage = 10,
                                 .range_file_merge_target_mb = 64,
                                 .range_file_merge_interval_secs = 10};
  struct parameters *all = &sh->node.parameters;
  parameters_add_int(all, "orphanCleanupDelaySecs", &p->orphan_cleanup_delay_secs, 0, INT32_MAX, true);
  parameters_add_int(all, "receiveChunkWaitForRangeDeleterTimeoutMS", &p->receive_wait_for_range_deleter_ms, 0,
                     INT32_MAX, true);
  parameters_add_int(all, "rangeDeleterBatchSize", &p->range_deleter_batch_size, 0, INT32_MAX, true);
  parameters_add_int(all, "rangeDeleterBatchDelayMS", &p->range_deleter_batch_delay_ms, 0, INT32_MAX, true);
  parameters_add_int(all, "maxCatchUpPercentageBeforeBlockingWrites", &p->max_catch_up_percentage, 0, 100, true);
  parameters_add_int(all, "rangeFileMergeTargetMB", &p->range_file_merge_target_mb, 1, 1024, true);
  parameters_add_int(all, "rangeFileMergeIntervalSecs", &p->range_file_merge_interval_secs, 0, 86400, true);
}

static struct shard *shard_new(struct loop *l) {
  size_t size = (sizeof(struct shard) + 127) / 128 * 128; // a node may contain a bson_t, which needs this alignment
  struct shard *sh = aligned_alloc(128, size);
  if (!sh) memory_exhausted(size);
  memset(sh, 0, size);
  sh->loop = l;
  sh->recovered_term = -1;
  static const struct metadata_hooks hooks = {migration_decide_all_of, move_primary_settle, cache_flush_soon};
  sh->metadata = metadata_new(sh, &hooks);
  faults_extend_state(sections_append_state, sh);
  sh->deleter = range_deleter_new(sh);
  sh->migrations = migrations_new(sh, migration_recover_soon);
  sh->parts = parts_new();
  sh->ddl_locks = ddl_locks_new();
  sh->ddl_kinds = ddl_kinds;
  sh->ddl_jobs = ddl_jobs_new();
  sh->change_log = change_log_new(sh);
  sh->file_merger = file_merger_new(sh);
  sh->auto_split = auto_split_new(sh);
  add_parameters(sh);
  return sh;
}

[[nodiscard]] static bool start(struct operation *op, struct loop *l, const struct options *o, void **state,
                                struct error *err) {
  struct shard *sh = shard_new(l);
  struct node_options n = {.program = "shardd",
                           .options = o,
                           .tables = tables,
                           .repl_hooks = {.ctx = sh,
                                          .applied = applied,
                                          .stepping_up = stepping_up,
                                          .role_changed = role_changed,
                                          .replaced = replaced},
                           .daemon = sh};
  version_check_hooks(sh, &n.hooks);
  status_hooks(sh, &n.hooks);
  // The process exits, so nothing is freed.
  if (!node_start(op, &sh->node, l, &n, err) || !initial_root_start(&sh->node, err)) return false;
  sh->started = true;
  *state = sh;
  identity_load(sh);
  range_deleter_load(sh->deleter);
  if (repl_in_office(sh->node.repl)) background_start(sh, "takeOver", take_over, sh);
  return true;
}

static void quiesce(struct operation *op, void *state) {
  struct shard *sh = state;
  member_quiesce(op, &sh->node);
}

static void stop(struct operation *op, void *state) {
  struct shard *sh = state;
  repl_retire(op, sh->node.repl);
  sh->stopping = true;
  background_kill(sh, ERR_InterruptedAtShutdown);
  background_wait(op, sh);
  node_stop(op, &sh->node);
  if (sh->shards) shard_registry_free(sh->shards);
  if (sh->config) replica_set_unwatch(sh->config);
  migrations_free(sh->migrations);
  range_deleter_free(sh->deleter);
  faults_extend_state(NULL, NULL);
  metadata_free(sh->metadata);
  parts_free(sh->parts);
  ddl_locks_free(sh->ddl_locks);
  ddl_jobs_free(sh->ddl_jobs);
  change_log_free(sh->change_log);
  file_merger_free(sh->file_merger);
  auto_split_free(sh->auto_split);
  free(sh->config_string);
  free(sh->name);
  free(sh);
}

int main(int argc, char **argv) {
  struct daemon d = {.program = "shardd",
                     .summary = "keeps the documents of one shard",
                     .start = start,
                     .stop = stop,
                     .quiesce = quiesce};
  return daemon_main(&d, argc, argv);
}
