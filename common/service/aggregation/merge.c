// Implements $merge, which sends one write statement for each document.
#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "common/bson/with_id.h"
#include "common/service/aggregation/target.h"
#include "common/query/values.h"

struct merge {
  struct pipeline_output *o;
  const char **on;
  size_t n_on;
  bool by_id; // the `on` fields include _id
  struct target_state original;
  bool needs_index;                  // only a unique index makes the `on` fields identify a document
  const struct collation *collation; // of that index; as in MongoDB, the updates use the target's default
};

// --- the fields that identify a document ---

static bool is_on(const char *const *on, size_t n_on, const char *path) {
  for (size_t i = 0; i < n_on; i++) {
    if (strcmp(on[i], path) == 0) return true;
  }
  return false;
}

// Returns true if the index is unique on exactly the `on` fields. A sparse index qualifies, because the fields cannot
// be missing.
static bool makes_unique(const struct pipeline_output *o, const struct collation *c, const bson_t *index) {
  const struct collation *own;
  bson_t key;
  size_t n = 0;
  if (!collation_of(o->r->op->arena, index, &own, NULL) || !collation_same(own, c)) return false;
  if (!doc_doc(index, "key", &key) || doc_has(index, "partialFilterExpression")) return false;
  for (bson_iter_t it = doc_iter(&key); bson_iter_next(&it); n++) {
    if (!is_on(o->w->on, o->w->n_on, bson_iter_key(&it))) return false;
  }
  return n == o->w->n_on && (doc_bool(index, "unique", false) || strcmp(doc_str(index, "name", ""), "_id_") == 0);
}

static bool has_unique_index(const struct merge *m, const struct target_state *target) {
  for (bson_iter_t it = doc_iter(target->indexes); bson_iter_next(&it);) {
    const bson_t *index = ITER_DOC(&it);
    if (makes_unique(m->o, m->collation, index)) return true;
  }
  return false;
}

[[nodiscard]] static bool not_unique(const struct merge *m, struct error *err) {
  return error_set(err, m->o->by->not_unique, "Cannot find index to verify that join fields will be unique");
}

// Sets the pipeline's collation, which is the request's or else the default of the source.
[[nodiscard]] static bool use_pipeline_collation(struct merge *m, bool *requested, struct error *err) {
  struct request *r = m->o->r;
  struct target_state source = {.options = r->body};
  bson_t spec;
  *requested = doc_doc(r->body, "collation", &spec) && !bson_empty(&spec);
  if (!*requested && r->coll && !target_read_options(m->o, r->db, r->coll, &source, err)) return false;
  return collation_of(r->op->arena, source.options, &m->collation, err);
}

[[nodiscard]] static bool choose_index(struct merge *m, struct error *err) {
  bool requested, only_id = m->n_on == 1 && m->by_id;
  if (!use_pipeline_collation(m, &requested, err)) return false;
  m->needs_index = !only_id;
  if (has_unique_index(m, &m->original)) return true;
  return (only_id && !m->original.exists && (!requested || !m->collation)) || not_unique(m, err);
}

// Chooses the fields that identify a document. If the stage has no `on`, they are _id and the target's shard key.
[[nodiscard]] static bool find_fields(struct merge *m, struct error *err) {
  struct pipeline_output *o = m->o;
  const bson_t *key = m->original.shard_key;
  if (o->w->n_on > 0) {
    m->on = o->w->on;
    m->n_on = o->w->n_on;
    m->by_id = is_on(m->on, m->n_on, "_id");
    return choose_index(m, err);
  }
  m->by_id = true;
  m->on = arena_alloc(o->r->op->arena, ((key != NULL ? bson_count_keys(key) : 0) + 1) * sizeof *m->on);
  m->on[m->n_on++] = "_id";
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "_id") != 0) m->on[m->n_on++] = bson_iter_key(&it);
  }
  return true;
}

[[nodiscard]] static bool target_is_gone(const struct merge *m, struct error *err) {
  return error_set(err, ERR_QueryPlanKilled, "the target %s was dropped, renamed or replaced during $merge", m->o->ns);
}

// Fails if the target has changed in a way that makes further writes, or a report of success, wrong. The error is not
// one that a router retries, because the writes that were made must not be repeated.
[[nodiscard]] static bool check_target(struct merge *m, struct error *err) {
  struct target_state now;
  const bson_t *key = m->original.shard_key;
  if (!target_read(m->o, &now, err) || !collection_kind_allows(now.kind, FEATURE_MERGE_TARGET, m->o->ns, err))
    return false;
  if (m->original.exists && memcmp(now.uuid, m->original.uuid, sizeof now.uuid) != 0) return target_is_gone(m, err);
  if (!key != !now.shard_key || (key && doc_compare(key, now.shard_key) != 0))
    return error_set(err, ERR_QueryPlanKilled, "the shard key of the target %s changed during $merge", m->o->ns);
  if (m->needs_index && !has_unique_index(m, &now)) return not_unique(m, err);
  m->original.exists = now.exists;
  memcpy(m->original.uuid, now.uuid, sizeof now.uuid);
  return true;
}

// The first write must not create the target implicitly, because each write names the target by its UUID.
[[nodiscard]] static bool create_target(struct merge *m, struct error *err) {
  const bson_t *reply;
  bson_t *body = doc_of_str(m->o->r->op->arena, "create", m->o->collection);
  if (!output_define(m->o, body, &reply, err) && err->code != ERR_NamespaceExists) return false;
  return check_target(m, err) && (m->original.exists || target_is_gone(m, err));
}

