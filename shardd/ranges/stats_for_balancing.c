// _shardsvrGetStatsForBalancing: how much data this shard has of each collection, without orphans.
//
// The balancer compares the size floor(data size / records) * (records - orphans). It must be rounded in this way, or
// the balancer and the shard would compute different split points.
//
// With `withOrphans: true`, each row also has `orphans: [{_id, min, max, delayMs}]`. These are the ranges whose
// orphans would outlast much of a recipient's wait. `delayMs` is 0 if only a reader keeps them. The reply then
// also describes a running migration in the field `migrations`, as serverStatus does.
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "shardd/migration/migrations.h"
#include "shardd/ranges/range_deleter.h"

enum { MAX_ORPHAN_BYTES = 4 * 1024 * 1024 }; // the limit for one reply

struct orphan_list {
  struct arena *arena;
  struct bson_array rows;
  size_t bytes; // the size of the rows of all collections so far
};

static void add_orphans(void *ctx, const struct range_deletion_doc *task, int64_t delay_ms) {
  struct orphan_list *l = ctx;
  if (l->bytes > MAX_ORPHAN_BYTES) return;
  bson_t *row = ARENA_BCON(l->arena, "_id", BCON_UUID(task->id), "min", BCON_DOCUMENT(task->min), "max",
                           BCON_DOCUMENT(task->max), "delayMs", BCON_INT64(delay_ms));
  bson_array_add(&l->rows, row);
  l->bytes += row->len;
}

static void append_orphans(const struct shard *sh, const uint8_t uuid[16], struct orphan_list *l, bson_t *row) {
  l->rows = (struct bson_array){.bson = arena_bson(l->arena)};
  range_deleter_each_waiting(sh->deleter, uuid, sh->parameters.receive_wait_for_range_deleter_ms / 2, add_orphans, l);
  BSON_APPEND_ARRAY(row, "orphans", l->rows.bson);
}

static int64_t owned_size(const struct shard *sh, const uint8_t uuid[16]) {
  const struct collection *c = store_collection_by_uuid(sh->node.store, uuid);
  if (!c) return 0;
  struct collection_stats stats;
  collection_stats(c, &stats);
  int64_t orphans = range_deleter_orphans(sh->deleter, uuid);
  return stats.count > orphans ? stats.bytes / stats.count * (stats.count - orphans) : 0;
}

[[nodiscard]] static bool get_stats(struct request *r, bson_t *reply, struct error *err) {
  const struct shard *sh = shard_of(r);
  int64_t scale = doc_i64(r->body, "scaleFactor", 1);
  bson_t collections, stats;
  if (!doc_doc(r->body, "collections", &collections))
    return error_set(err, ERR_NoSuchKey, "Missing required field 'collections'");
  if (scale < 1) return error_set(err, ERR_BadValue, "scaleFactor must be positive");
  BSON_APPEND_ARRAY_BEGIN(reply, "stats", &stats);
  struct bson_array out = {.bson = &stats};
  struct orphan_list orphans = {.arena = r->op->arena};
  for (bson_iter_t it = doc_iter(&collections); bson_iter_next(&it);) {
    uint8_t uuid[16];
    const bson_t *one = ITER_DOC(&it);
    bson_t *row = ARENA_BCON(r->op->arena, "namespace", BCON_UTF8(doc_str(one, "ns", "")));
    bool has_uuid = doc_uuid(one, "UUID", uuid);
    BSON_APPEND_INT64(row, "collSize", has_uuid ? owned_size(sh, uuid) / scale : 0);
    if (has_uuid && doc_bool(r->body, "withOrphans", false)) append_orphans(sh, uuid, &orphans, row);
    bson_array_add(&out, row);
  }
  bson_append_array_end(reply, &stats);
  if (doc_bool(r->body, "withOrphans", false)) migrations_status(sh->migrations, reply);
  return true;
}

const struct command shardd_balancing_commands[] = {
    {"_shardsvrGetStatsForBalancing", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, get_stats,
     "Data sizes of collections here, without orphans."},
    {0},
};
