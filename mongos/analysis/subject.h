// The collection whose keys or queries are analyzed, and a helper with which the router runs commands on itself.
#ifndef SHARDLET_MONGOS_ANALYSIS_SUBJECT_H
#define SHARDLET_MONGOS_ANALYSIS_SUBJECT_H

#include "common/workload/statements.h"
#include "mongos/router.h"

struct subject {
  const char *ns, *db, *coll;
  uint8_t uuid[16];
  const bson_t *options;
};

// Looks up the collection `ns`, which must be a valid namespace. *out lives in the operation's arena. Fails with
// NamespaceNotFound or CommandNotSupportedOnView, or with IllegalOperation for a collection in admin, config or local.
[[nodiscard]] bool subject_find(struct operation *op, struct router *rt, const char *ns, struct subject *out,
                                struct error *err);

// Runs a command on this router as if a client had sent it. Destroys `body`, which must come from BCON_NEW(). Returns
// the reply in the operation's arena, or NULL on failure.
[[nodiscard]] const bson_t *own_command(struct operation *op, struct router *rt, const char *db, bson_t *body,
                                        struct error *err);

#endif
