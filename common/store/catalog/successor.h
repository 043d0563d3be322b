// A successor is a collection that replaces another one and has the same documents. A resharding creates one.
#ifndef SHARDLET_STORE_SUCCESSOR_H
#define SHARDLET_STORE_SUCCESSOR_H

#include <stdint.h>

#include "common/base/arena.h"

// Creates a UUID that shares its second half with `of`. A record of a retryable write that is copied for the successor
// is thus valid for both collections, whichever of them survives.
void successor_uuid(const uint8_t of[16], uint8_t out[16]);
// Returns true if the UUIDs are equal or belong to one chain of successors.
bool successor_related(const uint8_t a[16], const uint8_t b[16]);

// Returns "db.system.resharding.<uuid>". The successor of `ns` has such a name until it takes over, and the old
// collection has one afterwards. Clients cannot write to such a collection, and it is not listed.
const char *aside_namespace(struct arena *a, const char *ns, const uint8_t uuid[16]);
bool namespace_is_aside(const char *ns);

#endif
