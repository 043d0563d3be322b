// Derives the details of the event `stale` from the router's records of requests. It keeps no state: each rejection has
// an id that follows from its record, and that grows with the time at which its details are final.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/profiling/request_log.h"
#include "common/sharding/catalog_client.h"
#include "mongos/tools/live_view/internal.h"

enum {
  VISIBLE_AFTER_MS = 500, // lets the live view report the migration that caused a rejection first
  MAX_OPEN_MS = 2000,     // a rejection is then reported although its request is still running
  BURST_MS = 10000,       // a later request can replace the newest record of a burst for this long
  IDS_PER_MS = 1000,
};

struct search {
  struct operation *op;
  struct router *rt;
  int64_t after, now_ms;
  bson_t **found;
  size_t n, capacity;
};

// Returns the new entry, or NULL if the caller has it already or may not see it yet.
static bson_t *add_entry(struct search *x, int64_t id, int64_t time_ms) {
  if (id <= x->after || id / IDS_PER_MS + VISIBLE_AFTER_MS > x->now_ms) return NULL;
  x->found = arena_grow(x->op->arena, x->found, x->n, &x->capacity, sizeof *x->found);
  bson_t *entry = x->found[x->n++] = arena_bson(x->op->arena);
  BCON_APPEND(entry, "id", BCON_INT64(id), "time", BCON_INT64(time_ms));
  return entry;
}

static double end_of(const bson_t *step) {
  return doc_double(step, "start", 0) + doc_double(step, "ms", 0);
}

// Returns the addresses that the request has called after steps[0] and before `until_ms` of its own time. The calls before
// a refresh only abort a transaction.
static const bson_t *retry_hosts(struct arena *a, const bson_t **steps, int64_t until_ms) {
  bson_t *hosts = arena_bson(a);
  double end_ms = end_of(*steps) - 0.01;
  int64_t depth = doc_i64(*steps, "depth", 0);
  bool refreshed = false;
  while (*++steps && doc_i64(*steps, "start", 0) <= until_ms) {
    const char *kind = doc_str(*steps, "for", "");
    if (doc_double(*steps, "start", 0) < end_ms || doc_i64(*steps, "depth", 0) > depth) continue;
    if (!strcmp(kind, "refresh") && !refreshed) bson_reinit(hosts);
    refreshed |= !strcmp(kind, "refresh");
    if (!strcmp(kind, "reply")) BCON_APPEND(hosts, BCON_UTF8(doc_str(*steps, "on", "")), BCON_BOOL(true));
  }
  return hosts;
}

static void describe(struct search *x, bson_t *entry, const bson_t *record, const bson_t *step, const bson_t *hosts,
                     bool has_ended) {
  int32_t failure = doc_has(record, "clientLeft") ? ERR_ClientDisconnect : (int32_t)doc_i64(record, "code", 0);
  bson_t *map = arena_bson(x->op->arena), *listed = arena_bson(x->op->arena), stale, shard_of;
  bson_iter_t host;
  char name[24];
  BCON_APPEND(entry, "error", BCON_UTF8(error_code_name((int32_t)doc_i64(step, "error", 0), name)), "command",
              BCON_UTF8(doc_str(record, "command", "")));
  if (doc_doc(step, "stale", &stale)) bson_copy_to_excluding_noinit(&stale, entry, "chunk", NULL);
  if (has_ended && failure) BCON_APPEND(entry, "failure", BCON_UTF8(error_code_name(failure, name)));
  struct bson_array shards = BSON_ARRAY_BEGIN(entry, "retriedOn");
  // The list of shards is loaded, because the request has called a shard.
  bool knows_hosts =
      shard_registry_map(x->op, x->rt->shards, false, map, &(struct error){0}) && doc_doc(map, "hosts", &shard_of);
  for (bool more = knows_hosts && bson_iter_init(&host, hosts); more && bson_iter_next(&host);) {
    const char *shard = doc_str(&shard_of, bson_iter_key(&host), "config");
    if (strcmp(shard, "config") != 0 && !doc_has(listed, shard)) bson_array_add_str(&shards, shard);
    BSON_APPEND_BOOL(listed, shard, true);
  }
  bson_array_end(entry, &shards);
}

static void add_rejections(struct search *x, const bson_t *record) {
  struct arena *a = x->op->arena;
  int64_t start_ms = doc_i64(record, "start", 0), delay_ms = doc_has(record, "burst") ? BURST_MS : 0;
  int64_t end_ms = doc_has(record, "running") ? INT32_MAX : doc_i64(record, "ms", 0),
          serial = doc_i64(record, "opid", 0);
  if ((start_ms + end_ms + delay_ms + 1) * IDS_PER_MS <= x->after) return;
  bool counted = !doc_has(record, "omitted") || doc_has(record, "running");
  for (const bson_t **step = array_docs(a, record, "steps", NULL); *step; step++) {
    if (!doc_has(*step, "stale")) continue;
    serial = (serial + IDS_PER_MS / 3) % IDS_PER_MS;
    int64_t at_ms = (int64_t)end_of(*step), final_ms = BSON_MIN(end_ms, at_ms + MAX_OPEN_MS);
    int64_t id = (start_ms + final_ms + delay_ms) * IDS_PER_MS + serial,
            last_id = (start_ms + end_ms + delay_ms) * IDS_PER_MS + serial;
    const bson_t *hosts = retry_hosts(a, step, final_ms);
    bool waited = final_ms < end_ms && bson_empty(hosts);
    bson_t *entry = add_entry(x, id, start_ms + at_ms);
    if (entry) describe(x, entry, record, *step, hosts, final_ms == end_ms);
    if (entry && waited) BSON_APPEND_BOOL(entry, "waiting", true);
    if (waited && (entry = add_entry(x, last_id, start_ms + at_ms))) {
      BCON_APPEND(entry, "outcomeOf", BCON_INT64(id), "afterMs", BCON_INT64(end_ms - at_ms));
      describe(x, entry, record, *step, retry_hosts(a, step, end_ms), true);
    }
    if (!counted && (entry = add_entry(x, last_id - serial + (serial + 1) % IDS_PER_MS, start_ms + end_ms)))
      BSON_APPEND_INT64(entry, "omitted", doc_i64(record, "omitted", 0));
    counted = true;
  }
}

static int compare_ids(const void *left, const void *right) {
  int64_t a = doc_i64(*(bson_t *const *)left, "id", 0), b = doc_i64(*(bson_t *const *)right, "id", 0);
  return (a > b) - (a < b);
}

const bson_t *rejections_after(struct operation *op, struct router *rt, int64_t after) {
  struct search x = {op, rt, after, clock_wall_ms()};
  struct bson_array entries = {.bson = arena_bson(op->arena)};
  bson_t *reply = arena_bson(op->arena), record;
  if (after < INT64_MAX) request_log_reply(op->loop, arena_bson(op->arena), reply);
  for (struct array_reader r = array_at(reply, "records"); array_next_doc(&r, &record);) add_rejections(&x, &record);
  for (struct array_reader r = array_at(reply, "running"); array_next_doc(&r, &record);) add_rejections(&x, &record);
  if (x.n) qsort(x.found, x.n, sizeof *x.found, compare_ids);
  for (size_t i = 0; i < x.n; i++) bson_array_add(&entries, x.found[i]);
  return entries.bson;
}
