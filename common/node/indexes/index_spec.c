// Validates a client's index specification, and converts it to the stored form.
#include <math.h>
#include <string.h>

#include "common/base/memory_budget.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/node/catalog/create_options.h"
#include "common/node/catalog/ddl.h"
#include "common/node/catalog/storage_engine.h"
#include "common/node/indexes/ttl.h"
#include "common/node/internal.h"
#include "common/query/index/index_form.h"
#include "common/query/match/match.h"
#include "common/query/type_names.h"

enum { MAX_KEY_FIELDS = 32 };

static const char *const refused_kinds[] = {"geoHaystack", "columnstore", NULL};
const char *index_name_of(struct arena *a, const bson_t *key) {
  const char *name = "";
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    const char *before = name[0] ? arena_printf(a, "%s_", name) : "";
    if (BSON_ITER_HOLDS_UTF8(&it)) {
      name = arena_printf(a, "%s%s_%s", before, bson_iter_key(&it), bson_iter_utf8(&it, NULL));
    } else {
      name = arena_printf(a, "%s%s_%lld", before, bson_iter_key(&it), (long long)iter_i64(&it));
    }
  }
  return name;
}

[[nodiscard]] static bool check_path(const char *path, struct error *err) {
  if (!path[0]) return error_set(err, ERR_CannotCreateIndex, "Index keys cannot be an empty field.");
  size_t length = strlen(path);
  if (!strcmp(path, "$**")) return true;
  if (length > 4 && !strcmp(path + length - 4, ".$**")) length -= 4;
  for (const char *at = strchr(path, '$'); at && at < path + length; at = strchr(at + 1, '$')) {
    size_t len = strcspn(at, ".");
    bool dbref =
        (len == 3 && (!strncmp(at, "$id", 3) || !strncmp(at, "$db", 3))) || (len == 4 && !strncmp(at, "$ref", 4));
    if ((at != path && at[-1] != '.') || (at != path && dbref)) continue;
    return error_set(err, ERR_CannotCreateIndex,
                     "Index key contains an illegal field name: field name starts with '$'.");
  }
  if (path[0] == '.' || path[length - 1] == '.' || strstr(path, "..")) {
    return error_set(err, ERR_CannotCreateIndex, "Index keys cannot contain an empty field.");
  }
  return true;
}

[[nodiscard]] static bool check_word(const char *word, struct error *err) {
  if (*word && index_type_named(word)) return true;
  if (string_in_list(word, refused_kinds))
    return error_set(err, ERR_CannotCreateIndex, "indexes of type '%s' are not supported", word);
  return error_set(err, ERR_CannotCreateIndex, "Unknown index plugin '%s'", word);
}

[[nodiscard]] static bool check_key(const bson_t *key, bool *hashed, struct error *err) {
  const char *plugin = NULL;
  uint32_t fields = 0;
  *hashed = false;
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (++fields > MAX_KEY_FIELDS) return error_set(err, 13103, "too many compound keys");
    bool all_texts =
        BSON_ITER_HOLDS_UTF8(&it) && !strcmp(bson_iter_utf8(&it, NULL), "text") && !strcmp(bson_iter_key(&it), "$**");
    if (!all_texts && !check_path(bson_iter_key(&it), err)) return false;
    if (BSON_ITER_HOLDS_UTF8(&it)) {
      const char *kind = bson_iter_utf8(&it, NULL);
      if (!check_word(kind, err)) return false;
      if (strstr(bson_iter_key(&it), "$**") && strcmp(kind, "text") != 0)
        return error_set(err, ERR_CannotCreateIndex,
                         "Index key contains an illegal field name: field name starts with '$'.");
      if (plugin && strcmp(plugin, kind) != 0)
        return error_set(err, ERR_CannotCreateIndex, "Can't use more than one index plugin for a single index.");
      plugin = kind;
      if (strcmp(kind, "hashed")) continue;
      if (*hashed) {
        return error_set(err, 31303, "A maximum of one index field is allowed to be hashed but found more");
      }
      *hashed = true;
    } else if (!iter_is_number(&it) || !islessgreater(value_double(bson_iter_value(&it)), 0)) {
      return error_set(err, ERR_CannotCreateIndex,
                       "Values in v:2 index key pattern must be a number not 0 or 'hashed'; field %s is not",
                       bson_iter_key(&it));
    }
  }
  return fields || error_set(err, ERR_CannotCreateIndex, "Index keys cannot be empty.");
}

