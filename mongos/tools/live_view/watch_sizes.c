// How much the ranges hold. A shard counts a range by reading it: so it is asked for one after the other, and rests
// between them for many times as long as it took. Its total is known at no cost.
#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "mongos/tools/live_view/internal.h"
#include "mongos/tools/live_view/key_json.h"

enum {
  ROUND_MS = 1000,
  ASK_MS = 5000,
  REST = 30,          // times what the last answer took: a shard works a thirtieth of its time for this, at most
  LEAST_REST_MS = 50, // between two ranges, and for each shard that was asked for its total
  MOST_COUNTED = 300, // Further ranges make the blocks too small to be filled, so only a selected one is counted.
};

// A shard reads at least this many bytes per millisecond. A longer wait is caused by a fault, and not by work.
enum { SLOWEST_BYTES_PER_MS = 10000 };

static bool ask(struct operation *op, struct view *v, const char *shard, const char *db, const bson_t *body,
                const bson_t **reply) {
  *reply = view_ask_primary(op, v, shard, db, body, ASK_MS);
  return *reply != NULL;
}

// --- totals, and old copies that wait for their deletion ---

// Returns the bytes that a shard owns of the collection, or -1 if it does not reply.
static int64_t shard_bytes(struct operation *op, struct view *v, const struct routing *r, const char *shard) {
  bson_t *body = arena_bson(op->arena), one, stats;
  const bson_t *reply;
  bson_iter_t it;
  BSON_APPEND_INT32(body, "_shardsvrGetStatsForBalancing", 1);
  BCON_APPEND(body, "collections", "[", "{", "ns", BCON_UTF8(r->ns), "UUID", BCON_UUID(r->collection.uuid), "}", "]");
  BSON_APPEND_INT32(body, "scaleFactor", 1);
  if (!ask(op, v, shard, "admin", body, &reply) || !doc_doc(reply, "stats", &stats)) return -1;
  if (!bson_iter_init(&it, &stats) || !bson_iter_next(&it)) return -1;
  iter_doc(&one, &it);
  return doc_i64(&one, "collSize", 0);
}

static void add_total(struct operation *op, struct view *v, const struct routing *r, const char *shard,
                      struct buf *to) {
  int64_t bytes = shard_bytes(op, v, r, shard);
  if (bytes < 0) return;
  buf_printf(to, "%s[", to->len ? "," : "");
  json_text(to, shard);
  buf_printf(to, ",%lld]", (long long)bytes);
}

static int64_t cleanup_delay_seconds(struct operation *op, struct view *v, const char *shard) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  BCON_APPEND(body, "getParameter", BCON_INT32(1), "orphanCleanupDelaySecs", BCON_INT32(1));
  return ask(op, v, shard, "admin", body, &reply) ? doc_i64(reply, "orphanCleanupDelaySecs", 0) : 0;
}

// Returns the wall time of the election of the shard's primary in seconds, or 0. A failover restarts the delay.
static int64_t elected_seconds(struct operation *op, struct view *v, const char *shard) {
  bson_t *body = arena_bson(op->arena), member;
  const bson_t *reply;
  bson_iter_t date;
  BSON_APPEND_INT32(body, "replSetGetStatus", 1);
  if (!ask(op, v, shard, "admin", body, &reply)) return 0;
  for (struct array_reader members = array_at(reply, "members"); array_next_doc(&members, &member);)
    if (bson_iter_init_find(&date, &member, "electionDate")) return bson_iter_time_t(&date);
  return 0;
}

