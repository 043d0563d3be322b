// The writer's copy of its collection's routing table. It shows which shard an insert waits for.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/bson/hash.h"
#include "deploy/cli/watch/writer/internal.h"

const char *ranges_owner(const struct watch_writer *w, int64_t number) {
  if (w->feed->plain) return plain_set_name(w->feed->plain);
  bson_value_t value = value_int64(number);
  int64_t hash = bson_hash64(&value, 0);
  size_t low = 0, high = w->n_ranges;
  while (high - low > 1) {
    size_t middle = (low + high) / 2;
    *(w->ranges[middle].min <= hash ? &low : &high) = middle;
  }
  return w->n_ranges ? w->ranges[low].shard : "";
}

static int compare_ranges(const void *left, const void *right) {
  const struct hash_range *a = left, *b = right;
  return (a->min > b->min) - (a->min < b->min);
}

static void adopt_chunks(struct watch_writer *w, const bson_t *reply) {
  bson_t chunk, min;
  w->n_ranges = 0;
  for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &chunk);) {
    const char *shard = doc_str(&chunk, "shard", "");
    if (!doc_doc(&chunk, "min", &min)) continue;
    if (!map_gets(w->owners, shard)) map_puts(w->owners, shard, arena_strdup(w->feed->arena, shard));
    ARENA_PUSH(w->feed->arena, w->ranges, w->n_ranges, w->range_capacity,
               (struct hash_range){doc_i64(&min, "_id", INT64_MIN), map_gets(w->owners, shard)});
  }
  if (w->n_ranges) qsort(w->ranges, w->n_ranges, sizeof *w->ranges, compare_ranges);
}

static const bson_t *find_drop_in_oplog(struct operation *op, struct watch_writer *w) {
  struct error ignored;
  bson_t *body = ARENA_BCON(op->arena, "find", "oplog.rs", "filter", "{", "ns",
                            BCON_UTF8(arena_printf(op->arena, "%s.$cmd", w->database)), "o.drop",
                            BCON_UTF8(w->collection), "}", "limit", BCON_INT32(1), "singleBatch", BCON_BOOL(true));
  return writer_call(op, w, "local", body, READ_MS, &ignored);
}

static const bson_t *find_drop_in_changelog(struct operation *op, struct watch_writer *w) {
  bson_t *filter = ARENA_BCON(op->arena, "ns", "{", "$in", "[", BCON_UTF8(w->database), BCON_UTF8(w->ns), "]", "}",
                              "what", BCON_REGEX("^drop(Database|Collection)", ""));
  return writer_find(op, w, "changelog", filter);
}

// Only a log proves that a client has dropped the collection. If it vanishes otherwise, its writes are lost.
void ranges_check_drop(struct operation *op, struct watch_writer *w) {
  const bson_t *reply = w->feed->plain ? find_drop_in_oplog(op, w) : find_drop_in_changelog(op, w);
  bson_t row;
  if (!reply) return;
  struct array_reader rows = array_at(reply, "cursor.firstBatch");
  w->was_dropped |= array_next_doc(&rows, &row);
}

static bool is_hashed_by_id(const bson_t *collection) {
  bson_t key;
  return doc_doc(collection, "key", &key) && bson_count_keys(&key) == 1 && !strcmp(doc_str(&key, "_id", ""), "hashed");
}

void ranges_refresh(struct operation *op, struct watch_writer *w) {
  if (w->feed->plain) return;
  bson_t *by_name = arena_bson(op->arena), *by_uuid = arena_bson(op->arena), row;
  uint8_t uuid[16];
  BSON_APPEND_UTF8(by_name, "_id", w->ns);
  const bson_t *reply = writer_find(op, w, "collections", by_name);
  if (!reply) return;
  bool exists = array_find_doc(reply, "cursor.firstBatch", "_id", w->ns, &row) && doc_uuid(&row, "uuid", uuid);
  if (!exists) ranges_check_drop(op, w);
  if (!exists || !is_hashed_by_id(&row)) {
    w->n_ranges = 0;
    return;
  }
  doc_append_uuid(by_uuid, "uuid", uuid);
  reply = writer_find(op, w, "chunks", by_uuid);
  if (reply) adopt_chunks(w, reply);
}
