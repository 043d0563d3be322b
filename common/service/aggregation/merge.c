// $merge: a statement for each document.
#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/path.h"
#include "common/bson/with_id.h"
#include "common/service/aggregation/output.h"
#include "common/query/values.h"

struct merge {
  struct pipeline_output *o;
  const char **on;
  size_t n_on;
  bool by_id; // _id is one of them
};

// --- by what a document is found ---

static bool is_on(const char *const *on, size_t n_on, const char *path) {
  for (size_t i = 0; i < n_on; i++) {
    if (strcmp(on[i], path) == 0) return true;
  }
  return false;
}

// Whether an index makes the fields unique: all of them and no other, and for all documents.
static bool makes_unique(const struct pipeline_output *o, const struct collation *c, const bson_t *index) {
  const struct collation *own;
  bson_t key;
  bson_iter_t it;
  size_t n = 0;
  if (!collation_of(o->r->op->arena, index, &own, NULL) || !collation_same(own, c)) return false;
  if (!doc_doc(index, "key", &key) || doc_has(index, "partialFilterExpression") || doc_bool(index, "sparse", false)) {
    return false;
  }
  for (bool more = bson_iter_init(&it, &key); more && bson_iter_next(&it); n++) {
    if (!is_on(o->w->on, o->w->n_on, bson_iter_key(&it))) return false;
  }
  return n == o->w->n_on && (doc_bool(index, "unique", false) || strcmp(doc_str(index, "name", ""), "_id_") == 0);
}

// Under the request's collation, or the one that the collection has for statements without.
static bool any_makes_unique(const struct pipeline_output *o, const bson_t *indexes, const struct collation *c) {
  bson_iter_t it;
  bool own = doc_has(o->r->body, "collation");
  for (int pass = own; pass < 2; pass++) {
    for (bool more = bson_iter_init(&it, indexes); more && bson_iter_next(&it);) {
      bson_t index;
      iter_doc(&index, &it);
      if (pass && makes_unique(o, c, &index)) return true;
      if (!pass && !strcmp(doc_str(&index, "name", ""), "_id_") && !collation_of(o->r->op->arena, &index, &c, NULL))
        return false;
    }
  }
  return false;
}

static bool check_unique(struct pipeline_output *o, struct error *err) {
  bson_t *body = arena_bson(o->r->op->arena), indexes;
  const struct collation *collation;
  if (!collation_of(o->r->op->arena, o->r->body, &collation, err)) return false;
  if (collation == NULL && o->w->n_on == 1 && strcmp(o->w->on[0], "_id") == 0) return true;
  bson_append_utf8(body, "listIndexes", -1, o->collection, -1);
  if (output_list(o, o->db, body, &indexes, err)) {
    if (any_makes_unique(o, &indexes, collation)) return true;
  } else if (err->code != ERR_NamespaceNotFound) {
    return false;
  }
  return error_set(err, o->by->not_unique, "Cannot find index to verify that join fields will be unique");
}

// Without `on` it is _id, and the shard key of a collection that has one.
static bool find_fields(struct merge *m, struct error *err) {
  struct pipeline_output *o = m->o;
  struct arena *a = o->r->op->arena;
  const bson_t *key;
  bson_iter_t it;
  if (o->w->n_on > 0) {
    m->on = o->w->on;
    m->n_on = o->w->n_on;
    m->by_id = is_on(m->on, m->n_on, "_id");
    return check_unique(o, err);
  }
  m->by_id = true;
  if (!o->by->shard_key(o->r, o->ns, &key, err)) return false;
  m->on = arena_alloc(a, ((key != NULL ? bson_count_keys(key) : 0) + 1) * sizeof *m->on);
  m->on[m->n_on++] = "_id";
  for (bool more = key != NULL && bson_iter_init(&it, key); more && bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "_id") != 0) m->on[m->n_on++] = bson_iter_key(&it);
  }
  return true;
}

static bool query_for(const struct merge *m, const bson_t *doc, const bson_t **out, struct error *err) {
  bson_t *q = arena_bson(m->o->r->op->arena);
  for (size_t i = 0; i < m->n_on; i++) {
    bson_value_t v;
    bool array = false, there = path_get_single(doc, m->on[i], &v, &array);
    if (array) return error_set(err, 51185, "$merge write error: 'on' field '%s' is an array", m->on[i]);
    if (!there || value_is_nullish(&v)) {
      return error_set(err, 51132, "$merge write error: 'on' field '%s' cannot be missing, null, undefined or an array",
                       m->on[i]);
    }
    bson_t condition;
    bson_append_document_begin(q, m->on[i], -1, &condition);
    doc_append_value(&condition, "$eq", &v);
    bson_append_document_end(q, &condition);
  }
  *out = q;
  return true;
}

// --- writing ---

static bool no_match(struct error *err) {
  return error_set(
      err, 13113,
      "$merge could not find a matching document in the target collection for at least one document in the "
      "source collection");
}

