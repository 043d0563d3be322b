// See time_series_catalog.h.
#include "common/node/catalog/time_series_catalog.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/ddl.h"
#include "common/node/catalog/storage_engine.h"
#include "common/node/indexes/ttl.h"

// Any positive direction is ascending. With 3, the key differs from that of a client's own index on the time field, so
// hints and dropIndexes remain unambiguous. Releases that did not sort the meta field used 2. The direction thus marks
// the collections that sort it, in a form that clients do not see and that migrations and reshardings copy.
enum { TIME_INDEX_DIRECTION = 3 };

enum { ERR_NOT_TIME_SERIES = 6201808 };

bool collection_time_series(const struct collection *c, struct time_series *out) {
  return c && c->kind == COLLECTION_TIME_SERIES && time_series_of(c->options, out);
}

bool index_is_internal(const struct collection *c, const struct index *i) {
  return c->kind == COLLECTION_TIME_SERIES && (i->id == 0 || !strcmp(i->name, TIME_INDEX_NAME));
}

bool collection_sorts_meta(const struct collection *c) {
  struct time_series t;
  const struct index *i = collection_time_series(c, &t) && t.meta_field ? collection_index(c, TIME_INDEX_NAME) : NULL;
  return i && doc_i64(i->key, t.time_field, 0) == TIME_INDEX_DIRECTION;
}

const struct index *collection_public_index_by_key(const struct collection *c, const bson_t *key) {
  for (size_t i = 0; i < c->n_indexes; i++)
    if (!index_is_internal(c, c->indexes[i]) && doc_compare(c->indexes[i]->key, key) == 0) return c->indexes[i];
  return NULL;
}

int32_t collection_public_indexes(const struct collection *c) {
  int32_t n = 0;
  for (size_t i = 0; i < c->n_indexes; i++) n += !index_is_internal(c, c->indexes[i]);
  return n;
}

int64_t index_expiry_seconds(const struct collection *c, const struct index *i) {
  bool time_index = i->id != 0 && index_is_internal(c, i);
  return doc_i64(time_index ? c->options : i->spec, "expireAfterSeconds", -1);
}

// Returns the first of the options that the command sets to something other than null, false or {}.
static const char *first_given(const bson_t *command, const char *const *options) {
  bson_t doc;
  for (; *options; options++)
    if (doc_doc(command, *options, &doc) ? !bson_empty(&doc) : doc_bool(command, *options, false)) return *options;
  return NULL;
}

const bson_t *time_series_with_expiry(struct arena *a, const bson_t *options, int32_t seconds) {
  bson_t *out = arena_bson(a);
  for (bson_iter_t it = doc_iter(options); bson_iter_next(&it);) {
    if (seconds >= 0 && !strcmp(bson_iter_key(&it), "timeseries"))
      BSON_APPEND_INT64(out, "expireAfterSeconds", seconds);
    if (strcmp(bson_iter_key(&it), "expireAfterSeconds") != 0) doc_append_iter(out, NULL, &it);
  }
  return out;
}

bool time_series_create_options(struct arena *a, const bson_t *command, const bson_t **options, struct error *err) {
  static const char *const excluded[] = {"capped",
                                         "size",
                                         "max",
                                         "validator",
                                         "validationLevel",
                                         "validationAction",
                                         "clusteredIndex",
                                         "idIndex",
                                         "viewOn",
                                         "changeStreamPreAndPostImages",
                                         NULL};
  const char *other = first_given(command, excluded);
  const bson_t *parsed;
  bson_value_t expiry;
  int32_t seconds = -1;
  bson_t *out = arena_bson(a);
  if (!time_series_parse(a, "create", command, &parsed, err)) return false;
  if (other) return error_set(err, ERR_InvalidOptions, "'timeseries' is not allowed with '%s'", other);
  if (doc_value(command, "expireAfterSeconds", &expiry) && expiry.value_type != BSON_TYPE_NULL &&
      !ttl_seconds(&expiry, false, &seconds, err))
    return false;
  const struct collation *collation;
  if (!collation_of(a, command, &collation, err)) return false;
  storage_engine_append(command, out);
  if (collation) BSON_APPEND_DOCUMENT(out, "collation", collation_spec(a, collation));
  BSON_APPEND_DOCUMENT(out, "timeseries", parsed);
  *options = time_series_with_expiry(a, out, seconds);
  return true;
}

const bson_t *time_series_first_indexes(struct arena *a, const bson_t *options) {
  struct time_series t;
  if (!time_series_of(options, &t)) return NULL;
  struct bson_array specs = {.bson = arena_bson(a)};
  bson_t *by_time = arena_bson(a), *by_series = arena_bson(a), *key = arena_bson(a), collation;
  BCON_APPEND(by_time, "key", "{", BCON_UTF8(t.time_field), BCON_INT32(TIME_INDEX_DIRECTION), "}", "name",
              TIME_INDEX_NAME);
  bson_array_add(&specs, by_time);
  if (!t.meta_field) return specs.bson;
  BSON_APPEND_INT32(key, t.meta_field, 1);
  BSON_APPEND_INT32(key, t.time_field, 1);
  BSON_APPEND_DOCUMENT(by_series, "key", key);
  BSON_APPEND_UTF8(by_series, "name", index_name_of(a, key));
  if (doc_doc(options, "collation", &collation)) BSON_APPEND_DOCUMENT(by_series, "collation", &collation);
  bson_array_add(&specs, by_series);
  return specs.bson;
}

bool time_series_check_coll_mod(const struct collection *c, const bson_t *command, struct error *err) {
  static const char *const excluded[] = {"validator", "validationLevel", "validationAction",
                                         "changeStreamPreAndPostImages", NULL};
  if (c->kind != COLLECTION_TIME_SERIES)
    return !doc_has(command, "timeseries") ||
           error_set(err, ERR_NOT_TIME_SERIES, "option only supported on a time-series collection: timeseries");
  const char *other = first_given(command, excluded);
  return !other || error_set(err, ERR_InvalidOptions, "option not supported on a time-series collection: %s", other);
}
