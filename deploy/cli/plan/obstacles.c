#include "deploy/cli/plan/obstacles.h"

#include "common/bson/doc.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

// --- documents and indexes ---

static const char *find_arrays(const struct study *s, const struct proposal *p) {
  for (size_t i = 0; i < p->key.n; i++) {
    int64_t n = s->sample.arrays[p->fields[i]];
    if (n)
      return arena_printf(s->arena, "%s of %s %s an array in %s, so MongoDB rejects the key.",
                          text_count(s->arena, n, NULL), text_count(s->arena, s->sample.documents, "document"),
                          n == 1 ? "has" : "have", p->key.paths[i]);
  }
  return NULL;
}

// An index that starts with a field that is unique already would enforce nothing.
static bool has_unique_field(const struct study *s, const struct proposal *p) {
  for (bson_iter_t it = doc_iter(s->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (key_is_unique_by_index(&p->key, spec) && key_allows_index(&p->key, spec)) return true;
  }
  return p->field_set >> ID_FIELD & 1;
}

static const char *change_of_index(const struct study *s, const struct proposal *p, const bson_t *spec) {
  struct arena *a = s->arena;
  const bson_t *pattern = part_at(a, spec, "key");
  const char *index = pattern_text(a, pattern), *scope = NULL;
  bson_t *replacement = arena_bson(a);
  if (has_unique_field(s, p))
    return arena_printf(a, "Make the index %s non-unique, and enforce its uniqueness in a separate collection.", index);
  for (size_t i = 0; i < p->key.n; i++) {
    const char *path = p->key.paths[i];
    BSON_APPEND_INT32(replacement, path, 1);
    if (!doc_has(pattern, path)) scope = scope ? arena_printf(a, "%s and %s", scope, path) : path;
  }
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (!doc_has(replacement, bson_iter_key(&it))) doc_append_iter(replacement, NULL, &it);
  }
  const char *text =
      arena_printf(a, "Replace the unique index %s with a unique index %s%s.", index, pattern_text(a, replacement),
                   is_collated(spec, NULL) ? " that has the simple collation, and store normalized strings" : "");
  if (!scope) return text;
  return arena_printf(a, "%s The values are then unique only among the documents with the same %s.", text, scope);
}

// A collection can have only one index {_id: 1}, so no index with the simple collation can be added for this key.
static bool needs_simple_id_index(const struct study *s, const struct proposal *p) {
  return p->key.n == 1 && p->fields[0] == ID_FIELD && p->key.hashed < 0 && !doc_has(s->options, "clusteredIndex");
}

void find_obstacles(const struct study *s, const struct proposal *p, struct candidate *c) {
  struct arena *a = s->arena;
  const char **conflict = &c->problems[PROBLEM_UNIQUE_INDEX];
  c->problems[PROBLEM_ARRAY_KEY] = find_arrays(s, p);
  for (bson_iter_t it = doc_iter(s->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (key_allows_index(&p->key, spec)) continue;
    const bson_t *pattern = part_at(a, spec, "key");
    add_sentence(a, conflict, "The unique index %s %s%s.", pattern_text(a, pattern),
                 shard_key_allows_unique(&p->key, pattern) ? "has a collation" : "does not start with the key's fields",
                 *conflict ? "" : ", so MongoDB rejects the key");
    add_sentence(a, &c->change, "%s", change_of_index(s, p, spec));
  }
  if (needs_simple_id_index(s, p) && is_collated(s->options, NULL)) {
    add_sentence(a, conflict, "The index on _id has the collection's collation, so MongoDB rejects the key.");
    c->change = NULL;
  }
  c->is_rejected = c->problems[PROBLEM_ARRAY_KEY] || *conflict;
}

// --- operations ---

static const struct restriction multi_update = {"multi-update-of-key", "updateMany cannot change the shard key.",
                                                "Replace the updateMany of the key with updates of single documents."};
static const struct restriction multi_upsert = {"upsert-without-key",
                                                "An updateMany with upsert needs the whole shard key.",
                                                "Add the whole key to the filter of the updateMany with upsert."};
static const struct restriction where = {"where-without-key",
                                         "A write of one document needs the shard key to use $where.",
                                         "Add the key to the filter of the write with $where, or use $expr."};
static const struct restriction distinct = {"distinct-in-transaction",
                                            "A transaction cannot run distinct on a sharded collection.",
                                            "Replace distinct in transactions with $group."};

static bool writes_key(const bson_t *written, const struct shard_key *key) {
  for (bson_iter_t it = doc_iter(written); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    for (size_t i = 0; i < key->n; i++) {
      if (path_starts_with(key->paths[i], path) || path_starts_with(path, key->paths[i])) return true;
    }
  }
  return false;
}

const struct restriction *restriction_on(const struct query_shape *q, const struct shard_key *key) {
  bson_value_t id;
  if (q->is_distinct_in_transaction) return &distinct;
  if (q->method < METHOD_INSERT || q->method == METHOD_DELETE_MANY) return NULL;
  if (q->method == METHOD_UPDATE_MANY) {
    if (q->is_upsert && shape_fixed_fields(q->shape, key) < key->n) return &multi_upsert;
    return writes_key(q->written, key) ? &multi_update : NULL;
  }
  if (q->method != METHOD_FIND_AND_MODIFY && filter_equality(q->shape, "_id", &id)) return NULL;
  return doc_has(q->shape, "$where") && shape_reach(q->shape, key) == REACH_NO_KEY ? &where : NULL;
}
