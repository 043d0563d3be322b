// Runs a find on the config server, and passes the documents to a callback one at a time.
#ifndef SHARDLET_SHARDING_CATALOG_SCAN_H
#define SHARDLET_SHARDING_CATALOG_SCAN_H

#include "common/net/remote/replica_set.h"

struct catalog_query {
  const char *collection; // a collection in the database `config`
  const bson_t *filter;
  const bson_t *sort; // NULL = any order
  int64_t limit;      // 0 = all
  bool confirm_empty; // only the primary may report that no document matches
};

// Calls fn for each matching document, read with read concern majority from the primary. If `config` allows fallback
// (replica_set_allow_fallback()) and has no primary, reads from a secondary, whose data is committed but may be stale.
// With realisticFailures, a primary that cannot confirm its majority counts as such a secondary.
// A document is valid only during its batch. fn returns false to stop with its error.
[[nodiscard]] bool catalog_scan(struct operation *op, struct replica_set *config, const struct catalog_query *q,
                                bool (*fn)(void *ctx, const bson_t *doc, struct error *err), void *ctx,
                                struct error *err);
// Returns true if a primary is known and confirms its majority within half a second. May yield.
bool catalog_has_majority(struct operation *op, struct replica_set *config);

#endif
