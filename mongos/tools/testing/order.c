// Varying the order of results in strict mode, wherever MongoDB does not guarantee an order.
//
// The router shuffles the first batch of an unsorted result, and the documents with equal sort keys in it. A shuffle
// cannot change which documents a page contains. For that purpose the router adds _id to the sort, in a direction that
// depends on the page.
//
// If one shard would also answer the query in production, only the ties of a sorted query with skip vary. That is the
// case if the query names one key value, or if a rule had to leave the collection unsharded.
//
// $group varies its own orders in every pipeline (order_vary_groups()). Otherwise, these results keep their order:
// - pipelines with several $sort stages, or with a stage that read_pipeline() does not list
// - queries with hint, min, max, tailable, returnKey, allowDiskUse: false, $natural, a sortKey or a search by distance
// - unsorted reads of views and capped collections
// - the pages of a sorted find on a view or a time series collection
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "mongos/tools/testing/internal.h"

// A pipeline sorts by this temporary field if its _id may be an array, because a sort by two arrays is an error.
#define WRAPPED_ID "_shardletTie"

enum {
  MAX_SORT_FIELDS = 32,
  DESCENDING_PAGES = 5,
};

enum variation {
  VARY_NOTHING,
  VARY_PAGES, // only the ties of sorted pages, because one shard answers the query also in production
  VARY_ALL,
};

struct query {
  struct request *r;
  const bson_t *body; // as the client sent it
  enum variation variation;
  bool sharded;
  bool ordinary;      // it is sharded, and it is not a time series collection
  bool grouped;       // a $group has varied the order already
  bool reshaped;      // a stage before the $sort may change _id
  const bson_t *sort; // NULL if there is none
  int64_t skip, limit;
};

static bool contains_text(const bson_t *doc, const char *text) {
  return memmem(bson_get_data(doc), doc->len, text, strlen(text)) != NULL;
}

// --- which queries vary ---

// Hints, index bounds, tailing and searches by distance imply an order. A longer sort would change the result of
// returnKey and of a projected sortKey, and it might need the disk.
static bool implies_order(struct arena *a, const bson_t *body) {
  static const char *const options[] = {"hint", "min", "max", "tailable", "returnKey"};
  for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
    if (doc_bool(body, options[i], false)) return true;
  }
  const bson_t *filter = part_at(a, body, doc_has(body, "pipeline") ? "pipeline" : "filter");
  return contains_text(filter, "$near") || contains_text(filter, "$geoNear") ||
         contains_text(part_at(a, body, "pipeline"), "sortKey") || doc_has(part_at(a, body, "sort"), "$natural") ||
         contains_text(part_at(a, body, "projection"), "sortKey") || !doc_bool(body, "allowDiskUse", true);
}

// An unsharded collection may be sharded later, unless a rule has already found that it cannot be.
static bool choose_variation(void *ctx, const struct statement *s) {
  struct query *q = ctx;
  struct request *r = q->r;
  struct placement p;
  struct error ignored;
  bool is_default;
  if (s->ns != r->ns || !placement_get(r->op, router_of(r), s->ns, false, &p, &ignored)) return false;
  bool one_shard =
      rule_for(r->op->arena, testing_of(r), s->ns, &is_default) != NULL || rule_leaves_unsharded(testing_of(r), s->ns);
  q->sharded = placement_sharded(&p);
  q->ordinary = q->sharded && p.routing->collection.time_series == NULL;
  if (q->sharded) one_shard = statement_reach(s, &p) == REACH_ONE_KEY;
  q->variation = one_shard ? VARY_PAGES : VARY_ALL;
  return false;
}

// Returns the entry of listCollections, or NULL if the namespace is a view or a time series collection. May yield.
static const bson_t *entry_of_collection(const struct query *q) {
  struct error ignored;
  const bson_t *entry = collection_entry(q->r->op, router_of(q->r), q->r->ns, &ignored);
  return entry != NULL && strcmp(doc_str(entry, "type", ""), "collection") == 0 ? entry : NULL;
}

// A capped collection has its insertion order, and a view may have a sort.
static bool has_natural_order(const struct query *q) {
  if (q->sharded) return false;
  const bson_t *entry = entry_of_collection(q);
  return entry == NULL || doc_bool(part_at(q->r->op->arena, entry, "options"), "capped", false);
}

