// The donor coordinates a migration in six steps. migrations.h states the safety rules.
//
// 1. accept_request() logs the request.
// 2. prepare() refreshes the metadata, and checks that the range lies in one chunk of this shard.
// 3. start_clone() stores the coordinator document and a pending range deletion. It starts to capture changes, and
//    starts the recipient.
// 4. donor_catch_up() waits while the recipient fetches the documents and then the changes. Reads and writes continue.
// 5. commit_on_recipient() enters the critical section, which blocks writes. The recipient fetches the last changes and
//    adopts the range if its checksum equals the donor's.
// 6. commit_on_config() also blocks reads, and asks the config server to change the owner. It then stores the decision,
//    sends it to the recipient, and leaves the critical section.
//
// If a step before the last one fails, the donor aborts, and the recipient discards its copy. If the commit in step 6
// fails, its outcome is unknown, and the collection stays blocked until decision_find() has determined it. If the donor
// loses its primary, the next primary continues from the coordinator document (migration_recovery.h).
#include "shardd/migration/donor.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/loop/trace_notices.h"
#include "common/net/remote/frozen.h"
#include "common/net/remote/realistic.h"
#include "common/node/catalog/ddl.h"
#include "common/service/faults/fail_points.h"
#include "common/sharding/split_points.h"
#include "common/store/mvcc/floor.h"
#include "common/store/tables/rebuild.h"
#include "shardd/background.h"
#include "shardd/change_log.h"
#include "shardd/ddl/local_collection.h"
#include "shardd/ddl/retry_records.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/long_writes.h"
#include "shardd/metadata/metadata.h"
#include "shardd/migration/migration_recovery.h"
#include "shardd/peer.h"
#include "shardd/ranges/placement_checks.h"
#include "shardd/ranges/range_deleter.h"
#include "shardd/ranges/shard_index.h"

enum {
  COMMIT_ON_RECIPIENT_MS = 75000, // allows 37.5 s for each of the recipient's two waits
  FULL_TALLY_FACTOR = 3,          // the tally reads all documents of the collection if the range has a third of them,
  FULL_TALLY_BYTES = 1 << 20,     // or if they have at most this size
};

// --- step 1 ---

[[nodiscard]] static bool accept_request(struct operation *op, struct migration_donor *d, struct error *err) {
  log_info("MIGRATE", "Starting chunk migration donation",
           "namespace:s migrationId:s fromShard:s toShard:s min:b max:b", d->request.ns, d->id_text, d->sh->name,
           d->request.to, d->request.min, d->request.max);
  d->sh->counters.donor_started++;
  return true;
}

// --- step 2 ---

[[nodiscard]] static bool check_collection(struct operation *op, struct migration_donor *d, const struct routing *r,
                                           struct error *err) {
  if (!placement_check_tracked(op->arena, d->sh, r, &d->request.generation, err)) return false;
  if (!r->collection.allow_migrations || !r->collection.permit_migrations)
    return error_set(err, ERR_ConflictingOperationInProgress,
                     "Collection is undergoing changes so moveChunk is not allowed.");
  d->collection_version = chunk_map_version(r->chunks);
  return true;
}

// Waits for earlier deletions in the range, because the clone could not tell their orphans from owned documents.
[[nodiscard]] static bool wait_for_own_deletions(struct operation *op, struct migration_donor *d, struct error *err) {
  struct key min = bound_key(op->arena, d->doc.min), max = bound_end(op->arena, d->doc.max);
  bool timed_out;
  AWAITING_DELETION(op, d->request.ns);
  if (range_deleter_wait_clear(op, d->sh->deleter, d->doc.collection, min, max,
                               d->sh->parameters.receive_wait_for_range_deleter_ms, &timed_out, err))
    return true;
  if (!timed_out) return false;
  return error_set(err, ERR_ExceededTimeLimit,
                   "Failed to start new migration - a conflicting range deletion is still pending");
}