static void add_orphans(struct operation *op, struct view *v, const struct routing *r, const char *shard,
                        struct buf *to) {
  bson_t *body = arena_bson(op->arena), filter, cursor, batch;
  const bson_t *reply;
  bson_iter_t it;
  BSON_APPEND_UTF8(body, "find", "rangeDeletions");
  BSON_APPEND_DOCUMENT_BEGIN(body, "filter", &filter);
  BSON_APPEND_UTF8(&filter, "nss", r->ns);
  doc_append_uuid(&filter, "collectionUuid", r->collection.uuid); // a resharding changes the UUID and the key
  bson_append_document_end(body, &filter);
  BSON_APPEND_INT32(body, "limit", 100);
  BSON_APPEND_BOOL(body, "singleBatch", true);
  if (!ask(op, v, shard, "config", body, &reply)) return;
  if (!doc_doc(reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch) || !bson_iter_init(&it, &batch))
    return;
  if (bson_empty(&batch)) return;
  int64_t delay = cleanup_delay_seconds(op, v, shard), elected = elected_seconds(op, v, shard);
  while (bson_iter_next(&it)) {
    bson_t range, min, max;
    uint64_t since = 0;
    const bson_t *task = ITER_DOC(&it);
    if (doc_bool(task, "pending", false) || !doc_doc(task, "range", &range) || !doc_doc(&range, "min", &min) ||
        !doc_doc(&range, "max", &max))
      continue;
    (void)doc_timestamp(task, "timestamp", &since);
    buf_printf(to, "%s[", to->len ? "," : "");
    json_text(to, shard);
    buf_add_byte(to, ',');
    json_key(to, op->arena, &min);
    buf_add_byte(to, ',');
    json_key(to, op->arena, &max);
    buf_printf(to, ",%lld,%lld,%lld]", (long long)doc_i64(task, "numOrphanDocs", 0),
               (long long)BSON_MAX((int64_t)(since >> 32), elected), (long long)delay);
  }
}

// Returns how many shards were asked.
static size_t tell_totals(struct operation *op, struct view *v, const struct routing *r) {
  struct buf totals __attribute__((cleanup(buf_cleanup))) = {0}, orphans __attribute__((cleanup(buf_cleanup))) = {0};
  struct shard_type *shards;
  size_t n;
  struct error err;
  if (!shard_registry_all(op, v->rt->shards, false, &shards, &n, &err)) return 0;
  for (size_t i = 0; i < n; i++) add_total(op, v, r, shards[i].name, &totals);
  for (size_t i = 0; i < n; i++) add_orphans(op, v, r, shards[i].name, &orphans);
  struct buf *to = journal_event(v->journal, "totals");
  buf_printf(to, ",\"ns\":");
  json_text(to, r->ns);
  buf_printf(to, ",\"shards\":[%s],\"orphans\":[%s]", buf_str(&totals), buf_str(&orphans));
  bool balancing = !r->collection.no_balance && r->collection.permit_migrations;
  buf_printf(to, ",\"major\":%u,\"balancing\":%s", chunk_map_version(r->chunks).major, balancing ? "true" : "false");
  journal_end(v->journal);
  web_news(v->web);
  return n;
}

// --- ranges ---

struct range {
  const char *shard;
  const bson_t *min, *max;
};

struct range_list {
  struct arena *arena;
  const struct routing *routing;
  struct range *ranges;
  size_t n, skip, most;
};

static bool take_range(void *ctx, const struct chunk *c) {
  struct range_list *l = ctx;
  if (l->skip) {
    l->skip--;
    return true;
  }
  struct range *r = &l->ranges[l->n++];
  r->shard = c->shard;
  chunk_docs(l->routing->chunks, l->arena, c, &r->min, &r->max);
  return l->n < l->most;
}

// Appends the field `stored` of a size event. The shard only looks the range up, so this request costs no scan.
static void add_files(struct operation *op, struct view *v, const struct routing *r, const struct range *x,
                      struct buf *to) {
  bson_t *body = arena_bson(op->arena), file;
  const bson_t *reply;
  BCON_APPEND(body, "_shardletRangeFiles", BCON_UTF8(r->ns), "key", BCON_DOCUMENT(r->collection.key), "ranges", "[",
              "{", "min", BCON_DOCUMENT(x->min), "max", BCON_DOCUMENT(x->max), "}", "]");
  doc_append_uuid(body, "uuid", r->collection.uuid);
  if (!ask(op, v, x->shard, "admin", body, &reply)) return;
  buf_printf(to, ",\"stored\":{\"shard\":");
  json_text(to, x->shard);
  buf_printf(to, ",\"files\":[");
  const char *separator = "";
  for (struct array_reader files = array_at(reply, "ranges.0.files"); array_next_doc(&files, &file); separator = ",") {
    buf_printf(to, "%s", separator);
    json_text(to, arena_printf(op->arena, "%s/%s", doc_str(reply, "directory", ""), doc_str(&file, "name", "")));
  }
  buf_printf(to, "]}");
}

