// Telling the requests of applications from all others.
#include <string.h>

#include "common/service/profiling/client.h"
#include "mongos/testing/internal.h"

bool namespace_is_internal(const char *ns) {
  return path_starts_with(ns, "admin") || path_starts_with(ns, "config") || path_starts_with(ns, "local");
}

bool is_from_application(const struct request *r) {
  if (r->conn == NULL || r->command == NULL || r->command->flags & CMD_OP_QUERY || client_is_daemon(r)) return false;
  const char *name = client_application(r);
  return name == NULL || strcmp(name, "shardlet") != 0;
}

bool testing_is_application(const struct request *r) {
  if (r->command == NULL || r->db == NULL) return false;
  if (namespace_is_internal(r->db) && !(r->command->flags & CMD_ENDS_TRANSACTION) && !is_command(r, "bulkWrite"))
    return false;
  return is_from_application(r);
}

// The comment may have any type, so its bytes are searched.
bool request_is_exempt(const struct request *r) {
  static const char mark[] = "shardlet:allow";
  return r->comment != NULL && memmem(bson_get_data(r->comment), r->comment->len, mark, strlen(mark)) != NULL;
}
