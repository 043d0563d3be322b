// See rename_condition.h.
#include "common/node/catalog/rename_condition.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"

bool rename_condition_check_names(const bson_t *condition, const uint8_t source[16], const char *to,
                                  bool target_sharded, struct error *err) {
  uint8_t expected[16];
  if (!doc_uuid(condition, "source", expected) || memcmp(expected, source, sizeof expected) != 0)
    return error_set(err, ERR_NamespaceNotFound, "the temporary collection of $out to %s was dropped during processing",
                     to);
  return !target_sharded || error_set(err, ERR_NamespaceCannotBeSharded,
                                      "%s cannot be sharded: $out to a sharded collection is not allowed", to);
}

static bool has_index(const struct collection *c, const bson_t *spec) {
  const struct index *i = c ? collection_index(c, doc_str(spec, "name", "")) : NULL;
  return i && i->ready && doc_equal_bytes(i->spec, spec);
}

static bool has_same_indexes(const bson_t *condition, const struct collection *c) {
  bson_t indexes;
  size_t ready = 0;
  if (!doc_doc(condition, "indexes", &indexes)) return false;
  for (bson_iter_t it = doc_iter(&indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (!has_index(c, spec)) return false;
  }
  for (size_t i = 0; c && i < c->n_indexes; i++) ready += c->indexes[i]->ready && !index_is_internal(c, c->indexes[i]);
  return ready == bson_count_keys(&indexes);
}

bool rename_condition_check_target(const bson_t *condition, const char *to, const struct collection *target,
                                   struct error *err) {
  bson_t options;
  if (!doc_doc(condition, "options", &options) ||
      !(target ? doc_equal_bytes(target->options, &options) : bson_empty(&options)))
    return error_set(err, ERR_CommandFailed, "collection options of target collection %s changed during processing",
                     to);
  return has_same_indexes(condition, target) ||
         error_set(err, ERR_CommandFailed, "indexes of target collection %s changed during processing", to);
}
