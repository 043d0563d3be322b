// Small helpers that the node's commands share. They read optional fields and tie resources to an arena.
#include "common/node/internal.h"

#include "common/base/arena_held.h"
#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"

const bson_t *iter_child(struct arena *a, const bson_iter_t *it) {
  const bson_t *child = ITER_DOC(it);
  return bson_empty(child) ? arena_bson(a) : arena_bson_view(a, bson_get_data(child), child->len);
}

const bson_t *value_child(struct arena *a, const bson_value_t *v) {
  if (v->value_type != BSON_TYPE_DOCUMENT && v->value_type != BSON_TYPE_ARRAY) return arena_bson(a);
  return arena_bson_view(a, v->value.v_doc.data, v->value.v_doc.data_len);
}

bool optional_doc(struct arena *a, const bson_t *doc, const char *field, bool array, const bson_t **out,
                  struct error *err) {
  bson_iter_t it;
  *out = NULL;
  if (!doc_get(doc, field, &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (array ? !BSON_ITER_HOLDS_ARRAY(&it) : !BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_TypeMismatch, "Field '%s' must be an %s", field, array ? "array" : "object");
  }
  *out = iter_child(a, &it);
  return true;
}

bool failed_during(struct error *err, const char *work) {
  bool as_is = !work || !err || error_is_stale(err->code) || err->code == ERR_WriteConflict ||
               error_is_retriable(err->code) || error_is_interruption(err->code);
  return as_is ? false : error_prefix(err, "%s", work);
}

bool optional_count(const bson_t *doc, const char *field, int64_t *out, struct error *err) {
  bson_iter_t it;
  if (!doc_get(doc, field, &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!iter_is_number(&it)) return error_set(err, ERR_TypeMismatch, "Field '%s' must be a number", field);
  *out = iter_i64(&it);
  return *out >= 0 || field_below(err, field, 0, *out);
}

static void unref_collection(void *arg) {
  collection_unref(arg);
}

struct collection *collection_hold(struct arena *a, struct collection *c) {
  collection_ref(c);
  arena_on_free(a, unref_collection, c);
  return c;
}

struct arena *arena_child(struct arena *parent) {
  struct arena *child = arena_new();
  arena_on_free(parent, arena_release, child);
  arena_holds_arena(parent, child);
  return child;
}
