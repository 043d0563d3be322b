// See upsert_race.h.
#include "common/node/crud/upsert_race.h"

#include "common/base/buf.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/key.h"
#include "common/bson/path.h"

// Returns the number of conditions in the filter's normal form, in which nested conjunctions are flattened.
static uint32_t count_conditions(struct arena *a, const struct match *m) {
  bson_t *form = arena_bson(a), conjunction;
  match_describe(m, form);
  return bson_count_keys(doc_doc(form, "$and", &conjunction) ? &conjunction : form);
}

struct comparison {
  const struct collation *collation;
  const bson_t *pattern, *doc;
  bson_t *equal; // has the fields of the pattern at which the document has the value of an equality
};

// An array is never equal to a key, because the index has a key for each of its elements.
static bool compare_equality(void *comparison, const char *path, const bson_value_t *wanted) {
  struct comparison *x = comparison;
  struct buf one __attribute__((cleanup(buf_cleanup))) = {0}, other __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t stored;
  bool is_array;
  if (!doc_has(x->pattern, path) || doc_has(x->equal, path)) return false;
  if (!path_get_single(x->doc, path, &stored, &is_array)) stored = value_null();
  key_append_by(x->collation, &one, wanted, false);
  key_append_by(x->collation, &other, &stored, false);
  if (is_array || key_compare((struct key){one.data, one.len}, (struct key){other.data, other.len})) return false;
  return BSON_APPEND_BOOL(x->equal, path, true);
}

static bool has_collation_of_index(struct arena *a, const struct query *q, const bson_t *about) {
  bson_t spec;
  if (!doc_doc(about, "collation", &spec)) return !q->options.collation;
  return q->options.collation && doc_equal_bytes(&spec, collation_spec(a, q->options.collation));
}

bool upsert_is_retried(struct arena *a, const struct query *q, const bson_t *doc, const struct error *duplicate) {
  bson_t pattern;
  if (!duplicate->extra || !doc_doc(duplicate->extra, "keyPattern", &pattern)) return false;
  struct comparison x = {q->options.collation, &pattern, doc, arena_bson(a)};
  match_each_equality(q->match, compare_equality, &x);
  uint32_t fields = bson_count_keys(&pattern);
  return bson_count_keys(x.equal) == fields && count_conditions(a, q->match) == fields &&
         has_collation_of_index(a, q, duplicate->extra);
}
