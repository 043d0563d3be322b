// Decides on the advice for a family of collections, and writes it with its evidence.
#include "mongos/tools/testing/advice.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/names.h"

enum { MAX_LISTED_SHAPES = 50 };

static double share(int64_t n, int64_t all) {
  return all > 0 ? round(1000.0 * (double)n / (double)all) / 1000 : 0;
}

// --- the operations that a key would not serve ---

struct shape_list {
  const struct shard_key *key; // selects the shapes that lack this key, unless `update` is set
  const bson_t *update;        // selects the updateMany with this shape
  const struct shape_record **all;
  size_t n;
};

static bool select_shape(void *ctx, const void *key, size_t len, void *value) {
  struct shape_list *l = ctx;
  const struct shape_record *s = value;
  bool selected = l->update != NULL ? s->method == METHOD_UPDATE_MANY && doc_equal_bytes(s->shape, l->update)
                                    : s->application.count > 0 && shape_reach(s->shape, l->key) == REACH_NO_KEY;
  if (selected) l->all[l->n++] = s;
  return true;
}

static int writes_and_frequent_first(const void *first, const void *second) {
  const struct shape_record *a = *(const struct shape_record *const *)first,
                            *b = *(const struct shape_record *const *)second;
  if ((a->method >= METHOD_INSERT) != (b->method >= METHOD_INSERT)) return a->method >= METHOD_INSERT ? -1 : 1;
  if (a->application.count != b->application.count) return a->application.count > b->application.count ? -1 : 1;
  return a->method != b->method ? (int)a->method - (int)b->method : bson_compare(a->shape, b->shape);
}

static void select_shapes(struct arena *a, const struct collection_record *c, struct shape_list *l) {
  l->all = arena_alloc(a, map_count(c->shapes) * sizeof(const struct shape_record *));
  map_each(c->shapes, select_shape, l);
  qsort(l->all, l->n, sizeof(const struct shape_record *), writes_and_frequent_first);
}

static void append_shapes(struct arena *a, const struct shape_list *l, const char *field, bson_t *out) {
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; i < l->n && i < MAX_LISTED_SHAPES; i++) {
    bson_t *doc = ARENA_BCON(a, "method", BCON_UTF8(method_name(l->all[i]->method)), "shape",
                             BCON_DOCUMENT((bson_t *)l->all[i]->shape));
    tally_append(&l->all[i]->application, doc);
    bson_array_add(&list, doc);
  }
  BSON_APPEND_ARRAY(out, field, list.bson);
}

static void append_broadcasts(struct arena *a, const struct collection_record *c, const struct shard_key *key,
                              bson_t *out) {
  struct shape_list broadcasts = {.key = key};
  select_shapes(a, c, &broadcasts);
  append_shapes(a, &broadcasts, "broadcasts", out);
}

// --- suggestions ---

// This finding warns before the user adopts the key, because the collection has no key that could reveal the problem.
static void note_multi_update(const struct advisor *x, const struct family *family, const struct suggestion *s,
                              const struct shape_record *update) {
  struct arena *a = x->r->op->arena;
  struct statement statement = {.method = METHOD_UPDATE_MANY, .ns = family->first};
  struct finding description = describe_key_update(a, &statement, update->shape, s->multi_updated->path);
  description.explanation = arena_printf(
      a, "updateMany changes %s. If the collection is sharded by the suggested key %s, this update will fail.",
      s->multi_updated->path, pattern_text(a, s->key.pattern));
  struct finding *f = records_finding(x->all, &description);
  if (f == NULL || f->application.count > 0) return;
  tally_merge(x->all->arena, &f->application, &update->application);
  for (size_t i = 0; i < family->c->app_names.n; i++)
    records_add_name(x->all, &f->app_names, family->c->app_names.list[i]);
}