enum value_kind { ANY, FLAG, NUMBER, TEXT, DOCUMENT, DOCUMENT_OR_TEXT };

static const char *const type_texts[] = {
    [FLAG] = "bool", [NUMBER] = "number", [TEXT] = "string", [DOCUMENT] = "object", [DOCUMENT_OR_TEXT] = "object"};

static const struct index_option {
  const char *name;
  enum value_kind type;
  enum { IGNORED, KEPT, REFUSED } use; // An IGNORED option only affects how the index is built, or other code reads it.
} OPTIONS[] = {
    {"key", DOCUMENT, IGNORED},
    {"name", TEXT, IGNORED},
    {"v", NUMBER, IGNORED},
    {"ns", ANY, IGNORED},
    {"background", FLAG, KEPT}, // has no effect, but listIndexes shows it
    {"dropDups", FLAG, IGNORED},
    {"unique", FLAG, KEPT},
    {"sparse", FLAG, KEPT},
    {"hidden", FLAG, KEPT},
    {"partialFilterExpression", DOCUMENT, KEPT},
    {"collation", DOCUMENT, KEPT},
    {"expireAfterSeconds", ANY, IGNORED},
    {"wildcardProjection", ANY, REFUSED},
    {"weights", DOCUMENT_OR_TEXT, REFUSED},
    {"default_language", TEXT, REFUSED},
    {"language_override", TEXT, REFUSED},
    {"textIndexVersion", NUMBER, REFUSED},
    {"2dsphereIndexVersion", NUMBER, REFUSED},
    {"bits", NUMBER, REFUSED},
    {"min", NUMBER, REFUSED},
    {"max", NUMBER, REFUSED},
    {"bucketSize", NUMBER, REFUSED},
    {"coarsestIndexedLevel", NUMBER, REFUSED},
    {"finestIndexedLevel", NUMBER, REFUSED},
    {"storageEngine", DOCUMENT, IGNORED},
    {"prepareUnique", FLAG, KEPT},
    {"clustered", FLAG, IGNORED}, // applies only to the _id index
};

static const struct index_option *find_index_option(const char *name) {
  for (size_t i = 0; i < sizeof OPTIONS / sizeof *OPTIONS; i++) {
    if (!strcmp(OPTIONS[i].name, name)) return &OPTIONS[i];
  }
  return NULL;
}

const bson_t *index_spec_known_options(struct arena *a, const bson_t *spec) {
  bson_t *known = arena_bson(a);
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);) {
    if (find_index_option(bson_iter_key(&it))) doc_append_iter(known, NULL, &it);
  }
  return known;
}

static bool has_type(const bson_iter_t *it, enum value_kind type) {
  switch (type) {
  case FLAG: return BSON_ITER_HOLDS_BOOL(it) || iter_is_number(it);
  case NUMBER: return iter_is_number(it);
  case TEXT: return BSON_ITER_HOLDS_UTF8(it);
  case DOCUMENT: return BSON_ITER_HOLDS_DOCUMENT(it);
  case DOCUMENT_OR_TEXT: return BSON_ITER_HOLDS_DOCUMENT(it) || BSON_ITER_HOLDS_UTF8(it);
  default: return true;
  }
}

