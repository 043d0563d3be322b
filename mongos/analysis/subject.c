// See subject.h.
#include "mongos/analysis/subject.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/query/collection_kind.h"
#include "mongos/routing/placement.h"

const bson_t *own_command(struct operation *op, struct router *rt, const char *db, bson_t *body, struct error *err) {
  bson_t *reply = arena_bson(op->arena);
  bool ok = dispatch_local(rt->dispatcher, op, db, body, reply, err);
  bson_destroy(body);
  return ok ? reply : NULL;
}

bool subject_find(struct operation *op, struct router *rt, const char *ns, struct subject *out, struct error *err) {
  struct arena *a = op->arena;
  *out = (struct subject){.ns = ns, .db = namespace_database(a, ns), .coll = strchr(ns, '.') + 1};
  if (database_is_on_config(out->db) || !strcmp(out->db, "local"))
    return error_set(err, ERR_IllegalOperation, "Cannot run against an internal collection");
  const bson_t *reply = own_command(op, rt, out->db,
                                    BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name",
                                             BCON_UTF8(out->coll), "}", "rawData", BCON_BOOL(true)),
                                    err);
  if (!reply) return false;
  out->options = part_at(a, reply, "cursor.firstBatch.0.options");
  if (collection_kind_of(out->options) == COLLECTION_VIEW)
    return error_set(err, ERR_CommandNotSupportedOnView, "%s is a view", ns);
  return doc_uuid(part_at(a, reply, "cursor.firstBatch.0.info"), "uuid", out->uuid) ||
         error_set(err, ERR_NamespaceNotFound, "The namespace %s does not exist", ns);
}