[[nodiscard]] static bool check_size(struct operation *op, struct migration_donor *d, struct collection *c,
                                     struct error *err) {
  if (d->request.force_jumbo || d->unsharded) return true;
  struct collection_stats stats;
  collection_stats(c, &stats);
  int64_t average = stats.count ? stats.bytes / stats.count : 0;
  int64_t max_documents = chunk_most_documents(d->request.max_chunk_bytes, average);
  struct key_range range = shard_index_range(op->arena, d->doc.min, d->doc.max);
  int64_t n = shard_index_count(op, c, shard_index_find(c, &d->key, NULL), &range, max_documents + 1, err);
  if (n < 0) return false;
  d->documents = n;
  if (n <= max_documents) return true;
  return error_set(err, ERR_ChunkTooBig,
                   "Cannot move chunk: the maximum number of documents for a chunk is %lld, the maximum chunk size is "
                   "%lld, average document size is %lld. Found more documents than that in chunk ns: %s %s -> %s",
                   (long long)max_documents, (long long)d->request.max_chunk_bytes, (long long)average, d->request.ns,
                   doc_text(op->arena, d->doc.min), doc_text(op->arena, d->doc.max));
}

// Gives an unsharded collection a shard key, which the capture and the range deletion need. Its orphans are deleted
// without the usual delay, because they would prevent the collection from moving back.
[[nodiscard]] static bool prepare_unsharded(struct operation *op, struct migration_donor *d, const struct routing *r,
                                            struct error *err) {
  if (!r->collection.unsplittable) return true;
  d->delete_now = d->unsharded = true;
  return local_collection_set_shard_key(op, d->sh, d->request.ns, r->collection.uuid, r->collection.key, err);
}

[[nodiscard]] static struct collection *local_collection(struct migration_donor *d, const struct routing *r,
                                                         struct error *err) {
  struct collection *c = store_collection(d->sh->node.store, d->request.ns);
  if (c && !memcmp(c->uuid, r->collection.uuid, 16)) return c;
  return error_null(err, ERR_NamespaceNotFound,
                    "The collection was not found locally even though it is marked as sharded.");
}

[[nodiscard]] static bool prepare_range(struct operation *op, struct migration_donor *d, const struct routing *r,
                                        struct error *err) {
  d->delete_now = d->request.wait_for_delete;
  if (!check_collection(op, d, r, err) || !prepare_unsharded(op, d, r, err)) return false;
  struct collection *c = local_collection(d, r, err);
  if (!c || !shard_key_parse(d->arena, r->collection.key, &d->key, err)) return false;
  collection_ref(c);
  memcpy(d->doc.collection, c->uuid, 16);
  bool ok = donor_find_bounds(op, d, c, r, err) && wait_for_own_deletions(op, d, err) &&
            index_builds_await(op, &d->sh->node, d->doc.collection, err);
  bool whole = ok && bound_is_all(d->doc.min, BSON_TYPE_MINKEY) && bound_is_all(d->doc.max, BSON_TYPE_MAXKEY);
  if (ok && d->unsharded && !whole)
    ok = error_set(err, ERR_NamespaceNotSharded, "Collection %s is no longer sharded", d->request.ns);
  if (ok && c->dropped) ok = error_set(err, ERR_NamespaceNotFound, "Collection %s was dropped", d->request.ns);
  ok = ok && collection_check_rebuilt(c, err) && check_size(op, d, c, err);
  collection_unref(c);
  return ok;
}

// MongoDB's donor looks for the recipient's primary before it stores anything. A failed search therefore leaves no decision
// whose delivery would need a second search.
[[nodiscard]] static bool find_recipient(struct operation *op, struct migration_donor *d, struct error *err) {
  if (!realistic_failures) return true;
  const char *host;
  struct replica_set *set = shard_registry_get(op, d->sh->shards, d->request.to, err);
  if (!set || !replica_set_select(op, set, READ_PRIMARY, NULL, &host, err)) return false;
  d->recipient_host = arena_strdup(d->arena, host);
  return true;
}

