// The options of capped collections. See capped.h.
#include "common/bson/doc.h"
#include "common/node/crud/capped.h"

bool capped_limits(const struct collection *c, struct capped_limits *out) {
  if (!c->traits->capped) return false;
  int64_t max = doc_i64(c->options, "max", 0);
  *out = (struct capped_limits){doc_i64(c->options, "size", INT64_MAX), max > 0 ? max : INT64_MAX};
  return true;
}

bool capped_check(const bson_t *command, struct error *err) {
  bool has_size = doc_has(command, "size"), has_max = doc_has(command, "max");
  if (!doc_bool(command, "capped", false))
    return (!has_size && !has_max) ||
           error_set(err, ERR_InvalidOptions,
                     "the 'capped' field needs to be true when either the 'size' or 'max' fields are present");
  if (!has_size) return error_set(err, ERR_InvalidOptions, "specify size:<n> when capped is true");
  int64_t size = doc_i64(command, "size", 0), max = doc_i64(command, "max", 0);
  if (size < 1)
    return error_set(err, ERR_BadValue, "BSON field 'size' value must be >= 1, actual value '%lld'", (long long)size);
  return max <= INT32_MAX ||
         error_set(err, ERR_BadValue, "BSON field 'max' value must be < 2147483648, actual value '%lld'",
                   (long long)max);
}

static void append_limits(bson_t *to, int64_t size, bool has_max, int64_t max) {
  BSON_APPEND_BOOL(to, "capped", true);
  doc_append_num(to, "size", size);
  if (has_max) doc_append_num(to, "max", max > 0 ? max : INT32_MAX);
}

void capped_append(const bson_t *command, bson_t *options) {
  if (!doc_bool(command, "capped", false)) return;
  append_limits(options, doc_i64(command, "size", 0), doc_has(command, "max"), doc_i64(command, "max", 0));
}

const bson_t *capped_options(struct arena *a, const bson_t *options, const bson_t *command) {
  bson_t *out = arena_bson(a);
  bool has_max = doc_has(command, "cappedMax");
  if (!has_max && !doc_has(command, "cappedSize")) return options;
  append_limits(out, doc_i64(command, "cappedSize", doc_i64(options, "size", 0)), has_max || doc_has(options, "max"),
                doc_i64(command, "cappedMax", doc_i64(options, "max", 0)));
  bson_copy_to_excluding_noinit(options, out, "capped", "size", "max", NULL);
  return out;
}
