// Capped collections: each new document takes the place of the oldest ones that there is no room for beside it.
//
// Their natural order is that of insertion: documents are put one after the other, by writers that take turns.
#ifndef SHARDLET_NODE_CAPPED_H
#define SHARDLET_NODE_CAPPED_H

#include "common/node/crud/write_batch.h"

struct capped_limits {
  int64_t bytes, documents; // INT64_MAX = none
};
bool capped_limits(const struct collection *c, struct capped_limits *out); // false: it is not capped

// Evicts the oldest documents until `doc` fits. Does nothing if the collection is not capped. Call it after all other
// checks of the insert. The evictions share an entry with `doc`, so that no reader or new primary sees them without it.
// Some of them can take effect earlier if there are more than 500, if the collection was already too large, or if the
// function returns STEP_WAIT.
enum step capped_make_room(struct batch *b, struct collection *c, const bson_t *doc, struct error *err);

// {capped, size, max} of a create command, in the catalog's form. err InvalidOptions, BadValue.
bool capped_check(const bson_t *command, struct error *err);
void capped_append(const bson_t *command, bson_t *options);
// A collection's options with those of a collMod (cappedSize, cappedMax); as they are without any.
const bson_t *capped_options(struct arena *a, const bson_t *options, const bson_t *command);

bool convert_to_capped_run(struct request *r, bson_t *reply, struct error *err);

#endif