[[nodiscard]] static bool prepare(struct operation *op, struct migration_donor *d, struct error *err) {
  if (!migration_finish_earlier(op, d->sh, d->request.ns, err)) return false;
  if (!frozen_await_config(op, d->sh->node.remotes, d->sh->config, false, err)) return false;
  // Update the shard registry first, because the recipient's name may now belong to another replica set.
  if (!shard_registry_follow(op, d->sh->shards, err) || !find_recipient(op, d, err)) return false;
  struct routing *r;
  if (!metadata_load(op, d->sh->metadata, d->request.ns, &r, err)) return false;
  bool ok = prepare_range(op, d, r, err);
  routing_unref(r);
  return ok;
}

// --- step 3 ---

static void name_migration(struct migration_donor *d) {
  bson_oid_t oid;
  char hex[25];
  bson_oid_init(&oid, NULL);
  bson_oid_to_string(&oid, hex);
  uuid_new(d->doc.lsid);
  d->doc.session_id = arena_printf(d->arena, "%s_%s_%s", d->sh->name, d->request.to, hex);
  d->doc.ns = d->request.ns;
  d->doc.donor = d->sh->name;
  d->doc.recipient = d->request.to;
}

[[nodiscard]] static bool start_recipient(struct operation *op, struct migration_donor *d, struct error *err) {
  struct shard *sh = d->sh;
  struct shard_list to = {.names = &d->request.to, .n = 1};
  if (!retry_records_send_earlier(op, sh, d->request.ns, d->doc.collection, &to, err)) return false;
  bson_t *cmd = doc_of_str(op->arena, "_recvChunkStart", d->request.ns);
  BSON_APPEND_BOOL(cmd, "parallelMigrateCloneSupported", true);
  doc_append_uuid(cmd, "uuid", d->doc.id);
  BCON_APPEND(cmd, "lsid", "{", "id", BCON_UUID(d->doc.lsid), "}");
  BSON_APPEND_INT64(cmd, "txnNumber", d->doc.txn_number);
  BSON_APPEND_UTF8(cmd, "sessionId", d->doc.session_id);
  BSON_APPEND_UTF8(cmd, "from", arena_printf(op->arena, "%s/%s", repl_set_name(sh->node.repl), sh->node.host_port));
  BSON_APPEND_UTF8(cmd, "fromShardName", sh->name);
  BSON_APPEND_UTF8(cmd, "toShardName", d->request.to);
  BSON_APPEND_DOCUMENT(cmd, "min", d->doc.min);
  BSON_APPEND_DOCUMENT(cmd, "max", d->doc.max);
  BSON_APPEND_DOCUMENT(cmd, "shardKeyPattern", d->key.pattern);
  if (d->request.throttle) BSON_APPEND_DOCUMENT(cmd, "secondaryThrottle", d->request.throttle);
  return peer_call(op, sh, d->request.to, "admin", cmd, PEER_TIMEOUT_MS, false, NULL, err);
}

static bool is_in_range(void *donor, struct arena *scratch, const bson_t *doc) {
  const struct migration_donor *d = donor;
  struct shard_point at;
  struct error ignored;
  return path_shard_point(scratch, doc, d->key.pattern, &at, &ignored) && key_compare(d->keys.low, at.key) <= 0 &&
         key_compare(at.key, d->keys.high) < 0;
}

// Starts the tally, which maintains the range's checksum (shardd/ranges/checksum.h). The clone reads the shard key index.
// Unless the range is a small part of a large collection, the tally reads the documents directly, so that it also notices
// a document that the index lacks.
static void start_tally(struct migration_donor *d, struct collection *c, const struct index *i) {
  struct collection_stats stats;
  collection_stats(c, &stats);
  bool scan_all = d->unsharded || stats.count <= FULL_TALLY_FACTOR * d->documents || stats.bytes <= FULL_TALLY_BYTES;
  d->keys = shard_index_range(d->arena, d->doc.min, d->doc.max);
  d->tally = tally_new(
      c, &(struct tally_spec){.includes = is_in_range, .ctx = d, .index = scan_all ? NULL : i, .range = d->keys});
}

