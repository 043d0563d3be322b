// The changeStreamPreAndPostImages option, with which the log keeps the old version of a document beside each change.
#ifndef SHARDLET_NODE_IMAGES_H
#define SHARDLET_NODE_IMAGES_H

#include "common/base/arena.h"
#include "common/base/error.h"

// Checks that the option of a create or collMod command has the form {enabled: <bool>}.
[[nodiscard]] bool images_check(const char *command, const bson_t *body, struct error *err);
// Returns the collection's options with the command's setting applied. A disabled option is omitted.
const bson_t *images_options(struct arena *a, const bson_t *options, const bson_t *body);

#endif