static void append_statement(const struct merge *m, bson_t *list, uint32_t i, const bson_t *q, const bson_t *doc) {
  static const char *const operators[] = {[MATCHED_MERGE] = "$set", [MATCHED_KEEP] = "$setOnInsert"};
  const struct writing_stage *w = m->o->w;
  char text[16];
  const char *key;
  size_t len = bson_uint32_to_string(i, &key, text, sizeof text);
  bson_t statement, u;
  bson_append_document_begin(list, key, (int)len, &statement);
  bson_append_document(&statement, "q", -1, q);
  if (w->matched == MATCHED_PIPELINE) {
    bson_append_array(&statement, "u", -1, w->update);
  } else if (w->matched == MATCHED_REPLACE) {
    bson_append_document(&statement, "u", -1, doc);
  } else {
    bson_append_document_begin(&statement, "u", -1, &u);
    bson_append_document(&u, operators[w->matched], -1, doc);
    bson_append_document_end(&statement, &u);
  }
  if (w->missing == MISSING_INSERT && w->matched != MATCHED_PIPELINE) bson_append_bool(&statement, "upsert", -1, true);
  bson_append_document_end(list, &statement);
}

static bool update_all(const struct merge *m, const bson_t *const *docs, size_t n, struct error *err) {
  bson_t *body = arena_bson(m->o->r->op->arena), list;
  bson_append_utf8(body, "update", -1, m->o->collection, -1);
  bson_append_array_begin(body, "updates", -1, &list);
  bool ok = true;
  for (size_t i = 0; ok && i < n; i++) {
    const bson_t *q;
    ok = query_for(m, docs[i], &q, err);
    if (ok) append_statement(m, &list, (uint32_t)i, q, docs[i]);
  }
  bson_append_array_end(body, &list);
  bson_append_bool(body, "ordered", -1, false);
  const bson_t *reply;
  if (!ok || !output_write(m->o, body, &reply, err)) return false;
  return m->o->w->missing != MISSING_FAIL || doc_i64(reply, "n", 0) == (int64_t)n || no_match(err);
}

static void append_variables(bson_t *body, const bson_t *values) {
  bson_t let, literal;
  bson_iter_t it;
  bson_append_document_begin(body, "let", -1, &let);
  for (bool more = bson_iter_init(&it, values); more && bson_iter_next(&it);) {
    bson_append_document_begin(&let, bson_iter_key(&it), -1, &literal);
    doc_append_iter(&literal, "$literal", &it);
    bson_append_document_end(&let, &literal);
  }
  bson_append_document_end(body, &let);
}

// One document by the stage's pipeline. Where there is none it is inserted as it came, which an upsert cannot say; one
// that somebody else inserts at that moment is changed after all.
static bool update_by_pipeline(const struct merge *m, const bson_t *doc, struct error *err) {
  struct arena *a = m->o->r->op->arena;
  const bson_t *q, *reply;
  bson_t *values = arena_bson(a);
  if (!query_for(m, doc, &q, err) || !writing_variables(m->o->w, a, doc, values, err)) return false;
  for (int tries = 10;; tries--) {
    bson_t *body = arena_bson(a), list;
    bson_append_utf8(body, "update", -1, m->o->collection, -1);
    bson_append_array_begin(body, "updates", -1, &list);
    append_statement(m, &list, 0, q, doc);
    bson_append_array_end(body, &list);
    append_variables(body, values);
    if (!output_write(m->o, body, &reply, err)) return false;
    if (doc_i64(reply, "n", 0) > 0 || m->o->w->missing == MISSING_DISCARD) return true;
    if (m->o->w->missing == MISSING_FAIL) return no_match(err);
    if (output_insert(m->o, m->o->collection, &doc, 1, err)) return true;
    if (err->code != ERR_DuplicateKey || tries == 0) return false;
  }
}

static bool merge_some(struct operation *op, void *ctx, bool *more, struct error *err) {
  const struct merge *m = ctx;
  const bson_t **docs;
  size_t n;
  if (!output_documents(m->o, &docs, &n, err)) return false;
  *more = n > 0;
  for (size_t i = 0; m->by_id && i < n; i++) docs[i] = doc_with_id(op->arena, docs[i]);
  if (n == 0) return true;
  if (m->o->w->matched == MATCHED_FAIL) {
    if (output_insert(m->o, m->o->collection, docs, n, err)) return true;
    return err->code == ERR_DuplicateKey ? error_prefix(err, "$merge with whenMatched: fail found an existing document "
                                                             "with the same values for the 'on' fields")
                                         : false;
  }
  if (m->o->w->matched != MATCHED_PIPELINE) return update_all(m, docs, n, err);
  for (size_t i = 0; i < n; i++) {
    if (!update_by_pipeline(m, docs[i], err)) return false;
  }
  return true;
}

bool output_merge(struct pipeline_output *o, struct error *err) {
  struct merge m = {.o = o};
  return find_fields(&m, err) && op_in_batches(o->r->op, merge_some, &m, err);
}
