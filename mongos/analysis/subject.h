// The collection whose keys or queries are analyzed, and how the router asks itself about it.
#ifndef SHARDLET_MONGOS_ANALYSIS_SUBJECT_H
#define SHARDLET_MONGOS_ANALYSIS_SUBJECT_H

#include "common/workload/statements.h"
#include "mongos/router.h"

struct subject {
  const char *ns, *db, *coll;
  uint8_t uuid[16];
  const bson_t *options;
};

// ns: a valid one. *out lives in the operation's arena. err: NamespaceNotFound, CommandNotSupportedOnView,
// IllegalOperation for one of admin, config or local.
bool subject_find(struct operation *op, struct router *rt, const char *ns, struct subject *out, struct error *err);

// Runs a command as a client's. body: from BCON_NEW(), destroyed here. The reply is in the operation's arena; NULL:
// err.
const bson_t *own_command(struct operation *op, struct router *rt, const char *db, bson_t *body, struct error *err);

#endif