static const bson_t *warnings_about(struct arena *a, const struct collection_record *c, const struct suggestion *s) {
  struct bson_array warnings = {.bson = arena_bson(a)};
  if (s->multi_updated != NULL)
    bson_array_add_str(&warnings, arena_printf(a, "updateMany changes %s, which is not allowed for a shard key.",
                                               s->multi_updated->path));
  else if (s->updates > 0)
    bson_array_add_str(&warnings,
                       "Some updates write this key. A change of its value can move the document to another shard.");
  if (c->sharded && key_has_few_values(c, c->key) && !key_may_have_more_values(a, c, c->key))
    bson_array_add_str(&warnings,
                       "The current key has too few values to distribute the data, however well it targets.");
  const struct field_record *field = s->key.n == 1 ? map_gets(c->fields, s->key.paths[0]) : NULL;
  if (field != NULL && field->distinct <= FEW_VALUES && c->most_documents > 2 * (int64_t)FEW_VALUES &&
      field->samples > 2 * (int64_t)FEW_VALUES)
    bson_array_add_str(&warnings, "The test data has few distinct values of this key. A shard key needs many.");
  return warnings.bson;
}

static const bson_t *describe_suggestion(const struct advisor *x, const struct family *f, const struct suggestion *s,
                                         bool is_best) {
  struct arena *a = x->r->op->arena;
  const int64_t *reach = s->coverage.operations;
  bson_t *doc = ARENA_BCON(a, "key", BCON_DOCUMENT((bson_t *)s->key.pattern), "targetedShare",
                           BCON_DOUBLE(share(reach[REACH_ONE_KEY], reach_sum(reach))), "severalKeysShare",
                           BCON_DOUBLE(share(reach[REACH_SEVERAL_KEYS], reach_sum(reach))), "warnings",
                           BCON_ARRAY((bson_t *)warnings_about(a, f->c, s)), "supported", BCON_BOOL(s->doubt == NULL));
  if (s->doubt != NULL) BSON_APPEND_UTF8(doc, "doubt", s->doubt);
  doc_append_num(doc, "sharedBy", s->shared_by);
  // An unsharded collection has only the one finding that explains why it is unsharded.
  if (s->doubt == NULL) BSON_APPEND_BOOL(doc, "addsFindings", !f->c->sharded && s->coverage.broadcast_shapes > 1);
  if (!is_best) return doc;
  if (s->doubt == NULL || s->blocked) append_broadcasts(a, f->c, &s->key, doc);
  if (s->multi_updated == NULL) return doc;
  struct shape_list updates = {.update = s->multi_updated->multi_shape};
  select_shapes(a, f->c, &updates);
  if (s->blocked) append_shapes(a, &updates, "blockedBy", doc);
  if (updates.n > 0 && !f->c->sharded && f->c->reason != NULL) note_multi_update(x, f, s, updates.all[0]);
  return doc;
}

// A collection that has grown large needs a key even if the evidence supports none.
static void append_candidate(const struct advisor *x, const struct family *f, bson_t *out) {
  struct arena *a = x->r->op->arena;
  struct bson_array indexes = {.bson = arena_bson(a)};
  struct suggestion s;
  if (f->c->obstacle != NULL || !suggestions_find_candidate(x, f, &s)) return;
  for (size_t i = 0; i < f->c->n_unique; i++) {
    if (!shard_key_allows_unique(&s.key, f->c->unique[i])) bson_array_add(&indexes, f->c->unique[i]);
  }
  bson_t *doc = arena_bson(a);
  const int64_t *reach = s.coverage.operations;
  BCON_APPEND(doc, "key", BCON_DOCUMENT((bson_t *)s.key.pattern), "targetedShare",
              BCON_DOUBLE(share(reach[REACH_ONE_KEY], reach_sum(reach))), "blockingIndexes", BCON_ARRAY(indexes.bson));
  if (s.doubt != NULL) BSON_APPEND_UTF8(doc, "doubt", s.doubt);
  BSON_APPEND_DOCUMENT(out, "candidate", doc);
}

