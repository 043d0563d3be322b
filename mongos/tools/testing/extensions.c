// The checks of strict mode that depend on sharding. common/workload/strict_checks.h has the other checks of requests.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/service/requests/rejection.h"
#include "common/workload/strict_checks.h"
#include "mongos/tools/testing/internal.h"
#include "mongos/transactions/transaction.h"

enum {
  ERR_TOO_FEW_KEY_VALUES = 4952606,
  RESHARDING_CHUNKS = 90,
  ANALYSIS_RANGES = 100,
};

// MongoDB finds the document of a single write without the shard key by an aggregation, which cannot run $where.
static bool check_where_in_write(struct request *r, const struct statement *s, struct error *err) {
  struct placement p;
  bson_value_t id;
  if (s->method <= METHOD_INSERT || s->method == METHOD_UPDATE_MANY || s->method == METHOD_DELETE_MANY) return true;
  if (!filter_has_operator(s->filter, "$where")) return true;
  if (s->method != METHOD_FIND_AND_MODIFY && filter_equality(s->filter, "_id", &id)) return true;
  if (!placement_get(r->op, router_of(r), s->ns, false, &p, err)) return false;
  if (!placement_sharded(&p) || statement_reach(s, &p) != REACH_NO_KEY) return true;
  rejections_note(r->op, REJECTION_WHERE);
  return strict_reject_where(err);
}

struct filter_check {
  struct request *r;
  struct error *err;
};

static bool check_filter(void *ctx, const struct statement *s) {
  const struct filter_check *x = ctx;
  return check_where_in_write(x->r, s, x->err);
}

// --- new shard keys ---

// An empty collection passes, and so does one that cannot be read, because the command reports its own errors.
static bool check_key_values(struct request *r, int64_t needed, struct error *err) {
  struct arena *a = r->op->arena;
  struct error ignored;
  struct bson_array fields = {.bson = arena_bson(a)};
  struct shard_key key;
  if (!shard_key_parse(a, part_at(a, r->body, "key"), &key, &ignored)) return true;
  for (size_t i = 0; i < key.n; i++) bson_array_add_str(&fields, arena_printf(a, "$%s", key.paths[i]));
  bson_t *body = BCON_NEW("aggregate", BCON_UTF8(collection_name(r->coll)), "cursor", "{", "}");
  BCON_APPEND(body, "pipeline", "[", "{", "$group", "{", "_id", BCON_ARRAY(fields.bson), "}", "}", "{", "$count", "n",
              "}", "]");
  const bson_t *reply = command_on(r->op, router_of(r), r->coll, body, &ignored);
  int64_t n = reply != NULL ? doc_i64(part_at(a, reply, "cursor.firstBatch.0"), "n", 0) : 0;
  return n == 0 || n >= needed ||
         error_set(err, ERR_TOO_FEW_KEY_VALUES, "The shard key has %d distinct values, which is too few for %d chunks",
                   (int)n, (int)needed);
}

static bool check_resharding(struct request *r, struct error *err) {
  struct placement p;
  if (r->coll == NULL || !namespace_valid(r->coll, NULL) || doc_has(r->body, "shardDistribution")) return true;
  if (!placement_get(r->op, router_of(r), r->coll, false, &p, err)) return false;
  bool unchanged = placement_sharded(&p) && !doc_bool(r->body, "forceRedistribution", false) &&
                   shard_key_equal_patterns(p.routing->collection.key, part_at(r->op->arena, r->body, "key"));
  return !placement_sharded(&p) || unchanged || doc_has(r->body, "numInitialChunks") ||
         check_key_values(r, RESHARDING_CHUNKS, err);
}

static bool check_analysis(struct request *r, struct error *err) {
  struct arena *a = r->op->arena;
  struct shard_key key;
  struct error ignored;
  if (r->coll == NULL || !namespace_valid(r->coll, NULL)) return true;
  if (doc_bool(r->body, "readWriteDistribution", true)) return check_key_values(r, ANALYSIS_RANGES, err);
  const bson_t *indexes = collection_indexes(r->op, router_of(r), r->coll);
  if (bson_empty(indexes) || !shard_key_parse(a, part_at(a, r->body, "key"), &key, &ignored)) return true;
  bson_iter_t it;
  bson_t spec;
  for (bson_iter_init(&it, indexes); bson_iter_next(&it);) {
    iter_doc(&spec, &it);
    if (shard_key_keeps_unique(&key, part_at(a, &spec, "key"))) return true; // the index starts with the key's fields
  }
  return error_set(err, ERR_IllegalOperation, "Cannot analyze a shard key that has no supporting index");
}

bool extensions_reject(struct request *r, struct error *err) {
  const bson_t *concern = r->transaction != NULL ? r->transaction->read_concern : NULL;
  if (!strict_check_request(router_of(r)->dispatcher, r, concern, err)) return false;
  if (is_command(r, "reshardCollection")) return check_resharding(r, err);
  if (is_command(r, "analyzeShardKey")) return check_analysis(r, err);
  return is_command(r, "insert") || !command_is(r->command, TRAIT_WRITES_DOCUMENTS) ||
         statements_each(r, check_filter, &(struct filter_check){r, err});
}
