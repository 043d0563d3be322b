// See feature_version.h.
#include "common/node/catalog/feature_version.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"

void feature_version_store(struct operation *op, struct node *n) {
  static const char ns[] = "admin.system.version";
  // An unused standalone server must stay empty, so that it can still join a replica set (repl/members/standalone.h).
  if (n->own->standalone || !repl_config(n->repl)) return;
  bson_value_t id = value_str("featureCompatibilityVersion");
  const bson_t *stored;
  if (local_find_id(n, op->arena, ns, &id, &stored)) return;
  bson_t *doc = arena_bson(op->arena);
  doc_append_value(doc, "_id", &id);
  BSON_APPEND_UTF8(doc, "version", "8.0");
  struct error err = {0};
  if (!local_put_now(op, n, ns, doc, &err))
    log_info("REPL", "Failed to store the feature compatibility version", "error:e", &err);
}
