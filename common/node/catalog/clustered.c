// Clustered collections. See clustered.h.
#include "common/node/catalog/clustered.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/indexes/ttl.h"
#include "common/store/catalog/description.h"

[[nodiscard]] static bool check_fields(const bson_t *spec, struct error *err) {
  static const char *const known[] = {"v", "key", "name", "unique"}, *const needed[] = {"key", "unique"};
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);) {
    bool found = false;
    for (size_t i = 0; i < 4; i++) found = found || !strcmp(known[i], bson_iter_key(&it));
    if (!found)
      return error_set(err, ERR_IDLUnknownField, "BSON field 'create.clusteredIndex.%s' is an unknown field.",
                       bson_iter_key(&it));
  }
  for (size_t i = 0; i < 2; i++)
    if (!doc_has(spec, needed[i]))
      return error_set(err, ERR_IDLFailedToParse,
                       "BSON field 'create.clusteredIndex.%s' is missing but a required field", needed[i]);
  return true;
}

[[nodiscard]] static bool check_index(const bson_t *spec, struct error *err) {
  bson_t key;
  if (!check_fields(spec, err)) return false;
  if (!doc_doc(spec, "key", &key) || bson_count_keys(&key) != 1 || doc_i64(&key, "_id", 0) != 1)
    return error_set(err, ERR_InvalidIndexSpecificationOption,
                     "The clusteredIndex option is only supported for key: {_id: 1}");
  if (!doc_bool(spec, "unique", false))
    return error_set(err, 5979700, "The clusteredIndex option requires unique: true to be specified");
  return doc_i64(spec, "v", 2) == 2 || error_set(err, 5979704, "cannot create a clusteredIndex with v=1");
}

bool clustered_check(const bson_t *command, struct error *err) {
  bson_t spec;
  bson_iter_t it;
  bson_value_t expiry;
  int32_t seconds;
  bool there = doc_get(command, "clusteredIndex", &it) && !BSON_ITER_HOLDS_NULL(&it) &&
               !(BSON_ITER_HOLDS_BOOL(&it) && !bson_iter_bool(&it));
  if (there && !doc_doc(command, "clusteredIndex", &spec))
    return error_set(err, 5979703,
                     "The 'clusteredIndex' legacy format {clusteredIndex: <bool>} is only supported for specific "
                     "internal collections and vice versa");
  if (there && !check_index(&spec, err)) return false;
  if (there && doc_bool(command, "capped", false))
    return error_set(err, 6049200, "'size' field for capped collections is not allowed on clustered collections.");
  if (there && doc_has(command, "idIndex"))
    return error_set(err, ERR_InvalidOptions, "The 'clusteredIndex' option is not supported with the 'idIndex' option");
  if (!doc_value(command, "expireAfterSeconds", &expiry) || expiry.value_type == BSON_TYPE_NULL) return true;
  if (!there)
    return error_set(err, ERR_InvalidOptions,
                     "'expireAfterSeconds' is only supported on time-series collections or when the 'clusteredIndex' "
                     "option is specified");
  return ttl_seconds(&expiry, false, &seconds, err);
}

void clustered_append(struct arena *a, const bson_t *command, bson_t *options) {
  bson_t spec, key;
  bson_value_t expiry;
  int32_t seconds;
  if (!doc_doc(command, "clusteredIndex", &spec) || !doc_doc(&spec, "key", &key)) return;
  BCON_APPEND(options, "clusteredIndex", "{", "v", BCON_INT32(2), "key", BCON_DOCUMENT(&key), "name",
              BCON_UTF8(doc_str(&spec, "name", "_id_")), "unique", BCON_BOOL(true), "}");
  if (doc_value(command, "expireAfterSeconds", &expiry) && ttl_seconds(&expiry, false, &seconds, NULL))
    BSON_APPEND_INT64(options, "expireAfterSeconds", seconds);
}

// Returns a copy of `doc` with the given expireAfterSeconds, or without that field if `seconds` is negative.
static const bson_t *with_expiry(struct arena *a, const bson_t *doc, const char *before, int32_t seconds) {
  bson_t *out = arena_bson(a);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    if (!strcmp(bson_iter_key(&it), "expireAfterSeconds")) continue;
    if (seconds >= 0 && before && !strcmp(bson_iter_key(&it), before))
      BSON_APPEND_INT32(out, "expireAfterSeconds", seconds);
    doc_append_iter(out, NULL, &it);
  }
  if (seconds >= 0 && !before) BSON_APPEND_INT64(out, "expireAfterSeconds", seconds);
  return out;
}

const bson_t *clustered_id_index(struct arena *a, const struct collection *c, const bson_t *options) {
  return with_expiry(a, c->indexes[0]->spec, "clustered", (int32_t)doc_i64(options, "expireAfterSeconds", -1));
}

bool clustered_modify(struct arena *a, const struct collection *c, const bson_t *command, const bson_t **options,
                      const bson_t **index, struct error *err) {
  bson_value_t v;
  int32_t seconds = -1;
  if (!doc_value(command, "expireAfterSeconds", &v)) return true;
  if (!collection_allows(c, FEATURE_COLLECTION_EXPIRY, err)) return false;
  if (strcmp(doc_str(command, "expireAfterSeconds", ""), "off") != 0 && !ttl_seconds(&v, false, &seconds, err))
    return false;
  if (c->kind == COLLECTION_TIME_SERIES) {
    *options = time_series_with_expiry(a, *options, seconds);
    return true;
  }
  *options = with_expiry(a, *options, NULL, seconds);
  *index = clustered_id_index(a, c, *options);
  return true;
}
