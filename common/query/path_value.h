// Field names and paths that a request gives as string values.
#ifndef SHARDLET_QUERY_PATH_VALUE_H
#define SHARDLET_QUERY_PATH_VALUE_H

#include <string.h>

#include "common/base/error.h"

// Returns whether the string `v` contains a NUL byte. As a field name, it would be cut there and name another field.
static inline bool string_has_nul(const bson_value_t *v) {
  return memchr(v->value.v_utf8.str, 0, v->value.v_utf8.len) != NULL;
}

// Rejects the string `v` as a path if it contains a NUL byte (error 16411).
[[nodiscard]] static inline bool path_value_check(const bson_value_t *v, struct error *err) {
  return !string_has_nul(v) || error_set(err, 16411, "FieldPath field names may not contain a NUL byte");
}

#endif
