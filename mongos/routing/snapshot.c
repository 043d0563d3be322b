// Reads at one time on all shards.
#include "mongos/routing/snapshot.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/placement.h"

// What this router has heard of is in it, and what others have acknowledged in this second: entries carry the second of
// the wall clock and a number within it. Only where such a time was read shortly before are clocks ahead of that. A
// transaction that has to see more names it by afterClusterTime, as drivers' sessions do; a read is told by the shard.
uint64_t snapshot_time(struct router *rt, const struct request *r) {
  uint64_t now = (uint64_t)(clock_wall_ms() / 1000) << 32 | UINT32_MAX;
  if (rt->clock.time > now) now = rt->clock.time;
  if (r->after_cluster_time > now) now = r->after_cluster_time;
  cluster_clock_advance(&rt->clock, now); // shards believe a time that they have heard of
  return now;
}

// The request's body with that time in its readConcern.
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

// Where drivers look for it: in the cursor, or beside the values of distinct.
static void say_time(struct arena *a, bson_t *reply, uint64_t time) {
  bson_t cursor, part, *said = arena_bson(a);
  bson_iter_t it;
  if (!doc_doc(reply, "cursor", &cursor)) {
    if (!doc_has(reply, "atClusterTime")) doc_append_ts(reply, "atClusterTime", time);
    return;
  }
  if (doc_has(&cursor, "atClusterTime")) return;
  for (bool more = bson_iter_init(&it, reply); more && bson_iter_next(&it);) {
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
    // The refusal brings the shard's clock. Once is enough: what is later than that was written during this read.
    r->time_is_guess = chosen && n == 0;
    r->body = body_at(a, body, time, r->time_is_guess);
    if (run(r, reply, err)) {
      say_time(a, reply, time);
      return true;
    }
    bool lost = err->code == ERR_SnapshotTooOld || err->code == ERR_SnapshotUnavailable;
    if (!chosen || !lost || n == STALE_RETRIES || !stale_pause(r->op, n, err)) return false;
    bson_reinit(reply);
  }
}