[[nodiscard]] static bool keep_option(struct arena *a, const bson_iter_t *it, enum value_kind type, bson_t *out,
                                      struct error *err) {
  const char *name = bson_iter_key(it);
  if (type == FLAG) {
    bson_iter_t copy = *it;
    bool is_set = value_truthy(bson_iter_value(&copy));
    // Like MongoDB, omit a flag that is false, except for `sparse` and `background`.
    if (is_set || (BSON_ITER_HOLDS_BOOL(it) && (!strcmp(name, "sparse") || !strcmp(name, "background"))))
      BSON_APPEND_BOOL(out, name, is_set);
    return true;
  }
  if (!strcmp(name, "collation")) {
    bson_t *holder = arena_bson(a);
    doc_append_iter(holder, NULL, it);
    if (bson_empty(iter_child(a, it)))
      return error_set(err, ERR_BadValue, "The field 'collation' cannot be an empty object.");
    return collation_append(a, holder, out, err);
  }
  const struct match *m =
      match_parse_without_where(a, iter_child(a, it), &(struct match_options){.budget = memory_budget_new(a)}, err);
  if (!m || !match_fits_index(m, err)) return false;
  BSON_APPEND_DOCUMENT(out, name, iter_child(a, it));
  return true;
}

[[nodiscard]] static bool take_option(struct arena *a, const struct index_type *type, const bson_iter_t *it,
                                      bson_t *out, struct error *err) {
  const char *name = bson_iter_key(it);
  const struct index_option *o = find_index_option(name);
  if (!o) {
    return error_set(err, ERR_InvalidIndexSpecificationOption, "The field '%s' is not valid for an index specification",
                     name);
  }
  bson_iter_t at = *it;
  if (!has_type(it, o->type)) {
    return error_set(err, ERR_TypeMismatch, "The field '%s' has value %s, which is not convertible to %s", name,
                     value_text(a, bson_iter_value(&at)), type_texts[o->type]);
  }
  // The index type handles this option itself.
  if (o->use == REFUSED && type->options && string_in_list(name, type->options)) return true;
  if (!strcmp(name, "wildcardProjection"))
    return error_set(err, ERR_BadValue, "The field 'wildcardProjection' is only allowed in 'wildcard' indexes");
  if (o->use == REFUSED) return error_set(err, ERR_CannotCreateIndex, "index option '%s' is not supported", name);
  return o->use == IGNORED || keep_option(a, it, o->type, out, err);
}

// Reads the index version, which must be 1 or 2. Both versions are stored in the same way.
[[nodiscard]] static bool read_version(struct arena *a, const bson_t *spec, int32_t *out, struct error *err) {
  bson_value_t v;
  int64_t n = 2;
  *out = 2;
  if (!doc_value(spec, "v", &v) || !value_is_number(&v)) return true;
  if (!value_is_integral(&v, &n)) {
    return error_set(err, ERR_BadValue, "Index version must be representable as a 32-bit integer, but got %s",
                     value_text(a, &v));
  }
  *out = (int32_t)n;
  return n == 1 || n == 2 ||
         error_set(err, ERR_CannotCreateIndex,
                   "Invalid index specification: cannot create an index with version v=%lld", (long long)n);
}

// Checks that a specification of the _id index asks for no other options, because that index already exists. No other
// index may have the name "_id_".
[[nodiscard]] static bool check_id_index(struct arena *a, const bson_t *spec, const bson_t *key, const char *name,
                                         struct error *err) {
  bson_iter_t it;
  bool alone = bson_count_keys(key) == 1 && bson_iter_init_find(&it, key, "_id") && iter_is_number(&it);
  int64_t direction = alone ? iter_i64(&it) : 0;
  for (bson_iter_init(&it, spec); (direction == 1 || direction == -1) && bson_iter_next(&it);) {
    const char *option = bson_iter_key(&it);
    if (STRING_IS_ONE_OF(option, "key", "name", "v", "ns", "collation") ||
        (doc_bool(spec, "clustered", false) && (!strcmp(option, "clustered") || !strcmp(option, "unique"))))
      continue;
    return error_set(err, ERR_InvalidIndexSpecificationOption,
                     "The field '%s' is not valid for an _id index specification. Specification: %s", option,
                     doc_text(a, spec));
  }
  if (direction == -1 || (direction != 1 && !strcmp(name, "_id_"))) {
    return error_set(err, ERR_BadValue, "The field 'key' for an _id index must be {_id: 1}, but got %s",
                     doc_text(a, key));
  }
  return true;
}

