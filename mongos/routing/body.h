// What the router itself asks of a command's body: the rest is for the shards, which parse it anyway.
#ifndef SHARDLET_MONGOS_BODY_H
#define SHARDLET_MONGOS_BODY_H

#include "common/service/requests/command.h"

// *out is a view of a field's document, empty when the field is missing or null. err: TypeMismatch.
bool body_document(const struct request *r, const char *field, bson_t *out, struct error *err);

// The values of a body's `let`, NULL without one (common/query/expression/expression.h).
bool body_let(struct arena *a, const bson_t *body, const bson_t **values, struct error *err);

// Whether a filter is one: asked where the collection is nowhere, so that no shard would say it.
bool body_filter_check(const struct request *r, const bson_t *filter, struct error *err);

// The command or statement with the default collation of its collection, where it says none itself: of a sharded one by
// the routing table, of another by what a shard has answered (reply; NULL = not asked). spec NULL: an empty one.
struct placement;
const bson_t *body_collated(struct arena *a, const struct placement *p, const bson_t *reply, const bson_t *spec);

#endif