[[nodiscard]] static bool start_clone(struct operation *op, struct migration_donor *d, struct error *err) {
  name_migration(d);
  donor_log(op, d, "moveChunk.start");
  d->documents_written = true; // An interrupted write can still take effect.
  if (!decision_begin(op, d->sh, &d->doc, d->delete_now, d->key.pattern, err)) return false;
  struct collection *c = store_collection_by_uuid(d->sh->node.store, d->doc.collection);
  const struct index *i = c ? shard_index_find(c, &d->key, NULL) : NULL;
  if (!i && !(c && d->unsharded)) // a collection that was unsharded in place has no index on its key
    return error_set(err, ERR_IndexNotFound, "can't find index with prefix %s in storeCurrentRecordId for %s",
                     doc_text(op->arena, d->key.pattern), d->request.ns);
  // The recipient must get all indexes. It copies the finished ones, and a later createIndexes aborts the migration. An
  // index that is being built would be in neither group.
  if (index_is_being_built(c))
    return error_set(err, ERR_ConflictingOperationInProgress, "An index of %s is being built", d->request.ns);
  d->clone_began_ms = loop_now_ms(op->loop);
  d->cloner = cloner_new(
      d->sh, &(struct cloner_spec){
                 .collection = c, .index = c->traits->capped ? NULL : i, .min = d->doc.min, .max = d->doc.max});
  start_tally(d, c, i);
  return start_recipient(op, d, err);
}

// --- step 5 (step 4 is in donor_catch_up.c) ---

// Adds the time since the previous call to a step, counted from 1. Steps 5 and 6 must add up to the time for which
// writes were blocked, because `shardlet watch` and the live view report their sum.
static void count_time(struct operation *op, struct migration_donor *d, int step) {
  d->step_ms[step - 1] += (int32_t)(loop_now_ms(op->loop) - d->step_began_ms);
  d->step_began_ms = loop_now_ms(op->loop);
}

[[nodiscard]] static bool commit_on_recipient(struct operation *op, struct migration_donor *d, struct error *err) {
  const char *reason = arena_printf(op->arena, "{ moveChunk: \"%s\", fromShard: \"%s\", toShard: \"%s\" }",
                                    d->request.ns, d->sh->name, d->request.to);
  if (!long_writes_await(op, d->sh, d->request.ns, err)) return false;
  count_time(op, d, 4);
  if (!section_enter(op, d->sh, d->request.ns, d->doc.session_id, reason, false, err)) return false;
  long_writes_end(d->sh, d->request.ns, bound_key(op->arena, d->doc.min), bound_key(op->arena, d->doc.max));
  d->in_section = true;
  d->section_began_ms = loop_now_ms(op->loop);
  log_info("MIGRATE", "Migration successfully entered critical section",
           "namespace:s migrationId:s migrationSessionId:s", d->request.ns, d->id_text, d->doc.session_id);
  bson_t *cmd = doc_of_str(op->arena, "_recvChunkCommit", d->request.ns);
  BSON_APPEND_UTF8(cmd, "sessionId", d->doc.session_id);
  // These fields save the recipient its own requests while writes are blocked.
  BSON_APPEND_BOOL(cmd, "moreChanges", capture_count(cloner_capture(d->cloner)) > 0);
  if (!cloner_sessions(op, d->cloner, 1, cmd, err)) return false;
  checksum_append(cmd, "checksum", tally_checksum(d->tally));
  const bson_t *report;
  if (!peer_call(op, d->sh, d->request.to, "admin", cmd, COMMIT_ON_RECIPIENT_MS, true, &report, err))
    return error_prefix(err, "Failed to commit migration on the recipient shard");
  donor_read_counts(d, report);
  if (!capture_ok(cloner_capture(d->cloner), err)) return false;
  // The recipient must have fetched every write that preceded the critical section.
  if (capture_count(cloner_capture(d->cloner)))
    return error_set(err, ERR_OperationIncomplete,
                     "The recipient committed the migration without all changes of the range");
  // The recipient has compared the checksums. They are compared again in case the range has changed since the request.
  struct checksum adopted;
  if (checksum_read(report, "checksum", &adopted))
    return checksum_verify(d->request.ns, tally_checksum(d->tally), adopted, err);
  // The recipient has changed its primary since the adoption.
  log_warn("MIGRATE", "Committing a migration whose recipient has reported no checksum",
           "namespace:s migrationId:s toShard:s", d->request.ns, d->id_text, d->request.to);
  return true;
}

