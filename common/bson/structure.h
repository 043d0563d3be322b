// Validation of documents that MongoDB has stored. MongoDB does not check that strings are valid UTF-8.
#ifndef SHARDLET_BSON_STRUCTURE_H
#define SHARDLET_BSON_STRUCTURE_H

#include "common/base/error.h"

// Works like doc_validate(), but does not examine the contents of string values. err may be NULL.
[[nodiscard]] bool doc_validate_structure(const uint8_t *data, size_t len, struct error *err);

#endif
