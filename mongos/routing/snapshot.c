// See snapshot.h.
#include "mongos/routing/snapshot.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/sharding/chunk_moves.h"
#include "mongos/routing/forward.h"
#include "mongos/transactions/transaction.h"

// Chooses the end of the current second, because an entry's time consists of a wall clock second and a counter. The
// snapshot thus includes all that this router has seen, and the writes that other routers have acknowledged in this
// second. A shard's clock can be further ahead only if a snapshot at such a time was read shortly before. A transaction
// that must see those writes specifies afterClusterTime, as a driver's session does. For a read outside a transaction,
// the shard reports them.
uint64_t snapshot_time(struct router *rt, const struct request *r) {
  uint64_t now = (uint64_t)(clock_wall_ms() / 1000) << 32 | UINT32_MAX;
  if (rt->clock.time > now) now = rt->clock.time;
  if (r->after_cluster_time > now) now = r->after_cluster_time;
  cluster_clock_advance(&rt->clock, now); // a shard accepts only a time that was gossiped to it
  return now;
}

// Returns a copy of the body with this time as the atClusterTime of its read concern.
static const bson_t *body_at(struct arena *a, const bson_t *body, uint64_t time, bool guess) {
  static const char *const concern_field[] = {"readConcern", NULL};
  bson_t *out = arena_bson(a), concern;
  forward_fields(out, body, concern_field);
  bson_append_document_begin(out, "readConcern", -1, &concern);
  bson_append_utf8(&concern, "level", -1, "snapshot", -1);
  doc_append_ts(&concern, "atClusterTime", time);
  if (guess) BSON_APPEND_BOOL(&concern, "$_guess", true);
  bson_append_document_end(out, &concern);
  return out;
}

// Adds atClusterTime where drivers look for it: inside `cursor`, or at the top level of the reply to distinct.
static void say_time(struct arena *a, bson_t *reply, uint64_t time) {
  bson_t cursor, part, *said = arena_bson(a);
  if (!doc_doc(reply, "cursor", &cursor)) {
    if (!doc_has(reply, "atClusterTime")) doc_append_ts(reply, "atClusterTime", time);
    return;
  }
  if (doc_has(&cursor, "atClusterTime")) return;
  for (bson_iter_t it = doc_iter(reply); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "cursor") != 0) {
      doc_append_iter(said, NULL, &it);
      continue;
    }
    bson_append_document_begin(said, "cursor", -1, &part);
    bson_concat(&part, &cursor);
    doc_append_ts(&part, "atClusterTime", time);
    bson_append_document_end(said, &part);
  }
  bson_reinit(reply);
  bson_concat(reply, said);
}

bool snapshot_read(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                   struct error *err) {
  if (r->read_level != LEVEL_SNAPSHOT || r->transaction != NULL) return run(r, reply, err);
  struct arena *a = r->op->arena;
  const bson_t *body = r->body;
  bool chosen = r->at_cluster_time == 0;
  for (int n = 0;; n++) {
    uint64_t time = chosen ? snapshot_time(router_of(r), r) : r->at_cluster_time;
    // A shard with later writes rejects a guessed time, and its reply advances this router's clock. Only the first
    // attempt guesses, because any still later write is concurrent with this read.
    r->time_is_guess = chosen && n == 0;
    r->body = body_at(a, body, time, r->time_is_guess);
    if (run(r, reply, err)) {
      say_time(a, reply, time);
      return true;
    }
    bool lost =
        err->code == ERR_SnapshotTooOld || err->code == ERR_SnapshotUnavailable || err->code == ERR_StaleChunkHistory;
    if (!chosen || !lost || n == STALE_RETRIES || !stale_pause(r->op, n, err)) return false;
    bson_reinit(reply);
  }
}

// Returns the time of the request's snapshot, or 0 if it reads none.
static uint64_t time_of(const struct request *r) {
  const bson_t *concern = r->transaction != NULL ? r->transaction->read_concern : NULL;
  bson_t own;
  uint64_t time = 0;
  if (r->transaction == NULL && r->read_level == LEVEL_SNAPSHOT && doc_doc(r->body, "readConcern", &own))
    concern = &own;
  if (concern != NULL) (void)doc_timestamp(concern, "atClusterTime", &time);
  return time;
}

// Checks that the database has not been dropped or moved since `time`. A shard detects these changes only for the
// collections that it had, and no shard is asked if the database does not exist.
[[nodiscard]] static bool check_database(struct operation *op, struct router *rt, const struct placement *p,
                                         uint64_t time, struct error *err) {
  if (p->kind == PLACE_CONFIG || (p->kind == PLACE_PRIMARY && p->db_version.timestamp <= time)) return true;
  const bson_t **rows;
  size_t n;
  bson_t *filter = arena_bson(op->arena), *sort = arena_bson(op->arena), up_to, shards;
  BSON_APPEND_UTF8(filter, "nss", p->db);
  BSON_APPEND_DOCUMENT_BEGIN(filter, "timestamp", &up_to);
  doc_append_ts(&up_to, "$lte", time);
  bson_append_document_end(filter, &up_to);
  BSON_APPEND_INT32(sort, "timestamp", -1);
  if (!catalog_find(op, rt->config, "placementHistory", filter, sort, 1, &rows, &n, err)) return false;
  if (n == 0 || !doc_doc(rows[0], "shards", &shards) || bson_empty(&shards)) return true; // it did not exist then
  return error_set(err, ERR_SnapshotUnavailable,
                   "The database %s has been dropped or moved since timestamp: Timestamp(%u, %u)", p->db,
                   (unsigned)(time >> 32), (unsigned)time);
}

struct past_read {
  const struct request *r;
  uint64_t time;
  routed_fn fn;
  void *ctx;
};

[[nodiscard]] static bool attempt_in_past(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                          struct error *err) {
  const struct past_read *j = ctx;
  struct placement then = *p;
  struct past_table table;
  if (p->kind != PLACE_CHUNKS) return check_database(op, rt, p, j->time, err) && j->fn(op, rt, p, j->ctx, err);
  if (!past_table_get(op, rt, p->routing, j->time, &table, err)) return false;
  // A transaction may write to the first chunks of a new collection, and it must find its own documents there.
  if (j->r->transaction == NULL || !chunk_moves_predate_sharding(table.moves)) then.past = &table;
  return j->fn(op, rt, &then, j->ctx, err);
}

bool snapshot_routed_run(struct request *r, const char *what, routed_fn fn, void *ctx, struct error *err) {
  struct past_read j = {.r = r, .time = time_of(r), .fn = fn, .ctx = ctx};
  if (j.time == 0) return routed_run(r->op, router_of(r), r->ns, what, false, fn, ctx, err);
  return routed_run(r->op, router_of(r), r->ns, what, false, attempt_in_past, &j, err);
}

bool snapshot_may_write(const struct request *r, struct operation *op, const struct target *t, struct error *err) {
  if (t->routing == NULL || t->moves != NULL) return true;
  uint64_t time = time_of(r);
  struct past_table table;
  if (time == 0 || t->placed_at <= time) return true;
  if (!past_table_get(op, router_of(r), t->routing, time, &table, err)) return false;
  return !chunk_moves_reach(table.moves, t->shard) ||
         error_set(err, ERR_MigrationConflict, "A chunk of %s has moved since timestamp: Timestamp(%u, %u)",
                   t->routing->ns, (unsigned)(time >> 32), (unsigned)time);
}