// Appends expireAfterSeconds as the last field, converted to an integer. As in MongoDB, the error messages quote the
// specification.
[[nodiscard]] static bool take_expiry(struct arena *a, const bson_t *spec, const bson_t *key, bson_t *out,
                                      struct error *err) {
  bson_value_t v;
  int32_t seconds;
  if (!doc_value(spec, "expireAfterSeconds", &v)) return true;
  if (!ttl_seconds(&v, false, &seconds, err)) {
    if (err) err->code = ERR_CannotCreateIndex;
    return error_prefix(err, ". Index spec: %s", doc_text(a, spec));
  }
  if (bson_count_keys(key) > 1)
    return error_set(err, ERR_CannotCreateIndex,
                     "TTL indexes are single-field indexes, compound indexes do not support TTL. Index spec: %s",
                     doc_text(a, spec));
  BSON_APPEND_INT32(out, "expireAfterSeconds", seconds);
  return true;
}

[[nodiscard]] static bool take_storage_engine(const bson_t *spec, bson_t *out, struct error *err) {
  bson_t engines;
  if (doc_doc(spec, "storageEngine", &engines) && bson_empty(&engines))
    return error_set(err, ERR_CannotCreateIndex, "The option 'storageEngine' cannot be empty");
  storage_engine_append(spec, out);
  return storage_engine_check(spec, err);
}

bool index_spec_normalise(struct arena *a, const bson_t *spec, const bson_t **out, struct error *err) {
  const bson_t *key;
  bool hashed;
  bson_iter_t it;
  if (doc_get(spec, "key", &it) && !BSON_ITER_HOLDS_DOCUMENT(&it)) {
    return error_set(err, ERR_TypeMismatch, "The field 'key' must be an object, but got %s",
                     type_name(bson_iter_type(&it)));
  }
  if (!optional_doc(a, spec, "key", false, &key, err)) return false;
  if (!key)
    return error_set(err, ERR_FailedToParse, "The 'key' field is a required property of an index specification");
  if (!check_key(key, &hashed, err)) return false;
  const char *name = doc_str(spec, "name", NULL);
  if (!name) name = index_name_of(a, key);
  if (!name[0]) return error_set(err, ERR_CannotCreateIndex, "index name cannot be empty");
  if (!strcmp(name, "*")) return error_set(err, ERR_BadValue, "The index name '*' is not valid.");
  int32_t version;
  const char *word;
  const struct index_type *type = index_type_of(key, &word);
  if (!read_version(a, spec, &version, err) || !check_id_index(a, spec, key, name, err)) return false;
  const bson_t *stored = type->stored_key ? type->stored_key(a, key, err) : key;
  if (!stored) return false;
  bson_t *made = ARENA_BCON(a, "v", BCON_INT32(version), "key", BCON_DOCUMENT(stored), "name", BCON_UTF8(name));
  bson_iter_init(&it, spec);
  while (bson_iter_next(&it)) {
    if (!take_option(a, type, &it, made, err)) return false;
  }
  if (!take_storage_engine(spec, made, err)) return false;
  if (type->complete && !type->complete(a, spec, made, err)) return false;
  bool unique = doc_has(made, "unique"), prepared = doc_has(made, "prepareUnique");
  if (hashed && (unique || prepared)) {
    return error_set(err, 16764, "Currently hashed indexes cannot guarantee uniqueness. Use a regular index.");
  }
  if (unique && prepared) {
    return error_set(err, ERR_CannotCreateIndex,
                     "Invalid index specification %s; cannot create an index with the 'unique' option and the "
                     "'prepareUnique' option",
                     doc_text(a, spec));
  }
  if (doc_bool(made, "sparse", false) && doc_has(made, "partialFilterExpression")) {
    return error_set(err, ERR_CannotCreateIndex, "cannot mix \"partialFilterExpression\" and \"sparse\" options");
  }
  *out = made;
  return take_expiry(a, spec, key, made, err);
}