// --- the advice ---

// Returns the report's name of the advice, and may set *reason. `best` may be NULL.
static const char *decide(const struct advisor *x, const struct family *f, const struct coverage *current,
                          const struct suggestion *best, const char **reason) {
  const struct collection_record *c = f->c;
  if (f->source == KEY_UNSHARDED) return "keep";
  if (c->obstacle != NULL) {
    *reason = c->obstacle;
    return "leave-unsharded";
  }
  if (best != NULL && best->doubt == NULL) return "shard";
  if (best != NULL && best->blocked) return "shard-after-change";
  if (f->source == KEY_CHOSEN && c->sharded) return "keep";
  if (reach_sum(current->operations) < ENOUGH_OPERATIONS) return "too-few-operations";
  if (namespace_suggests_small(f->first)) {
    *reason = "a collection with this name usually stays small";
    return "leave-unsharded";
  }
  // A collection has the default key again if a test has dropped it together with a conflicting unique index.
  if (c->n_unique > 0 && (!c->sharded || !keeps_unique_indexes(c, c->key))) {
    struct arena *a = x->r->op->arena;
    if (unique_indexes_allow_good_key(x, f)) return "no-clear-key";
    *reason = c->n_unique > 1 ? "no key that serves its operations well is compatible with all of its unique indexes"
                              : arena_printf(a, "the unique index %s allows no key that serves its operations well",
                                             pattern_text(a, c->unique[0]));
    return "leave-unsharded";
  }
  // The default key is kept if it targets enough operations, and over twice as many as it broadcasts. The .files
  // collection of GridFS always keeps it, because drivers address files by _id.
  bool id_serves = current->operations[REACH_ONE_KEY] >= ENOUGH_OPERATIONS &&
                   2 * current->operations[REACH_NO_KEY] < current->operations[REACH_ONE_KEY];
  if (!c->sharded || !(id_serves || is_gridfs(f->first, ".files"))) return "no-clear-key";
  *reason = triviality_of(f, "_id");
  return "keep";
}

const bson_t *advise(const struct advisor *x, const struct family *f, struct arena *keep) {
  struct arena *a = x->r->op->arena;
  struct suggestion suggestions[MAX_SUGGESTIONS];
  struct bson_array list = {.bson = arena_bson(a)};
  size_t n = f->source == KEY_UNSHARDED || f->c->obstacle != NULL ? 0 : suggestions_find(x, f, suggestions);
  struct coverage current = coverage_of(a, f->c, f->c->sharded ? f->c->key : NULL);
  const char *reason = NULL, *advice = decide(x, f, &current, n > 0 ? suggestions : NULL, &reason);
  bson_t *out = arena_bson(keep), counts;
  BSON_APPEND_DOCUMENT_BEGIN(out, "applicationOperations", &counts);
  doc_append_num(&counts, "all", reach_sum(current.operations));
  if (f->c->sharded) {
    doc_append_num(&counts, "targeted", current.operations[REACH_ONE_KEY]);
    doc_append_num(&counts, "broadcast", current.operations[REACH_NO_KEY]);
  }
  bson_append_document_end(out, &counts);
  BSON_APPEND_UTF8(out, "advice", advice);
  if (reason != NULL) BSON_APPEND_UTF8(out, "adviceReason", reason);
  if (f->source == KEY_PROBE && strcmp(advice, "keep") == 0) append_broadcasts(a, f->c, f->c->key, out);
  bool has_blocking_index =
      strcmp(advice, "leave-unsharded") == 0 && !f->c->sharded && !namespace_suggests_small(f->first);
  if (has_blocking_index || strcmp(advice, "no-clear-key") == 0) append_candidate(x, f, out);
  for (size_t i = 0; i < n; i++) bson_array_add(&list, describe_suggestion(x, f, &suggestions[i], i == 0));
  BSON_APPEND_ARRAY(out, "suggestions", list.bson);
  return out;
}
