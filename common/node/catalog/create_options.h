// Converts the options of `create` to the form in which the catalog stores them and listCollections shows them.
#ifndef SHARDLET_NODE_CREATE_OPTIONS_H
#define SHARDLET_NODE_CREATE_OPTIONS_H

#include "common/node/node.h"

// Returns the options of a command that has passed create_options_check(). The result is empty if it has none.
const bson_t *create_options(struct arena *a, const bson_t *command);

// Appends the collation of a command or an index specification to `to`, with all its fields. Appends nothing for the
// simple collation. Fails like collation_of().
[[nodiscard]] bool collation_append(struct arena *a, const bson_t *holder, bson_t *to, struct error *err);

#endif