static bool id_may_be_array(const struct query *q) {
  return q->reshaped || (!q->ordinary && entry_of_collection(q) == NULL);
}

// Accepts only pipelines that have at most one $sort and no other stage that defines an order.
static bool read_pipeline(struct query *q) {
  static const char neutral[] = " $match $project $addFields $set $unset $group $lookup $replaceRoot $replaceWith ";
  struct arena *a = q->r->op->arena;
  bson_iter_t stage;
  for (bson_iter_t it = doc_iter(part_at(a, q->body, "pipeline")); bson_iter_next(&it);) {
    if (!first_field(&it, &stage)) return false;
    const char *name = bson_iter_key(&stage);
    const bson_t *spec = ITER_DOC(&stage);
    q->grouped |= strcmp(name, "$group") == 0;
    if (strcmp(name, "$sort") == 0 && q->sort == NULL)
      q->sort = doc_copy(a, spec);
    else if (strcmp(name, "$skip") == 0 && iter_is_number(&stage))
      q->skip = iter_i64(&stage);
    else if (strcmp(name, "$limit") == 0 && iter_is_number(&stage))
      q->limit = q->limit > 0 ? q->limit : iter_i64(&stage);
    else if (strstr(neutral, arena_printf(a, " %s ", name)) == NULL)
      return false;
    else if (q->sort == NULL && strcmp(name, "$match") != 0)
      q->reshaped = true;
  }
  return true;
}

static bool read_query(struct request *r, struct query *q) {
  struct arena *a = r->op->arena;
  *q = (struct query){.r = r, .body = &r->message->body};
  if (r->ns == NULL || implies_order(a, q->body)) return false;
  if (is_command(r, "aggregate")) return read_pipeline(q);
  const bson_t *sort = part_at(a, q->body, "sort");
  q->sort = bson_empty(sort) ? NULL : sort;
  q->skip = doc_i64(q->body, "skip", 0);
  q->limit = doc_i64(q->body, "limit", 0);
  return is_command(r, "find");
}

// --- extending the sort ---

static const bson_t *extended_sort(const struct query *q, const char *id) {
  bson_t *sort = arena_bson(q->r->op->arena);
  uint64_t page = q->skip <= 0 ? 0 : q->limit <= 0 ? 1 : (uint64_t)((q->skip - 1) / q->limit + 1);
  // A strict alternation would read an odd number of pages of tied documents exactly once, and so hide the mistake.
  bool descends = page > 0 && (page <= DESCENDING_PAGES || page % 2 == 1);
  // In the other cases the first page keeps its natural order, which is usually the ascending order of _id.
  if (q->variation == VARY_ALL && q->sort != NULL && order_seed() % 2 != 0) descends = !descends;
  if (q->sort != NULL) bson_concat(sort, q->sort);
  BSON_APPEND_INT32(sort, id, descends ? -1 : 1);
  return sort;
}

static void add_stage(struct bson_array *stages, bson_t *stage) {
  bson_array_add(stages, stage);
  bson_destroy(stage);
}

static const bson_t *extended_pipeline(const struct query *q, bool wraps_id) {
  struct arena *a = q->r->op->arena;
  struct bson_array out = {.bson = arena_bson(a)};
  bson_iter_t name;
  for (bson_iter_t it = doc_iter(part_at(a, q->r->body, "pipeline")); bson_iter_next(&it);) {
    const bson_t *stage = ITER_DOC(&it);
    if (!first_field(&it, &name) || strcmp(bson_iter_key(&name), "$sort") != 0 || bson_count_keys(stage) != 1) {
      bson_array_add(&out, stage);
      continue;
    }
    if (wraps_id) add_stage(&out, BCON_NEW("$set", "{", WRAPPED_ID, "{", "id", "$_id", "}", "}"));
    add_stage(&out, BCON_NEW("$sort", BCON_DOCUMENT((bson_t *)extended_sort(q, wraps_id ? WRAPPED_ID : "_id"))));
    if (wraps_id) add_stage(&out, BCON_NEW("$unset", WRAPPED_ID));
  }
  return out.bson;
}

// The ties of a plain find are visible in its reply, so a shuffle is enough and the plan stays the same.
static bool ties_can_be_shuffled(const struct query *q) {
  return is_command(q->r, "find") && bson_empty(part_at(q->r->op->arena, q->body, "projection"));
}

