// The shape of a query: what is left of it without its values. {a: 5} and {a: 7} are both {a: {$eq: "?number"}}.
//
// It is made from the command as it was written, and any document has one: nothing is checked here.
#ifndef SHARDLET_QUERY_SHAPE_H
#define SHARDLET_QUERY_SHAPE_H

#include "common/base/arena.h"

// Appends the shape of a find or an aggregate on database `db`: {cmdNs, command, filter...}.
void shape_of_command(struct arena *a, const char *db, const bson_t *command, bson_t *out);
const char *shape_of_value(struct arena *a, const bson_iter_t *it); // "?number", "?array<?string>"

struct shape_names { // gives another name, in `a`, for one of a database, collection, field or variable
  const char *(*rename)(void *ctx, struct arena *a, const char *name, size_t len);
  void *ctx;
};
// Appends a shape with all of its names replaced, each part of a path by itself.
void shape_rename(struct arena *a, const bson_t *shape, const struct shape_names *names, bson_t *out);

#endif
