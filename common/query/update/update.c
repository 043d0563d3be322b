// Applies updates to documents, and builds the document of an upsert.
#include <string.h>

#include "common/base/memory.h"
#include "common/bson/compare.h"
#include "common/query/transform.h"
#include "common/query/type_names.h"
#include "common/query/update/update_internal.h"
#include "common/query/variables.h"

bool update_is_replacement(const struct update *u) {
  return u->kind == UPDATE_REPLACEMENT;
}

// --- checks of the new document ---

static bool check_id(const struct update *u, const struct update_run *r, const bson_t *after) {
  bson_value_t old, new;
  bool had = doc_value(r->doc, "_id", &old), has = doc_value(after, "_id", &new), whole = u->kind != UPDATE_OPERATORS;
  if (r->insert && u->kind == UPDATE_REPLACEMENT && has && value_is_array(&new)) {
    return error_set(r->err, ERR_NotSingleValueField,
                     "After applying the update to the document, the (immutable) field '_id' was found to be an array "
                     "or array descendant.");
  }
  if (!had) return true;
  // A replacement can have an equal _id of another type, such as 1.0 for 1. Operators must leave the same bytes.
  if (whole && has && value_compare(&old, &new) == 0) return true;
  bson_t *x = arena_bson(r->arena), *y = arena_bson(r->arena);
  doc_append_value(x, "", &old);
  if (has) doc_append_value(y, "", &new);
  if (doc_equal_bytes(x, y)) return true;
  if (whole && has && (value_is_array(&new) || new.value_type == BSON_TYPE_REGEX))
    return error_set(r->err, ERR_InvalidIdField, "The '_id' value cannot be of type %s", type_name(new.value_type));
  if (whole) {
    return error_set(r->err, ERR_ImmutableField,
                     "After applying the update, the (immutable) field '_id' was found to have been "
                     "altered to _id: %s",
                     has ? value_text(r->arena, &new) : "(removed)");
  }
  return error_set(r->err, ERR_ImmutableField,
                   "Performing an update on the path '_id' would modify the immutable field '_id'");
}

static bool check_result(const struct update *u, const struct update_run *r, const bson_t *out) {
  if (out->len > DOC_MAX_BYTES) {
    return error_set(r->err, r->insert ? 17420 : 17419, "%s is larger than %d",
                     r->insert ? "Document to upsert" : "Resulting document after update", DOC_MAX_BYTES);
  }
  if (u->deepens && !doc_nests_within(bson_get_data(out), out->len, DOC_MAX_STORED_DEPTH)) {
    return error_set(r->err, ERR_Overflow, "Document exceeds maximum nesting depth of %d", DOC_MAX_STORED_DEPTH + 1);
  }
  return check_id(u, r, out);
}

// --- operators, replacements and pipelines ---

static bool id_is_first(const bson_t *doc) {
  return strcmp(doc_first_key(doc), "_id") == 0;
}

// The document with this _id as its first field.
static const bson_t *led_by(struct arena *a, const bson_value_t *id, const bson_t *doc) {
  bson_t *out = arena_bson(a);
  doc_append_value(out, "_id", id);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "_id") != 0) doc_append_value(out, bson_iter_key(&it), bson_iter_value(&it));
  }
  return out;
}

// Completes a document that replaces the old version, by putting its _id first. If it has no _id, it gets the old one.
// MongoDB compares the versions before it does that, so a replacement that does not begin with the _id always counts as
// a change, unless it is empty.
static const bson_t *whole(struct update_run *r, const bson_t *doc) {
  bson_value_t id;
  r->rewrote = !bson_empty(doc) && !id_is_first(doc);
  if (id_is_first(doc) || (!doc_value(doc, "_id", &id) && !doc_value(r->doc, "_id", &id))) return doc;
  return led_by(r->arena, &id, doc);
}

static bool run_pipeline(const struct update *u, struct update_run *r, const bson_t **out) {
  const bson_t *doc = r->doc;
  u->vars->now_ms = r->now_ms;
  for (size_t i = 0; i < u->n_stages; i++) {
    if (!transform_apply(u->stages[i], r->arena, doc, &doc, r->err) || !memory_check(r->err)) return false;
  }
  *out = whole(r, doc);
  return true;
}

