// Parses a document that a user has typed as in mongosh, or as Extended JSON.
#ifndef SHARDLET_CLI_CHUNKS_SHELL_DOCUMENT_H
#define SHARDLET_CLI_CHUNKS_SHELL_DOCUMENT_H

#include "common/base/arena.h"

// Accepts names without quotes, strings in single quotes, and constructors such as ObjectId() and ISODate(). Returns the
// document in `a`, or NULL if the text is invalid.
const bson_t *shell_document_parse(struct arena *a, const char *text);

#endif
