// Walking dotted paths.
#include "common/bson/path.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/hash.h"

size_t path_part_length(const char *path, size_t most) {
  size_t len = 0;
  while (len < most && path[len] && path[len] != '.') len++;
  return len;
}

// Finds the field that the first component of `path` names. Sets *rest to the path after its dot, or to NULL.
static bool find_component(const bson_t *doc, const char *path, bson_iter_t *it, const char **rest) {
  size_t len = path_part_length(path, doc->len);
  *rest = path[len] == '.' ? path + len + 1 : NULL;
  return doc_get_n(doc, path, len, it);
}

static bool is_container(const bson_iter_t *it) {
  return BSON_ITER_HOLDS_DOCUMENT(it) || BSON_ITER_HOLDS_ARRAY(it);
}

bool path_fits(const char *path, struct error *err) {
  int parts = 1;
  for (const char *c = strchr(path, '.'); c; c = strchr(c + 1, '.')) parts++;
  return parts <= DOC_MAX_DEPTH || error_set(err, ERR_Overflow, "FieldPath is too long");
}

[[nodiscard]] static bool check_part(const char *part, size_t len, struct error *err) {
  static const char advice[] =
      "Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: ";
  if (len == 0) return error_set(err, 15998, "%sFieldPath field names may not be empty strings.", advice);
  bool dbref = (len == 3 && !strncmp(part, "$id", 3)) || (len == 4 && !strncmp(part, "$ref", 4)) ||
               (len == 3 && !strncmp(part, "$db", 3));
  return part[0] != '$' || dbref ||
         error_set(err, 16410, "%sFieldPath field names may not start with '$', given '%.*s'.", advice, (int)len, part);
}

bool path_check(const char *path, struct error *err) {
  size_t len = strlen(path);
  if (len == 0) return error_set(err, 40352, "FieldPath cannot be constructed with empty string");
  if (path[len - 1] == '.') return error_set(err, 40353, "FieldPath must not end with a '.'.");
  for (const char *at = path;; at += len + 1) {
    len = strcspn(at, ".");
    if (!check_part(at, len, err)) return false;
    if (!at[len]) return path_fits(path, err);
  }
}

bool path_get(const bson_t *doc, const char *path, bson_value_t *out) {
  bson_t at;
  doc_view(&at, bson_get_data(doc), doc->len);
  for (;;) {
    bson_iter_t it;
    const char *rest;
    if (!find_component(&at, path, &it, &rest)) return false;
    if (!rest) {
      *out = *bson_iter_value(&it);
      return true;
    }
    if (!is_container(&it)) return false;
    iter_doc(&at, &it);
    path = rest;
  }
}

bool path_part_is_digits(const char *path, size_t len) {
  size_t digits = 0;
  while (digits < len && path[digits] >= '0' && path[digits] <= '9') digits++;
  return len > 0 && digits == len;
}

// Whether the component is a number matters even if it is longer than the whole array, so at least LEAST_READ bytes of
// it are read.
static bool is_index(const char *path, const bson_t *array) {
  enum { LEAST_READ = 128 };
  size_t len = path_part_length(path, BSON_MAX(array->len, LEAST_READ));
  return path_part_is_digits(path, len) && (len == 1 || path[0] != '0');
}

static bool each_in_document(const bson_t *doc, const char *path, bool (*fn)(void *ctx, const bson_value_t *v),
                             void *ctx);

static bool each_in_array(const bson_t *array, const char *path, bool (*fn)(void *ctx, const bson_value_t *v),
                          void *ctx) {
  bson_iter_t it;
  const char *rest;
  if (is_index(path, array)) {
    if (!find_component(array, path, &it, &rest)) return true;
    if (!rest) return fn(ctx, bson_iter_value(&it));
    if (!is_container(&it)) return true;
    const bson_t *inner = ITER_DOC(&it);
    return BSON_ITER_HOLDS_ARRAY(&it) ? each_in_array(inner, rest, fn, ctx) : each_in_document(inner, rest, fn, ctx);
  }
  for (it = doc_iter(array); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) continue;
    const bson_t *inner = ITER_DOC(&it);
    if (!each_in_document(inner, path, fn, ctx)) return false;
  }
  return true;
}

static bool each_in_document(const bson_t *doc, const char *path, bool (*fn)(void *ctx, const bson_value_t *v),
                             void *ctx) {
  bson_iter_t it;
  const char *rest;
  if (!find_component(doc, path, &it, &rest)) return fn(ctx, NULL);
  if (!rest) return fn(ctx, bson_iter_value(&it));
  if (!is_container(&it)) return fn(ctx, NULL);
  const bson_t *inner = ITER_DOC(&it);
  return BSON_ITER_HOLDS_ARRAY(&it) ? each_in_array(inner, rest, fn, ctx) : each_in_document(inner, rest, fn, ctx);
}

bool path_each(const bson_t *doc, const char *path, bool (*fn)(void *ctx, const bson_value_t *v), void *ctx) {
  return each_in_document(doc, path, fn, ctx);
}

bool path_get_single(const bson_t *doc, const char *path, bson_value_t *out, bool *array) {
  *array = false;
  for (struct elements e = elements_of(doc);; e = elements_in(e.data + e.value, e.next - e.value)) {
    const char *end = strchrnul(path, '.');
    if (!elements_find(&e, path, (size_t)(end - path))) return false;
    *array = e.data[e.at] == BSON_TYPE_ARRAY;
    if (!*end) return !*array && elements_value(&e, out);
    if (e.data[e.at] != BSON_TYPE_DOCUMENT) return false;
    path = end + 1;
  }
}

[[nodiscard]] static bool refuse_array(struct error *err) {
  return error_set(err, ERR_ShardKeyNotFound, "Shard key cannot contain array values or array descendants.");
}

bool path_extract_key(struct arena *a, const bson_t *doc, const bson_t *pattern, bool missing_null, bson_t **out,
                      struct error *err) {
  bson_t *key = arena_bson(a);
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    bson_value_t v;
    bool array;
    if (!path_get_single(doc, path, &v, &array)) {
      if (array) return refuse_array(err);
      if (!missing_null) return error_set(err, ERR_ShardKeyNotFound, "the key field '%s' is missing", path);
      v = value_null();
    }
    doc_append_value(key, path, &v);
  }
  *out = key;
  return true;
}

// An unsharded collection that has moved has the key {_id: 1}, and the _id of a measurement can be an array.
static bool get_whole_id(const bson_t *doc, const bson_t *pattern, const char *path, bson_value_t *out) {
  return strcmp(path, "_id") == 0 && bson_count_keys(pattern) == 1 && doc_value(doc, path, out);
}

bool path_shard_point(struct arena *a, const bson_t *doc, const bson_t *pattern, struct shard_point *out,
                      struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  for (struct elements e = elements_of(pattern); elements_next(&e);) {
    bson_value_t v;
    bool array;
    if (!path_get_single(doc, elements_name(&e), &v, &array)) {
      if (!array)
        v = value_null();
      else if (!get_whole_id(doc, pattern, elements_name(&e), &v))
        return refuse_array(err);
    }
    if (e.data[e.at] == BSON_TYPE_UTF8) v = value_int64(bson_hash64(&v, 0));
    key_append(&encoded, &v, false);
  }
  out->key = key_copy(a, &encoded);
  return true;
}