void order_admit(struct request *r) {
  struct arena *a = r->op->arena;
  struct query q;
  order_vary_groups(r);
  if (!read_query(r, &q)) return;
  bool is_find = is_command(r, "find");
  if (q.sort == NULL ? q.skip <= 0 || !is_find
                     : bson_empty(q.sort) || doc_has(q.sort, "_id") || bson_count_keys(q.sort) >= MAX_SORT_FIELDS ||
                           (q.skip <= 0 && q.limit <= 0 && ties_can_be_shuffled(&q)))
    return;
  (void)statements_each(r, choose_variation, &q);
  if (q.variation == VARY_NOTHING || (q.variation == VARY_PAGES && (q.skip <= 0 || q.sort == NULL))) return;
  if (q.sort == NULL && has_natural_order(&q)) return;
  bool array_id = q.sort != NULL && id_may_be_array(&q);
  if (array_id && is_find) return;
  bson_t *body = DOC_WITHOUT(a, r->body, is_find ? "sort" : "pipeline");
  if (is_find)
    BSON_APPEND_DOCUMENT(body, "sort", extended_sort(&q, "_id"));
  else
    doc_append_array(body, "pipeline", extended_pipeline(&q, array_id));
  r->body = body;
  suspect_note(r, "order");
}

// --- shuffling a batch ---

// Documents that sort by an array or by metadata are never taken for a tie.
static bool are_tied(const bson_t *sort, const bson_value_t *a, const bson_value_t *b) {
  if (sort == NULL) return true;
  const bson_t *first = VALUE_DOC(a);
  const bson_t *second = VALUE_DOC(b);
  for (bson_iter_t it = doc_iter(sort); bson_iter_next(&it);) {
    bson_value_t x, y;
    bool x_array = false, y_array = false;
    if (!path_get_single(first, bson_iter_key(&it), &x, &x_array)) x = value_null();
    if (!path_get_single(second, bson_iter_key(&it), &y, &y_array)) y = value_null();
    if (!iter_is_number(&it) || x_array || y_array || value_compare(&x, &y) != 0) return false;
  }
  return true;
}

// This is the inside-out form of the Fisher-Yates shuffle, applied to each run of tied documents.
static const bson_t *shuffled(const struct query *q, const bson_t *batch, size_t n) {
  struct arena *a = q->r->op->arena;
  bson_value_t *docs = arena_alloc(a, n * sizeof *docs);
  uint64_t state = (uint64_t)order_seed();
  bson_iter_t it = doc_iter(batch);
  for (size_t i = 0, run = 0; i < n && bson_iter_next(&it); i++) {
    bson_value_t doc = docs[i] = *bson_iter_value(&it);
    if (!are_tied(q->sort, &docs[run], &doc)) run = i;
    size_t other = run + splitmix64(&state) % (i - run + 1);
    docs[i] = docs[other];
    docs[other] = doc;
  }
  struct bson_array out = {.bson = arena_bson(a)};
  for (size_t i = 0; i < n; i++) {
    const bson_t *doc = VALUE_DOC(&docs[i]);
    bson_array_add(&out, doc);
  }
  return out.bson;
}

void order_finish(struct request *r, bson_t *reply) {
  struct arena *a = r->op->arena;
  bson_t cursor, batch;
  struct query q;
  if (!doc_doc(reply, "cursor", &cursor) || !doc_doc(&cursor, "firstBatch", &batch) || !doc_has(&batch, "1")) return;
  if (!read_query(r, &q) || (q.sort != NULL && !ties_can_be_shuffled(&q))) return;
  (void)statements_each(r, choose_variation, &q);
  if (q.grouped) suspect_note(r, "order");
  if (q.grouped || q.variation != VARY_ALL || (q.sort == NULL && has_natural_order(&q))) return;
  bson_t *varied = arena_bson(a), *rest = arena_bson(a);
  BSON_APPEND_ARRAY(varied, "firstBatch", shuffled(&q, &batch, bson_count_keys(&batch)));
  bson_copy_to_excluding_noinit(&cursor, varied, "firstBatch", NULL);
  bson_copy_to_excluding_noinit(reply, rest, "cursor", NULL);
  bson_reinit(reply);
  BSON_APPEND_DOCUMENT(reply, "cursor", varied);
  bson_concat(reply, rest);
  suspect_note(r, "order");
}
