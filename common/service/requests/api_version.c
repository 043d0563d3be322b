// Stable API: apiVersion, apiStrict, apiDeprecationErrors.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/requests/request.h"

// The commands of API version 1 that there can be here.
static bool in_version_1(const char *command) {
  static const char *const names[] = {"abortTransaction",
                                      "aggregate",
                                      "bulkWrite",
                                      "collMod",
                                      "commitTransaction",
                                      "count",
                                      "create",
                                      "createIndexes",
                                      "delete",
                                      "drop",
                                      "dropDatabase",
                                      "dropIndexes",
                                      "endSessions",
                                      "explain",
                                      "find",
                                      "findAndModify",
                                      "getMore",
                                      "hello",
                                      "insert",
                                      "killCursors",
                                      "listCollections",
                                      "listDatabases",
                                      "listIndexes",
                                      "ping",
                                      "refreshSessions",
                                      "update"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (!strcmp(command, names[i])) return true;
  }
  return false;
}

// Pipelines of version 1 begin with none of these, which tell of the server and not of data.
static bool check_first_stage(const struct request *r, struct error *err) {
  static const char *const names[] = {
      "$currentOp",    "$indexStats",     "$listClusterCatalog",     "$listLocalSessions",
      "$listSessions", "$planCacheStats", "$shardedDataDistribution"};
  bson_t pipeline;
  bson_iter_t it, stage;
  if (strcmp(r->command->name, "aggregate") != 0 || !doc_doc(r->body, "pipeline", &pipeline)) return true;
  if (!bson_iter_init(&it, &pipeline) || !bson_iter_next(&it) || !BSON_ITER_HOLDS_DOCUMENT(&it) ||
      !bson_iter_recurse(&it, &stage) || !bson_iter_next(&stage))
    return true;
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (!strcmp(bson_iter_key(&stage), names[i]))
      return error_set(err, ERR_APIStrictError, "stage %s is not allowed with 'apiStrict: true' in API Version 1",
                       names[i]);
  }
  return true;
}

bool request_check_api(const struct request *r, struct error *err) {
  if (!r->has_api_field) return true;
  bson_iter_t it;
  bool strict = doc_bool(r->body, "apiStrict", false);
  if (!doc_get(r->body, "apiVersion", &it)) {
    if (!doc_has(r->body, "apiStrict") && !doc_has(r->body, "apiDeprecationErrors")) return true;
    return error_set(err, 4886600, "Provided apiStrict and/or apiDeprecationErrors without passing apiVersion");
  }
  if (!BSON_ITER_HOLDS_UTF8(&it) || strcmp(bson_iter_utf8(&it, NULL), "1") != 0) {
    return error_set(err, ERR_APIVersionError, "API version must be \"1\"");
  }
  if (!strict) return true;
  if (in_version_1(r->command->name)) return check_first_stage(r, err);
  return error_set(err, ERR_APIStrictError, "Provided apiStrict:true, but the command %s is not in API Version 1",
                   r->name);
}
