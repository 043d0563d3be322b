// Reads the few parts of a command's body that the router needs itself. The shards parse and check the rest.
#ifndef SHARDLET_MONGOS_BODY_H
#define SHARDLET_MONGOS_BODY_H

#include "common/service/requests/command.h"

// Sets *out to a view of the field's document, or to an empty document if the field is missing or null. Fails with
// TypeMismatch for any other type.
[[nodiscard]] bool body_document(const struct request *r, const char *field, bson_t *out, struct error *err);

// Evaluates the body's `let` (common/query/expression/expression.h). Sets *values to NULL if there is none.
[[nodiscard]] bool body_let(struct arena *a, const bson_t *body, const bson_t **values, struct error *err);

// Checks that a filter is valid. Call it if the database does not exist, because no shard then gets to report the
// error.
[[nodiscard]] bool body_filter_check(const struct request *r, const bson_t *filter, struct error *err);

// Returns the command or statement `spec` with its collection's default collation, unless it has its own. A tracked
// collection's default comes from the routing table. For any other collection, it comes from a shard's `reply`, which
// is NULL if no shard was asked. A NULL `spec` counts as an empty document.
struct placement;
const bson_t *body_collated(struct arena *a, const struct placement *p, const bson_t *reply, const bson_t *spec);

#endif
