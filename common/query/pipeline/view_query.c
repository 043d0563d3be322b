// Commands on views as aggregates. See view_query.h.
#include "common/query/pipeline/view_query.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"

// --- the error ---

bool view_error(struct error *err, struct arena *a, const char *view, const struct resolved_view *v) {
  bson_t *extra = arena_bson(a), doc;
  BSON_APPEND_DOCUMENT_BEGIN(extra, "resolvedView", &doc);
  BSON_APPEND_UTF8(&doc, "ns", v->ns);
  doc_append_array(&doc, "pipeline", v->pipeline);
  if (v->collation) BSON_APPEND_DOCUMENT(&doc, "collation", v->collation);
  bson_append_document_end(extra, &doc);
  error_set(err, ERR_CommandOnShardedViewNotSupportedOnMongod, "Command on view %s must be executed by mongos", view);
  return error_extra(err, a, extra);
}

static const bson_t *child(struct arena *a, const bson_t *doc, const char *name) {
  bson_t view;
  return doc_doc(doc, name, &view) ? doc_copy(a, &view) : NULL;
}

bool view_of_error(struct arena *a, const struct error *err, struct resolved_view *out) {
  bson_t doc;
  if (err->code != ERR_CommandOnShardedViewNotSupportedOnMongod || !err->extra) return false;
  if (!doc_doc(err->extra, "resolvedView", &doc)) return false;
  *out = (struct resolved_view){arena_strdup(a, doc_str(&doc, "ns", "")), child(a, &doc, "pipeline"),
                                child(a, &doc, "collation")};
  if (!out->pipeline) out->pipeline = arena_bson(a);
  return strchr(out->ns, '.') != NULL;
}

// --- the command ---

static void add_stage(struct bson_array *to, const char *name, const bson_value_t *v) {
  bson_t *stage = BSON_ARRAY_BEGIN_DOC(to);
  doc_append_value(stage, name, v);
  bson_array_end_doc(to, stage);
}

static void add_all(struct bson_array *to, const bson_t *array) {
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) bson_array_add_iter(to, &it);
}

static void add_document(struct bson_array *to, const char *name, const bson_t *command, const char *field) {
  bson_t doc;
  bson_value_t v;
  if (doc_value(command, field, &v) && doc_doc(command, field, &doc) && !bson_empty(&doc)) add_stage(to, name, &v);
}

static void add_count(struct bson_array *to, const char *name, int64_t n) {
  bson_value_t v = value_int64(n);
  if (n > 0) add_stage(to, name, &v);
}

static void add_window(struct bson_array *to, const bson_t *command) {
  int64_t limit = doc_i64(command, "limit", 0);
  add_count(to, "$skip", doc_i64(command, "skip", 0));
  add_count(to, "$limit", limit < 0 ? -limit : limit);
}

[[nodiscard]] static bool refuse_options(const bson_t *command, struct error *err) {
  static const char *const options[] = {
      "min", "max", "returnKey", "showRecordId", "tailable", "noCursorTimeout", "allowPartialResults", NULL};
  for (size_t i = 0; options[i]; i++) {
    bson_iter_t it;
    if (!doc_get(command, options[i], &it) || (BSON_ITER_HOLDS_BOOL(&it) && !bson_iter_bool(&it))) continue;
    if (!strcmp(options[i], "tailable"))
      return error_set(err, ERR_InvalidPipelineOperator, "Tailable cursors are not supported in aggregation.");
    return error_set(err, ERR_InvalidPipelineOperator, "Option %s not supported in aggregation.", options[i]);
  }
  return true;
}

static bool is_natural(const bson_t *command) {
  bson_t sort;
  return doc_doc(command, "sort", &sort) && doc_has(&sort, "$natural");
}

[[nodiscard]] static bool add_find(struct bson_array *to, const bson_t *command, struct error *err) {
  if (!refuse_options(command, err)) return false;
  add_document(to, "$match", command, "filter");
  if (!is_natural(command)) add_document(to, "$sort", command, "sort");
  add_window(to, command);
  add_document(to, "$project", command, "projection");
  return true;
}

static void add_counting(struct bson_array *to, const bson_t *command) {
  bson_value_t name = value_str("n");
  add_document(to, "$match", command, "query");
  add_window(to, command);
  add_stage(to, "$count", &name);
}

static void add_distinct(struct arena *a, struct bson_array *to, const bson_t *command) {
  bson_t *reached = ARENA_BCON(a, "value", "{", "$_distinctValues", "[", "$$ROOT", "{", "$literal",
                               BCON_UTF8(doc_str(command, "key", "")), "}", "]", "}");
  bson_value_t replacement = value_doc(reached), field = value_str("$value");
  add_document(to, "$match", command, "query");
  add_stage(to, "$replaceWith", &replacement);
  add_stage(to, "$unwind", &field);
  bson_t *group = arena_bson(a);
  BSON_APPEND_NULL(group, "_id");
  BCON_APPEND(group, "values", "{", "$addToSet", BCON_UTF8("$value"), "}");
  bson_value_t v = value_doc(group);
  add_stage(to, "$group", &v);
}

