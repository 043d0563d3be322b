// Compares the UUID that a command expects with the collection that it is about to use. Call these functions after the
// version check, and without yielding before the collection is used. They do not yield.
#ifndef SHARDLET_NODE_EXPECTED_UUID_H
#define SHARDLET_NODE_EXPECTED_UUID_H

#include "common/node/node.h"
#include "common/service/requests/collection_uuid.h"

// Fails with CollectionUUIDMismatch if the command's `field` holds a UUID other than `actual`. `actual` is NULL if `ns`
// is a view or does not exist. The error's extra fields are allocated from `a`.
[[nodiscard]] bool expected_uuid_check(struct arena *a, struct store *s, const bson_t *command, const char *field,
                                       const char *ns, const uint8_t *actual, struct error *err);
// Checks the request's collectionUUID against the collection that the request sees in `ns`.
[[nodiscard]] bool expected_uuid_check_request(const struct request *r, const char *ns, struct error *err);

#endif
