// Capped collections. An insert evicts the oldest documents until the new document fits.
//
// Their natural order is the order of insertion, because only one command at a time may add documents.
#ifndef SHARDLET_NODE_CAPPED_H
#define SHARDLET_NODE_CAPPED_H

#include "common/node/crud/write_batch.h"

struct capped_limits {
  int64_t bytes, documents; // INT64_MAX = none
};
// Returns false if the collection is not capped.
bool capped_limits(const struct collection *c, struct capped_limits *out);

// Evicts the oldest documents until `doc` fits. Does nothing if the collection is not capped. Call it after all other
// checks of the insert. The evictions share an entry with `doc`, so that no reader or new primary sees them without it.
// Some of them can take effect earlier if there are more than 500, if the collection was already too large, or if the
// function returns STEP_WAIT.
enum step capped_make_room(struct batch *b, struct collection *c, const bson_t *doc, struct error *err);

// capped_check() validates the options {capped, size, max} of a create command, and fails with InvalidOptions or
// BadValue. capped_append() appends them in the catalog's form.
bool capped_check(const bson_t *command, struct error *err);
void capped_append(const bson_t *command, bson_t *options);
// Returns the collection's options with collMod's cappedSize and cappedMax applied, if the command has them.
const bson_t *capped_options(struct arena *a, const bson_t *options, const bson_t *command);

bool convert_to_capped_run(struct request *r, bson_t *reply, struct error *err);

#endif
