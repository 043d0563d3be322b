// changeStreamPreAndPostImages of collections. See images.h.
#include "common/node/catalog/images.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/query/type_names.h"

static const char option[] = "changeStreamPreAndPostImages";

[[nodiscard]] static bool wrong_type(const char *command, const char *field, const bson_iter_t *it,
                                     const char *expected, struct error *err) {
  return error_set(err, ERR_TypeMismatch, "BSON field '%s.%s%s' is the wrong type '%s', expected type '%s'", command,
                   option, field, type_name(bson_iter_type(it)), expected);
}

bool images_check(const char *command, const bson_t *body, struct error *err) {
  bson_iter_t it;
  bool given = false;
  if (!doc_get(body, option, &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return wrong_type(command, "", &it, "object", err);
  for (bson_iter_t field = iter_children(&it); bson_iter_next(&field);) {
    if (strcmp(bson_iter_key(&field), "enabled") != 0)
      return error_set(err, ERR_IDLUnknownField, "BSON field '%s.%s.%s' is an unknown field.", command, option,
                       bson_iter_key(&field));
    if (!BSON_ITER_HOLDS_BOOL(&field)) return wrong_type(command, ".enabled", &field, "bool", err);
    given = true;
  }
  return given || error_set(err, ERR_IDLFailedToParse, "BSON field '%s.%s.enabled' is missing but a required field",
                            command, option);
}

const bson_t *images_options(struct arena *a, const bson_t *options, const bson_t *body) {
  bson_iter_t it;
  if (!doc_get(body, option, &it) || BSON_ITER_HOLDS_NULL(&it)) return options;
  bson_t *out = DOC_WITHOUT(a, options, option);
  const bson_t *images = ITER_DOC(&it);
  if (doc_bool(images, "enabled", false)) doc_append_iter(out, NULL, &it);
  return out;
}