[[nodiscard]] static bool query_for(const struct merge *m, const bson_t *doc, const bson_t **out, struct error *err) {
  bson_t *q = arena_bson(m->o->r->op->arena);
  for (size_t i = 0; i < m->n_on; i++) {
    bson_value_t v;
    bool array = false, there = path_get_single(doc, m->on[i], &v, &array);
    if (array) return error_set(err, 51185, "$merge write error: 'on' field '%s' is an array", m->on[i]);
    if (!there || value_is_nullish(&v)) {
      return error_set(err, 51132, "$merge write error: 'on' field '%s' cannot be missing, null, undefined or an array",
                       m->on[i]);
    }
    bson_t *condition = DOC_BEGIN(q, m->on[i]);
    doc_append_value(condition, "$eq", &v);
    bson_append_document_end(q, condition);
  }
  *out = q;
  return true;
}

// --- writing ---

[[nodiscard]] static bool no_match(struct error *err) {
  return error_set(
      err, 13113,
      "$merge could not find a matching document in the target collection for at least one document in the "
      "source collection");
}

[[nodiscard]] static bool add_statement(const struct merge *m, struct bson_array *list, const bson_t *doc,
                                        struct error *err) {
  static const char *const operators[] = {[MATCHED_MERGE] = "$set", [MATCHED_KEEP] = "$setOnInsert"};
  const struct writing_stage *w = m->o->w;
  struct arena *a = m->o->r->op->arena;
  bson_t *statement = arena_bson(a);
  const bson_t *q = NULL;
  if (!query_for(m, doc, &q, err)) return false;
  BSON_APPEND_DOCUMENT(statement, "q", q);
  if (w->matched == MATCHED_PIPELINE) {
    bson_t *constants = arena_bson(a);
    if (!writing_variables(w, a, doc, constants, err)) return false;
    BSON_APPEND_ARRAY(statement, "u", w->update);
    BSON_APPEND_DOCUMENT(statement, "c", constants);
    if (w->missing == MISSING_INSERT) BSON_APPEND_BOOL(statement, "upsertSupplied", true);
  } else if (w->matched == MATCHED_REPLACE) {
    BSON_APPEND_DOCUMENT(statement, "u", doc);
  } else {
    BCON_APPEND(statement, "u", "{", BCON_UTF8(operators[w->matched]), BCON_DOCUMENT((bson_t *)doc), "}");
  }
  if (w->missing == MISSING_INSERT) BSON_APPEND_BOOL(statement, "upsert", true);
  bson_array_add(list, statement);
  return true;
}

// Sends one command. Adds the number of documents that were matched or inserted to *written.
[[nodiscard]] static bool send_updates(const struct merge *m, const bson_t *statements, int64_t *written,
                                       struct error *err) {
  bson_t *body = arena_bson(m->o->r->op->arena), let;
  const bson_t *reply;
  BSON_APPEND_UTF8(body, "update", m->o->collection);
  BSON_APPEND_ARRAY(body, "updates", statements);
  BSON_APPEND_BOOL(body, "ordered", false);
  if (m->o->w->matched == MATCHED_PIPELINE && doc_doc(m->o->r->body, "let", &let))
    BSON_APPEND_DOCUMENT(body, "let", &let);
  if (!output_write(m->o, m->original.exists ? m->original.uuid : NULL, body, &reply, err)) return false;
  *written += doc_i64(reply, "n", 0);
  return true;
}

[[nodiscard]] static bool update_all(const struct merge *m, const bson_t *const *docs, size_t n, struct error *err) {
  enum { COMMAND_BYTES = 8 * 1024 * 1024 }; // each statement repeats the pipeline and its variables
  int64_t written = 0;
  for (size_t i = 0; i < n;) {
    struct bson_array list = {.bson = arena_bson(m->o->r->op->arena)};
    while (i < n && list.bytes < COMMAND_BYTES)
      if (!add_statement(m, &list, docs[i++], err)) return false;
    if (!send_updates(m, list.bson, &written, err)) return false;
  }
  return m->o->w->missing != MISSING_FAIL || written == (int64_t)n || no_match(err);
}

[[nodiscard]] static bool insert_all(const struct merge *m, const bson_t *const *docs, size_t n, struct error *err) {
  if (output_insert(m->o, m->o->collection, m->original.uuid, docs, n, err)) return true;
  return err->code == ERR_DuplicateKey &&
         error_prefix(err, "$merge with whenMatched: fail found an existing document with the same values for the "
                           "'on' fields");
}

[[nodiscard]] static bool merge_some(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct merge *m = ctx;
  const bson_t **docs;
  size_t n;
  // The check follows the read, which can take long. The last round checks after all writes.
  if (!output_documents(m->o, &docs, &n, err) || !check_target(m, err)) return false;
  *more = n > 0;
  for (size_t i = 0; m->by_id && i < n; i++) docs[i] = doc_with_id(op->arena, docs[i]);
  if (n == 0) return true;
  if (!m->original.exists && m->o->w->missing == MISSING_INSERT && !create_target(m, err)) return false;
  if ((m->o->w->matched == MATCHED_FAIL ? insert_all : update_all)(m, docs, n, err)) return true;
  return err->code == ERR_CollectionUUIDMismatch && target_is_gone(m, err);
}

bool output_merge(struct pipeline_output *o, struct error *err) {
  struct merge m = {.o = o};
  bool other_database = strcmp(o->db, o->r->db) != 0;
  if (other_database && o->by->check_database && !o->by->check_database(o->r, o->db, err)) return false;
  return target_read(o, &m.original, err) &&
         collection_kind_allows(m.original.kind, FEATURE_MERGE_TARGET, o->ns, err) && find_fields(&m, err) &&
         op_in_batches(o->r->op, merge_some, &m, err);
}
