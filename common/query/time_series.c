// See time_series.h.
#include "common/query/time_series.h"

#include <string.h>

#include "common/base/fast_hash.h"
#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/query/type_names.h"

enum {
  MAX_SPAN_SECONDS = 365 * 24 * 3600,
  ERR_HASHED_TIME = 880031,
  ERR_TIME_NOT_LAST = 5914000,
  ERR_MEASUREMENT_IN_KEY = 5914001,
  ERR_WILDCARD_MEASUREMENT = 7246201,
};

bool time_series_of(const bson_t *options, struct time_series *out) {
  bson_t spec;
  if (!doc_doc(options, "timeseries", &spec)) return false;
  *out = (struct time_series){doc_str(&spec, "timeField", ""), doc_str(&spec, "metaField", NULL)};
  return true;
}

// recordedAs marks a stored measurement that an update of its shard key moves to another shard.
// bypassEmptyTsReplacement does not mark a restore, because mongoimport sends it too.
bool time_series_is_restore(const bson_t *insert) {
  return doc_bool(insert, KEEP_META_ORDER_FIELD, false) || doc_has(insert, "recordedAs");
}

int64_t time_series_hash(const struct time_series *t, const bson_t *doc) {
  const uint8_t *bytes = bson_get_data(doc);
  uint64_t sum = 0;
  bson_iter_t it;
  for (bool more = bson_iter_init(&it, doc) && bson_iter_next(&it); more;) {
    bool is_meta = t->meta_field && !strcmp(bson_iter_key(&it), t->meta_field);
    uint32_t at = bson_iter_offset(&it);
    more = bson_iter_next(&it);
    uint64_t hash = fnv1a_64(FNV1A_64_BASIS, bytes + at, (more ? bson_iter_offset(&it) : doc->len - 1) - at);
    if (!is_meta) sum += hash ^ hash >> 32;
  }
  return (int64_t)sum;
}

bool time_series_is_meta(const struct time_series *t, const char *path) {
  if (!t->meta_field) return false;
  size_t n = strlen(t->meta_field);
  return !strncmp(path, t->meta_field, n) && (!path[n] || path[n] == '.');
}

// --- options ---

struct bucketing {
  const char *granularity; // NULL if the span and the rounding are explicit
  int64_t span, rounding;  // in seconds; 0 if not given
};

static const struct bucketing *preset(const char *granularity) {
  static const struct bucketing presets[] = {
      {"seconds", 3600, 60}, {"minutes", 86400, 3600}, {"hours", 2592000, 86400}};
  for (size_t i = 0; i < sizeof presets / sizeof *presets; i++)
    if (!strcmp(presets[i].granularity, granularity)) return &presets[i];
  return NULL;
}

[[nodiscard]] static bool check_field(const char *where, bool with_names, bson_iter_t *it, struct error *err) {
  const char *name = bson_iter_key(it);
  bool granularity = !strcmp(name, "granularity");
  bool text = granularity || (with_names && (!strcmp(name, "timeField") || !strcmp(name, "metaField")));
  if (!text && strcmp(name, "bucketMaxSpanSeconds") != 0 && strcmp(name, "bucketRoundingSeconds") != 0)
    return error_set(err, ERR_IDLUnknownField, "BSON field '%s.timeseries.%s' is an unknown field.", where, name);
  if (BSON_ITER_HOLDS_NULL(it)) return true;
  if (text ? !BSON_ITER_HOLDS_UTF8(it) : !iter_is_number(it))
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.timeseries.%s' is the wrong type '%s', expected type '%s'",
                     where, name, type_name(bson_iter_type(it)), text ? "string" : "int");
  if (granularity && !preset(bson_iter_utf8(it, NULL)))
    return error_set(err, ERR_BadValue,
                     "Enumeration value '%s' for field '%s.timeseries.granularity' is not a valid value.",
                     bson_iter_utf8(it, NULL), where);
  return text || (iter_i64(it) >= 1 && iter_i64(it) <= MAX_SPAN_SECONDS) ||
         error_set(err, ERR_BadValue, "BSON field '%s' value must be between 1 and %d, actual value '%lld'", name,
                   MAX_SPAN_SECONDS, (long long)iter_i64(it));
}

