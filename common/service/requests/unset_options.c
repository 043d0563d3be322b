// See unset_options.h.
#include "common/service/requests/unset_options.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"

// MongoDB rejects null for the other generic fields, such as writeConcern and maxTimeMS.
static const char nullable[] = "readConcern lsid txnNumber autocommit startTransaction stmtId apiVersion apiStrict "
                               "apiDeprecationErrors";

static bool is_null_among(const char *names, const bson_iter_t *it) {
  return BSON_ITER_HOLDS_NULL(it) && known_fields_contain(names, bson_iter_key(it));
}

static bool is_unset_in_concern(const bson_iter_t *concern, const bson_iter_t *it) {
  if (!strcmp(bson_iter_key(concern), "readConcern")) return is_null_among("level provenance", it);
  return is_null_among("j fsync provenance", it) || (!iter_is_number(it) && !strcmp(bson_iter_key(it), "wtimeout"));
}

bool unset_options_in(const bson_iter_t *field) {
  if (!BSON_ITER_HOLDS_DOCUMENT(field)) return is_null_among(nullable, field);
  const char *name = bson_iter_key(field);
  if (strcmp(name, "readConcern") != 0 && strcmp(name, "writeConcern") != 0) return false;
  for (bson_iter_t it = iter_children(field); bson_iter_next(&it);)
    if (is_unset_in_concern(field, &it)) return true;
  return false;
}

static void append_concern(struct arena *a, const bson_iter_t *concern, bson_t *to) {
  bson_t *rest = arena_bson(a);
  for (bson_iter_t it = iter_children(concern); bson_iter_next(&it);)
    if (!is_unset_in_concern(concern, &it)) doc_append_iter(rest, NULL, &it);
  if (!bson_empty(rest)) BSON_APPEND_DOCUMENT(to, bson_iter_key(concern), rest);
}

const bson_t *unset_options_remove(struct arena *a, const bson_t *command) {
  bson_t *out = arena_bson(a);
  for (bson_iter_t it = doc_iter(command); bson_iter_next(&it);) {
    if (bson_empty(out) || !unset_options_in(&it)) // the first field names the command
      doc_append_iter(out, NULL, &it);
    else if (BSON_ITER_HOLDS_DOCUMENT(&it))
      append_concern(a, &it, out);
  }
  return out;
}
