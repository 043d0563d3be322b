// Checks documents and prepares them for storage in a collection.
#include "common/node/crud/write_batch.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/with_id.h"
#include "common/node/internal.h"
#include "common/query/type_names.h"

bool document_id(const bson_t *doc, bson_value_t *id) {
  return doc_value(doc, "_id", id);
}

static bool is_container(const bson_iter_t *it) {
  return BSON_ITER_HOLDS_DOCUMENT(it) || BSON_ITER_HOLDS_ARRAY(it);
}

// Checks that no field within an _id begins with '$', except for the fields of a DBRef.
[[nodiscard]] static bool names_can_be_id(const bson_iter_t *id, struct error *err) {
  bson_iter_t it;
  if (!is_container(id) || !bson_iter_recurse(id, &it)) return true;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    bool dbref = !strcmp(name, "$ref") || !strcmp(name, "$id") || !strcmp(name, "$db");
    if (name[0] == '$' && !dbref) {
      return error_set(err, ERR_DollarPrefixedFieldName,
                       "_id fields may not contain '$'-prefixed fields: %s is not valid for storage.", name);
    }
    if (!names_can_be_id(&it, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool id_can_be(const bson_iter_t *it, struct error *err) {
  switch (bson_iter_type(it)) {
  case BSON_TYPE_ARRAY:
  case BSON_TYPE_REGEX:
  case BSON_TYPE_UNDEFINED:
    return error_set(err, ERR_InvalidIdField, "The '_id' value cannot be of type %s", type_name(bson_iter_type(it)));
  default: return names_can_be_id(it, err);
  }
}

static bool is_zero_timestamp(const bson_iter_t *it) {
  return BSON_ITER_HOLDS_TIMESTAMP(it) && iter_timestamp(it) == 0 && strcmp(bson_iter_key(it), "_id") != 0;
}

const bson_t *document_with_times(struct request *r, struct arena *a, const bson_t *doc) {
  bson_iter_t it;
  bool any = false;
  for (struct elements e = elements_of(doc); !any && elements_next(&e);)
    any = e.data[e.at] == BSON_TYPE_TIMESTAMP && elements_iter(&e, &it) && is_zero_timestamp(&it);
  if (!any || doc_bool(r->body, "bypassEmptyTsReplacement", false)) return doc;
  bson_t *out = arena_bson(a);
  for (bson_iter_init(&it, doc); bson_iter_next(&it);) {
    if (is_zero_timestamp(&it)) {
      doc_append_ts(out, bson_iter_key(&it), cluster_clock_tick(&request_node(r)->clock));
    } else {
      doc_append_iter(out, NULL, &it);
    }
  }
  return out;
}

// Finds the _id and checks its value. id->at stays 0 if the document has none.
[[nodiscard]] static bool inspect(const bson_t *doc, bool allows_array, struct elements *id, struct error *err) {
  bson_iter_t it;
  for (struct elements e = elements_of(doc); elements_next(&e);) {
    const char *name = elements_name(&e);
    if (name[0] != '_' || strcmp(name, "_id") || !elements_iter(&e, &it)) continue;
    if (id->at) return error_set(err, ERR_BadValue, "can't have multiple _id fields in one document");
    if (!(allows_array && BSON_ITER_HOLDS_ARRAY(&it) ? names_can_be_id : id_can_be)(&it, err)) return false;
    *id = e;
  }
  return true;
}

static const bson_t *move_to_front(struct arena *a, const struct elements *e) {
  enum { HEAD = sizeof(uint32_t) };
  uint8_t *moved = arena_memdup(a, e->data, e->end + 1);
  memcpy(moved + HEAD, e->data + e->at, e->next - e->at);
  memcpy(moved + HEAD + e->next - e->at, e->data + HEAD, e->at - HEAD);
  return arena_bson_view(a, moved, e->end + 1);
}

[[nodiscard]] static bool with_id_first(struct arena *a, const bson_t *doc, bool allows_array, const bson_t **out,
                                        struct error *err) {
  struct elements id = {0};
  if (!inspect(doc, allows_array, &id, err)) return false;
  if (doc->len > DOC_MAX_BYTES) {
    return error_set(err, ERR_BSONObjectTooLarge, "object to insert too large. size in bytes: %u, max size: %d",
                     doc->len, DOC_MAX_BYTES);
  }
  if (!doc_nests_within(bson_get_data(doc), doc->len, DOC_MAX_STORED_DEPTH)) {
    return error_set(err, ERR_Overflow, "cannot insert document because it exceeds %d levels of nesting",
                     DOC_MAX_STORED_DEPTH + 1);
  }
  *out = !id.at ? doc_with_id(a, doc) : id.at == sizeof(uint32_t) ? doc : move_to_front(a, &id);
  return true;
}

bool document_for_insert(struct arena *a, const bson_t *doc, const bson_t **out, struct error *err) {
  return with_id_first(a, doc, false, out, err);
}

bool measurement_for_insert(struct arena *a, const bson_t *doc, const bson_t **out, struct error *err) {
  return with_id_first(a, doc, true, out, err);
}