// --- step 6 ---

static void leave_section(struct operation *op, struct migration_donor *d) {
  if (!d->in_section) return;
  d->in_section = false;
  log_info("MIGRATE", "Exiting commit critical section", "namespace:s migrationId:s", d->request.ns, d->id_text);
  section_leave(d->sh, d->request.ns, d->doc.session_id);
  int64_t ms = loop_now_ms(op->loop) - d->section_began_ms;
  d->sh->counters.critical_section_ms += ms;
  log_info("MIGRATE", "Finished critical section", "namespace:s migrationId:s durationMillis:l", d->request.ns,
           d->id_text, ms);
}

// Removes the coordinator document if the recipient has acknowledged the decision.
static void remove_coordinator_doc(struct operation *op, struct migration_donor *d) {
  struct error err = {0};
  if (!d->delivered || d->forgotten) return;
  d->forgotten = decision_forget(op, d->sh, &d->doc, &err);
  if (d->forgotten) return;
  log_warn("MIGRATE", "The migration's coordinator document could not be removed yet",
           "namespace:s migrationId:s error:e", d->request.ns, d->id_text, &err);
}

static void log_delivery(struct migration_donor *d) {
  log_info("MIGRATE", "MigrationCoordinator delivering decision to self and to recipient",
           "namespace:s migrationId:s decision:s", d->request.ns, d->id_text,
           d->doc.decision == DECISION_COMMITTED ? "committed" : "aborted");
}

static void send_decision(struct operation *op, struct migration_donor *d) {
  struct error err = {0};
  d->delivered = decision_tell(op, d->sh, &d->doc, &err);
  if (d->delivered) return;
  log_warn("MIGRATE", "The migration's decision could not be delivered yet", "namespace:s migrationId:s error:e",
           d->request.ns, d->id_text, &err);
}

[[nodiscard]] static bool wait_for_deletion(struct operation *op, struct migration_donor *d, struct error *err) {
  if (!d->request.wait_for_delete) return true;
  remove_coordinator_doc(op, d);
  log_info("MIGRATE", "Waiting for migration cleanup after chunk commit", "namespace:s migrationId:s range:s",
           d->request.ns, d->id_text, range_text(op->arena, d->doc.min, d->doc.max));
  AWAITING_DELETION(op, d->request.ns);
  if (range_deleter_wait_task(op, d->sh->deleter, d->doc.id, err)) return true;
  struct error why = *err;
  return error_set(err, ERR_OrphanedRangeCleanUpFailed,
                   "Moved chunks successfully but failed to clean up %s %s due to: %s", d->request.ns,
                   range_text(op->arena, d->doc.min, d->doc.max), error_text(&why, op->arena));
}

// The shared state of the two parallel branches of end_committed().
struct commit_end {
  struct migration_donor *d;
  int64_t began;
  bool written; // the decision is stored
  bool passed;  // the operation was not interrupted at the fail point
  struct error error;
};

static void end_section(struct operation *op, struct commit_end *e) {
  struct migration_donor *d = e->d;
  e->written = decision_write(op, d->sh, &d->doc, d->orphans, &e->error);
  e->passed = !e->written || fail_point_pause(op, FAIL_hangBeforeLeavingCriticalSection, &e->error);
  if (!e->passed) return;
  d->sh->counters.critical_section_commit_ms += loop_now_ms(op->loop) - e->began;
  leave_section(op, d);
  if (e->written) log_delivery(d);
}

static void end_branch(struct operation *op, size_t i, void *ctx) {
  struct commit_end *e = ctx;
  if (i == 0)
    end_section(op, e);
  else
    send_decision(op, e->d);
}