// Checks the fields of the option. `spec` becomes a view of it.
[[nodiscard]] static bool read_option(const char *where, bool with_names, const bson_iter_t *option, bson_t *spec,
                                      struct error *err) {
  iter_doc(spec, option);
  if (!BSON_ITER_HOLDS_DOCUMENT(option))
    return error_set(err, ERR_TypeMismatch, "BSON field '%s.timeseries' is the wrong type '%s', expected type 'object'",
                     where, type_name(bson_iter_type(option)));
  for (bson_iter_t it = doc_iter(spec); bson_iter_next(&it);)
    if (!check_field(where, with_names, &it, err)) return false;
  return true;
}

static struct bucketing bucketing_of(const bson_t *spec) {
  return (struct bucketing){doc_str(spec, "granularity", NULL), doc_i64(spec, "bucketMaxSpanSeconds", 0),
                            doc_i64(spec, "bucketRoundingSeconds", 0)};
}

// Validates the combination of bucketing options and fills in the defaults.
[[nodiscard]] static bool complete(struct bucketing *b, struct error *err) {
  if (!b->granularity && (b->span || b->rounding))
    return b->span == b->rounding ||
           error_set(err, ERR_InvalidOptions,
                     "Time-series 'bucketRoundingSeconds' must be equal to 'bucketMaxSpanSeconds'");
  const struct bucketing *p = preset(b->granularity ? b->granularity : "seconds");
  if (b->span && b->span != p->span)
    return error_set(err, ERR_InvalidOptions,
                     "Time-series 'bucketMaxSpanSeconds' cannot be set to a value other than the default of %lld for "
                     "the provided granularity",
                     (long long)p->span);
  if (b->rounding)
    return error_set(err, ERR_InvalidOptions,
                     "Time-series 'bucketRoundingSeconds' cannot be set alongside the granularity parameter");
  *b = *p;
  return true;
}

static const bson_t *make_option(struct arena *a, const struct time_series *t, const struct bucketing *b) {
  bson_t *out = arena_bson(a);
  BSON_APPEND_UTF8(out, "timeField", t->time_field);
  if (t->meta_field) BSON_APPEND_UTF8(out, "metaField", t->meta_field);
  if (b->granularity)
    BSON_APPEND_UTF8(out, "granularity", b->granularity);
  else
    doc_append_num(out, "bucketRoundingSeconds", b->rounding);
  doc_append_num(out, "bucketMaxSpanSeconds", b->span);
  return out;
}

[[nodiscard]] static bool check_name(const char *option, const char *name, struct error *err) {
  return (*name && *name != '$' && !strchr(name, '.')) ||
         error_set(err, ERR_InvalidOptions,
                   "'%s' must be a top-level field and must not be empty, begin with '$' or contain a '.'", option);
}

[[nodiscard]] static bool check_names(const char *where, const struct time_series *t, struct error *err) {
  if (!t->time_field)
    return error_set(err, ERR_IDLFailedToParse, "BSON field '%s.timeseries.timeField' is missing but a required field",
                     where);
  if (!check_name("timeField", t->time_field, err)) return false;
  if (!t->meta_field) return true;
  if (!strcmp(t->meta_field, "_id")) return error_set(err, ERR_InvalidOptions, "'metaField' cannot be \"_id\"");
  if (!strcmp(t->meta_field, t->time_field))
    return error_set(err, ERR_InvalidOptions, "'metaField' cannot be the same as 'timeField'");
  return check_name("metaField", t->meta_field, err);
}

