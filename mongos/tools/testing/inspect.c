// Questions about a collection, which the router answers by running commands itself.
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/workload/names.h"
#include "mongos/tools/testing/internal.h"

enum { MAX_UNIQUE_SPECS = 64 }; // of one collection

const bson_t *command_on(struct operation *op, struct router *rt, const char *ns, bson_t *body, struct error *err) {
  return own_command(op, rt, namespace_database(op->arena, ns), body, err);
}

const bson_t *collection_entry(struct operation *op, struct router *rt, const char *ns, struct error *err) {
  bson_t *body = BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(namespace_collection(ns)),
                          "}", "rawData", BCON_BOOL(true));
  const bson_t *reply = command_on(op, rt, ns, body, err);
  return reply != NULL ? part_at(op->arena, reply, "cursor.firstBatch.0") : NULL;
}

const bson_t *collection_indexes(struct operation *op, struct router *rt, const char *ns) {
  struct error ignored;
  const bson_t *reply = command_on(op, rt, ns, BCON_NEW("listIndexes", BCON_UTF8(namespace_collection(ns))), &ignored);
  return reply != NULL ? part_at(op->arena, reply, "cursor.firstBatch") : arena_bson(op->arena);
}

const bson_t *index_named(struct arena *a, const bson_t *indexes, const char *name) {
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (strcmp(doc_str(spec, "name", ""), name) == 0) return doc_copy(a, spec);
  }
  return arena_bson(a);
}

const bson_t *index_on(struct arena *a, const bson_t *indexes, const bson_t *pattern) {
  bson_t spec, key;
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    iter_doc(&spec, &it);
    if (doc_doc(&spec, "key", &key) && doc_compare(&key, pattern) == 0) return doc_copy(a, &spec);
  }
  return arena_bson(a);
}

// --- unique indexes ---

static void add_unique_spec(struct records *all, struct collection_record *c, const bson_t *spec) {
  for (size_t i = 0; i < c->n_unique_specs; i++) {
    if (doc_equal_bytes(c->unique_specs[i], spec)) return;
  }
  if (c->n_unique_specs == MAX_UNIQUE_SPECS || spec->len > MAX_SHAPE_BYTES) return;
  ARENA_PUSH(all->arena, c->unique_specs, c->n_unique_specs, c->unique_specs_capacity, doc_copy(all->arena, spec));
}

void note_unique_indexes(struct records *all, const char *ns, const bson_t *indexes) {
  struct collection_record *c = records_collection(all, ns);
  bson_iter_t it;
  bson_t key;
  for (bson_iter_init(&it, indexes); c != NULL && bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (!doc_bool(spec, "unique", false) || !doc_doc(spec, "key", &key)) continue;
    records_add_unique(all, c, &key);
    add_unique_spec(all, c, spec);
  }
}

// Returns whether a filter matches only documents that have the field.
static bool requires_field(const bson_t *filter, const char *path) {
  static const char *const comparisons[] = {"$gt", "$gte", "$lt", "$lte"};
  bson_value_t v;
  bson_t condition;
  if (filter_equality(filter, path, &v)) return v.value_type != BSON_TYPE_NULL;
  if (!doc_doc(filter, path, &condition)) return false;
  for (size_t i = 0; i < sizeof comparisons / sizeof *comparisons; i++) {
    if (doc_value(&condition, comparisons[i], &v) && v.value_type != BSON_TYPE_NULL &&
        v.value_type != BSON_TYPE_MINKEY && v.value_type != BSON_TYPE_MAXKEY)
      return true;
  }
  return doc_bool(&condition, "$exists", false) || doc_has(&condition, "$type");
}

// Returns whether a filter certainly implies one condition of a partial index.
static bool implies_condition(const bson_t *filter, bson_iter_t *condition) {
  const char *path = bson_iter_key(condition);
  bson_value_t v;
  const bson_t *operators = ITER_DOC(condition);
  if (bson_count_keys(operators) == 1 && doc_bool(operators, "$exists", false)) return requires_field(filter, path);
  if (doc_value(filter, path, &v) && value_compare(&v, bson_iter_value(condition)) == 0) return true;
  return filter_equality(filter, path, &v) && value_compare(&v, bson_iter_value(condition)) == 0;
}

// The documents that a sparse or partial index omits may all have the same key.
static bool orders_totally(const bson_t *spec, const struct statement *s) {
  bson_t key, partial;
  bson_iter_t it;
  bson_value_t ignored;
  bool indexed = !doc_bool(spec, "sparse", false);
  (void)doc_doc(spec, "key", &key);
  for (bson_iter_init(&it, &key); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    if ((s->sort == NULL || !doc_has(s->sort, path)) && !filter_equality(s->filter, path, &ignored)) return false;
    indexed = indexed || requires_field(s->filter, path);
  }
  if (!doc_doc(spec, "partialFilterExpression", &partial)) return indexed;
  for (bson_iter_init(&it, &partial); indexed && bson_iter_next(&it);) indexed = implies_condition(s->filter, &it);
  return indexed;
}

bool has_unique_order(const struct collection_record *c, const struct statement *s) {
  for (size_t i = 0; c != NULL && i < c->n_unique_specs; i++) {
    if (orders_totally(c->unique_specs[i], s)) return true;
  }
  return false;
}

// --- documents and keys ---

int64_t count_duplicate_ids(struct operation *op, struct router *rt, const char *ns) {
  struct error ignored;
  struct placement p;
  if (!placement_get(op, rt, ns, false, &p, &ignored) || !placement_sharded(&p)) return 0;
  if (p.routing->collection.time_series != NULL) return 0; // its measurements may share an _id
  bson_t *body = BCON_NEW("aggregate", BCON_UTF8(namespace_collection(ns)), "cursor", "{", "}");
  BCON_APPEND(body, "pipeline", "[", "{", "$group", "{", "_id", "$_id", "n", "{", "$sum", BCON_INT32(1), "}", "}", "}",
              "{", "$match", "{", "n", "{", "$gt", BCON_INT32(1), "}", "}", "}", "{", "$count", "n", "}", "]");
  const bson_t *reply = command_on(op, rt, ns, body, &ignored);
  return reply != NULL ? doc_i64(part_at(op->arena, reply, "cursor.firstBatch.0"), "n", 0) : 0;
}

enum reach statement_reach(const struct statement *s, const struct placement *p) {
  struct buf bytes __attribute__((cleanup(buf_cleanup))) = {0};
  shape_append(&bytes, statement_target_filter(s), is_collated(s->options, p->routing->collection.default_collation));
  const bson_t *shape = DOC_VIEW(bytes.data, bytes.len);
  return shape_reach(shape, placement_key(p));
}

bool key_is_only_id(const struct shard_key *key) {
  for (size_t i = 0; i < key->n; i++) {
    if (!path_starts_with(key->paths[i], "_id")) return false;
  }
  return true;
}

// A shard key ignores the collation by which the _id index compares.
bool ids_may_repeat(const struct shard_key *key, const struct routing *routing) {
  return !key_is_only_id(key) ||
         (routing != NULL && routing->tracked && is_collated(NULL, routing->collection.default_collation));
}
