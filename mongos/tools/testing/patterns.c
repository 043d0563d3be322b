// Finding the shard key rule for a namespace.
#include <string.h>

#include "common/bson/doc.h"
#include "common/workload/names.h"
#include "mongos/tools/testing/internal.h"

bool is_gridfs(const char *ns, const char *suffix) {
  const char *last = strrchr(namespace_collection(ns), '.');
  return last != NULL && strcmp(last, suffix) == 0;
}

bool is_temporary_of_out(const char *ns) {
  return strncmp(namespace_collection(ns), "tmp.agg_out.", strlen("tmp.agg_out.")) == 0;
}

const char *first_matching_pattern(const bson_t *rules, const char *ns) {
  for (bson_iter_t it = doc_iter(rules); bson_iter_next(&it);) {
    const bson_t *rule = ITER_DOC(&it);
    const char *pattern = doc_str(rule, "pattern", "");
    if (namespace_matches(pattern, ns)) return pattern;
  }
  return NULL;
}

bool rule_leaves_unsharded(const struct testing *t, const char *ns) {
  for (bson_iter_t it = doc_iter(t->tracker->settings.shard_keys); bson_iter_next(&it);) {
    const bson_t *rule = ITER_DOC(&it);
    if (namespace_matches(doc_str(rule, "pattern", ""), ns)) return !doc_bool(rule, "key", false);
  }
  return false;
}

const bson_t *rule_for(struct arena *a, const struct testing *t, const char *ns, bool *is_default) {
  const char *name = namespace_collection(ns);
  *is_default = false;
  if (!t->has_rules || namespace_is_internal(ns) || strncmp(name, "system.", strlen("system.")) == 0 ||
      is_temporary_of_out(ns))
    return NULL;
  for (bson_iter_t it = doc_iter(t->tracker->settings.shard_keys); bson_iter_next(&it);) {
    const bson_t *rule = ITER_DOC(&it);
    if (namespace_matches(doc_str(rule, "pattern", ""), ns))
      return doc_bool(rule, "key", false) ? doc_copy(a, part_at(a, rule, "key")) : NULL;
  }
  if (!t->tracker->settings.shard_all) return NULL;
  *is_default = true;
  return doc_of_str(a, is_gridfs(ns, ".chunks") ? "files_id" : "_id", "hashed");
}