// Stores the decision and sends it to the recipient in parallel. This is safe because the config server has already
// decided. If the local write is lost, the next primary finds the same decision and sends it again.
[[nodiscard]] static bool end_committed(struct operation *op, struct migration_donor *d, int64_t began,
                                        struct error *err) {
  struct commit_end e = {.d = d, .began = began};
  donor_log_commit(op, d); // queued for a background write
  op_parallel(op, 2, end_branch, &e);
  if (!e.written) d->delivered = false; // the recovery needs the coordinator document
  if (e.written && e.passed) return true;
  *err = e.error;
  return e.written ? false : error_prefix(err, "The migration is committed, but its decision could not be written");
}

[[nodiscard]] static bool commit_on_config(struct operation *op, struct migration_donor *d, struct error *err) {
  int64_t began = loop_now_ms(op->loop);
  // The owner changes only while writes are blocked, and only once.
  INVARIANT(d->in_section && d->documents_written && d->doc.decision == DECISION_NONE);
  section_block_reads(d->sh, d->request.ns, d->doc.session_id);
  section_outcome_unknown(d->sh, d->request.ns, d->doc.session_id, true);
  // A document may have entered or left the range since the majority commit point. The recipient shows the range as it is
  // now, so a majority read of older data on this shard would return that document twice or miss it.
  view_raise_floor(d->sh->node.store, d->request.ns, repl_last_applied(d->sh->node.repl).ts);
  const bson_t *reply = NULL;
  if (commit_tell(op, d, &reply, err))
    d->doc.decision = DECISION_COMMITTED;
  else if (!commit_find_outcome(op, d, err))
    return false;
  section_outcome_unknown(d->sh, d->request.ns, d->doc.session_id, false);
  commit_learn(op, d, reply);
  bool ok = end_committed(op, d, began, err);
  count_time(op, d, MOVE_STEPS);
  return ok && wait_for_deletion(op, d, err);
}

// --- running the steps, and cleaning up ---

// Aborts a migration whose commit was never sent or is known to have failed.
static void abort_migration(struct operation *op, struct migration_donor *d) {
  struct error err = {0};
  // A migration that the config server may have committed is never aborted.
  INVARIANT(d->doc.decision == DECISION_ABORTED || (d->doc.decision == DECISION_NONE && !d->commit_begun));
  d->doc.decision = DECISION_ABORTED;
  if (d->commit_begun) metadata_invalidate(d->sh->metadata, d->request.ns); // the chunk's version was raised
  bool written = decision_write(op, d->sh, &d->doc, 0, &err);
  leave_section(op, d);
  if (written) {
    log_delivery(d);
    send_decision(op, d);
  }
  donor_log(op, d, "moveChunk.error");
}

static void handle_failure(struct operation *op, struct migration_donor *d, const struct error *err) {
  log_warn("MIGRATE", "Error occurred while migrating a range", "namespace:s migrationId:s error:e", d->request.ns,
           d->id_text, err);
  if (d->doc.decision == DECISION_COMMITTED) return;
  d->sh->counters.donor_aborted++;
  if (d->cloner && capture_saw_catalog_change(cloner_capture(d->cloner)))
    d->sh->counters.donor_aborted_by_index_operation++;
  bool outcome_known = !d->commit_begun || d->doc.decision == DECISION_ABORTED;
  if (d->documents_written && outcome_known) abort_migration(op, d);
}

// The recipient fails if it requests changes after the donor's capture has ended. The client must get that cause, with its
// code, whichever of the two shards notices it first. Returns false.
[[nodiscard]] static bool step_failed(const struct migration_donor *d, struct error *err) {
  if (d->cloner && !d->commit_begun) (void)capture_ok(cloner_capture(d->cloner), err);
  return false;
}

