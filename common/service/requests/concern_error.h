// The field writeConcernError of a reply, and the parts of a write concern that routers and members both read. No
// function here yields.
#ifndef SHARDLET_SERVICE_CONCERN_ERROR_H
#define SHARDLET_SERVICE_CONCERN_ERROR_H

#include <bson/bson.h>

#include "common/base/error.h"

// Returns {w: "majority"} with the provenance of the implicit default. The document is never freed.
const bson_t *concern_implicit_default(void);
bool concern_is_majority(const bson_t *concern);
// Returns the longest time for which a command waits for a commit, or 0 if `concern` is NULL, has no wtimeout or is
// unacknowledged.
int64_t concern_commit_limit_ms(const bson_t *concern);
// Appends a writeConcern that only limits the wait for the commit. Appends nothing if `limit_ms` is 0.
void concern_append_limit(bson_t *body, int64_t limit_ms);

// Appends writeConcernError. `concern` is the write concern that was not satisfied, and it may be NULL.
void concern_error_append(bson_t *reply, const bson_t *concern, const struct error *err);
// Appends the writeConcernError of a wait that was ended by the error `code`.
void concern_error_append_code(bson_t *reply, const bson_t *concern, int32_t code);

#endif