// Returns how long the shard has worked, in milliseconds. Waiting for a failed or paused primary does not count.
static int64_t tell_size(struct operation *op, struct view *v, const struct routing *r, const struct range *x) {
  bson_t *body = arena_bson(op->arena);
  const bson_t *reply;
  const char *db = namespace_database(op->arena, r->ns);
  int64_t began = clock_mono_ms();
  BSON_APPEND_UTF8(body, "dataSize", r->ns);
  BSON_APPEND_DOCUMENT(body, "keyPattern", r->collection.key);
  BSON_APPEND_DOCUMENT(body, "min", x->min);
  BSON_APPEND_DOCUMENT(body, "max", x->max);
  if (ask(op, v, x->shard, db, body, &reply)) {
    __attribute__((cleanup(buf_cleanup))) struct buf files = {0};
    add_files(op, v, r, x, &files); // It yields, so it must precede the event.
    struct buf *to = journal_event(v->journal, "size");
    buf_printf(to, ",\"ns\":");
    json_text(to, r->ns);
    buf_printf(to, ",\"min\":");
    json_key(to, op->arena, x->min);
    buf_printf(to, ",\"max\":");
    json_key(to, op->arena, x->max);
    buf_printf(to, ",\"documents\":%lld,\"bytes\":%lld", (long long)doc_i64(reply, "numObjects", 0),
               (long long)doc_i64(reply, "size", 0));
    buf_printf(to, "%s", buf_str(&files));
    journal_end(v->journal);
    web_news(v->web);
  }
  int64_t took = clock_mono_ms() - began;
  if (reply) return doc_i64(reply, "millis", took);
  int64_t bytes = took >= ASK_MS ? shard_bytes(op, v, r, x->shard) : 0;
  return BSON_MIN(took, bytes / SLOWEST_BYTES_PER_MS);
}

// In short pauses: the page may be closed meanwhile, and another one opened.
static bool rest_for(struct operation *op, struct view *v, int64_t ms) {
  while (ms > ROUND_MS) {
    if (!view_pause(op, v, ROUND_MS)) return false;
    ms -= ROUND_MS;
  }
  return view_pause(op, v, ms);
}

// Counts up to `most` ranges from the index `first` on. Returns false if the watcher must end.
static bool tell_sizes(struct operation *op, struct view *v, struct routing *r, size_t first, size_t most) {
  (void)routing_ref(r);
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct range_list l = {
      .arena = a, .routing = r, .ranges = arena_alloc(a, most * sizeof *l.ranges), .skip = first, .most = most};
  chunk_map_all(r->chunks, take_range, &l);
  bool watches = true;
  for (size_t i = 0; watches && i < l.n; i++) {
    int64_t rest_ms = tell_size(op, v, r, &l.ranges[i]) * REST;
    watches = rest_for(op, v, BSON_MAX(rest_ms, LEAST_REST_MS));
    const struct routing *now = map_watch_truth(v, r->ns);
    if (!now || !now->tracked || chunk_map_count(now->chunks) != chunk_map_count(r->chunks)) break;
  }
  routing_unref(r);
  return watches;
}

// Returns the routing table of the sharded collection in a slot of v->collections, or NULL.
static struct routing *chosen_table(const struct view *v, size_t slot) {
  struct routing *r = v->collections[slot].name ? map_watch_truth(v, v->collections[slot].name) : NULL;
  return r && r->tracked ? r : NULL;
}

void watch_sizes(struct operation *op, struct view *v) {
  do {
    for (size_t i = 0; i < VIEW_CHOICES; i++) {
      struct routing *r = chosen_table(v, i);
      int64_t selected = v->collections[i].chunk;
      bool is_small = r && chunk_map_count(r->chunks) <= MOST_COUNTED;
      if (is_small && !tell_sizes(op, v, r, 0, MOST_COUNTED)) return;
      if (r && !is_small && selected >= 0 && !tell_sizes(op, v, r, (size_t)selected, 1)) return;
    }
  } while (view_pause(op, v, ROUND_MS));
}

// A watcher of its own: a round of the ranges can take minutes, and an old copy is to be seen when its range has moved.
void watch_totals(struct operation *op, struct view *v) {
  size_t shards;
  do {
    shards = 0;
    for (size_t i = 0; i < VIEW_CHOICES; i++) {
      struct routing *r = chosen_table(v, i);
      if (!r) continue;
      shards += tell_totals(op, v, routing_ref(r));
      routing_unref(r);
    }
  } while (rest_for(op, v, ROUND_MS + (int64_t)shards * LEAST_REST_MS));
}
