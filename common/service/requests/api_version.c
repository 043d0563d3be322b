// The Stable API: checks apiVersion, apiStrict and apiDeprecationErrors.
//
// Only the daemon that the client talks to makes these checks. The commands that it runs on the client's behalf need
// not belong to the Stable API.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/known_fields.h"
#include "common/service/requests/request.h"

enum { API_VERSION_MISSING = 4886600 }; // an error code

[[nodiscard]] static bool not_allowed(struct error *err, const char *kind, const char *name) {
  return error_set(err, ERR_APIStrictError, "%s %s is not allowed with 'apiStrict: true' in API Version 1", kind, name);
}

[[nodiscard]] static bool check_stage_name(const char *name, struct error *err) {
  static const char unstable[] = "$currentOp $indexStats $listClusterCatalog $listLocalSessions $listSessions "
                                 "$planCacheStats $shardedDataDistribution";
  return !known_fields_contain(unstable, name) || not_allowed(err, "stage", name);
}

[[nodiscard]] static bool check_first_stage(const bson_t *command, struct error *err) {
  bson_t pipeline, stage;
  bson_iter_t it;
  if (!doc_doc(command, "pipeline", &pipeline) || !doc_doc(&pipeline, "0", &stage)) return true;
  return !doc_first(&stage, &it) || check_stage_name(bson_iter_key(&it), err);
}

// Searches a pipeline, projection or sort at every depth for stages and operators that are outside the Stable API.
[[nodiscard]] static bool check_nested(const bson_t *doc, struct error *err) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (!check_stage_name(name, err)) return false;
    if (!strcmp(name, "$meta") && BSON_ITER_HOLDS_UTF8(&it) &&
        known_fields_contain("indexKey textScore searchScore searchHighlights", bson_iter_utf8(&it, NULL)))
      return not_allowed(err, "$meta field", bson_iter_utf8(&it, NULL));
    if (!strcmp(name, "$literal") || (!BSON_ITER_HOLDS_DOCUMENT(&it) && !BSON_ITER_HOLDS_ARRAY(&it))) continue;
    const bson_t *child = ITER_DOC(&it);
    if (!strcmp(name, "$collStats") && bson_count_keys(child) != (doc_has(child, "count") ? 1 : 0))
      return error_set(err, ERR_APIStrictError, "only the 'count' option to $collStats is supported in API Version 1");
    if (!check_nested(child, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool check_indexes(const bson_t *indexes, struct error *err) {
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) continue;
    const bson_t *index = ITER_DOC(&it);
    for (bson_iter_t field = doc_children(index, "key"); bson_iter_next(&field);)
      if (BSON_ITER_HOLDS_UTF8(&field) && !strcmp(bson_iter_utf8(&field, NULL), "text"))
        return error_set(err, ERR_APIStrictError, "text indexes cannot be created with apiStrict: true");
  }
  return true;
}

[[nodiscard]] static bool check_contents(const struct command_definition *d, const bson_t *command, struct error *err) {
  for (bson_iter_t it = doc_iter(command); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (d->unstable_fields && known_fields_contain(d->unstable_fields, name))
      return error_set(err, ERR_APIStrictError, "BSON field '%s.%s' is not allowed with apiStrict:true.", d->name,
                       name);
    if (!BSON_ITER_HOLDS_DOCUMENT(&it) && !BSON_ITER_HOLDS_ARRAY(&it)) continue;
    const bson_t *child = ITER_DOC(&it);
    bson_iter_t first;
    if (known_fields_contain("pipeline projection fields sort", name) && !check_nested(child, err)) return false;
    if (!strcmp(name, "indexes") && !check_indexes(child, err)) return false;
    if (!strcmp(name, "explain") && doc_first(child, &first) &&
        !check_contents(command_definition_of(bson_iter_key(&first)), child, err))
      return false;
  }
  return true;
}

bool request_check_api(const struct request *r, struct error *err) {
  if (!r->has_api_field || !r->conn || r->command->flags & CMD_INTERNAL) return true;
  bson_iter_t it;
  if (!doc_get(r->body, "apiVersion", &it)) {
    if (!doc_has(r->body, "apiStrict") && !doc_has(r->body, "apiDeprecationErrors")) return true;
    return error_set(err, API_VERSION_MISSING,
                     "Provided apiStrict and/or apiDeprecationErrors without passing apiVersion");
  }
  if (!BSON_ITER_HOLDS_UTF8(&it) || strcmp(bson_iter_utf8(&it, NULL), "1") != 0) {
    return error_set(err, ERR_APIVersionError, "API version must be \"1\"");
  }
  if (!doc_bool(r->body, "apiStrict", false)) return true;
  if (!command_is(r->command, TRAIT_STABLE_API))
    return error_set(err, ERR_APIStrictError, "Provided apiStrict:true, but the command %s is not in API Version 1",
                     r->name);
  if (command_is(r->command, TRAIT_QUERIES) && !check_first_stage(r->body, err)) return false;
  return check_contents(r->command->definition, r->body, err);
}
