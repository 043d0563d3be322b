// The shape of a query is the query without its values. {a: 5} and {a: 7} both have the shape {a: {$eq: "?number"}}.
//
// The shape is derived from the command as it was written. Nothing is validated here, so any document has a shape.
#ifndef SHARDLET_QUERY_SHAPE_H
#define SHARDLET_QUERY_SHAPE_H

#include "common/base/arena.h"

// Appends the shape of a find or an aggregate on database `db`: {cmdNs, command, filter...}.
void shape_of_command(struct arena *a, const char *db, const bson_t *command, bson_t *out);
const char *shape_of_value(struct arena *a, const bson_iter_t *it); // "?number", "?array<?string>"

// A function that replaces the name of a database, collection, field or variable. Its result is allocated from `a`.
struct shape_names {
  const char *(*rename)(void *ctx, struct arena *a, const char *name, size_t len);
  void *ctx;
};
// Appends a shape with all of its names replaced. Each component of a path is replaced separately.
void shape_rename(struct arena *a, const bson_t *shape, const struct shape_names *names, bson_t *out);

#endif