static bool run(const struct update *u, struct update_run *r, const bson_t **out) {
  if (u->kind == UPDATE_REPLACEMENT) {
    *out = whole(r, u->replacement);
  } else if (u->kind == UPDATE_PIPELINE) {
    if (!run_pipeline(u, r, out)) return false;
  } else {
    bson_t *doc = arena_bson(r->arena);
    *out = doc;
    if (!update_apply_tree(u->root, r, doc)) return false;
  }
  // An array filter or a condition that the budget has interrupted just returns false, so check the budget again to
  // report the error.
  return budget_spend(u->budget, 1, r->err) && check_result(u, r, *out);
}

bool update_apply(const struct update *u, struct arena *a, const bson_t *doc, int position, int64_t now_ms, bool insert,
                  const bson_t **out, bool *modified, struct error *err) {
  struct update_run r = {a, doc, position, now_ms, insert, err, u->budget, false};
  *modified = false;
  if (!run(u, &r, out)) return false;
  *modified = r.rewrote || !doc_equal_bytes(doc, *out);
  if (*out == doc) *out = doc_copy(a, doc);
  return true;
}

// --- upserts ---

struct equalities {
  struct update_parser parser;
  bool ok;
};

// An equality of the filter becomes a field of the new document.
static bool take_equality(void *ctx, const char *path, const bson_value_t *v) {
  struct equalities *e = ctx;
  if (path[0] == '$') return true;
  struct update_leaf *l = arena_zalloc(e->parser.arena, sizeof *l);
  *l = (struct update_leaf){.op = update_operator_find("$set"), .path = path, .value = *v};
  struct error *err = e->parser.err;
  struct error why = {0};
  e->parser.err = &why;
  e->ok = update_tree_leaf(&e->parser, path, l);
  e->parser.err = err;
  if (e->ok) return true;
  if (why.code == 40) {
    return error_set(err, ERR_NotSingleValueField, "cannot infer query fields to set, path '%s' is matched twice",
                     path);
  }
  if (err) *err = why;
  return false;
}

// Builds a document from the filter's equalities. For a replacement, it takes only the _id.
[[nodiscard]] static bool document_of_filter(const struct update *u, struct arena *a, const struct match *m,
                                             const bson_t **out, struct error *err) {
  bson_t *doc = arena_bson(a), *empty = arena_bson(a);
  bson_value_t id;
  *out = doc;
  if (u->kind == UPDATE_REPLACEMENT) {
    if (match_equality(m, "_id", &id)) doc_append_value(doc, "_id", &id);
    return true;
  }
  struct update_node *root = arena_zalloc(a, sizeof *root);
  root->name = root->path = "";
  struct equalities e = {.parser = {.arena = a, .root = root, .budget = u->budget, .err = err}, .ok = true};
  match_each_equality(m, take_equality, &e);
  if (!e.ok || !update_tree_sort(root, u->budget, err)) return false;
  struct update_run r = {.arena = a, .doc = empty, .position = -1, .insert = true, .err = err, .budget = u->budget};
  return update_apply_tree(root, &r, doc);
}

static const bson_t *with_id(struct arena *a, const bson_t *doc) {
  bson_value_t id;
  if (id_is_first(doc)) return doc;
  if (!doc_value(doc, "_id", &id)) {
    id = (bson_value_t){.value_type = BSON_TYPE_OID};
    bson_oid_init(&id.value.v_oid, NULL);
  }
  return led_by(a, &id, doc);
}

bool update_check_upsert_filter(const struct match *m, struct error *err) {
  return !match_has_expr(m) ||
         error_set(err, ERR_QueryFeatureNotAllowed, "$expr is not allowed in the query predicate for an upsert");
}

bool update_upsert_document(const struct update *u, struct arena *a, const struct match *m, int64_t now_ms,
                            const bson_t **out, struct error *err) {
  const bson_t *start, *result;
  if (!document_of_filter(u, a, m, &start, err)) return false;
  struct update_run r = {a, start, -1, now_ms, true, err, u->budget, false};
  if (!run(u, &r, &result)) return false;
  *out = with_id(a, result);
  return true;
}