[[nodiscard]] static bool check_collation(struct arena *a, const bson_t *command, const struct resolved_view *v,
                                          struct error *err) {
  const struct collation *given, *own = NULL;
  bson_t spec;
  if (!doc_doc(command, "collation", &spec) || bson_empty(&spec)) return true;
  if (!collation_of(a, command, &given, err)) return false;
  if (v->collation && !collation_parse(a, v->collation, &own, err)) return false;
  return collation_same(given, own) ||
         error_set(err, ERR_OptionNotSupportedOnView, "Cannot override a view's default collation");
}

// Copies the options that the aggregate takes over unchanged from any kind of command.
static void add_common(bson_t *to, const bson_t *command) {
  static const char *const same[] = {"let",
                                     "maxTimeMS",
                                     "readConcern",
                                     "$readPreference",
                                     "lsid",
                                     "txnNumber",
                                     "comment",
                                     "autocommit",
                                     "hint",
                                     "allowDiskUse",
                                     "explain",
                                     "apiVersion",
                                     "apiStrict",
                                     "apiDeprecationErrors",
                                     "bypassDocumentValidation",
                                     "writeConcern",
                                     NULL};
  for (size_t i = 0; same[i]; i++) doc_append_field(to, NULL, command, same[i]);
}

static void add_cursor(bson_t *to, const bson_t *command) {
  bson_iter_t it;
  if (doc_get(command, "cursor", &it)) {
    doc_append_iter(to, NULL, &it);
    return;
  }
  bson_t *cursor = DOC_BEGIN(to, "cursor");
  if (doc_get(command, "batchSize", &it) && !doc_bool(command, "singleBatch", false))
    doc_append_iter(cursor, NULL, &it);
  bson_append_document_end(to, cursor);
}

[[nodiscard]] static bool explain_on_view(struct arena *a, const bson_t *command, const bson_t *explained,
                                          const struct resolved_view *v, const bson_t **out, struct error *err) {
  const bson_t *aggregate;
  bson_t *body = arena_bson(a);
  if (!view_command(a, explained, v, &aggregate, err)) return false;
  BSON_APPEND_DOCUMENT(body, "explain", aggregate);
  doc_append_field(body, NULL, command, "verbosity");
  doc_append_field(body, NULL, command, "$readPreference");
  *out = body;
  return true;
}

bool view_command(struct arena *a, const bson_t *command, const struct resolved_view *v, const bson_t **out,
                  struct error *err) {
  const char *name = doc_first_key(command);
  bson_t explained;
  if (!strcmp(name, "explain") && doc_doc(command, name, &explained))
    return explain_on_view(a, command, &explained, v, out, err);
  struct bson_array stages = {.bson = arena_bson(a)};
  bson_t *body = arena_bson(a), pipeline;
  if (!check_collation(a, command, v, err)) return false;
  add_all(&stages, v->pipeline);
  if (!strcmp(name, "find") && !add_find(&stages, command, err)) return false;
  if (!strcmp(name, "count")) add_counting(&stages, command);
  if (!strcmp(name, "distinct")) add_distinct(a, &stages, command);
  if (!strcmp(name, "aggregate") && doc_doc(command, "pipeline", &pipeline)) add_all(&stages, &pipeline);
  BSON_APPEND_UTF8(body, "aggregate", strchr(v->ns, '.') + 1);
  doc_append_array(body, "pipeline", stages.bson);
  add_cursor(body, command);
  if (v->collation)
    BSON_APPEND_DOCUMENT(body, "collation", v->collation);
  else
    BCON_APPEND(body, "collation", "{", "locale", "simple", "}");
  add_common(body, command);
  *out = body;
  return true;
}

// --- the reply ---

// Fields that every reply gets when it is sent.
static bool belongs_to_reply(const char *name) {
  return name[0] == '$' || !strcmp(name, "ok") || !strcmp(name, "operationTime") || !strcmp(name, "readOnly");
}

// Copies a reply, and replaces the `ns` of its cursor.
static void reply_named(const bson_t *from, const char *ns, bson_t *to) {
  bson_iter_t field;
  for (bson_iter_t it = doc_iter(from); bson_iter_next(&it);) {
    if (belongs_to_reply(bson_iter_key(&it))) continue;
    if (strcmp(bson_iter_key(&it), "cursor") != 0 || !bson_iter_recurse(&it, &field)) {
      doc_append_iter(to, NULL, &it);
      continue;
    }
    bson_t *cursor = DOC_BEGIN(to, "cursor");
    while (bson_iter_next(&field))
      if (!strcmp(bson_iter_key(&field), "ns"))
        BSON_APPEND_UTF8(cursor, "ns", ns);
      else
        doc_append_iter(cursor, NULL, &field);
    bson_append_document_end(to, cursor);
  }
}

// Finds the only document in the aggregate's reply. Returns false if there is none.
static bool only_document(const bson_t *reply, bson_t *doc) {
  bson_t cursor, batch;
  return doc_doc(reply, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", &batch) && doc_doc(&batch, "0", doc);
}

void view_reply(const bson_t *command, const char *view, const bson_t *aggregated, bson_t *reply) {
  const char *name = doc_first_key(command);
  bson_t doc, values = BSON_INITIALIZER;
  bool any = only_document(aggregated, &doc);
  if (!strcmp(name, "count")) {
    doc_append_num(reply, "n", any ? doc_i64(&doc, "n", 0) : 0);
  } else if (!strcmp(name, "distinct")) {
    if (any) (void)doc_doc(&doc, "values", &values);
    doc_append_array(reply, "values", &values);
  } else {
    reply_named(aggregated, view, reply);
  }
}
