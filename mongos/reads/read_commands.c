// The table of the reading commands; getMore and killCursors.
#include "mongos/reads/read_commands.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/aggregation/file_md5.h"
#include "common/service/requests/known_fields.h"
#include "common/service/aggregation/map_reduce.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/reads/views.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/snapshot.h"

[[nodiscard]] static bool run_get_more(struct request *r, bson_t *reply, struct error *err) {
  if (!iter_is_number(&r->first)) {
    return error_set(err, ERR_TypeMismatch, "BSON field 'getMore.getMore' is the wrong type, expected type 'long'");
  }
  const char *collection;
  if (!request_required_str(r, "collection", &collection, err)) return false;
  int64_t batch_size = doc_i64(r->body, "batchSize", -1);
  if (doc_has(r->body, "batchSize") && batch_size < 0) {
    return field_below(err, "batchSize", 0, batch_size);
  }
  if (batch_size == 0) batch_size = -1; // in a getMore, 0 means the default size
  const char *ns = arena_printf(r->op->arena, "%s.%s", r->db, collection);
  return router_cursor_get_more(r, iter_i64(&r->first), ns, batch_size, reply, err);
}

static void append_ids(bson_t *reply, const char *name, const int64_t *ids, size_t n) {
  struct bson_array array = BSON_ARRAY_BEGIN(reply, name);
  for (size_t i = 0; i < n; i++) {
    bson_array_add_value(&array, value_int64(ids[i]));
  }
  bson_array_end(reply, &array);
}

[[nodiscard]] static bool run_kill_cursors(struct request *r, bson_t *reply, struct error *err) {
  bson_t ids;
  if (!request_required_doc(r, "cursors", &ids, err)) return false;
  size_t n = bson_count_keys(&ids), n_killed = 0, n_missing = 0;
  int64_t *killed = arena_alloc(r->op->arena, (n + 1) * sizeof *killed);
  int64_t *missing = arena_alloc(r->op->arena, (n + 1) * sizeof *missing);
  for (bson_iter_t it = doc_iter(&ids); bson_iter_next(&it);) {
    int64_t id = iter_i64(&it);
    if (cursor_kill(router_of(r), id) == CURSOR_KILLED) {
      killed[n_killed++] = id;
    } else {
      missing[n_missing++] = id;
    }
  }
  append_ids(reply, "cursorsKilled", killed, n_killed);
  append_ids(reply, "cursorsNotFound", missing, n_missing);
  append_ids(reply, "cursorsAlive", NULL, 0);
  append_ids(reply, "cursorsUnknown", NULL, 0);
  return true;
}

// --- Commands that support snapshot reads ---

[[nodiscard]] static bool snapshot_find(struct request *r, bson_t *reply, struct error *err) {
  return snapshot_read(r, run_find, reply, err);
}

[[nodiscard]] static bool snapshot_distinct(struct request *r, bson_t *reply, struct error *err) {
  return snapshot_read(r, run_distinct, reply, err);
}

[[nodiscard]] static bool snapshot_aggregate(struct request *r, bson_t *reply, struct error *err) {
  return snapshot_read(r, run_aggregate, reply, err);
}

[[nodiscard]] static bool run_count_all(struct request *r, bson_t *reply, struct error *err) {
  return views_read(r, run_count, reply, err);
}

[[nodiscard]] static bool run_explain_all(struct request *r, bson_t *reply, struct error *err) {
  return map_reduce_explained(router_of(r)->dispatcher, r, err) && views_read(r, run_explain, reply, err);
}

// The output has no field but _id that could serve as a shard key. A target that cannot be looked up is left to the
// pipeline, which reports the cause.
[[nodiscard]] static bool check_map_reduce_target(struct request *r, struct error *err) {
  bson_t out;
  struct placement p;
  struct error ignored;
  const char *name = doc_doc(r->body, "out", &out) ? doc_str(&out, "merge", doc_str(&out, "reduce", NULL)) : NULL;
  const char *ns = name ? arena_printf(r->op->arena, "%s.%s", doc_str(&out, "db", r->db), name) : NULL;
  if (!ns || !placement_get(r->op, router_of(r), ns, false, &p, &ignored) || !placement_sharded(&p)) return true;
  const bson_t *key = placement_key(&p)->pattern;
  return (bson_count_keys(key) == 1 && doc_has(key, "_id")) ||
         error_set(err, MAP_REDUCE_TARGET_KEY,
                   "mapReduce can write to the sharded collection %s only if its shard key is _id", ns);
}

[[nodiscard]] static bool run_map_reduce(struct request *r, bson_t *reply, struct error *err) {
  return check_map_reduce_target(r, err) && map_reduce_run(router_of(r)->dispatcher, r, reply, err);
}

[[nodiscard]] static bool run_file_md5(struct request *r, bson_t *reply, struct error *err) {
  return file_md5_run(r, router_foreign_reads(r->op->arena, r, &r->op), reply, err);
}

[[nodiscard]] static bool run_find_at(struct request *r, bson_t *reply, struct error *err) {
  return views_read(r, snapshot_find, reply, err);
}

[[nodiscard]] static bool run_distinct_at(struct request *r, bson_t *reply, struct error *err) {
  return views_read(r, snapshot_distinct, reply, err);
}

[[nodiscard]] static bool run_aggregate_at(struct request *r, bson_t *reply, struct error *err) {
  return views_read(r, snapshot_aggregate, reply, err);
}

enum { READ = CMD_READ | CMD_TRANSACTION };

const struct command router_read_commands[] = {
    {"find", NULL, READ, run_find_at, "Returns a cursor over the documents that match a filter."},
    {"getMore", NULL, READ, run_get_more, "Returns the next batch of a cursor."},
    {"killCursors", NULL, READ, run_kill_cursors, "Closes cursors."},
    {"count", NULL, CMD_READ, run_count_all, "Counts the documents that match a filter."},
    {"distinct", NULL, READ, run_distinct_at, "Returns the distinct values of a field."},
    {"aggregate", NULL, READ, run_aggregate_at, "Runs an aggregation pipeline."},
    {"mapReduce", "mapreduce", CMD_READ, run_map_reduce, "Aggregates documents with JavaScript functions."},
    {"filemd5", NULL, CMD_READ, run_file_md5, "Computes the checksum of a GridFS file."},
    {"explain", NULL, CMD_READ, run_explain_all, "Returns the targeted shards and execution plans of a command."},
    {NULL, NULL, 0, NULL, NULL},
};
