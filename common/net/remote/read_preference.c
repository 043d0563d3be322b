#include "common/net/remote/read_preference.h"

#include <string.h>

#include "common/bson/doc.h"

enum { LEAST_STALENESS_SECONDS = 90 };

[[nodiscard]] static bool wrong_type(struct error *err, const char *field, const char *expected) {
  return error_set(err, ERR_TypeMismatch, "BSON field '%s' is the wrong type, expected type '%s'", field, expected);
}

bool read_mode_parse(const bson_t *preference, enum read_mode *mode, struct error *err) {
  static const char *const names[] = {"primary", "primaryPreferred", "secondary", "secondaryPreferred", "nearest"};
  const char *name = doc_str(preference, "mode", NULL);
  if (!name && doc_has(preference, "mode")) return wrong_type(err, "$readPreference.mode", "string");
  if (!name) return error_set(err, ERR_NoSuchKey, "BSON field '$readPreference.mode' is missing but a required field");
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (strcmp(name, names[i]) != 0) continue;
    *mode = (enum read_mode)i;
    return true;
  }
  return error_set(err, ERR_BadValue,
                   "Could not parse $readPreference mode '%s'. Only the modes 'primary', 'primaryPreferred', "
                   "'secondary', 'secondaryPreferred', and 'nearest' are supported.",
                   name);
}

[[nodiscard]] static bool check_tags(enum read_mode mode, const bson_iter_t *it, struct error *err) {
  bson_iter_t set;
  if (!BSON_ITER_HOLDS_ARRAY(it) || !bson_iter_recurse(it, &set))
    return error_set(err, ERR_TypeMismatch, "$readPreference.tags must be an array of documents");
  for (bool first = true; bson_iter_next(&set); first = false) {
    bson_iter_t tag;
    if (!BSON_ITER_HOLDS_DOCUMENT(&set) || !bson_iter_recurse(&set, &tag))
      return error_set(err, ERR_TypeMismatch, "$readPreference.tags must be an array of documents");
    if (mode == READ_PRIMARY && (!first || bson_iter_next(&tag)))
      return error_set(err, ERR_BadValue, "Only empty tags are allowed with primary read preference");
  }
  return true;
}

// maxStalenessSeconds: 0 means none.
[[nodiscard]] static bool check_staleness(enum read_mode mode, const bson_iter_t *it, struct error *err) {
  bson_iter_t copy = *it;
  int64_t seconds;
  if (!iter_is_number(it)) return wrong_type(err, "$readPreference.maxStalenessSeconds", "number");
  if (!value_is_integral(bson_iter_value(&copy), &seconds) || seconds < 0)
    return error_set(err, ERR_BadValue, "maxStalenessSeconds must be a non-negative integer");
  if (seconds == 0) return true;
  if (seconds < LEAST_STALENESS_SECONDS)
    return error_set(err, ERR_MaxStalenessOutOfRange, "maxStalenessSeconds value can not be less than %d",
                     LEAST_STALENESS_SECONDS);
  return mode != READ_PRIMARY ||
         error_set(err, ERR_BadValue, "maxStalenessSeconds can not be set for the primary mode");
}

// Hedged reads are accepted but not performed, because they would not change the result.
[[nodiscard]] static bool check_hedge(enum read_mode mode, const bson_iter_t *it, struct error *err) {
  if (!BSON_ITER_HOLDS_DOCUMENT(it)) return wrong_type(err, "$readPreference.hedge", "object");
  const bson_t *hedge = ITER_DOC(it);
  return mode != READ_PRIMARY || !doc_bool(hedge, "enabled", true) ||
         error_set(err, ERR_InvalidOptions, "hedging cannot be enabled for $readPreference mode \"primary\"");
}

bool read_preference_check(enum read_mode mode, const bson_t *preference, struct error *err) {
  bson_iter_t it;
  if (doc_get(preference, "tags", &it) && !check_tags(mode, &it, err)) return false;
  if (doc_get(preference, "hedge", &it) && !check_hedge(mode, &it, err)) return false;
  return !doc_get(preference, "maxStalenessSeconds", &it) || check_staleness(mode, &it, err);
}
