// The ids of cursors, which routers and members choose in the same way.
#ifndef SHARDLET_SERVICE_CURSOR_ID_H
#define SHARDLET_SERVICE_CURSOR_ID_H

#include "common/base/clock.h"
#include "common/bson/doc.h"

// Returns a random positive id. The caller checks that the id is unused.
// The id is always above 2^53. The Node.js driver converts a smaller 64-bit integer to a double, which getMore and
// killCursors reject, so a script that sends these commands itself would fail for one cursor in 1,024.
static inline int64_t cursor_id_random(void) {
  return (int64_t)(random_u64() >> 2 | UINT64_C(1) << 62);
}

// Returns the id of the cursor that a command's reply leaves open, or 0.
static inline int64_t cursor_id_of_reply(const bson_t *reply) {
  bson_t cursor;
  return doc_doc(reply, "cursor", &cursor) ? doc_i64(&cursor, "id", 0) : 0;
}

#endif