bool time_series_parse(struct arena *a, const char *where, const bson_t *holder, const bson_t **out,
                       struct error *err) {
  bson_iter_t it;
  bson_t spec;
  *out = NULL;
  if (!doc_get(holder, "timeseries", &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!read_option(where, true, &it, &spec, err)) return false;
  struct time_series t = {doc_str(&spec, "timeField", NULL), doc_str(&spec, "metaField", NULL)};
  struct bucketing b = bucketing_of(&spec);
  if (!check_names(where, &t, err) || !complete(&b, err)) return false;
  *out = make_option(a, &t, &b);
  return true;
}

bool time_series_modify(struct arena *a, const bson_t *command, const bson_t **options, struct error *err) {
  bson_iter_t it;
  bson_t spec, stored;
  struct time_series t;
  if (!doc_get(command, "timeseries", &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!read_option("collMod", false, &it, &spec, err)) return false;
  if (!time_series_of(*options, &t) || !doc_doc(*options, "timeseries", &stored)) return true;
  struct bucketing old = bucketing_of(&stored), new = bucketing_of(&spec);
  if (!new.granularity && !new.span && !new.rounding) return true;
  if (old.granularity) old = *preset(old.granularity);
  if (!complete(&new, err)) return false;
  if (new.span < old.span || new.rounding < old.rounding)
    return error_set(err, ERR_InvalidOptions,
                     "Invalid transition for timeseries options: the granularity, 'bucketMaxSpanSeconds' and "
                     "'bucketRoundingSeconds' can only increase");
  bson_t *changed = arena_bson(a);
  for (bson_iter_init(&it, *options); bson_iter_next(&it);) {
    if (!strcmp(bson_iter_key(&it), "timeseries"))
      BSON_APPEND_DOCUMENT(changed, "timeseries", make_option(a, &t, &new));
    else
      doc_append_iter(changed, NULL, &it);
  }
  *options = changed;
  return true;
}

int64_t time_series_rounding_seconds(const bson_t *options) {
  bson_t stored;
  if (!doc_doc(options, "timeseries", &stored)) return 1;
  struct bucketing b = bucketing_of(&stored);
  return b.granularity ? preset(b.granularity)->rounding : b.rounding;
}

bool time_series_matches(const bson_t *options, const bson_t *parsed) {
  bson_t stored;
  return doc_doc(options, "timeseries", &stored) && doc_equal_bytes(&stored, parsed);
}

// --- writes ---

bool time_series_check_measurement(const struct time_series *t, const bson_t *doc, struct error *err) {
  bson_iter_t it;
  return (doc_get(doc, t->time_field, &it) && BSON_ITER_HOLDS_DATE_TIME(&it)) ||
         error_set(err, ERR_BadValue, "'%s' must be present and contain a valid BSON UTC datetime value",
                   t->time_field);
}

// Returns true if the keyword `required` or `properties` lists no other field than the meta field.
static bool lists_only_meta(const struct time_series *t, const bson_iter_t *keyword) {
  for (bson_iter_t it = iter_children(keyword); bson_iter_next(&it);) {
    const char *field = BSON_ITER_HOLDS_UTF8(&it) ? bson_iter_utf8(&it, NULL) : bson_iter_key(&it);
    if (strcmp(field, t->meta_field) != 0) return false;
  }
  return true;
}

// MongoDB applies all other keywords to its buckets instead of the measurements, so they are rejected here.
static bool schema_tests_only_meta(const struct time_series *t, const bson_iter_t *schema) {
  for (bson_iter_t it = iter_children(schema); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (STRING_IS_ONE_OF(name, "type", "bsonType", "title", "description")) continue;
    bool lists_fields = !strcmp(name, "required") || !strcmp(name, "properties");
    if (!lists_fields || !lists_only_meta(t, &it)) return false;
  }
  return true;
}

static bool filters_only_meta(const struct time_series *t, const bson_t *filter) {
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (time_series_is_meta(t, name) || !strcmp(name, "$comment")) continue;
    if (!strcmp(name, "$jsonSchema") && schema_tests_only_meta(t, &it)) continue;
    if (!STRING_IS_ONE_OF(name, "$and", "$or", "$nor")) return false;
    for (bson_iter_t element = iter_children(&it); bson_iter_next(&element);) {
      const bson_t *clause = ITER_DOC(&element);
      if (!filters_only_meta(t, clause)) return false;
    }
  }
  return true;
}

static bool changes_only_meta(const struct time_series *t, const bson_t *change) {
  for (bson_iter_t it = doc_iter(change); bson_iter_next(&it);) {
    bool renames = !strcmp(bson_iter_key(&it), "$rename");
    for (bson_iter_t field = iter_children(&it); bson_iter_next(&field);) {
      if (!time_series_is_meta(t, bson_iter_key(&field))) return false;
      if (renames && BSON_ITER_HOLDS_UTF8(&field) && !time_series_is_meta(t, bson_iter_utf8(&field, NULL)))
        return false;
    }
  }
  return true;
}

bool time_series_check_update(const struct time_series *t, const bson_t *filter, const bson_t *change, bool multi,
                              bool upsert, struct error *err) {
  if (!multi)
    return error_set(err, ERR_InvalidOptions, "Cannot perform a non-multi update on a time-series collection");
  if (upsert) return error_set(err, ERR_InvalidOptions, "Cannot perform an upsert on a time-series collection");
  if (!t->meta_field)
    return error_set(err, ERR_InvalidOptions,
                     "Cannot perform an update on a time-series collection that does not have a metaField");
  if (!filters_only_meta(t, filter))
    return error_set(err, ERR_InvalidOptions,
                     "Cannot perform an update on a time-series collection when querying on a field that is not the "
                     "metaField '%s'",
                     t->meta_field);
  if (!change)
    return error_set(err, ERR_InvalidOptions,
                     "Cannot perform an update on a time-series collection using a pipeline update");
  return changes_only_meta(t, change) ||
         error_set(err, ERR_InvalidOptions,
                   "Cannot perform an update on a time-series collection which updates a field that is not the "
                   "metaField '%s'",
                   t->meta_field);
}

bool time_series_check_find_and_modify(const bson_t *command, bool retryable, struct error *err) {
  bool removes = doc_bool(command, "remove", false);
  bson_t sort;
  if (retryable)
    return error_set(err, removes ? 7308305 : 7314600,
                     "A retryable findAndModify is not supported on a time-series collection");
  return !removes || !doc_doc(command, "sort", &sort) || bson_empty(&sort) ||
         error_set(err, ERR_InvalidOptions, "Cannot perform a findAndModify with a sort on a time-series collection");
}

// --- indexes and shard keys ---

[[nodiscard]] static bool check_index_field(const struct time_series *t, const bson_t *spec, const bson_iter_t *field,
                                            struct error *err) {
  const char *path = bson_iter_key(field), *type = BSON_ITER_HOLDS_UTF8(field) ? bson_iter_utf8(field, NULL) : NULL;
  bool time = !strcmp(path, t->time_field);
  if (type && !strcmp(type, "text"))
    return error_set(err, ERR_InvalidOptions, "Text indexes are not supported on time-series collections");
  if (!time && doc_has(spec, "expireAfterSeconds"))
    return error_set(err, ERR_InvalidOptions,
                     "TTL indexes on non-time fields are not supported on time-series collections");
  if (time_series_is_meta(t, path)) return true;
  if (type && (time || strcmp(type, "2dsphere") != 0))
    return error_set(err, ERR_CannotCreateIndex,
                     "Invalid index spec for time-series collection: the index on '%s' must be ascending or "
                     "descending%s",
                     path, time ? "" : ", or '2dsphere'");
  if (strstr(path, "$**"))
    return error_set(err, ERR_WILDCARD_MEASUREMENT, "Wildcard indexes are not supported on time-series measurements");
  return time || !doc_bool(spec, "sparse", false) ||
         error_set(err, ERR_InvalidOptions, "Sparse indexes are not supported on time-series measurements");
}

bool time_series_check_index(const struct time_series *t, const bson_t *spec, struct error *err) {
  bson_t filter;
  if (doc_bool(spec, "unique", false) || doc_bool(spec, "prepareUnique", false))
    return error_set(err, ERR_InvalidOptions, "Unique indexes are not supported on time-series collections");
  for (bson_iter_t it = doc_children(spec, "key"); bson_iter_next(&it);)
    if (!check_index_field(t, spec, &it, err)) return false;
  return !doc_has(spec, "expireAfterSeconds") ||
         (doc_doc(spec, "partialFilterExpression", &filter) && filters_only_meta(t, &filter)) ||
         error_set(err, ERR_InvalidOptions,
                   "TTL indexes on time-series collections require a partialFilterExpression on the metaField");
}

bool time_series_check_shard_key(const struct time_series *t, const bson_t *key, struct error *err) {
  bool after_time = false;
  for (bson_iter_t it = doc_iter(key); bson_iter_next(&it);) {
    if (after_time)
      return error_set(err, ERR_TIME_NOT_LAST, "the time field '%s' can be only at the end of the shard key pattern",
                       t->time_field);
    after_time = !strcmp(bson_iter_key(&it), t->time_field);
    if (!after_time && !time_series_is_meta(t, bson_iter_key(&it)))
      return error_set(err, ERR_MEASUREMENT_IN_KEY,
                       "only the time field or meta field can be part of shard key pattern");
    if (after_time && !iter_is_number(&it))
      return error_set(err, ERR_HASHED_TIME,
                       "Invalid shard key for time-series collection: the time field cannot be hashed");
  }
  return true;
}
