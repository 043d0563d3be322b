// The option collectionUUID, with which a client names the collection that it expects in a namespace. Members compare
// it with their catalog (node/catalog/expected_uuid.h). No function here yields.
#ifndef SHARDLET_SERVICE_COLLECTION_UUID_H
#define SHARDLET_SERVICE_COLLECTION_UUID_H

#include "common/base/error.h"

#define COLLECTION_UUID "collectionUUID"

// Sets CollectionUUIDMismatch, whose extra fields are allocated from `a`, and returns false. `actual_ns` is the
// namespace that has the expected UUID, or NULL. It is reported only if it is in the database of `ns`.
[[nodiscard]] bool collection_uuid_mismatch(struct arena *a, const char *ns, const uint8_t expected[16],
                                            const char *actual_ns, struct error *err);
// Checks a command whose database does not exist. Fails with CollectionUUIDMismatch if the command has the option.
[[nodiscard]] bool collection_uuid_check_absent(struct arena *a, const bson_t *command, const char *ns,
                                                struct error *err);
// Rejects the option in an aggregate command that reads no collection.
[[nodiscard]] bool collection_uuid_check_aggregate(const bson_t *command, struct error *err);
// Appends the option to `to` if `from` has it.
void collection_uuid_copy(const bson_t *from, bson_t *to);

#endif
