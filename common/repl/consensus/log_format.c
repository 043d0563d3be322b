// See log_format.h.
#include "common/repl/consensus/log_format.h"

#include <string.h>

#include "common/bson/doc.h"

enum { ASK_MS = 3000 };

int64_t log_format_of_old_member(struct operation *op, struct remotes *remotes, const char *host) {
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_INT32(body, "buildInfo", 1);
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  const bson_t *reply;
  struct error err;
  if (!remote_call(op, remotes, host, &cmd, &reply, &err)) return 0;
  return strncmp(doc_str(reply, "gitVersion", "0.1."), "0.1.", 4) ? 2 : 1;
}