[[nodiscard]] static bool run_steps(struct operation *op, struct migration_donor *d, struct error *err) {
  static bool (*const steps[MOVE_STEPS])(struct operation *, struct migration_donor *, struct error *) = {
      accept_request, prepare, start_clone, donor_catch_up, commit_on_recipient, commit_on_config};
  COORDINATED_WORK(op, "migration", d->request.ns);
  for (int i = 0; i < MOVE_STEPS; i++) {
    donor_show(op, d);
    d->step_began_ms = loop_now_ms(op->loop);
    if (!steps[i](op, d, err)) return step_failed(d, err);
    d->steps = i + 1;
    bool passed = fail_point_pause(op, (enum fail_point)(FAIL_moveChunkHangAtStep1 + i), err);
    if (d->steps < MOVE_STEPS) count_time(op, d, d->steps);
    if (!passed) return false;
  }
  return true;
}

static void record_statistics(struct operation *op, struct migration_donor *d) {
  struct shard *sh = d->sh;
  int64_t total = loop_now_ms(op->loop) - d->began_ms;
  if (d->doc.decision == DECISION_COMMITTED) {
    sh->counters.donor_committed++;
    sh->counters.donor_total_ms += total;
    sh->counters.donor_clone_ms += d->clone_ms;
    sh->counters.docs_cloned_on_donor += d->cloned;
    sh->counters.bytes_cloned_on_donor += d->cloned_bytes;
  }
  log_info("MIGRATE", "Unregistering donate chunk", "namespace:s migrationId:s toShard:s", d->request.ns, d->id_text,
           d->request.to);
  if (d->doc.decision == DECISION_COMMITTED) {
    log_info("SHARDING", "Migration finished", "migrationId:s totalTimeMillis:l docsCloned:l bytesCloned:l cloneTime:l",
             d->id_text, total, d->cloned, d->cloned_bytes, d->clone_ms);
  }
}

static void cleanup_branch(struct operation *op, size_t i, void *donor) {
  struct migration_donor *d = donor;
  if (i == 0)
    remove_coordinator_doc(op, d);
  else
    log_changes_wait(op, d->sh);
}

// Passes unfinished work to the recovery. The donor must be unregistered, because the recovery skips a running migration.
// If the outcome is unknown, the invalidation makes the next request determine it first (metadata.h).
static void leave_to_recovery(struct operation *op, struct migration_donor *d) {
  if (d->commit_begun && d->doc.decision == DECISION_NONE) metadata_invalidate(d->sh->metadata, d->request.ns);
  leave_section(op, d);
  if (d->documents_written && !d->forgotten) migration_recover_soon(d->sh);
}

// Cleans up in a new operation, because the operation of the steps may have been killed.
static void end_migration(struct operation *op, void *donor) {
  struct migration_donor *d = donor;
  struct migrations *m = d->sh->migrations;
  trace_begin_job(&d->trace, op, d->arena);
  if (d->result.code) handle_failure(op, d, &d->result);
  // The client may start another migration after the reply, and the recipient rejects it until it has the decision.
  if (d->interrupted && !d->result.code && !d->delivered) send_decision(op, d);
  if (d->steps > 0) donor_log_steps(op, d, &d->result);
  op_parallel(op, 2, cleanup_branch, d);
  record_statistics(op, d);
  m->donor = NULL; // This ends the capture. A running fetch keeps the cloner alive.
  leave_to_recovery(op, d);
  (void)trace_end(&d->trace);
  d->done = true;
  event_signal(&m->changed);
  event_signal(&d->ended);
  donor_unref(d);
}

void donor_run(struct operation *op, void *donor) {
  struct migration_donor *d = donor;
  d->op = op;
  d->began_ms = loop_now_ms(op->loop);
  uuid_new(d->doc.id);
  uuid_text(d->doc.id, d->id_text);
  struct error err = {0};
  trace_begin_job(&d->trace, op, d->arena);
  if (!run_steps(op, d, &err)) error_copy(&d->result, &err, d->arena);
  (void)trace_end(&d->trace);
  d->interrupted = op->killed == ERR_Interrupted;
  d->op = NULL;
  background_start(d->sh, op->what, end_migration, d);
}

void donor_unref(struct migration_donor *d) {
  if (!d || --d->refs > 0) return;
  cloner_free(d->cloner);
  tally_free(d->tally);
  arena_free(d->arena);
  free(d);
}
