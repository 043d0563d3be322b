// The stored functions and values of a database, which are the documents {_id: name, value} of its collection system.js.
// As in MongoDB, they are global variables of $where and mapReduce, but not of $function and $accumulator.
#ifndef SHARDLET_SERVICE_STORED_FUNCTIONS_H
#define SHARDLET_SERVICE_STORED_FUNCTIONS_H

#include "common/service/requests/command.h"

// Appends each name with its value to *out. Fails if a document is malformed or if all of them exceed 16 MB. May yield.
[[nodiscard]] bool stored_functions_read(struct dispatcher *d, struct operation *op, const char *db, bson_t *out,
                                         struct error *err);

#endif
